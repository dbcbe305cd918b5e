//! The rules that reject functions which would make bad samples. If several apply, the first one is the reason.

use basics::profile::Profile;
use inputs::parameter_types;
use python::{
    literals::{is_literal, repr},
    presentation::{has_stand_in, interpreter_detail, triviality, unused_parameters},
};
use records::{Outcome, reason::Reason};

use super::{candidate::Candidate, program::Program, settings::MIN_EXAMPLES, side_effects::side_effects};

pub(crate) struct Rule {
    /// The reason of the rejection. It is also the rule's name in `--skip-filters`.
    pub reason: Reason,
    /// Returns the detail of the rejection if the rule applies.
    pub check: fn(&Candidate<'_>) -> Option<String>,
}

/// The rules of the strict profile, without those that depend on what a prompt shows.
const STRICT: [Rule; 12] = [
    Rule { reason: Reason::NothingReturned, check: nothing_returned },
    Rule { reason: Reason::UndefinedName, check: undefined_name },
    Rule { reason: Reason::GlobalState, check: global_state },
    Rule { reason: Reason::Unstable, check: unstable },
    Rule { reason: Reason::TooFewExamples, check: too_few_examples },
    Rule { reason: Reason::ConstantOutput, check: constant_output },
    Rule { reason: Reason::OnlyNone, check: only_none },
    Rule { reason: Reason::Identity, check: identity },
    Rule { reason: Reason::Trivial, check: |it| triviality(&it.program.source, &it.program.function_name) },
    Rule { reason: Reason::SideEffects, check: side_effects },
    Rule { reason: Reason::GuessedInputs, check: guessed_inputs },
    Rule { reason: Reason::Unmeasured, check: unmeasured },
];

/// The only rule of the published dataset.
const REFERENCE: [Rule; 1] = [Rule { reason: Reason::NothingReturned, check: nothing_returned }];

pub(crate) fn rules_of(profile: Profile) -> &'static [Rule] {
    match profile {
        Profile::Strict => &STRICT,
        Profile::Reference => &REFERENCE,
    }
}

/// Checks all executions, because an example may have been dropped although it returned a value.
fn nothing_returned(candidate: &Candidate<'_>) -> Option<String> {
    let executions = &candidate.executed.executions;
    let has_returned = executions.iter().any(|execution| matches!(execution.outcome, Outcome::Return(_)));
    let first = || match executions.first().map(|execution| &execution.outcome) {
        Some(Outcome::Error(error)) => format!("; the first one raised {:.200}", error.text()),
        _ => String::new(),
    };
    (!has_returned).then(|| format!("none of {} examples returned a value{}", executions.len(), first()))
}

fn undefined_name(candidate: &Candidate<'_>) -> Option<String> {
    if let Some(name) = candidate.program.undefined_names.first() {
        return Some(format!("the answer reads `{name}`, which nothing in it defines"));
    }
    candidate.executed.executions.iter().find_map(|execution| match &execution.outcome {
        Outcome::Error(error)
            if !error.explicit
                && matches!(error.class.as_str(), "NameError" | "ImportError" | "ModuleNotFoundError") =>
        {
            Some(format!("{}: {}", error.class, error.message))
        }
        _ => None,
    })
}

fn global_state(candidate: &Candidate<'_>) -> Option<String> {
    let names = &candidate.program.assigned_globals;
    (!names.is_empty()).then(|| format!("assigns the global `{}`", names.join("`, `")))
}

fn unstable(candidate: &Candidate<'_>) -> Option<String> {
    let is_unstable = candidate.executed.stable == Some(false);
    is_unstable
        .then(|| "a second execution under other conditions gave other outcomes".to_owned())
        .or_else(|| Some(format!("`{}` depends on the interpreter", interpreter_detail(&candidate.program.source)?)))
}

/// An exception counts as an example only if the function raises it itself.
fn too_few_examples(candidate: &Candidate<'_>) -> Option<String> {
    let returning = candidate.returning_examples().count();
    let explicit = candidate.explicit_error_count();
    if returning > 0 && returning + explicit >= MIN_EXAMPLES {
        return None;
    }
    let mut detail = format!("{returning} distinct examples return and {explicit} raise on purpose; 3 are needed");
    for (reason, count) in &candidate.dropped {
        detail.push_str(&format!("; {count} dropped: {}", reason.as_str()));
    }
    Some(detail)
}

fn constant_output(candidate: &Candidate<'_>) -> Option<String> {
    let mut examples = candidate.returning_examples();
    let first = examples.next()?;
    let is_constant =
        examples.all(|example| example.outcome_key == first.outcome_key) && candidate.explicit_error_count() == 0;
    is_constant.then(|| format!("all {} outputs are the same", candidate.returning_examples().count()))
}

fn only_none(candidate: &Candidate<'_>) -> Option<String> {
    let is_none = candidate.returning_examples().all(|example| example.outcome_key == "None");
    is_none.then(|| format!("all {} outputs are None", candidate.returning_examples().count()))
}

/// Applies if every example that returns a value returns the same parameter unchanged.
fn identity(candidate: &Candidate<'_>) -> Option<String> {
    let parameters = candidate.returning_examples().map(|example| example.arguments.len()).min()?;
    let is_returned = |parameter: usize| {
        let mut examples = candidate.returning_examples();
        examples.all(|example| repr::canonical(&example.arguments[parameter].1) == example.outcome_key)
    };
    let parameter = (0..parameters).find(|parameter| is_returned(*parameter))?;
    let name = &candidate.returning_examples().next()?.arguments[parameter].0;
    Some(format!("`{name}` comes back unchanged in all {} examples", candidate.returning_examples().count()))
}

/// Applies if rules cannot know what a caller passes.
fn guessed_inputs(candidate: &Candidate<'_>) -> Option<String> {
    let Candidate { examples, program: Program { source, function_name, .. }, .. } = candidate;
    if !candidate.has_guessed_inputs() {
        return None;
    }
    let unused = unused_parameters(source, function_name);
    let parameters = parameter_types(source, function_name).unwrap_or_default();
    let unknown = parameters.iter().find(|it| !it.is_optional && (it.needs_stand_in() || unused.contains(&it.name)));
    let is_stand_in = |source: &str| !is_literal(source) && has_stand_in(source);
    let stand_in = examples.iter().flat_map(|example| example.arguments).find(|(_, source)| is_stand_in(source));
    let name = unknown.map(|parameter| &parameter.name).or(stand_in.map(|(name, _)| name))?;
    Some(format!("rules cannot tell what callers pass as `{name}`"))
}

fn unmeasured(candidate: &Candidate<'_>) -> Option<String> {
    candidate.executed.mutants.as_ref()?.is_empty().then(|| "no mutant could be run".to_owned())
}
