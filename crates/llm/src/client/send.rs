//! The last step of a request: sends it once to one server, and counts what it has used.

use std::{
    sync::atomic::Ordering,
    time::{Duration, Instant},
};

use super::{Client, Reply, Request};
use crate::{budget::Usage, dialect::RequestDialect, error::RequestError, http::Endpoint, rate_limiter::Reservation};

impl Client {
    /// Sends a request once, in the form that the server is known to accept.
    pub(super) async fn send(&self, endpoint: &Endpoint, request: &Request) -> Result<Reply, RequestError> {
        self.send_in_dialect(&endpoint.dialect(), endpoint, request).await
    }

    /// Sends a request once, in the form that `dialect` gives it.
    pub(super) async fn send_in_dialect(
        &self,
        dialect: &RequestDialect,
        endpoint: &Endpoint,
        request: &Request,
    ) -> Result<Reply, RequestError> {
        self.send_reserved(dialect, endpoint, request, endpoint.reserve(request).await).await
    }

    /// Like [`Self::send_in_dialect`], for a request that has waited for the rate limits already.
    pub(super) async fn send_reserved(
        &self,
        dialect: &RequestDialect,
        endpoint: &Endpoint,
        request: &Request,
        reservation: Reservation,
    ) -> Result<Reply, RequestError> {
        let adapted = dialect.apply(request, &self.removed_fields);

        self.record_usage(endpoint, &Usage { calls: 1, ..Usage::default() });
        let _under_way = self.budget.begin_request();
        let sent_at = Instant::now();
        let result = endpoint.send(&adapted, reservation, |timeout| self.with_time_to_think(request, timeout)).await;
        self.record_refusal(endpoint, result.as_ref().err());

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
