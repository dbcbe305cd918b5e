//! The names of the queues that each run has, and what each queue holds.

use std::fmt;

/// One of the queues of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum QueueName {
    /// Functions that need example inputs.
    Functions,
    /// Example inputs that need to be executed.
    Inputs,
    /// Executed functions, rejections and control messages for the sink.
    Outcomes,
    /// Records that come back to the model. Workers process them before new functions.
    Repairs,
    /// Questions for the reviewer that were forwarded by a worker which does not serve the reviewer's role.
    Reviews,
    /// Prompts that a worker with another role has passed on to the blind reader, which is the model that tries to
    /// solve a sample without seeing its function.
    Attempts,
    /// Records that wait for a batch of LLM requests. Only the queues in memory include this one.
    Deferred,
    /// Example inputs that wait for another attempt.
    InputsRetry,
    /// Records for worker-llm that are set aside for a moment, because their deliveries were lost.
    FunctionsIsolated,
    /// The same for worker-exec.
    InputsIsolated,
    /// Dead letters: messages that belong to no item, and messages that the broker gave up on.
    Dead,
    /// A single message with the latest status of the run.
    Progress,
    /// The statuses that the processes of the run have published in the last seconds.
    Processes,
    /// The reports of standing workers to the coordinator.
    Reports,
    /// The pings that show which coordinator owns the run.
    Owner,
}

impl QueueName {
    /// All queues of a fleet.
    pub const ALL: [Self; 14] = [
        Self::Functions,
        Self::Inputs,
        Self::Outcomes,
        Self::Repairs,
        Self::Reviews,
        Self::Attempts,
        Self::InputsRetry,
        Self::FunctionsIsolated,
        Self::InputsIsolated,
        Self::Dead,
        Self::Progress,
        Self::Processes,
        Self::Reports,
        Self::Owner,
    ];

    /// The name without the prefix of the run.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Functions => "functions",
            Self::Inputs => "inputs",
            Self::Outcomes => "outcomes",
            Self::Repairs => "repairs",
            Self::Reviews => "reviews",
            Self::Attempts => "attempts",
            Self::Deferred => "deferred",
            Self::InputsRetry => "inputs.retry",
            // Unlike `retry`, `isolated` comes first in the name. worker-exec must read its isolated queue, and its
            // permission covers the names that end in `.inputs`.
            Self::FunctionsIsolated => "isolated.functions",
            Self::InputsIsolated => "isolated.inputs",
            Self::Dead => "dead",
            Self::Progress => "progress",
            Self::Processes => "processes",
            Self::Reports => "reports",
            Self::Owner => "owner",
        }
    }

    /// Whether the queue is for the workers that serve one role: the reviewer or the blind reader.
    pub fn is_of_role(self) -> bool {
        matches!(self, Self::Reviews | Self::Attempts)
    }

    /// Whether the queue holds records that are set aside.
    pub fn is_isolated(self) -> bool {
        matches!(self, Self::FunctionsIsolated | Self::InputsIsolated)
    }

    /// Whether the queue contains records. The other queues only hold information about the run.
    pub fn holds_work(self) -> bool {
        !matches!(self, Self::Progress | Self::Processes | Self::Reports | Self::Owner)
    }
}

impl fmt::Display for QueueName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
