//! Checks a choice of examples: whether the shown ones kill enough mutants, and whether the tests are strong enough.
//!
//! Each check returns `Some` with an explanation if it fails, and `None` if it passes.

use std::collections::BTreeSet;

use inputs::wide::{Direction, Ranges};
use presentation::Given;
use python::literals::Value;
use records::{Call, Mutant};

use super::{
    candidate::SampleCandidate, executed_example::ExecutedExample, facts::RevealedFacts, select::ExampleSelection,
    settings::MIN_EXAMPLES,
};

/// An answer that only remembers the prompt must fail at least this many tests.
const MIN_FAILED_TESTS: usize = 2;

/// Helpers are the other functions that the function calls. An answer has to write them itself only if at most this
/// many of their statements have mutants. Otherwise the prompt gives them.
const MAX_HELPER_STATEMENTS: usize = 6;

/// An answer has to write the helpers itself only if the shown examples kill this share of their mutants.
const MIN_HELPER_SCORE: f64 = 0.95;

/// Rewards may allow floats to differ by this much.
const FLOAT_TOLERANCE: f64 = 1e-6;

/// The design of a sample while it is being checked. A check that fails returns the detail of a rejection.
pub(crate) struct DesignDraft<'a> {
    pub candidate: &'a SampleCandidate<'a>,
    /// The code that the prompt gives, so that an answer need not contain it.
    pub given: &'a Given,
    pub facts: &'a RevealedFacts,
    pub selection: &'a ExampleSelection,
}

/// A mutant of the code that an answer has to contain.
pub(crate) struct CheckedMutant<'a> {
    pub mutant: &'a Mutant,
    /// Whether a shown example kills it.
    pub is_killed: bool,
}

