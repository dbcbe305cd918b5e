//! Changes one argument of an input. Its type stays the same.
//!
//! Most methods draw a number, and choose the kind of change by it. If a change does not suit the value, a later arm of
//! the `match` takes over. The parameter `shape` lists the values that the first inputs have in the same position as
//! the value being changed.

use basics::random::Random;
use python::literals::Literal;

use crate::{
    Parameter, Type,
    domain::{ValueShape, elements, is_code, sort, with_elements},
    draw::pick_if_any,
    facts::ProgramFacts,
    input::number,
    texts::{Fragment, TextType, bytes_of, text_in, tokens},
};

/// Larger numbers are hard to read.
const MAX_NUMBER: f64 = 1e16;
/// A text may be resized to a length that matters to the program, but only if that length is at most this many
/// characters.
const MAX_LENGTH: f64 = 80.0;
/// A program with one of these numbers may treat characters beyond ASCII differently.
const CHARACTER_CODE_LIMITS: [f64; 6] = [127.0, 128.0, 255.0, 256.0, 65_535.0, 65_536.0];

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
    fn part(&mut self, value: &Literal, at: usize, key: Option<&Literal>, shape: Option<&ValueShape>) -> Literal {
        let outer_kind = self.kind;
        self.kind = outer_kind.and_then(|kind| kind_of_part(kind, at, key));
        let changed = self.value(value, shape);
        self.kind = outer_kind;
        changed
    }

    /// Returns a changed copy of the value.
    pub fn value(&mut self, value: &Literal, shape: Option<&ValueShape>) -> Literal {
        // `None` cannot be changed, so a value of the first inputs replaces it. Any other value is occasionally
        // replaced in the same way.
        if let Some(shape) = shape
            && (*value == Literal::None || self.random.chance(12))
        {
            return self.random.pick(&shape.values).clone();
        }

        match value {
            Literal::None => Literal::None,
            Literal::Bool(truth) => Literal::Bool(!truth),
            Literal::Int(_) | Literal::Float(_) if !self.facts.special_floats.is_empty() && self.random.chance(10) => {
                self.random.pick(&self.facts.special_floats).clone()
            }
            Literal::Int(number) => Literal::Int(self.int(*number)),
            Literal::Float(number) => Literal::Float(self.float(*number)),
            Literal::Str(text) => Literal::Str(self.text(text, shape)),
            Literal::Bytes(bytes) if is_binary(bytes) && self.random.chance(70) => self.binary_data(bytes),
            Literal::Bytes(_) => bytes_of(&self.text(&text_in(value).unwrap_or_default(), shape)),
            Literal::Code { pieces, values } => self.code(value, pieces, values, shape),
            Literal::List(items) | Literal::Tuple(items) | Literal::Set(items) => self.collection(value, items, shape),
            Literal::Dict(entries) if entries.is_empty() => value.clone(),
            Literal::Dict(entries) => self.dict(value, entries, shape),
        }
    }

    /// Changes one byte as if it were a number.
    fn binary_data(&mut self, bytes: &[u8]) -> Literal {
        let mut bytes = bytes.to_vec();
        let at = self.random.below(bytes.len());
        bytes[at] = self.int(bytes[at].into()) as u8;
        Literal::Bytes(bytes)
    }

    /// Changes one of the literals in code such as `date(2024, 1, 3)`. `pieces` are the texts around these `values`.
    fn code(&mut self, code: &Literal, pieces: &[String], values: &[Literal], shape: Option<&ValueShape>) -> Literal {
        // Code without literals, special floats such as `float('inf')`, and lambdas stay as they are.
        if values.is_empty() || pieces[0] == "float(" || pieces[0].starts_with("lambda") {
            return code.clone();
        }

        let mut values = values.to_vec();
        let drawn = self.random.below(values.len());
        // The first argument of `re.match` is a pattern, which must stay valid. So the last argument changes.
        let at = if pieces[0].contains("'re'") { values.len() - 1 } else { drawn };
        values[at] = self.value(&values[at], shape.and_then(|shape| shape.part(code, at)));
        Literal::Code { pieces: pieces.to_vec(), values }
    }

    /// Changes a list, tuple or set, whose elements are `items`.
    fn collection(&mut self, collection: &Literal, items: &[Literal], shape: Option<&ValueShape>) -> Literal {
        let shape_at = |at| shape.and_then(|shape| shape.part(collection, at));
        let mut items = items.to_vec();
        let at = self.random.below(items.len());

        // If the elements have different types, none is added, removed or moved. So only the choices 0 to 4, which
        // change elements in place, apply to them.
        let is_uniform = items.iter().all(|item| item.has_same_type(&items[0]));
        match self.random.below(if is_uniform { 10 } else { 5 }) {
            _ if items.is_empty() => {
                if let Some(element_shape) = shape_at(0) {
                    items.push(self.random.pick(&element_shape.values).clone());
                }
            }
            0..=2 => items[at] = self.part(&items[at], at, None, shape_at(at)),
            3 | 4 => {
                for (index, item) in items.iter_mut().enumerate().take(6) {
                    *item = self.part(item, index, None, shape_at(index));
                }
            }
            5 => _ = items.remove(at),
            6 => items.push(self.part(&items[at], at, None, shape_at(at))),
            7 => items.insert(self.random.below(items.len()), items[at].clone()),
            8 => self.random.shuffle(&mut items),
            _ => items.truncate(at),
        }

        let mut changed = with_elements(collection, items);
        if shape.is_some_and(ValueShape::is_sorted) {
            sort(&mut changed);
        }
        changed
    }

    /// Changes, removes or adds one entry of a dict that is not empty.
    fn dict(&mut self, dict: &Literal, entries: &[(Literal, Literal)], shape: Option<&ValueShape>) -> Literal {
        let at = self.random.below(entries.len());
        let (key, value) = &entries[at];
        let value_shape = shape.and_then(|shape| shape.part(dict, at));
        let mut changed = entries.to_vec();

        // A record is a dict that has the same keys in all first inputs. It must keep these keys, so only the first
        // arm, which changes a value, applies to it.
        let is_record = shape.is_some_and(|shape| shape.is_record);
        match self.random.below(if is_record { 1 } else { 4 }) {
            0 | 1 => {
                let (_, changed_value) = &mut changed[at];
                *changed_value = self.part(value, at, Some(key), value_shape);
            }
            2 => _ = changed.remove(at),
            _ => {
                let new_key = self.value(key, None);
                let new_value = self.value(value, value_shape);
                changed.retain(|(other_key, _)| *other_key != new_key);
                changed.push((new_key, new_value));
            }
        }
        Literal::Dict(changed)
    }

    /// Draws a number that may matter to the function: one that the parameter is compared with, one of the program, or
    /// a number or length in the input. Returns `None` if the chosen source has none.
    fn known_number(&mut self) -> Option<f64> {
        let numbers: Vec<f64> = match self.random.below(3) {
            0 => self.parameter?.constants.iter().filter_map(number).collect(),
            1 => self.facts.numbers.clone(),
            _ => self.neighbours.iter().copied().filter_map(number_or_length).collect(),
        };
        pick_if_any(&numbers, self.random).copied().filter(|number| number.abs() < MAX_NUMBER)
    }

    fn int(&mut self, value: i64) -> i64 {
        let kind = self.kind.map(Type::first);
        let known = self.known_number().map(|number| number as i64);

        let changed = match (self.random.below(12), known) {
            (0..=3, Some(known)) => known + self.random.between(-1, 1),
            // Rounds to a multiple of the known number.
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

        if is_valid_change(kind, value, changed) { changed } else { value }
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

        // The result keeps four decimals. Adding 0.0 turns -0.0 into 0.0.
        if changed.abs() < MAX_NUMBER { (changed * 1e4).round() / 1e4 + 0.0 } else { value }
    }

    /// Changes a text in a way that suits what it is: the name of a choice, a code such as a serial number, or a free
    /// text.
    fn text(&mut self, text: &str, shape: Option<&ValueShape>) -> String {
        static ANY: TextType = TextType::ANY;
        let text_type = match self.kind.map(Type::first) {
            Some(Type::Str(text_type) | Type::Bytes(text_type)) => text_type,
            _ => self.parameter.map_or(&ANY, |parameter| &parameter.text),
        };

        // Texts that are used again and again are names of choices, such as modes or the marks on a board.
        let is_repeated = shape.is_some_and(|shape| shape.count >= 2 * shape.values.len());
        let is_mark = text.len() <= 1 && is_repeated;
        let has_known_choices =
            is_repeated || text_type.fragments.iter().any(Fragment::is_whole) || text_type.has_closed_topic();
        if is_mark || (text_type.is_choice() && has_known_choices) {
            return self.other_choice(text, text_type, shape, is_mark);
        }

        let holds_only_codes = |shape: &ValueShape| shape.values.iter().all(|value| is_code(value) == Some(true));
        if text.contains(char::is_uppercase) && shape.is_some_and(holds_only_codes) && self.random.chance(80) {
            return self.similar_code(text, text_type);
        }

        self.free_text(text, text_type)
    }

    /// Replaces the name of a choice with one that the function or the first inputs know, or with an empty text.
    fn other_choice(&mut self, text: &str, text_type: &TextType, shape: Option<&ValueShape>, is_mark: bool) -> String {
        let choice = self.random.below(4);
        let compared = text_type.compared();
        if choice < 2 && !compared.is_empty() {
            return (*self.random.pick(&compared)).to_owned();
        }

        // A single character may become one whose code is near a number of the program.
        let has_other_parts = text_type.fragments.iter().any(|fragment| !fragment.is_whole() && fragment.text != text);
        let is_plain_character = text.chars().count() == 1 && !has_other_parts;
        if choice == 2
            && is_plain_character
            && let Some(code @ 32.0..65_000.0) = self.known_number()
        {
            let near_code = code as i64 + self.random.between(-1, 1);
            return char::from_u32(near_code as u32).map_or_else(String::new, String::from);
        }

        if let Some(shape) = shape
            && (self.random.chance(90) || is_mark)
        {
            return text_in(self.random.pick(&shape.values)).unwrap_or_default();
        }
        String::new()
    }

    /// Changes a code, such as a serial number. It usually keeps its length and its alphabet.
    fn similar_code(&mut self, text: &str, text_type: &TextType) -> String {
        let mut characters: Vec<char> = text.chars().collect();
        let first = self.random.below(characters.len());
        let second = self.random.below(characters.len());

        match self.random.below(3) {
            0 => characters.swap(first, second),
            1 => characters[first] = characters[second],
            _ if text.contains(char::is_numeric) => return text_type.edit(text, &[], self.random),
            _ => self.random.shuffle(&mut characters),
        }
        characters.into_iter().collect()
    }

    fn free_text(&mut self, text: &str, text_type: &TextType) -> String {
        match self.random.below(20) {
            0 | 1 => text_in(self.random.pick::<&Literal>(self.neighbours)).unwrap_or_default(),
            2 | 3
                if self.facts.checks_lengths
                    && let Some(length @ 1.0..=MAX_LENGTH) = self.known_number() =>
            {
                self.with_length_near(text, length as usize)
            }
            4 if text_type.is_inspected && self.random.chance(30) => String::new(),
            5 if self.facts.numbers.iter().any(|number| CHARACTER_CODE_LIMITS.contains(number)) => {
                [text, *self.random.pick(&[" café", " 中文", " 🙂"])].concat()
            }
            6..=8
                if text_type.is_numeric
                    && let Some(limit @ 2.0..) = self.known_number() =>
            {
                self.with_number_near(text, limit as i64)
            }
            _ => text_type.edit(text, &self.facts.texts, self.random),
        }
    }

    /// Cuts or extends the text to `length` characters, or to one more or fewer.
    fn with_length_near(&mut self, text: &str, length: usize) -> String {
        let filler = if text.ends_with(char::is_numeric) {
            "4071936258"
        } else {
            " and some more words that make this text long enough to reach the given limit"
        };
        text.chars().chain(filler.chars().cycle()).take(length + self.random.below(3) - 1).collect()
    }

    /// Replaces the first number after a random place in the text with `limit`, or with a number next to it.
    fn with_number_near(&mut self, text: &str, limit: i64) -> String {
        let replacement = (limit + self.random.between(-1, 1)).to_string();
        let mut tokens = tokens(text);
        let start = self.random.below(tokens.len());

        if let Some(token) = tokens.iter_mut().skip(start).find(|token| token.starts_with(char::is_numeric)) {
            *token = &replacement;
        }
        tokens.concat()
    }
}

