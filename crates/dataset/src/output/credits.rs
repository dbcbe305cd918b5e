//! The section of a dataset card that names the licences and repositories of the samples.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
    path::Path,
};

use records::{Meta, Sample};
use runtime::parallel;
use serde_json::Value;

use super::table_files::{self, TableFile};

/// Each Markdown table of the section has at most this many rows.
const MAX_ROWS: usize = 200;
const INTRODUCTION: &str = "
## Licences and credits

Each sample keeps the licence of its code. The column `meta`, if the format has it, says what is known of that code's origin.
Most licences require their text and copyright notice beside a copy. These are in the repositories, not in this dataset.
";

/// Common licences of code among those that the Hugging Face Hub accepts in a card's header.
const HUB_LICENSES: &[&str] = &[
    "agpl-3.0",
    "apache-2.0",
    "bsd-2-clause",
    "bsd-3-clause",
    "bsl-1.0",
    "cc-by-4.0",
    "cc-by-sa-4.0",
    "cc0-1.0",
    "epl-2.0",
    "gpl-2.0",
    "gpl-3.0",
    "isc",
    "lgpl-2.1",
    "lgpl-3.0",
    "mit",
    "mpl-2.0",
    "unknown",
    "unlicense",
    "wtfpl",
    "zlib",
];

/// A repository at one commit.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Repository {
    name: String,
    /// Empty if the commit is unknown.
    commit: String,
}

impl Repository {
    fn hash(&self) -> u64 {
        let mut hasher = blake3::Hasher::new();
        hasher.update(self.name.as_bytes()).update(&[0]).update(self.commit.as_bytes());
        u64::from_le_bytes(*hasher.finalize().as_bytes().first_chunk().expect("a hash has 32 bytes"))
    }
}

/// Where the code of a sample comes from.
struct CodeOrigin {
    license: String,
    repository: Option<Repository>,
}

impl CodeOrigin {
    /// Reads the origin from a sample's `meta`. Corpora have different names for the same field.
    fn in_meta(meta: &Meta) -> Self {
        let commit = || first_filled(meta, &["commit"]).unwrap_or_default();
        let repository = repository_of(meta).map(|name| Repository { name, commit: commit() });
        Self { license: license_of(meta), repository }
    }
}

/// The URL or the name of the repository in a sample's `meta`.
pub fn repository_of(meta: &Meta) -> Option<String> {
    first_filled(meta, &records::REPOSITORY_KEYS)
}

/// The licence in a sample's `meta`, or `unknown`.
pub fn license_of(meta: &Meta) -> String {
    first_filled(meta, &assemble::LICENCE_COLUMNS).unwrap_or_else(|| "unknown".to_owned())
}

fn first_filled(meta: &Meta, keys: &[&str]) -> Option<String> {
    keys.iter().filter_map(|key| meta.get(*key)).map(table_cell).find(|text| !text.is_empty())
}

/// What is counted for one licence.
#[derive(Debug)]
struct LicenseCount {
    /// A number that stands for the licence in [`Credits::repository_licenses`], where its name would take more memory.
    id: u32,
    samples: u64,
}

/// A repository with its number of samples. The order puts the repository with the most samples first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct RankedRepository {
    samples: Reverse<u64>,
    repository: Repository,
}

/// Counts samples by where their code comes from. A corpus has a million repositories, so names are stored only for the
/// repositories with the most samples. For the others, only a hash is stored.
#[derive(Debug, Default)]
pub struct Credits {
    /// The counts of each licence, by its name.
    by_license: BTreeMap<String, LicenseCount>,
    /// The number of samples, by the hash of their repository.
    samples_by_repository: HashMap<u64, u64>,
    /// Pairs of the hash of a repository and the id of a licence that occurs in it.
    repository_licenses: BTreeSet<(u64, u32)>,
    /// The [`MAX_ROWS`] repositories with the most samples.
    largest: BTreeSet<RankedRepository>,
}

impl Credits {
    /// Reads the column `meta` of the samples in an output folder.
    pub fn in_folder(out: &Path) -> anyhow::Result<Self> {
        Self::read(&table_files::in_folder::<Sample>(out)?)
    }

    /// Reads the column `meta` of tables of samples.
    pub fn read(tables: &[TableFile]) -> anyhow::Result<Self> {
        let mut credits = Self::default();
        let mut tables = tables.iter();

        let count_all = |origins: anyhow::Result<Vec<CodeOrigin>>| {
            for origin in origins? {
                credits.add(origin);
            }
            anyhow::Ok(())
        };
        parallel::for_each_in_order(|| tables.next(), origins_in, count_all)?;
        Ok(credits)
    }

    /// Counts one sample. This serves formats without the column `meta`, whose credits cannot be read from the files later.
    pub fn count(&mut self, sample: &Sample) {
        self.add(CodeOrigin::in_meta(&sample.meta));
    }

