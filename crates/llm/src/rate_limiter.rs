//! Keeps a process below `--requests-per-minute` and `--tokens-per-minute`.
//!
//! Requests are evenly spaced, because providers also limit shorter periods. Besides, a request waits while those of
//! the last minute leave no room for it. Its tokens are estimated until its answer has come. What it has not used is
//! free only within that same minute, so it never adds to a later one.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Weak},
    time::Duration,
};

use parking_lot::Mutex;
use runtime::timers;
use tokio::time::{Instant, sleep_until};

use crate::{protocol::Request, settings::ServerSettings};

/// The share of a limit at which requests are spaced.
const USED_SHARE: f64 = 0.96;
/// The share of the token limit that one minute may hold. The rest covers estimates that are too low.
const MAX_TOKEN_SHARE: f64 = 0.98;
/// A request counts for this many minutes, because the provider sees it a moment after it is sent.
const COUNTED_MINUTES: f64 = 1.02;
/// After an idle time, the requests of this many minutes may be sent at once.
const BURST_MINUTES: f64 = 1.0 / 60.0;
/// A request can begin *soon* if it can within this many minutes.
const SOON_MINUTES: f64 = 1.0 / 6.0;
/// The tokens that a request is assumed to have before the first one is known.
const TYPICAL_TOKENS: u64 = 2_000;

/// Clients share a limiter if they agree in all of these settings.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LimiterKey {
    urls: Vec<String>,
    requests_per_minute: Option<u64>,
    tokens_per_minute: Option<u64>,
}

/// The limits for one `--llm-url`. If the user has set none, no request waits.
#[derive(Debug, Default)]
pub(crate) struct RateLimiter {
    requests_per_minute: Option<u64>,
    tokens_per_minute: Option<u64>,
    /// The request that goes next holds this lock. The others get it in the order of their calls.
    turn: tokio::sync::Mutex<()>,
    log: Mutex<RequestLog>,
}

/// The requests of the last minute.
#[derive(Debug, Default)]
struct RequestLog {
    /// When each request was sent, with its tokens. The oldest is first.
    recent: VecDeque<(Instant, u64)>,
    /// The sum of those tokens.
    tokens: u64,
    /// How many requests have left `recent`.
    forgotten: usize,
    /// When the spacing allows the next request.
    next_at: Option<Instant>,
    /// How many tokens a request has lately used beyond the estimate for its prompt. It may be negative.
    usual_extra_tokens: Option<i64>,
    /// How many tokens the last answered request has used.
    last_tokens: Option<u64>,
}

/// The right to send one request now. Unless it is settled, the request counts with its estimate.
pub(crate) struct Reservation {
    /// The position of the request among all that were logged.
    number: usize,
}

impl RateLimiter {
    /// The limiter for these settings. Clients with the same servers and limits, such as those of the writer and the
    /// reviewer, share one limiter.
    pub fn of(settings: &ServerSettings) -> Arc<Self> {
        static IN_USE: Mutex<BTreeMap<LimiterKey, Weak<RateLimiter>>> = Mutex::new(BTreeMap::new());
        let key = LimiterKey {
            urls: settings.llm_url.clone(),
            requests_per_minute: settings.requests_per_minute,
            tokens_per_minute: settings.tokens_per_minute,
        };

        let mut in_use = IN_USE.lock();
        if let Some(limiter) = in_use.get(&key).and_then(Weak::upgrade) {
            return limiter;
        }

        let limiter = Arc::new(Self::new(key.requests_per_minute, key.tokens_per_minute));
        in_use.insert(key, Arc::downgrade(&limiter));
        limiter
    }

    fn new(requests_per_minute: Option<u64>, tokens_per_minute: Option<u64>) -> Self {
        Self { requests_per_minute, tokens_per_minute, ..Self::default() }
    }

    fn has_limits(&self) -> bool {
        self.requests_per_minute.is_some() || self.tokens_per_minute.is_some()
    }

    /// Waits until a request may be sent. Requests go in the order of their calls.
    pub async fn reserve(&self, request: &Request) -> Reservation {
        if !self.has_limits() {
            return Reservation { number: 0 };
        }

        let _turn = self.turn.lock().await;
        loop {
            match self.try_reserve(request) {
                Ok(reservation) => return reservation,
                // An answer may make room before that time.
                Err(free_at) => sleep_until(free_at.min(Instant::now() + minutes(BURST_MINUTES))).await,
            }
        }
    }

    /// Logs a request if it may be sent now. Otherwise returns when to ask again.
    fn try_reserve(&self, request: &Request) -> Result<Reservation, Instant> {
        let now = Instant::now();
        let mut log = self.log.lock();
        log.forget_old_requests(now);
        let tokens = log.estimate(request);

        let next_at = log.next_at.unwrap_or(now);
        if now < next_at {
            return Err(next_at);
        }
        // A request that is larger than the limit goes once the minute is empty.
        if let Some((oldest, _)) = log.recent.front()
            && !self.has_room(&log, tokens)
        {
            return Err(*oldest + minutes(COUNTED_MINUTES));
        }

        let idle_time = (now - next_at).min(minutes(BURST_MINUTES));
        log.next_at = Some(now - idle_time + minutes(self.minutes_for(tokens)));
        log.recent.push_back((now, tokens));
        log.tokens += tokens;
        Ok(Reservation { number: log.forgotten + log.recent.len() - 1 })
    }

    fn has_room(&self, log: &RequestLog, tokens: u64) -> bool {
        let all_tokens = (log.tokens + tokens) as f64;
        self.requests_per_minute.is_none_or(|limit| (log.recent.len() as u64) < limit)
            && self.tokens_per_minute.is_none_or(|limit| all_tokens <= MAX_TOKEN_SHARE * limit as f64)
    }

