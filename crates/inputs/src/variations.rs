//! Makes further inputs of a function by changing those that it has.

mod change;

use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
};

use foldhash::HashSet;
use python::{
    entries,
    literals::{Literal, strings::quote},
    with_module,
};
use records::Function;
use ruff_python_ast::{
    Expr, Stmt,
    visitor::{self, Visitor},
};
use ruff_text_size::Ranged;
use runtime::random::Random;

use self::change::ValueChanger;
use crate::{Parameter, Type, facts::ProgramFacts, parameter_types, random_arguments, values::ValueWriter};

/// Texts in the function's code that are longer, in bytes, do not become parts of inputs.
const MAX_TEXT: usize = 20;
/// Longer inputs are not changed. Nobody could read the result, and the search would be slow.
const MAX_INPUT_BYTES: usize = 2_000;
/// Maximum number of attempts for each input. A bool has only two values, so many attempts repeat a known input.
const ATTEMPTS_PER_INPUT: usize = 5;

/// The arguments of one call: names and values.
#[derive(Clone, Debug, PartialEq)]
pub struct Input(pub Vec<(String, Literal)>);

impl Input {
    /// The input as a line of a Python list.
    pub fn line(&self) -> String {
        format!("    {},\n", self.source())
    }

    fn source(&self) -> String {
        let arguments = self.0.iter().map(|(name, value)| format!("{}: {}", quote(name), value.source()));
        format!("{{{}}}", arguments.collect::<Vec<_>>().join(", "))
    }

    /// The arguments in the format of Python's module `marshal`. They are a dict if all of them are literals, and
    /// otherwise a string with the source code of that dict.
    pub fn marshalled(&self) -> Vec<u8> {
        if !self.0.iter().any(|(_, value)| value.has_code()) {
            return Literal::marshalled_dict(self.0.iter().map(|(name, value)| (name.as_str(), value)));
        }
        let mut bytes = Vec::new();
        Literal::Str(self.source()).marshal(&mut bytes);
        bytes
    }
}

/// Inputs made from others by changing some arguments. The same function, inputs and random numbers always give
/// the same result.
pub struct Variations {
    /// The inputs to change, each with its index in `examples`.
    originals: Vec<(usize, Input)>,
    known_values: BTreeMap<String, KnownValues>,
    parameters: Vec<Parameter>,
    /// All numbers and short texts in the program, as in the dictionary of a fuzzer.
    constants: Vec<Literal>,
    /// Whether the program looks at the types of values.
    checks_types: bool,
    /// Whether it calls `hash`, whose result for classes and functions depends on their address.
    has_hashes: bool,
    /// Whether the function returns a value for some input.
    has_results: bool,
    known: HashSet<Vec<u8>>,
    random: Random,
}

/// The values of one parameter in all known inputs.
#[derive(Default)]
struct KnownValues {
    values: Vec<Literal>,
    /// Whether they are names of choices, such as modes: strings that are used again and again.
    are_choices: bool,
}

impl Variations {
    /// `examples` is the code that builds the known inputs. Returns `None` if it writes out none of them.
    pub fn new(function: &Function, examples: &str, random: Random) -> Option<Self> {
        let (program, own_names) = (function.program(), OnceCell::new());
        let parse_argument = |(name, source): (String, String)| {
            let mut words = source.split(|it: char| !it.is_alphanumeric() && it != '_');
            let is_own_name = |word| own_names.get_or_init(|| names_only_in(examples, &program)).contains(word);
            Some((
                name,
                Literal::parse_with_code(&source).filter(|value| !value.has_code() || !words.any(is_own_name))?,
            ))
        };
        let parse = |entry: Vec<(String, String)>| -> Option<Input> {
            let is_named = !entry.is_empty() && entry.iter().all(|(name, _)| function.parameters.contains(name));
            let is_short = entry.iter().map(|(_, source)| source.len()).sum::<usize>() <= MAX_INPUT_BYTES;
            (is_named && is_short).then(|| entry.into_iter().map(parse_argument).collect::<Option<_>>().map(Input))?
        };
        let entries = entries(examples)?.into_iter().enumerate();
        let originals: Vec<(usize, Input)> =
            entries.filter_map(|(index, entry)| Some((index, parse(entry?)?))).collect();
        let known = originals.iter().map(|(_, input)| input.marshalled()).collect();
        let mut known_values = BTreeMap::<String, KnownValues>::new();
        for (name, value) in originals.iter().flat_map(|(_, input)| &input.0) {
            known_values.entry(name.clone()).or_default().values.push(value.clone());
        }
        known_values.values_mut().for_each(|known| known.are_choices = are_choices(&known.values));
        // A program with a syntax error has no constants.
        let parameters = parameter_types(&program, &function.name).unwrap_or_default();
        let constants = constants_of(&program);
        let ProgramFacts { checks_types, has_hashes, .. } = ProgramFacts::of(&program);
        (!originals.is_empty()).then_some(Self {
            originals,
            known_values,
            parameters,
            constants,
            checks_types,
            has_hashes,
            has_results: true,
            known,
            random,
        })
    }

