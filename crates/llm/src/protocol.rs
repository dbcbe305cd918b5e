//! The parts of the OpenAI API that we use: chat completions and plain completions.

use python::{answer::Parts, without_reasoning};
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::{
    budget::{StepUsage, Usage, estimated_tokens},
    settings::{Api, LlmSettings},
};

/// The names of the token limit. The first one wins.
const LIMIT_FIELDS: [&str; 2] = ["max_completion_tokens", "max_tokens"];

/// One request.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// Which API to use.
    pub api: Api,
    /// The JSON body. Its keys always have the same order, because the cache compares requests by their bytes.
    pub body: Map<String, Value>,
    /// The name under which its tokens are counted, besides the total.
    pub step: Option<&'static str>,
    /// The length of the prompt's start that other requests share. With `None`, the provider decides what to cache.
    pub fixed_bytes: Option<usize>,
}

impl Request {
    /// A request as a client would send it. It lacks the fields that `--extra-body` removes.
    ///
    /// # Errors
    /// `--extra-body` is invalid.
    pub fn for_batch(settings: &LlmSettings, model: &str, prompt: &str, seed: u64) -> Result<Self, Failure> {
        let mut request = Self::canary(settings, model)?.with_prompt(prompt, seed);
        for (name, _) in settings.extra_fields()?.iter().filter(|(_, value)| value.is_null()) {
            request.body.shift_remove(name);
        }
        Ok(request)
    }

    /// A request with a harmless prompt and the settings that all requests of a run share.
    pub(crate) fn canary(settings: &LlmSettings, model: &str) -> Result<Self, Failure> {
        let mut body = Map::new();
        let mut put = |key: &str, value: Value| _ = body.insert(key.to_owned(), value);
        put("model", json!(model));
        put("temperature", json!(settings.sampling.temperature));
        put("top_p", json!(settings.sampling.top_p));
        put("max_tokens", json!(settings.sampling.max_tokens));
        if !settings.sampling.stop.is_empty() {
            put("stop", json!(settings.sampling.stop));
        }
        body.extend(settings.extra_fields()?);
        Ok(Self { api: settings.sampling.api, body, step: None, fixed_bytes: None }.with_prompt("Say yes.", 0))
    }

    /// A request with nothing but a model, a prompt and a token limit.
    pub(crate) fn plain(api: Api, model: &str, prompt: &str, limit: u64) -> Self {
        let body = Map::from_iter([("model".into(), json!(model)), ("max_tokens".into(), json!(limit))]);
        let mut request = Self { api, body, step: None, fixed_bytes: None }.with_prompt(prompt, 0);
        request.body.shift_remove("seed");
        request
    }

