//! Sends a request until it is answered, or until every server has failed on it.
//!
//! Each try waits for its turn on a server, sends the request, and examines the reply or the error.

use std::time::{Duration, Instant};

use backon::BackoffBuilder as _;
use runtime::{attempt::note_waiting, timers};
use tokio::time::{sleep, sleep_until, timeout_at};

use super::{
    CallError, Check, Client, Reply, Request,
    blame::{Blame, FailedTry},
    passes, pauses, unavailable,
};
use crate::{
    budget::Usage,
    error::RequestError,
    pool::{PooledServer, RequestKind, ServerPool, SlotLease},
    rate_limiter::Reservation,
};

/// How often a waiting request checks whether it may be sent, or should give up.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A request that has no answer yet, and what has happened to it so far.
pub(super) struct PendingRequest<'a> {
    pub request: &'a Request,
    pub check: Check<'a>,
    pub deadline: Instant,
    /// Has an entry for each time that a server has failed on this request while it answered others.
    failures: Vec<&'a PooledServer>,
    /// The servers that cannot answer this request.
    given_up: Vec<&'a PooledServer>,
    /// Why the servers in `given_up` cannot answer.
    cause: Option<CallError>,
    pub last_error: Option<String>,
    /// An unusable reply on which another server is asked for its opinion.
    pub doubted_reply: Option<Reply>,
}

/// The right to send one request now.
struct SendingTurn<'a> {
    lease: SlotLease<'a>,
    reservation: Reservation,
}

/// What follows from one try.
pub(super) enum AfterTry {
    Return(Box<Reply>),
    RetryAtOnce,
    RetryAfterPause,
}

/// Why a request stops waiting for its turn.
enum EndOfWaiting {
    /// Each server that is worth waiting for has failed on the request.
    NoServerLeft,
    /// The deadline has passed, the servers are down, or the run has stopped. The text says which.
    Unavailable(String),
}

impl Client {
    /// Sends a request until it is answered, or until every server has failed on this request while answering other
    /// requests.
    pub(super) async fn ask_servers(
        &self,
        request: &Request,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        match self.ask_batches(request).await {
            Some(Ok(reply)) if reply.is_withheld(|| passes(check, &reply)) => {
                return Err(CallError::Withheld(Some(Box::new(reply))));
            }
            Some(result) => return result,
            None => {}
        }

        let check = if self.sends_batches() { None } else { check };
        self.try_until_answered(PendingRequest::new(request, check, deadline)).await
    }

    async fn try_until_answered<'a>(&'a self, mut pending: PendingRequest<'a>) -> Result<Reply, CallError> {
        // The jitter can double a pause. So the limit here is half of `timers::MAX_REQUEST_PAUSE`.
        let mut pauses = pauses().with_max_delay(timers::MAX_REQUEST_PAUSE.get() / 2).without_max_times().build();
        let mut waiting_since = Instant::now();

