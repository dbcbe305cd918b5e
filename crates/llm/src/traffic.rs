//! Tracks which requests one server has recently answered and refused. This is enough to distinguish three kinds of
//! refusals, without reading the server's messages:
//!
//! | the server refuses | that means | what follows |
//! | --- | --- | --- |
//! | some requests, and answers them later | a rate limit | they wait |
//! | one request, far more often than any that it answers | that request is too large | it is given up |
//! | all requests, for minutes | the account is used up | a run in one process ends |
//!
//! A request's *streak* is the series of rate-limit errors that it gets in a row. The request is *overtaken* if the
//! server answers another request between two of these errors. If there is no other request, the client sends the
//! canary.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use records::fleet::ServerLoad;
use runtime::timers;

use crate::error::RequestError;

/// A streak is *unlikely*, that is, too long to be due to chance, once it has `MIN_STREAK` refusals, plus
/// `CHANCE_FACTOR` times as many as the longest streak that ended in an answer. Under a real rate limit, that happens
/// less than once in a million requests.
const MIN_STREAK: f64 = 5.0;
const CHANCE_FACTOR: f64 = 6.0;
/// Each answer multiplies the longest ended streak by this factor. So only about the last hundred answers count.
const STREAK_DECAY: f64 = 0.99;
/// A request with an unlikely streak is given up only after it was overtaken this many times.
const MIN_OVERTAKINGS: u32 = 3;

#[derive(Debug)]
pub(crate) struct Traffic {
    current_minute: MinuteOfTraffic,
    previous_minute: MinuteOfTraffic,
    minute_began: Instant,
    total_refusal: Option<TotalRefusal>,
    /// The streaks of the requests that have met nothing but rate limits, by the hashes of the requests.
    streaks: HashMap<blake3::Hash, Streak>,
    /// The most rate limits that a request has met before its answer. It shrinks with each further answer.
    longest_ended_streak: f64,
    /// The number of all answers so far.
    answers: u64,
}

#[derive(Debug, Default)]
struct MinuteOfTraffic {
    answered: u64,
    rate_limited: u64,
    last_error: Option<String>,
    last_rate_limit: Option<String>,
}

/// A time in which each response has had a 4xx status.
#[derive(Debug)]
struct TotalRefusal {
    first_at: Instant,
    last_at: Instant,
    longest_retry_after: Duration,
    last_error: String,
}

impl TotalRefusal {
    /// Whether a new refusal continues this one. After a long silence it does not, because the server may have worked
    /// meanwhile.
    fn is_recent(&self, now: Instant) -> bool {
        now < self.last_at + self.longest_retry_after.min(timers::MAX_RETRY_AFTER.get()) + timers::RATE_PERIOD.get()
    }
}

#[derive(Clone, Copy, Debug)]
struct Streak {
    first_at: Instant,
    last_at: Instant,
    refusals: u32,
    overtakings: u32,
    /// The value of [`Traffic::answers`] at the last refusal.
    answers_at_last_refusal: u64,
}

/// What the rate limits that one request has met say about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StreakFinding {
    /// Any request could have met them.
    Ordinary,
    /// The server has no other traffic, so a canary must show whether it answers other requests.
    NeedsCanary,
    /// The server will never answer this request.
    SingledOut,
}

impl Traffic {
    pub fn new(now: Instant) -> Self {
        Self {
            current_minute: MinuteOfTraffic::default(),
            previous_minute: MinuteOfTraffic::default(),
            minute_began: now,
            total_refusal: None,
            streaks: HashMap::new(),
            longest_ended_streak: 0.0,
            answers: 0,
        }
    }

    pub fn record_answer(&mut self, now: Instant) {
        self.begin_minute_if_due(now);
        self.current_minute.answered += 1;
        self.answers += 1;
        self.total_refusal = None;
    }

    pub fn record_error(&mut self, now: Instant, error: &RequestError) {
        self.begin_minute_if_due(now);
        if error.is_rate_limit() {
            self.current_minute.rate_limited += 1;
            self.current_minute.last_rate_limit = Some(error.to_string());
        } else {
            self.current_minute.last_error = Some(error.to_string());
        }

        // A prompt that is too long is the fault of that one request, so it does not show that all are refused.
        if error.has_client_status() && !error.is_too_long {
            self.extend_total_refusal(now, error);
        } else {
            self.total_refusal = None;
        }
    }

