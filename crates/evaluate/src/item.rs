//! Reads a test set in the form of the published Case2Code test set. Each row is an *item*: a prompt, a reference
//! solution and examples.

use std::{collections::HashSet, path::Path};

use dataset::input::Dataset;
use records::Function;
use reward::{null_as_default, program::with_given};
use runtime::error::Failure;
use serde::{Deserialize, Deserializer};

use super::table::{self, RowKind};

const ITEMS: RowKind = RowKind {
    flag: "--data",
    name: "test item",
    columns: &[
        "id",
        "gen_answer_id",
        "prompt",
        "func_name",
        "example_str",
        "example_outputs",
        "code",
        "given",
        "choosed_example_idx",
    ],
    list_columns: &["example_outputs", "choosed_example_idx"],
    nullable: &[],
};

/// One row of a test set. Columns that are not listed here are ignored.
#[derive(Clone, Debug, Deserialize)]
pub struct Item {
    /// Unique within the file. If the column is missing, `gen_answer_id` takes its place.
    #[serde(default, deserialize_with = "deserialize_id")]
    pub id: String,
    #[serde(default, deserialize_with = "deserialize_optional_id")]
    gen_answer_id: Option<String>,
    /// The text of the task, as it stands in the test set.
    #[serde(default)]
    pub prompt: String,
    /// The function that an answer must define.
    pub func_name: String,
    /// Python code that builds the list `examples`. Each example holds the arguments of one call.
    pub example_str: String,
    /// The expected output of each example, in the same order.
    pub example_outputs: Vec<ExpectedOutput>,
    /// The reference solution.
    pub code: String,
    /// The code that the prompt gives. It runs before the answer, and inputs can use it.
    #[serde(default, deserialize_with = "null_as_default")]
    pub given: String,
    /// Indices of the examples that the prompt shows.
    #[serde(default)]
    pub choosed_example_idx: Vec<usize>,
}

/// The expected output of one example. One of the two fields is set.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct ExpectedOutput {
    /// The returned value as `json.dumps(repr(value))`.
    #[serde(rename = "return")]
    pub returned: Option<String>,
    /// Everything that the function printed, then `<|EXCEPTION|> ` and the exception as JSON.
    pub error: Option<String>,
}

impl Item {
    /// The item's function as `program` defines it, after the code that the prompt gives.
    pub(crate) fn function(&self, program: &str) -> Function {
        let code = with_given(&self.given, program);
        Function { id: self.id.clone(), name: self.func_name.clone(), code, ..Function::default() }
    }

    /// The expected output of each example, as the published script prints it.
    pub fn expected_lines(&self) -> impl ExactSizeIterator<Item = &str> {
        self.example_outputs.iter().map(ExpectedOutput::line)
    }
}

impl ExpectedOutput {
    /// The text that the published script compares.
    pub fn line(&self) -> &str {
        self.returned.as_deref().or(self.error.as_deref()).unwrap_or_default()
    }
}

/// Reads a test set, and checks that ids are unique. Also returns the hash of the file.
pub fn read_items(path: &Path) -> Result<(Vec<Item>, String), Failure> {
    let (mut items, hash) = match table::read::<Item>(path, &ITEMS) {
        Ok(items_and_hash) => items_and_hash,
        Err(_) if holds_samples(path) => {
            return Err(invalid_data(path, "these are samples; `case2code make-test` makes a test set from them"));
        }
        Err(failure) => return Err(failure),
    };
    if items.is_empty() {
        return Err(invalid_data(path, "holds no test item"));
    }

    for (row, item) in (1..).zip(&mut items) {
        if item.id.is_empty() {
            item.id = item.gen_answer_id.take().unwrap_or_default();
        }
        if item.id.is_empty() {
            return Err(invalid_data(path, &format!("row {row}: not a test item: missing field `id`")));
        }
    }

    let mut seen_ids = HashSet::new();
    for item in &items {
        if !seen_ids.insert(item.id.as_str()) {
            return Err(invalid_data(path, &format!("two items have the id {}", item.id)));
        }
    }
    Ok((items, hash))
}

/// Whether the path holds a dataset of samples, which a user may mistake for a test set.
fn holds_samples(path: &Path) -> bool {
    Dataset::open(path).is_ok_and(|dataset| dataset.columns.iter().any(|name| name == "examples"))
}

fn invalid_data(path: &Path, problem: &str) -> Failure {
    Failure::Usage(format!("--data {}: {problem}", path.display()))
}

/// Reads an id like [`deserialize_id`], for an optional column.
pub(super) fn deserialize_optional_id<'de, D: Deserializer<'de>>(from: D) -> Result<Option<String>, D::Error> {
    deserialize_id(from).map(Some)
}

/// Reads an id that is either a string or a number.
pub(super) fn deserialize_id<'de, D: Deserializer<'de>>(from: D) -> Result<String, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Id {
        Text(String),
        Number(serde_json::Number),
    }
    Ok(match Id::deserialize(from)? {
        Id::Text(text) => text,
        Id::Number(number) => number.to_string(),
    })
}
