//! Stops a run in which most functions fail. The cause is then its settings or its servers, so its functions stay open.
//!
//! The outcome of a failed function is held back until later functions have shown that the run works. A held outcome is
//! only in memory. After a stop or a crash, its function is tried again.

use std::{
    collections::{BTreeSet, VecDeque},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use queue::{BoxFuture, Consumer, Delivery, QueueError, Receipt};
use records::{RecordType, message::Message, reason::Reason};
use runtime::{error::Failure, saved_state};
use serde::Deserialize;
use tokio::sync::SetOnce;

use super::admission::Admission;
use crate::sink::{monitor::RunMonitor, shards::Shards};

/// The file with the number of failures that a run has held when it last stopped for them.
const FILE: &str = "failures.json";

/// A run stops if more than half of this many functions in a row fail. They are in a row by their start, because refusals
/// come back sooner than answers, and timeouts later.
const ROW: usize = 40;
/// At the start of a process, this many are enough.
const MIN_ROW: usize = 20;
/// A failure is final once this many functions have got a result after it.
const CLEARING_RESULTS: u64 = 20;
/// Only the positions of this many recent failures are kept.
const MAX_POSITIONS: usize = 10_000;
/// How often the guard looks whether any further outcome can come.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// What counts against a run.
#[derive(Clone, Copy, Debug)]
pub struct FailureRules {
    /// This many functions have failed in the runs of `--exclude`. They may well fail again.
    pub expected: u64,
    /// Whether a function has failed if its review gives no usable verdict.
    pub needs_verdicts: bool,
}

/// Decides which failures are final, and when the run stops. `T` is an outcome.
struct Tally<T> {
    /// The positions of the failed functions in the order of their start.
    positions: BTreeSet<usize>,
    /// The functions of the run that have got a result, also in earlier processes.
    results: u64,
    /// Each with the number of results at which it becomes final.
    held: VecDeque<(T, u64)>,
    /// Whether the held failures are the majority of some row.
    is_alarmed: bool,
    /// Up to this many failures are held without a stop. It grows with each stop, so that a run gets past a part of the
    /// corpus whose functions all fail.
    patience: usize,
}

impl<T> Tally<T> {
    fn new(patience: usize, results: u64) -> Self {
        Self { positions: BTreeSet::new(), results, held: VecDeque::new(), is_alarmed: false, patience }
    }

    /// Holds a failure. `begun` is the number of functions that have begun. Returns whether the run must stop.
    fn add_failure(&mut self, outcome: T, position: usize, begun: usize) -> bool {
        self.positions.insert(position);
        if self.positions.len() > MAX_POSITIONS {
            self.positions.pop_first();
        }
        let final_at = self.results + CLEARING_RESULTS;
        self.held.push_back((outcome, final_at));

        let has_majority = |end: usize| 2 * self.positions.range(end.saturating_sub(ROW)..end).count() > end.min(ROW);
        if !(MIN_ROW.max(position + 1)..=begun.min(position + ROW)).any(has_majority) {
            return false;
        }
        self.is_alarmed = true;
        self.held.iter_mut().for_each(|(_, due)| *due = final_at);
        self.held.len() > self.patience
    }

    /// The next failure that is final. `is_last` says that no result can follow.
    fn next_final(&mut self, is_last: bool) -> Option<T> {
        let (_, final_at) = self.held.front()?;
        // A run that has mostly worked must be able to end. After a restart, only its failing functions may be left.
        let are_accepted = self.held.len() <= self.patience && (self.held.len() as u64) < self.results;
        let ends_run = is_last && (!self.is_alarmed || are_accepted);
        if self.results < *final_at && !ends_run {
            return None;
        }
        if std::mem::take(&mut self.is_alarmed) {
            self.patience = 0;
        }
        self.held.pop_front().map(|(outcome, _)| outcome)
    }
}

/// The fields of an outcome that show a failure.
#[derive(Deserialize)]
struct FailureFields {
    reason: Option<Reason>,
    #[serde(default)]
    detail: String,
    #[serde(default)]
    lacks_verdict: bool,
}

/// Stands between the queue of outcomes and the sink.
pub struct FailureGuard<C> {
    outcomes: C,
    admission: Arc<Admission>,
    monitor: RunMonitor,
    rules: FailureRules,
    /// Each outcome with why its function has failed.
    tally: Tally<(Message, String)>,
    file: PathBuf,
    /// Why the run must stop.
    alarm: Arc<SetOnce<String>>,
}

impl<C: Consumer> FailureGuard<C> {
    pub fn new(
        outcomes: C,
        admission: Arc<Admission>,
        monitor: RunMonitor,
        rules: FailureRules,
        shards: &Shards,
        alarm: Arc<SetOnce<String>>,
    ) -> anyhow::Result<Self> {
        let file = shards.folder().state_file(FILE);
        let held_before: usize = saved_state::read_json(&file)?.unwrap_or_default();
        let tally = Tally::new(2 * held_before, shards.functions().0);
        Ok(Self { outcomes, admission, monitor, rules, tally, file, alarm })
    }

    /// Why the function of an outcome has failed, if it has.
    fn cause_of_failure(&self, message: &Message) -> Option<String> {
        let may_have_failed = match message.record_type {
            RecordType::Rejection => true,
            RecordType::ExecutedFunction => self.rules.needs_verdicts,
            _ => false,
        };
        let fields: FailureFields = may_have_failed.then(|| serde_json::from_slice(&message.body).ok())??;
        match fields.reason {
            Some(reason) => reason.is_failure().then(|| format!("{reason}: {}", fields.detail)),
            None => fields.lacks_verdict.then(|| format!("{}: the review gave no usable verdict", Reason::Unreviewed)),
        }
    }

    /// Returns the delivery if it goes on to the sink now.
    fn take(&mut self, delivery: Delivery) -> Option<Delivery> {
        let item = delivery.message.address.index;
        let position = self.admission.position_of(item);
        let Some(cause) = self.cause_of_failure(&delivery.message) else {
            self.tally.results += u64::from(position.is_some() && !delivery.message.record_type.is_control());
            return Some(delivery);
        };
        if self.alarm.initialized() {
            tokio::spawn(delivery.receipt.ack());
            return None;
        }
        if position.is_some() {
            self.monitor.count_failure();
        }

        // A function that is not under way was begun by an earlier process. Nothing would publish it again soon.
        let Some(position) = position.filter(|_| self.rules.expected == 0) else {
            self.rules.expected = self.rules.expected.saturating_sub(1);
            return Some(delivery);
        };

        tokio::spawn(delivery.receipt.ack());
        self.admission.finish(item);
        if self.tally.add_failure((delivery.message, cause), position, self.admission.begun()) {
            self.raise_alarm();
        }
        None
    }

    fn raise_alarm(&mut self) {
        let held = std::mem::take(&mut self.tally.held);
        let Some(((_, cause), _)) = held.back() else { return };
        // Without this file, the next start only stops as early as this one.
        let _ = saved_state::replace(&self.file, held.len().to_string().as_bytes());
        tracing::error!(cause, "most recent functions have failed; finishing what is in flight");
        let _ = self.alarm.set(format!(
            "most recent functions have failed, the last of {} as {cause}. They stay open: mend the cause, and run the same \
             command again. `case2code select` takes the samples that are finished",
            held.len()
        ));
    }
}

impl<C: Consumer> Consumer for FailureGuard<C> {
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let is_last = self.admission.is_done();
            if let Some((message, _)) = self.tally.next_final(is_last) {
                let _ = std::fs::remove_file(&self.file); // most runs have none
                return Some(Delivery { message, delivery_count: 0, published: None, receipt: Box::new(Acknowledged) });
            }
            if is_last {
                self.raise_alarm(); // if any failures are still held
            }

            let delivery = match self.tally.held.is_empty() {
                true => Ok(self.outcomes.next().await),
                false => tokio::time::timeout(CHECK_INTERVAL, self.outcomes.next()).await,
            };
            if let Ok(delivery) = delivery
                && let Some(passed) = self.take(delivery?)
            {
                return Some(passed);
            }
        }
    }

    async fn retire(self) {
        self.outcomes.retire().await;
    }
}

