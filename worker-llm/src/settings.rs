//! The flags and settings that control how inputs are written.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use assemble::Task;
use clap::{Args, ValueEnum};
use llm::{
    budget::{Budget, Usage},
    price::Prices,
    settings::{LlmSettings, check_range},
};
use review::writing::Heuristics;
use runtime::{error::Failure, profile::Profile, settings::defaults};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::grade::Grade;
use crate::role::Role;

/// Number of functions that the builtin writer receives at once. It still uses only one core.
const BUILTIN_CONCURRENCY: usize = 32;

/// Who writes the inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum WriterKind {
    /// Heuristics for obvious inputs. A model for the other functions, and where the heuristics turn out too weak.
    Auto,
    /// A model behind an OpenAI-compatible server.
    Openai,
    /// Heuristics that infer inputs from the function's source, without a model.
    Builtin,
}

/// Whether the model reviews functions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum ReviewMode {
    /// The model makes the judgements that it gets right in the review test, which has functions with known faults.
    Auto,
    /// It makes all judgements, without a test.
    On,
    /// No review, and so no generator, rewrite or blind attempt.
    Off,
}

/// When a model has to answer in JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Structured {
    /// Only when a failed answer is repaired.
    Auto,
    /// Never: answers are Python code.
    Off,
    /// Always.
    Json,
}

/// Settings of the writer.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Inputs and reviews")]
pub struct WriterSettings {
    /// What changes the results, besides the models.
    #[command(flatten)]
    pub output: WriterOutput,
    /// The model, and how it is asked.
    #[command(flatten)]
    pub llm: LlmSettings,
    /// The roles that have their own model. See [`Self::with_roles`].
    #[arg(skip)]
    pub own_models: Vec<(Role, LlmSettings)>,
    /// Set in a worker that serves only one role.
    #[arg(skip)]
    pub only_role: Option<Role>,
    /// The grade of the run that is retried. It holds if the reviewer is the same model.
    #[arg(skip)]
    pub earlier_grade: Option<Grade>,
}

/// The settings that change the results. Each field is part of a run's identity and of its plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Args)]
#[serde(default = "defaults")]
pub struct WriterOutput {
    /// Who writes example inputs: built-in heuristics, a model behind an OpenAI-compatible server, or (`auto`) the
    /// heuristics for obvious inputs such as plain numbers, and the model for the rest. In `write-inputs`, `auto` always
    /// asks the model
    #[arg(long, value_enum, default_value_t = WriterKind::Auto)]
    pub writer: WriterKind,
    /// With `--writer auto`, try heuristics first for every function. This needs fewer tokens, but inputs are less
    /// natural
    #[arg(long)]
    pub frugal: bool,
    /// Let a model judge each function and its calls, write a generator, clean up the answer, and attempt the prompt. This
    /// works in `run` and in a fleet. It is `off` for the reference profile, and without the task `induction`
    #[arg(long, value_enum, default_value_t = ReviewMode::Auto)]
    pub review: ReviewMode,
    /// Whether the run has the reference profile. Its prompts are as bare as the paper's: without the calls that people
    /// wrote, and without the allowed modules.
    #[arg(skip)]
    #[serde(rename = "ignores_calls")]
    pub is_for_reference: bool,
    /// The modules of `--imports`, which prompts offer for inputs.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub packages: Vec<String>,
    /// Whether the run makes deductions or abductions, for which the writer has a prompt of its own.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub asks_questions: bool,
    /// Whether the run retries failed functions, so that unusable answers in the cache do not count.
    #[arg(skip)]
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_retry: bool,
    /// Name of the prompt template
    #[arg(long, value_name = "NAME", default_value = "write-inputs")]
    pub prompt: String,
    /// Name of the prompt template that asks for JSON
    #[arg(long, value_name = "NAME", default_value = "write-inputs-json")]
    pub structured_prompt: String,
    /// Name of the prompt template that shows the model what went wrong
    #[arg(long, value_name = "NAME", default_value = "repair")]
    pub repair_prompt: String,
    /// Folder with your own templates (NAME.jinja). They replace built-in templates of the same name
    #[arg(long, value_name = "DIR")]
    #[serde(skip)]
    pub prompts_dir: Option<PathBuf>,
    /// The same templates from a run's plan, by name.
    #[arg(skip)]
    pub templates: BTreeMap<String, String>,
    /// When the model has to answer in JSON, under a schema of the function's parameters. If the server refuses
    /// schemas, the model is asked for Python code
    #[arg(long, value_enum, default_value_t = Structured::Auto)]
    pub structured: Structured,
    /// Number of requests for the inputs of each function. Each further request shows the inputs so far and asks for
    /// new ones
    #[arg(long, value_name = "R", default_value_t = 1)]
    pub rounds: u32,
    /// Maximum number of repairs for each function. A repair shows the model what went wrong, after its answers
    /// contained no usable input or (in `run` and in a fleet) after every input failed. The reference profile sets this
    /// to 0
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub repair: u32,
    /// If fewer than N distinct inputs were written, add changed copies of them. This needs no request. The reference
    /// profile sets this to 0
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub inputs: u32,
}

