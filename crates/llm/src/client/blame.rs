//! Finds out who is to blame for a failed request. [`decide_blame`] decides, and the rest of this module gathers its
//! evidence.
//!
//! Two harmless requests give the evidence. The canary has the run's settings, and the ping does not.
//!
//! | the canary | the ping | to blame | what follows |
//! | --- | --- | --- | --- |
//! | is answered | | the request | after several failures, the request goes to other servers |
//! | fails | is answered | the run | only this client pauses |
//! | fails | fails | the server | no client uses the server until it works again |

use std::{
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use runtime::timers;
use tokio::time::sleep;

use super::{CallError, Client, Request, unavailable};
use crate::{
    error::RequestError,
    health::random_number,
    http::Endpoint,
    pool::{PooledServer, SetbackCause},
    rate_limiter::Reservation,
    traffic::StreakFinding,
};

/// After a request has failed this many times on a server that answers other requests, it is no longer sent to that
/// server.
pub(super) const MAX_FAILURES: u32 = 6;

/// One try of a request that has got no answer.
pub(super) struct FailedTry<'a> {
    pub server: &'a PooledServer,
    pub request: &'a Request,
    pub error: &'a RequestError,
    pub sent_at: Instant,
    /// How often this server has failed on the request before, while it answered others.
    pub earlier_failures: u32,
    pub deadline: Instant,
}

/// What is known about a [`FailedTry`].
#[derive(Clone, Copy, Debug, Default)]
struct BlameEvidence {
    /// Whether the server answers other requests with the same settings. After a rate limit, this is true only if the
    /// server refuses this request far more often than all others.
    answers_others: bool,
    earlier_failures: u32,
    took: Duration,
    time_left: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Blame {
    /// The request waits, and the try does not count against it.
    ServerOrRun,
    /// The request is sent again, and the try counts as one of its failures.
    Undecided,
    /// The request goes to other servers.
    RequestOnThisServer,
}

fn decide_blame(error: &RequestError, evidence: BlameEvidence) -> Blame {
    if !evidence.answers_others {
        return Blame::ServerOrRun;
    }

    let failures = evidence.earlier_failures + 1;
    // The server has room for other prompts but not for this one, or its rate limit keeps hitting only this request.
    // Repeating the request on this server would help in neither case.
    let is_certain = error.is_too_long || error.is_rate_limit();
    // Another try that takes as long would miss the deadline. But time may also be short just because the request has
    // waited for a free server. So the request is blamed only if the try itself took at least `timers::SLOW_FAILURE`.
    let is_too_slow =
        !error.is_refusal() && evidence.took >= timers::SLOW_FAILURE.get() && evidence.took >= evidence.time_left;

    if is_certain || is_too_slow || failures >= MAX_FAILURES {
        return Blame::RequestOnThisServer;
    }
    Blame::Undecided
}

impl Client {
    /// Gathers the evidence about a failed try, and decides who is to blame.
    ///
    /// # Errors
    /// No server will answer any request of this run.
    pub(super) async fn find_blame(&self, failed: FailedTry<'_>) -> Result<Blame, CallError> {
        let evidence = self.gather_evidence(&failed).await?;
        let error = failed.error;
        let blame = decide_blame(error, evidence);

        // The stored records never include the server's error message, because its wording may change. So this warning
        // is the only place where the user sees the message.
        let is_expected = error.is_too_long || self.may_fall_back(failed.request, error);
        if blame == Blame::RequestOnThisServer && !is_expected && self.refusal_warnings.allows("request") {
            let endpoint = &failed.server.endpoint.url;
            tracing::warn!(endpoint, %error, "the LLM server answers other requests, but not this one");
        }

        let refuses_schema = failed.request.has_schema() && failed.request.step.is_some() && error.is_about_body();
        if refuses_schema && blame == Blame::Undecided && self.refusal_warnings.allows("schema") {
            let endpoint = &failed.server.endpoint.url;
            tracing::warn!(endpoint, %error, "an LLM server refuses a request with a JSON schema; others get it first");
        }
        Ok(blame)
    }

