//! Makes further inputs of a function by changing those that it has.

mod change;
mod widen;

use basics::random::Random;
use foldhash::HashSet;
use python::{entries, literal_examples, literals::Literal, with_module};
use records::{Call, Function};
use ruff_text_size::Ranged;

use self::change::ValueChanger;
use crate::{Input, Parameter, domain::Domain, facts::ProgramFacts, parameter_types, values::ValueWriter};

/// Larger inputs are not changed. Nobody could read the result, and the search would be slow.
const MAX_INPUT_SIZE: usize = 400;
/// Maximum number of attempts for each input. A bool has only two values, so many attempts repeat a known input.
const ATTEMPTS_PER_INPUT: usize = 3;

/// Inputs made from others by changing some arguments. They stay in the domain of the first inputs. The same function,
/// inputs and random numbers always give the same result.
pub struct Variations {
    /// The inputs to change.
    pub(crate) parents: Vec<Input>,
    pub(crate) parameters: Vec<Parameter>,
    pub(crate) facts: ProgramFacts,
    pub(crate) domain: Domain,
    known: HashSet<Vec<u8>>,
    pub(crate) random: Random,
}

/// The entries of the list that `examples` builds. An entry is `None` unless it is written out and needs only the names of
/// the program. The result is empty if the entries are computed.
pub(crate) fn written_inputs(program: &str, examples: &str) -> Vec<Option<Input>> {
    if let Some(entries) = literal_examples(examples) {
        let argument = |(name, value)| if let Literal::Str(name) = name { Some((name, value)) } else { None };
        let input = |entry| {
            let Literal::Dict(arguments) = entry else { return None };
            arguments.into_iter().map(argument).collect::<Option<_>>().map(Input)
        };
        return entries.into_iter().map(input).collect();
    }
    let own_names = names_only_in(examples, program);
    let parse = |entry: Vec<(String, String)>| {
        let input = Input::parse(&entry)?;
        let has_own_name =
            |source: &str| source.split(|it: char| !it.is_alphanumeric() && it != '_').any(|it| own_names.contains(it));
        input
            .0
            .iter()
            .zip(&entry)
            .all(|((_, value), (_, source))| !value.has_code() || !has_own_name(source))
            .then_some(input)
    };
    entries(examples).unwrap_or_default().into_iter().map(|entry| parse(entry?)).collect()
}

impl Variations {
    /// `examples` is the code that builds the known inputs. Returns `None` if it writes out none of them.
    pub fn new(function: &Function, examples: &str, random: Random) -> Option<Self> {
        let inputs = written_inputs(&function.program(), examples).into_iter().flatten();
        let mut variations = Self::without_inputs(function, random);
        let inputs = inputs.filter(|input| variations.can_vary(input)).collect();
        variations.start_from(inputs);
        (!variations.parents.is_empty()).then_some(variations)
    }

    /// Whether each argument belongs to a known parameter. `*` has the positional ones.
    pub(crate) fn can_vary(&self, input: &Input) -> bool {
        input.0.iter().all(|(name, _)| name == "*" || self.parameters.iter().any(|parameter| parameter.name == *name))
    }

    pub(crate) fn without_inputs(function: &Function, random: Random) -> Self {
        let program = function.program();
        let (parameters, facts) =
            (parameter_types(&program, &function.name).unwrap_or_default(), ProgramFacts::of(&program));
        let domain = Domain::of(&[], &parameters, &facts);
        Self { parents: Vec::new(), parameters, facts, domain, known: HashSet::default(), random }
    }

    /// Sets the first inputs, and with them the domain.
    pub(crate) fn start_from(&mut self, mut inputs: Vec<Input>) {
        inputs.retain(|input| !input.0.is_empty() && input.size() <= MAX_INPUT_SIZE);
        self.known.extend(inputs.iter().map(Input::marshalled));
        self.domain = Domain::of(&inputs, &self.parameters, &self.facts);
        self.parents = inputs;
    }

    /// Makes up to `count` new inputs. Those with one change come first.
    pub fn take(&mut self, count: usize) -> Vec<Input> {
        let attempts = if self.parents.is_empty() { 0 } else { count * ATTEMPTS_PER_INPUT };
        let new_input = |attempt: usize| {
            let mut input = self.random.pick(&self.parents).clone();
            (0..=usize::from(attempt > count)).for_each(|_| self.change(&mut input));
            self.accepts(&input).then_some(input)
        };
        (0..attempts).filter_map(new_input).take(count).collect()
    }

