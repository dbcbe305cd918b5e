//! Knows the correct output: that of an undisturbed run in one process.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    time::Duration,
};

use records::{Rejection, Sample};
use testing::script::Subject;

use crate::{
    llm::{BilledAnswer, Llm},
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
    /// The hashes of all requests.
    requests: BTreeSet<String>,
}

/// The expected output of one of the jobs of `work`. Each is computed only once.
pub fn expected_output(work: &Work, job: &Job) -> ExpectedOutput {
    let line = format!("run {} {} --out out", job.arguments(), work.sandbox_flags());
    let model = work.llm.model();
    let folder = testing::shared_folder(&blake3::hash(format!("{line} {model:?}").as_bytes()).to_hex(), |folder| {
        let llm = Llm::with_model(model, Duration::ZERO);
        expect_exit(0, folder, &format!("{line} {}", llm.flags()));

        let hashes = Vec::from_iter(llm.bill().iter().map(|answer| answer.request.to_string()));
        fs::write(folder.join("requests"), hashes.join("\n")).expect("a file");
    });
    let out = folder.join("out");
    let requests = fs::read_to_string(folder.join("requests")).expect("a file").lines().map(str::to_owned).collect();
    let items = counts(&out)["items"].as_u64().expect("a count");
    ExpectedOutput { parts: parts(&out), rows: rows(&out), items, requests }
}

/// Compares the output of a job with the expected one, as strictly as the answers of its server allow.
pub fn compare(work: &Work, job: &Job, out: &Path) -> Result<(), String> {
    let (expected, answers) = (expected_output(work, job), work.llm.bill());
    let has_nonsense = answers.iter().any(|answer| !answer.is_sound);
    if has_nonsense { expected.compare_after_bad_answers(out, &answers, false) } else { expected.compare(out) }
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

    /// Like [`Self::compare`], for a run in which servers have answered with nonsense or have refused requests at random.
    /// A function may then have failed. If it has got nonsense, it may also have become another sample. But it is never
    /// rejected for good unless the undisturbed run rejects it. One that fails in both runs may quote another server.
    pub fn compare_after_bad_answers(
        &self,
        out: &Path,
        answers: &[BilledAnswer],
        may_any_fail: bool,
    ) -> Result<(), String> {
        self.compare_counts(out)?;
        let misled = functions_with_nonsense(answers);
        let found = rows(out);

        for (id, row) in &found {
            let Some(expected) = self.rows.get(id).filter(|expected| *expected != row) else { continue };
            let is_misled = Subject::named_in(expected).is_some_and(|it| misled.contains(&it.number));
            let reason_in = |row: &str| serde_json::from_str::<Rejection>(row).ok().map(|rejection| rejection.reason);

            let is_excused = match reason_in(row) {
                Some(reason) if reason.is_failure() => is_misled || may_any_fail || reason_in(expected) == Some(reason),
                Some(_) => is_misled && reason_in(expected).is_some(),
                None => is_misled,
            };
            if !is_excused {
                return Err(format!("another row for {id}: {expected}\n  now: {row}"));
            }
        }
        Ok(())
    }

    /// Checks that the undisturbed run has sent each of these requests too, unless nonsense has led to it.
    pub fn compare_requests(&self, answers: &[BilledAnswer]) -> Result<(), String> {
        let misled = functions_with_nonsense(answers);
        let is_new = |answer: &&BilledAnswer| !self.requests.contains(answer.request.to_hex().as_str());
        let functions = answers.iter().filter(is_new).filter_map(|answer| answer.function);

        match Vec::from_iter(functions.filter(|function| !misled.contains(function))) {
            functions if functions.is_empty() => Ok(()),
            functions => Err(format!("other requests than in an undisturbed run, about the functions {functions:?}")),
        }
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

fn functions_with_nonsense(answers: &[BilledAnswer]) -> BTreeSet<u32> {
    answers.iter().filter(|answer| !answer.is_sound).filter_map(|answer| answer.function).collect()
}

fn rows(out: &Path) -> BTreeMap<String, String> {
    let to_text = |json: serde_json::Result<String>| json.expect("a record");
    let samples = dataset::output::read::read_samples(out).expect("valid output files");
    let rejections = dataset::output::read::read_rejections(out).expect("valid output files");
    let samples = samples.iter().map(|sample: &Sample| (sample.id.clone(), to_text(serde_json::to_string(sample))));
    samples.chain(rejections.iter().map(|r: &Rejection| (r.id.clone(), to_text(serde_json::to_string(r))))).collect()
}
