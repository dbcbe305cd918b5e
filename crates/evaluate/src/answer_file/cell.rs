//! Reads the answers in one cell: texts, messages, choices and whole responses of an API.

use llm::Answer;
use python::answer::BETWEEN_TURNS;
use serde_json::Value;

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
const LIMITS: [&str; 7] = [
    "length",
    "max_tokens",
    "model_length",
    "max_output_tokens",
    "max_new_tokens",
    "limit",
    "model_context_window_exceeded",
];
/// These say nothing about the model.
const FAILURES: [&str; 14] = [
    "content_filter",
    "content_filtered",
    "guardrail_intervened",
    "prohibited_content",
    "blocklist",
    "spii",
    "sensitive",
    "model_armor",
    "safety",
    "recitation",
    "refusal",
    "error",
    "abort",
    "insufficient_system_resource",
];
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
    // A model may have said nothing, or only have called tools.
    let is_message = |it: &Value| it["role"].is_string() || it["type"].as_str().is_some_and(|kind| kind != "error");
    if value.as_array().map_or_else(|| is_message(value), |items| items.iter().all(is_message)) {
        return Ok(message(value).text);
    }
    match &answers?[..] {
        [Some(answer)] if answer.is_filtered => Err(format!("it is a request that has failed: {}", answer.text)),
        [Some(answer)] => Ok(answer.text.clone()),
        [None] => Ok(String::new()),
        several => Err(format!("it holds {} values; give one answer, as a text or as messages", several.len())),
    }
}

/// The text that a model wrote, given a text, a message, or a list of messages or parts. Anything else is empty.
fn answer_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().fold(String::new(), |all, item| {
            let next = if ends_turn(item) && !all.is_empty() { BETWEEN_TURNS.to_owned() } else { answer_text(item) };
            all + &next
        }),
        _ if !matches!(value["role"].as_str(), None | Some("assistant" | "model")) => String::new(),
        _ if !matches!(value["type"].as_str(), None | Some("text" | "output_text" | "message")) => String::new(),
        Value::Object(fields) if fields.contains_key("content") => answer_text(&value["content"]) + "\n",
        _ => value["text"].as_str().unwrap_or_default().to_owned(),
    }
}

/// Whether an item of a conversation comes from a tool or from the user.
fn ends_turn(item: &Value) -> bool {
    let has_other_role = item["role"].as_str().is_some_and(|role| !["assistant", "model"].contains(&role));
    has_other_role || item["type"] == "function_call_output"
}

/// One entry for each attempt. `None` stands for null. A request that has failed gives an answer that `is_filtered`.
pub(super) fn answers_in(cell: &Value) -> Result<Vec<Option<Answer>>, String> {
    let said = |text: String| Ok(vec![Some(marked(Answer { text, ..Answer::default() }))]);
    match cell {
        Value::Null => Ok(vec![None]),
        Value::String(text) => said(text.clone()),
        Value::Number(number) => said(number.to_string()),
        Value::Bool(truth) => said(if *truth { "True" } else { "False" }.to_owned()),
        Value::Array(items) if is_one_answer(items) => Ok(vec![Some(marked(message(cell)))]),
        Value::Array(items) => {
            let mut items: Vec<&Value> = items.iter().collect();
            items.sort_by_key(|it| it["index"].as_u64());
            Ok(items.into_iter().map(answers_in).collect::<Result<Vec<_>, _>>()?.concat())
        }
        Value::Object(fields) => {
            let has_failed = !cell["error"].is_null() || cell["status_code"].as_u64().is_some_and(|it| it != 200);
            let filters = ["/promptFeedback/blockReason", "/message/refusal"].map(|it| cell.pointer(it)?.as_str());
            let has_failed = has_failed || filters.into_iter().flatten().any(|it| !it.is_empty());
            let has = |name: &&&str| fields.get(**name).is_some_and(|it| !it.is_null());
            let reason = REASON_FIELDS.iter().find_map(|it| cell.pointer(it).filter(|it| !it.is_null()));
            let reason = reason.or(cell.pointer("/message/stop_reason"));
            if has_failed || matches!(cell["type"].as_str(), Some("errored" | "expired" | "canceled")) {
                Ok(vec![Some(failed(cell))])
            } else if let Some(name) = INNER_FIELDS.iter().find(has) {
                answers_in(&cell[name])
            } else if TEXT_FIELDS.iter().any(|it| fields.contains_key(*it)) || reason.is_some() {
                Ok(vec![ended(Some(marked(message(cell))), reason.unwrap_or_default())])
            } else {
                Err(format!("an object with the fields {} is no answer", listed(fields.keys())))
            }
        }
    }
}

