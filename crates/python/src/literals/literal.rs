//! Parses Python literals and writes them as source again.

mod marshal;
pub(crate) mod plain;

use ruff_python_ast::{DictItem, Expr, ExprCall, ExprUnaryOp, Number, UnaryOp};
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
        /// The source text around the values, so there is one more piece than there are values. For `date(2024, 2)`,
        /// the pieces are `"date("`, `", "` and `")"`.
        pieces: Vec<String>,
        /// The arguments of a call, the values of a dict, or the result of a lambda.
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
        match expression {
            Expr::List(list) => Self::List(list.iter().map(read).collect()),
            Expr::Tuple(tuple) => Self::Tuple(tuple.iter().map(read).collect()),
            _ => {
                let values = values_in_code(expression);
                Self::Code {
                    pieces: source_around(&values, expression, source),
                    values: values.into_iter().map(read).collect(),
                }
            }
        }
    }

    /// Returns the value of an expression, if it is a literal.
    pub fn of(expression: &Expr) -> Option<Self> {
        let literals_of = |items: &[Expr]| items.iter().map(Self::of).collect::<Option<Vec<_>>>();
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
            Expr::List(list) => Self::List(literals_of(&list.elts)?),
            Expr::Tuple(tuple) => Self::Tuple(literals_of(&tuple.elts)?),
            Expr::Set(set) => Self::Set(literals_of(&set.elts).filter(|items| items.iter().all(Self::is_hashable))?),
            Expr::Call(call) if is_empty_set(call) => Self::Set(Vec::new()),
            Expr::Dict(dict) => Self::Dict(dict.items.iter().map(Self::dict_entry).collect::<Option<_>>()?),
            _ => return None,
        })
    }

    fn dict_entry(item: &DictItem) -> Option<(Self, Self)> {
        let key = Self::of(item.key.as_ref()?).filter(Self::is_hashable)?;
        Some((key, Self::of(&item.value)?))
    }

    /// Whether Python accepts the value as the key of a dict or as an item of a set.
    pub(super) fn is_hashable(&self) -> bool {
        match self {
            Self::Tuple(items) => items.iter().all(Self::is_hashable),
            other => !matches!(other, Self::List(_) | Self::Set(_) | Self::Dict(_)),
        }
    }

    /// Returns the value as JSON, or `None` if JSON has no such value.
    pub fn to_json(&self) -> Option<serde_json::Value> {
        Some(match self {
            Self::None => serde_json::Value::Null,
            Self::Bool(value) => (*value).into(),
            Self::Int(value) => (*value).into(),
            Self::Float(value) => (*value).into(),
            Self::Str(value) => value.as_str().into(),
            Self::List(items) | Self::Tuple(items) => items.iter().map(Self::to_json).collect::<Option<_>>()?,
            Self::Dict(entries) => {
                let mut object = serde_json::Map::new();
                for (key, value) in entries {
                    object.insert(key.to_json()?.as_str()?.to_owned(), value.to_json()?);
                }
                object.into()
            }
            _ => return None,
        })
    }

    /// Passes this value and all values inside it to `visit`.
    pub fn walk<'a>(&'a self, visit: &mut impl FnMut(&'a Self)) {
        visit(self);
        match self {
            Self::List(items) | Self::Tuple(items) | Self::Set(items) | Self::Code { values: items, .. } => {
                for item in items {
                    item.walk(visit);
                }
            }
            Self::Dict(entries) => {
                for (key, value) in entries {
                    key.walk(visit);
                    value.walk(visit);
                }
            }
            _ => {}
        }
    }

    /// Whether the value contains an expression that is not a literal.
    pub fn has_code(&self) -> bool {
        let mut has_code = false;
        self.walk(&mut |value| has_code |= matches!(value, Self::Code { .. }));
        has_code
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
                // No value follows the last piece.
                let values = values.iter().map(Self::source).chain([String::new()]);
                pieces.iter().zip(values).map(|(piece, value)| format!("{piece}{value}")).collect()
            }
        }
    }

    /// Whether both literals have the same type.
    pub fn has_same_type(&self, other: &Self) -> bool {
        std::mem::discriminant(self) == std::mem::discriminant(other)
    }
}

/// Whether the call is `set()`, which is how Python writes an empty set.
fn is_empty_set(call: &ExprCall) -> bool {
    call.arguments.is_empty() && call.func.as_name_expr().is_some_and(|name| name.id == "set")
}

/// Returns the parts of an expression that become the values of a [`Literal::Code`].
fn values_in_code(expression: &Expr) -> Vec<&Expr> {
    match expression {
        Expr::Dict(dict) => dict.iter_values().collect(),
        Expr::Call(call) => match call.func.as_attribute_expr() {
            // In `pd.DataFrame(…).astype(…)`, the data is in the first call, so that call is the only value.
            Some(method) if &method.attr == "astype" => vec![&method.value],
            _ => call.arguments.iter_source_order().map(|argument| argument.value()).collect(),
        },
        Expr::Lambda(lambda) => vec![&lambda.body],
        _ => Vec::new(),
    }
}

/// Returns the source of `expression` before, between and after its `values`.
fn source_around(values: &[&Expr], expression: &Expr, source: &str) -> Vec<String> {
    let starts = std::iter::once(expression.start()).chain(values.iter().map(Ranged::end));
    let ends = values.iter().map(Ranged::start).chain([expression.end()]);
    starts.zip(ends).map(|(start, end)| source[TextRange::new(start, end)].to_owned()).collect()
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
