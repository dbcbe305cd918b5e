//! Finds out who is to blame for a failed request, or for an unusable answer.
//!
//! | the *canary*, with the run's settings | a ping, without them | to blame | what follows |
//! | --- | --- | --- | --- |
//! | is answered | | the request | it is given up after several failures |
//! | fails | is answered | the run | only this client pauses |
//! | fails | fails | the server | its circuit opens for all clients |
//!
//! An unusable answer is the model's own if its server then gives a usable one, or solves the easy task. Otherwise the
//! request is sent again.

use std::{
    hash::{BuildHasher as _, RandomState},
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use tokio::time::{sleep, timeout, timeout_at};

use super::{CANARY_TIMEOUT, Check, Client, MAX_PAUSE, Reply, Request};
use crate::{
    error::RequestError,
    health::{Breaker, EasyTask},
    pool::Peer,
};

/// The first requests wait so long for the easy task. A slower server gets them meanwhile.
const BASELINE_PATIENCE: Duration = Duration::from_secs(30);

impl Client {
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
    pub(super) async fn is_request_to_blame(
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
    pub(super) async fn blame_server_or_run(&self, peer: &Peer, error: &RequestError) {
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
