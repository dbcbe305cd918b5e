//! The last resort for a generator that draws no wide calls, as those of older releases: it stretches the ordinary ones.
//! Only a model knows which calls are valid, so it changes little that could be a code, an order or a unique name.

use std::collections::BTreeSet;

use python::literals::Literal;
use records::Call;

use super::{
    narrow::Named,
    parameter_count,
    ranges::{Ranges, distinct},
};

const TEMPLATE: &str = include_str!("stretch.txt");
/// It replaces the author's sentence, to which a stretched call need not keep.
const INPUTS: &str = "The inputs are like those of the examples, also with larger and smaller positive numbers, other words and longer lists.";

/// Whether [`stretched`] has made the wide calls of a generator.
pub fn is_stretched(generator: &str) -> bool {
    super::inputs_sentence(generator).is_some_and(|sentence| sentence == INPUTS)
}

/// Adds a `generate_wide` to a generator that has none. `calls` are its draws, and `program` is the function. Only the
/// parameters that are `wanted` change.
pub fn stretched(generator: &str, calls: &[&Call], program: &str, wanted: impl Fn(&str) -> bool) -> String {
    let named = Named::in_program(program);
    let takes_size = parameter_count(generator, "generate") == Some(2);
    let [mut numbers, mut coded, mut words, mut longer] = [const { BTreeSet::<String>::new() }; 4];
    for ((parameter, way), values) in Ranges::of(calls.iter().copied()).0 {
        if !wanted(&parameter) {
            continue;
        }
        if named.has_free_numbers(&values) {
            numbers.insert(parameter.clone());
        } else if values.has_whole_number && values.numbers.iter().any(|it| *it > 1.0) {
            coded.insert(parameter.clone());
        }
        if way.is_empty() && !takes_size && distinct(&values.lengths) > 1 && may_repeat(calls, &parameter) {
            longer.insert(parameter);
        }
        if named.has_free_words(&values) {
            words.extend(values.words);
        }
    }
    let list = |names: &BTreeSet<String>| Literal::List(names.iter().cloned().map(Literal::Str).collect()).source();
    let wide = TEMPLATE
        .replace("SIZE", if takes_size { ", size" } else { "" })
        .replace("NUMBERS", &list(&(&numbers - &coded)))
        .replace("LONGER", &list(&longer))
        .replace("WORDS", &list(&words));
    format!("{}\n\n\nINPUTS = '{INPUTS}'\n\n\n{wide}", generator.trim_end())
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
