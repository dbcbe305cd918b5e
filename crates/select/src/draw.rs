//! Draws `--max-samples` of the samples that are left, at random. Each sample's *lot* is a hash of its id, and the
//! smallest lots win. A first pass over the inputs finds the largest winning lot.

use std::collections::BinaryHeap;

use crate::{counts::Removal, hashes::hash};

pub(crate) enum Draw {
    /// The first pass, which keeps no sample.
    Collecting {
        wanted: usize,
        smallest_lots: BinaryHeap<u64>,
    },
    Taking {
        largest_lot: u64,
        removed: Removal,
    },
}

impl Draw {
    pub fn first_pass(wanted: u64) -> Self {
        Self::Collecting { wanted: wanted as usize, smallest_lots: BinaryHeap::new() }
    }

    pub fn of_all() -> Self {
        Self::up_to(u64::MAX)
    }

    fn up_to(largest_lot: u64) -> Self {
        Self::Taking { largest_lot, removed: Removal::new("--max-samples") }
    }

    pub fn second_pass(self) -> Self {
        match self {
            Self::Collecting { smallest_lots, .. } => Self::up_to(smallest_lots.peek().copied().unwrap_or(u64::MAX)),
            taking => taking,
        }
    }

    /// Whether the sample with this id is written.
    pub fn takes(&mut self, id: &str) -> bool {
        let lot = hash(&["draw", id]);
        match self {
            Self::Collecting { wanted, smallest_lots } => {
                smallest_lots.push(lot);
                if smallest_lots.len() > *wanted {
                    smallest_lots.pop();
                }
                false
            }
            Self::Taking { largest_lot, removed } => {
                removed.rows += u64::from(lot > *largest_lot);
                lot <= *largest_lot
            }
        }
    }

    pub fn step(self) -> Option<Removal> {
        match self {
            Self::Taking { removed, .. } if removed.rows > 0 => Some(removed),
            _ => None,
        }
    }
}
