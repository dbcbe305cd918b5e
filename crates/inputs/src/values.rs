//! Writes random values of a type as Python source.
//!
//! They use only builtins and the program's names, because an import is lost when an input is copied into a sample.

use python::literals::{
    Literal,
    strings::{quote, value as text_of},
};
use runtime::random::Random;

use crate::{Input, Parameter, Type};

const WORDS: [&str; 17] = [
    "apple", "river", "Stone", "cat", "level", "blue", "Python", "banana", "hello", "world", "Anna", "noon", "tree42",
    "MIXED", "quick", "a", "x1",
];

const FUNCTIONS: [&str; 9] = [
    "lambda *args: args[0]",
    "lambda *args: args[-1]",
    "lambda *args: args",
    "lambda x: x * 2",
    "str",
    "int",
    "bool",
    "max",
    "sum",
];

/// Nested lists multiply: `x[39][39][39][39]` would need millions of values. After this many, lists get
/// one element.
const MAX_VALUES: usize = 2_000;

/// The type itself if its values can be in a set or be keys, and otherwise a text. One unhashable key would spoil all inputs.
fn hashable(kind: &Type) -> &Type {
    static TEXT: Type = Type::Str { known: Vec::new(), typical: &[], is_numeric: false };
    match kind {
        Type::List(..)
        | Type::Set(_)
        | Type::Dict { .. }
        | Type::Object(_)
        | Type::Array { .. }
        | Type::Frame { .. } => &TEXT,
        Type::Tuple(parts) | Type::AnyOf(parts) if parts.iter().any(|part| hashable(part) != part) => &TEXT,
        _ => kind,
    }
}

/// Writes one input. Some inputs use the defaults of some parameters.
pub fn random_arguments(parameters: &[Parameter], random: &mut Random) -> Input {
    // With many options, some random value is nearly always invalid. So some inputs set only few of them.
    let percent_of_options = *random.pick(&[20, 70, 90]);
    let mut writer = ValueWriter::new(random);
    let mut arguments = Vec::new();
    for parameter in parameters {
        if !parameter.is_optional || writer.random.chance(percent_of_options) {
            arguments.push((parameter.name.clone(), writer.value(&parameter.kind)));
        }
    }
    Input(arguments)
}

/// Writes the values of one input.
pub(super) struct ValueWriter<'r> {
    random: &'r mut Random,
    /// The values so far, with their types.
    written: Vec<(Type, String)>,
    /// The texts so far.
    texts: Vec<String>,
    /// The length of the lists within a list. Most functions that take a matrix need rows of equal length.
    row_length: Option<usize>,
}

impl<'r> ValueWriter<'r> {
    pub fn new(random: &'r mut Random) -> Self {
        Self { random, written: Vec::new(), texts: Vec::new(), row_length: None }
    }

    /// A value for one argument.
    pub fn value(&mut self, kind: &Type) -> Literal {
        Literal::parse_with_code(&self.write(kind, 0)).unwrap_or(Literal::None)
    }

    /// Writes a value. `depth` is its nesting within the argument.
    fn write(&mut self, kind: &Type, depth: usize) -> String {
        if let Type::AnyOf(kinds) = kind {
            let kind = if self.random.chance(60) { &kinds[0] } else { self.random.pick(kinds) };
            return self.write(kind, depth);
        }
        if self.written.len() > MAX_VALUES {
            return self.write_new(kind, depth);
        }
        // Equal values matter to functions that search, count or compare.
        let same_type: Vec<&String> =
            self.written.iter().filter(|(other, _)| other == kind).map(|(_, value)| value).collect();
        if !same_type.is_empty() && self.random.chance(30) {
            let value = (*self.random.pick(&same_type)).clone();
            let is_changed = self.random.chance(30);
            return if is_changed { self.nearly_equal(&value) } else { value };
        }
        let value = self.write_new(kind, depth);
        self.written.push((kind.clone(), value.clone()));
        value
    }

    /// Changes one character if the value is a text.
    fn nearly_equal(&mut self, value: &str) -> String {
        let Some(text) = text_of(value).filter(|text| !text.is_empty()) else { return value.to_owned() };
        let mut characters: Vec<char> = text.chars().collect();
        let (from, to) = (self.random.below(characters.len()), self.random.below(characters.len()));
        characters[to] = if from == to { 'x' } else { characters[from] };
        quote(&characters.into_iter().collect::<String>())
    }

