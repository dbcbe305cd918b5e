//! The models of a run, with their budget and their batches.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use llm::budget::Budget;
use runtime::{
    error::Failure,
    saved_state,
    shutdown::{CancellationToken, unless_stopped},
};
use worker_llm::{
    Grade, Writer,
    settings::WriterSettings,
    task::{GRADE_FILE, LlmWorker},
};

use super::rounds::Rounds;
use crate::{
    destination::Destination,
    identity::derive_run_id,
    progress::{
        review_test,
        usage::{self, RunUsage},
    },
    sink::shards::Shards,
};

pub struct Models {
    pub writer: Arc<Writer>,
    pub worker: Arc<LlmWorker>,
    pub budget: Budget,
    /// The same count, with the limits that admission keeps. Batches keep them by their sizes instead.
    pub admitted: Budget,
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
        destination: &Destination,
        stop: &CancellationToken,
    ) -> Result<Self, Failure> {
        let out = shards.folder().path();
        let budget = settings.budget(usage::saved(out)?)?;
        usage::note_prices(out, &budget)?;
        let has_budget = !budget.exhausted().is_cancelled();
        let status = shards.run_status();
        if !has_budget && status.items != Some(status.outcomes) {
            return Err(budget.failure().unwrap_or(Failure::Interrupted));
        }
        let state = shards.folder().state_file("");
        settings.set_state(&state, waits_for_batches);
        let has_batches = settings.models().iter().any(|model| model.batch.is_some());
        let (admitted, of_requests) = match has_batches {
            true => (budget.without_limits(), budget.clone()),
            false => (budget.clone(), budget.without_limits()),
        };
        let writer = unless_stopped(stop, Writer::start(&settings, of_requests)).await?;
        if destination.remote.is_some() && has_budget && !has_batches && !derives {
            unless_stopped(stop, share_test(&writer, destination, &state.join(GRADE_FILE))).await?;
        }
        let worker = Arc::new(LlmWorker::resume(Arc::clone(&writer), &state)?);
        let models =
            Self { writer, worker, budget, admitted, has_budget, concurrency: settings.concurrency(), derives, state };
        let prepared = tokio::select! {
            prepared = models.prepare(stop) => prepared,
            failure = destination.keep_uploading() => Err(failure),
        };
        usage::save(out, &models.budget);
        prepared.map(|()| models)
    }

    async fn prepare(&self, stop: &CancellationToken) -> Result<(), Failure> {
        unless_stopped(stop, self.rounds().prepare()).await?;
        if self.derives && self.has_budget {
            let test = review_test::shown(&self.budget, self.worker.ensure_derives());
            let tested = unless_stopped(&self.budget.stops(stop), test).await;
            tested.map_err(|failure| self.budget.failure().unwrap_or(failure))?;
        }
        Ok(())
    }

    /// What the functions wait for, if it is a model.
    pub fn waits_for(&self) -> Option<&'static str> {
        if self.worker.is_testing() {
            return Some("the review test");
        }
        self.writer.metrics().client.is_waiting().then_some("the model")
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

/// Puts the result of the review test into `file`. The output keeps the first one for all parts and work folders.
async fn share_test(writer: &Writer, destination: &Destination, file: &Path) -> Result<(), Failure> {
    let Some(reviewer) = writer.test_identity().filter(|_| !file.exists()) else { return Ok(()) };
    let name = format!("review-{}.json", derive_run_id(reviewer));
    let grade: Grade = match destination.read_note(&name).await? {
        Some(grade) => grade,
        None => destination.first_note(&name, review_test::shown(writer.budget(), writer.take_test()).await?).await?,
    };
    grade.log();
    Ok(saved_state::replace(file, &serde_json::to_vec(&grade)?)?)
}
