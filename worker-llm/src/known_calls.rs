//! Uses *known calls* as example inputs. These are the calls that people wrote in docstrings, tests and other code.

use python::literals::is_literal;
use records::{Function, GeneratedInputs, KnownCall, Origin};

/// Decides which known calls a function has. With `ignores_calls` it loses them all. Without that setting, a function
/// that has none gets the calls in its docstring.
pub(crate) fn prepare(function: &mut Function, ignores_calls: bool) {
    if ignores_calls {
        function.calls.clear();
    } else if function.calls.is_empty() {
        function.calls = inputs::calls::doctest_calls(function);
    }
}

/// Writes each complete known call as `dict(name=…)`.
pub(crate) fn entries(function: &Function) -> Vec<String> {
    entries_where(function, |_| true)
}

fn entries_where(function: &Function, is_wanted: impl Fn(&KnownCall) -> bool) -> Vec<String> {
    // A known call with this origin is only a hint: it lacks arguments, or calls a related function.
    let complete = function.calls.iter().filter(|call| call.origin != Origin::Rules && is_wanted(call));
    complete.map(|call| format!("dict({})", python::keyword_arguments(&call.arguments))).collect()
}

/// Whether a call says what the function must return, and has only literals, which cannot spoil the other inputs.
pub(crate) fn is_plain_test(call: &KnownCall) -> bool {
    call.is_binding && call.arguments.iter().all(|(_, source)| is_literal(source))
}

/// Adds the wanted complete known calls that the examples lack.
pub(crate) fn add_to(inputs: &mut GeneratedInputs, is_wanted: impl Fn(&KnownCall) -> bool) {
    let calls = entries_where(&inputs.function, is_wanted);
    if !calls.is_empty()
        && let Some(examples) = replies::merged(&inputs.examples, &python::examples_code(calls))
    {
        inputs.examples = examples;
    }
}
