//! Runs programs for the evaluation of a model: completions that the model wrote, and the test items' own code. The
//! results are compared elsewhere, because expected outputs must never enter a sandbox.

use std::time::Duration;

use records::{
    CallStyle, Calls, EvaluationAnswer, EvaluationRequest, ExampleCall, ExecutionEnvironment, GeneratedInputs, Outcome,
    RepeatedRun, RunResult, SingleRun, Work, json_size,
};
use runtime::attempt::StageError;

use crate::{
    Extent,
    cpu_meter::CpuMeter,
    executor::{Executor, second_job},
    function_run::quick_result,
    job::{Job, JobKind, Run},
    report::{Call, ProcessReport},
};

/// The published evaluation stops a program after this time.
const PUBLISHED_TIMEOUT: Duration = Duration::from_secs(10);
/// Largest answer of one process, as JSON. A message queue has to carry it.
pub(crate) const MAX_ANSWER_BYTES: usize = 2 * json_size::MAX_BYTES;

impl Executor {
    /// Runs a program of an evaluation.
    ///
    /// # Errors
    /// The sandbox failed. A program that fails is an answer.
    pub async fn evaluate(&self, request: &EvaluationRequest) -> Result<EvaluationAnswer, StageError> {
        let EvaluationRequest { function, work, cpu_limit_ms } = request;
        if runtime::failpoint::breaks_sandbox(&function.code) {
            return Err(StageError::Failed("a test has broken the sandbox".into()));
        }
        let cpu_limit = cpu_limit_ms.map_or(self.cpu_limit, |limit| self.cpu_limit.min(Duration::from_millis(limit)));
        let meter = CpuMeter::default();
        let job = Job { meter: Some(&meter), ..Job::new(&function.name, &function.code, "", cpu_limit) };
        let kind_of = |style| if style == CallStyle::Published { JobKind::Evaluation } else { JobKind::Calls };
        let ran = match work {
            &Work::Once(Calls { ref examples, ref indices, style, is_timed, is_scored }) => {
                let job = Job {
                    kind: kind_of(style),
                    examples,
                    example_indices: indices.clone(),
                    is_timed,
                    is_scored,
                    ..job
                };
                RunResult::Once(single_run(self.pool.run_once(&function.id, &job).await?, style))
            }
            Work::Draw { generator, seeds, is_checked } => {
                RunResult::Drawn(self.pool.draw(job, generator, seeds.clone(), *is_checked).await?)
            }
            &Work::Steps { count, limit_factor, has_other_seed } => {
                let run = if has_other_seed { Run::OtherSeed } else { Run::Only };
                RunResult::Steps(self.run_steps(&function.id, &function.code, count, limit_factor.into(), run).await?)
            }
            Work::Twice { examples, style } => {
                RunResult::Twice(self.run_twice(&function.id, Job { kind: kind_of(*style), examples, ..job }).await?)
            }
            Work::Script { stdin, options } => RunResult::Script(self.run_script(request, stdin, options).await?),
            Work::Measure { examples } => {
                let (function, examples) = (function.clone(), examples.clone());
                let inputs = GeneratedInputs {
                    function,
                    examples,
                    generation: Default::default(),
                    repairs_left: 0,
                    wants_review: false,
                    declined: None,
                };
                RunResult::Measured(self.execute(&inputs, Extent::Measure).await?.into_result().ok().map(Box::new))
            }
        };
        meter.log(&function.id, "evaluation");
        Ok(EvaluationAnswer { ran, place: self.place() })
    }

