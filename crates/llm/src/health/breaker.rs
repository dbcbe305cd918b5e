//! The circuit breaker of one model on one server. Events go in, and it says which probe is due.
//!
//! There are two probes. A *ping* asks for a few tokens, and shows whether the server answers. A *test* asks for the easy
//! task, and shows whether the answers make sense.

use std::time::{Duration, Instant};

/// A server that has given no answer for so long gets a ping, unless its answers have lately taken longer.
const MIN_SILENCE: Duration = Duration::from_secs(30);
const MAX_SILENCE: Duration = Duration::from_secs(18 * 60);

/// The pause between the probes of an open circuit doubles from the first to the last. A failed ping costs nothing.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PING_PAUSE: Duration = Duration::from_secs(10);
const MAX_TEST_PAUSE: Duration = Duration::from_secs(30);

/// So many tests in a row must fail. The number grows for a weak model, which fails some by chance.
const MIN_TRIES: u32 = 2;
const MAX_TRIES: u32 = 8;

/// A key or a quota that is refused so many times in a row will not come back by itself. That takes 15 seconds.
const ACCOUNT_FAILURES: u32 = 5;

const HANGS: &str = "it hangs, and does not answer even a short request";

/// The result of a ping.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Ping {
    Answered,
    /// The server responds or works for others, but has not answered.
    Alive,
    /// No response has come in time.
    Silent,
    /// The server refuses the key, or the quota is used up.
    NoAccount(String),
    /// The server answers, but has stopped listing the model.
    OtherModel(String),
    Failed(String),
}

/// The result of a test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Test {
    Passed,
    Failed(String),
    /// The server does not take such a request, so it cannot be tested.
    Refused,
    /// It has met a rate limit.
    Postponed,
    /// The server refuses the key, or the quota is used up.
    NoAccount(String),
    Unreachable(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Outage,
    Account,
    Nonsense,
    OtherModel,
}

/// Why a circuit is open. The server gets only probes meanwhile.
#[derive(Debug)]
pub(crate) struct Ejection {
    pub problem: String,
    pub since: Instant,
    fault: Fault,
    /// How many probes in a row have shown this fault.
    failures: u32,
    next_probe: Instant,
}

impl Ejection {
    /// Whether only a person can mend it.
    pub fn needs_new_account(&self) -> bool {
        self.fault == Fault::Account && self.failures >= ACCOUNT_FAILURES
    }
}

#[derive(Debug)]
pub(crate) struct Breaker {
    ejection: Option<Ejection>,
    /// When a request last failed together with its canary.
    doubted_at: Option<Instant>,
    /// When the last ping was sent, and whether it was answered.
    last_ping: Option<(Instant, bool)>,

    watches_silence: bool,
    has_worked: bool,
    in_flight: usize,
    /// When the server last showed that it works, or got work after a pause.
    silent_since: Instant,
    max_silence: Duration,
    hung_at: Option<Instant>,

    /// When the last unusable answer came.
    suspected_at: Option<Instant>,
    /// When the last request was sent whose answer made sense.
    cleared_at: Option<Instant>,
    /// When the server was last found to answer with nonsense.
    nonsense_at: Option<Instant>,
    failed_tries: u32,
    max_tries: u32,
    /// Whether to find out if the model can solve the easy task at all.
    wants_baseline: bool,
    usable_answers: u64,
}

impl Breaker {
    pub fn new(now: Instant, watches_silence: bool) -> Self {
        Self {
            ejection: None,
            doubted_at: None,
            last_ping: None,
            watches_silence,
            has_worked: false,
            in_flight: 0,
            silent_since: now,
            max_silence: MIN_SILENCE,
            hung_at: None,
            suspected_at: None,
            cleared_at: None,
            nonsense_at: None,
            failed_tries: 0,
            max_tries: MIN_TRIES,
            wants_baseline: false,
            usable_answers: 0,
        }
    }

    /// `None` while the circuit is closed.
    pub fn ejection(&self) -> Option<&Ejection> {
        self.ejection.as_ref()
    }

    /// Whether the server has given usable answers, and does not fail now.
    pub fn is_serving(&self) -> bool {
        self.ejection.is_none() && self.cleared_at.is_some()
    }

