//! Shows how far a run is while its sink works: in the progress line, the metrics and `case2code status`.

use std::{
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use dataset::output::counts::RunManifest;
use llm::budget::Budget;
use queue::rabbitmq::RabbitQueue;
use records::message::RunOpen;
use runtime::{
    error::Failure,
    progress::ProgressDisplay,
    telemetry::{Collectors, Telemetry, register},
    timers,
};
use tokio::sync::watch;

use super::shards::Shards;
use crate::{
    part::Part,
    progress::{
        found::CollectedCounts,
        metrics::CoordinatorMetrics,
        run_metrics::CoordinatorState,
        run_status::{FunctionProgress, RunStatus, UsageStatus},
    },
};

/// How often the progress line is drawn.
const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// The current status and the metrics of a run. The sink updates them. All clones share their values.
#[derive(Clone)]
pub struct RunMonitor {
    pub status: watch::Sender<RunStatus>,
    pub metrics: CoordinatorMetrics,
    /// The run and its workers. `None` until the run is open.
    pub run: watch::Sender<Option<RunWithWorkers>>,
    /// What the collector has found so far.
    pub found: watch::Sender<CollectedCounts>,
    /// The first item that was unfinished when the work ended.
    pub reached_item: Arc<AtomicU64>,
    /// Whether [`Self::register_state`] was called.
    is_state_registered: Arc<AtomicBool>,
    /// The server may answer under another model name than at first. This is the number of such new names for which a
    /// warning has been logged.
    logged_model_names: Arc<AtomicUsize>,
}

/// An open run, and the workers that have sent outcomes for it.
#[derive(Clone)]
pub struct RunWithWorkers {
    pub run: RunOpen,
    /// The settings of the workers, each as JSON.
    pub workers: Vec<String>,
}

impl RunMonitor {
    fn new() -> Result<Self, Failure> {
        Ok(Self {
            status: watch::Sender::default(),
            metrics: CoordinatorMetrics::unregistered()?,
            run: watch::Sender::default(),
            found: watch::Sender::default(),
            reached_item: Arc::default(),
            is_state_registered: Arc::default(),
            logged_model_names: Arc::default(),
        })
    }

    /// Creates the monitor for the command `sink`. Registers its metrics, and also `other_metrics`.
    pub fn of_sink(telemetry: &Telemetry, other_metrics: Collectors) -> Result<Self, Failure> {
        let monitor = Self::new()?;

        monitor.register_state(telemetry)?;
        telemetry.register_totals(monitor.metrics.total_collectors())?;
        register(&telemetry.registry, monitor.metrics.sink_collectors())?;
        register(&telemetry.registry, other_metrics)?;
        Ok(monitor)
    }

    /// Creates the monitor for the command `run`. Its metrics are not served until they are registered.
    pub fn of_run(part: Part) -> Result<Self, Failure> {
        let monitor = Self::new()?;
        monitor.metrics.run.show_state(CoordinatorState::Starting);
        monitor.metrics.run.parts.set(part.count as f64);
        Ok(monitor)
    }

    /// Registers the metrics that are known before the output is read. A second call does nothing.
    pub fn register_state(&self, telemetry: &Telemetry) -> Result<(), Failure> {
        let was_registered = self.is_state_registered.swap(true, Ordering::Relaxed);
        if !was_registered {
            self.metrics.note_progress();
            register(&telemetry.registry, self.metrics.state_collectors())?;
        }
        Ok(())
    }

    /// Whether the metrics of [`Self::register_state`] are served yet.
    pub fn shows_state(&self) -> bool {
        self.is_state_registered.load(Ordering::Relaxed)
    }

    /// Registers all metrics of the command `run`, and also `other_metrics`. `out` is the folder whose free space is shown.
    ///
    /// On a fleet, the run must have its name before this call. If not, its first series lack the label `run`.
    pub fn register(&self, telemetry: &Telemetry, out: &Path, other_metrics: Collectors) -> Result<(), Failure> {
        self.status.send_modify(|status| status.functions = Some(FunctionProgress::default()));
        self.metrics.measure_disk(out);

        telemetry.register_totals(self.metrics.total_collectors())?;
        for collectors in [self.metrics.sink_collectors(), self.metrics.submit_collectors(), other_metrics] {
            register(&telemetry.registry, collectors)?;
        }
        self.register_state(telemetry)
    }

    /// Whether progress is counted in functions. The command `run` does that once it has called [`Self::register`].
    /// The command `sink` counts outcomes instead.
    fn counts_functions(&self) -> bool {
        self.status.borrow().functions.is_some()
    }

    /// Changes the counts of functions in the status and in the metrics, if this monitor counts functions.
    fn change_functions(&self, change: impl FnOnce(&mut FunctionProgress)) {
        self.status.send_modify(|status| {
            if let Some(functions) = &mut status.functions {
                change(functions);
                self.metrics.run.show_functions(*functions);
            }
        });
    }

    /// Shows that the work on the remaining functions begins. The counts start at what earlier processes have finished.
    pub fn begin(&self, shards: &Shards) {
        self.update(shards);

        let (resumed_functions, _) = shards.functions();
        let resumed_items = shards.run_status().outcomes;
        self.found.send_replace(CollectedCounts {
            functions: resumed_functions,
            items: resumed_items,
            is_complete: false,
        });

        self.metrics.note_progress();
        self.metrics.note_known_items();
        self.metrics.run.show_state(CoordinatorState::Running);
    }

    /// Shows the counts of a run that an earlier process has finished.
    pub fn show_finished(&self, run: RunManifest) {
        let done = run.counts.functions();
        self.change_functions(|functions| {
            functions.done = done;
            functions.resumed = done;
        });
        self.metrics.show_finished(run);
    }

    /// Shows how a run has ended.
    pub fn end(&self, result: &Result<(), Failure>) {
        self.estimate_functions();
        self.change_functions(|functions| {
            if result.is_ok() {
                functions.seconds_left = Some(0.0);
                functions.expected = Some(functions.done);
            } else {
                functions.seconds_left = None;
            }
        });

        // A process that succeeds without ever counting functions has only collected its input.
        let has_only_collected = result.is_ok() && !self.counts_functions();
        let state = if has_only_collected {
            CoordinatorState::Stopped
        } else {
            CoordinatorState::after(result, self.status.borrow().usage)
        };
        self.metrics.run.show_state(state);
    }

    /// Updates the expected number of functions from what the collector has found so far.
    fn estimate_functions(&self) {
        let found = *self.found.borrow();
        self.change_functions(|functions| {
            functions.expected = found.expected_functions(self.metrics.expected_items.get() as u64);
            functions.is_exact = found.is_complete;
        });
    }

    /// Copies the current counts of the shards into the status and the metrics.
    pub fn update(&self, shards: &Shards) {
        // `after` keeps those fields of the previous status that the shards know nothing about.
        self.status.send_modify(|status| *status = shards.run_status().after(status));

        let (resumed, added) = shards.functions();
        self.change_functions(|functions| {
            functions.done = resumed + added;
            functions.resumed = resumed;
        });

        self.metrics.update(&self.status.borrow(), || shards.total().to_counts());
        self.update_run_and_workers(shards);
    }

    /// Wakes the subscribers of `self.run`, but only if the run has just opened or has a new worker.
    fn update_run_and_workers(&self, shards: &Shards) {
        let Some(run) = shards.run() else { return };
        let workers = &shards.state().workers;

        // Workers are only ever added, so their number shows every change.
        let is_current = self.run.borrow().as_ref().is_some_and(|known| known.workers.len() == workers.len());
        if !is_current {
            self.run.send_replace(Some(RunWithWorkers { run: run.clone(), workers: workers.clone() }));
        }
    }

    /// Counts a failed function at once, because its shard may be written much later.
    pub fn count_failure(&self) {
        self.status.send_modify(|status| status.failed += 1);
    }

    /// Shows what the model has cost so far. Logs a warning whenever the server has answered under a new model name.
    pub fn show_usage(&self, budget: &Budget) {
        let total = budget.total();
        let usage = UsageStatus::new(&total, budget.cost(), budget.share_of(&total));
        self.metrics.show_usage(usage, self.status.borrow().usage);

        let changed_models = total.answered_by.changes();
        let new_name_count = total.answered_by.further_names();
        let logged_name_count = self.logged_model_names.fetch_max(new_name_count, Ordering::Relaxed);
        if logged_name_count < new_name_count
            && let Some(changes) = &changed_models
        {
            tracing::warn!("{changes}");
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

    pub async fn keep_publishing(&self, queue: &RabbitQueue) -> ! {
        loop {
            tokio::time::sleep(timers::RUN_STATUS_INTERVAL.get()).await;
            self.publish(queue).await;
        }
    }

    /// Keeps drawing the progress line, and measuring the free space in the folder `out`.
    ///
    /// With a `budget`, the line also shows the model's usage, and the service that the run is waiting for. `waits_for`
    /// returns the name of that service, if there is one.
    pub async fn watch(&self, out: &Path, budget: Option<&Budget>, waits_for: impl Fn() -> Option<&'static str>) -> ! {
        let unit = if self.counts_functions() { "functions" } else { "outcomes" };
        let mut progress = ProgressDisplay::start(unit);
        loop {
            tokio::time::sleep(REDRAW_INTERVAL).await;

            self.metrics.measure_disk(out);
            if let Some(budget) = budget {
                progress.waits_for(waits_for());
                self.show_usage(budget);
            }

            self.estimate_functions();
            self.draw(&mut progress);
            self.change_functions(|functions| {
                functions.seconds_left = progress.time_left().map(|time| time.as_secs_f64());
            });
        }
    }

    fn draw(&self, progress: &mut ProgressDisplay) {
        let RunStatus { items, outcomes, samples, functions, usage, .. } = *self.status.borrow();
        let note = match usage {
            Some(UsageStatus { cost: Some(cost), .. }) => format!("cost {cost:.2}, {samples} samples written"),
            Some(UsageStatus { tokens, .. }) if tokens > 0 => format!("{tokens} tokens, {samples} samples written"),
            _ => format!("{samples} samples written"),
        };

        match functions {
            Some(FunctionProgress { done, expected, is_exact, .. }) => {
                let exact_total = if is_exact { expected } else { None };
                progress.estimate(expected.unwrap_or(0));
                progress.update(done, exact_total, note);
            }
            None => progress.update(outcomes, items, note),
        }
    }
}
