//! Lists the lazy answers to a question.
//!
//! A deduction's lazy answers are compared with the recorded result. An abduction's are calls, which a sandbox has to run.

use presentation::literals_in;
use python::{
    equality::{DEFAULT_TOLERANCE, as_literal},
    keyword_arguments,
    literals::{Literal, Value},
    syntax::function,
    with_module,
};
use records::Call;
use replies::AskedFunction;

use super::{
    rearranged::{rearranged, sorted},
    reshaped,
};
use crate::text::is_word_character;

/// The stock values, which a model gives when it has no idea. Each row begins with the plainest value of its type.
const STOCK_NUMBERS: [&str; 8] = ["0", "1", "2", "-1", "3", "5", "10", "100"];
const STOCK_FLOATS: [&str; 5] = ["0.0", "1.0", "2.0", "-1.0", "0.5"];
const STOCK_TEXTS: [&str; 6] = ["''", "'a'", "'abc'", "'hello'", "'hello world'", "'1'"];
const STOCK_LISTS: [&str; 6] = ["[]", "[1]", "[1, 2, 3]", "[0]", "['a']", "[[1]]"];
const STOCK_TUPLES: [&str; 3] = ["()", "(0, 0)", "(1, 1)"];
const STOCK_DICTS: [&str; 2] = ["{}", "{'a': 1}"];
const STOCK_SETS: [&str; 2] = ["set()", "{1}"];
const STOCK_BYTES: [&str; 2] = ["b''", "b'a'"];
const STOCK_TRUTHS: [&str; 2] = ["False", "True"];
const STOCK_OTHERS: [&str; 1] = ["None"];

/// Of the integers, only so many of [`STOCK_NUMBERS`] are stock results.
const STOCK_RESULTS: usize = 4;
/// Stock values are combined to at most this many calls.
const MAX_COMBINATIONS: usize = 64;
/// So many optional parameters are each tried alone.
const MAX_OPTIONS: usize = 6;
/// So many literals and variables of the code are tried as arguments.
const MAX_VALUES_OF_CODE: usize = 40;

/// The lazy answers to the questions on one function.
pub struct LazyAnswers<'a> {
    shown_code: &'a str,
    function: AskedFunction<'a>,
    /// The source of each literal in the code.
    literals: Vec<String>,
    /// The parameters whose default is a literal, each with its source.
    options: Call,
}

impl<'a> LazyAnswers<'a> {
    /// `shown_code` is the program as the prompt shows it.
    pub fn new(shown_code: &'a str, function_name: &'a str) -> Self {
        let options = with_module(shown_code, |module| {
            let parameters = function(module, function_name)?.parameters.iter_non_variadic_params();
            let options =
                parameters.filter_map(|it| Some((it.name().to_string(), Literal::of(it.default()?)?.source())));
            Some(options.collect())
        });

        Self {
            shown_code,
            function: AskedFunction::of(shown_code, function_name),
            literals: literals_in(shown_code),
            options: options.ok().flatten().unwrap_or_default(),
        }
    }

    /// Says how the `result` of a call can be guessed, if it can.
    pub fn guess_of(&self, arguments: &[(String, String)], result: &str) -> Option<&'static str> {
        let wanted = comparable(result);
        let is_result = |guess: &str| comparable(guess).equals(&wanted, DEFAULT_TOLERANCE);
        let shows_result = |argument: &str| glances_at(argument).iter().any(|glance| is_result(glance));

