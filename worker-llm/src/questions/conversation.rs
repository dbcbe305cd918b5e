//! Asks a model about one function, and asks once more if its decision is unclear.

use llm::Request;
use python::{answer::functions_in, presentation::for_reviewer, without_reasoning};
use queue::stage::StageError;
use records::{
    Function,
    review::{Listing, Opinion},
};
use serde_json::{Map, Value, json};

use crate::{
    model::ModelWriter,
    opinion,
    prompt::{LAST_RELEASE, PromptTemplate, PromptVariables, RELEASED_REVIEW, REVIEW_WITHOUT_NAMES},
};

/// An answer holds calls and a whole program, so it may take this multiple of `--max-tokens`.
pub const LIMIT_FACTOR: u64 = 2;
/// Asks again after an unclear answer.
const UNCLEAR: &str = include_str!("../../../prompts/unclear.txt");

/// The question about a listing.
pub fn prompt(
    template: &PromptTemplate,
    name: &str,
    listing: &Listing,
    variables: PromptVariables,
) -> Result<String, StageError> {
    let function = Function { name: name.to_owned(), code: listing.program.clone(), ..Function::default() };
    let mut calls: Vec<String> =
        listing.calls.iter().zip(1..).map(|((_, call), number)| format!("{number}. {call}")).collect();
    if !listing.long_calls.is_empty() {
        calls.push(format!(
            "\nThese calls are dropped already, because they are too long to show:\n\n{}",
            listing.long_calls.join("\n")
        ));
    }
    let variables = PromptVariables { numbered_calls: &calls.join("\n"), ..variables };
    let rendered = template.render(&function, variables);
    rendered.map_err(|error| StageError::Failed(format!("prompt template {}: {error:#}", template.name)))
}

/// Whether an answer defines a function. One that should, and does not, may come from a broken server.
pub fn has_code(answer: &str) -> bool {
    !functions_in(answer).is_empty()
}

/// The questions about one function.
pub struct Conversation<'a> {
    model: &'a ModelWriter,
    /// The name under which the tokens are counted.
    step: &'static str,
    /// The run's seed and the function's id decide the seed of each request.
    seed: u64,
    /// See [`Request::fixed_bytes`].
    pub fixed_bytes: usize,
    /// The prompt and completion tokens so far.
    pub tokens: [u64; 2],
    /// Whether the token limit has cut an answer off.
    pub is_cut_off: bool,
}

impl<'a> Conversation<'a> {
    pub fn new(model: &'a ModelWriter, step: &'static str, seed: u64) -> Self {
        Self { model, step, seed, fixed_bytes: 0, tokens: [0, 0], is_cut_off: false }
    }

    /// The question about a listing. It has the words of an earlier release if the answer to those is paid for.
    pub async fn question(
        &mut self,
        template: &PromptTemplate,
        name: &str,
        listing: &Listing,
        variables: PromptVariables<'_>,
    ) -> Result<String, StageError> {
        let current = prompt(template, name, listing, variables)?;

        let bare = Listing { program: for_reviewer(&listing.program, false), ..listing.clone() };
        let worded_by =
            |release| prompt(template, name, &bare, PromptVariables { release: Some(release), ..variables });
        let may_mend = variables.may_mend && variables.level > 0;
        let older = PromptVariables { release: Some(RELEASED_REVIEW), may_mend, ..variables };
        let oldest = prompt(template, name, &Listing { long_calls: Vec::new(), ..bare.clone() }, older)?;

        for released in [worded_by(REVIEW_WITHOUT_NAMES)?, worded_by(LAST_RELEASE)?, oldest] {
            if self.saves_a_request(&released, &current).await {
                return Ok(released);
            }
        }
        self.fixed_bytes = template.fixed_start(&current, variables).len();
        Ok(current)
    }

    /// Whether only the `released` wording of a question has its answer already.
    pub async fn saves_a_request(&self, released: &str, current: &str) -> bool {
        released != current && self.is_paid(released).await && !self.is_paid(current).await
    }

    async fn is_paid(&self, prompt: &str) -> bool {
        let mut request = self.request(prompt);
        request.change_limit(|limit| limit.saturating_mul(LIMIT_FACTOR));
        self.model.is_paid(&request).await
    }

    fn request(&self, prompt: &str) -> Request {
        Request {
            step: Some(self.step),
            fixed_bytes: Some(self.fixed_bytes),
            ..self.model.client().request(prompt, self.seed)
        }
    }

    /// The text of the answer, unless it is cut off.
    pub async fn ask(
        &mut self,
        prompt: &str,
        schema: Option<&Value>,
        is_usable: &(dyn Fn(&str) -> bool + Sync),
    ) -> Result<Option<String>, StageError> {
        let reply = self.model.ask_at_length(&self.request(prompt), schema, LIMIT_FACTOR, is_usable).await?;
        self.seed = (self.seed + 1) & 0x7fff_ffff;
        self.tokens = [self.tokens[0] + reply.prompt_tokens, self.tokens[1] + reply.completion_tokens];
        self.is_cut_off |= reply.finish_reason == "length";
        Ok(reply.is_complete().then(|| without_reasoning(&reply.text)))
    }

    /// Asks for a decision that `read` understands, and returns it with the first answer. If that is unclear, it asks
    /// once for the values of `keys` alone.
    pub async fn decide<T>(
        &mut self,
        prompt: &str,
        keys: &[&str],
        read: impl Fn(&str) -> Option<T> + Sync,
    ) -> Result<Option<(T, String)>, StageError> {
        let is_usable = |text: &str| read(text).is_some();
        let Some(answer) = self.ask(prompt, None, &is_usable).await? else { return Ok(None) };
        if let Some(decision) = read(&answer) {
            return Ok(Some((decision, answer)));
        }
        let request = UNCLEAR.trim_end().replace("{keys}", &keys.join(", "));
        let (before, after) = request.split_once("{answer}").unwrap_or_default();
        let request = [&before.replace("{question}", prompt), answer.trim(), after].concat();
        let second = self.ask(&request, Some(&schema_of(keys)), &is_usable).await?;
        Ok(second.and_then(|text| read(&text)).map(|decision| (decision, answer)))
    }

    pub async fn opinion(
        &mut self,
        name: &str,
        listing: &Listing,
        variables: PromptVariables<'_>,
    ) -> Result<Option<Opinion>, StageError> {
        let prompt = self.question(&self.model.prompts().review, name, listing, variables).await?;
        let keys = ["verdict", "reason", "drop", "invalid"];
        let decided = self.decide(&prompt, &keys, |text| opinion::read(text, listing)).await?;
        Ok(decided.map(|(opinion, answer)| {
            opinion::with_code(Opinion { masks_name: opinion::masks_name(&answer), ..opinion }, &answer, name)
        }))
    }
}

/// The JSON schema of a decision with these keys.
fn schema_of(keys: &[&str]) -> Value {
    let property = |key: &&str| match *key {
        "verdict" => json!({ "type": "string", "enum": opinion::VERDICTS.map(|(name, _)| name) }),
        "reason" => json!({ "type": "string" }),
        _ => json!({ "type": "array", "items": { "type": "integer" } }),
    };
    let properties: Map<String, Value> = keys.iter().map(|key| ((*key).to_owned(), property(key))).collect();
    json!({ "type": "object", "properties": properties, "required": keys, "additionalProperties": false })
}
