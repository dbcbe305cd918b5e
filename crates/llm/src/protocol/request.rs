//! Builds the body of a request in the form of the OpenAI API.

use runtime::error::Failure;
use serde_json::{Map, Value, json};

use crate::{
    budget::estimated_tokens,
    settings::{Api, LlmSettings},
};

/// The two names of the token limit. If a request has both, the first one counts.
const LIMIT_FIELDS: [&str; 2] = ["max_completion_tokens", "max_tokens"];

/// One request to a model.
#[derive(Clone, Debug, PartialEq)]
pub struct Request {
    /// Which API to use.
    pub api: Api,
    /// The JSON body. Its keys always have the same order, because the cache compares requests by their bytes.
    pub body: Map<String, Value>,
    /// The step of the work that the request belongs to, such as `inputs`. Tokens are also counted for each step. A
    /// request that only tests a server has no step.
    pub step: Option<&'static str>,
    /// The length of the prefix that this prompt has in common with the prompts of other requests. With `None`, the
    /// provider decides what to cache.
    pub fixed_bytes: Option<usize>,
    /// Requests with the same affinity go to the same server while it has a free slot, so that its prefix cache serves
    /// them. With `None`, the least loaded server is chosen.
    pub affinity: Option<u64>,
    /// Whether the servers have the opposite order, because the first one has given an unusable answer.
    pub prefers_other_server: bool,
}

impl Request {
    /// Returns a request as a client would send it, without the fields that `--extra-body` removes.
    ///
    /// # Errors
    /// `--extra-body` is invalid.
    pub fn for_batch(settings: &LlmSettings, model: &str, prompt: &str, seed: u64) -> Result<Self, Failure> {
        let mut request = Self::canary(settings, model)?.with_prompt(prompt, seed);
        for field in settings.removed_fields()? {
            request.body.shift_remove(&field);
        }
        Ok(request)
    }

    /// Returns the canary for these settings.
    pub(crate) fn canary(settings: &LlmSettings, model: &str) -> Result<Self, Failure> {
        let sampling = &settings.sampling;

        let mut body = Map::new();
        body.insert("model".into(), json!(model));
        body.insert("temperature".into(), json!(sampling.temperature));
        body.insert("top_p".into(), json!(sampling.top_p));
        body.insert("max_tokens".into(), json!(sampling.max_tokens));
        if !sampling.stop.is_empty() {
            body.insert("stop".into(), json!(sampling.stop));
        }
        body.extend(settings.extra_fields()?);

        Ok(Self::of_body(sampling.api, body).with_prompt("Say yes.", 0))
    }

    /// Returns a request with nothing but a model, a prompt and a token limit.
    pub(crate) fn plain(api: Api, model: &str, prompt: &str, limit: u64) -> Self {
        let body = Map::from_iter([("model".into(), json!(model)), ("max_tokens".into(), json!(limit))]);
        let mut request = Self::of_body(api, body).with_prompt(prompt, 0);
        request.body.shift_remove("seed");
        request
    }

    /// Returns a request with this body. It belongs to no step.
    pub(crate) fn of_body(api: Api, body: Map<String, Value>) -> Self {
        Self { api, body, step: None, fixed_bytes: None, affinity: None, prefers_other_server: false }
    }

    /// Returns the same request with another prompt and seed.
    pub(crate) fn with_prompt(&self, prompt: &str, seed: u64) -> Self {
        let mut body = self.body.clone();
        body.insert("seed".into(), json!(seed));
        match self.api {
            Api::Chat => body.insert("messages".into(), json!([{ "role": "user", "content": prompt }])),
            Api::Completion => body.insert("prompt".into(), json!(prompt)),
        };
        Self { body, ..*self }
    }

