//! Keeps a server that answers with nonsense from deciding anything. An answer is unusable if it fails the check that the
//! caller has passed with the request.
//!
//! - A server that has never given a usable answer gets a few easy requests. If it answers none of them usably, the
//!   request goes elsewhere or waits.
//! - If an unusable answer is rare for the model, the same request goes to one other server for a *second opinion*.
//!   Otherwise the caller gets the answer, and asks again with another seed.
//! - A server that counts as broken rests. If no other one is left, the easy requests have to confirm that first.

use std::time::Instant;

use futures_util::future::join_all;
use runtime::attempt::may_go_elsewhere;

use super::{
    CallError, Client, Reply, Request,
    retries::{AfterTry, PendingRequest},
};
use crate::{
    error::RequestError,
    health::random_number,
    pool::{PooledServer, SetbackCause, SlotLease, Suspicion},
    servers::ADJUST_INTERVAL,
    settings::Api,
};

/// How much of an unusable answer appears in messages.
const MAX_SHOWN_CHARS: usize = 40;

/// Each round sends two easy requests. The value says whether they have a JSON schema, which a very small model needs.
const ROUNDS: [bool; 4] = [false, true, false, true];
/// A server that has failed all rounds before gets only this many at each further try.
const ROUNDS_AFTER_FAILURE: usize = 2;

/// A weak model on a sound server solves the easy task within this many tries.
const MAX_EASY_TRIES: usize = 12;

/// If a server's answers are cut off, an easy request gets this multiple of the token limit. The model may be thinking.
const FACTOR_AFTER_CUT: u64 = 4;

/// A task that nearly every model solves.
#[derive(Clone, Debug)]
pub struct EasyTask {
    /// Makes a short prompt with this number in it, so that no cache has the answer.
    pub prompt: fn(Api, u64) -> String,
    /// A prompt for such a task that resembles those of the run.
    pub prompt_of_run: String,
    /// The JSON schema of an answer.
    pub schema: fn() -> serde_json::Value,
    /// Whether the run has requests with a schema.
    pub needs_schemas: bool,
    /// Whether a reply makes sense.
    pub is_solved: fn(Api, &Reply) -> bool,
}

impl Client {
    /// Sets the task that shows whether a server makes sense, and how the model thinks. It also lets the token limit rise
    /// for thoughts.
    pub fn with_easy_task(self, task: EasyTask) -> Self {
        Self { easy_task: Some(task), ..self }
    }

    /// Checks that a server makes sense now. Nothing is checked if the model has not solved the easy task at the start.
    ///
    /// # Errors
    /// No server solves the easy task.
    pub async fn ensure_sense(&self) -> Result<(), CallError> {
        let Some(task) = self.easy_task.as_ref().filter(|_| self.has_solved_easy_task()) else { return Ok(()) };
        let deadline = self.deadline();

        for _ in 0..MAX_EASY_TRIES {
            let request = self.request(&(task.prompt)(self.canary.api, random_number()), 0);
            match self.ask_with_rising_limit(&request, task, None, deadline).await {
                Ok(reply) if self.solves_easy_task(&reply) => return Ok(()),
                Err(error @ CallError::Service(_)) => return Err(error),
                _ => {}
            }
        }
        Err(super::unavailable("the LLM server answers with nonsense, even for a very simple function".into()))
    }

    pub(super) fn solves_easy_task(&self, reply: &Reply) -> bool {
        self.easy_task.as_ref().is_some_and(|task| (task.is_solved)(self.canary.api, reply))
    }

