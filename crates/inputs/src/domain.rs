//! Infers the *domain* of a function, which is the set of inputs that a caller would pass. The evidence is the first
//! inputs: their types, and the properties that all of them have.
//!
//! If the program itself checks a property, new inputs need not have that property, because the program expects that
//! some callers violate it.

mod collections;
mod properties;

use std::{
    collections::BTreeMap,
    mem::{Discriminant, discriminant},
};

use basics::random::Random;
use python::literals::Literal;

use self::properties::{Property, evident_properties, is_sorted};
pub use self::{
    collections::{elements, sort, with_elements},
    properties::{is_code, is_mostly_digits},
};
use crate::{Input, Parameter, Type, facts::ProgramFacts, input::number, values::ValueWriter};

/// If the first inputs have this many values in one place, and all are from 0 to 9, then the place is meant for digits.
const MIN_DIGITS: usize = 30;

/// Pairs of words in the names of parameters that are a lower and an upper bound.
const BOUNDS: [(&str, &str); 8] = [
    ("lo", "hi"),
    ("low", "high"),
    ("lower", "upper"),
    ("min", "max"),
    ("minimum", "maximum"),
    ("start", "end"),
    ("start", "stop"),
    ("left", "right"),
];

/// The inputs that a caller would pass.
pub struct Domain {
    /// The shape of each argument, by the name of its parameter.
    shapes: BTreeMap<String, ValueShape>,
    /// Pairs of arguments that always have the same length.
    same_lengths: Vec<(String, String)>,
    /// Whether no first input has a lower bound above its upper bound.
    has_ordered_bounds: bool,
}

impl Domain {
    pub fn of(inputs: &[Input], parameters: &[Parameter], facts: &ProgramFacts) -> Self {
        let shapes = shapes_of_arguments(inputs, parameters, facts);
        let same_lengths =
            if facts.checks_lengths { Vec::new() } else { pairs_of_same_length(&shapes, inputs, parameters) };
        let has_ordered_bounds = inputs.iter().all(|input| reversed_bounds(input).is_none());
        Self { shapes, same_lengths, has_ordered_bounds }
    }

    /// Allows larger numbers where the first inputs have only digits.
    pub fn allow_larger_numbers(&mut self) {
        let mut shapes: Vec<&mut ValueShape> = self.shapes.values_mut().collect();
        while let Some(shape) = shapes.pop() {
            shape.holds_digits = false;
            shapes.extend(shape.parts.values_mut());
        }
    }

    pub fn shape(&self, parameter: &str) -> Option<&ValueShape> {
        self.shapes.get(parameter)
    }

    pub fn admits(&self, input: &Input) -> bool {
        let fits_shape = |(name, value): &(String, Literal)| self.shape(name).is_none_or(|shape| shape.admits(value));
        let keeps_lengths = |(first, second): &(String, String)| have_same_length(input, first, second) != Some(false);

        input.0.iter().all(fits_shape)
            && self.same_lengths.iter().all(keeps_lengths)
            && !(self.has_ordered_bounds && reversed_bounds(input).is_some())
    }
}

/// Returns the shape of each argument. An argument that is always `None` gets none, so it may take any value.
fn shapes_of_arguments(
    inputs: &[Input],
    parameters: &[Parameter],
    facts: &ProgramFacts,
) -> BTreeMap<String, ValueShape> {
    let mut values_by_name = BTreeMap::<&String, Vec<&Literal>>::new();
    for (name, value) in inputs.iter().flat_map(|Input(arguments)| arguments) {
        values_by_name.entry(name).or_default().push(value);
    }
    let mut shapes: BTreeMap<_, _> =
        values_by_name.into_iter().map(|(name, values)| (name.clone(), ValueShape::of(&values, facts))).collect();

    for parameter in parameters {
        let Some(shape) = shapes.get_mut(&parameter.name) else { continue };
        shape.allow_named_types(parameter);
        if shape.values == [Literal::None] {
            shapes.remove(&parameter.name);
        }
    }
    shapes
}

