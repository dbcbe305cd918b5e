//! Looks into the input files, so that a wrong column or an unreadable input is reported before the run starts.
//!
//! To probe a table is to read its header or its first rows and look for source code.

use std::{
    io::{self, ErrorKind},
    sync::Once,
};

use runtime::{error::Failure, parallel};
use tables::{Columns, RowError, Table, type_name};

use super::{
    input::InputKind,
    skipped::{SkipReason, Skipped},
};
use crate::{
    CollectSettings, Input, Inputs,
    reading::{
        collected,
        columns::{BLOB_ID, name_of, value_of},
        record::PACKED,
        source_file,
    },
};

/// If this many rows at the start of a table have no source code, the table is assumed to have none.
const PROBED_ROWS: usize = 10_000;

/// A JSON or CSV file on the Hub that is larger than this is taken for a table with code, without a look into it. A
/// dataset there may have thousands of large files.
const MAX_PROBED_HUB_BYTES: u64 = 256 << 10;

/// A file on the Hub with one of these extensions is not opened to see whether it is a table.
const NO_TABLE_EXTENSIONS: [&str; 10] = ["md", "png", "jpg", "jpeg", "gif", "svg", "pdf", "zip", "yaml", "yml"];

const NEEDS_BLOBS: &str = "its rows have no code, only a `blob_id`; `--blobs s3://softwareheritage/content` fetches the code. Read the terms of the dataset first";

/// Why no code was found in a table.
enum TableProblem {
    /// The column with the code is missing or has the wrong type. With `is_certain`, that holds for all rows, and not only
    /// for those that were probed.
    Column { message: String, is_certain: bool },
    /// The content is damaged, or the column with the code is empty.
    Unreadable(String),
    /// Reading failed, so nothing is known about the content.
    Failed(io::Error),
    /// The table has no rows.
    Empty,
}

/// Checks that the inputs can be read. Notes the tables without rows as `skipped`.
///
/// # Errors
/// A table lacks the column with the source code, or no file has anything readable.
pub(crate) fn check(inputs: &Inputs, settings: &CollectSettings, skipped: &mut Skipped) -> Result<(), Failure> {
    warn_of_columns_without_table(inputs, settings);

    let has_readable_file = inputs.iter().any(|input| is_taken_as_readable(&input));
    let mut findings = ProbeFindings { has_readable_file, first_failure: None };
    findings.probe_tables(inputs, settings, skipped)?;
    findings.probe_source_files(inputs, settings)?;

    // If some file is readable, the others become rejections during the run.
    if findings.has_readable_file {
        return Ok(());
    }
    let Some(failure) = findings.first_failure else { return Ok(()) };

    // Of the files on the Hub, only one was opened. If there is a second, it may be readable, so the run can start.
    // Only a wrong column is reported anyway.
    let has_unopened_files = inputs.iter().filter(Input::is_on_hub).nth(1).is_some();
    let is_wrong_usage = matches!(failure, Failure::Usage(_));
    if has_unopened_files && !is_wrong_usage { Ok(()) } else { Err(failure) }
}

/// Stdin cannot be read twice, and any text is valid as a list of subjects. So these two kinds of input are not probed.
fn is_taken_as_readable(input: &Input) -> bool {
    input.is_stdin() || input.kind == InputKind::Subjects
}

/// What the probes of all inputs have shown so far.
struct ProbeFindings {
    has_readable_file: bool,
    /// The failure to report if no file is readable.
    first_failure: Option<Failure>,
}

