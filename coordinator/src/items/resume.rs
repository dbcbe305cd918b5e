//! The items that a run has left, with their numbers.
//!
//! Numbers hold only while the collector finds the same items, so a resumed run checks that first. If it finds others,
//! the sink *seals* its shards: it writes them with the outcomes that they have. The remaining items then get new
//! numbers, from a shard that has never been used.
//!
//! The check collects again: from a checkpoint if the same program made it, and otherwise from the start. It compares
//! the id and the collected source of each item with what is stored under its number.

use std::{
    convert::Infallible,
    fs::File,
    io::{self, BufReader, BufWriter, Seek as _},
    path::{Path, PathBuf},
    time::Duration,
};

use collect::{CollectSettings, Collector, Division, Index, Inputs, Item, Share};
use prometheus::Gauge;
use records::{Function, Rejection, SkippedRows, message::ItemKey, reason::Reason};
use runtime::{error::Failure, format::VERSION, manifest::Identity};
use serde_json::json;

use super::{
    comparison::{self, KeyFile, Progress},
    item_keys,
    spooling::{Chunk, Chunks, Spooler},
};
use crate::{part::Part, sharding::PartNumbers, sink::shards::Shards};

const ESTIMATE_INTERVAL: Duration = Duration::from_millis(500);

/// Items in the order of their numbers. Nothing comes after an error.
pub type Items = Box<dyn Iterator<Item = Result<Item, Failure>> + Send>;

/// What is left to publish.
pub struct Remaining {
    pub chunks: Chunks,
    /// All numbers below this one are taken, and their rejections are in the spool.
    pub end: u64,
}

/// The input of a run. It can be collected several times.
#[derive(Clone)]
pub struct Corpus {
    inputs: Inputs,
    settings: CollectSettings,
    part: Part,
    numbers: PartNumbers,
    pub index: Index,
    /// The folder around the index. It gets temporary files.
    folder: PathBuf,
    /// The items of the part, if the parts have divided the input.
    share: Option<Share>,
}

/// Identifies this program. Another one may find other items, so it must not use the checkpoints of this one.
pub fn collector_id() -> String {
    let bytes = std::env::current_exe().and_then(std::fs::metadata).map_or(0, |program| program.len());
    format!("{VERSION} {bytes}")
}

impl Corpus {
    /// `index` is the folder of the collector's index.
    pub fn open(inputs: Inputs, settings: CollectSettings, identity: &Identity, index: &Path) -> anyhow::Result<Self> {
        let folder = index.parent().unwrap_or(index).to_owned();
        let index = Index::open(index, &format!("{} {}", collector_id(), json!(identity)))?;
        let (part, numbers) = (Part::in_identity(identity), PartNumbers::of(identity));
        Ok(Self { inputs, settings, part, numbers, index, folder, share: None })
    }

    /// Takes this part's share of the input. See [`Division::run`].
    pub fn divided(
        mut self,
        division: &Division,
        report: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
    ) -> Result<Self, Failure> {
        self.share = Some(division.run(std::mem::take(&mut self.inputs), &self.settings, &self.index, report)?);
        Ok(self)
    }

    /// See [`Division::prepare`].
    pub fn prepare(self, division: &Division) -> Result<Vec<u32>, Failure> {
        division.prepare(self.inputs, &self.settings, &self.index)
    }

    /// The rows that were no items, so far.
    pub fn skipped_rows(&self) -> SkippedRows {
        self.share.as_ref().map_or_else(|| self.index.progress().skipped, |share| share.skipped)
    }

    /// The items of the part, from the last checkpoint that is not after `item`. Also returns the number of the first.
    pub fn items_near(&self, item: u64) -> Result<(u64, Items), Failure> {
        if let Some((first, items)) = self.share.as_ref().map(|share| share.items_near(item)) {
            return Ok((first, Box::new(items)));
        }
        let numbers = self.numbers.clone();
        let collector =
            Collector::resume(self.inputs.clone(), &self.settings, self.index.clone(), numbers.in_run(item))?;
        let first = numbers.items_before(collector.next_index());
        let own = collector.filter(move |item| item.as_ref().map_or(true, |item| numbers.has(item.index)));
        Ok((first, Box::new(own.zip(first..).map(|(item, index)| Ok(Item { index, ..item? })))))
    }

    /// Whether [`Self::items_near`] saves any reading.
    pub fn has_checkpoint(&self, item: u64) -> bool {
        self.share.is_some() || self.index.has_checkpoint_before(self.numbers.in_run(item))
    }

    /// Keeps `expected_items` at an estimate of this part's items.
    pub async fn keep_estimating(&self, expected_items: &Gauge) -> Infallible {
        // A short run needs no estimate, and should not read a sample for one.
        tokio::time::sleep(ESTIMATE_INTERVAL).await;
        // The collector's own counts say better where `--max-functions` ends the input.
        let (inputs, settings) =
            (self.inputs.clone(), CollectSettings { max_functions: None, ..self.settings.clone() });
        let sampled = tokio::task::spawn_blocking(move || collect::items_beyond(0, &inputs, &settings));
        let from_sample = sampled.await.ok().flatten().unwrap_or(0);
        loop {
            expected_items.set(self.expected_items(from_sample) as f64);
            tokio::time::sleep(ESTIMATE_INTERVAL).await;
        }
    }

    /// The items that this part will have, by what has been collected so far, or else by the estimate `from_sample`.
    fn expected_items(&self, from_sample: u64) -> u64 {
        let of_run = || self.index.progress().expected_items(from_sample, self.settings.max_functions);
        self.share.as_ref().map_or_else(|| of_run() / self.part.count, Share::item_count)
    }

