//! Makes further inputs of a function by changing copies of its known inputs.
//!
//! All new inputs keep to the domain of the first inputs. An input of which changed copies are made is their parent.
//! The *shape* of an argument describes the values that it has in the first inputs.

mod change;
mod widen;

use basics::random::Random;
use foldhash::HashSet;
use python::literals::Literal;
use records::{Call, Function};

use self::change::ValueChanger;
use crate::{
    Input, Parameter,
    domain::{Domain, ValueShape},
    draw::pick_if_any,
    facts::ProgramFacts,
    parameter_types,
    values::ValueWriter,
    written::written_inputs,
};

/// The number of inputs that a sandbox tries together.
const INPUTS_PER_ROUND: usize = 160;
/// Calls with data frames are far slower than others.
const INPUTS_PER_ROUND_WITH_PANDAS: usize = 50;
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
    /// All inputs so far, as [`Input::marshalled`] writes them.
    known: HashSet<Vec<u8>>,
    pub(crate) random: Random,
}

impl Variations {
    /// `examples` is the code that builds the known inputs. Returns `None` if no input that could be changed is spelled
    /// out in that code.
    pub fn new(function: &Function, examples: &str, random: Random) -> Option<Self> {
        let inputs = written_inputs(&function.program(), examples).into_iter().flatten();
        let mut variations = Self::without_inputs(function, random);
        let inputs = inputs.filter(|input| variations.can_vary(input)).collect();
        variations.start_from(inputs);
        (!variations.parents.is_empty()).then_some(variations)
    }

    /// Whether each argument belongs to a known parameter. The argument named `*` holds the positional ones.
    pub(crate) fn can_vary(&self, input: &Input) -> bool {
        input.0.iter().all(|(name, _)| name == "*" || self.parameters.iter().any(|parameter| parameter.name == *name))
    }

    /// Analyses the function. No input can be made until [`Self::start_from`] has set the first ones.
    pub(crate) fn without_inputs(function: &Function, random: Random) -> Self {
        let program = function.program();
        let parameters = parameter_types(&program, &function.name).unwrap_or_default();
        let facts = ProgramFacts::of(&program);
        let domain = Domain::of(&[], &parameters, &facts);
        Self { parents: Vec::new(), parameters, facts, domain, known: HashSet::default(), random }
    }

    pub(crate) fn inputs_per_round(&self) -> usize {
        if self.facts.imports_pandas { INPUTS_PER_ROUND_WITH_PANDAS } else { INPUTS_PER_ROUND }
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
        self.take_changed_copies(count, |variations, mut input, attempt| {
            variations.change(&mut input);
            if attempt > count {
                variations.change(&mut input);
            }
            Some(input)
        })
    }

    /// Makes up to `count` new inputs by adding a numeric constant from the program's code to an argument, or by
    /// subtracting such a constant. The function often treats such an input like its parent, as a check of `n % 7`
    /// treats `n + 7`. So these inputs show whether an answer has learned the general behaviour, or has only memorised
    /// the result for the parent.
    pub(crate) fn take_shifted(&mut self, count: usize) -> Vec<Input> {
        let numbers = self.facts.numbers.iter().filter(|number| (2.0..1e9).contains(&number.abs()));
        let shifts: Vec<i64> = numbers.map(|number| *number as i64).flat_map(|shift| [shift, -shift]).collect();
        if shifts.is_empty() {
            return Vec::new();
        }

        self.take_changed_copies(count, |variations, mut input, _| {
            let at = variations.random.below(input.0.len());
            let (_, Literal::Int(number)) = input.0.get_mut(at)? else { return None };
            *number = number.checked_add(*variations.random.pick(&shifts))?;
            Some(input)
        })
    }

    /// Makes up to `count` new inputs with larger numbers and longer lists.
    pub(crate) fn take_widened(&mut self, count: usize) -> Vec<Input> {
        if !self.facts.may_need_digits() {
            self.domain.allow_larger_numbers();
        }

        self.take_changed_copies(count, |variations, mut input, _| {
            variations.widen(&mut input);
            Some(input)
        })
    }

    /// Makes up to `count` new inputs. `change` gets a copy of a random parent, and the number of the attempt.
    fn take_changed_copies(
        &mut self,
        count: usize,
        change: impl Fn(&mut Self, Input, usize) -> Option<Input>,
    ) -> Vec<Input> {
        let mut inputs = Vec::new();
        if self.parents.is_empty() {
            return inputs;
        }

        for attempt in 0..count * ATTEMPTS_PER_INPUT {
            let parent = self.random.pick(&self.parents).clone();
            let Some(input) = change(self, parent, attempt) else { continue };
            if self.accept(&input) {
                inputs.push(input);
            }
            if inputs.len() == count {
                break;
            }
        }
        inputs
    }

    /// Whether a call has the types and the evident properties of the first inputs.
    pub fn admits(&self, call: &Call) -> bool {
        Input::parse(call).is_some_and(|input| self.domain.admits(&input))
    }

    /// Remembers an input. Returns false if it is known, too large or outside the domain.
    pub(crate) fn accept(&mut self, input: &Input) -> bool {
        let is_new = self.known.insert(input.marshalled());
        is_new && input.size() <= MAX_INPUT_SIZE && self.domain.admits(input)
    }

