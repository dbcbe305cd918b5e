//! Decides whether a client, such as the one of a run, may send its requests to an LLM server.
//!
//! A server gets no requests of the client in three cases:
//!
//! - Its circuit is open, so all clients avoid it.
//! - The client is *set back*: the server answers, but refuses its requests or gives nothing usable. The client pauses,
//!   and then tries one request.
//! - It is *excluded*: its context has no room for this client's `--max-tokens`.
//!
//! A server is *resting* while one of these cases keeps requests away from it. It is *paused* while the client waits
//! because the server itself has asked for that. All clients share the server's slots. Each client has a `SlotDemand`
//! for them.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock, atomic::Ordering},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use records::fleet::ServerLoad;
use runtime::{backoff::Backoff, timers};
use tokio::sync::OnceCell;

use super::usability::Usability;
use crate::{
    count_guard::CountGuard,
    health::{Breaker, Circuit, Ejection},
    http::Endpoint,
    protocol::Request,
    rate_limiter::Reservation,
    servers::{ADJUST_INTERVAL, SharedServer, SlotDemand, SlotWaiters},
};

/// Settings count as wrong once a working server has refused them this many times in a row.
const MAX_REFUSALS: u32 = 3;

/// A server is too slow for a step once it has failed on this many of its requests in a row.
const MAX_STEP_FAILURES: u32 = 2;

/// After this many failures in a row on requests with a JSON schema, such requests go to other servers.
const MAX_SCHEMA_FAILURES: u32 = 6;

const RATE_LIMITED: &str = "it limits the rate of requests (HTTP 429)";
const REFUSES_ALL: &str = "it has refused every request for two minutes";

/// One server, as one client sees it.
#[derive(Debug)]
pub(crate) struct PooledServer {
    /// Each client has its own endpoint, because what a server refuses depends on the client's requests.
    pub endpoint: Endpoint,
    pub circuit: Arc<Circuit>,
    shared: Arc<SharedServer>,
    demand: Arc<SlotDemand>,
    history: Mutex<RequestHistory>,
    pub(super) usability: Mutex<Usability>,
    /// After a request was too long, the client tries the canary, which is very short. The cell is empty until the
    /// canary has been tried. Then it holds `Some(error)` if the server refused the canary as too long too, and `None`
    /// otherwise.
    pub canary_too_long: OnceCell<Option<String>>,
    /// When the server last answered all easy requests with nonsense, and a description. It is locked while they are
    /// sent.
    pub last_nonsense: tokio::sync::Mutex<Option<(Instant, String)>>,
    /// Set if the server is excluded.
    exclusion: OnceLock<ServerProblem>,
}

/// How the client's requests have fared on the server.
#[derive(Debug, Default)]
struct RequestHistory {
    /// When the latest request that the server has answered was sent.
    last_answered_sent_at: Option<Instant>,
    /// When the first rate limit after the last answer came.
    rate_limited_since: Option<Instant>,
    setback: Option<Setback>,
    failures: HashMap<RequestKind, FailuresInRow>,
}

/// A kind of request. A server may fail on one kind, and still answer all others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum RequestKind {
    WithSchema,
    OfStep(&'static str),
}

impl RequestKind {
    /// The kinds to which a request belongs. One without a step only tests a server, and belongs to none.
    pub fn all_of(request: &Request) -> impl Iterator<Item = Self> {
        let with_schema = request.step.filter(|_| request.has_schema()).map(|_| Self::WithSchema);
        request.step.map(Self::OfStep).into_iter().chain(with_schema)
    }
}

/// The requests of one kind on which the server has failed in a row.
#[derive(Debug)]
struct FailuresInRow {
    count: u32,
    last_at: Instant,
    last_error: String,
}

impl FailuresInRow {
    fn are_lasting(&self, kind: RequestKind) -> bool {
        let max_count = if kind == RequestKind::WithSchema { MAX_SCHEMA_FAILURES } else { MAX_STEP_FAILURES };
        self.count >= max_count && self.last_at.elapsed() < timers::SLOW_STEP_PAUSE.get()
    }
}

/// Why a server is of no use to the client, and since when.
#[derive(Clone, Debug)]
struct ServerProblem {
    since: Instant,
    description: String,
}

#[derive(Debug)]
struct Setback {
    problem: ServerProblem,
    paused_until: Instant,
    failures: u32,
    cause: SetbackCause,
    /// How many of the last failures in a row had that cause.
    repeats: u32,
}

/// Why a client pauses on a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SetbackCause {
    /// The server fails on the client's requests, or limits their rate.
    Failure,
    /// The server answers a ping, and refuses the client's settings on purpose.
    Refusal,
    /// The server has never given a usable answer.
    NothingUsable,
    /// The server has turned to nonsense.
    Nonsense,
}

