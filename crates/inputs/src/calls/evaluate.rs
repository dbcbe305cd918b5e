//! Evaluates expressions without running them. Whatever might raise is unknown.

use std::sync::Arc;

use foldhash::HashMap;
use python::literals::Literal;
use ruff_python_ast::{self as ast, Expr, Operator, UnaryOp, helpers::any_over_expr, name::Name};
use ruff_text_size::Ranged;

use super::{
    arrays,
    value::{Arguments, GlobalName, MAX_CALL_CHARS, Value},
};

/// The builtins that an argument may name.
pub(super) const BUILTINS: [&str; 30] = [
    "abs",
    "all",
    "any",
    "bool",
    "bytearray",
    "bytes",
    "chr",
    "complex",
    "dict",
    "enumerate",
    "float",
    "frozenset",
    "int",
    "isinstance",
    "iter",
    "len",
    "list",
    "max",
    "min",
    "ord",
    "range",
    "repr",
    "reversed",
    "round",
    "set",
    "sorted",
    "str",
    "sum",
    "tuple",
    "zip",
];
const MAX_TABLE_PARTS: usize = 4_000;
const MAX_RANGE_LEN: i64 = 1_000;

/// The variables at some point of a file.
pub(super) struct Environment {
    /// See [`GlobalName::module`].
    pub module: Arc<str>,
    /// The text of the file or doctest.
    pub source: String,
    /// The innermost scope is the last. An attribute of `self` is a variable `self.name`.
    pub scopes: Vec<HashMap<Name, Value>>,
    /// No value may be made from these texts.
    pub secrets: Vec<String>,
}

impl Environment {
    pub fn variable(&self, name: &str) -> Option<&Value> {
        self.scopes.iter().rev().find_map(|scope| scope.get(name))
    }

    pub fn bind(&mut self, name: &str, value: Value) {
        if let Some(scope) = self.scopes.last_mut() {
            scope.insert(Name::new(name), value);
        }
    }

    pub fn global(&self, name: &str) -> GlobalName {
        GlobalName::new(Arc::clone(&self.module), name)
    }

    pub fn value(&self, expression: &Expr) -> Value {
        self.known_value(expression).map_or(Value::Unknown, |value| value.limited(MAX_TABLE_PARTS))
    }

    /// What a loop over the expression gets.
    pub fn items(&self, expression: &Expr) -> Option<Vec<Value>> {
        if let Expr::Call(call) = expression
            && call.func.as_name_expr().is_some_and(|name| name.id == "range")
        {
            return range(&self.values(&call.arguments.args)?);
        }
        self.value(expression).items()
    }

    pub fn arguments(&self, call: &ast::ExprCall) -> Option<Arguments> {
        let mut keywords = Vec::new();
        for keyword in &call.arguments.keywords {
            match (&keyword.arg, self.value(&keyword.value)) {
                (Some(name), value) => keywords.push((name.id.clone(), value)),
                (None, Value::Dict(items)) => {
                    for (key, value) in &*items {
                        keywords.push((Name::new(key.text()?), value.clone()));
                    }
                }
                (None, _) => return None,
            }
        }
        Some(Arguments { positional: self.values(&call.arguments.args)?, keywords })
    }

    fn values(&self, expressions: &[Expr]) -> Option<Vec<Value>> {
        let mut values = Vec::new();
        for expression in expressions {
            match expression {
                _ if values.len() > MAX_TABLE_PARTS => return None,
                Expr::Starred(starred) => values.extend(self.items(&starred.value)?),
                _ => values.push(self.value(expression)),
            }
        }
        Some(values)
    }

