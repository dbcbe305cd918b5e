//! The domain of a function, as far as its first inputs show it: their types, and the properties that all of them have.
//!
//! A property does not count if the program checks it, because then callers may violate it.

use std::{
    cmp::Ordering,
    collections::BTreeMap,
    mem::{Discriminant, discriminant},
};

use basics::random::Random;
use python::literals::Literal;

use crate::{Input, Parameter, Type, facts::ProgramFacts, input::number, texts::tokens, values::ValueWriter};

/// No word occurs more often in a text, unless it does in a first input.
const MAX_REPEATS: usize = 3;
/// A place that holds this many digits and no other number is meant for digits.
const MIN_DIGITS: usize = 30;

/// Names of parameters whose first one is not larger than the second.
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

/// A property of values.
struct Property {
    /// `None` if the value says nothing about it.
    holds: fn(&Literal) -> Option<bool>,
    /// With fewer different values, it may hold by chance.
    min_support: usize,
    is_checked: fn(&ProgramFacts) -> bool,
}

static PROPERTIES: [Property; 13] = [
    Property { holds: |it| Some(number(it)? >= 0.0), min_support: 1, is_checked: |it| it.checks_signs },
    Property { holds: |it| Some(number(it)? <= 1.0), min_support: 4, is_checked: |it| it.checks_signs },
    Property { holds: is_interval, min_support: 6, is_checked: |_| false },
    Property { holds: is_sorted, min_support: 2, is_checked: |_| false },
    Property { holds: |it| row_lengths(it).map(|(_, min, max)| min == max), min_support: 1, is_checked: |_| false },
    Property {
        holds: |it| row_lengths(it).map(|(rows, min, max)| rows == min && rows == max),
        min_support: 3,
        is_checked: |_| false,
    },
    Property {
        holds: |it| consists_of(it, |it| matches!(it, '0' | '1')),
        min_support: 3,
        is_checked: |it| it.validates,
    },
    Property { holds: |it| consists_of(it, |it| it.is_ascii_digit()), min_support: 1, is_checked: |it| it.validates },
    Property {
        holds: |it| consists_of(it, |it| it.is_ascii_hexdigit() || it == '#'),
        min_support: 3,
        is_checked: |it| it.validates,
    },
    Property { holds: |it| consists_of(it, |it| "ACGTUN".contains(it)), min_support: 3, is_checked: |it| it.validates },
    Property { holds: is_code, min_support: 1, is_checked: |it| it.validates || it.changes_case },
    Property { holds: is_mostly_digits, min_support: 1, is_checked: |_| false },
    Property { holds: has_few_repeats, min_support: 0, is_checked: |_| false },
];

/// The values that the first inputs have in one place, such as the elements of an argument.
#[derive(Default)]
pub struct Shape {
    /// The different values.
    pub values: Vec<Literal>,
    /// Number of values, with repeated ones.
    pub count: usize,
    types: Vec<Discriminant<Literal>>,
    properties: Vec<&'static Property>,
    length: Option<usize>,
    holds_digits: bool,
    /// Whether all values are dicts with the same keys.
    pub is_record: bool,
    parts: BTreeMap<usize, Shape>,
}

/// The inputs that a caller would pass.
pub struct Domain {
    shapes: BTreeMap<String, Shape>,
    /// Pairs of arguments that always have the same length.
    same_lengths: Vec<(String, String)>,
    has_ordered_bounds: bool,
}

impl Domain {
    pub fn of(inputs: &[Input], parameters: &[Parameter], facts: &ProgramFacts) -> Self {
        let mut values = BTreeMap::<&String, Vec<&Literal>>::new();
        inputs.iter().flat_map(|input| &input.0).for_each(|(name, value)| values.entry(name).or_default().push(value));
        let mut shapes: BTreeMap<_, _> =
            values.into_iter().map(|(name, it)| (name.clone(), Shape::of(&it, facts))).collect();
        for parameter in parameters {
            if let Some(shape) = shapes.get_mut(&parameter.name) {
                // The program names these types, so they are valid.
                if let Type::AnyOf(kinds) = &parameter.kind {
                    shape.types.extend(kinds.contains(&Type::None).then_some(discriminant(&Literal::None)));
                }
                let example = |kind| ValueWriter::new(&mut Random::of("")).value(kind);
                shape.types.extend(parameter.named_kinds.iter().map(|kind| discriminant(&example(kind))));
                if shape.values == [Literal::None] {
                    shapes.remove(&parameter.name);
                }
            }
        }
        let mut same_lengths = Vec::new();
        for (a, b) in shapes.keys().flat_map(|a| shapes.keys().filter(move |b| a < *b).map(move |b| (a, b))) {
            let known: Vec<bool> = inputs.iter().filter_map(|input| have_same_length(input, a, b)).collect();
            let are_zipped = [a, b].iter().all(|name| parameters.iter().any(|it| it.name == **name && it.is_zipped));
            if (known.len() >= 3 || are_zipped) && !known.contains(&false) && !facts.checks_lengths {
                same_lengths.push((a.clone(), b.clone()));
            }
        }
        Self { shapes, same_lengths, has_ordered_bounds: inputs.iter().all(|it| reversed_bounds(it).is_none()) }
    }

