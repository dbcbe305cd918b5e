//! Asks a model about one function, and asks once more if its decision is unclear.
//!
//! A *decision* is what is parsed from an answer, such as a verdict or a list of calls to drop.

use llm::{CallError, Reply, Request, batch::TEST_STEP};
use markup::without_reasoning;
use queue::stage::StageError;
use records::{
    Function,
    review::{Judgements, Listing},
};
use replies::functions_in;
use serde_json::{Map, Value, json};

use crate::{
    model::{ModelWriter, SEED_MASK, affinity_of},
    opinion::{self, Answers},
    prompt::{PromptTemplate, PromptVariables},
};

/// An answer holds calls and a whole program, so it may take this multiple of `--max-tokens`.
pub const LIMIT_FACTOR: u64 = 2;

/// The prompt that follows an unclear answer. It has the placeholders `{question}`, `{answer}` and `{keys}`.
const UNCLEAR: &str = include_str!("../../../prompts/unclear.txt");

/// Renders a question about the function `name`. `listing` has its program and the calls to show.
pub fn prompt(
    template: &PromptTemplate,
    name: &str,
    listing: &Listing,
    variables: PromptVariables,
) -> Result<String, StageError> {
    let parameters = inputs::parameter_types(&listing.program, name).unwrap_or_default();
    let function = Function {
        name: name.to_owned(),
        parameters: parameters.into_iter().map(|parameter| parameter.name).collect(),
        code: listing.program.clone(),
        ..Function::default()
    };
    let variables = PromptVariables { numbered_calls: &numbered_calls(listing), ..variables };

    let rendered = template.render(&function, variables);
    rendered.map_err(|error| StageError::Failed(format!("prompt template {}: {error:#}", template.name)))
}

/// Lists the calls one on each line, numbered from 1. The model's answer refers to these numbers.
fn numbered_calls(listing: &Listing) -> String {
    let numbered = listing.calls.iter().zip(1..);
    let mut lines: Vec<String> = numbered.map(|((_, call), number)| format!("{number}. {call}")).collect();

    if !listing.long_calls.is_empty() {
        lines.push(format!(
            "\nThese calls are dropped already, because they are too long to show:\n\n{}",
            listing.long_calls.join("\n")
        ));
    }
    lines.join("\n")
}

/// Whether an answer defines a function. If it should and does not, the server may be broken.
pub fn has_code(answer: &str) -> bool {
    !functions_in(answer).is_empty()
}

/// The requests for one question about a function. It counts their tokens, and gives each its own seed.
pub struct Conversation<'a> {
    model: &'a ModelWriter,
    /// The name under which the tokens are counted.
    step: &'static str,
    /// See [`Request::affinity`].
    affinity: u64,
    /// The seed of the next request.
    seed: u64,
    /// The length of the prompt prefix that is the same for all functions. See [`Request::fixed_bytes`].
    pub fixed_bytes: usize,
    /// The judgements that the review test grades. An answer must have them even if it names a fault.
    pub graded: Judgements,
    /// The prompt tokens of all requests so far.
    pub prompt_tokens: u64,
    /// The completion tokens of all requests so far.
    pub completion_tokens: u64,
    /// Whether the token limit has cut an answer off.
    pub is_cut_off: bool,
    /// Whether the last answer was usable.
    pub is_usable: bool,
    has_asked: bool,
}

impl<'a> Conversation<'a> {
    /// `id` names the function that the question is about.
    pub fn new(model: &'a ModelWriter, step: &'static str, id: &str, seed: u64) -> Self {
        Self {
            model,
            step,
            affinity: affinity_of(id),
            seed,
            fixed_bytes: 0,
            graded: Judgements::default(),
            prompt_tokens: 0,
            completion_tokens: 0,
            is_cut_off: false,
            is_usable: false,
            has_asked: false,
        }
    }

    /// Asks for the judgements in `variables` about the function `name`. If one that matters is missing, the model is asked
    /// once more, and its clearer answer counts.
    pub async fn ask_for_judgements(
        &mut self,
        name: &str,
        listing: &Listing,
        variables: PromptVariables<'_>,
    ) -> Result<Answers, StageError> {
        let prompt = self.word_question(&self.model.prompts().judge, name, listing, variables)?;
        let asked = variables.asked;
        let read = |text: &str| opinion::read(text, listing);
        let is_usable = |text: &str| read(text).opinion(asked, listing).is_some();

        let Some(first_answer) = self.ask(&prompt, None, &is_usable).await? else { return Ok(Answers::default()) };
        let first = read(&first_answer);
        if self.is_usable && !first.stops_at_fault_before(self.graded) {
            return Ok(first);
        }

        let keys = Vec::from_iter(["reason"].into_iter().chain(asked.iter().map(opinion::label_of)));
        let follow_up = follow_up_prompt(&prompt, &first_answer, &keys);
        let second_answer = self.ask(&follow_up, Some(&schema_of(&keys)), &is_usable).await?;

        let second = read(&second_answer.unwrap_or_default());
        Ok(if self.is_usable || second.count() > first.count() { second } else { first })
    }