    /// Makes up to `count` new inputs. Types, keys of records and sizes of matrices stay the same.
    pub fn take(&mut self, count: usize) -> Vec<Input> {
        self.make(count, Distance::Near)
    }

    /// Makes up to `count` inputs by large changes. `useful` holds the indices of the inputs to change. If it is empty,
    /// the types were probably wrong, so other types are tried. Short inputs come first: they are easier to read.
    pub fn take_distant(mut self, count: usize, useful: &[usize]) -> Vec<Input> {
        self.keep(useful);
        let mut made = self.make(count, if useful.is_empty() { Distance::OtherTypes } else { Distance::Far });
        made.sort_by_cached_key(|input| input.marshalled().len());
        made
    }

    /// Like [`Self::take_distant`], but for inputs whose types were only guessed. It also writes wholly new inputs. Values
    /// of other types often look unnatural, so they come last, and only if the program checks types or `is_stuck` is set.
    pub fn take_wide(mut self, count: usize, useful: &[usize], is_stuck: bool) -> Vec<Input> {
        self.keep(useful);
        let mut made: Vec<Input> =
            (0..count / 4).map(|_| random_arguments(&self.parameters, &mut self.random)).collect();
        made.retain(|input| self.is_new(input));
        made.extend(self.make(count / 2, Distance::Far));
        made.sort_by_cached_key(|input| input.marshalled().len());
        if (is_stuck || self.checks_types) && !self.has_hashes {
            made.extend(self.make(count - made.len(), Distance::OtherTypes));
        }
        made
    }

    /// Remembers an input. Returns false if it is known or too long.
    fn is_new(&mut self, input: &Input) -> bool {
        let bytes = input.marshalled();
        bytes.len() <= MAX_INPUT_BYTES && self.known.insert(bytes)
    }

    fn keep(&mut self, useful: &[usize]) {
        self.has_results = !useful.is_empty();
        self.originals.retain(|(index, _)| useful.is_empty() || useful.contains(index));
    }

    fn make(&mut self, count: usize, distance: Distance) -> Vec<Input> {
        let turns = (0..self.originals.len()).cycle().take(count * ATTEMPTS_PER_INPUT);
        let new_input = |original: usize| {
            let input = self.vary(original, distance);
            self.is_new(&input).then_some(input)
        };
        turns.filter_map(new_input).take(count).collect()
    }

