//! Decides how many requests one server gets at once.
//!
//! A server such as vLLM never rejects requests; it puts them into a queue and gets slower. The limit follows the
//! length of that queue if the server reports it, and otherwise the time that answers take.

use std::time::Duration;

use crate::settings::MAX_CONCURRENCY;

const INITIAL_LIMIT: usize = 8;

/// Lower limits would give too few answers to notice that the server has recovered.
const MIN_LIMIT: usize = 4;

/// Number of requests that should wait in the server's queue, so that it never runs empty.
const TARGET_QUEUE_LENGTH: usize = 12;

/// The time that answers take is measured over at least this number of answers.
const MIN_ANSWERS: usize = 16;

/// A limit that adapts to the server each time that [`Self::adjust`] is called.
#[derive(Debug)]
pub struct ConcurrencyLimit {
    /// How many requests the server may get at once now.
    pub current: usize,
    /// Whether the server has rejected a request with a rate limit since the last adjustment.
    pub is_too_high: bool,
    /// Whether the server's queue was ever in use. The limit is then nearly right and grows slowly.
    has_seen_queue: bool,
    /// Number of answers since the last measurement.
    answers: usize,
    /// The time that those answers took together.
    total_latency: Duration,
    /// The lowest mean latency of the measurements. A *measurement* averages the latency of all answers since the
    /// previous one.
    best_latency: Duration,
}

impl ConcurrencyLimit {
    pub fn new(fixed: Option<usize>) -> Self {
        Self {
            current: fixed.unwrap_or(INITIAL_LIMIT),
            is_too_high: false,
            has_seen_queue: false,
            answers: 0,
            total_latency: Duration::ZERO,
            best_latency: Duration::MAX,
        }
    }

    pub fn record_answer(&mut self, latency: Duration) {
        self.answers += 1;
        self.total_latency += latency;
    }

    /// Adapts the limit. `queue_length` is `None` if the server does not report its queue.
    pub fn adjust(&mut self, in_flight: usize, queue_length: Option<usize>) {
        // 90 % count as full use, because a few requests have always just ended.
        let is_fully_used = in_flight * 10 >= self.current * 9;

        let next = if self.is_too_high {
            self.current * 3 / 4
        } else if let Some(length) = queue_length {
            self.next_by_queue(length, is_fully_used)
        } else {
            self.next_by_latency(is_fully_used)
        };

        self.is_too_high = false;
        self.current = next.clamp(MIN_LIMIT, MAX_CONCURRENCY);
    }

    /// Steers the length of the server's queue towards [`TARGET_QUEUE_LENGTH`].
    fn next_by_queue(&mut self, length: usize, is_fully_used: bool) -> usize {
        self.has_seen_queue |= length > 0;

        // If the queue is much too long, perhaps because of other clients, the surplus is removed at once.
        if length > 2 * TARGET_QUEUE_LENGTH {
            let surplus = length - TARGET_QUEUE_LENGTH;
            return self.current - surplus.min(self.current / 2);
        }
        if length > TARGET_QUEUE_LENGTH {
            return self.current - 1;
        }
        if length >= TARGET_QUEUE_LENGTH / 2 || !is_fully_used {
            return self.current;
        }

        // The queue is too short, and there are enough requests to fill it.
        let increase = if length > 0 {
            1
        } else if self.has_seen_queue {
            TARGET_QUEUE_LENGTH / 2
        } else {
            self.current / 4 + 1
        };
        self.current + increase
    }

    /// Raises the limit until answers take twice as long as the fastest ones did. A server that works on many requests
    /// at once gets a little slower; one that takes much longer has a queue.
    fn next_by_latency(&mut self, is_fully_used: bool) -> usize {
        if self.answers < self.current.max(MIN_ANSWERS) {
            return self.current;
        }
        let latency = self.total_latency.div_f64(self.answers as f64);
        self.answers = 0;
        self.total_latency = Duration::ZERO;

        // With few requests there is no queue, so the latency depends only on the server and the prompts. Such a
        // measurement replaces the best one even if it is slower.
        let has_few_requests = self.current <= INITIAL_LIMIT;
        self.best_latency = if has_few_requests { latency } else { self.best_latency.min(latency) };

        // This factor is above 1 while answers take less than twice the best time, and below 1 beyond that.
        let growth = 2.0 * self.best_latency.as_secs_f64() / latency.as_secs_f64();
        let max_growth = if is_fully_used { 1.5 } else { 1.0 };
        let next = self.current as f64 * growth.clamp(0.5, max_growth);

        // Slow answers alone never lower the limit below its initial value.
        let lowest = self.current.min(INITIAL_LIMIT);
        (next as usize).max(lowest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Simulates a server that processes `slots` requests at once, each in half a second. Returns the limit after two
    /// minutes, and the longest queue after the first ten seconds.
    fn simulate(slots: usize, reports_queue: bool) -> (usize, usize) {
        let mut limit = ConcurrencyLimit::new(None);
        let mut longest_queue = 0;
        for tick in 0..240 {
            let in_flight = limit.current;
            let running = in_flight.min(slots);
            // Each slot finishes one request per tick. Waiting requests make every latency longer (Little's law).
            for _ in 0..running {
                limit.record_answer(Duration::from_secs_f64(0.5 * in_flight as f64 / running as f64));
            }
            limit.adjust(in_flight, reports_queue.then_some(in_flight - running));
            if tick > 20 {
                longest_queue = longest_queue.max(in_flight - running);
            }
        }
        (limit.current, longest_queue)
    }

    #[test]
    fn finds_what_a_server_can_handle() {
        for slots in [4, 64, 200] {
            let (limit, queue) = simulate(slots, true);
            assert!(limit >= slots && queue < 32, "{slots} slots, known queue: limit {limit}, queue {queue}");
            let (limit, _) = simulate(slots, false);
            assert!((slots..=4 * slots).contains(&limit), "{slots} slots, unknown queue: limit {limit}");
        }
    }

    /// Requests that start together also end together, so the queue of a full server can be empty for a moment.
    #[test]
    fn a_queue_that_is_empty_for_a_moment_raises_the_limit_only_a_little() {
        let mut limit = ConcurrencyLimit::new(Some(72));
        limit.adjust(72, Some(8));
        limit.adjust(72, Some(0));
        assert!(limit.current <= 72 + TARGET_QUEUE_LENGTH, "{}", limit.current);
    }

    #[test]
    fn a_rate_limit_lowers_the_limit_once() {
        let mut limit = ConcurrencyLimit::new(Some(64));
        limit.is_too_high = true;
        limit.adjust(64, None);
        limit.adjust(64, None);
        assert_eq!(limit.current, 48);
    }

    #[test]
    fn the_limit_recovers_after_many_rate_limits() {
        let mut limit = ConcurrencyLimit::new(None);
        for _ in 0..20 {
            limit.is_too_high = true;
            limit.adjust(limit.current, None);
        }
        for _ in 0..100 {
            (0..limit.current).for_each(|_| limit.record_answer(Duration::from_secs(1)));
            limit.adjust(limit.current, None);
        }
        assert!(limit.current > 100, "{}", limit.current);
    }
}
