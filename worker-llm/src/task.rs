//! The kinds of tasks that a worker receives: functions that need inputs, repairs, and questions of a review.

use std::{
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
};

use llm::Client;
use queue::{
    BoxFuture, QueueName,
    stage::{Input, Output, ServerChoice, Stage, StageDecision, StageError},
};
use records::{
    Function, GeneratedInputs, RecordType,
    derive::{Derivation, Seed},
    fleet::{ServerGroup, ServerLoad, ServersByRole},
    message::{Address, Message},
    reason::StageName,
    review::{Question, ReviewReply, ReviewRequest, Submitted},
    variants::{SwitchQuestion, SwitchReply, SwitchRequest},
};
use runtime::{error::Failure, saved_state};
use serde_json::Value;
use tokio::sync::{OnceCell, watch};

use crate::{
    derive::derive,
    model::ModelWriter,
    proofs::Proofs,
    questions::{
        self,
        exam::{self, Grade},
    },
    roles::Role,
    settings::ReviewMode,
    switches,
    writer::{WriteTask, Writer},
};

/// The file in which a run keeps how its reviewer has done in the test.
pub const GRADE_FILE: &str = "review.json";

/// Why the builtin writer takes no seeds.
pub const NEEDS_MODEL: &str = "--derive needs a model, and --writer builtin has none";

/// A task for a worker.
#[derive(Clone, Debug, PartialEq)]
pub enum LlmTask {
    /// Derive a function.
    Derive(Box<Seed>),
    /// Ask about a function with switches.
    Switches(Box<SwitchRequest>),
    /// Write or repair inputs. The flag says whether the run allows a review.
    Write(Box<WriteTask>, bool),
    /// Ask a question of a review.
    Review(Box<ReviewRequest>),
}

/// The result of a task.
pub enum LlmResult {
    /// A function to check.
    Derivation(Box<Derivation>),
    /// An answer about a function with switches.
    Switches(Box<SwitchReply>),
    /// Inputs to execute.
    Inputs(Box<GeneratedInputs>),
    /// An answer to check.
    Reply(Box<ReviewReply>),
}

type ReviewTest<'a> = BoxFuture<'a, Result<Grade, StageError>>;

