use crate::{ExecutedFunction, Rejection};

/// The outcome of an item: the record with which it reaches the sink. The outcome of a call is an [`Outcome`](crate::Outcome).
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
        serde_json::from_str(record).map(Self::Executed).or_else(|_| serde_json::from_str(record).map(Self::Rejected))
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
        self.into_result().map_or_else(StageDecision::Reject, |record| StageDecision::Pass(convert(record)))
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
