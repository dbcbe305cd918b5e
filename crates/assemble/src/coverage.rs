//! Finds out which statements and branches of a function each example reaches.

use std::ops::Range;

use fixedbitset::FixedBitSet;
use python::CodeSpan;

use super::{executed_example::ExecutedExample, program::PreparedProgram};

/// The points that each example reaches. The points of a function are its statements, followed by its branches, and
/// they are identified by their indices in that order.
pub(crate) struct ExampleCoverage {
    points_by_example: Vec<FixedBitSet>,
    pub statement_count: usize,
    pub branch_count: usize,
    /// Whether the lines that ran were recorded for every example.
    is_measured: bool,
}

impl ExampleCoverage {
    pub fn new(program: &PreparedProgram, examples: &[ExecutedExample]) -> Self {
        Self {
            points_by_example: examples.iter().map(|example| reached_points(program, example)).collect(),
            statement_count: program.anatomy.statements.len(),
            branch_count: program.anatomy.branches.len(),
            is_measured: !examples.is_empty() && examples.iter().all(|example| example.lines.is_some()),
        }
    }

    /// Returns the points that the example with this index reaches.
    pub fn points(&self, example: usize) -> &FixedBitSet {
        &self.points_by_example[example]
    }

    /// Returns the share of the statements that at least one example reaches, or `None` if lines were not recorded.
    pub fn statement_share(&self) -> Option<f64> {
        if !self.is_measured || self.statement_count == 0 {
            return None;
        }

        let reached = self.reached_by(0..self.points_by_example.len());
        let reached_statements = reached.count_ones(..self.statement_count);
        Some(reached_statements as f64 / self.statement_count as f64)
    }

    /// Returns the statements that none of these examples runs. The list is empty if lines were not recorded.
    pub fn unreached_statements(&self, examples: &[usize]) -> Vec<usize> {
        if !self.is_measured {
            return Vec::new();
        }

        let reached = self.reached_by(examples.iter().copied());
        (0..self.statement_count).filter(|&statement| !reached.contains(statement)).collect()
    }

    fn reached_by(&self, examples: impl Iterator<Item = usize>) -> FixedBitSet {
        let mut reached = FixedBitSet::with_capacity(self.statement_count + self.branch_count);
        for example in examples {
            reached.union_with(self.points(example));
        }
        reached
    }
}

fn reached_points(program: &PreparedProgram, example: &ExecutedExample) -> FixedBitSet {
    let anatomy = &program.anatomy;
    let ran = |code: &CodeSpan| has_run(code, example.lines.unwrap_or_default(), example, program);

    let mut reached = FixedBitSet::with_capacity(anatomy.statements.len() + anatomy.branches.len());
    for (index, point) in anatomy.statements.iter().chain(&anatomy.branches).enumerate() {
        // A point with `unless` is reached only if that other code has not run.
        if ran(&point.code) && !point.unless.as_ref().is_some_and(ran) {
            reached.insert(index);
        }
    }
    reached
}

/// Whether an example has run this code. `executed_lines` are the lines that the example ran, in ascending order.
pub(crate) fn has_run(
    code: &CodeSpan,
    executed_lines: &[u32],
    example: &ExecutedExample,
    program: &PreparedProgram,
) -> bool {
    let lines_before_code = executed_lines.partition_point(|line| line < code.lines.start());
    let has_run_a_line = executed_lines.get(lines_before_code).is_some_and(|line| code.lines.contains(line));
    if !has_run_a_line {
        return false;
    }

    match &code.inline_block {
        Some(block) => has_run_inline_block(block, example, program),
        None => true,
    }
}

/// Whether a block that is on the same line as its header, as in `if a: return 1`, has run. Line coverage cannot show
/// that. Such a block counts as run if the example kills one of its mutants, since a change in code that does not run
/// has no effect. A block without mutants always counts as run.
fn has_run_inline_block(block_bytes: &Range<u32>, example: &ExecutedExample, program: &PreparedProgram) -> bool {
    let mut mutants_in_block =
        program.numbered_mutants().filter(|(_, mutant)| block_bytes.contains(&mutant.offset)).peekable();

    let has_no_mutants = mutants_in_block.peek().is_none();
    has_no_mutants || mutants_in_block.any(|(index, _)| example.killed.contains(&index))
}
