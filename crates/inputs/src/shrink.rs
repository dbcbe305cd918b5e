//! Makes an input simpler, one step at a time. The search keeps a step if the input still kills its mutants.

use python::literals::Literal;

use crate::{
    Input, Parameter,
    domain::{elements, with_elements},
    texts::{bytes_of, text_in, tokens},
};

/// Inputs that are one step simpler, the simplest first.
pub fn simpler_inputs(input: &Input, parameters: &[Parameter]) -> Vec<Input> {
    let mut inputs = Vec::new();
    for (at, (name, value)) in input.0.iter().enumerate() {
        if parameters.iter().any(|it| it.name == *name && it.is_optional) {
            inputs.push(Input([&input.0[..at], &input.0[at + 1..]].concat()));
        }
        inputs.extend(simpler(value).into_iter().map(|value| Input(replaced(&input.0, at, (name.clone(), value)))));
    }
    let size = input.size();
    inputs.retain(|it| it.size() < size);
    inputs.sort_by_cached_key(Input::size);
    inputs
}

/// Words stay whole and collections keep two elements, so that the result still looks like a real argument.
fn simpler(value: &Literal) -> Vec<Literal> {
    match value {
        Literal::Int(number) if number.unsigned_abs() >= 100 => {
            [number % 100, number / 100, number / 10].map(Literal::Int).into()
        }
        Literal::Float(number) if number.abs() < 1e9 => {
            [number.round(), (number * 10.0).round() / 10.0].map(Literal::Float).into()
        }
        Literal::Str(_) | Literal::Bytes(_) => {
            let text = text_in(value).unwrap_or_default();
            let is_letter = |it: Option<char>| it.is_some_and(char::is_alphanumeric);
            let ends = |it: &str| (is_letter(it.chars().next()), is_letter(it.chars().next_back()));
            let kept = without_runs(&tokens(&text)).into_iter().map(|it| (it.len(), it.concat()));
            // Removing a separator alone would join two words.
            let texts = kept.filter(|(count, it)| {
                tokens(it).len() == *count && ends(it) == ends(&text) && it.contains(char::is_alphanumeric)
            });
            texts
                .map(|(_, it)| if matches!(value, Literal::Str(_)) { Literal::Str(it) } else { bytes_of(&it) })
                .collect()
        }
        Literal::Dict(entries) => without_runs(entries).into_iter().map(Literal::Dict).collect(),
        _ => {
            let items = elements(value).unwrap_or_default();
            let changed = |at: usize| simpler(&items[at]).into_iter().take(2).map(move |it| replaced(items, at, it));
            let shorter = without_runs(items).into_iter().filter(|it| it.len() >= 2);
            shorter.chain((0..items.len().min(8)).flat_map(changed)).map(|it| with_elements(value, it)).collect()
        }
    }
}

/// The items without a run of them, long runs first.
fn without_runs<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    let lengths = [16, 8, 4, 2, 1].into_iter().filter(|length| *length < items.len());
    let without = |length: usize| {
        let starts = (0..=items.len() - length).rev().step_by((length / 2).max(1));
        starts.map(move |start| [&items[..start], &items[start + length..]].concat())
    };
    lengths.flat_map(without).take(40).collect()
}

fn replaced<T: Clone>(items: &[T], at: usize, item: T) -> Vec<T> {
    [&items[..at], &[item], &items[at + 1..]].concat()
}
