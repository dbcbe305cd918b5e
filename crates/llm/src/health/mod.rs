//! Watches the health of one model on one server.
//!
//! - `breaker` is the circuit breaker, a state machine without I/O.
//! - `probes` sends the pings.
//! - `listing` checks that the server still lists the model.
//!
//! A [`Circuit`] connects them. It sends the pings in the background, also while no client uses it.

mod breaker;
mod listing;
mod probes;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use futures_util::{StreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use runtime::timers;
use tokio::time::{sleep, timeout};

use self::breaker::PingResult;
pub use self::listing::is_same_model;
pub(crate) use self::{
    breaker::{Breaker, Ejection},
    listing::ModelListing,
    probes::{Prober, random_number},
};
use crate::settings::Api;

/// How often a circuit checks whether a probe is due, and how often a request checks whether its probe has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The model that a circuit is about.
#[derive(Debug)]
pub(crate) struct ServedModel {
    pub name: String,
    pub api: Api,
}

/// The circuit breaker of one model on one server.
///
/// When ordinary requests fail, a *ping* checks whether the server is at fault. It asks for a few tokens, and contains
/// nothing of any run. If it fails too, the *circuit opens*: the server gets only pings until it answers one.
#[derive(Debug)]
pub(crate) struct Circuit {
    pub model: ServedModel,
    pub prober: Prober,
    breaker: Mutex<Breaker>,
}

impl Circuit {
    /// `has_alternative` says whether another server or worker could take the requests. Only then does the circuit
    /// watch for a server that hangs.
    pub fn new(model: ServedModel, prober: Prober, has_alternative: bool) -> Self {
        let breaker = Mutex::new(Breaker::new(Instant::now(), has_alternative));
        Self { model, prober, breaker }
    }

    /// Reads or changes the breaker, and logs when the circuit opens or closes.
    pub fn with_breaker<T>(&self, change: impl FnOnce(&mut Breaker) -> T) -> T {
        let mut breaker = self.breaker.lock();
        let was_open = breaker.ejection().is_some();
        let result = change(&mut breaker);

        let endpoint = self.prober.url();
        match breaker.ejection() {
            Some(ejection) if !was_open => {
                let error = &ejection.problem;
                tracing::warn!(endpoint, error, "an LLM server fails; it gets no work until it passes a test");
            }
            None if was_open => tracing::info!(endpoint, "an LLM server works again"),
            _ => {}
        }
        result
    }

    pub fn is_open(&self) -> bool {
        self.with_breaker(|breaker| breaker.ejection().is_some())
    }

    /// Calls `read` again and again, and returns the first value that it finds in the breaker.
    pub async fn wait_for<T>(&self, read: impl Fn(&Breaker) -> Option<T>) -> T {
        loop {
            if let Some(value) = self.with_breaker(|breaker| read(breaker)) {
                return value;
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Waits until the breaker meets a condition.
    pub async fn wait_until(&self, condition: impl Fn(&Breaker) -> bool) {
        self.wait_for(|breaker| condition(breaker).then_some(())).await;
    }

    /// Returns what the server's list says about the model of a reply, which may have this `name`. If the server has
    /// stopped listing our model, a ping confirms that first, and opens the circuit.
    pub async fn listing_for_reply(&self, name: Option<&str>) -> ModelListing {
        let asked_at = Instant::now();
        let listing = self.prober.listing_for_reply(&self.model, name).await;

        if matches!(listing, ModelListing::Replaced(_)) {
            self.with_breaker(|breaker| breaker.doubt(asked_at));
            self.wait_for(|breaker| breaker.has_answered_since(asked_at)).await;
        }
        listing
    }

    /// Sends the pings that are due.
    pub async fn keep_probing(self: Arc<Self>) -> ! {
        // The prober reads the list of models once at the start, so that it can notice later if the model disappears.
        let read_first_list = async {
            self.prober.listing_of(&self.model).await;
            std::future::pending().await
        };

        tokio::select! {
            never = read_first_list => never,
            never = self.keep_pinging() => never,
        }
    }

    async fn keep_pinging(&self) -> ! {
        // These pings have taken too long. If a slow server still answers one of them, that is a sign of life.
        let mut late_pings = FuturesUnordered::new();
        loop {
            tokio::select! {
                () = self.wait_until(|breaker| breaker.wants_ping(Instant::now())) => {}
                Some(late_result) = late_pings.next() => {
                    self.record_late_ping(&late_result);
                    continue;
                }
            }

            let (request, reservation) = self.prober.prepare_ping(&self.model).await;
            let sent_at = Instant::now();
            let mut ping = Box::pin(self.prober.ping(&self.model, request, reservation));
            let (result_in_time, tokens_before) =
                tokio::join!(timeout(timers::PING_PATIENCE.get(), &mut ping), self.prober.written_tokens());

            let result = match result_in_time {
                Ok(result) => result,
                // The ping is late, but the server is generating tokens for other requests. So it is busy, and does not
                // hang.
                Err(_) if self.has_written_more_than(tokens_before).await => PingResult::Alive,
                Err(_) => {
                    late_pings.push(ping);
                    PingResult::Silent
                }
            };
            self.with_breaker(|breaker| breaker.record_ping(sent_at, Instant::now(), result));
        }
    }

    /// Whether the server's count of written tokens has grown. Returns false if the server reports no count.
    async fn has_written_more_than(&self, tokens_before: Option<usize>) -> bool {
        let Some(tokens_before) = tokens_before else { return false };
        self.prober.written_tokens().await.is_some_and(|tokens| tokens > tokens_before)
    }

    fn record_late_ping(&self, result: &PingResult) {
        if matches!(result, PingResult::Answered | PingResult::Alive) {
            self.with_breaker(|breaker| breaker.record_life(Instant::now()));
        }
    }
}