/// Returns the type of the element at this position of a collection, or of the value under this key.
fn kind_of_part<'t>(collection: &'t Type, at: usize, key: Option<&Literal>) -> Option<&'t Type> {
    match collection.first() {
        Type::List(element, _) | Type::Set(element) => Some(element),
        Type::Tuple(items) => items.get(at),
        Type::Dict { entries, others } => {
            let (_, kind_of_other_values) = &**others;
            let entry = entries.iter().find(|(name, _)| matches!(key, Some(Literal::Str(key)) if key == name));
            Some(entry.map_or(kind_of_other_values, |(_, kind)| kind))
        }
        _ => None,
    }
}

/// Whether the bytes are no plain ASCII text.
fn is_binary(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| !(9..127).contains(byte))
}

fn number_or_length(value: &Literal) -> Option<f64> {
    if let Some(text) = text_in(value) {
        return Some(text.len() as f64);
    }
    number(value).or_else(|| Some(elements(value)?.len() as f64))
}

/// Whether an integer of this type may change from `old` to `new`.
fn is_valid_change(kind: Option<&Type>, old: i64, new: i64) -> bool {
    match kind {
        // A number next to one that the function compares with is always worth trying.
        Some(Type::Int { known, .. }) if known.iter().any(|compared| compared.abs_diff(new) <= 1) => true,
        Some(Type::Int { range: Some((min, max)), .. }) if (*min..=*max).contains(&old) => (*min..=*max).contains(&new),
        Some(Type::Int { is_small: true, .. }) => new.unsigned_abs() <= old.unsigned_abs().max(100),
        _ => (new as f64).abs() < MAX_NUMBER,
    }
}
