//! Recognises the syntax of Python 2 in a line that does not parse.

use ruff_python_ast::token::TokenKind;
use ruff_python_parser::{Mode, UnsupportedSyntaxError, UnsupportedSyntaxErrorKind as Kind, lexer};

/// Whether this syntax is too old, and not too new.
pub(super) fn is_outdated(syntax: &UnsupportedSyntaxError, source: &str) -> bool {
    // `except A, B` has two classes since Python 3.14. In Python 2, the second name is a variable.
    let is_variable = |name: &str| !name.contains(['.', ',']) && !name.contains(char::is_uppercase);
    match syntax.kind {
        Kind::UnparenthesizedExceptionTypes => source[syntax.range].rsplit(',').next().is_some_and(is_variable),
        Kind::ParenthesizedKeywordArgumentName => true,
        _ => false,
    }
}

/// Names what a line has that only Python 2 allows.
pub(super) fn python_2_construct(line: &str) -> Option<&'static str> {
    use TokenKind::{
        Comma, Dot, EndOfFile, Equal, Except, Greater, Lbrace, Less, Lpar, Lsqb, Name, Raise, Rbrace, Rpar, Rsqb,
    };
    let line = line.trim();
    let mut lexer = lexer::lex(line, Mode::Module);
    let kinds: Vec<TokenKind> =
        std::iter::from_fn(|| Some(lexer.next_token()).filter(|kind| *kind != EndOfFile)).take(1000).collect();
    let mut depth = 0;
    let has_outer_comma = kinds.iter().any(|kind| {
        depth += i32::from(matches!(kind, Lpar | Lsqb | Lbrace)) - i32::from(matches!(kind, Rpar | Rsqb | Rbrace));
        depth == 0 && *kind == Comma
    });
    // The statement may follow a colon or a semicolon.
    let starts_with = |word: &str| {
        let statements =
            [line].into_iter().chain(line.match_indices([':', ';']).map(|(at, _)| line[at + 1..].trim_start()));
        statements.filter_map(|it| it.strip_prefix(word)).any(|rest| {
            rest.starts_with(['"', '\'', '>'])
                || rest.starts_with([' ', '\t']) && !rest.trim_start().starts_with(['(', '=', '.', ','])
        })
    };
    let code = line.split(['"', '\'', '#']).next().unwrap_or_default();
    let words = || code.split(|it: char| !it.is_alphanumeric() && it != '_' && it != '.');
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let is_long = |word: &str| word.strip_suffix(['L', 'l']).is_some_and(|it| is_digits(it) || it.starts_with("0x"));
    let has_tuple_parameter =
        kinds.first() == Some(&TokenKind::Def) && kinds.windows(3).any(|it| matches!(it, [Lpar | Comma, Lpar, Name]));
    let checks = [
        (starts_with("print"), "a print statement"),
        (starts_with("exec"), "an exec statement"),
        (kinds.first() == Some(&Except) && has_outer_comma, "`except Error, name`"),
        (kinds.first() == Some(&Raise) && has_outer_comma, "`raise Error, message`"),
        (kinds.windows(2).any(|pair| pair == [Less, Greater]), "`<>`"),
        (
            code.matches('`').count() == 2
                && kinds.iter().any(|kind| matches!(kind, Equal | Dot | Lpar | TokenKind::Return)),
            "backticks",
        ),
        (words().any(is_long), "a long integer"),
        (
            words().any(|word| is_digits(word) && word.starts_with('0') && word.contains(|it| it != '0')),
            "an octal number without `0o`",
        ),
        (
            words().next_back().is_some_and(|word| word.eq_ignore_ascii_case("ur")) && code.len() < line.len(),
            "a `ur` string",
        ),
        (has_tuple_parameter || code.contains("lambda (") || code.contains("lambda("), "a tuple as a parameter"),
    ];
    checks.into_iter().find(|(is_found, _)| *is_found).map(|(_, name)| name)
}
