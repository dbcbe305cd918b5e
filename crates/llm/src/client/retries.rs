//! Sends a request until it is answered, or until every server has failed on it.

use std::time::{Duration, Instant};

use backon::BackoffBuilder as _;
use runtime::attempt::note_waiting;
use tokio::time::{sleep, sleep_until, timeout_at};

use super::{
    CallError, Check, Client, MAX_DOWNTIME, MAX_PAUSE, PAUSES, Reply, Request,
    blame::{Blame, FailedTry},
    unavailable,
};
use crate::{
    budget::Usage,
    dialect::Dialect,
    error::RequestError,
    pool::{Lease, Peer, Pool},
    rate_limiter::Reservation,
};

/// How often a waiting request looks whether it should give up.
const LOOK_INTERVAL: Duration = Duration::from_millis(200);

/// How one request has fared so far.
#[derive(Default)]
struct Tries<'a> {
    /// An entry for each time that a server has failed on it, but has answered others.
    failures: Vec<&'a Peer>,
    /// The servers that cannot answer it.
    given_up: Vec<&'a Peer>,
    /// Why they cannot. A timeout or a crash outweighs a refusal, because a later attempt may succeed.
    cause: Option<CallError>,
    last_error: Option<String>,
}

impl<'a> Tries<'a> {
    fn allows(&self, peer: &Peer) -> bool {
        !self.given_up.iter().any(|given_up| std::ptr::eq(*given_up, peer))
    }

    fn failures_on(&self, peer: &Peer) -> u32 {
        self.failures.iter().filter(|failed| std::ptr::eq(**failed, peer)).count() as u32
    }

    fn give_up(&mut self, peer: &'a Peer, cause: CallError) {
        self.given_up.push(peer);
        if !matches!(self.cause, Some(CallError::Failed { .. })) {
            self.cause = Some(cause);
        }
    }

    /// Whether some server could not answer the request, and no other one is worth waiting for.
    fn are_exhausted(&self, pool: &Pool) -> bool {
        self.cause.is_some() && !pool.peers().any(|peer| self.allows(peer) && peer.is_worth_waiting_for())
    }
}

/// What follows from sending a request once.
enum Next {
    Return(Box<Reply>),
    RetryAtOnce,
    RetryAfterPause,
}

impl Client {
    /// Sends a request until it is answered, or until each server has failed on it while it answered others.
    pub(super) async fn ask_servers(
        &self,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        if let Some(result) = self.ask_batches(request).await {
            return result;
        }
        let check = check.filter(|_| !self.sends_batches());
        if check.is_some() && self.budget.why().is_none() && !self.budget.permit().is_revoked() {
            let _ = timeout_at(deadline.into(), self.solves_easy_task()).await;
        }

        let mut tries = Tries::default();
        let mut pauses = PAUSES.with_max_delay(MAX_PAUSE / 2).without_max_times().build();
        let mut waiting_since = Instant::now();
        loop {
            // Without a server, the function starts again later. Its answers so far are known then.
            let (lease, reservation) = self.wait_for_turn(request, &mut tries, deadline).await?;
            self.record(&lease.0.endpoint, &Usage::waited(waiting_since.elapsed()));
            note_waiting(waiting_since.elapsed());

            let next = self.try_once(lease, reservation, request, check, &mut tries, deadline).await?;
            waiting_since = Instant::now();
            match next {
                Next::Return(reply) => return Ok(*reply),
                Next::RetryAtOnce => {}
                Next::RetryAfterPause => {
                    let pause = pauses.next().unwrap_or(MAX_PAUSE);
                    sleep_until((Instant::now() + pause).min(deadline).into()).await;
                }
            }
        }
    }

