//! The filters that reject functions which would make bad samples. If several apply, the first one is the reason.
//!
//! A filter applies if it rejects the function. The profile selects the filters. Inputs count as guessed if no person
//! or model has written them, as with those of the built-in writer.

use basics::profile::Profile;
use inputs::parameter_types;
use presentation::{has_stand_in, interpreter_detail, triviality, unused_parameters};
use python::literals::{is_literal, repr};
use records::{ExecutedFunction, Outcome, Rejection, reason::Reason};

use super::{
    candidate::SampleCandidate, executed_example::ExecutedExample, program::PreparedProgram, settings::MIN_EXAMPLES,
    side_effects::side_effects,
};

pub(crate) struct Filter {
    /// The reason of the rejection. It is also the filter's name in `--skip-filters`.
    pub reason: Reason,
    /// Returns the detail of the rejection if the filter applies.
    pub check: fn(&SampleCandidate<'_>) -> Option<String>,
}

/// The reason and the detail for the rejection of a function.
pub(crate) struct FailedCheck {
    pub reason: Reason,
    pub detail: String,
}

impl FailedCheck {
    pub fn rejecting(self, executed: &ExecutedFunction) -> Box<Rejection> {
        Box::new(Rejection::of(executed, self.reason, self.detail))
    }
}

/// The filters of the strict profile, without those that depend on what a prompt shows.
const STRICT: [Filter; 13] = [
    Filter { reason: Reason::NothingReturned, check: nothing_returned },
    Filter { reason: Reason::UndefinedName, check: undefined_name },
    Filter { reason: Reason::GlobalState, check: global_state },
    Filter { reason: Reason::Unstable, check: unstable },
    Filter { reason: Reason::HiddenFields, check: hidden_fields },
    Filter { reason: Reason::TooFewExamples, check: too_few_examples },
    Filter { reason: Reason::ConstantOutput, check: constant_output },
    Filter { reason: Reason::OnlyNone, check: only_none },
    Filter { reason: Reason::Identity, check: identity },
    Filter { reason: Reason::Trivial, check: trivial },
    Filter { reason: Reason::SideEffects, check: side_effects },
    Filter { reason: Reason::GuessedInputs, check: guessed_inputs },
    Filter { reason: Reason::Unmeasured, check: unmeasured },
];

/// The only filter of the published dataset.
const REFERENCE: [Filter; 1] = [Filter { reason: Reason::NothingReturned, check: nothing_returned }];

/// A call of a `trivial` function with up to this many steps leaves nothing to follow.
const MAX_TRIVIAL_STEPS: u32 = 2;

/// Whether the filter for this reason also rejects the deductions and abductions of a function.
pub(crate) fn applies_to_questions(reason: Reason, candidate: &SampleCandidate<'_>) -> bool {
    match reason {
        Reason::HiddenFields | Reason::SideEffects | Reason::GuessedInputs | Reason::Unmeasured => false,
        // A wrapper of a helper has as much to follow as the helper.
        Reason::Trivial => candidate.executed.executions.iter().all(|call| call.steps <= Some(MAX_TRIVIAL_STEPS)),
        _ => true,
    }
}

pub(crate) fn filters_of(profile: Profile) -> &'static [Filter] {
    match profile {
        Profile::Strict => &STRICT,
        Profile::Reference => &REFERENCE,
    }
}

/// Applies if no call returns a value. It reads all executions, because an example may have been dropped although it
/// returned one.
fn nothing_returned(candidate: &SampleCandidate<'_>) -> Option<String> {
    let executions = &candidate.executed.executions;
    if executions.iter().any(|call| matches!(call.outcome, Outcome::Return(_))) {
        return None;
    }

    let mut detail = format!("none of {} examples returned a value", executions.len());
    if let Some(first) = executions.first()
        && let Outcome::Error(error) = &first.outcome
    {
        detail += &format!("; the first one raised {:.200}", error.text());
    }
    Some(detail)
}

/// Applies if the syntax tree or a crashed call shows that a name or a module is missing.
fn undefined_name(candidate: &SampleCandidate<'_>) -> Option<String> {
    if let Some(name) = candidate.program.undefined_names.first() {
        return Some(format!("the answer reads `{name}`, which nothing in it defines"));
    }

    for call in &candidate.executed.executions {
        let Outcome::Error(error) = &call.outcome else { continue };
        let is_about_name = matches!(error.class.as_str(), "NameError" | "ImportError" | "ModuleNotFoundError");
        if is_about_name && !error.explicit {
            return Some(format!("{}: {}", error.class, error.message));
        }
    }
    None
}

fn global_state(candidate: &SampleCandidate<'_>) -> Option<String> {
    let names = &candidate.program.assigned_globals;
    if names.is_empty() {
        return None;
    }
    Some(format!("assigns the global `{}`", names.join("`, `")))
}

