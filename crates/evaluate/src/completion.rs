//! A model's answers, and the programs in them.

use std::{collections::HashMap, path::Path};

use python::literals::strings::quote;
use runtime::error::Failure;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    item,
    table::{self, RowKind},
};

const ROWS: RowKind = RowKind {
    flag: "--completions",
    name: "completion (`gen_answer_id`, `completions`)",
    columns: &["gen_answer_id", "id", "completions"],
    list_columns: &["completions"],
    nullable: &["completions"],
};

/// Stands at the end of an answer that the model did not finish.
pub const TRUNCATED_MARK: &str = "<|NONSTOP|>";

/// Largest answer that is scored by value. A longer one is wrong.
pub(super) const MAX_ANSWER_BYTES: usize = 1 << 20;

/// One answer of a model to one item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// The id of the item.
    #[serde(deserialize_with = "item::deserialize_id")]
    pub gen_answer_id: String,
    /// The whole text of the answer, with [`TRUNCATED_MARK`] at its end if the model was cut off.
    pub completions: String,
}

/// A row of a completions file: one or several answers to one item.
#[derive(Deserialize)]
struct Row {
    #[serde(default, deserialize_with = "item::deserialize_optional_id")]
    gen_answer_id: Option<String>,
    #[serde(default, deserialize_with = "item::deserialize_optional_id")]
    id: Option<String>,
    completions: Value,
}

/// The text that a model wrote, given a text, a message, or a list of messages or parts. Anything else is empty.
pub fn answer_text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(answer_text).collect(),
        _ if !matches!(value["role"].as_str(), None | Some("assistant" | "model")) => String::new(),
        _ if !matches!(value["type"].as_str(), None | Some("text" | "output_text" | "message")) => String::new(),
        Value::Object(fields) if fields.contains_key("content") => answer_text(&value["content"]) + "\n",
        _ => value["text"].as_str().unwrap_or_default().to_owned(),
    }
}

/// The answers in a cell of a table. A list of messages or parts is a single one.
pub fn each_answer(cell: Value) -> Vec<Value> {
    match cell {
        Value::Array(all) if all.is_empty() || !all.iter().all(Value::is_object) => all,
        one => vec![one],
    }
}

/// For `deserialize_with`: reads an answer of any form.
pub(super) fn deserialize_answer<'de, D: serde::Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    Value::deserialize(from).map(|value| answer_text(&value))
}

/// Reads completions in the order of the file. Also returns the hash of the file.
pub fn read_completions(path: &Path) -> Result<(Vec<Completion>, String), Failure> {
    let (rows, hash): (Vec<Row>, _) = table::read(path, &ROWS)?;
    let mut all = Vec::with_capacity(rows.len());
    for (row, Row { gen_answer_id, id, completions }) in (1..).zip(rows) {
        let Some(gen_answer_id) = gen_answer_id.or(id) else {
            let message = format!("row {row}: not a {}: missing field `gen_answer_id`", ROWS.name);
            return Err(Failure::Usage(format!("--completions {}: {message}", path.display())));
        };
        let texts = each_answer(completions).into_iter().map(|answer| answer_text(&answer));
        let completion = |completions| Completion { gen_answer_id: gen_answer_id.clone(), completions };
        all.extend(texts.map(completion));
    }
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

/// Puts the code that the prompt gives before a program, which may define the same names again.
pub(super) fn with_given(given: &str, program: &str) -> String {
    if given.is_empty() {
        program.to_owned()
    } else if program.contains("__future__") {
        // Such an import must be the first statement of the code that is compiled.
        format!("{given}\nexec({})\n", quote(program))
    } else {
        // Without `pass`, an indented program would continue the last definition.
        format!("{given}\npass\n{program}")
    }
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
