//! Metrics of publishing to the broker and of consuming from it.

use std::time::Instant;

use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, IntGaugeVec, Opts};
use runtime::telemetry::Collectors;

use crate::{QueueError, QueueName};

/// Counts and times the messages that a process publishes, and counts those that it holds. Clones share the counters.
#[derive(Clone, Debug)]
pub struct BrokerMetrics {
    publishes: IntCounterVec,
    confirm: HistogramVec,
    in_flight: IntGauge,
    pub(super) unacknowledged: IntGaugeVec,
}

impl BrokerMetrics {
    /// Creates the metrics without registering them.
    pub fn unregistered() -> prometheus::Result<Self> {
        let buckets = vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0];
        let metrics = Self {
            publishes: IntCounterVec::new(
                Opts::new(
                    "case2code_broker_publishes_total",
                    "Messages published, by queue and outcome: confirmed or failed. A failed one is published again. \
                     If failures continue, the broker cannot be reached or refuses: look at its alarms.",
                ),
                &["queue", "outcome"],
            )?,
            confirm: HistogramVec::new(
                HistogramOpts::new(
                    "case2code_broker_confirm_seconds",
                    "Time until the broker confirms a message. If it is above a second, the broker's disk is too slow \
                     or an alarm blocks publishing.",
                )
                .buckets(buckets),
                &["queue"],
            )?,
            in_flight: IntGauge::new(
                "case2code_broker_publishes_in_flight",
                "Messages that wait for the broker's confirmation. If this stays above 0 and nothing is confirmed, the \
                 broker blocks publishing: free disk space or memory there.",
            )?,
            unacknowledged: IntGaugeVec::new(
                Opts::new(
                    "case2code_broker_unacknowledged",
                    "Messages that this process has received and not yet acknowledged, by queue. If it holds many while \
                     others are idle, restart it: they go to the others.",
                ),
                &["queue"],
            )?,
        };
        for queue in [QueueName::Functions, QueueName::Inputs, QueueName::Outcomes] {
            for outcome in ["confirmed", "failed"] {
                metrics.publishes.with_label_values(&[queue.as_str(), outcome]);
            }
        }
        Ok(metrics)
    }

    /// All metrics, for registering them.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.publishes.clone()),
            Box::new(self.confirm.clone()),
            Box::new(self.in_flight.clone()),
            Box::new(self.unacknowledged.clone()),
        ]
    }

    /// Counts and times a message that is published to `queue`.
    pub(super) async fn observe(
        &self,
        queue: QueueName,
        publish: impl Future<Output = Result<(), QueueError>>,
    ) -> Result<(), QueueError> {
        self.in_flight.inc();
        let (_in_flight, begun) = (InFlight(&self.in_flight), Instant::now());
        let published = publish.await;
        let outcome = if published.is_ok() { "confirmed" } else { "failed" };
        self.publishes.with_label_values(&[queue.as_str(), outcome]).inc();
        if published.is_ok() {
            self.confirm.with_label_values(&[queue.as_str()]).observe(begun.elapsed().as_secs_f64());
        }
        published
    }
}

/// Counts a message as no longer in flight when this is dropped, also if publishing was cancelled.
struct InFlight<'a>(&'a IntGauge);

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        self.0.dec();
    }
}
