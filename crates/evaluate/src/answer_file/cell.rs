//! Reads a model's answers from one cell of a table. The cell may hold texts, chat messages, or an API's choices or
//! whole responses. The content of a message may be a list of pieces, which the APIs call content parts.

use llm::Answer;
use markup::BETWEEN_TURNS;
use serde_json::{Map, Value};

/// Stands at the end of an answer that the model did not finish.
pub const TRUNCATED_MARK: &str = "<|NONSTOP|>";

/// The fields that say why a model has stopped. vLLM's `stop_reason` is the stop text, so `finish_reason` goes first.
const REASON_FIELDS: [&str; 6] = [
    "/finish_reason",
    "/stop_reason",
    "/finishReason",
    "/done_reason",
    "/meta_info/finish_reason",
    "/incomplete_details/reason",
];
/// The stop reasons that mean that the model has reached a token limit.
const LIMITS: [&str; 7] = [
    "length",
    "max_tokens",
    "model_length",
    "max_output_tokens",
    "max_new_tokens",
    "limit",
    "model_context_window_exceeded",
];
/// The stop reasons that mean that the request failed. Like those of filters, they say nothing about the model.
const FAILURES: [&str; 3] = ["error", "abort", "insufficient_system_resource"];
/// The fields that hold a model's thoughts.
const THOUGHT_FIELDS: [&str; 3] = ["reasoning_content", "reasoning", "thinking"];
/// The fields that hold the answers of a response: of a batch, of OpenAI's two older APIs, of vLLM and of Gemini.
const INNER_FIELDS: [&str; 4] = ["body", "choices", "outputs", "candidates"];
/// The fields that hold one answer.
const TEXT_FIELDS: [&str; 7] = ["message", "content", "parts", "output", "text", "generated_text", "response"];

/// The text of one answer, in any form that a table of answers may have. It is empty if the answer is cut off.
///
/// # Errors
/// The value is no answer, or holds several. Scoring it as wrong would hide the caller's mistake.
pub fn one_answer(value: &Value) -> Result<String, String> {
    let answers = answers_in(value);
    if matches!(answers.as_deref(), Ok([Some(answer)]) if answer.is_cut_off && !answer.is_filtered) {
        return Ok(String::new());
    }

    let text = answer_text(value);
    if !text.trim().is_empty() {
        return Ok(text);
    }

    // No text was found. In messages, that is no error: the model may have said nothing, or only have called tools.
    let holds_only_messages = match value {
        Value::Array(items) => items.iter().all(is_message_or_part),
        _ => is_message_or_part(value),
    };
    if holds_only_messages {
        return Ok(message(value).text);
    }

    match &answers?[..] {
        [Some(answer)] if answer.is_filtered => Err(format!("it is a request that has failed: {}", answer.text)),
        [Some(answer)] => Ok(answer.text.clone()),
        [None] => Ok(String::new()),
        several => Err(format!("it holds {} values; give one answer, as a text or as messages", several.len())),
    }
}

fn is_message_or_part(value: &Value) -> bool {
    value["role"].is_string() || value["type"].as_str().is_some_and(|kind| kind != "error")
}

/// Whether a message has a role other than the model's, such as `user` or `tool`.
fn has_other_role(value: &Value) -> bool {
    value["role"].as_str().is_some_and(|role| !["assistant", "model"].contains(&role))
}

/// The text that a model wrote, given a text, a message, or a list of messages or parts. Anything else is empty.
fn answer_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => {
            let mut text = String::new();
            for item in items {
                if ends_turn(item) && !text.is_empty() {
                    text += BETWEEN_TURNS;
                } else {
                    text += &answer_text(item);
                }
            }
            text
        }
        _ if has_other_role(value) => String::new(),
        // A part of any other type, such as a thought or the call of a tool, is no text of the answer.
        _ if !matches!(value["type"].as_str(), None | Some("text" | "output_text" | "message")) => String::new(),
        Value::Object(fields) if fields.contains_key("content") => answer_text(&value["content"]) + "\n",
        _ => value["text"].as_str().unwrap_or_default().to_owned(),
    }
}

/// Whether an item of a conversation comes from a tool or from the user.
fn ends_turn(item: &Value) -> bool {
    has_other_role(item) || item["type"] == "function_call_output"
}

/// Returns one entry for each attempt in a cell. `None` stands for null. A request that has failed gives an answer that
/// `is_filtered`.
pub(super) fn answers_in(cell: &Value) -> Result<Vec<Option<Answer>>, String> {
    let plain_text = |text: String| Ok(vec![Some(read_truncation_mark(Answer { text, ..Answer::default() }))]);
    match cell {
        Value::Null => Ok(vec![None]),
        Value::String(text) => plain_text(text.clone()),
        Value::Number(number) => plain_text(number.to_string()),
        Value::Bool(truth) => plain_text(if *truth { "True" } else { "False" }.to_owned()),
        Value::Array(items) if is_one_answer(items) => Ok(vec![Some(read_truncation_mark(message(cell)))]),
        Value::Array(items) => {
            let mut choices: Vec<&Value> = items.iter().collect();
            choices.sort_by_key(|choice| choice["index"].as_u64());
            Ok(choices.into_iter().map(answers_in).collect::<Result<Vec<_>, _>>()?.concat())
        }
        Value::Object(fields) => answers_in_object(cell, fields),
    }
}

