//! Limits how often a repeated warning is logged. Without this, an outage would log a line for every record.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
/// The same message is logged again after this time.
const REPEAT_AFTER: Duration = Duration::from_secs(30);

/// Remembers the last logged message and its time.
#[derive(Debug, Default)]
pub struct LogThrottle(Mutex<Option<(String, Instant)>>);

impl LogThrottle {
    /// Whether to log this message now. True if it differs from the last one or if that was long ago.
    pub fn allows(&self, message: &str) -> bool {
        let mut last = self.0.lock();
        let is_repeated =
            last.as_ref().is_some_and(|(logged, when)| logged == message && when.elapsed() < REPEAT_AFTER);
        if !is_repeated {
            *last = Some((message.to_owned(), Instant::now()));
        }
        !is_repeated
    }

    /// Forgets the last message because its cause is gone. If it comes back, it is logged at once.
    pub fn reset(&self) {
        *self.0.lock() = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn allows_a_message_only_if_it_is_new() {
        let log_throttle = LogThrottle::default();
        let allowed = ["down", "down", "refuses", "refuses", "down"].map(|message| log_throttle.allows(message));
        assert_eq!(allowed, [true, false, true, false, true]);
        log_throttle.reset();
        assert!(log_throttle.allows("down"));
    }
}
