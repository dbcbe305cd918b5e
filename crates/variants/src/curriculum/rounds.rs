//! Puts together the groups of rewards that the processes of a training report in shares.
//!
//! In a round, each process reports once. A trainer may spread a group over several of them, so a round counts only when
//! it is complete. A report that comes again counts once.

use std::collections::{BTreeMap, VecDeque};

use serde::{Deserialize, Serialize};

/// The number of rounds that are remembered.
const REMEMBERED: usize = 256;
/// An incomplete round counts anyway once its training is this many rounds ahead, because some process has failed to report.
const PATIENCE: u64 = 2;

/// The rewards of answers, by the keys of their tasks.
pub type Groups = BTreeMap<String, Vec<f64>>;

/// Says whose report it is.
#[derive(Clone, Debug, Deserialize)]
pub struct Reporter {
    /// The same name in all processes of a training.
    pub training: String,
    /// The number of the round.
    pub round: u64,
    /// The number of the process, from 0.
    pub rank: usize,
    /// The number of processes that report.
    pub processes: usize,
}

/// The latest rounds of all trainings.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rounds {
    latest: VecDeque<Round>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Round {
    training: String,
    number: u64,
    /// The report of each process, by its rank. `None` once the round has counted.
    shares: Option<BTreeMap<usize, Groups>>,
}

impl Rounds {
    /// The round with which a training begins: the one after its last round that has counted. All its processes get the
    /// same number, because no further round counts before each of them has begun.
    pub fn next(&self, training: &str) -> u64 {
        let counted = self.latest.iter().filter(|round| round.training == training && round.shares.is_none());
        counted.map(|round| round.number.saturating_add(1)).max().unwrap_or(0)
    }

    /// Stores one report. Returns the joined groups of each round that is now complete, or has waited too long.
    pub fn add(&mut self, reporter: &Reporter, share: Groups) -> Vec<Groups> {
        let Reporter { training, round: number, rank, processes } = reporter;
        let known = self.latest.iter().position(|round| round.training == *training && round.number == *number);
        let index = known.unwrap_or(self.latest.len());
        if known.is_none() {
            self.latest.push_back(Round { training: training.clone(), number: *number, shares: Some(BTreeMap::new()) });
        }
        if let Some(shares) = &mut self.latest[index].shares {
            shares.insert(*rank, share);
        }

        let mut counting = Vec::new();
        for round in self.latest.iter_mut().filter(|round| round.training == *training) {
            let is_late = number.saturating_sub(round.number) >= PATIENCE;
            if let Some(shares) = round.shares.take_if(|shares| is_late || shares.len() >= *processes) {
                counting.push(joined(shares));
            }
        }
        self.latest.drain(..self.latest.len().saturating_sub(REMEMBERED));
        counting
    }
}

fn joined(shares: BTreeMap<usize, Groups>) -> Groups {
    let mut groups = Groups::new();
    for (key, rewards) in shares.into_values().flatten() {
        groups.entry(key).or_default().extend(rewards);
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(rewards: &[f64]) -> Groups {
        Groups::from([("key".to_owned(), rewards.to_vec())])
    }

    #[test]
    fn a_round_counts_once_when_it_is_complete_or_late() {
        let mut rounds = Rounds::default();
        let mut report = |training: &str, round, rank, reward| {
            rounds.add(&Reporter { training: training.into(), round, rank, processes: 2 }, group(&[reward]))
        };
        assert_eq!(report("a", 0, 0, 1.0), []);
        assert_eq!(report("a", 0, 0, 1.0), []);
        assert_eq!(report("b", 0, 1, 0.5), []);
        assert_eq!(report("a", 0, 1, 0.0), [group(&[1.0, 0.0])]);
        assert_eq!(report("a", 0, 1, 0.0), []);
        assert_eq!(report("a", 1, 0, 1.0), []);
        assert_eq!(report("a", 2, 0, 0.0), []);
        assert_eq!(report("a", 3, 0, 0.0), [group(&[1.0])]);
        assert_eq!((rounds.next("a"), rounds.next("b")), (2, 0));
    }
}
