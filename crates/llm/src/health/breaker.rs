//! The circuit breaker of one model on one server. Its callers report the results of requests, and ask whether a probe
//! is due.
//!
//! A server that fails a ping is *ejected*: its circuit is open, and it gets only pings. A *doubt* arises when a request
//! fails, and leads to a ping.
//!
//! Many times here are `Option<Instant>`. `None` means "never", and compares as earlier than any time.

use std::time::{Duration, Instant};

use runtime::{backoff::Backoff, timers};

/// A key or a quota that is refused this many times in a row will not come back by itself. The four pauses between
/// these probes add up to 15 seconds (1 + 2 + 4 + 8).
const ACCOUNT_FAILURES: u32 = 5;

const HANGS: &str = "it hangs, and does not answer even a short request";

/// The result of a ping. Each text describes the problem to the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PingResult {
    Answered,
    /// The model has not answered the ping, but the server is up: it has refused the ping, or is busy with other
    /// requests.
    Alive,
    /// No response has come in time.
    Silent,
    /// The server refuses the key, or the quota is used up.
    NoAccount(String),
    /// The server answers, but has stopped listing the model.
    OtherModel(String),
    Failed(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ServerFault {
    Outage,
    Account,
    OtherModel,
}

/// Why a circuit is open.
#[derive(Debug)]
pub(crate) struct Ejection {
    pub problem: String,
    pub since: Instant,
    fault: ServerFault,
    /// How many probes in a row have shown this fault.
    failures: u32,
    next_probe: Instant,
}

impl Ejection {
    /// Whether the server will not work until a person changes the key or adds credit.
    pub fn needs_new_account(&self) -> bool {
        self.fault == ServerFault::Account && self.failures >= ACCOUNT_FAILURES
    }
}

#[derive(Clone, Copy, Debug)]
struct SentPing {
    sent_at: Instant,
    is_answered: bool,
}

#[derive(Debug)]
pub(crate) struct Breaker {
    /// `None` while the circuit is closed.
    ejection: Option<Ejection>,

    /// When a client last asked for a ping.
    doubted_at: Option<Instant>,
    last_ping: Option<SentPing>,

    /// Whether a long silence leads to a ping.
    watches_silence: bool,
    has_answered: bool,
    in_flight: usize,
    /// When the server last showed that it works, or got a request after it had none.
    silent_since: Instant,
    max_silence: Duration,
    /// When the server was last found to hang.
    hung_at: Option<Instant>,
}

/// Whether the circuit is open.
impl Breaker {
    pub fn new(now: Instant, watches_silence: bool) -> Self {
        Self {
            ejection: None,
            doubted_at: None,
            last_ping: None,
            watches_silence,
            has_answered: false,
            in_flight: 0,
            silent_since: now,
            max_silence: timers::MIN_SERVER_SILENCE.get(),
            hung_at: None,
        }
    }

    /// Returns `None` while the circuit is closed.
    pub fn ejection(&self) -> Option<&Ejection> {
        self.ejection.as_ref()
    }

    /// Whether the server has answered a request, and does not fail now.
    pub fn is_serving(&self) -> bool {
        self.ejection.is_none() && self.has_answered
    }

    /// Whether the server has ever answered a request.
    pub fn has_worked(&self) -> bool {
        self.has_answered
    }

    /// Makes the next probe of an open circuit due at once. A new run calls this, so that it need not wait for the
    /// pause.
    pub fn hurry(&mut self, now: Instant) {
        if let Some(ejection) = &mut self.ejection {
            ejection.next_probe = now;
        }
    }

    fn is_ejected_for(&self, fault: ServerFault) -> bool {
        self.ejection.as_ref().is_some_and(|ejection| ejection.fault == fault)
    }

    /// Opens the circuit or keeps it open, and sets the time of the next probe.
    fn eject(&mut self, now: Instant, fault: ServerFault, problem: String) {
        let since = self.ejection.as_ref().map_or(now, |earlier| earlier.since);
        let earlier_failures = match &self.ejection {
            Some(earlier) if earlier.fault == fault => earlier.failures,
            _ => 0,
        };

        let backoff = Backoff::new(timers::FIRST_PROBE_PAUSE.get(), timers::MAX_PING_PAUSE.get());
        let pause = backoff.pause_after(earlier_failures);
        self.ejection =
            Some(Ejection { problem, since, fault, failures: earlier_failures + 1, next_probe: now + pause });
    }
}

/// Whether the server hangs.
impl Breaker {
    pub fn begin_request(&mut self, now: Instant) {
        if self.in_flight == 0 {
            self.silent_since = now;
        }
        self.in_flight += 1;
    }

    pub fn end_request(&mut self) {
        self.in_flight -= 1;
    }

    /// Records a sign of life. It does not show that the answers make sense, or that they come from the right model.
    pub fn record_life(&mut self, now: Instant) {
        self.silent_since = now;
        if self.is_ejected_for(ServerFault::Outage) || self.is_ejected_for(ServerFault::Account) {
            self.ejection = None;
        }
    }

    /// Records the answer to an ordinary request.
    pub fn record_answer(&mut self, now: Instant, latency: Duration) {
        self.record_life(now);
        self.has_answered = true;

        // The allowed silence is twice as long as a slow answer, and shrinks a little with each quicker one.
        let shrunk_silence = self.max_silence * 15 / 16;
        self.max_silence =
            shrunk_silence.max(2 * latency).clamp(timers::MIN_SERVER_SILENCE.get(), timers::LONGEST_REQUEST.get());
    }

    /// Whether the server was found to hang after a request was sent. That request should then go to another server.
    pub fn has_hung_since(&self, sent_at: Instant) -> bool {
        self.hung_at > Some(sent_at)
    }

    fn is_too_silent(&self, now: Instant) -> bool {
        self.watches_silence && self.in_flight > 0 && now >= self.silent_since + self.max_silence
    }
}

/// Pings, which show whether the server answers.
impl Breaker {
    /// Asks for a ping, because a request has failed.
    pub fn doubt(&mut self, now: Instant) {
        self.doubted_at = Some(now);
    }

    /// Whether the server has answered a ping that was sent at or after `doubted_at`. Returns `Some(false)` while the
    /// circuit is open, and `None` until such a ping has ended.
    pub fn has_answered_since(&self, doubted_at: Instant) -> Option<bool> {
        if self.ejection.is_some() {
            return Some(false);
        }

        let ping_after_doubt = self.last_ping.filter(|ping| ping.sent_at >= doubted_at)?;
        Some(ping_after_doubt.is_answered)
    }

    pub fn wants_ping(&self, now: Instant) -> bool {
        if let Some(ejection) = &self.ejection {
            return now >= ejection.next_probe;
        }

        let has_new_doubt = self.doubted_at > self.last_ping.map(|ping| ping.sent_at);
        has_new_doubt || self.is_too_silent(now)
    }

    pub fn record_ping(&mut self, sent_at: Instant, now: Instant, result: PingResult) {
        self.last_ping = Some(SentPing { sent_at, is_answered: result == PingResult::Answered });
        let has_shown_life_meanwhile = self.ejection.is_none() && self.silent_since > sent_at;

        match result {
            PingResult::Answered | PingResult::Alive => {
                if self.is_ejected_for(ServerFault::OtherModel) {
                    self.ejection = None;
                }
                self.record_life(now);
            }
            // The server has shown that it works since this ping was sent, so it is only slow.
            PingResult::Silent if has_shown_life_meanwhile => {}
            PingResult::Silent => self.record_failed_ping(now, ServerFault::Outage, HANGS.to_owned()),
            PingResult::NoAccount(problem) => self.record_failed_ping(now, ServerFault::Account, problem),
            PingResult::Failed(problem) => self.record_failed_ping(now, ServerFault::Outage, problem),
            PingResult::OtherModel(problem) => self.record_failed_ping(now, ServerFault::OtherModel, problem),
        }
    }

    fn record_failed_ping(&mut self, now: Instant, fault: ServerFault, problem: String) {
        if self.is_too_silent(now) {
            self.hung_at = Some(now);
            // A slow server whose slots are all taken looks like one that hangs. So it gets more time in the next
            // round.
            self.max_silence = (4 * self.max_silence).min(timers::LONGEST_REQUEST.get());
        }
        self.eject(now, fault, problem);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A breaker, and a clock that counts seconds.
    fn start() -> (Breaker, impl Fn(u64) -> Instant) {
        let zero = Instant::now();
        (Breaker::new(zero, true), move |seconds| zero + Duration::from_secs(seconds))
    }

    #[test]
    fn only_a_failed_ping_opens_the_circuit() {
        let (mut breaker, at) = start();
        assert!(!breaker.wants_ping(at(999)));
        breaker.doubt(at(1));
        assert!(breaker.wants_ping(at(1)) && breaker.has_answered_since(at(1)).is_none());
        breaker.record_ping(at(1), at(2), PingResult::Answered);
        assert!(breaker.has_answered_since(at(1)) == Some(true) && breaker.ejection().is_none());
        breaker.doubt(at(3));
        breaker.record_ping(at(3), at(3), PingResult::Failed("down".into()));
        assert!(breaker.has_answered_since(at(3)) == Some(false) && breaker.ejection().is_some());
    }

    #[test]
    fn an_open_circuit_is_probed_for_ever_with_a_bounded_pause() {
        let (mut breaker, at) = start();
        breaker.doubt(at(0));
        let mut pings = Vec::new();
        for second in 0..1_000 {
            if breaker.wants_ping(at(second)) {
                breaker.record_ping(at(second), at(second), PingResult::NoAccount("expired".into()));
                pings.push((second, breaker.ejection().is_some_and(Ejection::needs_new_account)));
            }
        }
        assert_eq!(pings[..6], [(0, false), (1, false), (3, false), (7, false), (15, true), (25, true)]);
        assert_eq!(pings.last(), Some(&(995, true)));
        breaker.record_ping(at(1_005), at(1_005), PingResult::Answered);
        assert!(breaker.ejection().is_none() && !breaker.wants_ping(at(9_999)));
    }

    #[test]
    fn the_allowed_silence_grows_after_a_hang_and_shrinks_again() {
        let (mut breaker, at) = start();
        breaker.begin_request(at(100));
        assert!(!breaker.wants_ping(at(129)) && breaker.wants_ping(at(130)));
        breaker.record_ping(at(130), at(145), PingResult::Silent);
        assert!(breaker.has_hung_since(at(100)) && breaker.max_silence == 4 * timers::MIN_SERVER_SILENCE.get());
        breaker.record_answer(at(200), Duration::from_secs(100));
        assert!(breaker.ejection().is_none() && breaker.max_silence == Duration::from_secs(200));
        (0..40).for_each(|_| breaker.record_answer(at(201), Duration::from_secs(1)));
        assert_eq!(breaker.max_silence, timers::MIN_SERVER_SILENCE.get());
    }
}
