//! Judges the sentences that are no part of a known licence text. A sentence that is not known to be harmless makes the
//! licence unclear.
//!
//! The declaration of a sentence is exact (an SPDX expression), vague (only licence families) or unclear. A sentence is
//! legal if it speaks of the terms of use.

use std::collections::BTreeSet;

use super::{
    names::{Declaration, NamedFamilies, families_in},
    paragraphs::{is_copyright, paragraphs},
    vocabulary::{Vocabulary, has_limiting_word, is_legal, is_name},
    words::{addresses, written_words},
};

/// In a vague declaration, this licence family stands for the unknown licence behind a link.
pub(super) const LINKED: &str = "linked";

/// The name of the project may stand before these words.
const VERBS: [&str; 6] = [" is ", " are ", " licenses this ", " under one or more ", " may be ", " and licensed "];
/// These words may stand around the version of a licence.
const VERSION_WORDS: [&str; 7] = ["v", "version", "later", "newer", "clause", "clauses", "any"];
/// The number of clauses in each kind of BSD licence.
const BSD_KINDS: [(&str, &str); 6] =
    [("new", "3"), ("modified", "3"), ("revised", "3"), ("three", "3"), ("simplified", "2"), ("two", "2")];
/// Beside the name of a known licence, these words add nothing. Without such a name, they name an unknown licence.
const NAME_WORDS: [&str; 5] = [" gnu ", " public licen", " open software ", " php licen", " dual "];
/// In the title of a licence, these words say that its terms were changed.
const CHANGE_WORDS: [&str; 4] = ["modified", "amended", "extended", "custom"];
const MAX_TITLE_WORDS: usize = 6;
/// A number that is at least this large is taken for a year, not for a version.
const FIRST_YEAR: u32 = 1900;

/// Where some sentences stand.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextKind {
    /// In a comment, which may be about anything.
    Comment,
    /// In a licence file, before the licence. The project's name may stand there as a title.
    Title,
    /// Elsewhere in a licence file, or in a field of metadata.
    Terms,
}

/// Returns the declaration of each sentence that says something about the licence.
pub(super) fn declarations_in(text: &str, kind: TextKind) -> Vec<Declaration> {
    let mut judge = SentenceJudge { kind, follows_copyright: false, is_paragraph_legal: false };
    let mut declarations = Vec::new();

    for paragraph in paragraphs(text) {
        judge.is_paragraph_legal = false;
        for sentence in paragraph {
            let declaration = judge.next_declaration(&sentence);
            if declaration == Some(Declaration::Unclear) {
                tracing::trace!(sentence, "a sentence may change the licence");
            }
            declarations.extend(declaration);
        }
    }
    declarations
}

/// Judges sentences in order, because the meaning of a sentence depends on those before it.
struct SentenceJudge {
    kind: TextKind,
    /// Whether a copyright line has come since the last sentence about the terms. Further names may follow such a line.
    follows_copyright: bool,
    /// Whether the current paragraph has spoken of the terms of use.
    is_paragraph_legal: bool,
}

impl SentenceJudge {
    fn next_declaration(&mut self, sentence: &str) -> Option<Declaration> {
        if is_legal(sentence) {
            self.is_paragraph_legal = true;
            self.follows_copyright = false;
            return Some(declaration_of_sentence(sentence));
        }

        let is_credit = is_copyright(sentence);
        let may_be_name = is_credit
            || (self.follows_copyright && is_capitalised(sentence))
            || (self.kind == TextKind::Title && may_be_title(sentence));
        self.follows_copyright |= is_credit;
        if may_be_name && is_name(sentence, is_filler, false) {
            return None;
        }

        // In a licence file, every sentence is about the terms.
        if self.kind != TextKind::Comment {
            self.follows_copyright = false;
            return Some(declaration_of_sentence(sentence));
        }

        // In a comment, a word such as "not" or "only" matters only near the terms or in a copyright line.
        let may_limit_use = (self.is_paragraph_legal || is_credit) && has_limiting_word(sentence);
        may_limit_use.then_some(Declaration::Unclear)
    }
}

/// Whether a word may stand between names, such as "and" or "by".
fn is_filler(word: &str) -> bool {
    Vocabulary::Neutral.has(word) && !Vocabulary::Legal.has(word)
}

fn is_capitalised(sentence: &str) -> bool {
    written_words(sentence).all(|word| !word.starts_with(char::is_lowercase) || is_filler(word))
}

/// Whether a sentence may be the name of a project, above its licence.
fn may_be_title(sentence: &str) -> bool {
    let is_short = written_words(sentence).count() <= MAX_TITLE_WORDS;
    let tells_of_change = || written_words(&sentence.to_lowercase()).any(|word| CHANGE_WORDS.contains(&word));

    is_short && !sentence.ends_with('.') && !tells_of_change()
}