    /// Renders a question about a listing, and notes how much of it is the same for all functions.
    pub fn word_question(
        &mut self,
        template: &PromptTemplate,
        name: &str,
        listing: &Listing,
        variables: PromptVariables<'_>,
    ) -> Result<String, StageError> {
        let question = prompt(template, name, listing, variables)?;
        self.fixed_bytes = template.fixed_start(&question, variables).len();
        Ok(question)
    }

    /// Sends `prompt`, and parses the answer with `read`. Returns the parsed value and the text of the first answer.
    ///
    /// If `read` finds the first answer unclear, the model is asked once more, for only the values of `keys` as JSON.
    /// Returns `None` if that is unclear too, or if an answer is cut off.
    pub async fn decide<T>(
        &mut self,
        prompt: &str,
        keys: &[&str],
        read: impl Fn(&str) -> Option<T> + Sync,
    ) -> Result<Option<(T, String)>, StageError> {
        let is_usable = |text: &str| read(text).is_some();

        let Some(first_answer) = self.ask(prompt, None, &is_usable).await? else { return Ok(None) };
        if let Some(decision) = read(&first_answer) {
            return Ok(Some((decision, first_answer)));
        }

        let follow_up = follow_up_prompt(prompt, &first_answer, keys);
        let second_answer = self.ask(&follow_up, Some(&schema_of(keys)), &is_usable).await?;
        let decision = second_answer.and_then(|text| read(&text));
        Ok(decision.map(|decision| (decision, first_answer)))
    }

    /// Sends one request. Returns the answer without the model's thoughts, or `None` if it is incomplete.
    pub async fn ask(
        &mut self,
        prompt: &str,
        schema: Option<&Value>,
        is_usable: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Option<String>, StageError> {
        let reply = match self.model.ask_at_length(&self.request(prompt), schema, LIMIT_FACTOR, is_usable).await {
            // The prompts of the review test are short, so only a loop fills the context.
            Err(CallError::ContextFull(_)) if self.step == TEST_STEP => {
                Reply { finish_reason: "length".into(), ..Reply::default() }
            }
            result => result?,
        };

        self.has_asked = true;
        self.seed = (self.seed + 1) & SEED_MASK;
        self.prompt_tokens += reply.prompt_tokens;
        self.completion_tokens += reply.completion_tokens;
        self.is_cut_off |= reply.finish_reason == "length";

        let text = reply.is_complete().then(|| without_reasoning(&reply.text));
        self.is_usable = text.as_deref().is_some_and(is_usable);
        Ok(text)
    }

    fn request(&self, prompt: &str) -> Request {
        Request {
            step: Some(self.step),
            affinity: Some(self.affinity),
            prefers_other_server: self.has_asked && !self.is_usable,
            fixed_bytes: Some(self.fixed_bytes),
            ..self.model.client().request(prompt, self.seed)
        }
    }
}

/// Fills in the placeholders of [`UNCLEAR`].
fn follow_up_prompt(question: &str, unclear_answer: &str, keys: &[&str]) -> String {
    let template = UNCLEAR.trim_end().replace("{keys}", &keys.join(", "));

    // The question or the answer may itself contain `{answer}` or `{question}`. The template is split before they are
    // put in, so that such text is not replaced.
    let (before_answer, after_answer) = template.split_once("{answer}").unwrap_or_default();
    [&before_answer.replace("{question}", question), unclear_answer.trim(), after_answer].concat()
}

/// Returns the JSON schema of a decision with these keys.
fn schema_of(keys: &[&str]) -> Value {
    let schema_of_value = |key: &str| match key {
        "verdict" => json!({ "type": "string", "enum": opinion::VERDICTS.map(|(name, _)| name) }),
        "reason" => json!({ "type": "string" }),
        "drop" => json!({ "type": "array", "items": { "type": "integer" } }),
        _ => json!({ "type": "boolean" }),
    };

    let properties: Map<String, Value> = keys.iter().map(|&key| (key.to_owned(), schema_of_value(key))).collect();
    json!({ "type": "object", "properties": properties, "required": keys, "additionalProperties": false })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If the request had an example with other parameters, a small model would copy those.
    #[test]
    fn the_request_for_a_generator_ends_with_the_parameters_of_its_function() -> anyhow::Result<()> {
        let template = PromptTemplate::load("generator", None)?;

        for (program, call) in [
            ("def join(rows, width=3):\n    return rows[:width]\n", "dict(rows=..., width=...)"),
            ("def join(first, *rest, sep=' '):\n    return sep.join(rest)\n", "dict(first=..., rest=..., sep=...)"),
        ] {
            let listing = Listing { program: program.into(), ..Listing::default() };
            let question = prompt(&template, "join", &listing, PromptVariables::default())?;

            assert!(question.ends_with(&format!("def generate_wide(rng):\n    return {call}\n```")), "{question}");
            assert_eq!(question.matches("dict(").count(), question.matches(call).count(), "{question}");
        }
        Ok(())
    }
}
