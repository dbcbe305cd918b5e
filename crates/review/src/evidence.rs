//! Compares a mended function with its original. The reviewer says that there is a bug, and the interpreter what has changed.

use std::collections::BTreeSet;

use inputs::Input;
use python::{
    Variadic,
    equality::{DEFAULT_TOLERANCE, Equality},
    keyword_arguments,
    literals::Value,
};
use records::{Call, ExecutedFunction, Execution, Function, Origin, Outcome};

use crate::table::is_intended;

/// `prompts/review.jinja` asks for these words if a fix must change the kind of result.
const WRONG_TYPE: &str = "wrong type";

/// Tests often round the floats that they expect, or compare them with `approx`.
const TOLERANCE_OF_TESTS: f64 = 1e-6;

/// The calls whose results a fix has changed, or why it is refused. `reason` is the reviewer's.
pub fn changed_calls(original: &[Execution], fix: &ExecutedFunction, reason: &str) -> Result<Vec<Call>, String> {
    let mended = &fix.executions[..];
    let equality = Equality::new("", "", returned_values(original), DEFAULT_TOLERANCE);

    let mut changed = Vec::new();
    let knows_none = original.iter().any(|call| matches!(&call.outcome, Outcome::Return(repr) if repr == "None"));
    for (old, new) in original.iter().zip(mended).filter(|(old, new)| !is_same(old, new, &equality)) {
        let call = keyword_arguments(&old.arguments);
        match expected_by_test(&fix.function, &old.arguments) {
            Some(expected) if returns(new, expected) => {
                changed.push(new.arguments.clone());
                continue;
            }
            Some(_) => return Err(format!("it fails a test of the project: {call:.200}")),
            None if old.origin.is_some_and(Origin::is_test) && is_intended(old) => {
                return Err(format!("it changes the result of a test of the project: {call:.200}"));
            }
            None => {}
        }
        match (&old.outcome, &new.outcome) {
            (Outcome::Return(_), Outcome::Return(repr)) if repr == "None" && !knows_none => {
                return Err(format!("it returns None, which the original never does: {call:.200}"));
            }
            (_, Outcome::Return(_)) => changed.push(new.arguments.clone()),
            (Outcome::Return(_), _) => return Err(format!("it fails where the original returns a value: {call:.200}")),
            _ if is_intended(old) && !is_intended(new) => return Err(format!("it adds a crash: {call:.200}")),
            _ => {}
        }
    }
    if changed.is_empty() {
        return Err("it changes the result of no call".into());
    }
    let mut known = kinds(original);
    let may_differ = known.is_empty() || reason.to_lowercase().contains(WRONG_TYPE);
    known.extend(fix.function.calls.iter().filter_map(|call| call.expected.as_deref()).map(kind_of));
    match kinds(&mended[..mended.len().min(original.len())]).difference(&known).next() {
        Some(kind) if !may_differ => Err(format!("it returns {kind:.50}, which the original never does")),
        _ => Ok(changed),
    }
}

/// The source of the result that a test of the project expects for a call, if that is known.
fn expected_by_test<'f>(function: &'f Function, call: &Call) -> Option<&'f str> {
    let variadic = Variadic::of(&function.code, &function.name);
    let input = Input::parse(call)?;

    function.calls.iter().find_map(|known| {
        let mut arguments = known.arguments.clone();
        variadic.iter().for_each(|variadic| variadic.spread(&mut arguments));
        known.expected.as_deref().filter(|_| Input::parse(&arguments).as_ref() == Some(&input))
    })
}

fn returns(call: &Execution, expected: &str) -> bool {
    let Outcome::Return(result) = &call.outcome else { return false };
    Value::parse_as_number(result).equals(&Value::parse_as_number(expected), TOLERANCE_OF_TESTS)
}

fn returned_values(calls: &[Execution]) -> impl Iterator<Item = &str> {
    calls.iter().filter_map(|call| if let Outcome::Return(repr) = &call.outcome { Some(repr.as_str()) } else { None })
}

fn is_same(old: &Execution, new: &Execution, equality: &Equality) -> bool {
    match (&old.outcome, &new.outcome) {
        (Outcome::Return(before), Outcome::Return(after)) => {
            equality.holds([before, after], [&|_| false, &|_| false], &old.input)
        }
        (Outcome::Error(before), Outcome::Error(after)) => {
            (&before.class, before.explicit) == (&after.class, after.explicit)
        }
        (before, after) => before == after,
    }
}

/// The kinds of the results. `None` is no kind, because it often stands for a missing `return`.
fn kinds(calls: &[Execution]) -> BTreeSet<&str> {
    returned_values(calls).filter(|repr| *repr != "None").map(kind_of).collect()
}

fn kind_of(repr: &str) -> &str {
    let name = repr.split(['(', '\'', '"']).next().unwrap_or_default();
    match (repr.chars().next(), name) {
        (Some('\'' | '"'), _) => "a text",
        (Some('['), _) => "a list",
        (Some('('), _) => "a tuple",
        (Some('{'), _) | (_, "set" | "Counter" | "defaultdict") => "a dict or a set",
        (_, "True" | "False" | "np.bool") => "a truth value",
        _ if repr.parse::<f64>().is_ok() || name.starts_with("np.float") || name.starts_with("np.int") => "a number",
        (Some('<'), _) => "an object",
        _ => name,
    }
}
