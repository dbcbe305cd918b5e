//! Turns the outcomes of attempts into the field `result`, which `eval`, `benchmark` and `solve` all write.
//!
//! Several tasks can come from the same function.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use records::Sample;
use serde::{Deserialize, Serialize};

use super::{
    add_counts, list_counts,
    mean::{MeanScore, Tally},
};
use crate::outcome::Outcome;

/// Stands for the column `task` of attempts that were stored without it.
pub const UNKNOWN_TASK: &str = "(unknown)";

/// The outcomes so far. A scoreboard can be stored, and two scoreboards can be merged.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Scoreboard {
    tasks: u64,
    attempts: BTreeMap<Outcome, u64>,
    /// By the column `task`.
    #[serde(default)]
    by_task: BTreeMap<String, TaskTallies>,
}

/// The attempts at all inductions, all deductions or all abductions.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct TaskTallies {
    /// By the name of the split, and then by the id of the function.
    functions: BTreeMap<String, BTreeMap<String, Tally>>,
    /// Each sample counts as one attempt, which is right if any lazy answer wins.
    lazy: Tally,
}

/// A sample with what is known about it, apart from the model's attempts.
#[derive(Clone, Copy)]
pub struct ScoredTask<'a> {
    /// The id of the sample.
    pub id: &'a str,
    /// The column `task`.
    pub task: &'a str,
    /// The split that the sample is from.
    pub split: &'a str,
    /// Whether a lazy answer wins, if that is known.
    pub lazy_wins: Option<bool>,
}

impl Scoreboard {
    /// Adds a task with all its attempts.
    pub fn add_task(&mut self, scored: ScoredTask, outcomes: impl IntoIterator<Item = Outcome>) {
        let ScoredTask { id, task, split, lazy_wins } = scored;
        self.tasks += 1;
        let of_task = self.by_task.entry(task.to_owned()).or_default();
        of_task.lazy.add(Tally::of(lazy_wins));

        let tally = of_task.tally_of(split, Sample::function_id_of(id));
        for outcome in outcomes {
            *self.attempts.entry(outcome).or_default() += 1;
            tally.add(Tally::of(outcome.is_right()));
        }
    }

    /// Adds the tasks of another scoreboard.
    pub fn add(&mut self, other: &Self) {
        self.tasks += other.tasks;
        add_counts(&mut self.attempts, &other.attempts);

        for (task, others) in &other.by_task {
            let of_task = self.by_task.entry(task.clone()).or_default();
            of_task.lazy.add(others.lazy);
            for (split, function, tally) in others.all() {
                of_task.tally_of(split, function).add(tally);
            }
        }
    }

    /// Sums up all attempts. `old_answers` is the number of answers that were stored already.
    pub fn totals(&self, old_answers: u64) -> Totals {
        let all = || self.by_task.values().flat_map(TaskTallies::all);
        let splits = BTreeSet::from_iter(all().map(|(split, ..)| split));
        let score_of_split = |wanted| score_of(all().filter(|(split, ..)| *split == wanted), |tally| tally.scored);

        let knows_all_tasks = !self.by_task.contains_key(UNKNOWN_TASK);
        let by_task = self.by_task.iter().filter(|_| knows_all_tasks);

        let count = |(outcome, _)| (outcome, self.attempts.get(&outcome).copied().unwrap_or(0));
        Totals {
            split: Vec::from_iter(splits.iter().copied()).join(" and "),
            tasks: self.tasks,
            attempts: Outcome::ALL.map(count).into(),
            old_answers,
            scored: score_of(all(), |tally| tally.scored),
            all: score_of(all(), |tally| tally.all),
            by_split: splits.iter().map(|split| ((*split).to_owned(), score_of_split(*split))).collect(),
            training_attempts: BTreeMap::new(),
            by_task: by_task.map(|(task, tallies)| (task.clone(), tallies.score())).collect(),
        }
    }
}

/// The name of a split, the id of a function, and the attempts at that function's tasks in the split.
type FunctionTally<'a> = (&'a str, &'a str, Tally);

impl TaskTallies {
    fn tally_of(&mut self, split: &str, function: &str) -> &mut Tally {
        self.functions.entry(split.to_owned()).or_default().entry(function.to_owned()).or_default()
    }