        loop {
            // If the wait fails, the caller later restarts its work on the Python function that the request is about,
            // and reuses the answers that it has received so far.
            let turn = match self.wait_for_turn(&mut pending).await {
                Ok(turn) => turn,
                Err(error @ CallError::Service(_)) => return Err(error),
                Err(error) => return pending.doubted_reply.ok_or(error),
            };
            self.record_usage(&turn.lease.server.endpoint, &Usage::waited(waiting_since.elapsed()));
            note_waiting(waiting_since.elapsed());

            let after_try = self.try_once(turn, &mut pending).await?;
            waiting_since = Instant::now();

            match after_try {
                AfterTry::Return(reply) => return Ok(*reply),
                AfterTry::RetryAtOnce => {}
                AfterTry::RetryAfterPause => {
                    let pause_end = Instant::now() + pauses.next().unwrap_or(timers::MAX_REQUEST_PAUSE.get());
                    sleep_until(pause_end.min(pending.deadline).into()).await;
                }
            }
        }
    }

    /// Waits until the request may be sent. Fails if it has to give up first.
    async fn wait_for_turn<'a>(&'a self, pending: &mut PendingRequest<'a>) -> Result<SendingTurn<'a>, CallError> {
        let end = tokio::select! {
            biased;
            end = self.wait_for_reason_to_give_up(pending) => end,
            turn = self.acquire_turn(pending) => {
                // The budget may have been used up a moment ago.
                return match self.budget.why() {
                    Some(reason) => Err(unavailable(reason)),
                    None => Ok(turn),
                };
            }
        };

        let cause = pending.cause.take();
        match end {
            EndOfWaiting::NoServerLeft => Err(cause.unwrap_or_else(|| unavailable(String::new()))),
            EndOfWaiting::Unavailable(reason) => match cause {
                // A server has failed on the request, and the deadline has passed before another one answered.
                // `Unavailable` would not count as a failed attempt, so the caller would start again with the same
                // servers, perhaps forever. So the failure is returned instead.
                Some(failure @ CallError::Failed(_)) if Instant::now() >= pending.deadline => Err(failure),
                _ => Err(unavailable(reason)),
            },
        }
    }

    /// Waits for the run's permit to spend tokens, for a free server, and for the rate limiter.
    async fn acquire_turn<'a>(&'a self, pending: &PendingRequest<'a>) -> SendingTurn<'a> {
        loop {
            while !self.budget.is_permitted() {
                sleep(POLL_INTERVAL).await;
            }

            let lease = self.pool.lease(pending.request, |server| pending.is_next_for(server, &self.pool)).await;
            let reservation = lease.server.wait_for_rate_limiter(pending.request).await;

            // The permit may have expired while the request waited, or the server may have asked for a pause.
            if self.budget.is_permitted() && lease.server.takes_requests() {
                return SendingTurn { lease, reservation };
            }
        }
    }

    async fn wait_for_reason_to_give_up(&self, pending: &PendingRequest<'_>) -> EndOfWaiting {
        while !pending.has_no_server_left(&self.pool) {
            self.halt_run_after_lasting_outage();
            if let Some(reason) = self.reason_to_give_up(pending) {
                return EndOfWaiting::Unavailable(reason);
            }
            sleep(POLL_INTERVAL).await;
        }
        EndOfWaiting::NoServerLeft
    }

    /// Halts the run if no server works and waiting for one is useless.
    ///
    /// A worker of a fleet keeps its budget open, because its servers may get a new key or model, and other workers may
    /// continue the run.
    fn halt_run_after_lasting_outage(&self) {
        if let Some(outage) = self.pool.lasting_outage()
            && !self.is_in_fleet
        {
            self.budget.halt(&outage);
        }
    }

    fn reason_to_give_up(&self, pending: &PendingRequest<'_>) -> Option<String> {
        if self.budget.permit().is_revoked() {
            return Some(self.budget.why().unwrap_or_else(|| "the run is stopped".into()));
        }
        // `why` returns the reason for which no more tokens may be spent, if there is one.
        if let Some(reason) = self.budget.why() {
            return Some(reason);
        }

        let has_waited_enough = self.is_down() || Instant::now() >= pending.deadline;
        if !has_waited_enough {
            return None;
        }
        let problem = pending.last_error.clone().or_else(|| self.pool.outage());
        Some(problem.unwrap_or_else(|| "every LLM server is busy or fails".into()))
    }

    async fn try_once<'a>(
        &'a self,
        turn: SendingTurn<'a>,
        pending: &mut PendingRequest<'a>,
    ) -> Result<AfterTry, CallError> {
        let SendingTurn { lease, reservation } = turn;
        let server = lease.server;
        server.circuit.prober.charge_to(&self.meter);

        let sent_at = Instant::now();
        match server
            .unless_hung(self.send_reserved(&self.fields(), &server.endpoint, pending.request, reservation))
            .await
        {
            Some(Ok(reply)) => self.examine_reply(reply, lease, sent_at, pending).await,
            Some(Err(error)) => self.examine_error(&error, server, sent_at, pending).await,
            None => Ok(AfterTry::RetryAtOnce),
        }
    }

    /// After a server has refused the body of a request, decides the fields. They may still be open, because the test
    /// request at the start was left out or came before the server was ready.
    ///
    /// Returns true if the next try may differ: the fields are decided, or this server gets no more requests because it
    /// has no room for `--max-tokens`.
    async fn adapt_after_refusal(
        &self,
        server: &PooledServer,
        error: &RequestError,
        deadline: Instant,
    ) -> Result<bool, CallError> {
        let other_fields_may_help = error.is_about_body() && !error.is_too_long && !self.fields.initialized();
        if !other_fields_may_help || server.is_resting() {
            return Ok(false);
        }

        let Ok(negotiated) = timeout_at(deadline.into(), self.negotiate(&server.endpoint)).await else {
            return Ok(false); // the deadline has passed
        };
        match negotiated {
            Ok(()) => Ok(true),
            Err(refusal) if refusal.is_too_long => {
                self.exclude_server(server, &refusal.to_string())?;
                Ok(true)
            }
            Err(_) => Ok(false),
        }
    }

    /// Finds out who is to blame for an error, and decides how the request goes on.
    pub(super) async fn examine_error<'a>(
        &self,
        error: &RequestError,
        server: &'a PooledServer,
        sent_at: Instant,
        pending: &mut PendingRequest<'a>,
    ) -> Result<AfterTry, CallError> {
        let PendingRequest { request, deadline, .. } = *pending;
        if error.is_withheld {
            self.give_up_after_filter(server, None, pending);
            return Ok(AfterTry::RetryAtOnce);
        }
        if self.adapt_after_refusal(server, error, deadline).await? {
            return Ok(AfterTry::RetryAtOnce);
        }

        pending.last_error = Some(error.to_string());
        let earlier_failures = pending.count_failures_on(server);

        match self.find_blame(FailedTry { server, request, error, sent_at, earlier_failures, deadline }).await? {
            Blame::ServerOrRun => {}
            Blame::Undecided => {
                pending.failures.push(server);
                // Another server may take the request now, so each try counts.
                if RequestKind::all_of(request).any(|kind| kind == RequestKind::WithSchema) {
                    server.record_failure(RequestKind::WithSchema, error.to_string());
                }
                // Waiting does not help against a refusal, and the caller may have a simpler request.
                if self.may_fall_back(request, error) {
                    self.count_retry(server);
                    return Ok(AfterTry::RetryAtOnce);
                }
            }
            Blame::RequestOnThisServer => {
                let is_about_size = error.is_too_long
                    || error.is_rate_limit()
                    || (error.is_refusal() && self.has_raised_limit(request));
                for kind in RequestKind::all_of(request).filter(|_| !is_about_size) {
                    server.record_failure(kind, error.to_string());
                }
                pending.give_up_on(server, error.blamed_on_request());
                return Ok(AfterTry::RetryAtOnce);
            }
        }

        self.count_retry(server);
        Ok(AfterTry::RetryAfterPause)
    }

    pub(super) fn count_retry(&self, server: &PooledServer) {
        self.record_usage(&server.endpoint, &Usage { retries: 1, ..Usage::default() });
    }
}

