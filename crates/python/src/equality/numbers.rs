//! Which differences between two numbers are accidents of the computation. A float that is rounded at a tie is not covered,
//! so an equivalent formula can lose there.

use super::{DEFAULT_TOLERANCE, precision::Precision};
use crate::literals::repr::{canonical, is_near, next_token};

/// What rounding leaves of a sum that should be 0, relative to the size of its terms.
const RESIDUES: std::ops::Range<f64> = 1e-18..9e-16;
/// The same for terms of unknown size, as in `0.1 + 0.2 - 0.3`.
const PLAIN_RESIDUES: std::ops::Range<f64> = 1e-17..1e-15;
/// The terms may be products of the arguments. Then a larger residue is known by its few significant bits.
const MAX_RESIDUE: f64 = 1e-12;
const MAX_RESIDUE_BITS: u32 = 8;
/// No larger number is a residue of ordinary floats, however large the arguments are.
const MAX_RESIDUE_SIZE: f64 = 1e-6;

/// With a lower [`Precision`], larger sizes count as this one. So a large number cannot hide an error in a small one.
const MAX_SIZE: f64 = 100.0;

/// Compares the numbers in the results of one call.
pub(super) struct Numbers<'a> {
    pub tolerance: f64,
    /// See [`scale_of`].
    pub scale: f64,
    /// See [`largest_by_field`].
    pub largest_results: &'a [f64],
    pub has_ties: bool,
    pub precision: Precision,
}

fn tokens(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || next_token(text).inspect(|token| text = &text[token.len()..]))
}

fn number(token: &str) -> Option<f64> {
    token.parse().ok().filter(|number: &f64| number.is_finite())
}

fn is_float(token: &str) -> bool {
    number(token).is_some() && token.contains(['.', 'e'])
}

pub(super) fn has_float(repr: &str) -> bool {
    tokens(repr).any(is_float)
}

/// The sizes of the numbers in a text.
fn sizes_in(text: &str) -> impl Iterator<Item = f64> {
    tokens(text).filter_map(number).map(f64::abs)
}

/// The sum of the sizes of the numbers in some arguments. It is 0 if none of them is a float.
pub(super) fn scale_of(input: &str) -> f64 {
    if has_float(input) { sizes_in(input).sum() } else { 0.0 }
}

/// Follows the tokens of a result through its fields. The entries of a tuple, a dict or an object are fields, such as a mean
/// and a variance. Any other result is one field.
#[derive(Default)]
struct FieldCounter {
    /// For each open bracket, whether it is one with fields.
    open: Vec<bool>,
    field: usize,
}

impl FieldCounter {
    /// The number of the field to which the next token belongs.
    fn field_of(&mut self, token: &str) -> usize {
        match token {
            "(" | "{" | "[" => self.open.push(token != "["),
            ")" | "}" | "]" => _ = self.open.pop(),
            "," if self.open == [true] => self.field += 1,
            _ => {}
        }
        self.field
    }
}

/// For each field of some results, the size of its largest number.
pub(super) fn largest_by_field(results: &[&str]) -> Vec<f64> {
    let mut largest = Vec::new();
    for result in results {
        let (text, mut fields) = (canonical(result), FieldCounter::default());
        for token in tokens(&text) {
            let field = fields.field_of(token);
            largest.resize(largest.len().max(field + 1), 0.0);
            largest[field] = number(token).map_or(0.0, f64::abs).max(largest[field]);
        }
    }
    largest
}

/// The size of the largest float in the list with which a text begins.
fn largest_in_list(text: &str) -> f64 {
    let mut depth = 0;
    let is_inside = |token: &&str| {
        depth += i32::from(*token == "[") - i32::from(*token == "]");
        depth > 0
    };
    let floats = tokens(text).take_while(is_inside).filter(|token| is_float(token));
    floats.filter_map(number).map(f64::abs).fold(0.0, f64::max)
}

impl Numbers<'_> {
    /// Whether both texts are the same, apart from accidents in their numbers.
    pub fn are_equal_in(&self, mut expected: &str, mut found: &str) -> bool {
        let (mut list_depth, mut largest_neighbour) = (0, 0.0);
        let mut fields = FieldCounter::default();

        while let (Some(x), Some(y)) = (next_token(expected), next_token(found)) {
            if list_depth == 0 {
                largest_neighbour = if self.precision == Precision::Double { 0.0 } else { largest_in_list(expected) };
            }
            list_depth += i32::from(x == "[") - i32::from(x == "]");

            let largest_result = self.largest_results.get(fields.field_of(x)).copied().unwrap_or_default();
            if x != y && !self.are_equal(x, y, largest_neighbour, largest_result) {
                return false;
            }
            (expected, found) = (&expected[x.len()..], &found[y.len()..]);
        }
        expected == found
    }

    /// The entries of an array are often computed from each other, so each is only as exact as its `largest_neighbour`.
    fn are_equal(&self, a: &str, b: &str, largest_neighbour: f64, largest_result: f64) -> bool {
        let (a, b) = a.strip_suffix('j').zip(b.strip_suffix('j')).unwrap_or((a, b));
        let (Some(x), Some(y)) = (number(a), number(b)) else { return false };
        if self.is_zero(x, largest_result) && self.is_zero(y, largest_result) {
            return true;
        }
        if is_float(a) != is_float(b) {
            return self.has_ties && x == y;
        }

        let difference = (x - y).abs();
        let relative_slack = self.precision.tolerance() * x.abs();
        let absolute_slack = self.precision.residue() * largest_neighbour.min(MAX_SIZE);
        if is_float(a) && difference <= relative_slack.max(absolute_slack) {
            return true;
        }

        let is_relatively_near = difference <= self.tolerance * x.abs().max(y.abs());
        is_near(a, b, self.tolerance) && (self.tolerance > DEFAULT_TOLERANCE || is_relatively_near)
    }

    /// Whether a number is 0, or what rounding leaves of it.
    fn is_zero(&self, number: f64, largest_result: f64) -> bool {
        let size = number.abs();
        size == 0.0
            || self.tolerance > 0.0
                && (PLAIN_RESIDUES.contains(&size) || self.is_residue_of_arguments(size, largest_result))
    }

    /// Being small beside the arguments is not enough, because a function may scale them down. A residue also has few
    /// significant bits, or is tiny beside the same field of the function's other results.
    fn is_residue_of_arguments(&self, size: f64, largest_result: f64) -> bool {
        let has_few_bits = size.to_bits().trailing_zeros() >= f64::MANTISSA_DIGITS - MAX_RESIDUE_BITS;
        let is_tiny = size <= self.precision.residue().max(DEFAULT_TOLERANCE) * largest_result;

        let residues = if has_few_bits { RESIDUES.start..MAX_RESIDUE } else { RESIDUES };
        let fits_ordinary_floats = size < MAX_RESIDUE_SIZE && residues.contains(&(size / self.scale));
        let fits_precision = size <= self.precision.residue() * self.scale.min(MAX_SIZE);

        (has_few_bits || is_tiny) && (fits_ordinary_floats || fits_precision)
    }
}
