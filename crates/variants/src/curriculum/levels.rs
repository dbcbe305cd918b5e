//! Chooses tasks that a trainee solves about half of the time, by the rewards that come back.
//!
//! The trainee's skill is a position in `LEVELS`, and decides the size of a task, which is small or normal. The level
//! of a function is that skill plus an offset for the function. A group of rewards moves both. So a function that has
//! not come up yet begins near the right level.

use std::collections::{BTreeMap, VecDeque};

use runtime::random::Random;
use serde::{Deserialize, Serialize};

use super::ladder::{LEVELS, SMALL_LEVELS, levels_of};
use crate::form::Size;

/// The highest level.
const TOP: f64 = (LEVELS.len() - 1) as f64;
/// If all answers to a task are right, the trainee is taken to be this many levels above it. If none is, this many below.
const REACH: f64 = 2.0;
/// The share of a level's estimated error by which the skill moves.
const SKILL_RATE: f64 = 0.1;
/// The share of that error by which the offset of the function moves.
const OFFSET_RATE: f64 = 0.3;
/// The number of tasks that are remembered, so that other processes can ask for them and their rewards can be counted.
const MAX_REMEMBERED_TASKS: usize = 4_096;

/// The ids of the functions that a server has. `small` may be empty, but `normal` never is.
pub struct FunctionIds<'a> {
    pub small: Vec<&'a str>,
    pub normal: Vec<&'a str>,
}

impl FunctionIds<'_> {
    pub fn of(&self, size: Size) -> &[&str] {
        if size == Size::Small { &self.small } else { &self.normal }
    }

    fn lowest_level(&self) -> f64 {
        if self.small.is_empty() { SMALL_LEVELS as f64 } else { 0.0 }
    }
}

/// What is known about a trainee.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Curriculum {
    /// The level at which the trainee solves about half of the tasks of a typical function.
    skill: f64,
    /// For the id of each function, how far its level lies above `skill`.
    offsets: BTreeMap<String, f64>,
    /// The number of tasks so far.
    issued: u64,
    /// The number of groups of rewards so far.
    pub scored: u64,
    latest: VecDeque<Assignment>,
}

/// What a task is made from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Assignment {
    /// The client's name for it.
    pub key: String,
    /// Its number among all tasks.
    pub seed: u64,
    /// The id of the function.
    pub function: String,
    /// An index of [`LEVELS`].
    pub level: usize,
}

impl Assignment {
    pub fn size(&self) -> Size {
        LEVELS.get(self.level).map_or(Size::Normal, |level| level.form.size())
    }
}

/// The lowest and the highest level of a size.
fn bounds(size: Size) -> (f64, f64) {
    let levels = levels_of(size);
    (levels.start as f64, (levels.end - 1) as f64)
}

/// Rounds a level up or down at random. The nearer whole level is the likelier one.
fn rounded(level: f64, mut random: Random) -> usize {
    level as usize + usize::from(random.with_probability(level.fract()))
}

impl Curriculum {
    /// Raises the skill and the levels of the remembered tasks by `count`.
    pub fn shift_levels(&mut self, count: usize) {
        self.skill += count as f64;
        for task in &mut self.latest {
            task.level += count;
        }
    }

    /// The level at which the trainee solves about half of the tasks of a function.
    pub fn level_of(&self, function: &str, size: Size) -> f64 {
        let (lowest, highest) = bounds(size);
        (self.skill + self.offsets.get(function).unwrap_or(&0.0)).clamp(lowest, highest)
    }

    /// Returns the latest task with this key, ignoring tasks whose function is not in `functions`.
    fn find(&self, key: &str, functions: &FunctionIds) -> Option<&Assignment> {
        self.latest.iter().rfind(|task| task.key == key && functions.of(task.size()).contains(&task.function.as_str()))
    }

    /// The task that has this key, or else a new one. The functions of a size take turns.
    pub fn assign(&mut self, key: &str, functions: &FunctionIds) -> Assignment {
        if let Some(known) = self.find(key, functions) {
            return known.clone();
        }

        let seed = self.issued;
        let skill = self.skill.clamp(functions.lowest_level(), TOP);
        let size = LEVELS[rounded(skill, Random::new(seed, "size"))].form.size();

        // Each round goes through all functions of the size, in an order of its own.
        let mut order = functions.of(size).to_vec();
        let count = order.len() as u64;
        Random::new(seed / count, "round").shuffle(&mut order);
        let function = order[(seed % count) as usize].to_owned();

        let level = rounded(self.level_of(&function, size), Random::new(seed, "level"));
        let assignment = Assignment { key: key.to_owned(), seed, function, level };
        self.issued += 1;
        self.latest.push_back(assignment.clone());
        self.latest.drain(..self.latest.len().saturating_sub(MAX_REMEMBERED_TASKS));
        assignment
    }