    fn write_new(&mut self, kind: &Type, depth: usize) -> String {
        match kind {
            Type::None => "None".into(),
            Type::Bool => (*self.random.pick(&["True", "False"])).into(),
            Type::Expressions(sources) => (*self.random.pick(sources)).into(),
            Type::File(content) => {
                let lines = 0..=self.random.below(3);
                if let Type::Str { known, typical, is_numeric } = &**content {
                    let text: String = lines.map(|_| self.text(known, typical, *is_numeric) + "\n").collect();
                    return format!("__import__('io').StringIO({})", quote(&text));
                }
                format!("__import__('io').BytesIO({})", self.write(content, depth + 1))
            }
            Type::OneOf(values) => self.random.pick(values).source(),
            Type::AnyOf(_) => self.write(kind, depth),
            Type::Int { known, is_small } => self.int(known, *is_small || depth > 0).to_string(),
            // Many floats are shares or probabilities.
            Type::Float if self.random.chance(30) => format!("0.{}", self.random.between(1, 9)),
            Type::Float => {
                let fraction = *self.random.pick(&["0", "25", "5", "75"]);
                format!("{}.{fraction}", self.random.below(100))
            }
            Type::Str { known, typical, is_numeric } => {
                let typical = if *is_numeric { &[] } else { *typical };
                let text = self.text(known, typical, *is_numeric);
                self.texts.push(text.clone());
                quote(&text)
            }
            Type::Bytes(known) => Literal::Bytes(self.bytes(known)).source(),
            Type::Array { numpy, is_matrix } => format!("{numpy}.array({})", self.array(*is_matrix)),
            Type::Frame { pandas, columns } => {
                let rows = *self.row_length.get_or_insert(2 + self.random.below(3));
                let mut cells = |kind| (0..rows).map(|_| self.write(kind, depth + 1)).collect::<Vec<_>>().join(", ");
                if let [(name, kind)] = &columns[..]
                    && name.is_empty()
                {
                    return format!("{pandas}.Series([{}])", cells(kind));
                }
                let written: Vec<String> =
                    columns.iter().map(|(name, kind)| format!("{}: [{}]", quote(name), cells(kind))).collect();
                // Another argument may name a column.
                self.texts.extend(columns.iter().map(|(name, _)| name.clone()));
                format!("{pandas}.DataFrame({{{}}})", written.join(", "))
            }
            Type::List(element, min_length) => format!("[{}]", self.elements(element, *min_length, depth).join(", ")),
            Type::Iterator(element) => format!("iter([{}])", self.elements(element, 1, depth).join(", ")),
            Type::Set(element) => {
                let mut elements = self.elements(hashable(element), 0, depth);
                elements.sort();
                elements.dedup();
                if elements.is_empty() { "set()".into() } else { format!("{{{}}}", elements.join(", ")) }
            }
            Type::Tuple(items) => {
                let items: Vec<String> = items.iter().map(|item| self.write(item, depth + 1)).collect();
                format!("({}{})", items.join(", "), if items.len() == 1 { "," } else { "" })
            }
            Type::Dict { entries, others } => {
                let mut written: Vec<String> = entries
                    .iter()
                    .map(|(key, value)| format!("{}: {}", quote(key), self.write(value, depth + 1)))
                    .collect();
                if entries.is_empty() {
                    let (key, value) = &**others;
                    for _ in 0..1 + self.random.below(4) {
                        written.push(format!(
                            "{}: {}",
                            self.write(hashable(key), depth + 1),
                            self.write(value, depth + 1)
                        ));
                    }
                }
                format!("{{{}}}", written.join(", "))
            }
            // The methods of an object seldom depend on their arguments.
            Type::Function(_) if depth == 0 && self.random.chance(50) => (*self.random.pick(&FUNCTIONS)).into(),
            Type::Function(returned) => format!("lambda *args, **kwargs: {}", self.write(returned, depth + 1)),
            Type::Object(attributes) => {
                let attributes: Vec<String> =
                    attributes.iter().map(|(name, kind)| format!("{name}={}", self.write(kind, depth + 1))).collect();
                format!("__import__('types').SimpleNamespace({})", attributes.join(", "))
            }
        }
    }

    fn elements(&mut self, kind: &Type, min_length: usize, depth: usize) -> Vec<String> {
        let length = if depth == 0 { self.random.below(7) } else { 2 + self.random.below(3) };
        let length = self.row_length.filter(|_| depth > 0).unwrap_or(length);
        if depth == 0 && matches!(kind, Type::List(..)) {
            self.row_length = self.random.chance(80).then(|| 1 + self.random.below(4));
        }
        let length = if self.written.len() > MAX_VALUES { 1 } else { length.max(min_length) };
        (0..length).map(|_| self.write(kind, depth + 1)).collect()
    }