/// Reads a response of an API, one of its choices, or a message. `fields` are those of `object`.
fn answers_in_object(object: &Value, fields: &Map<String, Value>) -> Result<Vec<Option<Answer>>, String> {
    if has_failed(object) {
        return Ok(vec![Some(failed(object))]);
    }
    if let Some(inner) = INNER_FIELDS.iter().find_map(|name| non_null(fields.get(*name))) {
        return answers_in(inner);
    }

    let reason = REASON_FIELDS.iter().find_map(|path| non_null(object.pointer(path)));
    let reason = reason.or(object.pointer("/message/stop_reason"));
    let has_text = TEXT_FIELDS.iter().any(|name| fields.contains_key(*name));
    if !has_text && reason.is_none() {
        return Err(format!("an object with the fields {} is no answer", listed(fields.keys())));
    }

    let answer = read_truncation_mark(message(object));
    Ok(vec![ended(Some(answer), reason.unwrap_or_default())])
}

/// Whether a response reports an error, or that the provider has blocked the request.
fn has_failed(response: &Value) -> bool {
    let has_text_at = |path| response.pointer(path).and_then(Value::as_str).is_some_and(|text| !text.is_empty());
    let has_error = !response["error"].is_null();
    let has_error_status = response["status_code"].as_u64().is_some_and(|status| status != 200);
    let is_blocked = has_text_at("/promptFeedback/blockReason") || has_text_at("/message/refusal");
    let has_error_type = matches!(response["type"].as_str(), Some("errored" | "expired" | "canceled"));
    has_error || has_error_status || is_blocked || has_error_type
}

/// Treats null like a missing value.
pub(super) fn non_null(value: Option<&Value>) -> Option<&Value> {
    value.filter(|value| !value.is_null())
}

/// Whether a list is one answer: the parts of a message, or the messages of a conversation. A list with only messages of
/// the assistant holds several answers.
fn is_one_answer(items: &[Value]) -> bool {
    let is_part = |item: &Value| item["role"].is_null() && item["type"].is_string();
    items.iter().any(|item| is_part(item) || has_other_role(item) || item["channel"].is_string())
}

/// Reads the text and the thoughts of a message, of a list of messages or parts, or of an object that holds a message.
pub(super) fn message(value: &Value) -> Answer {
    let mut answer = match value {
        Value::Array(items) => joined_messages(items),
        Value::Object(_) if has_other_role(value) => return Answer::default(),
        Value::Object(_) if is_tool_or_image(value) => Answer::default(),
        Value::Object(fields) => {
            let inner = TEXT_FIELDS.iter().chain(&["summary"]).find_map(|name| non_null(fields.get(*name)));
            inner.map(message).unwrap_or_default()
        }
        _ => Answer { text: answer_text(value), ..Answer::default() },
    };

    let mut thought_texts = THOUGHT_FIELDS.iter().map(|name| text_if_string_or_list(&value[name]));
    if let Some(thoughts) = thought_texts.find(|text| !text.is_empty()) {
        answer.reasoning = thoughts;
    }
    if is_thought(value) {
        answer.reasoning += &std::mem::take(&mut answer.text);
    }
    answer
}

/// Joins the messages of a conversation, or the parts of one message, into one answer.
fn joined_messages(items: &[Value]) -> Answer {
    let are_messages = items.iter().any(|item| item["role"].is_string());

    let mut joined = Answer::default();
    for item in items {
        if !joined.text.is_empty() {
            if ends_turn(item) {
                joined.text += BETWEEN_TURNS;
            } else if are_messages {
                joined.text += "\n";
            }
        }

        let next = message(item);
        joined.text += &next.text;
        joined.reasoning += &next.reasoning;
    }
    joined
}

fn is_tool_or_image(part: &Value) -> bool {
    part["type"].as_str().is_some_and(|kind| kind.contains("tool") || kind.contains("image"))
}

/// Whether the whole text of a message or a part is the model's thinking.
fn is_thought(value: &Value) -> bool {
    matches!(value["type"].as_str(), Some("thinking" | "reasoning" | "reasoning_text" | "summary_text"))
        || matches!(value["channel"].as_str(), Some("analysis" | "commentary"))
        || value["thought"] == true
}

fn text_if_string_or_list(value: &Value) -> String {
    if value.is_string() || value.is_array() { answer_text(value) } else { String::new() }
}

/// If the text ends with [`TRUNCATED_MARK`], removes the mark and records that the answer is cut off.
fn read_truncation_mark(answer: Answer) -> Answer {
    match answer.text.trim_end().strip_suffix(TRUNCATED_MARK) {
        Some(text) => Answer { text: text.to_owned(), is_cut_off: true, ..answer },
        None => answer,
    }
}

/// Returns the answer that stands for a failed request. Its text is the provider's error.
pub(super) fn failed(error: &Value) -> Answer {
    let nested_error = ["/body/error", "/error"].iter().find_map(|path| non_null(error.pointer(path)));
    let error = nested_error.unwrap_or(error);
    Answer {
        text: error.as_str().map_or_else(|| error.to_string(), Into::into),
        is_cut_off: true,
        is_filtered: true,
        ..Answer::default()
    }
}

/// Marks an answer as cut off or as failed, if the `reason` for which the model stopped says so. At the token limit,
/// even a null answer counts as cut off, because the model may have run out of tokens while it thought.
pub(super) fn ended(answer: Option<Answer>, reason: &Value) -> Option<Answer> {
    // SGLang gives the reason as an object, with its name in the field `type`.
    let reason = reason.as_str().or(reason["type"].as_str()).unwrap_or_default().to_ascii_lowercase();

    if LIMITS.contains(&reason.as_str()) {
        Some(Answer { is_cut_off: true, ..answer.unwrap_or_default() })
    } else if FAILURES.contains(&reason.as_str()) || llm::FILTER_REASONS.contains(&reason.as_str()) {
        Some(failed(&reason.into()))
    } else {
        answer
    }
}

/// Lists names in backticks, for a message to the user.
pub(super) fn listed(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    names.into_iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}
