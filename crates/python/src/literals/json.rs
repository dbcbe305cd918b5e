//! Reads what Python prints for a value of JSON.

use ruff_python_ast::{Expr, Number};
use serde_json::Value;

use super::Literal;
use crate::with_module;

/// The value of a literal as JSON. Unlike [`Literal`], it takes unsigned integers of 64 bits, and `nan` for null.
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
        Expr::Dict(dict) => {
            let key = |key: &Option<Expr>| Some(key.as_ref()?.as_string_literal_expr()?.value.to_str().to_owned());
            dict.iter().map(|item| Some((key(&item.key)?, value_of(&item.value)?))).collect()
        }
        Expr::NumberLiteral(literal) if let Number::Int(value) = &literal.value => value.as_u64().map(Value::from),
        Expr::Name(name) if name.id == "nan" => Some(Value::Null),
        other => Literal::of(other)?.to_json(),
    }
}
