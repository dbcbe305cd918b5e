//! The pipeline stage of worker-llm. It receives a task, and passes it to the code that asks the model.
//!
//! The work on a function begins in [`LlmWorker::process`]. `kinds` lists the tasks and their results, and
//! `review_test` decides which judgements the reviewer makes.

mod kinds;
mod review_test;

use std::{
    path::{Path, PathBuf},
    sync::{Arc, OnceLock, atomic::AtomicBool},
};

use llm::Client;
use queue::{
    QueueName,
    stage::{ServerChoice, Stage, StageDecision, StageError},
};
use records::{
    GeneratedInputs,
    fleet::{ServerGroup, ServerLoad, ServersByRole},
    reason::StageName,
    review::Judgements,
};
use runtime::{error::Failure, saved_state};
use tokio::sync::{OnceCell, watch};

pub use self::kinds::{LlmResult, LlmTask};
use crate::{derive::derive, grade::Grade, model::ModelWriter, questions, roles::Role, switches, writer::Writer};

/// The file in which a run keeps how its reviewer has done in the test of `--review auto`.
pub const GRADE_FILE: &str = "review.json";

/// The error message for `--derive` with the builtin writer.
pub const NEEDS_MODEL: &str = "--derive needs a model, and --writer builtin has none";

/// The pipeline stage that does every [`LlmTask`].
pub struct LlmWorker {
    pub(crate) writer: Arc<Writer>,
    /// The result of the test of `--review auto`. The first judgement waits for it.
    grade: OnceCell<Grade>,
    has_begun_test: AtomicBool,
    /// Why the worker has refused to derive a function, once it has.
    deriving_refusal: OnceLock<String>,
    /// The folder of the run's state. Workers of a fleet have none.
    state_folder: Option<PathBuf>,
    /// The servers of all workers in the fleet. Only a standing worker has this.
    fleet_servers: Option<watch::Receiver<Option<ServersByRole>>>,
}

impl Stage for LlmWorker {
    type Input = LlmTask;
    type Output = LlmResult;
    const NAME: StageName = StageName::WriteInputs;
    const OUTCOMES: &[&str] = &["pass", "repair", "review"];

    async fn process(&self, task: LlmTask, seed: u64) -> Result<StageDecision<LlmResult>, StageError> {
        self.carry_out(task, seed).await
    }

    /// Takes the test of `--review auto` before the first judgement. On a slow server, the test takes longer than an
    /// attempt at a task may.
    async fn prepare(&self, task: &LlmTask) -> Result<(), StageError> {
        // With batches, `process` takes the test instead, because only that step can wait for a batch.
        let has_batches = self.writer.clients().any(Client::sends_batches);
        if task.needs_grade() && !has_batches {
            self.untrusted_judgements().await?;
        }
        Ok(())
    }

    fn servers_for(&self, task: &LlmTask) -> Option<ServerChoice> {
        let role = task.role();
        let client = self.writer.model(role)?.client();

        let fleet_servers = self.fleet_servers.as_ref()?.borrow();
        let of_fleet = fleet_servers.as_ref().map(|by_role| by_role.get(role.name()).cloned().unwrap_or_default());
        Some(ServerChoice { own: client.server_group(), is_too_slow: client.is_too_slow_for(task.step()), of_fleet })
    }

    fn belongs_in(&self, task: &LlmTask) -> Option<QueueName> {
        let role = task.role();
        if self.writer.settings.serves(role) { None } else { Some(role.queue()) }
    }

    fn capacity(&self) -> usize {
        self.writer.capacity()
    }

    fn failing_servers(&self) -> Vec<String> {
        self.writer.clients().flat_map(Client::failing_servers).collect()
    }

    fn server_loads(&self) -> Vec<ServerLoad> {
        let mut loads = Vec::from_iter(self.writer.clients().flat_map(Client::server_loads));

        // Several roles may share a server, which is listed only once.
        loads.sort_by(|one, other| one.url.cmp(&other.url));
        loads.dedup_by(|one, other| one.url == other.url);
        loads
    }

    fn roles(&self) -> Vec<String> {
        self.server_groups().into_iter().map(|group| group.role).collect()
    }

    fn is_down(&self) -> bool {
        self.reason_to_leave_run().is_some() || self.writer.clients().any(Client::is_down)
    }

