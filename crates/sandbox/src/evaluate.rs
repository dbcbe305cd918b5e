//! Runs programs for the evaluation of a model: completions that the model wrote, and the test items' own code. The
//! results are compared elsewhere, because expected outputs must never enter a sandbox.

use std::time::Duration;

use records::{
    CallStyle, Calls, EvaluationAnswer, EvaluationRequest, ExampleCall, ExecutedFunction, ExecutionEnvironment,
    Function, GeneratedInputs, Outcome, RepeatedRun, RunResult, SingleRun, Work, json_size,
};
use runtime::attempt::StageError;

use crate::{
    Extent,
    cpu_meter::CpuMeter,
    executor::Executor,
    function_run::quick_result,
    job::{Job, JobKind, Run},
    report::{Call, ProcessReport},
    stability::second_job,
};

/// The published evaluation of the Case2Code paper stops a program after this time.
const PUBLISHED_TIMEOUT: Duration = Duration::from_secs(10);
/// Largest answer of one process, as JSON. A message queue has to carry it.
pub(crate) const MAX_ANSWER_BYTES: usize = 2 * json_size::MAX_BYTES;
/// After this many steps in a row that hit the time limit, the remaining steps of a [`Work::Steps`] are not tried.
const MAX_STEP_TIMEOUTS: u32 = 2;

impl Executor {
    /// Runs a program of an evaluation.
    ///
    /// # Errors The sandbox failed. A program that fails is not an error: its failure is described in the returned
    /// answer.
    pub async fn evaluate(&self, request: &EvaluationRequest) -> Result<EvaluationAnswer, StageError> {
        let function = &request.function;
        if runtime::failpoint::breaks_sandbox(&function.code) {
            return Err(StageError::Failed("a test has broken the sandbox".into()));
        }

        let cpu_limit = match request.cpu_limit_ms {
            Some(limit_ms) => self.cpu_limit.min(Duration::from_millis(limit_ms)),
            None => self.cpu_limit,
        };
        let meter = CpuMeter::default();
        let base_job = Job { meter: Some(&meter), ..Job::new(&function.name, &function.code, "", cpu_limit) };

        let ran = self.do_work(request, base_job).await?;
        meter.log(&function.id, "evaluation");
        Ok(EvaluationAnswer { ran, place: self.place() })
    }

    /// The sandbox and the limits under which programs run.
    pub fn place(&self) -> ExecutionEnvironment {
        ExecutionEnvironment {
            sandbox: self.info(),
            timeout_s: self.cpu_limit.as_secs_f64(),
            memory_limit_mib: self.memory_limit_mib,
        }
    }

    /// Does the work that the request asks for. `base_job` has the program and the CPU limit, but no examples.
    async fn do_work(&self, request: &EvaluationRequest, base_job: Job<'_>) -> Result<RunResult, StageError> {
        let function = &request.function;

        Ok(match &request.work {
            Work::Once(calls) => RunResult::Once(self.run_calls_once(&function.id, calls, base_job).await?),
            Work::Twice { examples, style } => {
                let job = Job { kind: job_kind(*style), examples, ..base_job };
                RunResult::Twice(self.run_twice(&function.id, job).await?)
            }
            Work::Draw { generator, seeds, is_checked } => {
                RunResult::Drawn(self.pool.draw(base_job, generator, seeds.clone(), *is_checked).await?)
            }
            &Work::Steps { count, limit_factor, has_other_seed } => {
                let run = if has_other_seed { Run::OtherSeed } else { Run::Only };
                RunResult::Steps(self.run_steps(function, count, limit_factor.into(), run).await?)
            }
            Work::Script { stdin, options } => RunResult::Script(self.run_script(request, stdin, options).await?),
            Work::Measure { examples } => RunResult::Measured(self.measure(function, examples).await?.map(Box::new)),
        })
    }

    /// Makes all calls in a single process.
    async fn run_calls_once(&self, id: &str, calls: &Calls, base_job: Job<'_>) -> Result<SingleRun, StageError> {
        let job = Job {
            kind: job_kind(calls.style),
            examples: &calls.examples,
            example_indices: calls.indices.clone(),
            is_timed: calls.is_timed,
            is_scored: calls.is_scored,
            ..base_job
        };

        let report = self.pool.run_once(id, &job).await?;
        Ok(single_run(report, calls.style))
    }

    /// Runs a test item's own code twice, the second time with another hash seed, random seed, clock and order of the
    /// examples. If a call ends the process, the remaining calls run in a new one.
    async fn run_twice(&self, id: &str, job: Job<'_>) -> Result<RepeatedRun, StageError> {
        let job = Job { run: Run::First, ..job };

        // The CPU time is reported only if a single quick process has made all calls.
        let mut cpu_ms = None;
        let mut quick_run = None;
        if let Some(report) = self.pool.run_quickly(&job).await? {
            let cpu_time = report.exit.cpu_time;
            quick_run = quick_result(&job, report);
            if quick_run.is_some() {
                cpu_ms = Some(cpu_time.as_millis() as u64);
            }
        }
        let first_run = match quick_run {
            Some(quick_run) => quick_run,
            None => self.pool.run_carefully(id, job.clone()).await?,
        };
        let first_calls = match first_run {
            Ok(calls) => calls,
            Err((_, detail)) => return Ok(RepeatedRun::Failed(detail)),
        };

        match self.pool.run_function(id, &second_job(&job, &first_calls)).await? {
            Ok(second_calls) => Ok(repeated_run(first_calls, second_calls, cpu_ms)),
            Err((_, detail)) => Ok(RepeatedRun::Failed(detail)),
        }
    }

