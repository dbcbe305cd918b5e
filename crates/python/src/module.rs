//! Parses a module and lists its top-level functions.

use std::{
    cell::{OnceCell, RefCell},
    collections::BTreeSet,
};

use records::reason::Reason;
use ruff_python_ast::{self as ast, PythonVersion, Stmt, token::Tokens};
use ruff_python_parser::{Mode, ParseOptions, parse_unchecked};
use ruff_source_file::LineIndex;
use ruff_text_size::{Ranged, TextSize};

use super::{
    depth::{max_depth, max_depth_of_source},
    imports::{AllowedImports, imports_of},
    python_2::{is_outdated, python_2_construct},
    source::encoding_in_comment,
    statement::{Statement, contains_statement, is_import},
};

/// Newer syntax is read too, but noted. The sandbox decides what can run.
const TARGET_VERSION: PythonVersion = PythonVersion::PY313;

/// Depth up to which the stack of any thread suffices. Deeper trees get [`DEEP_STACK_BYTES`].
const SHALLOW_DEPTH: u32 = 64;

/// Stack for the deepest tree that [`max_depth_of_source`] accepts, in an unoptimized build.
const DEEP_STACK_BYTES: usize = 64 << 20;

/// The depth of longer sources is checked before they are parsed.
const SHORT_SOURCE_BYTES: usize = 1 << 16;

/// Stack for dropping one level of a syntax tree, in an unoptimized build.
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

/// A parsed module. [`with_module`] creates it.
#[derive(Debug)]
pub struct Module<'a> {
    /// The text that was parsed.
    pub source: &'a str,
    /// Its tokens, with comments.
    pub tokens: &'a Tokens,
    lines: OnceCell<LineIndex>,
    /// The imports that a function may contain. `None` unless the rules of `--collect broad` apply.
    inner_imports: Option<&'a AllowedImports>,
    /// The module's top-level statements.
    pub statements: Vec<Statement<'a>>,
    /// The first place with syntax that Python 3.13 lacks.
    pub newer_syntax: Option<SyntaxError>,
}

/// A top-level function that is not `async`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Definition {
    /// The function's name.
    pub name: String,
    /// Line of `def`, from 1.
    pub line: u32,
    /// Parameter names in order, without `*args` and `**kwargs`.
    pub parameters: Vec<String>,
    /// Source with decorators and the comments that belong to it, ending in a newline.
    pub code: String,
    /// Basic requirements that the function fails, for example to have parameters.
    pub reasons: Vec<Reason>,
    /// Index of its statement in the module.
    pub(super) index: usize,
}

/// Parses `source` and passes the module to `work`. The stack is large enough for deeply nested source.
///
/// # Errors
/// The parser rejects the source, or it is nested too deeply.
pub fn with_module<R>(source: &str, work: impl FnOnce(&Module) -> R) -> Result<R, SyntaxError> {
    with_module_for(source, &AllowedImports::default(), work)
}

