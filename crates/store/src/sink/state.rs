//! The state of a run, and the events in `.state/run.jsonl` from which it is built.
//!
//! A shard is *closed* once the number of its items is known, and written once its files exist. If the collector finds
//! other items after a restart, the shards so far are *sealed*: they take no more outcomes, and are written with those
//! that they have. The remaining items are then numbered from a later shard.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use anyhow::Context as _;
use dataset::shard::ShardSummary;
use records::message::{RunClosed, RunOpen, ShardClosed};
use runtime::output_folder::{RUN_EVENTS, state_file};
use serde::{Deserialize, Serialize};

use crate::{part::Part, sharding::Sharding};

/// A line of `.state/run.jsonl`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StateEvent {
    /// The run begins.
    Open(RunOpen),
    /// This version of the program takes part in the run.
    Version(String),
    /// The settings of a worker, as JSON. Only older runs have this event, and only `compat` reads it.
    Worker(String),
    /// All items of a shard are published.
    ShardClosed(ShardClosed),
    /// All items of the run are published.
    RunClosed(RunClosed),
    /// The shards before `first_shard` take no more outcomes, because the collector has changed.
    Sealed {
        /// The remaining items are numbered from this shard.
        first_shard: u64,
    },
    /// The samples of a shard are written.
    Done(Box<ShardSummary>),
}

/// Reads the events of the run in `folder` without changing the file, so the run may go on meanwhile.
/// Like a resumed run, this skips lines that are damaged or half written.
pub(crate) fn read_events(folder: &Path) -> anyhow::Result<Vec<StateEvent>> {
    let path = state_file(folder, RUN_EVENTS);
    let bytes = fs::read(&path).with_context(|| format!("reading {}", path.display()))?;

    Ok(bytes.split(|&byte| byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok()).collect())
}

/// The result of all events so far.
#[derive(Default)]
pub struct RunState {
    /// The run. `None` until it is open.
    pub run: Option<RunOpen>,
    sharding: Option<Sharding>,
    /// The versions of the program that have taken part in the run.
    pub versions: Vec<String>,
    /// The first shard that is not sealed.
    pub first_shard: u64,
    /// The number of items of each closed shard that is not sealed.
    pub closed: BTreeMap<u64, u64>,
    /// The end of the run. `None` until all items are published.
    run_closed: Option<RunClosed>,
    /// The shards whose samples are written.
    pub written: BTreeSet<u64>,
    /// The first shard that is neither sealed nor written.
    pub first_unwritten: u64,
    /// The counts of the written shards.
    pub total: ShardSummary,
    /// The number of shards that are both sealed and written.
    sealed_shards: u64,
    /// The number of items in the shards that are both sealed and written.
    sealed_items: u64,
}

impl RunState {
    /// Whether an event would change nothing. A message may arrive twice, or after its shard was sealed.
    pub fn is_redundant(&self, event: &StateEvent) -> bool {
        match event {
            StateEvent::Open(_) => self.run.is_some(),
            StateEvent::Version(version) => self.versions.contains(version),
            StateEvent::Worker(_) => true,
            StateEvent::ShardClosed(closed) => self.closed.contains_key(&closed.shard) || !self.takes(closed.shard),
            StateEvent::RunClosed(closed) => {
                let is_from_before_sealing = closed.shards < self.first_shard;
                self.run_closed.is_some() || is_from_before_sealing
            }
            StateEvent::Sealed { first_shard } => *first_shard <= self.first_shard,
            StateEvent::Done(summary) => self.written.contains(&summary.shard),
        }
    }

    pub(crate) fn apply(&mut self, event: StateEvent) {
        if self.is_redundant(&event) {
            return;
        }

        match event {
            StateEvent::Open(run) => {
                self.sharding = Some(Sharding::of_open(&run));
                self.run = Some(run);
            }
            StateEvent::Version(version) => self.versions.push(version),
            StateEvent::Worker(_) => {}
            StateEvent::ShardClosed(closed) => {
                self.closed.insert(closed.shard, closed.count);
            }
            StateEvent::RunClosed(closed) => self.run_closed = Some(closed),
            StateEvent::Sealed { first_shard } => self.seal_before(first_shard),
            StateEvent::Done(summary) => self.add_written_shard(&summary),
        }

        self.advance_first_unwritten();
    }

    fn seal_before(&mut self, first_shard: u64) {
        self.first_shard = first_shard;

        // The announced numbers of items came from the earlier collector, and are no longer valid.
        self.closed.clear();
        self.run_closed = None;

        self.sealed_shards = self.written.len() as u64;
        self.sealed_items = self.total.items;
    }

    fn add_written_shard(&mut self, summary: &ShardSummary) {
        self.written.insert(summary.shard);
        self.total = ShardSummary::sum([&self.total, summary]);

        let is_sealed = summary.shard < self.first_shard;
        if is_sealed {
            self.sealed_shards += 1;
            self.sealed_items += summary.items;
        }
    }

    fn advance_first_unwritten(&mut self) {
        self.first_unwritten = self.first_unwritten.max(self.first_shard);
        while self.written.contains(&self.first_unwritten) {
            self.first_unwritten += 1;
        }
    }

    /// Whether a shard still takes outcomes, because it is neither sealed nor written.
    pub fn takes(&self, shard: u64) -> bool {
        shard >= self.first_shard && !self.written.contains(&shard)
    }

    /// Returns how the items are divided into shards. Until the run is open, this is a placeholder.
    pub fn sharding(&self) -> Sharding {
        self.sharding.clone().unwrap_or_else(|| Sharding::new(1, None, Part::WHOLE))
    }

    /// Returns the number of the first item that is not in a sealed shard.
    pub fn first_index(&self) -> u64 {
        self.sharding().first_item(self.first_shard)
    }

    /// Returns the number after the last item that is in a closed or sealed shard.
    pub fn closed_below(&self) -> u64 {
        let last_closed = self.closed.last_key_value();
        last_closed.map_or(self.first_index(), |(&shard, &count)| self.sharding().first_item(shard) + count)
    }

    /// Whether the collector has announced its last item.
    pub fn has_last_item(&self) -> bool {
        if self.run_closed.is_some() {
            return true;
        }

        // Only the last shard of a run can be closed before it is full.
        let Some((&shard, &count)) = self.closed.last_key_value() else { return false };
        count < self.sharding().size(shard)
    }

    /// Returns the number of shards of the whole run, or `None` until all items are published.
    pub fn shards(&self) -> Option<u64> {
        // Sealing leaves a gap in the numbers, so the sealed shards and the later ones are counted separately.
        let end_shard = self.run_closed.as_ref()?.shards;
        Some(self.sealed_shards + end_shard - self.first_shard)
    }

    /// Returns the number of items of the whole run, or `None` until all are published.
    pub fn items(&self) -> Option<u64> {
        let end_index = self.run_closed.as_ref()?.items;
        Some(self.sealed_items + end_index.saturating_sub(self.first_index()))
    }
}
