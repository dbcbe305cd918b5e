//! Decides whether a worker reviews functions, and whether it may derive new ones.
//!
//! With `--review auto`, both depend on the review test. The worker takes the test when its first function arrives. The
//! result is the model's [`Grade`].

use std::sync::atomic::Ordering;

use queue::stage::StageError;
use runtime::{error::Failure, saved_state};

use super::{GRADE_FILE, LlmWorker, NEEDS_MODEL};
use crate::{
    model::ModelWriter,
    questions::exam::{self, Grade},
    role::Role,
    settings::ReviewMode,
};

impl LlmWorker {
    /// Whether functions are reviewed. With `--review auto`, the first call takes the test.
    pub(super) async fn reviews_are_on(&self) -> Result<bool, StageError> {
        let mode = self.writer.settings.output.review;
        let Some(reviewer) = self.writer.model(Role::Reviewer) else {
            // A worker that serves another role leaves the test to the worker that has the reviewer.
            let has_model = !self.writer.models.is_empty();
            return Ok(has_model && mode != ReviewMode::Off);
        };

        let are_on = match mode {
            ReviewMode::Auto => self.grade.get_or_try_init(|| self.take_test(reviewer)).await?.has_passed,
            ReviewMode::On => true,
            ReviewMode::Off => false,
        };
        self.writer.metrics().review_enabled.with_label_values(&[reviewer.model()]).set(are_on.into());
        Ok(are_on)
    }

    /// Whether the test is due, but no server has made sense yet. A real function may still get a usable answer.
    pub(super) async fn must_postpone_test(&self) -> bool {
        let is_due = self.writer.settings.output.review == ReviewMode::Auto && !self.grade.initialized();
        let (Some(writer), Some(reviewer)) = (self.writer.model(Role::Writer), self.writer.model(Role::Reviewer))
        else {
            return false;
        };

        let client = reviewer.client();
        let writes_too = std::ptr::eq(writer.client(), client);
        is_due && writes_too && !client.sends_batches() && !client.has_sensible_server().await
    }

    /// Takes the test, and saves and logs the grade.
    async fn take_test(&self, reviewer: &ModelWriter) -> Result<Grade, StageError> {
        self.has_begun_test.store(true, Ordering::Relaxed);
        let grade = exam::take(reviewer).await?;

        if let Some(folder) = &self.state_folder {
            let json = serde_json::json!(grade).to_string();
            let saved = saved_state::replace(&folder.join(GRADE_FILE), json.as_bytes());
            saved.map_err(|error| StageError::Unavailable(format!("{error:#}")))?;
        }
        grade.log();
        Ok(grade)
    }

    /// Takes the test if it is due. Returns false if the requests of the test have to wait for a batch.
    pub async fn is_tested(&self) -> bool {
        !matches!(self.reviews_are_on().await, Err(StageError::Deferred))
    }

    /// Whether the test is under way, so that functions wait for it.
    pub fn is_testing(&self) -> bool {
        self.has_begun_test.load(Ordering::Relaxed) && !self.grade.initialized()
    }

    /// Returns an explanation if the model has failed the test, so that reviews are switched off.
    pub fn failed_test(&self) -> Option<String> {
        self.grade.get()?.failure()
    }

    /// Whether the first requests of all functions can go into the same batch as the test.
    pub fn asks_ahead(&self) -> bool {
        self.writer.model(Role::Writer).is_some_and(|model| model.client().sends_batches())
    }

    /// Checks that the model is allowed to derive functions. If not, its saved grade is deleted, so that a restart
    /// takes the test again. Nothing is checked while the test waits for a batch.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the model is not allowed to derive functions.
    pub async fn ensure_derives(&self) -> Result<(), Failure> {
        match self.reviews_are_on().await {
            Ok(_) => {}
            Err(StageError::Deferred) => return Ok(()),
            Err(error) => return Err(Failure::Unavailable(error.to_string())),
        }

        let Err(objection) = self.model_for_deriving(Role::Writer) else { return Ok(()) };
        if let Some(folder) = &self.state_folder {
            _ = std::fs::remove_file(folder.join(GRADE_FILE));
        }
        Err(Failure::Usage(objection))
    }

    /// Returns the model that has this role, or the reason why no functions may be derived.
    pub(super) fn model_for_deriving(&self, role: Role) -> Result<&ModelWriter, String> {
        let model = self.writer.model(role).ok_or(NEEDS_MODEL)?;

        if self.writer.settings.output.review == ReviewMode::Auto
            && let Some(objection) = self.grade.get().and_then(Grade::objection_to_deriving)
        {
            return Err(objection);
        }
        Ok(model)
    }
}
