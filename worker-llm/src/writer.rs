//! Gets example inputs for a function, from the heuristics or from a model, and adds known calls and changed copies.
//!
//! [`Writer`] owns the models of a process. It is also the whole pipeline stage of the command `write-inputs`, which
//! has no reviews.

use std::sync::Arc;

use llm::{Client, Dialect, budget::Budget, request_seed};
use presentation::{split_records, without_clashing_imports};
use queue::stage::{Input, Stage, StageDecision, StageError};
use records::{Function, GeneratedInputs, RecordType, RepairRequest, WriteMethod, message::Message, reason::StageName};
use review::writing::{self, WriteStep};
use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{
    fill::fill,
    grade::Grade,
    known_calls,
    metrics::Metrics,
    model::ModelWriter,
    questions::exam,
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
    metrics: Metrics,
    budget: Budget,
}

impl Writer {
    /// Writes or repairs the inputs of one function.
    ///
    /// # Errors
    /// A server fails. An unusable answer is no error.
    pub(crate) async fn write(
        &self,
        task: WriteTask,
        run_seed: u64,
    ) -> Result<StageDecision<GeneratedInputs>, StageError> {
        let function_seed = request_seed(run_seed, &task.function().id);
        let step = self.choose_step(task, run_seed);

        // If all earlier inputs have failed, the known calls among them may be the cause. Only those that check the
        // function are added again.
        let have_all_inputs_failed = matches!(&step, WriteStep::Repair(request) if !request.keep);

        let decision = match step {
            WriteStep::Written(decision) => *decision,
            WriteStep::Repair(request) => self.writing_model().repair(*request, function_seed).await?,
            WriteStep::Ask { function, fallback } => {
                let answer = self.writing_model().write(*function, function_seed).await?;
                writing::take_answer(answer, fallback)
            }
        };
        let StageDecision::Pass(mut written) = decision else { return Ok(decision) };

        // The reference profile leaves the inputs as they were written.
        if !self.settings.output.is_for_reference {
            fit_inputs_to_program(&mut written);
        }
        if written.generation.method.write != WriteMethod::Builtin {
            known_calls::add_to(&mut written, |call| !have_all_inputs_failed || known_calls::is_plain_test(call));
        }
        self.add_changed_copies(&mut written, function_seed);

        self.metrics.written.with_label_values(&[&written.generation.method.to_string()]).inc();
        Ok(StageDecision::Pass(written))
    }

    /// Lets [`review::writing`] decide what the task needs. If the heuristics write the inputs, the step already has
    /// them.
    fn choose_step(&self, task: WriteTask, run_seed: u64) -> WriteStep {
        let ignores_calls = self.settings.output.is_for_reference;
        match task {
            WriteTask::Write(mut function) => {
                known_calls::prepare(&mut function, ignores_calls);
                writing::begin(function, self.settings.heuristics(), self.settings.output.asks_questions, run_seed)
            }
            WriteTask::Repair(mut request) => {
                known_calls::prepare(&mut request.inputs.function, ignores_calls);
                writing::repair(request, self.settings.heuristics())
            }
        }
    }

    fn writing_model(&self) -> &ModelWriter {
        self.model(Role::Writer).expect("without a model, heuristics write all inputs")
    }

    /// Adds changed copies of the inputs until there are as many as `--inputs` asks for.
    fn add_changed_copies(&self, written: &mut GeneratedInputs, seed: u64) {
        let wanted = self.settings.output.inputs as usize;
        if wanted > 0 {
            let added = fill(written, wanted, seed);
            self.metrics.mutated_inputs.inc_by(added as u64);
        }
    }
}

/// Changes the code of the inputs so that it works beside the function's program.
fn fit_inputs_to_program(written: &mut GeneratedInputs) {
    let program = written.function.program();

    // An import in the inputs must not rebind a name of the program.
    written.examples = without_clashing_imports(&written.examples, &program);

    // If the inputs define record types for their arguments, these definitions move into the program.
    if let Some((definitions, remaining_examples)) = split_records(&written.examples, &written.examples, &program) {
        written.function.add_to_context(&definitions);
        written.examples = remaining_examples;
    }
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
        if settings.output.writer != WriterKind::Builtin {
            for llm in settings.models() {
                let model_settings = WriterSettings { llm: llm.clone(), ..settings.clone() };
                let started = ModelWriter::start(&model_settings, servers, &metrics, &budget).await;
                models.push(started.map_err(|failure| with_role_flag(llm.role_name(), failure))?);
            }
        }

        Ok(Arc::new(Self { models, settings: settings.clone(), metrics, budget }))
    }

    /// The model that has a role. `None` for the builtin writer, and if this process does not serve the role.
    pub(crate) fn model(&self, role: Role) -> Option<&ModelWriter> {
        if !self.settings.serves(role) {
            return None;
        }
        let role_name = self.settings.llm_of(role).role_name();
        self.models.iter().find(|model| model.role_name() == role_name)
    }

    /// The clients of all models, in the order reader, reviewer, writer.
    pub fn clients(&self) -> impl Iterator<Item = &Client> {
        self.models.iter().rev().map(ModelWriter::client)
    }

    /// Everything that decides the result of the test of `--review auto`. `None` if this process takes no such test.
    pub fn test_identity(&self) -> Option<Value> {
        if self.settings.output.review != ReviewMode::Auto {
            return None;
        }
        let reviewer = self.model(Role::Reviewer)?;
        let identity = json!({ "model": reviewer.model(), "prompt": reviewer.prompts().judge.sha256 });
        Some(self.settings.llm_of(Role::Reviewer).with_sampling(identity))
    }

    /// Returns each model with the name of the file that keeps its dialect.
    pub fn dialect_files(&self) -> impl Iterator<Item = (&ModelWriter, String)> {
        let with_settings = self.models.iter().zip(self.settings.models());
        with_settings.map(|(model, llm)| (model, Dialect::file_name(model.model(), llm.n, &llm.sampling)))
    }

    /// Lets the reviewer take the test of `--review auto`.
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

    /// Describes how the requests were changed to suit the servers.
    pub fn adaptations(&self) -> Vec<String> {
        let mut adaptations = Vec::new();
        for model in &self.models {
            let role_flag = model.role_name().map(|role| format!("--{role}: ")).unwrap_or_default();
            adaptations.extend(model.adaptations().into_iter().map(|change| format!("{role_flag}{change}")));
        }
        adaptations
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

impl Stage for Writer {
    type Input = WriteTask;
    type Output = GeneratedInputs;
    const NAME: StageName = StageName::WriteInputs;

    async fn process(&self, task: WriteTask, seed: u64) -> Result<StageDecision<GeneratedInputs>, StageError> {
        self.write(task, seed).await
    }

    fn capacity(&self) -> usize {
        // The builtin writer has no models, and so no servers that would limit it.
        self.models.iter().map(ModelWriter::capacity).reduce(usize::saturating_add).unwrap_or(usize::MAX)
    }

    fn outage(&self) -> Option<String> {
        self.models.iter().find_map(ModelWriter::outage)
    }
}

/// Puts the flag of the role, such as `--reviewer`, in front of the message of a model that could not start.
fn with_role_flag(role: Option<&str>, failure: Failure) -> Failure {
    let Some(role) = role else { return failure };
    match failure {
        // The error for a mismatched model already mentions the role, so it gets no prefix.
        Failure::Usage(problem) if !problem.starts_with(llm::OTHER_MODEL) => {
            Failure::Usage(format!("--{role}: {problem}"))
        }
        Failure::Unavailable(problem) => Failure::Unavailable(format!("--{role}: {problem}")),
        failure => failure,
    }
}
