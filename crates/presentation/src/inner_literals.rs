//! Finds the literals inside a function that nobody can infer from examples: long regular expressions, unusual
//! alphabets and tables.

use python::{
    literals::Literal,
    syntax::{Nodes, last_name, text_length, text_of},
};
use ruff_python_ast::{CmpOp, Expr, Operator};
use ruff_text_size::{Ranged, TextRange};

use super::constants::messages;

/// The longest regular expression at the top level of a program that counts as inferable.
pub(super) const MAX_PATTERN_CHARS: usize = 25;
/// The longest regular expression inside a function that counts as inferable.
pub(super) const MAX_INNER_PATTERN_CHARS: usize = 35;
/// A collection with this many entries is a table. So is a string with this many characters that is directly indexed.
const MIN_TABLE_ENTRIES: usize = 5;
/// Fewer entries suffice for weights, which are numbers that the function pairs or multiplies with other values.
const MIN_WEIGHTS: usize = 3;
/// A string that is searched, but not directly indexed, needs this many characters to count as an alphabet.
const MIN_ALPHABET_CHARS: usize = 12;

#[derive(Clone, Copy)]
pub(super) enum InnerLiteralKind {
    Pattern,
    /// A string in which the function looks up characters.
    Alphabet,
    Table,
}

impl InnerLiteralKind {
    /// Returns the name for a literal that the function assigns to no variable.
    pub fn default_name(self) -> &'static str {
        match self {
            Self::Pattern => "PATTERN",
            Self::Alphabet => "ALPHABET",
            Self::Table => "TABLE",
        }
    }
}

/// Returns the uninferable literals in the `body` of a function. `patterns` are the regular expressions of the whole
/// program. A regular expression in `body` counts as uninferable if it is longer than `max_pattern_chars`.
pub(super) fn uninferable_literals<'a>(
    body: &Nodes<'a>,
    patterns: &[&Expr],
    max_pattern_chars: usize,
) -> Vec<(&'a Expr, InnerLiteralKind)> {
    let uses = LiteralUses::of(body);
    let mut skipped = messages(body);
    let mut found = Vec::new();

    for expression in body.expressions.iter().copied() {
        let range = expression.range();
        if skipped.iter().any(|skipped_range| skipped_range.contains_range(range)) {
            continue;
        }

        let (kind, is_uninferable) = if patterns.iter().any(|pattern| pattern.range() == range) {
            (InnerLiteralKind::Pattern, text_length(expression) > max_pattern_chars)
        } else if let Some(text) = text_of(expression) {
            (InnerLiteralKind::Alphabet, uses.is_unusual_alphabet(&text, range))
        } else {
            (InnerLiteralKind::Table, uses.is_table(expression))
        };
        if is_uninferable {
            found.push((expression, kind));
            // The literal is returned as a whole, so the literals nested inside it are skipped.
            skipped.push(range);
        }
    }
    found
}

/// The ranges of the expressions that a function uses in certain ways.
struct LiteralUses {
    /// The function looks something up in these, directly or through a variable.
    searched: Vec<TextRange>,
    /// The function pairs or multiplies the items of these with other values, directly or through a variable.
    factors: Vec<TextRange>,
    /// An index or a slice directly follows these, as in `'TRWAG'[n]`.
    indexed: Vec<TextRange>,
}

impl LiteralUses {
    fn of(body: &Nodes) -> Self {
        let expressions = || body.expressions.iter().copied();
        let value_ranges = |operand| body.values_of(operand).into_iter().map(Ranged::range);
        Self {
            searched: expressions().filter_map(searched_operand).flat_map(value_ranges).collect(),
            factors: expressions().flat_map(factor_operands).flat_map(value_ranges).collect(),
            indexed: expressions().filter_map(Expr::as_subscript_expr).map(|item| item.value.range()).collect(),
        }
    }

    /// Whether the string at `range` is a long alphabet that has more than the usual runs of letters and digits.
    fn is_unusual_alphabet(&self, text: &str, range: TextRange) -> bool {
        let min_chars = if self.indexed.contains(&range) { MIN_TABLE_ENTRIES } else { MIN_ALPHABET_CHARS };
        if !self.searched.contains(&range) || text.chars().count() < min_chars {
            return false;
        }

        let mut unusual_part = text.to_lowercase();
        for usual_run in ["abcdefghijklmnopqrstuvwxyz", "0123456789", "abcdef"] {
            unusual_part = unusual_part.replace(usual_run, "");
        }
        !unusual_part.is_empty()
    }

    fn is_table(&self, expression: &Expr) -> bool {
        let Some(value) = Literal::of(expression) else { return false };
        let are_weights = self.factors.contains(&expression.range()) && is_sequence_of_numbers(&value);
        let min_entries = if are_weights { MIN_WEIGHTS } else { MIN_TABLE_ENTRIES };
        entry_count(&value) >= min_entries
    }
}

/// Returns the operand in which an expression looks something up, such as the `text` of `text.index(c)` or of
/// `c in text`.
fn searched_operand(expression: &Expr) -> Option<&Expr> {
    match expression {
        Expr::Subscript(item) => Some(&item.value),
        Expr::Attribute(method) if matches!(method.attr.as_str(), "index" | "find" | "rfind") => Some(&method.value),
        Expr::Compare(comparison) if matches!(&comparison.ops[..], [CmpOp::In | CmpOp::NotIn]) => {
            Some(comparison.second_operand())
        }
        Expr::Call(call)
            if matches!(last_name(expression), "enumerate" | "set" | "frozenset" | "zip" | "maketrans") =>
        {
            call.arguments.args.first()
        }
        _ => None,
    }
}

/// Returns the operands whose items an expression pairs or multiplies, such as the `w` of `zip(w, a)` or of `w[i] * a`.
fn factor_operands(expression: &Expr) -> Vec<&Expr> {
    match expression {
        Expr::Call(call) if matches!(last_name(expression), "zip" | "cycle") => call.arguments.args.iter().collect(),
        Expr::BinOp(product) if product.op == Operator::Mult => {
            let factors = [&*product.left, &*product.right].into_iter();
            factors.filter_map(Expr::as_subscript_expr).map(|item| &*item.value).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the number of entries of a collection. The result is 0 if all items are equal, as in `[0, 0, 0]`, and for a
/// literal that is not a collection.
fn entry_count(value: &Literal) -> usize {
    match value {
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
            let has_different_items = items.windows(2).any(|pair| pair[0] != pair[1]);
            if has_different_items { items.len() } else { 0 }
        }
        Literal::Dict(entries) => entries.len(),
        _ => 0,
    }
}

fn is_sequence_of_numbers(value: &Literal) -> bool {
    let (Literal::List(items) | Literal::Tuple(items)) = value else { return false };
    items.iter().all(|item| matches!(item, Literal::Int(_) | Literal::Float(_)))
}
