//! Recognises what earlier runs accepted or rejected (`--exclude`).
//!
//! Different corpora may use the same ids, such as `train.jsonl:1`. So the code must agree too.

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, ensure};
use records::Sample;
use runtime::{
    error::Failure, format::ensure_readable, output_folder::numbered_files, parallel, saved_state::read_json,
};
use serde_json::Value;

use super::{candidates::Candidate, secrets::MASK, unique_ids::hash};

/// For the hash of each id, the [`digests`] of its code. Without any, the id alone decides.
pub(super) struct ExcludedIds(HashMap<u64, Vec<u64>>);

impl ExcludedIds {
    /// Reads output folders of earlier runs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a folder is not an output of case2code.
    pub fn read(folders: &[PathBuf]) -> Result<Self, Failure> {
        let mut excluded = Self(HashMap::new());
        for folder in folders {
            excluded
                .add(folder)
                .map_err(|error| Failure::Usage(format!("--exclude {}: {error:#}", folder.display())))?;
        }
        Ok(excluded)
    }

    fn add(&mut self, folder: &Path) -> anyhow::Result<()> {
        let (options, mut rows) = (tables::Options::new(&["id", "code", "record"]), 0);
        let mut parts = parts_of(folder)?.into_iter();
        let read = |part: PathBuf| {
            let key = |row: std::io::Result<tables::Row>| key_of(row?.columns.map_err(|error| anyhow!("{error}"))?);
            let keys =
                tables::open_path(&part, &options).map_err(Into::into).and_then(|table| table.map(key).collect());
            keys.with_context(|| format!("reading {}", part.display()))
        };
        parallel::for_each_in_order(
            || parts.next(),
            read,
            |keys: anyhow::Result<Vec<_>>| {
                for (id, digests) in keys? {
                    rows += 1;
                    self.0.entry(id).or_default().extend(digests);
                }
                anyhow::Ok(())
            },
        )?;
        ensure!(rows > 0, "this is not an output folder: data/ and rejected/ contain nothing");
        Ok(())
    }

    /// Returns `None` if an earlier run has the candidate. If other code had its id, it gets another one.
    pub fn without_known(&self, mut candidate: Candidate) -> Option<Candidate> {
        if self.0.is_empty() {
            return Some(candidate);
        }
        let (id, code) = match &mut candidate {
            Ok(parsed) => (&mut parsed.function.id, parsed.function.code.as_str()),
            Err(rejection) => (&mut rejection.id, code_of(&rejection.record)),
        };
        let other_id = format!("{id}@{:08x}", hash(code) >> 32);
        if self.0.contains_key(&hash(&other_id)) {
            return None;
        }
        if let Some(known) = self.0.get(&hash(id)) {
            let own = digests(code);
            if known.is_empty() || own.is_empty() || own.iter().any(|digest| known.contains(digest)) {
                return None;
            }
            *id = other_id;
        }
        Some(candidate)
    }
}

fn key_of(row: tables::Columns) -> anyhow::Result<(u64, Vec<u64>)> {
    let row = Value::Object(row);
    let id = Sample::function_id_of(row["id"].as_str().context("no column `id`")?);
    // Parquet has the record of a rejection as text.
    let parsed = row["record"].as_str().and_then(|text| serde_json::from_str::<Value>(text).ok());
    let code = row["code"].as_str().unwrap_or_else(|| code_of(parsed.as_ref().unwrap_or(&row["record"])));
    Ok((hash(id), digests(code)))
}

fn code_of(record: &Value) -> &str {
    record["code"].as_str().or(record["content"].as_str()).unwrap_or_default()
}

/// Hashes of the functions in some code, without their names, because `--names mask` changes these. For other code, the
/// hash of its text. Empty if the code is not known exactly.
fn digests(code: &str) -> Vec<u64> {
    if code.is_empty() || code.contains(MASK) {
        return Vec::new();
    }
    let digest = |function: python::Definition| {
        let plain = python::reformatted(&function.code).unwrap_or(function.code);
        let words = plain.split_inclusive(|it: char| !it.is_alphanumeric() && it != '_');
        hash(&words.filter(|word| word.strip_suffix('(') != Some(&function.name)).collect::<String>())
    };
    let functions = python::with_module(&python::normalize(code), |module| module.definitions()).unwrap_or_default();
    functions.into_iter().map(digest).chain([hash(code)]).collect()
}

/// The files with the samples and rejections of a run.
pub(super) fn parts_of(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let run: Value = read_json(&out.join("run.json"))?.unwrap_or_default();
    ensure_readable(run["identity"]["schema"].as_u64().unwrap_or(0), out.display())?;
    let mut parts = Vec::new();
    for folder in ["data", "validation", "rejected"] {
        parts.extend(numbered_files(&out.join(folder), &["parquet", "jsonl"])?.into_iter().map(|(_, part)| part));
    }
    Ok(parts)
}
