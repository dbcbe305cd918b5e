//! Writes random values of a type as Python source.
//!
//! They use only builtins and the program's names, because an import is lost when an input is copied into a sample.

use basics::random::Random;
use python::literals::{Literal, strings::quote};

use crate::{
    Input, Parameter, Type,
    texts::{Fragment, TextType, bytes_of, text_in},
};

const FUNCTIONS: [&str; 5] = ["lambda x: x * 2", "lambda x: x % 2 == 0", "lambda x: x > 3", "str", "max"];

/// Nested lists multiply: `x[39][39][39][39]` would need millions of values. After this many, lists get
/// one element.
const MAX_VALUES: usize = 2_000;

/// The type itself if its values can be in a set or be keys, and otherwise a text. One unhashable key would spoil all inputs.
fn hashable(kind: &Type) -> &Type {
    static TEXT: Type = Type::Str(TextType::ANY);
    match kind {
        Type::List(..)
        | Type::Set(_)
        | Type::Dict { .. }
        | Type::Object(_)
        | Type::Instance(..)
        | Type::Array { .. }
        | Type::Frame { .. } => &TEXT,
        Type::Tuple(parts) | Type::AnyOf(parts) if parts.iter().any(|part| hashable(part) != part) => &TEXT,
        _ => kind,
    }
}

/// Writes one input. Some inputs use the defaults of some parameters.
pub fn random_arguments(parameters: &[Parameter], random: &mut Random) -> Input {
    // With many options, some random value is nearly always invalid. So some inputs set only few of them.
    let percent_of_options = *random.pick(&[0, 40, 80]);
    let mut writer = ValueWriter::new(random);
    let mut arguments = Vec::new();
    // A separator is written before the text that contains it.
    let (pieces, others): (Vec<_>, Vec<_>) = parameters.iter().partition(|it| it.text.piece.is_some());
    for parameter in pieces.into_iter().chain(others) {
        if !parameter.is_optional || !parameter.needs_stand_in() && writer.random.chance(percent_of_options) {
            let value = writer.value(&parameter.kind);
            writer.pieces.extend(parameter.text.piece.zip(text_in(&value)).map(|(role, text)| Fragment { text, role }));
            arguments.push((parameter.name.clone(), value));
        }
    }
    arguments.sort_by_key(|(name, _)| parameters.iter().position(|parameter| parameter.name == *name));
    Input(arguments)
}

/// Writes the values of one input.
pub(super) struct ValueWriter<'r> {
    random: &'r mut Random,
    /// The values so far, with their types.
    written: Vec<(Type, String)>,
    /// The columns of the data frames so far.
    columns: Vec<String>,
    /// Arguments that the function looks for in other ones.
    pieces: Vec<Fragment>,
    /// The length of the lists within a list. Most functions that take a matrix need rows of equal length.
    row_length: Option<usize>,
}

impl<'r> ValueWriter<'r> {
    pub fn new(random: &'r mut Random) -> Self {
        Self { random, written: Vec::new(), columns: Vec::new(), pieces: Vec::new(), row_length: None }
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
        if !same_type.is_empty() && self.random.chance(if depth == 0 && same_type.len() > 2 { 50 } else { 12 }) {
            return (*self.random.pick(&same_type)).clone();
        }
        let value = self.write_new(kind, depth);
        self.written.push((kind.clone(), value.clone()));
        value
    }

