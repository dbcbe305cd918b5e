//! Runs one function on all its inputs.
//!
//! Usually a quick run is enough: one process with a short CPU limit. If that process does not reach its end, a careful
//! run follows. It starts a new process whenever a call ends the old one, so that only that call loses its result.

use std::time::Duration;

use records::{Limit, Outcome, json_size, reason::Reason};
use runtime::attempt::StageError;

use crate::{
    job::Job,
    pool::{Pool, Sharing},
    protocol::ExitCause,
    report::{Call, ProcessExit, ProcessReport, process_ended},
};

/// A careful run stops when its processes have taken this time, and the remaining inputs get the outcome `time`. The
/// time is far below the broker's consumer timeout of 30 minutes.
const FUNCTION_DEADLINE: Duration = Duration::from_secs(8 * 60);
/// A careful run stops after this many processes in a row that ended without finishing a call. A program that forges
/// its number of examples could otherwise start as many processes as it likes.
const MAX_FRUITLESS_PROCESSES: u32 = 50;
/// After this many inputs in a row that hit the time limit, the others are not tried. Most functions that hang do so on
/// every input.
const MAX_TIMEOUTS: u32 = 5;

/// The CPU limit of a quick run is the normal limit divided by this number. Most functions need far less. If a function
/// hangs, only this short time is lost before its careful run begins.
const QUICK_LIMIT_DIVISOR: u32 = 16;
/// Lower bound for the CPU limit of a quick run. Starting the process takes part of this time.
const MIN_QUICK_LIMIT: Duration = Duration::from_millis(50);
/// Upper bound for the CPU limit of a quick run, because a quick run delays other programs in the same sandbox.
const MAX_QUICK_LIMIT: Duration = Duration::from_millis(200);

/// The calls of a function on the requested inputs, in the requested order. If the definition or the examples failed,
/// the function was never called, and the error says why.
pub type Calls = Result<Vec<Call>, (Reason, String)>;

impl Pool {
    /// Runs a function on its inputs. `id` identifies it in the log.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn run_function(&self, id: &str, job: &Job<'_>) -> Result<Calls, StageError> {
        if let Some(report) = self.run_quickly(job).await?
            && let Some(calls) = quick_result(job, report)
        {
            return Ok(calls);
        }

