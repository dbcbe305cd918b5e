//! Finds the text of a licence inside another text. The licence counts only if each difference is harmless, such as a
//! name.
//!
//! A quick count of shared words first picks a few references, which are the known texts of licences. A diff then
//! aligns the text with each of them, word by word.

use std::{borrow::Cow, ops::Range};

use foldhash::HashSet;
use similar::{Algorithm, DiffOp};

use super::{
    names::{Declaration, families_in},
    references::{GNU_NOTICE, REFERENCES, Reference, ReferenceWords},
    vocabulary::{Vocabulary, is_name},
    words::{Words, addresses},
};

/// A *run* is at least this many words in a row that both texts have. Fewer equal words may be chance.
const MIN_RUN: usize = 3;
/// A text is aligned with a reference only if at least this fraction of the reference's runs occurs in the text.
const MIN_OVERLAP: f64 = 0.6;
/// If a text is longer than a reference by more than this, it has further terms.
const MAX_EXTRA_BYTES: usize = 3_000;
/// A text is aligned with at most this many references.
const MAX_ALIGNED: usize = 5;

/// Which references a text is compared with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rarity {
    Common,
    Rare,
}

/// A licence that was found in a text.
pub(super) struct LicenseMatch {
    pub declaration: Declaration,
    /// The bytes of the licence. The caller must still judge what stands before and after them.
    pub range: Range<usize>,
}

/// Some words of a reference, and the words of the text that stand in their place. The ranges count words.
struct Pairing {
    in_reference: Range<usize>,
    in_text: Range<usize>,
}

/// Returns the common or the rare licences that a text contains. The licence that matches the largest part of the text
/// comes first.
pub(super) fn find<'t>(text: &'t str, words: &'t Words, rarity: Rarity) -> impl Iterator<Item = LicenseMatch> + 't {
    let references = similar_references(words, rarity);
    references.into_iter().take(MAX_ALIGNED).filter_map(|reference| align(text, words, reference))
}

/// Returns the references that share enough runs with a text, the best one first.
fn similar_references(words: &Words, rarity: Rarity) -> Vec<&'static Reference> {
    let text_bytes: usize = words.words.iter().map(|word| word.len() + 1).sum();
    let text_runs: HashSet<&[Cow<str>]> = words.words.windows(MIN_RUN).collect();
    let wants_common = rarity == Rarity::Common;

    let mut scored = Vec::new();
    for reference in REFERENCES.iter().filter(|reference| reference.is_common == wants_common) {
        // The text must be at least 60% as long as the reference without its appendix.
        let possible_bytes = reference.required_bytes * 3 / 5..reference.text.len() + MAX_EXTRA_BYTES;
        if !possible_bytes.contains(&text_bytes) {
            continue;
        }

        let prepared = reference.prepared();
        let terms = &prepared.words[prepared.terms.clone()];
        let shared_runs = terms.windows(MIN_RUN).filter(|run| text_runs.contains(run)).count();
        if shared_runs > 2 * MIN_RUN && shared_runs as f64 >= MIN_OVERLAP * terms.len() as f64 {
            // Each run that the text lacks counts against the reference, and each shared run counts for it.
            let lacking_runs = terms.len() - shared_runs;
            scored.push((lacking_runs.cast_signed() - shared_runs.cast_signed(), reference));
        }
    }

    scored.sort_by_key(|(distance, _)| *distance);
    scored.into_iter().map(|(_, reference)| reference).collect()
}

/// Returns `None` unless the text contains the reference with only harmless differences.
fn align(text: &str, words: &Words, reference: &Reference) -> Option<LicenseMatch> {
    let reference_words = &reference.prepared().words;
    let runs = equal_runs(reference_words, &words.words);
    let first_run = runs.first()?;
    let last_run = runs.last()?;

    // What the text has before the first run and after the last one is left to the caller. So these two gaps have no
    // words of the text, and only the words that the text lacks there are judged.
    let before = Pairing { in_reference: 0..first_run.in_reference.start, in_text: 0..0 };
    let after = Pairing { in_reference: last_run.in_reference.end..reference_words.len(), in_text: 0..0 };
    let between = runs.windows(2).map(|pair| gap_between(&pair[0], &pair[1]));

    for gap in [before, after].into_iter().chain(between) {
        let written = if gap.in_text.is_empty() { "" } else { &text[words.bytes_of(gap.in_text.clone())] };
        if !is_harmless(reference, gap.in_reference.clone(), &words.words[gap.in_text], written) {
            tracing::trace!(
                reference.id,
                missing = reference_words[gap.in_reference].join(" "),
                written,
                "a licence text differs"
            );
            return None;
        }
    }

    let mut range = words.bytes_of(first_run.in_text.start..last_run.in_text.end);
    let next_word = words.places.get(last_run.in_text.end).map_or(text.len(), |place| place.start);
    range.end += bytes_of_closing_addresses(&text[range.end..next_word], reference);

    let declaration = match reference.id {
        GNU_NOTICE => declaration_of_gnu_notice(&text[range.clone()]),
        id => Declaration::Exact(id.to_owned()),
    };
    Some(LicenseMatch { declaration, range })
}