impl ProbeFindings {
    /// Probes the first table on the Hub that is not empty, and all other tables.
    fn probe_tables(
        &mut self,
        inputs: &Inputs,
        settings: &CollectSettings,
        skipped: &mut Skipped,
    ) -> Result<(), Failure> {
        let tables = inputs.iter().filter(|input| !input.kind.is_source() && !is_taken_as_readable(input));
        let (on_hub, elsewhere): (Vec<_>, Vec<_>) = tables.partition(Input::is_on_hub);
        let first_on_hub = on_hub.into_iter().find(|input| input.size_bytes() > 0);
        let mut probed_tables = first_on_hub.into_iter().chain(elsewhere);

        parallel::for_each_in_order(
            || probed_tables.next(),
            |input| (probe_table(&input, settings), input),
            |(problem, input)| self.note_table(&input, problem?, skipped),
        )
    }

    /// Notes the result for one table. Fails if the table has a problem that must stop the run even if other files are
    /// readable.
    fn note_table(
        &mut self,
        input: &Input,
        problem: Option<TableProblem>,
        skipped: &mut Skipped,
    ) -> Result<(), Failure> {
        let Some(problem) = problem else {
            self.has_readable_file = true;
            return Ok(());
        };

        let usage = |message| Failure::Usage(format!("input {}: {message}", input.path.display()));
        let failure = match problem {
            // These problems end the run at once.
            TableProblem::Column { message, is_certain } if is_certain || input.kind != InputKind::Rows => {
                return Err(usage(message));
            }
            TableProblem::Unreadable(message) if input.kind == InputKind::Other => return Err(usage(message)),
            TableProblem::Failed(error) => return Err(input.unavailable(&error)),

            // These are reported only if no file is readable.
            TableProblem::Column { message, .. } => usage(message),
            TableProblem::Unreadable(message) => input.unavailable(&message),
            TableProblem::Empty => {
                skipped.add(SkipReason::Empty, input.display_path());
                input.unavailable(&"it has no rows")
            }
        };
        self.first_failure.get_or_insert(failure);
        Ok(())
    }

    /// Reads Python files and notebooks until some input has proved readable.
    fn probe_source_files(&mut self, inputs: &Inputs, settings: &CollectSettings) -> Result<(), Failure> {
        for input in inputs.iter().filter(|input| input.kind.is_source()) {
            if self.has_readable_file {
                break;
            }
            if let Some(detail) = source_file::why_unreadable(&input, settings)? {
                self.first_failure.get_or_insert(Failure::Unavailable(format!("input {detail}")));
            } else {
                self.has_readable_file = true;
            }
        }
        Ok(())
    }
}

/// Returns the problem of a table, or `None` if it has code.
fn probe_table(input: &Input, settings: &CollectSettings) -> Result<Option<TableProblem>, Failure> {
    warn_of_missing_columns(input, settings);

    let problem = match input.open_table(settings) {
        // On the Hub, the header is enough. The first rows would cost a download of several pages.
        Ok(table) if input.is_on_hub() && table.is_typed && lists_content(&table, settings) => None,
        Ok(table) => find_code(table, settings).err(),
        Err(error) if tables::is_damage(&error) => Some(TableProblem::Unreadable(error.to_string())),
        Err(error) => Some(TableProblem::Failed(error)),
    };

    input.check()?;
    Ok(problem)
}

/// Looks for a row with code at the start of a table. If there is none, returns the problem of the first row.
fn find_code(table: Table, settings: &CollectSettings) -> Result<(), TableProblem> {
    let content = settings.content_column.as_str();
    let is_typed = table.is_typed;
    if let Some(header) = &table.header
        && !lists_content_or_blob_id(&table, settings)
    {
        return Err(TableProblem::Column { message: missing_column(content, header), is_certain: is_typed });
    }

    let has_header = table.header.is_some();
    let mut has_content_column = has_header && lists_content(&table, settings);
    let mut has_blob_ids = false;
    let mut first_problem = None;

    for row in table.take(PROBED_ROWS) {
        match probe_row(row, has_header, is_typed, settings) {
            RowFinding::Code => return Ok(()),
            RowFinding::Problem(TableProblem::Failed(error)) => return Err(TableProblem::Failed(error)),
            RowFinding::Problem(problem) => {
                first_problem.get_or_insert(problem);
            }
            RowFinding::OnlyBlobId { has_empty_content } => {
                has_blob_ids = true;
                has_content_column |= has_empty_content;

                // The corpus may only have failed to download this row's code, so the search goes on. It ends if the
                // header shows that no row has code.
                let no_row_has_code = has_header && !has_content_column;
                if no_row_has_code {
                    break;
                }
            }
        }
    }

    if has_blob_ids {
        return Err(TableProblem::Column { message: NEEDS_BLOBS.into(), is_certain: !has_content_column });
    }
    Err(first_problem.unwrap_or(TableProblem::Empty))
}

