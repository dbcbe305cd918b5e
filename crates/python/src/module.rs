//! Parses a module, and gives access to its top-level statements and their source.

use std::cell::OnceCell;

use ruff_python_ast::{self as ast, PythonVersion, Stmt, token::Tokens};
use ruff_python_parser::{Mode, ParseOptions, Parsed, UnsupportedSyntaxError, parse_unchecked};
use ruff_source_file::LineIndex;
use ruff_text_size::{Ranged, TextSize};

use super::{
    depth::{max_depth, max_depth_of_source},
    imports::AllowedImports,
    python_2::{is_outdated, python_2_construct},
    scope::defined_names,
    source::encoding_in_comment,
    statement::{Statement, is_import},
};

/// Syntax that is newer than this version is accepted too. Whether such code runs depends on the version
/// of Python in the sandbox.
const TARGET_VERSION: PythonVersion = PythonVersion::PY313;

/// The stack of any thread is large enough for a tree of this depth. Deeper trees get [`DEEP_STACK_BYTES`].
const SHALLOW_DEPTH: u32 = 64;

/// The stack that the deepest accepted tree needs, in an unoptimized build.
const DEEP_STACK_BYTES: usize = 64 << 20;

/// A source of up to this length is parsed before its depth is checked.
const SHORT_SOURCE_BYTES: usize = 1 << 16;

/// The stack that is needed to drop one level of a syntax tree, in an unoptimized build.
const DROP_BYTES_PER_LEVEL: usize = 1 << 12;

/// The source text is not valid Python.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct SyntaxError {
    /// Line of the error, from 1, if it is known.
    pub line: Option<u32>,
    /// Description of the error.
    pub message: String,
}

impl SyntaxError {
    /// Creates the error for a byte offset in `source`. If that line is Python 2, the error reports that fact, and
    /// `message` is not used.
    fn at(source: &str, offset: usize, message: String) -> Self {
        let line_index = source.bytes().take(offset).filter(|byte| *byte == b'\n').count();
        let message = match source.lines().nth(line_index).and_then(python_2_construct) {
            Some(construct) => format!("this is Python 2, which is not supported: it has {construct}"),
            None => message,
        };
        Self { line: Some(u32::try_from(line_index + 1).unwrap_or(u32::MAX)), message }
    }
}

/// A parsed module. [`with_module`] creates it.
#[derive(Debug)]
pub struct Module<'a> {
    /// The text that was parsed.
    pub source: &'a str,
    /// The tokens of the text, with comments.
    pub tokens: &'a Tokens,
    lines: OnceCell<LineIndex>,
    /// The imports that may stand inside a function. This is `None` unless the run has `--collect broad`.
    pub inner_imports: Option<&'a AllowedImports>,
    /// The module's top-level statements.
    pub statements: Vec<Statement<'a>>,
}

/// Parses `source` and passes the module to `work`. The stack is large enough for deeply nested source.
///
/// # Errors
/// The parser rejects the source, or it is nested too deeply.
pub fn with_module<R>(source: &str, work: impl FnOnce(&Module) -> R) -> Result<R, SyntaxError> {
    with_module_for(source, &AllowedImports::default(), work)
}

/// Like [`with_module`], but `imports` can enable the more permissive checks of the option `--collect broad`. A
/// function may then contain allowed imports and inner helper functions.
///
/// # Errors
/// The same as for [`with_module`].
pub fn with_module_for<R>(
    source: &str,
    imports: &AllowedImports,
    work: impl FnOnce(&Module) -> R,
) -> Result<R, SyntaxError> {
    if let Some(offset) = source.find('\0') {
        return Err(SyntaxError::at(source, offset, "source contains a NUL byte".into()));
    }
    // The syntax tree has 32-bit offsets.
    if u32::try_from(source.len()).is_err() {
        return Err(SyntaxError::at(source, 0, "source is longer than 4 GiB".into()));
    }

    let (depth, early_tree) = check_depth(source)?;

    let parse_and_work = || {
        let tree = early_tree.unwrap_or_else(|| parse(source)).try_into_module().expect("it was parsed as a module");
        let module = Module::new(source, &tree, imports)?;
        Ok(work(&module))
    };
    if depth <= SHALLOW_DEPTH {
        parse_and_work()
    } else {
        stacker::maybe_grow(DEEP_STACK_BYTES, DEEP_STACK_BYTES, parse_and_work)
    }
}

fn parse(source: &str) -> Parsed<ast::Mod> {
    parse_unchecked(source, ParseOptions::from(Mode::Module).with_target_version(TARGET_VERSION))
}

/// Checks that the source is not nested too deeply, and returns an upper bound for its depth.
///
/// The depth is computed from tokens, and it is faster to reuse the tokens of the parser than to tokenize separately.
/// So a short source is parsed here, and its tree is returned too. A long source is not parsed yet, because it may be
/// nested so deeply that its tree needs gigabytes of stack.
fn check_depth(source: &str) -> Result<(u32, Option<Parsed<ast::Mod>>), SyntaxError> {
    let tree = (source.len() <= SHORT_SOURCE_BYTES).then(|| parse(source));
    let depth = match &tree {
        Some(tree) => max_depth(tree.tokens().iter().map(|token| token.kind())),
        None => max_depth_of_source(source),
    };

    match depth {
        Ok(depth) => Ok((depth, tree)),
        Err(message) => {
            // Dropping the tree recurses as well. The tree has at most one level for each byte of the source.
            stacker::grow(SHORT_SOURCE_BYTES * DROP_BYTES_PER_LEVEL, || drop(tree));
            Err(SyntaxError { line: None, message: message.into() })
        }
    }
}