    fn vary(&mut self, original: usize, distance: Distance) -> Input {
        let Self { originals, known_values, parameters, constants, has_results, random, .. } = self;
        let Input(original) = &originals[original].1;
        let parameter = |name: &str| parameters.iter().find(|parameter| parameter.name == name);
        let mut arguments = original.clone();
        let (always_changed, is_distant) = (random.below(arguments.len()), distance != Distance::Near);
        // An odd type should be in an example only if it is the reason for the result.
        let percent_of_others =
            if distance == Distance::OtherTypes && *has_results { 0 } else { 40.min(100 / original.len()) };
        let mut neighbours = Vec::new();
        original.iter().filter(|_| is_distant).for_each(|(_, value)| value.walk(&mut |it| neighbours.push(it)));
        for (at, (name, value)) in arguments.iter_mut().enumerate() {
            if at != always_changed && !random.chance(percent_of_others) {
                continue;
            }
            let known = &known_values[name];
            if random.chance(20) || known.are_choices && !is_distant {
                *value = random.pick(&known.values).clone();
                continue;
            }
            let mut changer = ValueChanger {
                compared: parameter(name).map_or(&[], |parameter| &parameter.constants),
                may_be_large: parameter(name).is_some_and(|parameter| may_be_large(&parameter.kind)),
                neighbours: &neighbours,
                constants,
                distance,
                random,
            };
            for _ in 0..=changer.random.below(if distance == Distance::Far { 3 } else { 1 }) {
                *value = changer.value(value, true);
            }
        }
        // A default value shows only if an input leaves the argument out, and an option only if an input sets it.
        arguments.retain(|(name, _)| parameter(name).is_none_or(|it| !it.is_optional) || random.chance(85));
        if is_distant
            && let Some(option) = parameters.get(random.below(parameters.len()))
            && original.iter().all(|(name, value)| *name != option.name || *value == Literal::None)
        {
            arguments.retain(|(name, _)| *name != option.name);
            // Options such as weights must have the shape of another argument.
            let value = match &random.pick(original).1 {
                other @ (Literal::List(_) | Literal::Code { .. })
                    if option.constants.contains(&Literal::None) && random.chance(30) =>
                {
                    other.clone()
                }
                _ => ValueWriter::new(random).value(&option.kind),
            };
            arguments.push((option.name.clone(), value));
            arguments.sort_by_key(|(name, _)| parameters.iter().position(|parameter| parameter.name == *name));
        }
        Input(arguments)
    }
}

/// How much a new input differs from the one that it is made from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Distance {
    Near,
    Far,
    OtherTypes,
}

/// The names that `examples` binds, except by statements that `program` has as well. A sample cannot use them.
fn names_only_in(examples: &str, program: &str) -> HashSet<String> {
    let names = with_module(examples, |module| {
        let own = module.statements.iter().filter(|it| program.lines().all(|line| *line != examples[it.node.range()]));
        own.flat_map(|statement| statement.bound_names(examples)).map(str::to_owned).collect()
    });
    names.unwrap_or_default()
}

fn may_be_large(kind: &Type) -> bool {
    match kind {
        Type::AnyOf(kinds) => kinds.iter().any(may_be_large),
        kind => matches!(kind, Type::Int { is_small: false, .. }),
    }
}

fn are_choices(values: &[Literal]) -> bool {
    let texts = values.iter().filter_map(|value| if let Literal::Str(text) = value { Some(text) } else { None });
    let texts: Vec<&String> = texts.collect();
    let distinct: BTreeSet<&String> = texts.iter().copied().collect();
    texts.len() == values.len() && texts.len() >= 3.max(2 * distinct.len())
}

