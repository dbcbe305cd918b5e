//! Which differences between two numbers are accidents of the computation. A float that is rounded at a tie is not covered,
//! so an equivalent formula can lose there.

use super::DEFAULT_TOLERANCE;
use crate::literals::repr::{is_near, next_token};

/// What rounding leaves of a sum that should be 0, relative to the size of its terms.
const RESIDUES: std::ops::Range<f64> = 1e-18..9e-16;
/// The same for terms of unknown size, as in `0.1 + 0.2 - 0.3`.
const PLAIN_RESIDUES: std::ops::Range<f64> = 1e-17..1e-15;
/// The terms may be products of the arguments. Then a larger residue is known by its few significant bits.
const MAX_RESIDUE: f64 = 1e-12;
const MAX_RESIDUE_BITS: u32 = 8;

/// Tolerances for imprecise floats. Each row has a word to look for (its mark), a relative tolerance, and a factor.
/// The absolute tolerance is that factor times the size of the arguments or the result. The first matching row is used.
const PRECISIONS: [(&str, f64, f64); 4] =
    [("float16", 4e-3, 1e-4), ("float32", 1e-5, 1e-6), ("complex64", 1e-5, 1e-6), ("linalg", 0.0, 1e-12)];
/// Larger sizes count as this one, so that a large number cannot hide an error in a small one.
const MAX_SIZE: f64 = 100.0;

/// The marks of [`PRECISIONS`] that a program uses.
pub(super) fn marks_in(code: &str) -> String {
    if !code.contains("numpy") {
        return String::new();
    }
    let lines = Vec::from_iter(code.lines().filter_map(|line| line.split('#').next()));
    let is_used = |mark: &&str| lines.iter().any(|line| has_mark(line, mark));
    PRECISIONS.iter().map(|(mark, ..)| *mark).filter(is_used).collect()
}

/// Whether the text has the mark beside a name of numpy or pandas.
fn has_mark(text: &str, mark: &str) -> bool {
    let has_array = || ["np.", "numpy.", "pd.", ".astype("].iter().any(|sign| text.contains(sign));
    text.contains(mark) && has_array()
}

/// Compares the numbers in the results of one call.
pub(super) struct Numbers {
    tolerance: f64,
    /// The sum of the sizes of the numbers in its arguments. It is 0 if none of them is a float.
    scale: f64,
    has_ties: bool,
    /// The relative and the absolute tolerance for this call, from [`PRECISIONS`].
    slack: (f64, f64),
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

impl Numbers {
    pub fn of(input: &str, tolerance: f64, has_ties: bool) -> Self {
        let scale = if has_float(input) { tokens(input).filter_map(number).map(f64::abs).sum() } else { 0.0 };
        Self { tolerance, scale, has_ties, slack: (0.0, 0.0) }
    }

    /// Allows for the precision of the `expected` result, which its call or the [`marks_in`] its program may tell too.
    pub fn with_precision(self, expected: &str, input: &str, marks: &str) -> Self {
        let found = PRECISIONS
            .iter()
            .find(|(mark, ..)| marks.contains(mark) || has_mark(expected, mark) || has_mark(input, mark));
        let Some((_, relative, residue)) = found.filter(|_| self.tolerance > 0.0) else { return self };
        let largest =
            tokens(expected).filter(|token| is_float(token)).filter_map(number).map(f64::abs).fold(0.0, f64::max);
        Self { slack: (*relative, residue * largest.max(self.scale).min(MAX_SIZE)), ..self }
    }

    /// Whether both texts are the same, apart from accidents in their numbers.
    pub fn are_equal_in(&self, mut a: &str, mut b: &str) -> bool {
        while let (Some(x), Some(y)) = (next_token(a), next_token(b)) {
            if x != y && !self.are_equal(x, y) {
                return false;
            }
            (a, b) = (&a[x.len()..], &b[y.len()..]);
        }
        a == b
    }

    fn are_equal(&self, a: &str, b: &str) -> bool {
        let (a, b) = a.strip_suffix('j').zip(b.strip_suffix('j')).unwrap_or((a, b));
        let (Some(x), Some(y)) = (number(a), number(b)) else { return false };
        if self.is_zero(x) && self.is_zero(y) {
            return true;
        }
        if is_float(a) != is_float(b) {
            return self.has_ties && x == y;
        }
        let (relative, absolute) = self.slack;
        if is_float(a) && (x - y).abs() <= absolute.max(relative * x.abs()) {
            return true;
        }
        let is_relatively_near = (x - y).abs() <= self.tolerance * x.abs().max(y.abs());
        is_near(a, b, self.tolerance) && (self.tolerance > DEFAULT_TOLERANCE || is_relatively_near)
    }

    /// Whether a number is 0, or what rounding leaves of it.
    fn is_zero(&self, number: f64) -> bool {
        let size = number.abs();
        let has_few_bits = size.to_bits().trailing_zeros() >= f64::MANTISSA_DIGITS - MAX_RESIDUE_BITS;
        let is_residue = PLAIN_RESIDUES.contains(&size)
            || RESIDUES.contains(&(size / self.scale))
            || has_few_bits && (RESIDUES.start..MAX_RESIDUE).contains(&(size / self.scale));
        size == 0.0 || is_residue && self.tolerance > 0.0
    }
}
