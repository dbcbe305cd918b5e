//! Recognises what earlier runs accepted or rejected (`--exclude`).
//!
//! Different corpora may use the same ids, such as `train.jsonl:1`. So the code must agree too.

use std::{
    collections::{HashMap, HashSet},
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, ensure};
use python::CanonicalFunction;
use records::Sample;
use runtime::{
    error::Failure,
    output_folder::{SampleFiles, is_written_by_us, numbered_files},
    parallel,
};
use serde_json::Value;

use super::{
    CollectSettings,
    parsed::{Candidate, short},
    secrets::MASK,
    settings::ItemRules,
    unique_ids::hash,
};

#[derive(Default)]
pub(super) struct Excluded {
    /// For the hash of each id, the digests of its code. Without any, the id alone decides.
    ids: HashMap<u64, Vec<u64>>,
    /// The [`keys_of`] all functions that were collected. Empty in a run of 0.7.0 or older.
    functions: HashSet<u64>,
}

impl Excluded {
    /// Reads output folders of earlier runs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a folder is not an output of case2code.
    pub fn read(settings: &CollectSettings) -> Result<Self, Failure> {
        let mut excluded = Self::default();
        for (folder, path) in settings.exclude.iter().zip(settings.excluded_paths()) {
            excluded
                .add(path, settings.item_rules)
                .map_err(|error| Failure::Usage(format!("--exclude {}: {error:#}", folder.display())))?;
        }
        if settings.is_older() {
            excluded.functions.clear();
        }
        Ok(excluded)
    }

    fn add(&mut self, folder: &Path, rules: ItemRules) -> anyhow::Result<()> {
        let columns = ["id", "code", "original_code", "record", "family", "reason"];
        let (options, mut rows) = (tables::Options::new(&columns), 0);
        let mut parts = parts_of(folder)?.into_iter();
        if let Some(first) = parts.as_slice().first().filter(|_| !folder.join("data").is_dir()) {
            let row = tables::open_path(first, &tables::Options::new(&["prompt", "reason"]))?.next().transpose()?;
            let is_ours = |row: tables::Columns| row.contains_key("prompt") || row.contains_key("reason");
            ensure!(
                row.is_none_or(|row| row.columns.is_ok_and(is_ours)),
                "this is not an output folder or a table of samples"
            );
        }
        let read = |part: PathBuf| {
            let key =
                |row: std::io::Result<tables::Row>| key_of(row?.columns.map_err(|error| anyhow!("{error}"))?, rules);
            let keys =
                tables::open_path(&part, &options).map_err(Into::into).and_then(|table| table.map(key).collect());
            keys.with_context(|| format!("reading {}", part.display()))
        };
        parallel::for_each_in_order(
            || parts.next(),
            read,
            |keys: anyhow::Result<Vec<_>>| {
                for (id, digests, keys) in keys? {
                    self.functions.extend(keys);
                    rows += 1;
                    if id.contains('@') && !digests.is_empty() {
                        self.ids.entry(hash(&base_of(&id))).or_default().extend(&digests);
                    }
                    self.ids.entry(hash(&id)).or_default().extend(digests);
                }
                anyhow::Ok(())
            },
        )?;
        ensure!(rows > 0, "this is not an output folder: data/ and rejected/ contain nothing");
        Ok(())
    }

    /// Whether an earlier run has derived this item from the same seed.
    pub fn has_derived(&self, candidate: &Candidate) -> bool {
        let Some((id, lineage)) =
            candidate.iter().find_map(|it| Some((&it.function.id, it.function.lineage.as_ref()?)))
        else {
            return false;
        };
        self.ids.get(&hash(id)).is_some_and(|known| known.contains(&hash(&lineage.family)))
    }

    /// Returns `None` if an earlier run has the candidate. If other code had its id, it gets another one.
    pub fn without_known(&self, mut candidate: Candidate) -> Option<Candidate> {
        if self.ids.is_empty() {
            return Some(candidate);
        }
        let family = candidate.iter().find_map(|it| Some(hash(&it.function.lineage.as_ref()?.family)));
        let (id, code, program) = match &mut candidate {
            Ok(parsed) => {
                let program = parsed.function.program();
                (&mut parsed.function.id, parsed.function.code.as_str(), program)
            }
            Err(rejection) => (&mut rejection.id, code_of(&rejection.record), String::new()),
        };
        if family.is_none() && keys_of(id, &program).iter().any(|key| self.functions.contains(key)) {
            return None;
        }
        let [same_id, same_base] = [id.as_str(), &base_of(id)].map(|id| self.ids.get(&hash(id)));
        if same_id.or(same_base).is_none() {
            return Some(candidate);
        }
        let own = [function_digests(code), program_digest(&program).into_iter().chain(family).collect()].concat();
        let is_unknown = same_id.is_some_and(|known| known.is_empty() || own.is_empty());
        if is_unknown || same_id.into_iter().chain(same_base).flatten().any(|digest| own.contains(digest)) {
            return None;
        }
        if same_id.is_some() {
            *id = format!("{id}@{:08x}", hash(&[code, &program].concat()) >> 32);
        }
        Some(candidate)
    }
}