/// The parts of a message and the messages of a conversation are one answer. Messages of the assistant alone are choices.
fn is_one_answer(items: &[Value]) -> bool {
    let is_part = |it: &Value| it["role"].is_null() && it["type"].is_string();
    let is_in_conversation = |it: &Value| it["role"].as_str().is_some_and(|it| !["assistant", "model"].contains(&it));
    items.iter().any(|it| is_part(it) || is_in_conversation(it) || it["channel"].is_string())
}

/// The text and the thoughts of a message, of its parts, or of what holds it.
pub(super) fn message(value: &Value) -> Answer {
    let is_thought =
        matches!(value["type"].as_str(), Some("thinking" | "reasoning" | "reasoning_text" | "summary_text"))
            || matches!(value["channel"].as_str(), Some("analysis" | "commentary"))
            || value["thought"] == true;
    let mut answer = match value {
        Value::Array(items) => items.iter().fold(Answer::default(), |all, item| {
            let gap = if items.iter().any(|it| it["role"].is_string()) && !all.text.is_empty() { "\n" } else { "" };
            let (gap, next) =
                (if ends_turn(item) && !all.text.is_empty() { BETWEEN_TURNS } else { gap }, message(item));
            Answer { text: all.text + gap + &next.text, reasoning: all.reasoning + &next.reasoning, ..all }
        }),
        Value::Object(_) if !matches!(value["role"].as_str(), None | Some("assistant" | "model")) => {
            return Answer::default();
        }
        Value::Object(_) if value["type"].as_str().is_some_and(|it| it.contains("tool") || it.contains("image")) => {
            Answer::default()
        }
        Value::Object(fields) => {
            let inner =
                TEXT_FIELDS.iter().chain(&["summary"]).find_map(|name| fields.get(*name).filter(|it| !it.is_null()));
            inner.map(message).unwrap_or_default()
        }
        _ => Answer { text: answer_text(value), ..Answer::default() },
    };
    if let Some(thoughts) = THOUGHT_FIELDS.iter().map(|name| message_text(&value[name])).find(|it| !it.is_empty()) {
        answer.reasoning = thoughts;
    }
    if is_thought {
        answer.reasoning += &std::mem::take(&mut answer.text);
    }
    answer
}

fn message_text(value: &Value) -> String {
    if value.is_string() || value.is_array() { answer_text(value) } else { String::new() }
}

fn marked(answer: Answer) -> Answer {
    match answer.text.trim_end().strip_suffix(TRUNCATED_MARK) {
        Some(text) => Answer { text: text.to_owned(), is_cut_off: true, ..answer },
        None => answer,
    }
}

/// Its text is the provider's error.
pub(super) fn failed(error: &Value) -> Answer {
    let found = ["/body/error", "/error"].iter().find_map(|it| error.pointer(it).filter(|it| !it.is_null()));
    let error = found.unwrap_or(error);
    Answer {
        text: error.as_str().map_or_else(|| error.to_string(), Into::into),
        is_cut_off: true,
        is_filtered: true,
        ..Answer::default()
    }
}

/// The answer with the reason for which it ended. Null is an answer too if the model ran out of tokens while it thought.
pub(super) fn ended(answer: Option<Answer>, reason: &Value) -> Option<Answer> {
    // SGLang gives an object.
    let reason = reason.as_str().or(reason["type"].as_str()).unwrap_or_default().to_ascii_lowercase();
    match reason.as_str() {
        it if LIMITS.contains(&it) => Some(Answer { is_cut_off: true, ..answer.unwrap_or_default() }),
        it if FAILURES.contains(&it) => Some(failed(&it.into())),
        _ => answer,
    }
}

/// Names for a message.
pub(super) fn listed(names: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    names.into_iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}