    fn collect(&self) -> Result<Items, Failure> {
        Ok(self.items_near(0)?.1)
    }

    /// The items that are not in sealed shards, numbered from `first_index`. With sealed items, this reads the whole
    /// input before it returns.
    pub fn items(&self, sealed: &[ItemKey], first_index: u64) -> Result<Items, Failure> {
        let mut file = KeyFile::new(&self.folder)?;
        sealed.iter().try_for_each(|key| file.add(*key))?;
        self.items_without(file, first_index)
    }

    /// Like [`Self::items`], without having all keys in memory.
    fn items_after_sealed(&self, shards: &Shards) -> Result<Items, Failure> {
        let state = shards.state();
        let mut sealed = KeyFile::new(&self.folder)?;
        for shard in state.written.range(..state.first_shard) {
            shards.keys(*shard)?.into_values().try_for_each(|key| sealed.add(key))?;
        }
        self.items_without(sealed, state.first_index())
    }

    fn items_without(&self, sealed: KeyFile, first_index: u64) -> Result<Items, Failure> {
        let mut progress = Vec::new().into_iter();
        if !sealed.is_empty() {
            let mut collected = KeyFile::new(&self.folder)?;
            for item in self.collect()? {
                collected.add(item_keys::of_item(&item?))?;
            }
            progress = comparison::compare(sealed, collected)?.into_iter();
        }
        let outcomes = self.collect()?.filter_map(move |item| match (progress.next(), item) {
            (Some(Progress::Finished), Ok(_)) => None,
            (Some(Progress::Duplicate), Ok(Item { outcome: Ok(function), .. })) => {
                let detail = "the run has finished this function under another id";
                Some(Ok(Err(Box::new(Rejection::of(&function, Reason::Duplicate, detail)))))
            }
            (_, item) => Some(item.map(|item| item.outcome)),
        });
        Ok(Box::new(outcomes.zip(first_index..).map(|(outcome, index)| Ok(Item { index, outcome: outcome? }))))
    }

    /// The items that have no outcome in `shards`. Seals the shards if the collector has changed.
    pub fn remaining(&self, shards: &mut Shards) -> Result<Remaining, Failure> {
        if let Some(remaining) = self.remaining_with_same_numbers(shards)? {
            return Ok(remaining);
        }
        runtime::print_note!("the collector finds other items than before; those that are finished stay as they are");
        shards.seal(shards.state().first_shard + 1)?;
        let end = shards.state().first_index();
        let items = self.items_after_sealed(shards)?;
        Ok(Remaining { chunks: Spooler::new(shards.spool().clone(), shards.state().sharding()).chunks(items), end })
    }

    /// Returns `None` if the numbers in `shards` do not fit the items.
    fn remaining_with_same_numbers(&self, shards: &Shards) -> Result<Option<Remaining>, Failure> {
        let (state, end) = (shards.state(), shards.end_index());
        let sharding = state.sharding();
        let (start, mut items) = match state.first_shard {
            0 => self.items_near(end.min(sharding.first_item(state.first_unwritten)))?,
            _ => (state.first_index(), self.items_after_sealed(shards)?),
        };
        // That release has stored the mended code of a function as its key, and has masked less in rejections. So only
        // the id can be compared.
        let was_run_by_0_8 = state.versions.iter().any(|version| version == "0.8.0");
        shards.spool().clear()?;
        let mut spooler = Spooler::new(shards.spool().clone(), sharding.clone());
        let mut unfinished = Unfinished::new(&shards.folder().state_file(""))?;
        for shard in sharding.shard_of(start)..sharding.count(end) {
            let finished = shards.keys(shard)?;
            let has_older_keys = state.written.contains(&shard) && was_run_by_0_8;
            for index in sharding.first_item(shard).max(start)..end.min(sharding.first_item(shard + 1)) {
                let Some(item) = items.next().transpose()? else { return Ok(None) };
                let collected = item_keys::of_item(&item);
                match finished.get(&index) {
                    Some(key) if *key == collected => {}
                    Some(key)
                        if has_older_keys && key.is_function == collected.is_function && key.id == collected.id => {}
                    None if !state.written.contains(&shard) => {
                        spooler.add(item)?.map_or(Ok(()), |it| unfinished.add(it))?
                    }
                    _ => return Ok(None),
                }
            }
            unfinished.add(spooler.flush())?;
        }
        if state.has_last_item() && items.next().transpose()?.is_some() {
            return Ok(None);
        }
        Ok(Some(Remaining { chunks: Box::new(unfinished.chunks()?.chain(spooler.chunks(items))), end }))
    }
}

/// The begun functions without an outcome. They wait in a temporary file, because with batches they may be millions.
struct Unfinished(BufWriter<File>);

type StoredItem = (u64, Result<Function, Box<Rejection>>);

impl Unfinished {
    fn new(folder: &Path) -> io::Result<Self> {
        Ok(Self(BufWriter::new(tempfile::tempfile_in(folder)?)))
    }

    fn add(&mut self, chunk: Chunk) -> anyhow::Result<()> {
        let items: Vec<StoredItem> = chunk.functions.into_iter().map(|item| (item.index, item.outcome)).collect();
        Ok(serde_json::to_writer(&mut self.0, &items)?)
    }

    fn chunks(self) -> anyhow::Result<impl Iterator<Item = Result<Chunk, Failure>> + Send + use<>> {
        let mut file = self.0.into_inner()?;
        file.rewind()?;
        let lists = serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter::<Vec<StoredItem>>();
        Ok(lists.map(|items| {
            let functions = items?.into_iter().map(|(index, outcome)| Item { index, outcome }).collect();
            Ok(Chunk { functions, ..Chunk::default() })
        }))
    }
}