    /// Does [`Work::Steps`].
    async fn run_steps(
        &self,
        id: &str,
        program: &str,
        count: usize,
        limit_factor: u32,
        run: Run,
    ) -> Result<Vec<Option<String>>, StageError> {
        let examples = python::examples_code((0..count).map(|index| format!("dict(index={index})")));
        let job = Job { run, ..Job::new("step", program, &examples, self.cpu_limit * limit_factor) };
        let calls = self.pool.run_in_parts(id, job, 2).await?.unwrap_or_else(|(_, problem)| {
            tracing::debug!(id, problem, "a program cannot take its first step");
            Vec::new()
        });
        let text = |index: usize| match &calls.get(index)?.outcome {
            Outcome::Return(repr) => python::literals::strings::value(repr),
            outcome => {
                tracing::debug!(id, ?outcome, "a step has failed");
                None
            }
        };
        Ok((0..count).map(text).collect())
    }

    /// The sandbox and the limits under which programs run.
    pub fn place(&self) -> ExecutionEnvironment {
        ExecutionEnvironment {
            sandbox: self.info(),
            timeout_s: self.cpu_limit.as_secs_f64(),
            memory_limit_mib: self.memory_limit_mib,
        }
    }

    /// Runs a test item's own code twice, the second time with another hash seed, random seed, clock and order of the
    /// examples. If a call ends the process, the remaining calls run in a new one.
    async fn run_twice(&self, id: &str, job: Job<'_>) -> Result<RepeatedRun, StageError> {
        let job = Job { run: Run::First, ..job };
        let quick = self.pool.run_quickly(&job).await?;
        let quick = quick.and_then(|report| Some((report.exit.cpu_time, quick_result(&job, report)?)));
        let (cpu_time, first) = match quick {
            Some((cpu_time, calls)) => (Some(cpu_time), calls),
            None => (None, self.pool.run_carefully(id, job.clone()).await?),
        };
        let first = match first {
            Ok(calls) => calls,
            Err((_, detail)) => return Ok(RepeatedRun::Failed(detail)),
        };
        let mut second = match self.pool.run_function(id, &second_job(&job, &first)).await? {
            Ok(calls) => calls,
            Err((_, detail)) => return Ok(RepeatedRun::Failed(detail)),
        };
        second.sort_by_key(|call| call.index);
        let example_calls = |calls: Vec<Call>| calls.into_iter().map(example_call).collect();
        let called = RepeatedRun::Called {
            first: example_calls(first),
            second: example_calls(second),
            cpu_ms: cpu_time.map(|time| time.as_millis() as u64),
        };
        if serde_json::to_vec(&called).is_ok_and(|json| json.len() > MAX_ANSWER_BYTES) {
            return Ok(RepeatedRun::Failed(format!(
                "output limit: its answer is longer than {MAX_ANSWER_BYTES} bytes"
            )));
        }
        Ok(called)
    }
}

/// The answer about a program that ran in one process. If a call ended the process, the calls after it are missing.
fn single_run(report: ProcessReport, style: CallStyle) -> SingleRun {
    let problem = report.problem();
    let has_printed_text =
        problem.is_none() && style == CallStyle::Published && report.exit.cpu_time <= PUBLISHED_TIMEOUT;
    // The published evaluation gives up on output that is not valid UTF-8.
    let printed = if has_printed_text { String::from_utf8(report.printed).ok() } else { None };
    let calls_bytes: usize = report.calls.iter().map(Call::json_bytes).sum();
    let printed_bytes = printed.as_deref().map_or(0, json_size::text_bytes);
    let hit_limit = problem.is_some() && report.failure.is_none() && matches!(report.exit.outcome(), Outcome::Limit(_));
    let calls = report.calls.into_iter().map(example_call).collect();
    let run = SingleRun { examples: report.example_count, calls, printed, problem, hit_limit, is_void: false };
    if calls_bytes + printed_bytes <= MAX_ANSWER_BYTES {
        return run;
    }
    let problem = Some(format!("output limit: its answer is longer than {MAX_ANSWER_BYTES} bytes"));
    let calls = if calls_bytes <= MAX_ANSWER_BYTES { run.calls } else { Vec::new() };
    SingleRun { calls, printed: None, problem, hit_limit: true, ..run }
}

fn example_call(call: Call) -> ExampleCall {
    ExampleCall { index: call.index, input: call.input, outcome: call.outcome, literal: call.is_literal }
}
