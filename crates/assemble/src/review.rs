//! Answers the questions that the crate `review` has about a function before it is a sample.
//!
//! A plan records the code and the calls from which a prompt was made.

use basics::profile::Profile;
use presentation::{has_helper, has_one_result, interpreter_detail, scrambling_module, triviality, with_imports};
use python::{needs_python_2, with_module};
use records::{ExecutedFunction, Execution, Function, Sample, Traits, reason::Reason, review::PromptPlan};

use super::{
    assembler::Assembler,
    candidate::SampleCandidate,
    examples::useful_examples,
    executed_example::ExecutedExample,
    filters::filters_of,
    forms::{LONG, forms},
    not_inferable::MAX_STATEMENTS,
    program::PreparedProgram,
    readable::make_readable,
    samples::assemble_inductions,
    settings::Task,
};

pub use super::{
    executed_example::returns_input,
    listing::listing,
    own_tests::{failed_own_test, test_of},
    readable::imports_of_model,
};

/// A function that fails one of these filters may still pass with the calls that a reviewer adds.
const CURABLE_BY_OTHER_CALLS: [Reason; 4] =
    [Reason::TooFewExamples, Reason::ConstantOutput, Reason::Identity, Reason::GuessedInputs];

/// A function with up to this many statements is reviewed, because its rewrite may be short enough for a sample.
const MAX_STATEMENTS_BEFORE_REWRITE: usize = 2 * MAX_STATEMENTS;

/// Whether the filters reject a function whatever its inputs are. A model need not write inputs for such a function. If
/// the run `asks_questions`, there is hope for the wrapper of a helper.
pub fn is_hopeless(function: &Function, asks_questions: bool) -> bool {
    let program = function.program();

    (triviality(&program, &function.name).is_some() && !(asks_questions && has_helper(&program)))
        || needs_python_2(&program)
        || has_one_result(&program, &function.name)
        || interpreter_detail(&program).is_some()
        || with_module(&program, |module| !module.assigned_globals().is_empty()).unwrap_or(false)
}

/// Whether the function may become a sample with other calls or with a rewrite.
pub fn is_worth_reviewing(executed: &ExecutedFunction, assembler: &Assembler) -> bool {
    if !assembler.is_strict() || executed.function.has_long_context {
        return false;
    }

    let mut executed = executed.clone();
    let imports = make_readable(&mut executed);
    let (examples, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    let program = PreparedProgram::new(&executed, &examples, &assembler.settings);
    let candidate = SampleCandidate::new(&executed, &program, &examples);

    !breaks_incurable_rule(&candidate, assembler) && may_become_inferable(&candidate, assembler)
}

fn breaks_incurable_rule(candidate: &SampleCandidate, assembler: &Assembler) -> bool {
    filters_of(Profile::Strict)
        .iter()
        .filter(|rule| !CURABLE_BY_OTHER_CALLS.contains(&rule.reason) && !assembler.skips(rule.reason))
        .any(|rule| (rule.check)(candidate).is_some())
}

/// Whether the function has a chance to escape the rejection as `not_inferable`.
fn may_become_inferable(candidate: &SampleCandidate, assembler: &Assembler) -> bool {
    // A function that a model has derived from another one need not be inferable from a prompt. It may still be usable
    // for episodes.
    let is_derived = candidate.executed.function.lineage.is_some();
    if is_derived || assembler.skips(Reason::NotInferable) {
        return true;
    }

    candidate.coverage.statement_count <= MAX_STATEMENTS_BEFORE_REWRITE
        && scrambling_module(&candidate.program.answer).is_none()
}

/// Returns a sample without a prompt, in which all useful calls are tests. An answer can be compared with it.
pub fn reference(executed: &ExecutedFunction, assembler: &Assembler) -> Sample {
    let mut executed = executed.clone().in_use();
    let imports = make_readable(&mut executed);
    let (examples, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    let generator = executed.review.as_ref().and_then(|review| review.generator.clone());

    Sample {
        id: executed.function.id.clone(),
        task: Task::Induction.as_str().into(),
        function_name: executed.function.name.clone(),
        code: with_imports(&executed.function.program(), &imports),
        examples: examples.iter().map(ExecutedExample::to_record).collect(),
        traits: Traits { generator, ..Traits::default() },
        ..Sample::default()
    }
}

/// Returns the types and special cases of a call's arguments, each with the name of its parameter. The call is a fair
/// test only if the shown examples have them too. Being long is left out, because tests may be longer.
pub fn special_cases(call: &Execution) -> impl Iterator<Item = (String, &'static str)> {
    let cases = call.arguments.iter().flat_map(|(name, source)| forms(source).map(|form| (name.clone(), form)));
    cases.filter(|(_, form)| *form != LONG)
}

/// Returns the type and the special cases of a result, which count for a fair test as those of an argument do.
pub fn special_cases_of_result(source: &str) -> impl Iterator<Item = &'static str> {
    forms(source).filter(|form| *form != LONG)
}

/// Returns advice for the model that wrote the inputs, if none of the calls that return a value is usable in a sample.
/// Returns `None` if the inputs are usable, or if other inputs would not help.
pub fn remedy_for_inputs(executed: &ExecutedFunction, assembler: &Assembler) -> Option<&'static str> {
    if !assembler.is_strict() {
        return None;
    }

    let mut executed = executed.clone();
    let imports = make_readable(&mut executed);
    let (examples, dropped) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    if examples.iter().any(ExecutedExample::returns) || is_hopeless(&executed.function, assembler.asks_questions()) {
        return None;
    }

    dropped.into_keys().find_map(|reason| reason.remedy())
}

/// Returns the indices of the executions that a sample may contain.
pub fn useful_call_indices(executed: &ExecutedFunction, assembler: &Assembler) -> Vec<usize> {
    let indices_in_record = executed.used_indices();
    let mut in_use = executed.clone().in_use();
    let imports = make_readable(&mut in_use);
    let (examples, _) = useful_examples(&in_use, &imports, assembler.settings.max_output_chars);

    examples.iter().map(|example| indices_in_record[example.index]).collect()
}

/// Returns the prompt and the plan of the first sample that asks for the function, or `None` if there is no such
/// sample. The prompt goes to the blind reader.
pub fn draft(executed: &ExecutedFunction, assembler: &Assembler) -> Option<(String, PromptPlan)> {
    if !assembler.asks_for_functions() {
        return None;
    }
    let induction = assemble_inductions(executed.clone().in_use(), assembler).ok()?.into_iter().next()?;

    // The sample was made without the dropped calls, but the plan refers to the whole record.
    let indices_in_record = executed.used_indices();
    let rows = induction.execution_indices.into_iter().map(|index| indices_in_record[index]).collect();

    let Sample { prompt, function_name, code, given, shown, .. } = induction.sample;
    Some((prompt, PromptPlan { function_name, code, given, rows, shown }))
}

/// Rebuilds the sample of a plan, as far as it is needed to score an answer.
pub fn planned(executed: &ExecutedFunction, plan: &PromptPlan) -> Sample {
    let mut executed = executed.clone();
    make_readable(&mut executed);

    let example_at = |&index: &usize| {
        let execution = executed.executions.get(index)?;
        Some(ExecutedExample::new((index, execution))?.to_record())
    };
    let examples = plan.rows.iter().filter_map(example_at).collect();

    let PromptPlan { function_name, code, given, shown, .. } = plan.clone();
    Sample { task: Task::Induction.as_str().into(), function_name, code, given, examples, shown, ..Sample::default() }
}