    /// Whether the error may be due to the request's schema or its raised token limit, which the caller can do without.
    pub(super) fn may_fall_back(&self, request: &Request, error: &RequestError) -> bool {
        error.is_about_body() && (request.has_schema() || self.has_raised_limit(request))
    }

    async fn gather_evidence(&self, failed: &FailedTry<'_>) -> Result<BlameEvidence, CallError> {
        let FailedTry { server, request, error, sent_at, earlier_failures, deadline } = *failed;

        let answers_others = if error.is_too_long {
            self.has_room_for_others(server, request, error).await?
        } else if error.is_out_of_quota {
            self.handle_used_up_quota(server, error).await?;
            false
        } else if error.is_rate_limit() {
            self.handle_rate_limit(server, request, error).await == StreakFinding::SingledOut
        } else {
            self.answers_others(server, request, sent_at, deadline).await
        };

        Ok(BlameEvidence {
            answers_others,
            earlier_failures,
            took: sent_at.elapsed(),
            time_left: deadline.saturating_duration_since(Instant::now()),
        })
    }

    async fn handle_used_up_quota(&self, server: &PooledServer, error: &RequestError) -> Result<(), CallError> {
        if self.must_stop_for_quota() {
            self.budget.halt(&error.to_string());
            return Err(unavailable(error.to_string()));
        }

        self.blame_server_or_run(server, error).await;
        Ok(())
    }

    /// Slows the clients down after a rate limit, and finds out whether the limit holds for this request alone.
    async fn handle_rate_limit(&self, server: &PooledServer, request: &Request, error: &RequestError) -> StreakFinding {
        // The first rate limit is logged with the server's message, because some providers report a used-up quota only
        // in that message.
        let has_warned = server.endpoint.has_limited_rate.swap(true, Ordering::Relaxed);
        if !has_warned {
            tracing::warn!(endpoint = server.endpoint.url, %error, "waiting and sending fewer requests");
        }
        server.record_rate_limit();

        let finding = server.endpoint.traffic().extend_streak(Instant::now(), request.hash());
        if finding != StreakFinding::SingledOut && server.refuses_for_long() {
            server.set_back(error.to_string(), SetbackCause::Failure);
        }

        if finding == StreakFinding::NeedsCanary {
            let canary = self.canary_for(request);
            let reservation = server.endpoint.reserve(&canary).await;
            if self.budget.is_permitted() {
                // The endpoint records the result in its traffic, where the next `extend_streak` sees it.
                let _ = self.send_canary(server, &canary, reservation, Instant::now()).await;
            }
        }
        finding
    }

    /// Finds out whether a server that has failed on `request` works with this run's settings. It works if it answers
    /// the canary, or any request that was sent after `request_sent_at`.
    pub(super) async fn answers_others(
        &self,
        server: &PooledServer,
        request: &Request,
        request_sent_at: Instant,
        deadline: Instant,
    ) -> bool {
        if server.is_resting() {
            return false;
        }
        sleep(server.endpoint.pause_left().min(timers::CANARY_TIMEOUT.get())).await;
        if !self.budget.is_permitted() {
            return false;
        }

        let canary = self.canary_for(request);
        let sending =
            async { self.send_canary(server, &canary, server.endpoint.reserve(&canary).await, deadline).await };
        let error = tokio::select! {
            result = sending => match result {
                Ok(()) => return true,
                Err(error) => error,
            },
            () = server.wait_for_answer_to_request_after(request_sent_at) => return true,
        };

        self.blame_server_or_run(server, &error).await;
        false
    }

