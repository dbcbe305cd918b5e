//! The heuristics that write the first inputs of a function without a model. Calls that people wrote come first. They
//! set the domain, to which all further inputs must keep.
//!
//! A record marks a hint with [`Origin::Rules`].

use basics::random::Random;
use python::literals::Literal;
use records::{Function, Origin};

use crate::{
    Input, Parameter, Type,
    domain::{Domain, is_mostly_digits, reversed_bounds, sort},
    draw::pick_if_any,
    facts::ProgramFacts,
    inference::names::words,
    parameter_types, random_arguments,
};

const INPUTS: usize = 20;
/// Maximum number of attempts to write distinct inputs. A single bool allows only two.
const MAX_ATTEMPTS: usize = 80;
/// If at least this many calls are known, nothing is guessed, because changed copies of those calls make better inputs.
const ENOUGH_CALLS: usize = 5;
/// A function with one of these in its name expects sorted lists.
const NEED_SORTED_LISTS: [&str; 8] =
    ["bisect", "binarysearch", "bsearch", "insort", "mergesorted", "searchsorted", "lowerbound", "upperbound"];

/// The known calls of a function, followed by inputs that the heuristics write.
///
/// # Errors
/// The text says why there are none.
pub fn first_inputs(function: &Function, random: &mut Random) -> Result<Vec<Input>, String> {
    let program = function.program();
    let parameters =
        parameter_types(&program, &function.name).map_err(|error| format!("the source cannot be analysed: {error}"))?;
    if parameters.is_empty() {
        return Err("the function has no parameter that can be passed by name".into());
    }

    let mut inputs = complete_calls_of(function);
    if inputs.len() >= ENOUGH_CALLS {
        return Ok(inputs);
    }

    let hints = hints_of(function);
    let domain = Domain::of(&inputs, &parameters, &ProgramFacts::of(&program));
    for _ in 0..MAX_ATTEMPTS {
        let input = guess(function, &parameters, &hints, random);
        if domain.admits(&input) && !inputs.contains(&input) {
            inputs.push(input);
        }
        if inputs.len() == INPUTS {
            break;
        }
    }
    Ok(inputs)
}

/// Returns the complete calls that people wrote.
fn complete_calls_of(function: &Function) -> Vec<Input> {
    let calls = function.calls.iter().filter(|call| call.origin != Origin::Rules);
    calls.filter_map(|call| Input::parse(&call.arguments)).collect()
}

pub(crate) fn hints_of(function: &Function) -> Vec<Input> {
    let hints = function.calls.iter().filter(|call| call.origin == Origin::Rules);
    hints.filter_map(|hint| Input::parse(&hint.arguments)).collect()
}

/// Writes random arguments that fit together. Values from one of the `hints` take the place of most of them.
pub(crate) fn guess(function: &Function, parameters: &[Parameter], hints: &[Input], random: &mut Random) -> Input {
    let mut input = random_arguments(parameters, random);
    sort_where_expected(&mut input, &function.name);
    shorten_zipped_lists(&mut input, parameters);
    take_values_from_hint(&mut input, parameters, hints, random);
    put_bounds_in_order(&mut input);
    input
}

/// Sorts the arguments for which the name of the function or of the parameter suggests it.
fn sort_where_expected(Input(arguments): &mut Input, function_name: &str) {
    let joined_name = words(function_name).concat();
    let sorts_all = NEED_SORTED_LISTS.iter().any(|word| joined_name.contains(word));
    for (parameter, value) in arguments {
        if sorts_all || parameter.starts_with("sorted") || parameter == "heap" {
            sort(value);
        }
    }
}

/// Truncates the lists that the function passes to `zip`, so that all are as long as the shortest one.
fn shorten_zipped_lists(Input(arguments): &mut Input, parameters: &[Parameter]) {
    let mut lists = Vec::new();
    for (name, value) in arguments {
        let is_zipped = parameters.iter().any(|parameter| parameter.name == *name && parameter.is_zipped);
        if is_zipped && let Literal::List(items) = value {
            lists.push(items);
        }
    }

    let shortest = lists.iter().map(|list| list.len()).min().unwrap_or(0);
    for list in lists {
        list.truncate(shortest);
    }
}

