//! Stops a run when the majority of its recent functions fail. The cause is then the run's settings or its servers, so
//! the failed functions stay open: they get no outcome, and the next start tries them again.
//!
//! For that, the outcome of a failed function is held back from the sink until later functions have shown that the run
//! works. The failure then becomes final, and goes to the sink. A held outcome is only in memory, so its function is
//! also tried again after a stop or a crash.
//!
//! Here, a result is an outcome that is not a failure, and the guard is `FailureGuard`.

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
use store::sink::shards::Shards;
use tokio::sync::SetOnce;

use super::admission::Admission;
use crate::progress::monitor::RunMonitor;

/// The state file that stores how many failures were held when the guard last stopped the run.
const HELD_COUNT_FILE: &str = "failures.json";

/// A run stops if more than half of a streak of this many consecutive functions fail. The functions are ordered by
/// their start and not by their outcome, because refusals come back sooner than answers, and timeouts later.
const STREAK: usize = 40;
/// At the start of a process, a streak may be this short.
const MIN_STREAK: usize = 20;
/// A failure is final once this many functions have got a result after it.
const CLEARING_RESULTS: u64 = 20;
/// Only the positions of this many recent failures are kept.
const MAX_POSITIONS: usize = 10_000;
/// While the guard holds failures, it checks this often whether any further outcome can come.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Says which outcomes count against a run.
#[derive(Clone, Copy, Debug)]
pub struct FailurePolicy {
    /// The number of functions that have failed in the runs of `--exclude`. They are tried again and may well fail
    /// again, so the first `expected_failures` failures go straight to the sink.
    pub expected_failures: u64,
    /// Whether a function has failed if its review gives no usable verdict.
    pub needs_verdicts: bool,
}

/// Stands between the queue of outcomes and the sink, and holds failures back.
pub struct FailureGuard<C> {
    outcomes: C,
    admission: Arc<Admission>,
    monitor: RunMonitor,
    policy: FailurePolicy,
    tally: FailureTally<FailedOutcome>,
    held_count_file: PathBuf,
    /// The guard stops the run by setting this to the reason.
    alarm: Arc<SetOnce<String>>,
}

struct FailedOutcome {
    message: Message,
    /// Why the function has failed.
    cause: String,
}

impl<C: Consumer> Consumer for FailureGuard<C> {
    /// Returns the next outcome for the sink: a failure that has become final, or an outcome that need not be held.
    async fn next(&mut self) -> Option<Delivery> {
        loop {
            let is_run_over = self.admission.is_done();

            // A run that has all the samples of `--max-samples` has worked, however many functions have failed.
            let final_failure = if self.admission.is_filled() {
                self.tally.held.pop_front().map(|failure| failure.outcome)
            } else {
                self.tally.next_final(is_run_over)
            };
            if let Some(FailedOutcome { message, .. }) = final_failure {
                // The error is ignored because most runs have no such file.
                let _ = std::fs::remove_file(&self.held_count_file);
                let receipt = Box::new(AlreadyAcknowledged);
                return Some(Delivery { message, delivery_count: 0, published: None, receipt });
            }
            if is_run_over {
                self.stop_run_if_failures_are_held();
            }

            let delivery = if self.tally.held.is_empty() {
                self.outcomes.next().await?
            } else {
                match tokio::time::timeout(CHECK_INTERVAL, self.outcomes.next()).await {
                    Ok(received) => received?,
                    Err(_elapsed) => continue,
                }
            };
            if let Some(passed) = self.pass_or_hold(delivery) {
                return Some(passed);
            }
        }
    }

    async fn retire(self) {
        self.outcomes.retire().await;
    }
}

impl<C: Consumer> FailureGuard<C> {
    pub fn new(
        outcomes: C,
        admission: Arc<Admission>,
        monitor: RunMonitor,
        policy: FailurePolicy,
        shards: &Shards,
        alarm: Arc<SetOnce<String>>,
    ) -> anyhow::Result<Self> {
        let held_count_file = shards.folder().state_file(HELD_COUNT_FILE);
        let held_at_last_stop: usize = saved_state::read_json(&held_count_file)?.unwrap_or_default();
        let (resumed_functions, _) = shards.functions();

        // After a stop, twice as many failures are tolerated, so that repeated starts get past a bad part of the
        // corpus.
        let patience = 2 * held_at_last_stop;
        let tally = FailureTally::new(patience, resumed_functions);
        Ok(Self { outcomes, admission, monitor, policy, tally, held_count_file, alarm })
    }

    /// Returns the delivery if it goes on to the sink now.
    fn pass_or_hold(&mut self, delivery: Delivery) -> Option<Delivery> {
        let item = delivery.message.address.index;
        let position = self.admission.position_of(item);
        let is_under_way = position.is_some();

        let Some(cause) = self.cause_of_failure(&delivery.message) else {
            if is_under_way && !delivery.message.record_type.is_control() {
                self.tally.results += 1;
            }
            return Some(delivery);
        };

        // The run is stopping already. The outcome is dropped, so its function stays open.
        if self.alarm.initialized() {
            tokio::spawn(delivery.receipt.ack());
            return None;
        }

        if is_under_way {
            self.monitor.count_failure();
        }
        if self.policy.expected_failures > 0 {
            self.policy.expected_failures -= 1;
            return Some(delivery);
        }
        // A function that is not under way was begun by an earlier process. Its failure is not held, because nothing would
        // publish the function again soon.
        let Some(position) = position else { return Some(delivery) };

        tokio::spawn(delivery.receipt.ack());
        self.admission.finish(item);
        let outcome = FailedOutcome { message: delivery.message, cause };
        let must_stop = self.tally.add_failure(outcome, position, self.admission.begun());
        if must_stop {
            self.stop_run_if_failures_are_held();
        }
        None
    }

