//! Reads what older releases have stored. The module [`upgrade`] rewrites their shard files with the current columns.

pub(crate) mod upgrade;

use std::path::Path;

use runtime::{error::Failure, format::ITEM_RULES, manifest::Identity};
use serde_json::{Map, Value};

use crate::output::columns::{Column, SAMPLES};

/// Older releases did not record the origins of examples. Upgraded JSON Lines have this text in place of null, because
/// the library `datasets` takes the types from the first shard file. It would refuse the origins of later files if the
/// first had only null.
pub(crate) const UNKNOWN_ORIGIN: &str = "unknown";

/// Replaces [`UNKNOWN_ORIGIN`] by null in the examples of a row, so that the row can be read as a sample.
pub(crate) fn with_null_origins(row: Value) -> Value {
    replace_origins(row, &UNKNOWN_ORIGIN.into(), &Value::Null)
}

/// Replaces one origin by another in the examples of a row.
fn replace_origins(mut row: Value, from: &Value, to: &Value) -> Value {
    let Some(examples) = row.get_mut("examples").and_then(Value::as_array_mut) else { return row };

    for origin in examples.iter_mut().filter_map(|example| example.get_mut("origin")) {
        if *origin == *from {
            origin.clone_from(to);
        }
    }
    row
}

/// Infers the format version of a table from its columns. It is the version that added the newest column that the table has.
pub(crate) fn format_of_columns(has_column: impl Fn(&str) -> bool) -> u64 {
    let present_columns = SAMPLES.iter().filter(|column| has_column(column.name));
    present_columns.map(|column| column.since).max().unwrap_or(0)
}

/// Version 0.2.0 did not record the split of a sample that `solve` had rejected. If the output `folder` has no
/// validation split, all such samples in `shard_file` must be for training. Otherwise their split is unknown, and this fails.
pub(crate) fn ensure_rejected_samples_are_for_training(shard_file: &Path, folder: &Path) -> Result<(), Failure> {
    let has_validation_split = ["validation", "sft/validation"].iter().any(|name| folder.join(name).exists());
    if !has_validation_split {
        return Ok(());
    }

    let problem = "version 0.2.0 did not record the splits of these samples";
    let remedy = "`solve DATASET --completions SOLVED/answers` scores the saved answers again";
    Err(Failure::Usage(format!("{}: {problem}; {remedy}", shard_file.display())))
}

/// Whether a run has counted its contaminated functions by benchmark. Runs that began with `ITEM_RULES` at version 2 or
/// earlier have a weaker check for contamination and no such counts.
pub(crate) fn counts_by_benchmark(run: &Identity) -> bool {
    let rules_version = run.settings().get(ITEM_RULES).and_then(Value::as_u64);
    rules_version.is_some_and(|version| version > 2)
}

/// Whether all shards of a run have counted their functions by task.
pub(crate) fn counts_by_task(run: &Identity) -> bool {
    run.first_format >= 13
}

/// Whether a row comes from a release that did not have this column yet. The column's default then says what that release
/// did. The row is that old if it has no column that was added at the same time or later.
pub(crate) fn predates_column(row: &Map<String, Value>, column: &Column) -> bool {
    let is_as_new = |other: &Column| other.since >= column.since && row.contains_key(other.name);
    column.since > 0 && !SAMPLES.iter().any(is_as_new)
}

/// Releases before 0.11.0 counted the functions that the writer had declined as reviewed and rejected. Returns whether
/// such functions may be all the reviewed ones, so that they must not make the accepted ones look reviewed.
pub(crate) fn has_only_declined_reviews(reviewed: u64, rejected: u64, accepted_unreviewed: u64) -> bool {
    reviewed == rejected && accepted_unreviewed > 0
}
