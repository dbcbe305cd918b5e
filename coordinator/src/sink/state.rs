//! The state of a run, and the events in `.state/run.jsonl` that it is made of.

use std::collections::{BTreeMap, BTreeSet};

use dataset::shard::ShardSummary;
use records::message::{RunClosed, RunOpen, ShardClosed};
use runtime::manifest::WorkerCount;
use serde::{Deserialize, Serialize};

use crate::{part::Part, sharding::Sharding};

/// Further sets of settings are not counted.
const MAX_WORKERS: usize = 200;

/// A line of `.state/run.jsonl`.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StateEvent {
    Open(RunOpen),
    /// This version of the program takes part in the run.
    Version(String),
    /// An outcome has come from a worker with these settings, as JSON.
    Worker(String),
    ShardClosed(ShardClosed),
    RunClosed(RunClosed),
    /// The shards before this one take no more outcomes, because the collector has changed.
    Sealed {
        first_shard: u64,
    },
    /// The samples of a shard are written.
    Done(Box<ShardSummary>),
}

#[derive(Default)]
pub struct RunState {
    /// The run. `None` until it is open.
    pub run: Option<RunOpen>,
    sharding: Option<Sharding>,
    pub versions: Vec<String>,
    /// The settings of the workers. Journals and summaries know them by their positions.
    pub workers: Vec<String>,
    /// The first shard that is not sealed.
    pub first_shard: u64,
    /// The number of items of each closed shard that is not sealed.
    pub closed: BTreeMap<u64, u64>,
    /// The end of the run. `None` until all items are submitted.
    run_closed: Option<RunClosed>,
    /// The shards whose samples are written.
    pub written: BTreeSet<u64>,
    /// The first shard that is neither sealed nor written.
    pub first_unwritten: u64,
    /// The counts of the written shards.
    pub total: ShardSummary,
    sealed_shards: u64,
    sealed_items: u64,
}

impl RunState {
    /// Whether an event changes nothing. Messages may arrive twice, or after their shard was sealed.
    pub fn knows(&self, event: &StateEvent) -> bool {
        match event {
            StateEvent::Open(_) => self.run.is_some(),
            StateEvent::Version(version) => self.versions.contains(version),
            StateEvent::Worker(worker) => self.workers.len() >= MAX_WORKERS || self.workers.contains(worker),
            StateEvent::ShardClosed(ShardClosed { shard, .. }) => {
                self.closed.contains_key(shard) || !self.takes(*shard)
            }
            StateEvent::RunClosed(closed) => self.run_closed.is_some() || closed.shards < self.first_shard,
            StateEvent::Sealed { first_shard } => *first_shard <= self.first_shard,
            StateEvent::Done(summary) => self.written.contains(&summary.shard),
        }
    }

    pub fn apply(&mut self, event: StateEvent) {
        if self.knows(&event) {
            return;
        }
        match event {
            StateEvent::Open(run) => (self.sharding, self.run) = (Some(Sharding::of_open(&run)), Some(run)),
            StateEvent::Version(version) => self.versions.push(version),
            StateEvent::Worker(worker) => self.workers.push(worker),
            StateEvent::ShardClosed(closed) => _ = self.closed.insert(closed.shard, closed.count),
            StateEvent::RunClosed(closed) => self.run_closed = Some(closed),
            StateEvent::Sealed { first_shard } => {
                (self.first_shard, self.closed, self.run_closed) = (first_shard, BTreeMap::new(), None);
                (self.sealed_shards, self.sealed_items) = (self.written.len() as u64, self.total.items);
            }
            StateEvent::Done(summary) => {
                self.written.insert(summary.shard);
                self.total = ShardSummary::sum([&self.total, &summary]);
                if summary.shard < self.first_shard {
                    self.sealed_shards += 1;
                    self.sealed_items += summary.items;
                }
            }
        }
        self.first_unwritten = self.first_unwritten.max(self.first_shard);
        while self.written.contains(&self.first_unwritten) {
            self.first_unwritten += 1;
        }
    }

    /// The field `workers` of `run.json`.
    pub fn worker_counts(&self) -> Vec<WorkerCount> {
        let count = |(number, functions): (&usize, &u64)| {
            Some(WorkerCount { functions: *functions, worker: serde_json::from_str(self.workers.get(*number)?).ok()? })
        };
        self.total.by_worker.iter().filter_map(count).collect()
    }

    /// Whether a shard still takes outcomes.
    pub fn takes(&self, shard: u64) -> bool {
        shard >= self.first_shard && !self.written.contains(&shard)
    }

    pub fn sharding(&self) -> Sharding {
        self.sharding.clone().unwrap_or_else(|| Sharding::new(1, None, Part::WHOLE))
    }

    /// The first number of an item that is not sealed.
    pub fn first_index(&self) -> u64 {
        self.sharding().first_item(self.first_shard)
    }

    /// Whether the collector has announced its last item. Only the last shard can be smaller than the others.
    pub fn has_last_item(&self) -> bool {
        let is_smaller = |(shard, count): (&u64, &u64)| *count < self.sharding().size(*shard);
        self.run_closed.is_some() || self.closed.last_key_value().is_some_and(is_smaller)
    }

    /// Number of shards of the whole run. `None` until all items are submitted.
    pub fn shards(&self) -> Option<u64> {
        Some(self.sealed_shards + self.run_closed.as_ref()?.shards - self.first_shard)
    }

    /// Number of items of the whole run. `None` until all are submitted.
    pub fn items(&self) -> Option<u64> {
        Some(self.sealed_items + self.run_closed.as_ref()?.items.saturating_sub(self.first_index()))
    }
}
