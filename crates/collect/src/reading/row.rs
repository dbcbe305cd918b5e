//! Converts a Python file or the row of a table to raw code, or rejects it.

use records::{Meta, RawCode, Rejection, reason::Reason};
use serde_json::{Value, json};
use tables::{Columns, RowError, type_name};

use super::{
    ancestor::ancestor_in,
    collected,
    columns::{origin_under_other_names, value_of},
    location::SourceLocation,
    row_license,
};
use crate::{
    CollectSettings,
    origin::Origin,
    parsing::size_limit::{MAX_DEPTH, depth},
    surroundings::secrets,
};

/// The length of an id is limited, because it is part of every record and of many messages.
const MAX_ID_BYTES: usize = 4096;

/// Raw code, or the rejection of a whole row, file or cell.
pub(crate) type CodeOrRejection = Result<RawCode, Box<Rejection>>;

/// Converts the bytes of a Python file to raw code.
pub(crate) fn parse_python_file(
    bytes: &[u8],
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    let content = python::decode(bytes).map_err(|error| {
        let record = json!({"id": location.id(), "content": String::from_utf8_lossy(bytes)});
        location.reject(Reason::Unreadable, error, &record)
    })?;
    of_module(content.into_owned(), "", origin, location, settings)
}

/// Converts the code of a whole file to raw code. `prose` is the text of a notebook as comments, which may name a licence.
pub(crate) fn of_module(
    content: String,
    prose: &str,
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    let mut meta = Meta::from_iter([("path".to_owned(), location.file.as_str().into())]);
    if let Some(origin) = origin {
        meta.extend(origin.meta(&[prose, &content].concat()));
    }

    // The URL of a Git remote may have a token in its path. The repository is not named then.
    if meta.get("repo_url").and_then(Value::as_str).is_some_and(secrets::has_secret) {
        meta.retain(|key, _| !key.starts_with("repo_"));
    }

    let license = meta.get("license").cloned();
    let raw = RawCode { id: location.id(), content, meta, ..RawCode::default() };
    check_license_and_version(raw, license.as_ref(), location, settings)
}

/// Converts the row of a table to raw code.
pub(crate) fn parse(
    row: Result<Columns, RowError>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    let row = row.map_err(|error| match error {
        RowError::TooLarge { bytes, start } => location.reject_too_large(bytes, &start, settings),
        RowError::Invalid { message, content } => location.reject(Reason::Unreadable, message, &content),
    })?;

    let mut raw =
        raw_code_of(&row, location, settings).map_err(|message| location.reject(Reason::Unreadable, message, &row))?;
    let license = row_license::settle(&mut raw, &row, settings);
    check_license_and_version(raw, license.as_ref(), location, settings)
}

/// Rejects raw code without an accepted licence, or with a shebang for Python 2.
fn check_license_and_version(
    raw: RawCode,
    license: Option<&Value>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    if let Err(message) = row_license::check(license, settings) {
        return Err(Box::new(Rejection::new(&raw.id, Reason::License, location.detail(message), &raw)));
    }
    if python::declares_python_2(&raw.content) {
        return reject_as_python_2(raw, location, settings);
    }
    Ok(raw)
}

