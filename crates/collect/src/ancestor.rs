//! With `--derive`, recognises the rows of finished datasets.

use std::sync::Once;

use records::derive::Ancestor;
use runtime::output_folder::SampleFiles;
use serde_json::Value;
use tables::Columns;

use super::{location::SourceLocation, settings::ItemRules};

/// The columns of a sample that say more about its seed.
pub(super) const SAMPLE_COLUMNS: [&str; 8] =
    ["switched_code", "original_code", "function_name", "task", "level", "family", "meta", "split"];

/// What a row says about its function, if it is a sample.
pub(super) fn ancestor_in(row: &Columns, location: &SourceLocation, rules: ItemRules) -> Option<Ancestor> {
    let text = |name: &str| row.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
    let level = row.get("level").and_then(Value::as_f64).or_else(|| text("level")?.parse().ok());
    let mut names = location.file.rsplit('/').take(2).chain(text("split"));
    let is_sample = text("family").is_some() || text("task").and(text("function_name")).is_some();
    if !is_sample {
        static WARNING: Once = Once::new();
        if level.is_some() || text("split").is_some_and(SampleFiles::is_held_out) {
            let needs = "a row counts as a sample only with `family`, or with `function_name` and `task`";
            WARNING.call_once(|| tracing::warn!(file = location.file, "`level` and `split` are ignored: {needs}"));
        }
        return None;
    }
    let name = text("function_name").unwrap_or_default();
    // A mended function stays in the family of the collected one.
    let original = text("original_code").filter(|_| rules > ItemRules::V3);
    Some(Ancestor {
        name: name.to_owned(),
        level: level.unwrap_or_default() as u32,
        family: text("family").map(str::to_owned).or_else(|| python::family_of(original?, name)),
        validation: names.any(SampleFiles::is_held_out),
    })
}
