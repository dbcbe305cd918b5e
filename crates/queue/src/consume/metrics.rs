//! Metrics of a stage.

use std::time::SystemTime;

use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry};
use records::reason::{Reason, StageName};
use runtime::telemetry::{Collectors, register};

/// Counts and times the records that a stage processes.
#[derive(Clone)]
pub struct StageMetrics {
    pub(super) done: IntCounterVec,
    pub(super) failed: IntCounterVec,
    pub(super) duration: HistogramVec,
    received: IntCounterVec,
    queue_wait: HistogramVec,
    in_flight: IntGaugeVec,
    slots: IntGaugeVec,
}

/// Counts a record as in flight until it is dropped.
pub(super) struct InFlightRecord(IntGauge);

impl Drop for InFlightRecord {
    fn drop(&mut self) {
        self.0.dec();
    }
}

impl StageMetrics {
    /// Creates the metrics without registering them.
    pub fn unregistered() -> prometheus::Result<Self> {
        let done = Opts::new(
            "case2code_stage_done_total",
            "Records processed, by outcome: pass, repair, review (a step of one), or the reason of the rejection. If \
             one reason dominates, read some of its rows in rejected/.",
        );
        let failed = Opts::new(
            "case2code_stage_failed_total",
            "Failed attempts, which are retried later. `unavailable`: a service is down, look at it. `failed`: the \
             service works but fails for some records, which are rejected as poison in the end.",
        );
        let duration = HistogramOpts::new(
            "case2code_stage_duration_seconds",
            "Time to process one record, without waiting in queues. If it grows while the load does not, the service \
             behind the stage is slow.",
        );
        let buckets = vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 100.0, 300.0];
        let received = Opts::new(
            "case2code_stage_received_total",
            "Records taken from the queue, redeliveries included. If it is far above done + failed, look for workers \
             that crash.",
        );
        let queue_wait = HistogramOpts::new(
            "case2code_stage_queue_wait_seconds",
            "Time from publishing a record in a fleet until its work begins, by the clocks of two machines. If it \
             grows, add workers to this stage.",
        );
        let waits = vec![0.1, 1.0, 5.0, 15.0, 60.0, 300.0, 900.0, 3_600.0, 14_400.0, 86_400.0];
        let in_flight = Opts::new(
            "case2code_stage_in_flight",
            "Records that are being processed. If it is near 0 while the queue is long, the stage is stuck.",
        );
        let slots = Opts::new(
            "case2code_stage_slots",
            "Largest number of records that this process works on at once. It follows from --concurrency or --slots.",
        );
        Ok(Self {
            received: IntCounterVec::new(received, &["stage"])?,
            queue_wait: HistogramVec::new(queue_wait.buckets(waits), &["stage"])?,
            in_flight: IntGaugeVec::new(in_flight, &["stage"])?,
            slots: IntGaugeVec::new(slots, &["stage"])?,
            done: IntCounterVec::new(done, &["stage", "outcome"])?,
            failed: IntCounterVec::new(failed, &["stage", "reason"])?,
            duration: HistogramVec::new(duration.buckets(buckets), &["stage"])?,
        })
    }

    /// Creates and registers the metrics.
    pub fn register(registry: &Registry) -> prometheus::Result<Self> {
        let metrics = Self::unregistered()?;
        register(registry, metrics.collectors())?;
        Ok(metrics)
    }

    /// All metrics, for registering them.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.done.clone()),
            Box::new(self.failed.clone()),
            Box::new(self.duration.clone()),
            Box::new(self.received.clone()),
            Box::new(self.queue_wait.clone()),
            Box::new(self.in_flight.clone()),
            Box::new(self.slots.clone()),
        ]
    }

    /// Counts a record whose work begins.
    pub(super) fn receive(&self, stage: StageName, published: Option<SystemTime>) -> InFlightRecord {
        let labels = [stage.as_str()];
        self.received.with_label_values(&labels).inc();
        if let Some(published) = published {
            // The publisher's clock may be ahead of ours.
            self.queue_wait.with_label_values(&labels).observe(published.elapsed().unwrap_or_default().as_secs_f64());
        }
        let in_flight = self.in_flight.with_label_values(&labels);
        in_flight.inc();
        InFlightRecord(in_flight)
    }

    /// Sets the first values of a stage. Without a first value, Prometheus cannot compute a rate.
    pub(super) fn begin(&self, stage: StageName, outcomes: &[&'static str]) {
        self.received.with_label_values(&[stage.as_str()]);
        self.queue_wait.with_label_values(&[stage.as_str()]);
        self.in_flight.with_label_values(&[stage.as_str()]);
        self.duration.with_label_values(&[stage.as_str()]);
        for reason in ["unavailable", "failed"] {
            self.failed.with_label_values(&[stage.as_str(), reason]);
        }
        let reasons = Reason::ALL.iter().filter(|reason| reason.stage() == stage || **reason == Reason::Poison);
        for outcome in reasons.map(|reason| reason.as_str()).chain(outcomes.iter().copied()) {
            self.done.with_label_values(&[stage.as_str(), outcome]);
        }
    }

    pub(super) fn set_slots(&self, stage: StageName, slots: usize) {
        self.slots.with_label_values(&[stage.as_str()]).set(slots as i64);
    }
}