fn unstable(candidate: &SampleCandidate<'_>) -> Option<String> {
    if candidate.executed.stable == Some(false) {
        return Some(
            "a second execution gave other outcomes, with another order of sets and calls, seed, date and time zone"
                .to_owned(),
        );
    }

    let detail = interpreter_detail(&candidate.program.source)?;
    Some(format!("`{detail}` depends on the interpreter"))
}

/// Results are compared by their `repr`, so an answer could put anything into such a field.
fn hidden_fields(candidate: &SampleCandidate<'_>) -> Option<String> {
    let hides_fields = |example: &&ExecutedExample| candidate.executed.executions[example.index].effects.hides_fields;
    let example = candidate.examples.iter().find(hides_fields)?;
    Some(format!("the result {:.200} does not show all its fields", example.outcome_key))
}

/// An exception counts as an example only if the function raises it itself.
fn too_few_examples(candidate: &SampleCandidate<'_>) -> Option<String> {
    let returning = candidate.returning_examples().count();
    let raising = candidate.explicit_error_count();
    if returning > 0 && returning + raising >= MIN_EXAMPLES {
        return None;
    }

    let mut detail = format!("{returning} distinct examples return and {raising} raise on purpose; 3 are needed");
    for (reason, count) in &candidate.dropped {
        detail += &format!("; {count} dropped: {}", reason.as_str());
    }
    Some(detail)
}

/// Applies if all examples return the same value, and none raises an exception on purpose.
fn constant_output(candidate: &SampleCandidate<'_>) -> Option<String> {
    let mut examples = candidate.returning_examples();
    let first = examples.next()?;
    let has_other_output = examples.any(|example| example.outcome_key != first.outcome_key);
    if has_other_output || candidate.explicit_error_count() > 0 {
        return None;
    }

    Some(format!("all {} outputs are the same", candidate.returning_examples().count()))
}

fn only_none(candidate: &SampleCandidate<'_>) -> Option<String> {
    let returns_only_none = candidate.returning_examples().all(|example| example.outcome_key == "None");
    returns_only_none.then(|| format!("all {} outputs are None", candidate.returning_examples().count()))
}

/// Applies if every example that returns a value returns the same parameter unchanged.
fn identity(candidate: &SampleCandidate<'_>) -> Option<String> {
    let fewest_arguments = candidate.returning_examples().map(|example| example.arguments.len()).min()?;
    let is_always_returned = |&position: &usize| {
        candidate.returning_examples().all(|example| {
            let (_, source) = &example.arguments[position];
            repr::canonical(source) == example.outcome_key
        })
    };
    let position = (0..fewest_arguments).find(is_always_returned)?;

    let (name, _) = &candidate.returning_examples().next()?.arguments[position];
    Some(format!("`{name}` comes back unchanged in all {} examples", candidate.returning_examples().count()))
}

fn trivial(candidate: &SampleCandidate<'_>) -> Option<String> {
    triviality(&candidate.program.source, &candidate.program.function_name)
}

/// Applies if all inputs are guessed, and the built-in writer cannot know what real callers pass for some parameter.
fn guessed_inputs(candidate: &SampleCandidate<'_>) -> Option<String> {
    if !candidate.has_guessed_inputs() {
        return None;
    }

    let name = parameter_of_unknown_type(candidate.program).or_else(|| parameter_with_stand_in(candidate))?;
    Some(format!("rules cannot tell what callers pass as `{name}`"))
}

/// Finds a required parameter that the code does not use, or for which the built-in writer needs a stand-in.
fn parameter_of_unknown_type(program: &PreparedProgram) -> Option<String> {
    let unused = unused_parameters(&program.source, &program.function_name);
    let parameters = parameter_types(&program.source, &program.function_name).unwrap_or_default();

    let mut required = parameters.into_iter().filter(|parameter| !parameter.is_optional);
    let unknown = required.find(|parameter| parameter.needs_stand_in() || unused.contains(&parameter.name))?;
    Some(unknown.name)
}

/// Finds a parameter for which some example passes a stand-in.
fn parameter_with_stand_in(candidate: &SampleCandidate<'_>) -> Option<String> {
    let mut arguments = candidate.examples.iter().flat_map(|example| example.arguments);
    let (name, _) = arguments.find(|(_, source)| !is_literal(source) && has_stand_in(source))?;
    Some(name.clone())
}

/// Applies if the run asked for mutants, but none could be run.
fn unmeasured(candidate: &SampleCandidate<'_>) -> Option<String> {
    let mutants = candidate.executed.mutants.as_ref()?;
    mutants.is_empty().then(|| "no mutant could be run".to_owned())
}
