//! One answer of a model.

use markup::{SplitAnswer, without_reasoning};
use serde::{Deserialize, Serialize};

/// What a model has said.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The text, which may contain thoughts between tags.
    pub text: String,
    /// The thoughts that the server returned apart from the text.
    pub reasoning: String,
    /// Whether the answer has ended before the model was done.
    pub is_cut_off: bool,
    /// Whether the provider cut the answer off for another reason than the token limit, such as a content filter.
    #[serde(default)]
    pub is_filtered: bool,
    /// Whether the server has refused the request, as it does if the context is full. Such an answer counts as filtered
    /// too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_refused: bool,
    /// The tools that the model calls, in the form of OpenAI's chat API.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tool_calls: Vec<serde_json::Value>,
}

impl Answer {
    /// Whether the answer is incomplete: the server has cut it off, or its block of reasoning is never closed.
    pub fn is_unfinished(&self) -> bool {
        self.is_cut_off || SplitAnswer::of(&self.text).is_unfinished
    }

    /// Returns the thoughts between `<think>` and `</think>`, and then the text, whatever marks the model has used. If
    /// there are only thoughts, the tag stays open.
    pub fn with_reasoning(&self) -> String {
        let split_text = SplitAnswer::of(&self.text);
        let text = split_text.text.trim();

        // All of `reasoning` counts as thoughts. `SplitAnswer` only removes the marks that it may have.
        let split_reasoning = SplitAnswer::of(&self.reasoning);
        let separate_thoughts = split_reasoning.thoughts + &split_reasoning.text;

        let mut blocks = vec![separate_thoughts.trim(), split_text.thoughts.trim()];
        blocks.retain(|block| !block.is_empty());
        // Thoughts that are both in `reasoning` and in the text appear only once.
        blocks.dedup();
        let thoughts = blocks.join("\n");

        if thoughts.is_empty() {
            text.to_owned()
        } else if text.is_empty() {
            format!("<think>\n{thoughts}")
        } else {
            format!("<think>\n{thoughts}\n</think>\n\n{text}")
        }
    }

    /// Returns the text without thoughts, as it appears in the later requests of a conversation.
    pub fn without_reasoning(&self) -> String {
        without_reasoning(&self.text).trim().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::Answer;

    #[test]
    fn thoughts_get_one_pair_of_tags() {
        let cases = [
            ("a", "b"),
            ("<think>a</think>", "b"),
            ("", "a</think>b"),
            ("a", "<think>c</think>b"),
            ("a", "c</think>b"),
            ("", "<|channel|>analysis<|message|>a<|end|><|start|>assistant<|channel|>final<|message|>b<|return|>"),
        ];
        for (reasoning, text) in cases {
            let whole = Answer { text: text.into(), reasoning: reasoning.into(), ..Answer::default() }.with_reasoning();
            assert!(whole.starts_with("<think>\na") && whole.ends_with('b'), "{whole}");
            assert_eq!(whole.matches("think>").count(), 2, "{whole}");
        }
    }
}
