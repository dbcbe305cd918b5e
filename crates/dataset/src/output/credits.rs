//! The section of a dataset card that names the licences and repositories of the samples.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use anyhow::{Context as _, anyhow};
use records::Sample;
use serde_json::Value;

use super::read::parts;

/// A table has at most so many rows.
const MAX_ROWS: usize = 200;
/// Further repositories are not counted, so that the memory stays small.
const MAX_COUNTED: usize = 20_000;
const HEAD: &str = "
## Licences and credits

Each sample keeps the licence of its code. Its `meta` says what is known of that code's origin.
Most licences require their text and copyright notice beside a copy. These are in the repositories, not in this dataset.
";

/// Counts samples by where their code comes from.
#[derive(Debug, Default)]
pub struct Credits {
    samples: u64,
    by_license: BTreeMap<String, u64>,
    /// By the repository and its commit: the number of samples, and their licences.
    by_repository: BTreeMap<(String, String), (u64, BTreeSet<String>)>,
}

impl Credits {
    /// Reads the column `meta` of the samples in an output folder.
    pub fn read(out: &Path) -> anyhow::Result<Self> {
        let mut credits = Self::default();
        let options = tables::Options { max_row_bytes: u32::MAX.into(), ..tables::Options::new(&["id", "meta"]) };
        for part in parts::<Sample>(out)? {
            for row in tables::open_path(&part, &options).with_context(|| format!("reading {}", part.display()))? {
                let columns = row?.columns.map_err(|error| anyhow!("reading {}: {error}", part.display()))?;
                let meta = columns.get("meta").unwrap_or(&Value::Null);
                credits.add(meta.as_str().and_then(tables::nested_value).as_ref().unwrap_or(meta));
            }
        }
        Ok(credits)
    }

    fn add(&mut self, meta: &Value) {
        let first = |keys: &[&str]| keys.iter().map(|key| cell(&meta[key])).find(|text| !text.is_empty());
        let license = first(&assemble::LICENCE_COLUMNS).unwrap_or_else(|| "unknown".to_owned());
        self.samples += 1;
        *self.by_license.entry(license.clone()).or_default() += 1;
        let Some(repository) = first(&["repo_url", "repo_name", "max_stars_repo_name"]) else { return };
        let key = (repository, cell(&meta["commit"]));
        if self.by_repository.len() < MAX_COUNTED || self.by_repository.contains_key(&key) {
            let (count, licenses) = self.by_repository.entry(key).or_default();
            *count += 1;
            licenses.insert(license);
        }
    }

    /// The section, or nothing without samples. `total` is the number of samples in the dataset, if not all may be read.
    pub(super) fn section(&self, total: Option<u64>) -> String {
        if self.samples == 0 {
            return String::new();
        }
        let mut text = HEAD.to_owned();
        if let Some(total) = total.filter(|total| *total > self.samples) {
            text += &format!("These tables count only {} of the {total} samples.\n", self.samples);
            text += "The card of `case2code select` counts all.\n";
        }
        let mut licenses = Vec::from_iter(&self.by_license);
        licenses.sort_by_key(|(_, count)| Reverse(**count));
        let rows = licenses.iter().map(|(license, count)| format!("| {license} | {count} |\n"));
        text += &table("| licence | samples |\n| --- | --- |", rows.collect());
        let mut repositories = Vec::from_iter(&self.by_repository);
        repositories.sort_by_key(|(_, (count, _))| Reverse(*count));
        let rows = repositories.iter().map(|((name, commit), (count, licenses))| {
            let licenses = Vec::from_iter(licenses.iter().map(String::as_str)).join("; ");
            format!("| {name} | {commit:.12} | {licenses} | {count} |\n")
        });
        text + &table("| repository | commit | licence | samples |\n| --- | --- | --- | --- |", rows.collect())
    }
}

fn table(header: &str, rows: Vec<String>) -> String {
    match rows.len() {
        0 => String::new(),
        1..=MAX_ROWS => format!("\n{header}\n{}", rows.concat()),
        _ => format!("\n{header}\n{}\nThere are more than these {MAX_ROWS}.\n", rows[..MAX_ROWS].concat()),
    }
}

/// A text or a list of texts, without what would be markup.
fn cell(value: &Value) -> String {
    let texts = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let text = Vec::from_iter(texts.iter().filter_map(Value::as_str)).join(", ");
    format!("{:.200}", text.replace(['|', '<', '>', '[', ']', '`', '\n', '\r'], " ").trim())
}