/// Like [`with_module`], but `imports` can switch on the rules of `--collect broad`. A function may then
/// contain allowed imports and helpers.
///
/// # Errors
/// The same as for [`with_module`].
pub fn with_module_for<R>(
    source: &str,
    imports: &AllowedImports,
    work: impl FnOnce(&Module) -> R,
) -> Result<R, SyntaxError> {
    let error = |offset: usize, message: String| {
        let newlines = source.bytes().take(offset).filter(|byte| *byte == b'\n').count();
        let message = match source.lines().nth(newlines).and_then(python_2_construct) {
            Some(construct) => format!("this is Python 2, which is not supported: it has {construct}"),
            None => message,
        };
        SyntaxError { line: Some(u32::try_from(newlines + 1).unwrap_or(u32::MAX)), message }
    };
    if let Some(offset) = source.find('\0') {
        return Err(error(offset, "source contains a NUL byte".into()));
    }
    // The syntax tree has 32-bit offsets.
    if u32::try_from(source.len()).is_err() {
        return Err(error(0, "source is longer than 4 GiB".into()));
    }
    let parse = || parse_unchecked(source, ParseOptions::from(Mode::Module).with_target_version(TARGET_VERSION));
    // It is faster to parse first, but parsing a long source could need gigabytes of stack.
    let parsed = (source.len() <= SHORT_SOURCE_BYTES).then(parse);
    let depth = match &parsed {
        Some(parsed) => max_depth(parsed.tokens().iter().map(|token| token.kind())),
        None => max_depth_of_source(source),
    };
    let depth = match depth {
        Ok(depth) => depth,
        Err(message) => {
            // Dropping the tree recurses as well. It has at most one level for each byte of the source.
            stacker::grow(SHORT_SOURCE_BYTES * DROP_BYTES_PER_LEVEL, || drop(parsed));
            return Err(SyntaxError { line: None, message: message.into() });
        }
    };
    let run = || {
        let parsed = parsed.unwrap_or_else(parse).try_into_module().expect("it was parsed as a module");
        if let Some(first) = parsed.errors().first() {
            return Err(error(first.location.start().to_usize(), first.error.to_string()));
        }
        let unsupported = parsed.unsupported_syntax_errors();
        if let Some(first) = unsupported.iter().find(|syntax| is_outdated(syntax, source)) {
            return Err(error(first.range.start().to_usize(), first.to_string()));
        }
        let newer_syntax = unsupported.first().map(|first| error(first.range.start().to_usize(), first.to_string()));
        let statements = parsed.suite().iter().map(Statement::new).collect();
        let (lines, inner_imports) = (OnceCell::new(), imports.is_broad.then_some(imports));
        Ok(work(&Module { source, tokens: parsed.tokens(), lines, inner_imports, statements, newer_syntax }))
    };
    if depth <= SHALLOW_DEPTH { run() } else { stacker::maybe_grow(DEEP_STACK_BYTES, DEEP_STACK_BYTES, run) }
}

impl<'a> Module<'a> {
    /// The basic requirements that a function fails.
    pub(super) fn basic_reasons(&self, node: &Stmt, def: &ast::StmtFunctionDef) -> Vec<Reason> {
        // No example can show a function as its result.
        let nested = def.body.iter().filter_map(Stmt::as_function_def_stmt).filter(|inner| !inner.is_async);
        let nested: BTreeSet<&str> = nested.map(|inner| inner.name.as_str()).collect();
        let returns_nested = |statement: &Stmt| {
            let value = statement.as_return_stmt().and_then(|it| it.value.as_ref()?.as_name_expr());
            value.is_some_and(|name| nested.contains(name.id.as_str()))
        };
        let is_rejected_import =
            |it: &Stmt| is_import(it) && !self.inner_imports.is_some_and(|imports| imports.allows_inner_import(it));
        let is_variadic =
            def.parameters.vararg.is_some() && def.parameters.kwarg.is_none() && self.inner_imports.is_some();
        let reasons = [
            (def.parameters.args.is_empty() && !is_variadic, Reason::NoArguments),
            (!contains_statement(node, &Stmt::is_return_stmt), Reason::NoReturn),
            (contains_statement(node, &is_rejected_import), Reason::ImportInside),
            (
                !nested.is_empty() && (self.inner_imports.is_none() || contains_statement(node, &returns_nested)),
                Reason::NestedDef,
            ),
        ];
        reasons.into_iter().filter(|(applies, _)| *applies).map(|(_, reason)| reason).collect()
    }

    /// The flag of `collect` that would allow the imports inside a function, if there is one.
    pub fn flag_for_inner_imports(&self, definition: &Definition) -> Option<String> {
        let (allowed, names) = (self.inner_imports?, RefCell::new(Vec::new()));
        contains_statement(self.statement(definition.index).node, &|statement| {
            names.borrow_mut().extend(imports_of(statement, allowed).iter().map(|(_, import)| import.full_name()));
            false
        });
        AllowedImports::flag_for(
            names.into_inner().iter().map(String::as_str).filter(|name| !allowed.allows_name(name)),
        )
    }