    fn add(&mut self, CodeOrigin { license, repository }: CodeOrigin) {
        let unused_id = self.by_license.len() as u32;
        let license_count = self.by_license.entry(license).or_insert(LicenseCount { id: unused_id, samples: 0 });
        license_count.samples += 1;

        let Some(repository) = repository else { return };
        let hash = repository.hash();
        self.repository_licenses.insert((hash, license_count.id));

        // Update the ranking: remove the repository's entry with the old count, if there is one, and insert an entry
        // with the new count.
        let samples = self.samples_by_repository.entry(hash).or_default();
        let mut ranked = RankedRepository { samples: Reverse(*samples), repository };
        self.largest.remove(&ranked);
        *samples += 1;
        ranked.samples = Reverse(*samples);
        self.largest.insert(ranked);

        if self.largest.len() > MAX_ROWS {
            self.largest.pop_last();
        }
    }

    /// Returns the entry `license` of a card's header.
    pub(super) fn header(&self) -> String {
        let mut hub_ids = BTreeSet::new();
        for expression in self.by_license.keys() {
            // An expression may name several licences, as `(MIT OR GPL-2.0-only)` does.
            let expression = expression.to_lowercase();
            let names = expression.split([' ', ',', '(', ')']).filter(|word| !["", "or", "and"].contains(word));
            hub_ids.extend(names.map(hub_id));
        }

        if hub_ids.is_empty() {
            hub_ids.insert("unknown");
        }
        format!("license:\n- {}\n", Vec::from_iter(hub_ids).join("\n- "))
    }

    /// Returns the section of the card. It is empty if no sample was counted.
    pub(super) fn section(&self) -> String {
        if self.by_license.is_empty() {
            return String::new();
        }
        [INTRODUCTION, &self.license_table(), &self.repository_table()].concat()
    }

    fn license_table(&self) -> String {
        let mut licenses = Vec::from_iter(&self.by_license);
        licenses.sort_by_key(|(_, count)| Reverse(count.samples));

        let rows =
            licenses.iter().take(MAX_ROWS).map(|(license, count)| format!("| {license} | {} |\n", count.samples));
        markdown_table("| licence | samples |\n| --- | --- |", rows.collect(), licenses.len())
    }

    fn repository_table(&self) -> String {
        let mut rows = String::new();
        for RankedRepository { samples: Reverse(samples), repository } in &self.largest {
            let Repository { name, commit } = repository;
            let licenses = self.licenses_of(repository).join("; ");
            rows += &format!("| {name} | {commit:.12} | {licenses} | {samples} |\n");
        }

        let all_samples: u64 = self.by_license.values().map(|count| count.samples).sum();
        let unknown = all_samples - self.samples_by_repository.values().sum::<u64>();
        if !rows.is_empty() && unknown > 0 {
            rows += &format!("| unknown | | | {unknown} |\n");
        }

        let header = "| repository | commit | licence | samples |\n| --- | --- | --- | --- |";
        markdown_table(header, rows, self.samples_by_repository.len())
    }

    fn licenses_of(&self, repository: &Repository) -> Vec<&str> {
        let hash = repository.hash();
        let licenses = self.by_license.iter().filter(|(_, count)| self.repository_licenses.contains(&(hash, count.id)));
        licenses.map(|(name, _)| name.as_str()).collect()
    }
}

/// Reads the origin of each sample in a table.
fn origins_in(table: &TableFile) -> anyhow::Result<Vec<CodeOrigin>> {
    let mut origins = Vec::new();
    table.read(tables::Options::new(&["id", "meta"]), usize::MAX, |row, _| {
        // Parquet stores `meta` as text.
        let cell = row.get("meta").unwrap_or(&Value::Null);
        let parsed_text = cell.as_str().and_then(tables::nested_value);
        let meta = parsed_text.as_ref().unwrap_or(cell).as_object();
        origins.push(CodeOrigin::in_meta(meta.unwrap_or(&Meta::new())));
        Ok(())
    })?;
    Ok(origins)
}

/// Returns the Hub's id for the lower-case name of a licence.
fn hub_id(license: &str) -> &'static str {
    let name = license.trim_end_matches("-only").trim_end_matches("-or-later");
    HUB_LICENSES.iter().copied().find(|id| *id == name).unwrap_or("other")
}

/// Joins the parts of a table. `total` counts all entries, including those that have no room in `rows`.
fn markdown_table(header: &str, rows: String, total: usize) -> String {
    match total {
        0 => String::new(),
        1..=MAX_ROWS => format!("\n{header}\n{rows}"),
        _ => format!("\n{header}\n{rows}\nThese are the {MAX_ROWS} of {total} that have the most samples.\n"),
    }
}

/// Turns a text or a list of texts into the cell of a Markdown table: without markup, and of at most 200 characters.
fn table_cell(value: &Value) -> String {
    let values = match value {
        Value::Array(values) => values.as_slice(),
        _ => std::slice::from_ref(value),
    };
    let text = Vec::from_iter(values.iter().filter_map(Value::as_str)).join(", ");
    format!("{:.200}", text.replace(['|', '<', '>', '[', ']', '`', '\n', '\r'], " ").trim())
}
