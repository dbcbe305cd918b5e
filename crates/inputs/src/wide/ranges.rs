//! Measures the range of the values in some calls, separately for each place.

use std::collections::{BTreeMap, BTreeSet};

use python::literals::Literal;
use records::Call;

use super::places::{ArgumentPlace, walk};

/// If fewer wide calls than this go beyond the ordinary ones in some direction, those that come closest are taken too.
/// A prompt shows only some of the ordinary calls, so these wide calls may still go beyond the shown ones.
const MIN_CALLS_BEYOND: usize = 3;

/// The values at one place.
#[derive(Default)]
pub(super) struct PlaceValues {
    /// Numbers, and digits in texts.
    pub numbers: Vec<f64>,
    /// The lengths of texts and collections.
    pub lengths: Vec<f64>,
    pub words: BTreeSet<String>,
    pub has_whole_number: bool,
    pub has_list: bool,
}

/// The values of some calls by their places.
#[derive(Default)]
pub struct Ranges {
    pub(super) by_place: BTreeMap<ArgumentPlace, PlaceValues>,
}

impl PlaceValues {
    /// Adds a value, but not those inside it.
    pub fn add(&mut self, value: &Literal) {
        match value {
            Literal::Int(number) => {
                self.numbers.push(*number as f64);
                self.has_whole_number = true;
            }
            Literal::Float(number) => self.numbers.push(*number),
            Literal::Str(text) => {
                let words = text.split(|character: char| !character.is_alphabetic()).filter(|word| !word.is_empty());
                self.words.extend(words.map(str::to_owned));
                let digits = text.split(|character: char| !character.is_ascii_digit());
                self.numbers.extend(digits.filter_map(|run| run.parse::<f64>().ok()));
                self.lengths.push(text.chars().count() as f64);
            }
            Literal::List(items) | Literal::Set(items) => {
                self.lengths.push(items.len() as f64);
                self.has_list = true;
            }
            Literal::Dict(items) => self.lengths.push(items.len() as f64),
            _ => {}
        }
    }
}

impl Ranges {
    /// Collects the values of these calls.
    pub fn of<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut ranges = Self::default();
        for (name, source) in calls.into_iter().flatten() {
            let Some(argument) = Literal::parse_with_code(source) else { continue };
            walk("", &argument, &mut |way, value| {
                ranges.by_place.entry((name.clone(), way.to_owned())).or_default().add(value);
            });
        }
        ranges
    }

    /// Whether the calls have a number, a text or a collection anywhere. Otherwise no call can go beyond them.
    pub fn are_open(&self) -> bool {
        self.by_place.values().any(|values| !values.numbers.is_empty() || !values.lengths.is_empty())
    }

    /// Whether a text has digits that the `ordinary` calls lack at its place. Dates and other codes of a fixed form can go
    /// beyond them only in this way.
    pub fn has_new_digits(&self, ordinary: &Self) -> bool {
        let mut texts = self.by_place.iter().filter(|(_, values)| !values.lengths.is_empty());
        texts.any(|(place, values)| {
            let known = ordinary.by_place.get(place).map(|known| &known.numbers[..]).unwrap_or_default();
            values.numbers.iter().any(|number| !known.contains(number))
        })
    }

    /// Returns the places and directions in which these calls go beyond the `ordinary` ones.
    pub fn beyond(&self, ordinary: &Self) -> BTreeSet<(ArgumentPlace, Direction)> {
        let mut found = BTreeSet::new();
        for (place, values) in &self.by_place {
            let Some(ordinary_values) = ordinary.by_place.get(place) else { continue };
            let is_beyond =
                |direction: &Direction| direction.excess(values, ordinary_values).is_some_and(|amount| amount > 0.0);
            found.extend(Direction::ALL.into_iter().filter(is_beyond).map(|direction| (place.clone(), direction)));
        }
        found
    }
}

/// The length of the longest text or collection at each place in the arguments of a call.
pub fn lengths_in(call: &[(String, String)]) -> BTreeMap<ArgumentPlace, usize> {
    let places = Ranges::of([&call.to_vec()]).by_place;
    places.into_iter().filter_map(|(place, values)| Some((place, largest(&values.lengths)? as usize))).collect()
}

pub(super) fn largest(numbers: &[f64]) -> Option<f64> {
    numbers.iter().copied().max_by(f64::total_cmp)
}

fn smallest(numbers: &[f64]) -> Option<f64> {
    numbers.iter().copied().min_by(f64::total_cmp)
}