/// Waits until the guard stops the run.
pub async fn alarm_of(alarm: &SetOnce<String>) -> Failure {
    Failure::Unavailable(alarm.wait().await.clone())
}

/// The receipt of a held outcome, whose message is acknowledged already.
struct Acknowledged;

impl Receipt for Acknowledged {
    fn ack(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        Box::pin(async { Ok(()) })
    }

    fn requeue(self: Box<Self>) -> BoxFuture<'static, Result<(), QueueError>> {
        self.ack()
    }

    fn dead_letter(self: Box<Self>, _reason: String) -> BoxFuture<'static, Result<(), QueueError>> {
        self.ack()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays the outcomes of 1,000 functions. Returns the position at which the run stops, or else the final failures.
    fn play(
        patience: usize,
        order: impl Iterator<Item = usize>,
        fails: impl Fn(usize) -> bool,
    ) -> Result<usize, usize> {
        let mut tally = Tally::new(patience, 0);
        let mut final_failures = 0;
        for position in order {
            if !fails(position) {
                tally.results += 1;
            } else if tally.add_failure((), position, 1_000) {
                assert_eq!(final_failures, 0, "all failures stay open");
                return Err(position);
            }
            final_failures += std::iter::from_fn(|| tally.next_final(false)).count();
        }
        final_failures += std::iter::from_fn(|| tally.next_final(true)).count();
        if tally.held.is_empty() { Ok(final_failures) } else { Err(1_000) }
    }

    #[test]
    fn a_run_stops_if_most_functions_in_a_row_fail() {
        assert_eq!(play(0, 0..1_000, |_| true), Err(10));
        assert_eq!(play(0, 0..1_000, |position| position % 3 > 0), Err(16));
        assert_eq!(play(0, 0..1_000, |position| position >= 500), Err(520));
        assert_eq!(play(0, 0..1_000, |position| position % 3 == 0), Ok(334));
    }

    #[test]
    fn quick_refusals_and_late_timeouts_are_no_majority() {
        let fails = |position: usize| position.is_multiple_of(10);
        let (failing, others): (Vec<_>, Vec<_>) = (0..1_000).partition(|position| fails(*position));
        assert_eq!(play(0, failing.iter().chain(&others).copied(), fails), Ok(100));
        assert_eq!(play(0, others.iter().chain(&failing).copied(), fails), Ok(100));
    }

    #[test]
    fn a_continued_run_gets_past_failing_functions_only_if_others_work() {
        assert_eq!(play(42, 0..1_000, |position| position < 35), Ok(35));
        assert_eq!(play(42, 0..1_000, |_| true), Err(42));
        assert_eq!(play(2_000, 0..1_000, |_| true), Err(1_000));
        assert_eq!(play(42, 0..1_000, |position| position >= 970), Ok(30));
    }
}