    /// The path under the server's base URL.
    pub fn path(&self) -> &'static str {
        match self.api {
            Api::Chat => "/chat/completions",
            Api::Completion => "/completions",
        }
    }

    /// The same request with another prompt and seed.
    pub(crate) fn with_prompt(&self, prompt: &str, seed: u64) -> Self {
        let mut body = self.body.clone();
        body.insert("seed".into(), json!(seed));
        match self.api {
            Api::Chat => body.insert("messages".into(), json!([{ "role": "user", "content": prompt }])),
            Api::Completion => body.insert("prompt".into(), json!(prompt)),
        };
        Self { body, ..*self }
    }

    /// The same request for one answer, with a text in front of its prompt. It belongs to no step.
    pub(crate) fn with_start(&self, text: &str) -> Self {
        let mut body = Value::Object(self.body.clone());
        let pointer = if self.api == Api::Chat { "/messages/0/content" } else { "/prompt" };
        if let Some(Value::String(prompt)) = body.pointer_mut(pointer) {
            prompt.insert_str(0, text);
        }
        let mut body = body.as_object_mut().map(std::mem::take).unwrap_or_default();
        body.shift_remove("n");
        Self { api: self.api, body, step: None, fixed_bytes: None }
    }

    /// Whether it has more than one message.
    pub(crate) fn is_conversation(&self) -> bool {
        self.body.get("messages").is_some_and(|messages| messages.get(1).is_some())
    }

    /// Identifies the API and the whole body. Files of the cache have this name.
    pub fn hash(&self) -> blake3::Hash {
        // Format 3 of the cache has the same names as format 2.
        self.hash_in_format(2)
    }

    /// The hash with the number of a cache format.
    pub(crate) fn hash_in_format(&self, format: u64) -> blake3::Hash {
        // Serialising a map of JSON values cannot fail.
        let key = format!("{format} {:?} {}", self.api, serde_json::to_string(&self.body).unwrap_or_default());
        blake3::hash(key.as_bytes())
    }

    /// About how many tokens the prompt has.
    pub(crate) fn estimated_tokens(&self) -> u64 {
        estimated_tokens(&json!(self.body).to_string())
    }

    /// The token limit, unless the user has removed it.
    pub(crate) fn limit(&self) -> Option<u64> {
        LIMIT_FIELDS.iter().find_map(|name| self.body.get(*name)?.as_u64())
    }

    /// Changes the token limit, unless the user has removed it.
    pub fn change_limit(&mut self, change: impl Fn(u64) -> u64) {
        for name in LIMIT_FIELDS {
            if let Some(limit) = self.body.get(name).and_then(Value::as_u64) {
                self.body.insert(name.into(), json!(change(limit)));
            }
        }
    }

    /// The fields that records name.
    pub(crate) fn sampling(&self) -> Value {
        ["temperature", "top_p", "seed"]
            .into_iter()
            .filter_map(|name| Some((name, self.body.get(name)?.clone())))
            .collect()
    }

    /// Continues the conversation: the model has given `answer`, and the user replies with `reply`.
    pub fn add_turn(&mut self, answer: &str, reply: &str) {
        if let Some(Value::Array(messages)) = self.body.get_mut("messages") {
            messages.push(json!({ "role": "assistant", "content": answer }));
            messages.push(json!({ "role": "user", "content": reply }));
        } else if let Some(Value::String(prompt)) = self.body.get_mut("prompt") {
            prompt.extend([answer, "\n\n", reply, "\n"]);
        }
    }

    /// Offers tools to a chat model.
    pub fn set_tools(&mut self, tools: &[Value]) {
        self.body.insert("tools".into(), tools.into());
    }

    /// Adds a message to the conversation with a chat model.
    pub fn add_message(&mut self, message: Value) {
        if let Some(Value::Array(messages)) = self.body.get_mut("messages") {
            messages.push(message);
        }
    }

    /// Asks for this number of answers.
    pub fn set_answer_count(&mut self, count: usize) {
        if count > 1 {
            self.body.insert("n".into(), json!(count));
        }
    }

    /// Asks for an answer in JSON under this schema.
    pub fn set_schema(&mut self, schema: &Value) {
        let schema = json!({ "name": "inputs", "strict": true, "schema": schema });
        self.body.insert("response_format".into(), json!({ "type": "json_schema", "json_schema": schema }));
    }

    /// Adds a text at which the model stops its answer.
    pub fn add_stop(&mut self, text: &str) {
        if let Value::Array(texts) = self.body.entry("stop").or_insert_with(|| json!([])) {
            texts.push(json!(text));
        }
    }
}

/// Finish reasons of answers that the server broke off: of several providers, of DeepSeek, and of vLLM.
const SERVER_FAILURES: [&str; 3] = ["error", "insufficient_system_resource", "abort"];

const MAX_NAME_CHARS: usize = 200;

/// The model's answer to one request. Token counts are 0 if the server does not report them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reply {
    /// The text as the model wrote it, without the fields `reasoning` and `reasoning_content` of some servers.
    pub text: String,
    /// These fields of the first answer.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reasoning: String,
    /// `stop`, `length`, …, or empty if the server gives no reason.
    pub finish_reason: String,
    /// Tokens in the prompt.
    pub prompt_tokens: u64,
    /// Prompt tokens that the server took from its own prefix cache.
    pub cached_tokens: u64,
    /// Prompt tokens that the server wrote to that cache.
    #[serde(skip)]
    pub cache_write_tokens: u64,
    /// Tokens in all answers together, with those for thinking.
    pub completion_tokens: u64,
    /// The part of them that went into thinking outside the text. It may be an estimate.
    #[serde(skip)]
    pub reasoning_tokens: u64,
    /// Those of `temperature`, `top_p` and `seed` that the server got. Older cache entries lack it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sent: Option<Value>,
    /// The answers after the first one, if the request asked for several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further: Vec<Choice>,
    /// The tools that the first answer calls, as the server has sent them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tool_calls: Vec<Value>,
    /// The name that the server has given its model in this reply, if any.
    #[serde(skip)]
    pub model: Option<String>,
    /// Whether the server has named itself as Ollama.
    #[serde(skip)]
    pub is_from_ollama: bool,
}

