//! Holds code in a form without the names that its author chose, so that renamed copies are equal.

use foldhash::HashSet;
use python::syntax::{Nodes, first_name, last_name};
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::Fingerprint;

/// Values of the standard library have these attributes. Each has a fixed meaning, so it is never replaced by a number.
#[rustfmt::skip]
const STANDARD_ATTRIBUTES: [&str; 14] = [
    "day", "days", "denominator", "hour", "imag", "microsecond", "microseconds", "minute", "month", "numerator", "real",
    "second", "seconds", "year",
];

/// A function with fewer tokens counts as short. In such a function, the names are much of what it teaches.
pub(super) const MIN_TOKENS: usize = 30;

/// *Near twins* are two functions that differ in at most one token out of this many.
const TOKENS_PER_DIFFERENCE: usize = 30;

/// This byte ends each token. UTF-8 never contains it, and no kind of token has this number.
pub(super) const TOKEN_END: u8 = 0xfd;

/// The tokens of a function and of the code that it needs, with numbers for the names of functions, variables and
/// fields. Annotations, comments and docstrings are left out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnnamedCode {
    pub(super) tokens: Vec<u8>,
    /// The number of tokens in the function itself.
    pub(super) length: usize,
}

impl UnnamedCode {
    /// Returns a hash that is equal for renamed copies.
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.tokens)
    }

    /// Whether the two differ, but only in a few tokens, such as an operator or a constant.
    pub fn is_near_twin_of(&self, other: &Self) -> bool {
        if self.length != other.length {
            return false;
        }

        let differences = self.each_token().zip(other.each_token()).filter(|(left, right)| left != right).count();
        (1..=self.length / TOKENS_PER_DIFFERENCE).contains(&differences)
    }

    fn each_token(&self) -> impl Iterator<Item = &[u8]> {
        self.tokens.split(|byte| *byte == TOKEN_END)
    }
}

/// Returns the offsets at which the code names a field of one of these variables, such as the `price` in `row.price`,
/// `row['price']` and `row.get('price')`.
pub(super) fn fields_in(nodes: &Nodes, variables: &HashSet<&str>) -> HashSet<TextSize> {
    let mut fields = HashSet::default();
    // If the code defines a dict or a class itself, the name of a field decides which of its values is read. Code with
    // another name there is no renamed copy, so no field is reported.
    if defines_fields(nodes) {
        return fields;
    }

    // The range of the `row.strip` in the latest call such as `row.strip()`. That attribute follows its call in
    // `nodes`, and is skipped, because it is a method and not a field.
    let mut last_called = TextRange::default();
    for expression in nodes.expressions.iter().filter(|expression| variables.contains(first_name(expression))) {
        match expression {
            Expr::Call(call) => {
                last_called = call.func.range();
                if last_name(expression) == "get"
                    && let Some(Expr::StringLiteral(key)) = call.arguments.args.first()
                {
                    fields.insert(key.start());
                }
            }
            Expr::Subscript(item) if item.slice.is_string_literal_expr() => {
                fields.insert(item.slice.start());
            }
            Expr::Attribute(field)
                if field.range() != last_called && !STANDARD_ATTRIBUTES.contains(&field.attr.as_str()) =>
            {
                fields.insert(field.attr.start());
            }
            _ => {}
        }
    }
    fields
}

/// Whether the code has a class, or a dict literal that is not empty.
fn defines_fields(nodes: &Nodes) -> bool {
    nodes.statements.iter().any(|node| node.is_class_def_stmt())
        || nodes.expressions.iter().any(|node| node.as_dict_expr().is_some_and(|dict| !dict.is_empty()))
}
