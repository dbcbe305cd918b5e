//! Finds out who is to blame for a failed request, or for an unusable answer. [`blame`] decides, and the rest of this
//! module gathers its evidence.
//!
//! | the *canary*, with the run's settings | a ping, without them | to blame | what follows |
//! | --- | --- | --- | --- |
//! | is answered | | the request | after several failures, it goes to other servers |
//! | fails | is answered | the run | only this client pauses |
//! | fails | fails | the server | its circuit opens for all clients |
//!
//! An unusable answer is the model's own if its server then gives a usable one, or solves the easy task. Otherwise the
//! request is sent again.

use std::{
    hash::{BuildHasher as _, RandomState},
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use tokio::time::{sleep, timeout, timeout_at};

use super::{CANARY_TIMEOUT, CallError, Check, Client, MAX_PAUSE, Reply, Request, unavailable};
use crate::{
    error::RequestError,
    health::{Breaker, EasyTask},
    pool::Peer,
    traffic::StreakFinding,
};

/// The first requests wait so long for the easy task. A slower server gets them meanwhile.
const BASELINE_PATIENCE: Duration = Duration::from_secs(30);

/// How often a request can fail on a server that works, until it is given up there.
pub(super) const MAX_FAILURES: u32 = 6;

/// How often a request can be refused if a simpler one can replace it: without its schema, or with a lower limit.
const MAX_REFUSALS_WITH_FALLBACK: u32 = 2;

/// A try that fails after this time is not repeated if the next one would end after the deadline.
const SLOW_FAILURE: Duration = Duration::from_secs(60);

/// One try of a request that has got no answer.
pub(super) struct FailedTry<'a> {
    pub peer: &'a Peer,
    pub request: &'a Request,
    pub error: &'a RequestError,
    pub sent: Instant,
    /// How often this server has failed on the request before, while it answered others.
    pub earlier_failures: u32,
    pub deadline: Instant,
}

/// What is known about such a try.
#[derive(Clone, Copy, Debug, Default)]
struct Evidence {
    /// Whether the server answers other requests with the same settings. For a rate limit: that it answers all but this one.
    answers_others: bool,
    earlier_failures: u32,
    /// Whether the caller has a simpler request.
    has_fallback: bool,
    took: Duration,
    time_left: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Blame {
    /// The request waits, and nothing counts against it.
    ServerOrRun,
    /// The request is sent again, and this try counts.
    Undecided,
    /// The request goes to other servers.
    RequestOnThisServer,
}

fn blame(error: &RequestError, evidence: Evidence) -> Blame {
    if !evidence.answers_others {
        return Blame::ServerOrRun;
    }

    let failures = evidence.earlier_failures + 1;
    let is_certain = error.is_too_long || error.is_rate_limit();
    let falls_back = evidence.has_fallback && error.is_about_body() && failures >= MAX_REFUSALS_WITH_FALLBACK;
    // A quick failure after a long wait for a free server says nothing about the request.
    let is_too_slow = !error.is_refusal() && evidence.took >= SLOW_FAILURE.max(evidence.time_left);
    if is_certain || falls_back || is_too_slow || failures >= MAX_FAILURES {
        return Blame::RequestOnThisServer;
    }
    Blame::Undecided
}

impl Client {
    /// Gathers the evidence about a failed try, and decides.
    ///
    /// # Errors
    /// No server will answer any request of this run.
    pub(super) async fn find_blame(&self, failed: FailedTry<'_>) -> Result<Blame, CallError> {
        let FailedTry { peer, request, error, sent, earlier_failures, deadline } = failed;
        let answers_others = if error.is_too_long {
            self.has_room_for_others(peer, request, error).await?
        } else if error.is_out_of_quota {
            self.take_used_up_quota(peer, error).await?;
            false
        } else if error.is_rate_limit() {
            self.is_singled_out(peer, request, error).await
        } else {
            self.answers_others(peer, request, sent, deadline).await
        };

        let evidence = Evidence {
            answers_others,
            earlier_failures,
            has_fallback: request.body.contains_key("response_format") || request.limit() > self.canary.limit(),
            took: sent.elapsed(),
            time_left: deadline.saturating_duration_since(Instant::now()),
        };
        let blame = blame(error, evidence);
        // The record has only our own words, because those of a server may change.
        let is_expected = error.is_too_long || evidence.has_fallback && error.is_about_body();
        if blame == Blame::RequestOnThisServer && !is_expected && self.refusals.allows("request") {
            let endpoint = &peer.endpoint.url;
            tracing::warn!(endpoint, %error, "the LLM server answers other requests, but not this one");
        }
        Ok(blame)
    }

