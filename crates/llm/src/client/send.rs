//! The last step of a request: sends it once to one server, and counts what it has used.

use std::{
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use super::{Client, Reply, Request};
use crate::{budget::Usage, dialect::AcceptedFields, error::RequestError, http::Endpoint, rate_limiter::Reservation};

impl Client {
    /// Sends a request once, with the fields of the dialect.
    pub(super) async fn send(&self, endpoint: &Endpoint, request: &Request) -> Result<Reply, RequestError> {
        self.send_with_fields(&self.fields(), endpoint, request).await
    }

    /// Sends a request once, with these fields.
    pub(super) async fn send_with_fields(
        &self,
        fields: &AcceptedFields,
        endpoint: &Endpoint,
        request: &Request,
    ) -> Result<Reply, RequestError> {
        self.send_reserved(fields, endpoint, request, endpoint.reserve(request).await).await
    }

    /// Like [`Self::send_with_fields`], for a request that has waited for the rate limits already.
    pub(super) async fn send_reserved(
        &self,
        fields: &AcceptedFields,
        endpoint: &Endpoint,
        request: &Request,
        reservation: Reservation,
    ) -> Result<Reply, RequestError> {
        let adapted = fields.apply(request, &self.removed_fields);

        self.record_usage(endpoint, &Usage { calls: 1, ..Usage::default() });
        let _under_way = self.budget.begin_request();
        let sent_at = Instant::now();
        let result = endpoint.send(&adapted, reservation, |timeout| self.with_time_to_think(request, timeout)).await;
        self.record_refusal(endpoint, result.as_ref().err());
        if result.as_ref().is_err_and(|error| error.is_timeout && !error.is_unreachable) {
            self.record_usage(endpoint, &usage_of_timeout(request));
        }

        let (mut reply, time_to_first_byte) = result?;
        reply.sent = Some(adapted.sampling());
        self.context.record_prompt_tokens(&reply);
        self.record_times(endpoint, time_to_first_byte, sent_at);
        self.record_usage(endpoint, &reply.usage(request.step, || request.estimated_tokens()));
        Ok(reply)
    }

    pub(super) fn record_usage(&self, endpoint: &Endpoint, usage: &Usage) {
        self.meter.record(&endpoint.url, usage);
    }

    /// Notes whether the quota is used up, and counts a response with a 4xx status. `error` is `None` after an answer.
    fn record_refusal(&self, endpoint: &Endpoint, error: Option<&RequestError>) {
        let is_out_of_quota = error.is_some_and(|error| error.is_out_of_quota);
        endpoint.is_out_of_quota.store(is_out_of_quota, Ordering::Relaxed);

        if let Some(error) = error
            && error.has_client_status()
        {
            self.metrics.refusals.with_label_values(&[&endpoint.url, &error.status.to_string()]).inc();
        }
    }

    fn record_times(&self, endpoint: &Endpoint, time_to_first_byte: Duration, sent_at: Instant) {
        self.metrics.first_byte_s.with_label_values(&[&endpoint.url]).observe(time_to_first_byte.as_secs_f64());
        self.metrics.answer_s.with_label_values(&[&endpoint.url]).observe(sent_at.elapsed().as_secs_f64());
    }
}

/// A provider may bill a request that has timed out, so it counts as if its answer had reached the token limit.
fn usage_of_timeout(request: &Request) -> Usage {
    let completion_tokens = request.limit().unwrap_or_default().saturating_mul(request.answer_count());
    Usage { prompt_tokens: request.estimated_tokens(), completion_tokens, ..Usage::default() }
}
