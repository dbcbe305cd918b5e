//! Tells codes from free values. A number or a word that the program names is probably one of a few codes, and a call
//! with another one may be invalid. Other values are free: a wide call may replace them.

use std::collections::BTreeSet;

use presentation::{constants, texts_in};
use python::literals::Literal;

use super::ranges::{PlaceValues, largest};

/// The integers and the words that a program names.
pub(super) struct NamedValues {
    numbers: Vec<f64>,
    /// The words in lower case.
    words: BTreeSet<String>,
}

impl NamedValues {
    pub fn in_program(program: &str) -> Self {
        let integer = |value| if let Literal::Int(number) = value { Some(number as f64) } else { None };
        // The texts in annotations count too, because `Literal[…]` lists words.
        let texts = texts_in(program);
        let words = texts.iter().flat_map(|text| text.split(|character: char| !character.is_alphabetic()));
        Self {
            numbers: constants(program).into_iter().filter_map(|constant| integer(constant.value)).collect(),
            words: words.map(str::to_lowercase).collect(),
        }
    }

    /// Whether a token is a word of several letters that the program does not name.
    pub fn is_free_word(&self, token: &str) -> bool {
        token.len() > 1 && token.chars().all(char::is_alphabetic) && !self.words.contains(&token.to_lowercase())
    }

    /// Whether the program names each of these numbers.
    pub fn names_all(&self, numbers: &[f64]) -> bool {
        numbers.iter().all(|number| self.numbers.contains(number))
    }

    /// Whether the place has words, and the program names none of them.
    pub fn has_free_words(&self, values: &PlaceValues) -> bool {
        let is_code = |word: &String| self.words.contains(&word.to_lowercase());
        values.words.iter().any(|word| word.len() > 1) && !values.words.iter().any(is_code)
    }

    /// Whether the place has whole numbers that are neither flags nor codes of the program. Numbers below 2 count as
    /// flags. If the largest number is 2, the numbers count as free even if the program names them.
    pub fn has_free_numbers(&self, values: &PlaceValues) -> bool {
        if !values.has_whole_number {
            return false;
        }
        let are_codes = self.names_all(&values.numbers);
        let top = largest(&values.numbers).unwrap_or(0.0);
        top == 2.0 || (top > 2.0 && !are_codes)
    }
}
