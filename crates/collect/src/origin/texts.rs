//! Finds the text of a licence inside another text. It counts only if each difference is harmless, such as a name.

use std::{borrow::Cow, ops::Range};

use foldhash::HashSet;
use similar::{Algorithm, DiffOp};

use super::{
    names::{Claim, families_in},
    references::{GNU_NOTICE, Prepared, REFERENCES, Reference},
    vocabulary::{Vocabulary, is_name},
    words::{Words, addresses},
};

/// A text is aligned with a licence if it has this share of the licence's runs of words.
const MIN_OVERLAP: f64 = 0.6;
/// Fewer equal words in a row may be chance.
const MIN_RUN: usize = 3;
/// A text that is longer than a licence by more than this has further terms.
const MAX_EXTRA_BYTES: usize = 3_000;
const MAX_ALIGNED: usize = 5;

/// A licence in a text.
pub(super) struct Found {
    pub claim: Claim,
    /// What stands before and after this must still be judged.
    pub place: Range<usize>,
}

/// The common or the rare licences that a text contains. The one that explains most of the text comes first.
pub(super) fn find<'t>(text: &'t str, own: &'t Words, are_common: bool) -> impl Iterator<Item = Found> + 't {
    let bytes: usize = own.words.iter().map(|word| word.len() + 1).sum();
    let may_fit = |reference: &&Reference| {
        reference.is_common == are_common
            && (reference.required_bytes * 3 / 5..reference.text.len() + MAX_EXTRA_BYTES).contains(&bytes)
    };
    let runs: HashSet<&[Cow<str>]> = own.words.windows(MIN_RUN).collect();
    let mut candidates = Vec::new();
    for reference in REFERENCES.iter().filter(may_fit) {
        let Prepared { words, terms, .. } = reference.prepared();
        let shared = words[terms.clone()].windows(MIN_RUN).filter(|run| runs.contains(run)).count();
        if shared > 2 * MIN_RUN && shared as f64 >= MIN_OVERLAP * terms.len() as f64 {
            candidates.push((terms.len().cast_signed() - 2 * shared.cast_signed(), reference));
        }
    }
    candidates.sort_by_key(|(distance, _)| *distance);
    candidates.into_iter().take(MAX_ALIGNED).filter_map(|(_, reference)| aligned(text, own, reference))
}

fn aligned(text: &str, own: &Words, reference: &Reference) -> Option<Found> {
    let original = reference.prepared();
    let as_run = |step: DiffOp| {
        matches!(step, DiffOp::Equal { len: MIN_RUN.., .. }).then(|| (step.old_range(), step.new_range()))
    };
    let steps = similar::capture_diff_slices(Algorithm::Myers, &original.words, &own.words);
    let mut runs = Vec::from_iter(steps.into_iter().filter_map(as_run));
    extend(&mut runs, &original.words, &own.words);
    let (first, last) = (runs.first()?, runs.last()?);
    let mut gaps = vec![(0..first.0.start, 0..0), (last.0.end..original.words.len(), 0..0)];
    gaps.extend(runs.windows(2).map(|pair| (pair[0].0.end..pair[1].0.start, pair[0].1.end..pair[1].1.start)));
    for (missing, added) in gaps {
        let written =
            if added.is_empty() { "" } else { &text[own.places[added.start].start..own.places[added.end - 1].end] };
        if !is_harmless(reference, missing.clone(), &own.words[added], written) {
            tracing::trace!(
                reference.id,
                missing = original.words[missing].join(" "),
                written,
                "a licence text differs"
            );
            return None;
        }
    }
    let mut place = own.places[first.1.start].start..own.places[last.1.end - 1].end;
    // Some licences end with the address of their authors.
    let rest = &text[place.end..own.places.get(last.1.end).map_or(text.len(), |next| next.start)];
    let is_own = |address: &str| address.split('/').nth(2).is_some_and(|host| reference.text.contains(host));
    if addresses(rest).next().is_some() && addresses(rest).all(is_own) {
        place.end += rest.trim_end().len();
    }
    let claim = if reference.id == GNU_NOTICE {
        of_gnu_notice(&text[place.clone()])
    } else {
        Claim::Exact(reference.id.to_owned())
    };
    Some(Found { claim, place })
}

/// The diff may pair the first or last words of a licence with the same words outside of it. This takes them back.
fn extend(runs: &mut [(Range<usize>, Range<usize>)], original: &[Cow<str>], own: &[Cow<str>]) {
    let is_equal = |(one, other): &(&Cow<str>, &Cow<str>)| one == other;
    if let Some((old, new)) = runs.first_mut() {
        let count = original[..old.start].iter().rev().zip(own[..new.start].iter().rev()).take_while(is_equal).count();
        old.start -= count;
        new.start -= count;
    }
    if let Some((old, new)) = runs.last_mut() {
        let count = original[old.end..].iter().zip(&own[new.end..]).take_while(is_equal).count();
        old.end += count;
        new.end += count;
    }
}

/// Judges one difference: the text has `added`, spelt `written`, in place of the `missing` words of the licence.
fn is_harmless(reference: &Reference, missing: Range<usize>, added: &[Cow<str>], written: &str) -> bool {
    let Prepared { words, terms, is_slot } = reference.prepared();
    let replaced = &words[missing.clone()];
    // Such as `non-infringement` and `noninfringement`.
    if replaced.concat() == added.concat() {
        return true;
    }
    let is_minor = |word: &str| Vocabulary::Minor.has(word) || reference.is_notice && Vocabulary::Notice.has(word);
    let may_lack =
        |at: usize| !terms.contains(&at) || is_slot[at] || is_minor(&words[at]) || added.contains(&words[at]);
    if !missing.clone().all(may_lack) {
        return false;
    }
    let around = missing.start.saturating_sub(1)..words.len().min(missing.end + 1);
    let has_slot = is_slot[around].contains(&true);
    // The appendix of a GNU licence asks for a line that describes the program.
    let is_description = missing.start >= terms.end && replaced.iter().any(|word| word == "idea");
    let is_known = |word: &str| is_minor(word) || replaced.iter().any(|own| own == word);
    added.iter().all(|word| is_known(word)) || has_slot && is_name(written, is_known, is_description)
}

/// The first sentence names the licence and its version.
fn of_gnu_notice(notice: &str) -> Claim {
    let (families, words) = families_in(notice.split("in the hope").next().unwrap_or_default());
    let after = words.split_once(" version ").or(words.split_once(" v ")).unwrap_or_default().1;
    let version = Vec::from_iter(after.split(' ').take_while(|word| word.parse::<u8>().is_ok())).join(".");
    match Vec::from_iter(&families)[..] {
        [family] if !version.is_empty() => Claim::of_name(&format!("{family} v{version}")),
        _ => Claim::Vague(families),
    }
}
