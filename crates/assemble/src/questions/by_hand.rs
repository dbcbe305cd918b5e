//! Decides whether a reader can work a call out by hand.

use presentation::{calls_transcendental, opaque_module};

use crate::executed_example::ExecutedExample;

const MAX_STEPS: u32 = 300;
/// A longer result is mostly copying.
const MAX_RESULT_CHARS: usize = 200;
const MAX_ARGUMENT_CHARS: usize = 400;
/// A computed number may have this many significant digits.
const MAX_DIGITS: usize = 7;

/// What a program does that a reader cannot follow.
pub(super) struct ByHand<'a> {
    shown_code: &'a str,
    has_opaque_module: bool,
    needs_calculator: bool,
}

impl<'a> ByHand<'a> {
    pub fn new(shown_code: &'a str) -> Self {
        Self {
            shown_code,
            has_opaque_module: opaque_module(shown_code).is_some(),
            needs_calculator: calls_transcendental(shown_code),
        }
    }

    /// Says why the call is too hard, if it is. `result` is the returned value as an answer writes it.
    pub fn obstacle(&self, example: &ExecutedExample, result: &str, steps: Option<u32>) -> Option<&'static str> {
        let arguments = example.keyword_arguments();
        if self.has_opaque_module {
            return Some("the code hashes, encodes or draws random numbers");
        }
        if steps.is_some_and(|steps| steps > MAX_STEPS) {
            return Some("the call takes too many steps");
        }
        if result.chars().count() > MAX_RESULT_CHARS || arguments.chars().count() > MAX_ARGUMENT_CHARS {
            return Some("the values are too long");
        }

        let is_copied = |number: &&str| arguments.contains(number) || self.shown_code.contains(number);
        let mut computed = numbers_in(result).filter(|number| !is_copied(number));
        computed.any(|number| self.is_hard(number)).then_some("the result needs a calculator")
    }

    fn is_hard(&self, number: &str) -> bool {
        let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
        let has_fraction = fraction.bytes().any(|digit| digit != b'0');
        let digits = format!("{whole}{fraction}");

        // Bits are worked out one by one.
        let is_binary = !has_fraction && digits.bytes().all(|digit| matches!(digit, b'0' | b'1'));
        (digits.trim_matches('0').len() > MAX_DIGITS && !is_binary) || (has_fraction && self.needs_calculator)
    }
}

/// Returns the numbers in a value, also those in its texts. A text such as `10.0.12.254` counts as several.
fn numbers_in(value: &str) -> impl Iterator<Item = &str> {
    let runs = value.split(|letter: char| !letter.is_ascii_digit() && letter != '.').map(|run| run.trim_matches('.'));
    runs.flat_map(|run| run.split(if run.matches('.').count() > 1 { '.' } else { ' ' })).filter(|run| !run.is_empty())
}
