//! Measures how far the values of some calls reach, at each place in their arguments.

use std::collections::{BTreeMap, BTreeSet};

use python::literals::Literal;
use records::Call;

/// If fewer calls go beyond the ordinary ones in some direction, the nearest ones count too. A prompt shows only some of
/// the ordinary calls.
const MIN_CALLS_BEYOND: usize = 3;

/// A parameter, and the way from it to a value, such as `[*][0]` for the first field of each entry.
type Place = (String, String);

/// The values at one place.
#[derive(Default)]
pub(super) struct Values {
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
pub(super) struct Ranges(pub BTreeMap<Place, Values>);

impl Values {
    /// Adds a value, but not those inside it.
    pub fn add(&mut self, value: &Literal) {
        match value {
            Literal::Int(number) => {
                self.numbers.push(*number as f64);
                self.has_whole_number = true;
            }
            Literal::Float(number) => self.numbers.push(*number),
            Literal::Str(text) => {
                let words = text.split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty());
                self.words.extend(words.map(str::to_owned));
                let digits = text.split(|it: char| !it.is_ascii_digit());
                self.numbers.extend(digits.filter_map(|it| it.parse::<f64>().ok()));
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
    pub fn of<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Self {
        let mut ranges = Self::default();
        for (name, source) in calls.into_iter().flatten() {
            if let Some(value) = Literal::parse_with_code(source) {
                ranges.add(name, "", &value);
            }
        }
        ranges
    }

    fn add(&mut self, parameter: &str, way: &str, value: &Literal) {
        self.0.entry((parameter.to_owned(), way.to_owned())).or_default().add(value);
        match value {
            Literal::List(items) | Literal::Set(items) => {
                let inner = format!("{way}[*]");
                items.iter().for_each(|item| self.add(parameter, &inner, item));
            }
            Literal::Tuple(items) | Literal::Code { values: items, .. } => {
                for (at, item) in items.iter().enumerate() {
                    self.add(parameter, &format!("{way}[{at}]"), item);
                }
            }
            Literal::Dict(items) => {
                for (key, item) in items {
                    self.add(parameter, &format!("{way}.key"), key);
                    self.add(parameter, &format!("{way}.value"), item);
                }
            }
            _ => {}
        }
    }
}

/// The length of the longest text or collection at each place in the arguments of a call.
pub fn lengths_in(call: &[(String, String)]) -> BTreeMap<Place, usize> {
    let Ranges(places) = Ranges::of([&call.to_vec()]);
    places.into_iter().filter_map(|(place, values)| Some((place, largest(&values.lengths)? as usize))).collect()
}

pub(super) fn largest(numbers: &[f64]) -> Option<f64> {
    numbers.iter().copied().max_by(f64::total_cmp)
}

fn smallest(numbers: &[f64]) -> Option<f64> {
    numbers.iter().copied().min_by(f64::total_cmp)
}

pub(super) fn distinct(numbers: &[f64]) -> usize {
    numbers.iter().map(|it| it.to_bits()).collect::<BTreeSet<_>>().len()
}

/// For each direction, by how much the values of one call exceed the ordinary ones.
const DIRECTIONS: [fn(&Values, &Values) -> Option<f64>; 4] = [
    |own, ordinary| Some(largest(&own.numbers)? - largest(&ordinary.numbers)?),
    |own, ordinary| Some(smallest(&ordinary.numbers)? - smallest(&own.numbers)?),
    |own, ordinary| Some(largest(&own.lengths)? - largest(&ordinary.lengths)?),
    |own, ordinary| Some(own.words.difference(&ordinary.words).count() as f64).filter(|count| *count > 0.0),
];

/// The indices of the `wide` calls that go beyond the `ordinary` ones. Each place and each direction take turns, so any
/// start of the list covers them evenly.
pub fn most_telling<'a>(ordinary: impl IntoIterator<Item = &'a Call>, wide: &[&Call]) -> Vec<usize> {
    let (ordinary, each) = (Ranges::of(ordinary), Vec::from_iter(wide.iter().map(|call| Ranges::of([*call]))));
    let mut queues: Vec<Vec<usize>> = Vec::new();
    for (place, usual) in &ordinary.0 {
        for excess in DIRECTIONS {
            let of_call = |(at, own): (usize, &Ranges)| Some((excess(own.0.get(place)?, usual)?, at));
            let mut calls: Vec<(f64, usize)> = each.iter().enumerate().filter_map(of_call).collect();
            calls.sort_by(|a, b| b.0.total_cmp(&a.0));
            // All values are the same here, as the lengths of dates are.
            if calls.iter().all(|(excess, _)| *excess == 0.0) {
                continue;
            }
            let beyond = calls.iter().filter(|(excess, _)| *excess > 0.0).count();
            calls.truncate(beyond.max(MIN_CALLS_BEYOND));
            // The farthest call comes first. The others stay as they were drawn, because a small excess may matter too.
            if let Some(others) = calls.get_mut(1..beyond) {
                others.sort_by_key(|(_, at)| *at);
            }
            queues.push(calls.into_iter().map(|(_, at)| at).collect());
        }
    }
    let mut seen = BTreeSet::new();
    let turns = (0..wide.len()).flat_map(|turn| queues.iter().filter_map(move |queue| queue.get(turn)));
    turns.copied().filter(|at| seen.insert(*at)).collect()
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
