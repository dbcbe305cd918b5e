//! Chooses the split of each function for `--validation`.
//!
//! Similar functions must be in the same split. So must functions of the same *shape*, which differ only in names,
//! numbers and texts.

use extraction::Fingerprint;
use records::Meta;

/// Functions with at least this similarity are in the same split.
pub(crate) const MIN_SIMILARITY: f64 = 0.7;

/// The training set or the validation set of a dataset.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DatasetSplit {
    Training,
    Validation,
}

impl DatasetSplit {
    pub fn validation_if(is_for_validation: bool) -> Self {
        if is_for_validation { Self::Validation } else { Self::Training }
    }
}

/// Chooses the split of a function. `related_splits` are those of the earlier functions that are similar or have the
/// same shape. Returns `None` if they disagree. Without any, the shape decides, so that validation gets about this
/// `share` of all functions.
pub(crate) fn choose(
    mut related_splits: impl Iterator<Item = DatasetSplit>,
    shape: Fingerprint,
    share: f64,
) -> Option<DatasetSplit> {
    let Some(first) = related_splits.next() else {
        return Some(DatasetSplit::validation_if(is_for_validation(shape, share)));
    };

    let all_agree = related_splits.all(|split| split == first);
    all_agree.then_some(first)
}

/// Returns the split for all functions of a repository, if `meta` names one. Its name takes the place of a shape.
pub(crate) fn of_repository(meta: &Meta, share: f64) -> Option<DatasetSplit> {
    let mut names = records::REPOSITORY_KEYS.iter().filter_map(|key| meta.get(*key)?.as_str());
    let hash = blake3::hash(names.find(|name| !name.is_empty())?.as_bytes());
    Some(DatasetSplit::validation_if(is_for_validation(Fingerprint(*hash.as_bytes().first_chunk()?), share)))
}

/// Whether a shape is among the `share` of all shapes that is for validation. This depends on no other function, so it
/// stays the same when the corpus grows.
pub(crate) fn is_for_validation(shape: Fingerprint, share: f64) -> bool {
    let Fingerprint([first, second, third, fourth, ..]) = shape;
    let position = f64::from(u32::from_le_bytes([first, second, third, fourth])) / f64::from(u32::MAX);
    position < share
}