/// Takes the review test, unless another worker has a result for the same reviewer.
pub(crate) type SharedTest = Box<dyn Fn(Value, ReviewTest<'_>) -> ReviewTest<'_> + Send + Sync>;

/// The pipeline stage that does all these tasks.
pub struct LlmWorker {
    pub(crate) writer: Arc<Writer>,
    shared_test: Option<SharedTest>,
    /// The folder of the run's state. Workers of a fleet have none.
    state: Option<PathBuf>,
    proofs: Option<Proofs>,
    /// Known once the first function has come.
    grade: OnceCell<Grade>,
    /// Why it has not taken a seed.
    refusal: OnceLock<String>,
    has_begun_test: AtomicBool,
    /// The servers of all workers. Only a standing worker has it.
    fleet_servers: Option<watch::Receiver<Option<ServersByRole>>>,
}

impl LlmWorker {
    /// A worker that follows a plan, which has the `grade` once it is fixed.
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
            state: None,
            proofs: None,
            shared_test: None,
            grade: OnceCell::new_with(grade),
            refusal: OnceLock::new(),
            has_begun_test: false.into(),
            fleet_servers: None,
        }
    }

    /// A worker that shares its review test with others.
    pub(crate) fn sharing(writer: Arc<Writer>, test: SharedTest) -> Self {
        Self { shared_test: Some(test), ..Self::new(writer, None) }
    }

    /// A worker that goes on with what an earlier one has left in the folder `state`.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn resume(writer: Arc<Writer>, state: &Path) -> Result<Self, Failure> {
        for model in &writer.models {
            model.client().recent().keep_in(state, model.role_name())?;
        }
        let grade = saved_state::read_json(&state.join(GRADE_FILE))?;
        let proofs = Some(Proofs::resume(state, &writer)?);
        Ok(Self { state: Some(state.to_owned()), proofs, ..Self::new(writer, grade) })
    }

    /// Whether `--review auto` can go on without a further batch. Otherwise its requests are deferred now.
    pub async fn is_tested(&self) -> bool {
        !matches!(self.reviews().await, Err(StageError::Deferred))
    }

    /// Whether the functions wait for the test of `--review auto`.
    pub fn is_testing(&self) -> bool {
        self.has_begun_test.load(Ordering::Relaxed) && !self.grade.initialized()
    }

    /// The servers of each role that has a model here.
    pub(crate) fn server_groups(&self) -> Vec<ServerGroup> {
        let group = |role: Role| {
            let client = self.writer.model(role)?.client();
            Some(ServerGroup {
                role: role.name().into(),
                id: client.server_group(),
                is_working: client.has_working_server(),
            })
        };
        Role::ALL.into_iter().filter_map(group).collect()
    }

    /// Says why if `--review auto` has switched reviews off.
    pub fn failed_test(&self) -> Option<String> {
        self.grade.get()?.failure()
    }

    /// Checks that the model may derive functions, unless its test waits for a batch. The result of a failed test is not kept.
    ///
    /// # Errors
    /// [`Failure::Usage`] if it may not.
    pub async fn ensure_derives(&self) -> Result<(), Failure> {
        match self.reviews().await {
            Ok(_) => {}
            Err(StageError::Deferred) => return Ok(()),
            Err(error) => return Err(Failure::Unavailable(error.to_string())),
        }
        let model = self.deriver(Role::Writer);
        if let (Err(_), Some(state)) = (&model, &self.state) {
            _ = std::fs::remove_file(state.join(GRADE_FILE));
        }
        model.map(drop).map_err(Failure::Usage)
    }

    /// Why a standing worker leaves the run to others for good. It has no limits, so only a fault halts its budget.
    fn halt(&self) -> Option<String> {
        self.fleet_servers.as_ref().and_then(|_| self.writer.budget().why())
    }

    /// The model that has this role, or why no functions may be derived.
    fn deriver(&self, role: Role) -> Result<&ModelWriter, String> {
        let model = self.writer.model(role).ok_or(NEEDS_MODEL)?;
        let grade = self.grade.get().filter(|_| self.writer.settings.output.review == ReviewMode::Auto);
        grade.and_then(Grade::objection_to_deriving).map_or(Ok(model), Err)
    }

    /// Whether the first requests of all functions can go into the same batch as the test of `--review auto`.
    pub fn asks_ahead(&self) -> bool {
        self.writer.model(Role::Writer).is_some_and(|model| model.client().sends_batches())
    }

    /// Carries out one task for the model. `reviews` is true if the task's function gets a review.
    async fn work(&self, task: LlmTask, seed: u64, reviews: bool) -> Result<StageDecision<LlmResult>, StageError> {
        // The seeds wait for a worker that can take them.
        let refuse = |problem| StageError::Unavailable(self.refusal.get_or_init(|| problem).clone());
        let role = task.role();
        Ok(match task {
            LlmTask::Switches(request) => {
                let model = self.deriver(role).map_err(refuse)?;
                let reply = switches::answer(model, *request, seed, reviews).await?;
                StageDecision::Pass(LlmResult::Switches(Box::new(reply)))
            }
            LlmTask::Derive(request) => {
                let model = self.deriver(role).map_err(refuse)?;
                let derivation = derive(model, *request, seed, reviews).await?;
                StageDecision::Pass(LlmResult::Derivation(Box::new(derivation)))
            }
            LlmTask::Write(task, _) => {
                let verdict = self.writer.write(*task, seed, reviews).await?;
                verdict.map(|inputs| LlmResult::Inputs(Box::new(GeneratedInputs { wants_review: reviews, ..inputs })))
            }
            LlmTask::Review(request) => {
                let reply = match self.writer.model(role).filter(|_| reviews) {
                    Some(model) => questions::answer(model, self.writer.metrics(), *request, seed).await?,
                    None => questions::unanswered(*request),
                };
                StageDecision::Pass(LlmResult::Reply(Box::new(reply)))
            }
        })
    }

    /// Whether functions are reviewed. A worker without the reviewer leaves the test to the one that has it.
    async fn reviews(&self) -> Result<bool, StageError> {
        let Some(model) = self.writer.model(Role::Reviewer) else {
            return Ok(!self.writer.models.is_empty() && self.writer.settings.output.review != ReviewMode::Off);
        };
        let reviews = match self.writer.settings.output.review {
            ReviewMode::Auto => self.grade.get_or_try_init(|| self.test(model)).await?.has_passed,
            mode => mode == ReviewMode::On,
        };
        self.writer.metrics().review_enabled.with_label_values(&[model.model()]).set(reviews.into());
        Ok(reviews)
    }

    async fn test(&self, model: &ModelWriter) -> Result<Grade, StageError> {
        self.has_begun_test.store(true, Ordering::Relaxed);
        let grade = match self.shared_test.as_ref().zip(self.writer.test_identity()) {
            Some((shared, key)) => shared(key, Box::pin(exam::take(model))).await?,
            None => exam::take(model).await?,
        };
        if let Some(state) = &self.state {
            let saved = saved_state::replace(&state.join(GRADE_FILE), serde_json::json!(grade).to_string().as_bytes());
            saved.map_err(|error| StageError::Unavailable(format!("{error:#}")))?;
        }
        grade.log();
        Ok(grade)
    }
}

