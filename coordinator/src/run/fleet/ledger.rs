//! What all workers have used for a run or its part. It is stored in the output.

use std::collections::{BTreeMap, BTreeSet};

use llm::budget::Usage;
use queue::unique_id;
use records::fleet::Report;
use runtime::{error::Failure, failpoint};
use serde::{Deserialize, Serialize};
use worker_llm::plan::WorkerUsage;

use crate::{
    destination::{Destination, names::ledger_note},
    progress::usage,
};

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Ledger {
    /// Only the reports that name this count.
    pub account: String,
    /// What the run had used when it came to the fleet.
    before: Usage,
    /// The latest total of each assignment of a worker.
    assignments: BTreeMap<String, Usage>,
    pub adaptations: BTreeSet<String>,
}

impl Ledger {
    pub async fn open(destination: &Destination) -> Result<Self, Failure> {
        if let Some(stored) = destination.read_note::<Option<Self>>(&ledger_note(destination.part)).await?.flatten() {
            return Ok(stored);
        }
        let ledger = Self { account: unique_id(), before: usage::saved(&destination.folder)?, ..Self::default() };
        ledger.save(destination).await?;
        failpoint::pass("usage.opened");
        Ok(ledger)
    }

    /// For a run that goes on without the fleet: moves the total to its work folder.
    pub async fn close(destination: &Destination) -> Result<(), Failure> {
        let name = ledger_note(destination.part);
        let Some(ledger) = destination.read_note::<Option<Self>>(&name).await?.flatten() else { return Ok(()) };
        usage::save_total(&destination.folder, &ledger.total())?;
        destination.write_note(&name, &None::<Self>).await
    }

    pub async fn save(&self, destination: &Destination) -> Result<(), Failure> {
        destination.write_note(&ledger_note(destination.part), self).await
    }

    /// Reports may come twice, and out of order.
    pub fn enter(&mut self, report: &Report) {
        let Ok(WorkerUsage { usage, adaptations }) = WorkerUsage::deserialize(&report.usage) else { return };
        let extent = |usage: &Usage| (usage.tokens(), usage.calls, usage.cache_hits, usage.retries);
        let known = self.assignments.get(&report.assignment).map(extent).unwrap_or_default();
        if report.account == self.account && extent(&usage) > known {
            self.assignments.insert(report.assignment.clone(), usage);
            self.adaptations.extend(adaptations);
        }
    }

    /// What an assignment has used, as far as it has reported.
    pub fn tokens_of(&self, assignment: &str) -> u64 {
        self.assignments.get(assignment).map_or(0, Usage::tokens)
    }

    pub fn total(&self) -> Usage {
        let mut total = self.before.clone();
        self.assignments.values().for_each(|usage| total.add(usage));
        total
    }
}
