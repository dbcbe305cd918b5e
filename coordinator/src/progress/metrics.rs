//! The metrics of a coordinator. The help texts say what to do about unusual values.

use std::path::Path;

use collect::Item;
use dataset::output::counts::{RunCounts, RunManifest};
use prometheus::{Gauge, GaugeVec, IntCounter, IntCounterVec, IntGauge, Opts};
use records::reason::Reason;
use runtime::telemetry::Collectors;
use store::{
    run_status::{RunStatus, UsageStatus, unix_time},
    sharding::Sharding,
};

use super::run_metrics::RunMetrics;

/// The metrics of one process. All clones share their values.
#[derive(Clone, Debug)]
pub struct CoordinatorMetrics {
    pub(crate) run: RunMetrics,
    submitted: IntCounterVec,
    pub(crate) window_full: IntGauge,
    pub(crate) expected_items: Gauge,
    outcomes: IntCounter,
    duplicates: IntCounter,
    pub(crate) dead_letters: IntCounter,
    functions: IntCounter,
    accepted: IntCounter,
    samples: IntCounter,
    rejected: IntCounterVec,
    shards: IntCounter,
    open_shards: Gauge,
    items: Gauge,
    last_progress: Gauge,
    totals_time: GaugeVec,
    disk_free: Gauge,
    pub(crate) disk_errors: IntCounter,
}

impl CoordinatorMetrics {
    /// Creates the metrics without registering them. This cannot fail in practice, because all names are constants.
    pub fn unregistered() -> prometheus::Result<Self> {
        let metrics = Self::declare()?;

        // A counter with labels is served only once it has been used. This lets the counters appear with 0 from the start.
        for reason in Reason::ALL {
            metrics.rejected_counter(*reason);
        }
        metrics.submitted.with_label_values(&["function"]);
        Ok(metrics)
    }

    /// Gives each metric its name and its help text.
    fn declare() -> prometheus::Result<Self> {
        Ok(Self {
            run: RunMetrics::unregistered()?,
            submitted: IntCounterVec::new(
                Opts::new(
                    "case2code_submit_items_total",
                    "Items that this process handed to the broker: `function`, or the reason why collect turned it down. \
                     If it does not grow while case2code_submit_window_full is 1, add workers.",
                ),
                &["outcome"],
            )?,
            window_full: IntGauge::new(
                "case2code_submit_window_full",
                "1 while the coordinator begins no function, because the workers have all that they can use.",
            )?,
            expected_items: Gauge::new(
                "case2code_submit_expected_items",
                "An estimate of the items of the run, or of this part. It is rough at first, and improves with each input file.",
            )?,
            outcomes: IntCounter::new(
                "case2code_sink_outcomes_total",
                "Items of the run whose outcome is on disk, earlier processes included. If it does not grow, look for the longest \
                 queue: the workers that read it are too slow or missing.",
            )?,
            duplicates: IntCounter::new(
                "case2code_sink_duplicates_total",
                "Outcomes that came a second time and were dropped. A few after a restart are normal. If there are always \
                 more, a process keeps losing its connection.",
            )?,
            dead_letters: IntCounter::new(
                "case2code_sink_set_aside_total",
                "Messages that do not belong to this run and were moved to `.dead`. `case2code dead` shows them.",
            )?,
            functions: IntCounter::new(
                "case2code_sink_functions_total",
                "Items that the collector has kept, counted when their shard is written.",
            )?,
            accepted: IntCounter::new(
                "case2code_sink_accepted_total",
                "Functions that became samples, counted when their shard is written. The yield is accepted / functions.",
            )?,
            samples: IntCounter::new("case2code_sink_samples_total", "Samples, counted when their shard is written.")?,
            rejected: IntCounterVec::new(
                Opts::new(
                    "case2code_sink_rejected_total",
                    "Items that became no sample, counted when their shard is written. If one reason is much more \
                     frequent than expected, read some of its rows in rejected/.",
                ),
                &["stage", "reason"],
            )?,
            shards: IntCounter::new(
                "case2code_sink_shards_total",
                "Shards whose samples are written, earlier processes included.",
            )?,
            open_shards: Gauge::new(
                "case2code_sink_open_shards",
                "Shards that wait for outcomes. If there are more and more, see `case2code status`.",
            )?,
            items: Gauge::new("case2code_sink_items", "Items of the run; 0 until the whole input is read.")?,
            last_progress: Gauge::new(
                "case2code_sink_last_progress_timestamp_seconds",
                "When the last outcome was written to disk, or the sink started. If this is some minutes ago and the queues \
                 are not empty, see `case2code status`.",
            )?,
            totals_time: GaugeVec::new(
                Opts::new(
                    "case2code_totals_time_seconds",
                    "When this process last updated the totals of its run's `items`, or of its `usage`. It is absent until \
                     the process knows them. If a run has had several processes, the one with the latest time is right.",
                ),
                &["of"],
            )?,
            disk_free: Gauge::new(
                "case2code_sink_disk_free_bytes",
                "Free space on the disk of the output folder. On a full disk the sink waits and loses nothing.",
            )?,
            disk_errors: IntCounter::new(
                "case2code_sink_disk_errors_total",
                "Failed attempts to write to the disk, which may be full. The sink tries again every second.",
            )?,
        })
    }