/// The numbers and short texts in a program, in order, except those in docstrings and error messages.
fn constants_of(program: &str) -> Vec<Literal> {
    struct Constants(Vec<Literal>);
    impl<'a> Visitor<'a> for Constants {
        fn visit_stmt(&mut self, statement: &'a Stmt) {
            let is_docstring = matches!(statement, Stmt::Expr(it) if it.value.is_string_literal_expr());
            if !is_docstring && !statement.is_raise_stmt() {
                visitor::walk_stmt(self, statement);
            }
        }

        fn visit_expr(&mut self, expression: &'a Expr) {
            let constant = match expression {
                Expr::StringLiteral(it) if matches!(it.value.to_str(), "nan" | "inf" | "-inf") => {
                    self.0.extend(Literal::parse_with_code(&format!("float('{}')", it.value)));
                    Literal::of(expression)
                }
                Expr::StringLiteral(_) | Expr::BytesLiteral(_) | Expr::NumberLiteral(_) => Literal::of(expression),
                Expr::Attribute(it)
                    if it.attr.contains("nan") || it.attr.ends_with("na") || it.attr.ends_with("null") =>
                {
                    Literal::parse_with_code("float('nan')")
                }
                Expr::Attribute(it) if it.attr.ends_with("inf") || it.attr.ends_with("finite") => {
                    Literal::parse_with_code("float('inf')")
                }
                _ => None,
            };
            let is_useful =
                |it: &Literal| !matches!(it, Literal::Str(text) if text.is_empty() || text.len() > MAX_TEXT);
            self.0.extend(constant.filter(is_useful).filter(|constant| !self.0.contains(constant)));
            visitor::walk_expr(self, expression);
        }

        fn visit_annotation(&mut self, _: &'a Expr) {}
    }
    let constants = with_module(program, |module| {
        let mut constants = Constants(Vec::new());
        module.statements.iter().for_each(|statement| constants.visit_stmt(statement.node));
        constants.0
    });
    constants.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The values of the only parameter, which is called `a`, in up to `count` further inputs.
    fn variations(code: &str, examples: &str, count: usize) -> Vec<Literal> {
        let function = Function {
            id: "f".into(),
            name: "f".into(),
            parameters: vec!["a".into()],
            code: code.into(),
            context: String::new(),
            validation: false,
            meta: Default::default(),
        };
        let variations = Variations::new(&function, examples, Random::new(1, ""));
        let inputs = variations.map_or_else(Vec::new, |mut variations| variations.take(count));
        inputs.into_iter().map(|Input(mut arguments)| arguments.remove(0).1).collect()
    }

    const IDENTITY: &str = "def f(a):\n    return a\n";

    #[test]
    fn inputs_are_distinct_and_keep_their_form() {
        let values = variations(IDENTITY, "examples = [dict(a=[{'id': 1, 'day': '2021-03-04'}])]", 30);
        assert_eq!(values.len(), 30);
        for (nth, value) in values.iter().enumerate() {
            assert!(!values[..nth].contains(value), "{value:?} occurs twice");
            let Literal::List(records) = value else { panic!("{value:?}") };
            for record in records {
                let Literal::Dict(fields) = record else { panic!("{value:?}") };
                assert_eq!(fields.iter().map(|(key, _)| key.source()).collect::<Vec<_>>(), ["'id'", "'day'"]);
                assert!(matches!(&fields[1].1, Literal::Str(day) if day.split('-').map(str::len).eq([4, 2, 2])));
            }
        }
        assert_eq!(variations(IDENTITY, "examples = [dict(a=True)]", 10), [Literal::Bool(false)]);
        let modes = variations(IDENTITY, "examples = [dict(a='r'), dict(a='w'), dict(a='r'), dict(a='w')]", 10);
        assert_eq!(modes, [], "no others are known");
    }

    #[test]
    fn constants_of_the_function_become_inputs() {
        let code = "def f(a):\n    if a > 4711:\n        return 1\n    raise ValueError(815)\n";
        let values = variations(code, "examples = [dict(a=3)]", 30);
        assert!(values.contains(&Literal::Int(4712)) && !values.contains(&Literal::Int(815)), "{values:?}");
        let values = variations("def f(a):\n    return a.split(';')\n", "examples = [dict(a='cat')]", 30);
        assert!(values.contains(&Literal::Str("c;at".into())), "{values:?}");
    }

    #[test]
    fn literals_inside_of_calls_change() {
        let values = variations(IDENTITY, "examples = [dict(a=__import__('m').Box(kind, (True), of=lambda: True))]", 9);
        let sources: BTreeSet<String> = values.iter().map(Literal::source).collect();
        let expected = ["(False), of=lambda: True", "(True), of=lambda: False"];
        assert_eq!(sources, expected.map(|rest| format!("__import__('m').Box(kind, {rest})")).into());
    }

    #[test]
    fn inputs_change_only_if_the_program_has_their_names() {
        let import = "from collections import deque\n";
        let examples = format!("{import}examples = [dict(a=deque([1]))]");
        assert_eq!(variations(IDENTITY, &examples, 3), []);
        assert_ne!(variations(&format!("{import}{IDENTITY}"), &examples, 3), []);
        assert_eq!(variations(IDENTITY, &format!("examples = [dict(a={:?})]", [1; 1000]), 3), [], "too long");
    }

    #[test]
    fn inputs_that_are_not_written_out_do_not_change() {
        let blocks = ["[dict(a=x)]", "[dict(b=1)]", "[dict()]", "[dict(a=i) for i in range(3)]"];
        for block in blocks {
            assert_eq!(variations(IDENTITY, &format!("examples = {block}"), 5), [], "{block}");
        }
    }
}
