//! Judges the sentences that are no part of a licence text. What is not known to be harmless makes the licence unclear.

use super::{
    names::{Claim, families_in},
    vocabulary::{Vocabulary, is_legal, is_name},
    words::{addresses, written_words},
};

/// A line that ends with one of these goes on in the next.
#[rustfmt::skip]
const OPEN_ENDS: [&str; 16] = [
    "a", "an", "and", "at", "by", "general", "gnu", "in", "is", "lesser", "of", "or", "see", "the", "to", "under",
];
/// The name of the project may stand before these words.
const VERBS: [&str; 6] = [" is ", " are ", " licenses this ", " under one or more ", " may be ", " and licensed "];
const VERSION_WORDS: [&str; 7] = ["v", "version", "later", "newer", "clause", "clauses", "any"];
/// The number of clauses in each kind of BSD licence.
const BSD_KINDS: [(&str, &str); 6] =
    [("new", "3"), ("modified", "3"), ("revised", "3"), ("three", "3"), ("simplified", "2"), ("two", "2")];
/// These are neutral beside the name of a known licence. Without one, they name another.
const NAME_WORDS: [&str; 5] = [" gnu ", " public licen", " open software ", " php licen", " dual "];
const MAX_TITLE_WORDS: usize = 6;

/// Where the sentences stand.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// In a comment, which may be about anything.
    Comment,
    /// In a licence file, before the licence. It may have the project's name as its title.
    Title,
    /// Elsewhere in a licence file, or in a field of metadata.
    Terms,
}

/// What each sentence says about the licence.
pub(super) fn claims_in(text: &str, place: Place) -> Vec<Claim> {
    let mut claims = Vec::new();
    let mut follows_copyright = false;
    for paragraph in paragraphs(text) {
        let mut is_about_terms = false;
        for sentence in paragraph {
            let is_neutral = |word: &str| Vocabulary::Neutral.has(word) && !Vocabulary::Legal.has(word);
            let is_credit = is_copyright(&sentence);
            let is_short = written_words(&sentence).count() <= MAX_TITLE_WORDS;
            let is_capitalised =
                written_words(&sentence).all(|word| !word.starts_with(char::is_lowercase) || is_neutral(word));
            let may_be_name = is_credit
                || follows_copyright && is_capitalised
                || place == Place::Title && is_short && !sentence.ends_with('.') && !is_qualifier(&sentence);
            let is_legal = is_legal(&sentence);
            follows_copyright |= is_credit;
            let claim = if !is_legal && may_be_name && is_name(&sentence, is_neutral, false) {
                None
            } else if is_legal || place != Place::Comment {
                follows_copyright = false;
                Some(of_sentence(&sentence))
            } else {
                let limits = written_words(&sentence).any(|word| Vocabulary::Limiting.has(&word.to_lowercase()));
                (limits && (is_about_terms || is_credit)).then_some(Claim::Unclear)
            };
            if claim == Some(Claim::Unclear) {
                tracing::trace!(sentence, "a sentence may change the licence");
            }
            is_about_terms |= is_legal;
            claims.extend(claim);
        }
    }
    claims
}

/// The sentences of each paragraph. A heading such as `License:` belongs to what follows it.
fn paragraphs(text: &str) -> Vec<Vec<String>> {
    let mut paragraphs = vec![Vec::<String>::new()];
    for line in text.lines().map(str::trim) {
        let sentences = paragraphs.last_mut().expect("it begins with one");
        let last = sentences.last().map_or("", String::as_str).to_lowercase();
        let is_heading =
            matches!(Vec::from_iter(written_words(&last))[..], ["license" | "licence"]) && !last.ends_with('.');
        let Some(first) = line.chars().find(|letter| letter.is_alphanumeric()) else {
            paragraphs.extend((!is_heading).then(Vec::new));
            continue;
        };
        let is_open = is_heading
            || last.ends_with([',', ':'])
            || OPEN_ENDS.contains(&last.rsplit(' ').next().unwrap_or_default());
        let is_field =
            line.starts_with([':', '@', '_']) || line.split(' ').next().is_some_and(|key| key.ends_with(':'));
        let is_wrapped = !first.is_uppercase() && !is_field && !last.ends_with('.') && !line.contains("coding:");
        let mut goes_on = (is_open || is_wrapped) && !is_copyright(line);
        for (number, piece) in line.split_inclusive(". ").map(str::trim).enumerate() {
            goes_on |= number > 0 && piece.starts_with(char::is_lowercase);
            match sentences.last_mut().filter(|_| goes_on) {
                Some(sentence) => sentence.extend([" ", piece]),
                None => sentences.push(piece.to_owned()),
            }
            // An initial, or the `v.` before a version.
            goes_on =
                piece.rsplit(' ').next().is_some_and(|word| word.len() == 2 && word.starts_with(char::is_alphabetic));
        }
    }
    paragraphs
}

