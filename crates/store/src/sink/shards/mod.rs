//! Tracks the shards of a run on disk, and writes each one once it has all its outcomes. Until then, its outcomes wait
//! in its journal, and the collector's rejections wait in the spool.
//!
//! This file has the type [`Shards`], and the methods that only look at it. The other methods are in these files:
//!
//! - `opening` restores the state from the output folder, and opens the run.
//! - `saving` saves outcomes and events.
//! - `writing` finds the complete shards, and has them written.
//!
//! [`super::state`] explains when a shard is closed, sealed or written.

mod opening;
mod saving;
mod writing;

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use anyhow::Context;
use assemble::AssembleSettings;
use dataset::shard::ShardSummary;
use records::message::{ItemKey, RunOpen};
use runtime::{
    error::Failure,
    manifest::Identity,
    output_folder::{OutputFolder, RUN_EVENTS},
    saved_state::Journal,
};

use super::{
    journal::{JournalFile, ShardJournal},
    manifest,
    quota::Quota,
    screens::Screens,
    spool::Spool,
    state::{RunState, StateEvent},
};
use crate::{items::item_keys, part::Part, run_status::RunStatus};

/// The state file with a copy of `--wording`. Commands that read the unfinished run use it.
pub const WORDING_FILE: &str = "wording.toml";

/// All shards of a run, with their files in the output folder.
pub struct Shards {
    folder: OutputFolder,
    settings: AssembleSettings,
    /// Whether the complete records are kept in `stages/`.
    keeps_stages: bool,
    /// The file with the events from which `state` is built.
    events: Journal,
    state: RunState,
    /// The journals of the shards that are not written yet.
    journals: BTreeMap<u64, ShardJournal>,
    /// The number of outcomes in `journals`.
    journaled: u64,
    spool: Spool,
    /// The shards that have all their outcomes, and can be written at any time.
    complete: BTreeSet<u64>,
    /// The shards that have all their outcomes, but must wait until all earlier shards are written. They contain
    /// functions that a model has derived from other functions or has reviewed. Such a function may duplicate one that
    /// a model has written in an earlier shard.
    complete_in_order: BTreeSet<u64>,
    /// The checks for duplicates among the functions that a model has written. `None` until the run is open.
    screens: Option<Screens>,
    /// Gets each saved outcome. `None` without `--max-samples`.
    quota: Option<Quota>,
    counters: OutcomeCounters,
    started_unix_s: f64,
}

/// Numbers for the status of the run. They are not saved.
#[derive(Default)]
struct OutcomeCounters {
    /// The outcomes that were dropped, because the item had one already or its shard took no more.
    duplicates: u64,
    /// The outcomes that arrived after the outcome of a later item.
    out_of_order: u64,
    /// The highest number of an item whose outcome has arrived.
    highest_index: u64,
    /// The items that earlier processes have finished.
    resumed_outcomes: u64,
    /// The functions that earlier processes have finished.
    resumed_functions: u64,
    /// The outcomes that this process has added to the journals.
    added: u64,
}

impl Shards {
    /// Returns the place where the collector's rejections wait.
    pub fn spool(&self) -> &Spool {
        &self.spool
    }

    /// Returns the run, or `None` if it is not open yet.
    pub fn run(&self) -> Option<&RunOpen> {
        self.state.run.as_ref()
    }

    /// Returns which shards are closed, sealed and written.
    pub fn state(&self) -> &RunState {
        &self.state
    }

    /// Returns the identity of the run. Fails if the run is not open.
    pub fn identity(&self) -> anyhow::Result<Identity> {
        let run = self.run().context("the run was never opened")?;
        Ok(Identity::from_json(&run.identity, "the run")?)
    }

    /// Returns the folder that the shards are written to.
    pub fn folder(&self) -> &OutputFolder {
        &self.folder
    }

    /// Returns the output folder. Fails if somebody has deleted a written shard.
    pub fn into_folder(self) -> Result<OutputFolder, Failure> {
        self.ensure_written_shards_exist()?;
        Ok(self.folder)
    }

    fn ensure_written_shards_exist(&self) -> Result<(), Failure> {
        // Only the file of events has the counts of each single shard.
        let (_, events) = Journal::open_records(&self.folder.state_file(RUN_EVENTS))?;
        for event in events {
            if let StateEvent::Done(summary) = event {
                let file_number = Part::in_identity(&self.identity()?).shard_in_run(summary.shard);
                let rejections = summary.rejected.values().sum();
                self.folder.ensure_has_shard(file_number, summary.samples, rejections)?;
            }
        }
        Ok(())
    }

    /// Counts the items that the collector has rejected or that have an outcome on disk, also from earlier processes.
    fn outcomes(&self) -> u64 {
        self.state.total.items + self.journaled + self.spool.known()
    }

    /// Returns the counts of the items and the shards. The other fields have their defaults.
    pub fn run_status(&self) -> RunStatus {
        RunStatus {
            run_id: self.run().map(|run| run.run_id.clone()),
            items: self.state.items(),
            outcomes: self.outcomes(),
            resumed_outcomes: self.counters.resumed_outcomes,
            duplicates: self.counters.duplicates,
            out_of_order: self.counters.out_of_order,
            shards: self.state.shards(),
            written: self.state.written.len() as u64,
            open: self.journals.len() as u64,
            samples: self.state.total.samples,
            failed: self.state.total.failed(),
            started_unix_s: self.started_unix_s,
            ..RunStatus::default()
        }
    }

    /// Returns how many functions earlier processes have finished, and how many this process has finished.
    pub fn functions(&self) -> (u64, u64) {
        (self.counters.resumed_functions, self.counters.added)
    }

    /// Returns the counts of all written shards.
    pub fn total(&self) -> ShardSummary {
        self.state.total.clone()
    }

    /// Whether all items are published, and all shards are written.
    pub fn is_run_finished(&self) -> bool {
        self.state.shards() == Some(self.state.written.len() as u64)
    }

    /// Returns the number after the last item that has an outcome or is in a closed shard.
    pub fn end_index(&self) -> u64 {
        self.journals.values().map(|journal| journal.end).fold(self.state.closed_below(), u64::max)
    }

    /// Maps the number of each finished item of a shard to the item's key. The keys come from the shard's manifest if
    /// the shard is written, and otherwise from its journal.
    pub fn keys(&self, shard: u64) -> anyhow::Result<BTreeMap<u64, ItemKey>> {
        if self.state.written.contains(&shard) {
            let first_item = self.state.sharding().first_item(shard);
            let keys = manifest::keys(self.folder.path(), shard)?;
            return Ok((first_item..).zip(keys).collect());
        }

        let mut keys = BTreeMap::new();
        if let Some(journal) = self.journal_file(shard)? {
            for outcome in journal.outcomes()? {
                let (index, record) = outcome?;
                keys.insert(index, item_keys::of_outcome(&record)?.key);
            }
        }
        Ok(keys)
    }

    /// Opens the journal of a shard for reading, if the shard has one.
    fn journal_file(&self, shard: u64) -> io::Result<Option<JournalFile>> {
        if !self.journals.contains_key(&shard) {
            return Ok(None);
        }
        JournalFile::open(self.folder.path(), shard).map(Some)
    }
}
