//! Finds out whether an unusable answer comes from the model, or from a server that answers with nonsense.
//!
//! An answer is unusable if it fails the check that the caller has passed with the request.
//!
//! - A server that has never given a usable answer decides nothing. It gets a few easy requests, and if it answers none
//!   of them usably, the request goes elsewhere or waits.
//! - On any other server, the model is responsible if that server afterwards gives a usable answer, or solves the
//!   [`EasyTask`]. This works only for a proven model, which has solved that task before. So each process begins with
//!   a baseline: it gives the task to all servers of the model.

use std::time::Instant;

use futures_util::future::join_all;
use runtime::timers;
use tokio::time::{timeout, timeout_at};

use super::{Client, Reply, Request};
use crate::{
    error::RequestError,
    health::{Breaker, EasyTask, random_number},
    pool::{PooledServer, SetbackCause, SlotLease},
};

/// Each round sends two easy requests. The value says whether they have a JSON schema, which a very small model needs.
const ROUNDS: [bool; 4] = [false, true, false, true];
/// A server that has failed all rounds before gets only this many at each further try.
const ROUNDS_AFTER_FAILURE: usize = 2;

/// If a server's answers are cut off, an easy request gets this multiple of the token limit. The model may be thinking.
const FACTOR_AFTER_CUT: u64 = 4;

impl Client {
    /// Sets the task with which servers are tested when their answers are unusable.
    pub fn with_easy_task(self, task: EasyTask) -> Self {
        if let Some(model) = self.pool.model() {
            model.easy_task.get_or_init(|| task);
        }
        self
    }

    /// Returns the reason if the servers have never given a usable answer, and none of them may still be loading.
    pub fn lack_of_usable_answers(&self) -> Option<String> {
        if self.pool.members().any(PooledServer::gives_nothing_usable) { self.pool.lasting_outage() } else { None }
    }

    /// Unless the model is proven, the first call gives the easy task to all servers, and waits until one has solved it
    /// or all have tried.
    pub(super) async fn take_baseline(&self) {
        let Some(model) = self.pool.model().filter(|model| !model.is_proven()) else { return };

        let ask = async |server: &PooledServer| {
            server.circuit.prober.charge_to(&self.meter);
            server.circuit.with_breaker(Breaker::ask_for_baseline);
            server.circuit.wait_until(|breaker| model.is_proven() || !breaker.awaits_baseline()).await;
        };
        let ask_all = async || _ = timeout(timers::CANARY_TIMEOUT.get(), join_all(self.pool.members().map(ask))).await;
        self.baseline.get_or_init(ask_all).await;
    }

    /// Tries to get a usable answer from a server that has not given one yet. If it gives none, this client pauses
    /// there. `limit` is the token limit of the request that waits for the finding.
    pub(super) async fn look_for_sense(&self, lease: SlotLease<'_>, limit: Option<u64>) -> Result<(), RequestError> {
        let server = lease.server;
        let asked_at = Instant::now();

        // The requests that meet the same server meanwhile share one finding. Beside a server that works, an older finding
        // stands too, because further easy requests would delay this one and use up the rate limit.
        let mut last_failure = server.last_nonsense.lock().await;
        let can_go_elsewhere = server.gives_nothing_usable() && self.pool.has_working_server();
        let is_known = last_failure.as_ref().is_some_and(|(found_at, _)| *found_at > asked_at || can_go_elsewhere);
        if !is_known {
            let Some(problem) = self.send_easy_requests(server, limit).await? else { return Ok(()) };
            *last_failure = Some((Instant::now(), problem));
        }
        let problem = last_failure.as_ref().map(|(_, problem)| problem.clone()).unwrap_or_default();
        drop((last_failure, lease));

        // Any usable answer counts, also one to a request that is still under way.
        server.circuit.wait_until(|breaker| breaker.has_made_sense() || server.own_requests() == 0).await;
        if !server.has_made_sense() {
            server.set_back(problem, SetbackCause::NothingUsable);
        }
        Ok(())
    }

    /// Describes the problem if all rounds were sent, and all answers are unusable.
    async fn send_easy_requests(
        &self,
        server: &PooledServer,
        limit: Option<u64>,
    ) -> Result<Option<String>, RequestError> {
        let Some(task) = server.circuit.model.easy_task.get() else { return Ok(None) };
        let round_count = if server.gives_nothing_usable() { ROUNDS_AFTER_FAILURE } else { ROUNDS.len() };
        let mut last_reply = Reply::default();

        for has_schema in &ROUNDS[..round_count] {
            if server.has_made_sense() || !self.budget.is_permitted() {
                return Ok(None);
            }

            let factor = if last_reply.has_reached_limit() { FACTOR_AFTER_CUT } else { 1 };
            let requests = self.easy_requests(task, *has_schema, limit.map(|limit| limit.saturating_mul(factor)));
            let sent_at = Instant::now();
            let sending = join_all(requests.iter().map(|request| self.send(&server.endpoint, request)));
            let Some(results) = server.unless_hung(sending).await else { return Ok(None) };

            for result in results {
                match result {
                    Ok(reply) if (task.is_solved)(self.canary.api, &reply) => server.record_usable(sent_at),
                    Ok(reply) => last_reply = reply,
                    // Some servers take no schema, or have no room for a raised limit.
                    Err(error) if (*has_schema || factor > 1) && (error.is_refusal() || error.is_about_body()) => {}
                    Err(error) => return Err(error),
                }
            }
        }

        let advice = if last_reply.has_reached_limit() {
            "It may be thinking: start a new run with a higher --max-tokens, or with less thinking (--extra-body)"
        } else {
            "Try it with `case2code doctor`"
        };
        Ok(Some(format!(
            "{}. It has given no usable answer yet. {advice}",
            server.circuit.prober.describe_nonsense(&last_reply)
        )))
    }

    /// Returns the easy task and the run's own easy request, both with the run's settings.
    fn easy_requests(&self, task: &EasyTask, has_schema: bool, limit: Option<u64>) -> Vec<Request> {
        let mut requests = vec![self.request(&(task.prompt)(self.canary.api, random_number()), 0)];
        requests.extend(self.easy_request.clone());

        for request in &mut requests {
            request.body.insert("seed".into(), random_number().into());
            request.change_limit(|usual| limit.unwrap_or(usual).max(usual));
            if has_schema {
                request.set_schema(&(task.schema)());
            }
        }
        requests
    }

    /// Whether an unusable answer is the model's own. Returns false if its server may have turned to nonsense.
    pub(super) async fn is_model_to_blame(&self, server: &PooledServer, sent_at: Instant, deadline: Instant) -> bool {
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
}
