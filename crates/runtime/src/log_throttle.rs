//! Limits how often a repeated warning is logged. Without this, an outage would log a line for every record.

use std::time::Instant;

use crate::timers;

use parking_lot::Mutex;

/// Remembers the last logged message and its time.
#[derive(Debug, Default)]
pub struct LogThrottle {
    last: Mutex<Option<LoggedMessage>>,
}

#[derive(Debug)]
struct LoggedMessage {
    text: String,
    time: Instant,
}

impl LogThrottle {
    /// Whether to log this message now. It is refused only if it repeats the last one, and that was logged recently.
    pub fn allows(&self, message: &str) -> bool {
        let mut last = self.last.lock();
        if let Some(logged) = &*last
            && logged.text == message
            && logged.time.elapsed() < timers::LOG_REPEAT.get()
        {
            return false;
        }

        *last = Some(LoggedMessage { text: message.to_owned(), time: Instant::now() });
        true
    }

    /// Forgets the last message because its cause is gone. If it comes back, it is logged at once.
    pub fn reset(&self) {
        *self.last.lock() = None;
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
