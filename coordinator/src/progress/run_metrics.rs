//! The metrics that only the coordinator of a `run` knows: its state, its functions and its usage.

use prometheus::{CounterVec, Gauge, GaugeVec, IntGaugeVec, Opts};
use runtime::{error::Failure, telemetry::Collectors};
use store::run_status::{FunctionProgress, UsageStatus};

/// What a coordinator does, or why it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CoordinatorState {
    /// The coordinator is settling the models and settings with the workers, or is rereading the input that an earlier
    /// process had read.
    Starting,
    Running,
    Finished,
    Stopped,
    OutOfBudget,
    Failed,
}

impl CoordinatorState {
    const LABELS: [(Self, &str); 6] = [
        (Self::Starting, "starting"),
        (Self::Running, "running"),
        (Self::Finished, "finished"),
        (Self::Stopped, "stopped"),
        (Self::OutOfBudget, "out_of_budget"),
        (Self::Failed, "failed"),
    ];

    /// The state of a run that has ended with `result`. An interrupted run that has reached its limit is out of budget.
    pub fn after(result: &Result<(), Failure>, usage: Option<UsageStatus>) -> Self {
        let share_of_limit = usage.and_then(|usage| usage.share_of_limit);
        let is_spent = share_of_limit.is_some_and(|share| share >= 1.0);

        match result {
            Ok(()) => Self::Finished,
            Err(Failure::Limit(_)) => Self::OutOfBudget,
            Err(Failure::Interrupted) if is_spent => Self::OutOfBudget,
            Err(Failure::Interrupted | Failure::Stopped(_) | Failure::Waiting(_)) => Self::Stopped,
            Err(_) => Self::Failed,
        }
    }
}

/// The metrics of `run`. All clones share their values.
#[derive(Clone, Debug)]
pub struct RunMetrics {
    pub state: IntGaugeVec,
    pub parts: Gauge,
    functions: GaugeVec,
    seconds_left: Gauge,
    usage: GaugeVec,
    work: CounterVec,
}

impl RunMetrics {
    pub fn unregistered() -> prometheus::Result<Self> {
        let state = Opts::new(
            "case2code_run_state",
            "1 for the state of `run` or its part, and 0 for the others: `starting`, `running`, `finished`, `stopped` by a \
             signal, `out_of_budget` or `failed`.",
        );
        let functions = Opts::new(
            "case2code_run_functions",
            "The functions of `run` or its part that are `done`, earlier processes included, and their `expected` number. \
             That is an estimate until the whole input is read. Items that the collector rejects do not count.",
        );
        let usage = Opts::new(
            "case2code_run_usage",
            "What `run` or its part has used, with all workers and earlier processes: `tokens`, of these `prompt_tokens` \
             and `completion_tokens`, `requests`, `cost` if there is a price, and `share_of_limit` if there is a limit.",
        );
        let work = Opts::new(
            "case2code_run_work_total",
            "What `run` has added since this process began: finished `functions`, and `cost` if there is a price. Use it \
             for rates.",
        );

        let seconds_left = Gauge::new(
            "case2code_run_time_left_seconds",
            "The time left, as in the progress line. It is NaN while it cannot be known.",
        )?;
        seconds_left.set(f64::NAN);

        Ok(Self {
            state: IntGaugeVec::new(state, &["state"])?,
            parts: Gauge::new("case2code_run_parts", "The value of --parts of `run`.")?,
            functions: GaugeVec::new(functions, &["measure"])?,
            seconds_left,
            usage: GaugeVec::new(usage, &["measure"])?,
            work: CounterVec::new(work, &["measure"])?,
        })
    }

    /// The metrics to register, apart from `state` and `parts`, which are registered earlier.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.usage.clone()),
            Box::new(self.functions.clone()),
            Box::new(self.seconds_left.clone()),
            Box::new(self.work.clone()),
        ]
    }

    pub fn show_state(&self, state: CoordinatorState) {
        for (listed_state, label) in CoordinatorState::LABELS {
            self.state.with_label_values(&[label]).set((listed_state == state).into());
        }
    }

    pub fn show_functions(&self, functions: FunctionProgress) {
        self.functions.with_label_values(&["done"]).set(functions.done as f64);
        if let Some(expected) = functions.expected {
            self.functions.with_label_values(&["expected"]).set(expected as f64);
        }
        self.seconds_left.set(functions.seconds_left.unwrap_or(f64::NAN));

        // A counter cannot be set, so it is increased by the difference between the new value and its current one.
        let done_by_this_process = (functions.done - functions.resumed) as f64;
        let counter = self.work.with_label_values(&["functions"]);
        counter.inc_by((done_by_this_process - counter.get()).max(0.0));
    }

    /// `before` is the usage that this process has shown last.
    pub fn show_usage(&self, usage: UsageStatus, before: Option<UsageStatus>) {
        let measures = [
            ("tokens", Some(usage.tokens as f64)),
            ("prompt_tokens", Some((usage.tokens - usage.completion_tokens) as f64)),
            ("completion_tokens", Some(usage.completion_tokens as f64)),
            ("requests", Some(usage.requests as f64)),
            ("cost", usage.cost),
            ("share_of_limit", usage.share_of_limit),
        ];
        for (measure, value) in measures {
            if let Some(value) = value {
                self.usage.with_label_values(&[measure]).set(value);
            }
        }

        // The first usage that a process shows is that of earlier processes, so it adds nothing to the counter.
        let before = before.unwrap_or(usage);
        if let (Some(cost), Some(cost_before)) = (usage.cost, before.cost) {
            self.work.with_label_values(&["cost"]).inc_by((cost - cost_before).max(0.0));
        }
    }
}
