//! Finds the constants that a program's results may depend on.

use foldhash::HashSet;
use ruff_python_ast::{Expr, Stmt, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

use super::syntax::{Nodes, assignment, is_remark};
use crate::{literals::Literal, with_module};

/// A number, a text or bytes in a program.
#[derive(Clone, Debug, PartialEq)]
pub struct Constant {
    /// Where it starts, in bytes.
    pub offset: u32,
    /// A number includes its sign.
    pub value: Literal,
}

/// The constants in the order of the source, except docstrings, annotations, regular expressions and messages.
pub fn constants(program: &str) -> Vec<Constant> {
    with_module(program, |module| {
        let nodes = Nodes::of_module(module);
        let mut skipped = messages(&nodes);
        skipped.extend(nodes.patterns().iter().map(|it| it.range()));
        let mut found: Vec<_> = nodes.texts.iter().map(|it| (it.range, Literal::Str(it.value.to_string()))).collect();
        for expression in nodes.expressions {
            if let Expr::FString(text) = expression {
                found.extend(text.value.literals().map(|it| (it.range, Literal::Str(it.value.to_string()))));
            } else if let Some(value @ (Literal::Int(_) | Literal::Float(_) | Literal::Str(_) | Literal::Bytes(_))) =
                Literal::of(expression)
            {
                found.push((expression.range(), value));
            }
        }
        found.retain(|(range, _)| !skipped.iter().any(|it| it.contains_range(*range)));
        found.sort_by_key(|(range, _)| range.start());
        found.dedup_by(|inner, outer| outer.0.contains_range(inner.0));
        found.into_iter().map(|(range, value)| Constant { offset: range.start().into(), value }).collect()
    })
    .unwrap_or_default()
}

/// All texts of a program, with those in its annotations.
pub fn texts_in(program: &str) -> Vec<String> {
    let texts = with_module(program, |module| {
        let tokens = module.tokens.iter().filter(|token| token.kind() == TokenKind::String);
        let mut texts: Vec<TextRange> = tokens.map(Ranged::range).collect();
        texts.retain(|text| !module.statements.iter().any(|it| it.facts().docstrings.contains(text)));
        texts.into_iter().map(|text| program[text].to_owned()).collect()
    });
    texts.unwrap_or_default()
}

/// The texts, numbers and names that code shows to a reader, with spaces between them. Comments, docstrings and the
/// variables inside of functions do not count.
pub fn vocabulary(source: &str) -> String {
    with_module(source, |module| {
        let functions = Nodes::of_module(module).statements.into_iter().filter_map(Stmt::as_function_def_stmt);
        let inner = Nodes::of(functions.flat_map(|it| it.body.iter())).expressions;
        let mut skipped: HashSet<TextRange> =
            inner.iter().filter(|it| it.is_name_expr()).map(|it| it.range()).collect();
        skipped.extend(module.statements.iter().flat_map(|it| &it.facts().docstrings));
        let mut words = String::new();
        for token in module.tokens.iter().filter(|it| !skipped.contains(&it.range())) {
            let text = &source[token.range()];
            match token.kind() {
                TokenKind::Minus => words.push('-'),
                TokenKind::Int | TokenKind::Float if !text.bytes().all(|it| it.is_ascii_digit()) => {
                    words.extend(Literal::parse(text).map(|it| it.source() + " "));
                }
                TokenKind::Int | TokenKind::Name | TokenKind::String | TokenKind::FStringMiddle => {
                    words.extend([text, " "])
                }
                _ => {}
            }
        }
        words
    })
    .unwrap_or_default()
}

/// The places of docstrings, and of messages for exceptions and logs.
pub(super) fn messages(nodes: &Nodes) -> Vec<TextRange> {
    let ranges = nodes.statements.iter().enumerate().filter_map(|(index, statement)| match statement {
        Stmt::Assert(assert) => assert.msg.as_ref().map(|it| it.range()),
        _ if statement.is_raise_stmt() || is_remark(statement) => Some(statement.range()),
        _ => {
            let ((name, value), next) = (assignment(statement)?, nodes.statements.get(index + 1)?.as_raise_stmt()?);
            let parts = Nodes::of_expression(next.exc.as_deref()?).expressions;
            parts.iter().any(|it| super::syntax::variable(it) == Some(name)).then(|| value.range())
        }
    });
    ranges.collect()
}

/// The numbers of a rewrite that its original lacks, other than 0, 1 and 2, each with its bytes.
pub fn new_numbers(rewrite: &str, original: &str) -> Vec<(String, std::ops::Range<u32>)> {
    let numbers = |program: &str| {
        let found = with_module(program, |module| {
            let numbers = Nodes::of_module(module).expressions.into_iter().filter(|it| it.is_number_literal_expr());
            let number = |it: &Expr| (program[it.range()].replace('_', ""), it.start().into()..it.end().into());
            numbers.map(number).collect::<Vec<_>>()
        });
        found.unwrap_or_default()
    };
    let known: Vec<String> =
        numbers(original).into_iter().map(|it| it.0).chain(["0", "1", "2"].map(String::from)).collect();
    let is_equal = |a: &String, b: &String| a == b || a.parse::<f64>().is_ok_and(|a| b.parse() == Ok(a));
    numbers(rewrite).into_iter().filter(|(number, _)| !known.iter().any(|it| is_equal(it, number))).collect()
}
