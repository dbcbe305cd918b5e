//! The setting `--profile`, which several stages share.

use serde::{Deserialize, Serialize};

/// Which samples are accepted, and how they are written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Profile {
    /// Only samples that are correct and worth training on
    #[default]
    Strict,
    /// As in the paper's training data: one example that returns a value is enough, and values are strings within strings
    Reference,
}

impl Profile {
    /// The name on the command line and in `run.json`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Strict => "strict",
            Self::Reference => "reference",
        }
    }
}

/// The flag `--profile` by itself, for stages that need no other setting of `assemble`.
#[derive(Clone, Debug, clap::Args, Serialize, Deserialize)]
pub struct ProfileArg {
    /// `reference` works as for the published dataset: no repairs, no mutants and no added inputs
    #[arg(long, value_enum, default_value_t = Profile::Strict)]
    pub profile: Profile,
}
