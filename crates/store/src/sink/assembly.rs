//! An *assembly* writes the files of a complete shard: its tables, its records and its manifest.
//!
//! It borrows nothing from the sink, so it can run on another thread while the sink takes more outcomes.

use std::{collections::BTreeMap, iter, path::PathBuf};

use assemble::Assembler;
use collect::{KnownFunction, KnownFunctions};
use dataset::{
    output::Layout,
    shard::{ClosedShard, Screen, Screened, ShardEntry, ShardSummary, Target, write_parts},
};
use records::{Rejection, Sample, reason::Reason};
use runtime::{
    format::FORMAT,
    output_folder::shard_manifest::{self, ListedItem, ManifestHead},
    saved_state,
};

use super::{
    journal::JournalFile,
    manifest::{self, ShardNotes},
    screens::{PassedFunctions, Screens},
    spool::SpooledRejection,
};
use crate::items::item_keys;

/// An item as the manifest lists it, together with its outcome or the collector's rejection.
pub type ItemEntry = anyhow::Result<(ListedItem, ShardEntry)>;

/// Everything that is needed to write one shard, apart from its items.
pub struct Assembly {
    /// The output folder.
    pub out: PathBuf,
    /// The number of the shard within its part of the run.
    pub shard: u64,
    /// The number in the names of the shard's files. It differs from `shard` in a run with parts.
    pub file_number: u64,
    /// The number of the shard's first item.
    pub first_item: u64,
    /// Whether the records and the manifest go into `stages/`.
    pub keep_stages: bool,
    /// Whether the manifest also goes into the state of `out`.
    pub has_state: bool,
    /// Makes the samples.
    pub assembler: Assembler,
    /// The format and the columns of the tables.
    pub layout: Layout,
    /// Rejects functions that repeat earlier ones.
    pub screens: Screens,
    /// The counts of the collector's rejections that belong to the shard, but are not among the entries.
    pub left_out: ShardSummary,
}

impl Assembly {
    /// Writes the shard, and returns its counts. It is safe to repeat this after an error.
    pub fn run(self, entries: impl Iterator<Item = ItemEntry>) -> anyhow::Result<ShardSummary> {
        // The entries can be read only once. So the manifest's list of items is gathered while they are written.
        let mut listed_items = Vec::new();
        let entries = entries.map(|item_entry| {
            let (item, entry) = item_entry?;
            listed_items.push(item);
            Ok(entry)
        });

        let mut screen = ShardScreen::new(&self);
        let target =
            Target { out: &self.out, shard: self.file_number, layout: self.layout, keep_stages: self.keep_stages };
        let written = write_parts(target, entries, &self.assembler, &mut screen)?;

        // The manifest is saved before the files get their final names, because a restarted process learns from the
        // manifest which files must exist.
        let files = self.file_sizes(&written)?;
        let notes = ShardNotes {
            of_functions: written.of_functions,
            of_collector: ShardSummary::sum([&written.of_collector, &self.left_out]),
            kept: screen.passed.into(),
        };
        let head = ManifestHead { schema: FORMAT, files, notes };
        self.save_manifest(&shard_manifest::encode(&head, &screen.known, &listed_items)?)?;
        for file in written.files {
            file.commit()?;
        }

        self.screens.add_own(self.shard, &head.notes.kept);
        Ok(head.notes.summary(self.shard))
    }

    /// Returns the sizes of the shard's files, by their paths within the output folder.
    fn file_sizes(&self, written: &ClosedShard) -> anyhow::Result<BTreeMap<String, u64>> {
        let mut sizes = BTreeMap::new();
        for file in &written.files {
            let name = file.path().strip_prefix(&self.out)?.to_string_lossy().into_owned();
            if let Some(bytes) = file.bytes {
                sizes.insert(name, bytes);
            }
        }
        Ok(sizes)
    }

    fn save_manifest(&self, content: &[u8]) -> anyhow::Result<()> {
        if self.has_state {
            saved_state::replace(&manifest::state_path(&self.out, self.shard), content)?;
        }
        if self.keep_stages {
            manifest::publish(&self.out, self.file_number, content)?;
        }
        Ok(())
    }
}

/// Checks the functions of one shard for repetitions, and gathers what its manifest says about them.
struct ShardScreen<'a> {
    assembly: &'a Assembly,
    passed: PassedFunctions,
    /// What a later run with `--exclude` needs to recognise the functions.
    known: KnownFunctions,
}

impl<'a> ShardScreen<'a> {
    fn new(assembly: &'a Assembly) -> Self {
        Self { assembly, passed: PassedFunctions::default(), known: KnownFunctions::default() }
    }
}

impl Screen for ShardScreen<'_> {
    fn objection(&mut self, function: Screened) -> anyhow::Result<Option<(Reason, String)>> {
        let item = self.assembly.first_item + function.index as u64;
        self.assembly.screens.objection(self.assembly.shard, item, function, &mut self.passed)
    }

    fn written(&mut self, folder: &'static str, rows: Result<&[Sample], &Rejection>) -> anyhow::Result<()> {
        let known = self.known.by_folder.entry(folder.to_owned()).or_default();
        match rows {
            Ok(samples) => {
                // Neighbouring samples with the same code need only one entry.
                for same_code in samples.chunk_by(|one, other| one.code == other.code) {
                    known.push(KnownFunction::of_sample(&same_code[0])?);
                }
            }
            Err(rejection) => known.push(KnownFunction::of_rejection(rejection)?),
        }
        Ok(())
    }
}

/// Returns the entry for an outcome, which is given as JSON.
pub fn entry_of(record: String) -> ItemEntry {
    Ok((item_keys::of_outcome(&record)?, ShardEntry::Outcome(record)))
}

fn entry_of_spooled((_index, key, rejection): SpooledRejection) -> (ListedItem, ShardEntry) {
    let item = ListedItem { key, is_unlicensed: rejection.reason == Reason::License };
    (item, ShardEntry::Rejected(rejection))
}

/// Merges the outcomes in a shard's journal with the collector's `rejections`, in the order of their items.
pub fn merged(
    journal: Option<JournalFile>,
    rejections: impl Iterator<Item = anyhow::Result<SpooledRejection>>,
) -> anyhow::Result<impl Iterator<Item = ItemEntry>> {
    let outcomes = journal.map(JournalFile::outcomes).transpose()?;
    let mut outcomes = outcomes.into_iter().flatten().peekable();
    let mut rejections = rejections.peekable();

    Ok(iter::from_fn(move || {
        let next_outcome = outcomes.peek();
        let next_rejection = rejections.peek();
        let is_outcome_next = if let Some(Ok((outcome_index, _))) = next_outcome
            && let Some(Ok((rejection_index, ..))) = next_rejection
        {
            outcome_index < rejection_index
        } else {
            // One side has ended or has an error, so there are no numbers to compare. The outcomes then go first.
            next_outcome.is_some()
        };

        if is_outcome_next {
            let outcome = outcomes.next()?;
            Some(outcome.and_then(|(_index, record)| entry_of(record)))
        } else {
            let rejection = rejections.next()?;
            Some(rejection.map(entry_of_spooled))
        }
    }))
}
