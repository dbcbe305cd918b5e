//! Says how much of a value can be changed at all.

use python::syntax::last_name;
use ruff_python_ast::{self as ast, Stmt};

use super::{heap::MAX_DEPTH, library::PLAIN_DECORATORS};

/// The levels of a value about which nothing is known.
pub(super) const UNKNOWN: u8 = MAX_DEPTH;

/// What can be changed in a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mutability {
    /// Data with so many levels of containers: 0 for a number or a text, 1 for a list of numbers, and so on.
    Data(u8),
    /// Code can set its attributes. Unknown code is trusted only to call it.
    Function,
    Class,
}

impl Mutability {
    pub const CONSTANT: Self = Self::Data(0);
    pub const UNKNOWN: Self = Self::Data(UNKNOWN);

    /// Whether an assignment at this depth can concern the value. Depth 0 is the value itself.
    pub fn can_be_written(self, depth: u8) -> bool {
        match self {
            Self::Data(levels) => depth < levels,
            Self::Function | Self::Class => true,
        }
    }

    /// Whether unknown code that gets the part at this depth may change the value.
    pub fn can_be_touched(self, depth: u8) -> bool {
        match self {
            Self::Data(levels) => depth < levels,
            Self::Function => false,
            Self::Class => depth == 0,
        }
    }

    /// Returns the mutability of the function or class that a statement defines.
    pub fn of_definition(statement: &Stmt) -> Self {
        match statement {
            Stmt::FunctionDef(def) if is_plain(&def.decorator_list) => Self::Function,
            Stmt::ClassDef(_) => Self::Class,
            // A decorator may return any object.
            _ => Self::UNKNOWN,
        }
    }
}

/// Whether all decorators are [`PLAIN_DECORATORS`].
pub(super) fn is_plain(decorators: &[ast::Decorator]) -> bool {
    decorators.iter().all(|decorator| PLAIN_DECORATORS.contains(&last_name(&decorator.expression)))
}