/// Returns the pairs of arguments whose lengths never differ. At least three inputs must show that, unless the function
/// passes both arguments to `zip`.
fn pairs_of_same_length(
    shapes: &BTreeMap<String, ValueShape>,
    inputs: &[Input],
    parameters: &[Parameter],
) -> Vec<(String, String)> {
    let is_zipped = |name: &str| parameters.iter().any(|parameter| parameter.name == name && parameter.is_zipped);

    let mut pairs = Vec::new();
    for first in shapes.keys() {
        for second in shapes.keys().filter(|second| first < *second) {
            let results: Vec<bool> = inputs.iter().filter_map(|input| have_same_length(input, first, second)).collect();
            let has_support = results.len() >= 3 || (is_zipped(first) && is_zipped(second));
            if has_support && !results.contains(&false) {
                pairs.push((first.clone(), second.clone()));
            }
        }
    }
    pairs
}

/// The values that the first inputs have in one place, such as an argument or its elements, and what they have in common.
#[derive(Default)]
pub struct ValueShape {
    /// The different values.
    pub values: Vec<Literal>,
    /// Number of values, with repeated ones.
    pub count: usize,
    types: Vec<Discriminant<Literal>>,
    properties: Vec<&'static Property>,
    /// The length that all values must have.
    length: Option<usize>,
    /// Whether all values must be integers from 0 to 9.
    holds_digits: bool,
    /// Whether all values are dicts with the same keys.
    pub is_record: bool,
    /// The shapes of the values inside, by their [`Self::part_index`].
    parts: BTreeMap<usize, ValueShape>,
}

impl ValueShape {
    /// `all_values` must not be empty.
    fn of(all_values: &[&Literal], facts: &ProgramFacts) -> Self {
        let mut shape = Self { count: all_values.len(), ..Self::default() };
        for &value in all_values {
            if !shape.values.contains(value) {
                shape.values.push(value.clone());
            }
            if !shape.types.contains(&discriminant(value)) {
                shape.types.push(discriminant(value));
            }
        }

        let values = &shape.values;
        shape.properties = evident_properties(values, facts);
        // Code that works on digits has constants up to 11, such as the modulus of a checksum. Code with larger
        // constants may also expect larger inputs, so it is not limited to digits.
        let has_only_small_numbers = facts.numbers.iter().all(|number| number.abs() <= 11.0);
        shape.holds_digits = all_values.len() >= MIN_DIGITS && values.iter().all(is_digit) && has_only_small_numbers;
        shape.length = if facts.checks_lengths { None } else { fixed_length(values) };
        shape.is_record = keys(&values[0]).is_some() && values.iter().all(|value| keys(value) == keys(&values[0]));

        let mut parts = BTreeMap::<usize, Vec<&Literal>>::new();
        for (index, part) in all_values.iter().flat_map(|value| shape.parts_of(value)) {
            parts.entry(index).or_default().push(part);
        }
        shape.parts = parts.into_iter().map(|(index, values)| (index, Self::of(&values, facts))).collect();
        shape
    }

    /// Allows the types that the program's code mentions for the parameter, even if no first input has such a type.
    fn allow_named_types(&mut self, parameter: &Parameter) {
        if let Type::AnyOf(kinds) = &parameter.kind
            && kinds.contains(&Type::None)
        {
            self.types.push(discriminant(&Literal::None));
        }
        for kind in &parameter.named_kinds {
            // `types` holds variants of `Literal`, so a value of the kind is made just to learn its variant.
            let example = ValueWriter::new(&mut Random::of("")).value(kind);
            self.types.push(discriminant(&example));
        }
    }

    /// Returns which shape describes the part of `value` at the position `at`. The arguments in code, and the fields of
    /// records and of tuples with a fixed length, have a shape each. The elements of other collections share one.
    fn part_index(&self, value: &Literal, at: usize) -> usize {
        match value {
            Literal::Code { .. } => at,
            Literal::Tuple(_) if self.length.is_some() => at,
            _ if self.is_record => at,
            _ => 0,
        }
    }

