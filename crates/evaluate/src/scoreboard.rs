//! Turns the outcomes of attempts into the field `result`, which `eval`, `benchmark` and `solve` all write.
//!
//! An *attempt* is one try of a model at a task. Several tasks can come from the same function. A *split* is a named
//! part of the dataset, such as the test set.

use std::{collections::BTreeMap, fmt};

use records::Sample;
use serde::{Deserialize, Serialize};

use crate::{outcome::Outcome, statistics};

/// The outcomes so far. A scoreboard can be stored, and two scoreboards can be merged.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Scoreboard {
    tasks: u64,
    attempts: BTreeMap<Outcome, u64>,
    /// The tallies by the name of the split, and then by the id of the function.
    functions: BTreeMap<String, BTreeMap<String, Tally>>,
}

/// The attempts at the tasks of one function.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Tally {
    right: u32,
    /// The attempts that are right, wrong or cut off.
    scored: u32,
    all: u32,
}

impl Tally {
    fn add(&mut self, other: Self) {
        self.right += other.right;
        self.scored += other.scored;
        self.all += other.all;
    }
}

impl Scoreboard {
    /// Adds a task with all its attempts.
    pub fn add_task(&mut self, split: &str, id: &str, outcomes: impl IntoIterator<Item = Outcome>) {
        self.tasks += 1;
        let functions = self.functions.entry(split.to_owned()).or_default();
        let tally = functions.entry(Sample::function_id_of(id).to_owned()).or_default();

        for outcome in outcomes {
            *self.attempts.entry(outcome).or_default() += 1;
            let is_right = outcome == Outcome::Right;
            let is_scored = outcome.is_right().is_some();
            tally.add(Tally { right: is_right.into(), scored: is_scored.into(), all: 1 });
        }
    }

    /// Adds the tasks of another scoreboard.
    pub fn add(&mut self, other: Self) {
        self.tasks += other.tasks;
        for (outcome, count) in other.attempts {
            *self.attempts.entry(outcome).or_default() += count;
        }
        for (split, functions) in other.functions {
            let tallies = self.functions.entry(split).or_default();
            for (id, tally) in functions {
                tallies.entry(id).or_default().add(tally);
            }
        }
    }

    /// Sums up all attempts. `old_answers` is the number of answers that were stored already.
    pub fn totals(&self, old_answers: u64) -> Totals {
        let mut functions = BTreeMap::<&str, Tally>::new();
        let mut by_split = BTreeMap::new();
        for (split, tallies) in &self.functions {
            by_split.insert(split.clone(), MeanScore::of(tallies.values(), |tally| tally.scored));
            for (id, tally) in tallies {
                functions.entry(id).or_default().add(*tally);
            }
        }

        let count = |(outcome, _)| (outcome, self.attempts.get(&outcome).copied().unwrap_or(0));
        Totals {
            split: Vec::from_iter(by_split.keys().cloned()).join(" and "),
            tasks: self.tasks,
            attempts: Outcome::ALL.map(count).into(),
            old_answers,
            scored: MeanScore::of(functions.values(), |tally| tally.scored),
            all: MeanScore::of(functions.values(), |tally| tally.all),
            by_split,
        }
    }
}

/// The share of right answers, averaged so that all functions have the same weight. `low` and `high` are the ends of
/// its 95% confidence interval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MeanScore {
    functions: usize,
    answers: u64,
    /// Null without any answer.
    pub score: Option<f64>,
    low: f64,
    high: f64,
}

impl MeanScore {
    /// Computes the share of right answers for each function, and averages these shares. `counted` selects the
    /// denominator of a share: either the function's scored attempts or all its attempts.
    fn of<'a>(functions: impl Iterator<Item = &'a Tally>, counted: fn(&Tally) -> u32) -> Self {
        let mut means = Vec::new();
        let mut answers = 0;
        for tally in functions.filter(|tally| counted(tally) > 0) {
            means.push(f64::from(tally.right) / f64::from(counted(tally)));
            answers += u64::from(counted(tally));
        }

        let estimate = statistics::mean_of(&means);
        let (low, high) = estimate.map_or((0.0, 1.0), |estimate| (estimate.low, estimate.high));
        Self { functions: means.len(), answers, score: estimate.map(|estimate| estimate.mean), low, high }
    }
}

impl fmt::Display for MeanScore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { functions, answers, score, low, high } = self;
        let Some(score) = score else { return write!(f, "unknown") };
        let [score, low, high] = [score, low, high].map(|share| 100.0 * share);
        write!(f, "{score:.1}% ({low:.1}% to {high:.1}%; answers: {answers}, functions: {functions})")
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
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = |(outcome, name)| format!("{} {name}", self.attempts.get(&outcome).unwrap_or(&0));
        writeln!(f, "tasks         {} (split: {})", self.tasks, self.split)?;
        writeln!(f, "attempts      {}", Outcome::ALL.map(count).join(", "))?;
        writeln!(f, "old answers   {}", self.old_answers)?;
        writeln!(f, "score         {}", self.scored)?;
        if self.by_split.len() > 1 {
            for (split, score) in &self.by_split {
                writeln!(f, "  {split:12}{score}")?;
            }
        }
        let unscored = self.all.answers - self.scored.answers;
        if unscored > 0 {
            writeln!(f, "  at least    {}, if the {unscored} attempts without a score had failed", self.all)?;
        }
        Ok(())
    }
}
