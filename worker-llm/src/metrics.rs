//! Prometheus metrics of the writer. Their help texts also make up `docs/metrics.md`.

use prometheus::{IntCounter, IntCounterVec, IntGaugeVec, Opts};
use runtime::telemetry::Collectors;

/// All metrics of a writer and its client. Clones share their values.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// The metrics of the requests to the servers.
    pub client: llm::Metrics,
    pub(crate) written: IntCounterVec,
    pub(crate) asked_again: IntCounterVec,
    pub(crate) repairs: IntCounterVec,
    pub(crate) mutated_inputs: IntCounter,
    pub(crate) schemas_refused: IntCounter,
    pub(crate) review_answers: IntCounterVec,
    pub(crate) review_enabled: IntGaugeVec,
}

impl Metrics {
    /// Creates the metrics without a registry.
    ///
    /// # Errors
    /// Never in practice, because all names are valid constants.
    pub fn unregistered() -> prometheus::Result<Self> {
        let counter = |name: &str, help: &str, labels: &[&str]| IntCounterVec::new(Opts::new(name, help), labels);
        Ok(Self {
            client: llm::Metrics::unregistered()?,
            written: counter(
                "case2code_writer_written_total",
                "Functions that got inputs, by method. If most are `salvaged` or `repaired`, the model is too \
                 small for the prompt: try --structured json.",
                &["method"],
            )?,
            asked_again: counter(
                "case2code_writer_asked_again_total",
                "Requests sent again because the answer was cut short (`salvaged`) or unusable, by reason. If \
                 many are `salvaged`, raise --max-tokens.",
                &["reason"],
            )?,
            repairs: counter(
                "case2code_writer_repairs_total",
                "Calls that showed the model what went wrong, by cause (its answer or the sandbox) and outcome. \
                 If few of them give inputs, --repair 0 saves their tokens.",
                &["cause", "outcome"],
            )?,
            mutated_inputs: IntCounter::new(
                "case2code_writer_mutated_inputs_total",
                "Inputs that --inputs added by changing others. They cost no tokens.",
            )?,
            schemas_refused: IntCounter::new(
                "case2code_writer_schemas_refused_total",
                "Requests with a JSON schema that the server refused. They were sent again without it. If the server \
                 accepts no schemas, use --structured off.",
            )?,
            review_answers: counter(
                "case2code_review_answers_total",
                "Answers in reviews, by step (`review`, `fix`, `further_calls`, `generator`, `rewrite`, `attempt`, `calls`) and outcome: `usable`, `unusable`, `cut_off`, \
                 or the fault that a review has found. If many are cut off, raise --max-tokens.",
                &["step", "outcome"],
            )?,
            review_enabled: IntGaugeVec::new(
                Opts::new(
                    "case2code_review_enabled",
                    "1 if this worker's model makes all judgements of a review, and 0 if --review is off or the model has \
                     failed a part of its test. It appears with the first judgement. All workers of a run should agree.",
                ),
                &["model"],
            )?,
        })
    }

    /// Returns all metrics, so that the caller can register them.
    pub fn collectors(&self) -> Collectors {
        let writer_metrics: Collectors = vec![
            Box::new(self.written.clone()),
            Box::new(self.asked_again.clone()),
            Box::new(self.repairs.clone()),
            Box::new(self.mutated_inputs.clone()),
            Box::new(self.schemas_refused.clone()),
            Box::new(self.review_answers.clone()),
            Box::new(self.review_enabled.clone()),
        ];
        self.client.collectors().into_iter().chain(writer_metrics).collect()
    }
}
