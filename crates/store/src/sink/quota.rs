//! The *quota* is the share of `--max-samples` that one part of a run has to make.
//!
//! Outcomes arrive in any order, but they are counted in the order of their items, with the same steps that later write
//! their samples. The *cut* is the number after the item that fills the quota. So it depends only on the outcomes, and a
//! restart finds it again from the journals.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use assemble::Assembler;
use dataset::shard::{Preview, ShardSummary};
use parking_lot::Mutex;
use runtime::parallel;

use super::screens::{PassedFunctions, Screens};

/// Counts samples until there are enough. Clones share the count.
#[derive(Clone)]
pub struct Quota {
    assembler: Arc<Assembler>,
    tally: Arc<Mutex<Tally>>,
}

struct Tally {
    wanted: u64,
    /// The most samples that one function can give.
    most_per_function: u64,
    /// These screens see the functions before those of the sink do, so they are not shared with it.
    screens: Screens,
    passed: PassedFunctions,
    counted: Yield,
    /// The first item that is not counted.
    counted_below: u64,
    /// The cut is never before this item, because the shards before it are closed.
    closed_below: u64,
    /// The saved outcomes from `counted_below` on.
    uncounted: BTreeMap<u64, Preview>,
    /// The begun functions whose outcomes are not saved.
    awaited: BTreeSet<u64>,
    /// Each function before this item has begun.
    begun_below: u64,
}

/// What some functions have given.
#[derive(Clone, Copy, Default)]
struct Yield {
    functions: u64,
    accepted: u64,
    samples: u64,
}

impl Yield {
    fn add(&mut self, samples: u64) {
        self.functions += 1;
        self.accepted += u64::from(samples > 0);
        self.samples += samples;
    }

    /// Guesses the samples of a further function. The guess is high by about two standard deviations, because beginning too
    /// few functions costs only time.
    fn guess_for_next(self, most_per_function: u64) -> f64 {
        let accepted = self.accepted as f64;
        let accepted_share = (accepted + 2.0 * accepted.sqrt() + 4.0) / (self.functions as f64 + 4.0);
        let per_accepted = if self.accepted == 0 { most_per_function as f64 } else { self.samples as f64 / accepted };
        accepted_share.min(1.0) * per_accepted
    }
}

/// How far a [`Quota`] has counted.
pub struct QuotaProgress {
    /// The items before this one belong to the run, and all their outcomes are saved.
    pub complete_below: u64,
    /// The number after the last item that the run needs. `None` until there are enough samples.
    pub cut: Option<u64>,
}

/// The state of a run at which a [`Quota`] begins to count.
pub(crate) struct QuotaStart {
    pub wanted: u64,
    pub most_per_function: u64,
    pub written: ShardSummary,
    /// The first item of the first shard that is not written.
    pub first_item: u64,
    /// The number after the last item of a closed shard.
    pub closed_below: u64,
}

impl Quota {
    pub(crate) fn new(start: QuotaStart, assembler: Assembler, screens: Screens) -> Self {
        let written = start.written.to_counts();
        let tally = Tally {
            wanted: start.wanted,
            most_per_function: start.most_per_function,
            screens,
            passed: PassedFunctions::default(),
            counted: Yield { functions: written.functions(), accepted: written.accepted, samples: written.samples },
            counted_below: start.first_item,
            closed_below: start.closed_below,
            uncounted: BTreeMap::new(),
            awaited: BTreeSet::new(),
            begun_below: start.first_item,
        };
        Self { assembler: Arc::new(assembler), tally: Arc::new(Mutex::new(tally)) }
    }

    /// Takes saved outcomes, each with the number of its item. Only the first outcome of an item counts.
    pub fn add_saved(&self, mut outcomes: impl Iterator<Item = anyhow::Result<(u64, String)>>) -> anyhow::Result<()> {
        let preview = |outcome: anyhow::Result<(u64, String)>| {
            let (item, record) = outcome?;
            anyhow::Ok((item, Preview::of(record, &self.assembler)?))
        };
        let keep = |previewed: anyhow::Result<(u64, Preview)>| {
            let (item, preview) = previewed?;
            let mut tally = self.tally.lock();
            tally.awaited.remove(&item);
            if item >= tally.counted_below {
                tally.uncounted.entry(item).or_insert(preview);
            }
            anyhow::Ok(())
        };
        parallel::for_each_in_order(|| outcomes.next(), preview, keep)
    }

