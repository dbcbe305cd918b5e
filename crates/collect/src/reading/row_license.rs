//! Decides which licence a row has, and whether `--licenses` accepts a licence.

use records::RawCode;
use serde_json::{Value, json};
use tables::Columns;

use super::{
    cells::Notebook,
    columns::{LICENSE, value_of},
};
use crate::{
    CollectSettings,
    origin::{names::is_satisfied, rows},
};

/// Returns the licence of a row: a name, or a list of names.
///
/// It is usually in the licence column. If the code says something else about itself, that wins, and also replaces the
/// licence in `raw.meta`.
pub(crate) fn settle(raw: &mut RawCode, row: &Columns, settings: &CollectSettings) -> Option<Value> {
    let in_column = license_in_column(raw, row, settings);

    // The licence of a sample, or of a record of `collect`, was found from its whole file. So it needs no correction.
    let is_our_output = raw.ancestor.is_some() || raw.collected.is_some();
    if is_our_output {
        return in_column.or_else(|| value_of(&raw.meta, "license")).cloned();
    }

    if let Some(corrected) = corrected_by_code(in_column, &raw.content) {
        raw.meta.retain(|key, _| !LICENSE.contains(&key.as_str()) && *key != settings.license_column);
        if !corrected.is_null() {
            raw.meta.insert("license".to_owned(), corrected.clone());
        }
        return Some(corrected);
    }
    in_column.cloned()
}

fn license_in_column<'a>(raw: &RawCode, row: &'a Columns, settings: &CollectSettings) -> Option<&'a Value> {
    let value = value_of(row, &settings.license_column)?;

    // A record of `collect` has an empty text for an unknown licence.
    let stands_for_unknown = raw.collected.is_some() && *value == "";
    if stands_for_unknown { None } else { Some(value) }
}

/// Returns the licence that takes the place of the column, if the code contradicts it. Null is an unknown licence.
fn corrected_by_code(in_column: Option<&Value>, content: &str) -> Option<Value> {
    let notebook_source = Notebook::in_text(content).map(Notebook::into_source_with_prose);
    let source = notebook_source.as_deref().unwrap_or(content);

    let licenses = rows::corrected(&names_in(in_column), source)?;
    Some(if licenses.len() > 1 { json!(licenses) } else { json!(licenses.first()) })
}

/// Checks that `--licenses` accepts one of the names in a licence.
///
/// # Errors
/// The message for the rejection.
pub(crate) fn check(license: Option<&Value>, settings: &CollectSettings) -> Result<(), String> {
    let mut names = names_in(license);
    if names.is_empty() {
        names.push("unknown");
    }

    if settings.licenses.is_empty() || names.iter().any(|name| is_accepted(name, settings)) {
        return Ok(());
    }
    Err(format!("licence {}", names.join(", ")))
}

fn is_accepted(name: &str, settings: &CollectSettings) -> bool {
    let is_listed = settings.licenses.iter().any(|accepted| accepted.trim().eq_ignore_ascii_case(name.trim()));

    // The name may also be an expression such as `MIT OR Apache-2.0`.
    // The Common Pile joins the licences of a file with commas. It does not say whether one may choose, so all count.
    let are_all_accepted = || name.contains(',') && name.split(',').all(|part| is_accepted(part.trim(), settings));
    is_listed || is_satisfied(name, &settings.licenses) || are_all_accepted()
}

/// Lists the names in a licence that are not blank.
fn names_in(license: Option<&Value>) -> Vec<&str> {
    let mut names: Vec<&str> = match license {
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(name)) => vec![name],
        _ => Vec::new(),
    };
    names.retain(|name| !name.trim().is_empty());
    names
}
