//! Makes samples from all outcomes of a shard and writes the shard's files. Only a few outcomes are in memory at a
//! time, so a shard may be larger than the memory.
//!
//! Each outcome goes through three steps:
//!
//! 1. `assembly` makes its samples, on several threads.
//! 2. The caller's [`Screen`] sees it, and may reject it after all.
//! 3. `files` writes its rows and counts them in a [`ShardSummary`].

mod assembly;
mod files;
mod summary;

use std::path::Path;

use anyhow::Context;
use assemble::Assembler;
use records::{RawRejection, Rejection, Sample, reason::Reason};
use runtime::parallel;

pub(crate) use self::assembly::assemble_or_reject;
use self::{assembly::AssembledItem, files::ShardFiles};
pub use self::{assembly::Preview, summary::ShardSummary};
use crate::output::{Layout, shard_file::ClosedFile};

/// Largest number of entries that a thread gets at a time. Handing work to a thread costs more than writing one rejection
/// by the collector, so such rejections travel together.
const MAX_BATCH_ENTRIES: usize = 256;

/// Where the files of a shard are written.
#[derive(Clone, Copy, Debug)]
pub struct Target<'a> {
    /// The output folder.
    pub out: &'a Path,
    /// The number of the shard.
    pub shard: u64,
    /// What the files look like.
    pub layout: Layout,
    /// Whether to keep the complete records in `stages/`.
    pub keep_stages: bool,
}

/// What has become of an item.
pub enum ShardEntry {
    /// Any outcome, as JSON.
    Outcome(String),
    /// A rejection by the collector.
    Rejected(RawRejection),
}

/// Sees the functions of a shard in order while they are written, and may reject them.
pub trait Screen {
    /// Returns the reason and the detail of a rejection if an executed function is to be rejected after all.
    fn objection(&mut self, function: Screened) -> anyhow::Result<Option<(Reason, String)>>;

    /// Is called with the samples or the rejection of a function, and with the folder to which these rows are written.
    fn written(&mut self, folder: &'static str, rows: Result<&[Sample], &Rejection>) -> anyhow::Result<()>;
}

/// What a [`Screen`] sees of an executed function.
pub struct Screened {
    /// The position of the function among the items of the shard.
    pub index: usize,
    /// The source of the function with its context.
    pub program: String,
    /// Whether the function has become a sample.
    pub is_accepted: bool,
    /// Whether a model has reviewed the function.
    pub is_reviewed: bool,
    /// Whether a model has made this function by fixing a bug in a collected one. If the screen objects to such a
    /// function, the collected function takes its place, and no rejection is written.
    pub is_mended: bool,
    /// For each of its samples that has a behaviour: the hash of that, and whether the sample is for validation.
    pub behaviours: Vec<(u64, bool)>,
}

/// A shard whose files are complete, but still have their temporary names.
pub struct ClosedShard {
    /// The counts of the functions that have passed the collector.
    pub of_functions: ShardSummary,
    /// The counts of the items that the collector has rejected.
    pub of_collector: ShardSummary,
    /// The files, in the order in which to commit them. That of `stages/` comes first, because the others can be made
    /// again from its records.
    pub files: Vec<ClosedFile>,
}

/// Writes the files of a shard. `entries` are in the order of the items. The same entries always give the same bytes.
pub fn write_parts(
    target: Target<'_>,
    mut entries: impl Iterator<Item = anyhow::Result<ShardEntry>>,
    assembler: &Assembler,
    screen: &mut impl Screen,
) -> anyhow::Result<ClosedShard> {
    let mut files = ShardFiles::new(target)?;

    let read = || EntryBatch::read(&mut entries).transpose();
    let assemble = |batch: anyhow::Result<EntryBatch>| batch?.assemble(target.shard, assembler);
    let write = |batch: anyhow::Result<AssembledBatch>| {
        let AssembledBatch { rejections, item } = batch?;
        for rejection in rejections {
            files.add_collector_rejection(rejection)?;
        }

        if let Some(item) = item {
            let item = item.apply_screen(files.item_count(), assembler, screen)?;
            files.add_item(item, screen)?;
        }
        anyhow::Ok(())
    };
    parallel::for_each_in_order(read, assemble, write)?;

    files.close()
}

/// The work of one thread: consecutive rejections by the collector, and at most one outcome after them.
struct EntryBatch {
    rejections: Vec<RawRejection>,
    outcome: Option<String>,
}

/// An [`EntryBatch`] whose outcome has been assembled.
struct AssembledBatch {
    rejections: Vec<RawRejection>,
    item: Option<AssembledItem>,
}

impl EntryBatch {
    /// Takes the next batch from `entries`. Returns `None` if no entry is left.
    fn read(entries: &mut impl Iterator<Item = anyhow::Result<ShardEntry>>) -> anyhow::Result<Option<Self>> {
        let mut rejections = Vec::new();
        for entry in entries.take(MAX_BATCH_ENTRIES) {
            match entry? {
                ShardEntry::Rejected(rejection) => rejections.push(rejection),
                ShardEntry::Outcome(record) => return Ok(Some(Self { rejections, outcome: Some(record) })),
            }
        }

        if rejections.is_empty() {
            return Ok(None);
        }
        Ok(Some(Self { rejections, outcome: None }))
    }

    fn assemble(self, shard: u64, assembler: &Assembler) -> anyhow::Result<AssembledBatch> {
        let Self { rejections, outcome } = self;
        let Some(record) = outcome else { return Ok(AssembledBatch { rejections, item: None }) };

        let item = AssembledItem::of(record, assembler)
            .with_context(|| format!("shard {shard}: a record is not an outcome"))?;
        Ok(AssembledBatch { rejections, item: Some(item) })
    }
}
