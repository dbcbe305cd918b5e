//! Makes wide calls for a function without a generator, by pushing known calls beyond the values of all of them.
//!
//! Each push changes one place of one call. It comes with a twin that stays within the known values, as a narrow answer
//! would treat it. A push makes a telling test only if the two have different results, which the sandbox finds out.
//!
//! Only a model knows which calls are valid. So a push keeps to the domain of the known calls, stays near them, and
//! leaves alone the numbers and words that may be codes.

use std::collections::BTreeSet;

use basics::random::Random;
use python::{literals::Literal, with_module};
use records::{Call, Function};

use super::{
    longer,
    named::NamedValues,
    places::{ArgumentPlace, change_at, values_at},
    ranges::{Direction, PlaceValues, Ranges, distinct, largest},
};
use crate::{
    Input, Parameter, Type,
    domain::Domain,
    facts::ProgramFacts,
    input::number,
    parameter_types,
    texts::{WORDS, tokens},
};

/// All places and directions together get about this many pushes.
const MAX_PUSHES: usize = 96;
/// One place and direction gets at most this many. It needs several, because most pushes of a predicate tell nothing.
const PUSHES_PER_DIRECTION: usize = 24;
/// A push often leaves the domain, or meets a call that has no value at its place.
const TRIES_PER_PUSH: usize = 4;
/// A larger call is not made. See [`Input::size`].
const MAX_INPUT_SIZE: usize = 800;
/// If the known numbers go above this, the next number that the program names is taken for their bound. That is true of 255
/// for a colour, and of 60 for a minute.
const LARGEST_SMALL_NUMBER: f64 = 11.0;

/// A call that goes beyond the known ones at one place.
#[derive(Clone, Debug)]
pub struct Push {
    /// The index of the known call that was changed.
    pub parent: usize,
    /// Pushes at the same place and in the same direction have the same group.
    pub group: usize,
    /// The pushed call.
    pub wide: Call,
    /// The same call, cut back to the known values.
    pub narrowed: Call,
}

/// Returns the pushes of the `known` calls. The same function and calls always give the same pushes.
pub fn pushes(function: &Function, known: &[&Call]) -> Vec<Push> {
    // A call that is too large to grow would put the limits out of reach for all others.
    let parsed = known.iter().enumerate().filter_map(|(index, call)| Some((index, Input::parse(call)?)));
    let parents: Vec<(usize, Input)> = parsed.filter(|(_, input)| input.size() <= MAX_INPUT_SIZE / 2).collect();
    let pusher = Pusher::new(function, &parents, Ranges::of(parents.iter().map(|(index, _)| known[*index])));
    let mut random = Random::of(&function.code);

    let directions = pusher.open_directions();
    let wanted = (MAX_PUSHES / directions.len().max(1)).clamp(2, PUSHES_PER_DIRECTION);
    let mut seen: BTreeSet<Call> = known.iter().copied().cloned().collect();

    let mut pushes = Vec::new();
    for (group, (place, direction)) in directions.into_iter().take(MAX_PUSHES).enumerate() {
        let try_push = |_| {
            let (parent, input) = random.pick(&parents);
            let (wide, narrowed) = pusher.push(input, place, direction, &mut random)?;
            seen.insert(wide.clone()).then_some(Push { parent: *parent, group, wide, narrowed })
        };
        pushes.extend((0..TRIES_PER_PUSH * wanted).filter_map(try_push).take(wanted));
    }
    pushes
}

/// What is known about the inputs of one function.
struct Pusher<'a> {
    parents: Vec<&'a Input>,
    ranges: Ranges,
    parameters: Vec<Parameter>,
    named: NamedValues,
    facts: ProgramFacts,
    domain: Domain,
    /// The names that the program defines. Its own classes take any value, unlike `date`.
    defined: BTreeSet<String>,
}

impl<'a> Pusher<'a> {
    fn new(function: &Function, parents: &'a [(usize, Input)], ranges: Ranges) -> Self {
        let program = function.program();
        let parameters = parameter_types(&program, &function.name).unwrap_or_default();
        let facts = ProgramFacts::of(&program);

        let inputs: Vec<Input> = parents.iter().map(|(_, input)| input.clone()).collect();
        let mut domain = Domain::of(&inputs, &parameters, &facts);
        if !facts.may_need_digits() {
            domain.allow_larger_numbers();
        }

        let defined = with_module(&program, |module| {
            let classes = module.statements.iter().filter_map(|statement| statement.node.as_class_def_stmt());
            classes.map(|class| class.name.to_string()).collect()
        });
        Self {
            parents: parents.iter().map(|(_, input)| input).collect(),
            ranges,
            parameters,
            named: NamedValues::in_program(&program),
            facts,
            domain,
            defined: defined.unwrap_or_default(),
        }
    }