    fn all(&self) -> impl Iterator<Item = FunctionTally<'_>> {
        self.functions.iter().flat_map(|(split, functions)| {
            functions.iter().map(move |(function, tally)| (split.as_str(), function.as_str(), *tally))
        })
    }

    fn score(&self) -> TaskScore {
        let lazy = (self.lazy.scored > 0).then(|| f64::from(self.lazy.right) / f64::from(self.lazy.scored));
        TaskScore { scored: score_of(self.all(), |tally| tally.scored), lazy }
    }
}

fn score_of<'a>(tallies: impl Iterator<Item = FunctionTally<'a>>, counted: fn(&Tally) -> u32) -> MeanScore {
    MeanScore::of_tallies(tallies.map(|(_split, function, tally)| (function, tally)), counted)
}

/// The scores on all inductions, all deductions or all abductions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskScore {
    /// The model's score.
    pub scored: MeanScore,
    /// The share of the samples that some lazy answer wins. Null if that is unknown for all of them.
    pub lazy: Option<f64>,
}

impl fmt::Display for TaskScore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lazy = self.lazy.map_or("unknown".to_owned(), |share| format!("{:.1}%", 100.0 * share));
        write!(f, "{}; best lazy answer: {lazy}", self.scored)
    }
}

/// Accounts for every attempt at every task.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Totals {
    /// The splits that the tasks are from.
    pub split: String,
    /// The number of tasks.
    pub tasks: u64,
    /// The number of attempts with each outcome.
    pub attempts: BTreeMap<Outcome, u64>,
    /// Answers that came from the output folder or from the cache, and not from the server.
    pub old_answers: u64,
    /// The score over the attempts that are right, wrong or cut off.
    pub scored: MeanScore,
    /// The score over all attempts, as if those without a verdict had failed.
    pub all: MeanScore,
    /// Like `scored`, for each split.
    pub by_split: BTreeMap<String, MeanScore>,
    /// The scores by the column `task`. Empty if some attempts have the [`UNKNOWN_TASK`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub by_task: BTreeMap<String, TaskScore>,
    /// Like `attempts`, for training samples that only `by_split` covers.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub training_attempts: BTreeMap<Outcome, u64>,
}

impl Totals {
    /// Adds the training split to `by_split` and `training_attempts`. The main score stays that of the validation split.
    pub(crate) fn beside(mut self, training: Self) -> Self {
        if training.tasks > 0 {
            self.by_split.extend(training.by_split);
            self.training_attempts = training.attempts;
        }
        self
    }
}

fn list_attempts(attempts: &BTreeMap<Outcome, u64>) -> String {
    list_counts(Outcome::ALL.map(|(outcome, name)| (name, attempts.get(&outcome).unwrap_or(&0))))
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "tasks         {} (split: {})", self.tasks, self.split)?;
        writeln!(f, "attempts      {}", list_attempts(&self.attempts))?;
        if !self.training_attempts.is_empty() {
            writeln!(f, "  in train    {}", list_attempts(&self.training_attempts))?;
        }
        writeln!(f, "old answers   {}", self.old_answers)?;
        write!(f, "score         {}", self.scored)?;
        match self.attempts.get(&Outcome::CutOff) {
            Some(count @ 1..) => writeln!(f, "; {count} of the answers were cut off, and count as wrong")?,
            _ => writeln!(f)?,
        }
        if self.by_split.len() > 1 {
            for (split, score) in &self.by_split {
                writeln!(f, "  {split:12}{score}")?;
            }
        }
        for (task, score) in self.by_task.iter().filter(|(_, score)| self.by_task.len() > 1 || score.lazy.is_some()) {
            writeln!(f, "  {task:12}{score}")?;
        }
        let unscored = self.all.answers - self.scored.answers;
        if unscored > 0 {
            writeln!(f, "  at least    {}, if the {unscored} attempts without a score had failed", self.all)?;
        }

        let all_attempts = self.attempts.iter().chain(&self.training_attempts);
        let is_missing = |outcome: &Outcome| matches!(outcome, Outcome::Unanswered | Outcome::Refused);
        let missing: u64 = all_attempts.filter(|(outcome, _)| is_missing(outcome)).map(|(_, count)| count).sum();
        if missing > 0 {
            writeln!(
                f,
                "  incomplete  {missing} attempts have no answer. `eval` with a model asks again if it is repeated"
            )?;
        }
        Ok(())
    }
}