/// Returns the runs of words that both texts share, in order. `RawMyers` finds the shortest diff. `Myers` is faster,
/// but may miss shared words.
fn equal_runs(reference: &[Cow<str>], text: &[Cow<str>]) -> Vec<Pairing> {
    let mut runs: Vec<Pairing> = similar::capture_diff_slices(Algorithm::RawMyers, reference, text)
        .into_iter()
        .filter(|step| matches!(step, DiffOp::Equal { len: MIN_RUN.., .. }))
        .map(|step| Pairing { in_reference: step.old_range(), in_text: step.new_range() })
        .collect();

    // The diff may pair the first or last words of the reference with the same words elsewhere in the text. So the
    // first and the last run grow outwards, as far as the words are equal.
    if let Some(Pairing { in_reference, in_text }) = runs.first_mut() {
        let count = count_equal(reference[..in_reference.start].iter().rev(), text[..in_text.start].iter().rev());
        in_reference.start -= count;
        in_text.start -= count;
    }
    if let Some(Pairing { in_reference, in_text }) = runs.last_mut() {
        let count = count_equal(reference[in_reference.end..].iter(), text[in_text.end..].iter());
        in_reference.end += count;
        in_text.end += count;
    }
    runs
}

/// Counts the equal words at the start of two sequences.
fn count_equal<T: PartialEq>(left: impl Iterator<Item = T>, right: impl Iterator<Item = T>) -> usize {
    left.zip(right).take_while(|(left, right)| left == right).count()
}

fn gap_between(run: &Pairing, next_run: &Pairing) -> Pairing {
    Pairing {
        in_reference: run.in_reference.end..next_run.in_reference.start,
        in_text: run.in_text.end..next_run.in_text.start,
    }
}

/// Some licences end with the web address of their authors. `tail` is the text between a licence and the next word.
/// Returns its length if it has addresses, and the reference has all their hosts too. Otherwise, returns 0.
fn bytes_of_closing_addresses(tail: &str, reference: &Reference) -> usize {
    // In `https://host/path`, the host follows the second slash.
    let has_known_host = |address: &str| address.split('/').nth(2).is_some_and(|host| reference.text.contains(host));

    let belongs_to_license = addresses(tail).next().is_some() && addresses(tail).all(has_known_host);
    if belongs_to_license { tail.trim_end().len() } else { 0 }
}

/// Judges one difference: the text has the words `added` in place of the `missing` words of the reference. `written` is
/// the piece of the text that has the added words.
fn is_harmless(reference: &Reference, missing: Range<usize>, added: &[Cow<str>], written: &str) -> bool {
    let ReferenceWords { words, terms, is_slot } = reference.prepared();
    let missing_words = &words[missing.clone()];

    // The words may only be divided differently, as in `non-infringement` and `noninfringement`.
    if missing_words.concat() == added.concat() {
        return true;
    }

    let is_minor = |word: &str| Vocabulary::Minor.has(word) || (reference.is_notice && Vocabulary::Notice.has(word));
    let may_be_missing =
        |at: usize| !terms.contains(&at) || is_slot[at] || is_minor(&words[at]) || added.contains(&words[at]);
    if !missing.clone().all(may_be_missing) {
        return false;
    }

    let adds_nothing = |word: &str| is_minor(word) || missing_words.iter().any(|missing_word| missing_word == word);
    if added.iter().all(|word| adds_nothing(word)) {
        return true;
    }

    // Other words must be a name, and must stand in a slot for a name or next to one.
    let with_neighbours = missing.start.saturating_sub(1)..words.len().min(missing.end + 1);
    let is_at_slot = is_slot[with_neighbours].contains(&true);
    // The appendix of a GNU licence asks for a line with the program's name "and a brief idea of what it does".
    // Where the word "idea" is replaced, the text may therefore describe its program.
    let is_description = missing.start >= terms.end && missing_words.iter().any(|word| word == "idea");
    is_at_slot && is_name(written, adds_nothing, is_description)
}

/// Reads the licence and its version from the first sentence of a GNU notice.
fn declaration_of_gnu_notice(notice: &str) -> Declaration {
    let first_sentence = notice.split("in the hope").next().unwrap_or_default();
    let named = families_in(first_sentence);

    let words = &named.other_words;
    let (_, after_version) = words.split_once(" version ").or(words.split_once(" v ")).unwrap_or_default();
    let numbers: Vec<&str> = after_version.split(' ').take_while(|word| word.parse::<u8>().is_ok()).collect();

    match named.only_family() {
        Some(family) if !numbers.is_empty() => Declaration::of_name(&format!("{family} v{}", numbers.join("."))),
        _ => Declaration::Vague(named.families),
    }
}