    /// Calls the program's function `step(index)` for each index below `count`. Returns the string that each step has
    /// returned, or `None` for a step that has failed.
    async fn run_steps(
        &self,
        function: &Function,
        count: usize,
        limit_factor: u32,
        run: Run,
    ) -> Result<Vec<Option<String>>, StageError> {
        let id = function.id.as_str();
        let examples = python::examples_code((0..count).map(|index| format!("dict(index={index})")));
        let job = Job { run, ..Job::new("step", &function.code, &examples, self.cpu_limit * limit_factor) };

        let calls = match self.pool.run_split(id, job, MAX_STEP_TIMEOUTS).await? {
            Ok(calls) => calls,
            Err((_, problem)) => {
                tracing::debug!(id, problem, "a program cannot take its first step");
                Vec::new()
            }
        };

        let returned_text = |index: usize| match &calls.get(index)?.outcome {
            Outcome::Return(repr) => python::literals::strings::value(repr),
            outcome => {
                tracing::debug!(id, ?outcome, "a step has failed");
                None
            }
        };
        Ok((0..count).map(returned_text).collect())
    }

    /// Runs a function on the given examples, and measures its line coverage and which mutants give other results. Adds
    /// no inputs. Returns `None` if the function is rejected.
    async fn measure(&self, function: &Function, examples: &str) -> Result<Option<ExecutedFunction>, StageError> {
        let inputs = GeneratedInputs {
            function: function.clone(),
            examples: examples.to_owned(),
            generation: Default::default(),
            repairs_left: 0,
            wants_review: false,
        };

        let decision = self.execute(&inputs, Extent::Measure).await?;
        Ok(decision.into_result().ok())
    }
}

fn job_kind(style: CallStyle) -> JobKind<'static> {
    if style == CallStyle::Published { JobKind::Evaluation } else { JobKind::Calls }
}

/// The answer about a program that ran in one process. If a call ended the process, the calls after it are missing.
fn single_run(report: ProcessReport, style: CallStyle) -> SingleRun {
    let problem = report.problem();
    // `problem` describes anything that went wrong. `report.failure` is set only if the process itself has reported
    // the problem. Otherwise the process was ended before it could report anything.
    let was_ended_early = problem.is_some() && report.failure.is_none();
    let hit_limit = was_ended_early && matches!(report.exit.outcome(), Outcome::Limit(_));

    // Only the published evaluation reads printed text. It gives up on a program that fails, takes too long, or prints
    // invalid UTF-8.
    let counts_printed_text =
        style == CallStyle::Published && problem.is_none() && report.exit.cpu_time <= PUBLISHED_TIMEOUT;
    let printed = if counts_printed_text { String::from_utf8(report.printed).ok() } else { None };

    let calls_bytes: usize = report.calls.iter().map(Call::json_bytes).sum();
    let printed_bytes = printed.as_deref().map_or(0, json_size::text_bytes);
    let calls = report.calls.into_iter().map(example_call).collect();
    let run = SingleRun { examples: report.example_count, calls, printed, problem, hit_limit, is_void: false };
    if calls_bytes + printed_bytes <= MAX_ANSWER_BYTES {
        return run;
    }

    // The answer is too long. It loses the printed text, and also the calls if they alone are too long.
    let calls = if calls_bytes <= MAX_ANSWER_BYTES { run.calls } else { Vec::new() };
    SingleRun { calls, printed: None, problem: Some(answer_too_long()), hit_limit: true, ..run }
}

/// The answer about a program that ran twice.
fn repeated_run(first_calls: Vec<Call>, mut second_calls: Vec<Call>, cpu_ms: Option<u64>) -> RepeatedRun {
    second_calls.sort_by_key(|call| call.index);
    let run = RepeatedRun::Called {
        first: first_calls.into_iter().map(example_call).collect(),
        second: second_calls.into_iter().map(example_call).collect(),
        cpu_ms,
    };

    let is_too_long = serde_json::to_vec(&run).is_ok_and(|json| json.len() > MAX_ANSWER_BYTES);
    if is_too_long { RepeatedRun::Failed(answer_too_long()) } else { run }
}

fn answer_too_long() -> String {
    format!("output limit: its answer is longer than {MAX_ANSWER_BYTES} bytes")
}

fn example_call(call: Call) -> ExampleCall {
    ExampleCall { index: call.index, input: call.input, outcome: call.outcome, literal: call.is_literal }
}
