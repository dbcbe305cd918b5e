//! The kinds of tasks that a worker receives: functions with their inputs, answers of a review, and programs of an
//! evaluation.

use std::sync::Arc;

use evaluate::{
    DEFAULT_TOLERANCE, comparison::Referee, oracle::fresh_calls_within, reward::Task, runner::ProgramRunner,
};
use queue::stage::{Input, Output, Stage, StageDecision, StageError};
use records::{
    Comparison, EvaluationAnswer, EvaluationRequest, ExecutedFunction, Function, GeneratedInputs, ItemOutcome,
    RecordType, Sample, Unknown,
    derive::Derivation,
    message::{Address, Message},
    reason::StageName,
    review::ReviewReply,
    variants::{SwitchQuestion, SwitchReply},
};
use review::{Event, ModelStep, Phase, Record, SandboxStep, Step};
use runtime::telemetry::Collectors;
use sandbox::Executor;
use tracing::Instrument;
use variants::{Lab, Workshop, review::Next};

use crate::{
    failures::{known, stage_error},
    metrics::CheckMetrics,
    samples::{Machines, SampleSettings},
};

/// A task for a worker.
#[derive(Clone, Debug, PartialEq)]
pub enum ExecTask {
    /// Run a function on its inputs.
    Execute(Box<GeneratedInputs>),
    /// Check a derived function, and run it.
    Derived(Box<Derivation>),
    /// Check what a model has said in a review.
    Check(Box<ReviewReply>),
    /// Check what a model has said about a function with switches, and make its variants.
    Switches(Box<SwitchReply>),
    /// Run a program for an evaluation.
    Evaluate(Box<EvaluationRequest>),
}

/// The result of a task.
pub enum ExecResult {
    /// A function for the sink.
    Executed(Box<ExecutedFunction>),
    /// A question for the model.
    Ask(ModelStep),
    /// The results of a program of an evaluation.
    Evaluated(Box<EvaluationAnswer>),
}

/// The pipeline stage that does all these tasks.
pub struct ExecWorker {
    executor: Arc<Executor>,
    runner: ProgramRunner,
    machines: Machines,
    lab: Lab,
    metrics: CheckMetrics,
}

impl ExecWorker {
    /// Works in these sandboxes.
    pub fn new(executor: &Arc<Executor>, samples: SampleSettings, metrics: CheckMetrics) -> Self {
        let (executor, runner) = (Arc::clone(executor), ProgramRunner::local(Arc::clone(executor)));
        let (machines, lab) = (Machines::new(samples), Lab::default());
        Self { executor, runner, machines, lab, metrics }
    }

    /// The metrics of the worker and its sandboxes.
    pub fn collectors(&self) -> Collectors {
        self.executor.metrics().collectors().into_iter().chain(self.metrics.collectors()).collect()
    }

    /// Runs jobs until the function goes to the model or to the sink.
    async fn advance(
        &self,
        mut record: Record,
        mut event: Event,
        seed: u64,
    ) -> Result<StageDecision<ExecResult>, StageError> {
        let is_reviewed = match &record {
            Record::Derived(derivation) => derivation.wants_review,
            Record::Written(inputs) => inputs.wants_review,
            Record::InReview(..) => true,
        };
        let machine = self.machines.get(is_reviewed, seed).await.map_err(stage_error)?;
        loop {
            if let Record::InReview(_, phase) = &record {
                tracing::debug!(target: "review", id = record.id(), phase = phase.name(), "a phase has ended");
            }
            let is_derivation = matches!(record, Record::Derived(_));
            let step = machine.next(record, event);
            if is_derivation {
                self.metrics.count_derivation(matches!(step, Step::Run(..) | Step::Ask(ModelStep::Repair(_))));
            }
            (record, event) = match step {
                Step::Run(record, job) => {
                    // `bench/runs/reviewed` and `slowest` add up the CPU time by these names.
                    let span = tracing::debug_span!(target: "cpu", "job", step = record.step(), id = record.id());
                    (record, self.run(job).instrument(span).await?)
                }
                Step::Ask(request) => return Ok(StageDecision::Pass(ExecResult::Ask(request))),
                Step::Done(ItemOutcome::Rejected(rejection)) => return Ok(StageDecision::Reject(rejection)),
                Step::Done(ItemOutcome::Executed(executed)) => {
                    executed.review.iter().for_each(|review| self.metrics.count(review));
                    return Ok(StageDecision::Pass(ExecResult::Executed(executed)));
                }
            };
        }
    }

    async fn advance_switches(&self, reply: &SwitchReply, seed: u64) -> Result<StageDecision<ExecResult>, StageError> {
        let machine = self.machines.get(reply.wants_review, seed).await.map_err(stage_error)?;
        let (assembler, sandbox) = (machine.assembler(), &self.runner.environment().sandbox);
        let machine = variants::review::Machine { reply, assembler, collect: collect::derived::function_in, sandbox };
        let next = machine.run(Workshop { runner: &self.runner, lab: &self.lab }, seed).await.map_err(stage_error)?;
        if matches!(reply.request.question, SwitchQuestion::Write | SwitchQuestion::Repair { .. }) {
            self.metrics.count_derivation(match &next {
                Next::Ask(request) => !matches!(request.question, SwitchQuestion::Repair { .. }),
                Next::Done(outcome) => matches!(outcome, ItemOutcome::Executed(_)),
            });
        }
        Ok(match next {
            Next::Ask(request) => StageDecision::Pass(ExecResult::Ask(ModelStep::Switches(request))),
            Next::Done(ItemOutcome::Rejected(rejection)) => StageDecision::Reject(rejection),
            Next::Done(ItemOutcome::Executed(executed)) => {
                executed.review.iter().for_each(|review| self.metrics.count(review));
                executed.variants.iter().for_each(|variants| self.metrics.count_variants(variants.all.len()));
                StageDecision::Pass(ExecResult::Executed(executed))
            }
        })
    }