        if is_stock(result) {
            Some("the result is a stock value")
        } else if arguments.iter().any(|(_, argument)| is_result(argument) || shows_result(argument)) {
            Some("the result is an argument, or its first or last item, length, sum or extreme")
        } else if arguments.iter().flat_map(|(_, argument)| rearranged(argument)).any(|guess| is_result(&guess)) {
            Some("the result is an argument that is sorted, reversed, split or in another case")
        } else if self.literals.iter().any(|literal| is_result(literal)) || self.is_in_example(result) {
            Some("the result stands in the code")
        } else {
            None
        }
    }

    /// Whether a docstring or a comment has the result. They are text, so they are searched as text.
    fn is_in_example(&self, result: &str) -> bool {
        let is_apart = |neighbour: Option<char>| neighbour.is_none_or(|letter| !is_word_character(letter));
        let stands_in_code = |text: &str| {
            self.shown_code.match_indices(text).any(|(start, _)| {
                let (before, after) = (&self.shown_code[..start], &self.shown_code[start + text.len()..]);
                is_apart(before.chars().next_back()) && is_apart(after.chars().next())
            })
        };
        stands_in_code(result) || stands_in_code(&result.replace('\'', "\""))
    }

    /// Returns the arguments of the lazy calls for an abduction. Of the sample's own `arguments`, only names, types
    /// and shapes are used, which a reader can tell from the code.
    pub fn calls(&self, arguments: &[(String, String)], result: &str) -> Vec<String> {
        let all = Vec::from_iter(arguments.iter().map(|(name, source)| (name.as_str(), stock_like(source))));
        let mut required = all.clone();
        required.retain(|(name, _)| *name == "*" || self.function.required.iter().any(|parameter| parameter == name));

        let mut calls = vec![Call::new()];
        for parameters in [&all, &required] {
            calls.extend(combinations(parameters));
            for echo in echoes(result) {
                calls.extend(with_one_value(parameters, &echo));
            }
        }

        // The sample's own call may leave out an option that makes the function do nothing, such as a shift of 0.
        for (name, default) in self.options.iter().take(MAX_OPTIONS) {
            let parameters = [&required[..], &[(name.as_str(), stock_like(default))]].concat();
            calls.extend(with_one_value(&parameters, result));
        }
        calls.push(self.function.parameters.iter().map(|name| argument(name, result)).collect());

        let variables = self.function.names.passable();
        for value in self.literals.iter().map(String::as_str).chain(variables).take(MAX_VALUES_OF_CODE) {
            calls.extend(with_one_value(&required, value).into_iter().take(required.len() + 1));
        }

        calls.extend(reshaped::calls(arguments, result));

        let mut texts = Vec::from_iter(calls.iter().map(|call| keyword_arguments(call)));
        texts.extend([result.to_owned(), format!("*({result})"), format!("**({result})")]);
        texts.sort_unstable();
        texts.dedup();
        texts
    }
}

/// Each parameter with the stock values of its type.
type Parameters<'a> = [(&'a str, &'static [&'static str])];

/// Combines the first stock values of the parameters in every way, and then each with those of the same rank.
fn combinations(parameters: &Parameters) -> Vec<Call> {
    let fits =
        |width: &usize| width.checked_pow(parameters.len() as u32).is_some_and(|count| count <= MAX_COMBINATIONS);
    let width = (1..=STOCK_NUMBERS.len()).rev().find(fits).unwrap_or(1);

    let mut calls = vec![Call::new()];
    for (name, stock) in parameters {
        let extended =
            |call: Call| stock.iter().take(width).map(move |value| [&call[..], &[argument(name, value)]].concat());
        calls = calls.into_iter().flat_map(extended).collect();
    }

    calls.extend((0..STOCK_NUMBERS.len()).map(|rank| of_rank(parameters, rank)));
    calls
}

/// Gives each parameter its stock value of this rank, or its last one.
fn of_rank(parameters: &Parameters, rank: usize) -> Call {
    parameters.iter().map(|(name, stock)| argument(name, stock[rank.min(stock.len() - 1)])).collect()
}

/// Passes `value` for all parameters, and then for each one alone, beside the three plainest stock values.
fn with_one_value(parameters: &Parameters, value: &str) -> Vec<Call> {
    let passed = |name: &str| if name == "*" { argument(name, &format!("[{value}]")) } else { argument(name, value) };

    let mut calls = vec![Call::from_iter(parameters.iter().map(|(name, _)| passed(name)))];
    for rank in 0..3 {
        for (position, (name, _)) in parameters.iter().enumerate() {
            let mut call = of_rank(parameters, rank);
            call[position] = passed(name);
            calls.push(call);
        }
    }
    calls
}

fn argument(name: &str, source: &str) -> (String, String) {
    (name.to_owned(), source.to_owned())
}

/// Returns the wanted result as an input: as it is, in a list, rearranged, its length, and its first, middle and last
/// item. A number such as 905 is also tried as the text '905', and the other way round.
fn echoes(result: &str) -> Vec<String> {
    let mut echoes = vec![result.to_owned(), format!("[{result}]"), format!("[{result}, {result}]")];
    echoes.extend(rearranged(result));
    match Literal::parse(result) {
        Some(Literal::List(items) | Literal::Tuple(items)) if !items.is_empty() => {
            for item in [0, items.len() / 2, items.len() - 1].map(|index| &items[index]) {
                echoes.extend([format!("[{}]", item.source()), item.source()]);
                echoes.extend(converted(item));
            }
            echoes.push(items.len().to_string());
        }
        Some(value) => echoes.extend(converted(&value)),
        None => {}
    }
    echoes
}

