//! Decides the model's [`Dialect`]. That happens once for a run, before its first request that no cache answers.

use std::time::Instant;

use futures_util::future::join_all;
use runtime::{attempt::StageError, error::Failure, saved_state};
use serde_json::json;
use tokio::sync::OnceCell;

use super::{CallError, Client, unavailable};
use crate::{
    dialect::{AcceptedFields, Dialect},
    settings::LlmSettings,
};

/// After a request with a schema has failed, this many more must fail.
const SCHEMA_CONFIRMATIONS: u64 = 2;

impl Client {
    /// Returns the dialect. If it is not decided yet, a few short requests find it out.
    ///
    /// # Errors
    /// No server works, or one of these requests waits for a batch.
    pub async fn dialect(&self, deadline: Instant) -> Result<&Dialect, CallError> {
        // The box keeps this rare work out of the future of every request.
        self.dialect.get_or_try_init(|| Box::pin(self.find_dialect(deadline))).await
    }

    /// Like [`Self::dialect`], but `None` if asking would take a batch. Until an answer needs the dialect, such a run
    /// does without.
    pub(super) async fn dialect_at_hand(&self, deadline: Instant) -> Result<Option<&Dialect>, CallError> {
        if self.sends_only_batches() { Ok(self.dialect.get()) } else { self.dialect(deadline).await.map(Some) }
    }

    /// Whether the servers accept a simple JSON schema now.
    ///
    /// # Errors
    /// See [`Self::dialect`].
    pub async fn accepts_schemas(&self, deadline: Instant) -> Result<bool, CallError> {
        if self.accepts_schema_once(0, deadline).await? {
            return Ok(true);
        }

        // These go out together, so that a gateway with a broken back end cannot give them all to that one.
        let tries = (1..=SCHEMA_CONFIRMATIONS).map(|seed| self.accepts_schema_once(seed, deadline));
        let results: Result<Vec<bool>, _> = join_all(tries).await.into_iter().collect();
        Ok(results?.contains(&true))
    }

    async fn accepts_schema_once(&self, seed: u64, deadline: Instant) -> Result<bool, CallError> {
        let mut canary = self.canary.clone();
        canary.body.insert("seed".into(), seed.into());
        canary.set_schema(&json!({
            "type": "object",
            "properties": { "answer": { "type": "string", "enum": ["yes"] } },
            "required": ["answer"],
            "additionalProperties": false,
        }));

        match self.ask_servers(&canary, None, deadline).await {
            Err(error @ CallError::Service(_)) => Err(error),
            // Some servers fail on a schema instead of refusing it.
            Err(CallError::Refused(_) | CallError::Failed(_)) => Ok(false),
            _ => Ok(true),
        }
    }

    /// The fields with which requests are sent. Until they are decided, these are all.
    pub(super) fn fields(&self) -> AcceptedFields {
        self.fields.get().cloned().unwrap_or_default()
    }

    /// Takes the dialect that the plan names, or that an earlier process has saved.
    pub(super) fn adopt_dialect(&mut self, settings: &LlmSettings) -> Result<(), Failure> {
        let file_name = Dialect::file_name(&self.model, settings.n, &settings.sampling);
        self.dialect_file = settings.state.as_ref().map(|folder| folder.join(file_name));

        let saved: Option<Dialect> = self.dialect_file.as_deref().map(saved_state::read_json).transpose()?.flatten();
        if let Some(dialect) = settings.dialect.as_ref().or(saved.as_ref()) {
            self.fields = dialect.fields.clone().into();
            self.lacks_schemas = dialect.lacks_schemas.into();
        }
        // If a broken server may have hidden the model's thoughts, that part is found again.
        self.dialect = OnceCell::new_with(settings.dialect.clone().or(saved.filter(|dialect| !dialect.is_in_doubt)));
        Ok(())
    }

    async fn find_dialect(&self, deadline: Instant) -> Result<Dialect, CallError> {
        self.decide_fields(deadline).await?;
        let mut dialect = Dialect { fields: self.fields(), ..Dialect::default() };

        if let Some(task) = &self.easy_task {
            let find_schemas = async || Ok(task.needs_schemas && !self.accepts_schemas(deadline).await?);
            // Both are awaited before an error counts, so that their requests join the same batch.
            let (lacks_schemas, trial): (Result<&bool, CallError>, _) =
                tokio::join!(self.lacks_schemas.get_or_try_init(find_schemas), self.try_thinking(task, deadline));
            let trial = trial?;

            dialect.lacks_schemas = *lacks_schemas?;
            dialect.thinking = trial.thinking;
            dialect.is_in_doubt = !trial.makes_sense;
        }

        if dialect.lacks_schemas {
            tracing::warn!("the LLM server accepts no JSON schema; asking without one");
        }
        self.save_dialect(&dialect).map_err(|error| unavailable(format!("{error:#}")))?;
        Ok(dialect)
    }

    /// Decides the fields, unless the test request at the start has done that. A refusal of the request below leads to a
    /// negotiation.
    async fn decide_fields(&self, deadline: Instant) -> Result<(), CallError> {
        if !self.fields.initialized()
            && !self.sends_batches()
            && let Err(error @ CallError::Service(StageError::Unavailable(_))) =
                self.ask_servers(&self.full_canary, None, deadline).await
        {
            return Err(error);
        }

        self.fields.get_or_init(async || AcceptedFields::default()).await;
        Ok(())
    }

    fn save_dialect(&self, dialect: &Dialect) -> anyhow::Result<()> {
        let Some(file) = &self.dialect_file else { return Ok(()) };
        file.parent().map(std::fs::create_dir_all).transpose()?;
        saved_state::replace(file, &serde_json::to_vec(dialect)?)
    }
}
