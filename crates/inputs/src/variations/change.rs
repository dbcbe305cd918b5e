//! Changes one argument of an input. Its type stays the same.

use basics::random::Random;
use python::literals::Literal;

use crate::{
    Parameter, Type,
    domain::{Shape, is_code, sort, with_elements},
    facts::ProgramFacts,
    input::number,
    texts::{FragmentPosition, TextType, bytes_of, text_in, tokens},
};

/// Larger numbers are hard to read.
const MAX_NUMBER: f64 = 1e16;
/// A text grows to a length that the program names only up to this many characters.
const MAX_LENGTH: f64 = 80.0;

/// Makes random changes to values.
pub struct ValueChanger<'a> {
    /// `None` for an argument that goes to `**kwargs`.
    pub parameter: Option<&'a Parameter>,
    /// The type of the value that is being changed, if it is known.
    pub kind: Option<&'a Type>,
    /// All values in the input. Equal values matter to functions that search, count or compare.
    pub neighbours: &'a [&'a Literal],
    pub facts: &'a ProgramFacts,
    pub random: &'a mut Random,
}

impl ValueChanger<'_> {
    /// Changes the element at this position of a collection, or the value under this key.
    fn part(&mut self, value: &Literal, at: usize, key: Option<&Literal>, shape: Option<&Shape>) -> Literal {
        let outer = self.kind;
        self.kind = match outer.map(Type::first) {
            Some(Type::List(element, _) | Type::Set(element)) => Some(element),
            Some(Type::Tuple(items)) => items.get(at),
            Some(Type::Dict { entries, others }) => {
                let entry = entries.iter().find(|(name, _)| matches!(key, Some(Literal::Str(key)) if key == name));
                Some(entry.map_or(&others.1, |(_, kind)| kind))
            }
            _ => None,
        };
        let changed = self.value(value, shape);
        self.kind = outer;
        changed
    }

    /// `shape` has the values that the first inputs have in this place.
    pub fn value(&mut self, value: &Literal, shape: Option<&Shape>) -> Literal {
        if let Some(shape) = shape.filter(|_| *value == Literal::None || self.random.chance(12)) {
            return self.random.pick(&shape.values).clone();
        }
        let part = |at| shape.and_then(|shape| shape.part(value, at));
        match value {
            Literal::None => Literal::None,
            Literal::Bool(value) => Literal::Bool(!value),
            Literal::Int(_) | Literal::Float(_) if !self.facts.special_floats.is_empty() && self.random.chance(10) => {
                self.random.pick(&self.facts.special_floats).clone()
            }
            Literal::Int(value) => Literal::Int(self.int(*value)),
            Literal::Float(value) => Literal::Float(self.float(*value)),
            Literal::Str(text) => Literal::Str(self.text(text, shape)),
            Literal::Bytes(bytes)
                if !bytes.is_empty() && bytes.iter().any(|it| !(9..127).contains(it)) && self.random.chance(70) =>
            {
                let (mut bytes, at) = (bytes.clone(), self.random.below(bytes.len()));
                bytes[at] = self.int(bytes[at].into()) as u8;
                Literal::Bytes(bytes)
            }
            Literal::Bytes(_) => bytes_of(&self.text(&text_in(value).unwrap_or_default(), shape)),
            Literal::Code { pieces, values }
                if values.is_empty() || pieces[0] == "float(" || pieces[0].starts_with("lambda") =>
            {
                value.clone()
            }
            Literal::Code { pieces, values } => {
                let (mut values, at) = (values.clone(), self.random.below(values.len()));
                // The first argument of `re.match` is a pattern.
                let at = if pieces[0].contains("'re'") { values.len() - 1 } else { at };
                values[at] = self.value(&values[at], part(at));
                Literal::Code { pieces: pieces.clone(), values }
            }
            Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => {
                let (mut items, at) = (items.clone(), self.random.below(items.len()));
                let is_uniform = items.iter().all(|it| it.has_same_type(&items[0]));
                match self.random.below(if is_uniform { 10 } else { 5 }) {
                    _ if items.is_empty() => items.extend(part(0).map(|it| self.random.pick(&it.values).clone())),
                    0..=2 => items[at] = self.part(&items[at], at, None, part(at)),
                    3 | 4 => items
                        .iter_mut()
                        .enumerate()
                        .take(6)
                        .for_each(|(at, it)| *it = self.part(it, at, None, part(at))),
                    5 => _ = items.remove(at),
                    6 => items.push(self.part(&items[at], at, None, part(at))),
                    7 => items.insert(self.random.below(items.len()), items[at].clone()),
                    8 => self.random.shuffle(&mut items),
                    _ => items.truncate(at),
                }
                let mut changed = with_elements(value, items);
                if shape.is_some_and(Shape::is_sorted) {
                    sort(&mut changed);
                }
                changed
            }
            Literal::Dict(entries) if entries.is_empty() => value.clone(),
            Literal::Dict(entries) => {
                let (mut entries, at) = (entries.clone(), self.random.below(entries.len()));
                match self.random.below(if shape.is_some_and(|it| it.is_record) { 1 } else { 4 }) {
                    0 | 1 => entries[at].1 = self.part(&entries[at].1, at, Some(&entries[at].0), part(at)),
                    2 => _ = entries.remove(at),
                    _ => {
                        let entry = (self.value(&entries[at].0, None), self.value(&entries[at].1, part(at)));
                        entries.retain(|(key, _)| *key != entry.0);
                        entries.push(entry);
                    }
                }
                Literal::Dict(entries)
            }
        }
    }

    /// A number that the parameter is compared with, or else one of the program or of the input.
    fn known_number(&mut self) -> Option<f64> {
        let length =
            |it: &Literal| Some(text_in(it).map(|it| it.len()).or(crate::domain::elements(it).map(<[_]>::len))? as f64);
        let numbers: Vec<f64> = match self.random.below(3) {
            0 => self.parameter?.constants.iter().filter_map(number).collect(),
            1 => self.facts.numbers.clone(),
            _ => self.neighbours.iter().filter_map(|it| number(it).or_else(|| length(it))).collect(),
        };
        numbers.get(self.random.below(numbers.len())).copied().filter(|it| it.abs() < MAX_NUMBER)
    }

    fn int(&mut self, value: i64) -> i64 {
        let kind = self.kind.map(Type::first);
        let known = self.known_number().map(|it| it as i64);
        let changed = match (self.random.below(12), known) {
            (0..=3, Some(known)) => known + self.random.between(-1, 1),
            (4, Some(unit @ 2..)) => value - value % unit,
            // Units such as 1024 and 3600 matter only for numbers that are larger than they are.
            (5 | 6, Some(unit @ 10..)) if matches!(kind, Some(Type::Int { is_small: false, .. })) => {
                value.saturating_mul(unit)
            }
            (7, _) => value.saturating_mul(2),
            (8, _) => value / 2,
            (9, _) => *self.random.pick(&[0, 1, value.saturating_neg()]),
            _ => value.saturating_add(self.random.between(-5, 6)),
        };
        let is_valid = match kind {
            Some(Type::Int { known, .. }) if known.iter().any(|it| it.abs_diff(changed) <= 1) => true,
            Some(Type::Int { range: Some((min, max)), .. }) if (min..=max).contains(&&value) => {
                (min..=max).contains(&&changed)
            }
            Some(Type::Int { is_small: true, .. }) => changed.unsigned_abs() <= value.unsigned_abs().max(100),
            _ => (changed as f64).abs() < MAX_NUMBER,
        };
        if is_valid { changed } else { value }
    }

    fn float(&mut self, value: f64) -> f64 {
        let changed = match (self.random.below(10), self.known_number()) {
            (0 | 1, Some(known)) => return known,
            (2, Some(known)) => known + self.random.pick(&[-0.5, 0.5, -0.1, 0.1]),
            (3, Some(known)) => value * known,
            (4, _) => *self.random.pick(&[0.0, 1.0, -value]),
            (5, _) => value * 2.0,
            (6, _) => value / 2.0,
            _ => value + self.random.pick(&[0.5, -1.0, 0.25, -0.1, 0.123, 3.0]),
        };
        if changed.abs() < MAX_NUMBER { (changed * 1e4).round() / 1e4 + 0.0 } else { value }
    }

    fn text(&mut self, text: &str, shape: Option<&Shape>) -> String {
        static ANY: TextType = TextType::ANY;
        let kind = match self.kind.map(Type::first) {
            Some(Type::Str(kind) | Type::Bytes(kind)) => kind,
            _ => self.parameter.map_or(&ANY, |parameter| &parameter.text),
        };
        let compared: Vec<_> = kind.fragments.iter().filter(|it| it.role == FragmentPosition::Whole).collect();
        // Texts that are used again and again are names of choices, such as modes or the marks on a board.
        let repeated = shape.filter(|it| it.count >= 2 * it.values.len());
        let has_parts = kind.fragments.iter().any(|it| it.role != FragmentPosition::Whole && it.text != text);
        let is_mark = text.len() <= 1 && repeated.is_some();
        if is_mark
            || kind.is_choice()
                && (repeated.is_some() || !compared.is_empty() || kind.topic.is_some_and(|it| it.is_closed))
        {
            return match (self.random.below(4), shape) {
                (0 | 1, _) if !compared.is_empty() => self.random.pick(&compared).text.clone(),
                (2, _)
                    if text.chars().count() == 1
                        && !has_parts
                        && let Some(code @ 32.0..65_000.0) = self.known_number() =>
                {
                    char::from_u32((code as i64 + self.random.between(-1, 1)) as u32)
                        .map_or_else(String::new, String::from)
                }
                (_, Some(shape)) if self.random.chance(90) || is_mark => {
                    text_in(self.random.pick(&shape.values)).unwrap_or_default()
                }
                _ => String::new(),
            };
        }
        if text.contains(char::is_uppercase)
            && shape.is_some_and(|it| it.values.iter().all(|it| is_code(it) == Some(true)))
            && self.random.chance(80)
        {
            // A code keeps its length and its alphabet.
            let mut characters: Vec<char> = text.chars().collect();
            let (a, b) = (self.random.below(characters.len()), self.random.below(characters.len()));
            match self.random.below(3) {
                0 => characters.swap(a, b),
                1 => characters[a] = characters[b],
                _ if text.contains(char::is_numeric) => return kind.edit(text, &[], self.random),
                _ => self.random.shuffle(&mut characters),
            }
            return characters.into_iter().collect();
        }
        match self.random.below(20) {
            6..=8
                if kind.is_numeric
                    && let Some(limit @ 2.0..) = self.known_number() =>
            {
                let (limit, mut tokens) = ((limit as i64 + self.random.between(-1, 1)).to_string(), tokens(text));
                let at = self.random.below(tokens.len());
                tokens
                    .iter_mut()
                    .skip(at)
                    .filter(|it| it.starts_with(char::is_numeric))
                    .take(1)
                    .for_each(|it| *it = &limit);
                tokens.concat()
            }
            5 if self.facts.numbers.iter().any(|it| [127.0, 128.0, 255.0, 256.0, 65_535.0, 65_536.0].contains(it)) => {
                [text, *self.random.pick(&[" café", " 中文", " 🙂"])].concat()
            }
            4 if kind.is_inspected && self.random.chance(30) => String::new(),
            0 | 1 => text_in(self.random.pick::<&Literal>(self.neighbours)).unwrap_or_default(),
            2 | 3
                if self.facts.checks_lengths
                    && let Some(length @ 1.0..=MAX_LENGTH) = self.known_number() =>
            {
                let filler = if text.ends_with(char::is_numeric) {
                    "4071936258"
                } else {
                    " and some more words that make this text long enough to reach the given limit"
                };
                text.chars().chain(filler.chars().cycle()).take(length as usize + self.random.below(3) - 1).collect()
            }
            _ => kind.edit(text, &self.facts.texts, self.random),
        }
    }
}