/// What one row shows about its table.
enum RowFinding {
    /// The row has code, or code that `--blobs` can fetch.
    Code,
    /// The row would need `--blobs`. With `has_empty_content`, it has the column for the code, but no value there.
    OnlyBlobId {
        has_empty_content: bool,
    },
    Problem(TableProblem),
}

fn probe_row(row: io::Result<tables::Row>, has_header: bool, is_typed: bool, settings: &CollectSettings) -> RowFinding {
    let content = settings.content_column.as_str();
    let unreadable = |message| RowFinding::Problem(TableProblem::Unreadable(message));
    let wrong_column = |message| RowFinding::Problem(TableProblem::Column { message, is_certain: is_typed });

    let row = match row {
        Ok(row) => row,
        Err(error) if tables::is_damage(&error) => return unreadable(format!("the file is damaged: {error}")),
        Err(error) => return RowFinding::Problem(TableProblem::Failed(error)),
    };
    let columns = match row.columns {
        Ok(columns) => columns,
        // A row that is too large counts as code. The reader rejects it later.
        Err(RowError::TooLarge { .. }) => return RowFinding::Code,
        Err(error) => return unreadable(format!("no row can be read: {error}")),
    };

    match value_of(&columns, content) {
        Some(value) if value.is_string() => RowFinding::Code,
        Some(value) => wrong_column(format!("column `{content}` contains {}, not text", type_name(value))),
        None if columns.contains_key(BLOB_ID) && settings.blobs.is_some() => RowFinding::Code,
        None if columns.contains_key(BLOB_ID) => {
            let name_in_row = name_of(content, |name| columns.contains_key(name));
            RowFinding::OnlyBlobId { has_empty_content: columns.contains_key(name_in_row) }
        }
        None if has_header => unreadable(format!("column `{content}` is empty")),
        None => {
            let names = Vec::from_iter(columns.into_iter().map(|(name, _)| name));
            wrong_column(missing_column(content, &names))
        }
    }
}

/// Returns the message for a table that has the columns `names`, but lacks the column `content`.
fn missing_column(content: &str, names: &[String]) -> String {
    let has_column = |wanted: &str| names.iter().any(|name| name == wanted);
    let may_be_records = has_column(PACKED) || has_column("parameters");
    if may_be_records && collected::lost_columns(has_column).contains(&"code") {
        return "it looks like records of `collect`, but lacks the column `code`".to_owned();
    }

    format!(
        "no column `{content}`, only {:.300}; leave this file out, or set --content-column. A .txt file of subjects needs --derive",
        names.join(", ")
    )
}

