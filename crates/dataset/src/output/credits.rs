//! The section of a dataset card that names the licences and repositories of the samples.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, HashMap},
    path::Path,
};

use records::Sample;
use runtime::parallel;
use serde_json::Value;

use super::table_files::{self, TableFile};

/// A table has at most so many rows.
const MAX_ROWS: usize = 200;
const HEAD: &str = "
## Licences and credits

Each sample keeps the licence of its code. The column `meta`, if the format has it, says what is known of that code's origin.
Most licences require their text and copyright notice beside a copy. These are in the repositories, not in this dataset.
";

/// Common licences of code among those that the Hub accepts in a card's header.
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

/// A repository and its commit.
type Repository = (String, String);

/// Counts samples by where their code comes from. A corpus has a million repositories, so only the largest keep their names.
#[derive(Debug, Default)]
pub struct Credits {
    /// For each licence, its number among them, and the number of its samples.
    by_license: BTreeMap<String, (u32, u64)>,
    /// The number of samples, by the hash of their repository.
    by_repository: HashMap<u64, u64>,
    /// The hash of a repository with the number of each of its licences.
    licenses: BTreeSet<(u64, u32)>,
    largest: BTreeSet<(Reverse<u64>, Repository)>,
}

impl Credits {
    /// Reads the column `meta` of the samples in an output folder.
    pub fn in_folder(out: &Path) -> anyhow::Result<Self> {
        Self::read(&table_files::in_folder::<Sample>(out)?)
    }

    /// Reads the column `meta` of tables of samples.
    pub fn read(tables: &[TableFile]) -> anyhow::Result<Self> {
        let origins_in = |table: &TableFile| {
            let mut origins = Vec::new();
            table.read(tables::Options::new(&["id", "meta"]), usize::MAX, |row, _| {
                let meta = row.get("meta").unwrap_or(&Value::Null);
                origins.push(origin_in(meta.as_str().and_then(tables::nested_value).as_ref().unwrap_or(meta)));
                Ok(())
            })?;
            anyhow::Ok(origins)
        };
        let (mut credits, mut tables) = (Self::default(), tables.iter());
        parallel::for_each_in_order(
            || tables.next(),
            origins_in,
            |origins| origins.map(|origins| origins.into_iter().for_each(|origin| credits.add(origin))),
        )?;
        Ok(credits)
    }

    /// Counts a sample that may be written without its `meta`.
    pub fn count(&mut self, sample: &Sample) {
        self.add(origin_in(&serde_json::json!(sample.meta)));
    }

    fn add(&mut self, (license, repository): (String, Option<Repository>)) {
        let next_number = self.by_license.len() as u32;
        let (license, samples) = self.by_license.entry(license).or_insert((next_number, 0));
        *samples += 1;
        let Some(repository) = repository else { return };
        let hash = hash_of(&repository);
        self.licenses.insert((hash, *license));
        let count = self.by_repository.entry(hash).or_default();
        let before = (Reverse(*count), repository);
        *count += 1;
        self.largest.remove(&before);
        self.largest.insert((Reverse(*count), before.1));
        if self.largest.len() > MAX_ROWS {
            self.largest.pop_last();
        }
    }

    /// The entry `license` of a card's header.
    pub(super) fn header(&self) -> String {
        let mut ids = BTreeSet::new();
        for license in self.by_license.keys().map(|license| license.to_lowercase()) {
            let names = license.split([' ', ',', '(', ')']).filter(|word| !["", "or", "and"].contains(word));
            for name in names.map(|name| name.trim_end_matches("-only").trim_end_matches("-or-later")) {
                ids.insert(HUB_LICENSES.iter().copied().find(|id| *id == name).unwrap_or("other"));
            }
        }
        if ids.is_empty() {
            ids.insert("unknown");
        }
        format!("license:\n- {}\n", Vec::from_iter(ids).join("\n- "))
    }

    /// The section, or nothing without samples.
    pub(super) fn section(&self) -> String {
        if self.by_license.is_empty() {
            return String::new();
        }
        let mut licenses = Vec::from_iter(&self.by_license);
        licenses.sort_by_key(|(_, (_, count))| Reverse(*count));
        let rows = licenses.iter().take(MAX_ROWS).map(|(license, (_, count))| format!("| {license} | {count} |\n"));
        let of_licenses = table("| licence | samples |\n| --- | --- |", rows.collect(), licenses.len());
        let rows = self.largest.iter().map(|(Reverse(count), repository @ (name, commit))| {
            let hash = hash_of(repository);
            let own = self.by_license.iter().filter(|(_, (number, _))| self.licenses.contains(&(hash, *number)));
            let own = Vec::from_iter(own.map(|(license, _)| license.as_str())).join("; ");
            format!("| {name} | {commit:.12} | {own} | {count} |\n")
        });
        let header = "| repository | commit | licence | samples |\n| --- | --- | --- | --- |";
        [HEAD, &of_licenses, &table(header, rows.collect(), self.by_repository.len())].concat()
    }
}

/// The licence and the repository in a sample's `meta`.
fn origin_in(meta: &Value) -> (String, Option<Repository>) {
    let first = |keys: &[&str]| keys.iter().map(|key| cell(&meta[key])).find(|text| !text.is_empty());
    let license = first(&assemble::LICENCE_COLUMNS).unwrap_or_else(|| "unknown".to_owned());
    (license, first(&["repo_url", "repo_name", "max_stars_repo_name"]).map(|name| (name, cell(&meta["commit"]))))
}

fn hash_of((name, commit): &Repository) -> u64 {
    let hash = blake3::Hasher::new().update(name.as_bytes()).update(&[0]).update(commit.as_bytes()).finalize();
    u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// `rows` are the largest of `total`.
fn table(header: &str, rows: String, total: usize) -> String {
    match total {
        0 => String::new(),
        1..=MAX_ROWS => format!("\n{header}\n{rows}"),
        _ => format!("\n{header}\n{rows}\nThese are the {MAX_ROWS} of {total} that have the most samples.\n"),
    }
}

/// A text or a list of texts, without what would be markup.
fn cell(value: &Value) -> String {
    let texts = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    let text = Vec::from_iter(texts.iter().filter_map(Value::as_str)).join(", ");
    format!("{:.200}", text.replace(['|', '<', '>', '[', ']', '`', '\n', '\r'], " ").trim())
}
