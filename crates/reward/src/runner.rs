//! Runs the programs of an evaluation, either in sandboxes of this process or on the workers of a fleet.

use std::{
    fmt,
    ops::Range,
    sync::Arc,
    time::{Duration, Instant},
};

use queue::{
    QueueName,
    rabbitmq::{BrokerSettings, caller::Caller, guest::Guest},
};
use records::{
    CallStyle, Calls, Draws, EvaluationAnswer, EvaluationRequest, ExecutedFunction, ExecutionEnvironment, Function,
    RecordType, RepeatedRun, RunResult, ScriptOptions, ScriptRun, SingleRun, Work, json_size,
};
use runtime::{
    attempt::{MAX_ATTEMPTS, StageError},
    command::Context,
    error::Failure,
    shutdown::{CancellationToken, unless_stopped},
    telemetry::{Telemetry, register},
};
use sandbox::{ExecSettings, Executor};
use tokio::sync::Semaphore;

/// How long to wait for a sandbox before the evaluation fails.
const OUTAGE_TIMEOUT: Duration = Duration::from_secs(120);
const OUTAGE_RETRY_DELAY: Duration = Duration::from_secs(1);
/// Largest request as JSON. The broker refuses larger messages.
const MAX_REQUEST_BYTES: usize = 3 * json_size::MAX_BYTES;

/// The CPU time that a generator may use to draw the arguments of one call.
const DRAW_LIMIT_MS: u64 = 1_000;

/// Why one program could not be run. This does not affect the other programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotRun {
    /// The broker would refuse the request.
    TooLong,
    /// The sandboxes failed in every attempt. The program is neither right nor wrong.
    SandboxFailed,
}

impl fmt::Display for NotRun {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLong => write!(f, "the program and its inputs are longer than {MAX_REQUEST_BYTES} bytes"),
            Self::SandboxFailed => f.write_str("every attempt to run the program failed"),
        }
    }
}

impl From<NotRun> for Failure {
    fn from(why: NotRun) -> Self {
        Self::Unavailable(why.to_string())
    }
}

/// Says where a command runs programs: on the workers of `--run`, or else in sandboxes of this process.
pub struct RunnerSettings<'a> {
    /// The broker of a fleet.
    pub broker: &'a BrokerSettings,
    /// The sandboxes of this process.
    pub exec: ExecSettings,
    /// Largest number of programs that are sent to a fleet at once, if there is a limit.
    pub max_in_flight: Option<u32>,
}

impl RunnerSettings<'_> {
    /// Connects to the workers, or starts the sandboxes.
    pub async fn start(&self, context: &Context) -> Result<ProgramRunner, Failure> {
        let runner = match self.broker.run {
            Some(_) => ProgramRunner::connect(self.broker, &context.telemetry, &context.stop).await?,
            None => ProgramRunner::start_local(&self.exec, &context.telemetry).await?,
        };
        Ok(match self.max_in_flight {
            Some(limit) => runner.with_max_in_flight(limit as usize),
            None => runner,
        })
    }
}

/// Runs programs. All of them have the same sandbox and limits.
pub struct ProgramRunner {
    backend: RunnerBackend,
    environment: ExecutionEnvironment,
    /// Largest number of programs that are sent to a fleet at once.
    max_in_flight: usize,
    /// Has one permit for each program that may be in flight.
    in_flight: Semaphore,
}

/// Where the programs run.
enum RunnerBackend {
    /// The sandboxes of this process.
    Local(Arc<Executor>),
    /// The workers of a fleet. They may also work for other evaluations, or for a run that makes samples.
    Fleet { guest: Guest, caller: Caller },
}

impl ProgramRunner {
    fn new(environment: ExecutionEnvironment, backend: RunnerBackend) -> Self {
        let max_in_flight = Semaphore::MAX_PERMITS;
        Self { backend, environment, max_in_flight, in_flight: Semaphore::new(max_in_flight) }
    }

