//! Compares the results of a function with those that the doctests and tests of its project expect.
//!
//! If they differ, either the function has a bug or its copy is not true to it. Both make a bad sample.

use inputs::Input;
use python::{Variadic, equality::as_literal, keyword_arguments, literals::Literal};
use records::{Call, ExecutedFunction, Execution, Function, KnownCall, Origin, Outcome, reason::Reason};

use crate::assembler::Assembler;

/// Tests often compare floats with `approx` or `assertAlmostEqual`.
const TOLERANCE: f64 = 1e-6;

/// Returns the call of a test or doctest that has these arguments, and says what it expects.
pub fn test_of<'f>(function: &'f Function, arguments: &Call) -> Option<&'f KnownCall> {
    let mut tests = function.calls.iter().filter(|test| test.expected.is_some()).peekable();
    tests.peek()?;
    let variadic = Variadic::of(&function.code, &function.name);
    let input = Input::parse(arguments)?;

    tests.find(|test| {
        let mut arguments = test.arguments.clone();
        if let Some(variadic) = &variadic {
            variadic.spread(&mut arguments);
        }
        Input::parse(&arguments).as_ref() == Some(&input)
    })
}

/// Returns what a test expects of this call, if the call certainly does not return that.
pub(crate) fn unmet_expectation<'f>(function: &'f Function, call: &Execution) -> Option<&'f str> {
    if !function.calls.iter().any(|test| test.is_binding) {
        return None;
    }
    let test = test_of(function, &call.arguments).filter(|test| test.is_binding)?;
    let source = test.expected.as_deref()?;

    let is_met = match &call.outcome {
        // The output of a doctest also has what the call prints.
        _ if call.effects.prints && test.origin == Origin::Doctest => return None,
        // A project may let its doctests ignore spaces.
        Outcome::Return(repr)
            if test.origin == Origin::Doctest && repr.split_whitespace().eq(source.split_whitespace()) =>
        {
            true
        }
        Outcome::Return(repr) => meets(&as_literal(repr)?, &Literal::parse(source)?),
        Outcome::Error(_) => false,
        Outcome::Limit(_) => return None,
    };
    (!is_met).then_some(source)
}

/// Describes the first call that fails a test. A call counts even if a review has dropped it.
pub fn failed_own_test(executed: &ExecutedFunction, assembler: &Assembler) -> Option<String> {
    if !assembler.is_strict() || assembler.skips(Reason::FailsOwnTest) {
        return None;
    }

    executed.executions.iter().find_map(|call| {
        let expected = unmet_expectation(&executed.function, call)?;
        let result = match &call.outcome {
            Outcome::Error(error) => format!("raises {}", error.class),
            Outcome::Return(repr) => format!("returns {repr:.200}"),
            Outcome::Limit(_) => return None,
        };

        let arguments = keyword_arguments(&call.arguments);
        Some(format!("{}({arguments:.200}) {result}, but the project expects {expected:.200}", executed.function.name))
    })
}

fn meets(result: &Literal, expected: &Literal) -> bool {
    match expected {
        // `assert f(x)` is recorded as expecting `True`.
        Literal::Bool(truth) => is_true(result) == *truth,
        _ => are_equal(result, expected),
    }
}

fn is_true(value: &Literal) -> bool {
    match value {
        Literal::None => false,
        Literal::Str(text) => !text.is_empty(),
        Literal::Bytes(bytes) => !bytes.is_empty(),
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => !items.is_empty(),
        Literal::Dict(entries) => !entries.is_empty(),
        other => number(other) != Some(0.0),
    }
}

/// Compares as Python's `==` does, but an expected float may be rounded.
fn are_equal(result: &Literal, expected: &Literal) -> bool {
    match (result, expected) {
        (Literal::List(items), Literal::List(wanted)) | (Literal::Tuple(items), Literal::Tuple(wanted)) => {
            items.len() == wanted.len() && items.iter().zip(wanted).all(|(item, other)| are_equal(item, other))
        }
        (Literal::Set(items), Literal::Set(wanted)) => {
            let has_all =
                |one: &[Literal], other: &[Literal]| one.iter().all(|it| other.iter().any(|item| are_equal(item, it)));
            has_all(items, wanted) && has_all(wanted, items)
        }
        (Literal::Dict(entries), Literal::Dict(wanted)) => {
            let is_wanted = |(key, value): &(Literal, Literal)| {
                wanted.iter().any(|(other_key, other)| are_equal(key, other_key) && are_equal(value, other))
            };
            entries.len() == wanted.len() && entries.iter().all(is_wanted)
        }
        (Literal::Int(result), Literal::Int(expected)) => result == expected,
        _ => match (number(result), number(expected)) {
            (Some(result), Some(expected)) => is_near(result, expected),
            _ => result == expected,
        },
    }
}

fn number(value: &Literal) -> Option<f64> {
    match value {
        Literal::Bool(truth) => Some(f64::from(*truth)),
        Literal::Int(integer) => Some(*integer as f64),
        Literal::Float(float) => Some(*float),
        _ => None,
    }
}

/// A docstring may show `0.33` for a third. A float no longer knows its trailing zeros, so two decimals are assumed.
fn is_near(result: f64, expected: f64) -> bool {
    let decimals = expected.to_string().split_once('.').map_or(0, |(_, fraction)| fraction.len()).max(2);
    let is_rounded = expected != 0.0 && format!("{result:.decimals$}") == format!("{expected:.decimals$}");
    is_rounded || (result - expected).abs() <= TOLERANCE * expected.abs().max(1.0)
}
