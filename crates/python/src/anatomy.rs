//! Lists the statements and branches of a function, so that its coverage can be measured by the lines that ran.

use std::ops::{Range, RangeInclusive};

use ruff_python_ast::{self as ast, Stmt};
use ruff_text_size::{Ranged, TextSize};

use crate::{
    Module,
    syntax::{Nodes, function, is_remark, variable},
};

/// A statement or branch of a function. A call reaches it if `code` ran and `unless` did not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoveragePoint {
    /// The code that must have run.
    pub code: CodeSpan,
    /// The code that must not have run. For the branch that skips a body, this is the first statement of the body.
    pub unless: Option<CodeSpan>,
    /// Whether the point is a statement that only raises an exception, writes a message, or does nothing.
    pub is_guard: bool,
    /// How many `for` and `while` loops enclose this statement or branch.
    pub loops: usize,
}

/// A simple statement, or the header of a compound one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CodeSpan {
    /// The lines of the code.
    pub lines: RangeInclusive<u32>,
    /// The bytes of the code in the module.
    pub bytes: Range<u32>,
    /// The bytes of the block around the code, if that block starts on the line of its header, as in `if a: return 1`.
    /// That line runs in any case, so the lines do not tell whether the block ran.
    pub inline_block: Option<Range<u32>>,
}

/// The statements and branches of a function. Line 1 is the first line of its source, comments included.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CoveragePoints {
    /// The executable statements of the function, nested ones included. Of a compound statement, only the header
    /// counts.
    pub statements: Vec<CoveragePoint>,
    /// The branches. Each conditional body has one for entering it, and some also have one for skipping it.
    pub branches: Vec<CoveragePoint>,
    /// The executable statements of the code before the function. Their lines are those of the module.
    pub context: Vec<CoveragePoint>,
}

impl Module<'_> {
    /// Returns the statements and branches of the last top-level function called `name`. The line `first_line` of the
    /// module counts as line 1.
    pub fn anatomy(&self, name: &str, first_line: u32) -> Option<CoveragePoints> {
        let def = function(self, name)?;

        let mut function_finder = PointFinder::new(self, first_line);
        function_finder.add_body(&def.body);

        let mut context_finder = PointFinder::new(self, 1);
        for statement in self.statements.iter().take_while(|statement| statement.node.end() <= def.start()) {
            context_finder.add_statement(statement.node);
        }

        Some(CoveragePoints { context: context_finder.points.statements, ..function_finder.points })
    }
}

/// Walks through statements in source order and collects their coverage points.
struct PointFinder<'m, 'a> {
    module: &'m Module<'a>,
    /// The line of the module that counts as line 1.
    first_line: u32,
    points: CoveragePoints,
    /// The bytes of the most recent block that starts on the line of its header.
    last_inline_block: Range<u32>,
    /// The number of loops around the current statement.
    loops: usize,
}

impl<'m, 'a> PointFinder<'m, 'a> {
    fn new(module: &'m Module<'a>, first_line: u32) -> Self {
        Self { module, first_line, points: CoveragePoints::default(), last_inline_block: 0..0, loops: 0 }
    }

    fn add_body(&mut self, statements: &[Stmt]) {
        for statement in statements {
            self.add_statement(statement);
        }
    }

    fn add_statement(&mut self, statement: &Stmt) {
        let header = self.header(statement);
        if is_executable(statement) {
            let is_guard = self.is_guard(statement);
            self.points.statements.push(CoveragePoint {
                code: header.clone(),
                unless: None,
                is_guard,
                loops: self.loops,
            });
        }

        match statement {
            Stmt::If(if_statement) => self.add_if(if_statement),
            Stmt::For(ast::StmtFor { body, orelse, .. }) | Stmt::While(ast::StmtWhile { body, orelse, .. }) => {
                self.loops += 1;
                self.add_branches(header, body, Branches::EnterAndSkip);
                self.loops -= 1;
                self.add_body(orelse);
            }
            Stmt::Try(try_statement) => self.add_try(try_statement),
            Stmt::Match(match_statement) => {
                for case in &match_statement.cases {
                    let case_header = self.span(case.start(), case.pattern.end());
                    self.add_branches(case_header, &case.body, Branches::Enter);
                }
            }
            Stmt::With(with) => self.add_body(&with.body),
            Stmt::FunctionDef(def) => {
                self.remember_if_inline(&header, &def.body);
                self.add_body(&def.body);
            }
            Stmt::ClassDef(class) => self.add_body(&class.body),
            _ => {}
        }
    }

