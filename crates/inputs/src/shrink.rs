//! Makes an input simpler, one step at a time. The search keeps a step if the input still kills its mutants.

use python::literals::Literal;

use crate::{
    Input, Parameter,
    domain::{elements, with_elements},
    texts::{bytes_of, text_in, tokens},
};

/// Returns the inputs that are one step simpler, the simplest first.
pub fn simpler_inputs(input: &Input, parameters: &[Parameter]) -> Vec<Input> {
    let Input(arguments) = input;
    let mut inputs = Vec::new();
    for (at, (name, value)) in arguments.iter().enumerate() {
        if parameters.iter().any(|parameter| parameter.name == *name && parameter.is_optional) {
            inputs.push(Input([&arguments[..at], &arguments[at + 1..]].concat()));
        }
        for simpler in simpler_values(value) {
            inputs.push(Input(replaced(arguments, at, (name.clone(), simpler))));
        }
    }

    let size = input.size();
    inputs.retain(|simpler| simpler.size() < size);
    inputs.sort_by_cached_key(Input::size);
    inputs
}

/// Returns the values that are one step simpler. They still look like real arguments.
fn simpler_values(value: &Literal) -> Vec<Literal> {
    match value {
        Literal::Int(number) if number.unsigned_abs() >= 100 => {
            [number % 100, number / 100, number / 10].map(Literal::Int).into()
        }
        Literal::Float(number) if number.abs() < 1e9 => {
            [number.round(), (number * 10.0).round() / 10.0].map(Literal::Float).into()
        }
        Literal::Str(text) => shorter_texts(text).into_iter().map(Literal::Str).collect(),
        Literal::Bytes(_) => {
            shorter_texts(&text_in(value).unwrap_or_default()).iter().map(|text| bytes_of(text)).collect()
        }
        Literal::Dict(entries) => without_runs(entries).into_iter().map(Literal::Dict).collect(),
        _ => {
            let items = elements(value).unwrap_or_default();
            simpler_lists(items).into_iter().map(|simpler| with_elements(value, simpler)).collect()
        }
    }
}

/// Returns the text without some of its words and separators. Words stay whole.
fn shorter_texts(text: &str) -> Vec<String> {
    let starts_with_word = |text: &str| text.starts_with(char::is_alphanumeric);
    let ends_with_word = |text: &str| text.ends_with(char::is_alphanumeric);

    let mut texts = Vec::new();
    for kept_tokens in without_runs(&tokens(text)) {
        let shorter = kept_tokens.concat();
        // Removing a separator alone would join two words.
        let joins_no_words = tokens(&shorter).len() == kept_tokens.len();
        let has_like_ends =
            starts_with_word(&shorter) == starts_with_word(text) && ends_with_word(&shorter) == ends_with_word(text);
        if joins_no_words && has_like_ends && shorter.contains(char::is_alphanumeric) {
            texts.push(shorter);
        }
    }
    texts
}

/// Returns shorter lists with at least two items, and then lists in which one of the first items is simpler.
fn simpler_lists(items: &[Literal]) -> Vec<Vec<Literal>> {
    let mut lists = without_runs(items);
    lists.retain(|shorter| shorter.len() >= 2);

    for (at, item) in items.iter().enumerate().take(8) {
        for simpler in simpler_values(item).into_iter().take(2) {
            lists.push(replaced(items, at, simpler));
        }
    }
    lists
}

/// Returns copies of the items, each of which lacks one run of consecutive items. The copies that lack the longest
/// runs come first.
fn without_runs<T: Clone>(items: &[T]) -> Vec<Vec<T>> {
    let run_lengths = [16, 8, 4, 2, 1].into_iter().filter(|length| *length < items.len());
    let without_run_of = |length: usize| {
        // The runs start at the end of the list, and overlap by half.
        let starts = (0..=items.len() - length).rev().step_by((length / 2).max(1));
        starts.map(move |start| [&items[..start], &items[start + length..]].concat())
    };
    run_lengths.flat_map(without_run_of).take(40).collect()
}

/// Returns a copy of the items in which `item` stands at the position `at`.
fn replaced<T: Clone>(items: &[T], at: usize, item: T) -> Vec<T> {
    [&items[..at], &[item], &items[at + 1..]].concat()
}