    fn write_new(&mut self, kind: &Type, depth: usize) -> String {
        match kind {
            Type::None => "None".into(),
            Type::Bool => (*self.random.pick(&["True", "False"])).into(),
            Type::Expressions(sources) => (*self.random.pick(sources)).into(),
            Type::File(content) => {
                let lines = 0..=self.random.below(3);
                if let Type::Str(text) = &**content {
                    let text: String = lines.map(|_| text.write(&self.pieces, self.random) + "\n").collect();
                    return format!("__import__('io').StringIO({})", quote(&text));
                }
                format!("__import__('io').BytesIO({})", self.write(content, depth + 1))
            }
            Type::OneOf(values) => self.random.pick(values).source(),
            Type::AnyOf(_) => self.write(kind, depth),
            Type::Int { known, is_small, range: Some((min, max)) } if known.is_empty() || self.random.chance(80) => {
                let width = if *is_small && *min == 0 {
                    8
                } else {
                    *self.random.pick(&[600 + min, 10_000 + min, i64::MAX / 2])
                };
                self.random.between(*min, *max.min(&(min + width))).to_string()
            }
            Type::Int { known, is_small, .. } => self.int(known, *is_small || depth > 0).to_string(),
            // Many floats are shares or probabilities.
            Type::Float if self.random.chance(45) => format!("0.{}", self.random.between(1, 9)),
            Type::Float => {
                let fraction = *self.random.pick(&["0", "25", "5", "75"]);
                format!("{}.{fraction}", self.random.below(100))
            }
            Type::Str(_) if depth == 0 && !self.columns.is_empty() && self.random.chance(70) => {
                quote(self.random.pick::<String>(&self.columns))
            }
            Type::Str(text) => quote(&text.write(&self.pieces, self.random)),
            Type::Bytes(text) => self.bytes(text).source(),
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
                self.columns.extend(columns.iter().map(|(name, _)| name.clone()));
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
            Type::Function(_) if depth == 0 => (*self.random.pick(&FUNCTIONS)).into(),
            Type::Function(returned) => format!("lambda *args, **kwargs: {}", self.write(returned, depth + 1)),
            Type::Object(attributes) | Type::Instance(_, attributes) => {
                let class =
                    if let Type::Instance(class, _) = kind { class } else { "__import__('types').SimpleNamespace" };
                let attributes: Vec<String> =
                    attributes.iter().map(|(name, kind)| format!("{name}={}", self.write(kind, depth + 1))).collect();
                format!("{class}({})", attributes.join(", "))
            }
        }
    }

    fn elements(&mut self, kind: &Type, min_length: usize, depth: usize) -> Vec<String> {
        let length = if depth == 0 {
            *self.random.pick(&[0, 1, 2, 2, 3, 3, 3, 4, 4, 4, 5, 5, 6])
        } else {
            2 + self.random.below(3)
        };
        let length = self.row_length.filter(|_| depth > 0).unwrap_or(length);
        if depth == 0 && matches!(kind, Type::List(..)) {
            self.row_length = Some(if self.random.chance(50) { length.clamp(1, 4) } else { 2 + self.random.below(2) });
        }
        let is_nested = !matches!(kind, Type::Int { .. } | Type::Float | Type::Bool);
        let length = if is_nested { length.min(4) } else { length };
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

    /// A text, or binary data.
    fn bytes(&mut self, text: &TextType) -> Literal {
        if text.fragments.is_empty() && self.random.chance(40) {
            let length = *self.random.pick(&[1, 2, 4, 4, 8]);
            return Literal::Bytes(
                (0..length).map(|_| *self.random.pick(&[0, 0, 0, 1, 2, 3, 5, 16, 128, 255])).collect(),
            );
        }
        bytes_of(&text.write(&self.pieces, self.random))
    }

    /// Some numbers are near a known one.
    fn int(&mut self, known: &[i64], is_small: bool) -> i64 {
        let max = if is_small { 25 } else { i64::MAX };
        let known: Vec<i64> = known.iter().copied().filter(|value| *value <= max).collect();
        if !known.is_empty() && self.random.chance(20) {
            let offset = *self.random.pick(&[0, 0, 1]);
            return self.random.pick(&known).saturating_add(offset);
        }
        match self.random.below(12) {
            _ if is_small => self.random.between(1, 9),
            0..=5 => self.random.between(0, 12),
            6..=10 => self.random.between(10, 100),
            _ => self.random.between(100, 999),
        }
    }
}
