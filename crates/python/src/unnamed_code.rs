//! Code without the names that it chooses.

use foldhash::HashSet;
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::{
    Fingerprint,
    presentation::syntax::{Nodes, first_name, last_name},
};

/// Values of the standard library have these attributes, each with a meaning of its own.
#[rustfmt::skip]
const STANDARD_ATTRIBUTES: [&str; 14] = [
    "day", "days", "denominator", "hour", "imag", "microsecond", "microseconds", "minute", "month", "numerator", "real",
    "second", "seconds", "year",
];

/// In a function with fewer tokens, the names are much of what it teaches.
pub(super) const MIN_TOKENS: usize = 30;
/// Near twins differ in at most one token of so many.
const TOKENS_PER_DIFFERENCE: usize = 30;
/// Ends each token. It is no byte of UTF-8, and no kind of token.
pub(super) const TOKEN_END: u8 = 0xfd;

/// The tokens of a function and its context, with numbers for the names of functions, variables and fields. It has no
/// annotations, comments and docstrings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnnamedCode {
    pub(super) tokens: Vec<u8>,
    /// The number of tokens in the function itself.
    pub(super) length: usize,
}

impl UnnamedCode {
    /// Equal for renamed copies.
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.tokens)
    }

    /// Whether the two differ, but only in a few tokens, such as an operator or a constant.
    pub fn is_near_twin_of(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|code| code.tokens.split(|byte| *byte == TOKEN_END));
        let few = 1..=self.length / TOKENS_PER_DIFFERENCE;
        self.length == other.length && few.contains(&own.zip(others).filter(|(one, other)| one != other).count())
    }
}

/// Where the code names a field of one of its variables, as in `row.price`, `row['price']` and `row.get('price')`.
pub(super) fn fields_in(nodes: &Nodes, variables: &HashSet<&str>) -> HashSet<TextSize> {
    let (mut fields, mut called) = (HashSet::default(), TextRange::default());
    // With a table or a class at hand, another name means another value.
    let has_own_fields = nodes.statements.iter().any(|node| node.is_class_def_stmt())
        || nodes.expressions.iter().any(|node| node.as_dict_expr().is_some_and(|dict| !dict.is_empty()));
    for expression in
        nodes.expressions.iter().filter(|expression| !has_own_fields && variables.contains(first_name(expression)))
    {
        let key = match expression {
            Expr::Call(call) => {
                called = call.func.range();
                call.arguments.args.first().filter(|_| last_name(expression) == "get")
            }
            Expr::Subscript(item) => Some(&*item.slice),
            Expr::Attribute(field)
                if field.range() != called && !STANDARD_ATTRIBUTES.contains(&field.attr.as_str()) =>
            {
                fields.insert(field.attr.start());
                None
            }
            _ => None,
        };
        fields.extend(key.filter(|key| key.is_string_literal_expr()).map(Ranged::start));
    }
    fields
}