    /// Whether the server has ever answered.
    pub fn has_worked(&self) -> bool {
        self.has_worked || self.cleared_at.is_some()
    }

    fn fault(&self) -> Option<Fault> {
        self.ejection.as_ref().map(|ejection| ejection.fault)
    }

    fn eject(&mut self, now: Instant, fault: Fault, problem: String) {
        let earlier = self.ejection.take();
        let since = earlier.as_ref().map_or(now, |earlier| earlier.since);
        let failures = earlier.filter(|earlier| earlier.fault == fault).map_or(0, |earlier| earlier.failures);
        let max_pause = if fault == Fault::Nonsense { MAX_TEST_PAUSE } else { MAX_PING_PAUSE };
        let pause = FIRST_PAUSE.saturating_mul(2_u32.saturating_pow(failures)).min(max_pause);
        self.ejection = Some(Ejection { problem, since, fault, failures: failures + 1, next_probe: now + pause });
    }

    /// Makes the next probe of an open circuit due at once, because a new run wants to know.
    pub fn hurry(&mut self, now: Instant) {
        if let Some(ejection) = &mut self.ejection {
            ejection.next_probe = now;
        }
    }

    pub fn begin_request(&mut self, now: Instant) {
        if self.in_flight == 0 {
            self.silent_since = now;
        }
        self.in_flight += 1;
    }

    pub fn end_request(&mut self) {
        self.in_flight -= 1;
    }

    /// Records a sign of life. It ends an outage, but says nothing about nonsense or about the model.
    pub fn record_life(&mut self, now: Instant) {
        self.silent_since = now;
        self.ejection.take_if(|ejection| matches!(ejection.fault, Fault::Outage | Fault::Account));
    }

    /// The allowed silence is twice as long as a slow answer, and shrinks again with each quicker one.
    pub fn record_answer(&mut self, now: Instant, latency: Duration) {
        self.record_life(now);
        self.has_worked = true;
        self.max_silence = (self.max_silence * 15 / 16).max(2 * latency).clamp(MIN_SILENCE, MAX_SILENCE);
    }

    pub fn max_silence(&self) -> Duration {
        self.max_silence
    }

    fn is_too_silent(&self, now: Instant) -> bool {
        self.watches_silence && self.in_flight > 0 && now >= self.silent_since + self.max_silence
    }

    /// Whether a request that was sent at this time should go to another server.
    pub fn has_hung_since(&self, sent: Instant) -> bool {
        self.hung_at > Some(sent)
    }

    /// Asks for a ping, because a request has failed.
    pub fn doubt(&mut self, now: Instant) {
        self.doubted_at = Some(now);
    }

    /// Whether the server has answered a ping since a doubt. `None` until that is known.
    pub fn has_answered_since(&self, doubted_at: Instant) -> Option<bool> {
        match self.last_ping {
            _ if self.ejection.is_some() => Some(false),
            Some((sent, is_answered)) if sent >= doubted_at => Some(is_answered),
            _ => None,
        }
    }

    pub fn wants_ping(&self, now: Instant) -> bool {
        match &self.ejection {
            Some(ejection) if ejection.fault != Fault::Nonsense => now >= ejection.next_probe,
            _ => self.doubted_at > self.last_ping.map(|(sent, _)| sent) || self.is_too_silent(now),
        }
    }

    pub fn record_ping(&mut self, sent: Instant, now: Instant, ping: Ping) {
        self.last_ping = Some((sent, ping == Ping::Answered));
        if matches!(ping, Ping::Answered | Ping::Alive) {
            self.ejection.take_if(|ejection| ejection.fault == Fault::OtherModel);
        }
        let (fault, problem) = match ping {
            Ping::Answered | Ping::Alive => return self.record_life(now),
            // Another request was answered meanwhile.
            Ping::Silent if self.ejection.is_none() && self.silent_since > sent => return,
            Ping::Silent => (Fault::Outage, HANGS.to_owned()),
            Ping::NoAccount(problem) => (Fault::Account, problem),
            Ping::Failed(problem) => (Fault::Outage, problem),
            Ping::OtherModel(problem) => (Fault::OtherModel, problem),
        };
        if self.is_too_silent(now) {
            self.hung_at = Some(now);
            // A slow server whose slots are all taken looks the same. It must get the time to answer in the end.
            self.max_silence = (4 * self.max_silence).min(MAX_SILENCE);
        }
        // Only a test ends an ejection for nonsense.
        if self.fault() != Some(Fault::Nonsense) {
            self.eject(now, fault, problem);
        }
    }