impl DesignDraft<'_> {
    pub fn shown(&self) -> impl Iterator<Item = &ExecutedExample<'_>> {
        self.selection.shown.iter().map(|&index| &self.candidate.examples[index])
    }

    fn tests(&self) -> impl Iterator<Item = &ExecutedExample<'_>> {
        self.selection.tests.iter().map(|&index| &self.candidate.examples[index])
    }

    /// Returns the mutants of the code that the prompt does not give.
    pub fn mutants(&self) -> impl Iterator<Item = CheckedMutant<'_>> {
        self.facts.mutants.iter().filter_map(|index| {
            let mutant = self.candidate.program.mutants.get(*index as usize)?;
            let is_killed = self.shown().any(|example| example.killed.contains(index));
            Some(CheckedMutant { mutant, is_killed })
        })
    }

    /// Returns the mutants that no shown example kills.
    pub fn survivors(&self) -> impl Iterator<Item = &Mutant> {
        self.mutants().filter(|checked| !checked.is_killed).map(|checked| checked.mutant)
    }

    /// Whether the helpers are so short, and the shown examples reveal them so well, that the prompt need not give
    /// them.
    pub fn reveals_helpers(&self) -> bool {
        let SampleCandidate { executed, program, .. } = self.candidate;
        // The helpers are in the context, which is the part of the program before the function.
        let context_bytes = executed.function.context.trim_end().len();
        let helper_mutants: Vec<CheckedMutant> =
            self.mutants().filter(|checked| (checked.mutant.offset as usize) < context_bytes).collect();

        // Numbers the statement that contains a byte, by counting the statements that start no later.
        let statement_at =
            |offset: u32| program.anatomy.context.partition_point(|statement| statement.code.bytes.start <= offset);
        let statements: BTreeSet<usize> =
            helper_mutants.iter().map(|checked| statement_at(checked.mutant.offset)).collect();
        let killed = helper_mutants.iter().filter(|checked| checked.is_killed).count();

        statements.len() <= MAX_HELPER_STATEMENTS && killed as f64 >= MIN_HELPER_SCORE * helper_mutants.len() as f64
    }

    /// Fails if the shown examples kill a smaller share of the mutants than `min_score`.
    pub fn undetermined(&self, min_score: f64) -> Option<String> {
        let survivors: Vec<&Mutant> = self.survivors().collect();
        let Mutant { line, code, .. } = survivors.first()?;

        let total = self.facts.mutants.len();
        let alive = survivors.len();
        let kills_too_few = ((total - alive) as f64) < min_score * total as f64;
        kills_too_few
            .then(|| format!("{alive} of {total} mutants survive the shown examples, such as line {line}: {code}"))
    }

    /// Fails if an answer could pass the tests without having found the function.
    pub fn weak_tests(&self) -> Option<String> {
        self.too_few_examples()
            .or_else(|| self.untested_kind_of_result())
            .or_else(|| self.constant_answer_passes())
            .or_else(|| self.returning_an_argument_passes())
    }

    /// Fails if an answer could pass that is right only for values like the shown ones.
    pub fn narrow_tests(&self) -> Option<String> {
        if !self.candidate.executed.needs_wide_tests {
            return None;
        }
        let shown = ranges_of(self.shown());
        let tests = ranges_of(self.tests());
        if shown.are_open() && tests.beyond(&shown).is_empty() && !tests.has_new_digits(&shown) {
            return Some("no fair test goes beyond the shown values".into());
        }

        // Each pushed call proves that its direction matters, so a fair one has to test that direction.
        let examples = || self.candidate.examples.iter();
        let ordinary = ranges_of(examples().filter(|example| !example.is_wide()));
        let pushed = ranges_of(examples().filter(|example| example.is_pushed())).beyond(&ordinary);
        let tested = ranges_of(self.tests().filter(|test| test.is_pushed())).beyond(&shown);

        let ((parameter, _), direction) = pushed.difference(&tested).next()?;
        let lack = match direction {
            Direction::Larger => "a larger number",
            Direction::Smaller => "a smaller number",
            Direction::Longer => "a greater length",
            Direction::NewWord => "a new word",
        };
        Some(format!("{lack} in `{parameter}` changes the result, but the prompt does not show how"))
    }

    fn too_few_examples(&self) -> Option<String> {
        let shown = self.selection.shown.len();
        let tests = self.selection.tests.len();
        if shown >= MIN_EXAMPLES && tests >= MIN_EXAMPLES {
            return None;
        }
        Some(format!("{shown} examples can be shown and {tests} are fair tests; {MIN_EXAMPLES} of each are needed"))
    }

    /// Fails if the prompt shows a kind of result, such as `None` or a `ValueError`, that no test has.
    fn untested_kind_of_result(&self) -> Option<String> {
        if self.selection.lacks_tests_of_refusals(self.candidate.examples) {
            return Some("many shown calls raise, but no fair test does".into());
        }

        for example in self.shown() {
            // The tests of a reviewed function come from its generator, which makes only valid calls. So a few shown
            // examples may be the only ones that raise.
            let raises_after_review = !example.returns() && self.candidate.is_reviewed();
            if raises_after_review || self.candidate.is_sole_refusal(example) {
                continue;
            }

            let kind = example.kind();
            if !self.tests().any(|test| test.kind() == kind) {
                return Some(format!("no fair test has the result {kind}"));
            }
        }
        None
    }

    /// Fails if this wrong answer would pass nearly all tests: it memorises the shown examples, and returns one
    /// constant for all other inputs.
    fn constant_answer_passes(&self) -> Option<String> {
        let outputs: Vec<Value> =
            self.tests().filter_map(|test| test.result.ok()).map(Value::parse_as_number).collect();
        let count_equal =
            |constant: &Value| outputs.iter().filter(|output| constant.equals(output, FLOAT_TOLERANCE)).count();
        let passed_by_best_constant = outputs.iter().map(count_equal).max().unwrap_or(0);

        if outputs.len() < MIN_FAILED_TESTS || self.fails_too_few_tests(passed_by_best_constant) {
            return Some("nearly all fair tests have the same result".into());
        }
        None
    }

    /// Fails if this wrong answer would pass nearly all tests: it memorises the shown examples, and returns one of its
    /// arguments for all other inputs.
    fn returning_an_argument_passes(&self) -> Option<String> {
        for parameter in &self.candidate.executed.function.parameters {
            let passed = self.tests().filter(|test| returns_unchanged(test, parameter)).count();
            if self.fails_too_few_tests(passed) {
                return Some(format!("nearly all fair tests return `{parameter}` unchanged"));
            }
        }
        None
    }

    fn fails_too_few_tests(&self, passed_tests: usize) -> bool {
        self.selection.tests.len() - passed_tests < MIN_FAILED_TESTS
    }
}

fn ranges_of<'a>(examples: impl Iterator<Item = &'a ExecutedExample<'a>>) -> Ranges {
    let calls: Vec<Call> = examples.map(|example| example.arguments.to_vec()).collect();
    Ranges::of(&calls)
}

/// Whether the example returns the value that it got for this parameter.
fn returns_unchanged(example: &ExecutedExample, parameter: &str) -> bool {
    let Some((_, argument)) = example.arguments.iter().find(|(name, _)| name == parameter) else { return false };
    let Ok(output) = example.result else { return false };

    Value::parse_as_number(argument).equals(&Value::parse_as_number(output), FLOAT_TOLERANCE)
}
