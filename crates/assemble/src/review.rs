//! What the steps of a review need to know about a function before it is a sample.

use basics::profile::Profile;
use python::{
    needs_python_2,
    presentation::{for_reviewer, has_one_result, interpreter_detail, scrambling_module, triviality, with_imports},
    with_module,
};
use records::{
    ExecutedFunction, Execution, Function, Origin, Sample, Traits,
    reason::Reason,
    review::{Listing, PromptPlan},
};

pub use super::examples::{imports_of_model, returns_input};
use super::{
    assembler::Assembler,
    candidate::Candidate,
    evidence::forms,
    examples::{ExecutedExample, make_readable, useful_examples},
    not_inferable::MAX_STATEMENTS,
    program::Program,
    rules::rules_of,
    samples::assemble_calls,
    settings::Task,
};

/// A reviewer sees so many finds of the search, and so many calls that crash.
const MAX_FINDS: usize = 20;
const MAX_CRASHES: usize = 4;
/// The finds that matter most are those that bring a mutant up to this many kills: one to show and one to test.
const WANTED_KILLS: usize = 2;
/// A reviewer sees so many other calls.
const MAX_WRITTEN: usize = 40;
/// Nobody would read a call that is this much longer than `--max-output-chars`.
const MAX_INPUT_CHARS: usize = 1_000;
/// Of so many longer calls, a reviewer sees so many characters of the arguments and of the result.
const MAX_LONG_CALLS: usize = 4;
const SHORTENED_CHARS: usize = 100;

/// Whether the rules reject a function whatever its inputs are. A model need not write any for it.
pub fn is_hopeless(function: &Function) -> bool {
    let (program, name) = (function.program(), &function.name);
    triviality(&program, name).is_some()
        || needs_python_2(&program)
        || has_one_result(&program, name)
        || interpreter_detail(&program).is_some()
        || with_module(&program, |module| !module.assigned_globals().is_empty()).unwrap_or(false)
}

