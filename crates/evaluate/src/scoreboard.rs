//! Turns the outcomes of attempts into the field `result`, which `eval`, `benchmark` and `solve` all write.
//!
//! Several tasks can come from the same function.

use std::{collections::BTreeMap, fmt};

use records::Sample;
use serde::{Deserialize, Serialize};

use crate::{outcome::Outcome, statistics};

/// The outcomes so far. A scoreboard can be stored, and two scoreboards can be merged.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Scoreboard {
    tasks: u64,
    attempts: BTreeMap<Outcome, u64>,
    /// By the column `task`.
    #[serde(default)]
    by_task: BTreeMap<String, TaskTallies>,
    /// What 0.10.0 and older releases have stored. They did not tell the tasks apart.
    #[serde(default, rename = "functions", skip_serializing_if = "BTreeMap::is_empty")]
    of_unknown_task: Tallies,
}

/// The tallies by the name of the split, and then by the id of the function.
type Tallies = BTreeMap<String, BTreeMap<String, Tally>>;

/// The attempts at all inductions, all deductions or all abductions.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct TaskTallies {
    functions: Tallies,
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
    pub fn add_task(&mut self, scored: ScoredTask, outcomes: impl IntoIterator<Item = Outcome>) {
        let ScoredTask { id, task, split, lazy_wins } = scored;
        self.tasks += 1;
        let of_task = self.by_task.entry(task.to_owned()).or_default();
        of_task.lazy.add(Tally { right: (lazy_wins == Some(true)).into(), scored: lazy_wins.is_some().into(), all: 1 });

        let functions = of_task.functions.entry(split.to_owned()).or_default();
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
        for (task, tallies) in other.by_task {
            let of_task = self.by_task.entry(task).or_default();
            of_task.lazy.add(tallies.lazy);
            merge(&mut of_task.functions, tallies.functions);
        }
        merge(&mut self.of_unknown_task, other.of_unknown_task);
    }

    /// Sums up all attempts. `old_answers` is the number of answers that were stored already.
    pub fn totals(&self, old_answers: u64) -> Totals {
        let of_tasks = self.by_task.values().map(|tallies| &tallies.functions);
        let groups = Vec::from_iter(of_tasks.chain([&self.of_unknown_task]).flatten());
        let functions = by_function(groups.iter().map(|(_, tallies)| *tallies));

        let mut by_split = BTreeMap::new();
        for (split, _) in &groups {
            let of_split = groups.iter().filter(|(other, _)| other == split).map(|(_, tallies)| *tallies);
            by_split.entry((*split).clone()).or_insert_with(|| score_of(of_split));
        }

        let mut by_task = BTreeMap::new();
        for (task, TaskTallies { functions, lazy }) in self.by_task.iter().filter(|_| self.of_unknown_task.is_empty()) {
            let lazy = (lazy.scored > 0).then(|| f64::from(lazy.right) / f64::from(lazy.scored));
            by_task.insert(task.clone(), TaskScore { scored: score_of(functions.values()), lazy });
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
            by_task,
        }
    }
}

fn merge(tallies: &mut Tallies, others: Tallies) {
    for (split, functions) in others {
        let of_split = tallies.entry(split).or_default();
        for (id, tally) in functions {
            of_split.entry(id).or_default().add(tally);
        }
    }
}

/// Adds up the tallies that each function has in several groups.
fn by_function<'a>(groups: impl Iterator<Item = &'a BTreeMap<String, Tally>>) -> BTreeMap<&'a str, Tally> {
    let mut functions = BTreeMap::<&str, Tally>::new();
    for (id, tally) in groups.flatten() {
        functions.entry(id).or_default().add(*tally);
    }
    functions
}

fn score_of<'a>(groups: impl Iterator<Item = &'a BTreeMap<String, Tally>>) -> MeanScore {
    MeanScore::of(by_function(groups).values(), |tally| tally.scored)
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
    /// The scores by the column `task`. Empty if an older release has scored some of the tasks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub by_task: BTreeMap<String, TaskScore>,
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
        for (task, score) in self.by_task.iter().filter(|(_, score)| self.by_task.len() > 1 || score.lazy.is_some()) {
            writeln!(f, "  {task:12}{score}")?;
        }
        let unscored = self.all.answers - self.scored.answers;
        if unscored > 0 {
            writeln!(f, "  at least    {}, if the {unscored} attempts without a score had failed", self.all)?;
        }
        Ok(())
    }
}