    /// Returns the places, each with a direction in which valid values may lie beyond the known ones.
    fn open_directions(&self) -> Vec<(&ArgumentPlace, Direction)> {
        let mut open = Vec::new();
        for (place, values) in &self.ranges.by_place {
            let has_free_numbers = self.has_free_numbers(place);
            let has_free_words = values.words.iter().any(|word| self.named.is_free_word(word));
            let are_codes = !values.words.is_empty() && !has_free_words;
            let has_free_length = distinct(&Vec::from_iter(lengths_above_zero(values))) > 1 && !are_codes;

            let candidates = [
                (Direction::Larger, has_free_numbers),
                (Direction::Smaller, has_free_numbers),
                (Direction::Longer, has_free_length),
                (Direction::NewWord, has_free_words),
            ];
            open.extend(
                candidates.into_iter().filter(|(_, is_open)| *is_open).map(|(direction, _)| (place, direction)),
            );
        }
        open
    }

    fn known_at(&self, place: &ArgumentPlace) -> Vec<&'a Literal> {
        self.parents.iter().flat_map(|input| values_at(input, place)).collect()
    }

    fn numbers_at(&self, place: &ArgumentPlace) -> Vec<f64> {
        self.known_at(place).into_iter().filter_map(number).collect()
    }

    /// Whether a place has numbers that are not all codes of the program.
    fn has_free_numbers(&self, place: &ArgumentPlace) -> bool {
        !self.named.names_all(&self.numbers_at(place))
    }

    /// The inferred type of a place that is a whole argument.
    fn type_of(&self, (parameter, way): &ArgumentPlace) -> Option<&Type> {
        let argument = self.parameters.iter().find(|known| known.name == *parameter && way.is_empty())?;
        Some(argument.kind.first())
    }

    /// Whether a number suits a place. It must suit the name of the parameter, and stay below a bound of the program.
    fn allows(&self, place: &ArgumentPlace, number: f64) -> bool {
        let suits_name = match self.type_of(place) {
            Some(Type::Int { range: Some((min, max)), .. }) => (*min as f64..=*max as f64).contains(&number),
            _ => true,
        };

        let top = largest(&self.numbers_at(place)).unwrap_or_default();
        let is_crossed_bound = |named: &f64| top > LARGEST_SMALL_NUMBER && (top..=number).contains(named);
        suits_name && self.has_free_numbers(place) && !self.facts.numbers.iter().any(is_crossed_bound)
    }

    /// Returns a pushed copy of `parent` and its narrowed twin. Returns `None` if this try has made no valid call.
    fn push(
        &self,
        parent: &Input,
        place: &ArgumentPlace,
        direction: Direction,
        random: &mut Random,
    ) -> Option<(Call, Call)> {
        let (wide, narrowed) = match direction {
            Direction::Larger | Direction::Smaller => self.push_number(parent, place, direction, random)?,
            Direction::Longer => self.push_length(parent, place, random)?,
            Direction::NewWord => (self.replace_word(parent, place, random)?, parent.clone()),
        };

        let is_valid = wide.size() <= MAX_INPUT_SIZE && self.domain.admits(&wide) && self.can_build(&wide);
        (is_valid && wide != narrowed).then(|| (wide.to_call(), narrowed.to_call()))
    }

    /// Whether the push has changed only those objects whose constructors take any value of a type. One input that cannot
    /// be built would spoil its whole job.
    fn can_build(&self, pushed: &Input) -> bool {
        let is_known = |object: &Literal| {
            let mut is_found = false;
            for value in self.parents.iter().flat_map(|input| input.values()) {
                value.walk(&mut |part| is_found |= part == object);
            }
            is_found
        };

        let mut can_build = true;
        let mut check = |part: &Literal| {
            let Literal::Code { pieces, .. } = part else { return };
            let callee = pieces[0].split('(').next().unwrap_or_default();
            let takes_any_value = self.defined.contains(callee) || callee.ends_with(".array");
            can_build &= takes_any_value || is_known(part);
        };
        pushed.values().for_each(|value| value.walk(&mut check));
        can_build
    }

    /// Puts a number beyond the known ones in the place of one of the parent's numbers. In the twin, it is the known limit.
    fn push_number(
        &self,
        parent: &Input,
        place: &ArgumentPlace,
        direction: Direction,
        random: &mut Random,
    ) -> Option<(Input, Input)> {
        let numbers = self.numbers_at(place);
        let (limit, beyond) = match direction {
            Direction::Larger => largest(&numbers).and_then(|top| Some((top, self.above(top, place, random)?)))?,
            _ => numbers.iter().copied().reduce(f64::min).and_then(|bottom| Some((bottom, below(bottom, random)?)))?,
        };

        if !self.allows(place, beyond) {
            return None;
        }

        // A list that is sorted stays so if its last entry grows, or its first one shrinks.
        let count = values_at(parent, place).len();
        let end = if direction == Direction::Larger { count.checked_sub(1)? } else { 0 };
        let position = if random.chance(40) { end } else { random.below(count.max(1)) };

        let old = number(values_at(parent, place).get(position)?)?;

        // Many results change only if the number meets an equal one: a key in another argument, or the limit in its own list.
        let mut input = parent.clone();
        match random.below(3) {
            0 => {
                for other in
                    self.ranges.by_place.keys().filter(|other| other.0 != place.0 && self.allows(other, beyond))
                {
                    input = with_numbers(&input, other, beyond, |_, number| number == old);
                }
            }
            1 => {
                let neighbour = random.below(count);
                input = with_numbers(&input, place, limit, |at, number| at == neighbour || number == old);
            }
            _ => {}
        }

        let [wide, narrowed] = [beyond, limit].map(|new| with_numbers(&input, place, new, |at, _| at == position));
        Some((wide, narrowed))
    }

    /// Returns a number above `top`. There is none above a share or a huge number.
    fn above(&self, top: f64, place: &ArgumentPlace, random: &mut Random) -> Option<f64> {
        if !(1.0..1e12).contains(&top) {
            return None;
        }

        // A small number may count the turns of a loop.
        let is_small = matches!(self.type_of(place), Some(Type::Int { is_small: true, .. }));
        let reach = if is_small { *random.pick(&[3.0, 10.0]) } else { *random.pick(&[3.0, top, top, 10.0 * top]) };
        Some(top + random.between(1, reach as i64) as f64)
    }

    /// Makes the parent's texts or collections at a place longer than all known ones. The twin has them cut to the longest
    /// known length.
    fn push_length(&self, parent: &Input, place: &ArgumentPlace, random: &mut Random) -> Option<(Input, Input)> {
        let longest = largest(&self.ranges.by_place[place].lengths)? as usize;
        let old_length = values_at(parent, place).into_iter().filter_map(longer::length_of).max()?;
        let new_length = longest + 1 + random.below(longest / 2 + 2);

        // Lists that belong together, and the rows and columns of a square, have to grow together.
        let grows_with_others = random.chance(40);
        let places = self.ranges.by_place.keys().filter(|other| grows_with_others || *other == place);

        let mut wide = parent.clone();
        for other in places {
            let known = self.known_at(other);
            wide = change_at(&wide, other, &mut |value| {
                let is_partner = other == place || !matches!(value, Literal::Str(_));
                if is_partner && longer::length_of(value) == Some(old_length) {
                    longer::lengthen(value, new_length, &known, &self.named, random);
                }
            });
        }

        let narrowed = change_at(&wide, place, &mut |value| longer::truncate(value, longest));
        Some((wide, narrowed))
    }

    /// Replaces a word at a place by one that no call has there. It changes in all arguments, so that a key still finds its
    /// entry.
    fn replace_word(&self, parent: &Input, place: &ArgumentPlace, random: &mut Random) -> Option<Input> {
        let texts = values_at(parent, place).into_iter().filter_map(|value| match value {
            Literal::Str(text) => Some(text.as_str()),
            _ => None,
        });
        // A word in capitals is more likely a code, such as a Roman numeral.
        let is_replaceable =
            |word: &&str| self.named.is_free_word(word) && word.chars().skip(1).all(char::is_lowercase);
        let words: Vec<&str> = texts.flat_map(tokens).filter(is_replaceable).collect();
        let old_word = *crate::draw::pick_if_any(&words, random)?;

        let mut new_word = (*random.pick(&[&WORDS[..], &FURTHER_WORDS].concat())).to_owned();
        if old_word.starts_with(char::is_uppercase) {
            new_word[..1].make_ascii_uppercase();
        }
        if self.ranges.by_place[place].words.contains(&new_word) || !self.named.is_free_word(&new_word) {
            return None;
        }

        let mut replace = |value: &mut Literal| {
            let Literal::Str(text) = value else { return };
            *text = tokens(text).into_iter().map(|token| if token == old_word { &new_word } else { token }).collect();
        };
        Some(self.ranges.by_place.keys().fold(parent.clone(), |input, other| change_at(&input, other, &mut replace)))
    }
}

