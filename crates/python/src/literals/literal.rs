//! Parses Python literals and writes them as source again.

pub(crate) mod plain;

use ruff_python_ast::{DictItem, Expr, ExprUnaryOp, Number, UnaryOp};
use ruff_text_size::{Ranged, TextRange};

use super::strings::quote;
use crate::with_module;

/// The value of a Python literal.
#[derive(Clone, Debug, PartialEq)]
#[expect(missing_docs, reason = "each variant is named after its Python type")]
pub enum Literal {
    None,
    Bool(bool),
    Int(i64),
    Float(f64),
    Str(String),
    Bytes(Vec<u8>),
    List(Vec<Literal>),
    Tuple(Vec<Literal>),
    Set(Vec<Literal>),
    Dict(Vec<(Literal, Literal)>),
    /// Any other expression, such as `date(2024, 2, 29)`. Only [`Literal::parse_with_code`] returns it.
    Code {
        /// The source before, between and after the values.
        pieces: Vec<String>,
        /// The arguments of a call, or the result of a lambda.
        values: Vec<Literal>,
    },
}

impl Literal {
    /// Reads a literal. Returns `None` for other expressions, complex numbers, and integers beyond 64 bits.
    pub fn parse(source: &str) -> Option<Self> {
        Self::parse_with_code(source).filter(|literal| !literal.has_code())
    }

    /// Reads any expression. The parts that are no literals become [`Literal::Code`].
    pub fn parse_with_code(source: &str) -> Option<Self> {
        if let Some(literal) = plain::parse(source) {
            return Some(literal);
        }
        let literal = with_module(source.trim(), |module| match &module.statements[..] {
            [only] => only.node.as_expr_stmt().map(|statement| Self::with_code(&statement.value, module.source)),
            _ => None,
        });
        literal.ok().flatten()
    }

    fn with_code(expression: &Expr, source: &str) -> Self {
        if let Some(literal) = Self::of(expression) {
            return literal;
        }
        let read = |inner: &Expr| Self::with_code(inner, source);
        let inner: Vec<&Expr> = match expression {
            Expr::List(list) => return Self::List(list.iter().map(read).collect()),
            Expr::Tuple(tuple) => return Self::Tuple(tuple.iter().map(read).collect()),
            Expr::Dict(dict) => dict.iter_values().collect(),
            // The values of `pd.DataFrame(…).astype(…)` are in the first call.
            Expr::Call(call) if let Some(method) = call.func.as_attribute_expr().filter(|it| &it.attr == "astype") => {
                vec![&method.value]
            }
            Expr::Call(call) => call.arguments.iter_source_order().map(|argument| argument.value()).collect(),
            Expr::Lambda(lambda) => vec![&lambda.body],
            _ => Vec::new(),
        };
        let starts = std::iter::once(expression.start()).chain(inner.iter().map(Ranged::end));
        let ends = inner.iter().map(Ranged::start).chain([expression.end()]);
        let pieces = starts.zip(ends).map(|(start, end)| source[TextRange::new(start, end)].to_owned()).collect();
        Self::Code { pieces, values: inner.into_iter().map(read).collect() }
    }

