//! Looks into the input files, so that a wrong column or an unreadable input is reported before the run starts.

use std::{
    io::{self, ErrorKind},
    sync::Once,
};

use runtime::{error::Failure, parallel};
use tables::{RowError, type_name};

use super::{
    CollectSettings, Input, Inputs, collected,
    columns::{BLOB_ID, name_of, value_of},
    input::InputKind,
    record::PACKED,
    skipped::{Skip, Skipped},
    source_file,
};

/// A table has no source code if this many rows have none.
const PROBED_ROWS: usize = 10_000;

/// A dataset on the Hub may have thousands of large files. They are judged by their names and by the first ones.
const MAX_PROBED_HUB_BYTES: u64 = 256 << 10;

const NEEDS_BLOBS: &str = "its rows have no code, only a `blob_id`; `--blobs s3://softwareheritage/content` fetches the code. Read the terms of the dataset first";

const NO_TABLES: [&str; 10] = ["md", "png", "jpg", "jpeg", "gif", "svg", "pdf", "zip", "yaml", "yml"];

enum Problem {
    /// What is wrong with the column. With `is_certain`, the header shows it.
    Column {
        message: String,
        is_certain: bool,
    },
    Unreadable(String),
    /// Reading failed, so nothing is known about the content.
    Failed(io::Error),
    Empty,
}

/// Whether a file whose name does not tell is a table with source code, or a pointer to one. If reading it fails, it
/// counts as one, so that [`check`] reports the failure.
pub(super) fn has_code(input: &Input, settings: &CollectSettings) -> bool {
    let extension = input.name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
    if input.is_on_hub() && NO_TABLES.contains(&extension.as_str()) {
        return false;
    }
    if input.is_on_hub() && input.kind == InputKind::Data && input.size_bytes() > MAX_PROBED_HUB_BYTES {
        return true;
    }
    match input.open_table(settings) {
        // Any text can be read as CSV.
        Ok(table) if input.kind == InputKind::Other && table.header.is_some() && !table.is_typed => false,
        Ok(table) => matches!(check_table(table, settings), Ok(()) | Err(Problem::Failed(_))),
        Err(error) if !tables::is_damage(&error) => {
            !matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::NotFound)
        }
        Err(_) => input.kind == InputKind::Data && input.is_lfs_pointer(),
    }
}

/// # Errors
/// A table lacks the column with the source code, or no file has anything readable.
pub(super) fn check(inputs: &Inputs, settings: &CollectSettings, skipped: &mut Skipped) -> Result<(), Failure> {
    let mut named = named_columns(settings);
    named.extend(Some(&settings.content_column).filter(|name| *name != "content"));
    if !named.is_empty() && inputs.iter().all(|input| input.kind.is_source()) {
        tracing::warn!("the columns {named:?} are not read, because the input has no table");
    }
    let needs_no_probe = |input: &Input| input.is_stdin() || input.kind == InputKind::Subjects;
    let (mut is_readable, mut first_failure) = (inputs.iter().any(|input| needs_no_probe(&input)), None);
    let tables = inputs.iter().filter(|input| !input.kind.is_source() && !needs_no_probe(input));
    let (on_hub, others): (Vec<_>, Vec<_>) = tables.partition(|input| input.is_on_hub());
    let mut tables = on_hub.into_iter().filter(|input| input.size_bytes() > 0).take(1).chain(others);
    let probe = |input| (probe_table(&input, settings), input);
    parallel::for_each_in_order(
        || tables.next(),
        probe,
        |(probed, input): (_, Input)| {
            let usage = |message| Failure::Usage(format!("input {}: {message}", input.path.display()));
            match probed? {
                Ok(()) => is_readable = true,
                Err(Problem::Column { message, is_certain }) if is_certain || input.kind != InputKind::Rows => {
                    return Err(usage(message));
                }
                Err(Problem::Unreadable(message)) if input.kind == InputKind::Other => return Err(usage(message)),
                Err(Problem::Failed(error)) => return Err(input.unavailable(&error)),
                Err(Problem::Empty) => {
                    skipped.add(Skip::Empty, input.display_path());
                    first_failure.get_or_insert(input.unavailable(&"it has no rows"));
                }
                // Beside readable files, these become rejections.
                Err(Problem::Column { message, .. }) => _ = first_failure.get_or_insert(usage(message)),
                Err(Problem::Unreadable(message)) => _ = first_failure.get_or_insert(input.unavailable(&message)),
            }
            Ok(())
        },
    )?;
    for input in inputs.iter().filter(|input| input.kind.is_source()) {
        if is_readable {
            break;
        }
        match source_file::unreadable(&input, settings)? {
            Some(detail) => _ = first_failure.get_or_insert(Failure::Unavailable(format!("input {detail}"))),
            None => is_readable = true,
        }
    }
    // The files on the Hub that were not opened may be readable.
    let has_more = inputs.iter().filter(|input| input.is_on_hub()).nth(1).is_some();
    first_failure
        .filter(|failure| !is_readable && (!has_more || matches!(failure, Failure::Usage(_))))
        .map_or(Ok(()), Err)
}

fn probe_table(input: &Input, settings: &CollectSettings) -> Result<Result<(), Problem>, Failure> {
    note_missing_columns(input, settings);
    let probed = match input.open_table(settings) {
        // Its first rows would cost a download of several pages.
        Ok(table) if input.is_on_hub() && table.is_typed && has_content(&table, settings) => Ok(()),
        Ok(table) => check_table(table, settings),
        Err(error) if tables::is_damage(&error) => Err(Problem::Unreadable(error.to_string())),
        Err(error) => Err(Problem::Failed(error)),
    };
    input.check().map(|()| probed)
}

