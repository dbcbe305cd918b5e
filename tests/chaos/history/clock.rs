//! Time as a fleet with fast timers feels it.

use std::time::{Duration, Instant};

use crate::process::FAST_TIMERS;

/// The real duration of so many of the fleet's seconds.
pub fn fleet_seconds(seconds: u64) -> Duration {
    Duration::from_secs(seconds) / FAST_TIMERS
}

/// A stopwatch that goes slower while processes wait for a core. So a busy machine does not look like a stalled run.
pub struct Stopwatch {
    elapsed: Duration,
    last_tick: Instant,
}

impl Default for Stopwatch {
    fn default() -> Self {
        Self { elapsed: Duration::ZERO, last_tick: Instant::now() }
    }
}

impl Stopwatch {
    /// Returns the time so far. It is exact only if this is called often.
    pub fn tick(&mut self) -> Duration {
        let cores = std::thread::available_parallelism().map_or(1, usize::from) as f64;
        let speed = (cores / runnable_threads()).min(1.0);

        self.elapsed += self.last_tick.elapsed().mul_f64(speed);
        self.last_tick = Instant::now();
        self.elapsed
    }
}

fn runnable_threads() -> f64 {
    // The file has a line such as `0.20 0.18 0.12 3/80 11206`, where 3 threads are runnable.
    let line = std::fs::read_to_string("/proc/loadavg").unwrap_or_default();
    line.split([' ', '/']).nth(3).and_then(|count| count.parse().ok()).unwrap_or(1.0)
}
