//! The stability check: repeats the calls of a function under other conditions, and compares the outcomes.

use python::literals::Value;
use records::Outcome;

use crate::{
    job::{Job, Run},
    report::Call,
};

/// The second run may use this many times the CPU time of the first, because it also records executed lines.
const SECOND_RUN_LIMIT_FACTOR: u32 = 10;

/// A sum over a set of floats may differ by this much in another order. Rewards allow more.
const ROUNDING: f64 = 1e-13;

/// Returns the job that repeats `first_calls` in reverse order and under other conditions. Calls that hit a limit are left
/// out: no sample shows them, and they take the longest.
pub(crate) fn second_job<'a>(job: &Job<'a>, first_calls: &[Call]) -> Job<'a> {
    let within_limits = first_calls.iter().rev().filter(|call| !has_hit_limit(call));
    Job {
        run: Run::Second,
        cpu_limit: job.cpu_limit * SECOND_RUN_LIMIT_FACTOR,
        example_indices: Some(within_limits.map(|call| call.index).collect()),
        ..job.clone()
    }
}

/// Whether each of `first_calls` that stayed within the limits was repeated with the same outcome.
pub(crate) fn is_stable(first_calls: &[Call], second_calls: &[Call]) -> bool {
    first_calls.iter().filter(|first| !has_hit_limit(first)).all(|first| {
        let second = second_calls.iter().find(|second| second.index == first.index);
        second.is_some_and(|second| has_same_outcome(first, second))
    })
}

fn has_hit_limit(call: &Call) -> bool {
    matches!(call.outcome, Outcome::Limit(_))
}

/// Whether both runs of a call had the same outcome. Values are compared by content: the order in sets and dicts does
/// not matter, the order in lists does.
fn has_same_outcome(first: &Call, second: &Call) -> bool {
    match (&first.outcome, &second.outcome) {
        (Outcome::Return(first_repr), Outcome::Return(second_repr)) => {
            if first_repr == second_repr || first.canonical == second.canonical {
                return true;
            }

            // The canonical form from the sandbox does not sort sets inside of objects, such as a dataclass. Sorting
            // them in the text does, but it must not be applied to an `OrderedDict`, whose order is part of its value.
            !first_repr.contains("OrderedDict(")
                && Value::parse(first_repr).equals(&Value::parse(second_repr), ROUNDING)
        }
        (Outcome::Error(first_error), Outcome::Error(second_error)) => {
            // Up to Python 3.11, recording lines changes the recursion depth and with it the message of this error.
            let may_message_differ = first_error.class == "RecursionError";
            first_error.class == second_error.class
                && (may_message_differ || first_error.message == second_error.message)
        }
        (first_outcome, second_outcome) => first_outcome == second_outcome,
    }
}
