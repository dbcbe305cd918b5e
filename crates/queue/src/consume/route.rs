//! The queues of each stage.

use crate::QueueName;

/// The queues that a stage reads from and writes to.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    /// The queue for records that are set aside. They come back through `retry`.
    pub isolated: QueueName,
    /// The queues that records come from, the most urgent first.
    pub from: &'static [QueueName],
    /// The queue for the results.
    pub to: QueueName,
    /// The queue for results that go back to the previous stage. The first stage has no such results, and names one of
    /// its own queues here.
    pub back: QueueName,
    /// The queue for records that need another attempt. If this is the same queue as `back`, the records wait in the
    /// worker before they are published.
    pub retry: QueueName,
}

impl Route {
    /// The route of worker-llm: functions become example inputs.
    pub const WRITE_INPUTS: Self = Self {
        isolated: QueueName::FunctionsIsolated,
        from: &[QueueName::Repairs, QueueName::Reviews, QueueName::Attempts, QueueName::Functions],
        to: QueueName::Inputs,
        back: QueueName::Repairs,
        retry: QueueName::Repairs,
    };

    /// The route of worker-exec: example inputs become outcomes.
    pub const EXECUTE: Self = Self {
        isolated: QueueName::InputsIsolated,
        from: &[QueueName::Inputs],
        to: QueueName::Outcomes,
        back: QueueName::Repairs,
        retry: QueueName::InputsRetry,
    };

    /// Whether `retry` is a queue of its own, which holds each record back for a while.
    pub(super) fn has_delaying_retry_queue(&self) -> bool {
        self.retry != self.back
    }

    /// Whether the worker repeats failed attempts itself, instead of publishing them to `retry`.
    ///
    /// A worker-llm that serves a single role, such as the reviewer, may not be reading `retry`. The worker that does
    /// read it would forward the record to the end of the role's queue, where it would wait behind all other records.
    pub(super) fn retries_in_worker(&self) -> bool {
        !self.has_delaying_retry_queue() && !self.from.contains(&self.retry)
    }
}
