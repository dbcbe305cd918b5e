//! Shows progress on the terminal. If stderr is not a terminal, a line goes to the log every 30 seconds instead.

use std::{
    sync::{Arc, mpsc},
    time::{Duration, Instant},
};

use indicatif::{ProgressBar, ProgressState, ProgressStyle};
use parking_lot::{Mutex, MutexGuard};

use crate::pace::Pace;

const REDRAW_INTERVAL: Duration = Duration::from_millis(200);
const LOG_INTERVAL: Duration = Duration::from_secs(30);
/// After this time without progress, the line says what the work waits for.
const STALL: Duration = Duration::from_secs(4);

/// A progress bar that disappears when dropped.
#[derive(Debug)]
pub struct Progress {
    bar: ProgressBar,
    state: Arc<Mutex<State>>,
    /// Dropping it ends the thread that logs.
    _logging: mpsc::Sender<()>,
}

#[derive(Debug)]
struct State {
    unit: &'static str,
    service: Option<&'static str>,
    /// It begins with the first count, which may include the work of earlier processes.
    pace: Option<Pace>,
    done: u64,
    total: Option<u64>,
    /// Stands in for the total while that is unknown.
    estimate: Option<u64>,
    started: Instant,
}

impl State {
    fn new(unit: &'static str, now: Instant) -> Self {
        Self { unit, service: None, pace: None, done: 0, total: None, estimate: None, started: now }
    }

    fn update(&mut self, done: u64, total: Option<u64>, now: Instant) {
        // Once a sink knows its total, the collector's quick rejections are over. What is left has another rate.
        if self.total.or(self.estimate).is_none() && total.is_some() {
            self.pace = None;
        }
        self.pace.get_or_insert_with(|| Pace::new(done, now)).update(done, now);
        (self.done, self.total) = (done, total);
    }

    /// The total, or an estimate that the work has not overtaken.
    fn expected(&self) -> Option<u64> {
        self.total.or(self.estimate.filter(|estimate| *estimate > self.done))
    }

    fn time_left(&self, now: Instant) -> Option<Duration> {
        self.pace.as_ref()?.time_left(self.expected()?, now)
    }

    fn idle_time(&self, now: Instant) -> Duration {
        self.pace.as_ref().map_or(now - self.started, |pace| pace.idle_time(now))
    }

    fn line(&self, now: Instant) -> String {
        let total = match self.expected() {
            Some(total) if self.total.is_some() => format!("/{total}"),
            Some(estimate) => format!("/~{estimate}"),
            None => String::new(),
        };
        let time = match self.time_left(now) {
            Some(left) => format!("{} left", in_two_units(left)),
            None => format!("{} elapsed", in_two_units(now - self.started)),
        };
        let rate = self.pace.as_ref().map_or(0.0, |pace| pace.rate_per_s(now));
        let mut line = format!("{}{total} {}  {rate:.1}/s  {time}", self.done, self.unit);
        let idle = self.idle_time(now);
        if let Some(service) = self.service.filter(|_| idle >= STALL) {
            line += &format!(", waiting for {service} for {}", in_two_units(idle));
        }
        line
    }

    fn log(&self, note: &str) {
        let total = self.expected().unwrap_or(self.done);
        let is_estimate = self.total.is_none();
        let left = self.time_left(Instant::now()).map(in_two_units);
        let waits_for = self.service.filter(|_| self.idle_time(Instant::now()) >= STALL);
        tracing::info!(done = self.done, total, unit = self.unit, is_estimate, left, note, waits_for, "progress");
    }
}

/// With one unit, rounding alone could be wrong by a third.
fn in_two_units(time: Duration) -> String {
    let seconds = time.as_secs();
    let (minutes, hours, days) = (seconds / 60, seconds / 3600, seconds / 86_400);
    match (days, hours, minutes) {
        (0, 0, 0) => format!("{seconds}s"),
        (0, 0, _) => format!("{minutes}m {}s", seconds % 60),
        (0, _, _) => format!("{hours}h {}m", minutes % 60),
        _ => format!("{days}d {}h", hours % 24),
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock()
}

impl Progress {
    /// Starts a bar for work that is counted in `unit`s.
    pub fn start(unit: &'static str) -> Self {
        let (bar, now) = (ProgressBar::no_length(), Instant::now());
        let state = Arc::new(Mutex::new(State::new(unit, now)));
        let shown = Arc::clone(&state);
        let line = move |_: &ProgressState, out: &mut dyn std::fmt::Write| {
            let _ = out.write_str(&lock(&shown).line(Instant::now()));
        };
        if let Ok(style) = ProgressStyle::with_template("{spinner} {line}  {wide_msg}") {
            bar.set_style(style.with_key("line", line));
        }
        bar.enable_steady_tick(REDRAW_INTERVAL);
        let (logging, ended) = mpsc::channel();
        let (logged, own_bar) = (Arc::clone(&state), bar.clone());
        // It logs also while nothing advances.
        let log = move || {
            while ended.recv_timeout(LOG_INTERVAL) == Err(mpsc::RecvTimeoutError::Timeout) {
                let note = own_bar.message();
                lock(&logged).log(&note);
            }
        };
        if bar.is_hidden() {
            std::thread::spawn(log);
        }
        Self { bar, state, _logging: logging }
    }

    /// Names what the work waits for if it stands still, such as "the model".
    pub fn waits_for(&self, service: Option<&'static str>) {
        lock(&self.state).service = service;
    }

    /// Gives an estimate of the total. It is shown until the total is known.
    pub fn estimate(&self, total: u64) {
        lock(&self.state).estimate = Some(total);
    }

    /// The time that the line shows as left, if it can be known.
    pub fn time_left(&self) -> Option<Duration> {
        lock(&self.state).time_left(Instant::now())
    }

    /// Shows how much is done, and a note on it. The total may be unknown.
    pub fn update(&mut self, done: u64, total: impl Into<Option<u64>>, note: String) {
        lock(&self.state).update(done, total.into(), Instant::now());
        self.bar.set_message(note);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::State;

    #[test]
    fn work_that_stands_still_names_its_service() {
        let started = Instant::now();
        let at = |seconds| started + Duration::from_secs(seconds);
        let mut state = State::new("items", started);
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
        let mut state = State { estimate: Some(400), ..State::new("items", started) };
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
