//! Compares a mended function with its original. The reviewer says that there is a bug, and the interpreter what has changed.

use std::collections::BTreeSet;

use python::{
    equality::{DEFAULT_TOLERANCE, Equality},
    keyword_arguments,
};
use records::{Call, Execution, Origin, Outcome};

use crate::table::is_intended;

/// `prompts/review.jinja` asks for these words if a fix must change the kind of result.
const WRONG_TYPE: &str = "wrong type";

/// The calls whose results a fix has changed, or why it is refused. `reason` is the reviewer's.
pub fn changed_calls(original: &[Execution], mended: &[Execution], reason: &str) -> Result<Vec<Call>, String> {
    let mut changed = Vec::new();
    let knows_none = original.iter().any(|call| matches!(&call.outcome, Outcome::Return(repr) if repr == "None"));
    for (old, new) in original.iter().zip(mended).filter(|(old, new)| !is_same(old, new)) {
        let call = keyword_arguments(&old.arguments);
        if matches!(old.origin, Some(Origin::Doctest | Origin::Test)) && is_intended(old) {
            return Err(format!("it changes the result of a test of the project: {call:.200}"));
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
    let known = kinds(original);
    let may_differ = known.is_empty() || reason.to_lowercase().contains(WRONG_TYPE);
    match kinds(&mended[..mended.len().min(original.len())]).difference(&known).next() {
        Some(kind) if !may_differ => Err(format!("it returns {kind:.50}, which the original never does")),
        _ => Ok(changed),
    }
}

fn is_same(old: &Execution, new: &Execution) -> bool {
    match (&old.outcome, &new.outcome) {
        (Outcome::Return(before), Outcome::Return(after)) => {
            let equality = Equality::new("", "", std::iter::empty(), DEFAULT_TOLERANCE);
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
    let values =
        calls.iter().filter_map(|call| if let Outcome::Return(repr) = &call.outcome { Some(repr) } else { None });
    values.filter(|repr| *repr != "None").map(|repr| kind_of(repr)).collect()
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
