//! Counts what the interpreter has found out about the model's answers.

use prometheus::{IntCounterVec, Opts};
use records::review::{Attempt, Review};
use runtime::telemetry::Collectors;

/// The checks of finished reviews.
#[derive(Clone)]
pub struct CheckMetrics(IntCounterVec);

impl CheckMetrics {
    /// Creates the metrics without a registry.
    ///
    /// # Errors
    /// Never in practice, because all names are valid constants.
    pub fn unregistered() -> prometheus::Result<Self> {
        let help = "Answers of the reviewing model that a sandbox has checked. A function of `derive` is `taken` or `refused`. A \
                    `rewrite` is `equal` or `refused`. A \
                    `generator` is `taken`, `repaired` or `refused`. The `questions` of a blind reader are `shown`. Its \
                    `attempt` has `passed`, `differed` or `failed`, or is `unknown`. `variants` are `made`. If most rewrites are refused, the model is too weak.";
        let checks = IntCounterVec::new(Opts::new("case2code_review_checks_total", help), &["check", "outcome"])?;
        for (check, outcomes) in [
            ("derive", "taken refused"),
            ("rewrite", "equal refused"),
            ("generator", "taken repaired refused"),
            ("questions", "shown"),
            ("variants", "made"),
            ("attempt", "passed differed failed unknown"),
        ] {
            outcomes.split(' ').for_each(|outcome| drop(checks.with_label_values(&[check, outcome])));
        }
        Ok(Self(checks))
    }

    /// All metrics, for a registry.
    pub fn collectors(&self) -> Collectors {
        vec![Box::new(self.0.clone())]
    }

    pub(crate) fn count_derivation(&self, is_taken: bool) {
        self.0.with_label_values(&["derive", if is_taken { "taken" } else { "refused" }]).inc();
    }

    pub(crate) fn count_variants(&self, count: usize) {
        self.0.with_label_values(&["variants", "made"]).inc_by(count as u64);
    }

    pub(crate) fn count(&self, review: &Review) {
        let attempt = serde_json::json!(review.attempt);
        let outcomes = [
            ("rewrite", "equal", review.rewrite.is_some()),
            ("rewrite", "refused", review.refused_rewrite.is_some()),
            ("generator", "taken", review.generator.is_some() && review.refused_generator.is_none()),
            ("generator", "repaired", review.generator.is_some() && review.refused_generator.is_some()),
            ("generator", "refused", review.generator.is_none() && review.refused_generator.is_some()),
            ("attempt", attempt.as_str().unwrap_or_default(), review.attempt != Attempt::None),
        ];
        self.0.with_label_values(&["questions", "shown"]).inc_by(review.questions.into());
        for (check, outcome, _) in outcomes.into_iter().filter(|(.., applies)| *applies) {
            self.0.with_label_values(&[check, outcome]).inc();
        }
    }
}