    /// Records the function and level that were actually served in place of the assigned ones, so that the rewards are
    /// credited to what was served.
    pub fn replace(&mut self, given: &Assignment) {
        for task in self.latest.iter_mut().filter(|task| task.seed == given.seed) {
            task.clone_from(given);
        }
    }

    /// Learns from the mean reward of some answers to a task. Returns false if the key is not known.
    pub fn learn(&mut self, key: &str, mean_reward: f64, functions: &FunctionIds) -> bool {
        let Some(task) = self.find(key, functions).cloned() else {
            return false;
        };
        let floor = functions.lowest_level();
        let size = task.size();
        self.skill = self.skill.max(floor);

        // The function's level may have moved since the task was given, so the estimate starts from the level of the task.
        let estimate = task.level as f64 + REACH * (2.0 * mean_reward - 1.0);
        let error = estimate.clamp(floor, TOP) - self.level_of(&task.function, size);
        self.skill = (self.skill + SKILL_RATE * error).clamp(floor, TOP);

        // The offset must not push the function beyond the levels of its size. If the skill itself lies beyond them,
        // the offset need not make up for that, so 0 is always allowed.
        let (lowest, highest) = bounds(size);
        let least = (lowest - self.skill).min(0.0);
        let most = (highest - self.skill).max(0.0);
        let offset = self.offsets.entry(task.function).or_default();
        *offset = (*offset + OFFSET_RATE * error).clamp(least, most);
        self.scored += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Trains for 20 steps, in which the rewards come after 16 tasks. Half of the answers win at the `limit` of a function.
    fn train(curriculum: &mut Curriculum, functions: &FunctionIds, limit: impl Fn(&str) -> f64) -> Vec<Assignment> {
        let mut batch = Vec::new();
        for _ in 0..20 {
            let first = curriculum.issued;
            batch = Vec::from_iter((first..first + 16).map(|key| curriculum.assign(&key.to_string(), functions)));
            for task in &batch {
                assert_eq!(curriculum.assign(&task.key, functions), *task);
                let reward = (0.5 + (limit(&task.function) - task.level as f64) / 4.0).clamp(0.0, 1.0);
                assert!(curriculum.learn(&task.key, reward, functions));
            }
        }
        batch
    }

    #[test]
    fn each_function_finds_its_level_although_rewards_come_late() {
        let mut curriculum = Curriculum::default();
        let functions = FunctionIds { small: Vec::new(), normal: vec!["easy", "hard"] };
        for limits in [[13.0, 9.0], [8.0, 6.0]] {
            train(&mut curriculum, &functions, |function| limits[usize::from(function == "hard")]);
            assert_eq!(["easy", "hard"].map(|it| curriculum.level_of(it, Size::Normal).round()), limits);
        }
        assert!(!curriculum.learn("unknown", 1.0, &functions));
    }

    #[test]
    fn a_trainee_climbs_from_the_small_functions_and_sinks_back_to_them() {
        let mut curriculum = Curriculum::default();
        let functions = FunctionIds { small: vec!["a", "b"], normal: vec!["c", "d"] };
        assert_eq!(curriculum.assign("first", &functions).level, 0);
        for limit in [10, 2, 0] {
            let last = train(&mut curriculum, &functions, |_| limit as f64);
            assert!(last.iter().all(|task| task.level.abs_diff(limit) <= 1), "{limit}: {last:?}");
        }
    }

    #[test]
    fn rewards_count_for_the_task_that_was_given() {
        let mut curriculum = Curriculum::default();
        let functions = FunctionIds { small: vec!["a", "b"], normal: vec!["c"] };
        let assigned = curriculum.assign("key", &functions);
        let other = if assigned.function == "a" { "b" } else { "a" };
        curriculum.replace(&Assignment { function: other.into(), level: 1, ..assigned });
        assert!(!curriculum.learn("key", 0.5, &FunctionIds { small: Vec::new(), normal: vec!["own"] }));
        assert!(curriculum.learn("key", 0.5, &functions));
        assert_eq!(curriculum.offsets, BTreeMap::from([(other.to_owned(), OFFSET_RATE)]));
    }
}
