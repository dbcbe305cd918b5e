//! Designs an induction. The design says which code the prompt gives, which examples it shows, and which examples test
//! an answer.
//!
//! If a design fails a check, other examples are tried. If that does not help, the prompt also gives the function's
//! helpers.
//!
//! The *mutation score* is the share of the mutants that the shown examples kill. The other mutants survive.

use basics::random::Random;
use presentation::{Given, given, imports_of_results, readable_imports, with_imports};
use records::reason::Reason;

use super::{
    candidate::SampleCandidate,
    draft::DesignDraft,
    executed_example::values_with_code,
    facts::RevealedFacts,
    filters::FailedCheck,
    finish::SampleDesign,
    not_inferable::{has_secret, not_inferable},
    select,
    settings::AssembleSettings,
};

/// This many selections of examples are tried for the same given code.
const ATTEMPTS: usize = 6;

/// If no person or model has written any of the inputs, the required mutation score is multiplied by this. Such guessed
/// inputs tend to miss cases that real callers have, so a surviving mutant is more likely to matter.
const FACTOR_FOR_GUESSES: f64 = 1.2;

/// Whether the prompt gives the helper functions, or an answer has to contain them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Helpers {
    Given,
    PartOfTask,
}

/// Designs a sample that passes all checks except the `skipped` ones.
///
/// If no design passes, a function that a model has derived from another function may still get a design that is usable
/// only for episodes. In an episode, the model calls the function itself, so the function may do more than a prompt can
/// show.
pub(crate) fn design(
    candidate: &SampleCandidate,
    settings: &AssembleSettings,
    skipped: &[Reason],
    random: &mut Random,
) -> Result<SampleDesign, FailedCheck> {
    let mut last_failure = None;
    let mut design_for_episodes = None;

    let choices = choices_of_given_code(candidate);
    for (position, given) in choices.iter().enumerate() {
        let can_give_more = position + 1 < choices.len();
        let facts = RevealedFacts::new(candidate, given);

        for _ in 0..ATTEMPTS {
            let selection = select::strict(candidate, &facts, settings.shown, random);
            let draft = DesignDraft { candidate, given, facts: &facts, selection: &selection };
            // If the examples do not reveal the helpers, go on to the next choice, in which the prompt gives them.
            if can_give_more && !draft.reveals_helpers() {
                break;
            }

            match check(&draft, settings.min_mutation_score, skipped) {
                Ok(()) => return Ok(design_of(&draft)),
                Err(failure) => last_failure = Some(failure),
            }
            if design_for_episodes.is_none() && is_fit_for_episodes(&draft) {
                design_for_episodes = Some(SampleDesign { episodes_only: true, ..design_of(&draft) });
            }
        }
    }

    design_for_episodes.ok_or_else(|| last_failure.expect("the last choice is always checked"))
}

/// Returns the given code without the helpers, followed by the given code with them if that differs.
fn choices_of_given_code(candidate: &SampleCandidate) -> Vec<Given> {
    let without_helpers = given_code(candidate, Helpers::PartOfTask);
    let with_helpers = given_code(candidate, Helpers::Given);

    if with_helpers.source == without_helpers.source {
        vec![without_helpers]
    } else {
        vec![without_helpers, with_helpers]
    }
}

/// Runs the checks that are not `skipped`, and stops at the first one that fails.
fn check(draft: &DesignDraft, min_score: f64, skipped: &[Reason]) -> Result<(), FailedCheck> {
    let run = |reason: Reason, find_problem: &dyn Fn() -> Option<String>| {
        if skipped.contains(&reason) {
            return Ok(());
        }
        match find_problem() {
            Some(detail) => Err(FailedCheck { reason, detail }),
            None => Ok(()),
        }
    };

    run(Reason::Undetermined, &|| draft.undetermined(min_score))?;
    // The next check is the same one with a higher score, so skipping the first skips it too.
    if !skipped.contains(&Reason::Undetermined) {
        run(Reason::GuessedInputs, &|| undetermined_by_guesses(draft, min_score))?;
    }
    run(Reason::NotInferable, &|| not_inferable(draft))?;
    run(Reason::WeakTests, &|| draft.weak_tests().or_else(|| draft.narrow_tests()))
}

/// Fails if no person or model has written any of the inputs, and the mutation score is below the higher minimum for
/// such guessed inputs.
fn undetermined_by_guesses(draft: &DesignDraft, min_score: f64) -> Option<String> {
    // One survivor is allowed, because some mutants cannot differ from the function.
    if !draft.candidate.has_guessed_inputs() || draft.survivors().count() <= 1 {
        return None;
    }
    draft.undetermined((min_score * FACTOR_FOR_GUESSES).min(1.0))
}

fn is_fit_for_episodes(draft: &DesignDraft) -> bool {
    let is_derived = draft.candidate.executed.function.lineage.is_some();
    is_derived && !has_secret(draft) && draft.weak_tests().is_none()
}

fn design_of(draft: &DesignDraft) -> SampleDesign {
    SampleDesign {
        given: draft.given.source.clone(),
        selection: draft.selection.clone(),
        mutants: draft.facts.mutants.clone(),
        episodes_only: false,
    }
}

/// Returns the code that the prompt gives, such as classes and constants.
///
/// Its `source` is taken from the answer, because the prompt prints it. Its other fields are taken from the program
/// that ran, because mutants and coverage refer to positions in that program.
pub(crate) fn given_code(candidate: &SampleCandidate, helpers: Helpers) -> Given {
    let SampleCandidate { executed, program, examples, .. } = candidate;
    let with_helpers = helpers == Helpers::Given;
    let example_code = values_with_code(examples);

    let in_answer = given(&program.answer, &program.function_name, &example_code, with_helpers);
    let source = with_imports(&in_answer.source, &imports_of_examples(candidate));

    let in_executed_program = given(&executed.function.program(), &executed.function.name, &example_code, with_helpers);
    Given { source, ..in_executed_program }
}

/// Returns the imports that the arguments and the outputs of the examples need.
fn imports_of_examples(candidate: &SampleCandidate) -> String {
    let SampleCandidate { program, examples, .. } = candidate;
    let with_code = examples.iter().filter(|example| !example.has_literal_arguments);
    let mut arguments: Vec<String> =
        with_code.flat_map(|example| example.arguments).map(|(_, source)| source.clone()).collect();
    let outputs = examples.iter().filter_map(|example| example.result.ok());

    readable_imports(&program.source, &mut arguments) + &imports_of_results(outputs, &program.source)
}
