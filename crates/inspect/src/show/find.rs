//! Finds the samples and rejections that match a query. The query is an id, a function's name, or a file's path.

use std::path::{Path, PathBuf};

use dataset::{
    input::{self, Columns, Dataset},
    output::{counts::RunCounts, read},
};
use records::{RawRejection, Rejection, Sample};
use runtime::{error::Failure, output_folder::read_manifest, parallel, print_note};
use serde_json::{Value, json};

/// If a run has more rejections than this, they are searched for a name or a file only if no sample matches.
const MAX_REJECTIONS_ALWAYS_SEARCHED: u64 = 200_000;

/// What a row has in common with the query, the best kind first. Only the rows of the best kind that occurs are shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MatchKind {
    Id,
    Name,
    File,
}

/// A sample or a rejection that matches the query.
pub struct MatchingRow {
    kind: MatchKind,
    pub id: String,
    /// The name of the function.
    pub name: String,
    /// Why it was rejected. `None` for a sample.
    pub reason: Option<String>,
    /// The table that has the row.
    pub file: PathBuf,
}

/// Says whether a `table` of rejections in the folder `out` may have an `id`, so that the other tables need not be read.
pub type IdFilter = fn(out: &Path, table: &Path, id: &str) -> anyhow::Result<bool>;

type Matches = Result<Vec<MatchingRow>, Failure>;

/// Searches the ids first, which needs only small columns. The large records of rejections are read only if no id matches.
pub fn find(dataset: &Dataset, query: &str, may_have_id: IdFilter) -> Matches {
    // A file with both splits is listed once for each, but must be searched only once.
    let files = dataset.files.iter().filter(|file| !(file.has_both_splits && file.is_for_validation));
    let sample_files: Vec<PathBuf> = files.map(|file| file.path.clone()).collect();
    let rejection_files =
        if dataset.is_whole_folder { read::shard_files::<Rejection>(&dataset.path)? } else { Vec::new() };

    let samples = scan(&sample_files, |file| rows_with_id(file, query))?;
    if !samples.is_empty() {
        return Ok(samples);
    }

    let rejections = scan(&rejection_files, |file| {
        if may_have_id(&dataset.path, file, query)? { rows_with_id(file, query) } else { Ok(Vec::new()) }
    })?;
    if !rejections.is_empty() {
        return Ok(rejections);
    }

    find_name_or_file(&dataset.path, &sample_files, &rejection_files, query)
}

fn find_name_or_file(out: &Path, sample_files: &[PathBuf], rejection_files: &[PathBuf], query: &str) -> Matches {
    let mut found = scan(sample_files, |file| in_columns(file, &["id", "function_name", "meta", "provenance"], query))?;

    let rejected = read_manifest::<RunCounts>(out).map_or(0, |run| run.counts.rejected);
    if !found.is_empty() && rejected > MAX_REJECTIONS_ALWAYS_SEARCHED {
        print_note!(
            "the {rejected} rejections were not searched, because a sample matches; `case2code view` searches them"
        );
    } else {
        found.extend(scan(rejection_files, |file| in_rejections(file, query))?);
    }

    let best_kind = found.iter().map(|row| row.kind).min();
    found.retain(|row| Some(row.kind) == best_kind);
    Ok(found)
}

/// Searches the files on all cores, and returns the rows in the order of the files.
fn scan(files: &[PathBuf], search_file: impl Fn(&PathBuf) -> Matches + Sync) -> Matches {
    let mut files = files.iter();
    let mut found = Vec::new();
    let add_rows = |rows: Matches| {
        found.extend(rows?);
        Ok::<_, Failure>(())
    };

    parallel::for_each_in_order(|| files.next(), search_file, add_rows)?;
    Ok(found)
}

fn rows_with_id(file: &Path, id: &str) -> Matches {
    let mut found = in_columns(file, &["id", "reason"], id)?;
    found.retain(|row| row.kind == MatchKind::Id);
    Ok(found)
}

