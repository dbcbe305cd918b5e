//! The CPU time, the files and the disk that a run will need. All leave out the model's server.

use collect::{CollectSettings, Item};
use dataset::output::{
    Format, Layout,
    parts::{self, ROW_GROUP_ROWS},
};
use records::{RawRejection, Rejection, json_size};

use crate::sharding::Sharding;

/// CPU seconds for a collected function, a derived one, a variant, and any item. docs/performance.md has the measurements.
const COLLECTED_S: f64 = 0.075;
const DERIVED_S: f64 = 0.17;
const VARIANT_S: f64 = 0.04;
const ITEM_S: f64 = 0.000_2;

/// Bytes for a function or a variant: its row in Parquet or JSON Lines, and its record.
const PARQUET_BYTES: f64 = 1_600.0;
const JSON_BYTES: f64 = 7_000.0;
const RECORD_BYTES: f64 = 2_400.0;
/// Bytes for an item in the manifest of its shard.
const MANIFEST_BYTES: f64 = 17.0;
/// Bytes for a function in the indexes of `--near-duplicates` and `--validation`.
const INDEX_BYTES: f64 = 3_300.0;
/// What each file needs beyond its rows.
const FILE_BYTES: f64 = 1_500.0;
/// `run.json`, the card, the report and the list of inputs.
const OTHER_FILES: u64 = 4;

/// One in so many row groups of rejections is compressed, to see how small they get.
const MEASURED_EVERY: u64 = 50;

/// Counts the items of a run.
pub struct Forecast {
    sharding: Sharding,
    layout: Layout,
    keeps_stages: bool,
    items: u64,
    functions: u64,
    /// The last shard that has a function, and the number of such shards.
    with_functions: Option<(u64, u64)>,
    /// The size of all rejections as JSON.
    rejected_bytes: u64,
    /// The rows of the group that is being measured.
    group: Vec<RawRejection>,
    /// The size of the measured rejections as JSON, and in a file.
    measured_bytes: (u64, u64),
}

impl Forecast {
    pub fn new(sharding: Sharding, layout: Layout, keeps_stages: bool) -> Self {
        Self {
            sharding,
            layout,
            keeps_stages,
            items: 0,
            functions: 0,
            with_functions: None,
            rejected_bytes: 0,
            group: Vec::new(),
            measured_bytes: (0, 0),
        }
    }

    pub fn add(&mut self, item: Item) -> anyhow::Result<()> {
        let rejections = self.items - self.functions;
        self.items += 1;
        let Err(rejection) = item.outcome else {
            let shard = self.sharding.shard_of(item.index);
            let shards = self.with_functions.map_or(1, |(last, shards)| shards + u64::from(last != shard));
            self.with_functions = Some((shard, shards));
            self.functions += 1;
            return Ok(());
        };
        let bytes = json_bytes(&rejection);
        self.rejected_bytes += bytes;
        if (rejections / ROW_GROUP_ROWS as u64).is_multiple_of(MEASURED_EVERY) {
            self.measured_bytes.0 += bytes;
            self.group.push(RawRejection::new(*rejection)?);
        }
        if self.group.len() == ROW_GROUP_ROWS { self.measure_group() } else { Ok(()) }
    }

    fn measure_group(&mut self) -> anyhow::Result<()> {
        if !self.group.is_empty() {
            self.measured_bytes.1 += parts::size_of(&std::mem::take(&mut self.group), self.layout)? as u64;
        }
        Ok(())
    }

    /// The rows of the table, for an input that is `factor` times as large.
    pub fn describe(&mut self, factor: f64, collect: &CollectSettings, variants: u32) -> anyhow::Result<String> {
        self.measure_group()?;
        let (items, functions) = (factor * self.items as f64, factor * self.functions as f64);
        let function_s = if collect.derive > 0 { DERIVED_S } else { COLLECTED_S };
        let hours = (items * ITEM_S + functions * (function_s + f64::from(variants) * VARIANT_S)) / 3600.0;

        let compression = self.measured_bytes.1 as f64 / self.measured_bytes.0.max(1) as f64;
        let mut bytes = factor * self.rejected_bytes as f64 * compression;
        let samples = functions * f64::from(variants.max(1));
        bytes += samples * if self.layout.format == Format::Parquet { PARQUET_BYTES } else { JSON_BYTES };
        // The state has the manifests too.
        bytes += items * MANIFEST_BYTES;
        if self.keeps_stages {
            bytes += samples * RECORD_BYTES + items * MANIFEST_BYTES;
        }
        if collect.near_duplicates.or(collect.validation).is_some() {
            bytes += functions * INDEX_BYTES;
        }
        let files = self.files(factor, collect.validation.is_some());
        bytes += files as f64 * FILE_BYTES;
        Ok(format!(
            "{:<19}{hours:>12.2}\n{:<19}{files:>12}\n{:<19}{:>12.3}\n",
            "CPU hours",
            "files",
            "disk in GB",
            bytes / 1e9
        ))
    }

    /// It counts a table of samples for each shard with a function, although all of these may be rejected.
    fn files(&self, factor: f64, has_validation: bool) -> u64 {
        let shards = self.sharding.count((factor * self.items as f64) as u64);
        let with_functions = if factor > 1.0 { shards } else { self.with_functions.map_or(0, |(_, shards)| shards) };
        // The records and the manifests, and the file with their format.
        let in_stages = if self.keeps_stages && shards > 0 { 2 * shards + 1 } else { 0 };
        OTHER_FILES + shards + with_functions * (1 + u64::from(has_validation)) + in_stages
    }
}

fn json_bytes(rejection: &Rejection) -> u64 {
    (rejection.id.len() + rejection.detail.len() + json_size::of_value(&rejection.record)) as u64
}
