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

#[cfg(test)]
mod tests {
    use crate::answer::{AskedCall, Parts, final_value, program_in};

    const ROLLOUTS: [&str; 7] = [
        "FIRST<tool_call>{}</tool_call>\nuser\n<tool_response>\nOUTPUT\n</tool_response>\nassistant\nLAST",
        "FIRST<|im_end|>\n<|im_start|>user\n<tool_response>\nOUTPUT\n</tool_response><|im_end|>\n<|im_start|>assistant\nLAST<|im_end|>",
        "FIRST\n<tool_call>\n<parameter=draft>\nOUTPUT\n</parameter>\n</tool_call><|observation|>ok<|assistant|>LAST",
        "FIRST<|eot_id|><|start_header_id|>ipython<|end_header_id|>\n\nOUTPUT<|eot_id|><|start_header_id|>assistant<|end_header_id|>\n\nLAST",
        "FIRST\nipython\n\nOUTPUTassistant\n\nLAST",
        "FIRST[TOOL_RESULTS]OUTPUT[/TOOL_RESULTS]LAST</s>",
        "FIRST<｜tool▁output▁begin｜>OUTPUT<｜tool▁output▁end｜>LAST",
    ];

    #[test]
    fn the_last_turn_with_an_answer_counts_and_a_tool_never_does() {
        let code = |number: u8| format!("```python\ndef f(x):\n    return {number}\n```\n");
        let tagged = format!("<answer>{}</answer>", code(1));
        for rollout in ROLLOUTS {
            let text = |first: &str, output: &str, last: &str| {
                rollout.replace("FIRST", first).replace("OUTPUT", output).replace("LAST", last)
            };
            let returned = |text: String| program_in(&text, "f").and_then(|program| program.trim_end().chars().last());
            assert_eq!(returned(text(&tagged, &code(2), &code(3))), Some('3'), "{rollout}");
            assert_eq!(returned(text(&tagged, &code(2), "That is my answer.")), Some('1'), "{rollout}");
            assert_eq!(returned(text("Let me see.", &code(2), "I cannot tell.")), None, "{rollout}");
            let value = |text: String| {
                final_value(&AskedCall { name: "f", input: "x=1", output: "3", names: &Default::default() }, &text)
                    .map(|found| found.entry())
            };
            assert_eq!(value(text("<answer>1</answer>", "Answer: 2", "3")), value("3".into()), "{rollout}");
            assert_eq!(value(text("Let me see.", "Answer: 2\n", "I cannot tell.")), None, "{rollout}");
        }
    }

    #[test]
    fn open_thoughts_end_with_their_turn_and_code_may_have_the_marks() {
        let Parts { text, is_unfinished, .. } = Parts::of("<think>Try 7.\n<tool_response>21</tool_response>Done.");
        assert_eq!((&*text, is_unfinished), ("Done.", false));
        let code = "def f(x):\n    return '<tool_response>' + x\n";
        assert_eq!(program_in(code, "f").as_deref().map(str::trim), Some(code.trim()));
    }
}
