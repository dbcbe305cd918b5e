//! The result of the inference: the parameters of a function, and their types.
//!
//! A *stand-in* is a made-up value that only imitates a real argument, such as an object that has just the attributes
//! that the function reads.

use python::literals::Literal;

use super::{names, objects};
use crate::{texts::TextType, topics::has_word};

/// The type of a parameter, or of a value inside it.
#[derive(Clone, Debug, PartialEq)]
pub enum Type {
    /// Only `None`.
    None,
    /// A bool.
    Bool,
    /// An integer.
    Int {
        /// Values that the function compares it with.
        known: Vec<i64>,
        /// Whether a large value would take long or be out of range.
        is_small: bool,
        /// The smallest and the largest value that suit its name.
        range: Option<(i64, i64)>,
    },
    /// A float.
    Float,
    /// A string.
    Str(TextType),
    /// Bytes.
    Bytes(TextType),
    /// An array of numbers.
    Array {
        /// The program's name for the package, usually `np`.
        numpy: String,
        /// Whether it needs two dimensions.
        is_matrix: bool,
    },
    /// A data frame or a series.
    Frame {
        /// The program's name for the package, usually `pd`.
        pandas: String,
        /// The name of each column and the type of its cells. A series has one column with an empty name.
        columns: Vec<(String, Type)>,
    },
    /// An open file. Its content is a string or bytes.
    File(Box<Type>),
    /// A list, with its minimum length.
    List(Box<Type>, usize),
    /// A tuple with these items.
    Tuple(Vec<Type>),
    /// A set.
    Set(Box<Type>),
    /// A dict.
    Dict {
        /// The keys that the function reads.
        entries: Vec<(String, Type)>,
        /// The types of other keys and their values.
        others: Box<(Type, Type)>,
    },
    /// An iterator.
    Iterator(Box<Type>),
    /// A function that returns this.
    Function(Box<Type>),
    /// An object with these attributes.
    Object(Vec<(String, Type)>),
    /// An instance of a dataclass or named tuple of the program, with its fields.
    Instance(String, Vec<(String, Type)>),
    /// One of these expressions, such as classes or dates.
    Expressions(&'static [&'static str]),
    /// One of these values.
    OneOf(Vec<Literal>),
    /// Any of these types. The first one is the most likely.
    AnyOf(Vec<Type>),
}

/// A parameter that can be passed by name.
#[derive(Clone, Debug, PartialEq)]
pub struct Parameter {
    /// Its name.
    pub name: String,
    /// Its type.
    pub kind: Type,
    /// Types to try if the function fails for `kind`.
    pub other_kinds: Vec<Type>,
    /// What is known about the texts in it, whatever its type.
    pub text: TextType,
    /// If the function expects several types: those that are mentioned in the annotation or in a call of `isinstance`.
    pub named_kinds: Vec<Type>,
    /// Whether the function pairs its elements with those of another value.
    pub is_zipped: bool,
    /// Whether an annotation or an operation shows its type.
    pub has_evidence: bool,
    /// Whether its annotation allows only a class that the heuristics cannot build.
    pub has_unknown_class: bool,
    /// The literals that the function compares it and its components with.
    pub constants: Vec<Literal>,
    /// Whether a call can leave it out. This is false if the default is mutable, such as a list.
    pub is_optional: bool,
}

impl Parameter {
    /// Whether the heuristics can only pass something that stands in for a real argument.
    pub fn needs_stand_in(&self) -> bool {
        // Any value suits a parameter with a general name, such as `x` or `value`.
        let is_general = names::words(&self.name)
            .iter()
            .all(|word| word.len() == 1 || has_word("val value item element default target", word));
        // Without any evidence, the inferred type is a plain integer.
        let is_unknown =
            !self.has_evidence && !is_general && matches!(self.kind.first(), Type::Int { range: None, .. });
        self.has_unknown_class || is_unknown || self.kind.is_stand_in()
    }
}

impl Type {
    /// The most likely type.
    pub(crate) fn first(&self) -> &Self {
        if let Self::AnyOf(kinds) = self { &kinds[0] } else { self }
    }

    /// Whether values of this type are objects or dicts with fields, or contain any.
    pub(super) fn has_records(&self) -> bool {
        match self {
            Self::Object(_) | Self::Instance(..) => true,
            Self::Dict { entries, others } => !entries.is_empty() || others.1.has_records(),
            Self::AnyOf(kinds) => kinds[0].has_records(),
            Self::Tuple(items) => items.iter().any(Self::has_records),
            Self::List(element, _) | Self::Set(element) | Self::Iterator(element) => element.has_records(),
            _ => false,
        }
    }

    /// Whether values of this type only imitate real arguments, as made-up objects, functions and classes do.
    fn is_stand_in(&self) -> bool {
        match self {
            Self::Object(_) | Self::Function(_) => true,
            Self::Expressions(sources) => *sources == objects::STANDARD_OBJECTS[objects::CLASS_ROW].expressions,
            Self::AnyOf(kinds) => kinds[0].is_stand_in(),
            Self::List(element, _) | Self::Iterator(element) => element.is_stand_in(),
            _ => false,
        }
    }

    /// The program's name for the package that values of this type most likely need.
    pub(super) fn package(&self) -> Option<&str> {
        match self {
            Self::Array { numpy: name, .. } | Self::Frame { pandas: name, .. } => Some(name),
            Self::AnyOf(kinds) => kinds[0].package(),
            Self::List(element, _) => element.package(),
            _ => None,
        }
    }
}