    async fn try_once<'a>(
        &'a self,
        lease: Lease<'a>,
        reservation: Reservation<'a>,
        request: &Request,
        check: Check<'_>,
        tries: &mut Tries<'a>,
        deadline: Instant,
    ) -> Result<Next, CallError> {
        let peer = lease.0;
        let (sent, dialect) = (Instant::now(), peer.endpoint.dialect());
        let result = self.send_unless_hung(&dialect, peer, request).await;
        drop(reservation);

        let reply = match result {
            None => return Ok(Next::RetryAtOnce),
            Some(Ok(reply)) => reply,
            Some(Err(error)) if self.has_adapted(peer, &error, &dialect, deadline).await? => {
                return Ok(Next::RetryAtOnce);
            }
            Some(Err(error)) => return self.take_error(peer, request, &error, sent, tries, deadline).await,
        };
        if reply.is_empty(request) && !self.answers_others(peer, request, sent, deadline).await {
            tries.last_error = Some("the LLM server gives empty answers".into());
            return Ok(self.retry(peer, Next::RetryAfterPause));
        }

        peer.record_answer(sent);
        peer.record_step(request.step, true);
        peer.endpoint.traffic().end_streak(|| request.hash());
        if let Some(problem) = self.cut_prompt(&peer.endpoint, request, &reply).await {
            tries.give_up(peer, CallError::Refused(problem));
            return Ok(Next::RetryAtOnce);
        }

        drop(lease);
        let is_of_model = match &reply.model {
            Some(name) => peer.circuit.accepts_name(name).await,
            None => true,
        };
        if is_of_model && self.is_final(peer, &reply, check, sent, deadline).await {
            self.record_name(request, &reply);
            return Ok(Next::Return(Box::new(reply)));
        }
        Ok(self.retry(peer, Next::RetryAtOnce))
    }

    fn retry(&self, peer: &Peer, next: Next) -> Next {
        self.record(&peer.endpoint, &Usage { retries: 1, ..Usage::default() });
        next
    }

    /// After a refusal, finds out whether the server takes other fields, or has no room for any request of this client.
    /// The test request at the start may have been left out, or the server was not ready for it.
    async fn has_adapted(
        &self,
        peer: &Peer,
        error: &RequestError,
        dialect: &Dialect,
        deadline: Instant,
    ) -> Result<bool, CallError> {
        if error.is_too_long || !error.is_about_body() || peer.is_resting() {
            return Ok(false);
        }
        match timeout_at(deadline.into(), self.negotiate(&peer.endpoint)).await {
            Ok(Ok(())) => Ok(peer.endpoint.dialect() != *dialect),
            Ok(Err(error)) if error.is_too_long => self.leave_out(peer, &error.to_string()).map(|()| true),
            _ => Ok(false),
        }
    }

    async fn take_error<'a>(
        &'a self,
        peer: &'a Peer,
        request: &Request,
        error: &RequestError,
        sent: Instant,
        tries: &mut Tries<'a>,
        deadline: Instant,
    ) -> Result<Next, CallError> {
        tries.last_error = Some(error.to_string());
        let failed = FailedTry { peer, request, error, sent, earlier_failures: tries.failures_on(peer), deadline };
        match self.find_blame(failed).await? {
            Blame::ServerOrRun => {}
            Blame::Undecided => tries.failures.push(peer),
            Blame::RequestOnThisServer => {
                let cause = error.blamed_on_request();
                if matches!(cause, CallError::Failed { .. }) {
                    peer.record_step(request.step, false);
                }
                tries.give_up(peer, cause);
                return Ok(Next::RetryAtOnce);
            }
        }
        Ok(self.retry(peer, Next::RetryAfterPause))
    }

    /// Waits for a free server, for the rate limiter, and for the permit to send a request.
    async fn wait_for_turn<'a>(
        &'a self,
        request: &Request,
        tries: &mut Tries<'a>,
        deadline: Instant,
    ) -> Result<(Lease<'a>, Reservation<'a>), CallError> {
        let permitted = async {
            loop {
                while !self.budget.is_permitted() {
                    sleep(LOOK_INTERVAL).await;
                }
                let lease = self.pool.lease(request.step, |peer| tries.allows(peer)).await;
                let reservation = lease.0.wait_for_rate_limiter(request).await;
                if self.budget.is_permitted() {
                    return (lease, reservation);
                }
            }
        };
        let given_up = async {
            while !tries.are_exhausted(&self.pool) {
                if let Some(reason) = self.reason_to_give_up(deadline, tries.last_error.as_deref()) {
                    return Some(reason);
                }
                sleep(LOOK_INTERVAL).await;
            }
            None
        };
        let reason = tokio::select! {
            biased;
            reason = given_up => reason,
            // The budget may have been used up a moment ago.
            turn = permitted => return self.budget.why().map_or(Ok(turn), |reason| Err(unavailable(reason))),
        };

        Err(match (tries.cause.take(), reason) {
            (Some(cause), None) => cause,
            // The next attempt would begin with the same servers, so this one must count.
            (Some(cause @ CallError::Failed { .. }), _) if Instant::now() >= deadline => cause,
            (_, reason) => unavailable(reason.unwrap_or_default()),
        })
    }

    fn reason_to_give_up(&self, deadline: Instant, last_error: Option<&str>) -> Option<String> {
        // A worker waits instead, because its servers may get a new key or model, and others may serve the run.
        if let Some(outage) = self.pool.lasting_outage().filter(|_| !self.is_in_fleet) {
            self.budget.halt(&outage);
        }
        if self.budget.permit().is_revoked() {
            return Some(self.budget.why().unwrap_or_else(|| "the run is stopped".into()));
        }
        let has_waited_enough = self.is_down() || Instant::now() >= deadline;
        let problem = || {
            let last_error = last_error.map(str::to_owned).or_else(|| self.pool.outage());
            last_error.unwrap_or_else(|| "every LLM server is busy or fails".into())
        };
        self.budget.why().or_else(|| has_waited_enough.then(problem))
    }

    /// Sends a request once, and gives it up if its server hangs while another one could answer it.
    async fn send_unless_hung(
        &self,
        dialect: &Dialect,
        peer: &Peer,
        request: &Request,
    ) -> Option<Result<Reply, RequestError>> {
        let sent = Instant::now();
        let hung = async {
            while !peer.circuit.with(|breaker| breaker.has_hung_since(sent)) {
                sleep(MAX_DOWNTIME / 5).await;
            }
        };
        peer.circuit.prober.charge_to(&self.meter);
        tokio::select! {
            result = self.send_in(dialect, &peer.endpoint, request) => Some(result),
            () = hung => None,
        }
    }
}
