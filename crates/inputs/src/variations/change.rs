//! Changes one argument of an input.

use python::literals::Literal;
use runtime::random::Random;

use super::Distance;
use crate::inference::objects::STANDARD_OBJECTS;

/// Parts of texts that many functions treat specially, although they do not name them.
const SPECIAL_TEXTS: [&str; 20] = [
    " ", "\n", "\t", "  ", "_", "-", ".", "/", "A", "é", "0", "12", "2024", "ab", "\\", "\"", "ß", "€", "中", "\u{a0}",
];

/// Values of the usual types, besides plain numbers and texts.
#[rustfmt::skip]
const OTHER_VALUES: [&str; 24] = [
    "None", "True", "False", "2.5", "0.25", "''", "[]", "()", "{}", "[3, 1, 2]", "[0.5, 1.5]", "['cat', 'blue']", "(2, 3)",
    "('a', 'b', 'c')", "{1, 2}", "{'a': 1, 'b': 2}", "{'a': 'x'}", "[[1, 2], [3, 4]]", "[('a', 1), ('b', 2)]",
    "iter([1, 2])", "len", "lambda x: x", "bytearray(b'ab')", "__import__('types').SimpleNamespace(a=1)",
];

/// A text grows to a length that the program names only up to this many characters.
const MAX_LENGTH: i64 = 130;

/// Makes random changes to values.
pub struct ValueChanger<'a> {
    /// The constants with which the function compares the value.
    pub compared: &'a [Literal],
    /// All values in the input. Equal values matter to functions that search, count or compare.
    pub neighbours: &'a [&'a Literal],
    /// Whether a large number will probably not make the function slow.
    pub may_be_large: bool,
    /// All constants of the program.
    pub constants: &'a [Literal],
    /// Small changes keep the keys of a dict, and usually signs and the form of a text.
    pub distance: Distance,
    pub random: &'a mut Random,
}

impl<'a> ValueChanger<'a> {
    /// A small change resizes only an outermost list or set. Inner ones may be rows of a matrix, or records.
    pub fn value(&mut self, value: &Literal, is_outermost: bool) -> Literal {
        // A method of an object stays a lambda. Otherwise it could become any function that happens to kill a mutant.
        let is_method =
            !is_outermost && matches!(value, Literal::Code { pieces, .. } if pieces[0].starts_with("lambda"));
        if self.distance == Distance::OtherTypes && !is_method && self.random.chance(65) {
            return self.other_type(value);
        }
        if self.distance != Distance::Near
            && self.random.chance(60)
            && let Some(changed) = self.distant_value(value)
        {
            return changed;
        }
        let fitting: Vec<&Literal> = self.compared.iter().filter(|constant| constant.has_same_type(value)).collect();
        if !fitting.is_empty() && self.random.chance(40) {
            return match self.random.pick(&fitting) {
                Literal::Int(constant) => Literal::Int(constant.saturating_add(self.random.between(-1, 1))),
                constant => (*constant).clone(),
            };
        }
        match value {
            Literal::None => Literal::None,
            Literal::Bytes(bytes) => bytes_of(&self.text(&text_of(bytes))),
            Literal::Bool(value) => Literal::Bool(!value),
            Literal::Int(value) => Literal::Int(self.int(*value)),
            Literal::Float(value) => Literal::Float(self.float(*value)),
            Literal::Str(text) => Literal::Str(self.text(text)),
            Literal::List(items) => Literal::List(self.items(items, is_outermost)),
            Literal::Set(items) => Literal::Set(self.items(items, is_outermost)),
            Literal::Tuple(items) => Literal::Tuple(self.items(items, false)),
            Literal::Code { pieces, .. } if pieces[0] == "float(" => value.clone(),
            Literal::Code { pieces, values } => {
                Literal::Code { pieces: pieces.clone(), values: self.items(values, false) }
            }
            Literal::Dict(items) => {
                let mut items = items.clone();
                if !items.is_empty() {
                    let at = self.random.below(items.len());
                    items[at].1 = self.value(&items[at].1, false);
                }
                Literal::Dict(items)
            }
        }
    }

