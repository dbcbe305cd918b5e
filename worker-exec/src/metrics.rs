//! Counts the answers of a model that were checked in a sandbox during a review, by what the check has found.

use prometheus::{IntCounter, IntCounterVec, Opts};
use records::review::{Attempt, Review};
use runtime::telemetry::Collectors;

/// Each kind of check with its possible outcomes. These are the values of the labels `check` and `outcome`.
const OUTCOMES_BY_CHECK: [(&str, &[&str]); 6] = [
    ("derive", &["taken", "refused"]),
    ("rewrite", &["equal", "refused"]),
    ("generator", &["taken", "repaired", "refused"]),
    ("questions", &["shown"]),
    ("variants", &["made"]),
    ("attempt", &["passed", "differed", "failed", "unknown"]),
];

/// Counts the checks of reviews. Clones share the counters.
#[derive(Clone)]
pub struct CheckMetrics {
    checks: IntCounterVec,
}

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

        // Each counter is created with the value 0. Without a first value, Prometheus cannot compute a rate.
        for (check, outcomes) in OUTCOMES_BY_CHECK {
            for outcome in outcomes {
                checks.with_label_values(&[check, outcome]);
            }
        }
        Ok(Self { checks })
    }

    /// Returns all metrics, so that the caller can register them.
    pub fn collectors(&self) -> Collectors {
        vec![Box::new(self.checks.clone())]
    }

    /// Counts a function that a model has derived from another one.
    pub(crate) fn count_derivation(&self, is_taken: bool) {
        self.counter("derive", if is_taken { "taken" } else { "refused" }).inc();
    }

    pub(crate) fn count_variants(&self, count: usize) {
        self.counter("variants", "made").inc_by(count as u64);
    }

    /// Counts all checks of a finished review.
    pub(crate) fn count_review(&self, review: &Review) {
        self.counter("questions", "shown").inc_by(review.questions.into());

        if review.rewrite.is_some() {
            self.counter("rewrite", "equal").inc();
        }
        if review.refused_rewrite.is_some() {
            self.counter("rewrite", "refused").inc();
        }

        if review.generator.is_some() {
            let is_repaired = review.refused_generator.is_some();
            self.counter("generator", if is_repaired { "repaired" } else { "taken" }).inc();
        } else if review.refused_generator.is_some() {
            self.counter("generator", "refused").inc();
        }

        if review.attempt != Attempt::None {
            // The label is the name that the variant has in JSON.
            let outcome = serde_json::json!(review.attempt);
            self.counter("attempt", outcome.as_str().unwrap_or_default()).inc();
        }
    }

    fn counter(&self, check: &str, outcome: &str) -> IntCounter {
        self.checks.with_label_values(&[check, outcome])
    }
}
