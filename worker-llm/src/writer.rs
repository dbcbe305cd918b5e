//! The pipeline stage that turns a function into example inputs.

use std::sync::Arc;

use llm::{Client, budget::Budget, request_seed};
use python::presentation::{split_records, without_clashing_imports};
use queue::stage::{Input, Stage, StageDecision, StageError};
use records::{Function, GeneratedInputs, RecordType, RepairRequest, WriteMethod, message::Message, reason::StageName};
use review::writing::{self, WriteStep};
use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{
    fill::fill,
    known_calls,
    metrics::Metrics,
    model::ModelWriter,
    questions::exam::{self, Grade},
    roles::Role,
    servers::SharedServers,
    settings::{ReviewMode, WriterKind, WriterSettings},
};

/// The input of the stage that writes example inputs.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "nearly all tasks are the large variant")]
pub enum WriteTask {
    /// Write inputs for this function.
    Write(Function),
    /// Repair inputs that all failed or show too little.
    Repair(Box<RepairRequest>),
}

impl Input for WriteTask {
    fn read(message: &Message) -> serde_json::Result<Self> {
        match message.record_type {
            RecordType::RepairRequest => message.decode().map(Self::Repair),
            _ => message.decode().map(Self::Write),
        }
    }

    fn function(&self) -> &Function {
        match self {
            Self::Write(function) => function,
            Self::Repair(request) => &request.inputs.function,
        }
    }
}

/// Writes example inputs for functions.
#[derive(Debug)]
pub struct Writer {
    /// One for each of [`WriterSettings::models`]. Empty for the builtin writer.
    pub(crate) models: Vec<ModelWriter>,
    pub(crate) settings: WriterSettings,
    /// The value of `--inputs`.
    min_inputs: usize,
    metrics: Metrics,
    budget: Budget,
}

impl Writer {
    /// Loads the prompts, connects to the servers and finds the model.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server can be used, [`Failure::Usage`] for a wrong setting.
    pub async fn start(settings: &WriterSettings, budget: Budget) -> Result<Arc<Self>, Failure> {
        Self::start_in_fleet(settings, &SharedServers::default(), budget, Metrics::unregistered()?).await
    }

    /// Like [`Self::start`], with servers and metrics that outlive the writer.
    pub(crate) async fn start_in_fleet(
        settings: &WriterSettings,
        servers: &SharedServers,
        budget: Budget,
        metrics: Metrics,
    ) -> Result<Arc<Self>, Failure> {
        settings.check()?;
        let mut models = Vec::new();
        for llm in settings.models().into_iter().filter(|_| settings.output.writer != WriterKind::Builtin) {
            let own = WriterSettings { llm: llm.clone(), ..settings.clone() };
            let model = ModelWriter::start(&own, servers, &metrics, &budget).await;
            models.push(model.map_err(|failure| of_role(llm.role_name(), failure))?);
        }
        Ok(Arc::new(Self {
            models,
            settings: settings.clone(),
            min_inputs: settings.output.inputs as usize,
            metrics,
            budget,
        }))
    }

    /// The model that has a role. `None` for the builtin writer, and if this process does not serve the role.
    pub(crate) fn model(&self, role: Role) -> Option<&ModelWriter> {
        let name = self.settings.llm_of(role).role_name();
        self.models.iter().find(|model| model.role_name() == name).filter(|_| self.settings.serves(role))
    }

    /// The clients of all models, with that of the last step first.
    pub fn clients(&self) -> impl Iterator<Item = &Client> {
        self.models.iter().rev().map(ModelWriter::client)
    }

    /// All that the result of the review test depends on. `None` if this process takes no such test.
    pub fn test_identity(&self) -> Option<Value> {
        let reviewer = self.model(Role::Reviewer).filter(|_| self.settings.output.review == ReviewMode::Auto)?;
        let identity = json!({ "model": reviewer.model(), "prompt": reviewer.prompts().review.sha256 });
        Some(self.settings.llm_of(Role::Reviewer).with_sampling(identity))
    }

    /// Takes the review test.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server works.
    pub async fn take_test(&self) -> Result<Grade, Failure> {
        let reviewer = self.model(Role::Reviewer).ok_or_else(|| Failure::Usage("it has no reviewer".into()))?;
        exam::take(reviewer).await.map_err(|error| Failure::Unavailable(error.to_string()))
    }