    /// Decides whether an unusable reply of a server that has made sense goes to the caller.
    pub(super) async fn examine_unusable<'a>(
        &self,
        reply: Reply,
        server: &'a PooledServer,
        pending: &mut PendingRequest<'a>,
    ) -> Result<AfterTry, CallError> {
        let mut suspicion = self.pool.record_unusable(server);
        let others = || self.pool.members().filter(|other| !std::ptr::eq(*other, server));

        if suspicion == Suspicion::Strong {
            let has_alternative = others().any(PooledServer::works) || may_go_elsewhere();
            // The last server must not rest by chance, and one that rests may have recovered.
            let is_tested = self.has_solved_easy_task() && !(has_alternative && server.works());
            let is_broken = if is_tested {
                // The box keeps this rare work out of the future of every request.
                !matches!(Box::pin(self.find_nonsense(server, pending.request.limit())).await, Ok(None))
            } else {
                has_alternative
            };

            if is_broken {
                server
                    .set_back(format!("it answers with nonsense: {}", quoted(&reply, server)), SetbackCause::Nonsense);
                self.withdraw_unusable_replies().await;
            } else {
                suspicion = Suspicion::Slight;
            }
            if is_broken && !has_alternative {
                self.count_retry(server);
                return Ok(AfterTry::RetryAtOnce);
            }
        }

        if pending.doubted_reply.is_some() {
            self.pool.opinion_credit.lock().record_vain_opinion();
        }
        let wants_second_opinion = match suspicion {
            Suspicion::None => false,
            Suspicion::Slight => pending.doubted_reply.is_none() && self.pool.opinion_credit.lock().is_left(),
            Suspicion::Strong => true,
        };
        if wants_second_opinion && others().any(|other| pending.may_go_to(other) && other.is_worth_waiting_for()) {
            pending.doubted_reply = Some(reply);
            pending.give_up_on(server, CallError::Unusable);
            self.count_retry(server);
            return Ok(AfterTry::RetryAtOnce);
        }
        if wants_second_opinion && may_go_elsewhere() {
            return Err(CallError::Unusable);
        }
        Ok(AfterTry::Return(Box::new(reply)))
    }

    /// Describes the problem if a server solves none of the easy requests.
    async fn find_nonsense(&self, server: &PooledServer, limit: Option<u64>) -> Result<Option<String>, RequestError> {
        let asked_at = Instant::now();

        // The requests that meet the same server meanwhile share one finding. Beside a server that works, an older finding
        // stands too, because further easy requests would delay this one and use up the rate limit.
        let mut last_failure = server.last_nonsense.lock().await;
        let can_go_elsewhere = server.gives_nothing_usable() && self.pool.has_working_server();
        let is_known = last_failure.as_ref().is_some_and(|(found_at, _)| *found_at > asked_at || can_go_elsewhere);
        if !is_known {
            *last_failure = self.send_easy_requests(server, limit).await?.map(|problem| (Instant::now(), problem));
        }
        Ok(last_failure.as_ref().map(|(_, problem)| problem.clone()))
    }

    fn has_solved_easy_task(&self) -> bool {
        !self.sends_batches() && self.dialect.get().is_some_and(|dialect| !dialect.is_in_doubt)
    }

    /// Returns the reason if the servers have never given a usable answer, and none of them may still be loading.
    pub fn lack_of_usable_answers(&self) -> Option<String> {
        if self.pool.members().any(PooledServer::gives_nothing_usable) { self.pool.lasting_outage() } else { None }
    }

    /// Tries to get a usable answer from a server that has not given one yet. If it gives none, this client pauses
    /// there. `limit` is the token limit of the request that waits for the finding.
    pub(super) async fn look_for_sense(&self, lease: SlotLease<'_>, limit: Option<u64>) -> Result<(), RequestError> {
        let server = lease.server;
        let Some(problem) = self.find_nonsense(server, limit).await? else { return Ok(()) };
        drop(lease);

        // Any usable answer counts, also one to a request that is still under way.
        while !server.has_made_sense() && server.own_requests() > 0 {
            tokio::time::sleep(ADJUST_INTERVAL / 10).await;
        }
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
        let Some(task) = &self.easy_task else { return Ok(None) };
        let round_count = if server.works() { ROUNDS.len() } else { ROUNDS_AFTER_FAILURE };
        let mut last_reply = Reply::default();

        for has_schema in &ROUNDS[..round_count] {
            if server.makes_sense() || !self.budget.is_permitted() {
                return Ok(None);
            }

            let factor = if last_reply.has_reached_limit() { FACTOR_AFTER_CUT } else { 1 };
            let requests = self.easy_requests(task, *has_schema, limit.map(|limit| limit.saturating_mul(factor)));
            let sending = join_all(requests.iter().map(|request| self.send(&server.endpoint, request)));
            let Some(results) = server.unless_hung(sending).await else { return Ok(None) };

            for result in results {
                match result {
                    Ok(reply) if self.solves_easy_task(&reply) => {
                        server.record_usable();
                        return Ok(None);
                    }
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
            "it answers with nonsense, even for a very simple function: {}. It has given no usable answer yet. {advice}",
            quoted(&last_reply, server)
        )))
    }

    /// Returns the easy task and the run's own easy request, both with the run's settings.
    fn easy_requests(&self, task: &EasyTask, has_schema: bool, limit: Option<u64>) -> Vec<Request> {
        let short_prompt = (task.prompt)(self.canary.api, random_number());
        let mut requests = vec![self.request(&short_prompt, 0), self.request(&task.prompt_of_run, 0)];

        for request in &mut requests {
            request.body.insert("seed".into(), random_number().into());
            request.change_limit(|usual| limit.unwrap_or(usual).max(usual));
            if has_schema {
                request.set_schema(&(task.schema)());
            }
        }
        requests
    }
}

/// The start of a reply, for messages.
fn quoted(reply: &Reply, server: &PooledServer) -> String {
    format!("{:?}", String::from_iter(server.endpoint.printable(&reply.text).chars().take(MAX_SHOWN_CHARS)))
}
