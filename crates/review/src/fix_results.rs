//! Compares the results of a fix with those of the original function, and decides whether the fix is acceptable.
//!
//! The reviewer's fix is not taken on trust. It must change the result of some call, must agree with the tests of the
//! project that the function comes from, and must not make any call worse.

use std::collections::BTreeSet;

use assemble::review::test_of;
use python::{
    equality::{DEFAULT_TOLERANCE, Equality},
    keyword_arguments,
    literals::Value,
};
use records::{Call, ExecutedFunction, Execution, Function, Origin, Outcome};

use crate::calls::{has_intended_outcome, returned_value};

/// `prompts/judge.jinja` asks the reviewer to use these words if a fix must change the kind of result.
const WRONG_TYPE: &str = "wrong type";

/// Tests often round the floats that they expect, or compare them with `approx`.
const TOLERANCE_OF_TESTS: f64 = 1e-6;

/// Returns the calls for which a fix returns a new value, or why the fix is refused.
///
/// `original` has the results of the original on the calls of the fix, and `bug_description` is the reviewer's
/// sentence.
pub fn changed_calls(
    original: &[Execution],
    fix: &ExecutedFunction,
    bug_description: &str,
) -> Result<Vec<Call>, String> {
    // The two empty strings stand for the function's code and name, which are optional. The comparison is set up from
    // the original's results alone.
    let equality = Equality::new("", "", original.iter().filter_map(returned_value), DEFAULT_TOLERANCE);
    let original_returns_none = original.iter().any(|call| returned_value(call) == Some("None"));

    let mut changed = Vec::new();
    for (old, new) in original.iter().zip(&fix.executions) {
        if has_same_outcome(old, new, &equality) {
            continue;
        }

        check_change(old, new, &fix.function, original_returns_none)
            .map_err(|problem| format!("{problem}: {:.200}", keyword_arguments(&old.arguments)))?;
        if returned_value(new).is_some() {
            changed.push(new.arguments.clone());
        }
    }

    if changed.is_empty() {
        return Err("it changes the result of no call".into());
    }
    check_kinds_of_results(original, fix, bug_description)?;
    Ok(changed)
}

fn has_same_outcome(old: &Execution, new: &Execution, equality: &Equality) -> bool {
    match (&old.outcome, &new.outcome) {
        (Outcome::Return(before), Outcome::Return(after)) => {
            // The two closures say that no class in either result counts as a named tuple.
            equality.holds([before, after], [&|_| false, &|_| false], &old.input)
        }
        // The messages of exceptions may differ.
        (Outcome::Error(before), Outcome::Error(after)) => {
            before.class == after.class && before.explicit == after.explicit
        }
        (before, after) => before == after,
    }
}

/// Checks one call whose outcome the fix has changed.
fn check_change(
    old: &Execution,
    new: &Execution,
    function: &Function,
    original_returns_none: bool,
) -> Result<(), &'static str> {
    if let Some(expected) = test_of(function, &old.arguments).and_then(|test| test.expected.as_deref()) {
        return if returns_expected(new, expected) { Ok(()) } else { Err("it fails a test of the project") };
    }
    // If it is unknown what a test of the project expects, the result of the original counts as right.
    if old.origin.is_some_and(Origin::is_test) && has_intended_outcome(old) {
        return Err("it changes the result of a test of the project");
    }

    let old_value = returned_value(old);
    let new_value = returned_value(new);
    if old_value.is_some() && new_value == Some("None") && !original_returns_none {
        return Err("it returns None, which the original never does");
    }
    if old_value.is_some() && new_value.is_none() {
        return Err("it fails where the original returns a value");
    }
    if has_intended_outcome(old) && !has_intended_outcome(new) {
        return Err("it adds a crash");
    }
    Ok(())
}

fn returns_expected(call: &Execution, expected: &str) -> bool {
    let Some(value) = returned_value(call) else { return false };
    Value::parse_as_number(value).equals(&Value::parse_as_number(expected), TOLERANCE_OF_TESTS)
}

/// Refuses a fix that returns a kind of result which the original never returns, and which no test of the project
/// expects. A new kind is allowed if the original returns no values at all, or if the reviewer says that the bug is a
/// result of the wrong type.
fn check_kinds_of_results(original: &[Execution], fix: &ExecutedFunction, bug_description: &str) -> Result<(), String> {
    let mut known_kinds = kinds_of_results(original);
    if known_kinds.is_empty() || bug_description.to_lowercase().contains(WRONG_TYPE) {
        return Ok(());
    }
    let expected_results = fix.function.calls.iter().filter_map(|call| call.expected.as_deref());
    known_kinds.extend(expected_results.map(kind_of));

    // A search may have added calls to the fix, on which the original has not run.
    let shared_count = fix.executions.len().min(original.len());
    match kinds_of_results(&fix.executions[..shared_count]).difference(&known_kinds).next() {
        Some(kind) => Err(format!("it returns {kind:.50}, which the original never does")),
        None => Ok(()),
    }
}

/// `None` does not count as a kind, because it often stands for a missing `return`.
fn kinds_of_results(calls: &[Execution]) -> BTreeSet<&str> {
    calls.iter().filter_map(returned_value).filter(|repr| *repr != "None").map(kind_of).collect()
}

/// Names the kind of the value with this `repr`. For an object such as `Point(1, 2)`, that is the name of its class.
fn kind_of(repr: &str) -> &str {
    match repr.chars().next() {
        Some('\'' | '"') => return "a text",
        Some('[') => return "a list",
        Some('(') => return "a tuple",
        Some('{') => return "a dict or a set",
        Some('<') => return "an object",
        _ => {}
    }

    let name = repr.split(['(', '\'', '"']).next().unwrap_or_default();
    let is_number = repr.parse::<f64>().is_ok() || name.starts_with("np.float") || name.starts_with("np.int");
    match name {
        "set" | "Counter" | "defaultdict" => "a dict or a set",
        "True" | "False" | "np.bool" => "a truth value",
        _ if is_number => "a number",
        _ => name,
    }
}
