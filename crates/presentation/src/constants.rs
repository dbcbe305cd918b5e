//! Finds the constants that a program's results may depend on, and those that a piece of code reveals to its reader.

use std::ops::Range;

use foldhash::HashSet;
use python::{
    Module,
    literals::Literal,
    syntax::{Nodes, assignment, byte_range, is_remark, variable},
    with_module,
};
use ruff_python_ast::{Expr, Stmt, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

/// A number, a string or bytes in a program.
#[derive(Clone, Debug, PartialEq)]
pub struct Constant {
    /// Where it starts, in bytes.
    pub offset: u32,
    /// Its value. A number includes its sign.
    pub value: Literal,
}

/// Returns the constants in the order of the source, except docstrings, annotations, regular expressions and messages.
pub fn constants(program: &str) -> Vec<Constant> {
    let constants = with_module(program, |module| {
        let nodes = Nodes::of_module(module);
        let mut skipped = messages(&nodes);
        skipped.extend(nodes.patterns().iter().map(|pattern| pattern.range()));

        let mut found = scalar_literals(&nodes);
        found.retain(|(range, _)| !skipped.iter().any(|skipped_range| skipped_range.contains_range(*range)));
        found.sort_by_key(|(range, _)| range.start());
        // `-3` contains the literal `3`, which must not be listed as a second constant.
        found.dedup_by(|(range, _), (previous_range, _)| previous_range.contains_range(*range));

        found.into_iter().map(|(range, value)| Constant { offset: range.start().into(), value }).collect()
    });
    constants.unwrap_or_default()
}

/// Returns every literal of a program once, in the order of the source. A table is listed, and so is each value in it.
pub fn literals_in(program: &str) -> Vec<String> {
    let sources = with_module(program, |module| {
        let literals = Nodes::of_module(module).expressions.into_iter().filter_map(Literal::of);
        literals.map(|literal| literal.source()).collect::<Vec<_>>()
    });

    let mut seen = HashSet::default();
    sources.unwrap_or_default().into_iter().filter(|source| seen.insert(source.clone())).collect()
}

/// Returns each number, string and bytes literal with its range. The literal parts of f-strings count as strings.
fn scalar_literals(nodes: &Nodes) -> Vec<(TextRange, Literal)> {
    let mut found: Vec<_> = nodes.texts.iter().map(|text| (text.range, Literal::Str(text.value.to_string()))).collect();

    for expression in &nodes.expressions {
        if let Expr::FString(f_string) = expression {
            // These are the plain strings that are joined to an f-string, as in `'a' f'{b}'`.
            let joined_strings = f_string.value.literals();
            found.extend(joined_strings.map(|string| (string.range, Literal::Str(string.value.to_string()))));
        } else if let Some(value) = Literal::of(expression)
            && matches!(value, Literal::Int(_) | Literal::Float(_) | Literal::Str(_) | Literal::Bytes(_))
        {
            found.push((expression.range(), value));
        }
    }
    found
}

/// Returns the ranges of docstrings, and of messages for exceptions and logs.
pub(super) fn messages(nodes: &Nodes) -> Vec<TextRange> {
    let mut ranges = Vec::new();
    for (index, statement) in nodes.statements.iter().enumerate() {
        if let Stmt::Assert(assert) = statement {
            ranges.extend(assert.msg.as_ref().map(|message| message.range()));
        } else if statement.is_raise_stmt() || is_remark(statement) {
            ranges.push(statement.range());
        } else if let Some(next) = nodes.statements.get(index + 1) {
            ranges.extend(message_raised_by(next, statement));
        }
    }
    ranges
}

/// Recognises `message = '…'` followed by `raise Error(message)`, and returns the range of the assigned value.
fn message_raised_by(raise: &Stmt, previous: &Stmt) -> Option<TextRange> {
    let (name, value) = assignment(previous)?;
    let exception = raise.as_raise_stmt()?.exc.as_deref()?;

    let is_raised = Nodes::of_expression(exception).expressions.iter().any(|part| variable(part) == Some(name));
    is_raised.then(|| value.range())
}

/// Returns the source of all strings in a program, including those in annotations but not its docstrings.
pub fn texts_in(program: &str) -> Vec<String> {
    let texts = with_module(program, |module| {
        let is_docstring =
            |range: &TextRange| module.statements.iter().any(|statement| statement.facts().docstrings.contains(range));
        let strings = module.tokens.iter().filter(|token| token.kind() == TokenKind::String).map(Ranged::range);
        strings.filter(|range| !is_docstring(range)).map(|range| program[range].to_owned()).collect()
    });
    texts.unwrap_or_default()
}

/// Returns the strings, numbers and names that code shows to a reader, with spaces between them. Comments, docstrings
/// and the variables inside of functions do not count.
pub fn vocabulary(source: &str) -> String {
    let words = with_module(source, |module| {
        let skipped = docstrings_and_inner_variables(module);
        let mut words = String::new();
        for token in module.tokens.iter().filter(|token| !skipped.contains(&token.range())) {
            let text = &source[token.range()];
            match token.kind() {
                // No space follows, so that the sign stays attached to its number.
                TokenKind::Minus => words.push('-'),
                // Numbers such as `0x20` and `1e3` get their usual spelling.
                TokenKind::Int | TokenKind::Float if !text.bytes().all(|byte| byte.is_ascii_digit()) => {
                    words.extend(Literal::parse(text).map(|number| number.source() + " "));
                }
                TokenKind::Int | TokenKind::Identifier | TokenKind::String | TokenKind::FStringMiddle => {
                    words.extend([text, " "]);
                }
                _ => {}
            }
        }
        words
    });
    words.unwrap_or_default()
}

fn docstrings_and_inner_variables(module: &Module) -> HashSet<TextRange> {
    let functions = Nodes::of_module(module).statements.into_iter().filter_map(Stmt::as_function_def_stmt);
    let in_functions = Nodes::of(functions.flat_map(|def| def.body.iter())).expressions;
    let variables = in_functions.into_iter().filter_map(Expr::as_name_expr).map(Ranged::range);

    let docstrings = module.statements.iter().flat_map(|statement| &statement.facts().docstrings);
    variables.chain(docstrings.copied()).collect()
}

/// Returns the numbers that occur in `rewrite`, a rewritten version of the program `original`, but not in `original`.
/// The numbers 0, 1 and 2 are ignored. Each number comes with its byte range in `rewrite`.
pub fn new_numbers(rewrite: &str, original: &str) -> Vec<(String, Range<u32>)> {
    let mut known: Vec<String> = numbers_in(original).into_iter().map(|(number, _)| number).collect();
    known.extend(["0", "1", "2"].map(String::from));

    let mut numbers = numbers_in(rewrite);
    numbers.retain(|(number, _)| !known.iter().any(|known_number| are_equal_numbers(known_number, number)));
    numbers
}

/// Returns the source of each number without its underscores, and its byte range in the program.
fn numbers_in(program: &str) -> Vec<(String, Range<u32>)> {
    let numbers = with_module(program, |module| {
        let numbers = Nodes::of_module(module).expressions.into_iter().filter_map(Expr::as_number_literal_expr);
        numbers.map(|number| (program[number.range()].replace('_', ""), byte_range(number))).collect()
    });
    numbers.unwrap_or_default()
}

fn are_equal_numbers(left: &str, right: &str) -> bool {
    left == right || left.parse::<f64>().is_ok_and(|left_value| right.parse() == Ok(left_value))
}
