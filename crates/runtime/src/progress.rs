//! Shows progress on the terminal. If stderr is not a terminal, a line goes to the log every 30 seconds instead.

use std::{
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

use indicatif::{ProgressBar, ProgressState, ProgressStyle};
use parking_lot::Mutex;

use crate::{human, pace::Pace};

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);
const LOG_INTERVAL: Duration = Duration::from_secs(30);
/// After this time without progress, the line says what the work waits for.
const MIN_IDLE_TO_SHOW_SERVICE: Duration = Duration::from_secs(4);

/// A progress bar that disappears when dropped.
#[derive(Debug)]
pub struct ProgressDisplay {
    bar: ProgressBar,
    state: Arc<Mutex<WorkProgress>>,
    /// Dropping this sender ends the thread that logs.
    _logging: mpsc::Sender<()>,
}

impl ProgressDisplay {
    /// Starts a bar for work that is counted in `unit`s.
    pub fn start(unit: &'static str) -> Self {
        let bar = ProgressBar::no_length();
        let state = Arc::new(Mutex::new(WorkProgress::new(unit, Instant::now())));
        draw_regularly(&bar, Arc::clone(&state));

        let (logging, ended) = mpsc::channel();
        if bar.is_hidden() {
            let bar = bar.clone();
            let state = Arc::clone(&state);
            std::thread::spawn(move || log_regularly(&bar, &state, &ended));
        }

        Self { bar, state, _logging: logging }
    }

    /// Sets the name of the service, such as "the model", that the bar shows as the cause when no progress is made.
    pub fn waits_for(&self, service: Option<&'static str>) {
        self.state.lock().service = service;
    }

    /// Gives an estimate of the total. It is shown until the total is known.
    pub fn estimate(&self, total: u64) {
        self.state.lock().estimate = Some(total);
    }

    /// The time that the line shows as left, if it can be known.
    pub fn time_left(&self) -> Option<Duration> {
        self.state.lock().time_left(Instant::now())
    }

    /// Shows how much is done, followed by `note`. The total may be unknown.
    pub fn update(&mut self, done: u64, total: impl Into<Option<u64>>, note: String) {
        self.state.lock().update(done, total.into(), Instant::now());
        self.bar.set_message(note);
    }
}

impl Drop for ProgressDisplay {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

/// Makes the bar redraw itself from `state` until it is finished.
fn draw_regularly(bar: &ProgressBar, state: Arc<Mutex<WorkProgress>>) {
    let write_line = move |_: &ProgressState, out: &mut dyn std::fmt::Write| {
        let _ = out.write_str(&state.lock().line(Instant::now()));
    };
    if let Ok(style) = ProgressStyle::with_template("{spinner} {line}  {wide_msg}") {
        bar.set_style(style.with_key("line", write_line));
    }
    bar.enable_steady_tick(REDRAW_INTERVAL);
}

/// Logs the progress, even while nothing advances, until the sender of `ended` is dropped.
fn log_regularly(bar: &ProgressBar, state: &Mutex<WorkProgress>, ended: &mpsc::Receiver<()>) {
    while ended.recv_timeout(LOG_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
        let note = bar.message();
        state.lock().log(&note);
    }
}

/// The numbers that the bar or the log shows.
#[derive(Debug)]
struct WorkProgress {
    unit: &'static str,
    /// What the work waits for if it stands still.
    service: Option<&'static str>,
    /// The pace is measured only from the first update on, whose count may include the work of earlier processes.
    pace: Option<Pace>,
    done: u64,
    total: Option<u64>,
    /// Stands in for the total while the total is unknown.
    estimate: Option<u64>,
    started: Instant,
}

impl WorkProgress {
    fn new(unit: &'static str, now: Instant) -> Self {
        Self { unit, service: None, pace: None, done: 0, total: None, estimate: None, started: now }
    }

