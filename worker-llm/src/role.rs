//! The roles that a model can have.

use clap::ValueEnum;
use llm::settings::KEY_VARIABLE;
use queue::{QueueName, consume::Route};
use serde::{Deserialize, Serialize};

/// What a model does in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Writes all that the sandbox checks: inputs, generators, rewrites, fixes and derived functions.
    Writer,
    /// Judges functions and their calls.
    Reviewer,
    /// Answers the finished prompt, without having seen the function.
    Reader,
}

impl Role {
    /// All roles, in the order of their steps.
    pub const ALL: [Self; 3] = [Self::Writer, Self::Reviewer, Self::Reader];

    /// The role's name in flags and messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::Writer => "writer",
            Self::Reviewer => "reviewer",
            Self::Reader => "reader",
        }
    }

    /// The queue to which a worker passes this role's tasks if it does not serve the role itself.
    pub fn queue(self) -> QueueName {
        match self {
            Self::Writer => QueueName::Functions,
            Self::Reviewer => QueueName::Reviews,
            Self::Reader => QueueName::Attempts,
        }
    }

    /// The route of a worker that serves only this role. All questions reach the writers first, who pass them on.
    pub fn route(self) -> Route {
        let from: &[QueueName] = match self {
            Self::Writer => &[QueueName::Repairs, QueueName::Functions],
            Self::Reviewer => &[QueueName::Reviews],
            Self::Reader => &[QueueName::Attempts],
        };
        Route { from, ..Route::WRITE_INPUTS }
    }

    /// The environment variable that holds the API key of the role's model.
    pub(crate) fn key_variable(self) -> &'static str {
        match self {
            Self::Writer => KEY_VARIABLE,
            Self::Reviewer => "CASE2CODE_REVIEWER_API_KEY",
            Self::Reader => "CASE2CODE_READER_API_KEY",
        }
    }
}
