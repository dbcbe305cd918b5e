//! Measures how far the values of some calls reach, at each place in their arguments.

use std::collections::{BTreeMap, BTreeSet};

use python::{literals::Literal, presentation::constants};
use records::Call;

/// A generator is worth a repair if all its calls together have at most so many numbers or words at some place.
pub const FEW_VALUES: usize = 4;
/// The same for the lengths of a list.
const FEW_LENGTHS: usize = 4;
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
        let values = self.0.entry((parameter.to_owned(), way.to_owned())).or_default();
        match value {
            Literal::Int(number) => {
                values.numbers.push(*number as f64);
                values.has_whole_number = true;
            }
            Literal::Float(number) => values.numbers.push(*number),
            Literal::Str(text) => {
                let words = text.split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty());
                values.words.extend(words.map(str::to_owned));
                let digits = text.split(|it: char| !it.is_ascii_digit());
                values.numbers.extend(digits.filter_map(|it| it.parse::<f64>().ok()));
                values.lengths.push(text.chars().count() as f64);
            }
            Literal::List(items) | Literal::Set(items) => {
                values.lengths.push(items.len() as f64);
                values.has_list = true;
                let inner = format!("{way}[*]");
                items.iter().for_each(|item| self.add(parameter, &inner, item));
            }
            Literal::Tuple(items) | Literal::Code { values: items, .. } => {
                for (at, item) in items.iter().enumerate() {
                    self.add(parameter, &format!("{way}[{at}]"), item);
                }
            }
            Literal::Dict(items) => {
                values.lengths.push(items.len() as f64);
                for (key, item) in items {
                    self.add(parameter, &format!("{way}.key"), key);
                    self.add(parameter, &format!("{way}.value"), item);
                }
            }
            Literal::None | Literal::Bool(_) | Literal::Bytes(_) => {}
        }
    }
}

fn largest(numbers: &[f64]) -> Option<f64> {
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

/// The numbers and the words that a program names. They may be all that there are.
pub(super) struct Named {
    numbers: Vec<f64>,
    words: BTreeSet<String>,
}

impl Named {
    pub fn in_program(program: &str) -> Self {
        let number = |value| if let Literal::Int(number) = value { Some(number as f64) } else { None };
        // Annotations count, because `Literal` lists words.
        let words = python::presentation::texts_in(program);
        let words = words.iter().flat_map(|text| text.split(|it: char| !it.is_alphabetic()));
        Self {
            numbers: constants(program).into_iter().filter_map(|it| number(it.value)).collect(),
            words: words.map(str::to_lowercase).collect(),
        }
    }

    /// Whether the place has words, and the program names none of them.
    pub fn has_free_words(&self, values: &Values) -> bool {
        let is_code = |word: &String| self.words.contains(&word.to_lowercase());
        values.words.iter().any(|word| word.len() > 1) && !values.words.iter().any(is_code)
    }

    /// Whether the place has whole numbers that are neither flags nor codes of the program.
    pub fn has_free_numbers(&self, values: &Values) -> bool {
        let are_codes = values.numbers.iter().all(|it| self.numbers.contains(it));
        let top = largest(&values.numbers).unwrap_or(0.0);
        values.has_whole_number && (top > 2.0 && !are_codes || top == 2.0)
    }
}

/// The parameters of which some part has at most `few` values in all these calls, each with a phrase that says so.
pub fn narrow_parameters<'a>(
    calls: impl IntoIterator<Item = &'a Call>,
    program: &str,
    few: usize,
) -> BTreeMap<String, String> {
    let (named, mut narrow) = (Named::in_program(program), BTreeMap::new());
    for ((parameter, way), values) in Ranges::of(calls).0 {
        let (numbers, lengths) = (distinct(&values.numbers), distinct(&values.lengths));
        let what = if named.has_free_numbers(&values) && numbers <= few {
            format!("{numbers} different numbers")
        } else if named.has_free_words(&values) && values.words.len() <= few {
            format!("{} different words", values.words.len())
        } else if values.has_list && (2..=FEW_LENGTHS).contains(&lengths) {
            format!("{lengths} different lengths")
        } else {
            continue;
        };
        let phrase = format!("`{parameter}{way}` has only {what}");
        narrow.entry(parameter).or_insert(phrase);
    }
    narrow
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(visits: &str, limit: i32) -> Call {
        vec![("visits".into(), visits.into()), ("limit".into(), limit.to_string())]
    }

    #[test]
    fn few_values_are_narrow_unless_the_program_names_them() {
        let calls = Vec::from_iter((0..9).map(|at| call(&format!("[('buy', {at})]"), 2 + at % 2)));
        let narrow = |program| Vec::from_iter(narrow_parameters(&calls, program, FEW_VALUES).into_values());
        let few_numbers = "`limit` has only 2 different numbers";
        assert_eq!(narrow("def f(visits, limit): pass"), [few_numbers, "`visits[*][0]` has only 1 different words"]);
        assert_eq!(narrow("def f(visits: list[Literal['buy']], limit): pass"), [few_numbers]);
        assert_eq!(narrow("def f(visits, limit): return visits == 'buy' and limit in (2, 3)"), [""; 0]);
    }

    #[test]
    fn each_direction_gets_its_turn_before_any_gets_a_second() {
        let ordinary = [call("['al']", 2), call("['al', 'bo']", 3)];
        let mut wide = vec![call("['al']", 9), call("['al']", 8), call("['al']", 7)];
        wide.extend([call("['bo']", 1), call("['bo', 'al', 'al']", 2), call("['cy']", 2)]);
        assert_eq!(most_telling(&ordinary, &Vec::from_iter(&wide))[..4], [0, 3, 4, 5]);
    }
}
