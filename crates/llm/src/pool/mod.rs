//! Chooses the server for each request of one client: the one that its affinity prefers, or else the least
//! loaded one that works for that client.
//!
//! `member` keeps track of whether one server works for the client. If a server keeps failing on the requests of one
//! kind, it gets these only when no other server is left. `usability` finds a server that answers with
//! nonsense.

mod member;
mod usability;

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use records::fleet::ServerLoad;

pub(crate) use self::{
    member::{PooledServer, RequestKind, SetbackCause, SlotLease},
    usability::{OpinionCredit, Suspicion},
};
use crate::{
    count_guard::CountGuard,
    health::Circuit,
    http::Endpoint,
    protocol::Request,
    servers::{ADJUST_INTERVAL, Servers, SlotWaiters},
};

/// All servers that have the model, as one client sees them.
#[derive(Debug)]
pub(crate) struct ServerPool {
    pub servers: Arc<Servers>,
    pub opinion_credit: Mutex<OpinionCredit>,
    members: Vec<PooledServer>,
    waiters: Arc<SlotWaiters>,
}

impl ServerPool {
    /// `endpoints` and `circuits` have one entry for each of the `servers`, in the same order.
    pub fn new(servers: Arc<Servers>, endpoints: Vec<Endpoint>, circuits: Vec<Arc<Circuit>>) -> Self {
        let waiters = Arc::new(SlotWaiters::default());

        let mut members = Vec::new();
        for ((shared, endpoint), circuit) in servers.all.iter().zip(endpoints).zip(circuits) {
            members.push(PooledServer::new(shared, endpoint, circuit, &waiters));
        }
        Self { servers, opinion_credit: OpinionCredit::new().into(), members, waiters }
    }

    /// Waits until one of the allowed servers can take a request, and takes a slot on the best one.
    pub async fn lease(&self, request: &Request, is_allowed: impl Fn(&PooledServer) -> bool) -> SlotLease<'_> {
        let _waiter = CountGuard::new(&self.waiters.count);
        let mut slot_freed = std::pin::pin!(self.waiters.slot_freed.notified());

        loop {
            if let Some(server) = self.best_for(request, &is_allowed)
                && let Some(lease) = server.try_lease()
            {
                return lease;
            }

            // Nobody is notified when a limit rises or a pause ends, so the wait has a timeout. `slot_freed` is renewed
            // only after it has fired. Thus it keeps its place in the queue, and no request waits much longer than
            // others.
            let has_fired = tokio::time::timeout(ADJUST_INTERVAL, slot_freed.as_mut()).await.is_ok();
            if has_fired {
                slot_freed.set(self.waiters.slot_freed.notified());
            }
        }
    }

    /// Returns the best allowed server that has a free slot, or `None` if there is none. A request with an affinity has its
    /// own order of the servers. For any other, the server with the smallest share of its slots in use is best. A server
    /// that refuses requests comes last, because its quick refusals leave it with the lowest load.
    ///
    /// Servers that fail on such requests are skipped, unless all others are resting.
    fn best_for(&self, request: &Request, is_allowed: &impl Fn(&PooledServer) -> bool) -> Option<&PooledServer> {
        let is_able = |server: &PooledServer| !RequestKind::all_of(request).any(|kind| server.fails_on(kind));
        let allowed = || self.members().filter(|server| is_allowed(server));
        let has_able_server = allowed().any(|server| is_able(server) && !server.is_resting());

        let candidates = allowed().filter(|server| is_able(server) || !has_able_server);
        let penalty = |server: &PooledServer| if server.is_refusing() { 1.0 } else { 0.0 };
        let cost_of = |server: &PooledServer| {
            let load = server.poll_load()?;
            let rank = request.affinity.map_or(load, |affinity| rank_of(server, affinity));
            let is_reversed = request.prefers_other_server && request.affinity.is_some();
            Some(if is_reversed { 1.0 - rank } else { rank } + penalty(server))
        };

        let with_costs = candidates.filter_map(|server| Some((server, cost_of(server)?)));
        let (server, _) = with_costs.min_by(|(_, cost), (_, other_cost)| cost.total_cmp(other_cost))?;
        Some(server)
    }

    /// All servers, including those that fail.
    pub fn members(&self) -> impl Iterator<Item = &PooledServer> {
        self.members.iter()
    }

    /// The endpoints of all servers, including those that fail.
    pub fn endpoints(&self) -> impl Iterator<Item = &Endpoint> {
        self.members().map(|server| &server.endpoint)
    }

    /// Records an unusable answer of `server`, and returns what that says about the server.
    pub fn record_unusable(&self, server: &PooledServer) -> Suspicion {
        let records = self.members().map(|member| *member.usability.lock());
        let with_shares = records.filter_map(|record| Some((record, record.unusable_share()?)));
        let best = with_shares.min_by(|(_, share), (_, other_share)| share.total_cmp(other_share));
        server.usability.lock().record_unusable(best.map(|(record, _)| record).unwrap_or_default())
    }

    /// How many requests all servers together can take at once.
    pub fn limit(&self) -> usize {
        self.members().map(PooledServer::limit).sum()
    }

    /// How many requests are under way, or can soon begin under the user's rate limits, which all servers share.
    pub fn requests_within_rate(&self) -> usize {
        let under_way: usize = self.members().map(PooledServer::requests_under_way).sum();
        let soon = self.endpoints().next().map_or(usize::MAX, |endpoint| endpoint.rate_limiter.requests_soon());
        soon.saturating_add(under_way)
    }

    pub fn loads(&self) -> Vec<ServerLoad> {
        self.members().map(PooledServer::load_for_status).collect()
    }

    /// The servers that fail, each with the reason.
    pub fn failing(&self) -> Vec<String> {
        let describe = |server: &PooledServer| server.failure_message().or_else(|| server.failing_kind());
        self.members().filter_map(describe).collect()
    }

    pub fn has_working_server(&self) -> bool {
        self.members().any(PooledServer::works)
    }

    /// Whether some servers work, and all of those are too slow for a step.
    pub fn is_too_slow_for(&self, step: &'static str) -> bool {
        let mut working = self.members().filter(|server| server.works()).peekable();
        working.peek().is_some() && working.all(|server| server.fails_on(RequestKind::OfStep(step)))
    }

    /// How long all servers have been failing. `None` if one of them works, or may be tried again.
    pub fn downtime(&self) -> Option<Duration> {
        // `None` is less than any `Some`, so one server without a downtime decides the result.
        self.members().map(PooledServer::downtime).min().flatten()
    }

    /// If no server takes requests, returns the reasons.
    pub fn outage(&self) -> Option<String> {
        let mut problems = Vec::new();
        for server in self.members() {
            problems.push(server.why_it_takes_no_requests()?);
        }
        Some(format!("no LLM server works ({})", problems.join("; ")))
    }

    /// Like [`Self::outage`], but only if waiting for the servers is useless.
    pub fn lasting_outage(&self) -> Option<String> {
        if !self.members().all(PooledServer::needs_repair) {
            return None;
        }
        self.outage()
    }
}

/// The place of a server in the order of an affinity, from 0 to 1. This is rendezvous hashing: all workers agree on the
/// order, and a server that fails moves only its own requests.
fn rank_of(server: &PooledServer, affinity: u64) -> f64 {
    let hash = blake3::Hasher::new().update(&affinity.to_le_bytes()).update(server.endpoint.url.as_bytes()).finalize();
    let [first, second, ..] = *hash.as_bytes();
    f64::from(u16::from_le_bytes([first, second])) / 65_536.0
}
