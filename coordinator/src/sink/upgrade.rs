//! Converts the files of a run that an older release has left unfinished.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

use anyhow::ensure;
use dataset::{
    output::{Layout, read, rows::Row, upgrade_parts},
    stages,
};
use records::{Rejection, Sample, message::ItemKey};
use runtime::{
    output_folder::{OutputFolder, state_file},
    saved_state,
};

use super::state::RunState;
use crate::items::item_keys;

/// Up to format 9, a written shard has three files of JSON in the state, in place of its manifest.
fn older_file(out: &Path, kind: &str, shard: u64) -> PathBuf {
    state_file(out, &format!("{kind}-{shard:05}.json"))
}

pub fn older_keys(out: &Path, shard: u64) -> anyhow::Result<Option<Vec<ItemKey>>> {
    saved_state::read_json(&older_file(out, "keys", shard))
}

/// The reviewed functions of a shard, and the derived ones.
type OlderKept = (Vec<(u64, bool)>, Vec<(u64, String)>);

pub fn older_kept(out: &Path, shard: u64) -> anyhow::Result<OlderKept> {
    let reviewed: Option<BTreeMap<u64, bool>> = saved_state::read_json(&older_file(out, "reviewed", shard))?;
    let derived = saved_state::read_json(&older_file(out, "derived", shard))?;
    Ok((reviewed.into_iter().flatten().collect(), derived.unwrap_or_default()))
}

/// For formats 1 and 2: gives the written shards today's columns, and lists their items before an upload deletes their files. It is safe to
/// repeat this after a crash.
pub fn upgrade_files(folder: &OutputFolder, state: &RunState, layout: Layout) -> anyhow::Result<()> {
    upgrade_parts(folder.path(), layout)?;
    for &shard in &state.written {
        let path = older_file(folder.path(), "keys", shard);
        if !path.exists() {
            saved_state::replace(&path, &serde_json::to_vec(&keys_in_files(folder, shard)?)?)?;
        }
    }
    Ok(())
}

fn keys_in_files(folder: &OutputFolder, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let records = folder.path().join(stages::FOLDER).join(format!("outcomes/part-{shard:05}.jsonl.zst"));
    let mut found = Vec::new();
    if records.exists() {
        found = stages::records(&records)?
            .map(|record| anyhow::Ok(item_keys::of_outcome(&record?)?.key))
            .collect::<Result<_, _>>()?;
    } else {
        for sample in rows::<Sample>(folder, shard) {
            let sample = sample?;
            found.push(item_keys::key(sample.function_id(), &sample.code, true));
        }
        found.dedup(); // a function may have several samples
        for rejection in rows::<Rejection>(folder, shard) {
            found.push(item_keys::of_rejection(&rejection?));
        }
    }
    ensure!(!found.is_empty(), "{}: the files of shard {shard} are missing", folder.path().display());
    Ok(found)
}

fn rows<R: Row + 'static>(folder: &OutputFolder, shard: u64) -> impl Iterator<Item = anyhow::Result<R>> {
    let files = move |name| ["parquet", "jsonl"].map(|end| folder.path().join(format!("{name}/part-{shard:05}.{end}")));
    R::FOLDERS.iter().flat_map(files).filter(|part| part.exists()).flat_map(|part| read::rows(&part))
}