/// Rejects code that is declared as Python 2, unless this check is switched off. Such code may parse as Python 3, but give
/// other results, as `7 / 2` does.
pub(crate) fn reject_as_python_2(
    raw: RawCode,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> CodeOrRejection {
    if !settings.is_enabled(Reason::Python2) {
        return Ok(raw);
    }
    Err(Box::new(Rejection::new(&raw.id, Reason::Python2, location.detail("it declares Python 2"), &raw)))
}

/// Reads the columns of a row. An error says which column is not as it should be.
fn raw_code_of(row: &Columns, location: &SourceLocation, settings: &CollectSettings) -> Result<RawCode, String> {
    let content = content_of(row, settings)?;
    let id = id_of(row, location, settings)?;
    let import_code = import_code_of(row)?;
    let meta = meta_of(row, settings)?;

    if collected::is_record(row, settings) {
        return collected::complete(RawCode { id, content, meta, ..RawCode::default() }, row);
    }

    let mut raw = RawCode { id, content, import_code, meta, ..RawCode::default() };
    if settings.derive > 0 {
        add_sample_columns(&mut raw, row, location);
    }

    // A row may hold a single method. It becomes a function if it does not need its object.
    if let Some(function) = extraction::standalone(&raw.content, &settings.allowed_imports()) {
        raw.content = function;
    }
    Ok(raw)
}

fn content_of(row: &Columns, settings: &CollectSettings) -> Result<String, String> {
    let column = &settings.content_column;
    match value_of(row, column) {
        Some(Value::String(content)) => Ok(without_star_coder_header(content).to_owned()),
        Some(other) => Err(wrong_type(column, other, "a string")),
        None => Err(format!("no column `{column}`, or it is empty")),
    }
}

/// In StarCoder data, the first line of a file may hold repository, path and stars, each after a tag.
fn without_star_coder_header(content: &str) -> &str {
    let has_header = ["<reponame>", "<filename>", "<gh_stars>"].iter().any(|tag| content.starts_with(tag));
    if has_header { content.split_once('\n').map_or("", |(_, code)| code) } else { content }
}

fn id_of(row: &Columns, location: &SourceLocation, settings: &CollectSettings) -> Result<String, String> {
    let column = &settings.id_column;
    match value_of(row, column) {
        Some(Value::String(id)) if id.len() > MAX_ID_BYTES => {
            Err(format!("column `{column}` has {} bytes, more than {MAX_ID_BYTES}", id.len()))
        }
        Some(Value::String(id)) => Ok(id.clone()),
        Some(Value::Number(id)) => Ok(id.to_string()),
        Some(other) => Err(wrong_type(column, other, "a string or a number")),
        None => Ok(location.id()),
    }
}

fn import_code_of(row: &Columns) -> Result<Vec<String>, String> {
    let not_strings = |value: &Value| wrong_type("import_code", value, "a list of strings");
    let text_of = |line: &Value| line.as_str().map(str::to_owned).ok_or_else(|| not_strings(line));

    match value_of(row, "import_code") {
        Some(Value::Array(lines)) => lines.iter().map(text_of).collect(),
        Some(other) => Err(not_strings(other)),
        None => Ok(Vec::new()),
    }
}

/// Copies the columns that the samples of a row keep.
fn meta_of(row: &Columns, settings: &CollectSettings) -> Result<Meta, String> {
    let mut meta = Meta::new();
    for name in settings.kept_columns() {
        let Some(value) = row.get(name) else { continue };
        if is_too_deep(value) {
            return Err(format!("column `{name}` is nested more than {MAX_DEPTH} deep"));
        }
        meta.insert(name.to_owned(), value.clone());
    }

    for (name, value) in origin_under_other_names(row) {
        if !is_too_deep(value) {
            meta.insert(name.to_owned(), value.clone());
        }
    }

    // Each sample names the licence for which its row was selected.
    if !settings.licenses.is_empty()
        && let Some(license) = value_of(row, &settings.license_column)
        && !is_too_deep(license)
    {
        meta.entry("license").or_insert_with(|| license.clone());
    }
    Ok(meta)
}

/// If the row is a sample of a finished dataset, adds what it says about its function.
fn add_sample_columns(raw: &mut RawCode, row: &Columns, location: &SourceLocation) {
    let Some(mut ancestor) = ancestor_in(row, location) else { return };

    // CSV has the column `meta` as text.
    if let Some(cell) = row.get("meta")
        && let Value::Object(sample_meta) = cell.as_str().and_then(tables::nested_value).unwrap_or_else(|| cell.clone())
    {
        raw.meta.extend(sample_meta.into_iter().filter(|(_, value)| !is_too_deep(value)));
    }

    // Samples that are variants of one function have the same value in the column `switched_code`. That value replaces
    // the code of each variant, so that all variants give the same seed (a function from which a model derives new
    // ones), and all but the first count as duplicates. The name is cleared, which makes `seeds_of` take the last
    // function of that code.
    // The `original_code` of a masked question stands in for its code in the same way.
    let text = |column: &str| row.get(column).and_then(Value::as_str).filter(|text| !text.is_empty());
    let is_mended = row.get("mended") == Some(&Value::Bool(true))
        || text("mended").is_some_and(|it| it.eq_ignore_ascii_case("true"));
    if let Some(code) = text("switched_code").or(text("original_code").filter(|_| !is_mended)) {
        raw.content = code.to_owned();
        ancestor.name = String::new();
    }
    raw.ancestor = Some(ancestor);
}

fn is_too_deep(value: &Value) -> bool {
    depth(value) > MAX_DEPTH
}

fn wrong_type(column: &str, value: &Value, expected: &str) -> String {
    format!("column `{column}` is {}, not {expected}", type_name(value))
}
