//! A plan that is being checked, and the rules about its mutants and its tests.

use std::collections::BTreeSet;

use python::{literals::Value, presentation::Given};
use records::Mutant;

use super::{candidate::Candidate, evidence::Evidence, select::Selection, settings::MIN_EXAMPLES};

/// An answer that only remembers the prompt fails at least this many tests.
const MIN_FAILED_TESTS: usize = 2;
/// Helpers stay a part of the task only if they are this short, and if the shown examples kill this share of their mutants.
const MAX_HELPER_STATEMENTS: usize = 6;
const MIN_HELPER_SCORE: f64 = 0.95;

/// A plan that is being checked. Each check returns the detail of a rejection if it fails.
pub(crate) struct Draft<'a> {
    pub candidate: &'a Candidate<'a>,
    pub given: &'a Given,
    pub evidence: &'a Evidence,
    pub selection: &'a Selection,
}

impl Draft<'_> {
    /// The mutants of the code that is not given, and whether a shown example kills each.
    pub fn mutants(&self) -> impl Iterator<Item = (&Mutant, bool)> + Clone {
        let Candidate { program, examples, .. } = self.candidate;
        self.evidence.mutants.iter().filter_map(|index| {
            let is_killed = self.selection.shown.iter().any(|shown| examples[*shown].killed.contains(index));
            Some((program.mutants.get(*index as usize)?, is_killed))
        })
    }

    pub fn shows_helpers(&self) -> bool {
        let Candidate { executed, program, .. } = self.candidate;
        let context_bytes = executed.function.context.trim_end().len();
        let in_helpers = self.mutants().filter(|(mutant, _)| (mutant.offset as usize) < context_bytes);
        let statement = |offset: u32| program.anatomy.context.partition_point(|it| it.code.bytes.start <= offset);
        let statements: BTreeSet<usize> = in_helpers.clone().map(|(mutant, _)| statement(mutant.offset)).collect();
        let killed = in_helpers.clone().filter(|(_, is_killed)| *is_killed).count();
        statements.len() <= MAX_HELPER_STATEMENTS && killed as f64 >= MIN_HELPER_SCORE * in_helpers.count() as f64
    }

    pub fn undetermined(&self, min_score: f64) -> Option<String> {
        let alive: Vec<&Mutant> = self.mutants().filter(|(_, is_killed)| !is_killed).map(|(it, _)| it).collect();
        let (Mutant { line, code, .. }, alive, count) = (alive.first()?, alive.len(), self.evidence.mutants.len());
        (((count - alive) as f64) < min_score * count as f64)
            .then(|| format!("{alive} of {count} mutants survive the shown examples, such as line {line}: {code}"))
    }

    pub fn weak_tests(&self) -> Option<String> {
        let (examples, Selection { shown, tests }) = (self.candidate.examples, self.selection);
        if shown.len().min(tests.len()) < MIN_EXAMPLES {
            return Some(format!(
                "{} examples can be shown and {} are fair tests; {MIN_EXAMPLES} of each are needed",
                shown.len(),
                tests.len()
            ));
        }
        let tests = || tests.iter().map(|index| &examples[*index]);
        let to_test = shown.iter().map(|it| &examples[*it]).filter(|it| !self.candidate.is_sole_refusal(it));
        // A generator makes only valid calls, so the shown examples may be the only ones that raise.
        let to_test = to_test.filter(|it| it.returns() || self.candidate.executed.review.is_none());
        if let Some(kind) = to_test.map(|it| it.kind()).find(|kind| tests().all(|it| it.kind() != *kind)) {
            return Some(format!("no fair test has the result {kind}"));
        }
        // Such an answer has a table of the shown examples, and a default for all other inputs.
        let is_enough = |passed: usize| tests().count() - passed >= MIN_FAILED_TESTS;
        let outputs: Vec<Value> = tests().filter_map(|it| it.result.ok()).map(Value::parse_as_number).collect();
        let most_equal = outputs.iter().map(|a| outputs.iter().filter(|b| a.equals(b, TOLERANCE)).count()).max();
        if outputs.len() < MIN_FAILED_TESTS || !is_enough(most_equal.unwrap_or(0)) {
            return Some("nearly all fair tests have the same result".into());
        }
        self.candidate.executed.function.parameters.iter().find_map(|parameter| {
            let unchanged = tests().filter(|test| {
                let argument = test.arguments.iter().find(|(name, _)| name == parameter);
                argument.zip(test.result.ok()).is_some_and(|((_, it), output)| {
                    Value::parse_as_number(it).equals(&Value::parse_as_number(output), TOLERANCE)
                })
            });
            (!is_enough(unchanged.count())).then(|| format!("nearly all fair tests return `{parameter}` unchanged"))
        })
    }
}

/// Rewards may allow floats to differ by this much.
const TOLERANCE: f64 = 1e-6;
