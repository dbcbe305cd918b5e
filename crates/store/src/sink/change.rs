//! The changes that the sink makes to a run, and how it reads them from messages.

use dataset::shard::ShardSummary;
use records::{
    ExecutedFunction, MessageBody, RecordType, Rejection,
    message::{Address, Message, RunId},
};

use super::state::{RunState, StateEvent};

/// One thing for [`Shards::save`](super::shards::Shards::save) to do.
pub enum Change {
    /// Adds an event to the state of the run.
    State(Box<StateEvent>),
    /// Notes that the files of a shard are written.
    Assembled(Box<ShardSummary>),
    /// Writes all complete shards, and waits until they are written.
    WriteComplete,
    /// Adds the outcome of an item to the journal of its shard.
    Outcome {
        /// The number of the item's shard.
        shard: u64,
        /// The number of the item.
        index: u64,
        /// The outcome as JSON without line breaks.
        record: Vec<u8>,
    },
}

impl Change {
    /// Reads a message. The error says why the message does not belong to the run.
    pub fn read(message: &Message, state: &RunState) -> Result<Self, String> {
        ensure_same_run(&message.address.run_id, state)?;

        match message.record_type {
            RecordType::ShardClosed => Ok(Self::event(StateEvent::ShardClosed(decode(message)?))),
            RecordType::RunClosed => Ok(Self::event(StateEvent::RunClosed(decode(message)?))),
            RecordType::ExecutedFunction => read_outcome::<ExecutedFunction>(message, state),
            RecordType::Rejection => read_outcome::<Rejection>(message, state),
            other => Err(format!("a record of type {other} does not belong in the sink's queue")),
        }
    }

    pub(crate) fn event(event: StateEvent) -> Self {
        Self::State(Box::new(event))
    }
}

/// Fails if a run is open, and has another id than `run_id`.
fn ensure_same_run(run_id: &RunId, state: &RunState) -> Result<(), String> {
    match &state.run {
        Some(run) if run.run_id != *run_id => Err(format!("belongs to run {run_id}, this is run {}", run.run_id)),
        _ => Ok(()),
    }
}

fn read_outcome<Outcome: MessageBody>(message: &Message, state: &RunState) -> Result<Change, String> {
    let Address { shard, index, .. } = message.address;
    if state.sharding().shard_of(index) != shard {
        return Err(format!("item {index} does not belong to shard {shard}"));
    }

    // A journal has one outcome per line. The received text may contain line breaks, so the outcome is encoded again.
    let outcome: Outcome = decode(message)?;
    let record = outcome.to_json().map_err(|error| error.to_string())?;
    Ok(Change::Outcome { shard, index, record })
}

fn decode<Body: MessageBody>(message: &Message) -> Result<Body, String> {
    message.decode().map_err(|error| error.to_string())
}
