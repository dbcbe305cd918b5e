//! Reads a model's answers, and extracts the programs from them.

use std::{collections::HashMap, path::Path};

use llm::Answer;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};

use super::{
    answer_file::{AnswerTableReader, TRUNCATED_MARK},
    item::{self, Item},
    outcome::Outcome,
};

/// One answer of a model to one item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// The id of the item.
    #[serde(deserialize_with = "item::deserialize_id")]
    pub gen_answer_id: String,
    /// The whole text of the answer, with [`TRUNCATED_MARK`] at its end if the model was cut off.
    pub completions: String,
    /// The outcome of the answer if the tests do not decide it, because the answer is null or unfinished.
    #[serde(skip)]
    pub outcome: Option<Outcome>,
}

impl Completion {
    /// Records an answer to the item `id`. `text` is the part of the answer that is kept.
    pub(crate) fn new(id: &str, answer: &Answer, text: String) -> Self {
        let completions = text + if answer.is_cut_off { TRUNCATED_MARK } else { "" };
        Self { gen_answer_id: id.to_owned(), completions, outcome: answer.is_unfinished().then_some(Outcome::CutOff) }
    }
}

/// Reads the answers to `items` in the order of the file. Also returns the hash of the file.
pub fn read_completions(path: &Path, items: &[Item]) -> Result<(Vec<Completion>, String), Failure> {
    let solutions: HashMap<&str, &str> = items.iter().map(|item| (item.id.as_str(), item.code.trim())).collect();
    let is_own = |id: &str, text: &str| solutions.get(id).is_some_and(|code| extract_program(text) == *code);
    let reader = AnswerTableReader { ids: ["gen_answer_id", "id"], column: "completions", is_own: &is_own };

    let mut all = Vec::new();
    let hash = reader.read(path, |row| {
        for answer in row.answers {
            match answer {
                // A request that has failed gives no completion, just as when this program asks a server itself.
                Some(answer) if answer.is_filtered => {}
                Some(answer) => all.push(Completion::new(&row.id, &answer, answer.text.clone())),
                None => {
                    let empty = Completion::new(&row.id, &Answer::default(), String::new());
                    all.push(Completion { outcome: Some(Outcome::Unanswered), ..empty });
                }
            }
        }
        Ok(())
    })?;
    Ok((all, hash))
}

/// Groups completions by item id. The values are indices into `completions`, in ascending order.
pub fn indices_by_item(completions: &[Completion]) -> HashMap<&str, Vec<usize>> {
    let mut items: HashMap<&str, Vec<usize>> = HashMap::new();
    for (at, completion) in completions.iter().enumerate() {
        items.entry(&completion.gen_answer_id).or_default().push(at);
    }
    items
}

/// Extracts the program from an answer, as the published evaluation does: the first block fenced as Python, else the
/// first fenced block, else the whole answer. A fence that is never closed ends with the text.
pub fn extract_program(answer: &str) -> String {
    let answer = answer.replace("```Python", "```python");
    let block = match (answer.split_once("```python"), answer.split_once("```")) {
        // The published evaluation also drops the character after the fence, whatever it is.
        (Some((_, rest)), _) => rest.char_indices().nth(1).map_or("", |(second, _)| &rest[second..]),
        (None, Some((_, rest))) => rest,
        (None, None) => return python_strip(&answer).to_owned(),
    };
    python_strip(block.split_once("```").map_or(block, |(block, _)| block)).to_owned()
}

/// Does what Python's `str.strip()` does. Unlike Rust's `trim`, it also removes the four ASCII separators.
pub(super) fn python_strip(text: &str) -> &str {
    text.trim_matches(|c: char| c.is_whitespace() || ('\u{1c}'..='\u{1f}').contains(&c))
}

#[cfg(test)]
mod tests {
    use super::extract_program;

    #[test]
    fn programs_are_extracted_as_published() {
        let cases = [
            ("a = 1\n", "a = 1"),
            ("x\n```python\na\n```\n```python\nb\n```", "a"),
            ("```\na\n```\nthen ```python\nb\n```", "b"),
            ("```Python\na", "a"),
            ("```py\na\n```", "py\na"),
            ("```python3\na\n```", "a"),
            ("```python", ""),
            ("```python```", "``"),
            ("```pythonéa```", "a"),
            ("", ""),
            ("\u{1f} a \u{85}", "a"),
        ];
        for (answer, expected) in cases {
            assert_eq!(extract_program(answer), expected, "{answer:?}");
        }
    }
}
