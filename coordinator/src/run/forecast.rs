//! Estimates the CPU time, the files and the disk that a run will need, apart from what the model's server needs.

use collect::{CollectSettings, Item};
use dataset::output::{
    Format, Layout,
    shard_file::{self, ROW_GROUP_ROWS},
};
use records::{RawRejection, Rejection, json_size};
use store::sharding::Sharding;
use worker_llm::estimate::WantedSamples;

// The CPU seconds needed for one function, variant or item. docs/performance.md has the measurements.
const COLLECTED_FUNCTION_S: f64 = 0.075;
const FUNCTION_WITHOUT_MUTANTS_S: f64 = 0.015;
const DERIVED_FUNCTION_S: f64 = 0.17;
const VARIANT_S: f64 = 0.04;
const ITEM_S: f64 = 0.000_2;

/// Bytes for the row of a sample in Parquet.
const PARQUET_BYTES: f64 = 1_600.0;
/// Bytes for the row of a sample in JSON Lines.
const JSON_BYTES: f64 = 7_000.0;
/// Bytes for the record of a sample in `stages/`.
const RECORD_BYTES: f64 = 2_400.0;
/// Bytes for an item in the manifest of its shard.
const MANIFEST_BYTES: f64 = 17.0;
/// Bytes for a function in the indexes of `--near-duplicates` and `--validation`.
const INDEX_BYTES: f64 = 3_300.0;
/// Bytes that each file needs beyond its rows.
const FILE_BYTES: f64 = 1_500.0;
/// Each run has four files that belong to no shard: `run.json`, the card, the report and the list of inputs.
const OTHER_FILES: u64 = 4;

/// To estimate the compression ratio of rejections, one in this many of their row groups is really compressed.
const MEASURED_EVERY: u64 = 50;

/// Counts the items of a dry run, and estimates from them what the real run needs.
pub struct Forecast {
    sharding: Sharding,
    layout: Layout,
    /// Whether the output keeps the folder `stages/`.
    keeps_stages: bool,
    runs_mutants: bool,
    items: u64,
    functions: u64,
    shards_with_functions: u64,
    last_shard_with_function: Option<u64>,
    /// The size of all rejections as JSON.
    rejected_json_bytes: u64,
    /// The rejections of the row group that will be compressed next.
    group_to_measure: Vec<RawRejection>,
    /// The size of the measured rejections as JSON.
    measured_json_bytes: u64,
    /// The size of the same rejections in a file of the output.
    measured_file_bytes: u64,
}

impl Forecast {
    pub fn new(sharding: Sharding, layout: Layout, keeps_stages: bool, runs_mutants: bool) -> Self {
        Self {
            sharding,
            layout,
            keeps_stages,
            runs_mutants,
            items: 0,
            functions: 0,
            shards_with_functions: 0,
            last_shard_with_function: None,
            rejected_json_bytes: 0,
            group_to_measure: Vec::new(),
            measured_json_bytes: 0,
            measured_file_bytes: 0,
        }
    }

    /// Counts the next item. Items must come in the order of their numbers.
    pub fn add(&mut self, item: Item) -> anyhow::Result<()> {
        match item.outcome {
            Ok(_) => self.add_function(item.index),
            Err(rejection) => self.add_rejection(*rejection)?,
        }
        self.items += 1;
        Ok(())
    }

    fn add_function(&mut self, index: u64) {
        self.functions += 1;

        let shard = self.sharding.shard_of(index);
        if self.last_shard_with_function != Some(shard) {
            self.last_shard_with_function = Some(shard);
            self.shards_with_functions += 1;
        }
    }

    fn add_rejection(&mut self, rejection: Rejection) -> anyhow::Result<()> {
        let bytes = json_bytes(&rejection);
        self.rejected_json_bytes += bytes;

        let earlier_rejections = self.items - self.functions;
        let row_group = earlier_rejections / ROW_GROUP_ROWS as u64;
        if row_group.is_multiple_of(MEASURED_EVERY) {
            self.measured_json_bytes += bytes;
            self.group_to_measure.push(RawRejection::new(rejection)?);
        }

        if self.group_to_measure.len() == ROW_GROUP_ROWS {
            self.measure_group()?;
        }
        Ok(())
    }

