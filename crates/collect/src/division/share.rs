//! The items of a part, after they have been compared with those of the other parts.

use std::{path::PathBuf, sync::Arc};

use anyhow::Context as _;
use records::{Function, Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;

use super::{
    keys::{ITEM_BYTES, item_bytes, read_item},
    spool::SegmentReader,
};
use crate::Item;

/// How an item conflicts with one of an earlier part. Each verdict is a bit.
#[derive(Clone, Copy)]
pub enum Conflict {
    RepeatedId = 1,
    Duplicate = 2,
    NearDuplicate = 4,
    OtherSplit = 8,
}

/// The verdicts that reject a function. The first one that applies is the reason.
const REJECTIONS: [(Conflict, Reason, &str); 3] = [
    (Conflict::Duplicate, Reason::Duplicate, "has the same code and context"),
    (Conflict::NearDuplicate, Reason::NearDuplicate, "is nearly the same"),
    (Conflict::OtherSplit, Reason::NearDuplicate, "is similar, and is in the other split of --validation"),
];

impl Conflict {
    /// The entry of a letter.
    pub fn on(self, item: u64) -> Vec<u8> {
        [&item_bytes(item)[..], &[self as u8]].concat()
    }

    /// Adds the entries of a letter to the verdicts on all items.
    pub fn note_all(letter: &[u8], verdicts: &mut [u8]) -> anyhow::Result<()> {
        for [item @ .., verdict] in letter.as_chunks::<{ ITEM_BYTES + 1 }>().0 {
            *verdicts.get_mut(read_item(item) as usize).context("a part has sent a verdict on no item")? |= verdict;
        }
        Ok(())
    }
}

/// The items of one part. Clones share the verdicts.
#[derive(Clone)]
pub struct Share {
    part: u32,
    folder: PathBuf,
    /// For each segment of the spool, the number after its last item.
    segment_ends: Vec<u64>,
    /// A byte for each item.
    verdicts: Arc<Vec<u8>>,
    /// The rows of the part's files that were no items.
    pub skipped: SkippedRows,
}

impl Share {
    pub(super) fn new(
        part: u32,
        folder: PathBuf,
        segment_ends: Vec<u64>,
        verdicts: Vec<u8>,
        skipped: SkippedRows,
    ) -> Self {
        Self { part, folder, segment_ends, verdicts: Arc::new(verdicts), skipped }
    }

    /// Number of items.
    pub fn item_count(&self) -> u64 {
        self.verdicts.len() as u64
    }

    /// The items from the start of the segment that has `item`, and the number of the first. Nothing comes after an error.
    pub fn items_near(&self, item: u64) -> (u64, impl Iterator<Item = Result<Item, Failure>> + Send + use<>) {
        let first = self.segment_ends.iter().copied().take_while(|end| *end <= item).last().unwrap_or(0);
        let (share, mut open, mut has_failed) = (self.clone(), None, false);
        let read = move |index: u64| {
            let segment = share.segment_ends.partition_point(|end| *end <= index);
            let reader = match open.take() {
                Some((number, reader)) if number == segment => reader,
                _ => SegmentReader::open(&share.folder, segment)?,
            };
            let outcome = open.insert((segment, reader)).1.read()?;
            Ok(Item { index, outcome: share.judged(index, outcome) })
        };
        let items = (first..self.item_count()).map(read);
        (first, items.take_while(move |item| !std::mem::replace(&mut has_failed, item.is_err())))
    }

    fn judged(&self, item: u64, mut outcome: Result<Function, Box<Rejection>>) -> Result<Function, Box<Rejection>> {
        let applies = |verdict: Conflict| self.verdicts[item as usize] & verdict as u8 != 0;
        if applies(Conflict::RepeatedId) {
            let id = outcome.as_mut().map_or_else(|rejection| &mut rejection.id, |function| &mut function.id);
            // The input may have ids that an earlier run has given a part's number.
            *id = format!("{id}@part{}.{item}", self.part);
        }
        let function = outcome?;
        match REJECTIONS.iter().find(|(verdict, ..)| applies(*verdict)) {
            Some((_, reason, message)) => {
                Err(Box::new(Rejection::of(&function, *reason, format!("a function of an earlier part {message}"))))
            }
            None => Ok(function),
        }
    }
}
