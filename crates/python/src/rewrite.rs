//! Edits the source of a program: removes comments, docstrings and annotations, changes strings, or renames a function.

use std::ops::Range;

use ruff_python_ast::{
    self as ast, Expr, Stmt,
    token::{Token, TokenKind},
    visitor::{self, Visitor},
};
use ruff_source_file::LineRanges;
use ruff_text_size::{Ranged, TextRange};

use super::module::Module;

/// What [`Module::without`] removes from a program.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Removals {
    /// Comments.
    pub comments: bool,
    /// Docstrings, unless the program reads `__doc__`.
    pub docstrings: bool,
    /// Annotations of parameters and results, unless the function has a decorator, which may read them.
    pub annotations: bool,
}

/// This character stands in place of removed text until its line is cleaned up. Source code never contains it.
const REMOVED: char = '\0';

/// A range of the source, and the text that replaces it.
type Edit = (Range<usize>, String);

impl Module<'_> {
    /// Returns the source without the parts that are selected in `removed`.
    pub fn without(&self, removed: Removals) -> String {
        let mut edits: Vec<Edit> = Vec::new();
        if removed.comments {
            let comments = self.tokens.iter().filter(|token| token.kind() == TokenKind::Comment);
            edits.extend(comments.map(|comment| (comment.range().to_std_range(), REMOVED.to_string())));
        }

        if removed.docstrings && !self.reads_docstrings() {
            let docstrings = self.statements.iter().flat_map(|statement| &statement.facts().docstrings);
            edits.extend(docstrings.filter_map(|range| self.docstring_removal(*range)));
        }

        if removed.annotations {
            let mut remover = AnnotationRemover { source: self.source, edits: Vec::new() };
            for statement in &self.statements {
                remover.visit_stmt(statement.node);
            }
            // A comment inside an annotation is removed together with the annotation, and needs no edit of its own.
            edits.retain(|(range, _)| !remover.edits.iter().any(|(annotation, _)| annotation.contains(&range.start)));
            edits.extend(remover.edits);
        }

        if edits.is_empty() {
            return self.source.to_owned();
        }
        without_removal_marks(&with_edits(self.source, edits))
    }

    /// Whether the program has `__doc__`, as a name or as a string.
    fn reads_docstrings(&self) -> bool {
        self.tokens.iter().any(|token| self.source[token.range()].trim_matches(['"', '\'']) == "__doc__")
    }

    /// Returns the edit that removes a docstring, or `None` if the docstring shares its line with other code.
    fn docstring_removal(&self, range: TextRange) -> Option<Edit> {
        let line_start = self.source.line_start(range.start());
        if !self.source[TextRange::new(line_start, range.start())].trim().is_empty() {
            return None;
        }

        let mut tokens_after = self.tokens.after(range.end()).iter().map(Token::kind).filter(|kind| !kind.is_trivia());
        if tokens_after.next() != Some(TokenKind::Newline) {
            return None;
        }

        let is_whole_body = matches!(tokens_after.next(), None | Some(TokenKind::Dedent | TokenKind::EndOfFile));
        let replacement = if is_whole_body { "pass".into() } else { REMOVED.to_string() };
        Some((range.to_std_range(), replacement))
    }

    /// Returns the source with `change` applied to its string literals: to all of them, or only to those in `raise`
    /// statements. `change` gets a plain literal with its quotes, and each piece of text of an f-string without quotes.
    pub fn with_texts(&self, change: &dyn Fn(&str) -> String, only_raised: bool) -> String {
        let mut edits = Vec::new();
        let mut is_in_raise = false;

        for token in self.tokens.iter() {
            match token.kind() {
                TokenKind::Raise => is_in_raise = true,
                TokenKind::Newline => is_in_raise = false,
                TokenKind::String | TokenKind::FStringMiddle if is_in_raise || !only_raised => {
                    let (prefix, text) = self.split_string_prefix(token);
                    edits.push((token.range().to_std_range(), [prefix, &change(text)].concat()));
                }
                _ => {}
            }
        }
        with_edits(self.source, edits)
    }

    /// Splits a token like `rb'text'` before its opening quote, so that the prefix is not taken for a word of the text.
    fn split_string_prefix(&self, token: &Token) -> (&str, &str) {
        let text = &self.source[token.range()];
        let prefix_length = if token.kind() == TokenKind::String { text.find(['"', '\'']).unwrap_or(0) } else { 0 };
        text.split_at(prefix_length)
    }

    /// Renames a function and all its uses. Returns `None` if something else has the same name, or if `new_name` is
    /// used already.
    pub fn renamed(&self, name: &str, new_name: &str) -> Option<String> {
        let mut uses = NameUses { name, found: Vec::new() };
        for statement in &self.statements {
            uses.visit_stmt(statement.node);
            if let Stmt::FunctionDef(def) = statement.node
                && def.name.as_str() == name
            {
                uses.found.push(def.name.range());
            }
        }

        let mut follows_dot = false;
        for token in self.tokens.iter() {
            let text = &self.source[token.range()];
            // A token with the function's name that is neither a use nor an attribute means something else: a
            // parameter, an assigned variable or the keyword of an argument.
            let has_other_meaning = text == name && !follows_dot && !uses.found.contains(&token.range());
            if token.kind() == TokenKind::Identifier && (text == new_name || has_other_meaning) {
                return None;
            }
            follows_dot = token.kind() == TokenKind::Dot;
        }

        let edits = uses.found.iter().map(|range| (range.to_std_range(), new_name.to_owned())).collect();
        Some(with_edits(self.source, edits))
    }
}

