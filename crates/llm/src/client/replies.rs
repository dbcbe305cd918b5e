//! Decides whether a reply goes to the caller. It does not if it says nothing about the model: a filter has withheld
//! it, the context has cut it, or the server is broken or has another model.

use std::time::Instant;

use records::answering_models::AnsweringModels;

use super::{
    CallError, Client, Reply, Request, passes,
    retries::{AfterTry, PendingRequest},
};
use crate::{
    budget::Usage,
    content_filter::WITHHELD,
    health::{ModelListing, is_same_model},
    pool::{PooledServer, SlotLease},
};

impl Client {
    /// Decides whether a reply goes to the caller, or the request is sent again.
    pub(super) async fn examine_reply<'a>(
        &self,
        reply: Reply,
        lease: SlotLease<'a>,
        sent_at: Instant,
        pending: &mut PendingRequest<'a>,
    ) -> Result<AfterTry, CallError> {
        let PendingRequest { request, check, deadline, .. } = *pending;
        let server = lease.server;
        let is_usable = passes(check, &reply);
        let is_trusted = check.is_none() || self.easy_task.is_none() || server.has_made_sense();

        // A broken server may also give an unknown finish reason, so that means a filter only on one that has made
        // sense.
        if reply.is_withheld(|| !is_trusted || (is_usable && !reply.is_empty(request))) {
            server.record_answer(sent_at);
            self.give_up_after_filter(server, Some(reply), pending);
            return Ok(AfterTry::RetryAtOnce);
        }
        // An empty reply counts as the model's answer only if the server gives real answers to other requests.
        if reply.is_empty(request) && !self.answers_others(server, request, sent_at, deadline).await {
            pending.last_error = Some("the LLM server gives empty answers".into());
            self.count_retry(server);
            return Ok(AfterTry::RetryAfterPause);
        }

        server.record_answer(sent_at);
        server.record_answer_to(request);
        server.endpoint.traffic().end_streak(|| request.hash());

        if let Some(problem) = self.detect_cut_prompt(&server.endpoint, request, &reply).await {
            pending.give_up_on(server, CallError::Refused(problem));
            return Ok(AfterTry::RetryAtOnce);
        }

        if let Some(problem) = self.detect_full_context(&server.endpoint, request, &reply).await {
            pending.give_up_on(server, CallError::ContextFull(problem));
            return Ok(AfterTry::RetryAtOnce);
        }

        self.pool.opinion_credit.lock().record_answer();
        let makes_sense = if check.is_some() { is_usable } else { self.solves_easy_task(&reply) };
        if makes_sense {
            server.record_usable();
        }
        // The request of a reply that thinking has cut off is repeated with a higher limit.
        let is_in_doubt = !is_usable && !self.needs_higher_limit(request, &reply);
        if is_in_doubt && !is_trusted {
            let after_test = self.test_new_server(lease, pending).await?;
            if !server.has_made_sense() {
                self.count_retry(server);
                return Ok(after_test);
            }
        } else {
            // The next check may wait for a ping. Another request can use the server's slot meanwhile.
            drop(lease);
        }

        let listing = server.circuit.listing_for_reply(reply.model.as_deref()).await;
        if matches!(listing, ModelListing::Replaced(_)) {
            self.count_retry(server);
            return Ok(AfterTry::RetryAtOnce);
        }

        self.record_model_name(request, &reply, listing);
        if is_in_doubt {
            self.examine_unusable(reply, server, pending).await
        } else {
            Ok(AfterTry::Return(Box::new(reply)))
        }
    }

    /// Tests a server that has not given a usable answer yet. Returns how the pending request goes on if it fails.
    async fn test_new_server<'a>(
        &self,
        lease: SlotLease<'a>,
        pending: &mut PendingRequest<'a>,
    ) -> Result<AfterTry, CallError> {
        let server = lease.server;
        let sent_at = Instant::now();

        // The box keeps this rare work out of the future of every request.
        match Box::pin(self.look_for_sense(lease, pending.request.limit())).await {
            Ok(()) => Ok(AfterTry::RetryAtOnce),
            Err(error) => Box::pin(self.examine_error(&error, server, sent_at, pending)).await,
        }
    }

    /// Leaves a request to the other servers, because this one's filter would withhold the answer again.
    pub(super) fn give_up_after_filter<'a>(
        &self,
        server: &'a PooledServer,
        reply: Option<Reply>,
        pending: &mut PendingRequest<'a>,
    ) {
        if self.refusal_warnings.allows(WITHHELD) {
            tracing::warn!(
                endpoint = server.endpoint.url,
                "{WITHHELD}; other servers get the request, if there are any"
            );
        }
        pending.give_up_on(server, CallError::Withheld(reply.map(Box::new)));
    }

    /// Counts an answer under the name that the server has given its model. A request without a step only tests a
    /// server, and is not counted.
    fn record_model_name(&self, request: &Request, reply: &Reply, listing: ModelListing) {
        let name = match (&reply.model, listing) {
            _ if request.step.is_none() => return,
            (Some(name), _) if !is_same_model(name, &self.model) => name.clone(),
            // The server may only repeat the name in the request.
            (_, ModelListing::OnlyOthers(listed)) => {
                format!("{}, on a server that lists only {}", self.model, listed.replace('`', ""))
            }
            (Some(_), _) => self.model.clone(),
            (None, _) => return,
        };

        let answered_by = AnsweringModels::of_answer(&self.model, &name);
        self.budget.spend(&Usage { answered_by, ..Usage::default() });
    }
}
