//! Chooses the server for each request of one client: the least loaded one that works for it.
//!
//! A server whose circuit is open gets no request. If a server works, but not with this client's settings, only this
//! client is *set back*: it pauses, and then tries one request. A server that times out on all requests of a step gets
//! those only if no other server is left.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock, atomic::Ordering},
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use records::fleet::ServerLoad;
use tokio::sync::OnceCell;

use crate::{
    health::{Breaker, Circuit, Model},
    http::Endpoint,
    protocol::Request,
    rate_limiter::Reservation,
    servers::{ADJUST_INTERVAL, Claim, Server, Servers, Waiting},
    sync::{Counted, lock},
};

/// The pause of a client that is set back doubles from the first to the last.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(15);

/// Settings that a working server refuses so many times in a row are wrong.
const MAX_REFUSALS: u32 = 3;

/// A server is too slow for a step once it has failed on this many of its requests in a row.
const MAX_STEP_FAILURES: u32 = 2;
/// It then gets other steps for this long, and tries again.
const SLOW_STEP_PAUSE: Duration = Duration::from_secs(10 * 60);

/// A request that the other servers cannot answer waits this long for one that is down.
const MAX_WAIT_FOR_RETURN: Duration = Duration::from_secs(5 * 60);

const RATE_LIMITED: &str = "it limits the rate of requests";
const REFUSES_ALL: &str = "it has refused every request for two minutes";

/// All servers that have the model, as one client sees them.
#[derive(Debug)]
pub(crate) struct Pool {
    pub servers: Arc<Servers>,
    peers: Vec<Peer>,
    waiting: Arc<Waiting>,
}

/// One server, as one client sees it.
#[derive(Debug)]
pub(crate) struct Peer {
    /// Each client has its own, because the dialect depends on its requests.
    pub endpoint: Endpoint,
    pub circuit: Arc<Circuit>,
    server: Arc<Server>,
    claim: Arc<Claim>,
    state: Mutex<PeerState>,
    /// Why `--max-tokens` leaves no room for any prompt. Known once a request was too long.
    pub limit_problem: OnceCell<Option<String>>,
    /// Set if the server has no room for this client's `--max-tokens`. It then gets no request.
    pub misfit: OnceLock<(Instant, String)>,
}

#[derive(Debug, Default)]
struct PeerState {
    /// When the last request was sent that the server has answered.
    answered: Option<Instant>,
    /// Whether the server has answered since it last limited the rate.
    is_served: bool,
    setback: Option<Setback>,
    /// For each step, how many of its requests the server has failed on in a row, and when it last did.
    step_failures: HashMap<&'static str, (u32, Instant)>,
}

#[derive(Debug)]
struct Setback {
    problem: String,
    since: Instant,
    until: Instant,
    failures: u32,
    /// How many of the last failures were refusals by a server that answered a ping.
    refusals: u32,
}

impl Peer {
    /// How long the server has been of no use to this client, and why.
    fn failure(&self) -> Option<(Duration, String)> {
        let of_server = self.circuit.with(|breaker| breaker.ejection().map(|it| (it.since, it.problem.clone())));
        let of_client = || lock(&self.state).setback.as_ref().map(|it| (it.since, it.problem.clone()));
        let (since, problem) = self.misfit.get().cloned().or(of_server).or_else(of_client)?;
        Some((since.elapsed(), format!("{}: {problem}", self.endpoint.url)))
    }

    fn is_paused(&self) -> bool {
        !self.endpoint.pause_left().is_zero() || self.server.with_slots(|slots| Instant::now() < slots.paused_until)
    }

    /// Whether the server gets no request of this client now, because it has failed.
    pub fn is_resting(&self) -> bool {
        let is_set_back = lock(&self.state).setback.as_ref().is_some_and(|it| Instant::now() < it.until);
        is_set_back || self.circuit.is_open() || self.misfit.get().is_some()
    }

    /// Whether the server works, or has worked lately and may be back soon.
    pub fn is_worth_waiting_for(&self) -> bool {
        let Some((downtime, _)) = self.failure() else { return true };
        let has_worked = self.circuit.with(|breaker| breaker.has_worked());
        self.misfit.get().is_none() && has_worked && downtime < MAX_WAIT_FOR_RETURN
    }

    /// Records whether the server has answered a request of a step, or has timed out or failed on it for good.
    pub fn record_step(&self, step: Option<&'static str>, is_answered: bool) {
        let Some(step) = step else { return };
        let mut state = lock(&self.state);
        let earlier = state.step_failures.remove(step).map_or(0, |(failures, _)| failures);
        if !is_answered {
            state.step_failures.insert(step, (earlier + 1, Instant::now()));
        }
    }

