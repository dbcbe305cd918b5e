//! Reads and converts the shards of a run that an older release has left unfinished.
//!
//! Up to format 9, a written shard has no manifest. It has three JSON files in the run's state instead: `keys`,
//! `reviewed` and `derived`. Formats 1 and 2 lack these files too.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use anyhow::ensure;
use dataset::{
    output::{Layout, read, rows::Row, upgrade_shards},
    stages,
};
use records::{Rejection, Sample, message::ItemKey};
use runtime::{output_folder::state_file, saved_state};

use crate::items::item_keys;

/// Returns the keys of the items of a shard, or `None` if the shard has no file of keys.
pub fn keys(out: &Path, shard: u64) -> anyhow::Result<Option<Vec<ItemKey>>> {
    saved_state::read_json(&json_file(out, "keys", shard))
}

/// Returns the duplicate key of each reviewed function of a shard, and whether the function was mended.
pub fn reviewed_functions(out: &Path, shard: u64) -> anyhow::Result<Vec<(u64, bool)>> {
    let reviewed: Option<BTreeMap<u64, bool>> = saved_state::read_json(&json_file(out, "reviewed", shard))?;
    Ok(reviewed.unwrap_or_default().into_iter().collect())
}

/// Returns the item number and the program of each derived function of a shard.
pub fn derived_functions(out: &Path, shard: u64) -> anyhow::Result<Vec<(u64, String)>> {
    let derived = saved_state::read_json(&json_file(out, "derived", shard))?;
    Ok(derived.unwrap_or_default())
}

fn json_file(out: &Path, kind: &str, shard: u64) -> PathBuf {
    state_file(out, &format!("{kind}-{shard:05}.json"))
}

/// Converts the `written` shards of format 1 or 2. It is safe to repeat this after a crash.
///
/// The tables get today's columns. Each shard also gets a file of keys now, because an upload deletes the files from
/// which the keys are read.
pub fn upgrade(out: &Path, written: &BTreeSet<u64>, layout: Layout) -> anyhow::Result<()> {
    upgrade_shards(out, layout)?;

    for &shard in written {
        let path = json_file(out, "keys", shard);
        if !path.exists() {
            let keys = keys_from_output(out, shard)?;
            saved_state::replace(&path, &serde_json::to_vec(&keys)?)?;
        }
    }
    Ok(())
}

/// Computes the keys of a shard from its records in `stages/`, or else from its tables.
fn keys_from_output(out: &Path, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let records = out.join(stages::FOLDER).join(format!("outcomes/part-{shard:05}.jsonl.zst"));
    let keys = if records.exists() { keys_from_records(&records)? } else { keys_from_tables(out, shard)? };

    ensure!(!keys.is_empty(), "{}: the files of shard {shard} are missing", out.display());
    Ok(keys)
}

fn keys_from_records(records: &Path) -> anyhow::Result<Vec<ItemKey>> {
    let mut keys = Vec::new();
    for record in stages::records(records)? {
        keys.push(item_keys::of_outcome(&record?)?.key);
    }
    Ok(keys)
}

/// Computes the keys of a shard from its tables. They are not in the order of the items.
pub fn keys_from_tables(out: &Path, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let mut keys = Vec::new();
    for sample in rows::<Sample>(out, shard) {
        let sample = sample?;
        keys.push(item_keys::key(sample.function_id(), &sample.code, true));
    }
    // A function may have several samples.
    keys.dedup();

    for rejection in rows::<Rejection>(out, shard) {
        keys.push(item_keys::of_rejection(&rejection?));
    }
    Ok(keys)
}

/// Reads the rows of type `R` from all tables of a shard.
fn rows<R: Row + 'static>(out: &Path, shard: u64) -> impl Iterator<Item = anyhow::Result<R>> {
    let possible_files = R::FOLDERS.iter().flat_map(move |folder| {
        ["parquet", "jsonl"].map(|extension| out.join(format!("{folder}/part-{shard:05}.{extension}")))
    });
    possible_files.filter(|file| file.exists()).flat_map(|file| read::rows(&file))
}
