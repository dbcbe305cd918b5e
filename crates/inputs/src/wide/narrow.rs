//! Finds the *narrow* places of a generator's calls. These take too few different values to distinguish a general
//! solution from one that only lists the cases.
//!
//! A generator comes with a sentence that describes the valid inputs.

use std::collections::{BTreeMap, BTreeSet};

use python::literals::Literal;
use records::Call;

use super::{
    named::NamedValues,
    ranges::{PlaceValues, distinct, largest},
    usage::{names_with_fixed_entries, read_names},
};

/// A generator should be repaired if some place has at most this many different numbers or words across all its calls.
pub const FEW_VALUES: usize = 4;
/// A list is narrow if it has at most so many different lengths.
const FEW_LENGTHS: usize = 4;
/// A sentence may spell small numbers out.
const NUMBER_WORDS: [&str; 11] =
    ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];

/// The parameters of which some place has at most `few` values in all these calls, each with a phrase that says so.
///
/// Places that the program never reads do not count. A place is also skipped if the generator's sentence, which is
/// passed as `inputs`, allows no further values for that place.
pub fn narrow_parameters<'a>(
    calls: impl IntoIterator<Item = &'a Call>,
    program: &str,
    inputs: &str,
    few: usize,
) -> BTreeMap<String, String> {
    let mut arguments = BTreeMap::<&String, Vec<Literal>>::new();
    for (parameter, source) in calls.into_iter().flatten() {
        arguments.entry(parameter).or_default().extend(Literal::parse_with_code(source));
    }

    let finder = NarrowPlaceFinder {
        named: NamedValues::in_program(program),
        read_names: read_names(program),
        names_with_fixed_entries: names_with_fixed_entries(program),
        sentence_words: inputs.split(|letter: char| !letter.is_alphanumeric()).map(str::to_lowercase).collect(),
        few,
    };
    arguments.retain(|parameter, _| finder.read_names.contains(*parameter));

    let mut phrases = BTreeMap::new();
    for (parameter, values) in arguments {
        if let Some(phrase) = finder.describe_first(parameter, &Vec::from_iter(&values)) {
            phrases.insert(parameter.clone(), phrase);
        }
    }
    phrases
}

struct NarrowPlaceFinder {
    named: NamedValues,
    read_names: BTreeSet<String>,
    names_with_fixed_entries: BTreeSet<String>,
    /// The words and numbers of the sentence that says which inputs count.
    sentence_words: BTreeSet<String>,
    /// A place with at most this many values is narrow.
    few: usize,
}

impl NarrowPlaceFinder {
    /// Describes the first narrow place in these values. `place` is the Python expression for them.
    fn describe_first(&self, place: &str, values: &[&Literal]) -> Option<String> {
        // Having few different lengths makes only a whole argument narrow, because lists nested inside an argument are
        // often short in real data too.
        let is_whole_argument = !place.contains(['[', '.']);
        let do_lengths_matter = is_whole_argument && !self.names_with_fixed_entries.contains(place);
        if let Some(few_values) = self.describe_values(values, do_lengths_matter) {
            return Some(format!("`{place}` has only {few_values}"));
        }

        let mut parts = self.parts_by_place(place, values);
        // A place that occurs in few calls cannot have many values. That does not make it narrow, so it is skipped.
        parts.retain(|_, values| values.len() > 2 * self.few);
        parts.iter().find_map(|(place, values)| self.describe_first(place, values))
    }