/// Searches a table, of which only the `needed` columns are read.
fn in_columns(file: &Path, needed: &[&str], query: &str) -> Matches {
    let mut found = Vec::new();
    for row in input::rows(file, Some(needed)) {
        let (_number, columns) = row?;
        found.extend(compare(&columns, query, file));
    }
    Ok(found)
}

/// Searches a table of rejections. To save time, a record is parsed only if its row contains the last component of the
/// query somewhere.
fn in_rejections(file: &Path, query: &str) -> Matches {
    let needle = Path::new(query).file_name().and_then(|name| name.to_str()).unwrap_or_default();
    // The record is JSON text, so it is searched for the JSON-escaped form of the needle.
    let quoted = json!(needle).to_string();
    let escaped_needle = &quoted[1..quoted.len() - 1];

    let mut found = Vec::new();
    for row in read::rows::<RawRejection>(file) {
        let row = row?;
        let may_match =
            row.id.contains(needle) || row.detail.contains(needle) || row.record.get().contains(escaped_needle);
        if may_match && let Value::Object(columns) = json!(row) {
            found.extend(compare(&columns, query, file));
        }
    }
    Ok(found)
}

/// Compares a sample or a rejection with the query. Returns `None` if they have nothing in common.
fn compare(row: &Columns, query: &str, file: &Path) -> Option<MatchingRow> {
    let id = match row.get("id")? {
        Value::String(id) => id.clone(),
        other => other.to_string(),
    };
    let function_id = Sample::function_id_of(&id);

    // A rejection has its function in the column `record`. A sample has no such column.
    let record = object_in(row, "record");
    let name = Rejection::function_name_in(&record, text_of(row.get("detail")))
        .unwrap_or_else(|| text_of(row.get("function_name")))
        .to_owned();

    let kind = if id == query || function_id == query {
        MatchKind::Id
    } else if name == query || had_name_before_masking(row, query) || is_derived_from(function_id, query) {
        MatchKind::Name
    } else if is_file_in_id(function_id, query) || is_file_in_meta(row, &record, query) {
        MatchKind::File
    } else {
        return None;
    };

    let reason = row.get("reason").and_then(Value::as_str).map(str::to_owned);
    Some(MatchingRow { kind, id, name, reason, file: file.to_owned() })
}

fn had_name_before_masking(row: &Columns, name: &str) -> bool {
    text_of(object_in(row, "provenance").get("source_name")) == name
}

/// The id of a derived function is that of its parent, followed by `~` and more.
fn is_derived_from(function_id: &str, parent_id: &str) -> bool {
    function_id.strip_prefix(parent_id).is_some_and(|rest| rest.starts_with('~'))
}

/// An id begins with the path of its file, followed by `#`, `@` or `:`. A colon may also belong to the path, so both
/// readings are tried.
fn is_file_in_id(function_id: &str, query: &str) -> bool {
    let with_colons = function_id.split(['#', '@']).next().unwrap_or_default();
    let before_colon = with_colons.split(':').next().unwrap_or_default();
    is_same_file(with_colons, query) || is_same_file(before_colon, query)
}

/// If a function comes from a row of a table, the metadata of that row may name its original file.
fn is_file_in_meta(row: &Columns, record: &Value, query: &str) -> bool {
    let meta = record.get("meta").cloned().unwrap_or_else(|| object_in(row, "meta"));
    ["path", "max_stars_repo_path"].iter().any(|key| is_same_file(text_of(meta.get(key)), query))
}

/// Whether one of the two paths is the end of the other.
fn is_same_file(path: &str, query: &str) -> bool {
    let query_is_end = Path::new(path).ends_with(query.trim_start_matches("./"));
    let path_is_end = !path.is_empty() && Path::new(query).ends_with(path);
    query_is_end || path_is_end
}

/// The text of a value, or an empty text if the value is missing or has another type.
fn text_of(value: Option<&Value>) -> &str {
    value.and_then(Value::as_str).unwrap_or_default()
}

/// The object in a column, or null. Parquet stores objects as JSON texts.
fn object_in(row: &Columns, column: &str) -> Value {
    match row.get(column) {
        Some(Value::String(json)) => serde_json::from_str(json).unwrap_or_default(),
        other => other.cloned().unwrap_or_default(),
    }
}
