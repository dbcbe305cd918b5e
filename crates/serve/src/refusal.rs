//! The reasons for which a request gets no result.

use axum::http::StatusCode;
use runtime::error::Failure;

/// Why a request gets no result.
pub(crate) enum Refusal {
    /// The request is wrong.
    Invalid(StatusCode, String),
    /// The client should send the request again.
    TryAgain(String),
}

impl Refusal {
    pub fn busy() -> Self {
        Self::TryAgain("the server is busy".into())
    }

    /// Refuses a path that a model must not reach. NeMo Gym posts any tool name that a model gives as a path.
    pub fn no_tool() -> Self {
        Self::Invalid(StatusCode::FORBIDDEN, "this is no tool of the episode".into())
    }

    pub fn invalid(message: impl Into<String>) -> Self {
        Self::Invalid(StatusCode::BAD_REQUEST, message.into())
    }
}

impl From<Failure> for Refusal {
    fn from(failure: Failure) -> Self {
        Self::TryAgain(failure.to_string())
    }
}