/// Whether a file is a table with source code, or a pointer of Git LFS in place of a table. This is used for files
/// whose names do not show what they contain. If reading fails, the file counts as such a table, so that [`check`]
/// reports the failure. The exception is a file that is missing or may not be opened.
pub(crate) fn has_code(input: &Input, settings: &CollectSettings) -> bool {
    if input.is_on_hub() {
        let extension = input.name.rsplit('.').next().unwrap_or_default().to_ascii_lowercase();
        if NO_TABLE_EXTENSIONS.contains(&extension.as_str()) {
            return false;
        }
        if input.kind == InputKind::Data && input.size_bytes() > MAX_PROBED_HUB_BYTES {
            return true;
        }
    }

    let table = match input.open_table(settings) {
        Ok(table) => table,
        Err(error) if tables::is_damage(&error) => return input.kind == InputKind::Data && input.is_lfs_pointer(),
        Err(error) => return !matches!(error.kind(), ErrorKind::PermissionDenied | ErrorKind::NotFound),
    };

    // Any text can be read as CSV, so that format counts only if the name of the file says so.
    let is_csv = table.header.is_some() && !table.is_typed;
    if is_csv && input.kind == InputKind::Other {
        return false;
    }
    matches!(find_code(table, settings), Ok(()) | Err(TableProblem::Failed(_)))
}

/// Whether a file that may be prose has a column with code. In prose, a word between commas can look like the name of a
/// column. So some row must also have a function in that column.
pub(crate) fn has_column_of_code(table: Table, settings: &CollectSettings) -> bool {
    if table.is_typed || table.lists(BLOB_ID) {
        return lists_content_or_blob_id(&table, settings);
    }

    let has_function = |columns: Columns| {
        let code = value_of(&columns, &settings.content_column).and_then(|value| value.as_str());
        code.is_some_and(|code| code.contains("def ") && code.contains('('))
    };
    lists_content(&table, settings) && first_readable_rows(table).any(has_function)
}

/// Whether the header of a table has a column with the code, or with the id under which `--blobs` fetches it.
pub(crate) fn lists_content_or_blob_id(table: &Table, settings: &CollectSettings) -> bool {
    lists_content(table, settings) || table.lists(BLOB_ID)
}

fn lists_content(table: &Table, settings: &CollectSettings) -> bool {
    table.lists(name_of(&settings.content_column, |name| table.lists(name)))
}

fn first_readable_rows(table: Table) -> impl Iterator<Item = Columns> {
    table.take(PROBED_ROWS).flatten().filter_map(|row| row.columns.ok())
}

/// Lists the columns that the user has named with a flag, apart from the column with the code.
fn columns_in_flags(settings: &CollectSettings) -> Vec<&String> {
    let mut columns = Vec::new();
    if settings.id_column != "id" {
        columns.push(&settings.id_column);
    }
    if settings.license_column != "license" {
        columns.push(&settings.license_column);
    }
    columns.extend(&settings.keep_columns);
    columns
}

fn warn_of_columns_without_table(inputs: &Inputs, settings: &CollectSettings) {
    let mut columns = columns_in_flags(settings);
    if settings.content_column != "content" {
        columns.push(&settings.content_column);
    }

    if !columns.is_empty() && inputs.iter().all(|input| input.kind.is_source()) {
        tracing::warn!("the columns {columns:?} are not read, because the input has no table");
    }
}

/// Warns once if a table lacks columns that a flag names. That is no error, because other tables may have them.
fn warn_of_missing_columns(input: &Input, settings: &CollectSettings) {
    static WARNING: Once = Once::new();
    let mut missing = columns_in_flags(settings);
    if missing.is_empty() || WARNING.is_completed() {
        return;
    }
    let Ok(table) = input.open_table(settings) else { return };

    let mut present = Vec::new();
    if let Some(header) = &table.header {
        missing.retain(|name| !table.lists(name));
        present.clone_from(header);
    } else {
        for row in first_readable_rows(table) {
            let is_in_meta = |name: &str| row.get("meta").is_some_and(|meta| meta.get(name).is_some());
            missing.retain(|name| !row.contains_key(*name) && !is_in_meta(name));
            if missing.is_empty() {
                break;
            }
            present = row.keys().cloned().collect();
        }
    }

    // If `present` is empty, no row was readable, and nothing is known about the columns.
    if !missing.is_empty() && !present.is_empty() {
        WARNING
            .call_once(|| tracing::warn!("a table lacks the columns {missing:?}; it has {:.300}", present.join(", ")));
    }
}
