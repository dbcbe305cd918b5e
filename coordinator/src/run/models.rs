//! The models of a run that works without a fleet, with their budget and their batches.
//!
//! Before a model judges or derives functions, it takes the review test. The result of that test is its grade.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
};

use llm::{
    Dialect,
    budget::Budget,
    usage::{self, RunUsage},
};
use runtime::{
    error::Failure,
    saved_state,
    shutdown::{CancellationToken, unless_stopped},
};
use store::{destination::Destination, identity::derive_run_id, sink::shards::Shards};
use worker_llm::{
    Grade, Writer,
    settings::WriterSettings,
    task::{GRADE_FILE, LlmWorker},
};

use super::rounds::BatchRounds;
use crate::progress::review_test;

/// The connections of a run to its models.
pub struct RunModels {
    pub writer: Arc<Writer>,
    pub worker: Arc<LlmWorker>,
    /// What the run has used, and its limits.
    pub budget: Budget,
    /// The budget that decides whether a function may begin. It shares its usage with `budget`. In a run with batches it has
    /// no limits, because each batch is made only as large as the limits allow.
    pub admission_budget: Budget,
    /// False if earlier processes have spent the whole budget. The run can then be finished only without a model.
    pub has_budget: bool,
    /// How many functions the models take at once.
    pub concurrency: usize,
    /// Whether the run has `--derive`.
    derives: bool,
    state_folder: PathBuf,
}

impl RunModels {
    /// Connects to the servers, waits for the batches of earlier processes, and tests a model that derives functions.
    pub async fn start(
        mut settings: WriterSettings,
        derives: bool,
        waits_for_batches: bool,
        shards: &Shards,
        destination: &Destination,
        stop: &CancellationToken,
    ) -> Result<Self, Failure> {
        let work_folder = shards.folder().path();
        let budget = settings.budget(usage::saved(work_folder)?)?.divided(destination.part.count);
        usage::note_prices(work_folder, &budget)?;

        let has_budget = !budget.exhausted().is_cancelled();
        if !has_budget && !shards.run_status().has_all_outcomes() {
            return Err(budget.failure().unwrap_or(Failure::Interrupted));
        }

        // The limits are enforced in only one place. With batches, the LLM clients send no more requests than the
        // limits allow. Without batches, `Admission` stops new functions from beginning.
        let has_batches = has_batches(&settings);
        let client_budget = if has_batches { budget.clone() } else { budget.without_limits() };
        let admission_budget = if has_batches { budget.without_limits() } else { budget.clone() };

        let state_folder = shards.folder().state_file("");
        settings.set_state(&state_folder, waits_for_batches);
        let start_writer = || unless_stopped(stop, Writer::start(&settings, client_budget.clone()));
        let mut writer = start_writer().await?;

        let shares_findings = destination.remote.is_some() && has_budget && !has_batches;
        if shares_findings && unless_stopped(stop, take_shared_dialects(&writer, destination, &state_folder)).await? {
            writer = start_writer().await?;
        }
        // A retry has the grade of its run.
        if shares_findings && !derives && settings.earlier_grade.is_none() {
            unless_stopped(stop, take_shared_grade(&writer, destination, &state_folder.join(GRADE_FILE))).await?;
        }

        let worker = Arc::new(LlmWorker::resume(Arc::clone(&writer), &state_folder)?);
        let concurrency = settings.concurrency();
        let models = Self { writer, worker, budget, admission_budget, has_budget, concurrency, derives, state_folder };

        let preparation = tokio::select! {
            result = models.prepare(stop) => result,
            failure = destination.keep_uploading() => Err(failure),
        };
        usage::save(work_folder, &models.budget);
        preparation?;
        Ok(models)
    }

    /// Waits for the batches of earlier processes. With `--derive`, it then fails unless the model passes the review test.
    async fn prepare(&self, stop: &CancellationToken) -> Result<(), Failure> {
        unless_stopped(stop, self.rounds().prepare()).await?;

        if self.derives && self.has_budget {
            let test = review_test::with_progress(&self.budget, self.worker.ensure_derives());
            let result = unless_stopped(&self.budget.stops(stop), test).await;
            result.map_err(|failure| self.budget.failure().unwrap_or(failure))?;
        }
        Ok(())
    }

    /// Says for the progress line what the functions wait for. `None` if they do not wait for a model.
    pub fn waits_for(&self) -> Option<&'static str> {
        if self.worker.is_testing() {
            Some("the review test")
        } else if self.writer.metrics().client.is_waiting() {
            Some("the model")
        } else {
            None
        }
    }

    pub fn rounds(&self) -> BatchRounds<'_> {
        BatchRounds::new(&self.writer, &self.worker, self.derives, &self.state_folder)
    }

    /// The field `usage` of `run.json`. `accepted` is the number of functions that became samples.
    pub fn usage(&self, model: String, accepted: u64) -> RunUsage {
        let mut usage = RunUsage::new(&self.budget, model, accepted, self.writer.adaptations());
        usage.review_test = serde_json::json!(self.worker.grade());
        usage
    }
}

/// Whether the requests to at least one of the models are sent in batches.
pub fn has_batches(settings: &WriterSettings) -> bool {
    settings.models().iter().any(|model| model.batch.is_some())
}

/// Puts the dialect of each model into the folder `state`. The output keeps the first one, which then counts for all parts
/// and work folders. Returns true if the writer has to start again, because it does not have these dialects.
async fn take_shared_dialects(writer: &Writer, destination: &Destination, state: &Path) -> Result<bool, Failure> {
    let mut has_other_dialect = false;
    for (model, name) in writer.dialect_files() {
        let file = state.join(&name);
        let (shared, own) = match destination.read_note::<Dialect>(&name).await? {
            Some(shared) => (shared, saved_state::read_json(&file)?),
            None => {
                let own = model.dialect().await?;
                (destination.first_note(&name, own.clone()).await?, Some(own))
            }
        };

        if own.as_ref() != Some(&shared) {
            saved_state::replace(&file, &serde_json::to_vec(&shared)?)?;
            has_other_dialect = true;
        }
    }
    Ok(has_other_dialect)
}

/// Puts the reviewer's grade into `grade_file`. The output keeps the first grade, which then counts for all parts and work
/// folders. So the test is taken only if the output has no grade yet.
async fn take_shared_grade(writer: &Writer, destination: &Destination, grade_file: &Path) -> Result<(), Failure> {
    let Some(reviewer) = writer.test_identity() else { return Ok(()) };
    if grade_file.exists() {
        return Ok(());
    }

    let note_name = format!("review-{}.json", derive_run_id(reviewer));
    let grade: Grade = match destination.read_note(&note_name).await? {
        Some(grade) => grade,
        None => {
            let new_grade = review_test::with_progress(writer.budget(), writer.take_test()).await?;
            destination.first_note(&note_name, new_grade).await?
        }
    };

    grade.log();
    Ok(saved_state::replace(grade_file, &serde_json::to_vec(&grade)?)?)
}