/// The right to send one request to a server. Dropping it frees the server's slot.
pub(crate) struct SlotLease<'a> {
    pub server: &'a PooledServer,
}

impl Drop for SlotLease<'_> {
    fn drop(&mut self) {
        self.server.circuit.with_breaker(Breaker::end_request);
        self.server.shared.free_slot(&self.server.demand);
    }
}

/// Getting a turn on the server.
impl PooledServer {
    pub(super) fn new(
        shared: &Arc<SharedServer>,
        endpoint: Endpoint,
        circuit: Arc<Circuit>,
        waiters: &Arc<SlotWaiters>,
    ) -> Self {
        // If the circuit is open, probe the server at once, so that the new client need not wait for the next probe.
        circuit.with_breaker(|breaker| breaker.hurry(Instant::now()));

        Self {
            endpoint,
            circuit,
            shared: Arc::clone(shared),
            demand: shared.add_client(waiters),
            history: Mutex::default(),
            usability: Mutex::default(),
            canary_too_long: OnceCell::new(),
            last_nonsense: tokio::sync::Mutex::default(),
            exclusion: OnceLock::new(),
        }
    }

    /// Returns the share of the server's slots that is in use, or `None` if the server can take no request now. Also
    /// notes in the `SlotDemand` whether this client could use a slot that becomes free.
    pub(super) fn poll_load(&self) -> Option<f64> {
        // A client that is set back sends only one request at a time.
        let awaits_trial = self.own_requests() > 0 && self.history.lock().setback.is_some();
        let may_send = self.takes_requests() && !awaits_trial;
        self.demand.may_send.store(may_send, Ordering::SeqCst);

        self.shared.with_slots(|slots| {
            if !may_send || !slots.has_free_slot() {
                return None;
            }
            Some(slots.in_flight as f64 / slots.limit.current as f64)
        })
    }

    /// Takes a slot. Returns `None` if another request has taken the last one since [`Self::poll_load`].
    pub(super) fn try_lease(&self) -> Option<SlotLease<'_>> {
        if !self.shared.take_slot(&self.demand) {
            return None;
        }

        self.circuit.with_breaker(|breaker| breaker.begin_request(Instant::now()));
        Some(SlotLease { server: self })
    }

    /// Waits until the limits that the user has set allow a request.
    pub async fn wait_for_rate_limiter(&self, request: &Request) -> Reservation {
        let _throttled = CountGuard::new(&self.shared.throttled);
        self.endpoint.rate_limiter.reserve(request).await
    }

    /// Waits for the answers to some requests. Returns `None` if the server hangs while another one could answer them.
    pub async fn unless_hung<T>(&self, sending: impl Future<Output = T>) -> Option<T> {
        let sent_at = Instant::now();
        let hang = async {
            while !self.circuit.with_breaker(|breaker| breaker.has_hung_since(sent_at)) {
                tokio::time::sleep(timers::MAX_DOWNTIME.get() / 5).await;
            }
        };

        tokio::select! {
            answers = sending => Some(answers),
            () = hang => None,
        }
    }

    /// The number of slots that this client has on the server.
    pub fn own_requests(&self) -> usize {
        self.demand.in_flight.load(Ordering::SeqCst)
    }
}

/// Recording how requests went.
impl PooledServer {
    /// Records an answer. It ends a setback, unless only a usable answer can do that.
    pub fn record_answer(&self, sent_at: Instant) {
        self.shared.with_slots(|slots| slots.limit.record_answer(sent_at.elapsed()));
        self.circuit.with_breaker(|breaker| breaker.record_answer(Instant::now(), sent_at.elapsed()));

        let mut history = self.history.lock();
        history.last_answered_sent_at = history.last_answered_sent_at.max(Some(sent_at));
        history.rate_limited_since = None;
        let cause = history.setback.as_ref().map(|setback| setback.cause);
        drop(history);

        if !matches!(cause, Some(SetbackCause::NothingUsable | SetbackCause::Nonsense)) {
            self.end_setback();
        }
    }

    /// Records that an answer has made sense.
    pub fn record_usable(&self) {
        self.usability.lock().record_usable();
        self.end_setback();
    }

    fn end_setback(&self) {
        if self.history.lock().setback.take().is_some() {
            self.demand.may_send.store(true, Ordering::SeqCst);
        }
    }

    /// Records that the server answers requests like this one.
    pub fn record_answer_to(&self, request: &Request) {
        for kind in RequestKind::all_of(request) {
            self.history.lock().failures.remove(&kind);
        }
    }

