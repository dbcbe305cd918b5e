//! Writes the signature of a function as a prompt shows it.

use ruff_python_ast::{Expr, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

use super::syntax::{assignment, function, variable};
use crate::{Module, literals::Literal, with_module};

/// A longer constant keeps its name in a signature.
const MAX_DEFAULT_BYTES: usize = 100;

/// The header of a function.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Signature {
    /// `def name(a, b=1) -> int:`, as one line without comments. Defaults that are constants of the module are values.
    pub text: String,
    /// Whether all arguments may be passed by position.
    pub allows_positional: bool,
}

/// The signature of the function.
pub fn signature(program: &str, name: &str) -> Option<Signature> {
    let found = with_module(program, |module| {
        let def = function(module, name).filter(|def| !def.is_async)?;
        let value_of = |default: &Expr| {
            let mut assignments = module.statements.iter().filter_map(|it| assignment(it.node));
            let (_, value) = assignments.rfind(|(name, _)| variable(default) == Some(name))?;
            // Without its parentheses, a tuple would be several parameters.
            let is_bare = value.as_tuple_expr().is_some_and(|it| !it.parenthesized);
            let text = Literal::of(value)
                .map(|it| if is_bare { it.source() } else { one_line(module, value.range(), &[]) })?;
            (text.len() <= MAX_DEFAULT_BYTES && !text.contains('\n')).then(|| (default.range(), text))
        };
        let parameters = &def.parameters;
        let mut replaced: Vec<_> = parameters.iter().filter_map(|it| value_of(it.default()?)).collect();
        let last = module.tokens.in_range(parameters.range()).iter().rev().filter(|it| !it.kind().is_trivia()).nth(1);
        replaced.extend(last.filter(|it| it.kind() == TokenKind::Comma).map(|it| (it.range(), String::new())));
        let start = module.tokens.before(def.name.start()).last()?.start();
        let after = module.tokens.after(def.returns.as_ref().map_or(parameters.end(), |it| it.end()));
        let end = after.iter().find(|it| it.kind() == TokenKind::Colon)?.end();
        let has_star = parameters.vararg.is_some() || parameters.kwarg.is_some() || !parameters.kwonlyargs.is_empty();
        // A decorator may treat positional and keyword arguments differently.
        let allows_positional = !has_star && def.decorator_list.is_empty();
        Some(Signature { text: one_line(module, TextRange::new(start, end), &replaced), allows_positional })
    });
    found.ok().flatten()
}

/// The tokens in a range without comments and line breaks. Some of them are `replaced`.
fn one_line(module: &Module, range: TextRange, replaced: &[(TextRange, String)]) -> String {
    let (mut text, mut at) = (String::new(), range.start());
    for token in module.tokens.in_range(range).iter().filter(|it| !it.kind().is_trivia()) {
        let is_closing = matches!(token.kind(), TokenKind::Rpar | TokenKind::Rsqb | TokenKind::Rbrace);
        let gap = match &module.source[TextRange::new(at, token.start())] {
            gap if !gap.contains('\n') => gap,
            _ if is_closing || text.ends_with(['(', '[', '{']) => "",
            _ => " ",
        };
        let replacement = replaced.iter().find(|(range, _)| *range == token.range());
        text.extend([gap, replacement.map_or(&module.source[token.range()], |(_, it)| it.as_str())]);
        at = token.end();
    }
    text
}
