//! Runs one function on all its inputs. Usually a quick run in one process is enough. A careful run starts a new
//! process whenever a call ends the old one, so that only that call loses its result.

use std::time::Duration;

use records::{Limit, Outcome, json_size, reason::Reason};
use runtime::attempt::StageError;

use crate::{
    job::Job,
    pool::{Pool, Sharing},
    protocol::ExitCause,
    report::{Call, ProcessReport, process_ended},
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
/// Upper bound, because a quick run delays other programs in the same sandbox.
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

    /// Runs all calls in one process, as an urgent job: first with the short limit, and if need be with the full one.
    pub(crate) async fn run_once(&self, id: &str, job: &Job<'_>) -> Result<ProcessReport, StageError> {
        let job = Job { is_urgent: true, ..job.clone() };
        let quick = self.run_quickly(&job).await?.filter(|report| {
            let has_failed = report.failure.is_some() && !report.is_forged;
            report.is_restricted && (report.exit.cause == ExitCause::Finished || has_failed)
        });
        match quick {
            Some(report) => Ok(report),
            None => self.run_undisturbed(id, &job).await,
        }
    }

    /// Runs a program with a short CPU limit, in a sandbox that it shares with others. Returns `None` if the sandbox
    /// broke. Any program in it may be the reason.
    ///
    /// # Errors
    /// [`StageError::Unavailable`] if no sandbox can be opened.
    pub async fn run_quickly(&self, job: &Job<'_>) -> Result<Option<ProcessReport>, StageError> {
        let cpu_limit =
            (job.cpu_limit / QUICK_LIMIT_DIVISOR).clamp(MIN_QUICK_LIMIT, MAX_QUICK_LIMIT).min(job.cpu_limit);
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
        for sharing in [Sharing::Machine, Sharing::Nothing, Sharing::Nothing] {
            reason = match self.run(&job, sharing).await {
                Ok(report) if !report.is_restricted => {
                    format!("the process could not give up its rights: {:?}", report.exit)
                }
                Ok(report) if job.is_urgent && report.exit.cause == ExitCause::WallLimit => return Ok(report),
                // Such a script can kill itself, and must not make all others wait by that.
                Ok(report) if job.script().is_some_and(|script| script.is_extended) => return Ok(report),
                Ok(report) if sharing == Sharing::Machine && report.exit.may_be_machine_fault() => {
                    format!("the machine may have ended the program: {:?}", report.exit)
                }
                Err(StageError::Failed(reason)) => reason,
                result => return result,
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
        let Ok(mut calls) = self.run_in_parts(id, short_job, MAX_TIMEOUTS).await? else {
            // The program may need more time to define the function.
            return self.run_in_parts(id, job, MAX_TIMEOUTS).await;
        };
        let is_slow = |call: &&Call| call.outcome == Outcome::Limit(Limit::Time);
        let slow_indices: Vec<usize> = calls.iter().filter(is_slow).map(|call| call.index).collect();
        if !slow_indices.is_empty() {
            let job = Job { example_indices: Some(slow_indices), ..job };
            let slow_calls = self.run_in_parts(id, job, 1).await?.unwrap_or_default();
            for slow_call in slow_calls.into_iter().filter(|call| !is_slow(&call)) {
                if let Some(call) = calls.iter_mut().find(|call| call.index == slow_call.index) {
                    *call = slow_call;
                }
            }
        }
        Ok(Ok(calls))
    }

    /// Runs a function on its inputs. When a process ends during a call, a new one goes on with the next input. After
    /// `max_timeouts` inputs in a row that hit the time limit, the remaining ones get the outcome `time` too.
    pub(crate) async fn run_in_parts(
        &self,
        id: &str,
        mut job: Job<'_>,
        max_timeouts: u32,
    ) -> Result<Calls, StageError> {
        let mut calls: Vec<Call> = Vec::new();
        let (mut fruitless_processes, mut timeouts, mut time) = (0, 0, Duration::ZERO);
        loop {
            let report = self.run_undisturbed(id, &job).await?;
            let Some(count) = report.example_count else { return Ok(never_called(&report)) };
            let mut remaining = job.example_indices.take().unwrap_or_else(|| (0..count).collect());
            let is_expected = |(call, index): &(Call, &usize)| call.index == **index;
            let new_calls = report.calls.into_iter().zip(&remaining).take_while(is_expected).map(|(call, _)| call);
            let before = calls.len();
            calls.extend(new_calls);
            let has_finished_calls = calls[before..].iter().any(|call| call.is_finished);
            remaining.drain(..calls.len() - before);
            if !remaining.is_empty() && calls[before..].last().is_none_or(|call| call.is_finished) {
                // The process ended between two calls. The next one is to blame.
                calls.push(Call::unfinished(remaining.remove(0), report.exit.outcome()));
            }
            if has_finished_calls {
                (fruitless_processes, timeouts) = (0, 0);
            }
            match report.exit.cause {
                ExitCause::CpuLimit | ExitCause::WallLimit => timeouts += 1,
                _ => fruitless_processes += 1,
            }
            time += report.exit.wall_time;
            let outcome_of_remaining = if calls.iter().map(Call::json_bytes).sum::<usize>() > json_size::MAX_BYTES {
                Outcome::Limit(Limit::Output)
            } else if timeouts == max_timeouts || time > FUNCTION_DEADLINE {
                Outcome::Limit(Limit::Time)
            } else if fruitless_processes >= MAX_FRUITLESS_PROCESSES {
                process_ended(format!("not tried: {fruitless_processes} processes in a row ended without an answer"))
            } else if remaining.is_empty() {
                return Ok(Ok(calls));
            } else {
                job.example_indices = Some(remaining);
                continue;
            };
            calls.extend(remaining.into_iter().map(|index| Call::unfinished(index, outcome_of_remaining.clone())));
            return Ok(Ok(calls));
        }
    }
}

/// The result of a quick run. Returns `None` if the process did not run to its end. The function then needs a careful
/// run, because the short limit may be the reason.
pub(crate) fn quick_result(job: &Job<'_>, report: ProcessReport) -> Option<Calls> {
    if report.is_restricted && report.failure.is_some() && !report.is_forged {
        return Some(never_called(&report));
    }
    (report.exit.cause == ExitCause::Finished).then(|| finished_calls(job, report))?.map(Ok)
}

/// The calls of a report, if it has all that the job asks for.
pub(crate) fn finished_calls(job: &Job<'_>, report: ProcessReport) -> Option<Vec<Call>> {
    let count = report.example_count?;
    let expected = job.example_indices.clone().unwrap_or_else(|| (0..count).collect());
    report.calls.iter().filter(|call| call.is_finished).map(|call| call.index).eq(expected).then_some(report.calls)
}

/// Says why the function was never called.
fn never_called(report: &ProcessReport) -> Calls {
    let reason = if report.is_defined { Reason::ExamplesFailed } else { Reason::DefinitionFailed };
    Err((reason, report.failure_reason()))
}