    /// A value of any type. It may contain the old value or a part of it.
    fn other_type(&mut self, value: &Literal) -> Literal {
        let word = *self.random.pick(&["a", "B", "7", "cat", "river", "Hello World", "20240229", "1.2.3"]);
        let parse = |source: &&str| Literal::parse_with_code(source).unwrap_or(Literal::None);
        match (self.random.below(16), value) {
            (0 | 1, _) => Literal::Int(self.random.between(0, 9)),
            (2, _) => Literal::Str(word.to_owned()),
            (3, Literal::Str(text)) => bytes_of(text),
            (3, _) => bytes_of(word),
            (4, _) => Literal::List(vec![value.clone(), self.value(value, false)]),
            (5, Literal::List(items)) => Literal::Tuple(items.clone()),
            (5, _) => Literal::Tuple(vec![value.clone(); 1 + self.random.below(3)]),
            (6, _) => (*self.random.pick(self.neighbours)).clone(),
            (7, _) if !self.constants.is_empty() => self.random.pick(self.constants).clone(),
            (8 | 9, _) => {
                let object = self.random.pick(&STANDARD_OBJECTS);
                parse(self.random.pick(object.expressions))
            }
            _ => parse(self.random.pick(&OTHER_VALUES)),
        }
    }

    /// Makes a large change. `None` means that the caller should make an ordinary change instead.
    fn distant_value(&mut self, value: &Literal) -> Option<Literal> {
        if self.compared.contains(&Literal::None) && self.random.chance(10) {
            return Some(Literal::None);
        }
        let neighbour = *self.random.pick(self.neighbours);
        if neighbour != value && neighbour.has_same_type(value) && self.random.chance(25) {
            return Some(neighbour.clone());
        }
        Some(match value {
            // Units such as 1024 and 3600 matter only for numbers that are larger than they are.
            Literal::Int(value)
                if self.may_be_large
                    && let Some(unit @ 60..) = self.number() =>
            {
                Literal::Int(value.checked_mul(unit).filter(|it| it.unsigned_abs() < 1 << 50)?)
            }
            // Infinity or NaN, if the program mentions it.
            Literal::Int(_) | Literal::Float(_)
                if let Some(special) = self.constant(&Literal::Code { pieces: Vec::new(), values: Vec::new() }) =>
            {
                special.clone()
            }
            Literal::Int(value) => Literal::Int(match self.random.below(4) {
                0 => value.saturating_neg(),
                1 => self.random.between(-2, 12),
                _ => value.checked_mul(*self.random.pick(&[3, 10, 60])).filter(|it| it.unsigned_abs() < 3_000)?,
            }),
            Literal::Float(_) if let Some(Literal::Float(limit)) = self.constant(value) => {
                Literal::Float(*self.random.pick(&[limit / 2.0, -limit, 1.0 - limit / 2.0]))
            }
            Literal::Float(_) if self.random.chance(20) => {
                Literal::Float(*self.random.pick(&[1e-12, 0.001, 0.999, 1000.0]))
            }
            Literal::Code { pieces, values } if pieces[0].ends_with(".array(") && self.random.chance(40) => {
                let [rows @ Literal::List(items)] = &values[..] else { return None };
                // A plain list, or an array with another number of dimensions.
                let rows = match self.random.below(4) {
                    0 => return Some(rows.clone()),
                    1 => items.first()?.clone(),
                    2 => Literal::List(items.iter().map(|item| Literal::List(vec![item.clone()])).collect()),
                    _ => Literal::List(vec![rows.clone()]),
                };
                Literal::Code { pieces: pieces.clone(), values: vec![rows] }
            }
            Literal::Float(value) if self.random.chance(30) => Literal::Float(-value),
            Literal::Float(_) => Literal::Float(self.random.between(0, 20) as f64 / 20.0),
            Literal::Str(text) => Literal::Str(self.distant_text(text)),
            Literal::Bytes(bytes) => bytes_of(&self.distant_text(&text_of(bytes))),
            Literal::Tuple(items) => Literal::Tuple(self.items(items, true)),
            Literal::List(items) => Literal::List(self.items(items, true)),
            Literal::Dict(items) if self.random.chance(50) => {
                let mut items = items.clone();
                let key = match items.get(self.random.below(items.len())).filter(|_| self.random.chance(50)) {
                    Some((key, _)) => self.value(key, false),
                    None => Literal::Str(self.text_part()),
                };
                if items.is_empty() || self.random.chance(50) && items.iter().all(|(other, _)| *other != key) {
                    items.push((key, items.first().map_or(Literal::Int(1), |(_, value)| value.clone())));
                } else {
                    items.remove(self.random.below(items.len()));
                }
                Literal::Dict(items)
            }
            _ => return None,
        })
    }

