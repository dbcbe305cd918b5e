//! Converts the files of a run that formats 1 and 2 have left unfinished.

use anyhow::ensure;
use dataset::{
    output::{Layout, read, rows::Row, upgrade_parts},
    stages,
};
use records::{Rejection, Sample, message::ItemKey};
use runtime::output_folder::OutputFolder;

use super::{shard_keys, state::RunState};
use crate::items::item_keys;

/// Gives the written shards today's columns, and lists their items before an upload deletes their files. It is safe to
/// repeat this after a crash.
pub fn upgrade_files(folder: &OutputFolder, state: &RunState, layout: Layout) -> anyhow::Result<()> {
    upgrade_parts(folder.path(), layout)?;
    for &shard in state.written.iter().filter(|shard| !shard_keys::path(folder, **shard).exists()) {
        shard_keys::save(folder, shard, &keys_in_files(folder, shard)?)?;
    }
    Ok(())
}

fn keys_in_files(folder: &OutputFolder, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    let records = folder.path().join(stages::FOLDER).join(format!("outcomes/part-{shard:05}.jsonl.zst"));
    let mut found = Vec::new();
    if records.exists() {
        found = stages::records(&records)?.map(|record| item_keys::of_outcome(&record?)).collect::<Result<_, _>>()?;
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
