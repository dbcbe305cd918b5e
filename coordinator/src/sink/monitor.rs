//! Shows how far a run is while its sink works: in the progress line, the metrics and `case2code status`.

use std::{
    convert::Infallible,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use dataset::output::counts::RunManifest;
use llm::budget::Budget;
use queue::rabbitmq::RabbitQueue;
use records::message::RunOpen;
use runtime::{
    error::Failure,
    progress::Progress,
    telemetry::{Collectors, Telemetry, register},
};
use tokio::sync::watch;

use super::shards::Shards;
use crate::part::Part;
use crate::progress::{
    found::Found,
    metrics::CoordinatorMetrics,
    run_metrics::CoordinatorState,
    run_status::{FunctionProgress, RunStatus, UsageStatus},
};

pub const PUBLISH_INTERVAL: Duration = Duration::from_secs(2);
const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// The current status and the metrics of a run. The sink updates them. All clones share their values.
#[derive(Clone)]
pub struct RunMonitor {
    pub status: watch::Sender<RunStatus>,
    pub metrics: CoordinatorMetrics,
    /// The open run, and the settings of its workers as JSON.
    pub run: watch::Sender<Option<(RunOpen, Vec<String>)>>,
    pub found: watch::Sender<Found>,
    shows_state: Arc<AtomicBool>,
    /// How many further names of models the log has mentioned.
    logged_names: Arc<AtomicUsize>,
}

impl RunMonitor {
    fn new() -> Result<Self, Failure> {
        Ok(Self {
            status: watch::Sender::default(),
            metrics: CoordinatorMetrics::unregistered()?,
            run: watch::Sender::default(),
            found: watch::Sender::default(),
            shows_state: Arc::default(),
            logged_names: Arc::default(),
        })
    }

    /// The monitor of `sink`. Registers its metrics and `others`.
    pub fn of_sink(telemetry: &Telemetry, others: Collectors) -> Result<Self, Failure> {
        let monitor = Self::new()?;
        monitor.register_state(telemetry)?;
        telemetry.register_totals(monitor.metrics.total_collectors())?;
        register(&telemetry.registry, monitor.metrics.sink_collectors())?;
        register(&telemetry.registry, others)?;
        Ok(monitor)
    }

    /// Creates the monitor for the command `run`. Its metrics are not served until they are registered.
    pub fn of_run(part: Part) -> Result<Self, Failure> {
        let monitor = Self::new()?;
        monitor.metrics.run.show_state(CoordinatorState::Starting);
        monitor.metrics.run.parts.set(part.count as f64);
        Ok(monitor)
    }

    /// Registers the metrics that are known before the output is read.
    pub fn register_state(&self, telemetry: &Telemetry) -> Result<(), Failure> {
        if !self.shows_state.swap(true, Ordering::Relaxed) {
            self.metrics.note_progress();
            register(&telemetry.registry, self.metrics.state_collectors())?;
        }
        Ok(())
    }

    pub fn shows_state(&self) -> bool {
        self.shows_state.load(Ordering::Relaxed)
    }

    /// Registers all metrics of a run, and `others`. `out` is the folder whose free space is shown. On a fleet, name the
    /// run first, or its first series lack the label `run`.
    pub fn register(&self, telemetry: &Telemetry, out: &Path, others: Collectors) -> Result<(), Failure> {
        self.status.send_modify(|status| status.functions = Some(FunctionProgress::default()));
        self.metrics.measure_disk(out);
        telemetry.register_totals(self.metrics.total_collectors())?;
        for collectors in [self.metrics.sink_collectors(), self.metrics.submit_collectors(), others] {
            register(&telemetry.registry, collectors)?;
        }
        self.register_state(telemetry)
    }

    /// Whether this is the monitor of a `run`, and is registered.
    fn counts_functions(&self) -> bool {
        self.status.borrow().functions.is_some()
    }

    fn change_functions(&self, change: impl FnOnce(&mut FunctionProgress)) {
        self.status.send_modify(|status| {
            if let Some(functions) = &mut status.functions {
                change(functions);
                self.metrics.run.show_functions(*functions);
            }
        });
    }

    /// Notes that the remaining functions of a run begin.
    pub fn begin(&self, shards: &Shards) {
        self.update(shards);
        let (functions, items) = (shards.functions().0, shards.run_status().outcomes);
        self.found.send_replace(Found { functions, items, is_complete: false });
        self.metrics.note_progress();
        self.metrics.note_known_items();
        self.metrics.run.show_state(CoordinatorState::Running);
    }

    /// Takes over the counts of a run that an earlier process has finished.
    pub fn show_finished(&self, run: RunManifest) {
        let done = run.counts.functions();
        self.change_functions(|functions| (functions.done, functions.resumed) = (done, done));
        self.metrics.show_finished(run);
    }

    /// Shows how a run has ended.
    pub fn end(&self, result: &Result<(), Failure>) {
        self.estimate_functions();
        self.change_functions(|functions| {
            functions.seconds_left = result.is_ok().then_some(0.0);
            if result.is_ok() {
                functions.expected = Some(functions.done);
            }
        });
        self.metrics.run.show_state(match result {
            Ok(()) if !self.counts_functions() => CoordinatorState::Stopped, // it has only collected
            _ => CoordinatorState::after(result, self.status.borrow().usage),
        });
    }

    fn estimate_functions(&self) {
        let found = *self.found.borrow();
        self.change_functions(|functions| {
            functions.expected = found.expected_functions(self.metrics.expected_items.get() as u64);
            functions.is_exact = found.is_complete;
        });
    }

    pub fn update(&self, shards: &Shards) {
        self.status.send_modify(|status| *status = shards.run_status().after(status));
        let (resumed, added) = shards.functions();
        self.change_functions(|functions| (functions.done, functions.resumed) = (resumed + added, resumed));
        self.metrics.update(&self.status.borrow(), || shards.total().to_counts());
        let workers = &shards.state().workers;
        if let Some(run) =
            shards.run().filter(|_| self.run.borrow().as_ref().is_none_or(|(_, known)| known.len() != workers.len()))
        {
            self.run.send_replace(Some((run.clone(), workers.clone())));
        }
    }

    /// Counts a failed function at once. Its shard may be written much later.
    pub fn count_failure(&self) {
        self.status.send_modify(|status| status.failed += 1);
    }

    pub fn show_usage(&self, budget: &Budget) {
        let total = budget.total();
        let usage = UsageStatus::new(&total, budget.cost(), budget.share_of(&total));
        self.metrics.show_usage(usage, self.status.borrow().usage);

        let changed_models = total.answered_by.changes();
        let further_names = total.answered_by.further_names();
        if self.logged_names.fetch_max(further_names, Ordering::Relaxed) < further_names {
            changed_models.iter().for_each(|changes| tracing::warn!("{changes}"));
        }
        self.status.send_modify(|status| {
            status.usage = Some(usage);
            status.changed_models = changed_models;
        });
    }

    /// Publishes the status for `case2code status`.
    pub async fn publish(&self, queue: &RabbitQueue) {
        let status = serde_json::json!(*self.status.borrow()).to_string();
        if let Err(error) = queue.tell(status.as_bytes()).await {
            tracing::debug!(%error, "could not publish the status of the run");
        }
    }

    pub async fn keep_publishing(&self, queue: &RabbitQueue) -> Infallible {
        loop {
            tokio::time::sleep(PUBLISH_INTERVAL).await;
            self.publish(queue).await;
        }
    }

    /// Shows the progress of the run in the folder `out`, and measures the free space there.
    pub async fn watch(
        &self,
        out: &Path,
        budget: Option<&Budget>,
        waits_for: impl Fn() -> Option<&'static str>,
    ) -> Infallible {
        let mut progress = Progress::start(if self.counts_functions() { "functions" } else { "outcomes" });
        loop {
            tokio::time::sleep(REDRAW_INTERVAL).await;
            self.metrics.measure_disk(out);
            if let Some(budget) = budget {
                progress.waits_for(waits_for());
                self.show_usage(budget);
            }
            self.estimate_functions();
            self.draw(&mut progress);
            self.change_functions(|it| it.seconds_left = progress.time_left().map(|left| left.as_secs_f64()));
        }
    }

    fn draw(&self, progress: &mut Progress) {
        let RunStatus { items, outcomes, samples, functions, usage, .. } = *self.status.borrow();
        let note = match usage {
            Some(UsageStatus { cost: Some(cost), .. }) => format!("cost {cost:.2}, {samples} samples written"),
            Some(UsageStatus { tokens: tokens @ 1.., .. }) => format!("{tokens} tokens, {samples} samples written"),
            _ => format!("{samples} samples written"),
        };
        let Some(FunctionProgress { done, expected, is_exact, .. }) = functions else {
            return progress.update(outcomes, items, note);
        };
        progress.estimate(expected.unwrap_or(0));
        progress.update(done, expected.filter(|_| is_exact), note);
    }
}
