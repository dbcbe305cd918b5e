//! Defines the *pieces* of an extract: the function itself, and each method or constant of a class that it needs.
//!
//! An *extract* is a function that is taken out of its class or module, with all that it needs. Its pieces are kept in
//! a list, and refer to each other by their index in it.

use std::collections::BTreeSet;

use python::syntax::Nodes;
use records::reason::Reason;
use ruff_python_ast::{Arguments, Expr, Stmt};
use ruff_text_size::TextRange;

use super::{
    independent::object_of,
    outline::{FoundFunction, Problem, has_decorator},
};

/// The index of the extracted function among the pieces.
pub(super) const FUNCTION: usize = 0;

/// The decorators that make a method a property.
pub(super) const PROPERTIES: [&str; 2] = ["property", "cached_property"];

/// The special methods that can become functions, each with the name of that function. `*` stands for the name of the
/// class.
pub(super) const SPECIAL_METHODS: [(&str, &str); 7] = [
    ("__call__", "*"),
    ("__contains__", "*_contains"),
    ("__getitem__", "*_item"),
    ("__len__", "*_length"),
    ("__str__", "format_*"),
    ("__int__", "*_to_int"),
    ("__float__", "*_to_float"),
];

/// A function, a method or a constant of a class. The fields from `nodes` on start empty, and are filled while the
/// module `search` looks for further pieces.
pub(super) struct Piece<'a> {
    pub name: &'a str,
    pub node: &'a Stmt,
    /// The value, if the piece is a constant.
    pub value: Option<&'a Expr>,
    /// The class of the object on which the piece is used.
    pub class: Option<usize>,
    /// The class that defines the piece. This is `class` or one of its ancestors.
    pub home: Option<usize>,
    /// The method's name for `self` or `cls`.
    pub object: Option<&'a str>,
    pub nodes: Nodes<'a>,
    pub references: Vec<MemberReference<'a>>,
    /// The global names that the piece reads, outside of references and annotations.
    pub reads: BTreeSet<&'a str>,
    /// The parameters and variables, once for each place that binds them.
    pub locals: Vec<String>,
    /// The attributes that the piece reads, directly or through other methods.
    pub attributes: Vec<&'a str>,
}

/// A place in a piece that refers to a member of a class, such as `self.rate` or `Taxi.fare`.
pub(super) struct MemberReference<'a> {
    pub range: TextRange,
    pub target: ReferenceTarget<'a>,
    /// Whether the reference has the form `self.name` or `cls.name`.
    pub is_through_object: bool,
}

/// What a reference means. Each number is the index of a piece.
#[derive(Clone, Copy)]
pub(super) enum ReferenceTarget<'a> {
    /// An attribute, which becomes a parameter.
    Attribute(&'a str),
    /// A constant, or a method that is passed on and not called.
    Name(usize),
    /// A property, which becomes a call.
    Property(usize),
    /// A method that is called with these arguments.
    Call(usize, &'a Arguments),
}

impl ReferenceTarget<'_> {
    /// Returns the index of the piece that the reference needs.
    pub fn piece(self) -> Option<usize> {
        match self {
            Self::Attribute(_) => None,
            Self::Name(index) | Self::Property(index) | Self::Call(index, _) => Some(index),
        }
    }
}

impl<'a> Piece<'a> {
    pub fn function(function: &FoundFunction<'a>) -> Self {
        Self::new(function.name, function.node, None, function.class, function.class)
    }

    pub fn method(name: &'a str, node: &'a Stmt, class: usize, home: usize) -> Self {
        Self::new(name, node, None, Some(class), Some(home))
    }

    pub fn constant(name: &'a str, node: &'a Stmt, value: &'a Expr, home: usize) -> Self {
        Self::new(name, node, Some(value), Some(home), Some(home))
    }

    fn new(name: &'a str, node: &'a Stmt, value: Option<&'a Expr>, class: Option<usize>, home: Option<usize>) -> Self {
        let has_object = class.is_some() && !has_decorator(node, &["staticmethod"]);
        let object = match node {
            Stmt::FunctionDef(def) if has_object => object_of(def).map(|object| object.name().as_str()),
            _ => None,
        };

        Self {
            name,
            node,
            value,
            class,
            home,
            object,
            nodes: Nodes::default(),
            references: Vec::new(),
            reads: BTreeSet::new(),
            locals: Vec::new(),
            attributes: Vec::new(),
        }
    }

    /// Whether this piece has a reference to the piece with this index.
    pub fn refers_to(&self, index: usize) -> bool {
        self.references.iter().any(|reference| reference.target.piece() == Some(index))
    }
}

/// Rejects a method because it cannot do without its object.
pub(super) fn needs_self<T>(message: impl Into<String>) -> Result<T, Problem> {
    Err((Reason::NeedsSelf, message.into()))
}
