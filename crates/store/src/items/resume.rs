//! Finds the items that a resumed run must still process, and the numbers of those items.
//!
//! The saved numbers are valid only if the collector finds the same items, so a resumed run checks that first. If the
//! collector finds other items, the sink seals its shards. The remaining items then get new numbers, from a shard that
//! has never been used.
//!
//! The check collects the input again. It starts at a checkpoint if the same program made one, and else at the
//! beginning. It compares the key of each item with the key stored under its number.

use std::{
    fs::File,
    io::{self, BufReader, BufWriter, Seek as _},
    ops::Range,
    path::Path,
};

use collect::Item;
use records::{Function, Rejection, reason::Reason};
use runtime::error::Failure;

pub use super::corpus::{Corpus, Items};
use super::{
    comparison::{self, ItemMatch, KeyFile},
    item_keys,
    spooling::{Chunk, Chunks, Spooler},
};
use crate::sink::shards::Shards;

/// What the collector makes of an item: a function for the workers, or a rejection.
type Collected = Result<Function, Box<Rejection>>;

/// What is left to publish.
pub struct Remaining {
    /// The items, in the order of their numbers.
    pub chunks: Chunks,
    /// All numbers below this one are taken, and the collector's rejections among those items are in the spool.
    pub end: u64,
}

impl Corpus {
    /// Returns the items that have no outcome in `shards`. Seals the shards if the collector has changed.
    pub fn remaining(&self, shards: &mut Shards) -> Result<Remaining, Failure> {
        if let Some(remaining) = self.remaining_with_same_numbers(shards)? {
            return Ok(remaining);
        }

        runtime::print_note!("the collector finds other items than before; those that are finished stay as they are");
        shards.seal(shards.state().first_shard + 1)?;

        let items = self.items_after_sealed(shards)?;
        let spooler = Spooler::new(shards.spool().clone(), shards.state().sharding());
        Ok(Remaining { chunks: spooler.chunks(items), end: shards.state().first_index() })
    }

    /// Returns the items without an outcome, or `None` if the numbers in `shards` do not fit the collected items.
    fn remaining_with_same_numbers(&self, shards: &Shards) -> Result<Option<Remaining>, Failure> {
        let state = shards.state();
        let sharding = state.sharding();

        // `--max-samples` may have ended the run before its input did. Outcomes beyond that end do not count.
        let is_cut = state.has_last_item() && shards.identity()?.max_samples.is_some();
        let end = if is_cut { state.closed_below() } else { shards.end_index() };

        let has_sealed_shards = state.first_shard > 0;
        // After sealing, an item's number no longer equals its position in the input, so no checkpoint can be used.
        let (start, items) = if has_sealed_shards {
            (state.first_index(), self.items_after_sealed(shards)?)
        } else {
            let first_unwritten_item = sharding.first_item(state.first_unwritten);
            self.items_near(end.min(first_unwritten_item))?
        };

        let mut check = NumberCheck::start(shards, items)?;
        for shard in sharding.shard_of(start)..sharding.count(end) {
            let numbers = sharding.first_item(shard).max(start)..sharding.first_item(shard + 1).min(end);
            if !check.shard_has_same_items(shard, numbers)? {
                return Ok(None);
            }
        }

        if is_cut {
            check.items = Box::new(std::iter::empty());
        }

        // If the run has seen the end of its input, a further item means that the collector has changed.
        let has_item_after_last = state.has_last_item() && check.items.next().transpose()?.is_some();
        if has_item_after_last {
            return Ok(None);
        }
        Ok(Some(Remaining { chunks: check.into_remaining_chunks()?, end }))
    }

    /// Returns the items that are in no sealed shard. If there are sealed items, this reads the whole input before it returns.
    fn items_after_sealed(&self, shards: &Shards) -> Result<Items, Failure> {
        let state = shards.state();
        let mut sealed_keys = KeyFile::new(&self.temp_folder)?;
        for &shard in state.written.range(..state.first_shard) {
            for key in shards.keys(shard)?.into_values() {
                sealed_keys.add(key)?;
            }
        }
        self.items_without(sealed_keys, state.first_index())
    }

    fn items_without(&self, sealed: KeyFile, first_index: u64) -> Result<Items, Failure> {
        let mut matches = self.match_with_sealed(sealed)?.into_iter();

        let remaining = self.all_items()?.filter_map(move |item| {
            // Without sealed items, the list of matches is empty.
            let item_match = matches.next().unwrap_or(ItemMatch::Unfinished);
            item.map(|item| left_to_do(item.outcome, item_match)).transpose()
        });
        let numbered = remaining.zip(first_index..).map(|(outcome, index)| Ok(Item { index, outcome: outcome? }));
        Ok(Box::new(numbered))
    }

