//! Remembers which items the written shards of an unfinished run contain.

use std::path::PathBuf;

use anyhow::ensure;
use dataset::{
    output::{read, rows::Row},
    stages,
};
use records::{Rejection, Sample, message::ItemKey};
use runtime::saved_state;

use super::output_folder::OutputFolder;
use crate::resume::keys;

fn path(folder: &OutputFolder, shard: u64) -> PathBuf {
    folder.state_file(&format!("keys-{shard:05}.json"))
}

pub fn save(folder: &OutputFolder, shard: u64, keys: &[ItemKey]) -> anyhow::Result<()> {
    saved_state::replace(&path(folder, shard), &serde_json::to_vec(keys)?)
}

/// The items of a written shard. Formats 1 and 2 have no such list, so it is made from the shard's files.
pub fn load(folder: &OutputFolder, shard: u64) -> anyhow::Result<Vec<ItemKey>> {
    if let Some(keys) = saved_state::read_json(&path(folder, shard))? {
        return Ok(keys);
    }
    let records = folder.path().join(stages::FOLDER).join(format!("outcomes/part-{shard:05}.jsonl.zst"));
    let mut found = Vec::new();
    if records.exists() {
        found = stages::records(&records)?.map(|record| keys::of_outcome(&record?)).collect::<Result<_, _>>()?;
    } else {
        for sample in rows::<Sample>(folder, shard) {
            let sample = sample?;
            found.push(keys::key(sample.function_id(), &sample.code, true));
        }
        found.dedup(); // a function may have several samples
        for rejection in rows::<Rejection>(folder, shard) {
            found.push(keys::of_rejection(&rejection?));
        }
    }
    ensure!(!found.is_empty(), "{}: the files of shard {shard} are missing", folder.path().display());
    save(folder, shard, &found)?;
    Ok(found)
}

fn rows<R: Row + 'static>(folder: &OutputFolder, shard: u64) -> impl Iterator<Item = anyhow::Result<R>> {
    let files = move |name| ["parquet", "jsonl"].map(|end| folder.path().join(format!("{name}/part-{shard:05}.{end}")));
    R::FOLDERS.iter().flat_map(files).filter(|part| part.exists()).flat_map(|part| read::rows(&part))
}