/// One of several answers to a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Choice {
    /// See [`Reply::text`].
    pub text: String,
    /// See [`Reply::finish_reason`].
    pub finish_reason: String,
}

impl Choice {
    fn read(choice: &Value) -> Option<Self> {
        if !choice["error"].is_null() {
            return None;
        }
        let finish_reason = match choice["finish_reason"].as_str().unwrap_or_default() {
            "max_tokens" | "MAX_TOKENS" | "model_length" => "length",
            reason => reason,
        };
        let text = match (&choice["message"], &choice["text"]) {
            (Value::Object(message), _) => match message.get("content") {
                Some(Value::String(text)) => text.clone(),
                Some(Value::Array(parts)) => parts.iter().filter_map(|part| part["text"].as_str()).collect(),
                _ => String::new(),
            },
            (_, Value::Null) if finish_reason == "length" => String::new(),
            (_, text) => text.as_str()?.to_owned(),
        };
        Some(Self { text, finish_reason: finish_reason.to_owned() })
    }
}

/// A name that a server has sent, made fit for logs and for the dataset card.
fn printable_name(name: &str) -> String {
    name.chars().filter(|letter| !letter.is_control() && *letter != '`').take(MAX_NAME_CHARS).collect()
}

/// The thoughts that a message has besides its text.
fn reasoning_of(message: &Value) -> String {
    let field =
        ["reasoning_content", "reasoning"].iter().find_map(|name| message[name].as_str().filter(|it| !it.is_empty()));
    let parts = message["content"].as_array().into_iter().flatten().map(|part| &part["thinking"]);
    let texts = parts.flat_map(|it| it.as_array().into_iter().flatten().map(|part| &part["text"]).chain([it]));
    field.into_iter().chain(texts.filter_map(Value::as_str)).collect()
}

impl Reply {
    /// A reply without token counts. It leaves out answers that the server broke off, and is `None` if none is left.
    pub(crate) fn of(choices: impl IntoIterator<Item = Choice>) -> Option<Self> {
        let mut choices = choices.into_iter().filter(|choice| !SERVER_FAILURES.contains(&&*choice.finish_reason));
        let Choice { text, finish_reason } = choices.next()?;
        Some(Self { text, finish_reason, further: choices.collect(), ..Self::default() })
    }

    /// One reply for each answer. The first one has all token counts.
    pub fn split(mut self) -> impl Iterator<Item = Self> {
        let further = std::mem::take(&mut self.further);
        let sent = self.sent.clone();
        let reply = move |choice| Some(Self { sent: sent.clone(), ..Self::of([choice])? });
        std::iter::once(self).chain(further.into_iter().filter_map(reply))
    }

    /// Whether the model itself ended the first answer. Servers have several names for that.
    pub fn is_complete(&self) -> bool {
        let names = ["", "stop", "eos", "eos_token", "end_turn", "stop_sequence", "complete", "tool_calls", "tool_use"];
        names.iter().any(|name| self.finish_reason.eq_ignore_ascii_case(name))
    }

    /// Whether the token limit was reached before the model began any answer.
    pub fn has_only_thoughts(&self) -> bool {
        // Some small models write blanks without end. More tokens would not help them.
        let has_thought = self.text.is_empty()
            || self.text.contains("think>")
            || Parts::of(&self.text).is_unfinished
            || self.reasoning_tokens > 0;
        self.finish_reason == "length"
            && has_thought
            && self.texts().all(|text| without_reasoning(text).trim().is_empty())
    }

    /// About how many tokens the thoughts before one answer have.
    pub(crate) fn thinking_tokens(&self) -> u64 {
        let in_text = estimated_tokens(&self.text).saturating_sub(estimated_tokens(&without_reasoning(&self.text)));
        // Some servers count thoughts without showing or reporting them. A token of the text has at least one byte.
        let hidden = self.completion_tokens.saturating_sub(self.texts().map(|text| text.len() as u64).sum());
        in_text.max(self.reasoning_tokens.max(hidden) / self.texts().count() as u64)
    }

    /// Whether the answer is cut short, and thinking took most of the limit.
    pub(crate) fn is_cut_by_thinking(&self, request: &Request) -> bool {
        self.has_only_thoughts()
            || self.finish_reason == "length" && request.limit().is_some_and(|limit| self.thinking_tokens() > limit / 2)
    }

