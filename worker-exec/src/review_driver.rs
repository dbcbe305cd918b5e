//! Drives the review of one function.
//!
//! The state machine of crate `review` decides each step, but does nothing itself. The driver carries out the steps
//! that run code and gives their results back to the machine, until the function needs a model or has its outcome.

use std::sync::Arc;

use assemble::AssembleSettings;
use queue::stage::{StageDecision, StageError};
use records::{
    ExecutedFunction, ItemOutcome,
    variants::{SwitchQuestion, SwitchReply},
};
use review::{Event, Machine, ModelStep, Record, Step};
use sandbox::Executor;
use tracing::Instrument;
use variants::{Lab, Workshop, review::Next};

use crate::{
    messages::ExecResult,
    metrics::CheckMetrics,
    review_machine::RunMachine,
    sandbox_steps::{SandboxStepRunner, to_stage_error},
};

/// Drives the reviews of one run. Many of them go on at the same time.
pub(crate) struct ReviewDriver {
    step_runner: SandboxStepRunner,
    machine: RunMachine,
    /// Only the review of functions with switches needs this.
    lab: Lab,
    metrics: CheckMetrics,
}

impl ReviewDriver {
    pub fn new(executor: &Arc<Executor>, sample_settings: AssembleSettings, metrics: CheckMetrics) -> Self {
        Self {
            step_runner: SandboxStepRunner::new(executor),
            machine: RunMachine::new(sample_settings),
            lab: Lab::default(),
            metrics,
        }
    }

    /// Carries out the steps of a review until the function goes to the model or to the sink. `record` has all that is
    /// known about the function, and `event` is what has just happened to it.
    pub async fn drive(
        &self,
        mut record: Record,
        mut event: Event,
        seed: u64,
    ) -> Result<StageDecision<ExecResult>, StageError> {
        let machine = self.machine.get(seed).map_err(to_stage_error)?;

        loop {
            match self.next_step(&machine, record, event) {
                Step::Run(waiting_record, sandbox_step) => {
                    record = waiting_record;
                    // `bench/runs/reviewed` and `slowest` add up the CPU time by the names in this span.
                    let span = tracing::debug_span!(target: "cpu", "job", step = record.step(), id = record.id());
                    event = self.step_runner.run(sandbox_step).instrument(span).await?;
                }
                Step::Ask(question) => return Ok(StageDecision::Pass(ExecResult::Ask(question))),
                Step::Done(ItemOutcome::Rejected(rejection)) => return Ok(StageDecision::Reject(rejection)),
                Step::Done(ItemOutcome::Executed(executed)) => {
                    self.count_review(&executed);
                    return Ok(StageDecision::Pass(ExecResult::Executed(executed)));
                }
            }
        }
    }

    /// Asks the machine for the next step. If the machine has just checked a derived function, its decision is counted.
    fn next_step(&self, machine: &Machine, record: Record, event: Event) -> Step {
        if let Record::InReview(_, phase) = &record {
            tracing::debug!(target: "review", id = record.id(), phase = phase.name(), "a phase has ended");
        }

        let is_derivation = matches!(record, Record::Derived(_));
        let step = machine.next(record, event);

        if is_derivation {
            // `ModelStep::Repair` asks only for better inputs, so the derived function itself was accepted.
            let is_accepted = matches!(step, Step::Run(..) | Step::Ask(ModelStep::Repair(_)));
            self.metrics.count_derivation(is_accepted);
        }
        step
    }

    /// Like [`Self::drive`], for a function with switches. The crate `variants` has the steps of such a review, and
    /// runs their code itself.
    pub async fn drive_switches(
        &self,
        reply: &SwitchReply,
        seed: u64,
    ) -> Result<StageDecision<ExecResult>, StageError> {
        let machine = self.machine.get(seed).map_err(to_stage_error)?;
        let runner = self.step_runner.program_runner();
        let switches_machine = variants::review::SwitchReview {
            reply,
            assembler: machine.assembler(),
            collect: collect::derived::function_in,
            sandbox: &runner.environment().sandbox,
        };

        let next = switches_machine.run(Workshop { runner, lab: &self.lab }, seed).await.map_err(to_stage_error)?;
        self.count_written_switches(reply, &next);

        Ok(match next {
            Next::Ask(question) => StageDecision::Pass(ExecResult::Ask(ModelStep::Switches(question))),
            Next::Done(ItemOutcome::Rejected(rejection)) => StageDecision::Reject(rejection),
            Next::Done(ItemOutcome::Executed(executed)) => {
                self.count_review(&executed);
                if let Some(variants) = &executed.variants {
                    self.metrics.count_variants(variants.all.len());
                }
                StageDecision::Pass(ExecResult::Executed(executed))
            }
        })
    }

    /// If the model has written or repaired a function with switches in `reply`, counts that function as a derivation.
    fn count_written_switches(&self, reply: &SwitchReply, next: &Next) {
        let has_new_function = matches!(reply.request.question, SwitchQuestion::Write | SwitchQuestion::Repair { .. });
        if !has_new_function {
            return;
        }

        let is_accepted = match next {
            Next::Ask(request) => !matches!(request.question, SwitchQuestion::Repair { .. }),
            Next::Done(outcome) => matches!(outcome, ItemOutcome::Executed(_)),
        };
        self.metrics.count_derivation(is_accepted);
    }

    fn count_review(&self, executed: &ExecutedFunction) {
        if let Some(review) = &executed.review {
            self.metrics.count_review(review);
        }
    }
}