    /// Makes one random argument larger, and sometimes others too.
    fn widen(&mut self, input: &mut Input) {
        let chosen = self.random.below(input.0.len());
        for (at, (name, value)) in input.0.iter_mut().enumerate() {
            if at == chosen || self.random.chance(30) {
                let parameter = self.parameters.iter().find(|parameter| parameter.name == *name);
                let kind = parameter.map(|parameter| &parameter.kind);
                *value = widen::widened(value, kind, self.domain.shape(name), &mut self.random);
            }
        }
    }

    /// Makes one random change to an input.
    fn change(&mut self, input: &mut Input) {
        if !self.try_to_remove_or_set_argument(input) {
            self.change_value(input);
        }
    }

    /// Chooses a parameter, and sometimes removes its argument or gives it a wholly new value. Returns true if the
    /// input was changed.
    ///
    /// Both changes are needed: the effect of a default shows only if an input leaves the argument out, and that of any
    /// other value only if an input sets it.
    fn try_to_remove_or_set_argument(&mut self, input: &mut Input) -> bool {
        let Self { parameters, domain, random, .. } = self;
        let Some(parameter) = pick_if_any(parameters, random) else { return false };
        let shape = domain.shape(&parameter.name);

        let position = input.0.iter().position(|(name, value)| *name == parameter.name && *value != Literal::None);
        let new_value = match position {
            Some(at) if parameter.is_optional && random.chance(20) => {
                input.0.remove(at);
                return true;
            }
            Some(_) => value_of_other_type(parameter, shape, random),
            None => value_for_unset_argument(parameter, shape, random),
        };

        let Some(value) = new_value else { return false };
        input.set(&parameter.name, value, parameters);
        true
    }

    /// Changes the value of a random argument.
    fn change_value(&mut self, input: &mut Input) {
        let Self { parameters, facts, domain, random, .. } = self;
        let at = random.below(input.0.len());
        let Some((name, value)) = input.0.get(at) else { return };

        let mut neighbours = Vec::new();
        for argument in input.values() {
            argument.walk(&mut |part| neighbours.push(part));
        }
        let parameter = parameters.iter().find(|parameter| parameter.name == *name);
        let kind = parameter.map(|parameter| &parameter.kind);

        let changed =
            ValueChanger { parameter, kind, neighbours: &neighbours, facts, random }.value(value, domain.shape(name));
        let (_, value) = &mut input.0[at];
        *value = changed;
    }
}

/// Sometimes returns a value of another type that the function also expects. This is either a type that the function's
/// code mentions but that no first input has, or Python's `None` if the function compares the parameter with `None`.
fn value_of_other_type(parameter: &Parameter, shape: Option<&ValueShape>, random: &mut Random) -> Option<Literal> {
    if let Some(shape) = shape
        && !parameter.named_kinds.is_empty()
        && random.chance(15)
    {
        let kind = random.pick(&parameter.named_kinds);
        let value = ValueWriter::new(random).value(kind);
        let is_known_type = shape.values.iter().any(|known| known.has_same_type(&value));
        return if is_known_type { None } else { Some(value) };
    }

    if parameter.constants.contains(&Literal::None) && random.chance(10) { Some(Literal::None) } else { None }
}

/// Sometimes returns a value for an argument that an input leaves out or sets to `None`.
fn value_for_unset_argument(parameter: &Parameter, shape: Option<&ValueShape>, random: &mut Random) -> Option<Literal> {
    if random.chance(50) {
        return None;
    }
    match shape {
        Some(shape) => Some(random.pick(&shape.values).clone()),
        None if parameter.needs_stand_in() => None,
        None => Some(ValueWriter::new(random).value(&parameter.kind)),
    }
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
            has_long_context: false,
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
        assert!(values.iter().any(|value| value.source().starts_with("'cat;")), "{values:?}");
    }

    #[test]
    fn the_evident_shape_of_the_first_inputs_stays() {
        let all = |examples: &str, holds: fn(&Literal) -> bool| {
            let values = variations("import re\ndef f(a):\n    return re.sub('[x-z]+', '', a)\n", examples, 200);
            assert!(values.len() > 20 && values.iter().all(holds), "{values:?}");
        };
        use crate::{domain::elements, input::number};
        all("examples = [dict(a=[1, 4, 9]), dict(a=[2, 3, 5, 8])]", |value| {
            elements(value).is_some_and(|items| items.iter().map(number).is_sorted())
        });
        all("examples = [dict(a=[[1, 0], [3, 2]]), dict(a=[[7, 5, 6]])]", |value| {
            elements(value).is_some_and(|rows| {
                rows.iter().all(|row| elements(row).map(<[_]>::len) == elements(&rows[0]).map(<[_]>::len))
            })
        });
        all(
            "examples = [dict(a='4711'), dict(a='90210')]",
            |value| matches!(value, Literal::Str(text) if text.chars().all(char::is_numeric)),
        );
        all(
            "examples = [dict(a='lazy fox'), dict(a='cat')]",
            |value| matches!(value, Literal::Str(text) if !text.contains("[x-z]")),
        );
    }

    #[test]
    fn lists_of_digits_stay_digits() {
        let has_other_number = |count: usize| {
            let examples = format!("examples = [dict(a={:?})]", [[7, 9, 0]].repeat(count).concat());
            let is_other = |value: &Literal| matches!(value, Literal::Int(10..));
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