    fn extend_total_refusal(&mut self, now: Instant, error: &RequestError) {
        let mut refusal = TotalRefusal {
            first_at: now,
            last_at: now,
            longest_retry_after: error.retry_after.unwrap_or_default(),
            last_error: error.to_string(),
        };

        if let Some(earlier) = &self.total_refusal
            && earlier.is_recent(now)
        {
            refusal.first_at = earlier.first_at;
            refusal.longest_retry_after = refusal.longest_retry_after.max(earlier.longest_retry_after);
        }
        self.total_refusal = Some(refusal);
    }

    /// Returns the server's last error if it has refused all requests for two minutes beyond any `Retry-After`.
    pub fn lasting_refusal(&self) -> Option<&str> {
        let refusal = self.total_refusal.as_ref()?;
        let beyond_retry_after = (refusal.last_at - refusal.first_at).saturating_sub(refusal.longest_retry_after);
        if beyond_retry_after >= timers::MAX_TOTAL_REFUSAL.get() { Some(&refusal.last_error) } else { None }
    }

    /// Records that a request has met a rate limit, and judges its streak.
    pub fn extend_streak(&mut self, now: Instant, request: blake3::Hash) -> StreakFinding {
        let answers = self.answers;
        let empty_streak =
            Streak { first_at: now, last_at: now, refusals: 0, overtakings: 0, answers_at_last_refusal: answers };
        let streak = self.streaks.entry(request).or_insert(empty_streak);

        let is_overtaken = answers > streak.answers_at_last_refusal;
        streak.last_at = now;
        streak.refusals += 1;
        streak.overtakings += u32::from(is_overtaken);
        streak.answers_at_last_refusal = answers;
        let streak = *streak;

        if is_overtaken && self.is_singled_out(&streak, now) {
            self.streaks.remove(&request);
            return StreakFinding::SingledOut;
        }
        if !is_overtaken && self.needs_canary(&streak, now) {
            return StreakFinding::NeedsCanary;
        }
        StreakFinding::Ordinary
    }

    fn is_unlikely(&self, streak: &Streak) -> bool {
        f64::from(streak.refusals) >= MIN_STREAK + CHANCE_FACTOR * self.longest_ended_streak
    }

    fn is_singled_out(&self, streak: &Streak, now: Instant) -> bool {
        self.is_unlikely(streak)
            && now - streak.first_at > timers::RATE_PERIOD.get()
            && streak.overtakings >= MIN_OVERTAKINGS
    }

    fn needs_canary(&self, streak: &Streak, now: Instant) -> bool {
        // Under a tight rate limit, a canary could use up the only request that is allowed. So it is sent only after
        // every second refusal.
        if !streak.refusals.is_multiple_of(2) {
            return false;
        }

        // Without a canary, a server whose only request is too large would soon count as refusing everything.
        let seems_to_refuse_all = self
            .total_refusal
            .as_ref()
            .is_some_and(|refusal| now - refusal.first_at > timers::MAX_RATE_LIMIT_WAIT.get());
        let is_suspicious = self.is_unlikely(streak) && now - streak.first_at > timers::RATE_PERIOD.get() / 2;
        seems_to_refuse_all || is_suspicious
    }

    /// Records that a request is answered. Its hash is computed only if some request has a streak.
    pub fn end_streak(&mut self, request_hash: impl FnOnce() -> blake3::Hash) {
        let streak = if self.streaks.is_empty() { None } else { self.streaks.remove(&request_hash()) };
        let refusals = streak.map_or(0, |streak| streak.refusals);
        self.longest_ended_streak = (STREAK_DECAY * self.longest_ended_streak).max(refusals.into());
    }

    /// The counts and the errors of the last minute or two.
    pub fn recent(&mut self, now: Instant) -> ServerLoad {
        self.begin_minute_if_due(now);

        let current = &self.current_minute;
        let previous = &self.previous_minute;
        ServerLoad {
            answered: current.answered + previous.answered,
            rate_limited: current.rate_limited + previous.rate_limited,
            error: current.last_error.clone().or(previous.last_error.clone()),
            rate_limit: current.last_rate_limit.clone().or(previous.last_rate_limit.clone()),
            ..ServerLoad::default()
        }
    }