    /// Allows larger numbers where the first inputs have only digits.
    pub fn allow_larger_numbers(&mut self) {
        let mut shapes: Vec<&mut Shape> = self.shapes.values_mut().collect();
        while let Some(shape) = shapes.pop() {
            shape.holds_digits = false;
            shapes.extend(shape.parts.values_mut());
        }
    }

    pub fn shape(&self, parameter: &str) -> Option<&Shape> {
        self.shapes.get(parameter)
    }

    pub fn admits(&self, input: &Input) -> bool {
        input.0.iter().all(|(name, value)| self.shape(name).is_none_or(|shape| shape.admits(value)))
            && self.same_lengths.iter().all(|(a, b)| have_same_length(input, a, b) != Some(false))
            && !(self.has_ordered_bounds && reversed_bounds(input).is_some())
    }
}

impl Shape {
    fn of(all: &[&Literal], facts: &ProgramFacts) -> Self {
        let mut shape = Self { count: all.len(), ..Self::default() };
        for value in all {
            shape.values.extend((!shape.values.contains(value)).then(|| (*value).clone()));
            shape.types.extend(Some(discriminant(*value)).filter(|it| !shape.types.contains(it)));
        }
        let values = &shape.values;
        let is_evident = |property: &&Property| {
            let known: Vec<bool> = values.iter().filter_map(property.holds).collect();
            known.len() >= property.min_support && !known.contains(&false) && !(property.is_checked)(facts)
        };
        shape.properties = PROPERTIES.iter().filter(is_evident).collect();
        // A program that knows larger numbers than those of a checksum may expect them.
        shape.holds_digits =
            all.len() >= MIN_DIGITS && values.iter().all(is_digit) && facts.numbers.iter().all(|it| it.abs() <= 11.0);
        let min_support = if matches!(values[0], Literal::Tuple(_)) { 1 } else { 4 };
        let is_fixed = values.len() >= min_support && values.iter().all(|it| length(it) == length(&values[0]));
        shape.length = length(&values[0]).filter(|_| is_fixed && !facts.checks_lengths);
        shape.is_record = keys(&values[0]).is_some() && values.iter().all(|it| keys(it) == keys(&values[0]));
        let mut parts = BTreeMap::<usize, Vec<&Literal>>::new();
        all.iter()
            .flat_map(|it| shape.parts_of(it))
            .for_each(|(place, part)| parts.entry(place).or_default().push(part));
        shape.parts = parts.into_iter().map(|(place, values)| (place, Self::of(&values, facts))).collect();
        shape
    }

    /// The fields of a record have a shape each. The elements of other collections share one.
    fn place(&self, value: &Literal, at: usize) -> usize {
        match value {
            Literal::Code { .. } => at,
            Literal::Tuple(_) if self.length.is_some() => at,
            _ if self.is_record => at,
            _ => 0,
        }
    }

    /// The shape of the element at this position. For a dict, it is that of the value.
    pub fn part(&self, value: &Literal, at: usize) -> Option<&Self> {
        self.parts.get(&self.place(value, at))
    }

    fn parts_of<'a>(&self, value: &'a Literal) -> Vec<(usize, &'a Literal)> {
        let placed = |(at, part)| (self.place(value, at), part);
        match value {
            Literal::Dict(entries) => entries.iter().map(|(_, value)| value).enumerate().map(placed).collect(),
            Literal::Code { values, .. } => values.iter().enumerate().map(placed).collect(),
            _ => elements(value).unwrap_or_default().iter().enumerate().map(placed).collect(),
        }
    }

    pub fn is_sorted(&self) -> bool {
        self.values.iter().all(|it| is_sorted(it) != Some(false))
            && self.values.iter().filter_map(is_sorted).count() > 1
    }

    fn admits(&self, value: &Literal) -> bool {
        let is_special_float = matches!(value, Literal::Code { pieces, .. } if pieces[0] == "float(");
        (is_special_float || self.types.contains(&discriminant(value)))
            && (!self.holds_digits || is_digit(value))
            && self.length.zip(length(value)).is_none_or(|(fixed, length)| fixed == length)
            && self.properties.iter().all(|property| (property.holds)(value) != Some(false))
            && (!self.is_record || keys(value).is_none_or(|it| Some(it) == keys(&self.values[0])))
            && self
                .parts_of(value)
                .into_iter()
                .all(|(place, part)| self.parts.get(&place).is_none_or(|it| it.admits(part)))
    }
}

