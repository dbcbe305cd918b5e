//! Finds the block of an answer that builds the list.

use ruff_python_ast::{
    Expr, Stmt,
    statement_visitor::{StatementVisitor, walk_stmt},
};

use records::reason::Reason;

use super::entries::ListChange;
use crate::{code_blocks, source::normalize, with_module};

/// A truncated block is cut behind one of its last brackets. This many are tried, because an entry may contain many.
const MAX_CUTS: usize = 500;

/// A block of code that builds the list `examples`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExamplesBlock {
    /// The code, including imports and helpers around the list.
    pub source: String,
    /// Whether the list was truncated. Then it ends with its last complete entry.
    pub salvaged: bool,
    /// Whether a closing fence ends the block. If not, the answer may be truncated even if the code parses.
    pub closed: bool,
}

/// Finds the block that builds the list: the first fenced code block that does, or the whole answer if it has no
/// fences. A sketch with `...` builds none. A truncated block is cut after its last complete entry.
///
/// # Errors
/// [`Reason::EmptyCompletion`], [`Reason::UnparsableCompletion`], or [`Reason::NoExamples`] if the code builds no list.
pub fn examples_block(completion: &str) -> Result<ExamplesBlock, Reason> {
    let text = normalize(completion);
    if text.trim().is_empty() {
        return Err(Reason::EmptyCompletion);
    }
    let blocks = code_blocks::python_blocks(&text);
    let mut reason = Reason::UnparsableCompletion;
    for block in &blocks {
        match builds_examples(&block.source) {
            Some(true) => {
                // The answer may end in a fragment. `exam`, the start of `examples += …`, parses but fails when it runs.
                let may_have_fragment = !block.closed && !block.source.ends_with([']', ')', '}', '\n']);
                let complete = if may_have_fragment { without_fragment(&block.source) } else { None };
                let source = trimmed(complete.as_deref().unwrap_or(&block.source));
                return Ok(ExamplesBlock { source, salvaged: complete.is_some(), closed: block.closed });
            }
            Some(false) => reason = Reason::NoExamples,
            None => {}
        }
    }
    match blocks.iter().find_map(|block| without_fragment(&block.source).or_else(|| without_prose(&block.source))) {
        Some(source) => Ok(ExamplesBlock { source: trimmed(&source), salvaged: true, closed: false }),
        None => Err(reason),
    }
}

/// Cuts `source` behind the last bracket that leaves at least one complete entry.
fn without_fragment(source: &str) -> Option<String> {
    // Nothing behind the first error can be kept.
    let error_line = with_module(source, |_| ()).err().and_then(|error| error.line);
    let readable =
        error_line.map_or(source.len(), |line| source.split_inclusive('\n').take(line as usize).map(str::len).sum());
    let ends = source[..readable].rmatch_indices([']', ')', '}']).map(|(at, _)| at + 1).take(MAX_CUTS);
    // Behind an entry, the list is still open.
    let mut cut = ends.flat_map(|end| [source[..end].to_owned(), format!("{},\n]\n", &source[..end])]);
    cut.find(|cut| builds_examples(cut) == Some(true))
}

/// Takes the list from a text that begins with prose.
fn without_prose(text: &str) -> Option<String> {
    let is_assigned = |after: &str| [" =", "=", ": "].iter().any(|mark| after.starts_with(mark));
    let (newline, _) = text.match_indices("\nexamples").find(|(at, name)| is_assigned(&text[at + name.len()..]))?;
    without_fragment(&text[newline + 1..])
}

/// Removes blank lines at the start and end. The indentation of the first line stays.
fn trimmed(block: &str) -> String {
    let code = block.trim_end();
    let blank_bytes = code.len() - code.trim_start().len();
    let start = code[..blank_bytes].rfind('\n').map_or(0, |newline| newline + 1);
    format!("{}\n", &code[start..])
}

/// Whether `source` builds the list, with at least one entry as far as that is known. None if it does not parse.
fn builds_examples(source: &str) -> Option<bool> {
    ListFinder::of(source).map(|list| list.is_bound && list.has_entries())
}

/// Whether `source` builds the list or adds to it.
pub(super) fn gives_entries(source: &str) -> bool {
    ListFinder::of(source).is_some_and(|list| list.has_entries())
}

/// Looks for code that binds and fills the list `examples`.
#[derive(Default)]
struct ListFinder {
    /// How many functions and classes enclose the statement. Inside them, `examples` is a different name.
    nesting: u32,
    is_bound: bool,
    is_filled: bool,
    /// Whether `...` stands for further entries.
    is_sketch: bool,
}

impl ListFinder {
    fn of(source: &str) -> Option<Self> {
        let mut finder = Self::default();
        with_module(source, |module| module.statements.iter().for_each(|statement| finder.visit_stmt(statement.node)))
            .ok()?;
        Some(finder)
    }

    fn has_entries(&self) -> bool {
        self.is_filled && !self.is_sketch
    }
}

impl<'a> StatementVisitor<'a> for ListFinder {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        let change = ListChange::of(statement);
        if let Some(ListChange::Assign(Expr::List(list)) | ListChange::Extend(Expr::List(list))) = &change {
            self.is_sketch |= list.elts.iter().any(Expr::is_ellipsis_literal_expr);
        }
        match change {
            Some(ListChange::Assign(value))
                if !matches!(value, Expr::Dict(_) | Expr::Set(_)) && !value.is_literal_expr() =>
            {
                self.is_bound |= self.nesting == 0;
                self.is_filled |= may_hold_entries(value);
            }
            Some(ListChange::Extend(value)) => self.is_filled |= may_hold_entries(value),
            Some(ListChange::Append(_)) => self.is_filled = true,
            _ => {}
        }
        let is_nested = matches!(statement, Stmt::FunctionDef(_) | Stmt::ClassDef(_));
        self.nesting += u32::from(is_nested);
        walk_stmt(self, statement);
        self.nesting -= u32::from(is_nested);
    }
}

/// Whether the value may contain entries. An empty list, or one of numbers and strings, cannot.
fn may_hold_entries(value: &Expr) -> bool {
    match value {
        Expr::List(list) => list.elts.iter().any(|entry| !entry.is_literal_expr()),
        Expr::Tuple(tuple) => tuple.elts.iter().any(|entry| !entry.is_literal_expr()),
        _ => true,
    }
}
