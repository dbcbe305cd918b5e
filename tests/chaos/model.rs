//! The kinds of model that an LLM server can have. Each answers a request in the same way on every server.

use serde_json::Value;
use testing::script::{self, Subject};

/// The thoughts about every second function need more tokens than the usual limit allows.
const TOKENS_OF_LONG_THOUGHTS: u64 = 3_000;

/// A model that loops does so after every prompt that is shorter than this.
const SHORT_PROMPT_BYTES: usize = 40;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Model {
    /// It follows the script.
    #[default]
    Scripted,
    /// Two of three answers with inputs are unusable.
    Weak,
    /// It repeats a sentence until the token limit, for a third of the functions and after short prompts.
    Looping,
    /// It thinks before each answer, and its chat template has opened the thoughts.
    Thinking,
}

impl Model {
    /// Returns the text and the finish reason of the answer.
    pub fn answer(self, request: &Value, prompt: &str) -> (String, &'static str) {
        let limit = request["max_tokens"].as_u64().unwrap_or(u64::MAX);
        let until_limit = |sentence: &str| (sentence.repeat(limit.min(20_000) as usize / 7 + 1), "length");
        let number = Subject::named_in(prompt).map(|subject| subject.number);
        let writes_inputs = ["inputs", "probe"].contains(&script::step_of(prompt));
        let lot = blake3::hash(format!("{prompt} {}", request["seed"]).as_bytes()).as_bytes()[0];

        match self {
            Self::Weak if writes_inputs && !lot.is_multiple_of(3) => ("Sure! It takes a list.".into(), "stop"),
            Self::Looping
                if prompt.len() < SHORT_PROMPT_BYTES || writes_inputs && number.is_some_and(|it| it % 3 == 0) =>
            {
                until_limit("I hope that this helps you. ")
            }
            Self::Thinking if number.is_some_and(|it| it % 2 == 0) && limit < TOKENS_OF_LONG_THOUGHTS => {
                until_limit("Let me think about it again. ")
            }
            Self::Thinking => (format!("Let me think.\n</think>\n\n{}", script::answer(prompt)), "stop"),
            _ => (script::answer(prompt), "stop"),
        }
    }
}