/// Words that the built-in writer does not use, so that some are new at every place.
const FURTHER_WORDS: [&str; 12] =
    ["garden", "noon", "pocket", "quiet", "window", "jump", "orbit", "fuzzy", "kettle", "wave", "autumn", "ivy"];

/// Returns a copy of a call in which `new` replaces some numbers at a place. `is_wanted` gets each with its position there.
/// An integer stays one, and is rounded away from the known numbers.
fn with_numbers(input: &Input, place: &ArgumentPlace, new: f64, is_wanted: impl Fn(usize, f64) -> bool) -> Input {
    let mut position = 0;
    change_at(input, place, &mut |value| {
        match value {
            Literal::Int(old) if is_wanted(position, *old as f64) => {
                *old = if new > *old as f64 { new.ceil() } else { new.floor() } as i64;
            }
            Literal::Float(old) if is_wanted(position, *old) => *old = new,
            _ => {}
        }
        position += 1;
    })
}

/// Returns a number below `bottom` that has the same sign. There is none for a number near zero.
fn below(bottom: f64, random: &mut Random) -> Option<f64> {
    let reach = match bottom {
        -1e12..=-1.0 => 2.0 - bottom,
        3.0..1e12 => bottom / 2.0,
        _ => return None,
    };
    Some(bottom - random.between(1, reach as i64) as f64)
}