    /// Makes up to `count` new inputs by adding a number of the program to an argument, or subtracting it. They are often
    /// of the same case as their parent, so they show whether an answer has only learned the parent by heart.
    pub(crate) fn take_shifted(&mut self, count: usize) -> Vec<Input> {
        let shifts = self.facts.numbers.iter().filter(|it| (2.0..1e9).contains(&it.abs())).map(|it| *it as i64);
        let shifts: Vec<i64> = shifts.flat_map(|shift| [shift, -shift]).collect();
        let attempts = if self.parents.is_empty() || shifts.is_empty() { 0 } else { count * ATTEMPTS_PER_INPUT };
        let new_input = |_| {
            let mut input = self.random.pick(&self.parents).clone();
            let at = self.random.below(input.0.len());
            let (_, Literal::Int(number)) = input.0.get_mut(at)? else { return None };
            *number = number.checked_add(*self.random.pick(&shifts))?;
            self.accepts(&input).then_some(input)
        };
        (0..attempts).filter_map(new_input).take(count).collect()
    }

    /// Makes up to `count` new inputs with larger numbers and longer lists.
    pub(crate) fn take_widened(&mut self, count: usize) -> Vec<Input> {
        // A function of digits knows where they end.
        if !self.facts.numbers.iter().any(|it| (9.0..=11.0).contains(it)) {
            self.domain.allow_larger_numbers();
        }
        let attempts = if self.parents.is_empty() { 0 } else { count * ATTEMPTS_PER_INPUT };
        let new_input = |_| {
            let mut input = self.random.pick(&self.parents).clone();
            let chosen = self.random.below(input.0.len());
            for (at, (name, value)) in input.0.iter_mut().enumerate() {
                if at == chosen || self.random.chance(30) {
                    let kind = self.parameters.iter().find(|it| it.name == *name).map(|it| &it.kind);
                    *value = widen::widened(value, kind, self.domain.shape(name), &mut self.random);
                }
            }
            self.accepts(&input).then_some(input)
        };
        (0..attempts).filter_map(new_input).take(count).collect()
    }

    /// Whether a call has the types and the evident properties of the first inputs.
    pub fn admits(&self, call: &Call) -> bool {
        Input::parse(call).is_some_and(|input| self.domain.admits(&input))
    }

    /// Remembers an input. Returns false if it is known, too large or outside the domain.
    pub(crate) fn accepts(&mut self, input: &Input) -> bool {
        self.known.insert(input.marshalled()) && input.size() <= MAX_INPUT_SIZE && self.domain.admits(input)
    }

    fn change(&mut self, input: &mut Input) {
        let Self { parameters, facts, domain, random, .. } = self;
        // A default shows only if an input leaves the argument out, and an option only if an input sets it.
        if let Some(parameter) = parameters.get(random.below(parameters.len())) {
            let at = input.0.iter().position(|(name, value)| *name == parameter.name && *value != Literal::None);
            let value = match (at, domain.shape(&parameter.name)) {
                (Some(at), _) if parameter.is_optional && random.chance(20) => return drop(input.0.remove(at)),
                (Some(_), Some(shape)) if !parameter.named_kinds.is_empty() && random.chance(15) => {
                    let kind = random.pick(&parameter.named_kinds);
                    Some(ValueWriter::new(random).value(kind))
                        .filter(|new| !shape.values.iter().any(|it| it.has_same_type(new)))
                }
                (Some(_), _) => {
                    (parameter.constants.contains(&Literal::None) && random.chance(10)).then_some(Literal::None)
                }
                (None, _) if random.chance(50) => None,
                (None, Some(shape)) => Some(random.pick(&shape.values).clone()),
                (None, None) => (!parameter.needs_stand_in()).then(|| ValueWriter::new(random).value(&parameter.kind)),
            };
            if let Some(value) = value {
                return input.set(&parameter.name, value, parameters);
            }
        }
        let at = random.below(input.0.len());
        let Some((name, value)) = input.0.get(at) else { return };
        let mut neighbours = Vec::new();
        input.0.iter().for_each(|(_, value)| value.walk(&mut |it| neighbours.push(it)));
        let parameter = parameters.iter().find(|parameter| parameter.name == *name);
        input.0[at].1 =
            ValueChanger { parameter, kind: parameter.map(|it| &it.kind), neighbours: &neighbours, facts, random }
                .value(value, domain.shape(name));
    }
}

