//! Writes the first inputs of a function without a model. Calls that people wrote come first, and set the domain.

use basics::random::Random;
use python::literals::Literal;
use records::{Function, Origin};

use crate::{
    Input, Parameter, Type,
    domain::{Domain, is_mostly_digits, reversed_bounds, sort},
    facts::ProgramFacts,
    inference::names::words,
    parameter_types, random_arguments,
};

const INPUTS: usize = 20;
/// Maximum number of attempts to write distinct inputs. A single bool allows only two.
const MAX_ATTEMPTS: usize = 80;
/// With this many known calls, changed copies of them are better than guesses.
const ENOUGH_CALLS: usize = 5;

/// The known calls of a function, followed by inputs that rules write.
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
    let (mut inputs, hints) = (known_inputs(function, false), known_inputs(function, true));
    if inputs.len() >= ENOUGH_CALLS {
        return Ok(inputs);
    }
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

/// The complete calls that people wrote, or the hints.
pub(crate) fn known_inputs(function: &Function, are_hints: bool) -> Vec<Input> {
    let calls = function.calls.iter().filter(|call| (call.origin == Origin::Rules) == are_hints);
    calls.filter_map(|call| Input::parse(&call.arguments)).collect()
}

/// Random arguments that fit together. Values from `hints` take the place of most of them.
pub(crate) fn guess(function: &Function, parameters: &[Parameter], hints: &[Input], random: &mut Random) -> Input {
    let Input(mut arguments) = random_arguments(parameters, random);
    let name = words(&function.name).concat();
    let needs_order =
        ["bisect", "binarysearch", "bsearch", "insort", "mergesorted", "searchsorted", "lowerbound", "upperbound"];
    for (parameter, value) in &mut arguments {
        if needs_order.iter().any(|it| name.contains(it)) || parameter.starts_with("sorted") || parameter == "heap" {
            sort(value);
        }
    }
    // Lists that the function pairs have the same length.
    let zipped = arguments.iter_mut().filter(|(name, _)| parameters.iter().any(|it| it.name == *name && it.is_zipped));
    let lists: Vec<_> =
        zipped.filter_map(|(_, it)| if let Literal::List(items) = it { Some(items) } else { None }).collect();
    let length = lists.iter().map(|it| it.len()).min().unwrap_or(0);
    lists.into_iter().for_each(|it| it.truncate(length));
    let mut input = Input(arguments);
    for (name, value) in hints.get(random.below(hints.len())).into_iter().flat_map(|hint| &hint.0) {
        // A hint may come from another function's parameter of the same name. A lambda fits only if ours is called.
        let is_called = parameters.iter().any(|it| it.name == *name && matches!(it.kind.first(), Type::Function(_)));
        if !is_called && matches!(value, Literal::Code { pieces, .. } if pieces[0].starts_with("lambda")) {
            continue;
        }
        // Rules cannot guess the form of a code, such as an account number.
        if is_mostly_digits(value) == Some(true) || random.chance((40 + 10 * hints.len()).min(90)) {
            input.set(name, value.clone(), parameters);
        }
    }
    if let Some((low, high)) = reversed_bounds(&input) {
        (input.0[low].1, input.0[high].1) = (input.0[high].1.clone(), input.0[low].1.clone());
    }
    input
}

/// Whether rules need not guess: all parameters are evidently plain numbers or truth values, with names that give them
/// no unit or meaning.
pub fn has_evident_domain(function: &Function) -> bool {
    let is_plain = |parameter: &Parameter| {
        let has_plain_name = words(&parameter.name).iter().all(|it| it.len() == 1 || it == "num" || it == "number");
        match parameter.kind {
            Type::Bool => true,
            Type::Int { .. } | Type::Float => {
                has_plain_name && !parameter.text.is_numeric && !parameter.text.is_inspected
            }
            _ => false,
        }
    };
    let parameters = parameter_types(&function.program(), &function.name).unwrap_or_default();
    !parameters.is_empty() && parameters.iter().all(|it| it.has_evidence && !it.has_unknown_class && is_plain(it))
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
            calls: hint.map(call).into_iter().collect(),
            meta: Default::default(),
        };
        let inputs = first_inputs(&function, &mut Random::new(1, "")).expect("inputs");
        inputs.iter().filter_map(|input| Some(input.0.iter().find(|it| it.0 == parameter)?.1.source())).collect()
    }

    #[test]
    fn a_call_over_several_lines_shows_the_type() {
        let code = "import base64\ndef f(rows, a):\n    return (base64  # why\n        .b64encode(a), rows)\n";
        let values = values("a", code, None);
        assert!(values.iter().all(|it| it.starts_with('b')), "{values:?}");
    }

    #[test]
    fn an_annotation_outweighs_a_name() {
        let values = values("number", "def f(rows, number: int | float):\n    return [number, rows]\n", None);
        assert!(values.iter().any(|it| it.contains('.')) && !values.iter().all(|it| it.contains('.')), "{values:?}");
    }

    #[test]
    fn a_function_from_elsewhere_goes_only_to_a_parameter_that_is_called() {
        let hint = "lambda v: v[0]";
        for (result, is_used) in [("sorted(rows, key=key)", true), ("[key in row for row in rows]", false)] {
            let values = values("key", &format!("def f(rows, key):\n    return {result}\n"), Some(hint));
            assert_eq!(values.iter().any(|it| it == hint), is_used, "{values:?}");
        }
    }
}