    fn outage(&self) -> Option<String> {
        self.reason_to_leave_run().or_else(|| self.writer.outage()).or_else(|| self.deriving_refusal.get().cloned())
    }
}

impl LlmWorker {
    async fn carry_out(&self, task: LlmTask, seed: u64) -> Result<StageDecision<LlmResult>, StageError> {
        let role = task.role();
        let is_reviewed = self.has_reviews();
        let untrusted = if task.needs_grade() { self.untrusted_judgements().await? } else { Judgements::default() };

        match task {
            LlmTask::Derive(request) => {
                let model = self.model_for_deriving(role).map_err(|objection| self.refuse_to_derive(objection))?;
                let derivation = derive(model, *request, seed, is_reviewed).await?;
                Ok(StageDecision::Pass(LlmResult::Derivation(Box::new(derivation))))
            }
            LlmTask::Switches(request) => {
                let model = self.model_for_deriving(role).map_err(|objection| self.refuse_to_derive(objection))?;
                let reply = switches::answer(model, *request, seed, is_reviewed).await?;
                Ok(StageDecision::Pass(LlmResult::Switches(Box::new(reply))))
            }
            LlmTask::Write { task, is_reviewable } => {
                let wants_review = is_reviewed && is_reviewable;
                let decision = self.writer.write(*task, seed).await?;
                let with_review_flag = decision.map(|inputs| GeneratedInputs { wants_review, ..inputs });
                Ok(with_review_flag.map(|inputs| LlmResult::Inputs(Box::new(inputs))))
            }
            LlmTask::Review(request) => {
                let model =
                    self.writer.model(role).ok_or_else(|| StageError::Failed("a review needs a model".into()))?;
                let reply = questions::answer(model, self.writer.metrics(), *request, untrusted, seed).await?;
                Ok(StageDecision::Pass(LlmResult::Reply(Box::new(reply))))
            }
        }
    }

    /// Remembers the first objection to deriving, and returns an error that lets the task wait for another worker.
    fn refuse_to_derive(&self, objection: String) -> StageError {
        let first_objection = self.deriving_refusal.get_or_init(|| objection);
        StageError::Unavailable(first_objection.clone())
    }

    /// If a standing worker has permanently stopped working on this run, returns the reason. Such a worker has no
    /// spending limits, so its budget halts only because of a fault.
    fn reason_to_leave_run(&self) -> Option<String> {
        let is_standing_worker = self.fleet_servers.is_some();
        if is_standing_worker { self.writer.budget().why() } else { None }
    }

    /// Returns the servers of each role for which this worker has a model.
    pub(crate) fn server_groups(&self) -> Vec<ServerGroup> {
        let group_of = |role: Role| {
            let client = self.writer.model(role)?.client();
            Some(ServerGroup {
                role: role.name().into(),
                id: client.server_group(),
                is_working: client.has_working_server(),
            })
        };
        Role::ALL.into_iter().filter_map(group_of).collect()
    }
}

impl LlmWorker {
    /// Creates the worker of a run in one process. It goes on with what an earlier process has left in the folder
    /// `state`.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn resume(writer: Arc<Writer>, state: &Path) -> Result<Self, Failure> {
        for model in &writer.models {
            model.client().recent().keep_in(state, model.role_name())?;
        }
        let reviewer = writer.model(Role::Reviewer).map(ModelWriter::model).unwrap_or_default();
        let of_retried_run = writer.settings.earlier_grade.clone().filter(|grade| grade.is_of(reviewer));
        let grade = saved_state::read_json(&state.join(GRADE_FILE))?.or(of_retried_run);

        Ok(Self { state_folder: Some(state.to_owned()), ..Self::new(writer, grade) })
    }

    /// Creates the stage of a standing worker. `grade` comes from the run's plan, and is present once the plan is
    /// final.
    pub(crate) fn planned(
        writer: Arc<Writer>,
        grade: Option<Grade>,
        fleet_servers: watch::Receiver<Option<ServersByRole>>,
    ) -> Self {
        Self { fleet_servers: Some(fleet_servers), ..Self::new(writer, grade) }
    }

    fn new(writer: Arc<Writer>, grade: Option<Grade>) -> Self {
        Self {
            writer,
            grade: OnceCell::new_with(grade),
            has_begun_test: false.into(),
            deriving_refusal: OnceLock::new(),
            state_folder: None,
            fleet_servers: None,
        }
    }
}
