//! Divides samples into the sets of `--sets`, so that no two sets share a function.
//!
//! A sample has *ties*: hashes of its function, its helpers, its behaviour and its family, and with `--by-repository` of
//! its repository. It joins the set of the earlier samples with which it shares a tie.

use std::collections::HashMap;

use crate::{counts::Removal, hashes::lot, settings::SelectSettings};

/// A set may get ahead of its share by its part of this many samples. That leaves room for chance.
const SLACK_SAMPLES: f64 = 10.0;

pub(crate) struct Division {
    shares: Vec<f64>,
    seed: u64,
    /// The number of samples in each set.
    sizes: Vec<u64>,
    set_of_tie: HashMap<u64, u8>,
    pub tied_to_several: Removal,
}

impl Division {
    pub fn new(settings: &SelectSettings) -> Self {
        let shares = settings.sets.as_ref().map_or_else(|| vec![1.0], |sets| sets.values());
        Self {
            sizes: vec![0; shares.len()],
            shares,
            seed: settings.seed.unwrap_or_default(),
            set_of_tie: HashMap::new(),
            tied_to_several: Removal::new("--sets: it belongs with samples of two sets"),
        }
    }

    /// Returns the position of a sample's set, or `None` if it is tied to several sets.
    pub fn set_of(&mut self, id: &str, ties: &[u64]) -> Option<u8> {
        let mut tied_sets = ties.iter().filter_map(|tie| self.set_of_tie.get(tie).copied());
        let set = tied_sets.next().unwrap_or_else(|| self.draw_set(id));
        if tied_sets.any(|other| other != set) {
            self.tied_to_several.rows += 1;
            return None;
        }

        self.set_of_tie.extend(ties.iter().map(|tie| (*tie, set)));
        self.sizes[usize::from(set)] += 1;
        Some(set)
    }

    /// The more a set lacks of its share, the likelier it is drawn.
    fn draw_set(&self, id: &str) -> u8 {
        let total = self.sizes.iter().sum::<u64>() as f64 + SLACK_SAMPLES;
        let lacks = self.shares.iter().zip(&self.sizes).map(|(share, size)| (share * total - *size as f64).max(0.0));

        let mut point = lot("set", self.seed, id) as f64 / u64::MAX as f64 * lacks.clone().sum::<f64>();
        let mut drawn = 0;
        for (set, lack) in (0..).zip(lacks) {
            if lack > 0.0 && point >= 0.0 {
                drawn = set;
            }
            point -= lack;
        }
        drawn
    }

    pub fn sizes(&self) -> &[u64] {
        &self.sizes
    }
}
