//! What the reviewer and the blind reader have found.

use serde::{Deserialize, Serialize};

use crate::reason::Reason;

/// A question about a function that no sandbox can answer. A model is trusted with each one apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Judgement {
    /// Whether the function does what its author meant.
    Correct,
    /// Whether there is something to work out.
    Nontrivial,
    /// Whether examples can pin the function down.
    Inferable,
    /// Which calls a real caller would make.
    Realistic,
    /// Whether the function's name gives the answer away, or misleads.
    Name,
}

impl Judgement {
    /// The reason for which a function is rejected if it fails this judgement. The others reject no function.
    pub fn fault(self) -> Option<Reason> {
        match self {
            Self::Correct => Some(Reason::Buggy),
            Self::Nontrivial => Some(Reason::Trivial),
            Self::Inferable => Some(Reason::NotInferable),
            Self::Realistic | Self::Name => None,
        }
    }

    /// What the judgement looks for, as messages name it.
    pub fn subject(self) -> &'static str {
        match self {
            Self::Correct => "bugs",
            Self::Nontrivial => "trivial functions",
            Self::Inferable => "functions that cannot be inferred",
            Self::Realistic => "unrealistic calls",
            Self::Name => "telling names",
        }
    }
}

/// A set of judgements. It is stored as a list of their names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<Judgement>", into = "Vec<Judgement>")]
pub struct Judgements(u8);

impl Judgements {
    /// All judgements.
    pub const ALL: Self = Self::OF_REVIEW.with(Judgement::Name);

    /// A function counts as reviewed if a trusted model has made these judgements.
    pub const OF_REVIEW: Self = Self::only(Judgement::Correct)
        .with(Judgement::Nontrivial)
        .with(Judgement::Inferable)
        .with(Judgement::Realistic);

    /// The set of one judgement.
    pub const fn only(judgement: Judgement) -> Self {
        Self(1 << judgement as u8)
    }

    /// The same set with one more judgement.
    pub const fn with(self, judgement: Judgement) -> Self {
        self.and(Self::only(judgement))
    }

    /// The judgements of both sets.
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// The judgements that `other` lacks.
    pub fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Whether the set has this judgement.
    pub fn contains(self, judgement: Judgement) -> bool {
        self.with(judgement) == self
    }

    /// Whether the set has no judgement.
    pub fn is_empty(&self) -> bool {
        self.0 == 0
    }

    /// Whether a model that is not trusted with these judgements still makes a whole review.
    pub fn spare_review(self) -> bool {
        Self::OF_REVIEW.without(self) == Self::OF_REVIEW
    }

    /// The judgements, in the order of their declaration.
    pub fn iter(self) -> impl Iterator<Item = Judgement> {
        use Judgement::{Correct, Inferable, Name, Nontrivial, Realistic};
        [Correct, Nontrivial, Inferable, Realistic, Name].into_iter().filter(move |judgement| self.contains(*judgement))
    }

    /// Lists what the judgements look for, as in "bugs, unrealistic calls".
    pub fn subjects(self) -> String {
        Vec::from_iter(self.iter().map(Judgement::subject)).join(", ")
    }
}

impl FromIterator<Judgement> for Judgements {
    fn from_iter<I: IntoIterator<Item = Judgement>>(judgements: I) -> Self {
        judgements.into_iter().fold(Self::default(), Self::with)
    }
}

impl From<Vec<Judgement>> for Judgements {
    fn from(judgements: Vec<Judgement>) -> Self {
        Self::from_iter(judgements)
    }
}

impl From<Judgements> for Vec<Judgement> {
    fn from(judgements: Judgements) -> Self {
        judgements.iter().collect()
    }
}

/// Why a model rejects a function.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// `buggy`, `trivial` or `not_inferable`. Records before format 13 may also have `needs_objects`.
    pub reason: Reason,
    /// The model's explanation.
    pub sentence: String,
}

/// How a model has fared that saw only the prompt.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Attempt {
    /// There was no attempt, or it got no complete answer.
    #[default]
    None,
    /// The answer passed the tests, and had the same results on all ordinary fresh inputs.
    Passed,
    /// The answer fitted the shown examples, and differed on a test or on another ordinary input.
    Differed,
    /// The answer did not fit the shown examples.
    Failed,
    /// It could not be found out whether the answer differs on ordinary inputs.
    Unknown,
}

/// What the reviewer says about a function. It has only the judgements that the model is trusted with.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Opinion {
    /// The judgements that the model is not trusted with. It was not asked for them.
    pub untrusted: Judgements,
    /// Why the function must not become a sample.
    pub fault: Option<Fault>,
    /// Indices of the executions to keep. Without a judgement of the calls, these are all listed ones.
    pub kept: Vec<usize>,
    /// See [`Review::masks_name`](super::record::Review::masks_name).
    pub masks_name: bool,
}