    /// The value as JSON. Returns `None` if JSON has no such value.
    pub fn to_json(&self) -> Option<serde_json::Value> {
        Some(match self {
            Self::None => serde_json::Value::Null,
            Self::Bool(value) => (*value).into(),
            Self::Int(value) => (*value).into(),
            Self::Float(value) => (*value).into(),
            Self::Str(value) => value.as_str().into(),
            Self::List(items) | Self::Tuple(items) => items.iter().map(Self::to_json).collect::<Option<_>>()?,
            Self::Dict(items) => {
                let entry = |(key, value): &(Self, Self)| Some((key.to_json()?.as_str()?.to_owned(), value.to_json()?));
                serde_json::Value::Object(items.iter().map(entry).collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }

    /// Passes this value and all values inside it to `visit`.
    pub fn walk<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        match self {
            Self::List(items) | Self::Tuple(items) | Self::Set(items) | Self::Code { values: items, .. } => {
                items.iter().for_each(|item| item.walk(visit));
            }
            Self::Dict(items) => items.iter().flat_map(|(key, value)| [key, value]).for_each(|item| item.walk(visit)),
            _ => {}
        }
    }

    /// Whether a part of the value is no literal.
    pub fn has_code(&self) -> bool {
        let mut has_code = false;
        self.walk(&mut |value| has_code |= matches!(value, Self::Code { .. }));
        has_code
    }

    /// The value of an expression, if it is a literal.
    pub fn of(expression: &Expr) -> Option<Self> {
        let all = |items: &[Expr]| items.iter().map(Self::of).collect::<Option<Vec<_>>>();
        Some(match expression {
            Expr::NoneLiteral(_) => Self::None,
            Expr::BooleanLiteral(literal) => Self::Bool(literal.value),
            Expr::NumberLiteral(literal) => match &literal.value {
                Number::Int(value) => Self::Int(value.as_i64()?),
                Number::Float(value) if value.is_finite() => Self::Float(*value),
                _ => return None,
            },
            Expr::UnaryOp(ExprUnaryOp { op: UnaryOp::USub, operand, .. }) => match Self::of(operand)? {
                Self::Int(value) => Self::Int(-value),
                Self::Float(value) => Self::Float(-value),
                _ => return None,
            },
            Expr::StringLiteral(literal) => Self::Str(literal.value.to_str().to_owned()),
            Expr::BytesLiteral(literal) => Self::Bytes(literal.value.bytes().collect()),
            Expr::List(list) => Self::List(all(&list.elts)?),
            Expr::Tuple(tuple) => Self::Tuple(all(&tuple.elts)?),
            Expr::Set(set) => Self::Set(all(&set.elts).filter(|items| items.iter().all(Self::is_hashable))?),
            Expr::Call(call)
                if call.arguments.is_empty() && call.func.as_name_expr().is_some_and(|name| name.id == "set") =>
            {
                Self::Set(Vec::new())
            }
            Expr::Dict(dict) => {
                let pair = |item: &DictItem| {
                    Some((Self::of(item.key.as_ref()?).filter(Self::is_hashable)?, Self::of(&item.value)?))
                };
                Self::Dict(dict.items.iter().map(pair).collect::<Option<_>>()?)
            }
            _ => return None,
        })
    }

    pub(super) fn is_hashable(&self) -> bool {
        match self {
            Self::Tuple(items) => items.iter().all(Self::is_hashable),
            other => !matches!(other, Self::List(_) | Self::Set(_) | Self::Dict(_)),
        }
    }

    /// Writes the literal as Python source.
    pub fn source(&self) -> String {
        let join = |items: &[Self]| items.iter().map(Self::source).collect::<Vec<_>>().join(", ");
        match self {
            Self::None => "None".into(),
            Self::Bool(true) => "True".into(),
            Self::Bool(false) => "False".into(),
            Self::Int(value) => value.to_string(),
            Self::Float(value) => format!("{value:?}"),
            Self::Str(text) => quote(text),
            Self::Bytes(bytes) => format!("b'{}'", bytes.escape_ascii()),
            Self::List(items) => format!("[{}]", join(items)),
            Self::Tuple(items) if items.len() == 1 => format!("({},)", join(items)),
            Self::Tuple(items) => format!("({})", join(items)),
            Self::Set(items) if items.is_empty() => "set()".into(),
            Self::Set(items) => format!("{{{}}}", join(items)),
            Self::Dict(items) => {
                let items = items.iter().map(|(key, value)| format!("{}: {}", key.source(), value.source()));
                format!("{{{}}}", items.collect::<Vec<_>>().join(", "))
            }
            Self::Code { pieces, values } => {
                let values = values.iter().map(Self::source).chain([String::new()]);
                pieces.iter().zip(values).map(|(piece, value)| format!("{piece}{value}")).collect()
            }
        }
    }

    /// Writes a dict with these entries in the format of Python's module `marshal`.
    pub fn marshalled_dict<'a>(entries: impl Iterator<Item = (&'a str, &'a Self)>) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(128);
        bytes.push(b'{');
        for (key, value) in entries {
            Self::Str(key.to_owned()).marshal(&mut bytes);
            value.marshal(&mut bytes);
        }
        bytes.push(b'0');
        bytes
    }

    /// Appends the value in the format of Python's module `marshal`. Code becomes a string.
    pub fn marshal(&self, to: &mut Vec<u8>) {
        let sized = |to: &mut Vec<u8>, kind: u8, length: usize| {
            to.push(kind);
            to.extend((length as u32).to_le_bytes());
        };
        match self {
            Self::Code { .. } => Self::Str(self.source()).marshal(to),
            Self::None => to.push(b'N'),
            Self::Bool(value) => to.push(if *value { b'T' } else { b'F' }),
            Self::Int(value) => match i32::try_from(*value) {
                Ok(value) => {
                    to.push(b'i');
                    to.extend(value.to_le_bytes());
                }
                Err(_) => {
                    // Digits of 15 bits, without leading zeros. The sign is on their number.
                    let count = (64 - value.unsigned_abs().leading_zeros()).div_ceil(15) as i32;
                    to.push(b'l');
                    to.extend((count * value.signum() as i32).to_le_bytes());
                    let digit = |position: i32| (value.unsigned_abs() >> (15 * position)) as u16 & 0x7fff;
                    to.extend((0..count).flat_map(|position| digit(position).to_le_bytes()));
                }
            },
            Self::Float(value) => {
                to.push(b'g');
                to.extend(value.to_le_bytes());
            }
            Self::Str(text) => {
                sized(to, b'u', text.len());
                to.extend(text.as_bytes());
            }
            Self::Bytes(bytes) => {
                sized(to, b's', bytes.len());
                to.extend(bytes);
            }
            Self::List(items) | Self::Tuple(items) | Self::Set(items) => {
                let kind = match self {
                    Self::List(_) => b'[',
                    Self::Tuple(_) => b'(',
                    _ => b'<',
                };
                sized(to, kind, items.len());
                items.iter().for_each(|item| item.marshal(to));
            }
            Self::Dict(items) => {
                to.push(b'{');
                items.iter().flat_map(|(key, value)| [key, value]).for_each(|item| item.marshal(to));
                to.push(b'0');
            }
        }
    }

    /// Whether both literals have the same type.
    pub fn has_same_type(&self, other: &Self) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

#[cfg(test)]
mod tests {
    use super::Literal;

    #[test]
    fn literals_are_parsed_and_written() {
        let cases = [
            ("[1, -2, 0x1f, 1_000]", "[1, -2, 31, 1000]"),
            ("(1)", "1"),
            ("(1,)", "(1,)"),
            ("()", "()"),
            ("{'a': [1.5, 1e3], \"b\": None}", "{'a': [1.5, 1000.0], 'b': None}"),
            ("{1, 2}", "{1, 2}"),
            ("{}", "{}"),
            ("set()", "set()"),
            ("b'\\x00'", "b'\\x00'"),
            ("r'\\d'", "'\\\\d'"),
            ("'it\\'s\\n' 'two'", "'it\\'s\\ntwo'"),
            ("\"\"\"two\nlines\"\"\"", "'two\\nlines'"),
            ("[ # a comment\n True,\n]", "[True]"),
        ];
        for (source, expected) in cases {
            assert_eq!(Literal::parse(source).map(|literal| literal.source()).as_deref(), Some(expected), "{source}");
        }
        let huge = "9".repeat(30);
        for source in [
            "f(1)",
            "1 + 2",
            "x",
            "f'a'",
            "[1 2]",
            "{1: 2, 3}",
            "{**a}",
            "{[1]: 2}",
            "1j",
            "1e999",
            "[1",
            "'a",
            &huge,
            "",
        ] {
            assert_eq!(Literal::parse(source), None, "{source}");
        }
    }
}
