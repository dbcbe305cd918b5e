//! Asks a model about samples.

use evaluate::prompt::QuestionTemplate;
use llm::{Answer, Request, settings::LlmSettings, store::AnswerStore};
use records::Sample;
use runtime::error::Failure;
use serde_json::{Value, json};

/// A model, and how it is asked.
pub struct Model {
    /// Gives the answers.
    pub model: llm::store::Model,
    /// Words the questions.
    pub template: QuestionTemplate,
}

impl Model {
    /// All that its answers depend on.
    pub fn identity(&self, settings: &LlmSettings, seed: u64) -> Value {
        settings.with_sampling(json!({ "model": self.model.name(), "seed": seed, "prompt_blake3": self.template.hash }))
    }

    /// The first message about a sample.
    pub(crate) fn question(&self, sample: &Sample) -> Result<String, Failure> {
        self.template.render(&sample.prompt, &sample.function_name)
    }

    /// A request about a sample. Each `attempt` has a seed of its own.
    pub(crate) fn request(&self, sample: &Sample, attempt: &str) -> Result<Request, Failure> {
        Ok(self.model.request(&self.question(sample)?, &attempt_key(sample, attempt)))
    }

    /// Returns `None` if the server gives no answer to this request.
    pub(crate) async fn ask(&self, request: &Request, store: &AnswerStore) -> Result<Option<Answer>, Failure> {
        let answer = self.model.ask(request, &request.hash().to_string(), store).await?;
        // A filter of the provider says nothing about the model.
        Ok(answer.filter(|answer| !answer.is_filtered))
    }
}

/// What the seed of a request is made from.
pub(crate) fn attempt_key(sample: &Sample, attempt: &str) -> String {
    format!("{}/{attempt}", sample.id)
}