/// Chooses a hint, and copies some of its values into the input. The more hints there are, the more values are copied.
fn take_values_from_hint(input: &mut Input, parameters: &[Parameter], hints: &[Input], random: &mut Random) {
    let Some(Input(hinted)) = pick_if_any(hints, random) else { return };
    let percent_copied = (40 + 10 * hints.len()).min(90);

    for (name, value) in hinted {
        // A hint may come from another function's parameter of the same name. A lambda is copied only if this function
        // calls its parameter.
        let is_lambda = matches!(value, Literal::Code { pieces, .. } if pieces[0].starts_with("lambda"));
        let is_called =
            |parameter: &Parameter| parameter.name == *name && matches!(parameter.kind.first(), Type::Function(_));
        if is_lambda && !parameters.iter().any(is_called) {
            continue;
        }

        // The heuristics cannot guess the form of a text that is mostly digits, such as an account number. So such a
        // text is always copied.
        if is_mostly_digits(value) == Some(true) || random.chance(percent_copied) {
            input.set(name, value.clone(), parameters);
        }
    }
}

/// Swaps the values of a lower and an upper bound if the lower one is larger.
fn put_bounds_in_order(input: &mut Input) {
    if let Some((low, high)) = reversed_bounds(input)
        && let Ok([(_, low_value), (_, high_value)]) = input.0.get_disjoint_mut([low, high])
    {
        std::mem::swap(low_value, high_value);
    }
}

/// Whether the valid inputs are obvious from the code. That is the case if each parameter is evidently a boolean, or a
/// number whose name suggests no unit or meaning.
pub fn has_evident_domain(function: &Function) -> bool {
    let is_plain = |parameter: &Parameter| {
        let has_plain_name =
            words(&parameter.name).iter().all(|word| word.len() == 1 || word == "num" || word == "number");
        match parameter.kind {
            Type::Bool => true,
            Type::Int { .. } | Type::Float => {
                has_plain_name && !parameter.text.is_numeric && !parameter.text.is_inspected
            }
            _ => false,
        }
    };
    let is_evident =
        |parameter: &Parameter| parameter.has_evidence && !parameter.has_unknown_class && is_plain(parameter);

    let parameters = parameter_types(&function.program(), &function.name).unwrap_or_default();
    !parameters.is_empty() && parameters.iter().all(is_evident)
}

#[cfg(test)]
mod tests {
    use records::KnownCall;

    use super::*;

    /// The values that `first_inputs` gives to `parameter`. `code` defines `f`, which takes `rows` and that parameter.
    fn values(parameter: &str, code: &str, hint: Option<&str>) -> Vec<String> {
        let call = |hint: &str| KnownCall::hint(vec![(parameter.into(), hint.into())]);
        let function = Function {
            id: "f".into(),
            name: "f".into(),
            parameters: vec!["rows".into(), parameter.into()],
            code: code.into(),
            context: String::new(),
            validation: false,
            lineage: None,
            extraction: None,
            is_mendable: false,
            has_long_context: false,
            calls: hint.map(call).into_iter().collect(),
            meta: Default::default(),
        };
        let inputs = first_inputs(&function, &mut Random::new(1, "")).expect("inputs");
        inputs.iter().filter_map(|input| Some(input.0.iter().find(|(name, _)| name == parameter)?.1.source())).collect()
    }

    #[test]
    fn a_call_over_several_lines_shows_the_type() {
        let code = "import base64\ndef f(rows, a):\n    return (base64  # why\n        .b64encode(a), rows)\n";
        let values = values("a", code, None);
        assert!(values.iter().all(|value| value.starts_with('b')), "{values:?}");
    }

    #[test]
    fn an_annotation_outweighs_a_name() {
        let values = values("number", "def f(rows, number: int | float):\n    return [number, rows]\n", None);
        assert!(
            values.iter().any(|value| value.contains('.')) && !values.iter().all(|value| value.contains('.')),
            "{values:?}"
        );
    }

    #[test]
    fn a_function_from_elsewhere_goes_only_to_a_parameter_that_is_called() {
        let hint = "lambda v: v[0]";
        for (result, is_used) in [("sorted(rows, key=key)", true), ("[key in row for row in rows]", false)] {
            let values = values("key", &format!("def f(rows, key):\n    return {result}\n"), Some(hint));
            assert_eq!(values.iter().any(|value| value == hint), is_used, "{values:?}");
        }
    }
}