/// Returns the source of a number as a text, or that of a text as an integer.
fn converted(value: &Literal) -> Option<String> {
    match value {
        Literal::Int(_) | Literal::Float(_) => Some(format!("'{}'", value.source())),
        Literal::Str(text) => Some(text.parse::<i64>().ok()?.to_string()),
        _ => None,
    }
}

/// Returns the stock values that have the type of `source`.
fn stock_like(source: &str) -> &'static [&'static str] {
    match Literal::parse_with_code(source) {
        Some(Literal::Int(_)) => &STOCK_NUMBERS,
        Some(Literal::Float(_)) => &STOCK_FLOATS,
        Some(Literal::Str(_)) => &STOCK_TEXTS,
        Some(Literal::List(_)) => &STOCK_LISTS,
        Some(Literal::Tuple(_)) => &STOCK_TUPLES,
        Some(Literal::Set(_)) => &STOCK_SETS,
        Some(Literal::Bytes(_)) => &STOCK_BYTES,
        Some(Literal::Bool(_)) => &STOCK_TRUTHS,
        Some(Literal::Dict(_)) => &STOCK_DICTS,
        Some(Literal::Code { pieces, .. }) if pieces[0].starts_with('{') => &STOCK_DICTS,
        _ => &STOCK_OTHERS,
    }
}

/// Whether a result is a stock value, or is filled with only one or with blanks, as `(1, 1)` and `(0, '')` are.
fn is_stock(result: &str) -> bool {
    let Some(value) = as_literal(result).or_else(|| Literal::parse_with_code(result)) else { return false };
    let mut leaves = Vec::new();
    add_leaves(&value, &mut leaves);

    let is_stock_leaf = |leaf: &Literal| match leaf {
        Literal::Int(_) | Literal::Float(_) => {
            let number = comparable(&leaf.source());
            STOCK_NUMBERS[..STOCK_RESULTS].iter().any(|stock| comparable(stock).equals(&number, 0.0))
        }
        Literal::Str(text) => text.is_empty() || text == "0",
        Literal::Bytes(bytes) => bytes.is_empty(),
        Literal::Code { .. } => false,
        _ => true,
    };
    let is_special_float = ["float('inf')", "-float('inf')", "float('nan')"].contains(&result);
    let is_blank = |leaf: &&Literal| ["0", "0.0", "''", "None", "False"].contains(&leaf.source().as_str());
    is_special_float
        || leaves.iter().all(is_blank)
        || leaves.iter().all(|leaf| *leaf == leaves[0] && is_stock_leaf(leaf))
}

/// Adds the values in a result that hold no others. The keys of dicts are left out.
fn add_leaves<'a>(value: &'a Literal, leaves: &mut Vec<&'a Literal>) {
    let inner: Vec<&Literal> = match value {
        Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => items.iter().collect(),
        Literal::Dict(entries) => entries.iter().map(|(_, item)| item).collect(),
        Literal::Code { values, .. } if !values.is_empty() => values.iter().collect(),
        leaf => return leaves.push(leaf),
    };
    for item in inner {
        add_leaves(item, leaves);
    }
}

/// Returns what a glance at an argument shows: its length, its first and last item, its extremes, and the sum of numbers.
fn glances_at(argument: &str) -> Vec<String> {
    let items = match Literal::parse_with_code(argument) {
        Some(Literal::List(items) | Literal::Tuple(items)) => items,
        Some(Literal::Str(text)) => return vec![text.chars().count().to_string()],
        Some(Literal::Dict(entries)) => return vec![entries.len().to_string()],
        _ => return Vec::new(),
    };

    let sorted = sorted(&items);
    let ends = [items.first(), items.last(), sorted.first(), sorted.last()];
    let mut glances = Vec::from_iter(ends.into_iter().flatten().map(Literal::source));
    glances.push(items.len().to_string());

    let sum: Option<f64> = items.iter().map(inputs::number).sum();
    glances.extend(sum.map(|sum| sum.to_string()));
    glances
}

/// Returns a value that is equal to another wherever a reward may take one for the other.
fn comparable(source: &str) -> Value {
    let literal = as_literal(source).or_else(|| Literal::parse_with_code(source));
    Value::parse_as_number(&literal.map_or_else(|| source.to_owned(), |literal| literal.source()))
}