    fn distant_text(&mut self, text: &str) -> String {
        let part = self.text_part();
        let (start, end) = text.split_at(text.floor_char_boundary(self.random.below(text.len() + 1)));
        match self.random.below(13) {
            8 => part,
            9 => self.joined_constants(),
            10 => [start, &part, &end.chars().skip(part.len()).collect::<String>()].concat(),
            // The number may be a length, or the position of a field.
            11 if let Some(length @ 2..=MAX_LENGTH) = self.number() => {
                let filled: String = text.chars().chain(('a'..='z').cycle()).take(length as usize).collect();
                if self.random.chance(60) { filled + &part } else { filled }
            }
            12 => end.to_owned(),
            0 | 1 => [text, &part].concat(),
            2 => part + text,
            3 => [&part, text, &part].concat(),
            4 => [&part, text, &self.text_part()].concat(),
            5 => [start, &part, end].concat(),
            6 => [text, &part, text].concat(),
            _ => [start, &part].concat(),
        }
    }

    /// Some texts of the program in their order. A parser usually checks the parts of its input from left to right.
    fn joined_constants(&mut self) -> String {
        let texts: Vec<&Literal> = self.constants.iter().filter(|it| is_text(it)).collect();
        let (start, count) = (self.random.below(texts.len()), 2 + self.random.below(4));
        let (between, percent) = (*self.random.pick(&["", "", "", "a", "1", " "]), *self.random.pick(&[0, 80]));
        texts.iter().skip(start).take(count).map(|text| self.text_or_character(text, percent) + between).collect()
    }

    /// A text from the program or the input, a character that they name, or one of the [`SPECIAL_TEXTS`].
    fn text_part(&mut self) -> String {
        if self.random.chance(20)
            && let Some(code @ 32..=0x10ffff) = self.number()
            && let Some(character) = char::from_u32((code + self.random.between(-1, 1)) as u32)
        {
            return character.into();
        }
        let known = self.constants.iter().chain(self.compared).chain([*self.random.pick(self.neighbours)]);
        let texts: Vec<&Literal> = known.filter(|it| is_text(it)).collect();
        match texts.get(self.random.below(texts.len())).filter(|_| self.random.chance(70)) {
            Some(text) => self.text_or_character(text, 25),
            None => (*self.random.pick(&SPECIAL_TEXTS)).to_owned(),
        }
    }

    /// The whole text or, with a probability of `percent`, one of its characters.
    fn text_or_character(&mut self, text: &Literal, percent: usize) -> String {
        let text = match text {
            Literal::Str(text) => text.clone(),
            Literal::Bytes(bytes) => text_of(bytes),
            other => other.source(),
        };
        let character = text.chars().nth(self.random.below(text.len())).filter(|_| self.random.chance(percent));
        character.map_or(text, String::from)
    }

    /// One of the integers in the program.
    fn number(&mut self) -> Option<i64> {
        let number = |it: &Literal| if let Literal::Int(number) = it { Some(*number) } else { None };
        let numbers: Vec<i64> = self.constants.iter().filter_map(number).collect();
        numbers.get(self.random.below(numbers.len())).copied()
    }