    /// Limits the number of programs that are sent to a fleet at once.
    fn with_max_in_flight(self, max_in_flight: usize) -> Self {
        Self { max_in_flight, in_flight: Semaphore::new(max_in_flight), ..self }
    }

    /// Starts sandboxes in this process.
    pub async fn start_local(settings: &ExecSettings, telemetry: &Telemetry) -> Result<Self, Failure> {
        let executor = Executor::start(settings).await?;
        executor.metrics().register(&telemetry.registry).map_err(anyhow::Error::from)?;
        Ok(Self::local(Arc::new(executor)))
    }

    /// Uses sandboxes that are open already.
    pub fn local(executor: Arc<Executor>) -> Self {
        Self::new(executor.place(), RunnerBackend::Local(executor))
    }

    /// Connects to the broker of a fleet and waits until a worker replies.
    async fn connect(
        broker: &BrokerSettings,
        telemetry: &Telemetry,
        stop: &CancellationToken,
    ) -> Result<Self, Failure> {
        let guest = unless_stopped(stop, Guest::connect(broker)).await?;
        register(&telemetry.registry, guest.queue.metrics().collectors()).map_err(anyhow::Error::from)?;

        let caller = Caller::new(guest.queue.clone(), QueueName::Inputs);
        let environment = match unless_stopped(stop, environment_of_workers(&caller)).await {
            Ok(environment) => environment,
            Err(failure) => {
                drop(caller);
                guest.leave().await;
                return Err(failure);
            }
        };

        tracing::info!(python = environment.sandbox.python, "connected to the workers");
        let watched = guest.queue.clone();
        telemetry.ready_while(move || watched.is_connected());
        Ok(Self::new(environment, RunnerBackend::Fleet { guest, caller }))
    }

    /// The sandbox and limits that programs run with.
    pub fn environment(&self) -> &ExecutionEnvironment {
        &self.environment
    }

    /// How many items to evaluate at once to keep all sandboxes busy, if each item has `answers` answers. More items
    /// would only share the same sandboxes, so that none would be finished for a long time.
    pub fn concurrency(&self, answers: usize) -> usize {
        match &self.backend {
            RunnerBackend::Local(executor) => executor.concurrency(),
            RunnerBackend::Fleet { .. } => self.max_in_flight.div_ceil(answers.max(1)),
        }
    }

    /// Runs a function in one process. Each call may take `cpu_limit_ms` of CPU time, or the usual limit if that is less.
    pub async fn run_once(
        &self,
        function: Function,
        calls: Calls,
        cpu_limit_ms: Option<u64>,
    ) -> Result<SingleRun, Failure> {
        self.run_in_one_process(EvaluationRequest { function, work: Work::Once(calls), cpu_limit_ms }).await
    }

    async fn run_in_one_process(&self, request: EvaluationRequest) -> Result<SingleRun, Failure> {
        match self.run(request).await? {
            Ok(RunResult::Once(once)) => Ok(once),
            Ok(_) => Err(wrong_reply()),
            Err(why) => Ok(SingleRun {
                problem: Some(why.to_string()),
                is_void: why == NotRun::SandboxFailed,
                ..SingleRun::default()
            }),
        }
    }

    /// Runs a function twice, the second time with another hash seed, clock and order of examples.
    pub async fn run_twice(
        &self,
        function: Function,
        examples: &str,
        style: CallStyle,
    ) -> Result<Result<RepeatedRun, NotRun>, Failure> {
        let work = Work::Twice { examples: examples.to_owned(), style };
        match self.run(EvaluationRequest { function, work, cpu_limit_ms: None }).await? {
            Ok(RunResult::Twice(twice)) => Ok(Ok(twice)),
            Ok(_) => Err(wrong_reply()),
            Err(why) => Ok(Err(why)),
        }
    }

    /// Runs a function on the examples that the code `inputs` builds, to score its results by value.
    pub async fn run_tests(
        &self,
        function_name: &str,
        code: &str,
        inputs: &str,
        cpu_limit_ms: u64,
    ) -> Result<SingleRun, Failure> {
        let calls = Calls { examples: inputs.to_owned(), is_timed: true, is_scored: true, ..Calls::default() };
        let request = request("answer", function_name, code, Work::Once(calls));
        self.run_in_one_process(EvaluationRequest { cpu_limit_ms: Some(cpu_limit_ms), ..request }).await
    }

