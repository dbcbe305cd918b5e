//! Converts the text that Python prints for a JSON value back into JSON.

use ruff_python_ast::{DictItem, Expr, Number};
use serde_json::Value;

use super::Literal;
use crate::with_module;

/// Returns the value of a Python literal as JSON. Unlike [`Literal`], this accepts unsigned integers of 64 bits, and
/// reads `nan` as null.
pub fn parse_as_json(source: &str) -> Option<Value> {
    let value = with_module(source.trim(), |module| match &module.statements[..] {
        [only] => value_of(&only.node.as_expr_stmt()?.value),
        _ => None,
    });
    value.ok().flatten()
}

fn value_of(expression: &Expr) -> Option<Value> {
    match expression {
        Expr::List(list) => list.iter().map(value_of).collect(),
        Expr::Tuple(tuple) => tuple.iter().map(value_of).collect(),
        Expr::Dict(dict) => dict.iter().map(field_of).collect(),
        Expr::NumberLiteral(literal) if let Number::Int(value) = &literal.value => value.as_u64().map(Value::from),
        Expr::Name(name) if name.id == "nan" => Some(Value::Null),
        other => Literal::of(other)?.to_json(),
    }
}

/// Converts an entry of a dict. Its key must be a string.
fn field_of(item: &DictItem) -> Option<(String, Value)> {
    let key = item.key.as_ref()?.as_string_literal_expr()?;
    Some((key.value.to_str().to_owned(), value_of(&item.value)?))
}
