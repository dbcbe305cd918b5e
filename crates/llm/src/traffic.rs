//! What one server has lately answered and refused. It tells three kinds of refusals apart, without reading their words:
//!
//! | the server refuses | that means | what follows |
//! | --- | --- | --- |
//! | some requests, and answers them later | a rate limit | they wait |
//! | one request, far more often than any that it answers | that request is too large | it is given up |
//! | all requests, for minutes | the account is used up | a run in one process ends |

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use records::fleet::ServerLoad;

use crate::error::{MAX_RETRY_AFTER, RequestError};

/// Most limits hold for a minute. One that refuses all requests for two is no rate limit.
const MAX_TOTAL_REFUSAL: Duration = Duration::from_secs(120);
const MINUTE: Duration = Duration::from_secs(60);

/// A request is singled out after it was refused this many times, plus [`CHANCE_FACTOR`] times as often as answered ones
/// were. Under a real limit, such a streak happens less than once in a million requests.
const MIN_STREAK: f64 = 5.0;
const CHANCE_FACTOR: f64 = 6.0;
/// With this factor for each answer, the longest streak of about the last hundred counts.
const STREAK_DECAY: f64 = 0.99;
/// It must also have been refused this many times right after the server had answered another request.
const MIN_OVERTAKINGS: u32 = 3;
/// A streak is forgotten if its request does not come again within this time.
const STREAK_MEMORY: Duration = Duration::from_secs(30 * 60);

#[derive(Debug)]
pub(crate) struct Traffic {
    /// The current minute, and the one before.
    minutes: [Minute; 2],
    minute_began: Instant,
    total_refusal: Option<TotalRefusal>,
    /// The requests that have met nothing but rate limits, by their hashes.
    streaks: HashMap<blake3::Hash, Streak>,
    /// The most rate limits that a request has met before its answer. It shrinks with each further answer.
    longest_ended_streak: f64,
    answers: u64,
}

#[derive(Debug, Default)]
struct Minute {
    answered: u64,
    rate_limited: u64,
    error: Option<String>,
    rate_limit: Option<String>,
}

/// A time in which each response has had a 4xx status.
#[derive(Debug)]
struct TotalRefusal {
    first: Instant,
    last: Instant,
    longest_retry_after: Duration,
    error: String,
}

#[derive(Clone, Copy, Debug)]
struct Streak {
    first: Instant,
    last: Instant,
    refusals: u32,
    overtakings: u32,
    /// The server's number of answers at the last refusal.
    answers_then: u64,
}

/// What the rate limits that one request has met say about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum StreakFinding {
    /// Any request could have met them.
    Ordinary,
    /// The server has no other traffic, so a canary must show whether it answers others.
    NeedsCanary,
    /// The server will never answer this request.
    SingledOut,
}

impl Traffic {
    pub fn new(now: Instant) -> Self {
        Self {
            minutes: Default::default(),
            minute_began: now,
            total_refusal: None,
            streaks: HashMap::new(),
            longest_ended_streak: 0.0,
            answers: 0,
        }
    }

    fn minute(&mut self, now: Instant) -> &mut Minute {
        let age = now.saturating_duration_since(self.minute_began);
        if age >= MINUTE {
            let last = std::mem::take(&mut self.minutes[0]);
            self.minutes[1] = if age < 2 * MINUTE { last } else { Minute::default() };
            self.minute_began = now;
            self.streaks.retain(|_, streak| now < streak.last + STREAK_MEMORY);
        }
        &mut self.minutes[0]
    }

    pub fn record_answer(&mut self, now: Instant) {
        self.minute(now).answered += 1;
        self.answers += 1;
        self.total_refusal = None;
    }

    pub fn record_error(&mut self, now: Instant, error: &RequestError) {
        let minute = self.minute(now);
        if error.is_rate_limit() {
            minute.rate_limited += 1;
            minute.rate_limit = Some(error.to_string());
        } else {
            minute.error = Some(error.to_string());
        }

        // A refusal after a long silence begins anew, because the server may have worked meanwhile.
        let is_recent =
            |refusal: &TotalRefusal| now < refusal.last + refusal.longest_retry_after.min(MAX_RETRY_AFTER) + MINUTE;
        let earlier = self.total_refusal.take().filter(is_recent);
        if error.has_client_status() && !error.is_too_long {
            let (first, longest) = earlier.map_or((now, Duration::ZERO), |it| (it.first, it.longest_retry_after));
            let longest_retry_after = longest.max(error.retry_after.unwrap_or_default());
            self.total_refusal = Some(TotalRefusal { first, last: now, longest_retry_after, error: error.to_string() });
        }
    }

    /// The server's last words if it has refused all requests for two minutes beyond any `Retry-After`.
    pub fn lasting_refusal(&self) -> Option<&str> {
        let refusal = self.total_refusal.as_ref()?;
        let is_lasting =
            (refusal.last - refusal.first).saturating_sub(refusal.longest_retry_after) >= MAX_TOTAL_REFUSAL;
        is_lasting.then_some(&refusal.error)
    }

    /// Records that a request has met a rate limit.
    pub fn extend_streak(&mut self, now: Instant, request: blake3::Hash) -> StreakFinding {
        let new = Streak { first: now, last: now, refusals: 0, overtakings: 0, answers_then: self.answers };
        let streak = self.streaks.entry(request).or_insert(new);
        let is_overtaken = self.answers > streak.answers_then;
        streak.last = now;
        streak.refusals += 1;
        streak.overtakings += u32::from(is_overtaken);
        streak.answers_then = self.answers;

        let age = now - streak.first;
        let is_unlikely = f64::from(streak.refusals) >= MIN_STREAK + CHANCE_FACTOR * self.longest_ended_streak;
        if is_unlikely && age > MINUTE && is_overtaken && streak.overtakings >= MIN_OVERTAKINGS {
            self.streaks.remove(&request);
            return StreakFinding::SingledOut;
        }
        // A canary may take the only request that a limit allows. So the request gets each second turn for itself.
        let is_turn_of_canary = !is_overtaken && streak.refusals.is_multiple_of(2);
        // Without a canary, a server whose only request is too large would seem to refuse everything.
        let seems_lost = self.total_refusal.as_ref().is_some_and(|refusal| now - refusal.first > MINUTE / 2);
        let needs_canary = is_turn_of_canary && (seems_lost || is_unlikely && age > MINUTE / 2);
        if needs_canary { StreakFinding::NeedsCanary } else { StreakFinding::Ordinary }
    }

    /// Records that a request is answered.
    pub fn end_streak(&mut self, request: impl FnOnce() -> blake3::Hash) {
        let streak = if self.streaks.is_empty() { None } else { self.streaks.remove(&request()) };
        let refusals = streak.map_or(0, |streak| streak.refusals);
        self.longest_ended_streak = (STREAK_DECAY * self.longest_ended_streak).max(refusals.into());
    }

    /// The counts and the errors of the last minute or two.
    pub fn recent(&mut self, now: Instant) -> ServerLoad {
        self.minute(now);
        let [current, last] = &self.minutes;
        ServerLoad {
            answered: current.answered + last.answered,
            rate_limited: current.rate_limited + last.rate_limited,
            error: current.error.clone().or(last.error.clone()),
            rate_limit: current.rate_limit.clone().or(last.rate_limit.clone()),
            ..ServerLoad::default()
        }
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
        let error = RequestError::of_response(429, "", Some(MINUTE));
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