        self.run_carefully(id, job.clone()).await
    }

    /// Runs all calls in one process, as an urgent job, which is one whose answer a client waits for: first with the
    /// short limit, and if need be with the full one.
    pub(crate) async fn run_once(&self, id: &str, job: &Job<'_>) -> Result<ProcessReport, StageError> {
        let job = Job { is_urgent: true, ..job.clone() };

        if let Some(report) = self.run_quickly(&job).await? {
            let has_finished = report.is_restricted && report.exit.cause == ExitCause::Finished;
            if has_finished || has_reported_failure(&report) {
                return Ok(report);
            }
        }

        self.run_undisturbed(id, &job).await
    }

    /// Runs a program with a short CPU limit, in a sandbox that it shares with others. Returns `None` if the sandbox
    /// broke. Any program in it may be the reason.
    ///
    /// # Errors
    /// [`StageError::Unavailable`] if no sandbox can be opened.
    pub async fn run_quickly(&self, job: &Job<'_>) -> Result<Option<ProcessReport>, StageError> {
        let quick_limit = (job.cpu_limit / QUICK_LIMIT_DIVISOR).clamp(MIN_QUICK_LIMIT, MAX_QUICK_LIMIT);
        let cpu_limit = quick_limit.min(job.cpu_limit);

        match self.run(&Job { cpu_limit, ..job.clone() }, Sharing::Sandbox).await {
            Ok(report) => Ok(Some(report)),
            Err(StageError::Failed(_)) => Ok(None),
            Err(unavailable) => Err(unavailable),
        }
    }

    /// Runs a program with its full limits. If the sandbox breaks, or if other work on the machine may have disturbed
    /// the program, it runs again while nothing else runs.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the program.
    pub async fn run_undisturbed(&self, id: &str, job: &Job<'_>) -> Result<ProcessReport, StageError> {
        let job = Job { is_unbuffered: true, ..job.clone() };
        let mut reason = String::new();

        // There are three tries: one beside other programs, and then two alone.
        for sharing in [Sharing::Machine, Sharing::Nothing, Sharing::Nothing] {
            reason = match self.run(&job, sharing).await {
                Ok(report) => match reason_to_repeat(&job, sharing, &report) {
                    Some(reason) => reason,
                    None => return Ok(report),
                },
                Err(StageError::Failed(reason)) => reason,
                Err(unavailable) => return Err(unavailable),
            };
            tracing::warn!(id, reason, "repeating a program while no other program runs");
        }

        Err(StageError::Failed(reason))
    }

    /// Runs a function with its full limits. Most functions that hang on some inputs are quick on the others. So each
    /// input gets a short time first, and then those that need more get the full time, until one of them hits the limit.
    ///
    /// # Errors
    /// The sandboxes failed. This says nothing about the function.
    pub async fn run_carefully(&self, id: &str, job: Job<'_>) -> Result<Calls, StageError> {
        let short_job = Job { cpu_limit: job.cpu_limit.min(MAX_QUICK_LIMIT), ..job.clone() };
        let Ok(mut calls) = self.run_split(id, short_job, MAX_TIMEOUTS).await? else {
            // The program may need more time to define the function.
            return self.run_split(id, job, MAX_TIMEOUTS).await;
        };

        let slow_indices: Vec<usize> = calls.iter().filter(|call| has_timed_out(call)).map(|call| call.index).collect();
        if slow_indices.is_empty() {
            return Ok(Ok(calls));
        }

        let full_job = Job { example_indices: Some(slow_indices), ..job };
        let max_timeouts = 1;
        let repeated_calls = self.run_split(id, full_job, max_timeouts).await?.unwrap_or_default();
        for repeated in repeated_calls.into_iter().filter(|call| !has_timed_out(call)) {
            if let Some(call) = calls.iter_mut().find(|call| call.index == repeated.index) {
                *call = repeated;
            }
        }
        Ok(Ok(calls))
    }

    /// Runs a function on its inputs. When a process ends during a call, a new one goes on with the next input. After
    /// `max_timeouts` inputs in a row that hit the time limit, the remaining ones get the outcome `time` too.
    pub(crate) async fn run_split(&self, id: &str, mut job: Job<'_>, max_timeouts: u32) -> Result<Calls, StageError> {
        let mut run = SplitRun::default();

        loop {
            let report = self.run_undisturbed(id, &job).await?;
            let Some(example_count) = report.example_count else { return Ok(never_called(&report)) };

            let mut remaining = job.example_indices.take().unwrap_or_else(|| (0..example_count).collect());
            run.add_process(report, &mut remaining);

            if let Some(outcome) = run.outcome_if_given_up(max_timeouts) {
                run.calls.extend(remaining.into_iter().map(|index| Call::unfinished(index, outcome.clone())));
                return Ok(Ok(run.calls));
            }
            if remaining.is_empty() {
                return Ok(Ok(run.calls));
            }
            job.example_indices = Some(remaining);
        }
    }
}

/// What the processes of [`Pool::run_split`] have done so far.
#[derive(Default)]
struct SplitRun {
    calls: Vec<Call>,
    /// Processes that have hit a time limit since the last finished call.
    timeouts: u32,
    /// Processes that have ended in another way since the last finished call.
    fruitless_processes: u32,
    /// The time of all processes together.
    wall_time: Duration,
}