    /// The usage so far and its limits.
    pub fn budget(&self) -> &Budget {
        &self.budget
    }

    /// How the requests differ from what the settings say, in words.
    pub fn adaptations(&self) -> Vec<String> {
        let of_model = |model: &ModelWriter| {
            let role = model.role_name().map(|role| format!("--{role}: ")).unwrap_or_default();
            model.adaptations().into_iter().map(move |change| format!("{role}{change}"))
        };
        self.models.iter().flat_map(of_model).collect()
    }

    /// The metrics of the writer. The caller has to register them.
    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// The part of the run's identity that is known only after the start: the model and the hashes of the prompts.
    pub fn identity(&self) -> Value {
        let Some(model) = self.models.first() else { return json!({ "model": "builtin" }) };
        let name_of = |role| self.model(role).map(ModelWriter::model);
        model.prompts().identity([Some(model.model()), name_of(Role::Reviewer), name_of(Role::Reader)])
    }
}

impl Writer {
    /// Does a task. A model that `reviews` may decline a function, once.
    ///
    /// # Errors
    /// A server fails. An unusable answer is no error.
    pub(crate) async fn write(
        &self,
        mut task: WriteTask,
        seed: u64,
        reviews: bool,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let request_seed = request_seed(seed, &task.function().id);
        let function = match &mut task {
            WriteTask::Write(function) => function,
            WriteTask::Repair(request) => &mut request.inputs.function,
        };
        known_calls::prepare(function, self.settings.output.ignores_calls);
        let step = match task {
            WriteTask::Write(function) => writing::begin(function, self.settings.rules(), seed),
            WriteTask::Repair(request) => writing::repair(request, self.settings.rules()),
        };
        // If all of a model's list failed, the calls in it may be the cause.
        let have_calls_failed = matches!(&step, WriteStep::Repair(request) if !request.keep);
        let model = || self.model(Role::Writer).expect("without a model, rules write all inputs");
        let verdict = match step {
            WriteStep::Written(verdict) => *verdict,
            WriteStep::Repair(request) => model().repair(*request, request_seed).await?,
            WriteStep::Ask { function, may_decline, fallback } => {
                let answer = model().write(*function, request_seed, reviews && may_decline).await?;
                writing::take_answer(answer, fallback, seed)
            }
        };
        let mut written = match verdict {
            StageDecision::Pass(written) if written.declined.is_none() => written,
            other => return Ok(other),
        };
        if !self.settings.output.ignores_calls {
            written.examples = without_clashing_imports(&written.examples, &written.function.program());
        }
        if !self.settings.output.ignores_calls
            && let Some((records, rest)) =
                split_records(&written.examples, &written.examples, &written.function.program())
        {
            written.function.add_to_context(&records);
            written.examples = rest;
        }
        if written.generation.method.write != WriteMethod::Builtin && !have_calls_failed {
            known_calls::add_to(&mut written);
        }
        if self.min_inputs > 0 {
            self.metrics.mutated_inputs.inc_by(fill(&mut written, self.min_inputs, request_seed) as u64);
        }
        self.metrics.written.with_label_values(&[&written.generation.method.to_string()]).inc();
        Ok(StageDecision::Pass(written))
    }
}

impl Stage for Writer {
    type Input = WriteTask;
    type Output = GeneratedInputs;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, task: WriteTask, seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        self.write(task, seed, false).await
    }

    fn capacity(&self) -> usize {
        self.models.iter().map(ModelWriter::capacity).reduce(usize::saturating_add).unwrap_or(usize::MAX)
    }

    fn outage(&self) -> Option<String> {
        self.models.iter().find_map(ModelWriter::outage)
    }
}

/// Says which role's model has failed.
fn of_role(role: Option<&str>, failure: Failure) -> Failure {
    match (role, failure) {
        (Some(role), Failure::Usage(problem)) if !problem.starts_with(llm::OTHER_MODEL) => {
            Failure::Usage(format!("--{role}: {problem}"))
        }
        (Some(role), Failure::Unavailable(problem)) => Failure::Unavailable(format!("--{role}: {problem}")),
        (_, failure) => failure,
    }
}
