//! Finds the block of an answer that builds the list `examples`, and salvages the list if the answer is truncated.

use markup::{
    fences::{self, CodeBlock},
    normalize,
};
use python::{examples::entries::ListChange, with_module};
use records::reason::Reason;
use ruff_python_ast::{
    Expr, Stmt,
    statement_visitor::{StatementVisitor, walk_stmt},
};

/// A truncated block is cut after one of its last closing brackets. This is the maximum number of brackets to try. It
/// is high because a single entry may contain many brackets.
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

/// Finds the block that builds the list. That is the first fenced code block that does, or the whole answer if it has
/// no fences. A sketch with `...` in place of entries does not count. A truncated block is cut after its last complete
/// entry.
///
/// # Errors
/// [`Reason::EmptyCompletion`], [`Reason::UnparsableCompletion`], or [`Reason::NoExamples`] if the code builds no list.
pub fn examples_block(completion: &str) -> Result<ExamplesBlock, Reason> {
    let text = normalize(completion);
    if text.trim().is_empty() {
        return Err(Reason::EmptyCompletion);
    }

    let blocks = fences::python_blocks(&text);
    let mut reason = Reason::UnparsableCompletion;
    for block in &blocks {
        let Some(list) = ListFinder::of(&block.source) else { continue };
        if list.is_built() {
            return Ok(from_valid_block(block));
        }
        reason = Reason::NoExamples;
    }

    let salvaged =
        blocks.iter().find_map(|block| without_fragment(&block.source).or_else(|| without_prose(&block.source)));
    match salvaged {
        Some(source) => Ok(ExamplesBlock { source: trimmed(&source), salvaged: true, closed: false }),
        None => Err(reason),
    }
}

/// Takes a block that parses and builds the list. It may still end in a fragment: `exam`, the start of `examples += …`,
/// parses but fails when it runs.
fn from_valid_block(block: &CodeBlock) -> ExamplesBlock {
    let may_have_fragment = !block.closed && !block.source.ends_with([']', ')', '}', '\n']);
    let shortened = if may_have_fragment { without_fragment(&block.source) } else { None };

    let source = trimmed(shortened.as_deref().unwrap_or(&block.source));
    ExamplesBlock { source, salvaged: shortened.is_some(), closed: block.closed }
}

/// Cuts `source` behind the last bracket that leaves at least one complete entry.
fn without_fragment(source: &str) -> Option<String> {
    let readable = up_to_first_error(source);
    for (bracket, _) in readable.rmatch_indices([']', ')', '}']).take(MAX_CUTS) {
        // The bracket may end a statement.
        let cut = &source[..=bracket];
        if builds_examples(cut) {
            return Some(cut.to_owned());
        }

        // It may also end an entry, and then the list is still open.
        let with_closed_list = format!("{cut},\n]\n");
        if builds_examples(&with_closed_list) {
            return Some(with_closed_list);
        }
    }
    None
}

/// Returns `source` up to the end of the line with its first syntax error. Nothing behind that line can be kept.
fn up_to_first_error(source: &str) -> &str {
    let Some(error_line) = with_module(source, |_| ()).err().and_then(|error| error.line) else { return source };
    let length: usize = source.split_inclusive('\n').take(error_line as usize).map(str::len).sum();
    &source[..length]
}

/// Takes the list from a text that begins with prose.
fn without_prose(text: &str) -> Option<String> {
    let is_assigned = |after_name: &str| [" =", "=", ": "].iter().any(|sign| after_name.starts_with(sign));
    let mut line_starts = text.match_indices("\nexamples");
    let (newline, _) = line_starts.find(|(offset, name)| is_assigned(&text[offset + name.len()..]))?;
    without_fragment(&text[newline + 1..])
}

/// Removes blank lines at the start and end. The indentation of the first line stays.
fn trimmed(block: &str) -> String {
    let code = block.trim_end();
    let blank_bytes = code.len() - code.trim_start().len();
    let start = code[..blank_bytes].rfind('\n').map_or(0, |newline| newline + 1);
    format!("{}\n", &code[start..])
}

/// Whether `source` parses and builds the list.
fn builds_examples(source: &str) -> bool {
    ListFinder::of(source).is_some_and(|list| list.is_built())
}

/// Whether `source` builds the list or adds to it.
pub(super) fn gives_entries(source: &str) -> bool {
    ListFinder::of(source).is_some_and(|list| list.has_entries())
}

/// Looks for code that binds and fills the list `examples`.
#[derive(Default)]
struct ListFinder {
    /// The number of functions and classes around the visited statement. An assignment inside them binds a local name.
    nesting: u32,
    /// Whether the global name `examples` is assigned a value that may be a list.
    is_bound: bool,
    /// Whether some statement may put entries into the list.
    is_filled: bool,
    /// Whether `...` stands for further entries.
    is_sketch: bool,
}

impl ListFinder {
    /// Returns `None` if the source does not parse.
    fn of(source: &str) -> Option<Self> {
        let finder = with_module(source, |module| {
            let mut finder = Self::default();
            for statement in &module.statements {
                finder.visit_stmt(statement.node);
            }
            finder
        });
        finder.ok()
    }

    /// Whether the list has at least one entry, as far as that is known without running the code.
    fn has_entries(&self) -> bool {
        self.is_filled && !self.is_sketch
    }

    fn is_built(&self) -> bool {
        self.is_bound && self.has_entries()
    }

    fn note(&mut self, change: ListChange) {
        if let ListChange::Assign(Expr::List(list)) | ListChange::Extend(Expr::List(list)) = change {
            self.is_sketch |= list.elts.iter().any(Expr::is_ellipsis_literal_expr);
        }

        match change {
            ListChange::Assign(value) if may_be_list(value) => {
                self.is_bound |= self.nesting == 0;
                self.is_filled |= may_hold_entries(value);
            }
            ListChange::Assign(_) => {}
            ListChange::Extend(value) => self.is_filled |= may_hold_entries(value),
            ListChange::Append(_) => self.is_filled = true,
        }
    }
}

impl<'a> StatementVisitor<'a> for ListFinder {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        if let Some(change) = ListChange::of(statement) {
            self.note(change);
        }

        let outer_nesting = self.nesting;
        if matches!(statement, Stmt::FunctionDef(_) | Stmt::ClassDef(_)) {
            self.nesting += 1;
        }
        walk_stmt(self, statement);
        self.nesting = outer_nesting;
    }
}

fn may_be_list(value: &Expr) -> bool {
    !matches!(value, Expr::Dict(_) | Expr::Set(_)) && !value.is_literal_expr()
}

/// Whether the value may contain entries. An empty list, or one of numbers and strings, cannot.
fn may_hold_entries(value: &Expr) -> bool {
    match value {
        Expr::List(list) => list.elts.iter().any(|entry| !entry.is_literal_expr()),
        Expr::Tuple(tuple) => tuple.elts.iter().any(|entry| !entry.is_literal_expr()),
        _ => true,
    }
}
