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
use runtime::{
    error::Failure,
    progress::ProgressDisplay,
    telemetry::{Collectors, Telemetry, register},
};
use store::{
    items::found::CollectedCounts,
    part::Part,
    run_status::{FunctionProgress, RunStatus, UsageStatus},
    sink::shards::Shards,
};
use tokio::sync::watch;

use crate::progress::{metrics::CoordinatorMetrics, run_metrics::CoordinatorState};

/// How often the progress line is drawn.
const REDRAW_INTERVAL: Duration = Duration::from_secs(1);

/// The current status and the metrics of a run. The sink updates them. All clones share their values.
#[derive(Clone)]
pub struct RunMonitor {
    pub status: watch::Sender<RunStatus>,
    pub metrics: CoordinatorMetrics,
    /// What the collector has found so far.
    pub found: watch::Sender<CollectedCounts>,
    /// The first item that was unfinished when the work ended.
    pub reached_item: Arc<AtomicU64>,
    /// Whether the sink's last attempt to write has failed.
    pub has_disk_failure: Arc<AtomicBool>,
    /// Whether [`Self::register_state`] was called.
    is_state_registered: Arc<AtomicBool>,
    /// The server may answer under another model name than at first. This is the number of such new names for which a
    /// warning has been logged.
    logged_model_names: Arc<AtomicUsize>,
}

impl RunMonitor {
    /// Creates the monitor of a part. Its metrics are not served until they are registered.
    pub fn new(part: Part) -> Result<Self, Failure> {
        let metrics = CoordinatorMetrics::unregistered()?;
        metrics.run.show_state(CoordinatorState::Starting);
        metrics.run.parts.set(part.count as f64);

        Ok(Self {
            status: watch::Sender::default(),
            metrics,
            found: watch::Sender::default(),
            reached_item: Arc::default(),
            has_disk_failure: Arc::default(),
            is_state_registered: Arc::default(),
            logged_model_names: Arc::default(),
        })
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

    /// Registers all metrics of the run, and also `other_metrics`. `out` is the folder whose free space is shown.
    ///
    /// On a fleet, the run must have its name before this call. If not, its first series lack the label `run`.
    pub fn register(&self, telemetry: &Telemetry, out: &Path, other_metrics: Collectors) -> Result<(), Failure> {
        self.status.send_modify(|status| status.functions = Some(FunctionProgress::default()));
        self.metrics.measure_disk(out);

        telemetry.register_totals(self.metrics.total_collectors())?;
        for collectors in [self.metrics.other_collectors(), other_metrics] {
            register(&telemetry.registry, collectors)?;
        }
        self.register_state(telemetry)
    }

    /// Whether functions are counted yet, which begins with [`Self::register`].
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

    /// Keeps drawing the progress line, and measuring the free space in the folder `out`.
    ///
    /// The line also shows the model's usage, and the service that the run is waiting for. `waits_for`
    /// returns the name of that service, if there is one.
    pub async fn watch(&self, out: &Path, budget: &Budget, waits_for: impl Fn() -> Option<&'static str>) -> ! {
        let mut progress = ProgressDisplay::start("functions");
        loop {
            tokio::time::sleep(REDRAW_INTERVAL).await;

            self.metrics.measure_disk(out);
            progress.waits_for(waits_for());
            self.show_usage(budget);

            self.estimate_functions();
            self.draw(&mut progress);
            self.change_functions(|functions| {
                functions.seconds_left = progress.time_left().map(|time| time.as_secs_f64());
            });
        }
    }

    fn draw(&self, progress: &mut ProgressDisplay) {
        let RunStatus { samples, functions, usage, .. } = *self.status.borrow();
        let note = match usage {
            Some(UsageStatus { cost: Some(cost), .. }) => format!("cost {cost:.2}, {samples} samples written"),
            Some(UsageStatus { tokens, .. }) if tokens > 0 => format!("{tokens} tokens, {samples} samples written"),
            _ => format!("{samples} samples written"),
        };

        let FunctionProgress { done, expected, is_exact, .. } = functions.unwrap_or_default();
        let exact_total = if is_exact { expected } else { None };
        progress.estimate(expected.unwrap_or(0));
        progress.update(done, exact_total, note);
    }
}
