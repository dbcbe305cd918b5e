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
    /// Asks the reviewer for its judgements of a function and its calls.
    pub judge: PromptTemplate,
    /// Asks for calls that show the decisions of the code.
    pub further_calls: PromptTemplate,
    /// Asks for a generator, or shows what was wrong with one.
    pub generator: PromptTemplate,
    /// Asks for a cleaner version of a function.
    pub rewrite: PromptTemplate,
    /// Asks for the fix of a bug.
    pub fix: PromptTemplate,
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
            judge: load("judge")?,
            further_calls: load("further-calls")?,
            generator: load("generator")?,
            rewrite: load("rewrite")?,
            fix: load("fix")?,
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
            "review_prompt_sha256": [&self.judge.sha256],
            "further_prompt_sha256": [&self.further_calls.sha256, &self.generator.sha256, &self.rewrite.sha256, &self.fix.sha256],
            "derive_prompt_sha256": self.derive.sha256,
            "switches_prompt_sha256": [&self.switches.sha256, &self.review_switches.sha256, &self.clarify_switches.sha256],
            "model": model,
            "reviewer_model": reviewer,
            "reader_model": reader,
        })
    }
}
