//! The traits that records share, and the names of record types in messages.

use std::fmt;

use serde::{
    Deserialize, Serialize,
    de::{DeserializeOwned, value::StrDeserializer},
};

use crate::{EvaluationRequest, ExecutedFunction, Function, GeneratedInputs, RepairRequest};

/// What a message can contain: a record or a control message. In a file, a record has the same bytes.
pub trait MessageBody: Serialize + DeserializeOwned {
    /// The type of the message.
    const TYPE: RecordType;

    /// Writes the value as JSON, without line breaks.
    fn to_json(&self) -> serde_json::Result<Vec<u8>>;

    /// Reads a value from JSON.
    fn from_json(json: &[u8]) -> serde_json::Result<Self>;
}

impl<T: MessageBody> MessageBody for Box<T> {
    const TYPE: RecordType = T::TYPE;

    fn to_json(&self) -> serde_json::Result<Vec<u8>> {
        T::to_json(self)
    }

    fn from_json(json: &[u8]) -> serde_json::Result<Self> {
        T::from_json(json).map(Box::new)
    }
}

/// A record about one function.
pub trait Record: MessageBody + Clone + Send + Sync + 'static {
    /// The function that a rejection of the record shows.
    fn function(&self) -> &Function;
}

/// What kind of record a message carries. Its name is the AMQP property `type`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RecordType {
    /// A [`Function`] that needs example inputs.
    Function,
    /// A [`Seed`](crate::derive::Seed) for the model.
    Seed,
    /// The model's [`Derivation`](crate::derive::Derivation), which has to be checked.
    Derivation,
    /// A [`SwitchRequest`](crate::variants::SwitchRequest) for the model.
    SwitchRequest,
    /// The model's [`SwitchReply`](crate::variants::SwitchReply), which has to be checked.
    SwitchReply,
    /// [`GeneratedInputs`] that need to be executed.
    GeneratedInputs,
    /// A [`RepairRequest`] for inputs that all failed or show too little.
    RepairRequest,
    /// A [`ReviewRequest`](crate::review::ReviewRequest) for the model.
    #[serde(rename = "question")]
    ReviewRequest,
    /// The model's [`ReviewReply`](crate::review::ReviewReply), which a sandbox has to check.
    #[serde(rename = "answer")]
    ReviewReply,
    /// An [`ExecutedFunction`] for the sink.
    ExecutedFunction,
    /// An [`EvaluationRequest`] for a worker.
    EvaluationRequest,
    /// The [`EvaluationAnswer`](crate::EvaluationAnswer) to a request.
    EvaluationAnswer,
    /// A [`Rejection`](crate::Rejection) for the sink.
    Rejection,
    /// [`ShardClosed`](crate::message::ShardClosed), sent after the last item of a shard.
    ShardClosed,
    /// [`RunClosed`](crate::message::RunClosed), the last message of a run.
    RunClosed,
    /// What a standing worker-llm tells a coordinator. Its usage counts as spending, so worker-exec, which runs
    /// untrusted code, must not send this type and has one of its own.
    LlmReport,
    /// What a standing worker-exec tells a coordinator.
    ExecReport,
}

impl RecordType {
    /// The type with this name, if there is one.
    pub fn from_name(name: &str) -> Option<Self> {
        let deserializer = StrDeserializer::<serde::de::value::Error>::new(name);
        Self::deserialize(deserializer).ok()
    }

    /// Whether it is a control message, which is about the run and not about an item.
    pub fn is_control(self) -> bool {
        // Control messages from worker-exec are refused. `LlmReport` counts as a control message, so that worker-exec
        // cannot report spending. `ExecReport` does not count as one, because worker-exec must be able to send it.
        matches!(self, Self::ShardClosed | Self::RunClosed | Self::LlmReport)
    }
}

impl fmt::Display for RecordType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // A formatter is also a serializer, which writes the name that serde gives the variant.
        self.serialize(f)
    }
}

impl Record for Function {
    fn function(&self) -> &Function {
        self
    }
}

impl Record for RepairRequest {
    fn function(&self) -> &Function {
        &self.inputs.function
    }
}

impl Record for GeneratedInputs {
    fn function(&self) -> &Function {
        &self.function
    }
}

impl Record for ExecutedFunction {
    fn function(&self) -> &Function {
        self.collected()
    }
}

impl Record for EvaluationRequest {
    fn function(&self) -> &Function {
        &self.function
    }
}