    /// Groups the values directly inside these `values` by their places. Fields that the program never reads are left out.
    fn parts_by_place<'v>(&self, place: &str, values: &[&'v Literal]) -> BTreeMap<String, Vec<&'v Literal>> {
        let are_dicts_records = self.are_records(values);
        // Tuples with many different lengths serve as lists. Other tuples have a place for each position.
        let tuple_length = |value: &&Literal| if let Literal::Tuple(items) = value { Some(items.len()) } else { None };
        let are_tuples_lists = BTreeSet::from_iter(values.iter().filter_map(tuple_length)).len() > 2;

        let mut parts = BTreeMap::<String, Vec<&Literal>>::new();
        let mut add = |step: &str, part| parts.entry([place, step].concat()).or_default().push(part);
        for value in values {
            match value {
                Literal::List(items) | Literal::Set(items) => items.iter().for_each(|item| add("[i]", item)),
                Literal::Tuple(items) if are_tuples_lists => items.iter().for_each(|item| add("[i]", item)),
                Literal::Tuple(items) => items.iter().enumerate().for_each(|(at, item)| add(&format!("[{at}]"), item)),
                Literal::Dict(pairs) if are_dicts_records => {
                    let fields = pairs.iter().filter(|(key, _)| self.is_read(key));
                    fields.for_each(|(key, item)| add(&format!("[{}]", key.source()), item));
                }
                Literal::Dict(pairs) => {
                    for (key, item) in pairs {
                        add(".keys()", key);
                        add("[key]", item);
                    }
                }
                Literal::Code { pieces, values } => {
                    for (code_before, item) in pieces.iter().zip(values) {
                        if let Some(field) = last_keyword(code_before)
                            && self.read_names.contains(field)
                        {
                            add(&format!(".{field}"), item);
                        }
                    }
                }
                _ => {}
            }
        }
        parts
    }

    fn is_read(&self, key: &Literal) -> bool {
        matches!(key, Literal::Str(key) if self.read_names.contains(key))
    }

    /// Whether the keys of these dicts are the names of fields rather than data. That is the case if the program reads
    /// one of the keys, or if the values of one dict have different types.
    fn are_records(&self, values: &[&Literal]) -> bool {
        values.iter().any(|value| {
            let Literal::Dict(pairs) = value else { return false };
            let Some((_, first_item)) = pairs.first() else { return false };
            pairs.iter().any(|(key, item)| self.is_read(key) || !item.has_same_type(first_item))
        })
    }

    /// Whether the sentence names the largest of these numbers, which is then probably an upper limit.
    fn sentence_names_largest(&self, numbers: &[f64]) -> bool {
        let top = largest(numbers).unwrap_or_default();
        self.sentence_words.contains(&top.to_string())
            || NUMBER_WORDS.get(top as usize).is_some_and(|word| self.sentence_words.contains(*word))
    }

    /// Says what the values have too few of, as in "2 different numbers". Returns `None` if they vary enough.
    fn describe_values(&self, literals: &[&Literal], do_lengths_matter: bool) -> Option<String> {
        let mut values = PlaceValues::default();
        literals.iter().for_each(|literal| values.add(literal));

        let numbers = distinct(&values.numbers);
        let has_few_numbers = self.named.has_free_numbers(&values) && numbers <= self.few;
        if has_few_numbers && !self.sentence_names_largest(&values.numbers) {
            return Some(format!("{numbers} different numbers"));
        }

        let has_few_words = self.named.has_free_words(&values) && values.words.len() + numbers <= self.few;
        let sentence_lists_words = values.words.iter().all(|word| self.sentence_words.contains(&word.to_lowercase()));
        if has_few_words && !sentence_lists_words {
            return Some(format!("the words {}", Vec::from_iter(values.words).join(", ")));
        }

        let lengths = distinct(&values.lengths);
        let has_few_lengths = values.has_list && (2..=FEW_LENGTHS).contains(&lengths);
        if do_lengths_matter && has_few_lengths && !self.sentence_names_largest(&values.lengths) {
            return Some(format!("{lengths} different lengths"));
        }
        None
    }
}

/// Returns the keyword with which a piece of code ends, such as `width` for `Box(width=`.
fn last_keyword(code: &str) -> Option<&str> {
    code.strip_suffix('=')?.rsplit(['(', ' ']).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The phrases for calls whose argument `a` is this, with ten numbers for `N` and two for `M`.
    fn narrow(argument: &str, result: &str, inputs: &str) -> String {
        let source = |at: i32| argument.replace('N', &at.to_string()).replace('M', &(2 + at % 2).to_string());
        let calls = Vec::from_iter((0..10).map(|at| vec![("a".to_owned(), source(at))]));
        narrow_parameters(&calls, &format!("def f(a): return {result}"), inputs, FEW_VALUES).into_values().collect()
    }

    #[test]
    fn few_values_are_narrow_unless_the_program_or_the_inputs_name_them() {
        assert_eq!(narrow("M", "a", ""), "`a` has only 2 different numbers");
        assert_eq!(narrow("[('buy', N)]", "a", ""), "`a[i][0]` has only the words buy");
        assert_eq!(narrow("M", "a in (2, 3)", ""), "");
        assert_eq!(narrow("M", "a", "`a` is 2 or 3."), "");
        assert_eq!(narrow("[('buy', N)]", "a[0][0] == 'buy'", ""), "");
    }

    #[test]
    fn lengths_count_only_for_a_list_of_like_entries() {
        let narrow = |sources: &[&str], result: &str| -> String {
            let calls =
                Vec::from_iter(sources.repeat(10).iter().map(|source| vec![("a".to_owned(), source.to_string())]));
            narrow_parameters(&calls, &format!("def f(a): return {result}"), "", FEW_VALUES).into_values().collect()
        };
        let lists = ["[10, 11]", "[12, 13, 14]"];
        assert_eq!(narrow(&lists, "a[0] + sum(a)"), "`a` has only 2 different lengths");
        assert_eq!(narrow(&lists, "a[0] if len(a) == 2 else a[2]"), "");
        assert_eq!(narrow(&lists, "10 in a"), "");
        assert_eq!(narrow(&["(9,)", "(10, 11)", "(12, 13, 14)"], "sum(a)"), "");
    }

    #[test]
    fn only_what_the_function_reads_counts() {
        let rows = "[{'price': N, 'note': 'new', 'size': {'width': M}}]";
        assert_eq!(narrow(rows, "a[0]['price']", ""), "");
        assert_eq!(narrow(rows, "a[0]['size']['width']", ""), "`a[i]['size']['width']` has only 2 different numbers");
        assert_eq!(narrow("Box(width=N, depth=M)", "a.width", ""), "");
        assert_eq!(narrow("Box(width=N, depth=M)", "a.depth", ""), "`a.depth` has only 2 different numbers");
        assert_eq!(narrow("date(2024, 1, N)", "a.day", ""), "");
        assert_eq!(narrow("M", "0", ""), "");
    }
}
