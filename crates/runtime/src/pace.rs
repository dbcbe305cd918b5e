//! Estimates the time that is left from the recent rate of work.
//!
//! The work is a count of results. The rate is measured over a *window*, which ends at the latest result. The start of
//! the window moves forward as the work goes on.

use std::{
    collections::VecDeque,
    time::{Duration, Instant},
};

/// The window covers this share of the time so far. It leaves out the beginning, because the first results take longer.
const WINDOW_SHARE: f64 = 0.75;
/// The window is kept to this length, so that the rate adapts when workers are added or removed.
const MAX_WINDOW: Duration = Duration::from_secs(30 * 60);
/// A shorter window says nothing about the rate.
const MIN_WINDOW: Duration = Duration::from_secs(5);
/// A window with fewer results says nothing about the rate.
const MIN_RESULTS: u64 = 8;
/// Results come in waves at first, and a window within one wave would give a wrong rate. So the window must be at
/// least as long as the wait for the first result was. This constant is the upper limit of that required length.
const MAX_WAVE_TIME: Duration = Duration::from_secs(60);
/// A *standstill* is a pause between results that is too long to be normal. A pause shorter than this is never one.
const MIN_STANDSTILL: Duration = Duration::from_secs(30);
/// A longer pause is a standstill, unless results are so rare that such pauses are normal.
const MAX_PAUSE: Duration = Duration::from_secs(5 * 60);
/// The history keeps at most one reading in this time.
const HISTORY_INTERVAL: Duration = Duration::from_secs(1);

/// The value of the count at one moment.
#[derive(Clone, Copy, Debug)]
struct CountReading {
    time: Instant,
    done: u64,
}

/// The recent history of a count.
#[derive(Debug)]
pub struct Pace {
    started: Instant,
    /// The length that the window needs before there is an estimate. It is `None` before the first result.
    min_window: Option<Duration>,
    window_start: CountReading,
    /// The readings after `window_start`, the oldest first. The start of the window moves from one to the next.
    history: VecDeque<CountReading>,
    /// The latest change of the count.
    latest: CountReading,
}

impl Pace {
    /// Begins to measure. `done` is the count so far, which may include the work of earlier processes.
    pub fn new(done: u64, now: Instant) -> Self {
        let reading = CountReading { time: now, done };
        Self { started: now, min_window: None, window_start: reading, history: VecDeque::new(), latest: reading }
    }

    /// Notes the current count.
    pub fn update(&mut self, done: u64, now: Instant) {
        if done == self.latest.done {
            return;
        }

        // Neither the wait for the first result nor an outage says anything about the rate, so measuring starts anew.
        let is_first_result = self.min_window.is_none();
        let ends_outage = self.stands_still(now) && self.results_in_window() >= MIN_RESULTS;
        if is_first_result || ends_outage {
            let min_window = self.idle_time(now).clamp(MIN_WINDOW, MAX_WAVE_TIME);
            *self = Self { min_window: Some(min_window), ..Self::new(done, now) };
            return;
        }

        self.latest = CountReading { time: now, done };
        if self.history.back().is_none_or(|newest| now - newest.time >= HISTORY_INTERVAL) {
            self.history.push_back(self.latest);
        }
        self.advance_window();
    }

    /// Moves the start of the window forward, as far as the window stays long enough and keeps enough results.
    fn advance_window(&mut self) {
        let latest = self.latest;
        let min_window = self.min_window.unwrap_or(MIN_WINDOW);
        let wanted_length = (latest.time - self.started).mul_f64(WINDOW_SHARE).clamp(min_window, MAX_WINDOW);

        let can_start_window = |reading: &mut CountReading| {
            latest.time - reading.time >= wanted_length && reading.done + MIN_RESULTS <= latest.done
        };
        while let Some(reading) = self.history.pop_front_if(can_start_window) {
            self.window_start = reading;
        }
    }

    fn results_in_window(&self) -> u64 {
        self.latest.done.saturating_sub(self.window_start.done)
    }

    fn window_length(&self) -> Duration {
        self.latest.time - self.window_start.time
    }

    /// The time since the last result.
    pub fn idle_time(&self, now: Instant) -> Duration {
        now - self.latest.time
    }

    /// Whether the current pause is too long to be normal. It must be longer than the window, whose length counts as at
    /// least `MIN_STANDSTILL` and at most `MAX_PAUSE`. It must also be longer than `MIN_RESULTS` results usually take.
    fn stands_still(&self, now: Instant) -> bool {
        let window = self.window_length();
        let time_for_min_results = window.mul_f64(MIN_RESULTS as f64 / self.results_in_window().max(1) as f64);
        let longest_normal_pause = window.clamp(MIN_STANDSTILL, MAX_PAUSE).max(time_for_min_results);

        self.idle_time(now) > longest_normal_pause
    }

    /// Results per second.
    pub fn rate_per_s(&self, now: Instant) -> f64 {
        let seconds = (now - self.window_start.time).as_secs_f64().max(0.001);
        self.results_in_window() as f64 / seconds
    }

    /// The time until the count is `total`. `None` at the start, and while the work stands still.
    pub fn time_left(&self, total: u64, now: Instant) -> Option<Duration> {
        let min_window = self.min_window?;
        let knows_rate = self.window_length() >= min_window && self.results_in_window() >= MIN_RESULTS;
        if !knows_rate || self.stands_still(now) {
            return None;
        }

        let results_left = total.saturating_sub(self.latest.done);
        Duration::try_from_secs_f64(results_left as f64 / self.rate_per_s(now)).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds left after each second.
    fn estimates(seconds: u64, done_at: impl Fn(u64) -> u64) -> Vec<Option<f64>> {
        let started = Instant::now();
        let mut pace = Pace::new(done_at(0), started);
        let estimate = |second| {
            let now = started + Duration::from_secs(second);
            pace.update(done_at(second), now);
            pace.time_left(done_at(seconds), now).map(|left| left.as_secs_f64())
        };
        (0..seconds).map(estimate).collect()
    }

    #[test]
    fn a_quick_first_wave_gives_no_estimate() {
        assert_eq!(estimates(40, |second| 5 * second.saturating_sub(20).min(10)), [None; 40]);
    }

    #[test]
    fn earlier_work_and_a_slow_start_do_not_count() {
        let left = estimates(1000, |second| 5000 + 2 * second.saturating_sub(20));
        assert_eq!((left[20], left[100], left[900]), (None, Some(900.0), Some(100.0)));
    }

    #[test]
    fn a_long_start_is_forgotten_and_rare_results_are_enough() {
        assert_eq!(estimates(5000, |second| second.saturating_sub(3600))[3700], Some(1300.0));
        assert_eq!(estimates(64_000, |second| second / 640)[6400], Some(57_600.0));
    }

    #[test]
    fn an_outage_has_no_estimate_and_is_forgotten() {
        let left = estimates(5000, |second| second.min(1000) + second.saturating_sub(3000));
        assert_eq!((left[2000], left[3100]), (None, Some(1900.0)));
    }

    #[test]
    fn a_long_run_follows_a_larger_fleet() {
        let left = estimates(100_000, |second| second + 3 * second.saturating_sub(80_000));
        assert_eq!(left[82_000], Some(18_000.0));
    }
}