    /// The module's top-level functions in order, without `async def`.
    pub fn definitions(&self) -> Vec<Definition> {
        (0..self.statements.len()).filter_map(|index| self.definition(index)).collect()
    }

    /// Like [`Self::definitions`], but parameters of all kinds count as arguments. For the paper, only ordinary ones do.
    pub fn definitions_with_all_parameters(&self) -> Vec<Definition> {
        let mut definitions = self.definitions();
        for Definition { reasons, index, .. } in &mut definitions {
            let Stmt::FunctionDef(def) = self.statement(*index).node else { continue };
            if reasons.first() != Some(&Reason::NoArguments) || def.parameters.is_empty() {
                continue;
            }

            let has_named = def.parameters.iter_non_variadic_params().next().is_some();
            let takes_variadic = def.parameters.vararg.is_some() && self.inner_imports.is_some();
            if has_named || takes_variadic {
                reasons.remove(0);
            } else {
                reasons[0] = Reason::UnwritableParameter;
            }
        }
        definitions
    }

    /// The source of the module's top-level imports.
    pub fn imports(&self) -> String {
        let is_import = |index: &usize| is_import(self.statements[*index].node);
        (0..self.statements.len()).filter(is_import).map(|index| self.statement_source(index)).collect()
    }

    fn definition(&self, index: usize) -> Option<Definition> {
        let statement = self.statement(index);
        let Stmt::FunctionDef(def) = statement.node else { return None };
        if def.is_async {
            return None;
        }
        Some(Definition {
            name: def.name.to_string(),
            line: self.statement_line(index),
            parameters: def.parameters.iter_non_variadic_params().map(|p| p.name().to_string()).collect(),
            code: self.statement_source(index),
            reasons: self.basic_reasons(statement.node, def),
            index,
        })
    }

    pub(super) fn statement(&self, index: usize) -> &Statement<'a> {
        &self.statements[index]
    }

    /// Number of the line with this offset, from 1.
    pub fn line(&self, offset: TextSize) -> u32 {
        let lines = self.lines.get_or_init(|| LineIndex::from_source_text(self.source));
        u32::try_from(lines.line_index(offset).get()).unwrap_or(u32::MAX)
    }

    /// Line of `def` or `class`, not of a decorator, or the first line of another statement.
    pub(super) fn statement_line(&self, index: usize) -> u32 {
        self.line(match self.statement(index).node {
            Stmt::FunctionDef(def) => def.name.start(),
            Stmt::ClassDef(class) => class.name.start(),
            node => node.start(),
        })
    }

    /// The source of a statement with the comments that belong to it, ending in a newline. These are the comments
    /// directly above it, the one at the end of its last line, and the indented ones below a function or class.
    pub(super) fn statement_source(&self, index: usize) -> String {
        let node = self.statement(index).node;
        let (mut start, mut end) = (node.start().to_usize(), node.end().to_usize());
        let previous_end = index.checked_sub(1).map_or(0, |before| self.statements[before].node.end().to_usize());
        let mut lines_above = self.source[previous_end..start].rsplit('\n');
        if lines_above.next() == Some("") {
            // The interpreter line and the coding line belong to the file.
            let is_comment = |line: &&str| {
                line.starts_with('#') && !line.starts_with("#!") && encoding_in_comment(line.as_bytes()).is_none()
            };
            start -= lines_above.take_while(is_comment).map(|line| line.len() + 1).sum::<usize>();
        }
        let mut lines = self.source[end..].split_inclusive('\n');
        if let Some(rest) = lines.next().filter(|rest| rest.trim().is_empty() || rest.trim().starts_with('#')) {
            end += rest.len();
            if matches!(node, Stmt::FunctionDef(_) | Stmt::ClassDef(_)) {
                let is_indented_comment = |line: &&str| line.starts_with([' ', '\t']) && line.trim().starts_with('#');
                end += lines.take_while(is_indented_comment).map(str::len).sum::<usize>();
            }
        }
        [self.source[start..end].trim_end(), "\n"].concat()
    }
}
