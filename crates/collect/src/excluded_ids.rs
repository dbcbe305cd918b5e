use std::{
    collections::HashSet,
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
};

use anyhow::{Context, ensure};
use arrow_array::cast::AsArray;
use parquet::arrow::{ProjectionMask, arrow_reader::ParquetRecordBatchReaderBuilder};
use records::Sample;
use runtime::{error::Failure, format::ensure_readable, output_folder::numbered_files, saved_state::read_json};
use serde::Deserialize;

/// Ids of everything that earlier runs accepted or rejected (`--exclude`), stored as hashes.
pub(super) struct ExcludedIds(HashSet<blake3::Hash>);

impl ExcludedIds {
    /// Reads output folders of earlier runs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a folder is not an output of case2code.
    pub fn read(folders: &[PathBuf]) -> Result<Self, Failure> {
        let mut ids = HashSet::new();
        for folder in folders {
            let found = ids_of(folder);
            ids.extend(found.map_err(|error| Failure::Usage(format!("--exclude {}: {error:#}", folder.display())))?);
        }
        Ok(Self(ids))
    }

    pub fn contains(&self, id: &str) -> bool {
        !self.0.is_empty() && self.0.contains(&blake3::hash(id.as_bytes()))
    }
}

/// The files with the samples and rejections of a run.
pub(super) fn parts_of(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let run: serde_json::Value = read_json(&out.join("run.json"))?.unwrap_or_default();
    ensure_readable(run["identity"]["schema"].as_u64().unwrap_or(0), out.display())?;
    let mut parts = Vec::new();
    for folder in ["data", "validation", "rejected"] {
        parts.extend(numbered_files(&out.join(folder), &["parquet", "jsonl"])?.into_iter().map(|(_, part)| part));
    }
    Ok(parts)
}

fn ids_of(folder: &Path) -> anyhow::Result<Vec<blake3::Hash>> {
    let mut ids = Vec::new();
    for part in parts_of(folder)? {
        let add = |id: &str| ids.push(blake3::hash(Sample::function_id_of(id).as_bytes()));
        read_ids(&part, add).with_context(|| format!("reading {}", part.display()))?;
    }
    ensure!(!ids.is_empty(), "this is not an output folder: data/ and rejected/ contain nothing");
    Ok(ids)
}

fn read_ids(part: &Path, mut add: impl FnMut(&str)) -> anyhow::Result<()> {
    #[derive(Deserialize)]
    struct Row {
        id: String,
    }
    let file = File::open(part)?;
    if part.extension().is_some_and(|extension| extension == "jsonl") {
        for row in serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter::<Row>() {
            add(&row?.id);
        }
        return Ok(());
    }
    let reader = ParquetRecordBatchReaderBuilder::try_new(file)?;
    let only_ids = ProjectionMask::columns(reader.parquet_schema(), ["id"]);
    for batch in reader.with_projection(only_ids).build()? {
        let batch = batch?;
        let ids = batch.column_by_name("id").and_then(AsArray::as_string_opt::<i32>).context("no column `id`")?;
        ids.iter().flatten().for_each(&mut add);
    }
    Ok(())
}