    /// The texts of all answers.
    pub(crate) fn texts(&self) -> impl Iterator<Item = &str> {
        std::iter::once(&*self.text).chain(self.further.iter().map(|choice| &*choice.text))
    }

    /// Reads the body of a response. `None` if it has no answer, or reports an error: some servers do that with HTTP
    /// status 200.
    pub(crate) fn read(body: &Value) -> Option<Self> {
        if !body["error"].is_null() {
            return None;
        }
        let mut choices: Vec<&Value> = body["choices"].as_array()?.iter().collect();
        choices.sort_by_key(|choice| choice["index"].as_u64());
        let tokens = |pointer: &str| {
            let count = body.pointer(pointer).and_then(Value::as_u64).unwrap_or_default();
            // A wrong count from a server must not make our sums overflow.
            count.min(u32::MAX.into())
        };
        let (prompt_tokens, reported) = (tokens("/usage/prompt_tokens"), tokens("/usage/completion_tokens"));
        let reasoning =
            tokens("/usage/completion_tokens_details/reasoning_tokens").max(tokens("/usage/reasoning_tokens"));
        // OpenAI counts thinking in `completion_tokens`, xAI and Gemini only in the total.
        let at_least = if reasoning > reported { reported + reasoning } else { reported };
        let completion_tokens = at_least.max(tokens("/usage/total_tokens").saturating_sub(prompt_tokens));
        let hidden = if reported > 0 { completion_tokens - reported } else { 0 };
        let thoughts: Vec<String> = choices.iter().map(|choice| reasoning_of(&choice["message"])).collect();
        Some(Self {
            tool_calls: choices.first()?["message"]["tool_calls"].as_array().cloned().unwrap_or_default(),
            reasoning: thoughts.first().cloned().unwrap_or_default(),
            prompt_tokens,
            reasoning_tokens: reasoning.max(hidden).max(thoughts.iter().map(|it| estimated_tokens(it)).sum()),
            // DeepSeek and gateways to Claude have names of their own.
            cached_tokens: tokens("/usage/prompt_tokens_details/cached_tokens")
                .max(tokens("/usage/prompt_cache_hit_tokens")),
            cache_write_tokens: tokens("/usage/prompt_tokens_details/cache_write_tokens")
                .max(tokens("/usage/cache_creation_input_tokens")),
            completion_tokens,
            model: body["model"].as_str().filter(|name| !name.is_empty()).map(printable_name),
            is_from_ollama: body["system_fingerprint"] == "fp_ollama",
            ..Self::of(choices.into_iter().filter_map(Choice::read))?
        })
    }

    /// Whether a chat model seems to have said nothing. Some servers answer like this while they start or are overloaded.
    pub(crate) fn is_empty(&self, request: &Request) -> bool {
        let is_blank = self.tool_calls.is_empty() && self.texts().all(|text| text.trim().is_empty());
        request.api == Api::Chat && self.finish_reason != "length" && is_blank
    }

    /// The token counts. If the server does not report them, they are estimated, so that limits still work.
    pub(crate) fn usage(&self, step: Option<&str>, estimate_prompt: impl FnOnce() -> u64) -> Usage {
        let mut usage = Usage {
            prompt_tokens: self.prompt_tokens,
            completion_tokens: self.completion_tokens,
            cached_tokens: self.cached_tokens,
            cache_write_tokens: self.cache_write_tokens,
            ..Usage::default()
        };
        if usage.tokens() == 0 {
            usage.prompt_tokens = estimate_prompt();
            usage.completion_tokens = self.reasoning_tokens + self.texts().map(estimated_tokens).sum::<u64>();
        }
        if let Some(step) = step {
            let Usage { prompt_tokens, cached_tokens, completion_tokens, .. } = usage;
            usage.steps.insert(step.into(), StepUsage { answers: 1, prompt_tokens, cached_tokens, completion_tokens });
        }
        usage
    }
}

/// The seed of the first request about an id. It has 31 bits, because servers read it as a signed 32-bit number.
pub fn request_seed(run_seed: u64, id: &str) -> u64 {
    let hash = blake3::Hasher::new().update(&run_seed.to_le_bytes()).update(id.as_bytes()).finalize();
    let [a, b, c, d, ..] = *hash.as_bytes();
    u64::from(u32::from_be_bytes([a, b, c, d]) & 0x7fff_ffff)
}