    /// The shape of the element at this position. For a dict, it is that of the value.
    pub fn part(&self, value: &Literal, at: usize) -> Option<&Self> {
        self.parts.get(&self.part_index(value, at))
    }

    /// Returns a pair for each value inside `value`: its [`Self::part_index`], and the inner value itself.
    fn parts_of<'a>(&self, value: &'a Literal) -> Vec<(usize, &'a Literal)> {
        let indexed = |(at, part)| (self.part_index(value, at), part);
        match value {
            Literal::Dict(entries) => entries.iter().map(|(_, value)| value).enumerate().map(indexed).collect(),
            Literal::Code { values, .. } => values.iter().enumerate().map(indexed).collect(),
            _ => elements(value).unwrap_or_default().iter().enumerate().map(indexed).collect(),
        }
    }

    /// Whether at least two of the values are evidently sorted, and none is unsorted.
    pub fn is_sorted(&self) -> bool {
        self.values.iter().all(|value| is_sorted(value) != Some(false))
            && self.values.iter().filter_map(is_sorted).count() > 1
    }

    fn admits(&self, value: &Literal) -> bool {
        // Infinity and NaN are written as code, such as `float('inf')`. They are exempt from the check of the type.
        let is_special_float = matches!(value, Literal::Code { pieces, .. } if pieces[0] == "float(");
        if !is_special_float && !self.types.contains(&discriminant(value)) {
            return false;
        }
        if self.holds_digits && !is_digit(value) {
            return false;
        }
        if let Some(fixed) = self.length
            && length(value).is_some_and(|length| length != fixed)
        {
            return false;
        }
        if self.properties.iter().any(|property| (property.holds)(value) == Some(false)) {
            return false;
        }
        if self.is_record && matches!(value, Literal::Dict(_)) && keys(value) != keys(&self.values[0]) {
            return false;
        }

        let mut parts = self.parts_of(value).into_iter();
        parts.all(|(index, part)| self.parts.get(&index).is_none_or(|shape| shape.admits(part)))
    }
}

/// Returns the positions of a lower and an upper bound that are in the wrong order.
pub fn reversed_bounds(Input(arguments): &Input) -> Option<(usize, usize)> {
    if arguments.len() < 2 {
        return None;
    }

    let position_of = |word: &str| arguments.iter().position(|(name, _)| name.split('_').any(|part| part == word));
    let number_at = |at: usize| arguments.get(at).and_then(|(_, value)| number(value));
    BOUNDS.iter().find_map(|(low_word, high_word)| {
        let low = position_of(low_word)?;
        let high = position_of(high_word)?;
        (number_at(low)? > number_at(high)?).then_some((low, high))
    })
}

/// Returns the common length of these distinct values, if there is enough evidence that the length is fixed. One value
/// is enough for tuples, but other types need four values.
fn fixed_length(values: &[Literal]) -> Option<usize> {
    let min_support = if matches!(values[0], Literal::Tuple(_)) { 1 } else { 4 };
    let first_length = length(&values[0])?;
    let is_fixed = values.len() >= min_support && values.iter().all(|value| length(value) == Some(first_length));
    is_fixed.then_some(first_length)
}

fn is_digit(value: &Literal) -> bool {
    matches!(value, Literal::Int(0..=9))
}

fn keys(value: &Literal) -> Option<Vec<&Literal>> {
    let Literal::Dict(entries) = value else { return None };
    Some(entries.iter().map(|(key, _)| key).collect())
}

fn length(value: &Literal) -> Option<usize> {
    match value {
        Literal::Str(text) => Some(text.chars().count()),
        Literal::Bytes(bytes) => Some(bytes.len()),
        _ => elements(value).map(<[_]>::len),
    }
}

/// Compares the lengths of two arguments. Returns `None` if one of them is missing or has no length.
fn have_same_length(Input(arguments): &Input, first: &str, second: &str) -> Option<bool> {
    let length_of =
        |wanted: &str| arguments.iter().find(|(name, _)| name == wanted).and_then(|(_, value)| length(value));
    Some(length_of(first)? == length_of(second)?)
}
