//! Says what became of one function, or lists the functions that have a given name or come from a given file.
//!
//! `find` searches the rows, and `describe` formats them.

mod describe;
mod find;

use std::path::Path;

use dataset::{
    input::{self, Dataset},
    output::read,
    stages,
};
use records::{ExecutedFunction, ItemOutcome, Rejection, Sample};
use runtime::error::Failure;

pub use self::find::IdFilter;
use self::{
    describe::{describe_executed, describe_rejection, describe_sample},
    find::MatchingRow,
};

/// Describes what matches the query, or without one the first sample. Returns `None` if there is no such row.
///
/// The query is an id, a function's name, or a file's path.
pub fn describe(dataset: &Dataset, query: Option<&str>, may_have_id: IdFilter) -> Result<Option<String>, Failure> {
    match query {
        None => describe_first_sample(dataset),
        Some(query) => describe_matches(dataset, &find::find(dataset, query, may_have_id)?),
    }
}

fn describe_first_sample(dataset: &Dataset) -> Result<Option<String>, Failure> {
    let Some(row) = dataset.samples().next() else { return Ok(None) };
    let sample = row?;
    Ok(Some(describe_sample(&sample)))
}

/// If all rows belong to one function, returns everything about it. Otherwise, returns a line for each row.
fn describe_matches(dataset: &Dataset, found: &[MatchingRow]) -> Result<Option<String>, Failure> {
    let Some(first) = found.first() else { return Ok(None) };
    let function_id = Sample::function_id_of(&first.id);
    if found.iter().any(|row| Sample::function_id_of(&row.id) != function_id) {
        runtime::print_note!("{} rows match; give an id from the last column to see one", found.len());
        return Ok(Some(found.iter().map(line_in_list).collect()));
    }

    let executed =
        dataset.folder.as_ref().map(|out| find_executed(out, function_id, &first.file)).transpose()?.flatten();
    let mut text = executed.as_ref().map(describe_executed).unwrap_or_default();
    for rows in found.chunk_by(|one, next| one.file == next.file) {
        let file = &rows[0].file;
        let has_samples = dataset.files.iter().any(|sample_file| sample_file.path == *file);
        text += &if has_samples {
            describe_samples_in(dataset, file, rows)?
        } else {
            describe_rejection_in(file, rows, executed.as_ref())?
        };
    }
    if dataset.is_whole_folder && dataset.path.join("answers").is_dir() {
        runtime::print_note!("`case2code view` shows the model's answers");
    }

    Ok(Some(text))
}

fn line_in_list(MatchingRow { id, name, reason, .. }: &MatchingRow) -> String {
    format!("{:20}  {name:24}  {id}\n", reason.as_deref().unwrap_or("sample"))
}

/// Reads the whole samples of these `rows` from their `file`, and describes them.
fn describe_samples_in(dataset: &Dataset, file: &Path, rows: &[MatchingRow]) -> Result<String, Failure> {
    // A file with both splits is listed once for each.
    let listings = dataset.files.iter().filter(|sample_file| sample_file.path == file);

    let mut descriptions = Vec::new();
    for sample in listings.flat_map(input::samples) {
        let sample = sample?;
        if rows.iter().any(|row| row.id == sample.id) {
            descriptions.push(describe_sample(&sample));
        }
        if descriptions.len() == rows.len() {
            break;
        }
    }
    Ok(descriptions.concat())
}

/// Describes the first rejection in `file` that is one of these `rows`.
fn describe_rejection_in(
    file: &Path,
    rows: &[MatchingRow],
    executed: Option<&ExecutedFunction>,
) -> Result<String, Failure> {
    for rejection in read::rows::<Rejection>(file) {
        let rejection = rejection?;
        if rows.iter().any(|row| row.id == rejection.id) {
            return Ok(describe_rejection(&rejection, executed));
        }
    }
    Ok(String::new())
}

/// Finds the record of a function in `stages/`. `table` is the file with its row. The records for a table's rows are in
/// the file that has the same number as the table, so only that file is searched.
fn find_executed(out: &Path, id: &str, table: &Path) -> anyhow::Result<Option<ExecutedFunction>> {
    let quoted = serde_json::to_string(id)?;
    for (_shard, file) in &stages::outcome_parts(out)? {
        if file.file_prefix() != table.file_prefix() {
            continue;
        }

        for record in stages::records(file)? {
            let record = record?;
            // Searching the text first saves parsing most records.
            if record.contains(&quoted)
                && let Ok(ItemOutcome::Executed(executed)) = ItemOutcome::read(&record)
                && executed.function.id == id
            {
                return Ok(Some(*executed));
            }
        }
    }
    Ok(None)
}