    fn add_if(&mut self, statement: &ast::StmtIf) {
        let clauses = &statement.elif_else_clauses;
        let first = (statement.start(), Some(&*statement.test), &statement.body);
        let others = clauses.iter().map(|clause| (clause.start(), clause.test.as_ref(), &clause.body));

        for (index, (start, test, body)) in std::iter::once(first).chain(others).enumerate() {
            let header = self.span(start, test.map_or(start, Ranged::end));
            // Skipping a clause leads into the next one. Only the last clause needs a branch for being skipped, and an
            // `else` cannot be skipped.
            // The `if` itself has the index 0 and is not in `clauses`, so the last index is `clauses.len()`.
            let is_last = index == clauses.len();
            let branches = if is_last && test.is_some() { Branches::EnterAndSkip } else { Branches::Enter };
            self.add_branches(header, body, branches);
        }
    }

    fn add_try(&mut self, statement: &ast::StmtTry) {
        self.add_body(&statement.body);
        for ast::ExceptHandler::ExceptHandler(handler) in &statement.handlers {
            let header = self.span(handler.start(), handler.start());
            self.add_branches(header, &handler.body, Branches::Enter);
        }
        self.add_body(&statement.orelse);
        self.add_body(&statement.finalbody);
    }

    /// Adds the branches for a body that runs under a condition, and then the points inside the body.
    fn add_branches(&mut self, header: CodeSpan, body: &[Stmt], branches: Branches) {
        self.remember_if_inline(&header, body);

        if let Some(first_statement) = body.iter().find(|statement| is_executable(statement)) {
            let entry = self.header(first_statement);
            let branch = |code, unless| CoveragePoint { code, unless, is_guard: false, loops: self.loops };
            self.points.branches.push(branch(entry.clone(), None));
            if branches == Branches::EnterAndSkip {
                self.points.branches.push(branch(header, Some(entry)));
            }
        }

        self.add_body(body);
    }

    /// Remembers the bytes of `body` if it starts on the line of its header.
    fn remember_if_inline(&mut self, header: &CodeSpan, body: &[Stmt]) {
        if let (Some(first), Some(last)) = (body.first(), body.last())
            && self.line(first.start()) <= *header.lines.end()
        {
            self.last_inline_block = first.start().into()..last.end().into();
        }
    }

    /// Whether the statement only raises an exception, writes a message, or does nothing.
    fn is_guard(&self, statement: &Stmt) -> bool {
        let raises = statement.is_raise_stmt() || self.called_helper(statement).is_some_and(always_raises);
        raises || statement.is_pass_stmt() || is_remark(statement)
    }

    /// Returns the function of the module that the statement calls, if the statement is nothing but that call.
    fn called_helper(&self, statement: &Stmt) -> Option<&'a ast::StmtFunctionDef> {
        let call = statement.as_expr_stmt()?.value.as_call_expr()?;
        function(self.module, variable(&call.func)?)
    }

    /// Returns the span of a statement without its body.
    fn header(&self, statement: &Stmt) -> CodeSpan {
        let end = match statement {
            Stmt::If(if_statement) => if_statement.test.end(),
            Stmt::For(for_loop) => for_loop.iter.end(),
            Stmt::While(while_loop) => while_loop.test.end(),
            Stmt::With(with) => with.items.last().map_or(with.start(), Ranged::end),
            Stmt::Match(match_statement) => match_statement.subject.end(),
            Stmt::Try(try_statement) => try_statement.start(),
            Stmt::FunctionDef(def) => def.name.end(),
            Stmt::ClassDef(class) => class.name.end(),
            simple => simple.end(),
        };
        self.span(statement.start(), end)
    }

    fn span(&self, start: TextSize, end: TextSize) -> CodeSpan {
        let is_inline = self.last_inline_block.contains(&start.into());
        CodeSpan {
            lines: self.line(start)..=self.line(end),
            bytes: start.into()..end.into(),
            inline_block: is_inline.then(|| self.last_inline_block.clone()),
        }
    }

    /// Returns the line of an offset, counted so that `first_line` is line 1.
    fn line(&self, offset: TextSize) -> u32 {
        (self.module.line(offset) + 1).saturating_sub(self.first_line)
    }
}