/// The columns that flags name.
fn named_columns(settings: &CollectSettings) -> Vec<&String> {
    let named = [(&settings.id_column, "id"), (&settings.license_column, "license")];
    let named = named.into_iter().filter(|(name, default)| name != default).map(|(name, _)| name);
    named.chain(&settings.keep_columns).collect()
}

/// Other files may have the columns that a flag names, so this is only a warning.
fn note_missing_columns(input: &Input, settings: &CollectSettings) {
    static NOTED: Once = Once::new();
    let mut missing = named_columns(settings);
    if missing.is_empty() || NOTED.is_completed() {
        return;
    }
    let Ok(table) = input.open_table(settings) else { return };
    let mut present = table.header.clone().unwrap_or_default();
    if table.header.is_some() {
        missing.retain(|name| !table.lists(name));
    } else {
        for row in table.take(PROBED_ROWS).flatten().filter_map(|row| row.columns.ok()) {
            let is_in_meta = |name: &str| row.get("meta").is_some_and(|meta| meta.get(name).is_some());
            missing.retain(|name| !row.contains_key(*name) && !is_in_meta(name));
            if missing.is_empty() {
                break;
            }
            present = row.keys().cloned().collect();
        }
    }
    if !missing.is_empty() && !present.is_empty() {
        NOTED.call_once(|| tracing::warn!("a table lacks the columns {missing:?}; it has {:.300}", present.join(", ")));
    }
}

/// Like [`has_source`], for a file that may be prose. There, a word between commas can look like the name of a column.
pub(super) fn has_column_of_code(table: tables::Table, settings: &CollectSettings) -> bool {
    if table.is_typed || table.lists(BLOB_ID) {
        return has_source(&table, settings);
    }
    let has_function = |columns: tables::Columns| {
        let code = value_of(&columns, &settings.content_column).and_then(|value| value.as_str());
        code.is_some_and(|code| code.contains("def ") && code.contains('('))
    };
    let has_column = has_content(&table, settings);
    has_column && table.take(PROBED_ROWS).flatten().filter_map(|row| row.columns.ok()).any(has_function)
}

/// Whether the header of a table has a column with the code, or with its id.
pub(super) fn has_source(table: &tables::Table, settings: &CollectSettings) -> bool {
    has_content(table, settings) || table.lists(BLOB_ID)
}

fn has_content(table: &tables::Table, settings: &CollectSettings) -> bool {
    table.lists(name_of(&settings.content_column, |name| table.lists(name)))
}

fn check_table(table: tables::Table, settings: &CollectSettings) -> Result<(), Problem> {
    let (content, is_typed) = (settings.content_column.as_str(), table.is_typed);
    if let Some(header) = &table.header
        && !has_source(&table, settings)
    {
        return Err(Problem::Column { message: missing_column(content, header), is_certain: is_typed });
    }

    let has_header = table.header.is_some();
    let mut has_column = has_header && has_content(&table, settings);
    let (mut problem, mut has_blob_ids) = (None, false);
    for row in table.take(PROBED_ROWS) {
        let found = match row.map(|row| row.columns) {
            Ok(Ok(columns)) => match value_of(&columns, content) {
                Some(value) if value.is_string() => return Ok(()),
                Some(value) => {
                    let message = format!("column `{content}` contains {}, not text", type_name(value));
                    Problem::Column { message, is_certain: is_typed }
                }
                None if columns.contains_key(BLOB_ID) && settings.blobs.is_some() => return Ok(()),
                None if columns.contains_key(BLOB_ID) => {
                    // The download of this one may have failed.
                    has_blob_ids = true;
                    has_column |= columns.contains_key(name_of(content, |name| columns.contains_key(name)));
                    if has_header && !has_column || !settings.has_current_rules() {
                        break;
                    }
                    Problem::Unreadable(format!("column `{content}` is empty"))
                }
                None if has_header => Problem::Unreadable(format!("column `{content}` is empty")),
                None => {
                    let names = Vec::from_iter(columns.into_iter().map(|(name, _)| name));
                    Problem::Column { message: missing_column(content, &names), is_certain: is_typed }
                }
            },
            Ok(Err(RowError::TooLarge { .. })) => return Ok(()),
            Ok(Err(error)) => Problem::Unreadable(format!("no row can be read: {error}")),
            Err(error) if !tables::is_damage(&error) => return Err(Problem::Failed(error)),
            Err(error) => Problem::Unreadable(format!("the file is damaged: {error}")),
        };
        problem.get_or_insert(found);
    }

    if has_blob_ids {
        return Err(Problem::Column { message: NEEDS_BLOBS.into(), is_certain: !has_column });
    }
    Err(problem.unwrap_or(Problem::Empty))
}

/// Says that a table with these columns lacks the one with the `content`.
fn missing_column(content: &str, names: &[String]) -> String {
    let is_of_records = names.iter().any(|name| name == PACKED || name == "parameters");
    if is_of_records && collected::lost_columns(|name| names.iter().any(|own| own == name)).contains(&"code") {
        return "it looks like records of `collect`, but lacks the column `code`".to_owned();
    }
    format!(
        "no column `{content}`, only {:.300}; leave this file out, or set --content-column. A .txt file of subjects needs --derive",
        names.join(", ")
    )
}
