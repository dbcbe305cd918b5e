//! The outcome that an answer must have, for rewards and for clean verdicts.

use python::{
    equality::{Equality, is_library_value},
    literals::{Value, is_literal},
};
use records::{ExampleCall, Outcome};

/// Starts the message of a `TypeError` that the call raised, not the body of the function.
pub const WRONG_SIGNATURE: &str = "wrong signature: ";

/// The outcome that an answer must have on an input.
#[derive(Clone, Debug)]
pub enum Expected {
    /// The answer returns an equal value.
    Value {
        /// The `repr` of the value.
        repr: String,
        /// Whether the value has only builtin types and types of libraries. A program's own class may imitate their repr.
        is_builtin: bool,
    },
    /// The answer raises an exception.
    Error {
        /// Its class.
        class: String,
        /// Whether the error arises because the reference solution does not accept the arguments.
        is_wrong_call: bool,
    },
}

impl Expected {
    /// Expects a returned value with this `repr`.
    pub fn value(repr: &str, has_own_classes: bool) -> Self {
        let is_builtin = is_literal(repr) || (!has_own_classes && is_library_value(repr));
        Self::Value { repr: repr.to_owned(), is_builtin }
    }

    /// Expects an exception of this class.
    pub fn error(class: &str, message: &str, function_name: &str) -> Self {
        let is_wrong_call = message.trim_start().starts_with(&format!("{function_name}() "));
        Self::Error { class: without_module(class).to_owned(), is_wrong_call }
    }

    /// The `repr`, if it is a value.
    pub fn repr(&self) -> Option<&str> {
        if let Self::Value { repr, .. } = self { Some(repr) } else { None }
    }

    /// Whether both outcomes are the same, with the same types.
    pub fn is_same(&self, other: &Self, tolerance: f64) -> bool {
        match (self, other) {
            (Self::Value { repr: a, .. }, Self::Value { repr: b, .. }) => {
                Value::parse(a).equals(&Value::parse(b), tolerance)
            }
            (Self::Error { class: a, .. }, Self::Error { class: b, .. }) => a == b,
            _ => false,
        }
    }

    /// Whether a call of an answer has this outcome on the arguments `input`. `code` is the reference solution, which may
    /// declare named tuples.
    pub fn matches(&self, call: &ExampleCall, input: &str, code: &str, equality: &Equality) -> bool {
        let is_tuple = |class: &str| python::defines_named_tuple(code, class);
        match (self, &call.outcome) {
            (Self::Value { repr, is_builtin }, Outcome::Return(got)) => {
                // The two closures say which classes in `repr` and in `got` may be compared as plain tuples. If `got`
                // is no literal, it may be an object of the program's own class. Then no class may, and the object
                // cannot stand for a builtin value either, whose repr it may only imitate.
                if call.literal {
                    equality.holds([repr, got], [&is_tuple, &|_| true], input)
                } else {
                    !is_builtin && equality.holds([repr, got], [&|_| false, &|_| false], input)
                }
            }
            (Self::Error { class, is_wrong_call }, Outcome::Error(error)) => {
                let is_same_class = without_module(&error.class) == class;
                let rejects_arguments = error.message.starts_with(WRONG_SIGNATURE);
                // An answer may reject the arguments only if the reference solution does so too.
                is_same_class && (*is_wrong_call || !rejects_arguments)
            }
            _ => false,
        }
    }
}

/// Removes the module from the name of a program's own class. The module depends on how the program was run.
pub fn without_module(class: &str) -> &str {
    class.strip_prefix("__main__.").or_else(|| class.strip_prefix("program.")).unwrap_or(class)
}

/// Whether the reference solution may have written the `repr` of its results itself.
pub fn has_own_classes(code: &str) -> bool {
    python::defines_class(code)
}