    /// Notes that the functions with these numbers begin now.
    pub fn begin(&self, items: impl Iterator<Item = u64>) {
        let mut tally = self.tally.lock();
        for item in items {
            if item >= tally.counted_below && !tally.uncounted.contains_key(&item) {
                tally.awaited.insert(item);
            }
        }
    }

    /// Notes that no function before this item has yet to begin.
    pub fn pass(&self, item: u64) {
        let mut tally = self.tally.lock();
        tally.begun_below = tally.begun_below.max(item);
    }

    /// Counts as far as the outcomes allow. A function that is neither saved nor `is_under_way` has failed, and its
    /// outcome is held back.
    pub fn count(&self, is_under_way: impl Fn(u64) -> bool) -> anyhow::Result<QuotaProgress> {
        let mut tally = self.tally.lock();
        let first_under_way = tally.awaited.iter().copied().find(|item| is_under_way(*item));
        let known_below = first_under_way.unwrap_or(u64::MAX).min(tally.begun_below);
        tally.count_below(known_below)?;

        let first_unsaved = tally.awaited.first().copied().unwrap_or(u64::MAX);
        Ok(QuotaProgress { complete_below: tally.counted_below.min(first_unsaved), cut: tally.cut() })
    }

    /// Returns how many of the `next` functions are probably needed. Call [`Self::count`] first.
    pub fn needed(&self, next: impl Iterator<Item = u64>) -> usize {
        let tally = self.tally.lock();
        if tally.cut().is_some() {
            return 0;
        }

        // After a restart, the gaps between the saved outcomes must be filled before those can be counted.
        let last_saved = tally.uncounted.last_key_value().map_or(0, |(item, _)| *item).max(tally.closed_below);
        let room = tally.room();
        next.enumerate().take_while(|(position, item)| *item < last_saved || *position < room).count()
    }
}

impl Tally {
    fn cut(&self) -> Option<u64> {
        (self.counted.samples >= self.wanted && self.counted_below >= self.closed_below).then_some(self.counted_below)
    }

    fn count_below(&mut self, end: u64) -> anyhow::Result<()> {
        while self.cut().is_none() && self.counted_below < end {
            let is_filled = self.counted.samples >= self.wanted;
            let end = if is_filled { end.min(self.closed_below) } else { end };
            let Some(next) = self.uncounted.first_entry().filter(|next| *next.key() < end) else {
                self.counted_below = end;
                continue;
            };

            let (item, preview) = next.remove_entry();
            let samples = self.samples_after_screen(item, preview)?;
            self.counted.add(samples);
            self.counted_below = item + 1;
        }
        Ok(())
    }

    fn samples_after_screen(&mut self, item: u64, preview: Preview) -> anyhow::Result<u64> {
        let Some(function) = preview.screened else { return Ok(preview.samples) };

        // All functions that this process counts are screened like those of one last shard.
        let objection = self.screens.objection(u64::MAX, item, function, &mut self.passed)?;
        Ok(if objection.is_some() { preview.samples_after_objection } else { preview.samples })
    }

    /// How many further functions would probably fill the quota.
    fn room(&self) -> usize {
        let guess = self.counted.guess_for_next(self.most_per_function);
        let awaited = self.awaited.range(self.counted_below..).count() as f64;

        // Rejected functions finish first, so the uncounted outcomes can only raise the expectation.
        let saved_samples: u64 = self.uncounted.values().map(|preview| preview.samples).sum();
        let of_uncounted = (saved_samples as f64).max(guess * self.uncounted.len() as f64);
        let expected = self.counted.samples as f64 + of_uncounted + guess * awaited;

        // The cast turns a negative number into 0.
        ((self.wanted as f64 - expected) / guess).ceil() as usize
    }
}