/// Which branches a body has.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Branches {
    /// Only the branch that enters the body.
    Enter,
    /// The branch that enters the body, and the one that skips it.
    EnterAndSkip,
}

/// Whether the function ends with `raise` and has no `return`.
fn always_raises(def: &ast::StmtFunctionDef) -> bool {
    let has_return = || Nodes::of(&def.body).statements.into_iter().any(Stmt::is_return_stmt);
    def.body.last().is_some_and(Stmt::is_raise_stmt) && !has_return()
}

/// Whether CPython generates code for the statement. It does not for declarations and lone constants.
fn is_executable(statement: &Stmt) -> bool {
    match statement {
        Stmt::Global(_) | Stmt::Nonlocal(_) => false,
        Stmt::AnnAssign(assign) => assign.value.is_some(),
        Stmt::Expr(expression) => !expression.value.is_literal_expr(),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::super::with_module;

    /// Writes each point as `3`, `3-4` or `2!3` (line 2 ran and line 3 did not).
    fn as_text(points: &[super::CoveragePoint]) -> String {
        let range = |lines: &std::ops::RangeInclusive<u32>| {
            if lines.start() == lines.end() {
                lines.start().to_string()
            } else {
                format!("{}-{}", lines.start(), lines.end())
            }
        };
        let point_text = |point: &super::CoveragePoint| match &point.unless {
            Some(unless) => format!("{}!{}", range(&point.code.lines), range(&unless.lines)),
            None => range(&point.code.lines),
        };
        points.iter().map(point_text).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn statements_and_branches_are_found() {
        let table = [
            ("def f(a):\n    'doc'\n    return a\n", "3", ""),
            ("def f(a):\n    if a:\n        return 1\n    return 2\n", "2 3 4", "3 2!3"),
            ("def f(a):\n    if a: return 1\n    return 2\n", "2 2 3", "2 2!2"),
            (
                "def f(a):\n  if a:\n    b = 1\n  elif (a or\n      1):\n    b = 2\n  else:\n    b = 3\n  return b\n",
                "2 3 6 8 9",
                "3 6 8",
            ),
            (
                "def f(a):\n  for x in a:\n    yield x\n  while a:\n    a = (1,\n      2)\n",
                "2 3 4 5-6",
                "3 2!3 5-6 4!5-6",
            ),
            ("def f(a):\n  try:\n    g(a)\n  except KeyError:\n    pass\n  finally:\n    h()\n", "2 3 5 7", "5"),
            ("def f(a):\n  match a:\n    case 1:\n      return 2\n    case _:\n      return 3\n", "2 4 6", "4 6"),
            ("def f(a):\n  global g\n  def h():\n    return g\n  return h\n", "3 4 5", ""),
        ];
        for (source, statements, branches) in table {
            let anatomy = with_module(source, |module| module.anatomy("f", 1)).ok().flatten().expect("a function f");
            assert_eq!(
                (as_text(&anatomy.statements), as_text(&anatomy.branches)),
                (statements.into(), branches.into())
            );
        }
    }

    #[test]
    fn only_assigned_globals_are_listed() {
        let source =
            "N = 1\ndef f(a):\n    global N\n    N += a\n    return N\ndef g(a):\n    global N\n    return N\n";
        assert_eq!(with_module(source, |module| module.assigned_globals()).ok(), Some(vec!["N".to_owned()]));
    }
}
