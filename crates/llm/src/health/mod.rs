//! The health of one model on one server. Ordinary requests raise a suspicion, and a probe decides.
//!
//! - `breaker`: the circuit breaker, a state machine without I/O
//! - `probes`: the requests that test a server. They have no setting and no function of any run
//!
//! A [`Circuit`] connects the two. It sends the probes in the background, also while no client uses it.

mod breaker;
mod probes;

use std::{
    collections::BTreeSet,
    convert::Infallible,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::{Duration, Instant},
};

use futures_util::{StreamExt as _, stream::FuturesUnordered};
use parking_lot::Mutex;
use records::answering_models::MAX_NAMES;
use tokio::time::{sleep, timeout};

pub use self::probes::EasyTask;
use self::probes::Listing;
pub(crate) use self::{
    breaker::{Breaker, Ping},
    probes::Prober,
};
use crate::{settings::Api, sync::lock};

/// How often a circuit looks whether a probe is due, and a request whether its probe has decided.
const LOOK_INTERVAL: Duration = Duration::from_millis(50);

/// What a process knows about a model, on whichever server.
#[derive(Debug)]
pub(crate) struct Model {
    pub name: String,
    pub api: Api,
    /// Set by the first client that checks its answers.
    pub easy_task: OnceLock<EasyTask>,
    solves_easy_task: AtomicBool,
}

impl Model {
    pub fn new(name: &str, api: Api) -> Self {
        Self { name: name.to_owned(), api, easy_task: OnceLock::new(), solves_easy_task: false.into() }
    }

    /// Whether it has ever solved the easy task. Only then does a wrong answer to that task show a fault.
    pub fn is_proven(&self) -> bool {
        self.solves_easy_task.load(Ordering::Relaxed)
    }

    pub fn mark_proven(&self) {
        self.solves_easy_task.store(true, Ordering::Relaxed);
    }
}

/// The circuit breaker of one model on one server, and its probes.
#[derive(Debug)]
pub(crate) struct Circuit {
    pub model: Arc<Model>,
    pub prober: Prober,
    breaker: Mutex<Breaker>,
    /// The names in the server's replies, from times when it had the model.
    known_names: Mutex<BTreeSet<String>>,
}

impl Circuit {
    /// Silence is suspicious only if another server or worker could take the requests.
    pub fn new(model: Arc<Model>, prober: Prober, has_alternative: bool) -> Self {
        let breaker = Mutex::new(Breaker::new(Instant::now(), has_alternative));
        Self { model, prober, breaker, known_names: Mutex::default() }
    }

    /// Whether a reply with this name in it counts. After a new name, the server must still list the model.
    pub async fn accepts_name(&self, name: &str) -> bool {
        let is_known = |names: &BTreeSet<String>| names.contains(name) || names.len() >= MAX_NAMES;
        if is_known(&lock(&self.known_names)) {
            return true;
        }

        let asked = Instant::now();
        let listing =
            if name == self.model.name { Listing::Unchanged } else { self.prober.listing_of(&self.model).await };
        match listing {
            Listing::Unchanged => {}
            Listing::Unknown => return true, // the next reply asks again
            Listing::Replaced(_) => {
                self.with(|breaker| breaker.doubt(asked));
                self.wait_for(|breaker| breaker.has_answered_since(asked)).await;
                return false;
            }
        }

        let mut names = lock(&self.known_names);
        if names.insert(name.to_owned()) && names.len() > 1 {
            tracing::warn!(endpoint = self.prober.url(), name, "the replies of an LLM server name another model now");
        }
        true
    }

    /// Reads or changes the breaker, and logs when it opens or closes.
    pub fn with<T>(&self, change: impl FnOnce(&mut Breaker) -> T) -> T {
        // A panic cannot leave the state half changed, so a poisoned lock is still usable.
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
        self.with(|breaker| breaker.ejection().is_some())
    }

    /// Waits until `decision` finds one in the breaker.
    pub async fn wait_for<T>(&self, decision: impl Fn(&Breaker) -> Option<T>) -> T {
        loop {
            if let Some(decided) = self.with(|breaker| decision(breaker)) {
                return decided;
            }
            sleep(LOOK_INTERVAL).await;
        }
    }

    /// Sends the probes that are due. A slow answer to the easy task must not hold up the pings.
    pub async fn keep_probing(self: Arc<Self>) -> Infallible {
        let read_list = async {
            self.prober.listing_of(&self.model).await;
            std::future::pending().await
        };
        tokio::select! {
            never = read_list => never,
            never = self.keep_pinging() => never,
            never = self.keep_testing() => never,
        }
    }

    async fn keep_pinging(&self) -> Infallible {
        // A slow server may still answer a ping that has taken too long. That is a sign of life.
        let mut late_pings = FuturesUnordered::new();
        loop {
            tokio::select! {
                () = self.wait_for(|breaker| breaker.wants_ping(Instant::now()).then_some(())) => {}
                Some(ping) = late_pings.next() => {
                    self.record_late(&ping);
                    continue;
                }
            }
            let sent = Instant::now();
            let mut ping = Box::pin(self.prober.ping(&self.model));
            let (in_time, written) =
                tokio::join!(timeout(probes::PING_PATIENCE, &mut ping), self.prober.written_tokens());
            let result = match in_time {
                Ok(result) => result,
                // The ping waits in the queue of a server that works for others.
                Err(_) if written.is_some() && self.prober.written_tokens().await > written => Ping::Alive,
                Err(_) => {
                    late_pings.push(ping);
                    Ping::Silent
                }
            };
            self.with(|breaker| breaker.record_ping(sent, Instant::now(), result));
        }
    }

    fn record_late(&self, ping: &Ping) {
        if matches!(ping, Ping::Answered | Ping::Alive) {
            self.with(|breaker| breaker.record_life(Instant::now()));
        }
    }

    async fn keep_testing(&self) -> Infallible {
        loop {
            let is_due = |breaker: &Breaker| breaker.wants_test(Instant::now(), self.model.is_proven());
            let patience = self.wait_for(|breaker| is_due(breaker).then(|| 2 * breaker.max_silence())).await;
            let sent = Instant::now();
            let result = self.prober.test(&self.model, patience).await;
            if result == breaker::Test::Passed {
                self.model.mark_proven();
            }
            self.with(|breaker| breaker.record_test(sent, Instant::now(), result, self.model.is_proven()));
        }
    }
}