impl WriterSettings {
    /// Checks what clap does not check.
    ///
    /// # Errors
    /// [`Failure::Usage`] with the name of the wrong flag.
    pub fn check(&self) -> Result<(), Failure> {
        self.llm.check()?;
        check_range("rounds", self.output.rounds, 1..=64)?;
        check_range("repair", self.output.repair, 0..=16)?;
        check_range("inputs", self.output.inputs, 0..=1_000)
    }

    /// The settings of every model, whether this process serves its role or not. The main model comes last.
    pub(crate) fn all_models_mut(&mut self) -> impl Iterator<Item = &mut LlmSettings> {
        self.own_models.iter_mut().map(|(_, llm)| llm).chain([&mut self.llm])
    }

    /// Lets all models remember their batches in this folder. `waits` says whether the process waits for their results.
    pub fn set_state(&mut self, folder: &Path, waits: bool) {
        // While the run waits for the batch of one model, all its functions are unfinished. So the models without
        // batches need a cache too, or a restart would pay for their answers again.
        let answers_folder = folder.join(llm::salvage::DIRECT_ANSWERS);
        let keeps_answers = answers_folder.exists() || self.models().iter().any(|model| model.batch.is_some());

        for settings in self.all_models_mut() {
            settings.state = Some(folder.to_owned());
            settings.leaves_batches = !waits;
            if keeps_answers && settings.batch.is_none() {
                settings.servers.cache.get_or_insert_with(|| answers_folder.clone());
            }
        }
    }

    /// How many functions to process at once, so that no server is idle.
    pub fn concurrency(&self) -> usize {
        match self.output.writer {
            WriterKind::Builtin => BUILTIN_CONCURRENCY,
            _ => self.models().into_iter().map(LlmSettings::max_in_flight).sum(),
        }
    }

    /// See [`LlmSettings::budget`]. The builtin writer has no limits, because it uses no tokens.
    ///
    /// # Errors
    /// [`Failure::Usage`] for an invalid price or limit.
    pub fn budget(&self, before: Usage) -> Result<Budget, Failure> {
        let models = self.models();
        let mut prices = Prices::from(models[0].price()?);
        for model in models {
            let price = model.price()?;
            if let Some(role_name) = model.role_name() {
                prices.of_roles.insert(role_name, price);
            }
        }

        // This also checks the limits, so it is done for the builtin writer too.
        let with_limits = self.llm.budget_at(prices.clone(), before.clone())?;
        if self.output.writer == WriterKind::Builtin {
            return Ok(Budget::new(prices, None, None, before));
        }
        Ok(with_limits)
    }

    /// Adapts the settings to a profile. The published data was made without repairs and added inputs, so the reference
    /// profile has none.
    pub fn under(self, profile: Profile) -> Self {
        if profile == Profile::Strict {
            return self;
        }
        let output =
            WriterOutput { repair: 0, inputs: 0, is_for_reference: true, review: ReviewMode::Off, ..self.output };
        Self { output, ..self }.without_auto()
    }

    /// Adapts the settings to the tasks of a run. Only an induction needs a review.
    pub fn fit_to_tasks(&mut self, tasks: &[Task]) {
        self.output.asks_questions = tasks.iter().any(|task| task.is_question()) && !self.output.is_for_reference;
        if !tasks.contains(&Task::Induction) {
            self.output.review = ReviewMode::Off;
            self.own_models.clear();
        }
    }

    /// Replaces [`WriterKind::Auto`], which needs a sandbox to decide, with the writer that always asks the model.
    pub fn without_auto(mut self) -> Self {
        if self.output.writer == WriterKind::Auto {
            self.output.writer = WriterKind::Openai;
        }
        self
    }

    /// For which functions the heuristics write the inputs.
    pub(crate) fn heuristics(&self) -> Heuristics {
        match self.output.writer {
            WriterKind::Builtin => Heuristics::Always,
            WriterKind::Auto if self.output.frugal => Heuristics::First,
            WriterKind::Auto => Heuristics::IfEvident,
            WriterKind::Openai => Heuristics::Never,
        }
    }

    /// The settings that determine which inputs are written, as a JSON object.
    pub fn identity(&self) -> Value {
        if self.output.writer == WriterKind::Builtin {
            return json!({ "writer": self.output.writer, "added_inputs": self.output.inputs });
        }

        let mut identity = json!(self.output);
        if let Some(fields) = identity.as_object_mut() {
            // In an identity, the key `inputs` is already used for the input files, so `--inputs` is called
            // `added_inputs`.
            // The other fields follow from settings that the identity has elsewhere.
            let left_out = ["inputs", "ignores_calls", "templates", "packages", "asks_questions", "is_retry"];
            fields.retain(|name, _| !left_out.contains(&name.as_str()));
        }

        identity["added_inputs"] = json!(self.output.inputs);
        identity["answers"] = json!(self.llm.n);
        identity["reviewer"] = self.identity_of(Role::Reviewer);
        identity["reader"] = self.identity_of(Role::Reader);
        self.llm.with_sampling(identity)
    }
}
