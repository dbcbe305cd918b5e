//! The third step of the division: a part reads its items from the spool, and applies the verdicts of the comparison.

use std::{iter, path::PathBuf, sync::Arc};

use anyhow::Context as _;
use records::{Function, Rejection, SkippedRows, reason::Reason};
use runtime::error::Failure;

use super::{
    keys::{ITEM_BYTES, item_bytes, read_item},
    spool::SegmentReader,
};
use crate::Item;

/// How an item conflicts with an item of an earlier part. Each conflict is one bit, so one byte holds all conflicts of
/// an item.
#[derive(Clone, Copy)]
pub enum Conflict {
    RepeatedId = 1,
    Duplicate = 2,
    NearDuplicate = 4,
    OtherSplit = 8,
}

/// The conflicts that reject a function, each with its reason and the end of its message. The first that applies wins.
const REJECTIONS: [(Conflict, Reason, &str); 3] = [
    (Conflict::Duplicate, Reason::Duplicate, "has the same code and context"),
    (Conflict::NearDuplicate, Reason::NearDuplicate, "is nearly the same"),
    (Conflict::OtherSplit, Reason::NearDuplicate, "is similar, and is in the other split of --validation"),
];

impl Conflict {
    /// A verdict as it stands in a letter: the number of the item, and then the bit of this conflict.
    pub fn verdict_on(self, item: u64) -> Vec<u8> {
        [&item_bytes(item)[..], &[self as u8]].concat()
    }

    /// Adds the verdicts in a letter to `verdicts`, which has one byte for each item.
    pub fn add_letter(letter: &[u8], verdicts: &mut [u8]) -> anyhow::Result<()> {
        let (entries, _) = letter.as_chunks::<{ ITEM_BYTES + 1 }>();

        for [item @ .., conflict] in entries {
            let conflicts =
                verdicts.get_mut(read_item(item) as usize).context("a part has sent a verdict on no item")?;
            *conflicts |= conflict;
        }
        Ok(())
    }
}

/// The items of one part. Clones share the verdicts.
#[derive(Clone)]
pub struct Share {
    part: u32,
    /// The folder of the spool.
    folder: PathBuf,
    /// For each segment of the spool, the number of its last item plus one.
    segment_ends: Vec<u64>,
    /// For each item, the bits of its conflicts.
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

    /// The number of items.
    pub fn item_count(&self) -> u64 {
        self.verdicts.len() as u64
    }

    /// Reads from the start of the segment that has `item` to the end of the spool. Returns the number of the first
    /// item that is read, and the items. They end after the first error.
    pub fn items_near(&self, item: u64) -> (u64, impl Iterator<Item = Result<Item, Failure>> + Send + use<>) {
        let first = self.segment_ends.iter().copied().take_while(|end| *end <= item).last().unwrap_or(0);

        let share = self.clone();
        let mut indexes = first..self.item_count();
        let mut open_reader = None;
        let mut has_failed = false;
        let items = iter::from_fn(move || {
            if has_failed {
                return None;
            }
            let result = share.read_item(indexes.next()?, &mut open_reader);
            has_failed = result.is_err();
            Some(result)
        });

        (first, items)
    }

    /// Reads the item with the number `index`, which must be the next one in its segment. `open_reader` keeps the
    /// segment open between calls.
    fn read_item(&self, index: u64, open_reader: &mut Option<SegmentReader>) -> Result<Item, Failure> {
        let segment = self.segment_ends.partition_point(|end| *end <= index);
        let reader = match open_reader {
            Some(reader) if reader.segment == segment => reader,
            _ => open_reader.insert(SegmentReader::open(&self.folder, segment)?),
        };

        let outcome = reader.read()?;
        Ok(Item { index, outcome: self.apply_verdicts(index, outcome) })
    }

    /// Renames an item whose id is taken, and rejects a function that has one of the [`REJECTIONS`].
    fn apply_verdicts(
        &self,
        item: u64,
        mut outcome: Result<Function, Box<Rejection>>,
    ) -> Result<Function, Box<Rejection>> {
        let has_conflict = |conflict: Conflict| (self.verdicts[item as usize] & conflict as u8) != 0;

        if has_conflict(Conflict::RepeatedId) {
            let id = match &mut outcome {
                Ok(function) => &mut function.id,
                Err(rejection) => &mut rejection.id,
            };
            // The number of the part alone might not be unique: the input may have ids that an earlier run has renamed.
            *id = format!("{id}@part{}.{item}", self.part);
        }

        let function = outcome?;
        for (conflict, reason, message) in REJECTIONS {
            if has_conflict(conflict) {
                let detail = format!("a function of an earlier part {message}");
                return Err(Box::new(Rejection::of(&function, reason, detail)));
            }
        }
        Ok(function)
    }
}
