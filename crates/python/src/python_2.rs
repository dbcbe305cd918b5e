//! Recognises the syntax of Python 2 in a line that does not parse, so that the error can name it.

use ruff_python_ast::token::TokenKind;
use ruff_python_parser::{Mode, UnsupportedSyntaxError, UnsupportedSyntaxErrorKind, lexer};

/// Only this many tokens of a line are looked at.
const MAX_TOKENS: usize = 1000;

/// Whether syntax that the parser reports as unsupported is too old, as opposed to too new.
pub(super) fn is_outdated(syntax: &UnsupportedSyntaxError, source: &str) -> bool {
    match syntax.kind {
        // Since Python 3.14, `except A, B` catches two exception classes. In Python 2, `B` is the variable that
        // receives the exception. So the line counts as Python 2 if its last name looks like a variable, with no dot
        // and no capital letter.
        UnsupportedSyntaxErrorKind::UnparenthesizedExceptionTypes => {
            let is_variable = |name: &str| !name.contains(['.', ',']) && !name.contains(char::is_uppercase);
            source[syntax.range].rsplit(',').next().is_some_and(is_variable)
        }
        UnsupportedSyntaxErrorKind::ParenthesizedKeywordArgumentName => true,
        _ => false,
    }
}

/// If the line has a construct that only Python 2 allows, returns a description of that construct.
pub(super) fn python_2_construct(line: &str) -> Option<&'static str> {
    let line = line.trim();
    let tokens = token_kinds(line);
    let first_token = tokens.first().copied();
    // The text before the first string or comment.
    let code = line.split(['"', '\'', '#']).next().unwrap_or_default();

    let checks = [
        (has_keyword_statement(line, "print"), "a print statement"),
        (has_keyword_statement(line, "exec"), "an exec statement"),
        (first_token == Some(TokenKind::Except) && has_comma_outside_brackets(&tokens), "`except Error, name`"),
        (first_token == Some(TokenKind::Raise) && has_comma_outside_brackets(&tokens), "`raise Error, message`"),
        (tokens.windows(2).any(|pair| pair == [TokenKind::Less, TokenKind::Greater]), "`<>`"),
        (has_backticks(code, &tokens), "backticks"),
        (words(code).any(is_long_integer), "a long integer"),
        (words(code).any(is_old_octal), "an octal number without `0o`"),
        // `code` ends before the first quote, so a `ur` at its end is the prefix of a string.
        (ends_with_ur(code) && code.len() < line.len(), "a `ur` string"),
        (has_tuple_parameter(code, &tokens), "a tuple as a parameter"),
    ];
    checks.into_iter().find(|(is_found, _)| *is_found).map(|(_, name)| name)
}

fn token_kinds(line: &str) -> Vec<TokenKind> {
    let mut lexer = lexer::lex(line, Mode::Module);
    let kinds = std::iter::repeat_with(|| lexer.next_token());
    kinds.take_while(|kind| *kind != TokenKind::EndOfFile).take(MAX_TOKENS).collect()
}

/// Whether the line uses `keyword` without brackets, as in `print 'a'`, `print >>out, a` or `exec code`.
fn has_keyword_statement(line: &str, keyword: &str) -> bool {
    // A statement may also start after a colon or a semicolon.
    let later_statements = line.match_indices([':', ';']).map(|(offset, _)| line[offset + 1..].trim_start());
    let statements = std::iter::once(line).chain(later_statements);

    statements.filter_map(|statement| statement.strip_prefix(keyword)).any(|rest| {
        let has_attached_operand = rest.starts_with(['"', '\'', '>']);
        let is_used_as_name = rest.trim_start().starts_with(['(', '=', '.', ',']);
        let has_spaced_operand = rest.starts_with([' ', '\t']) && !is_used_as_name;
        has_attached_operand || has_spaced_operand
    })
}

fn has_comma_outside_brackets(tokens: &[TokenKind]) -> bool {
    let mut open_brackets = 0;
    for kind in tokens {
        match kind {
            TokenKind::Lpar | TokenKind::Lsqb | TokenKind::Lbrace => open_brackets += 1,
            TokenKind::Rpar | TokenKind::Rsqb | TokenKind::Rbrace => open_brackets -= 1,
            TokenKind::Comma if open_brackets == 0 => return true,
            _ => {}
        }
    }
    false
}

/// Whether the line has one pair of backticks, and otherwise looks like code.
fn has_backticks(code: &str, tokens: &[TokenKind]) -> bool {
    use TokenKind::{Dot, Equal, Lpar, Return};

    code.matches('`').count() == 2 && tokens.iter().any(|kind| matches!(kind, Equal | Dot | Lpar | Return))
}

/// Whether the line has a parameter as in `def f((a, b))` or `lambda (a, b)`.
fn has_tuple_parameter(code: &str, tokens: &[TokenKind]) -> bool {
    use TokenKind::{Comma, Def, Identifier, Lpar};

    let is_in_def = tokens.first() == Some(&Def)
        && tokens.windows(3).any(|three| matches!(three, [Lpar | Comma, Lpar, Identifier]));
    is_in_def || code.contains("lambda (") || code.contains("lambda(")
}

/// Splits code into names and numbers. A dot belongs to its word, so that `1.05` does not look like an octal number.
fn words(code: &str) -> impl DoubleEndedIterator<Item = &str> {
    code.split(|character: char| !character.is_alphanumeric() && character != '_' && character != '.')
}

fn ends_with_ur(code: &str) -> bool {
    words(code).next_back().is_some_and(|word| word.eq_ignore_ascii_case("ur"))
}

/// Whether the word is like `10L` or `0xffL`.
fn is_long_integer(word: &str) -> bool {
    word.strip_suffix(['L', 'l']).is_some_and(|number| is_digits(number) || number.starts_with("0x"))
}

/// Whether the word is like `0755`.
fn is_old_octal(word: &str) -> bool {
    is_digits(word) && word.starts_with('0') && word.contains(|digit| digit != '0')
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}
