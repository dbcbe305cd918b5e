//! How long a task is, and what its prompt tells.

use serde::{Deserialize, Serialize};

/// The size of a task. Each has its own built-in functions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Size {
    /// Functions of a few lines, with three to six examples. Very small models can learn from these
    Small,
    /// Functions of about 20 lines, with ten or more examples
    #[default]
    Normal,
}

/// The form of a prompt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Form {
    /// A small task with only the signature and the examples.
    Unlisted,
    /// A small task that also has the summary and the list of rules.
    Small,
    /// A task with ten or more examples, the summary, the list of rules, and a sentence on the valid inputs.
    #[default]
    Normal,
}

impl Form {
    /// `None` for a task of normal size without its list, which would be unfair.
    pub fn new(size: Size, is_listed: bool) -> Option<Self> {
        match size {
            _ if is_listed => Some(size.into()),
            Size::Small => Some(Self::Unlisted),
            Size::Normal => None,
        }
    }

    /// The size of its tasks.
    pub fn size(self) -> Size {
        if self == Self::Normal { Size::Normal } else { Size::Small }
    }
}

impl From<Size> for Form {
    fn from(size: Size) -> Self {
        if size == Size::Small { Self::Small } else { Self::Normal }
    }
}
