//! Keeps a process below `--requests-per-minute` and `--tokens-per-minute`.
//!
//! The tokens of a request are known only after its answer. So a request waits until the limit allows its estimated
//! number of tokens. The difference between the estimate and the real use becomes a *debt*, for which the next request
//! waits as well. Requests that test a server do not wait at all, so their whole use becomes debt.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, Weak,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use runtime::timers;

use crate::{protocol::Request, settings::ServerSettings};

/// The share of a limit that is used. The rest covers bursts and wrong estimates.
const USED_SHARE: f64 = 0.96;
/// A bucket is refilled at most this often.
const REFILLS_PER_MINUTE: f64 = 600.0;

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
    requests: Option<RateBucket>,
    tokens: Option<RateBucket>,
    /// How many tokens a request has lately used beyond the estimate for its prompt. 0 before the first answer.
    usual_extra_tokens: AtomicU64,
}

/// One limit, on requests or on tokens. It fills up at a steady rate, and each request takes something out.
#[derive(Debug)]
struct RateBucket {
    limiter: leaky_bucket::RateLimiter,
    /// What was used but not waited for. It is negative if estimates were too high.
    debt: AtomicI64,
}

/// The amount that a request has taken from the buckets in advance. Dropping the reservation subtracts that amount from
/// the debt, and [`RateLimiter::record`] adds what the request has really used. So only the difference remains as debt.
pub(crate) struct Reservation<'a> {
    limiter: &'a RateLimiter,
    tokens: u64,
}

impl RateBucket {
    fn per_minute(limit: u64) -> Self {
        let rate = USED_SHARE * limit as f64;
        // Each refill adds a whole number of units. The interval is chosen so that the refills give `rate` per minute.
        let refill = (rate / REFILLS_PER_MINUTE).ceil();
        // The library counts in whole milliseconds.
        let interval =
            Duration::from_millis((timers::RATE_PERIOD.get().as_millis() as f64 * refill / rate).ceil() as u64);
        // The bucket holds the amount of one second, and at least one refill.
        let burst = (rate / 60.0).max(refill) as usize;

        let mut builder = leaky_bucket::RateLimiter::builder();
        let limiter = builder.refill(refill as usize).interval(interval).max(burst).initial(burst).build();
        Self { limiter, debt: 0.into() }
    }

    /// Waits until the bucket holds enough for the estimate plus the current debt, and takes that amount out.
    async fn take(&self, estimate: u64) {
        let due = self.debt.swap(0, Ordering::SeqCst) + estimate as i64;
        if due >= 0 {
            self.limiter.acquire(due as usize).await;
        } else {
            // Earlier requests have waited for more than this one needs. The rest is kept for later ones.
            self.add_debt(due);
        }
    }

    fn add_debt(&self, amount: i64) {
        self.debt.fetch_add(amount, Ordering::SeqCst);
    }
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

    fn new(requests: Option<u64>, tokens: Option<u64>) -> Self {
        Self {
            requests: requests.map(RateBucket::per_minute),
            tokens: tokens.map(RateBucket::per_minute),
            ..Self::default()
        }
    }

    /// Waits until a request may be sent. Requests go in the order of their calls.
    pub async fn reserve(&self, request: &Request) -> Reservation<'_> {
        let mut tokens = 0;
        if let Some(bucket) = &self.tokens {
            tokens = self.estimate(request);
            bucket.take(tokens).await;
        }
        if let Some(bucket) = &self.requests {
            bucket.take(1).await;
        }
        Reservation { limiter: self, tokens }
    }

    /// Estimates all tokens of a request. Before the first answer, it assumes that the whole token limit is used.
    fn estimate(&self, request: &Request) -> u64 {
        let extra_tokens = match self.usual_extra_tokens.load(Ordering::Relaxed) {
            0 => request.limit().unwrap_or_default().min(u32::MAX.into()),
            usual => usual,
        };
        request.estimated_tokens() + extra_tokens
    }

    /// Counts a request that was sent. `used_tokens` returns 0 if it got no answer.
    pub fn record(&self, request: &Request, used_tokens: impl FnOnce() -> u64) {
        if let Some(bucket) = &self.requests {
            bucket.add_debt(1);
        }

        let Some(bucket) = &self.tokens else { return };
        let tokens = used_tokens();
        bucket.add_debt(tokens as i64);

        // A request without a step only tests a server, so it says nothing about the usual ones.
        if tokens > 0 && request.step.is_some() {
            self.update_usual_extra_tokens(request, tokens);
        }
    }

    /// Updates the moving average, in which the newest request has a weight of one eighth.
    fn update_usual_extra_tokens(&self, request: &Request, used_tokens: u64) {
        // It is at least 1, because 0 stands for "no answer yet".
        let extra = used_tokens.saturating_sub(request.estimated_tokens()).max(1);
        let usual = self.usual_extra_tokens.load(Ordering::Relaxed);
        let average = if usual == 0 { extra } else { (7 * usual + extra) / 8 };
        self.usual_extra_tokens.store(average, Ordering::Relaxed);
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        if let Some(bucket) = &self.limiter.requests {
            bucket.add_debt(-1);
        }
        if let Some(bucket) = &self.limiter.tokens {
            bucket.add_debt(-(self.tokens as i64));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::join_all;
    use tokio::time::{Instant, sleep};

    use super::*;
    use crate::settings::Api;

    /// Eight callers send requests for ten minutes. Returns when each was sent, in seconds, with its tokens.
    async fn traffic(limiter: &RateLimiter) -> Vec<(f64, u64)> {
        let request = Request { step: Some("inputs"), ..Request::plain(Api::Chat, "m", &"word ".repeat(300), 1024) };
        let (start, sent) = (Instant::now(), Mutex::new(Vec::new()));
        let call = async |caller: u64| {
            for turn in (0..).take_while(|_| start.elapsed() < Duration::from_secs(600)) {
                let _reservation = limiter.reserve(&request).await;
                let tokens = 450 + (caller * 131 + turn * 337) % 600;
                sent.lock().push((start.elapsed().as_secs_f64(), tokens));
                sleep(Duration::from_millis(400)).await;
                limiter.record(&request, || tokens);
            }
        };
        join_all((0..8).map(call)).await;
        sent.lock().clone()
    }

    #[tokio::test(start_paused = true)]
    async fn no_minute_exceeds_a_limit_and_nine_tenths_of_it_are_used() {
        let cases = [(Some(60), None), (Some(700), None), (None, Some(200_000)), (Some(9_000), Some(90_000))];
        for (requests, tokens) in cases {
            let sent = traffic(&RateLimiter::new(requests, tokens)).await;
            let limit = tokens.or(requests).unwrap_or_default();
            let used_in = |period: std::ops::Range<f64>| -> u64 {
                let in_period = sent.iter().filter(|(time, _)| period.contains(time));
                in_period.map(|(_, used)| if tokens.is_some() { *used } else { 1 }).sum()
            };

            let most = sent.iter().map(|(time, _)| used_in(*time..time + 60.0)).max().unwrap_or_default();
            let mean = used_in(0.0..600.0) / 10;
            assert!(most <= limit && 10 * mean >= 9 * limit, "limit {limit}: at most {most}, on average {mean}");
        }
    }
}
