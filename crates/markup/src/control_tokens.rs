//! Finds the control tokens of chat templates in a text that a model is to be trained on.

/// The control tokens of common tokenizers that do not have the form `<|name|>`. Those of Llama 2 and Mistral come first,
/// then those of Gemma, Qwen and StarCoder.
#[rustfmt::skip]
const OTHER_TOKENS: [&str; 24] = [
    "<s>", "</s>", "[INST]", "[/INST]", "[SYSTEM_PROMPT]", "[TOOL_CALLS]",
    "<bos>", "<eos>", "<pad>", "<start_of_turn>", "<end_of_turn>", "<|turn>", "<turn|>", "<|channel>", "<channel|>",
    "<think>", "</think>", "<tool_call>", "</tool_call>",
    "<fim_prefix>", "<fim_middle>", "<fim_suffix>", "<fim_pad>", "<file_sep>",
];

/// The brackets around the name of any other token. DeepSeek's bars are wide.
const BRACKETS: [(&str, &str); 2] = [("<|", "|>"), ("<｜", "｜>")];

/// Returns the first control token in a text, such as `<|im_end|>`.
pub fn control_token_in(text: &str) -> Option<&str> {
    text.match_indices(['<', '[']).find_map(|(start, _)| token_at_start_of(&text[start..]))
}

fn token_at_start_of(text: &str) -> Option<&str> {
    let in_brackets = |(opening, closing): (&str, &str)| {
        let name_and_rest = text.strip_prefix(opening).filter(|name| name.starts_with(char::is_alphabetic))?;
        let rest = name_and_rest.trim_start_matches(|letter: char| letter.is_alphanumeric() || "_▁".contains(letter));
        Some(&text[..text.len() - rest.strip_prefix(closing)?.len()])
    };
    BRACKETS.into_iter().find_map(in_brackets).or_else(|| OTHER_TOKENS.into_iter().find(|it| text.starts_with(it)))
}

#[cfg(test)]
mod tests {
    use super::control_token_in;

    #[test]
    fn tokens_are_told_from_operators_and_tags() {
        for token in ["<|im_end|>", "<|eot_id|>", "<｜end▁of▁sentence｜>", "</s>", "[/INST]", "<end_of_turn>"] {
            assert_eq!(control_token_in(&format!("a < b[0] + '{token}\\n'")), Some(token));
        }
        for text in [r"re.split('<|>', text)", "'<|<=|>'", "'<span>' + x[INSTANCE]", "'<|' + name + '|>'", "<|"] {
            assert_eq!(control_token_in(text), None, "{text}");
        }
    }
}