/// The positions of a lower and an upper bound that are in the wrong order.
pub fn reversed_bounds(Input(arguments): &Input) -> Option<(usize, usize)> {
    let find = |word: &str| arguments.iter().position(|(name, _)| name.split('_').any(|it| it == word));
    let number = |at: usize| number(&arguments[at].1);
    BOUNDS.iter().filter(|_| arguments.len() > 1).find_map(|(low, high)| {
        let (low, high) = (find(low)?, find(high)?);
        (number(low)? > number(high)?).then_some((low, high))
    })
}

fn is_digit(value: &Literal) -> bool {
    matches!(value, Literal::Int(0..=9))
}

pub fn elements(value: &Literal) -> Option<&[Literal]> {
    let (Literal::List(items) | Literal::Tuple(items) | Literal::Set(items)) = value else { return None };
    Some(items)
}

/// A collection of the same type as `like`.
pub fn with_elements(like: &Literal, items: Vec<Literal>) -> Literal {
    match like {
        Literal::Tuple(_) => Literal::Tuple(items),
        Literal::Set(_) => Literal::Set(items),
        _ => Literal::List(items),
    }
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

fn have_same_length(input: &Input, a: &str, b: &str) -> Option<bool> {
    let of = |name: &str| length(&input.0.iter().find(|(other, _)| other == name)?.1);
    Some(of(a)? == of(b)?)
}

fn order(a: &Literal, b: &Literal) -> Option<Ordering> {
    match (a, b) {
        (Literal::Str(a), Literal::Str(b)) => Some(a.cmp(b)),
        _ => number(a)?.partial_cmp(&number(b)?),
    }
}

/// Sorts a list or tuple of numbers or of texts.
pub fn sort(value: &mut Literal) {
    if let Literal::List(items) | Literal::Tuple(items) = value
        && items.iter().all(|it| order(it, &items[0]).is_some())
    {
        items.sort_by(|a, b| order(a, b).unwrap_or(Ordering::Equal));
    }
}

fn is_sorted(value: &Literal) -> Option<bool> {
    let items = elements(value)?;
    let orders: Vec<Ordering> = items.windows(2).map(|pair| order(&pair[0], &pair[1])).collect::<Option<_>>()?;
    // Two elements are in order by chance.
    if orders.contains(&Ordering::Greater) { Some(false) } else { (items.len() > 2).then_some(true) }
}

fn is_interval(value: &Literal) -> Option<bool> {
    let [start, end] = elements(value)? else { return None };
    Some(number(start)? <= number(end)?)
}

/// The number of rows of a matrix, and the lengths of the shortest and the longest one.
fn row_lengths(value: &Literal) -> Option<(usize, usize, usize)> {
    let lengths: Vec<usize> = elements(value)?.iter().map(|row| Some(elements(row)?.len())).collect::<Option<_>>()?;
    Some((lengths.len(), *lengths.iter().min()?, *lengths.iter().max()?))
}

fn text(value: &Literal) -> Option<&str> {
    if let Literal::Str(text) = value
        && !text.is_empty()
    {
        Some(text)
    } else {
        None
    }
}

fn consists_of(value: &Literal, is_allowed: fn(char) -> bool) -> Option<bool> {
    Some(text(value)?.chars().all(is_allowed))
}

/// Dates, versions and account numbers are.
pub fn is_mostly_digits(value: &Literal) -> Option<bool> {
    let count = |is_counted: fn(char) -> bool| Some(text(value)?.matches(is_counted).count());
    Some(count(char::is_numeric)? >= count(char::is_alphabetic)?.max(1))
}

/// Whether a text is a code, such as a board or a serial number, and does not consist of words.
pub fn is_code(value: &Literal) -> Option<bool> {
    Some(!text(value).filter(|it| it.len() > 4)?.contains(char::is_lowercase))
}

fn has_few_repeats(value: &Literal) -> Option<bool> {
    let tokens = tokens(text(value)?);
    let is_frequent = |token: &&str| token.len() > 1 && tokens.iter().filter(|it| *it == token).count() > MAX_REPEATS;
    let has_run = tokens.windows(MAX_REPEATS + 2).any(|run| run[0] != " " && run.iter().all(|it| *it == run[0]));
    Some(!has_run && !tokens.iter().any(is_frequent))
}
