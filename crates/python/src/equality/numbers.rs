//! Decides which differences between two numbers are accidents, such as rounding errors.
//!
//! A *residue* is what rounding leaves of a sum that should be 0, such as the `5.6e-17` of `0.1 + 0.2 - 0.3`. It counts
//! as 0.
//!
//! One accident is not covered: if a function rounds a float that lies exactly halfway between two results, an
//! equivalent formula may round it the other way. Its result then counts as different.

use std::ops::Range;

use super::{DEFAULT_TOLERANCE, precision::Precision};
use crate::literals::repr::{canonical, is_near, next_token};

/// The magnitudes of residues, relative to the magnitude of the sum's terms.
const RELATIVE_RESIDUES: Range<f64> = 1e-18..9e-16;
/// The magnitudes that count as residues even if nothing is known about the terms.
const ABSOLUTE_RESIDUES: Range<f64> = 1e-17..1e-15;
/// The terms may be products of the arguments, which leave a larger residue. Such a residue is recognised by having at
/// most [`MAX_RESIDUE_BITS`] significant bits. This is its limit, relative to the magnitude of the arguments.
const MAX_RESIDUE_OF_PRODUCTS: f64 = 1e-12;
const MAX_RESIDUE_BITS: u32 = 8;
/// No larger number is a residue of ordinary floats, however large the arguments are.
const MAX_RESIDUE_MAGNITUDE: f64 = 1e-6;

/// With a lower [`Precision`], the allowed error grows with the magnitude of nearby numbers, but only up to this
/// magnitude. So a large number cannot hide an error in a small one.
const MAX_COUNTED_MAGNITUDE: f64 = 100.0;

/// Compares the numbers in the results of one call.
pub(super) struct NumberComparison<'a> {
    /// The allowed relative difference between two floats.
    pub tolerance: f64,
    /// The magnitude of the call's arguments. See [`scale_of`].
    pub scale: f64,
    /// The magnitudes in the function's other results. See [`largest_by_field`].
    pub largest_results: &'a [f64],
    /// Whether an int counts as equal to a float of the same value. This is set if the function's `min` or `max` could
    /// return either of the two in a tie.
    pub has_ties: bool,
    pub precision: Precision,
}

impl NumberComparison<'_> {
    /// Whether both texts are the same, apart from accidents in their numbers.
    pub fn are_equal_in(&self, mut expected: &str, mut actual: &str) -> bool {
        let mut list_depth = 0;
        let mut largest_neighbour = 0.0;
        let mut fields = FieldCounter::default();

        while let (Some(expected_token), Some(actual_token)) = (next_token(expected), next_token(actual)) {
            // If an outermost list begins here, look ahead for its largest float. `largest_neighbour` keeps that value
            // until the list ends.
            if list_depth == 0 && self.precision != Precision::Double {
                largest_neighbour = largest_in_list(expected);
            }
            list_depth += list_depth_change(expected_token);

            let field = fields.advance(expected_token);
            let largest_result = self.largest_results.get(field).copied().unwrap_or_default();
            if expected_token != actual_token
                && !self.are_equal(expected_token, actual_token, largest_neighbour, largest_result)
            {
                return false;
            }

            expected = &expected[expected_token.len()..];
            actual = &actual[actual_token.len()..];
        }
        expected == actual
    }

    /// Whether two tokens are numbers that differ only by accident.
    ///
    /// `largest_neighbour` is the largest magnitude in the same array. The entries of an array are often computed from
    /// each other, so each is only as exact as that one. `largest_result` is the largest magnitude in the same field of
    /// other results.
    fn are_equal(&self, expected: &str, actual: &str, largest_neighbour: f64, largest_result: f64) -> bool {
        let (Some(expected_value), Some(actual_value)) = (number(expected), number(actual)) else { return false };

        if self.is_zero(expected_value, largest_result) && self.is_zero(actual_value, largest_result) {
            return true;
        }
        if is_float(expected) != is_float(actual) {
            return self.has_ties && expected_value == actual_value;
        }

        // A lower precision allows a larger difference.
        let difference = (expected_value - actual_value).abs();
        let relative_slack = self.precision.tolerance() * expected_value.abs();
        let absolute_slack = self.precision.residue() * largest_neighbour.min(MAX_COUNTED_MAGNITUDE);
        if is_float(expected) && difference <= relative_slack.max(absolute_slack) {
            return true;
        }

        // For numbers below 1, `is_near` takes the tolerance as absolute. That is wanted only if the tolerance is
        // above the default. Otherwise the difference must also be small relative to the numbers.
        let allows_absolute_difference = self.tolerance > DEFAULT_TOLERANCE;
        let is_relatively_near = difference <= self.tolerance * expected_value.abs().max(actual_value.abs());
        is_near(expected, actual, self.tolerance) && (allows_absolute_difference || is_relatively_near)
    }

    /// Whether a number is 0 or a residue. Without a tolerance, there are no residues.
    fn is_zero(&self, number: f64, largest_result: f64) -> bool {
        let magnitude = number.abs();
        if magnitude == 0.0 {
            return true;
        }

        self.tolerance > 0.0
            && (ABSOLUTE_RESIDUES.contains(&magnitude) || self.is_residue_of_arguments(magnitude, largest_result))
    }

    /// Whether a number is the residue of a sum whose terms are as large as the call's arguments.
    ///
    /// Being small compared with the arguments is not enough, because a function may scale them down. A residue also
    /// has few significant bits, or is tiny compared with the same field of the function's other results.
    fn is_residue_of_arguments(&self, magnitude: f64, largest_result: f64) -> bool {
        // The low bits of a float are the end of its mantissa. The more of them are 0, the fewer are significant.
        let has_few_bits = magnitude.to_bits().trailing_zeros() >= f64::MANTISSA_DIGITS - MAX_RESIDUE_BITS;
        let is_tiny = magnitude <= self.precision.residue().max(DEFAULT_TOLERANCE) * largest_result;
        if !has_few_bits && !is_tiny {
            return false;
        }

        let residues = if has_few_bits { RELATIVE_RESIDUES.start..MAX_RESIDUE_OF_PRODUCTS } else { RELATIVE_RESIDUES };
        let fits_ordinary_floats = magnitude < MAX_RESIDUE_MAGNITUDE && residues.contains(&(magnitude / self.scale));
        let fits_precision = magnitude <= self.precision.residue() * self.scale.min(MAX_COUNTED_MAGNITUDE);
        fits_ordinary_floats || fits_precision
    }
}

