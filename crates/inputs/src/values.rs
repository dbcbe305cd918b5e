//! Writes random values of a type as Python source.
//!
//! The values use only builtins and the program's names, because an import is lost when an input is copied into a sample.

use basics::random::Random;
use python::literals::{Literal, strings::quote};

use crate::{
    Input, Parameter, Type,
    texts::{Fragment, TextType, bytes_of, text_in},
};

const FUNCTIONS: [&str; 5] = ["lambda x: x * 2", "lambda x: x % 2 == 0", "lambda x: x > 3", "str", "max"];

/// Once an input has more values than this, each further list gets just one element. Nested lists multiply: a function
/// that reads `x[39][39][39][39]` would otherwise need millions of values.
const MAX_VALUES: usize = 2_000;

/// Returns the type itself if its values can be in a set or be keys, and otherwise the type of a text.
/// One unhashable key would spoil all inputs.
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
    // If a function has many optional parameters and all get random values, one of the values is nearly always invalid.
    // So some inputs set only a few of these parameters, or none.
    let percent_of_options = *random.pick(&[0, 40, 80]);
    let mut writer = ValueWriter::new(random);

    // An argument that the function looks for in a text, such as a separator, is written before that text.
    let (pieces, others): (Vec<_>, Vec<_>) = parameters.iter().partition(|parameter| parameter.text.piece.is_some());
    let mut arguments = Vec::new();
    for parameter in pieces.into_iter().chain(others) {
        let keeps_default =
            parameter.is_optional && (parameter.needs_stand_in() || !writer.random.chance(percent_of_options));
        if keeps_default {
            continue;
        }

        let value = writer.value(&parameter.kind);
        if let Some(role) = parameter.text.piece
            && let Some(text) = text_in(&value)
        {
            writer.pieces.push(Fragment { text, role });
        }
        arguments.push((parameter.name.clone(), value));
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

        // Equal values matter to functions that search, count or compare. So an earlier value is sometimes used again.
        let same_type: Vec<&String> =
            self.written.iter().filter(|(other, _)| other == kind).map(|(_, value)| value).collect();
        let percent_of_repeats = if depth == 0 && same_type.len() > 2 { 50 } else { 12 };
        if !same_type.is_empty() && self.random.chance(percent_of_repeats) {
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
            Type::File(content) => self.file(content, depth),
            Type::OneOf(values) => self.random.pick(values).source(),
            Type::AnyOf(_) => self.write(kind, depth),
            Type::Int { known, is_small, range: Some((min, max)) } if known.is_empty() || self.random.chance(80) => {
                self.int_in_range(*min, *max, *is_small).to_string()
            }
            Type::Int { known, is_small, .. } => self.int(known, *is_small || depth > 0).to_string(),
            Type::Float => self.float(),
            Type::Str(text) => self.text(text, depth),
            Type::Bytes(text) => self.bytes(text).source(),
            Type::Array { numpy, is_matrix } => format!("{numpy}.array({})", self.array(*is_matrix)),
            Type::Frame { pandas, columns } => self.frame(pandas, columns, depth),
            Type::List(element, min_length) => format!("[{}]", self.elements(element, *min_length, depth).join(", ")),
            Type::Iterator(element) => format!("iter([{}])", self.elements(element, 1, depth).join(", ")),
            Type::Set(element) => self.set(element, depth),
            Type::Tuple(items) => self.tuple(items, depth),
            Type::Dict { entries, others } if entries.is_empty() => self.mapping(others, depth),
            Type::Dict { entries, .. } => self.record(entries, depth),
            Type::Function(_) if depth == 0 => (*self.random.pick(&FUNCTIONS)).into(),
            // A nested function is usually a method of an object, and those seldom depend on their arguments.
            Type::Function(returned) => format!("lambda *args, **kwargs: {}", self.write(returned, depth + 1)),
            Type::Object(attributes) => self.object("__import__('types').SimpleNamespace", attributes, depth),
            Type::Instance(class, attributes) => self.object(class, attributes, depth),
        }
    }

    /// Writes an open file with one to three lines of text, or with bytes.
    fn file(&mut self, content: &Type, depth: usize) -> String {
        let line_count = 1 + self.random.below(3);
        let Type::Str(line) = content else {
            return format!("__import__('io').BytesIO({})", self.write(content, depth + 1));
        };

        let text: String = (0..line_count).map(|_| line.write(&self.pieces, self.random) + "\n").collect();
        format!("__import__('io').StringIO({})", quote(&text))
    }

    fn float(&mut self) -> String {
        // Many floats are shares or probabilities.
        if self.random.chance(45) {
            return format!("0.{}", self.random.between(1, 9));
        }
        let fraction = *self.random.pick(&["0", "25", "5", "75"]);
        format!("{}.{fraction}", self.random.below(100))
    }

    fn text(&mut self, text: &TextType, depth: usize) -> String {
        // After a data frame, a text argument usually names one of its columns.
        if depth == 0 && !self.columns.is_empty() && self.random.chance(70) {
            return quote(self.random.pick::<String>(&self.columns));
        }
        quote(&text.write(&self.pieces, self.random))
    }

    /// Writes a data frame, or a series if the only column has no name.
    fn frame(&mut self, pandas: &str, columns: &[(String, Type)], depth: usize) -> String {
        let rows = self.shared_row_length();
        let mut cells = |kind| (0..rows).map(|_| self.write(kind, depth + 1)).collect::<Vec<_>>().join(", ");
        if let [(name, kind)] = columns
            && name.is_empty()
        {
            return format!("{pandas}.Series([{}])", cells(kind));
        }

        let written: Vec<String> =
            columns.iter().map(|(name, kind)| format!("{}: [{}]", quote(name), cells(kind))).collect();
        self.columns.extend(columns.iter().map(|(name, _)| name.clone()));
        format!("{pandas}.DataFrame({{{}}})", written.join(", "))
    }

    fn set(&mut self, element: &Type, depth: usize) -> String {
        let mut elements = self.elements(hashable(element), 0, depth);
        elements.sort();
        elements.dedup();
        if elements.is_empty() { "set()".into() } else { format!("{{{}}}", elements.join(", ")) }
    }

    fn tuple(&mut self, kinds: &[Type], depth: usize) -> String {
        let items: Vec<String> = kinds.iter().map(|kind| self.write(kind, depth + 1)).collect();
        let trailing_comma = if items.len() == 1 { "," } else { "" };
        format!("({}{trailing_comma})", items.join(", "))
    }

    /// Writes a dict with one to four random keys.
    fn mapping(&mut self, (key_kind, value_kind): &(Type, Type), depth: usize) -> String {
        let mut entries = Vec::new();
        for _ in 0..1 + self.random.below(4) {
            let key = self.write(hashable(key_kind), depth + 1);
            let value = self.write(value_kind, depth + 1);
            entries.push(format!("{key}: {value}"));
        }
        format!("{{{}}}", entries.join(", "))
    }

    /// Writes a dict with the keys that the function reads.
    fn record(&mut self, fields: &[(String, Type)], depth: usize) -> String {
        let entries: Vec<String> =
            fields.iter().map(|(key, kind)| format!("{}: {}", quote(key), self.write(kind, depth + 1))).collect();
        format!("{{{}}}", entries.join(", "))
    }

    fn object(&mut self, class: &str, attributes: &[(String, Type)], depth: usize) -> String {
        let arguments: Vec<String> =
            attributes.iter().map(|(name, kind)| format!("{name}={}", self.write(kind, depth + 1))).collect();
        format!("{class}({})", arguments.join(", "))
    }

    /// Writes the elements of a collection. `kind` is their type, and `depth` is the nesting of the collection.
    fn elements(&mut self, kind: &Type, min_length: usize, depth: usize) -> Vec<String> {
        let mut length = if depth == 0 {
            *self.random.pick(&[0, 1, 2, 2, 3, 3, 3, 4, 4, 4, 5, 5, 6])
        } else {
            let drawn = 2 + self.random.below(3);
            self.row_length.unwrap_or(drawn)
        };

        // A list of lists sets the length of its rows. It is often square.
        if depth == 0 && matches!(kind, Type::List(..)) {
            self.row_length = Some(if self.random.chance(50) { length.clamp(1, 4) } else { 2 + self.random.below(2) });
        }

        let are_numbers = matches!(kind, Type::Int { .. } | Type::Float | Type::Bool);
        if !are_numbers {
            length = length.min(4);
        }
        length = if self.written.len() > MAX_VALUES { 1 } else { length.max(min_length) };
        (0..length).map(|_| self.write(kind, depth + 1)).collect()
    }

    /// Returns the length that all arrays and data frames of one input share, so that they fit together.
    fn shared_row_length(&mut self) -> usize {
        let drawn = 2 + self.random.below(3);
        *self.row_length.get_or_insert(drawn)
    }

    /// Writes a vector or a matrix of small numbers, as nested lists.
    fn array(&mut self, needs_matrix: bool) -> String {
        let rows = self.shared_row_length();
        let is_matrix = self.random.chance(if needs_matrix { 85 } else { 25 });
        let columns = if self.random.chance(60) { rows } else { 2 };

        // The numbers of one array all look like `3`, `3.0`, `-3.0` or `0.3`.
        let (min, prefix, suffix) = *self.random.pick(&[(0, "", ""), (1, "", ".0"), (-4, "", ".0"), (1, "0.", "")]);
        let mut row = |length: usize| {
            let numbers = (0..length).map(|_| format!("{prefix}{}{suffix}", self.random.between(min, 9)));
            format!("[{}]", numbers.collect::<Vec<_>>().join(", "))
        };

        if is_matrix {
            format!("[{}]", (0..rows).map(|_| row(columns)).collect::<Vec<_>>().join(", "))
        } else {
            row(rows)
        }
    }

    /// Writes bytes that hold a text or binary data.
    fn bytes(&mut self, text: &TextType) -> Literal {
        if text.fragments.is_empty() && self.random.chance(40) {
            let length = *self.random.pick(&[1, 2, 4, 4, 8]);
            return Literal::Bytes(
                (0..length).map(|_| *self.random.pick(&[0, 0, 0, 1, 2, 3, 5, 16, 128, 255])).collect(),
            );
        }
        bytes_of(&text.write(&self.pieces, self.random))
    }

    /// Draws an integer from `min` to `max`. In a wide range, it often stays near `min`.
    fn int_in_range(&mut self, min: i64, max: i64, is_small: bool) -> i64 {
        let width = if is_small && min == 0 { 8 } else { *self.random.pick(&[600 + min, 10_000 + min, i64::MAX / 2]) };
        self.random.between(min, max.min(min + width))
    }

    /// Draws an integer. `known` lists the constants that the function compares the integer with. Sometimes the result
    /// is one of these constants, or that constant plus 1.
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
