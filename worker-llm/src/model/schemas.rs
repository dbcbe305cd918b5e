//! Decides whether a request carries a JSON schema. Some servers refuse all schemas, or certain ones.

use std::time::Instant;

use llm::{CallError, Check, Reply, Request};
use queue::stage::StageError;
use records::Function;
use serde_json::Value;

use super::ModelWriter;
use crate::{settings::Structured, structured::InputsSchema};

impl ModelWriter {
    /// Returns the schema for the inputs of a function. `None` if JSON is switched off, or cannot express them.
    pub(super) fn schema_for(&self, function: &Function) -> Option<InputsSchema> {
        if self.settings.output.structured == Structured::Off {
            return None;
        }
        InputsSchema::of_function(function)
    }

    /// Whether the server is known to accept no schema at all.
    pub(super) fn refuses_all_schemas(&self) -> bool {
        self.accepts_schemas.get() == Some(&false)
    }

    /// Sends a request with the schema, if there is one and the server accepts it. Otherwise sends it without.
    pub(super) async fn ask_under_schema(
        &self,
        request: &Request,
        schema: Option<&Value>,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        let uses_schemas = self.settings.output.structured != Structured::Off && !self.refuses_all_schemas();
        if uses_schemas && let Some(schema) = schema {
            let mut with_schema = request.clone();
            with_schema.set_schema(schema);
            match self.client.reply_to(&with_schema, check, deadline).await {
                Ok(reply) => return Ok(reply),
                Err(error) => self.allow_request_without_schema(error).await?,
            }
        }

        self.client.reply_to(request, check, deadline).await
    }

    /// Takes the `error` of a request with a schema. Returns `Ok` if the request should be sent again without the
    /// schema, and otherwise the error.
    ///
    /// The error does not tell whether the server objects to all schemas, to this one, or to the function. So the first
    /// call probes whether the server accepts any schema.
    pub(super) async fn allow_request_without_schema(&self, error: CallError) -> Result<(), CallError> {
        let (reason, is_timeout) = match &error {
            CallError::Refused(reason) | CallError::OnlyThoughts(reason) => (reason, false),
            CallError::Failed { reason, is_timeout } => (reason, *is_timeout),
            CallError::Withheld(_) | CallError::Service(_) => return Err(error),
        };
        if !is_timeout {
            self.metrics.schemas_refused.inc();
        }

        let probed = self.accepts_schemas.get_or_try_init(|| self.probe_for_schemas(reason)).await;
        let accepts_schemas = *probed.map_err(CallError::Service)?;

        // If the request has only timed out, a quicker server can answer it as it is. Dropping the schema would give
        // another sample, which would then depend on the speed of the server.
        if is_timeout && accepts_schemas { Err(error) } else { Ok(()) }
    }

    /// Finds out whether the server accepts any schema. `reason` says why a request with a schema has failed.
    async fn probe_for_schemas(&self, reason: &str) -> Result<bool, StageError> {
        let accepts_schemas = self.client.accepts_schemas(self.client.deadline()).await?;
        if !accepts_schemas {
            tracing::warn!(reason, "the LLM server accepts no JSON schema; asking without one");
        }
        Ok(accepts_schemas)
    }
}