    /// Runs a generator of inputs after `code`, once for each seed. No answer of a model runs in the same process.
    ///
    /// Returns `None` if the sandboxes failed, which is not the generator's fault. The inner error says why the generator
    /// does not run at all. With `is_checked`, it may also say that the generator is not repeatable: a seed gave
    /// different calls in two processes.
    pub async fn draw(
        &self,
        code: &str,
        generator: &str,
        seeds: Range<u64>,
        is_checked: bool,
    ) -> Result<Option<Result<Draws, String>>, Failure> {
        let request = request("generator", "", code, Work::Draw { generator: generator.to_owned(), seeds, is_checked });
        match self.run(EvaluationRequest { cpu_limit_ms: Some(DRAW_LIMIT_MS), ..request }).await? {
            Ok(RunResult::Drawn(draws)) => Ok(Some(draws)),
            Ok(_) => Err(wrong_reply()),
            Err(NotRun::SandboxFailed) => Ok(None),
            Err(why) => Ok(Some(Err(why.to_string()))),
        }
    }

    /// Executes a function on the examples that the code `inputs` builds, in the same way as when a dataset is
    /// generated. Returns `None` if the function cannot be called.
    pub async fn measure(&self, function: &Function, inputs: &str) -> Result<Option<ExecutedFunction>, Failure> {
        let work = Work::Measure { examples: inputs.to_owned() };
        match self.run(EvaluationRequest { function: function.clone(), work, cpu_limit_ms: None }).await? {
            Ok(RunResult::Measured(executed)) => Ok(executed.map(|executed| *executed)),
            Ok(_) => Err(wrong_reply()),
            Err(_) => Ok(None),
        }
    }

    /// Calls the program's function `step(index)` as often as `steps`, a [`Work::Steps`], says. Returns the text from
    /// each call, or `None` for a call that fails. The list is empty if the program is too long to be sent.
    pub async fn run_steps(&self, id: &str, program: &str, steps: Work) -> Result<Vec<Option<String>>, Failure> {
        match self.run(request(id, "step", program, steps)).await? {
            Ok(RunResult::Steps(texts)) => Ok(texts),
            Ok(_) => Err(wrong_reply()),
            Err(NotRun::SandboxFailed) => Err(Failure::Other(anyhow::anyhow!("{id}: {}", NotRun::SandboxFailed))),
            Err(_) => Ok(Vec::new()),
        }
    }

    /// Runs a script with text on its stdin.
    pub async fn run_script(
        &self,
        script: &str,
        stdin: &str,
        cpu_limit_ms: u64,
        options: ScriptOptions,
    ) -> Result<Result<ScriptRun, NotRun>, Failure> {
        let request = request("script", "", script, Work::Script { stdin: stdin.to_owned(), options });
        match self.run(EvaluationRequest { cpu_limit_ms: Some(cpu_limit_ms), ..request }).await? {
            Ok(RunResult::Script(script)) => Ok(Ok(script)),
            Ok(_) => Err(wrong_reply()),
            Err(why) => Ok(Err(why)),
        }
    }

    /// Closes the sandboxes, or leaves the fleet.
    pub async fn shutdown(&self) {
        match &self.backend {
            RunnerBackend::Local(executor) => executor.shutdown().await,
            RunnerBackend::Fleet { guest, caller } => {
                caller.stop();
                guest.leave().await;
            }
        }
    }

