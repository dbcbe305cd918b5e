//! Messages between stages. A [`Message`] contains a record and everything about its delivery.
//!
//! The collector numbers the items, and the sink receives them when they are finished.

use std::{collections::BTreeSet, fmt};

use serde::{Deserialize, Serialize};

use crate::{
    EvaluationAnswer, EvaluationRequest, ExecutedFunction, Function, GeneratedInputs, MessageBody, RecordType,
    Rejection, RepairRequest,
    derive::{Derivation, Seed},
    review::{ReviewReply, ReviewRequest, Submitted},
    variants::{SwitchReply, SwitchRequest},
};

/// Version of the message format. It rises only if an older process would misread a message, because messages stay
/// in the queues during an upgrade. A process moves messages of a newer format to the queue `.dead`.
///
/// The number `SCHEMA + 1` is taken: it marks a message whose body is compressed.
pub const SCHEMA: u32 = 1;

// Implements `MessageBody`. The trait has no generic default methods for this, because those would be compiled again in
// each crate that calls them.
macro_rules! message_bodies {
    ($type:ident as $record_type:ident) => {
        impl MessageBody for $type {
            const TYPE: RecordType = RecordType::$record_type;

            fn to_json(&self) -> serde_json::Result<Vec<u8>> {
                serde_json::to_vec(self)
            }

            fn from_json(json: &[u8]) -> serde_json::Result<Self> {
                serde_json::from_slice(json)
            }
        }
    };
    ($($type:ident),+) => {
        $(message_bodies!($type as $type);)+
    };
}

message_bodies!(Function, GeneratedInputs, RepairRequest, ReviewRequest, ReviewReply, ExecutedFunction, Rejection);
message_bodies!(Seed, Derivation, SwitchRequest, SwitchReply);
message_bodies!(EvaluationRequest, EvaluationAnswer, ShardClosed, RunClosed);
message_bodies!(Submitted as Function);

/// Identifies a run. It is created once, when the run is opened.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RunId(pub String);

impl fmt::Display for RunId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The item of a run that a message belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Address {
    /// The run.
    pub run_id: RunId,
    /// Seed for all randomness of the run. Each message carries it, so that all workers use the same seed.
    pub seed: u64,
    /// Number of the item's shard, from 0. A shard is a group of consecutive items that is stored together.
    pub shard: u64,
    /// Number of the item in the whole run, from 0. Control messages have 0.
    pub index: u64,
    /// The queue for the reply, if the message is a request. Outcomes of items go to the sink instead.
    pub reply_to: Option<String>,
}

/// What has gone wrong with a record at its current step. This travels beside the record and not in it, so that no
/// sample depends on it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct RetryHistory {
    /// The ids of the [server groups](crate::fleet::ServerGroup) that could not answer a request about the record.
    pub failed_on: BTreeSet<String>,
    /// How often servers have timed out or failed on the record. Refusals do not count, because they take no time.
    pub server_failures: u32,
    /// How often a worker has passed the record on without trying it.
    pub passes: u32,
    /// Why the last servers have refused the record. `None` if they have failed in another way.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// How often the record was set aside, because its workers had died or lost their connections.
    pub times_set_aside: u32,
}

/// A record on its way to the next stage.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Message {
    /// The type of the record.
    pub record_type: RecordType,
    /// The item that the record belongs to.
    pub address: Address,
    /// Number of failed attempts at the current stage.
    pub attempt: u32,
    /// What else has gone wrong at this stage.
    pub history: RetryHistory,
    /// The record as JSON.
    pub body: Vec<u8>,
}

impl Message {
    /// Creates a message with this body.
    pub fn new<T: MessageBody>(address: Address, body: &T) -> Self {
        let body = body.to_json().expect("plain data with string keys can be written as JSON");
        Self { record_type: T::TYPE, address, attempt: 0, history: RetryHistory::default(), body }
    }

    /// Reads the body.
    pub fn decode<T: MessageBody>(&self) -> serde_json::Result<T> {
        T::from_json(&self.body)
    }

    /// Reads the function that the record is about, whatever its type. This is for rejecting a record that no
    /// stage could process.
    pub fn function(&self) -> Option<Function> {
        // The body is either a function itself, or a record that contains one.
        let function = self.decode().or_else(|_| Function::collected_in(&self.body)).ok()?;
        // The flag `is_mendable`, which allows a reviewing model to fix a bug, is meant only for the workers, and must
        // not be stored in a rejection.
        Some(Function { is_mendable: false, ..function })
    }
}

/// The first event of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunOpen {
    /// The run.
    pub run_id: RunId,
    /// Seed for all randomness of the run.
    pub seed: u64,
    /// Number of items in a shard.
    pub shard_size: u64,
    /// All settings that affect the output.
    pub identity: serde_json::Value,
}

/// Control message: every item of a shard has been published.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardClosed {
    /// The shard.
    pub shard: u64,
    /// Number of its first item.
    pub first: u64,
    /// Number of its items.
    pub count: u64,
    /// Number of its items that the collector has rejected. These wait in a local file, and pass through no queue.
    #[serde(default)]
    pub spooled: u64,
}

/// Control message: every item of the run has been published.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunClosed {
    /// The number that the next shard would get.
    pub shards: u64,
    /// The number that the next item would get.
    pub items: u64,
}

/// Identifies an item by what it is, whatever its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ItemKey {
    /// Hash of the id.
    pub id: u64,
    /// Hash of the source. Rows of a corpus may share an id.
    pub code: u64,
    /// Whether the collector accepted the item.
    pub is_function: bool,
}
