//! Decides whether a request carries a JSON schema. Some servers refuse all schemas, or certain ones.

use std::time::Instant;

use llm::{CallError, Check, Reply, Request};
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

    /// Sends a request with the schema, if there is one and the server accepts it. Otherwise sends it without.
    pub(super) async fn ask_under_schema(
        &self,
        request: &Request,
        schema: Option<&Value>,
        check: Check<'_>,
        deadline: Instant,
    ) -> Result<Reply, CallError> {
        if self.settings.output.structured != Structured::Off
            && let Some(schema) = schema
        {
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
    /// That is so if the dialect has no schemas, or if the servers refuse only this one. Servers that take none, although
    /// the dialect has them, leave the request to others.
    pub(super) async fn allow_request_without_schema(&self, error: CallError) -> Result<(), CallError> {
        if !matches!(error, CallError::Refused(_) | CallError::Failed(_) | CallError::OnlyThoughts(_)) {
            return Err(error);
        }

        let deadline = self.client.deadline();
        if self.client.dialect(deadline).await?.lacks_schemas {
            return Ok(());
        }
        // After a timeout or a crash, another try may succeed.
        if matches!(error, CallError::Failed(_)) || !self.client.accepts_schemas(deadline).await? {
            return Err(error);
        }

        self.metrics.schemas_refused.inc();
        Ok(())
    }
}
