//! The Prometheus metrics of a stage: how many records it takes, what becomes of them, and how long they take.

use std::time::{Duration, SystemTime};

use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry};
use records::reason::{Reason, StageName};
use runtime::telemetry::{Collectors, register};

/// Counts and times the records that a stage processes.
#[derive(Clone)]
pub struct StageMetrics {
    done: IntCounterVec,
    failed: IntCounterVec,
    duration: HistogramVec,
    received: IntCounterVec,
    queue_wait: HistogramVec,
    in_flight: IntGaugeVec,
    slots: IntGaugeVec,
}

/// A guard. Its record counts as in flight (being processed) until the guard is dropped.
pub(super) struct InFlightRecord {
    gauge: IntGauge,
}

impl Drop for InFlightRecord {
    fn drop(&mut self) {
        self.gauge.dec();
    }
}

impl StageMetrics {
    /// Creates the metrics without registering them.
    pub fn unregistered() -> prometheus::Result<Self> {
        Ok(Self {
            received: received_counter()?,
            queue_wait: queue_wait_histogram()?,
            in_flight: in_flight_gauge()?,
            slots: slots_gauge()?,
            done: done_counter()?,
            failed: failed_counter()?,
            duration: duration_histogram()?,
        })
    }

    /// Creates and registers the metrics.
    pub fn register(registry: &Registry) -> prometheus::Result<Self> {
        let metrics = Self::unregistered()?;
        register(registry, metrics.collectors())?;
        Ok(metrics)
    }

    /// Returns all metrics, so that the caller can register them.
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

    /// Creates all time series of a stage with the value 0. Without a first value, Prometheus cannot compute a rate.
    pub(super) fn initialize(&self, stage: StageName, outcomes: &[&'static str]) {
        let labels = [stage.as_str()];
        self.received.with_label_values(&labels);
        self.queue_wait.with_label_values(&labels);
        self.in_flight.with_label_values(&labels);
        self.duration.with_label_values(&labels);

        for reason in ["unavailable", "failed"] {
            self.failed.with_label_values(&[stage.as_str(), reason]);
        }

        // Besides its own reasons, every stage can reject a record as *poison*: unreadable, or failing on every
        // attempt.
        let rejection_reasons =
            Reason::ALL.iter().filter(|reason| reason.stage() == stage || **reason == Reason::Poison);
        for outcome in rejection_reasons.map(|reason| reason.as_str()).chain(outcomes.iter().copied()) {
            self.done.with_label_values(&[stage.as_str(), outcome]);
        }
    }

    /// Counts a record that a stage has received. With `published`, it also measures how long the record was in the
    /// queue.
    pub(super) fn count_received(&self, stage: StageName, published: Option<SystemTime>) -> InFlightRecord {
        let labels = [stage.as_str()];
        self.received.with_label_values(&labels).inc();

        if let Some(published) = published {
            // If the publisher's clock is ahead of ours, the wait counts as zero.
            let wait = published.elapsed().unwrap_or_default();
            self.queue_wait.with_label_values(&labels).observe(wait.as_secs_f64());
        }

        let gauge = self.in_flight.with_label_values(&labels);
        gauge.inc();
        InFlightRecord { gauge }
    }

    /// Counts a record that the stage has passed or rejected.
    pub(super) fn count_done(&self, stage: StageName, outcome: &str) {
        self.done.with_label_values(&[stage.as_str(), outcome]).inc();
    }

    /// Counts an attempt that failed because a service is down.
    pub(super) fn count_unavailable(&self, stage: StageName) {
        self.failed.with_label_values(&[stage.as_str(), "unavailable"]).inc();
    }

    /// Counts an attempt that failed although the service works.
    pub(super) fn count_failed(&self, stage: StageName) {
        self.failed.with_label_values(&[stage.as_str(), "failed"]).inc();
    }

    /// Records how long an attempt took.
    pub(super) fn observe_duration(&self, stage: StageName, duration: Duration) {
        self.duration.with_label_values(&[stage.as_str()]).observe(duration.as_secs_f64());
    }

    pub(super) fn set_slots(&self, stage: StageName, slots: usize) {
        self.slots.with_label_values(&[stage.as_str()]).set(slots as i64);
    }
}

fn done_counter() -> prometheus::Result<IntCounterVec> {
    let options = Opts::new(
        "case2code_stage_done_total",
        "Records processed, by outcome: pass, repair, review (a step of one), or the reason of the rejection. If \
         one reason dominates, read some of its rows in rejected/.",
    );
    IntCounterVec::new(options, &["stage", "outcome"])
}

fn failed_counter() -> prometheus::Result<IntCounterVec> {
    let options = Opts::new(
        "case2code_stage_failed_total",
        "Failed attempts, which are retried later. `unavailable`: a service is down, look at it. `failed`: the \
         service works but fails for some records, which are rejected as poison in the end.",
    );
    IntCounterVec::new(options, &["stage", "reason"])
}

fn duration_histogram() -> prometheus::Result<HistogramVec> {
    let options = HistogramOpts::new(
        "case2code_stage_duration_seconds",
        "Time to process one record, without waiting in queues. If it grows while the load does not, the service \
         behind the stage is slow.",
    );
    let buckets = vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 100.0, 300.0];
    HistogramVec::new(options.buckets(buckets), &["stage"])
}

fn received_counter() -> prometheus::Result<IntCounterVec> {
    let options = Opts::new(
        "case2code_stage_received_total",
        "Records taken from the queue, redeliveries included. If it is far above done + failed, look for workers \
         that crash.",
    );
    IntCounterVec::new(options, &["stage"])
}

fn queue_wait_histogram() -> prometheus::Result<HistogramVec> {
    let options = HistogramOpts::new(
        "case2code_stage_queue_wait_seconds",
        "Time from publishing a record in a fleet until its work begins, by the clocks of two machines. If it \
         grows, add workers to this stage.",
    );
    let buckets = vec![0.1, 1.0, 5.0, 15.0, 60.0, 300.0, 900.0, 3_600.0, 14_400.0, 86_400.0];
    HistogramVec::new(options.buckets(buckets), &["stage"])
}

fn in_flight_gauge() -> prometheus::Result<IntGaugeVec> {
    let options = Opts::new(
        "case2code_stage_in_flight",
        "Records that are being processed. If it is near 0 while the queue is long, the stage is stuck.",
    );
    IntGaugeVec::new(options, &["stage"])
}

fn slots_gauge() -> prometheus::Result<IntGaugeVec> {
    let options = Opts::new(
        "case2code_stage_slots",
        "Largest number of records that this process works on at once. It follows from --concurrency or --slots.",
    );
    IntGaugeVec::new(options, &["stage"])
}