/// Returns the declaration of one sentence. The sentence is allowed to name licences and to refer to a file. If it has
/// any other word that is not known to be harmless, the declaration is unclear.
fn declaration_of_sentence(sentence: &str) -> Declaration {
    // GNU notices end with these words and a link. The "not" in them limits nothing.
    let sentence = sentence.trim_start_matches("If not, see");

    let declaration = declaration_of_name(without_key(sentence));
    if declaration.exact().is_some() {
        return declaration;
    }

    let named = families_in(&with_usual_names(without_subject(sentence)));
    let Some(version) = version_numbers(&named) else { return Declaration::Unclear };
    if names_unknown_license(&named, &version) {
        return Declaration::Unclear;
    }

    let words = &named.other_words;
    let is_only_similar = words.contains(" style ") || words.contains(" compatible ");
    if !is_only_similar && let Some(family) = named.only_family() {
        let or_later = if words.contains(" later ") && version.len() == 1 { "or later" } else { "" };
        return Declaration::of_name(&format!("{family} {} {or_later}", version.join(" ")));
    }

    let mut families = named.families;
    add_linked_families(&mut families, sentence);
    Declaration::Vague(families)
}

/// Reads an SPDX expression, or the full name of a licence.
fn declaration_of_name(name: &str) -> Declaration {
    let name = name.trim_matches([' ', '.', '"', '\'', '#', '*']);
    let listed = spdx::identifiers::LICENSES.iter().find(|license| license.full_name.eq_ignore_ascii_case(name));

    Declaration::of_name(listed.map_or(name, |license| license.name))
}

/// Leaves out the key in a sentence such as `License: MIT` or `__license__ = "MIT"`.
fn without_key(sentence: &str) -> &str {
    let is_neutral = |key: &str| written_words(key).all(|word| Vocabulary::Neutral.has(&word.to_lowercase()));

    match sentence.split_once([':', '=']) {
        Some((key, value)) if is_neutral(key) => value,
        _ => sentence,
    }
}

/// Leaves out the project's name in "Shop is released under …", and the holder in "Copyright Shop, licensed under …".
fn without_subject(sentence: &str) -> &str {
    let mut separators = VERBS.to_vec();
    if is_copyright(sentence) {
        separators.push(", ");
    }

    let possible_ends = separators.iter().flat_map(|separator| sentence.match_indices(separator)).map(|(end, _)| end);
    let longest_subject = possible_ends.filter(|end| is_subject(&sentence[..*end])).max();

    match longest_subject {
        Some(end) if is_legal(sentence) => &sentence[end..],
        _ => sentence,
    }
}

/// Whether the start of a sentence names a project or a holder, and no licence.
fn is_subject(start: &str) -> bool {
    // The notice of Apache's own projects begins with "Licensed to the Apache Software Foundation".
    let subject = start.trim_start_matches("Licensed to");
    let names_license = !families_in(&subject.replace("Apache Software Foundation", "")).families.is_empty();

    is_name(subject, is_filler, false) && !names_license
}

/// Returns the words of a sentence, with other names of licences replaced by the names that [`families_in`] knows.
fn with_usual_names(sentence: &str) -> String {
    let words: Vec<&str> = written_words(sentence).collect();
    // The foundation is a holder, and no licence.
    let text = words.join(" ").replace("Apache Software Foundation", "");

    // Beside the Unlicense, "Public Domain" names no second licence. "ASL" is short for the Apache Software License.
    let text =
        if text.contains("Unlicense") { text.replace("Public Domain", "") } else { text.replace("ASL ", "Apache ") };
    text.replace("GNU Public", "GPL")
}

/// Returns the numbers that give the version of a licence, or the number of its clauses. Returns `None` if the sentence
/// has a word that is not known to be harmless.
fn version_numbers(named: &NamedFamilies) -> Option<Vec<&str>> {
    let is_bsd = named.families.contains("BSD");
    let mut numbers = Vec::new();

    for word in named.other_words.split_whitespace() {
        if let Ok(number) = word.parse::<u32>() {
            if number < FIRST_YEAR {
                numbers.push(word);
            }
        } else if is_bsd && let Some((_, clauses)) = BSD_KINDS.iter().find(|(kind, _)| *kind == word) {
            numbers.push(clauses);
        } else if !Vocabulary::Neutral.has(word) && !VERSION_WORDS.contains(&word) {
            return None;
        }
    }
    Some(numbers)
}

/// Whether a sentence names a licence whose family is unknown, or whose family does not determine the terms.
fn names_unknown_license(named: &NamedFamilies, version: &[&str]) -> bool {
    // The licences of Creative Commons have very different terms.
    if named.families.contains("CC") {
        return true;
    }

    let has_name_words = NAME_WORDS.iter().any(|words| named.other_words.contains(words));
    let has_license_with_version = named.other_words.contains(" licen") && !version.is_empty();
    named.families.is_empty() && (has_name_words || has_license_with_version)
}

/// Adds the families that are named in the web addresses of a sentence. An address without a family adds [`LINKED`],
/// because its page may have any terms.
fn add_linked_families(families: &mut BTreeSet<&'static str>, sentence: &str) {
    for address in addresses(sentence).filter(|address| !address.contains('@')) {
        let linked = families_in(address).families;
        if linked.is_empty() {
            families.insert(LINKED);
        } else {
            families.extend(linked);
        }
    }
}
