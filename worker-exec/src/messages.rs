//! The records that the fleet's stage receives and returns, and how they become messages.

use queue::stage::{Input, Output};
use records::{
    EvaluationAnswer, EvaluationRequest, ExecutedFunction, Function, GeneratedInputs, RecordType,
    derive::Derivation,
    message::{Address, Message},
    review::ReviewReply,
    variants::{SwitchQuestion, SwitchReply},
};
use review::ModelStep;

/// A record that worker-exec receives.
#[derive(Clone, Debug, PartialEq)]
pub enum ExecTask {
    /// Run a function on the inputs that were written for it. Its review begins with this task.
    Execute(Box<GeneratedInputs>),
    /// Check a function that a model has derived from another one, and run it.
    Derived(Box<Derivation>),
    /// Go on with a review, now that the model has answered one of its questions.
    Check(Box<ReviewReply>),
    /// Check what a model has said about a function with switches, and make its variants.
    Switches(Box<SwitchReply>),
    /// Run a program for `eval`, `solve` or `serve`. This task is not part of a review.
    Evaluate(Box<EvaluationRequest>),
}

/// The result of a task.
pub enum ExecResult {
    /// A function whose review has ended. It goes to the sink.
    Executed(Box<ExecutedFunction>),
    /// A question for the model. It goes back to worker-llm.
    Ask(ModelStep),
    /// The results of a program of an evaluation.
    Evaluated(Box<EvaluationAnswer>),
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
            Self::Ask(ModelStep::Review(_)) => "review",
            Self::Ask(ModelStep::Switches(request)) => match request.question {
                SwitchQuestion::Repair { .. } => "repair",
                _ => "review",
            },
            Self::Executed(_) | Self::Evaluated(_) => "pass",
        }
    }
}
