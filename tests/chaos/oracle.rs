//! Knows the correct output: that of an undisturbed run in one process.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    time::Duration,
};

use records::{Rejection, Sample};

use crate::{
    llm::Llm,
    process::{counts, expect_exit, parts},
    work::{Job, Work},
};

#[derive(Clone)]
pub struct ExpectedOutput {
    /// The bytes of every output file, by name.
    pub parts: BTreeMap<String, Vec<u8>>,
    /// Every sample and rejection as JSON, by id.
    rows: BTreeMap<String, String>,
    pub items: u64,
}

/// The expected output of one of the jobs of `work`. Each is computed only once.
pub fn expected_output(work: &Work, job: &Job) -> ExpectedOutput {
    let line = format!("run {} {} --out out", job.arguments(), work.sandbox_flags());
    let folder = testing::shared_folder(&blake3::hash(line.as_bytes()).to_hex(), |folder| {
        let llm = Llm::start(Duration::ZERO);
        expect_exit(0, folder, &format!("{line} {}", llm.flags()));
    });
    let out = folder.join("out");
    ExpectedOutput { parts: parts(&out), rows: rows(&out), items: counts(&out)["items"].as_u64().expect("a count") }
}

impl ExpectedOutput {
    /// Compares an output byte by byte. An error names the files and the first rows that differ.
    pub fn compare(&self, out: &Path) -> Result<(), String> {
        self.compare_counts(out)?;
        let found = parts(out);
        let names: BTreeSet<_> = self.parts.keys().chain(found.keys()).collect();
        let differing: Vec<_> = names.into_iter().filter(|name| self.parts.get(*name) != found.get(*name)).collect();
        if differing.is_empty() {
            return Ok(());
        }
        let found = rows(out);
        let ids: BTreeSet<_> = self.rows.keys().chain(found.keys()).collect();
        let changed = ids.into_iter().filter(|id| self.rows.get(*id) != found.get(*id));
        let describe = |id: &String| format!("\n  {id}: {:?}\n  now: {:?}", self.rows.get(id), found.get(id));
        let changed: String = changed.take(3).map(describe).collect();
        Err(format!("other bytes in {differing:?}{changed}"))
    }

    /// Checks that the item `id` was rejected as `poison`, and that all other rows are as expected.
    pub fn compare_except_poisoned(&self, out: &Path, id: &str) -> Result<(), String> {
        self.compare_counts(out)?;
        let found = rows(out);
        let is_poison = |row: &String| row.contains("\"reason\":\"poison\"");
        let poisoned: Vec<&String> = found.iter().filter(|(_, row)| is_poison(row)).map(|(id, _)| id).collect();
        if poisoned != [id] {
            return Err(format!("expected only {id} to be rejected as poison, not {poisoned:?}"));
        }
        let changed = self.rows.iter().filter(|(name, row)| *name != id && found.get(*name) != Some(*row));
        let changed: Vec<&String> = changed.map(|(name, _)| name).collect();
        if changed.is_empty() { Ok(()) } else { Err(format!("other rows for {changed:?}")) }
    }

    pub fn count_rejected(&self, reason: &str) -> usize {
        self.count_with(&format!("\"reason\":\"{reason}\""))
    }

    /// The number of rows whose JSON has this text.
    pub fn count_with(&self, text: &str) -> usize {
        self.rows.values().filter(|row| row.contains(text)).count()
    }

    /// Checks that the run had all items, and that each was either accepted or rejected.
    fn compare_counts(&self, out: &Path) -> Result<(), String> {
        let counts = counts(out);
        let count = |name: &str| counts[name].as_u64().unwrap_or(0);
        let finished = count("accepted") + count("rejected");
        if (count("items"), finished) == (self.items, self.items) {
            return Ok(());
        }
        let items = count("items");
        Err(format!("expected {} items, found {items}; {finished} of them were accepted or rejected", self.items))
    }
}

fn rows(out: &Path) -> BTreeMap<String, String> {
    let to_text = |json: serde_json::Result<String>| json.expect("a record");
    let samples = dataset::output::read::read_samples(out).expect("valid output files");
    let rejections = dataset::output::read::read_rejections(out).expect("valid output files");
    let samples = samples.iter().map(|sample: &Sample| (sample.id.clone(), to_text(serde_json::to_string(sample))));
    samples.chain(rejections.iter().map(|r: &Rejection| (r.id.clone(), to_text(serde_json::to_string(r))))).collect()
}