/// Returns the number of different numbers.
pub(super) fn distinct(numbers: &[f64]) -> usize {
    numbers.iter().map(|number| number.to_bits()).collect::<BTreeSet<_>>().len()
}

/// A way in which a wide call can go beyond the ordinary calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Direction {
    /// It has a larger number.
    Larger,
    /// It has a smaller number.
    Smaller,
    /// It has a longer text or collection.
    Longer,
    /// It has a word that they lack.
    NewWord,
}

impl Direction {
    const ALL: [Self; 4] = [Self::Larger, Self::Smaller, Self::Longer, Self::NewWord];

    /// By how much the `wide` values go beyond the `ordinary` ones. `None` if the direction does not apply to them.
    fn excess(self, wide: &PlaceValues, ordinary: &PlaceValues) -> Option<f64> {
        match self {
            Self::Larger => Some(largest(&wide.numbers)? - largest(&ordinary.numbers)?),
            Self::Smaller => Some(smallest(&ordinary.numbers)? - smallest(&wide.numbers)?),
            Self::Longer => Some(largest(&wide.lengths)? - largest(&ordinary.lengths)?),
            Self::NewWord => Some(wide.words.difference(&ordinary.words).count() as f64).filter(|count| *count > 0.0),
        }
    }
}

/// The indices of the `wide` calls that go beyond the `ordinary` ones. The calls are chosen round-robin over all pairs
/// of a place and a direction, so any prefix of the list covers these pairs evenly.
pub fn most_telling<'a>(ordinary: impl IntoIterator<Item = &'a Call>, wide: &[&Call]) -> Vec<usize> {
    let ordinary_ranges = Ranges::of(ordinary);
    let wide_ranges: Vec<Ranges> = wide.iter().map(|call| Ranges::of([*call])).collect();

    let mut queues: Vec<Vec<usize>> = Vec::new();
    for (place, ordinary_values) in &ordinary_ranges.by_place {
        for direction in Direction::ALL {
            let excess_of = |(call, ranges): (usize, &Ranges)| {
                Some(Excess { call, amount: direction.excess(ranges.by_place.get(place)?, ordinary_values)? })
            };
            queues.push(calls_to_take(wide_ranges.iter().enumerate().filter_map(excess_of).collect()));
        }
    }

    let mut seen = BTreeSet::new();
    let mut indices = Vec::new();
    for turn in 0..wide.len() {
        for &call in queues.iter().filter_map(|queue| queue.get(turn)) {
            let is_new = seen.insert(call);
            if is_new {
                indices.push(call);
            }
        }
    }
    indices
}

/// How far one wide call goes beyond the ordinary calls, at one place and in one direction.
struct Excess {
    /// The index of the call.
    call: usize,
    /// The amount is negative if the call stays within the ordinary range.
    amount: f64,
}

/// Returns the indices of the calls that are worth taking for one place and direction, the best first.
fn calls_to_take(mut excesses: Vec<Excess>) -> Vec<usize> {
    // If no call differs from the ordinary limit, none is worth taking. For example, all dates have the same length.
    if excesses.iter().all(|excess| excess.amount == 0.0) {
        return Vec::new();
    }

    excesses.sort_by(|left, right| right.amount.total_cmp(&left.amount));
    let calls_beyond = excesses.iter().filter(|excess| excess.amount > 0.0).count();
    excesses.truncate(calls_beyond.max(MIN_CALLS_BEYOND));

    // The farthest call comes first. The other calls beyond the ordinary range keep their original order, because a
    // small excess may matter too.
    if let Some(others) = excesses.get_mut(1..calls_beyond) {
        others.sort_by_key(|excess| excess.call);
    }
    excesses.into_iter().map(|excess| excess.call).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(visits: &str, limit: i32) -> Call {
        vec![("visits".into(), visits.into()), ("limit".into(), limit.to_string())]
    }

    #[test]
    fn each_direction_gets_its_turn_before_any_gets_a_second() {
        let ordinary = [call("['al']", 2), call("['al', 'bo']", 3)];
        let mut wide = vec![call("['al']", 9), call("['al']", 8), call("['al']", 7)];
        wide.extend([call("['bo']", 1), call("['bo', 'al', 'al']", 2), call("['cy']", 2)]);
        assert_eq!(most_telling(&ordinary, &Vec::from_iter(&wide))[..4], [0, 3, 4, 5]);
    }
}