    async fn take_used_up_quota(&self, peer: &Peer, error: &RequestError) -> Result<(), CallError> {
        if self.is_out_of_quota() && !self.is_in_fleet {
            self.budget.halt(&error.to_string());
            return Err(unavailable(error.to_string()));
        }
        self.blame_server_or_run(peer, error).await;
        Ok(())
    }

    /// Takes a rate limit, and finds out whether it holds for this request alone.
    async fn is_singled_out(&self, peer: &Peer, request: &Request, error: &RequestError) -> bool {
        // Some providers report a used-up quota only in words.
        if !peer.endpoint.has_limited_rate.swap(true, Ordering::Relaxed) {
            tracing::warn!(endpoint = peer.endpoint.url, %error, "waiting and sending fewer requests");
        }
        peer.record_rate_limit();

        let finding = peer.endpoint.traffic().extend_streak(Instant::now(), request.hash());
        if finding == StreakFinding::NeedsCanary {
            peer.endpoint.wait_out_pause().await;
            if self.budget.is_permitted() {
                // The traffic counts its answer.
                let _ = timeout(CANARY_TIMEOUT, self.send(&peer.endpoint, &self.canary_for(request))).await;
            }
        }
        finding == StreakFinding::SingledOut
    }

    /// Lets the servers be tested with this task when their answers are unusable.
    pub fn with_easy_task(self, task: EasyTask) -> Self {
        if let Some(model) = self.pool.model() {
            model.easy_task.get_or_init(|| task);
        }
        self
    }

    /// Records that the model has solved the easy task on a server of another process.
    pub fn trust_model(&self) {
        if let Some(model) = self.pool.model() {
            model.mark_proven();
        }
    }

    /// Whether the model is known to solve the easy task.
    pub fn is_model_proven(&self) -> bool {
        self.pool.model().is_some_and(|model| model.is_proven())
    }

    /// Whether a reply is unusable, while no server is known to give usable ones. They may be mended before it is needed again.
    pub(super) fn is_doubtful(&self, reply: &Reply, check: Check<'_>) -> bool {
        let is_served = self.sends_batches() || self.pool.peers().any(|peer| peer.circuit.with(|it| it.is_serving()));
        !is_served && check.is_some_and(|is_usable| !is_usable(reply))
    }

    /// Whether the model is known to solve the easy task. If it is not, the first call asks all servers.
    pub async fn solves_easy_task(&self) -> bool {
        let Some(model) = self.pool.model() else { return false };
        let ask = async |peer: &Peer| {
            peer.circuit.prober.charge_to(&self.meter);
            peer.circuit.with(Breaker::ask_for_baseline);
            peer.circuit.wait_for(|breaker| (model.is_proven() || !breaker.awaits_baseline()).then_some(())).await;
        };
        if !model.is_proven() {
            let ask_all = async || _ = timeout(BASELINE_PATIENCE, join_all(self.pool.peers().map(ask))).await;
            self.baseline.get_or_init(ask_all).await;
        }
        model.is_proven()
    }

    /// Whether a reply counts. If it does not, its server may have been at fault.
    pub(super) async fn is_final(
        &self,
        peer: &Peer,
        reply: &Reply,
        check: Check<'_>,
        sent: Instant,
        deadline: Instant,
    ) -> bool {
        let Some(is_usable) = check else { return true };
        if is_usable(reply) {
            peer.circuit.with(|breaker| breaker.record_usable(sent));
            return true;
        }
        if !peer.circuit.model.is_proven() {
            return true;
        }
        let received = Instant::now();
        peer.circuit.prober.charge_to(&self.meter);
        peer.circuit.with(|breaker| breaker.record_unusable(received));
        let cleared = peer.circuit.wait_for(|breaker| breaker.is_cleared(sent, received));
        // A slow answer may come after the deadline. It is paid for, so it gets its test too.
        timeout_at(deadline.max(received + CANARY_TIMEOUT).into(), cleared).await.unwrap_or(false)
    }

