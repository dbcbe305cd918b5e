//! Keeps the classes of a program from working out the answer to a deduction, as a `__post_init__` could.

use python::{
    equality::DEFAULT_TOLERANCE,
    literals::{Literal, Value, repr::to_expression},
};

use super::{data::Arguments, names::ProgramNames};

/// Whether the answer calls a class of the program, but does not write out all the numbers and texts of the `output`.
pub fn leaves_work_to_class(answer: &Arguments, output: &str, names: &ProgramNames) -> bool {
    let Some(written) = answer.call.first().and_then(|(_, source)| Literal::parse_with_code(source)) else {
        return answer.needs_program;
    };

    let mut calls_class = false;
    written.walk(&mut |value| {
        if let Literal::Code { pieces, .. } = value {
            calls_class |= pieces[0].split_once('(').is_some_and(|(callee, _)| names.is_class(callee.trim()));
        }
    });
    if !calls_class {
        return false;
    }

    let mut unmatched = scalars_of(&written);
    let expected = Literal::parse_with_code(&to_expression(output)).as_ref().map(scalars_of).unwrap_or_default();
    let has_same_count = unmatched.len() == expected.len();
    let take_match = |scalar: &Value| {
        let position = unmatched.iter().position(|other| other.equals(scalar, DEFAULT_TOLERANCE));
        position.map(|position| unmatched.swap_remove(position)).is_some()
    };
    !(has_same_count && expected.iter().all(take_match))
}

fn scalars_of(value: &Literal) -> Vec<Value> {
    let mut scalars = Vec::new();
    value.walk(&mut |inner| {
        if matches!(inner, Literal::Bool(_) | Literal::Int(_) | Literal::Float(_) | Literal::Str(_) | Literal::Bytes(_))
        {
            scalars.push(Value::parse_as_number(&inner.source()));
        }
    });
    scalars
}
