use python::literals::Literal;

/// A type of value. If two are equally likely, the first one is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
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

impl Kind {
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
