use records::{Meta, RawCode, Rejection, reason::Reason};
use serde_json::{Value, json};
use tables::{Columns, RowError, type_name};

use super::{
    CollectSettings,
    ancestor::ancestor_in,
    cells::Notebook,
    collected,
    columns::{LICENSE, other_origin, value_of},
    location::SourceLocation,
    origin::{Origin, names::is_satisfied, rows},
    secrets,
    settings::ItemRules,
    size_limit::{MAX_DEPTH, depth},
};

/// Ids are part of every record and of many messages.
const MAX_ID_BYTES: usize = 4096;

/// Raw code, or the rejection of a row or file that could not be read.
pub(super) type Code = Result<RawCode, Box<Rejection>>;

/// Converts a Python file to raw code, or rejects it.
pub(super) fn parse_python_file(
    bytes: &[u8],
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> Code {
    let id = location.id();
    let content = python::decode(bytes).map_err(|error| {
        let record = json!({"id": id, "content": String::from_utf8_lossy(bytes)});
        location.reject(Reason::Unreadable, error, &record)
    })?;
    of_module(content.into_owned(), "", origin, location, settings)
}

/// The raw code of a whole file. Rejects it if its licence is not accepted. `prose` has the text of a notebook as comments.
pub(super) fn of_module(
    content: String,
    prose: &str,
    origin: Option<&Origin>,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> Code {
    let mut meta = Meta::from_iter([("path".to_owned(), location.file.as_str().into())]);
    meta.extend(origin.into_iter().flat_map(|origin| origin.meta(&[prose, &content].concat())));
    // The path of a remote may contain a token too.
    if meta.get("repo_url").and_then(Value::as_str).is_some_and(secrets::has_secret) {
        meta.retain(|key, _| !key.starts_with("repo_"));
    }
    let license = meta.get("license").cloned();
    let raw = RawCode { id: location.id(), content, meta, ..RawCode::default() };
    with_license(raw, license.as_ref(), location, settings)
}

/// Converts a row to raw code. Rejects it if a column has the wrong type or the licence is not accepted.
pub(super) fn parse(row: Result<Columns, RowError>, location: &SourceLocation, settings: &CollectSettings) -> Code {
    let columns = row.map_err(|error| match error {
        RowError::TooLarge { bytes, start } => location.reject_too_large(bytes, &start, settings),
        RowError::Invalid { message, content } => location.reject(Reason::Unreadable, message, &content),
    })?;
    match raw_code(&columns, location, settings) {
        Ok(mut raw) => {
            // A record has an empty text for an unknown licence.
            let is_given = |value: &&Value| raw.collected.is_none() || !settings.has_current_rules() || **value != "";
            let column = value_of(&columns, &settings.license_column).filter(is_given);
            if let Some(own) = own_license(&raw, column, settings) {
                raw.meta.retain(|key, _| !LICENSE.contains(&key.as_str()) && *key != settings.license_column);
                raw.meta.extend((!own.is_null()).then(|| ("license".to_owned(), own.clone())));
                return with_license(raw, Some(&own), location, settings);
            }
            let inherited = value_of(&raw.meta, "license").filter(|_| is_from_us(&raw)).cloned();
            with_license(raw, column.or(inherited.as_ref()), location, settings)
        }
        Err(message) => Err(location.reject(Reason::Unreadable, message, &columns)),
    }
}

/// Whether the row is a sample or a record of `collect`, whose licence was found from its whole file.
fn is_from_us(raw: &RawCode) -> bool {
    raw.ancestor.is_some() || raw.collected.is_some()
}

fn names_in(license: Option<&Value>) -> Vec<&str> {
    let mut names: Vec<&str> = match license {
        Some(Value::Array(names)) => names.iter().filter_map(Value::as_str).collect(),
        Some(Value::String(name)) => vec![name],
        _ => Vec::new(),
    };
    names.retain(|name| !name.trim().is_empty());
    names
}

/// What takes the place of the `column`, if the code says something else about itself. Null is an unknown licence.
fn own_license(raw: &RawCode, column: Option<&Value>, settings: &CollectSettings) -> Option<Value> {
    if settings.is_older() || is_from_us(raw) {
        return None;
    }
    let cells = Notebook::in_text(&raw.content).map(Notebook::into_source_with_prose);
    let licenses = rows::corrected(&names_in(column), cells.as_ref().unwrap_or(&raw.content))?;
    Some(if licenses.len() > 1 { json!(licenses) } else { json!(licenses.first()) })
}

/// Rejects raw code without an accepted licence, or with a shebang for Python 2.
fn with_license(raw: RawCode, license: Option<&Value>, location: &SourceLocation, settings: &CollectSettings) -> Code {
    let mut names = names_in(license);
    if names.is_empty() {
        names.push("unknown");
    }
    let is_accepted =
        |name: &&str| settings.licenses.iter().any(|accepted| accepted.trim().eq_ignore_ascii_case(name.trim()));
    let is_allowed = |name: &&str| settings.item_rules > ItemRules::V1 && is_satisfied(name, &settings.licenses);
    if settings.licenses.is_empty() || names.iter().any(is_accepted) || names.iter().any(is_allowed) {
        return without_python_2(python::declares_python_2(&raw.content), raw, location, settings);
    }
    let detail = location.detail(format!("licence {}", names.join(", ")));
    Err(Box::new(Rejection::new(&raw.id, Reason::License, detail, &raw)))
}

/// Rejects code that `is_declared` as Python 2. It may parse as Python 3, but give other results, as with `7 / 2`.
pub(super) fn without_python_2(
    is_declared: bool,
    raw: RawCode,
    location: &SourceLocation,
    settings: &CollectSettings,
) -> Code {
    if !is_declared || !settings.is_enabled(Reason::Python2) {
        return Ok(raw);
    }
    Err(Box::new(Rejection::new(&raw.id, Reason::Python2, location.detail("it declares Python 2"), &raw)))
}

fn raw_code(columns: &Columns, location: &SourceLocation, settings: &CollectSettings) -> Result<RawCode, String> {
    let column = |name: &str| value_of(columns, name);
    let wrong_type =
        |name: &str, value: &Value, expected: &str| format!("column `{name}` is {}, not {expected}", type_name(value));
    let content = match column(&settings.content_column) {
        Some(Value::String(content)) => without_star_coder_header(content).to_owned(),
        Some(other) => return Err(wrong_type(&settings.content_column, other, "a string")),
        None => return Err(format!("no column `{}`, or it is empty", settings.content_column)),
    };
    let id = match column(&settings.id_column) {
        Some(Value::String(id)) if id.len() > MAX_ID_BYTES => {
            return Err(format!("column `{}` has {} bytes, more than {MAX_ID_BYTES}", settings.id_column, id.len()));
        }
        Some(Value::String(id)) => id.clone(),
        Some(Value::Number(id)) => id.to_string(),
        Some(other) => return Err(wrong_type(&settings.id_column, other, "a string or a number")),
        None => location.id(),
    };
    let import_code = match column("import_code") {
        Some(Value::Array(lines)) => {
            let not_text = |line: &Value| wrong_type("import_code", line, "a list of strings");
            lines
                .iter()
                .map(|line| line.as_str().map(str::to_owned).ok_or_else(|| not_text(line)))
                .collect::<Result<_, _>>()?
        }
        Some(other) => return Err(wrong_type("import_code", other, "a list of strings")),
        None => Vec::new(),
    };
    let is_too_deep = |name: &&str| columns.get(*name).is_some_and(|value| depth(value) > MAX_DEPTH);
    if let Some(name) = settings.kept_columns().find(is_too_deep) {
        return Err(format!("column `{name}` is nested more than {MAX_DEPTH} deep"));
    }
    let kept = settings.kept_columns().filter_map(|name| Some((name.to_owned(), columns.get(name)?.clone())));
    let mut meta = kept.collect::<Meta>();
    for (name, value) in other_origin(columns).filter(|(_, value)| depth(value) <= MAX_DEPTH) {
        meta.insert(name.into(), value.clone());
    }
    // Each sample names the licence for which its row was selected.
    if !settings.licenses.is_empty()
        && let Some(license) = column(&settings.license_column).filter(|value| depth(value) <= MAX_DEPTH)
    {
        meta.entry("license").or_insert_with(|| license.clone());
    }
    if collected::is_record(columns, settings) {
        return collected::complete(RawCode { id, content, meta, ..RawCode::default() }, columns);
    }
    let ancestor = if settings.derive > 0 { ancestor_in(columns, location, settings.item_rules) } else { None };
    if ancestor.is_some()
        && let Some(own) = columns.get("meta")
        && let Value::Object(own) = own.as_str().and_then(tables::nested_value).unwrap_or_else(|| own.clone())
    {
        meta.extend(own.into_iter().filter(|(_, value)| depth(value) <= MAX_DEPTH));
    }
    // The variants of a function are one seed. All but the first then count as duplicates.
    let switched =
        columns.get("switched_code").and_then(Value::as_str).filter(|it| ancestor.is_some() && !it.is_empty());
    let content = switched.map_or(content, str::to_owned);
    let ancestor = ancestor
        .map(|it| if switched.is_some() { records::derive::Ancestor { name: String::new(), ..it } } else { it });
    let content = python::standalone(&content, &settings.allowed_imports()).unwrap_or(content);
    Ok(RawCode { id, content, import_code, meta, ancestor, ..RawCode::default() })
}

/// In StarCoder data, the first line of a file may hold repository, path and stars, each after a tag.
fn without_star_coder_header(content: &str) -> &str {
    let has_header = ["<reponame>", "<filename>", "<gh_stars>"].iter().any(|tag| content.starts_with(tag));
    if has_header { content.split_once('\n').map_or("", |(_, code)| code) } else { content }
}