    fn measure_group(&mut self) -> anyhow::Result<()> {
        if !self.group_to_measure.is_empty() {
            let group = std::mem::take(&mut self.group_to_measure);
            self.measured_file_bytes += shard_file::size_of(group, self.layout)? as u64;
        }
        Ok(())
    }

    /// Returns the lines to print for an input that is `factor` times as large as the counted items.
    pub fn describe(
        &mut self,
        factor: f64,
        collect: &CollectSettings,
        wanted: &WantedSamples,
    ) -> anyhow::Result<String> {
        self.measure_group()?;

        let hours = self.cpu_hours(factor, collect, wanted.variants);
        let files = self.files(factor, collect.validation.is_some());
        let bytes = self.content_bytes(factor, collect, wanted) + files as f64 * FILE_BYTES;
        Ok(format!(
            "{:<19}{hours:>12.2}\n{:<19}{files:>12}\n{:<19}{:>12.3}\n",
            "CPU hours",
            "files",
            "disk in GB",
            bytes / 1e9
        ))
    }

    fn cpu_hours(&self, factor: f64, collect: &CollectSettings, variants: u32) -> f64 {
        let items = factor * self.items as f64;
        let functions = factor * self.functions as f64;

        let collected_s = if self.runs_mutants { COLLECTED_FUNCTION_S } else { FUNCTION_WITHOUT_MUTANTS_S };
        let function_s = if collect.derive > 0 { DERIVED_FUNCTION_S } else { collected_s };
        let function_with_variants_s = function_s + f64::from(variants) * VARIANT_S;
        (items * ITEM_S + functions * function_with_variants_s) / 3600.0
    }

    /// The size of all rows, records, manifests and indexes.
    fn content_bytes(&self, factor: f64, collect: &CollectSettings, wanted: &WantedSamples) -> f64 {
        let items = factor * self.items as f64;
        let functions = factor * self.functions as f64;
        let records = functions * f64::from(wanted.variants.max(1));
        let samples = records * wanted.tasks.len() as f64 * f64::from(wanted.renderings);

        let compression = self.measured_file_bytes as f64 / self.measured_json_bytes.max(1) as f64;
        let mut bytes = factor * self.rejected_json_bytes as f64 * compression;

        let row_bytes = if self.layout.format == Format::Parquet { PARQUET_BYTES } else { JSON_BYTES };
        bytes += samples * row_bytes;

        // The run's state always has the manifests, and `stages/` has a second copy of them.
        bytes += items * MANIFEST_BYTES;
        if self.keeps_stages {
            bytes += records * RECORD_BYTES + items * MANIFEST_BYTES;
        }

        if collect.near_duplicates.is_some() || collect.validation.is_some() {
            bytes += functions * INDEX_BYTES;
        }
        bytes
    }

    /// The number of files. Each shard with a function is assumed to have samples, although all its functions may be rejected.
    fn files(&self, factor: f64, has_validation: bool) -> u64 {
        let shards = self.sharding.count((factor * self.items as f64) as u64);
        let rejection_files = shards;

        // If only some of the input was counted, the other shards are unknown, so every shard is assumed to have a
        // function.
        let shards_with_functions = if factor > 1.0 { shards } else { self.shards_with_functions };
        let splits = if has_validation { 2 } else { 1 };
        let sample_files = shards_with_functions * splits;

        // `stages/` has the records and the manifest of each shard, and one file that names their format.
        let stage_files = if self.keeps_stages && shards > 0 { 2 * shards + 1 } else { 0 };

        OTHER_FILES + rejection_files + sample_files + stage_files
    }
}

fn json_bytes(rejection: &Rejection) -> u64 {
    (rejection.id.len() + rejection.detail.len() + json_size::of_value(&rejection.record)) as u64
}