    /// Records that the server has failed on a request of this kind, or has refused it.
    pub fn record_failure(&self, kind: RequestKind, last_error: String) {
        let mut history = self.history.lock();
        let count = 1 + history.failures.get(&kind).map_or(0, |failures| failures.count);
        history.failures.insert(kind, FailuresInRow { count, last_at: Instant::now(), last_error });
    }

    /// Records that the server gets too many requests. All clients then send fewer, and wait for as long as the server
    /// has asked.
    pub fn record_rate_limit(&self) {
        let mut history = self.history.lock();
        let has_had_answer = history.rate_limited_since.is_none() && history.last_answered_sent_at.is_some();
        history.rate_limited_since.get_or_insert_with(Instant::now);
        drop(history);

        self.shared.with_slots(|slots| {
            // A client that gets nothing but rate limits may be causing them with its own oversized requests. So the
            // shared limit is lowered only if this client has had an answer since its last rate limit, or is the only
            // one with requests in flight.
            let is_only_client = slots.in_flight == self.own_requests();
            if has_had_answer || is_only_client {
                slots.limit.is_too_high = true;
                slots.paused_until = slots.paused_until.max(Instant::now() + self.endpoint.pause_left());
            }
        });
    }

    /// Records that the server has failed. Its limit is lowered, because it may have got too many requests.
    pub fn record_outage(&self) {
        self.shared.with_slots(|slots| slots.limit.is_too_high = true);
    }

    /// Makes this client pause, because the server is of no use to it now.
    pub fn set_back(&self, error: String, cause: SetbackCause) {
        let now = Instant::now();
        let mut history = self.history.lock();
        if history.setback.is_none() {
            let endpoint = &self.endpoint.url;
            tracing::warn!(
                endpoint,
                error,
                "an LLM server fails on the requests of a run; it gets none of them for a while"
            );
        }

        let setback = history.setback.get_or_insert_with(|| Setback {
            problem: ServerProblem { since: now, description: String::new() },
            paused_until: now,
            failures: 0,
            cause,
            repeats: 0,
        });
        setback.problem.description = error;

        // Failures within one pause count once, because their requests were sent together.
        if now >= setback.paused_until {
            let backoff = Backoff::new(timers::FIRST_PROBE_PAUSE.get(), timers::MAX_SETBACK_PAUSE.get());
            setback.paused_until = now + backoff.pause_after(setback.failures);
            setback.failures += 1;
            setback.repeats = if cause == setback.cause { setback.repeats + 1 } else { 1 };
            setback.cause = cause;
        }
    }

    /// Excludes the server for good. Returns false if it was excluded already.
    pub fn exclude(&self, problem: &str) -> bool {
        self.exclusion.set(ServerProblem { since: Instant::now(), description: problem.to_owned() }).is_ok()
    }

    /// Waits until the server has answered a request of this client that was sent after `time`.
    pub async fn wait_for_answer_to_request_after(&self, time: Instant) {
        let has_answered = || self.history.lock().last_answered_sent_at.is_some_and(|sent_at| sent_at > time);
        while !has_answered() {
            tokio::time::sleep(ADJUST_INTERVAL).await;
        }
    }
}

/// Questions about the server's state.
impl PooledServer {
    /// Returns `None` if the server works for this client.
    fn problem(&self) -> Option<ServerProblem> {
        if let Some(exclusion) = self.exclusion.get() {
            return Some(exclusion.clone());
        }

        let open_circuit = self.circuit.with_breaker(|breaker| {
            let ejection = breaker.ejection()?;
            Some(ServerProblem { since: ejection.since, description: ejection.problem.clone() })
        });
        if open_circuit.is_some() {
            return open_circuit;
        }

        self.history.lock().setback.as_ref().map(|setback| setback.problem.clone())
    }

    pub fn works(&self) -> bool {
        self.problem().is_none()
    }

    /// Whether the server has ever given this client a usable answer.
    pub fn has_made_sense(&self) -> bool {
        self.usability.lock().has_made_sense()
    }

    /// Like [`Self::has_made_sense`], but false while the server counts as broken.
    pub fn makes_sense(&self) -> bool {
        self.usability.lock().makes_sense()
    }

    /// Whether the client pauses because the server has never given a usable answer.
    pub fn gives_nothing_usable(&self) -> bool {
        self.history.lock().setback.as_ref().is_some_and(|setback| setback.cause == SetbackCause::NothingUsable)
    }

    /// Whether the last response to this client was a rate limit.
    pub(super) fn is_refusing(&self) -> bool {
        self.history.lock().rate_limited_since.is_some()
    }