impl LlmTask {
    /// The step of its first request.
    fn step(&self) -> &'static str {
        match self {
            Self::Derive(_) => "derive",
            Self::Switches(request) => switches::step_of(&request.question),
            Self::Write(task, _) if matches!(**task, WriteTask::Write(_)) => "inputs",
            Self::Write(..) => "repair",
            Self::Review(request) => questions::step_of(&request.question),
        }
    }

    /// Whether it matters to the task if the run has reviews.
    fn may_be_reviewed(&self) -> bool {
        !matches!(self, Self::Write(_, false))
    }

    fn role(&self) -> Role {
        match self {
            Self::Derive(_) | Self::Write(..) => Role::Writer,
            Self::Review(request) if matches!(request.question, Question::Attempt(_)) => Role::Reader,
            Self::Review(_) => Role::Reviewer,
            Self::Switches(request) => match request.question {
                SwitchQuestion::Write | SwitchQuestion::Repair { .. } => Role::Writer,
                SwitchQuestion::Review { .. } | SwitchQuestion::Clarify { .. } => Role::Reviewer,
                SwitchQuestion::Attempt { .. } => Role::Reader,
            },
        }
    }
}

impl Input for LlmTask {
    fn read(message: &Message) -> serde_json::Result<Self> {
        Ok(match message.record_type {
            RecordType::SwitchRequest => Self::Switches(message.decode()?),
            RecordType::Seed => Self::Derive(message.decode()?),
            RecordType::ReviewRequest => Self::Review(message.decode()?),
            RecordType::Function => {
                let Submitted { function, reviewable } = message.decode()?;
                Self::Write(Box::new(WriteTask::Write(function)), reviewable)
            }
            _ => {
                let task = WriteTask::read(message)?;
                let reviewable = matches!(&task, WriteTask::Repair(request) if request.inputs.wants_review);
                Self::Write(Box::new(task), reviewable)
            }
        })
    }

    fn function(&self) -> &Function {
        match self {
            Self::Switches(request) => &request.function,
            Self::Derive(seed) => &seed.function,
            Self::Write(task, _) => task.function(),
            Self::Review(request) => request.executed.collected(),
        }
    }
}

impl Output for LlmResult {
    fn message(&self, address: Address) -> Message {
        match self {
            Self::Derivation(derivation) => Message::new(address, derivation),
            Self::Switches(reply) => Message::new(address, reply),
            Self::Inputs(inputs) => Message::new(address, inputs),
            Self::Reply(reply) => Message::new(address, reply),
        }
    }

    fn outcome(&self) -> &'static str {
        if matches!(self, Self::Reply(_)) { "review" } else { "pass" }
    }
}

impl Stage for LlmWorker {
    type Input = LlmTask;
    type Output = LlmResult;
    const NAME: StageName = StageName::WriteInputs;
    const OUTCOMES: &[&str] = &["pass", "repair", "review"];

    async fn process(&self, task: LlmTask, seed: u64) -> Result<StageDecision<LlmResult>, StageError> {
        let reviews = if task.may_be_reviewed() { self.reviews().await } else { Ok(false) };
        if matches!(reviews, Err(StageError::Deferred)) && self.asks_ahead() {
            // This only defers the task's request, as if the model had passed its test.
            let _ = self.work(task, seed, true).await;
            return Err(StageError::Deferred);
        }
        if let Some((model, servers)) = self.writer.model(task.role()).zip(self.servers_for(&task)) {
            model.client().note_other_workers(servers.has_others(&Default::default()));
        }
        let result = self.work(task, seed, reviews?).await;
        if let Some(proofs) = &self.proofs {
            proofs.update(&self.writer);
        }
        result
    }

    /// On a slow server, the review test takes longer than an attempt may.
    async fn prepare(&self, task: &LlmTask) -> Result<(), StageError> {
        if task.may_be_reviewed() && !self.writer.clients().any(Client::sends_batches) {
            self.reviews().await?;
        }
        Ok(())
    }

    fn servers_for(&self, task: &LlmTask) -> Option<ServerChoice> {
        let role = task.role();
        let client = self.writer.model(role)?.client();
        let by_role = self.fleet_servers.as_ref()?.borrow();
        let of_fleet = by_role.as_ref().map(|by_role| by_role.get(role.name()).cloned().unwrap_or_default());
        Some(ServerChoice { own: client.server_group(), is_too_slow: client.is_too_slow_for(task.step()), of_fleet })
    }

    fn belongs_in(&self, task: &LlmTask) -> Option<QueueName> {
        Some(task.role()).filter(|role| !self.writer.settings.serves(*role)).map(Role::queue)
    }

    fn capacity(&self) -> usize {
        self.writer.capacity()
    }

    fn failing_servers(&self) -> Vec<String> {
        self.writer.clients().flat_map(Client::failing_servers).collect()
    }

    fn server_loads(&self) -> Vec<ServerLoad> {
        let mut loads = Vec::from_iter(self.writer.clients().flat_map(Client::server_loads));
        // Several roles may share a server.
        loads.sort_by(|one, other| one.url.cmp(&other.url));
        loads.dedup_by(|one, other| one.url == other.url);
        loads
    }

    fn roles(&self) -> Vec<String> {
        self.server_groups().into_iter().map(|group| group.role).collect()
    }

    fn is_down(&self) -> bool {
        self.halt().is_some() || self.writer.clients().any(Client::is_down)
    }

    fn outage(&self) -> Option<String> {
        self.halt().or_else(|| self.writer.outage()).or_else(|| self.refusal.get().cloned())
    }
}
