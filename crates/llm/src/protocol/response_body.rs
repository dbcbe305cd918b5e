//! Reads a [`Reply`] from the JSON that a server has sent. Servers differ in where they put the answers, the token
//! counts, and the thoughts.

use serde_json::{Value, json};

use super::reply::{Choice, Reply};
use crate::{budget::estimated_tokens, content_filter};

/// The name of a model is cut to this length.
const MAX_NAME_CHARS: usize = 200;

impl Reply {
    /// Reads the body of a response. Returns `None` if it has no answer, or if it reports an error. Some servers report
    /// errors with HTTP status 200.
    pub(crate) fn read(body: &Value) -> Option<Self> {
        let withheld_choice = json!({ "finish_reason": content_filter::FINISH_REASON });
        let mut choices: Vec<&Value> = body["choices"].as_array().into_iter().flatten().collect();
        if choices.is_empty() && content_filter::has_stopped_prompt(body) {
            choices.push(&withheld_choice);
        } else if !body["error"].is_null() {
            return None;
        }

        choices.sort_by_key(|choice| choice["index"].as_u64());
        // If a filter has let some of the answers pass, the others count as missing.
        if !choices.iter().all(|choice| content_filter::has_stopped(choice)) {
            choices.retain(|choice| !content_filter::has_stopped(choice));
        }
        let first_message = &choices.first()?["message"];

        let thoughts: Vec<String> = choices.iter().map(|choice| thoughts_of(&choice["message"])).collect();
        let tokens_in_thoughts = thoughts.iter().map(|text| estimated_tokens(text)).sum();
        let tokens = ReportedTokens::read(body);

        Some(Self {
            tool_calls: first_message["tool_calls"].as_array().cloned().unwrap_or_default(),
            reasoning: thoughts.first().cloned().unwrap_or_default(),
            prompt_tokens: tokens.prompt,
            cached_tokens: tokens.cached,
            cache_write_tokens: tokens.cache_write,
            completion_tokens: tokens.completion,
            reasoning_tokens: tokens.reasoning.max(tokens_in_thoughts),
            model: body["model"].as_str().filter(|name| !name.is_empty()).map(printable_name),
            is_from_ollama: body["system_fingerprint"] == "fp_ollama",
            ..Self::of(choices.into_iter().filter_map(read_choice))?
        })
    }
}

/// The token counts in a response. They mean the same as the fields of [`Reply`].
struct ReportedTokens {
    prompt: u64,
    cached: u64,
    cache_write: u64,
    completion: u64,
    reasoning: u64,
}

impl ReportedTokens {
    fn read(body: &Value) -> Self {
        let count = |pointer: &str| count_at(body, pointer);
        let prompt = count("/usage/prompt_tokens");
        let stated_completion = count("/usage/completion_tokens");
        let stated_reasoning =
            count("/usage/completion_tokens_details/reasoning_tokens").max(count("/usage/reasoning_tokens"));

        // OpenAI includes thinking in `completion_tokens`. xAI and Gemini include it only in `total_tokens`.
        let omits_reasoning = stated_reasoning > stated_completion;
        let completion_by_parts =
            if omits_reasoning { stated_completion + stated_reasoning } else { stated_completion };
        let completion_by_total = count("/usage/total_tokens").saturating_sub(prompt);
        let completion = completion_by_parts.max(completion_by_total);
        // Tokens beyond the reported `completion_tokens` were spent on thoughts. If the server reports no
        // `completion_tokens`, thoughts cannot be distinguished from the answer.
        let omitted_reasoning = if stated_completion > 0 { completion - stated_completion } else { 0 };

        Self {
            prompt,
            // DeepSeek says `prompt_cache_hit_tokens`, and gateways to Claude say `cache_creation_input_tokens`.
            cached: count("/usage/prompt_tokens_details/cached_tokens").max(count("/usage/prompt_cache_hit_tokens")),
            cache_write: count("/usage/prompt_tokens_details/cache_write_tokens")
                .max(count("/usage/cache_creation_input_tokens")),
            completion,
            reasoning: stated_reasoning.max(omitted_reasoning),
        }
    }
}

/// Returns the count at a JSON pointer, or 0. It is capped, so that a wrong count cannot make our sums overflow.
fn count_at(body: &Value, pointer: &str) -> u64 {
    let count = body.pointer(pointer).and_then(Value::as_u64).unwrap_or_default();
    count.min(u32::MAX.into())
}

/// Reads one entry of `choices`. Returns `None` if it is no answer.
fn read_choice(choice: &Value) -> Option<Choice> {
    if content_filter::has_stopped(choice) {
        return Some(Choice { text: text_of(&choice["message"]), finish_reason: content_filter::FINISH_REASON.into() });
    }
    if !choice["error"].is_null() {
        return None;
    }

    let finish_reason = match choice["finish_reason"].as_str().unwrap_or_default() {
        "max_tokens" | "MAX_TOKENS" | "model_length" => "length",
        reason => reason,
    };

    // A chat completion has a `message`, and a plain completion has a `text`.
    let text = if choice["message"].is_object() {
        text_of(&choice["message"])
    } else if choice["text"].is_null() && finish_reason == "length" {
        // The limit was reached before any text. That is an empty answer, not an invalid one.
        String::new()
    } else {
        choice["text"].as_str()?.to_owned()
    };
    Some(Choice { text, finish_reason: finish_reason.to_owned() })
}

fn text_of(message: &Value) -> String {
    match &message["content"] {
        Value::String(text) => text.clone(),
        Value::Array(parts) => joined_texts(parts),
        _ => String::new(),
    }
}

/// The thoughts that a message has apart from its text. They are in a field of their own, or in parts of its content.
fn thoughts_of(message: &Value) -> String {
    let mut fields = ["reasoning_content", "reasoning"].into_iter().filter_map(|name| message[name].as_str());
    let mut thoughts = fields.find(|text| !text.is_empty()).unwrap_or_default().to_owned();

    for part in message["content"].as_array().into_iter().flatten() {
        match &part["thinking"] {
            Value::String(text) => thoughts.push_str(text),
            Value::Array(inner_parts) => thoughts.push_str(&joined_texts(inner_parts)),
            _ => {}
        }
    }
    thoughts
}

fn joined_texts(parts: &[Value]) -> String {
    parts.iter().filter_map(|part| part["text"].as_str()).collect()
}

/// Cleans and shortens a model name from a server, so that it can be shown in logs and in the dataset card.
fn printable_name(name: &str) -> String {
    name.chars().filter(|letter| !letter.is_control() && *letter != '`').take(MAX_NAME_CHARS).collect()
}