/// Applies the edits. Of two edits that overlap, only the first is applied.
fn with_edits(source: &str, mut edits: Vec<Edit>) -> String {
    edits.sort_by_key(|(range, _)| range.start);

    let mut text = String::with_capacity(source.len());
    let mut copied_until = 0;
    for (range, replacement) in edits {
        if range.start >= copied_until {
            text.push_str(&source[copied_until..range.start]);
            text.push_str(&replacement);
            copied_until = range.end;
        }
    }
    text.push_str(&source[copied_until..]);
    text
}

/// Cleans up around each [`REMOVED`] mark. It removes lines that became empty, spaces at line ends, and superfluous
/// blank lines.
fn without_removal_marks(text: &str) -> String {
    let mut kept: Vec<&str> = Vec::new();
    // Whether only blank lines have come since a line was removed. These blank lines cannot be part of a string.
    let mut follows_removed_line = false;

    for line in text.split('\n') {
        if let Some((before, after)) = line.split_once(REMOVED) {
            let is_emptied = before.trim().is_empty() && after.trim_matches([REMOVED, ' ', '\t']).is_empty();
            if !is_emptied {
                kept.push(before.trim_end());
            }
            follows_removed_line = is_emptied;
        } else if follows_removed_line && line.trim().is_empty() {
            // A blank line is superfluous at the start of the text, after another blank line, and at the start of a
            // block.
            let separates_code = kept.last().is_some_and(|last| !last.trim().is_empty() && !last.ends_with(':'));
            if separates_code {
                kept.push(line);
            }
        } else {
            kept.push(line);
            follows_removed_line = false;
        }
    }
    kept.join("\n")
}

/// Collects the edits that remove the annotations of functions.
struct AnnotationRemover<'s> {
    source: &'s str,
    edits: Vec<Edit>,
}

impl<'a> Visitor<'a> for AnnotationRemover<'_> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        if let Stmt::FunctionDef(def) = statement
            && def.decorator_list.is_empty()
            && def.type_params.is_none()
        {
            self.remove_from_parameters(&def.parameters);
            if let Some(returns) = &def.returns {
                self.remove(def.parameters.end().to_usize(), "->", returns.range());
            }
        }

        // In a class, only the methods lose their annotations. A field keeps its annotation, which declares the field.
        visitor::walk_stmt(self, statement);
    }
}

impl AnnotationRemover<'_> {
    fn remove_from_parameters(&mut self, parameters: &ast::Parameters) {
        for parameter in parameters.iter() {
            let Some(annotation) = parameter.annotation() else { continue };
            let name_end = parameter.name().end().to_usize();
            let is_removed = self.remove(name_end, ":", annotation.range());

            // `a: int = 1` becomes `a=1`.
            if is_removed && let Some(default) = parameter.default() {
                let between = annotation.end().to_usize()..default.start().to_usize();
                if self.source[between.clone()].trim() == "=" {
                    self.edits.push((between, "=".into()));
                }
            }
        }
    }

    /// Removes an annotation together with the `separator` in front of it, starting at the offset `from`. An annotation
    /// in parentheses stays. Returns whether the annotation is removed.
    fn remove(&mut self, from: usize, separator: &str, annotation: TextRange) -> bool {
        let is_plain = self.source[from..annotation.start().to_usize()].trim() == separator;
        if is_plain {
            self.edits.push((from..annotation.end().to_usize(), String::new()));
        }
        is_plain
    }
}

