//! Writes the signature of a function as a prompt shows it.

use python::{
    Module,
    literals::Literal,
    syntax::{assignment, function, variable},
    with_module,
};
use ruff_python_ast::{Expr, Parameters, StmtFunctionDef, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

use python::editing::{Replacement, removal};

/// A constant with a longer source keeps its name in a signature.
const MAX_DEFAULT_BYTES: usize = 100;

/// The header of a function.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Signature {
    /// The header as one line without comments, such as `def name(a, b=1) -> int:`. If a default names a constant of
    /// the module, the constant's value stands in its place.
    pub text: String,
    /// Whether all arguments may be passed by position.
    pub allows_positional: bool,
}

/// Returns the signature of the function, unless it is `async`.
pub fn signature(program: &str, name: &str) -> Option<Signature> {
    let signature = with_module(program, |module| {
        let def = function(module, name).filter(|def| !def.is_async)?;

        let defaults = def.parameters.iter().filter_map(|parameter| parameter.default());
        let mut replacements: Vec<_> = defaults.filter_map(|default| inlined_constant(module, default)).collect();
        replacements.extend(trailing_comma(module, &def.parameters).map(removal));

        let text = one_line(module, header_range(module, def)?, &replacements);
        Some(Signature { text, allows_positional: allows_positional(def) })
    });
    signature.ok().flatten()
}

/// If the default is the name of a short constant, returns the replacement that puts the constant's value there.
fn inlined_constant(module: &Module, default: &Expr) -> Option<Replacement> {
    let mut assignments = module.statements.iter().filter_map(|statement| assignment(statement.node));
    let (_, value) = assignments.rfind(|(name, _)| variable(default) == Some(name))?;
    let literal = Literal::of(value)?;

    // Without parentheses, a tuple would read as several parameters.
    let is_bare_tuple = value.as_tuple_expr().is_some_and(|tuple| !tuple.parenthesized);
    let text = if is_bare_tuple { literal.source() } else { one_line(module, value.range(), &[]) };

    let is_short = text.len() <= MAX_DEFAULT_BYTES && !text.contains('\n');
    is_short.then(|| (default.range(), text))
}

fn trailing_comma(module: &Module, parameters: &Parameters) -> Option<TextRange> {
    let tokens = module.tokens.in_range(parameters.range()).iter().filter(|token| !token.kind().is_trivia());
    let before_closing_parenthesis = tokens.rev().nth(1)?;
    (before_closing_parenthesis.kind() == TokenKind::Comma).then(|| before_closing_parenthesis.range())
}

/// Returns the range from `def` to the colon.
fn header_range(module: &Module, def: &StmtFunctionDef) -> Option<TextRange> {
    let def_keyword = module.tokens.before(def.name.start()).last()?;
    let end_of_types = def.returns.as_ref().map_or(def.parameters.end(), |returns| returns.end());
    let colon = module.tokens.after(end_of_types).iter().find(|token| token.kind() == TokenKind::Colon)?;
    Some(TextRange::new(def_keyword.start(), colon.end()))
}

fn allows_positional(def: &StmtFunctionDef) -> bool {
    let parameters = &def.parameters;
    let has_star = parameters.vararg.is_some() || parameters.kwarg.is_some() || !parameters.kwonlyargs.is_empty();

    // A decorator may treat positional and keyword arguments differently.
    !has_star && def.decorator_list.is_empty()
}

/// Writes the tokens in a range without comments and line breaks. Each of the `replacements` is for one token.
fn one_line(module: &Module, range: TextRange, replacements: &[Replacement]) -> String {
    let mut text = String::new();
    let mut previous_end = range.start();

    for token in module.tokens.in_range(range).iter().filter(|token| !token.kind().is_trivia()) {
        // A line break becomes a space, except directly inside a bracket.
        let gap = &module.source[TextRange::new(previous_end, token.start())];
        let is_closing_bracket = matches!(token.kind(), TokenKind::Rpar | TokenKind::Rsqb | TokenKind::Rbrace);
        if !gap.contains('\n') {
            text.push_str(gap);
        } else if !is_closing_bracket && !text.ends_with(['(', '[', '{']) {
            text.push(' ');
        }

        match replacements.iter().find(|(replaced, _)| *replaced == token.range()) {
            Some((_, replacement)) => text.push_str(replacement),
            None => text.push_str(&module.source[token.range()]),
        }
        previous_end = token.end();
    }
    text
}
