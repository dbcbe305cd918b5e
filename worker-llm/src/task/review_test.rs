//! Decides which judgements the reviewer makes, and whether the worker may derive new functions.
//!
//! With `--review auto`, both depend on the review test. The worker takes the test before its first judgement. The result
//! is the model's [`Grade`].

use std::sync::atomic::Ordering;

use queue::stage::StageError;
use records::review::Judgements;
use runtime::{error::Failure, saved_state};

use super::{GRADE_FILE, LlmWorker, NEEDS_MODEL};
use crate::{grade::Grade, model::ModelWriter, questions::exam, role::Role, settings::ReviewMode};

impl LlmWorker {
    /// Whether functions go through the steps of a review. Most of these need no test of a model.
    pub(super) fn has_reviews(&self) -> bool {
        let is_off = self.writer.settings.output.review == ReviewMode::Off;
        if is_off {
            self.show_in_metrics(Judgements::ALL);
        }
        !is_off && !self.writer.models.is_empty()
    }

    /// Returns the judgements that the reviewer is not asked for. With `--review auto`, the first call takes the test.
    pub(super) async fn untrusted_judgements(&self) -> Result<Judgements, StageError> {
        let untrusted = match (self.writer.settings.output.review, self.writer.model(Role::Reviewer)) {
            (ReviewMode::Auto, Some(reviewer)) => {
                self.grade.get_or_try_init(|| self.take_test(reviewer)).await?.untrusted
            }
            (ReviewMode::On, _) => Judgements::default(),
            _ => Judgements::ALL,
        };
        self.show_in_metrics(untrusted);
        Ok(untrusted)
    }

    fn show_in_metrics(&self, untrusted: Judgements) {
        if let Some(reviewer) = self.writer.model(Role::Reviewer) {
            self.writer
                .metrics()
                .review_enabled
                .with_label_values(&[reviewer.model()])
                .set(untrusted.spare_review().into());
        }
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
        !matches!(self.untrusted_judgements().await, Err(StageError::Deferred))
    }

    /// Whether the test is under way, so that functions wait for it.
    pub fn is_testing(&self) -> bool {
        self.has_begun_test.load(Ordering::Relaxed) && !self.grade.initialized()
    }

    /// The result of the test, once it is known.
    pub fn grade(&self) -> Option<&Grade> {
        self.grade.get()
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
        match self.untrusted_judgements().await {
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
