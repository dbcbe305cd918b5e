//! What all workers have used for a run or its part. The ledger is stored in the output.

use std::collections::{BTreeMap, BTreeSet};

use llm::{budget::Usage, usage};
use queue::unique_id;
use records::fleet::Report;
use runtime::{error::Failure, failpoint};
use serde::{Deserialize, Serialize};
use store::destination::{Destination, names::ledger_note};
use worker_llm::plan::WorkerUsage;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Ledger {
    /// A random id of this ledger. Only reports that name it are counted, because a deleted output may have had the same name.
    pub account: String,
    /// What the run had used when it came to the fleet.
    before: Usage,
    /// The latest total of each *assignment*, which is the work of one worker on one announcement of the run.
    assignments: BTreeMap<String, Usage>,
    /// How the workers have changed requests to suit their servers.
    pub adaptations: BTreeSet<String>,
}

impl Ledger {
    /// Reads the ledger from the output. If there is none, it begins one with the usage in the work folder.
    pub async fn open(destination: &Destination) -> Result<Self, Failure> {
        if let Some(stored) = Self::read(destination).await? {
            return Ok(stored);
        }

        let ledger = Self { account: unique_id(), before: usage::saved(&destination.folder)?, ..Self::default() };
        ledger.save(destination).await?;
        failpoint::pass("usage.opened");
        Ok(ledger)
    }

    /// Moves the total to the work folder, for a run that goes on without the fleet.
    pub async fn close(destination: &Destination) -> Result<(), Failure> {
        let Some(ledger) = Self::read(destination).await? else { return Ok(()) };

        usage::save_total(&destination.folder, &ledger.total())?;
        destination.write_note(&ledger_note(destination.part), &None::<Self>).await
    }

    /// Returns `None` if the output has no ledger, or a closed one. A closed ledger is stored as `null`.
    pub async fn read(destination: &Destination) -> Result<Option<Self>, Failure> {
        let note = destination.read_note::<Option<Self>>(&ledger_note(destination.part)).await?;
        Ok(note.flatten())
    }

    pub async fn save(&self, destination: &Destination) -> Result<(), Failure> {
        destination.write_note(&ledger_note(destination.part), self).await
    }

    /// Enters the usage in a report, unless a later report of its assignment is known. Reports may come twice, and out of order.
    pub fn enter(&mut self, report: &Report) {
        let Ok(WorkerUsage { usage, adaptations }) = WorkerUsage::deserialize(&report.usage) else { return };

        // These counters only grow, so the later of two reports has the larger ones.
        let counters = |usage: &Usage| (usage.tokens(), usage.calls, usage.cache_hits, usage.retries);
        let known_counters = self.assignments.get(&report.assignment).map(counters).unwrap_or_default();
        let is_newer = counters(&usage) > known_counters;

        if report.account == self.account && is_newer {
            self.assignments.insert(report.assignment.clone(), usage);
            self.adaptations.extend(adaptations);
        }
    }

    /// The tokens that an assignment has used, as far as it has reported them.
    pub fn tokens_of(&self, assignment: &str) -> u64 {
        self.assignments.get(assignment).map_or(0, Usage::tokens)
    }

    pub fn total(&self) -> Usage {
        let mut total = self.before.clone();
        for usage in self.assignments.values() {
            total.add(usage);
        }
        total
    }
}
