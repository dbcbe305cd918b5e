//! Reads the hashes of one table of an earlier output, such as `data/part-00003.parquet`.
//!
//! `--exclude` recognises functions by these hashes. The manifest of the table's shard already contains them. So the
//! table itself is read only if it has no usable manifest, or was changed.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context, anyhow};
use runtime::output_folder::shard_manifest::{self, ShardManifest};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    compat::FailureNotes,
    known::{KnownFunction, code_of},
    rejections::rejection_key,
};
use crate::reading::unique_ids::hash;

/// The second line of a shard's manifest.
#[derive(Serialize, Deserialize)]
pub struct KnownFunctions {
    /// The [`KnownFunction::RULES`] by which the functions were hashed.
    rules: u8,
    /// The functions in each table of the shard, by the folder of the table.
    pub by_folder: BTreeMap<String, Vec<KnownFunction>>,
}

impl KnownFunctions {
    /// Removes the functions that have failed.
    pub fn forget_failed(&mut self) {
        for functions in self.by_folder.values_mut() {
            functions.retain(|function| !function.has_failed);
        }
    }
}

impl Default for KnownFunctions {
    fn default() -> Self {
        Self { rules: KnownFunction::RULES, by_folder: BTreeMap::new() }
    }
}

/// What `--exclude` needs of one table.
#[derive(Default)]
pub(super) struct TableHashes {
    /// The number of rows. If the hashes come from a manifest, this is the number of items in the whole shard.
    pub rows: usize,
    pub functions: Vec<KnownFunction>,
    /// The [`rejection_key`]s of what the collector has rejected.
    pub rejections: Vec<u64>,
}

impl TableHashes {
    pub fn read(table: &Path) -> anyhow::Result<Self> {
        match Self::in_manifest(table)? {
            Some(hashes) => Ok(hashes),
            None => Self::of_rows(table).with_context(|| format!("reading {}", table.display())),
        }
    }

    /// Reads the hashes from the manifest. Returns `None` if the manifest is missing or cannot be used instead of the
    /// table.
    fn in_manifest(table: &Path) -> anyhow::Result<Option<Self>> {
        // A table is at `OUT/data/part-00003.parquet`, so the output folder is two levels above it.
        let Some(out) = table.ancestors().nth(2) else { return Ok(None) };
        let name = table.strip_prefix(out)?.to_string_lossy();
        let Some((folder, shard)) = folder_and_shard(&name) else { return Ok(None) };

        let Some(manifest) = ShardManifest::<FailureNotes>::open(&shard_manifest::path(out, shard))? else {
            return Ok(None);
        };
        if !manifest.head.has_unchanged(out, &name) {
            return Ok(None);
        }

        let (head, mut known, items) = manifest.body::<KnownFunctions>()?;
        let functions = known.by_folder.remove(folder).unwrap_or_default();
        let is_rejected_folder = folder == "rejected";
        if known.rules != KnownFunction::RULES || (is_rejected_folder && head.notes.hide_failures(&functions)) {
            return Ok(None);
        }

        let mut rejections = Vec::new();
        if is_rejected_folder {
            let rejected_by_collector = items.iter().filter(|item| !item.key.is_function && !item.is_unlicensed);
            rejections.extend(rejected_by_collector.map(|item| rejection_key(item.key.id, item.key.code)));
        }
        Ok(Some(Self { rows: items.len(), functions, rejections }))
    }

    fn of_rows(table: &Path) -> anyhow::Result<Self> {
        let columns = ["id", "code", "original_code", "record", "family", "stage", "reason"];
        let mut hashes = Self::default();

        for row in tables::open_path(table, &tables::Options::new(&columns))? {
            let mut row = Value::Object(row?.columns.map_err(|error| anyhow!("{error}"))?);
            // Parquet has the record of a rejection as text.
            if let Some(record) = row["record"].as_str().and_then(|text| serde_json::from_str(text).ok()) {
                row["record"] = record;
            }
            hashes.add_row(&row)?;
        }
        Ok(hashes)
    }

    fn add_row(&mut self, row: &Value) -> anyhow::Result<()> {
        self.rows += 1;

        // A record with a lineage is a function that a model has derived, so the run has worked on it.
        let is_rejected_by_collector = row["stage"] == "collect" && row["record"].get("lineage").is_none();
        if !is_rejected_by_collector {
            self.functions.push(KnownFunction::of_row(row)?);
        } else if row["reason"] != "license" {
            // A rejection for the licence is not remembered, because the licence may be clear by now.
            let id = row["id"].as_str().context("no column `id`")?;
            self.rejections.push(rejection_key(hash(id), hash(code_of(&row["record"]))));
        }
        Ok(())
    }
}

/// Splits a name such as `data/part-00003.parquet` into `data` and 3.
fn folder_and_shard(name: &str) -> Option<(&str, u64)> {
    let (folder, rest) = name.split_once("/part-")?;
    let shard = rest.split('.').next()?.parse().ok()?;
    Some((folder, shard))
}
