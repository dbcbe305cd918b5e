//! Reads the failed functions of a finished run.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{BufWriter, Write as _},
    path::{Path, PathBuf},
};

use dataset::{
    output::{read, rows::REJECTED},
    stages,
};
use records::{
    Function, RawRejection,
    reason::{Reason, StageName},
};
use runtime::output_folder::{PART_FOLDERS, numbered_files, shard_manifest};
use store::sink::manifest::Manifest;

/// The failed functions of a run.
pub struct FailedFunctions {
    /// Has each function as a line of JSON.
    pub file: PathBuf,
    /// The stage and the reason of each failure, by the number of its shard.
    pub by_shard: BTreeMap<u64, Vec<(StageName, Reason)>>,
    /// The number after the last shard of the run.
    pub next_shard: u64,
}

impl FailedFunctions {
    /// Writes the failed functions of the run in `out` to `file`. A table is read only if it may have one.
    pub fn read(out: &Path, file: PathBuf) -> anyhow::Result<Self> {
        let mut lines = BufWriter::new(File::create(&file)?);
        let mut by_shard: BTreeMap<u64, Vec<_>> = BTreeMap::new();

        for (shard, table) in numbered_files(&out.join(REJECTED), &["parquet", "jsonl"])? {
            let manifest = Manifest::open(&shard_manifest::path(out, shard))?;
            if manifest.is_some_and(|manifest| manifest.head.notes.of_functions.failed() == 0) {
                continue;
            }

            for rejection in read::rows::<RawRejection>(&table) {
                let rejection = rejection?;
                let Some(function) = function_to_retry(&rejection) else { continue };
                serde_json::to_writer(&mut lines, &function)?;
                lines.write_all(b"\n")?;
                by_shard.entry(shard).or_default().push((rejection.stage, rejection.reason));
            }
        }
        lines.flush()?;

        let next_shard = shard_files(out)?.keys().last().map_or(0, |last| last + 1);
        Ok(Self { file, by_shard, next_shard })
    }

    pub fn count(&self) -> u64 {
        self.by_shard.values().map(|failures| failures.len() as u64).sum()
    }
}

/// Returns the function of a failure, as the collector gave it. A file on which the collector has failed has none.
pub fn function_to_retry(rejection: &RawRejection) -> Option<Function> {
    if !rejection.reason.is_failure() || rejection.is_of_collector() {
        return None;
    }

    // With `--derive`, the model starts again from the seed.
    let mut function: Function = serde_json::from_str(rejection.record.get()).ok()?;
    if let Some(lineage) = &mut function.lineage {
        lineage.is_mended = false;
        function.code.clone_from(&lineage.seed);
    }
    Some(function)
}

/// Lists the files of each shard of an output, by their paths within it.
pub fn shard_files(out: &Path) -> anyhow::Result<BTreeMap<u64, Vec<PathBuf>>> {
    let mut files: BTreeMap<u64, Vec<PathBuf>> = BTreeMap::new();
    for folder in PART_FOLDERS.into_iter().chain([stages::OUTCOMES, shard_manifest::FOLDER]) {
        let extensions = ["parquet", "jsonl", "jsonl.zst", shard_manifest::EXTENSION];
        for (shard, path) in numbered_files(&out.join(folder), &extensions)? {
            files.entry(shard).or_default().push(path.strip_prefix(out)?.to_owned());
        }
    }
    Ok(files)
}
