//! Metrics of publishing to the broker and of consuming from it.

use std::time::Instant;

use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, IntGaugeVec, Opts};
use runtime::telemetry::Collectors;

use crate::{QueueError, QueueName};

/// Counts and times the messages that a process publishes, and counts the messages that the process has received but
/// not yet acknowledged. Clones share the counters.
#[derive(Clone, Debug)]
pub struct BrokerMetrics {
    publishes: IntCounterVec,
    confirm_time: HistogramVec,
    in_flight: IntGauge,
    pub(super) unacknowledged: IntGaugeVec,
}

impl BrokerMetrics {
    /// Creates the metrics without registering them.
    pub fn unregistered() -> prometheus::Result<Self> {
        let metrics = Self {
            publishes: publishes_counter()?,
            confirm_time: confirm_time_histogram()?,
            in_flight: in_flight_gauge()?,
            unacknowledged: unacknowledged_gauge()?,
        };

        // These counters are created with the value 0. Without a first value, Prometheus cannot compute a rate.
        for queue in [QueueName::Functions, QueueName::Inputs, QueueName::Outcomes] {
            for outcome in ["confirmed", "failed"] {
                metrics.publishes.with_label_values(&[queue.as_str(), outcome]);
            }
        }
        Ok(metrics)
    }

    /// Returns all metrics, so that the caller can register them.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.publishes.clone()),
            Box::new(self.confirm_time.clone()),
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
        let _in_flight = InFlightPublish::count_in(&self.in_flight);
        let started = Instant::now();
        let result = publish.await;

        if result.is_ok() {
            self.publishes.with_label_values(&[queue.as_str(), "confirmed"]).inc();
            self.confirm_time.with_label_values(&[queue.as_str()]).observe(started.elapsed().as_secs_f64());
        } else {
            self.publishes.with_label_values(&[queue.as_str(), "failed"]).inc();
        }
        result
    }
}

/// Counts a message as in flight until this is dropped, which also happens if publishing is cancelled.
struct InFlightPublish<'a> {
    gauge: &'a IntGauge,
}

impl<'a> InFlightPublish<'a> {
    fn count_in(gauge: &'a IntGauge) -> Self {
        gauge.inc();
        Self { gauge }
    }
}

impl Drop for InFlightPublish<'_> {
    fn drop(&mut self) {
        self.gauge.dec();
    }
}

fn publishes_counter() -> prometheus::Result<IntCounterVec> {
    let options = Opts::new(
        "case2code_broker_publishes_total",
        "Messages published, by queue and outcome: confirmed or failed. A failed one is published again. \
         If failures continue, the broker cannot be reached or refuses: look at its alarms.",
    );
    IntCounterVec::new(options, &["queue", "outcome"])
}

fn confirm_time_histogram() -> prometheus::Result<HistogramVec> {
    let options = HistogramOpts::new(
        "case2code_broker_confirm_seconds",
        "Time until the broker confirms a message. If it is above a second, the broker's disk is too slow \
         or an alarm blocks publishing.",
    );
    let buckets = vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0];
    HistogramVec::new(options.buckets(buckets), &["queue"])
}

fn in_flight_gauge() -> prometheus::Result<IntGauge> {
    IntGauge::new(
        "case2code_broker_publishes_in_flight",
        "Messages that wait for the broker's confirmation. If this stays above 0 and nothing is confirmed, the \
         broker blocks publishing: free disk space or memory there.",
    )
}

fn unacknowledged_gauge() -> prometheus::Result<IntGaugeVec> {
    let options = Opts::new(
        "case2code_broker_unacknowledged",
        "Messages that this process has received and not yet acknowledged, by queue. If it holds many while \
         others are idle, restart it: they go to the others.",
    );
    IntGaugeVec::new(options, &["queue"])
}
