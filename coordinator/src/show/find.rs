//! Finds the samples and rejections that an id, the name of a function or a file stands for.

use std::path::{Path, PathBuf};

use dataset::{
    input::{self, Columns, Dataset},
    output::{counts::RunCounts, read},
};
use records::{RawRejection, Rejection, Sample};
use runtime::{
    error::Failure,
    output_folder::{read_manifest, shard_manifest},
    parallel, print_note,
};
use serde_json::{Value, json};

use crate::{destination::names::shard_of, items::item_keys, sink::manifest::Manifest};

/// A run with more rejections is searched for a name or a file among them only if no sample has it.
const MAX_UNASKED_REJECTIONS: u64 = 200_000;

/// What a row has in common with the query. Only the best kind that occurs is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Match {
    Id,
    Name,
    File,
}

/// A row that matches.
pub struct Found {
    pub kind: Match,
    pub id: String,
    pub name: String,
    /// Why it was rejected. `None` for a sample.
    pub reason: Option<String>,
    pub file: PathBuf,
}

/// Reads only the columns that it needs. The records of rejections are large, so they are read only if no id matches.
pub fn find(dataset: &Dataset, query: &str) -> Result<Vec<Found>, Failure> {
    let files = dataset.files.iter().filter(|file| !(file.has_both_splits && file.is_for_validation));
    let samples: Vec<PathBuf> = files.map(|file| file.path.clone()).collect();
    let rejections = if dataset.is_whole_folder { read::parts::<Rejection>(&dataset.path)? } else { Vec::new() };
    let has_id = |row: &Found| row.kind == Match::Id;
    let mut found = scan(&samples, |file| in_columns(file, &["id", "reason"], query))?;
    found.retain(has_id);
    if found.is_empty() {
        found = scan(&rejections, |file| match may_have_id(&dataset.path, file, query)? {
            true => in_columns(file, &["id", "reason"], query),
            false => Ok(Vec::new()),
        })?;
        found.retain(has_id);
    }
    if !found.is_empty() {
        return Ok(found);
    }
    found = scan(&samples, |file| in_columns(file, &["id", "function_name", "meta", "provenance"], query))?;
    let rejected = read_manifest::<RunCounts>(&dataset.path).map_or(0, |run| run.counts.rejected);
    if !found.is_empty() && rejected > MAX_UNASKED_REJECTIONS {
        print_note!(
            "the {rejected} rejections were not searched, because a sample matches; `case2code view` searches them"
        );
    } else {
        found.extend(scan(&rejections, |file| in_rejections(file, query))?);
    }
    let best = found.iter().map(|row| row.kind).min();
    found.retain(|row| Some(row.kind) == best);
    Ok(found)
}

type Scanned = Result<Vec<Found>, Failure>;

fn scan(files: &[PathBuf], in_file: impl Fn(&PathBuf) -> Scanned + Sync) -> Scanned {
    let (mut files, mut found) = (files.iter(), Vec::new());
    parallel::for_each_in_order(|| files.next(), in_file, |rows| rows.map(|rows| found.extend(rows)))?;
    Ok(found)
}

fn in_columns(file: &Path, columns: &[&str], query: &str) -> Scanned {
    let rows = input::rows(file, Some(columns));
    rows.filter_map(|row| row.map(|(_, row)| compare(&row, query, file)).transpose()).collect()
}

/// False if the manifest of a table's shard has no item with this id.
fn may_have_id(out: &Path, table: &Path, id: &str) -> anyhow::Result<bool> {
    let name = table.strip_prefix(out)?.to_string_lossy();
    let manifest = shard_of(&name).map(|shard| Manifest::open(&shard_manifest::path(out, shard))).transpose()?;
    let Some(manifest) = manifest.flatten().filter(|it| it.head.has_unchanged(out, &name)) else { return Ok(true) };
    let hash = item_keys::key(id, "", false).id;
    Ok(manifest.items()?.iter().any(|item| item.key.id == hash))
}

/// Parses a record only if its row has the last part of the query somewhere.
fn in_rejections(file: &Path, query: &str) -> Scanned {
    let needle = Path::new(query).file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let quoted = json!(needle).to_string();
    let in_json = &quoted[1..quoted.len() - 1];
    let mut found = Vec::new();
    for row in read::rows::<RawRejection>(file) {
        let row = row?;
        if (row.id.contains(needle) || row.detail.contains(needle) || row.record.get().contains(in_json))
            && let Value::Object(columns) = json!(row)
        {
            found.extend(compare(&columns, query, file));
        }
    }
    Ok(found)
}

fn compare(row: &Columns, query: &str, file: &Path) -> Option<Found> {
    let text = |value: Option<&Value>| value.and_then(Value::as_str).unwrap_or_default().to_owned();
    // Parquet has objects as text.
    let object = |name: &str| match row.get(name) {
        Some(Value::String(json)) => serde_json::from_str(json).unwrap_or_default(),
        other => other.cloned().unwrap_or_default(),
    };
    let (id, record) =
        (row.get("id").map(|id| id.as_str().map_or_else(|| id.to_string(), str::to_owned))?, object("record"));
    let name = Rejection::function_name_in(&record, &text(row.get("detail")))
        .map_or_else(|| text(row.get("function_name")), str::to_owned);
    let masked_name = || text(object("provenance").get("source_name"));
    let meta = record.get("meta").cloned().unwrap_or_else(|| object("meta"));
    let function = Sample::function_id_of(&id);
    let paths = [&['#', '@'][..], &[':', '#', '@']].map(|marks| function.split(marks).next().unwrap_or_default());
    let is_file = |path: &str| {
        Path::new(path).ends_with(query.trim_start_matches("./"))
            || !path.is_empty() && Path::new(query).ends_with(path)
    };
    let kind = if id == query || function == query {
        Match::Id
    } else if name == query
        || masked_name() == query
        || function.strip_prefix(query).is_some_and(|rest| rest.starts_with('~'))
    {
        Match::Name
    } else if paths.into_iter().any(is_file)
        || ["path", "max_stars_repo_path"].iter().any(|it| is_file(&text(meta.get(it))))
    {
        Match::File
    } else {
        return None;
    };
    let reason = row.get("reason").and_then(Value::as_str).map(str::to_owned);
    Some(Found { kind, id, name, reason, file: file.to_owned() })
}
