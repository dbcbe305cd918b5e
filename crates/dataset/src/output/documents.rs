//! The rows of `select --format text`. A *document* is a text for pre-training: a function's examples, and then its code.

use std::fmt::Write as _;

use records::{Example, Sample};
use serde::{Deserialize, Serialize};

use super::{
    Layout,
    columns::{Column, ColumnType, column},
    credits::{license_of, repository_of},
    rows::Row,
};
use crate::input::split_name;

/// The name of the format in an identity.
pub const FORMAT: &str = "text";

const COLUMNS: [Column; 6] = [
    column("id", ColumnType::Text, "id of the induction from which the document is made"),
    column("text", ColumnType::Text, "the examples that the induction shows, as doctests, and then its answer's code"),
    column("split", ColumnType::Text, "`train` or `validation`"),
    column("tokens", ColumnType::OptionalCount, "number of tokens in `text`; null without `--tokenizer`"),
    column("repository", ColumnType::Text, "URL or name of the code's repository; empty if unknown"),
    column("license", ColumnType::Text, "licence of the code, or `unknown`"),
];

/// One row. `COLUMNS` describes its fields.
#[derive(Serialize, Deserialize)]
pub struct Document {
    id: String,
    text: String,
    split: String,
    tokens: Option<u32>,
    repository: String,
    license: String,
}

impl Row for Document {
    const FOLDERS: &'static [&'static str] = Sample::FOLDERS;

    fn columns(_: Layout) -> Vec<Column> {
        COLUMNS.into()
    }
}

impl Document {
    /// Whether a sample is an induction that has the columns which a document needs.
    pub fn can_be_made_of(sample: &Sample) -> bool {
        let has_examples = !sample.shown.is_empty() && !sample.examples.is_empty();
        let has_code = !sample.function_name.is_empty() && !sample.code.is_empty();
        sample.task == "induction" && has_examples && has_code
    }

    /// Returns the document of an induction.
    pub fn of(sample: &Sample) -> Self {
        Self {
            id: sample.id.clone(),
            text: Self::text_of(sample),
            split: split_name(sample.is_for_validation).into(),
            tokens: sample.tokens,
            repository: repository_of(&sample.meta).unwrap_or_default(),
            license: license_of(&sample.meta),
        }
    }

    /// Returns the column `text` for an induction.
    pub fn text_of(sample: &Sample) -> String {
        let mut text = String::new();
        for Example { input, output, error, .. } in sample.shown.iter().filter_map(|&at| sample.examples.get(at)) {
            _ = writeln!(text, ">>> {}({input})", sample.function_name);
            match (output.as_deref(), error) {
                // Python's prompt prints nothing for `None`.
                (Some("None"), _) | (None, None) => {}
                (Some(output), _) => _ = writeln!(text, "{output}"),
                (None, Some(error)) => _ = writeln!(text, "Traceback (most recent call last):\n  ...\n{error}"),
            }
        }

        // The answer may be a cleaner version of `code`.
        let answer = markup::fences::closed_python_blocks(&sample.completion).pop();
        format!("{text}\n{}\n", answer.as_ref().unwrap_or(&sample.code).trim())
    }
}
