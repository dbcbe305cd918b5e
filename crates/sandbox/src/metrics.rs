//! Prometheus metrics of the sandboxes and of the programs in them.

use prometheus::{Counter, Histogram, HistogramOpts, IntCounter, IntCounterVec, IntGauge, Opts, Registry};
use records::{ExecutedFunction, Limit, Outcome};
use runtime::telemetry::{self, Collectors};

use crate::report::{EXIT_CAUSES, ProcessExit};

/// The metrics of one executor. Clones share their values.
#[derive(Clone, Debug)]
pub struct ExecMetrics {
    programs: IntCounterVec,
    program_seconds: Histogram,
    outcomes: IntCounterVec,
    cpu_seconds: Counter,
    pub(crate) open: IntGauge,
    pub(crate) opened: IntCounter,
    pub(crate) slots: IntGauge,
    pub(crate) busy: IntGauge,
    pub(crate) failed_to_open: IntCounter,
    /// Counts closed sandboxes by the label `used_up`, `anomaly` or `failed_check`.
    pub(crate) retired: IntCounterVec,
    pub(crate) open_seconds: Histogram,
}

impl ExecMetrics {
    /// Creates the metrics. They appear on `/metrics` only after [`Self::register`].
    ///
    /// # Errors
    /// None in practice, because all names are constants.
    pub fn unregistered() -> prometheus::Result<Self> {
        let metrics = Self {
            programs: IntCounterVec::new(
                Opts::new(
                    "case2code_exec_programs_total",
                    "Processes that ran a program, by how they ended. Many with `wall`: the machine is overloaded, so \
                     lower --slots. Many with `flood`: somebody writes programs that attack the sandbox.",
                ),
                &["outcome"],
            )?,
            program_seconds: Histogram::with_opts(
                HistogramOpts::new(
                    "case2code_exec_program_seconds",
                    "Wall-clock time of the processes that run programs. It grows if there are more slots than cores.",
                )
                .buckets(vec![0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0]),
            )?,
            outcomes: IntCounterVec::new(
                Opts::new(
                    "case2code_exec_outcomes_total",
                    "Recorded outcomes of inputs: return, error, or the limit that was hit. Many with `time`: read some \
                     of these functions before you raise --timeout.",
                ),
                &["outcome"],
            )?,
            cpu_seconds: Counter::new(
                "case2code_exec_cpu_seconds_total",
                "CPU time of programs. Its rate is the number of cores that they use; the rest is overhead.",
            )?,
            open: IntGauge::new(
                "case2code_exec_sandboxes",
                "Sandboxes that are open. If it is 0 while work waits, the log says why none opens.",
            )?,
            opened: IntCounter::new(
                "case2code_exec_sandboxes_opened_total",
                "Attempts to open a sandbox. With more than one in a few thousand programs, see why they are retired.",
            )?,
            slots: IntGauge::new(
                "case2code_exec_slots",
                "Largest number of programs that run at the same time. It should be close to the number of cores.",
            )?,
            busy: IntGauge::new(
                "case2code_exec_slots_busy",
                "Sandboxes that are running a program. If it equals the number of slots and the queue is long, \
                     add workers.",
            )?,
            failed_to_open: IntCounter::new(
                "case2code_exec_sandboxes_failed_total",
                "Sandboxes that failed to open. If it is above 0, check the engine, the image and the kernel \
                     settings with `case2code doctor`.",
            )?,
            retired: IntCounterVec::new(
                Opts::new(
                    "case2code_exec_sandboxes_retired_total",
                    "Sandboxes that were taken out of use. `used_up` is normal. After `anomaly` or `failed_check`, a \
                     program has broken its sandbox: read the log and keep the record.",
                ),
                &["reason"],
            )?,
            open_seconds: Histogram::with_opts(
                HistogramOpts::new(
                    "case2code_exec_sandbox_open_seconds",
                    "Time to open a sandbox, including its first health check. More than a few seconds: the engine is \
                     overloaded.",
                )
                .buckets(vec![0.03, 0.1, 0.3, 1.0, 3.0, 10.0]),
            )?,
        };

        metrics.start_counters_at_zero();
        Ok(metrics)
    }

    /// Creates the counter of each label in advance, with the value 0. A counter that appears only with its first
    /// event would hide that event from Prometheus' function `rate()`.
    fn start_counters_at_zero(&self) {
        for (_, label) in EXIT_CAUSES {
            self.programs.with_label_values(&[label]);
        }
        for label in ["used_up", "anomaly", "failed_check"] {
            self.retired.with_label_values(&[label]);
        }
        for label in ["return", "error", "time", "memory", "output"] {
            self.outcomes.with_label_values(&[label]);
        }
    }

    /// Adds the metrics to `registry`.
    ///
    /// # Errors
    /// `registry` already has a metric with the same name.
    pub fn register(&self, registry: &Registry) -> prometheus::Result<()> {
        telemetry::register(registry, self.collectors())
    }

    /// All metrics, as collectors for a registry.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.programs.clone()),
            Box::new(self.program_seconds.clone()),
            Box::new(self.outcomes.clone()),
            Box::new(self.cpu_seconds.clone()),
            Box::new(self.open.clone()),
            Box::new(self.opened.clone()),
            Box::new(self.slots.clone()),
            Box::new(self.busy.clone()),
            Box::new(self.failed_to_open.clone()),
            Box::new(self.retired.clone()),
            Box::new(self.open_seconds.clone()),
        ]
    }

    /// Counts a process that has ended, with its wall-clock time and its CPU time.
    pub(crate) fn count_process(&self, exit: &ProcessExit) {
        let (_, label) = EXIT_CAUSES[exit.cause as usize];
        self.programs.with_label_values(&[label]).inc();
        self.program_seconds.observe(exit.wall_time.as_secs_f64());
        self.cpu_seconds.inc_by(exit.cpu_time.as_secs_f64());
    }

    /// Counts the outcome of each input of a function.
    pub(crate) fn count_outcomes(&self, executed: &ExecutedFunction) {
        for execution in &executed.executions {
            let label = match execution.outcome {
                Outcome::Return(_) => "return",
                Outcome::Error(_) => "error",
                Outcome::Limit(Limit::Time) => "time",
                Outcome::Limit(Limit::Memory) => "memory",
                Outcome::Limit(Limit::Output) => "output",
            };
            self.outcomes.with_label_values(&[label]).inc();
        }
    }
}