/// Returns the sum of the magnitudes of the numbers in some arguments. It is 0 if none of them is a float.
pub(super) fn scale_of(input: &str) -> f64 {
    if has_float(input) { tokens(input).filter_map(number).map(f64::abs).sum() } else { 0.0 }
}

/// Returns for each field of some results the magnitude of its largest number. [`FieldCounter`] explains fields.
pub(super) fn largest_by_field(results: &[&str]) -> Vec<f64> {
    let mut largest = Vec::new();
    for result in results {
        let mut fields = FieldCounter::default();
        for token in tokens(&canonical(result)) {
            let field = fields.advance(token);
            if field >= largest.len() {
                largest.resize(field + 1, 0.0);
            }
            largest[field] = number(token).map_or(0.0, f64::abs).max(largest[field]);
        }
    }
    largest
}

/// Follows the tokens of a result through its fields. If the result is a tuple, a dict or an object, each of its
/// entries is a field, such as a mean and a variance. Any other result is one field.
#[derive(Default)]
struct FieldCounter {
    open_brackets: Vec<BracketContent>,
    field: usize,
}

#[derive(PartialEq)]
enum BracketContent {
    Fields,
    ListItems,
}

impl FieldCounter {
    /// Takes the next token of the result, and returns the number of the field to which it belongs.
    fn advance(&mut self, token: &str) -> usize {
        match token {
            "(" | "{" => self.open_brackets.push(BracketContent::Fields),
            "[" => self.open_brackets.push(BracketContent::ListItems),
            ")" | "}" | "]" => _ = self.open_brackets.pop(),
            // Only a comma directly inside the outermost bracket begins a new field.
            "," if self.open_brackets == [BracketContent::Fields] => self.field += 1,
            _ => {}
        }
        self.field
    }
}

/// Returns the magnitude of the largest float in the list with which `text` begins, or 0 if it begins with no list.
fn largest_in_list(text: &str) -> f64 {
    let mut largest = 0.0;
    let mut depth = 0;
    for token in tokens(text) {
        depth += list_depth_change(token);
        if depth <= 0 {
            break;
        }
        if is_float(token)
            && let Some(value) = number(token)
        {
            largest = f64::max(largest, value.abs());
        }
    }
    largest
}

fn list_depth_change(token: &str) -> i32 {
    match token {
        "[" => 1,
        "]" => -1,
        _ => 0,
    }
}

pub(super) fn has_float(repr: &str) -> bool {
    tokens(repr).any(is_float)
}

fn is_float(token: &str) -> bool {
    number(token).is_some() && token.contains(['.', 'e'])
}

/// Returns the value of a token that is a finite number.
fn number(token: &str) -> Option<f64> {
    token.parse().ok().filter(|number: &f64| number.is_finite())
}

fn tokens(mut rest: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let token = next_token(rest)?;
        rest = &rest[token.len()..];
        Some(token)
    })
}