/// The id without what was added to make it unique.
fn base_of(id: &str) -> String {
    let Some((base, added)) = id.split_once('@') else { return id.to_owned() };
    let line = added.rfind('#').map_or("", |at| added[at..].split('@').next().unwrap_or_default());
    [base, line].concat()
}

/// The id of a row's function, the digests of its code, and its [`keys_of`].
fn key_of(row: tables::Columns, rules: ItemRules) -> anyhow::Result<(String, Vec<u64>, Vec<u64>)> {
    let row = Value::Object(row);
    let id = Sample::function_id_of(row["id"].as_str().context("no column `id`")?);
    // Parquet has the record of a rejection as text.
    let parsed = row["record"].as_str().and_then(|text| serde_json::from_str::<Value>(text).ok());
    let record = parsed.as_ref().unwrap_or(&row["record"]);
    if let Some(family) = row["family"].as_str().or(record["lineage"]["family"].as_str()).filter(|it| !it.is_empty()) {
        return Ok((id.to_owned(), vec![hash(family)], Vec::new()));
    }
    let joined = || Some([record["context"].as_str()?, "\n", record["code"].as_str()?].concat());
    let program = row["code"].as_str().map(str::to_owned).or_else(joined);
    // The corpus has a mended function with its bug.
    let versions = program.as_deref().into_iter().chain(row["original_code"].as_str());
    let keys = versions.clone().flat_map(|version| keys_of(id, version)).collect();
    let digests = match &program {
        Some(_) => {
            let versions = versions.take(if rules > ItemRules::V3 { 2 } else { 1 });
            // A parent of `--derive` is recognised by its family.
            let families = versions.clone().filter_map(|version| python::family_of(version, ""));
            versions.filter_map(program_digest).chain(families.map(|family| hash(&family))).collect()
        }
        // Its functions were never looked at, and the licence may be clear by now.
        None if row["reason"] == "license" && rules > ItemRules::V2 => vec![hash(&format!("{record}"))],
        None => function_digests(code_of(record)),
    };
    Ok((id.to_owned(), digests, keys))
}

/// By these, a function is recognised wherever it is. A sample may have masked its name, so that counts only in other files.
fn keys_of(id: &str, program: &str) -> Vec<u64> {
    let Some(function) = CanonicalFunction::of_program(program) else { return Vec::new() };
    let file = id.split(['#', '@']).next().unwrap_or_default();
    vec![short(function.duplicate_key()), short(function.with_names(file))]
}

fn code_of(record: &Value) -> &str {
    record["code"].as_str().or(record["content"].as_str()).unwrap_or_default()
}

/// A hash of a function with its context. It leaves out imports and the name, which `assemble` may change.
fn program_digest(program: &str) -> Option<u64> {
    let name = python::with_module(program, |module| module.definitions().pop()).ok()??.name;
    let plain = python::reformatted(program).unwrap_or_else(|| program.to_owned());
    let is_import = |line: &str| line.starts_with("import ") || line.starts_with("from ");
    let lines = plain.lines().filter(|line| !is_import(line));
    let words = lines.flat_map(|line| line.split_inclusive(|it: char| !it.is_alphanumeric() && it != '_'));
    Some(hash(&words.filter(|word| word.strip_suffix('(') != Some(&name)).collect::<String>()))
}

/// Hashes of some raw code, and of each function in it. Empty if the code is not known exactly.
fn function_digests(code: &str) -> Vec<u64> {
    if code.is_empty() || code.contains(MASK) {
        return Vec::new();
    }
    let functions = python::with_module(&python::normalize(code), |module| module.definitions()).unwrap_or_default();
    // They must differ from the digest of a program without context.
    functions.iter().filter_map(|function| Some(!program_digest(&function.code)?)).chain([hash(code)]).collect()
}

/// The files with the samples of a dataset, and with its rejections if it has any.
pub(super) fn parts_of(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let out = &remote::local_path(out, remote::Needed::All)?;
    let samples = SampleFiles::find(out).map_err(|failure| anyhow!("this is not an output folder: {failure}"));
    let rejections = numbered_files(&out.join("rejected"), &["parquet", "jsonl"])?;
    let samples =
        if samples.is_err() && !rejections.is_empty() && !is_written_by_us(out) { Vec::new() } else { samples?.files };
    Ok(samples.into_iter().map(|file| file.path).chain(rejections.into_iter().map(|(_, part)| part)).collect())
}
