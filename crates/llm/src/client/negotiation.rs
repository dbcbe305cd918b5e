//! Finds out by trial which optional fields a server accepts. Each trial sends the canary with some of them.

use std::time::Duration;

use backon::Retryable;
use runtime::timers;

use super::{Client, blame::MAX_FAILURES, pauses};
use crate::{
    breakpoints, dialect::AcceptedFields, error::RequestError, http::Endpoint, optional_fields::OPTIONAL_FIELDS,
};

/// Time for all trials together. It includes pauses for rate limits.
const TRIALS_TIMEOUT: Duration = Duration::from_secs(180);

/// The token limit of the trial that shows whether a server refuses `max_tokens` only because its value is too high.
const LOW_LIMIT: u64 = 64;

/// A finding is confirmed in this many rounds. In each, the server must refuse every field that is left out several times
/// in a row, and then accept several requests without them. A gateway that takes sound and broken back ends in turn does
/// neither.
const CONFIRMATION_ROUNDS: usize = 2;
const REFUSALS_IN_ROUND: usize = 2;
const ANSWERS_IN_ROUND: usize = 3;

impl Client {
    /// Decides the fields of all requests on this server, unless they are decided. Fails if the server refuses every form,
    /// or contradicts itself.
    pub(super) async fn negotiate(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        let decide = async || {
            let fields = self.find_fields(endpoint).await?;
            if fields != AcceptedFields::default() {
                self.confirm(&fields, endpoint).await?;
                let changes = fields.changes().join(", ");
                tracing::warn!(endpoint = endpoint.url, "adapting to what the LLM server accepts: {changes}");
            }
            Ok(fields)
        };

        match tokio::time::timeout(TRIALS_TIMEOUT, self.fields.get_or_try_init(decide)).await {
            Ok(result) => result.map(drop),
            Err(_) => Err(RequestError::new("timed out")),
        }
    }

    /// Leaves out all optional fields, and then adds them again one at a time.
    async fn find_fields(&self, endpoint: &Endpoint) -> Result<AcceptedFields, RequestError> {
        if self.accepts(endpoint, &AcceptedFields::default()).await? {
            return Ok(AcceptedFields::default());
        }

        let optional = self.optional_fields_in_use();
        let mut fields = self.find_form_without(&optional, endpoint).await?;
        for field in optional {
            fields.omitted.remove(field);
            if !self.accepts(endpoint, &fields).await? {
                fields.omitted.insert(field.to_owned());
            }
        }
        Ok(fields)
    }

    /// Fails unless the refusals that have led to these fields repeat.
    async fn confirm(&self, fields: &AcceptedFields, endpoint: &Endpoint) -> Result<(), RequestError> {
        let refused_forms = fields.with_one_change_less();
        let refusals = refused_forms.iter().flat_map(|form| [(form, false); REFUSALS_IN_ROUND]);
        let round = Vec::from_iter(refusals.chain([(fields, true); ANSWERS_IN_ROUND]));

        for (form, must_be_accepted) in round.repeat(CONFIRMATION_ROUNDS) {
            if self.accepts(endpoint, form).await? != must_be_accepted {
                return Err(RequestError::new("the LLM server refuses some requests, whatever their fields"));
            }
        }
        Ok(())
    }

    /// The optional fields that the requests of this run have.
    fn optional_fields_in_use(&self) -> Vec<&'static str> {
        // The messages change only to get a cache breakpoint.
        let usual_form = AcceptedFields::default().apply(&self.full_canary, &self.removed_fields);
        let has_breakpoint = usual_form.body.get("messages") != self.full_canary.body.get("messages");

        let mut fields = OPTIONAL_FIELDS.to_vec();
        fields.retain(|field| {
            let is_added_when_sent = *field == breakpoints::FIELD && has_breakpoint;
            self.full_canary.body.contains_key(*field) || is_added_when_sent
        });
        fields
    }

    /// Returns an accepted form that omits all `fields`. Servers know the token limit under one of two field names, and
    /// the form has the name that this server accepts.
    async fn find_form_without(&self, fields: &[&str], endpoint: &Endpoint) -> Result<AcceptedFields, RequestError> {
        let bare = AcceptedFields { omitted: fields.iter().map(ToString::to_string).collect(), renames_limit: false };
        let Some(refusal) = self.refusal_of(endpoint, &bare).await? else { return Ok(bare) };

        let renamed = AcceptedFields { renames_limit: true, ..bare.clone() };
        if let Some(second_refusal) = self.refusal_of(endpoint, &renamed).await? {
            return Err(refusal.with_message_of(&second_refusal));
        }

        // The server may refuse only the high value of `max_tokens`, and ignore the other name. Renamed requests would
        // then have no limit at all.
        let mut with_low_limit = self.full_canary.clone();
        with_low_limit.change_limit(|limit| limit.min(LOW_LIMIT));
        if self.send_with_fields(&bare, endpoint, &with_low_limit).await.is_ok() {
            return Err(RequestError { is_too_long: true, ..refusal });
        }
        Ok(renamed)
    }

    async fn accepts(&self, endpoint: &Endpoint, fields: &AcceptedFields) -> Result<bool, RequestError> {
        Ok(self.refusal_of(endpoint, fields).await?.is_none())
    }

    /// Makes one trial, and repeats it after a rate limit. Returns the server's refusal, or `None` if the server
    /// accepts the fields. Fails if the trial shows neither.
    pub(super) async fn refusal_of(
        &self,
        endpoint: &Endpoint,
        fields: &AcceptedFields,
    ) -> Result<Option<RequestError>, RequestError> {
        let send_trial = || async {
            if let Some(reason) = self.budget.why() {
                return Err(RequestError::new(reason));
            }
            if self.budget.permit().is_revoked() {
                return Err(RequestError::new("the run is stopped"));
            }

            match self.send_with_fields(fields, endpoint, &self.full_canary).await {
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