/// Whether the function may become a sample with other calls or with a rewrite.
pub fn is_worth_reviewing(executed: &ExecutedFunction, assembler: &Assembler) -> bool {
    if assembler.settings.profile != Profile::Strict {
        return false;
    }
    let mut executed = executed.clone();
    let imports = make_readable(&mut executed);
    let (examples, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    let program = Program::new(&executed, &examples, &assembler.settings);
    let candidate = Candidate::new(&executed, &program, &examples);
    let mendable = [Reason::TooFewExamples, Reason::ConstantOutput, Reason::Identity, Reason::GuessedInputs];
    let mut rules = rules_of(Profile::Strict)
        .iter()
        .filter(|rule| !mendable.contains(&rule.reason) && !assembler.skipped_rules.contains(&rule.reason));
    rules.all(|rule| (rule.check)(&candidate).is_none())
        && (assembler.skipped_rules.contains(&Reason::NotInferable)
            || executed.function.lineage.is_some()
            || candidate.coverage.statement_count <= 2 * MAX_STATEMENTS && scrambling_module(&program.answer).is_none())
}

/// Lists the calls with the `wanted` indices that a sample may have, and some that crash. The program has no comments.
/// It keeps its docstrings, which say what the author meant.
pub fn listing(executed: &ExecutedFunction, wanted: impl Fn(usize) -> bool, assembler: &Assembler) -> Listing {
    let (indices, mut executed) = (executed.used_indices(), executed.clone().in_use());
    let imports = make_readable(&mut executed);
    let (useful, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    let all = executed.executions.iter().enumerate().filter(|(at, _)| wanted(indices[*at]));
    let all = all.filter_map(|(at, execution)| Some((indices[at], execution, ExecutedExample::new((at, execution))?)));
    let max_call_chars = assembler.settings.max_output_chars.saturating_add(MAX_INPUT_CHARS);
    let (mut chosen, mut finds, mut crashes) = (Vec::new(), Vec::new(), Vec::new());
    let mut long_calls = Vec::new();
    for (index, execution, example) in all {
        let has_long_result =
            example.result.is_ok_and(|repr| repr.chars().count() > assembler.settings.max_output_chars);
        if has_long_result || example.size_bytes > max_call_chars {
            long_calls.push(shortened_line(&executed.function.name, &example));
            continue;
        }
        let is_useful = useful.iter().any(|it| it.index == example.index);
        let call = (index, execution, line(&executed.function.name, &example));
        match example.origin {
            Some(Origin::Search) if is_useful => finds.push(call),
            _ if is_useful => chosen.push(call),
            origin if origin < Some(Origin::Rules) && !example.returns() && !example.raises_explicitly() => {
                crashes.push(call)
            }
            _ => {}
        }
    }
    chosen.truncate(MAX_WRITTEN);
    long_calls.truncate(MAX_LONG_CALLS);
    for _ in 0..MAX_FINDS.min(finds.len()) {
        let kills = |mutant: &u32| chosen.iter().filter(|(_, it, _)| it.killed.contains(mutant)).count();
        let is_needed = |it: &Execution| it.killed.iter().any(|mutant| kills(mutant) < WANTED_KILLS);
        let next = finds.iter().position(|(_, it, _)| is_needed(it)).unwrap_or(0);
        chosen.push(finds.remove(next));
    }
    chosen.extend(crashes.into_iter().take(MAX_CRASHES));
    chosen.sort_by_key(|(index, ..)| *index);
    let program = for_reviewer(&executed.function.program(), true);
    Listing { program, calls: chosen.into_iter().map(|(index, _, line)| (index, line)).collect(), long_calls }
}

fn line(name: &str, example: &ExecutedExample) -> String {
    let result = match example.result {
        Ok(repr) => format!("-> {repr}"),
        Err(raised) if raised.explicit => format!("raises {:.200}", raised.text()),
        Err(raised) => format!("crashes with {:.200}", raised.text()),
    };
    format!("{name}({}) {result}", example.keyword_arguments()).replace('\n', " ")
}

fn shortened_line(name: &str, example: &ExecutedExample) -> String {
    let shortened = |text: &str| match text.chars().count() {
        ..=SHORTENED_CHARS => text.to_owned(),
        count => format!("{text:.SHORTENED_CHARS$}… ({count} characters)"),
    };
    let [arguments, result] = [&example.keyword_arguments(), &*example.outcome_key].map(shortened);
    format!("{name}({arguments}) -> {result}").replace('\n', " ")
}

/// The function with all its useful calls as tests, and without a prompt. An answer can be compared with it.
pub fn reference(executed: &ExecutedFunction, assembler: &Assembler) -> Sample {
    let mut executed = executed.clone().in_use();
    let imports = make_readable(&mut executed);
    let (examples, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    Sample {
        id: executed.function.id.clone(),
        task: "induction".into(),
        function_name: executed.function.name.clone(),
        code: with_imports(&executed.function.program(), &imports),
        examples: examples.iter().map(ExecutedExample::to_record).collect(),
        traits: Traits { generator: executed.review.as_ref().and_then(|it| it.generator.clone()), ..Traits::default() },
        ..Sample::default()
    }
}

/// The types and special cases in a call, each with its parameter. A test is fair only if shown examples have them too.
pub fn special_cases(call: &Execution) -> impl Iterator<Item = (String, &'static str)> {
    let cases = call.arguments.iter().flat_map(|(name, source)| forms(source).map(|form| (name.clone(), form)));
    cases.filter(|(_, form)| *form != "long")
}

/// What a model must change, if no sample could show any of the inputs for which the function returns.
pub fn remedy_for_inputs(executed: &ExecutedFunction, assembler: &Assembler) -> Option<&'static str> {
    if assembler.settings.profile != Profile::Strict {
        return None;
    }
    let mut executed = executed.clone();
    let imports = make_readable(&mut executed);
    let (examples, dropped) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);

    let is_needed = !examples.iter().any(ExecutedExample::returns) && !is_hopeless(&executed.function);
    dropped.into_keys().find_map(|reason| reason.remedy()).filter(|_| is_needed)
}

/// The indices of the calls in use that a sample may have.
pub fn useful_rows(executed: &ExecutedFunction, assembler: &Assembler) -> Vec<usize> {
    let (indices, mut executed) = (executed.used_indices(), executed.clone().in_use());
    let imports = make_readable(&mut executed);
    let (examples, _) = useful_examples(&executed, &imports, assembler.settings.max_output_chars);
    examples.iter().map(|example| indices[example.index]).collect()
}

/// The prompt of the first sample that asks for the function, if there is one, and its plan. A blind reader gets it.
pub fn draft(executed: &ExecutedFunction, assembler: &Assembler) -> Option<(String, PromptPlan)> {
    let samples = assemble_calls(executed.clone().in_use(), assembler).ok()?;
    let (sample, executions) = samples.into_iter().find(|(sample, _)| sample.task == Task::Induction.as_str())?;
    let Sample { prompt, function_name, code, given, shown, .. } = sample;
    let indices = executed.used_indices();
    let rows = executions.into_iter().map(|at| indices[at]).collect();
    Some((prompt, PromptPlan { function_name, code, given, rows, shown }))
}

/// The sample of a plan, as far as it is needed to score an answer.
pub fn planned(executed: &ExecutedFunction, plan: &PromptPlan) -> Sample {
    let mut executed = executed.clone();
    make_readable(&mut executed);
    let example = |row: &usize| Some(ExecutedExample::new((*row, executed.executions.get(*row)?))?.to_record());
    let PromptPlan { function_name, code, given, shown, .. } = plan.clone();
    let examples = plan.rows.iter().filter_map(example).collect();
    Sample { task: Task::Induction.as_str().into(), function_name, code, given, examples, shown, ..Sample::default() }
}