/// Finds where a name is read.
struct NameUses<'n> {
    name: &'n str,
    found: Vec<TextRange>,
}

impl<'a> Visitor<'a> for NameUses<'_> {
    fn visit_expr(&mut self, expr: &'a Expr) {
        if let Expr::Name(name) = expr
            && name.ctx.is_load()
            && name.id.as_str() == self.name
        {
            self.found.push(name.range());
        }
        visitor::walk_expr(self, expr);
    }
}

#[cfg(test)]
mod tests {
    use super::{super::with_module, Removals};

    fn without(source: &str, retouch: Removals) -> String {
        with_module(source, |module| module.without(retouch)).expect("it parses")
    }

    #[test]
    fn removed_parts_leave_no_gap() {
        let retouch = Removals { comments: true, docstrings: true, annotations: false };
        let table = [
            (
                "# above\ndef f(a):  # here\n    '''Doc.\n\n    More.\n    '''\n\n    return a\n",
                "def f(a):\n    return a\n",
            ),
            (
                "def f(a):\n    b = '# no'\n\n    # one\n    # two\n\n    return b  # end\n",
                "def f(a):\n    b = '# no'\n\n    return b\n",
            ),
            (
                "class E(Exception):\n    '''only'''\n\ndef f(a):\n    raise E\n",
                "class E(Exception):\n    pass\n\ndef f(a):\n    raise E\n",
            ),
            ("def f(a):\n    'doc'; return a\n", "def f(a):\n    'doc'; return a\n"),
            ("def f(a): 'doc'\n", "def f(a): 'doc'\n"),
            ("def f(a):\n    'doc'\n    # last\n", "def f(a):\n    pass\n"),
            ("def f(a):\n    return f.__doc__  # c\n", "def f(a):\n    return f.__doc__\n"),
            (
                "def f(a):\n    return [a,  # one\n        # two\n        '''\n\n# kept\n''']\n",
                "def f(a):\n    return [a,\n        '''\n\n# kept\n''']\n",
            ),
        ];
        for (source, wanted) in table {
            assert_eq!(without(source, retouch), wanted);
        }
    }

    #[test]
    fn annotations_that_nothing_reads_are_removed() {
        let retouch = Removals { annotations: true, ..Removals::default() };
        let table = [
            (
                "def f(a: int, *b: str, c: int = 2, d: 'x'=3, e: (int) = (4), g: int = (5)) -> list[int]:\n    e: int = a\n",
                "def f(a, *b, c=2, d=3, e: (int) = (4), g = (5)):\n    e: int = a\n",
            ),
            (
                "class C:\n    x: int\n    def m(self, y: int) -> int: return y\n",
                "class C:\n    x: int\n    def m(self, y): return y\n",
            ),
            ("@register\ndef f(a: int): return a\n", "@register\ndef f(a: int): return a\n"),
        ];
        for (source, wanted) in table {
            assert_eq!(without(source, retouch), wanted);
        }
    }

    #[test]
    fn a_function_is_renamed_only_if_its_name_is_unique() {
        let renamed = |source: &str| with_module(source, |module| module.renamed("fib", "f")).expect("it parses");
        assert_eq!(
            renamed("def g(x): return fib(x)\ndef fib(n):\n    return a.fib + fib(n - 1) + 'fib'\n").as_deref(),
            Some("def g(x): return f(x)\ndef f(n):\n    return a.fib + f(n - 1) + 'fib'\n")
        );
        for source in [
            "def fib(fib):\n    return fib\n",
            "def fib(f):\n    return f\n",
            "def fib(n):\n    fib = n\n    return fib\n",
            "def fib(n):\n    return g(fib=n)\n",
        ] {
            assert_eq!(renamed(source), None, "{source}");
        }
    }
}
