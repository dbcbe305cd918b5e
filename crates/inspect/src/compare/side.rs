//! Reads what a comparison needs of one run.

use std::{collections::BTreeMap, path::Path};

use dataset::{
    input::{self, Columns},
    output::{
        counts::{RunCounts, RunManifest},
        read,
    },
};
use records::{Rejection, Sample, reason::Reason};
use runtime::{
    error::Failure,
    output_folder::{SampleFiles, read_manifest},
};
use serde::{Deserialize as _, Serialize};
use serde_json::Value;

/// A run that is compared.
pub struct StoredRun<'a> {
    /// The path or URL that the user has given.
    pub named: &'a Path,
    /// The local folder with its files, which may be a snapshot.
    pub path: &'a Path,
    /// The counts of a run that is not finished.
    pub counts_so_far: Option<RunCounts>,
}

/// One of the two runs.
pub(super) struct Side {
    pub figures: RunFigures,
    /// By the id of the function. The collector's rejections are left out.
    pub verdicts: BTreeMap<String, Verdict>,
}

/// What a run has yielded and cost.
#[derive(Serialize)]
pub(super) struct RunFigures {
    pub path: String,
    pub writer: Option<String>,
    /// `None` in a run without reviews.
    pub reviewer: Option<String>,
    /// How often the failed functions were retried, perhaps with other models.
    pub retries: usize,
    pub functions: u64,
    pub accepted: u64,
    pub failed: u64,
    pub samples: u64,
    /// The tokens of all functions, including answers from a cache.
    pub tokens_per_sample: Option<f64>,
    /// What was paid. `None` without a price.
    pub cost_per_sample: Option<f64>,
    /// The answers that the cache has given for free.
    pub cached_answers: u64,
    pub unusable: Vec<UnusableShare>,
}

/// How often one step gave nothing usable.
#[derive(Serialize)]
pub(super) struct UnusableShare {
    pub step: &'static str,
    pub unusable: u64,
    pub tried: u64,
}

/// What has become of a function.
#[derive(Default, Serialize)]
pub(super) struct Verdict {
    /// `None` if it was accepted.
    pub reason: Option<Reason>,
    pub detail: String,
}

impl Verdict {
    pub fn has_failed(&self) -> bool {
        self.reason.is_some_and(Reason::is_failure)
    }
}

impl Side {
    pub fn read(StoredRun { named, path, counts_so_far }: StoredRun) -> Result<Self, Failure> {
        let mut run: RunManifest = read_manifest(path)?;
        if run.identity.is_selection() || run.identity.is_solved() || run.identity.is_varied() {
            let problem = "`compare` takes two runs, or two results of `eval` or `benchmark`";
            return Err(Failure::Usage(format!("{}: {problem}", named.display())));
        }
        if let Some(counts) = counts_so_far {
            run.counts = counts;
        }

        Ok(Self { figures: RunFigures::of(&run, named), verdicts: verdicts_in(path, run.counts.samples)? })
    }
}

fn verdicts_in(out: &Path, samples: u64) -> Result<BTreeMap<String, Verdict>, Failure> {
    let mut tables = read::shard_files::<Rejection>(out)?;
    if samples > 0 {
        tables.extend(SampleFiles::find(out)?.files.into_iter().map(|file| file.path));
    }

    let mut verdicts = BTreeMap::new();
    for table in tables {
        for row in input::rows(&table, Some(&["id", "stage", "reason", "detail"])) {
            let (_number, row) = row?;
            if text_in(&row, "stage") != "collect" {
                let reason = row.get("reason").and_then(|reason| Reason::deserialize(reason).ok());
                let verdict = Verdict { reason, detail: text_in(&row, "detail").to_owned() };
                verdicts.insert(Sample::function_id_of(text_in(&row, "id")).to_owned(), verdict);
            }
        }
    }
    Ok(verdicts)
}

fn text_in<'a>(row: &'a Columns, column: &str) -> &'a str {
    row.get(column).and_then(Value::as_str).unwrap_or_default()
}

impl RunFigures {
    fn of(RunManifest { identity, counts, usage, .. }: &RunManifest, named: &Path) -> Self {
        let per_sample = |total: f64| (counts.samples > 0).then(|| total / counts.samples as f64);
        let tokens = counts.by_step.tokens().max(counts.prompt_tokens + counts.completion_tokens);
        let reviewer = identity.settings().get("reviewer_model").and_then(Value::as_str);

        Self {
            path: named.display().to_string(),
            writer: identity.model.clone(),
            reviewer: reviewer.filter(|_| counts.review.reviewed > 0).map(str::to_owned),
            retries: identity.settings().get("retries").and_then(Value::as_array).map_or(0, Vec::len),
            functions: counts.functions(),
            accepted: counts.accepted,
            failed: counts.failed(),
            samples: counts.samples,
            tokens_per_sample: per_sample(tokens as f64),
            cost_per_sample: usage["cost"].as_f64().and_then(per_sample),
            cached_answers: usage["cache_hits"].as_u64().unwrap_or(0),
            unusable: unusable_shares(counts),
        }
    }
}

fn unusable_shares(counts: &RunCounts) -> Vec<UnusableShare> {
    use Reason::{BadSwitches, EmptyCompletion, ExamplesFailed, NoExamples, NotDerived, UnparsableCompletion};

    let rejected_as = |reason: &Reason| counts.rejected_by_reason.get(reason).copied().unwrap_or(0);
    let of_writer = [EmptyCompletion, UnparsableCompletion, NoExamples, ExamplesFailed, NotDerived, BadSwitches];
    let without_inputs = of_writer.iter().map(rejected_as).sum();
    let written =
        counts.functions().saturating_sub(counts.without_model + counts.failed() - rejected_as(&Reason::Unreviewed));

    let review = counts.review;
    let solved = review.attempts_passed + review.attempts_differed;
    let share = |step, unusable, usable| UnusableShare { step, unusable, tried: unusable + usable };
    vec![
        share("inputs", without_inputs, written.saturating_sub(without_inputs)),
        share("verdicts", rejected_as(&Reason::Unreviewed), review.reviewed),
        share("generators", review.refused_generators, review.generators),
        share("rewrites", review.refused_rewrites, review.rewritten),
        share("fixes", review.refused_mendings, review.mended),
        share("blind attempts", review.attempts_failed + review.attempts_unknown, solved),
    ]
}