    /// If the current minute is over, begins the next one and forgets old streaks.
    fn begin_minute_if_due(&mut self, now: Instant) {
        let age = now.saturating_duration_since(self.minute_began);
        if age < timers::RATE_PERIOD.get() {
            return;
        }

        let ended_minute = std::mem::take(&mut self.current_minute);
        self.previous_minute =
            if age < 2 * timers::RATE_PERIOD.get() { ended_minute } else { MinuteOfTraffic::default() };
        self.minute_began = now;
        self.streaks.retain(|_, streak| now < streak.last_at + timers::REFUSAL_MEMORY.get());
    }
}

#[cfg(test)]
mod tests {
    use runtime::random::Random;

    use super::*;

    /// A server's traffic, and a clock that counts seconds.
    fn start() -> (Traffic, impl Fn(u64) -> Instant) {
        let zero = Instant::now();
        (Traffic::new(zero), move |seconds| zero + Duration::from_secs(seconds))
    }

    fn hash(number: u64) -> blake3::Hash {
        blake3::hash(&number.to_le_bytes())
    }

    #[test]
    fn only_a_server_that_refuses_all_for_two_minutes_is_lost() {
        let cases = [
            // status, Retry-After, seconds between refusals, an answer at, lost at
            (400, None, 10, None, Some(120)),
            (429, None, 10, Some(50), Some(170)),
            (429, Some(30), 30, None, Some(150)),
            (429, Some(3_600), 300, None, Some(3_900)),
            (429, None, 200, None, None),
            (503, None, 10, None, None),
        ];
        for case @ (status, retry_after, step, answered_at, expected) in cases {
            let (mut traffic, at) = start();
            let error = RequestError::of_response(status, "", retry_after.map(Duration::from_secs));
            let lost_at = (0..5_000).step_by(step).find(|second| {
                if answered_at == Some(*second) {
                    traffic.record_answer(at(*second));
                }
                traffic.record_error(at(*second), &error);
                traffic.lasting_refusal().is_some()
            });
            assert_eq!(lost_at, expected, "{case:?}");
        }
    }

    #[test]
    fn a_request_that_is_always_refused_is_singled_out_only_if_canaries_pass() {
        for answers_canaries in [true, false] {
            let (mut traffic, at) = start();
            let given_up_at = (0..600).step_by(5).find(|second| {
                let finding = traffic.extend_streak(at(*second), hash(0));
                if finding == StreakFinding::NeedsCanary && answers_canaries {
                    traffic.record_answer(at(*second));
                }
                finding == StreakFinding::SingledOut
            });
            assert_eq!(given_up_at.map(|second| (61..90).contains(&second)), answers_canaries.then_some(true));
        }
    }

    #[test]
    fn one_request_with_long_pauses_does_not_make_its_server_seem_lost() {
        let (mut traffic, at) = start();
        let error = RequestError::of_response(429, "", Some(timers::RATE_PERIOD.get()));
        let given_up_at = (0..900).step_by(60).find(|second| {
            traffic.record_error(at(*second), &error);
            assert_eq!(traffic.lasting_refusal(), None);
            let finding = traffic.extend_streak(at(*second), hash(0));
            if finding == StreakFinding::NeedsCanary {
                traffic.record_answer(at(second + 60));
            }
            finding == StreakFinding::SingledOut
        });
        assert_eq!(given_up_at, Some(360));
    }

    #[test]
    fn under_a_rate_limit_only_the_oversized_request_is_singled_out() {
        const OVERSIZED: u64 = 0;
        let (mut traffic, at) = start();
        let mut random = Random::new(1, "rate limit");
        let mut waiting = Vec::from_iter(0..16);
        let mut next_number = 16..;
        let mut singled_out = Vec::new();
        // Each request is sent every five seconds, and four of five are refused.
        for second in (0..50_000).step_by(5) {
            for number in &mut waiting {
                if *number != OVERSIZED && random.chance(20) {
                    traffic.record_answer(at(second));
                    traffic.end_streak(|| hash(*number));
                } else if traffic.extend_streak(at(second), hash(*number)) == StreakFinding::SingledOut {
                    singled_out.push(*number);
                } else {
                    continue;
                }
                *number = next_number.next().unwrap_or_default();
            }
        }
        assert_eq!(singled_out, [OVERSIZED]);
    }
}
