//! Improves a sample whose shown examples also fit a wrong function. A counterexample is a call on which that wrong
//! function differs from the right one.

use std::ops::Range;

use basics::random::Random;
use presentation::Given;
use records::{ExecutedFunction, Origin, Sample};

use super::{
    assembler::Assembler,
    candidate::SampleCandidate,
    draft::DesignDraft,
    examples::useful_examples,
    executed_example::ExecutedExample,
    facts::RevealedFacts,
    finish::{SampleDesign, finish},
    induction::{Helpers, given_code},
    program::PreparedProgram,
    render,
    samples::control_token_of,
    select::ExampleSelection,
};

/// Shows one counterexample in the prompt, and adds a second one as a test if that is fair.
///
/// `executed` has the examples of the sample, followed by new counterexamples, the simplest first. `failed_tests` are
/// the indices of the sample's tests that are counterexamples too. Returns `None` if the prompt can show none of them.
pub fn with_counterexample(
    sample: &Sample,
    executed: &ExecutedFunction,
    failed_tests: &[usize],
    assembler: &Assembler,
) -> Option<Sample> {
    let examples = old_and_new_examples(sample, executed, assembler)?;
    let program = PreparedProgram::new(executed, &examples, &assembler.settings);
    let candidate = SampleCandidate::new(executed, &program, &examples);
    let given = given_code_of(sample, &candidate);
    let facts = RevealedFacts::new(&candidate, &given);

    let choice = CounterexampleChoice { sample, candidate: &candidate, given: &given, facts: &facts, failed_tests };
    let selection = choice.best_selection()?;
    let prompt = extended_prompt(sample, &candidate, &selection.shown, assembler);

    let design = SampleDesign { given: sample.given.clone(), selection, mutants: facts.mutants, episodes_only: false };
    let improved = finish(Sample { prompt, tokens: None, ..sample.clone() }, &candidate, design, &assembler.settings);
    improved.ok().filter(|improved| control_token_of(improved) == control_token_of(sample))
}

/// Returns the examples of the sample, followed by the new counterexamples that a sample may contain.
///
/// Returns `None` if the function is unstable, or has other outcomes than the sample says. That can happen in another
/// version of Python.
fn old_and_new_examples<'a>(
    sample: &Sample,
    executed: &'a ExecutedFunction,
    assembler: &Assembler,
) -> Option<Vec<ExecutedExample<'a>>> {
    let old_executions = executed.executions.get(..sample.examples.len())?;
    let mut examples: Vec<ExecutedExample> =
        old_executions.iter().enumerate().map(ExecutedExample::new).collect::<Option<_>>()?;

    let has_same_outputs =
        examples.iter().zip(&sample.examples).all(|(rerun, stored)| rerun.result.ok() == stored.output.as_deref());
    if !has_same_outputs || executed.stable == Some(false) {
        return None;
    }

    // The new counterexamples come from the sample's generator of inputs if it has one, and otherwise from the
    // automatic search for inputs.
    let origin = if sample.traits.generator.is_some() { Origin::Generator } else { Origin::Search };
    let (useful, _) = useful_examples(executed, "", assembler.settings.max_output_chars);
    let new_examples = useful.into_iter().filter(|example| example.index >= old_executions.len());
    examples.extend(new_examples.map(|example| ExecutedExample { origin: Some(origin), ..example }));
    Some(examples)
}

/// Finds out whether the prompt of the sample gives the helpers, and returns the matching given code.
fn given_code_of(sample: &Sample, candidate: &SampleCandidate) -> Given {
    let with_helpers = given_code(candidate, Helpers::Given);
    if with_helpers.source == sample.given { with_helpers } else { given_code(candidate, Helpers::PartOfTask) }
}

/// Chooses the counterexample to show. Examples are identified by their indices in `candidate.examples`.
struct CounterexampleChoice<'a> {
    sample: &'a Sample,
    candidate: &'a SampleCandidate<'a>,
    given: &'a Given,
    facts: &'a RevealedFacts,
    failed_tests: &'a [usize],
}

impl CounterexampleChoice<'_> {
    /// Makes one selection for each counterexample, in which that counterexample is shown too. Selections with too weak
    /// tests are left out, unless the tests were too weak before. Of the rest, this returns the first in which the
    /// wrong function still fails a test. If there is no such selection, it returns the first.
    fn best_selection(&self) -> Option<ExampleSelection> {
        let old_selection = ExampleSelection::testing_the_rest(self.sample.shown.clone(), self.sample.examples.len());
        let had_weak_tests = self.has_weak_tests(&old_selection);

        let counterexamples = self.new_examples().chain(self.failed_tests.iter().copied());
        counterexamples
            .map(|counterexample| self.also_showing(counterexample, &old_selection))
            .filter(|selection| had_weak_tests || !self.has_weak_tests(selection))
            .min_by_key(|selection| self.lets_wrong_function_pass(selection))
    }

    fn new_examples(&self) -> Range<usize> {
        self.sample.examples.len()..self.candidate.examples.len()
    }

    /// Adds a counterexample to the shown examples, and another new one to the tests if there is a fair one.
    fn also_showing(&self, counterexample: usize, old: &ExampleSelection) -> ExampleSelection {
        let examples = self.candidate.examples;
        let shown = [&old.shown[..], &[counterexample]].concat();
        let mut tests: Vec<usize> = old.tests.iter().copied().filter(|&test| test != counterexample).collect();

        let revealed = self.facts.revealed_by(&shown);
        let is_fair_test =
            |&index: &usize| index != counterexample && self.facts.by_example[index].is_subset(&revealed);
        let has_other_kind = |&index: &usize| examples[index].kind() != examples[counterexample].kind();
        // `false` is less than `true`, so a test with the counterexample's kind of result is preferred.
        if let Some(new_test) = self.new_examples().filter(is_fair_test).min_by_key(has_other_kind) {
            tests.push(new_test);
        }

        ExampleSelection { shown, tests }
    }

    fn has_weak_tests(&self, selection: &ExampleSelection) -> bool {
        let draft = DesignDraft { candidate: self.candidate, given: self.given, facts: self.facts, selection };
        draft.weak_tests().is_some()
    }

    fn lets_wrong_function_pass(&self, selection: &ExampleSelection) -> bool {
        let is_counterexample = |test: &usize| self.new_examples().contains(test) || self.failed_tests.contains(test);
        !selection.tests.iter().any(is_counterexample)
    }
}

/// Adds the last shown example to the prompt of the sample. If the notation of that prompt is unknown or does not suit
/// the example, the whole prompt is worded anew.
fn extended_prompt(
    sample: &Sample,
    candidate: &SampleCandidate,
    shown_indices: &[usize],
    assembler: &Assembler,
) -> String {
    let SampleCandidate { executed, program, examples, .. } = candidate;
    let function = &executed.function;
    let shown: Vec<&ExecutedExample> = shown_indices.iter().map(|&index| &examples[index]).collect();

    if let Some(prompt) = render::with_last_example(&sample.prompt, function, program, &shown, &assembler.wording) {
        return prompt;
    }
    let mut random = Random::new(assembler.seed, &sample.id);
    render::induction(function, program, &sample.given, &shown, &assembler.wording, &mut random).prompt
}
