//! Decides whether a call runs the code that makes its function interesting.

use python::CoveragePoint;

use crate::{candidate::SampleCandidate, coverage::has_run, executed_example::ExecutedExample};

/// A call is shallow if it runs less than this share of the lines that the function's deepest call runs.
const MIN_DEPTH_PERCENT: usize = 60;

/// In a program with more than this many lines, a call must run one statement for every [`LINES_PER_STATEMENT`].
const MAX_IRRELEVANT_LINES: usize = 30;
const LINES_PER_STATEMENT: usize = 5;
/// A longer line counts as several.
const LINE_BYTES: usize = 100;

/// How much of a function a call can run.
pub(super) struct Depth<'a> {
    candidate: &'a SampleCandidate<'a>,
    /// The most lines that a call runs which returns a value.
    deepest_lines: usize,
    shown_lines: usize,
}

impl<'a> Depth<'a> {
    pub fn of(candidate: &'a SampleCandidate<'a>) -> Self {
        let calls = candidate.returning_examples().filter(|call| !call.is_wide());
        let lines = candidate.program.answer.lines();
        Self {
            candidate,
            deepest_lines: calls.map(lines_run).max().unwrap_or(0),
            shown_lines: lines.map(|line| line.trim().len().div_ceil(LINE_BYTES)).sum(),
        }
    }

    /// Says why a call runs too little of the code, if it does. Without measured lines, none does.
    pub fn lack_of_work(&self, example: &ExecutedExample) -> Option<&'static str> {
        let program = self.candidate.program;
        let run_among = |statements: &'a [CoveragePoint], lines: &[u32]| {
            Vec::from_iter(statements.iter().filter(|statement| has_run(&statement.code, lines, example, program)))
        };
        let in_function = run_among(&program.anatomy.statements, example.lines?);
        let in_context = run_among(&program.anatomy.context, example.context_lines);

        if 100 * lines_run(example) < MIN_DEPTH_PERCENT * self.deepest_lines {
            return Some("the call leaves early");
        }

        let innermost = program.anatomy.statements.iter().map(|statement| statement.loops).max();
        if in_function.iter().map(|statement| statement.loops).max() < innermost {
            return Some("the call never enters the innermost loop");
        }

        // Statements are counted, because a table is one of them, however many lines it has.
        let justified_lines = LINES_PER_STATEMENT * (in_function.len() + in_context.len());
        (self.shown_lines > justified_lines.max(MAX_IRRELEVANT_LINES))
            .then_some("the call needs little of the shown code")
    }
}

/// Counts the different lines that a call runs, in the function and in its helpers.
pub(super) fn lines_run(example: &ExecutedExample) -> usize {
    example.lines.map_or(0, <[u32]>::len) + example.context_lines.len()
}
