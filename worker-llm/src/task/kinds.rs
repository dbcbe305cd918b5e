//! The kinds of tasks that worker-llm receives, and the results that it sends on.

use queue::stage::{Input, Output};
use records::{
    Function, GeneratedInputs, RecordType,
    derive::{Derivation, Seed},
    message::{Address, Message},
    review::{Question, ReviewReply, ReviewRequest, Submitted},
    variants::{SwitchQuestion, SwitchReply, SwitchRequest},
};

use crate::{questions, role::Role, switches, writer::WriteTask};

/// A task for worker-llm.
#[derive(Clone, Debug, PartialEq)]
pub enum LlmTask {
    /// Derive a new function from existing code, which is called its seed.
    Derive(Box<Seed>),
    /// Ask about a function with switches (`--variants`).
    Switches(Box<SwitchRequest>),
    /// Write or repair inputs.
    Write {
        /// The function, or the inputs to repair.
        task: Box<WriteTask>,
        /// Whether the run allows a review of the function.
        is_reviewable: bool,
    },
    /// Ask a question of a review.
    Review(Box<ReviewRequest>),
}

impl LlmTask {
    /// The name under which the tokens of the task's first request are counted.
    pub(super) fn step(&self) -> &'static str {
        match self {
            Self::Derive(_) => "derive",
            Self::Switches(request) => switches::step_of(&request.question),
            Self::Write { task, .. } => match **task {
                WriteTask::Write(_) => "inputs",
                WriteTask::Repair(_) => "repair",
            },
            Self::Review(request) => questions::step_of(request),
        }
    }

    /// Whether the task asks for judgements, which only a tested model may make.
    pub(super) fn needs_grade(&self) -> bool {
        matches!(self, Self::Review(request) if matches!(request.question, Question::Judge { .. }))
    }

    /// The role of the model that does the task.
    pub(super) fn role(&self) -> Role {
        match self {
            Self::Derive(_) | Self::Write { .. } => Role::Writer,
            Self::Review(request) => questions::role_of(&request.question),
            Self::Switches(request) => match request.question {
                SwitchQuestion::Write | SwitchQuestion::Repair { .. } => Role::Writer,
                SwitchQuestion::Review { .. } | SwitchQuestion::Clarify { .. } => Role::Reviewer,
                SwitchQuestion::Attempt { .. } => Role::Reader,
            },
        }
    }
}

impl Input for LlmTask {
    fn read(message: &Message) -> serde_json::Result<Self> {
        Ok(match message.record_type {
            RecordType::SwitchRequest => Self::Switches(message.decode()?),
            RecordType::Seed => Self::Derive(message.decode()?),
            RecordType::ReviewRequest => Self::Review(message.decode()?),
            RecordType::Function => {
                let Submitted { function, reviewable } = message.decode()?;
                Self::Write { task: Box::new(WriteTask::Write(function)), is_reviewable: reviewable }
            }
            _ => {
                let task = WriteTask::read(message)?;
                let is_reviewable = matches!(&task, WriteTask::Repair(request) if request.inputs.wants_review);
                Self::Write { task: Box::new(task), is_reviewable }
            }
        })
    }

    fn function(&self) -> &Function {
        match self {
            Self::Switches(request) => &request.function,
            Self::Derive(seed) => &seed.function,
            Self::Write { task, .. } => task.function(),
            Self::Review(request) => request.executed.collected(),
        }
    }
}

/// The result of a task. It goes to worker-exec.
pub enum LlmResult {
    /// A derived function that has to be checked.
    Derivation(Box<Derivation>),
    /// An answer about a function with switches.
    Switches(Box<SwitchReply>),
    /// Inputs to execute.
    Inputs(Box<GeneratedInputs>),
    /// The answer to a question of a review.
    Reply(Box<ReviewReply>),
}

impl Output for LlmResult {
    fn message(&self, address: Address) -> Message {
        match self {
            Self::Derivation(derivation) => Message::new(address, derivation),
            Self::Switches(reply) => Message::new(address, reply),
            Self::Inputs(inputs) => Message::new(address, inputs),
            Self::Reply(reply) => Message::new(address, reply),
        }
    }

    fn outcome(&self) -> &'static str {
        if matches!(self, Self::Reply(_)) { "review" } else { "pass" }
    }
}
