//! Finds where one turn of the model ends and the next begins, in a text that has a whole conversation. The call or the
//! output of a tool stands between two turns.

/// Stands between the model's turns where a list of messages is joined to one text.
pub const BETWEEN_TURNS: &str = "\n<tool_response></tool_response>\n";

/// The opening and the closing text around the output of a tool, for each family of models.
const TOOL_OUTPUTS: [(&str, &str); 11] = [
    // Qwen and GLM. They keep these tags if they are decoded without special tokens.
    ("<tool_response>", "</tool_response>"),
    ("<|im_start|>user\n<tool_response>", "</tool_response>"),
    ("<|im_start|>tool", "<|im_end|>"),
    ("<|observation|>", "<|assistant|>"),
    // Llama
    ("<|start_header_id|>ipython", "<|eot_id|>"),
    ("<|start_header_id|>tool", "<|eot_id|>"),
    // gpt-oss, DeepSeek, Mistral, Gemma, Kimi
    ("<|start|>functions.", "<|end|>"),
    ("<｜tool▁output▁begin｜>", "<｜tool▁output▁end｜>"),
    ("[TOOL_RESULTS]", "[/TOOL_RESULTS]"),
    ("<|tool_response>", "<tool_response|>"),
    ("<|im_system|>tool", "<|im_end|>"),
];

/// The tags around what the model gives to a tool, such as a draft.
const TOOL_CALL: (&str, &str) = ("<tool_call>", "</tool_call>");
/// The words around the output of a tool, if Llama's text was decoded without special tokens.
const DECODED_OUTPUT: (&str, &str) = ("ipython\n\n", "assistant\n\n");

/// Tells quickly whether the call or the output of a tool may begin with these bytes.
#[inline]
pub(super) fn may_begin_tool_text(rest: &[u8]) -> bool {
    match rest {
        [b'<' | b'[', next, ..] => next.is_ascii_alphabetic() || *next == b'|' || !next.is_ascii(),
        _ => rest.starts_with(DECODED_OUTPUT.0.as_bytes()),
    }
}

/// If `rest` begins with the call or the output of a tool, returns the text after that call or output.
pub(super) fn after_tool(rest: &str, is_in_thoughts: bool) -> Option<&str> {
    if !may_begin_tool_text(rest.as_bytes()) {
        return None;
    }

    let after = match after_tool_output(rest) {
        Some(after) => after,
        // In its thoughts (its reasoning), the model might merely mention a tool call, or happen to use the words of
        // `DECODED_OUTPUT`. So neither ends the turn there.
        None if is_in_thoughts => return None,
        None => after_call_or_decoded_output(rest)?,
    };
    // The next turn may begin with the name of its role, which is not part of the answer.
    Some(after.trim_start().strip_prefix("assistant\n").unwrap_or(after))
}

/// Skips one of the [`TOOL_OUTPUTS`]. An output that is never closed takes the whole rest of the text.
fn after_tool_output(rest: &str) -> Option<&str> {
    let (inside, closing) = after_opening(rest, &TOOL_OUTPUTS)?;
    Some(inside.split_once(closing).map_or("", |(_, after)| after))
}

/// Skips a [`TOOL_CALL`] or a [`DECODED_OUTPUT`]. Their opening texts can also occur in prose, so they count only if
/// the closing text follows.
fn after_call_or_decoded_output(rest: &str) -> Option<&str> {
    let (inside, closing) = after_opening(rest, &[TOOL_CALL, DECODED_OUTPUT])?;
    inside.split_once(closing).map(|(_, after)| after)
}

/// If `rest` begins with the opening of one of the pairs, returns the text after the opening, and the pair's closing.
fn after_opening<'a>(rest: &'a str, pairs: &[(&str, &'static str)]) -> Option<(&'a str, &'static str)> {
    pairs.iter().find_map(|(opening, closing)| Some((rest.strip_prefix(opening)?, *closing)))
}
