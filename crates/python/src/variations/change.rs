//! Changes one argument of an input.

use crate::{literals::Literal, random::Random};

/// Parts of texts that many functions treat specially, although they do not name them.
const SPECIAL_TEXTS: [&str; 14] = [" ", "\n", "\t", "  ", "_", "-", ".", "/", "A", "é", "0", "12", "2024", "ab"];

/// Makes random changes to values.
pub struct ValueChanger<'a> {
    /// The constants with which the function compares the value.
    pub compared: Vec<&'a Literal>,
    /// All constants of the function.
    pub constants: &'a [Literal],
    /// Whether changes may be large. Small ones keep the keys of a dict, and usually signs and the form of a text.
    pub is_distant: bool,
    pub random: &'a mut Random,
}

impl<'a> ValueChanger<'a> {
    /// A small change resizes only an outermost list or set. Inner ones may be rows of a matrix, or records.
    pub fn value(&mut self, value: &Literal, is_outermost: bool) -> Literal {
        if self.is_distant
            && self.random.chance(60)
            && let Some(changed) = self.distant_value(value)
        {
            return changed;
        }
        let fitting: Vec<&Literal> =
            self.compared.iter().copied().filter(|constant| constant.has_same_type(value)).collect();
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

    /// A plain value of any type.
    pub fn any_value(&mut self) -> Literal {
        let number = Literal::Int(self.random.between(0, 9));
        let word = *self.random.pick(&["a", "B", "7", "cat", "river", "Hello World", "20240229"]);
        let text = Literal::Str(word.to_owned());
        match self.random.below(9) {
            0 => number,
            1 | 2 => text,
            3 => bytes_of(word),
            4 => Literal::List(vec![number, Literal::Int(2), Literal::Int(5)]),
            5 => Literal::List(vec![text, Literal::Str("blue".into())]),
            6 => Literal::Tuple(vec![number, Literal::Int(3)]),
            7 => Literal::Dict(vec![(text, number)]),
            _ => Literal::None,
        }
    }

    /// Makes a large change. `None` means that the caller should make an ordinary change instead.
    fn distant_value(&mut self, value: &Literal) -> Option<Literal> {
        if self.compared.contains(&&Literal::None) && self.random.chance(10) {
            return Some(Literal::None);
        }
        Some(match value {
            Literal::Int(value) => Literal::Int(match self.random.below(4) {
                0 => value.saturating_neg(),
                1 => self.random.between(-2, 12),
                _ => value.checked_mul(*self.random.pick(&[3, 10, 60])).filter(|it| it.unsigned_abs() < 3_000)?,
            }),
            Literal::Float(value) if self.random.chance(30) => Literal::Float(-value),
            Literal::Float(_) => Literal::Float(self.random.between(0, 20) as f64 / 20.0),
            Literal::Str(text) => Literal::Str(self.distant_text(text)),
            Literal::Bytes(bytes) => bytes_of(&self.distant_text(&text_of(bytes))),
            Literal::Tuple(items) => Literal::Tuple(self.items(items, true)),
            Literal::List(items) => Literal::List(self.items(items, true)),
            Literal::Dict(items) if self.random.chance(50) => {
                let mut items = items.clone();
                let key = Literal::Str(self.text_part());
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
        match self.random.below(8) {
            0 | 1 => [text, &part].concat(),
            2 => part + text,
            3 => [&part, text, &part].concat(),
            4 => [&part, text, &self.text_part()].concat(),
            5 => [start, &part, end].concat(),
            6 => [text, &part, text].concat(),
            _ => [start, &part].concat(),
        }
    }

    /// A text from the function's code, one character of such a text, or one of the [`SPECIAL_TEXTS`].
    fn text_part(&mut self) -> String {
        let known = self.constants.iter().chain(self.compared.iter().copied());
        let texts: Vec<&Literal> = known.filter(|it| matches!(it, Literal::Str(_) | Literal::Bytes(_))).collect();
        let text = match texts.get(self.random.below(texts.len())).filter(|_| self.random.chance(75)) {
            Some(Literal::Str(text)) => text.clone(),
            Some(Literal::Bytes(bytes)) => text_of(bytes),
            _ => (*self.random.pick(&SPECIAL_TEXTS)).to_owned(),
        };
        let character = text.chars().nth(self.random.below(text.len())).filter(|_| self.random.chance(25));
        character.map_or(text, String::from)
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
        // The function may compare the code of a character with a number.
        if let Some(Literal::Int(code @ 33..=125)) = self.constant(&Literal::Int(0)).filter(|_| self.is_distant) {
            return char::from((code + self.random.between(-1, 1)) as u8);
        }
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

/// Reads bytes as Latin-1, so that they can be changed like a text.
fn text_of(bytes: &[u8]) -> String {
    bytes.iter().copied().map(char::from).collect()
}

fn bytes_of(text: &str) -> Literal {
    Literal::Bytes(text.chars().filter_map(|character| u8::try_from(character).ok()).collect())
}