impl SplitRun {
    /// Keeps the calls of one process, and removes their indices from the front of `remaining`.
    fn add_process(&mut self, report: ProcessReport, remaining: &mut Vec<usize>) {
        let ProcessReport { calls: mut new_calls, exit, .. } = report;

        // Keep the calls up to the first one that is not in the requested order.
        let in_order = new_calls.iter().zip(&*remaining).take_while(|(call, index)| call.index == **index).count();
        new_calls.truncate(in_order);
        remaining.drain(..in_order);

        let has_finished_a_call = new_calls.iter().any(|call| call.is_finished);
        let has_ended_between_calls = new_calls.last().is_none_or(|call| call.is_finished);
        self.calls.extend(new_calls);

        // If no call was under way when the process ended, the next input is blamed for the end.
        if has_ended_between_calls && !remaining.is_empty() {
            self.calls.push(Call::unfinished(remaining.remove(0), exit.outcome()));
        }

        if has_finished_a_call {
            self.timeouts = 0;
            self.fruitless_processes = 0;
        }
        self.count_exit(&exit);
    }

    fn count_exit(&mut self, exit: &ProcessExit) {
        match exit.cause {
            ExitCause::CpuLimit | ExitCause::WallLimit => self.timeouts += 1,
            _ => self.fruitless_processes += 1,
        }
        self.wall_time += exit.wall_time;
    }

    /// If no further process may start, returns the outcome for all inputs that have not been tried.
    fn outcome_if_given_up(&self, max_timeouts: u32) -> Option<Outcome> {
        let json_bytes: usize = self.calls.iter().map(Call::json_bytes).sum();
        if json_bytes > json_size::MAX_BYTES {
            return Some(Outcome::Limit(Limit::Output));
        }
        if self.timeouts == max_timeouts || self.wall_time > FUNCTION_DEADLINE {
            return Some(Outcome::Limit(Limit::Time));
        }
        if self.fruitless_processes >= MAX_FRUITLESS_PROCESSES {
            let count = self.fruitless_processes;
            return Some(process_ended(format!("not tried: {count} processes in a row ended without an answer")));
        }
        None
    }
}

/// Says why a program must run again while nothing else runs. Returns `None` if its report can be used.
fn reason_to_repeat(job: &Job<'_>, sharing: Sharing, report: &ProcessReport) -> Option<String> {
    if !report.is_restricted {
        return Some(format!("the process could not give up its rights: {:?}", report.exit));
    }

    // Somebody waits for the answer to an urgent job, so a program that has only slept is not repeated.
    if job.is_urgent && report.exit.cause == ExitCause::WallLimit {
        return None;
    }
    // An extended script can kill itself, which looks like a fault of the machine. It is not repeated, because all
    // other programs would have to wait while it runs alone.
    if job.script().is_some_and(|script| script.is_extended) {
        return None;
    }

    if sharing == Sharing::Machine && report.exit.may_be_machine_fault() {
        return Some(format!("the machine may have ended the program: {:?}", report.exit));
    }
    None
}

fn has_timed_out(call: &Call) -> bool {
    call.outcome == Outcome::Limit(Limit::Time)
}

/// Whether the process has reported a failure outside of the calls, such as an exception in the definition.
fn has_reported_failure(report: &ProcessReport) -> bool {
    report.is_restricted && report.failure.is_some() && !report.is_forged
}

/// The result of a quick run. Returns `None` if the process did not run to its end. The function then needs a careful
/// run, because the short limit may be the reason.
pub(crate) fn quick_result(job: &Job<'_>, report: ProcessReport) -> Option<Calls> {
    if has_reported_failure(&report) {
        return Some(never_called(&report));
    }
    if report.exit.cause != ExitCause::Finished {
        return None;
    }
    finished_calls(job, report).map(Ok)
}

/// Returns the calls of a report if the process has finished exactly those that the job asks for.
pub(crate) fn finished_calls(job: &Job<'_>, report: ProcessReport) -> Option<Vec<Call>> {
    let example_count = report.example_count?;
    let requested_indices = job.example_indices.clone().unwrap_or_else(|| (0..example_count).collect());
    let finished_indices = report.calls.iter().filter(|call| call.is_finished).map(|call| call.index);

    if finished_indices.eq(requested_indices) { Some(report.calls) } else { None }
}

/// Says why the function was never called.
fn never_called(report: &ProcessReport) -> Calls {
    let reason = if report.is_defined { Reason::ExamplesFailed } else { Reason::DefinitionFailed };
    Err((reason, report.failure_reason()))
}