    /// Finds out whether a server that failed on a request, which was sent at `failed`, works with this run's settings. It
    /// does if it answers the canary or a later request.
    pub(super) async fn answers_others(
        &self,
        peer: &Peer,
        request: &Request,
        failed: Instant,
        deadline: Instant,
    ) -> bool {
        if peer.is_resting() {
            return false;
        }
        sleep(peer.endpoint.pause_left().min(CANARY_TIMEOUT)).await;
        if !self.budget.is_permitted() {
            return false;
        }
        let sent = Instant::now();
        let canary = self.canary_for(request);
        // A server that reports its queue is alive, and may only be busy.
        let patience = async {
            sleep(CANARY_TIMEOUT).await;
            while Instant::now() < deadline && matches!(peer.endpoint.queue_length().await, Ok(Some(_))) {
                sleep(MAX_PAUSE).await;
            }
        };
        let answer = tokio::select! {
            answer = self.send(&peer.endpoint, &canary) => answer,
            () = patience => Err(RequestError::new("timed out")),
            () = peer.wait_for_answer_to_request_after(failed) => return true,
        };
        let error = match answer {
            Ok(reply) if reply.is_empty(&canary) => RequestError::new("it gives empty answers"),
            Ok(_) => {
                peer.record_answer(sent);
                return true;
            }
            Err(error) => error,
        };
        // Another model or version may be behind the address now.
        if let (true, Ok(mut is_known)) = (error.is_about_body(), peer.endpoint.is_dialect_known.try_lock()) {
            *is_known = false;
        }
        self.blame_server_or_run(peer, &error).await;
        false
    }

    /// Lets a ping decide whose fault an error is that no single request has caused.
    async fn blame_server_or_run(&self, peer: &Peer, error: &RequestError) {
        let doubted_at = Instant::now();
        peer.circuit.prober.charge_to(&self.meter);
        peer.circuit.with(|breaker| breaker.doubt(doubted_at));
        let is_answered = peer.circuit.wait_for(|breaker| breaker.has_answered_since(doubted_at)).await;
        if peer.circuit.is_open() {
            peer.record_outage();
        } else {
            peer.set_back(error.to_string(), is_answered && (error.is_refusal() || error.is_out_of_quota));
        }
    }

    /// The tools are the same in all requests of a command, so they count as its settings.
    fn canary_for(&self, request: &Request) -> Request {
        let mut canary = self.canary.clone();
        // A gateway with a cache would answer the same canary even while the server behind it fails.
        canary.body.insert("seed".into(), (RandomState::new().hash_one(0) >> 33).into());
        if let Some(tools) = request.body.get("tools") {
            canary.body.insert("tools".into(), tools.clone());
        }
        canary
    }
}

#[cfg(test)]
mod tests {
    use super::{Blame::*, *};

    #[test]
    fn a_request_is_blamed_only_on_a_server_that_answers_others() {
        let status = |status| RequestError::of_response(status, "", None);
        let timeout = || RequestError::new("timed out");
        let first = Evidence { answers_others: true, time_left: Duration::from_secs(240), ..Evidence::default() };
        let last = Evidence { earlier_failures: MAX_FAILURES - 1, ..first };
        let after = |seconds| Evidence { took: Duration::from_secs(seconds), ..first };
        let cases = [
            (status(500), Evidence { answers_others: false, ..last }, ServerOrRun),
            (timeout(), Evidence { answers_others: false, ..after(300) }, ServerOrRun),
            (status(429), Evidence { answers_others: false, ..last }, ServerOrRun),
            (RequestError::too_long(400), Evidence { answers_others: false, ..first }, ServerOrRun),
            (status(500), first, Undecided),
            (status(500), last, RequestOnThisServer),
            (status(400), Evidence { earlier_failures: 1, ..first }, Undecided),
            (status(400), Evidence { earlier_failures: 1, has_fallback: true, ..first }, RequestOnThisServer),
            (status(429), first, RequestOnThisServer),
            (RequestError::too_long(400), first, RequestOnThisServer),
            (timeout(), after(100), Undecided),
            (timeout(), after(300), RequestOnThisServer),
            (timeout(), Evidence { time_left: Duration::ZERO, ..after(3) }, Undecided),
        ];
        for (error, evidence, expected) in cases {
            assert_eq!(blame(&error, evidence), expected, "{error}: {evidence:?}");
        }
    }
}