    fn update(&mut self, done: u64, total: Option<u64>, now: Instant) {
        // A run learns its total when all raw code has been read. Until then, most results were quick rejections. The
        // remaining work has another rate, so the pace is measured anew.
        let had_no_total = self.total.is_none() && self.estimate.is_none();
        if had_no_total && total.is_some() {
            self.pace = None;
        }

        let pace = self.pace.get_or_insert_with(|| Pace::new(done, now));
        pace.update(done, now);
        self.done = done;
        self.total = total;
    }

    /// The total, or else the estimate, as long as the estimate is greater than `done`.
    fn expected_total(&self) -> Option<u64> {
        self.total.or(self.estimate.filter(|estimate| *estimate > self.done))
    }

    fn time_left(&self, now: Instant) -> Option<Duration> {
        self.pace.as_ref()?.time_left(self.expected_total()?, now)
    }

    fn idle_time(&self, now: Instant) -> Duration {
        self.pace.as_ref().map_or(now - self.started, |pace| pace.idle_time(now))
    }

    /// The service that the work waits for, if it has stood still for long enough to say so.
    fn awaited_service(&self, now: Instant) -> Option<&'static str> {
        if self.idle_time(now) >= MIN_IDLE_TO_SHOW_SERVICE { self.service } else { None }
    }

    /// The text of the bar, such as `31/70 items  1.0/s  39s left`.
    fn line(&self, now: Instant) -> String {
        let total = match self.expected_total() {
            Some(total) if self.total.is_some() => format!("/{total}"),
            Some(estimate) => format!("/~{estimate}"),
            None => String::new(),
        };
        let time = match self.time_left(now) {
            Some(left) => format!("{} left", human::duration(left)),
            None => format!("{} elapsed", human::duration(now - self.started)),
        };
        let rate = self.pace.as_ref().map_or(0.0, |pace| pace.rate_per_s(now));

        let mut line = format!("{}{total} {}  {rate:.1}/s  {time}", self.done, self.unit);
        if let Some(service) = self.awaited_service(now) {
            line += &format!(", waiting for {service} for {}", human::duration(self.idle_time(now)));
        }
        line
    }

    fn log(&self, note: &str) {
        let total = self.expected_total().unwrap_or(self.done);
        let is_estimate = self.total.is_none();
        let left = self.time_left(Instant::now()).map(human::duration);
        let waits_for = self.awaited_service(Instant::now());
        tracing::info!(done = self.done, total, unit = self.unit, is_estimate, left, note, waits_for, "progress");
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::WorkProgress;

    #[test]
    fn work_that_stands_still_names_its_service() {
        let started = Instant::now();
        let at = |seconds| started + Duration::from_secs(seconds);
        let mut state = WorkProgress::new("items", started);
        state.update(10, Some(70), started);
        assert_eq!(state.line(at(20)), "10/70 items  0.0/s  20s elapsed");
        state.service = Some("the model");
        assert_eq!(state.line(at(20)), "10/70 items  0.0/s  20s elapsed, waiting for the model for 20s");
        state.update(11, Some(70), at(20));
        state.update(31, Some(70), at(40));
        assert_eq!(state.line(at(40)), "31/70 items  1.0/s  39s left");
    }

    #[test]
    fn an_estimate_stands_in_until_the_total_is_known() {
        let started = Instant::now();
        let at = |seconds| started + Duration::from_secs(seconds);
        let mut state = WorkProgress { estimate: Some(400), ..WorkProgress::new("items", started) };
        state.update(0, None, started);
        state.update(10, None, at(1));
        state.update(100, None, at(10));
        assert_eq!(state.line(at(10)), "100/~400 items  10.0/s  30s left");
        state.update(400, None, at(20));
        assert_eq!(state.line(at(20)), "400 items  20.5/s  20s elapsed");
        state.update(400, Some(2400), at(20));
        assert_eq!(state.line(at(20)), "400/2400 items  20.5/s  1m 37s left");
    }
}
