//! Sends questions to a model. Here, a question is a task of a test set, a sample of a dataset, or a turn of an
//! episode.

use std::{
    cell::Cell,
    path::{Path, PathBuf},
};

use llm::{
    Answer, Metrics, Request,
    budget::Budget,
    settings::LlmSettings,
    store::{self, AnswerStore},
    usage::{self, UsageSaver},
};
use records::Sample;
use runtime::{
    command::Context, error::Failure, output_folder::state_file, saved_state, shutdown::unless_stopped,
    telemetry::register,
};
use serde_json::{Value, json};

use crate::{
    outcome::{Outcome, answered},
    prompt::QuestionTemplate,
};

/// A model, and how it is asked.
pub struct Model {
    /// Gives the answers.
    pub model: store::ModelDescription,
    /// The template from which the text of a question is made.
    pub template: QuestionTemplate,
    /// All settings that the model's answers depend on.
    pub identity: Value,
    /// The highest number of requests that its servers get at once.
    pub max_in_flight: usize,
    /// Whether a server has refused a conversation without the thoughts of the earlier turns, and then accepted it with
    /// them.
    wants_thoughts: Cell<bool>,
    /// Exists if that is so, and keeps it for later processes.
    wants_thoughts_mark: PathBuf,
    _usage_saver: Option<UsageSaver>,
}

/// The flags that say which model is asked, and how.
#[derive(Clone, Copy)]
pub struct ModelSettings<'a> {
    /// The servers, the sampling and the limits.
    pub llm: &'a LlmSettings,
    /// The name of the template of the questions.
    pub prompt: &'a str,
    /// A folder with the user's own templates.
    pub prompts_dir: Option<&'a Path>,
    /// The seeds of all requests are derived from this one.
    pub seed: u64,
}

impl<'a> ModelSettings<'a> {
    /// Settings with which prompts are sent as they are.
    pub fn plain(llm: &'a LlmSettings, seed: u64) -> Self {
        Self { llm, prompt: "plain", prompts_dir: None, seed }
    }

    /// Whether the user has named a server.
    pub fn has_server(self) -> bool {
        !self.llm.servers.llm_url.is_empty()
    }

    /// Loads the template of the questions.
    pub fn template(self) -> Result<QuestionTemplate, Failure> {
        QuestionTemplate::load(self.prompt, self.prompts_dir)
    }

    /// Returns the budget of the work in the folder `out`, with the limits and the usage of earlier processes.
    pub fn budget(self, out: &Path) -> Result<Budget, Failure> {
        let mut llm = self.llm.clone();
        usage::keep_limits(out, &mut llm)?;

        let budget = llm.budget(usage::saved(out)?)?;
        usage::note_prices(out, &budget)?;
        Ok(budget)
    }

    /// Connects to the servers, with the budget of the folder `out`.
    pub(crate) async fn connect(self, out: &Path, context: &Context) -> Result<Model, Failure> {
        let budget = self.budget(out)?;
        let model = self.connect_with(budget.clone(), out, context).await?;
        Ok(Model { _usage_saver: Some(UsageSaver::start(out, &budget)), ..model })
    }

    /// Connects to the servers. The model's usage counts against `budget`, and the folder `out` keeps its dialect.
    pub async fn connect_with(self, budget: Budget, out: &Path, context: &Context) -> Result<Model, Failure> {
        let seed = self.seed;
        let llm = &LlmSettings { state: Some(state_file(out, "")), ..self.llm.clone() };
        let template = self.template()?;
        if !self.has_server() {
            let message =
                "there are no answers to score: give --completions FILE, or the server of a model with --llm-url URL";
            return Err(Failure::Usage(message.into()));
        }

        let metrics = Metrics::unregistered()?;
        register(&context.telemetry.registry, metrics.collectors())?;
        let model =
            unless_stopped(&context.stop, store::ModelDescription::connect(llm, &metrics, budget, seed)).await?;

        let identity =
            llm.with_sampling(json!({ "model": model.name(), "seed": seed, "prompt_blake3": template.hash }));
        let wants_thoughts_mark = state_file(out, "wants-thoughts");
        Ok(Model {
            model,
            template,
            identity,
            max_in_flight: llm.max_in_flight(),
            wants_thoughts: Cell::new(wants_thoughts_mark.exists()),
            wants_thoughts_mark,
            _usage_saver: None,
        })
    }
}

impl Model {
    /// Returns the first message that the model gets about a sample.
    pub fn question(&self, sample: &Sample) -> Result<String, Failure> {
        self.template.render(&sample.prompt, &sample.function_name)
    }

    /// A request about a sample. Each `attempt` has a seed of its own.
    pub fn request(&self, sample: &Sample, attempt: &str) -> Result<Request, Failure> {
        Ok(self.model.request(&self.question(sample)?, &attempt_key(&sample.id, attempt)))
    }

    /// Returns the stored answer to a request, or asks the server. The inner error says why there is no answer.
    pub async fn ask(&self, request: &Request, store: &AnswerStore) -> Result<Result<Answer, Outcome>, Failure> {
        self.model.ask(request, &request.hash().to_string(), store).await.map(answered)
    }

    /// Like [`Self::ask`], for a turn of a conversation.
    ///
    /// Some servers refuse a conversation without the model's thoughts of the earlier turns, and others refuse it with
    /// them. So `plain` is tried first. Once only `with_thoughts` has worked, all later turns use that form.
    pub async fn ask_in_conversation(
        &self,
        plain: &Request,
        with_thoughts: &Request,
        store: &AnswerStore,
    ) -> Result<Result<Answer, Outcome>, Failure> {
        let key = plain.hash().to_string();
        let ask = async |request| self.model.ask(request, &key, store).await.map(answered);
        if self.wants_thoughts.get() {
            return ask(with_thoughts).await;
        }

        let answer = ask(plain).await?;
        if answer != Err(Outcome::Refused) || with_thoughts == plain {
            return Ok(answer);
        }

        let answer = ask(with_thoughts).await?;
        if answer.is_ok() {
            saved_state::replace(&self.wants_thoughts_mark, b"")?;
            self.wants_thoughts.set(true);
        }
        Ok(answer)
    }
}

/// Returns the key of one attempt at a task. The seed of its request is derived from this key.
pub fn attempt_key(id: &str, attempt: impl std::fmt::Display) -> String {
    format!("{id}/{attempt}")
}
