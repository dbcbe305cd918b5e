//! Gives wide calls to a generator that draws none, such as one of an older release, by stretching its ordinary calls.
//!
//! This is the last resort, because only a model knows which calls are valid. So stretching avoids values that could be a
//! code, an order or a unique name.

use std::collections::BTreeSet;

use python::literals::Literal;
use records::Call;

use super::{
    named::NamedValues,
    parameter_count,
    ranges::{Ranges, distinct},
};

const TEMPLATE: &str = include_str!("stretch.txt");
/// This sentence about the inputs replaces that of the generator's author, because a stretched call may violate that one.
const INPUTS: &str = "The inputs are like those of the examples, also with larger and smaller positive numbers, other words and longer lists.";

/// Whether [`stretched`] has made the wide calls of a generator.
pub fn is_stretched(generator: &str) -> bool {
    super::inputs_sentence(generator).is_some_and(|sentence| sentence == INPUTS)
}

/// Adds a `generate_wide` to a generator that has none. `calls` are its draws, and `program` is the function. Only the
/// parameters that are `wanted` change.
pub fn stretched(generator: &str, calls: &[&Call], program: &str, wanted: impl Fn(&str) -> bool) -> String {
    let named = NamedValues::in_program(program);
    let takes_size = parameter_count(generator, "generate") == Some(2);

    // The first three sets hold names of parameters. The last one holds the words that may be replaced.
    let mut with_free_numbers = BTreeSet::new();
    let mut with_number_codes = BTreeSet::new();
    let mut to_lengthen = BTreeSet::new();
    let mut free_words = BTreeSet::new();
    for ((parameter, way), values) in Ranges::of(calls.iter().copied()).by_place {
        if !wanted(&parameter) {
            continue;
        }

        if named.has_free_numbers(&values) {
            with_free_numbers.insert(parameter.clone());
        } else if values.has_whole_number && values.numbers.iter().any(|number| *number > 1.0) {
            with_number_codes.insert(parameter.clone());
        }

        let is_argument_of_varying_length = way.is_empty() && distinct(&values.lengths) > 1;
        if is_argument_of_varying_length && !takes_size && may_repeat(calls, &parameter) {
            to_lengthen.insert(parameter);
        }
        if named.has_free_words(&values) {
            free_words.extend(values.words);
        }
    }

    let wide = TEMPLATE
        .replace("SIZE", if takes_size { ", size" } else { "" })
        .replace("NUMBERS", &python_list(&(&with_free_numbers - &with_number_codes)))
        .replace("LONGER", &python_list(&to_lengthen))
        .replace("WORDS", &python_list(&free_words));
    format!("{}\n\n\nINPUTS = '{INPUTS}'\n\n\n{wide}", generator.trim_end())
}

fn python_list(texts: &BTreeSet<String>) -> String {
    Literal::List(texts.iter().cloned().map(Literal::Str).collect()).source()
}

/// Whether some call shows that the entries of a list, or the words of a text, may repeat.
fn may_repeat(calls: &[&Call], parameter: &str) -> bool {
    fn has_repeat<T: PartialEq>(items: &[T]) -> bool {
        (1..items.len()).any(|at| items[..at].contains(&items[at]))
    }
    let mut sources = calls.iter().copied().flatten().filter(|(name, _)| name == parameter);
    sources.any(|(_, source)| match Literal::parse(source) {
        Some(Literal::List(items)) => has_repeat(&items),
        Some(Literal::Str(text)) => has_repeat(&Vec::from_iter(text.split(' '))),
        _ => false,
    })
}