    fn known_value(&self, expression: &Expr) -> Option<Value> {
        let source = || &self.source[expression.range()];
        let is_copied =
            matches!(expression, Expr::StringLiteral(_) | Expr::BytesLiteral(_) | Expr::FString(_) | Expr::Lambda(_));
        if is_copied && self.secrets.iter().any(|secret| source().contains(secret)) {
            return None;
        }
        Some(match expression {
            Expr::Name(name) => match self.variable(&name.id) {
                Some(value) => value.clone(),
                None if BUILTINS.contains(&name.id.as_str()) => Value::Code(name.id.to_string()),
                None => Value::Global(self.global(&name.id)),
            },
            Expr::Attribute(attribute) => match (self.variable(source()), self.value(&attribute.value)) {
                (Some(value), _) => value.clone(),
                (_, Value::Global(name)) if let Some(constant) = arrays::constant(&name, &attribute.attr) => constant,
                (_, Value::Global(name) | Value::Instance(name)) => Value::Global(name.child(&attribute.attr)),
                _ => return None,
            },
            Expr::List(list) => Value::List(self.values(&list.elts)?.into()),
            Expr::Tuple(tuple) => Value::Tuple(self.values(&tuple.elts)?.into()),
            Expr::Dict(dict) => {
                let pair = |item: &ast::DictItem| Some((self.value(item.key.as_ref()?), self.value(&item.value)));
                Value::Dict(dict.items.iter().map(pair).collect::<Option<_>>()?)
            }
            Expr::BinOp(it) => operation(&self.known_value(&it.left)?, it.op, &self.value(&it.right))?,
            Expr::UnaryOp(it) if it.op == UnaryOp::USub => match self.value(&it.operand) {
                Value::Literal(Literal::Float(number)) => Value::Literal(Literal::Float(-number)),
                Value::Code(code) if code.starts_with("float(") => Value::Code(format!("-{code}")),
                other => Value::Literal(Literal::Int(other.integer()?.checked_neg()?)),
            },
            Expr::Subscript(it) => match (self.value(&it.value), self.value(&it.slice)) {
                (Value::Dict(items), key) => items.iter().rfind(|it| key.is_hashable() && it.0 == key)?.1.clone(),
                (items, index) => items.items()?.get(usize::try_from(index.integer()?).ok()?)?.clone(),
            },
            Expr::Call(call) => self.result(call)?,
            _ if source().len() > 2 * MAX_CALL_CHARS => return None,
            Expr::Lambda(lambda) if !source().contains('\n') && self.is_closed(lambda) => Value::Code(source().into()),
            Expr::NumberLiteral(_) => {
                Literal::of(expression).map_or_else(|| Value::Code(source().into()), Value::Literal)
            }
            // The parser replaces lone surrogates.
            Expr::StringLiteral(text) if text.value.to_str().contains('\u{fffd}') => return None,
            _ => Value::Literal(Literal::of(expression)?),
        })
    }

    /// Whether a lambda needs only its parameters and builtins.
    fn is_closed(&self, lambda: &ast::ExprLambda) -> bool {
        let parameters = lambda.parameters.as_deref();
        let is_known = |name: &str| {
            parameters.is_some_and(|it| it.includes(name)) || BUILTINS.contains(&name) && self.variable(name).is_none()
        };
        let is_free = |inner: &Expr| inner.as_name_expr().is_some_and(|name| !is_known(&name.id));
        parameters.is_none_or(|it| it.iter_non_variadic_params().all(|it| it.default.is_none()))
            && !any_over_expr(&lambda.body, is_free)
    }

    fn result(&self, call: &ast::ExprCall) -> Option<Value> {
        if let Expr::Attribute(method) = &*call.func
            && matches!(method.attr.as_str(), "items" | "split")
            && call.arguments.is_empty()
        {
            return Some(Value::List(match self.value(&method.value) {
                Value::Dict(items) => items.iter().cloned().map(|(key, it)| Value::Tuple([key, it].into())).collect(),
                text => text.text()?.split_whitespace().map(Value::of_text).collect(),
            }));
        }
        match self.value(&call.func) {
            Value::Code(name) => builtin_result(&name, &self.arguments(call)?),
            Value::Global(name) if name.module.starts_with('/') => Some(Value::Instance(name)),
            Value::Global(name) => {
                let (dotted, mut arguments) = (name.dotted(), self.arguments(call)?);
                if dotted == "pytest.param" {
                    return Some(match &arguments.positional[..] {
                        [only] => only.clone(),
                        row => Value::Tuple(row.into()),
                    });
                }
                arrays::spell_dtype(&mut arguments);
                if !is_valid_object(&dotted, &arguments) && !arrays::is_valid(&dotted, &arguments) {
                    return Some(Value::Instance(name));
                }
                call_source(&format!("__import__('{}').{}", name.module, name.attributes), &arguments)
            }
            _ => None,
        }
    }
}

fn call_source(callee: &str, arguments: &Arguments) -> Option<Value> {
    let positional = arguments.positional.iter().map(|value| Some(value.literal()?.source()));
    let keywords = arguments.keywords.iter().map(|(name, value)| Some(format!("{name}={}", value.literal()?.source())));
    Some(Value::Code(format!("{callee}({})", positional.chain(keywords).collect::<Option<Vec<_>>>()?.join(", "))))
}

fn integers(values: &[Value]) -> Option<Vec<i64>> {
    values.iter().map(Value::integer).collect()
}

fn range(arguments: &[Value]) -> Option<Vec<Value>> {
    let (start, stop, step) = match integers(arguments)?[..] {
        [stop] => (0, stop, 1),
        [start, stop] => (start, stop, 1),
        [start, stop, step] => (start, stop, step),
        _ => return None,
    };
    let len = stop.checked_sub(start)?.checked_add(step - step.signum())?.checked_div(step)?;
    (len <= MAX_RANGE_LEN).then(|| (0..len).map(|at| Value::Literal(Literal::Int(start + at * step))).collect())
}

