//! Watches the health of one model on one server.
//!
//! - `breaker` is the circuit breaker, a state machine without I/O.
//! - `probes` sends the probes.
//! - `listing` checks that the server still lists the model.
//!
//! A [`Circuit`] connects them. It sends the probes in the background, also while no client uses it.

mod breaker;
mod listing;
mod probes;

use std::{
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::{StreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use runtime::timers;
use tokio::time::{sleep, timeout};

use self::breaker::{PingResult, TestResult};
pub(crate) use self::{
    breaker::{Breaker, Ejection},
    listing::ModelListing,
    probes::{Prober, random_number},
};
pub use self::{listing::is_same_model, probes::EasyTask};
use crate::settings::Api;

/// How often a circuit checks whether a probe is due, and how often a request checks whether its probe has ended.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What a process knows about a model. All servers of that model share this knowledge.
#[derive(Debug)]
pub(crate) struct ServedModel {
    pub name: String,
    pub api: Api,
    /// The task that tests use. It is set by the first client that checks the model's answers.
    pub easy_task: OnceLock<EasyTask>,
    has_solved_easy_task: AtomicBool,
}

impl ServedModel {
    pub fn new(name: &str, api: Api) -> Self {
        Self { name: name.to_owned(), api, easy_task: OnceLock::new(), has_solved_easy_task: false.into() }
    }

    /// Whether the model has ever solved the easy task. Only then does a wrong answer to that task show a server's
    /// fault.
    pub fn is_proven(&self) -> bool {
        self.has_solved_easy_task.load(Ordering::Relaxed)
    }

    fn mark_proven(&self) {
        self.has_solved_easy_task.store(true, Ordering::Relaxed);
    }
}

/// The circuit breaker of one model on one server, and its probes.
///
/// When ordinary requests fail, a *probe* checks whether the server is at fault. A probe is a small request that
/// contains nothing of any run. If it fails too, the *circuit opens*: the server gets only probes until it passes one.
/// There are two probes:
///
/// - A *ping* asks for a few tokens, and shows whether the server answers.
/// - A *test* asks the model to solve the `EasyTask`. It finds a server that answers, but with nonsense.
#[derive(Debug)]
pub(crate) struct Circuit {
    pub model: Arc<ServedModel>,
    pub prober: Prober,
    breaker: Mutex<Breaker>,
}

impl Circuit {
    /// `has_alternative` says whether another server or worker could take the requests. Only then does the circuit
    /// watch for a server that hangs.
    pub fn new(model: Arc<ServedModel>, prober: Prober, has_alternative: bool) -> Self {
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

    /// Sends the probes that are due. Pings and tests run side by side, so that a slow test does not hold up the pings.
    pub async fn keep_probing(self: Arc<Self>) -> ! {
        // The prober reads the list of models once at the start, so that it can notice later if the model disappears.
        let read_first_list = async {
            self.prober.listing_of(&self.model).await;
            std::future::pending().await
        };

        tokio::select! {
            never = read_first_list => never,
            never = self.keep_pinging() => never,
            never = self.keep_testing() => never,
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

    async fn keep_testing(&self) -> ! {
        loop {
            self.wait_until(|breaker| breaker.wants_test(Instant::now(), self.model.is_proven())).await;

            let patience = 2 * self.with_breaker(|breaker| breaker.max_silence());
            let sent_at = Instant::now();
            let result = self.prober.test(&self.model, patience).await;

            if result == TestResult::Passed {
                self.model.mark_proven();
            }
            self.with_breaker(|breaker| breaker.record_test(sent_at, Instant::now(), result, self.model.is_proven()));
        }
    }
}