    /// Whether the rate limit lets nothing through for long, counting the pause that the server has asked for.
    pub fn refuses_for_long(&self) -> bool {
        let Some(since) = self.history.lock().rate_limited_since else { return false };
        // Each answer to another request ends the refusal. So while there are such requests, nothing is known.
        self.own_requests() <= 1 && since.elapsed() + self.endpoint.pause_left() > timers::MAX_RATE_LIMIT_WAIT.get()
    }

    /// Whether a request may be sent now.
    pub fn takes_requests(&self) -> bool {
        !self.is_resting() && !self.is_paused()
    }

    pub fn is_excluded(&self) -> bool {
        self.exclusion.get().is_some()
    }

    /// Whether the server gets no request of this client now, because it has failed.
    pub fn is_resting(&self) -> bool {
        let is_in_setback_pause =
            self.history.lock().setback.as_ref().is_some_and(|setback| Instant::now() < setback.paused_until);
        is_in_setback_pause || self.circuit.is_open() || self.is_excluded()
    }

    /// Whether the server has asked this client or all clients for a pause that still lasts.
    fn is_paused(&self) -> bool {
        !self.endpoint.pause_left().is_zero() || self.shared.is_paused()
    }

    /// Whether the server works, or has worked lately and may be back soon.
    pub fn is_worth_waiting_for(&self) -> bool {
        let Some(problem) = self.problem() else { return true };

        let has_worked = self.circuit.with_breaker(|breaker| breaker.has_worked());
        !self.is_excluded() && has_worked && problem.since.elapsed() < timers::SERVER_MEMORY.get()
    }

    /// Whether the server has lately failed on all requests of this kind.
    pub(super) fn fails_on(&self, kind: RequestKind) -> bool {
        self.history.lock().failures.get(&kind).is_some_and(|failures| failures.are_lasting(kind))
    }

    /// If the server fails on all requests of some kind, returns its address and the reason.
    pub(super) fn failing_kind(&self) -> Option<String> {
        let history = self.history.lock();
        let lasting = history.failures.iter().filter(|(kind, failures)| failures.are_lasting(**kind));
        let (kind, FailuresInRow { last_error, .. }) = lasting.min_by_key(|(kind, _)| **kind)?;

        let requests = match kind {
            RequestKind::WithSchema => "requests with a JSON schema".to_owned(),
            RequestKind::OfStep(step) => format!("the requests of the step `{step}`"),
        };
        Some(format!("{}: it does not answer {requests}: {last_error}", self.endpoint.url))
    }

    /// Whether the server will not work for this client until a person repairs something.
    pub(super) fn needs_repair(&self) -> bool {
        let needs_new_account =
            self.circuit.with_breaker(|breaker| breaker.ejection().is_some_and(Ejection::needs_new_account));
        let refuses_everything = self.endpoint.traffic().lasting_refusal().is_some();
        let is_lasting = |setback: &Setback| setback.cause == SetbackCause::Refusal && setback.repeats >= MAX_REFUSALS;
        let refuses_settings = self.history.lock().setback.as_ref().is_some_and(is_lasting);

        needs_new_account || self.is_excluded() || refuses_everything || refuses_settings || self.gives_nothing_usable()
    }

    /// How long the server has been failing. `None` if it works, or may be tried again.
    pub(super) fn downtime(&self) -> Option<Duration> {
        let problem = self.problem()?;
        if self.takes_requests() {
            return None;
        }
        Some(problem.since.elapsed())
    }

    /// If the server fails, returns its address and the reason.
    pub(super) fn failure_message(&self) -> Option<String> {
        let problem = self.problem()?;
        Some(format!("{}: {}", self.endpoint.url, problem.description))
    }

    /// Like [`Self::failure_message`], but also for a server that works and turns requests away.
    pub(super) fn why_it_takes_no_requests(&self) -> Option<String> {
        if let Some(message) = self.failure_message() {
            return Some(message);
        }

        let url = &self.endpoint.url;
        if let Some(error) = self.endpoint.traffic().lasting_refusal() {
            return Some(format!("{url}: {REFUSES_ALL}: {error}"));
        }
        if self.is_paused() {
            return Some(format!("{url}: {RATE_LIMITED}"));
        }
        None
    }

    /// How many requests the server can take at once. A failing server counts as taking one.
    pub(super) fn limit(&self) -> usize {
        if self.works() { self.shared.with_slots(|slots| slots.limit.current) } else { 1 }
    }

    pub(super) fn requests_under_way(&self) -> usize {
        self.shared.requests_under_way()
    }

    pub(super) fn load_for_status(&self) -> ServerLoad {
        self.shared.load()
    }
}
