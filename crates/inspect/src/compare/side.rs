//! Reads what a comparison needs of one run.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use assemble::Task;
use dataset::{
    input::{self, Columns},
    output::{
        counts::{RunCounts, RunManifest, has_task},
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
    /// The tasks for which it makes samples.
    pub tasks: Vec<Task>,
    /// By the id of the function. The collector's rejections are left out.
    pub endings: BTreeMap<String, Ending>,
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
#[derive(Default)]
pub(super) struct Ending {
    /// The tasks of its samples.
    tasks: BTreeSet<String>,
    /// The reason of its rejection, or else the fault that the reviewer has found.
    reason: Option<Reason>,
    detail: String,
}

impl Ending {
    /// What has become of the function in one task. Its questions outlast a fault that costs it the induction.
    pub fn verdict_for(&self, task: Task) -> Verdict {
        if self.tasks.contains(task.as_str()) {
            return Verdict { is_accepted: true, reason: None, detail: String::new() };
        }
        let concerns_task = self.tasks.is_empty() || task == Task::Induction;
        Verdict { is_accepted: false, reason: self.reason.filter(|_| concerns_task), detail: self.detail.clone() }
    }
}

/// What has become of a function in one task.
#[derive(Serialize)]
pub(super) struct Verdict {
    pub is_accepted: bool,
    /// `None` if it was accepted, and if only its samples of other tasks are stored.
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

        let all_tasks = [Task::Induction, Task::Deduction, Task::Abduction];
        let tasks = all_tasks.into_iter().filter(|task| has_task(&run.identity, *task)).collect();
        Ok(Self { figures: RunFigures::of(&run, named), tasks, endings: endings_in(path, run.counts.samples)? })
    }
}

fn endings_in(out: &Path, samples: u64) -> Result<BTreeMap<String, Ending>, Failure> {
    let mut tables = read::shard_files::<Rejection>(out)?;
    if samples > 0 {
        tables.extend(SampleFiles::find(out)?.files.into_iter().map(|file| file.path));
    }

    let mut endings: BTreeMap<String, Ending> = BTreeMap::new();
    for table in tables {
        for row in input::rows(&table, Some(&["id", "task", "verdict", "stage", "reason", "detail"])) {
            let (_number, row) = row?;
            let stage = text_in(&row, "stage");
            if stage == "collect" {
                continue;
            }

            let ending = endings.entry(Sample::function_id_of(text_in(&row, "id")).to_owned()).or_default();
            let reason = row.get("reason").or_else(|| row.get("verdict"));
            ending.reason = reason.and_then(|reason| Reason::deserialize(reason).ok());
            text_in(&row, "detail").clone_into(&mut ending.detail);

            // Only a rejection has a stage. A sample without the column `task` is an induction.
            if stage.is_empty() {
                ending
                    .tasks
                    .insert(row.get("task").and_then(Value::as_str).unwrap_or(Task::Induction.as_str()).to_owned());
            }
        }
    }
    Ok(endings)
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
            reviewer: reviewer.filter(|_| counts.review.seen() > 0).map(str::to_owned),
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
        share("verdicts", rejected_as(&Reason::Unreviewed), review.seen()),
        share("generators", review.refused_generators, review.generators),
        share("rewrites", review.refused_rewrites, review.rewritten),
        share("fixes", review.refused_mendings, review.mended),
        share("blind attempts", review.attempts_failed + review.attempts_unknown, solved),
    ]
}