    /// Asks for a test of a model that has never passed one.
    pub fn ask_for_baseline(&mut self) {
        self.wants_baseline = true;
    }

    pub fn awaits_baseline(&self) -> bool {
        self.wants_baseline && self.ejection.is_none()
    }

    pub fn record_usable(&mut self, sent: Instant) {
        self.cleared_at = self.cleared_at.max(Some(sent));
        self.failed_tries = 0;
        self.usable_answers += 1;
        // The first baseline may have met an outage, or a slip. Further ones come ever more rarely.
        self.wants_baseline |= self.usable_answers >= 16 && self.usable_answers.is_power_of_two();
    }

    pub fn record_unusable(&mut self, now: Instant) {
        self.suspected_at = Some(now);
    }

    /// Whether an unusable answer is the model's own, and no fault of the server. `None` until that is known.
    pub fn is_cleared(&self, sent: Instant, received: Instant) -> Option<bool> {
        if self.ejection.is_some() || self.nonsense_at >= Some(sent) {
            return Some(false);
        }
        (self.cleared_at >= Some(received)).then_some(true)
    }

    /// A model `is_proven` if it has ever passed a test.
    pub fn wants_test(&self, now: Instant, is_proven: bool) -> bool {
        match &self.ejection {
            Some(ejection) => ejection.fault == Fault::Nonsense && now >= ejection.next_probe,
            None if is_proven => self.suspected_at > self.cleared_at,
            None => self.wants_baseline,
        }
    }

