//! Finds out whether an unusable answer comes from the model, or from a server that answers with nonsense.
//!
//! The model is responsible if the same server afterwards gives a usable answer, or solves the [`EasyTask`]. If the
//! server does neither, the request is sent again.
//!
//! This works only for a *proven* model, which has solved the easy task at least once. The first attempt to prove a
//! model is called its *baseline*.
//!
//! An answer is *unusable* if it fails the check that the caller has passed with the request. Each server has a circuit
//! *breaker*, which tracks the server's health and decides when to test it.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use runtime::timers;
use tokio::time::{timeout, timeout_at};

use super::{Check, Client, Reply};
use crate::{
    health::{Breaker, EasyTask, ServedModel},
    pool::PooledServer,
};

/// The first requests wait at most this long for the baseline. After that, they are sent without it.
const BASELINE_PATIENCE: Duration = Duration::from_secs(30);

impl Client {
    /// Sets the task with which servers are tested when their answers are unusable.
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
        self.pool.model().is_some_and(ServedModel::is_proven)
    }

    /// Like [`Self::is_model_proven`], but if the model is not proven yet, the first call sends the easy task to all
    /// servers and waits for the result.
    pub async fn solves_easy_task(&self) -> bool {
        let Some(model) = self.pool.model() else { return false };

        if !model.is_proven() {
            self.baseline.get_or_init(|| self.take_baseline(model)).await;
        }
        model.is_proven()
    }

    /// Gives the easy task to all servers, and waits until one has solved it or all have tried.
    async fn take_baseline(&self, model: &ServedModel) {
        let ask = async |server: &PooledServer| {
            server.circuit.prober.charge_to(&self.meter);
            server.circuit.with_breaker(Breaker::ask_for_baseline);
            server.circuit.wait_until(|breaker| model.is_proven() || !breaker.awaits_baseline()).await;
        };
        let _ = timeout(BASELINE_PATIENCE, join_all(self.pool.members().map(ask))).await;
    }

    /// Whether a reply may go to the caller. Returns false if it is unusable and its server may be at fault.
    pub(super) async fn can_trust_reply(
        &self,
        server: &PooledServer,
        reply: &Reply,
        check: Check<'_>,
        sent_at: Instant,
        deadline: Instant,
    ) -> bool {
        let Some(is_usable) = check else { return true };
        if is_usable(reply) {
            server.circuit.with_breaker(|breaker| breaker.record_usable(sent_at));
            return true;
        }
        if !server.circuit.model.is_proven() {
            return true; // a failed test would say nothing about the server
        }

        let received_at = Instant::now();
        server.circuit.prober.charge_to(&self.meter);
        server.circuit.with_breaker(|breaker| breaker.record_unusable(received_at));

        // A slow answer may come after the deadline. The answer is paid for already, so the test of its server still
        // gets some time to finish.
        let test_deadline = deadline.max(received_at + timers::CANARY_TIMEOUT.get());
        let is_cleared = server.circuit.wait_for(|breaker| breaker.is_cleared(sent_at, received_at));
        timeout_at(test_deadline.into(), is_cleared).await.unwrap_or(false)
    }

    /// Whether a reply is unusable while no server is known to give usable ones. The client does not keep such a reply
    /// in memory, because the servers may be repaired before the same request comes again.
    pub(super) fn may_come_from_broken_server(&self, reply: &Reply, check: Check<'_>) -> bool {
        let is_serving = |server: &PooledServer| server.circuit.with_breaker(|breaker| breaker.is_serving());
        if self.sends_batches() || self.pool.members().any(is_serving) {
            return false;
        }
        check.is_some_and(|is_usable| !is_usable(reply))
    }
}
