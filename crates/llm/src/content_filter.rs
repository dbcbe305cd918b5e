//! Recognises that a provider's content filter has withheld an answer. That says nothing about the model or the
//! prompt's subject, and the same server would withhold it again.

use serde_json::Value;

/// The finish reason that stands for every form of a withheld answer.
pub(crate) const FINISH_REASON: &str = "content_filter";

/// What the user is told. It is stored in rejections, so it is the same for all servers.
pub(crate) const WITHHELD: &str = "the LLM server's content filter has withheld the answer";

/// The finish reasons of filters, in lower case. Some providers add details to them.
pub const FILTER_REASONS: [&str; 11] = [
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
];

/// The codes and types of errors with which Azure, OpenAI and Alibaba refuse a prompt for its content.
const ERROR_CODES: [&str; 5] =
    ["content_filter", "content_policy_violation", "invalid_prompt", "data_inspection_failed", "moderation_blocked"];

/// Whether an entry of `choices` says that a filter has stopped it.
pub(crate) fn has_stopped(choice: &Value) -> bool {
    let is_of_filter = |field: &str| {
        let reason = choice[field].as_str().unwrap_or_default().to_ascii_lowercase();
        FILTER_REASONS.iter().any(|known| reason.starts_with(known))
    };
    let has_refusal = choice["message"]["refusal"].as_str().is_some_and(|text| !text.is_empty());

    // OpenRouter passes the provider's own reason on in a further field.
    is_of_filter("finish_reason")
        || is_of_filter("native_finish_reason")
        || has_refusal
        || is_in_error(&choice["error"])
}

/// Whether a response without any choice says that a filter has stopped its prompt.
pub(crate) fn has_stopped_prompt(body: &Value) -> bool {
    let results = body["prompt_filter_results"].as_array().into_iter().flatten();
    let mut categories = results.filter_map(|result| result["content_filter_results"].as_object()).flatten();

    let has_block_reason = ["/promptFeedback/blockReason", "/prompt_feedback/block_reason"]
        .into_iter()
        .any(|pointer| body.pointer(pointer).is_some_and(Value::is_string));
    has_block_reason || categories.any(|(_, category)| category["filtered"] == true) || is_in_error(&body["error"])
}

/// Whether the object that describes an error names a filter as its cause.
pub(crate) fn is_in_error(error: &Value) -> bool {
    let has_code = ERROR_CODES.into_iter().any(|code| error["code"] == code || error["type"] == code);
    // OpenRouter quotes the flagged text, and DeepSeek has only a message.
    has_code || error["metadata"]["flagged_input"].is_string() || error["message"] == "Content Exists Risk"
}