    /// Says why the function of an outcome has failed. `None` if it has not failed.
    fn cause_of_failure(&self, message: &Message) -> Option<String> {
        let may_have_failed = match message.record_type {
            RecordType::Rejection => true,
            RecordType::ExecutedFunction => self.policy.needs_verdicts,
            _ => false,
        };
        if !may_have_failed {
            return None;
        }

        let fields: FailureFields = serde_json::from_slice(&message.body).ok()?;
        match fields.reason {
            Some(reason) if reason.is_failure() => Some(format!("{reason}: {}", fields.detail)),
            None if fields.lacks_verdict => Some(format!("{}: the review gave no usable verdict", Reason::Unreviewed)),
            _ => None,
        }
    }

    /// Drops the held outcomes, so that their functions stay open, and raises the alarm.
    fn stop_run_if_failures_are_held(&mut self) {
        let held = std::mem::take(&mut self.tally.held);
        let Some(last) = held.back() else { return };
        let cause = &last.outcome.cause;

        // If this write fails, the only harm is that the next start stops as early as this one.
        let _ = saved_state::replace(&self.held_count_file, held.len().to_string().as_bytes());

        tracing::error!(cause, "most recent functions have failed; finishing what is in flight");
        let _ = self.alarm.set(format!(
            "most recent functions have failed, the last of {} as {cause}. They stay open: mend the cause, and run the same \
             command again. `case2code select` takes the samples that are finished",
            held.len()
        ));
    }
}

/// Waits until the guard stops the run, and returns the failure with which the process ends.
pub async fn wait_for_alarm(alarm: &SetOnce<String>) -> Failure {
    Failure::Unavailable(alarm.wait().await.clone())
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

/// Decides when failures become final, and when the run stops. `T` is the outcome of a failed function.
///
/// The position of a function is the number of functions that this process had begun before it.
struct FailureTally<T> {
    failed_positions: BTreeSet<usize>,
    /// How many functions of the run have got a result, also in earlier processes.
    results: u64,
    /// The failures that are not final yet, oldest first.
    held: VecDeque<HeldFailure<T>>,
    /// Whether the held failures are the majority of some streak.
    has_bad_streak: bool,
    /// Up to this many failures are held without a stop. The number grows with each stop, so that a run gets past a part of
    /// the corpus whose functions all fail.
    patience: usize,
}

struct HeldFailure<T> {
    outcome: T,
    /// The failure becomes final when the run has this many results.
    final_at: u64,
}

impl<T> FailureTally<T> {
    fn new(patience: usize, results: u64) -> Self {
        Self { failed_positions: BTreeSet::new(), results, held: VecDeque::new(), has_bad_streak: false, patience }
    }

    /// Holds a failure. `begun` is the number of functions that have begun. Returns whether the run must stop.
    fn add_failure(&mut self, outcome: T, position: usize, begun: usize) -> bool {
        self.failed_positions.insert(position);
        if self.failed_positions.len() > MAX_POSITIONS {
            self.failed_positions.pop_first();
        }

        let final_at = self.results + CLEARING_RESULTS;
        self.held.push_back(HeldFailure { outcome, final_at });
        if !self.is_in_bad_streak(position, begun) {
            return false;
        }

        // The run is in doubt, so the earlier failures now wait as long as this one.
        self.has_bad_streak = true;
        for failure in &mut self.held {
            failure.final_at = final_at;
        }
        self.held.len() > self.patience
    }

    /// Whether most functions have failed in one of the streaks that contain `position`.
    fn is_in_bad_streak(&self, position: usize, begun: usize) -> bool {
        // A streak is the `STREAK` positions before `end`, or all of them if there are fewer. It contains `position` if
        // `end` is from `position + 1` to `position + STREAK`, and cannot reach beyond the begun functions.
        let first_end = MIN_STREAK.max(position + 1);
        let last_end = begun.min(position + STREAK);

        (first_end..=last_end).any(|end| {
            let streak = end.saturating_sub(STREAK)..end;
            let length = streak.len();
            let failures = self.failed_positions.range(streak).count();
            2 * failures > length
        })
    }

    /// Takes the oldest held failure if it is final. `is_run_over` says that no further result can come.
    fn next_final(&mut self, is_run_over: bool) -> Option<T> {
        let oldest = self.held.front()?;
        let has_enough_results = self.results >= oldest.final_at;
        let is_final = has_enough_results || (is_run_over && self.may_end_with_held_failures());
        if !is_final {
            return None;
        }

        // The run has got past the bad streak. Reset `patience`, so that the next bad streak stops the run at once.
        if self.has_bad_streak {
            self.has_bad_streak = false;
            self.patience = 0;
        }
        self.held.pop_front().map(|failure| failure.outcome)
    }

    /// Whether the held failures may become final now that no further result can come. Even a bad streak must not block
    /// a run that has mostly worked, because after a restart the failing functions may be the only ones left.
    fn may_end_with_held_failures(&self) -> bool {
        if !self.has_bad_streak {
            return true;
        }
        let has_mostly_worked = (self.held.len() as u64) < self.results;
        self.held.len() <= self.patience && has_mostly_worked
    }
}

/// The receipt of a held outcome. The guard has acknowledged its message already, so nothing is left to do.
struct AlreadyAcknowledged;

impl Receipt for AlreadyAcknowledged {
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
        let mut tally = FailureTally::new(patience, 0);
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
