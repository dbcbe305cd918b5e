//! How an item ends, and what a single stage decides about it.

use crate::{ExecutedFunction, Rejection};

/// The outcome of an item: the record with which it reaches the sink.
/// The outcome of a single call is an [`Outcome`](crate::Outcome).
#[derive(Clone, Debug, PartialEq)]
pub enum ItemOutcome {
    /// The function was executed. The filters of `assemble` may still reject it.
    Executed(Box<ExecutedFunction>),
    /// An earlier stage rejected the item.
    Rejected(Box<Rejection>),
}

impl ItemOutcome {
    /// Reads either type of record from JSON.
    pub fn read(record: &str) -> serde_json::Result<Self> {
        match serde_json::from_str(record) {
            Ok(executed) => Ok(Self::Executed(executed)),
            Err(_) => serde_json::from_str(record).map(Self::Rejected),
        }
    }
}

/// What a stage decided about a record.
#[derive(Clone, Debug, PartialEq)]
pub enum StageDecision<T> {
    /// The record for the next stage.
    Pass(T),
    /// The record is rejected.
    Reject(Box<Rejection>),
}

impl<T> StageDecision<T> {
    /// Converts the record for the next stage.
    pub fn map<U>(self, convert: impl FnOnce(T) -> U) -> StageDecision<U> {
        match self {
            Self::Pass(record) => StageDecision::Pass(convert(record)),
            Self::Reject(rejection) => StageDecision::Reject(rejection),
        }
    }

    /// The record or the rejection.
    pub fn into_result(self) -> Result<T, Box<Rejection>> {
        match self {
            Self::Pass(record) => Ok(record),
            Self::Reject(rejection) => Err(rejection),
        }
    }
}

impl<T> From<Rejection> for StageDecision<T> {
    fn from(rejection: Rejection) -> Self {
        Self::Reject(Box::new(rejection))
    }
}