    /// Collects the whole input, and says for each item whether it is among the `sealed` ones. If nothing is sealed, this
    /// collects nothing and returns an empty list.
    fn match_with_sealed(&self, sealed: KeyFile) -> Result<Vec<ItemMatch>, Failure> {
        if sealed.is_empty() {
            return Ok(Vec::new());
        }

        let mut collected = KeyFile::new(&self.temp_folder)?;
        for item in self.all_items()? {
            collected.add(item_keys::of_item(&item?))?;
        }
        Ok(comparison::compare(sealed, collected)?)
    }
}

/// Returns what the run must still do for a collected item, or `None` if a sealed shard has the item.
fn left_to_do(collected: Collected, item_match: ItemMatch) -> Option<Collected> {
    if item_match == ItemMatch::Finished {
        return None;
    }

    if item_match == ItemMatch::Duplicate
        && let Ok(function) = &collected
    {
        let detail = "the run has finished this function under another id";
        return Some(Err(Box::new(Rejection::of(function, Reason::Duplicate, detail))));
    }
    Some(collected)
}

/// Compares newly collected items with the keys that the shards have stored under their numbers.
///
/// On the way, it handles the items without an outcome: rejections go into the spool, and functions are kept for later.
struct NumberCheck<'a> {
    shards: &'a Shards,
    /// The collected items that are not compared yet.
    items: Items,
    spooler: Spooler,
    unfinished: UnfinishedFunctions,
}

impl<'a> NumberCheck<'a> {
    /// Empties the spool, which the check fills again.
    fn start(shards: &'a Shards, items: Items) -> Result<Self, Failure> {
        shards.spool().clear()?;
        let spooler = Spooler::new(shards.spool().clone(), shards.state().sharding());
        let unfinished = UnfinishedFunctions::new(&shards.folder().state_file(""))?;
        Ok(Self { shards, items, spooler, unfinished })
    }

    /// Takes one collected item for each of the `numbers` of a shard. Returns whether all of them fit what is stored.
    fn shard_has_same_items(&mut self, shard: u64, numbers: Range<u64>) -> Result<bool, Failure> {
        let state = self.shards.state();
        let stored = self.shards.keys(shard)?;
        let is_written = state.written.contains(&shard);

        for index in numbers {
            let Some(item) = self.items.next().transpose()? else { return Ok(false) };
            let collected_key = item_keys::of_item(&item);

            match stored.get(&index) {
                Some(&stored_key) if stored_key == collected_key => {}
                Some(_) => return Ok(false),
                // A written shard has a key for each of its items.
                None if is_written => return Ok(false),
                None => self.keep_unfinished(item)?,
            }
        }

        self.unfinished.add(self.spooler.flush())?;
        Ok(true)
    }

    fn keep_unfinished(&mut self, item: Item) -> anyhow::Result<()> {
        if let Some(full_chunk) = self.spooler.add(item)? {
            self.unfinished.add(full_chunk)?;
        }
        Ok(())
    }

    /// Returns the unfinished functions that the check has met, followed by all items that it has not looked at.
    fn into_remaining_chunks(self) -> anyhow::Result<Chunks> {
        let unfinished = self.unfinished.into_chunks()?;
        Ok(Box::new(unfinished.chain(self.spooler.chunks(self.items))))
    }
}

/// The functions that have a number, but no outcome.
///
/// They wait in a temporary file, because a run that sends its requests to the model in batches may have millions.
struct UnfinishedFunctions {
    /// Has one JSON list of [`StoredItem`]s for each chunk.
    file: BufWriter<File>,
}

/// The number of an item, and its function.
type StoredItem = (u64, Collected);

impl UnfinishedFunctions {
    fn new(folder: &Path) -> io::Result<Self> {
        Ok(Self { file: BufWriter::new(tempfile::tempfile_in(folder)?) })
    }

    fn add(&mut self, chunk: Chunk) -> anyhow::Result<()> {
        let items: Vec<StoredItem> = chunk.functions.into_iter().map(|item| (item.index, item.outcome)).collect();
        Ok(serde_json::to_writer(&mut self.file, &items)?)
    }

    fn into_chunks(self) -> anyhow::Result<impl Iterator<Item = Result<Chunk, Failure>> + Send + use<>> {
        let mut file = self.file.into_inner()?;
        file.rewind()?;

        let lists = serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter::<Vec<StoredItem>>();
        Ok(lists.map(|items| {
            let functions = items?.into_iter().map(|(index, outcome)| Item { index, outcome }).collect();
            Ok(Chunk { functions, ..Chunk::default() })
        }))
    }
}