/// Before the name of a licence, such a word is not the name of a project.
fn is_qualifier(title: &str) -> bool {
    written_words(&title.to_lowercase()).any(|word| ["modified", "amended", "extended", "custom"].contains(&word))
}

fn is_copyright(sentence: &str) -> bool {
    let lower = sentence.to_lowercase();
    let has_mark = lower.contains("(c)") || lower.contains('©');
    let mut first_words = written_words(&lower).take(if has_mark || lower.contains(" 20") { 4 } else { 1 });
    has_mark || first_words.any(|word| ["copyright", "author", "authors", "filecopyrighttext"].contains(&word))
}

/// A sentence may name licences and point to a file. Any other word makes it unclear.
fn of_sentence(sentence: &str) -> Claim {
    let sentence = sentence.trim_start_matches("If not, see");
    let after_key = sentence
        .split_once([':', '='])
        .filter(|(key, _)| written_words(key).all(|word| Vocabulary::Neutral.has(&word.to_lowercase())));
    if let exact @ Claim::Exact(_) = of_name(after_key.map_or(sentence, |(_, name)| name)) {
        return exact;
    }
    let text =
        Vec::from_iter(written_words(without_subject(sentence))).join(" ").replace("Apache Software Foundation", "");
    let text =
        if text.contains("Unlicense") { text.replace("Public Domain", "") } else { text.replace("ASL ", "Apache ") };
    let (mut families, rest) = families_in(&text.replace("GNU Public", "GPL"));
    let mut version = Vec::new();
    for word in rest.split_whitespace() {
        let clauses = BSD_KINDS.iter().find(|(kind, _)| *kind == word && families.contains("BSD"));
        match (word.parse::<u32>(), clauses) {
            (Ok(1900..), _) => {}
            (Ok(_), _) => version.push(word),
            (_, Some((_, clauses))) => version.push(clauses),
            _ if Vocabulary::Neutral.has(word) || VERSION_WORDS.contains(&word) => {}
            _ => return Claim::Unclear,
        }
    }
    let has_own_name =
        NAME_WORDS.iter().any(|words| rest.contains(words)) || rest.contains(" licen") && !version.is_empty();
    if families.contains("CC") || families.is_empty() && has_own_name {
        return Claim::Unclear;
    }
    if let [family] = Vec::from_iter(families.iter().copied())[..]
        && !rest.contains(" style ")
        && !rest.contains(" compatible ")
    {
        let later = if rest.contains(" later ") && version.len() == 1 { "or later" } else { "" };
        return Claim::of_name(&format!("{family} {} {later}", version.join(" ")));
    }
    for address in addresses(sentence).filter(|address| !address.contains('@')) {
        let (named, _) = families_in(address);
        // The page may have any terms, unless the text has named them.
        families.extend(named.iter().copied().chain(named.is_empty().then_some(LINKED)));
    }
    Claim::Vague(families)
}

/// Stands for the unknown licence behind a link.
pub(super) const LINKED: &str = "linked";

/// Reads an SPDX expression, or the full name of a licence.
fn of_name(name: &str) -> Claim {
    let name = name.trim_matches([' ', '.', '"', '\'', '#', '*']);
    let listed = spdx::identifiers::LICENSES.iter().find(|license| license.full_name.eq_ignore_ascii_case(name));
    Claim::of_name(listed.map_or(name, |license| license.name))
}

/// Leaves out the project's name in "Shop is released under …", and the holder in "Copyright Shop, licensed under …".
fn without_subject(sentence: &str) -> &str {
    let ends =
        VERBS.iter().chain(is_copyright(sentence).then_some(&", ")).flat_map(|verb| sentence.match_indices(verb));
    let is_subject = |end: &usize| {
        let subject = sentence[..*end].trim_start_matches("Licensed to");
        let is_neutral = |word: &str| Vocabulary::Neutral.has(word) && !Vocabulary::Legal.has(word);
        let names_license = !families_in(&subject.replace("Apache Software Foundation", "")).0.is_empty();
        is_name(subject, is_neutral, false) && !names_license && is_legal(sentence)
    };
    &sentence[ends.map(|(end, _)| end).filter(is_subject).max().unwrap_or(0)..]
}
