//! Uses *known calls* as example inputs. These are the calls that people wrote in docstrings, tests and other code.

use records::{Function, GeneratedInputs, Origin};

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
    // A known call with this origin is only a hint: it lacks arguments, or calls a related function.
    let complete = function.calls.iter().filter(|call| call.origin != Origin::Rules);
    complete.map(|call| format!("dict({})", python::keyword_arguments(&call.arguments))).collect()
}

/// Adds the complete known calls that the examples lack.
pub(crate) fn add_to(inputs: &mut GeneratedInputs) {
    let calls = entries(&inputs.function);
    if !calls.is_empty()
        && let Some(examples) = python::merged(&inputs.examples, &python::examples_code(calls))
    {
        inputs.examples = examples;
    }
}