fn lengths_above_zero(values: &PlaceValues) -> impl Iterator<Item = f64> {
    values.lengths.iter().copied().filter(|length| *length > 0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the pushed calls of a function whose only parameter is `a`, as the sources of that argument.
    fn pushed(body: &str, known: &[&str]) -> Vec<(Literal, Literal)> {
        let code = format!("def f(a):\n    return {body}\n");
        let function = Function { name: "f".into(), parameters: vec!["a".into()], code, ..Function::default() };
        let calls: Vec<Call> = known.iter().map(|source| vec![("a".into(), (*source).into())]).collect();

        let argument = |call: &Call| Literal::parse_with_code(&call[0].1).expect("it is Python");
        let pushes = pushes(&function, &Vec::from_iter(&calls));
        pushes.iter().map(|push| (argument(&push.wide), argument(&push.narrowed))).collect()
    }

    #[test]
    fn numbers_go_beyond_the_known_ones_and_keep_their_sign() {
        let pushes = pushed("a * a", &["7", "20", "45"]);
        assert!(pushes.len() > 10);
        for push in pushes {
            assert!(matches!(push, (Literal::Int(46..), Literal::Int(45)) | (Literal::Int(1..7), Literal::Int(7))));
        }
    }

    #[test]
    fn codes_bounds_and_dates_stay_as_they_are() {
        assert_eq!(pushed("{'on': 1, 'off': 0}[a]", &["'on'", "'off'"]), []);
        assert_eq!(pushed("a / 255", &["0", "17", "255"]), []);
        assert!(pushed("a / 255", &["0", "17", "200"]).iter().all(|(wide, _)| matches!(wide, Literal::Int(201..255))));
        assert_eq!(pushed("a[:4]", &["'2021-03-04'", "'1999-12-31'"]), []);
        assert_eq!(pushed("a.day", &["date(2021, 3, 4)", "date(1999, 12, 31)"]), []);
    }

    #[test]
    fn a_sorted_list_stays_sorted_and_a_square_stays_square() {
        let items = |value: &Literal| crate::domain::elements(value).expect("a list").to_vec();

        let sorted = pushed("a[len(a) // 2]", &["[1, 4, 9]", "[2, 3, 5, 8]", "[6, 7, 12]"]);
        assert!(sorted.iter().all(|(wide, _)| items(wide).iter().map(number).is_sorted()));
        assert!(sorted.iter().any(|(wide, narrowed)| items(wide).len() > 4 && items(narrowed) == items(wide)[..4]));

        let squares = pushed("a[0][0]", &["[[1]]", "[[1, 2], [3, 4]]", "[[5, 0], [2, 2]]"]);
        assert!(squares.iter().all(|(wide, _)| items(wide).iter().all(|row| items(row).len() == items(wide).len())));
        assert!(squares.iter().any(|(wide, _)| items(wide).len() > 2));
    }

    #[test]
    fn a_text_keeps_its_form() {
        let pushes = pushed("a.split('@')", &["'ann@mail.org'", "'roberta@web.de'"]);
        let texts: Vec<String> = pushes.iter().filter_map(|(wide, _)| crate::texts::text_in(wide)).collect();
        assert!(texts.iter().all(|text| text.matches(['@', '.']).eq(["@", "."])), "{texts:?}");
        assert!(texts.iter().any(|text| text.len() > "roberta@web.de".len()), "{texts:?}");
    }
}
