//! Finds the places at which a generator has too few values to tell a rule from a list of cases.

use std::collections::{BTreeMap, BTreeSet};

use python::{
    literals::Literal,
    presentation::{
        constants,
        syntax::{Nodes, text_of, variable},
    },
    with_module,
};
use records::Call;
use ruff_python_ast::{CmpOp, Expr};

use super::ranges::{Values, distinct, largest};

/// A generator is worth a repair if all its calls together have at most so many numbers or words at some place.
pub const FEW_VALUES: usize = 4;
/// The same for the lengths of a list.
const FEW_LENGTHS: usize = 4;
/// A sentence may spell small numbers out.
const NUMBER_WORDS: [&str; 11] =
    ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];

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
///
/// Parts that the program never reads do not count. Neither do those to which the sentence `inputs` allows no more.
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
    let allowed = inputs.split(|letter: char| !letter.is_alphanumeric()).map(str::to_lowercase).collect();
    let search = Search {
        named: Named::in_program(program),
        read: read_names(program),
        fixed: fixed_names(program),
        allowed,
        few,
    };
    arguments.retain(|parameter, _| search.read.contains(*parameter));
    let phrase = |(parameter, values): (&String, Vec<Literal>)| {
        Some((parameter.clone(), search.narrow_part(parameter, &Vec::from_iter(&values))?))
    };
    arguments.into_iter().filter_map(phrase).collect()
}

/// The variables, attributes and texts in a program's code.
fn read_names(program: &str) -> BTreeSet<String> {
    let names = with_module(program, |module| {
        let mut names = BTreeSet::new();
        for expression in Nodes::of_module(module).expressions {
            // A class declares all its fields, also those that nothing reads.
            let is_read = expression.as_name_expr().is_some_and(|name| name.ctx.is_load());
            names.extend(variable(expression).filter(|_| is_read).map(str::to_owned));
            names.extend(expression.as_attribute_expr().map(|attribute| attribute.attr.to_string()));
            names.extend(text_of(expression));
        }
        names
    });
    names.unwrap_or_default()
}

/// The variables of which a program reads only fixed entries, as in `args[2]` and `'PH' in days`. A longer list would
/// show nothing more.
fn fixed_names(program: &str) -> BTreeSet<String> {
    let names = with_module(program, |module| {
        let (mut uses, mut fixed, mut measured) = (Vec::new(), Vec::new(), Vec::new());
        for expression in Nodes::of_module(module).expressions {
            match expression {
                Expr::Subscript(item) if item.slice.is_number_literal_expr() => fixed.extend(variable(&item.value)),
                Expr::Compare(test) => match (&*test.left, &test.ops[..], &test.comparators[..]) {
                    (left, [CmpOp::In | CmpOp::NotIn], [list]) if left.is_literal_expr() => {
                        fixed.extend(variable(list))
                    }
                    (Expr::Call(call), _, [Expr::NumberLiteral(_)]) if variable(&call.func) == Some("len") => {
                        measured.extend(call.arguments.args.first().and_then(variable));
                    }
                    _ => {}
                },
                _ => uses.extend(variable(expression)),
            }
        }
        let count = |names: &[&str], name: &str| names.iter().filter(|other| **other == name).count();
        let has_no_other_use = |name: &&&str| count(&uses, name) == count(&fixed, name) + count(&measured, name);
        fixed.iter().filter(has_no_other_use).map(ToString::to_string).collect()
    });
    names.unwrap_or_default()
}

struct Search {
    named: Named,
    read: BTreeSet<String>,
    fixed: BTreeSet<String>,
    /// The words and numbers of the sentence that says which inputs count.
    allowed: BTreeSet<String>,
    few: usize,
}

impl Search {
    /// Describes the first narrow place in these values. `place` is the Python expression for them.
    fn narrow_part(&self, place: &str, values: &[&Literal]) -> Option<String> {
        // Lists inside an argument are often short in real data too.
        let lengths_count = !place.contains(['[', '.']) && !self.fixed.contains(place);
        if let Some(what) = self.narrowness(values, lengths_count) {
            return Some(format!("`{place}` has only {what}"));
        }
        let has_records = self.are_records(values);
        let tuple_length = |value: &&Literal| if let Literal::Tuple(items) = value { Some(items.len()) } else { None };
        let are_tuples_lists = BTreeSet::from_iter(values.iter().filter_map(tuple_length)).len() > 2;
        let mut parts = BTreeMap::<String, Vec<&Literal>>::new();
        let mut add = |step: &str, part| parts.entry([place, step].concat()).or_default().push(part);
        for value in values {
            match value {
                Literal::List(items) | Literal::Set(items) => items.iter().for_each(|item| add("[i]", item)),
                Literal::Tuple(items) if are_tuples_lists => items.iter().for_each(|item| add("[i]", item)),
                Literal::Tuple(items) => items.iter().enumerate().for_each(|(at, item)| add(&format!("[{at}]"), item)),
                Literal::Dict(pairs) if has_records => {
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
                    for (before, item) in pieces.iter().zip(values) {
                        let field = before.strip_suffix('=').and_then(|before| before.rsplit(['(', ' ']).next());
                        if let Some(field) = field.filter(|field| self.read.contains(*field)) {
                            add(&format!(".{field}"), item);
                        }
                    }
                }
                _ => {}
            }
        }
        // A place that few calls have cannot have many values.
        parts.retain(|_, values| values.len() > 2 * self.few);
        parts.iter().find_map(|(place, values)| self.narrow_part(place, values))
    }

    fn is_read(&self, key: &Literal) -> bool {
        matches!(key, Literal::Str(key) if self.read.contains(key))
    }

    /// Whether the keys of these dicts are the names of fields, and no data.
    fn are_records(&self, values: &[&Literal]) -> bool {
        values.iter().any(|value| match value {
            Literal::Dict(pairs) => {
                pairs.iter().any(|(key, item)| self.is_read(key) || !item.has_same_type(&pairs[0].1))
            }
            _ => false,
        })
    }

    fn allows_no_more(&self, numbers: &[f64]) -> bool {
        let top = largest(numbers).unwrap_or_default();
        self.allowed.contains(&top.to_string())
            || NUMBER_WORDS.get(top as usize).is_some_and(|word| self.allowed.contains(*word))
    }

    fn narrowness(&self, all: &[&Literal], lengths_count: bool) -> Option<String> {
        let mut values = Values::default();
        all.iter().for_each(|value| values.add(value));
        let numbers = distinct(&values.numbers);
        let lengths = distinct(&values.lengths);
        let are_all_words = values.words.iter().all(|word| self.allowed.contains(&word.to_lowercase()));
        if self.named.has_free_numbers(&values) && numbers <= self.few && !self.allows_no_more(&values.numbers) {
            Some(format!("{numbers} different numbers"))
        } else if self.named.has_free_words(&values) && values.words.len() + numbers <= self.few && !are_all_words {
            Some(format!("the words {}", Vec::from_iter(values.words).join(", ")))
        } else if lengths_count
            && values.has_list
            && (2..=FEW_LENGTHS).contains(&lengths)
            && !self.allows_no_more(&values.lengths)
        {
            Some(format!("{lengths} different lengths"))
        } else {
            None
        }
    }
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
            let calls = Vec::from_iter(sources.repeat(10).iter().map(|it| vec![("a".to_owned(), it.to_string())]));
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
