//! The pauses after failures, for a loop that decides by itself when it gives up.

use std::time::Duration;

use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};

/// An endless series of pauses, each twice as long as the one before.
#[derive(Debug)]
pub struct Backoff(ExponentialBackoff);

impl Backoff {
    /// The pauses grow from `first` to `longest`, and then stay the same.
    pub fn new(first: Duration, longest: Duration) -> Self {
        Self(ExponentialBuilder::new().with_min_delay(first).with_max_delay(longest).without_max_times().build())
    }

    /// Takes the next pause of the series.
    pub fn next_pause(&mut self) -> Duration {
        self.0.next().expect("the series has no end")
    }

    /// The pause after a failure that follows so many others.
    pub fn pause_after(mut self, earlier_failures: u32) -> Duration {
        self.0.nth(earlier_failures as usize).expect("the series has no end")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_longest() {
        let backoff = || Backoff::new(Duration::from_secs(1), Duration::from_secs(10));

        let mut series = backoff();
        assert_eq!([(); 6].map(|()| series.next_pause().as_secs()), [1, 2, 4, 8, 10, 10]);
        assert_eq!([0, 3, 1_000].map(|failures| backoff().pause_after(failures).as_secs()), [1, 8, 10]);
    }
}
