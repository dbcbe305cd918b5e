//! One model, with its client and its prompts.
//!
//! The methods of [`ModelWriter`] fill several files. A function passes through them in this order:
//!
//! - `write`: gets the inputs of one function, in one or more rounds
//! - `repair`: shows the model what went wrong, and asks for better inputs
//! - `ask`: sends one question for inputs, and repeats it while the answers are unusable
//! - `schemas`: sends a request again without its JSON schema if the servers refuse that
//! - `answer`: extracts the inputs from an answer, and adds them to the record
//!
//! `long_answers` sends the questions of a review and of `--derive`, whose answers need more tokens.

mod answer;
mod ask;
mod long_answers;
mod repair;
mod schemas;
mod write;

use llm::{Client, Dialect, budget::Budget};
use queue::stage::StageError;
use records::{Function, GeneratedInputs, Generation, WriteMethod};
use runtime::error::Failure;

pub use crate::prompts::Prompts;
use crate::{
    easy_task::easy_task,
    metrics::Metrics,
    prompt::{PromptVariables, easy_function},
    servers::SharedServers,
    settings::{Structured, WriterSettings},
};

// Each request about a function has its own seed: the function's seed plus an offset. A further attempt at the same
// question adds 1.

/// Each further round adds this to the seed.
const SEEDS_PER_ROUND: u64 = 1_000;

/// If a server gives fewer answers than `--n`, the rest are requested again. The seed grows by this much for each
/// answer already received.
const SEEDS_PER_ANSWER: u64 = 500;

/// The repair of an unusable answer adds this to the seed.
const ANSWER_REPAIR_SEED_OFFSET: u64 = 500_000;

/// The repair of inputs that have been executed adds this to the seed.
const SANDBOX_REPAIR_SEED_OFFSET: u64 = 1_000_000;

/// Keeps the lower 31 bits of a seed, because servers read it as a signed 32-bit number.
pub(crate) const SEED_MASK: u64 = 0x7fff_ffff;

/// The [affinity](llm::Request::affinity) of all requests about the function with this id.
pub(crate) fn affinity_of(function_id: &str) -> u64 {
    llm::request_seed(0, function_id)
}

/// Writes inputs with a model.
#[derive(Debug)]
pub struct ModelWriter {
    settings: WriterSettings,
    client: Client,
    prompts: Prompts,
    metrics: Metrics,
}

impl ModelWriter {
    /// Loads the prompts, and connects to the servers.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server can be used, [`Failure::Usage`] for a wrong setting.
    pub(crate) async fn start(
        settings: &WriterSettings,
        servers: &SharedServers,
        metrics: &Metrics,
        budget: &Budget,
    ) -> Result<Self, Failure> {
        let prompts = Prompts::load(settings)?;

        let client = servers.connect(&settings.llm, &metrics.client, budget).await?;
        let easy_prompt = prompts.python.render(&easy_function(), PromptVariables::default()).unwrap_or_default();
        let task = easy_task(easy_prompt, settings.output.structured != Structured::Off);
        let client = client.with_easy_task(task).repeating_unusable(settings.output.is_retry);

        Ok(Self { settings: settings.clone(), client, prompts, metrics: metrics.clone() })
    }

    /// The name of the model.
    pub fn model(&self) -> &str {
        &self.client.model
    }

    /// The name of the model's role. `None` for the main model.
    pub(crate) fn role_name(&self) -> Option<&'static str> {
        self.settings.llm.role_name()
    }

    /// Describes how the requests were changed to suit the servers. See [`Client::adaptations`].
    pub fn adaptations(&self) -> Vec<String> {
        self.client.adaptations()
    }

    /// The number of functions that must be in progress at once to keep the servers busy. It can change over time.
    pub fn capacity(&self) -> usize {
        self.client.capacity()
    }

    /// Returns the reason if no server works.
    pub fn outage(&self) -> Option<String> {
        self.client.outage()
    }

    /// The client that sends the requests.
    pub fn client(&self) -> &Client {
        &self.client
    }

    /// The templates of all questions.
    pub fn prompts(&self) -> &Prompts {
        &self.prompts
    }

    /// Returns the model's dialect, which is found out if it is not decided yet.
    ///
    /// # Errors
    /// [`Failure::Unavailable`] if no server works.
    pub async fn dialect(&self) -> Result<Dialect, Failure> {
        let dialect = self.client.dialect(self.client.deadline()).await;
        dialect.cloned().map_err(|error| Failure::Unavailable(StageError::from(error).to_string()))
    }

    /// The value of `--repair`.
    pub(crate) fn max_repairs(&self) -> u32 {
        self.settings.output.repair
    }

    /// Returns a record without inputs. `seed` is the seed of the function's first request, so that the record does
    /// not depend on retries.
    fn empty_record(&self, function: Function, seed: u64) -> GeneratedInputs {
        GeneratedInputs {
            function,
            examples: String::new(),
            generation: self.empty_generation(seed),
            repairs_left: 0,
            wants_review: false,
        }
    }

    /// Returns a [`Generation`] that names the model and its sampling, and has no answer yet.
    pub(crate) fn empty_generation(&self, seed: u64) -> Generation {
        Generation {
            model: self.client.model.clone(),
            temperature: self.settings.llm.sampling.temperature,
            top_p: self.settings.llm.sampling.top_p,
            seed: Some(seed),
            method: WriteMethod::Plain.into(),
            ..Generation::default()
        }
    }
}