impl<'a> PendingRequest<'a> {
    fn new(request: &'a Request, check: Check<'a>, deadline: Instant) -> Self {
        Self {
            request,
            check,
            deadline,
            failures: Vec::new(),
            given_up: Vec::new(),
            cause: None,
            last_error: None,
            doubted_reply: None,
        }
    }

    pub fn may_go_to(&self, server: &PooledServer) -> bool {
        !self.given_up.iter().any(|given_up| std::ptr::eq(*given_up, server))
    }

    /// Whether the next try may go to this server. It does not while one that works has failed on the request less often.
    fn is_next_for(&self, server: &PooledServer, pool: &ServerPool) -> bool {
        let failures = self.count_failures_on(server);
        let is_better = |other: &PooledServer| {
            self.count_failures_on(other) < failures && self.may_go_to(other) && other.works() && other.takes_requests()
        };
        self.may_go_to(server) && !pool.members().any(is_better)
    }

    fn count_failures_on(&self, server: &PooledServer) -> u32 {
        self.failures.iter().filter(|failed| std::ptr::eq(**failed, server)).count() as u32
    }

    pub fn give_up_on(&mut self, server: &'a PooledServer, cause: CallError) {
        self.given_up.push(server);

        // A timeout or a crash stays the cause even if another server refuses, because a later attempt may succeed.
        let has_failed_before = matches!(self.cause, Some(CallError::Failed(_)));
        if !has_failed_before {
            self.cause = Some(cause);
        }
    }

    /// Whether some server could not answer the request, and no other one is worth waiting for.
    fn has_no_server_left(&self, pool: &ServerPool) -> bool {
        let may_still_answer = |server: &PooledServer| self.may_go_to(server) && server.is_worth_waiting_for();
        self.cause.is_some() && !pool.members().any(may_still_answer)
    }
}