    /// The inner error says why this one program cannot be run. The outer error ends the evaluation.
    async fn run(&self, request: EvaluationRequest) -> Result<Result<RunResult, NotRun>, Failure> {
        if size_of_texts(&request) > MAX_REQUEST_BYTES {
            return Ok(Err(NotRun::TooLong));
        }

        let answer = match &self.backend {
            RunnerBackend::Local(executor) => run_locally(executor, &request).await?,
            RunnerBackend::Fleet { caller, .. } => {
                let _permit = self.in_flight.acquire().await;
                call(caller, &request).await?
            }
        };

        match answer {
            None => Ok(Err(NotRun::SandboxFailed)),
            // `place` describes the sandbox and the limits with which the program has run.
            Some(answer) if answer.place != self.environment => Err(Failure::Usage(format!(
                "the workers of this run differ: one has {:?}, another {:?}; give all of them the same image and limits",
                self.environment, answer.place
            ))),
            Some(answer) => Ok(Ok(answer.ran)),
        }
    }
}

fn request(id: &str, function_name: &str, code: &str, work: Work) -> EvaluationRequest {
    let function = Function { id: id.into(), name: function_name.into(), code: code.into(), ..Function::default() };
    EvaluationRequest { function, work, cpu_limit_ms: None }
}

/// Estimates the size of a request as JSON by adding up its texts.
fn size_of_texts(request: &EvaluationRequest) -> usize {
    let mut texts = vec![&request.function.code];
    match &request.work {
        Work::Once(Calls { examples, .. }) | Work::Twice { examples, .. } | Work::Measure { examples } => {
            texts.push(examples)
        }
        Work::Draw { generator, .. } => texts.push(generator),
        Work::Steps { .. } => {}
        Work::Script { stdin, options } => {
            texts.push(stdin);
            texts.extend(options.files.keys().chain(options.files.values()).chain(&options.fetch_files));
        }
    }
    texts.into_iter().map(|text| json_size::text_bytes(text)).sum()
}

fn wrong_reply() -> Failure {
    let message = "a worker replied to another kind of request; is it of the same version as this program?";
    Failure::Other(anyhow::anyhow!(message))
}

/// Sends a trivial program to the workers, because the reply says which sandbox and limits they use.
async fn environment_of_workers(caller: &Caller) -> Result<ExecutionEnvironment, Failure> {
    let calls = Calls { examples: "examples = [{'n': 1}]\n".into(), ..Calls::default() };
    let test = request("test", "test", "def test(n):\n    return n\n", Work::Once(calls));
    let message = "the workers of this run cannot run even a simple program; their logs say why";
    Ok(call(caller, &test).await?.ok_or_else(|| Failure::Unavailable(message.into()))?.place)
}

/// Sends a request to the workers and waits for the reply. Returns `None` if every attempt failed.
async fn call(caller: &Caller, request: &EvaluationRequest) -> Result<Option<EvaluationAnswer>, Failure> {
    let reply = caller.call(request).await.map_err(anyhow::Error::from)?;
    if reply.record_type == RecordType::Rejection {
        tracing::warn!(id = request.function.id, "the workers failed to run a program in every attempt");
        return Ok(None);
    }
    Ok(Some(reply.decode().map_err(anyhow::Error::from)?))
}

/// Runs a program in a sandbox of this process. Tries again if the sandbox breaks, and waits if there is none. Returns
/// `None` if every attempt failed.
async fn run_locally(executor: &Executor, request: &EvaluationRequest) -> Result<Option<EvaluationAnswer>, Failure> {
    let mut failed_attempts = 0;
    let mut outage_start = None;

    while failed_attempts < MAX_ATTEMPTS {
        match executor.evaluate(request).await {
            Ok(answer) => return Ok(Some(answer)),
            Err(StageError::Failed(reason)) => {
                tracing::warn!(id = request.function.id, reason, "an attempt to run a program failed");
                failed_attempts += 1;
            }
            // No sandbox is available. That is an outage, so it does not use up an attempt.
            Err(error) => {
                let reason = error.to_string();
                if outage_start.get_or_insert_with(Instant::now).elapsed() > OUTAGE_TIMEOUT {
                    return Err(Failure::Unavailable(reason));
                }
                tokio::time::sleep(OUTAGE_RETRY_DELAY).await;
            }
        }
    }
    Ok(None)
}