    async fn run(&self, job: SandboxStep) -> Result<Event, StageError> {
        Ok(match job {
            SandboxStep::Execute(inputs, extent) => {
                Event::Executed(self.executor.execute(&inputs, extent).await?.map(Box::new))
            }
            SandboxStep::Draw { code, generator, seeds } => {
                Event::Drawn(known(self.runner.draw(&code, &generator, seeds, true).await)?)
            }
            SandboxStep::Fresh(sample) => {
                let fresh = fresh_calls_within(&self.runner, &sample, 0, Some(&self.executor)).await;
                Event::Fresh(known(fresh)?.calls)
            }
            SandboxStep::Compare { sample, answer, fresh } => {
                let task = Task::of(&sample, &answer);
                if task.check().is_err() {
                    return Ok(Event::Compared(Comparison::Unknown(Unknown::TooFewInputs { compared: 0 })));
                }
                let compared = self.referee().compare(&task, |_, _| true, async { Ok(Some(&fresh[..])) }).await;
                Event::Compared(compared.map_err(stage_error)?.1)
            }
            SandboxStep::Score(samples) => Event::Scored(self.first_mismatch(&samples).await?),
        })
    }

    async fn first_mismatch(&self, samples: &[Sample]) -> Result<Option<String>, StageError> {
        for sample in samples {
            if let Some(mismatch) = known(self.referee().mismatch(sample).await)? {
                tracing::warn!(id = sample.id, mismatch, "a sample's own answer fails its examples, so it is rejected");
                return Ok(Some(mismatch));
            }
        }
        Ok(None)
    }

    fn referee(&self) -> Referee<'_> {
        Referee { runner: &self.runner, float_tolerance: DEFAULT_TOLERANCE }
    }
}

impl Input for ExecTask {
    fn read(message: &Message) -> serde_json::Result<Self> {
        match message.record_type {
            RecordType::EvaluationRequest => message.decode().map(Self::Evaluate),
            RecordType::Derivation => message.decode().map(Self::Derived),
            RecordType::SwitchReply => message.decode().map(Self::Switches),
            RecordType::ReviewReply => message.decode().map(Self::Check),
            _ => message.decode().map(Self::Execute),
        }
    }

    fn function(&self) -> &Function {
        match self {
            Self::Execute(inputs) => &inputs.function,
            Self::Derived(derivation) => &derivation.seed.function,
            Self::Switches(reply) => &reply.request.function,
            Self::Check(reply) => reply.executed.collected(),
            Self::Evaluate(request) => &request.function,
        }
    }
}

impl Output for ExecResult {
    fn message(&self, address: Address) -> Message {
        match self {
            Self::Executed(executed) => Message::new(address, executed),
            Self::Ask(ModelStep::Derive(seed)) => Message::new(address, seed),
            Self::Ask(ModelStep::Repair(request)) => Message::new(address, request),
            Self::Ask(ModelStep::Review(request)) => Message::new(address, request),
            Self::Ask(ModelStep::Switches(request)) => Message::new(address, request),
            Self::Evaluated(answer) => Message::new(address, &**answer),
        }
    }

    fn goes_back(&self) -> bool {
        matches!(self, Self::Ask(_))
    }

    fn outcome(&self) -> &'static str {
        match self {
            Self::Ask(ModelStep::Derive(_) | ModelStep::Repair(_)) => "repair",
            Self::Ask(ModelStep::Switches(it)) if matches!(it.question, SwitchQuestion::Repair { .. }) => "repair",
            Self::Ask(ModelStep::Review(_) | ModelStep::Switches(_)) => "review",
            Self::Executed(_) | Self::Evaluated(_) => "pass",
        }
    }
}

impl Stage for ExecWorker {
    type Input = ExecTask;
    type Output = ExecResult;

    const NAME: StageName = StageName::Execute;
    const OUTCOMES: &[&str] = &["pass", "repair", "review"];

    fn concurrency(&self) -> usize {
        self.executor.concurrency()
    }

    fn outage(&self) -> Option<String> {
        self.executor.outage()
    }

    async fn process(&self, task: ExecTask, seed: u64) -> Result<StageDecision<ExecResult>, StageError> {
        match task {
            ExecTask::Execute(inputs) => self.advance(Record::Written(inputs), Event::Written, seed).await,
            ExecTask::Derived(derivation) => self.advance(Record::Derived(derivation), Event::Written, seed).await,
            ExecTask::Check(reply) => {
                let record = Record::InReview(Box::new(reply.executed), Phase::Asked(reply.phase));
                self.advance(record, Event::Answered(reply.answer), seed).await
            }
            ExecTask::Switches(reply) => self.advance_switches(&reply, seed).await,
            ExecTask::Evaluate(request) => {
                Ok(StageDecision::Pass(ExecResult::Evaluated(Box::new(self.executor.evaluate(&request).await?))))
            }
        }
    }
}
