//! With `--derive`, recognises the rows that are samples of a finished dataset.
//!
//! Such a sample is the *ancestor* of the functions that a model derives from it. They inherit its family and its split.

use std::sync::Once;

use records::derive::Ancestor;
use runtime::output_folder::SampleFiles;
use serde_json::Value;
use tables::Columns;

use super::location::SourceLocation;

/// The columns that are read from a sample, in addition to those of any other row.
pub(crate) const SAMPLE_COLUMNS: [&str; 9] =
    ["switched_code", "original_code", "mended", "function_name", "task", "level", "family", "meta", "split"];

/// Returns what a row says about its function. Returns `None` if the row is not a sample.
pub(crate) fn ancestor_in(row: &Columns, location: &SourceLocation) -> Option<Ancestor> {
    let text = |column: &str| row.get(column).and_then(Value::as_str).filter(|text| !text.is_empty());
    let level = row.get("level").and_then(Value::as_f64).or_else(|| text("level")?.parse().ok());

    let has_task_and_name = text("task").is_some() && text("function_name").is_some();
    let is_sample = text("family").is_some() || has_task_and_name;
    if !is_sample {
        if level.is_some() || text("split").is_some_and(SampleFiles::is_held_out) {
            warn_of_ignored_columns(location);
        }
        return None;
    }

    let name = text("function_name").unwrap_or_default();
    let family = match text("family") {
        Some(family) => Some(family.to_owned()),
        // A function that a model has mended stays in the family of its original code.
        None => text("original_code").and_then(|code| extraction::family_of(code, name)),
    };

    // The split may be named by the file, by its folder, or by the column `split`.
    let mut split_names = location.file.rsplit('/').take(2).chain(text("split"));
    let validation = split_names.any(SampleFiles::is_held_out);

    Some(Ancestor { name: name.to_owned(), level: level.unwrap_or_default() as u32, family, validation })
}

fn warn_of_ignored_columns(location: &SourceLocation) {
    static WARNING: Once = Once::new();
    let needs = "a row counts as a sample only with `family`, or with `function_name` and `task`";
    WARNING.call_once(|| tracing::warn!(file = location.file, "`level` and `split` are ignored: {needs}"));
}