    fn is_too_slow_for(&self, step: Option<&str>) -> bool {
        let failures = step.and_then(|step| lock(&self.state).step_failures.get(step).copied());
        failures.is_some_and(|(count, last)| count >= MAX_STEP_FAILURES && last.elapsed() < SLOW_STEP_PAUSE)
    }

    /// Waits until the limits that the user has set allow a request.
    pub async fn wait_for_rate_limiter(&self, request: &Request) -> Reservation<'_> {
        let _counted = Counted::new(&self.server.throttled);
        self.endpoint.rate_limiter.reserve(request).await
    }

    fn own_requests(&self) -> usize {
        self.claim.in_flight.load(Ordering::SeqCst)
    }

    /// The share of the limit that is in use, or `None` if the server can take no request now.
    fn load(&self) -> Option<f64> {
        let is_trying = self.own_requests() > 0 && lock(&self.state).setback.is_some();
        let may_send = !self.is_resting() && !self.is_paused() && !is_trying;
        self.claim.may_send.store(may_send, Ordering::SeqCst);
        let (in_flight, limit) = self.server.with_slots(|slots| (slots.in_flight, slots.limit.current));
        (may_send && in_flight < limit).then(|| in_flight as f64 / limit as f64)
    }

    /// Another request may have taken the last slot since the load was read.
    fn try_lease(&self) -> Option<Lease<'_>> {
        self.server.take_slot(&self.claim).then(|| {
            self.circuit.with(|breaker| breaker.begin_request(Instant::now()));
            Lease(self)
        })
    }

    /// Records an answer to a request that was sent at `sent`. It shows that the server works for this client.
    pub fn record_answer(&self, sent: Instant) {
        self.server.with_slots(|slots| slots.limit.record_answer(sent.elapsed()));
        self.circuit.with(|breaker| breaker.record_answer(Instant::now(), sent.elapsed()));
        let mut state = lock(&self.state);
        state.answered = state.answered.max(Some(sent));
        state.is_served = true;
        if state.setback.take().is_some() {
            self.claim.may_send.store(true, Ordering::SeqCst);
        }
    }

    /// Waits until the server has answered a request of this client that was sent after `time`.
    pub async fn wait_for_answer_to_request_after(&self, time: Instant) {
        while lock(&self.state).answered <= Some(time) {
            tokio::time::sleep(ADJUST_INTERVAL).await;
        }
    }

    /// Records that the server gets too many requests. All clients then send fewer, and keep its pause. But a client that
    /// gets nothing but rate limits may ask for too much itself, and must not slow the others down.
    pub fn record_rate_limit(&self) {
        let was_served = std::mem::take(&mut lock(&self.state).is_served);
        self.server.with_slots(|slots| {
            if was_served || slots.in_flight == self.own_requests() {
                slots.limit.is_too_high = true;
                slots.paused_until = slots.paused_until.max(Instant::now() + self.endpoint.pause_left());
            }
        });
    }

    /// Records that the server has failed. Perhaps it got too many requests.
    pub fn record_outage(&self) {
        self.server.with_slots(|slots| slots.limit.is_too_high = true);
    }

    /// Lets this client pause, because the server fails on its settings. `is_refusal` says that the server means it.
    pub fn set_back(&self, problem: String, is_refusal: bool) {
        let now = Instant::now();
        let mut state = lock(&self.state);
        let setback = state.setback.get_or_insert_with(|| {
            let (endpoint, error) = (&self.endpoint.url, &problem);
            tracing::warn!(endpoint, error, "an LLM server fails on the requests of a run; that run waits");
            Setback { problem: String::new(), since: now, until: now, failures: 0, refusals: 0 }
        });
        // Requests that fail together count once.
        if now >= setback.until {
            setback.until = now + FIRST_PAUSE.saturating_mul(2_u32.saturating_pow(setback.failures)).min(MAX_PAUSE);
            setback.failures += 1;
            setback.refusals = if is_refusal { setback.refusals + 1 } else { 0 };
        }
        setback.problem = problem;
    }

    /// Whether the server will not work for this client until a person mends something.
    fn is_lost(&self) -> bool {
        self.circuit.with(|breaker| breaker.ejection().is_some_and(|ejection| ejection.needs_new_account()))
            || self.misfit.get().is_some()
            || self.endpoint.traffic().lasting_refusal().is_some()
            || lock(&self.state).setback.as_ref().is_some_and(|setback| setback.refusals >= MAX_REFUSALS)
    }
}

