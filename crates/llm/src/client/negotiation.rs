//! Finds out by trial which optional fields a server accepts. The result is the server's [`RequestDialect`], and takes
//! about ten short requests.
//!
//! Each trial sends the canary in one dialect.

use std::time::{Duration, Instant};

use backon::Retryable;
use runtime::{attempt::StageError, timers};
use serde_json::json;

use super::{CallError, Client, blame::MAX_FAILURES, pauses};
use crate::{
    breakpoints,
    dialect::{OPTIONAL_FIELDS, RequestDialect},
    error::RequestError,
    http::Endpoint,
};

/// Time for all trials together. It includes pauses for rate limits.
const TRIALS_TIMEOUT: Duration = Duration::from_secs(180);

/// The token limit of the trial that shows whether a server refuses `max_tokens` only because its value is too high.
const LOW_LIMIT: u64 = 64;

impl Client {
    /// Whether the servers accept JSON schemas.
    ///
    /// # Errors
    /// No server works.
    pub async fn accepts_schemas(&self, deadline: Instant) -> Result<bool, StageError> {
        let mut canary = self.canary.clone();
        canary.set_schema(&json!({
            "type": "object",
            "properties": { "answer": { "type": "string", "enum": ["yes"] } },
            "required": ["answer"],
            "additionalProperties": false,
        }));

        match self.ask(&canary, None, deadline).await {
            Ok(_) => Ok(true),
            Err(CallError::Service(error)) => Err(error),
            // Some servers fail on a schema instead of refusing it.
            Err(_) => Ok(false),
        }
    }

    /// Finds the dialect of a server, unless it is known. Fails if the server refuses every dialect.
    pub(super) async fn negotiate(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        match tokio::time::timeout(TRIALS_TIMEOUT, self.negotiate_without_timeout(endpoint)).await {
            Ok(result) => result,
            Err(_) => Err(RequestError::new("timed out")),
        }
    }

    async fn negotiate_without_timeout(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        let mut is_known = endpoint.is_dialect_known.lock().await;
        if *is_known {
            return Ok(());
        }

        let dialect = self.find_dialect(endpoint).await?;
        if dialect != endpoint.dialect() {
            let changes = dialect.changes().join(", ");
            tracing::warn!(endpoint = endpoint.url, "adapting to what the LLM server accepts: {changes}");
            endpoint.set_dialect(dialect);
        }
        *is_known = true;
        Ok(())
    }

    /// Leaves out all optional fields, and then adds them again one at a time.
    ///
    /// A field remains omitted only if the server has first accepted a request without the field, and then refuses a
    /// request with the field. So a short outage, in which the server refuses everything, removes no field.
    async fn find_dialect(&self, endpoint: &Endpoint) -> Result<RequestDialect, RequestError> {
        if self.accepts(endpoint, &endpoint.dialect()).await? {
            return Ok(endpoint.dialect());
        }

        let fields = self.optional_fields_in_use();
        let mut dialect = self.find_dialect_without(&fields, endpoint).await?;
        for field in fields {
            dialect.omitted.remove(field);
            if !self.accepts(endpoint, &dialect).await? {
                dialect.omitted.insert(field);
            }
        }
        Ok(dialect)
    }

    /// The optional fields that the requests of this run have.
    fn optional_fields_in_use(&self) -> Vec<&'static str> {
        // A dialect changes the messages only to add a cache breakpoint.
        let usual_form = RequestDialect::default().apply(&self.full_canary, &self.removed_fields);
        let has_breakpoint = usual_form.body.get("messages") != self.full_canary.body.get("messages");

        let mut fields = OPTIONAL_FIELDS.to_vec();
        fields.retain(|field| {
            let is_added_when_sent = *field == breakpoints::FIELD && has_breakpoint;
            self.full_canary.body.contains_key(*field) || is_added_when_sent
        });
        fields
    }

    /// Returns an accepted dialect that omits all `fields`. Servers know the token limit under one of two field names,
    /// and the dialect uses the name that this server accepts.
    async fn find_dialect_without(
        &self,
        fields: &[&'static str],
        endpoint: &Endpoint,
    ) -> Result<RequestDialect, RequestError> {
        let bare = RequestDialect { omitted: fields.iter().copied().collect(), renames_limit: false };
        let Some(refusal) = self.refusal_of(endpoint, &bare).await? else { return Ok(bare) };

        let renamed = RequestDialect { renames_limit: true, ..bare.clone() };
        if let Some(second_refusal) = self.refusal_of(endpoint, &renamed).await? {
            return Err(refusal.with_message_of(&second_refusal));
        }

        // The first refusal may have come from a short outage.
        if self.accepts(endpoint, &bare).await? {
            return Ok(bare);
        }

        // The server may refuse only the high value of `max_tokens`, and ignore the other name. Renamed requests would
        // then have no limit at all.
        let mut with_low_limit = self.full_canary.clone();
        with_low_limit.change_limit(|limit| limit.min(LOW_LIMIT));
        if self.send_in_dialect(&bare, endpoint, &with_low_limit).await.is_ok() {
            return Err(RequestError { is_too_long: true, ..refusal });
        }
        Ok(renamed)
    }

    async fn accepts(&self, endpoint: &Endpoint, dialect: &RequestDialect) -> Result<bool, RequestError> {
        Ok(self.refusal_of(endpoint, dialect).await?.is_none())
    }

    /// Makes one trial, and repeats it after a rate limit. Returns the server's refusal, or `None` if the server
    /// accepts the dialect. Fails if the trial shows neither.
    async fn refusal_of(
        &self,
        endpoint: &Endpoint,
        dialect: &RequestDialect,
    ) -> Result<Option<RequestError>, RequestError> {
        let send_trial = || async {
            if let Some(reason) = self.budget.why() {
                return Err(RequestError::new(reason));
            }
            if self.budget.permit().is_revoked() {
                return Err(RequestError::new("the run is stopped"));
            }

            match self.send_in_dialect(dialect, endpoint, &self.full_canary).await {
                Ok(_) => Ok(None),
                Err(error) if error.is_about_body() => Ok(Some(error)),
                Err(error) => Err(error),
            }
        };

        send_trial
            .retry(pauses().with_factor(3.0).with_max_times(MAX_FAILURES as usize))
            .when(RequestError::is_rate_limit)
            .adjust(pause_after_rate_limit)
            .await
    }
}

/// Returns the pause that the server has asked for, or else the usual pause. `usual_pause` is `None` when no retry is
/// left.
fn pause_after_rate_limit(error: &RequestError, usual_pause: Option<Duration>) -> Option<Duration> {
    let pause = error.retry_after.unwrap_or(usual_pause?);
    Some(pause.min(timers::MAX_RETRY_AFTER.get()))
}