    /// Sends a canary, and records its answer. A server that is alive but busy has until the deadline.
    async fn send_canary(
        &self,
        server: &PooledServer,
        canary: &Request,
        reservation: Reservation,
        deadline: Instant,
    ) -> Result<(), RequestError> {
        let sent_at = Instant::now();
        let fields = self.fields();
        let reply = tokio::select! {
            result = self.send_reserved(&fields, &server.endpoint, canary, reservation) => result?,
            () = wait_until_canary_is_overdue(&server.endpoint, deadline) => return Err(RequestError::new("timed out")),
        };

        if reply.is_empty(canary) {
            return Err(RequestError::new("it gives empty answers"));
        }
        server.record_answer(sent_at);
        Ok(())
    }

    /// Handles an error that no single request has caused. A ping decides whether the server or the run is at fault.
    async fn blame_server_or_run(&self, server: &PooledServer, error: &RequestError) {
        let doubted_at = Instant::now();
        server.circuit.prober.charge_to(&self.meter);
        server.circuit.with_breaker(|breaker| breaker.doubt(doubted_at));
        let answers_ping = server.circuit.wait_for(|breaker| breaker.has_answered_since(doubted_at)).await;

        if server.circuit.is_open() {
            server.record_outage();
        } else {
            let refuses_settings = answers_ping && (error.is_refusal() || error.is_out_of_quota);
            let cause = if refuses_settings { SetbackCause::Refusal } else { SetbackCause::Failure };
            server.set_back(error.to_string(), cause);
        }
    }

    /// Returns a canary that stands in for `request`.
    fn canary_for(&self, request: &Request) -> Request {
        let mut canary = self.canary.clone();
        canary.body.insert("seed".into(), random_number().into());

        // The tools are the same in all requests of a command, so they count as its settings.
        if let Some(tools) = request.body.get("tools") {
            canary.body.insert("tools".into(), tools.clone());
        }
        canary
    }
}

/// Waits for [`timers::CANARY_TIMEOUT`]. After that, keeps waiting until the deadline as long as the server still
/// answers queries for the length of its queue. Such a server is alive, and may only be busy.
async fn wait_until_canary_is_overdue(endpoint: &Endpoint, deadline: Instant) {
    sleep(timers::CANARY_TIMEOUT.get()).await;

    let reports_queue = async || endpoint.queue_length().await.is_ok_and(|length| length.is_some());
    while Instant::now() < deadline && reports_queue().await {
        sleep(timers::MAX_REQUEST_PAUSE.get()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::{Blame::*, *};

    #[test]
    fn a_request_is_blamed_only_on_a_server_that_answers_others() {
        let status = |status| RequestError::of_response(status, "", None);
        let timeout = || RequestError::new("timed out");
        let first =
            BlameEvidence { answers_others: true, time_left: Duration::from_secs(240), ..BlameEvidence::default() };
        let last = BlameEvidence { earlier_failures: MAX_FAILURES - 1, ..first };
        let after = |seconds| BlameEvidence { took: Duration::from_secs(seconds), ..first };
        let cases = [
            (status(500), BlameEvidence { answers_others: false, ..last }, ServerOrRun),
            (timeout(), BlameEvidence { answers_others: false, ..after(300) }, ServerOrRun),
            (status(429), BlameEvidence { answers_others: false, ..last }, ServerOrRun),
            (RequestError::too_long(400), BlameEvidence { answers_others: false, ..first }, ServerOrRun),
            (status(500), first, Undecided),
            (status(500), last, RequestOnThisServer),
            (status(400), BlameEvidence { earlier_failures: 1, ..first }, Undecided),
            (status(429), first, RequestOnThisServer),
            (RequestError::too_long(400), first, RequestOnThisServer),
            (timeout(), after(100), Undecided),
            (timeout(), after(300), RequestOnThisServer),
            (timeout(), BlameEvidence { time_left: Duration::ZERO, ..after(3) }, Undecided),
        ];
        for (error, evidence, expected) in cases {
            assert_eq!(decide_blame(&error, evidence), expected, "{error}: {evidence:?}");
        }
    }
}