    pub fn record_test(&mut self, sent: Instant, now: Instant, test: Test, is_proven: bool) {
        let was_baseline = std::mem::take(&mut self.wants_baseline) && self.suspected_at <= self.cleared_at;
        match test {
            Test::Postponed => {}
            Test::NoAccount(problem) => self.eject(now, Fault::Account, problem),
            Test::Unreachable(problem) => self.eject(now, Fault::Outage, problem),
            Test::Failed(_) if !is_proven || was_baseline && self.ejection.is_none() => {}
            Test::Failed(problem) => {
                self.failed_tries += 1;
                if self.failed_tries >= self.max_tries || self.fault() == Some(Fault::Nonsense) {
                    self.nonsense_at = Some(now);
                    self.eject(now, Fault::Nonsense, problem);
                }
            }
            Test::Passed | Test::Refused => {
                // A real fault lasts longer than a few tests.
                if (1..=self.max_tries + 1).contains(&self.failed_tries) {
                    self.max_tries = (self.max_tries + 1).min(MAX_TRIES);
                }
                self.failed_tries = 0;
                self.cleared_at = self.cleared_at.max(Some(sent));
                if self.ejection.take_if(|ejection| ejection.fault == Fault::Nonsense).is_some() {
                    self.nonsense_at = Some(sent); // earlier requests may still have met the fault
                }
            }
        }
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

    fn nonsense() -> Test {
        Test::Failed("nonsense".into())
    }

    #[test]
    fn only_a_failed_ping_opens_the_circuit() {
        let (mut breaker, at) = start();
        assert!(!breaker.wants_ping(at(999)) && !breaker.wants_test(at(999), true));
        breaker.doubt(at(1));
        assert!(breaker.wants_ping(at(1)) && breaker.has_answered_since(at(1)).is_none());
        breaker.record_ping(at(1), at(2), Ping::Answered);
        assert!(breaker.has_answered_since(at(1)) == Some(true) && breaker.ejection().is_none());
        breaker.doubt(at(3));
        breaker.record_ping(at(3), at(3), Ping::Failed("down".into()));
        assert!(breaker.has_answered_since(at(3)) == Some(false) && breaker.ejection().is_some());
    }

    #[test]
    fn an_open_circuit_is_probed_for_ever_with_a_bounded_pause() {
        let (mut breaker, at) = start();
        breaker.doubt(at(0));
        let mut pings = Vec::new();
        for second in 0..1_000 {
            if breaker.wants_ping(at(second)) {
                breaker.record_ping(at(second), at(second), Ping::NoAccount("expired".into()));
                pings.push((second, breaker.ejection().is_some_and(Ejection::needs_new_account)));
            }
        }
        assert_eq!(pings[..6], [(0, false), (1, false), (3, false), (7, false), (15, true), (25, true)]);
        assert_eq!(pings.last(), Some(&(995, true)));
        breaker.record_ping(at(1_005), at(1_005), Ping::Answered);
        assert!(breaker.ejection().is_none() && !breaker.wants_ping(at(9_999)));
    }

    #[test]
    fn the_allowed_silence_grows_after_a_hang_and_shrinks_again() {
        let (mut breaker, at) = start();
        breaker.begin_request(at(100));
        assert!(!breaker.wants_ping(at(129)) && breaker.wants_ping(at(130)));
        breaker.record_ping(at(130), at(145), Ping::Silent);
        assert!(breaker.has_hung_since(at(100)) && breaker.max_silence() == 4 * MIN_SILENCE);
        breaker.record_answer(at(200), Duration::from_secs(100));
        assert!(breaker.ejection().is_none() && breaker.max_silence() == Duration::from_secs(200));
        (0..40).for_each(|_| breaker.record_answer(at(201), Duration::from_secs(1)));
        assert_eq!(breaker.max_silence(), MIN_SILENCE);
    }

    #[test]
    fn an_unusable_answer_waits_for_a_later_good_one() {
        let (mut breaker, at) = start();
        breaker.record_unusable(at(5));
        breaker.record_usable(at(4));
        assert!(breaker.is_cleared(at(3), at(5)).is_none() && breaker.wants_test(at(5), true));
        assert!(!breaker.wants_test(at(5), false));
        breaker.record_usable(at(6));
        assert!(breaker.is_cleared(at(3), at(5)) == Some(true) && !breaker.wants_test(at(7), true));
    }

    #[test]
    fn nonsense_voids_all_answers_until_a_test_passes() {
        let (mut breaker, at) = start();
        breaker.record_unusable(at(5));
        for second in 5..15 {
            breaker.record_test(at(second), at(second), nonsense(), true);
        }
        breaker.record_answer(at(16), Duration::ZERO);
        breaker.record_ping(at(16), at(16), Ping::Answered);
        assert!(breaker.ejection().is_some() && breaker.wants_test(at(44), true));
        breaker.record_test(at(44), at(45), Test::Passed, true);
        assert!(breaker.ejection().is_none() && breaker.max_tries == MIN_TRIES);
        assert_eq!([4, 43].map(|sent| breaker.is_cleared(at(sent), at(44))), [Some(false); 2]);
    }

    #[test]
    fn a_key_that_expires_during_nonsense_is_left_to_the_pings() {
        let (mut breaker, at) = start();
        breaker.record_unusable(at(1));
        (1..3).for_each(|second| breaker.record_test(at(second), at(second), nonsense(), true));
        breaker.record_test(at(4), at(4), Test::NoAccount("expired".into()), true);
        assert!(breaker.wants_ping(at(5)) && !breaker.wants_test(at(99), true));
        (5..9).for_each(|second| breaker.record_ping(at(second), at(second), Ping::NoAccount("expired".into())));
        assert!(breaker.ejection().is_some_and(Ejection::needs_new_account));
    }

    #[test]
    fn a_weak_model_gets_more_tries_and_an_unproven_one_is_never_ejected() {
        let (mut breaker, at) = start();
        breaker.record_unusable(at(1));
        (0..20).for_each(|_| breaker.record_test(at(1), at(1), nonsense(), false));
        assert!(breaker.ejection().is_none());
        let mut ejections = 0;
        for second in 2..50 {
            breaker.record_unusable(at(second));
            (0..2).for_each(|_| breaker.record_test(at(second), at(second), nonsense(), true));
            ejections += u32::from(breaker.ejection().is_some());
            breaker.record_test(at(second), at(second), Test::Passed, true);
        }
        assert_eq!(ejections, 1);
    }
}
