//! The kinds of values for which the inference counts votes.

use python::literals::Literal;

/// The outermost level of a type, such as "list" for a list of texts. If two kinds are equally likely, the one that is
/// declared first here is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ValueKind {
    Int,
    List,
    Str,
    Float,
    Dict,
    Tuple,
    Set,
    Bool,
    Bytes,
    Array,
    Frame,
    Series,
    File,
    /// A row of [`super::objects::STANDARD_OBJECTS`].
    Standard(usize),
    Iterator,
    Function,
    Object,
    None,
}

impl ValueKind {
    pub fn of(literal: &Literal) -> Self {
        match literal {
            Literal::None => Self::None,
            Literal::Bool(_) => Self::Bool,
            Literal::Int(_) => Self::Int,
            Literal::Float(_) => Self::Float,
            Literal::Str(_) => Self::Str,
            Literal::Bytes(_) => Self::Bytes,
            Literal::List(_) => Self::List,
            Literal::Tuple(_) => Self::Tuple,
            Literal::Set(_) => Self::Set,
            Literal::Dict(_) => Self::Dict,
            Literal::Code { .. } => Self::Object,
        }
    }
}