    /// The metrics that a run can serve before it has read its output.
    pub fn state_collectors(&self) -> Collectors {
        vec![Box::new(self.last_progress.clone()), Box::new(self.run.state.clone()), Box::new(self.run.parts.clone())]
    }

    /// The counters that include the work of earlier processes.
    pub fn total_collectors(&self) -> Collectors {
        vec![
            Box::new(self.outcomes.clone()),
            Box::new(self.functions.clone()),
            Box::new(self.accepted.clone()),
            Box::new(self.samples.clone()),
            Box::new(self.rejected.clone()),
            Box::new(self.shards.clone()),
        ]
    }

    /// All other metrics.
    pub fn other_collectors(&self) -> Collectors {
        let mut collectors: Collectors = vec![
            Box::new(self.submitted.clone()),
            Box::new(self.window_full.clone()),
            Box::new(self.expected_items.clone()),
            Box::new(self.totals_time.clone()),
            Box::new(self.duplicates.clone()),
            Box::new(self.dead_letters.clone()),
            Box::new(self.open_shards.clone()),
            Box::new(self.items.clone()),
            Box::new(self.disk_free.clone()),
            Box::new(self.disk_errors.clone()),
        ];
        collectors.extend(self.run.collectors());
        collectors
    }

    /// Sets the metrics to the status of the run. `sum_up_shards` returns the counts of all written shards. It is called only
    /// if a shard has been written since the last update.
    pub fn update(&self, run_status: &RunStatus, sum_up_shards: impl FnOnce() -> RunCounts) {
        if run_status.outcomes > self.outcomes.get() {
            self.note_progress();
        }
        let has_new_shards = run_status.written > self.shards.get();

        raise_to(&self.outcomes, run_status.outcomes);
        raise_to(&self.duplicates, run_status.duplicates);
        raise_to(&self.shards, run_status.written);
        self.open_shards.set(run_status.open as f64);
        self.items.set(run_status.items.unwrap_or(0) as f64);

        if has_new_shards {
            self.show_written(sum_up_shards());
        }

        // A process with a new work folder has 0 outcomes until it has restored the run. Until then, the timestamp of
        // its totals is not set, because readers of the metrics use the totals of the process with the latest
        // timestamp.
        if run_status.outcomes > 0 {
            self.note_known_items();
        }
    }

    fn show_written(&self, counts: RunCounts) {
        raise_to(&self.functions, counts.functions());
        raise_to(&self.accepted, counts.accepted);
        raise_to(&self.samples, counts.samples);
        for (reason, items) in counts.rejected_by_reason {
            raise_to(&self.rejected_counter(reason), items);
        }
    }

    fn rejected_counter(&self, reason: Reason) -> IntCounter {
        self.rejected.with_label_values(&[reason.stage().as_str(), reason.as_str()])
    }

    /// Notes that the totals of the items are up to date.
    pub(crate) fn note_known_items(&self) {
        self.totals_time.with_label_values(&["items"]).set(unix_time());
    }

    /// `before` is the usage that this process has shown last.
    pub(crate) fn show_usage(&self, usage: UsageStatus, before: Option<UsageStatus>) {
        self.run.show_usage(usage, before);
        self.totals_time.with_label_values(&["usage"]).set(unix_time());
    }

    /// Counts items that this process has published.
    pub(crate) fn count_submitted(&self, items: &[Item]) {
        for item in items {
            let outcome = match &item.outcome {
                Ok(_) => "function",
                Err(rejection) => rejection.reason.as_str(),
            };
            self.submitted.with_label_values(&[outcome]).inc();
        }
    }

    /// Counts items that the collector has rejected. They are not published, but wait on disk in the spool.
    pub(crate) fn count_spooled(&self, reason: Reason, items: u64) {
        self.submitted.with_label_values(&[reason.as_str()]).inc_by(items);
    }

    /// Sets the time of the last progress to now.
    pub(crate) fn note_progress(&self) {
        self.last_progress.set(unix_time());
    }

    /// Sets the metrics to the counts of a run that an earlier process has finished.
    pub fn show_finished(&self, run: RunManifest) {
        if let Some(usage) = UsageStatus::of_finished(&run.usage) {
            self.show_usage(usage, None);
        }

        let items = run.counts.items;
        let written = Sharding::of(&run.identity).count(items);
        let status = RunStatus { items: Some(items), outcomes: items, written, ..RunStatus::default() };
        self.update(&status, || run.counts);
        self.note_known_items();
    }

    /// Measures the free space on the disk of `folder`.
    pub fn measure_disk(&self, folder: &Path) {
        if let Ok(disk) = nix::sys::statvfs::statvfs(folder) {
            self.disk_free.set(disk.blocks_available() as f64 * disk.fragment_size() as f64);
        }
    }
}

/// Raises a counter to a total. Prometheus counters can only be incremented.
fn raise_to(counter: &IntCounter, total: u64) {
    counter.inc_by(total.saturating_sub(counter.get()));
}
