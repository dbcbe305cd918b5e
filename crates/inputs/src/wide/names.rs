//! Adds wide calls with longer names. Generators take names from short lists, so a prompt often shows the longest one.
//! Without longer names in the tests, an answer that works only up to that length would pass.

use std::collections::BTreeSet;

use records::Call;

use super::{
    named::NamedValues,
    ranges::{Ranges, distinct, largest},
};

const CALLS_PER_PLACE: usize = 3;
/// At most one call is added for this many generated ones. A generator is refused if too many of its calls crash, and
/// the added calls are too few to cause that on their own.
const GENERATED_PER_CALL: usize = 15;

/// Returns copies of some `wide` calls with longer names. They are made for each place at which no wide call has a longer
/// text than the `ordinary` calls.
///
/// Texts that may be codes stay as they are. These are the words that the program or the generator's sentence `inputs`
/// names, and texts that all have one length.
pub fn with_longer_names(ordinary: &[&Call], wide: &[&Call], program: &str, inputs: &str) -> Vec<Call> {
    let named = NamedValues::in_program(program);
    let sentence_words = BTreeSet::from_iter(inputs.split(|letter: char| !letter.is_alphabetic()));
    let wide_places = Ranges::of(wide.iter().copied()).by_place;

    let mut calls = Vec::new();
    for (place, usual) in Ranges::of(ordinary.iter().copied()).by_place {
        let Some(wide_values) = wide_places.get(&place) else { continue };

        let is_listed = usual.words.iter().any(|word| is_name(word) && sentence_words.contains(&**word));
        let may_be_codes = !named.has_free_words(&usual) || is_listed || distinct(&usual.lengths) < 2;
        let longest = largest(&usual.lengths).unwrap_or_default();
        let is_exceeded = largest(&wide_values.lengths).is_some_and(|length| length > longest);
        if may_be_codes || is_exceeded {
            continue;
        }

        let changed = |call: &&Call| {
            Some(lengthened(call, &wide_values.words, longest as usize)).filter(|longer| longer != *call)
        };
        calls.extend(wide.iter().filter_map(changed).take(CALLS_PER_PLACE));
    }

    calls.truncate((ordinary.len() + wide.len()) / GENERATED_PER_CALL);
    calls.sort();
    calls.dedup();
    calls
}

/// Whether a word has at least three letters, of which only the first may be a capital. `nan` and `inf` are numbers.
fn is_name(word: &str) -> bool {
    word.len() > 2 && word.chars().skip(1).all(char::is_lowercase) && !["nan", "inf"].contains(&word)
}

/// Repeats the letters of each text that is one of the words, until it has more than `beyond` characters. The text changes
/// in all arguments, so that a key still finds its entry.
fn lengthened(call: &Call, words: &BTreeSet<String>, beyond: usize) -> Call {
    let mut call = call.clone();
    for word in words.iter().filter(|word| is_name(word)) {
        let end = word.to_lowercase().repeat(beyond / word.chars().count());
        for (_, source) in &mut call {
            *source = source.replace(&format!("'{word}'"), &format!("'{word}{end}'"));
        }
    }
    call
}

#[cfg(test)]
mod tests {
    use super::*;

    fn longer(wide_name: &str, program: &str, inputs: &str) -> Vec<String> {
        let call = |name: &str| vec![("ages".into(), format!("{{'{name}': 7}}")), ("who".into(), format!("'{name}'"))];
        let ordinary = Vec::from_iter(["Ann", "Carla"].repeat(20).into_iter().map(call));
        let calls = with_longer_names(&Vec::from_iter(&ordinary), &[&call(wide_name)], program, inputs);
        calls.iter().map(|call| python::keyword_arguments(call)).collect()
    }

    #[test]
    fn only_free_names_grow_and_only_if_need_be() {
        assert_eq!(longer("Bob", "", ""), ["ages={'Bobbob': 7}, who='Bobbob'"]);
        assert_eq!(longer("Roberta", "", ""), [""; 0]);
        assert_eq!(longer("Bob", "OWNER = 'Ann'", ""), [""; 0]);
        assert_eq!(longer("Bob", "", "`who` is Ann, Bob or Carla."), [""; 0]);
    }
}
