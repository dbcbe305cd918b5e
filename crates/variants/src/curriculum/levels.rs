//! Chooses tasks that a trainee solves about half of the time, by the rewards that come back.
//!
//! The level of a function is the trainee's skill plus an offset for that function. A group of rewards moves both. So a
//! function that has not come up yet begins near the right level.

use std::collections::{BTreeMap, VecDeque};

use runtime::random::Random;
use serde::{Deserialize, Serialize};

/// From easy to hard: the number of rules that are on, and the most rules that a prompt lists besides.
pub const LEVELS: [(u32, usize); 9] = [(0, 0), (1, 0), (1, 2), (2, 1), (2, 16), (3, 16), (4, 16), (5, 16), (6, 16)];
const TOP: f64 = (LEVELS.len() - 1) as f64;

/// If all answers to a task are right, the trainee is taken to be so many levels above it. If none is, so many below.
const REACH: f64 = 2.0;
/// The shares of an error by which the skill and the offset move.
const SKILL_RATE: f64 = 0.1;
const OFFSET_RATE: f64 = 0.3;
/// So many tasks are remembered, for the processes that ask for them later, and for their rewards.
const REMEMBERED: usize = 4_096;

/// All that is needed to go on after a restart.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Curriculum {
    skill: f64,
    /// By the id of the function.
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
    key: String,
    /// Its number among all tasks.
    pub seed: u64,
    /// The id of the function.
    pub function: String,
    /// An index of [`LEVELS`].
    pub level: usize,
}

impl Curriculum {
    /// The level at which the trainee solves about half of the tasks of a function.
    pub fn level_of(&self, function: &str) -> f64 {
        (self.skill + self.offsets.get(function).unwrap_or(&0.0)).clamp(0.0, TOP)
    }

    /// The task that has this key, or else a new one. The `functions` take turns; there must be one.
    pub fn assign(&mut self, key: &str, functions: &[&str]) -> Assignment {
        if let Some(known) = self.latest.iter().rfind(|it| it.key == key && functions.contains(&&*it.function)) {
            return known.clone();
        }
        let (seed, count) = (self.issued, functions.len() as u64);
        let mut order = functions.to_vec();
        Random::new(seed / count, "round").shuffle(&mut order);
        let function = order[(seed % count) as usize].to_owned();
        let level = self.level_of(&function);
        let level = level as usize + usize::from(Random::new(seed, "level").with_probability(level.fract()));
        let assignment = Assignment { key: key.to_owned(), seed, function, level };
        self.issued += 1;
        self.latest.push_back(assignment.clone());
        self.latest.drain(..self.latest.len().saturating_sub(REMEMBERED));
        assignment
    }

    /// Learns from the mean reward of some answers to a task. Returns false if the key is not known.
    pub fn learn(&mut self, key: &str, mean_reward: f64) -> bool {
        let Some(Assignment { function, level, .. }) = self.latest.iter().rfind(|it| it.key == key).cloned() else {
            return false;
        };
        // The task may be some steps old, so its own level counts, and not today's.
        let estimate = level as f64 + REACH * (2.0 * mean_reward - 1.0);
        let error = estimate.clamp(0.0, TOP) - self.level_of(&function);
        self.skill = (self.skill + SKILL_RATE * error).clamp(0.0, TOP);
        let offset = self.offsets.entry(function).or_default();
        *offset = (*offset + OFFSET_RATE * error).clamp(-self.skill, TOP - self.skill);
        self.scored += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_function_finds_its_level_although_rewards_come_late() {
        let (mut curriculum, functions) = (Curriculum::default(), ["easy", "hard"]);
        for (limits, step) in [[7, 3], [2, 0]].into_iter().flat_map(|limits| (0..20).map(move |step| (limits, step))) {
            let keys = (0..16).map(|at| format!("{limits:?}/{step}/{at}"));
            let batch: Vec<Assignment> = keys.map(|key| curriculum.assign(&key, &functions)).collect();
            for task in &batch {
                assert_eq!(curriculum.assign(&task.key, &functions), *task);
                let limit: usize = limits[usize::from(task.function == "hard")];
                assert!(curriculum.learn(&task.key, (0.5 + (limit as f64 - task.level as f64) / 4.0).clamp(0.0, 1.0)));
            }
            if step == 19 {
                assert_eq!(functions.map(|it| curriculum.level_of(it).round() as usize), limits);
            }
        }
        assert!(!curriculum.learn("unknown", 1.0));
    }
}
