//! Limits the depth of syntax trees. They are visited by recursion, and source from the internet may nest 50,000 levels
//! deep, which would overflow the stack.
//!
//! The depth is estimated from the tokens, before anything recurses.

use ruff_python_ast::token::TokenKind;
use ruff_python_parser::{Mode, lexer};

// CPython 3.11 has the same limits.
const MAX_BRACKETS: usize = 200;
const MAX_INDENTS: u32 = 100;
const MAX_DEPTH: u32 = 3_000;

/// Returns an upper bound for the depth of the syntax tree of `source`, without parsing it.
///
/// # Errors
/// The source exceeds a limit. The message says which one.
pub(super) fn max_depth_of_source(source: &str) -> Result<u32, &'static str> {
    let mut lexer = lexer::lex(source, Mode::Module);
    max_depth(std::iter::from_fn(|| Some(lexer.next_token())))
}

/// Like [`max_depth_of_source`], for the tokens of source that is parsed already.
pub(super) fn max_depth(tokens: impl Iterator<Item = TokenKind>) -> Result<u32, &'static str> {
    let mut nesting = Nesting::default();
    let mut deepest = 0;

    for kind in tokens.take_while(|kind| *kind != TokenKind::EndOfFile) {
        nesting.advance(kind);
        deepest = deepest.max(nesting.expression_depth + nesting.indents);

        if nesting.outer.len() > MAX_BRACKETS {
            return Err("too many nested parentheses");
        }
        if nesting.indents > MAX_INDENTS {
            return Err("too many levels of indentation");
        }
        if deepest > MAX_DEPTH {
            return Err("expression nested too deeply");
        }
    }
    Ok(deepest)
}

/// How deeply the code is nested at the current token.
#[derive(Default)]
struct Nesting {
    /// The counts inside the innermost open bracket, or those of the statement if no bracket is open.
    innermost: BracketCounts,
    /// For each open bracket, the counts of the code around it.
    outer: Vec<BracketCounts>,
    /// The sum of the depths in `innermost` and `outer`.
    expression_depth: u32,
    /// The number of indented blocks around the token.
    indents: u32,
}

/// Within one pair of brackets, counts those tokens that can make the syntax tree deeper. The count starts anew after
/// each comma.
#[derive(Default)]
struct BracketCounts {
    /// The number of tokens that may each add a level to the tree.
    depth: u32,
    /// The number of lambdas whose colon has not come yet. Until it comes, a comma separates parameters and ends no
    /// expression.
    open_lambdas: u32,
}

impl Nesting {
    /// Updates the counts for the next token.
    fn advance(&mut self, kind: TokenKind) {
        match kind {
            TokenKind::Indent => self.indents += 1,
            TokenKind::Dedent => self.indents = self.indents.saturating_sub(1),
            TokenKind::Lpar | TokenKind::Lsqb | TokenKind::Lbrace => {
                self.add_level();
                self.outer.push(std::mem::take(&mut self.innermost));
            }
            TokenKind::Rpar | TokenKind::Rsqb | TokenKind::Rbrace => {
                self.end_expression();
                self.innermost = self.outer.pop().unwrap_or_default();
            }
            TokenKind::Newline => {
                self.outer.clear();
                self.innermost = BracketCounts::default();
                self.expression_depth = 0;
            }
            TokenKind::Comma | TokenKind::Semi if self.innermost.open_lambdas == 0 => self.end_expression(),
            TokenKind::Lambda => {
                self.add_level();
                self.innermost.open_lambdas += 1;
            }
            TokenKind::Colon => self.innermost.open_lambdas = self.innermost.open_lambdas.saturating_sub(1),
            kind if is_nesting_operator(kind) => self.add_level(),
            _ => {}
        }
    }

    fn add_level(&mut self) {
        self.innermost.depth += 1;
        self.expression_depth += 1;
    }

    /// Forgets the levels of the expression in the innermost bracket.
    fn end_expression(&mut self) {
        self.expression_depth = self.expression_depth.saturating_sub(self.innermost.depth);
        self.innermost.depth = 0;
    }
}

/// Whether each use of this operator can add a level to the tree, as in `a + b + c`. This is not so for `and`, `or` and
/// comparisons, because a chain of them is a single node.
fn is_nesting_operator(kind: TokenKind) -> bool {
    use TokenKind::{Await, ColonEqual, Dot, Else, If, Not, Tilde, Yield};

    kind.as_binary_operator().is_some() || matches!(kind, Dot | Tilde | ColonEqual | Not | Await | If | Else | Yield)
}
