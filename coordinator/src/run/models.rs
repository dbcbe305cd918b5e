//! The models of a run, with their budget and their batches.

use std::{path::PathBuf, sync::Arc};

use llm::budget::Budget;
use runtime::{
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
};
use worker_llm::{Writer, settings::WriterSettings, task::LlmWorker};

use super::rounds::Rounds;
use crate::{
    sink::shards::Shards,
    usage::{self, RunUsage},
};

pub struct Models {
    pub writer: Arc<Writer>,
    pub worker: Arc<LlmWorker>,
    pub budget: Budget,
    /// False if earlier processes have spent all of it. The run can then be finished only without a model.
    pub has_budget: bool,
    /// How many functions they take at once.
    pub concurrency: usize,
    derives: bool,
    state: PathBuf,
}

impl Models {
    /// Connects to the servers, takes the batches of earlier processes, and tests a model that derives functions.
    pub async fn start(
        mut settings: WriterSettings,
        derives: bool,
        waits_for_batches: bool,
        shards: &Shards,
        stop: &CancellationToken,
    ) -> Result<Self, Failure> {
        let out = shards.folder().path();
        let budget = settings.budget(usage::saved(out)?)?;
        let has_budget = !budget.exhausted().is_cancelled();
        let status = shards.run_status();
        if !has_budget && status.items != Some(status.outcomes) {
            return Err(budget.failure().unwrap_or(Failure::Interrupted));
        }
        let state = shards.folder().state_file("");
        settings.set_state(&state, waits_for_batches);
        let writer = unless_stopped(stop, Writer::start(&settings, budget.clone())).await?;
        let worker = Arc::new(LlmWorker::resume(Arc::clone(&writer), &state)?);
        let models = Self { writer, worker, budget, has_budget, concurrency: settings.concurrency(), derives, state };
        let prepared = models.prepare(stop).await;
        usage::save(out, &models.budget);
        prepared.map(|()| models)
    }

    async fn prepare(&self, stop: &CancellationToken) -> Result<(), Failure> {
        unless_stopped(stop, self.rounds().prepare()).await?;
        if self.derives && self.has_budget {
            let tested = unless_stopped(&self.budget.stops(stop), self.worker.ensure_derives()).await;
            tested.map_err(|failure| self.budget.failure().unwrap_or(failure))?;
        }
        Ok(())
    }

    pub fn rounds(&self) -> Rounds<'_> {
        Rounds::new(&self.writer, &self.worker, self.derives, &self.state)
    }

    /// The field of `run.json`.
    pub fn usage(&self, model: String, accepted: u64) -> RunUsage {
        let adaptations = self.writer.adaptations().into_iter().chain(self.worker.failed_test()).collect();
        RunUsage::new(&self.budget, model, accepted, adaptations)
    }
}
