//! The templates that a run uses.

use std::collections::BTreeMap;

use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{prompt::PromptTemplate, settings::WriterSettings};

/// The templates of all questions.
#[derive(Debug)]
pub struct Prompts {
    /// Asks for inputs as Python code.
    pub python: PromptTemplate,
    /// Asks for inputs as JSON.
    pub json: PromptTemplate,
    /// Shows what was wrong with an answer. It can ask for Python code or for JSON.
    pub repair: PromptTemplate,
    /// Asks for a review of a function.
    pub review: PromptTemplate,
    /// Asks which further calls to keep.
    pub review_calls: PromptTemplate,
    /// Asks which calls of the blind reader to keep, and whether they show a bug. The blind reader is a model that sees
    /// the finished prompt, but not the function.
    pub review_questions: PromptTemplate,
    /// Shows what was wrong with a generator.
    pub repair_generator: PromptTemplate,
    /// Asks for a new function that grows out of existing code (`--derive`).
    pub derive: PromptTemplate,
    /// Asks for a new function with switches, each of which turns a rule on or off (`--variants`).
    pub switches: PromptTemplate,
    /// Asks whether the sentences that describe the switches say all that the function does.
    pub review_switches: PromptTemplate,
    /// Shows what a blind reader could not tell from those sentences.
    pub clarify_switches: PromptTemplate,
    /// The texts of the user's own templates, by name.
    pub(crate) own_texts: BTreeMap<String, String>,
}

impl Prompts {
    /// Loads the templates.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong template.
    pub fn load(settings: &WriterSettings) -> Result<Self, Failure> {
        let mut own_texts = BTreeMap::new();
        let mut load = |name: &str| {
            let template = match settings.output.templates.get(name) {
                Some(text) => PromptTemplate::new(name, Some(text.clone()))?,
                None => PromptTemplate::load(name, settings.output.prompts_dir.as_deref())?,
            };
            if let Some(text) = &template.own_text {
                own_texts.insert(name.to_owned(), text.clone());
            }
            Ok::<_, Failure>(template)
        };

        // A template that the user has chosen or changed serves all tasks.
        let mut python = load(&settings.output.prompt)?;
        if settings.output.asks_questions && python.is_builtin("write-inputs") {
            python = load("write-inputs-questions")?;
        }

        Ok(Self {
            python,
            json: load(&settings.output.structured_prompt)?,
            repair: load(&settings.output.repair_prompt)?,
            review: load("review")?,
            review_calls: load("review-calls")?,
            review_questions: load("review-questions")?,
            repair_generator: load("repair-generator")?,
            derive: load("derive")?,
            switches: load("switches")?,
            review_switches: load("review-switches")?,
            clarify_switches: load("clarify-switches")?,
            own_texts,
        })
    }

    /// Returns a part of the run's identity: the hashes of these templates, and the names of the three roles' models.
    pub(crate) fn identity(&self, [model, reviewer, reader]: [Option<&str>; 3]) -> Value {
        json!({
            "prompt_sha256": self.python.sha256,
            "structured_prompt_sha256": self.json.sha256,
            "repair_prompt_sha256": self.repair.sha256,
            "review_prompt_sha256": [&self.review.sha256, &self.review_calls.sha256],
            "further_prompt_sha256": [&self.review_questions.sha256, &self.repair_generator.sha256],
            "derive_prompt_sha256": self.derive.sha256,
            "switches_prompt_sha256": [&self.switches.sha256, &self.review_switches.sha256, &self.clarify_switches.sha256],
            "model": model,
            "reviewer_model": reviewer,
            "reader_model": reader,
        })
    }
}
