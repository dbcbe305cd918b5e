//! The functions that this process has begun, and the window that limits how many of them are under way.
//!
//! The *window* is the number of functions that the workers of a fleet can use at once. A function that is stuck stops
//! counting against the window once many later functions have overtaken it, which means that they have finished first.

use std::collections::{BTreeMap, BTreeSet};

/// A function leaves the window once `OVERTAKING_WINDOWS * window` later functions have finished. Without this, stuck
/// functions would fill the window.
pub const OVERTAKING_WINDOWS: usize = 4;
/// The backlog of all functions under way, the overtaken ones included, may be this many windows large.
const BACKLOG_WINDOWS: usize = 5;
/// The backlog may always be this large, however small the window is.
const MIN_BACKLOG: usize = 1_000;

#[derive(Default)]
pub struct BegunFunctions {
    /// The begun functions without an outcome. The key is the item's number. The value is the function's position: how
    /// many functions had begun before it.
    pub under_way: BTreeMap<u64, usize>,
    /// How many functions have begun, the finished ones included.
    pub count: usize,
    /// The number after the last admitted item.
    pub next_item: u64,
    /// Items from `next_item` on whose outcomes have come already, because an earlier process had begun them.
    pub finished_early: BTreeSet<u64>,
    /// `None` if no window limits the run.
    pub window: Option<usize>,
    /// Whether the input has no further function.
    pub has_all_begun: bool,
    /// Whether the run has the samples of `--max-samples`.
    pub is_filled: bool,
}

impl BegunFunctions {
    /// Notes that the function with the number `item` is under way.
    pub fn begin(&mut self, item: u64) {
        self.under_way.insert(item, self.count);
        self.count += 1;
    }

    /// The item numbers of the functions under way that at least `min_finished` later functions have overtaken.
    pub fn overtaken_by(&self, min_finished: usize) -> impl Iterator<Item = u64> {
        // An older function has been overtaken at least as often as a newer one, so the search ends at the first miss.
        self.under_way.iter().enumerate().map_while(move |(rank, (&item, &position))| {
            let later_begun = self.count - position - 1;
            let later_under_way = self.under_way.len() - rank - 1;
            let later_finished = later_begun - later_under_way;
            if later_finished >= min_finished { Some(item) } else { None }
        })
    }

    /// How many functions the window allows to be under way. `None` without a window.
    pub fn allowed_by_window(&self) -> Option<usize> {
        let window = self.window?;
        // A window of 0 lets nothing begin. Without this case, every function would count as overtaken and make room.
        let overtaken = if window == 0 { 0 } else { self.overtaken_by(OVERTAKING_WINDOWS * window).count() };
        Some((window + overtaken).min(max_backlog(window)))
    }

    /// How many finished functions an estimate of the mean cost may rely on.
    ///
    /// Cheap functions finish first, and would make the estimate too low. So a finished function counts only if it began
    /// before nine tenths of the functions that are still under way.
    pub fn finished_in_order(&self) -> usize {
        let stragglers = self.under_way.len() / 10;
        match self.under_way.values().nth(stragglers) {
            // All functions before this position are finished, apart from the stragglers.
            Some(position) => position - stragglers,
            None => self.count,
        }
    }
}

/// The most functions that may be under way with a window of this size.
pub fn max_backlog(window: usize) -> usize {
    (BACKLOG_WINDOWS * window).max(MIN_BACKLOG)
}