fn builtin_result(name: &str, arguments: &Arguments) -> Option<Value> {
    let is_valid = match (name, &arguments.positional[..]) {
        ("dict", []) => {
            let pairs = arguments.keywords.iter().map(|(name, value)| (Value::of_text(name.as_str()), value.clone()));
            return Some(Value::Dict(pairs.collect()));
        }
        _ if !arguments.keywords.is_empty() => false,
        ("list" | "tuple" | "set" | "iter", [Value::Code(code)]) => code.starts_with("range("),
        ("list", [items]) => return Some(Value::List(items.items()?.into())),
        ("tuple", [items]) => return Some(Value::Tuple(items.items()?.into())),
        ("zip", [left, right]) => {
            let pairs = left.items()?.into_iter().zip(right.items()?);
            return Some(Value::List(pairs.map(|(left, right)| Value::Tuple([left, right].into())).collect()));
        }
        ("range", bounds) => range(bounds).is_some(),
        ("float", [text]) => text.text()?.parse::<f64>().is_ok(),
        ("iter", [items]) => items.items().is_some(),
        ("set" | "frozenset", [items]) => items.items()?.iter().all(Value::is_hashable),
        ("set" | "frozenset" | "list" | "tuple", []) | ("bytearray", [Value::Literal(Literal::Bytes(_))]) => true,
        _ => false,
    };
    call_source(name, arguments).filter(|_| is_valid)
}

/// Whether a standard class is certain to accept the arguments.
fn is_valid_object(class: &str, Arguments { positional, keywords }: &Arguments) -> bool {
    let is_time = |parts: &[i64]| {
        parts.len() <= 4 && parts.iter().zip([24, 60, 60, 1_000_000]).all(|(part, end)| (0..end).contains(part))
    };
    match (class, &positional[..], integers(positional).as_deref()) {
        ("datetime.timedelta", [] | [_] | [_, _], _) => {
            let units = ["days", "seconds", "microseconds", "milliseconds", "minutes", "hours", "weeks"];
            let mut values = positional.iter().chain(keywords.iter().map(|(_, value)| value));
            keywords.iter().all(|(name, _)| units[positional.len()..].contains(&name.as_str()))
                && values.all(|value| value.integer().is_some_and(|it| it.unsigned_abs() < 100_000_000))
        }
        _ if !keywords.is_empty() => false,
        ("datetime.date", _, Some(&[year, month, day])) => is_date(year, month, day),
        ("datetime.datetime", _, Some([year, month, day, time @ ..])) => is_date(*year, *month, *day) && is_time(time),
        ("datetime.time", _, Some(time)) => is_time(time),
        ("fractions.Fraction", _, Some([_] | [_, 1..=i64::MAX]))
        | ("decimal.Decimal", _, Some([_]))
        | ("collections.OrderedDict" | "collections.Counter", [] | [Value::Dict(_)], _)
        | ("collections.deque", [] | [Value::List(_)], _)
        | ("io.BytesIO", [Value::Literal(Literal::Bytes(_))], _) => true,
        ("decimal.Decimal", [text], _) => text.text().is_some_and(|it| it.len() < 20 && it.parse::<f64>().is_ok()),
        ("io.StringIO", [text], _) => text.text().is_some(),
        _ => false,
    }
}

fn is_date(year: i64, month: i64, day: i64) -> bool {
    let days = match month {
        2 => 28 + i64::from(year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)),
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    };
    (1..=9999).contains(&year) && (1..=12).contains(&month) && (1..=days).contains(&day)
}

fn operation(left: &Value, operator: Operator, right: &Value) -> Option<Value> {
    if let (Some(left), Some(right)) = (left.integer(), right.integer()) {
        return Some(Value::Literal(Literal::Int(match operator {
            Operator::Add => left.checked_add(right)?,
            Operator::Sub => left.checked_sub(right)?,
            Operator::Mult => left.checked_mul(right)?,
            Operator::Pow => left.checked_pow(right.try_into().ok()?)?,
            Operator::LShift => left.checked_mul(2i64.checked_pow(right.try_into().ok()?)?)?,
            Operator::BitOr => left | right,
            Operator::Div if right != 0 => return Some(Value::Literal(Literal::Float(left as f64 / right as f64))),
            _ => return None,
        })));
    }
    let times = |len: usize| usize::try_from(right.integer()?).ok().filter(|it| *it < MAX_CALL_CHARS / len.max(1));
    Some(match (left, operator, right) {
        (Value::List(left), Operator::Add, Value::List(right)) => {
            Value::List([&**left, &**right].concat().into()).limited(MAX_TABLE_PARTS)
        }
        (Value::List(items), Operator::Mult, _) => Value::List(vec![&**items; times(items.len())?].concat().into()),
        (_, Operator::Add, _) if left.text()?.len() + right.text()?.len() < MAX_CALL_CHARS => {
            Value::of_text([left.text()?, right.text()?].concat())
        }
        (_, Operator::Mult, _) => Value::of_text(left.text()?.repeat(times(left.text()?.len())?)),
        _ => return None,
    })
}