/// The names that `examples` binds, except by statements that `program` has as well. A sample cannot use them.
fn names_only_in(examples: &str, program: &str) -> HashSet<String> {
    let names = with_module(examples, |module| {
        let own = module.statements.iter().filter(|it| program.lines().all(|line| *line != examples[it.node.range()]));
        own.flat_map(|statement| statement.bound_names(examples)).map(str::to_owned).collect()
    });
    names.unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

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
            lineage: None,
            extraction: None,
            is_mendable: false,
            calls: Vec::new(),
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
        assert!(values.len() > 20);
        for (nth, value) in values.iter().enumerate() {
            assert!(!values[..nth].contains(value), "{value:?} occurs twice");
            let Literal::List(records) = value else { panic!("{value:?}") };
            for record in records {
                let Literal::Dict(fields) = record else { panic!("{value:?}") };
                assert_eq!(fields.iter().map(|(key, _)| key.source()).collect::<Vec<_>>(), ["'id'", "'day'"]);
                assert!(matches!((&fields[0].1, &fields[1].1), (Literal::Int(_), Literal::Str(_))));
            }
        }
        assert_eq!(variations(IDENTITY, "examples = [dict(a=True)]", 10), [Literal::Bool(false)]);
        let modes = variations(IDENTITY, "examples = [dict(a='r'), dict(a='w'), dict(a='r'), dict(a='w')]", 10);
        assert_eq!(modes, [], "no others are known");
    }

    #[test]
    fn constants_of_the_function_become_inputs() {
        let code = "def f(a):\n    if a > 4711:\n        return 1\n    raise ValueError(815)\n";
        let values = variations(code, "examples = [dict(a=3)]", 60);
        assert!(values.contains(&Literal::Int(4712)) && !values.contains(&Literal::Int(815)), "{values:?}");
        let values = variations("def f(a):\n    return a.split(';')\n", "examples = [dict(a='cat')]", 30);
        assert!(values.iter().any(|it| it.source().starts_with("'cat;")), "{values:?}");
    }

    #[test]
    fn the_evident_shape_of_the_first_inputs_stays() {
        let all = |examples: &str, holds: fn(&Literal) -> bool| {
            let values = variations("import re\ndef f(a):\n    return re.sub('[x-z]+', '', a)\n", examples, 200);
            assert!(values.len() > 20 && values.iter().all(holds), "{values:?}");
        };
        use crate::{domain::elements, input::number};
        all("examples = [dict(a=[1, 4, 9]), dict(a=[2, 3, 5, 8])]", |it| {
            elements(it).is_some_and(|it| it.iter().map(number).is_sorted())
        });
        all("examples = [dict(a=[[1, 0], [3, 2]]), dict(a=[[7, 5, 6]])]", |it| {
            elements(it).is_some_and(|rows| {
                rows.iter().all(|row| elements(row).map(<[_]>::len) == elements(&rows[0]).map(<[_]>::len))
            })
        });
        all(
            "examples = [dict(a='4711'), dict(a='90210')]",
            |it| matches!(it, Literal::Str(it) if it.chars().all(char::is_numeric)),
        );
        all(
            "examples = [dict(a='lazy fox'), dict(a='cat')]",
            |it| matches!(it, Literal::Str(it) if !it.contains("[x-z]")),
        );
    }

    #[test]
    fn lists_of_digits_stay_digits() {
        let has_other_number = |count: usize| {
            let examples = format!("examples = [dict(a={:?})]", [[7, 9, 0]].repeat(count).concat());
            let is_other = |it: &Literal| matches!(it, Literal::Int(10..));
            let values = variations(IDENTITY, &examples, 200);
            values.iter().filter_map(crate::domain::elements).flatten().any(is_other)
        };
        assert!(has_other_number(1) && !has_other_number(10));
    }

    #[test]
    fn literals_inside_of_calls_change() {
        let values = variations(IDENTITY, "examples = [dict(a=__import__('m').Box(kind, (True), of=lambda: True))]", 9);
        let sources: BTreeSet<String> = values.iter().map(Literal::source).collect();
        let expected = ["(False), of=lambda: True"];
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