    /// A vector or matrix of small numbers. All arrays of one input have the same length, so that they fit together.
    fn array(&mut self, is_matrix: bool) -> String {
        let rows = *self.row_length.get_or_insert(2 + self.random.below(3));
        let is_matrix = self.random.chance(if is_matrix { 85 } else { 25 });
        let columns = if self.random.chance(60) { rows } else { 2 };
        let (min, start, end) = *self.random.pick(&[(0, "", ""), (1, "", ".0"), (-4, "", ".0"), (1, "0.", "")]);
        let mut row = |length: usize| {
            let numbers = (0..length).map(|_| format!("{start}{}{end}", self.random.between(min, 9)));
            format!("[{}]", numbers.collect::<Vec<_>>().join(", "))
        };
        match is_matrix {
            true => format!("[{}]", (0..rows).map(|_| row(columns)).collect::<Vec<_>>().join(", ")),
            false => row(rows),
        }
    }

    /// Words, known values, or binary data.
    fn bytes(&mut self, known: &[Vec<u8>]) -> Vec<u8> {
        let word = self.random.pick(&WORDS).as_bytes();
        if self.random.chance(if known.is_empty() { 50 } else { 20 }) {
            // Binary formats have numbers of these widths. Many are small, such as the length of what follows.
            let mut number = vec![0; *self.random.pick(&[1, 2, 4, 8])];
            number[0] = *self.random.pick(&[0, 1, 2, 3, 5, 127, 200, 255]);
            if self.random.chance(40) {
                number.reverse();
            }
            return [&number, *self.random.pick(&[word, word, b""])].concat();
        }
        let known = known.get(self.random.below(known.len())).map_or(word, Vec::as_slice);
        self.random.pick(&[[known, b""], [known, word], [word, known], [word, b""]]).concat()
    }

    /// Half of the numbers are near a known one.
    fn int(&mut self, known: &[i64], is_small: bool) -> i64 {
        let max = if is_small { 25 } else { i64::MAX };
        let known: Vec<i64> = known.iter().copied().filter(|value| *value <= max).collect();
        if !known.is_empty() && self.random.chance(50) {
            let offset = *self.random.pick(&[0, 0, -1, 1]);
            return self.random.pick(&known).saturating_add(offset);
        }
        match self.random.below(6) {
            _ if is_small => self.random.between(0, 8),
            0 => 0,
            1 | 2 => self.random.between(0, 12),
            3 | 4 => self.random.between(-10, 100),
            _ => self.random.between(100, 9999),
        }
    }

    /// Most texts contain a known one.
    fn text(&mut self, known: &[String], typical: &[&str], is_numeric: bool) -> String {
        if self.random.chance(if known.is_empty() { 100 } else { 20 }) {
            return if self.random.chance(7) { String::new() } else { self.word(typical, is_numeric) };
        }
        let known = |writer: &mut Self| writer.random.pick(known).clone();
        let mut pieces = Vec::new();
        match self.random.below(10) {
            0..=4 => return known(self),
            5 => pieces.extend([known(self), self.word(typical, is_numeric)]),
            6 => pieces.extend([self.word(typical, is_numeric), known(self)]),
            7 => pieces.extend([self.word(typical, is_numeric), known(self), self.word(typical, is_numeric)]),
            // Several ones, sometimes with words between them.
            choice => {
                for _ in 0..=self.random.below(if choice == 8 { 8 } else { 4 }) {
                    pieces.push(known(self));
                    if choice > 8 {
                        pieces.push(self.word(typical, is_numeric));
                    }
                }
            }
        }
        pieces.concat()
    }

    /// A typical text, one or three words, sometimes with spaces around them, or a number.
    fn word(&mut self, typical: &[&str], is_numeric: bool) -> String {
        if is_numeric && self.random.chance(90) {
            let max = *self.random.pick(&[9, 99_999]);
            return self.random.between(0, max).to_string();
        }
        // A function may look for one text in another one.
        if !self.texts.is_empty() && self.random.chance(20) {
            return self.random.pick(&self.texts).clone();
        }
        if !typical.is_empty() && self.random.chance(70) {
            return (*self.random.pick(typical)).to_owned();
        }
        let count = *self.random.pick(&[1, 1, 1, 3]);
        let words = (0..count).map(|_| *self.random.pick(&WORDS)).collect::<Vec<_>>().join(" ");
        if self.random.chance(10) { format!(" {words} ") } else { words }
    }
}