    /// The space between a request with so many tokens and the next one.
    fn minutes_for(&self, tokens: u64) -> f64 {
        let share_of = |amount: u64, limit: Option<u64>| limit.map_or(0.0, |limit| amount as f64 / limit as f64);
        let share = share_of(1, self.requests_per_minute).max(share_of(tokens, self.tokens_per_minute));
        share.min(1.0) / USED_SHARE
    }

    /// Replaces the estimate of a request by what it has used. `used_tokens` returns 0 if it got no answer.
    pub fn settle(&self, reservation: Reservation, request: &Request, used_tokens: impl FnOnce() -> u64) {
        if self.tokens_per_minute.is_none() {
            return;
        }
        let used = used_tokens();
        let mut log = self.log.lock();

        if let Some(position) = reservation.number.checked_sub(log.forgotten) {
            let estimate = std::mem::replace(&mut log.recent[position].1, used);
            log.tokens = log.tokens - estimate + used;
        }
        // A request without a step only tests a server, so it says nothing about the usual ones.
        if used > 0 && request.step.is_some() {
            log.learn_from(request, used);
        }
    }

    /// How many requests the limits let begin soon, and at least one.
    pub fn requests_soon(&self) -> usize {
        let tokens = self.log.lock().last_tokens.unwrap_or(TYPICAL_TOKENS);
        // Without limits, the quotient is infinite, and becomes the highest number.
        (SOON_MINUTES / self.minutes_for(tokens)).ceil() as usize
    }
}

impl RequestLog {
    fn forget_old_requests(&mut self, now: Instant) {
        while let Some((_, tokens)) =
            self.recent.pop_front_if(|(sent_at, _)| now - *sent_at >= minutes(COUNTED_MINUTES))
        {
            self.tokens -= tokens;
            self.forgotten += 1;
        }
    }

    /// Estimates all tokens of a request. Before the first answer, it assumes that the whole token limit is used.
    fn estimate(&self, request: &Request) -> u64 {
        let limit = request.limit().unwrap_or_default().min(u32::MAX.into());
        let extra_tokens = self.usual_extra_tokens.unwrap_or(limit as i64);
        request.estimated_tokens().saturating_add_signed(extra_tokens)
    }

    /// Updates the moving average, in which the newest request has a weight of one eighth.
    fn learn_from(&mut self, request: &Request, used_tokens: u64) {
        let extra = used_tokens as i64 - request.estimated_tokens() as i64;
        self.usual_extra_tokens = Some(self.usual_extra_tokens.map_or(extra, |usual| (7 * usual + extra) / 8));
        self.last_tokens = Some(used_tokens);
    }
}

fn minutes(count: f64) -> Duration {
    timers::RATE_PERIOD.get().mul_f64(count)
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use tokio::time::sleep;

    use super::*;
    use crate::settings::Api;

    /// Callers send requests for twenty minutes. Returns when each was sent, in seconds, with its tokens.
    async fn traffic(limiter: &RateLimiter, max_tokens: u64, latency: Duration) -> Vec<(f64, u64)> {
        let plain = Request::plain(Api::Chat, "m", &"word ".repeat(300), max_tokens);
        let request = Request { step: Some("inputs"), ..plain };
        let (start, sent) = (Instant::now(), Mutex::new(Vec::new()));
        let call = async |caller: u64| {
            for turn in (0..).take_while(|_| start.elapsed() < Duration::from_secs(1_200)) {
                let reservation = limiter.reserve(&request).await;
                let tokens = 450 + (caller * 131 + turn * 337) % 600;
                sent.lock().push((start.elapsed().as_secs_f64(), tokens));
                sleep(latency).await;
                limiter.settle(reservation, &request, || tokens);
            }
        };
        join_all((0..64).map(call)).await;
        sent.lock().clone()
    }

    #[tokio::test(start_paused = true)]
    async fn no_minute_exceeds_a_limit_and_nine_tenths_of_it_are_used() {
        let cases = [
            // requests and tokens per minute, --max-tokens, milliseconds for an answer
            (Some(6), None, 1_024, 400),
            (Some(200), None, 1_024, 400),
            (None, Some(200_000), 1_024, 400),
            (Some(9_000), Some(90_000), 1_024, 400),
            (None, Some(60_000), 16_000, 20_000),
        ];
        for case @ (requests, tokens, max_tokens, latency_ms) in cases {
            let limiter = RateLimiter::new(requests, tokens);
            let sent = traffic(&limiter, max_tokens, Duration::from_millis(latency_ms)).await;
            let limit = tokens.or(requests).unwrap_or_default();
            let used_in = |period: std::ops::Range<f64>| -> u64 {
                let in_period = sent.iter().filter(|(time, _)| period.contains(time));
                in_period.map(|(_, used)| if tokens.is_some() { *used } else { 1 }).sum()
            };

            let most = sent.iter().map(|(time, _)| used_in(*time..time + 60.0)).max().unwrap_or_default();
            let mean = used_in(0.0..1_200.0) as f64 / 20.0;
            assert!(most <= limit && mean >= 0.9 * limit as f64, "{case:?}: at most {most}, on average {mean}");
        }
    }

    #[test]
    fn a_tight_limit_lets_few_requests_begin_soon() {
        let soon = |requests, tokens| RateLimiter::new(requests, tokens).requests_soon();
        assert_eq!([soon(Some(1), None), soon(Some(600), None), soon(Some(600), Some(25_000))], [1, 96, 2]);
        assert_eq!(soon(None, None), usize::MAX);
    }
}