    /// Sometimes chooses a constant of the function that has the type of `value`.
    fn constant(&mut self, value: &Literal) -> Option<&'a Literal> {
        let fitting: Vec<&'a Literal> =
            self.constants.iter().filter(|constant| constant.has_same_type(value)).collect();
        (!fitting.is_empty() && self.random.chance(25)).then(|| *self.random.pick(&fitting))
    }

    /// Another number. It rarely turns negative, because many functions take no negative numbers.
    fn int(&mut self, value: i64) -> i64 {
        if let Some(Literal::Int(constant)) = self.constant(&Literal::Int(value)) {
            return constant.saturating_add(self.random.between(-1, 1));
        }
        let changed = match self.random.below(6) {
            0 => value.saturating_add(1),
            1 => value.saturating_sub(1),
            2 => value.saturating_mul(2),
            3 => value / 2,
            4 => 0,
            _ => value.saturating_add(self.random.between(-10, 10)),
        };
        if value >= 0 { changed.max(0) } else { changed }
    }

    fn float(&mut self, value: f64) -> f64 {
        match self.constant(&Literal::Float(value)).or_else(|| self.constant(&Literal::Int(0))) {
            Some(Literal::Float(constant)) => return *constant,
            Some(Literal::Int(constant)) => return *constant as f64 + self.random.pick(&[0.0, 0.0, -0.5, 0.5]),
            _ => {}
        }
        let changed = match self.random.below(5) {
            0 => return 0.0,
            1 => value * 2.0,
            2 => value / 2.0,
            3 => value + 0.5,
            _ => value - 1.0,
        };
        let rounded = (changed * 1e4).round() / 1e4;
        // Numbers that are too small or too large to be rounded stay as they are.
        if rounded.is_normal() && (rounded > 0.0) == (value > 0.0) { rounded } else { value }
    }

    fn text(&mut self, text: &str) -> String {
        let mut characters: Vec<char> = text.chars().collect();
        if let Some(Literal::Str(constant)) = self.constant(&Literal::Str(String::new())) {
            let at = self.random.below(characters.len() + 1);
            characters.splice(at..at, constant.chars());
            return characters.into_iter().collect();
        }
        if characters.is_empty() {
            return "a".to_owned();
        }
        let at = self.random.below(characters.len());
        // Dates, codes, paths and the like. Only single characters of them change.
        let has_format = text.contains(|character: char| character.is_ascii_digit() || "{[(/@:=<".contains(character));
        match self.random.below(if has_format { 3 } else { 9 }) {
            0..=2 => characters[at] = self.similar_character(characters[at]),
            3 => _ = characters.remove(at),
            4 => characters.insert(at, characters[at]),
            5 => characters.reverse(),
            6 => characters.truncate(at),
            7 => return text.to_uppercase(),
            _ => characters.extend(text.chars()),
        }
        characters.into_iter().collect()
    }

    /// Another character of the same class. Punctuation does not change, so that dates and codes keep their form.
    fn similar_character(&mut self, character: char) -> char {
        let class = match character {
            '0'..='9' => "0123456789",
            'a'..='z' => "abcdefghijklmnopqrstuvwxyz",
            'A'..='Z' => "ABCDEFGHIJKLMNOPQRSTUVWXYZ",
            other => return other,
        };
        char::from(*self.random.pick(class.as_bytes()))
    }

    fn items(&mut self, items: &[Literal], can_change_length: bool) -> Vec<Literal> {
        let mut items = items.to_vec();
        if items.is_empty() {
            return items;
        }
        let at = self.random.below(items.len());
        match self.random.below(if can_change_length { 8 } else { 4 }) {
            0..=3 => items[at] = self.value(&items[at], false),
            4 => _ = items.remove(at),
            5 => items.push(self.value(&items[at], false)),
            6 => items.reverse(),
            _ => items.truncate(at),
        }
        items
    }
}

fn is_text(value: &Literal) -> bool {
    matches!(value, Literal::Str(_) | Literal::Bytes(_))
}

/// Reads bytes as Latin-1, so that they can be changed like a text.
fn text_of(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

fn bytes_of(text: &str) -> Literal {
    Literal::Bytes(text.chars().filter_map(|character| u8::try_from(character).ok()).collect())
}
