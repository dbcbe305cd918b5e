//! Finds out by trial which optional fields a server accepts. That takes about ten short requests.

use std::time::Duration;

use backon::Retryable;

use super::{Client, PAUSES, blame::MAX_FAILURES};
use crate::{
    breakpoints,
    dialect::{Dialect, OPTIONAL_FIELDS},
    error::{MAX_RETRY_AFTER, RequestError},
    http::Endpoint,
};

/// Time for all trials together. It includes pauses for rate limits.
const TRIALS_TIMEOUT: Duration = Duration::from_secs(180);

impl Client {
    /// Finds the dialect of a server, unless it is known. Fails if no dialect helps.
    pub(super) async fn negotiate(&self, endpoint: &Endpoint) -> Result<(), RequestError> {
        let trials = async {
            let mut is_known = endpoint.is_dialect_known.lock().await;
            if !*is_known {
                let dialect = self.find_dialect(endpoint).await?;
                if dialect != endpoint.dialect() {
                    let changes = dialect.changes().join(", ");
                    tracing::warn!(endpoint = endpoint.url, "adapting to what the LLM server accepts: {changes}");
                    endpoint.set_dialect(dialect);
                }
                *is_known = true;
            }
            Ok(())
        };
        tokio::time::timeout(TRIALS_TIMEOUT, trials).await.map_err(|_| RequestError::new("timed out"))?
    }

    /// Leaves out all optional fields, then undoes one change after the other. A change stays only if the server refuses
    /// the request without it after it has accepted one with it, so a passing outage changes nothing.
    async fn find_dialect(&self, endpoint: &Endpoint) -> Result<Dialect, RequestError> {
        if self.refusal_of(endpoint, &endpoint.dialect()).await?.is_none() {
            return Ok(endpoint.dialect());
        }
        let mut fields = OPTIONAL_FIELDS.to_vec();
        let usual = Dialect::default().apply(&self.probe, &self.removed_fields);
        let has_breakpoint = usual.body.get("messages") != self.probe.body.get("messages");
        fields.retain(|name| self.probe.body.contains_key(*name) || *name == breakpoints::FIELD && has_breakpoint);
        let bare = Dialect { omitted: fields.iter().copied().collect(), renames_limit: false };
        let mut accepted = bare.clone();
        if let Some(refusal) = self.refusal_of(endpoint, &bare).await? {
            accepted.renames_limit = true;
            if let Some(second) = self.refusal_of(endpoint, &accepted).await? {
                return Err(refusal.with_message_of(&second));
            }
            // A server that refuses only the value may ignore the other name, and would then have no limit at all.
            let mut short = self.probe.clone();
            short.change_limit(|limit| limit.min(64));
            if self.refusal_of(endpoint, &bare).await?.is_none() {
                accepted = bare;
            } else if self.send_in(&bare, endpoint, &short).await.is_ok() {
                return Err(RequestError { is_too_long: true, ..refusal });
            }
        }
        for name in fields {
            accepted.omitted.remove(name);
            if self.refusal_of(endpoint, &accepted).await?.is_some() {
                accepted.omitted.insert(name);
            }
        }
        Ok(accepted)
    }

    /// Sends the probe in a dialect. Returns `None` if the server accepts it, and an error if that stays unknown.
    async fn refusal_of(&self, endpoint: &Endpoint, dialect: &Dialect) -> Result<Option<RequestError>, RequestError> {
        let send = || async {
            if let Some(reason) = self.budget.why() {
                return Err(RequestError::new(reason));
            }
            if self.budget.permit().is_revoked() {
                return Err(RequestError::new("the run is stopped"));
            }
            match self.send_in(dialect, endpoint, &self.probe).await {
                Ok(_) => Ok(None),
                Err(error) if error.is_about_body() => Ok(Some(error)),
                Err(error) => Err(error),
            }
        };
        send.retry(PAUSES.with_factor(3.0).with_max_times(MAX_FAILURES as usize))
            .when(RequestError::is_rate_limit)
            .adjust(|error, pause| pause.map(|usual| error.retry_after.unwrap_or(usual).min(MAX_RETRY_AFTER)))
            .await
    }
}