impl Pool {
    /// `endpoints` are those of `servers`, in the same order.
    pub fn new(servers: Arc<Servers>, endpoints: Vec<Endpoint>, circuits: Vec<Arc<Circuit>>) -> Self {
        let waiting = Arc::new(Waiting::default());
        let mut peers = Vec::new();
        for ((server, endpoint), circuit) in servers.all.iter().zip(endpoints).zip(circuits) {
            circuit.with(|breaker| breaker.hurry(Instant::now()));
            let claim = server.add_client(&waiting);
            let (state, limit_problem, misfit) = Default::default();
            peers.push(Peer { endpoint, circuit, server: Arc::clone(server), claim, state, limit_problem, misfit });
        }
        Self { servers, peers, waiting }
    }

    pub fn peers(&self) -> impl Iterator<Item = &Peer> {
        self.peers.iter()
    }

    /// All servers, including those that fail.
    pub fn endpoints(&self) -> impl Iterator<Item = &Endpoint> {
        self.peers().map(|peer| &peer.endpoint)
    }

    /// `None` without a server.
    pub fn model(&self) -> Option<&Model> {
        Some(&self.peers.first()?.circuit.model)
    }

    /// The servers that fail, each with the reason.
    pub fn failing(&self) -> Vec<String> {
        self.peers().filter_map(Peer::failure).map(|(_, problem)| problem).collect()
    }

    pub fn has_working_server(&self) -> bool {
        self.peers().any(|peer| peer.failure().is_none())
    }

    /// Whether all servers that work are too slow for a step.
    pub fn is_too_slow_for(&self, step: &str) -> bool {
        let mut working = self.peers().filter(|peer| peer.failure().is_none()).peekable();
        working.peek().is_some() && working.all(|peer| peer.is_too_slow_for(Some(step)))
    }

    pub fn loads(&self) -> Vec<ServerLoad> {
        self.peers().map(|peer| peer.server.load()).collect()
    }

    /// How long all servers have been failing. `None` if one of them works, or may be tried again.
    pub fn downtime(&self) -> Option<Duration> {
        let downtime = |peer: &Peer| peer.failure().filter(|_| peer.is_resting()).map(|(time, _)| time);
        self.peers().map(downtime).min()?
    }

    /// Says why if no server takes requests.
    pub fn outage(&self) -> Option<String> {
        let problem = |peer: &Peer| match peer.failure() {
            Some((_, problem)) => Some(problem),
            None => {
                let refusal = peer.endpoint.traffic().lasting_refusal().map(|error| format!("{REFUSES_ALL}: {error}"));
                let problem = refusal.or_else(|| peer.is_paused().then(|| RATE_LIMITED.into()))?;
                Some(format!("{}: {problem}", peer.endpoint.url))
            }
        };
        let problems: Vec<String> = self.peers().map(problem).collect::<Option<_>>()?;
        Some(format!("no LLM server works ({})", problems.join("; ")))
    }

    /// Says why if waiting for the servers is useless.
    pub fn lasting_outage(&self) -> Option<String> {
        self.peers().all(Peer::is_lost).then(|| self.outage()).flatten()
    }

    /// How many requests all servers together can take at once.
    pub fn limit(&self) -> usize {
        let limit = |peer: &Peer| match peer.failure() {
            Some(_) => 1,
            None => peer.server.with_slots(|slots| slots.limit.current),
        };
        self.peers().map(limit).sum()
    }

    /// Waits until one of the allowed servers can take a request of this step. Returns the least loaded one.
    pub async fn lease(&self, step: Option<&str>, is_allowed: impl Fn(&Peer) -> bool) -> Lease<'_> {
        let _waiter = Counted::new(&self.waiting.count);
        let mut notified = std::pin::pin!(self.waiting.slot_freed.notified());
        loop {
            let is_quick = |peer: &Peer| !peer.is_too_slow_for(step);
            let has_quick = self.peers().any(|peer| is_allowed(peer) && is_quick(peer) && !peer.is_resting());
            let candidates = self.peers().filter(|peer| is_allowed(peer) && (is_quick(peer) || !has_quick));
            let loads = candidates.filter_map(|peer| Some((peer, peer.load()?)));
            if let Some(lease) = loads.min_by(|(_, a), (_, b)| a.total_cmp(b)).and_then(|(peer, _)| peer.try_lease()) {
                return lease;
            }
            // Nobody is notified when a limit rises or a rest ends, so look again after a while. `notified` keeps its
            // place in the queue meanwhile, so that no request waits much longer than the others.
            if tokio::time::timeout(ADJUST_INTERVAL, notified.as_mut()).await.is_ok() {
                notified.set(self.waiting.slot_freed.notified());
            }
        }
    }
}

/// The right to send one request to a server. The holder reports how the request went.
pub(crate) struct Lease<'a>(pub &'a Peer);

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        self.0.circuit.with(Breaker::end_request);
        self.0.server.free_slot(&self.0.claim);
    }
}