    /// Returns the same request with `text` in front of its prompt. It asks for only one answer, and belongs to no
    /// step.
    pub(crate) fn with_start(&self, text: &str) -> Self {
        let mut body = self.body.clone();
        body.shift_remove("n");

        let prompt = match self.api {
            Api::Chat => body.get_mut("messages").and_then(|messages| messages.pointer_mut("/0/content")),
            Api::Completion => body.get_mut("prompt"),
        };
        if let Some(Value::String(prompt)) = prompt {
            prompt.insert_str(0, text);
        }
        Self::of_body(self.api, body)
    }

    /// Returns the same request with its token limit multiplied by `factor`.
    pub(crate) fn with_limit_times(&self, factor: u64) -> Self {
        let mut request = self.clone();
        request.change_limit(|limit| limit.saturating_mul(factor));
        request
    }

    /// The path below the server's base URL.
    pub fn path(&self) -> &'static str {
        match self.api {
            Api::Chat => "/chat/completions",
            Api::Completion => "/completions",
        }
    }

    /// Lets this request, and all turns that are added to it, prefer the same server.
    pub fn begin_conversation(&mut self) {
        self.affinity = Some(u64::from_le_bytes(self.hash().as_bytes().as_chunks().0[0]));
    }

    /// Whether the request has more than one message.
    pub(crate) fn is_conversation(&self) -> bool {
        self.body.get("messages").is_some_and(|messages| messages.get(1).is_some())
    }

    /// The hash of the API and the whole body. The request's file in the cache has this name.
    pub fn hash(&self) -> blake3::Hash {
        // The cache has format 3 now, but it still names its files by the hashes of format 2.
        self.hash_in_format(2)
    }

    /// The hash that the request has in this format of the cache.
    pub(crate) fn hash_in_format(&self, format: u64) -> blake3::Hash {
        // Serialising a map of JSON values cannot fail.
        let body = serde_json::to_string(&self.body).unwrap_or_default();
        blake3::hash(format!("{format} {:?} {body}", self.api).as_bytes())
    }

    /// About how many tokens the prompt has.
    pub(crate) fn estimated_tokens(&self) -> u64 {
        estimated_tokens(&json!(self.body).to_string())
    }

    /// The fields `temperature`, `top_p` and `seed`, as far as the request has them. Records keep them with the answer.
    pub(crate) fn sampling(&self) -> Value {
        let mut fields = Map::new();
        for name in ["temperature", "top_p", "seed"] {
            if let Some(value) = self.body.get(name) {
                fields.insert(name.to_owned(), value.clone());
            }
        }
        Value::Object(fields)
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

    /// Asks for this number of answers. One answer is the API's default, and needs no field.
    pub fn set_answer_count(&mut self, count: usize) {
        if count > 1 {
            self.body.insert("n".into(), json!(count));
        }
    }

    /// How many answers the request asks for.
    pub(crate) fn answer_count(&self) -> u64 {
        self.body.get("n").and_then(Value::as_u64).unwrap_or(1)
    }

    /// Asks for an answer in JSON under this schema.
    pub fn set_schema(&mut self, schema: &Value) {
        let schema = json!({ "name": "inputs", "strict": true, "schema": schema });
        self.body.insert("response_format".into(), json!({ "type": "json_schema", "json_schema": schema }));
    }

    pub(crate) fn has_schema(&self) -> bool {
        self.body.get("response_format").is_some_and(|format| !format.is_null())
    }

    /// Adds a text at which the model stops its answer.
    pub fn add_stop(&mut self, text: &str) {
        if let Value::Array(texts) = self.body.entry("stop").or_insert_with(|| json!([])) {
            texts.push(json!(text));
        }
    }
}

/// The sampling seed of the first request for the item with this `id`, such as a function. It has 31 bits, because
/// servers read it as a signed 32-bit number.
pub fn request_seed(run_seed: u64, id: &str) -> u64 {
    let hash = blake3::Hasher::new().update(&run_seed.to_le_bytes()).update(id.as_bytes()).finalize();
    let [first, second, third, fourth, ..] = *hash.as_bytes();
    u64::from(u32::from_be_bytes([first, second, third, fourth]) & 0x7fff_ffff)
}