impl<'a> Module<'a> {
    /// Wraps a syntax tree. Fails if the parser reported an error, or if the source uses syntax that Python no longer
    /// has.
    fn new(
        source: &'a str,
        tree: &'a Parsed<ast::ModModule>,
        imports: &'a AllowedImports,
    ) -> Result<Self, SyntaxError> {
        if let Some(first) = tree.errors().first() {
            return Err(SyntaxError::at(source, first.location.start().to_usize(), first.error.to_string()));
        }

        let unsupported = tree.unsupported_syntax_errors();
        let error_for = |syntax: &UnsupportedSyntaxError| {
            SyntaxError::at(source, syntax.range.start().to_usize(), syntax.to_string())
        };
        if let Some(outdated) = unsupported.iter().find(|syntax| is_outdated(syntax, source)) {
            return Err(error_for(outdated));
        }

        Ok(Self {
            source,
            tokens: tree.tokens(),
            lines: OnceCell::new(),
            inner_imports: imports.is_broad.then_some(imports),
            statements: tree.suite().iter().map(Statement::new).collect(),
        })
    }

    /// Returns the source of the module's top-level imports.
    pub fn imports(&self) -> String {
        let import_indices = (0..self.statements.len()).filter(|index| is_import(self.statement(*index).node));
        import_indices.map(|index| self.statement_source(index)).collect()
    }

    /// The top-level statement with this index.
    pub fn statement(&self, index: usize) -> &Statement<'a> {
        &self.statements[index]
    }

    /// Returns the number of the line that contains this offset, from 1.
    pub fn line(&self, offset: TextSize) -> u32 {
        let lines = self.lines.get_or_init(|| LineIndex::from_source_text(self.source));
        u32::try_from(lines.line_index(offset).get()).unwrap_or(u32::MAX)
    }

    /// Returns the first line of a statement. Decorators do not count, so this may be the line of `def` or `class`.
    pub fn statement_line(&self, index: usize) -> u32 {
        self.line(match self.statement(index).node {
            Stmt::FunctionDef(def) => def.name.start(),
            Stmt::ClassDef(class) => class.name.start(),
            node => node.start(),
        })
    }

    /// Returns the source of a statement with the comments that belong to it, ending in a newline.
    pub fn statement_source(&self, index: usize) -> String {
        let node = self.statement(index).node;
        let start = node.start().to_usize();
        let end = node.end().to_usize();
        let previous_end = index.checked_sub(1).map_or(0, |previous| self.statement(previous).node.end().to_usize());

        let start_with_comments = start - comment_bytes_above(&self.source[previous_end..start]);
        let end_with_comments = end + comment_bytes_after(node, &self.source[end..]);
        [self.source[start_with_comments..end_with_comments].trim_end(), "\n"].concat()
    }

    /// Whether the module binds `name`, in any way.
    pub fn binds(&self, name: &str) -> bool {
        self.statements.iter().any(|statement| statement.facts().bound_names.contains(name))
    }

    /// Returns the names that the module's functions and classes declare `global` and assign.
    pub fn assigned_globals(&self) -> Vec<String> {
        let mut names = Vec::new();
        for statement in &self.statements {
            if !statement.node.is_function_def_stmt() && !statement.node.is_class_def_stmt() {
                continue;
            }

            // A definition also binds the name after `def` or `class`, which does not count here.
            let defined = defined_names(statement.node);
            let assigned = statement.facts().bound_names.iter().filter(|name| !defined.contains(&name.as_ref()));
            names.extend(assigned.map(ToString::to_string));
        }
        names
    }
}

/// Returns the length of the comment lines directly above a statement. `text_before` ends where the statement starts.
fn comment_bytes_above(text_before: &str) -> usize {
    let mut lines_upwards = text_before.rsplit('\n');
    let statement_starts_its_line = lines_upwards.next() == Some("");
    if !statement_starts_its_line {
        return 0;
    }

    // The `#!` line and the coding line belong to the file, and not to its first statement.
    let is_comment = |line: &&str| {
        line.starts_with('#') && !line.starts_with("#!") && encoding_in_comment(line.as_bytes()).is_none()
    };
    lines_upwards.take_while(is_comment).map(|line| line.len() + 1).sum()
}

/// Returns the length of the comments at the start of `text_after` that belong to the statement. These are the comment
/// at the end of its last line, and the indented comments below a function or class.
fn comment_bytes_after(statement: &Stmt, text_after: &str) -> usize {
    let mut lines = text_after.split_inclusive('\n');
    let rest_of_line = lines.next().unwrap_or_default();
    let has_more_code = !rest_of_line.trim().is_empty() && !rest_of_line.trim().starts_with('#');
    if has_more_code {
        return 0;
    }

    let mut length = rest_of_line.len();
    if matches!(statement, Stmt::FunctionDef(_) | Stmt::ClassDef(_)) {
        let is_indented_comment = |line: &&str| line.starts_with([' ', '\t']) && line.trim().starts_with('#');
        length += lines.take_while(is_indented_comment).map(str::len).sum::<usize>();
    }
    length
}
