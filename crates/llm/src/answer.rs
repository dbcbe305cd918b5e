//! One answer of a model.

use python::{answer::Parts, without_reasoning};
use serde::{Deserialize, Serialize};

/// What a model has said.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The text, which may contain thoughts between tags.
    pub text: String,
    /// The thoughts that the server returned apart from the text.
    pub reasoning: String,
    /// Whether the model did not end it itself.
    pub is_cut_off: bool,
    /// Whether the provider cut it off for another reason than the token limit, such as a content filter.
    #[serde(default)]
    pub is_filtered: bool,
    /// Whether the server has refused the request, as it does if the context is full. Such an answer counts as filtered too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_refused: bool,
    /// The tools that it calls, in the form of OpenAI's chat API.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tool_calls: Vec<serde_json::Value>,
}

impl Answer {
    /// Whether the answer is incomplete: the server has cut it off, or its block of reasoning is never closed.
    pub fn is_unfinished(&self) -> bool {
        self.is_cut_off || Parts::of(&self.text).is_unfinished
    }

    /// Thoughts between `<think>` and `</think>` and then the text, whatever marks the model has used.
    pub fn with_reasoning(&self) -> String {
        let (inside, apart) = (Parts::of(&self.text), Parts::of(&self.reasoning));
        let (apart, text) = (apart.thoughts + &apart.text, inside.text.trim());
        let mut thoughts = vec![apart.trim(), inside.thoughts.trim()];
        thoughts.retain(|it| !it.is_empty());
        thoughts.dedup();
        match thoughts.join("\n") {
            thoughts if thoughts.is_empty() => text.to_owned(),
            thoughts if text.is_empty() => format!("<think>\n{thoughts}"),
            thoughts => format!("<think>\n{thoughts}\n</think>\n\n{text}"),
        }
    }

    /// The answer as an earlier turn of a conversation.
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
