//! Converts a JSON value to a Python literal. JSON has no tuples, sets and bytes, so these are made from lists and
//! strings where the parameter's type asks for them.

use inputs::Type;
use llm::tuple_key;
use python::literals::Literal;
use serde_json::{Map, Number, Value};

/// Stands for an unknown type: the JSON value is used as it is.
const UNKNOWN: &Type = &Type::None;

/// Converts a JSON value to the type that the parameter needs, if possible.
pub fn to_literal(value: &Value, wanted: &Type) -> Literal {
    if let Some(items) = value.as_object().and_then(tuple_items) {
        return to_literal(&items, wanted);
    }
    // Of several types, the first is the most likely one.
    if let Type::AnyOf(types) = wanted
        && !value.is_null()
    {
        return to_literal(value, &types[0]);
    }

    match value {
        Value::Null => Literal::None,
        Value::Bool(value) => Literal::Bool(*value),
        Value::Number(number) => number_literal(number, wanted),
        Value::String(text) if matches!(wanted, Type::Bytes(_)) && text.is_ascii() => {
            Literal::Bytes(text.clone().into_bytes())
        }
        Value::String(text) => Literal::Str(text.clone()),
        Value::Array(values) => collection_literal(values, wanted),
        Value::Object(object) => {
            Literal::Dict(object.iter().map(|(key, value)| dict_entry(key, value, wanted)).collect())
        }
    }
}

/// If the object stands for a tuple, because its keys are those of [`tuple_key`], returns its items as an array.
fn tuple_items(object: &Map<String, Value>) -> Option<Value> {
    if object.is_empty() {
        return None;
    }
    (0..object.len()).map(|index| object.get(&tuple_key(index)).cloned()).collect()
}

fn number_literal(number: &Number, wanted: &Type) -> Literal {
    match number.as_i64() {
        #[expect(clippy::cast_precision_loss, reason = "JSON does not distinguish 2 from 2.0")]
        Some(int) if matches!(wanted, Type::Float) => Literal::Float(int as f64),
        Some(int) => Literal::Int(int),
        None => Literal::Float(number.as_f64().unwrap_or_default()),
    }
}

/// Converts a JSON array to a set, a tuple or a list.
fn collection_literal(values: &[Value], wanted: &Type) -> Literal {
    let elements_as = |element_type| values.iter().map(move |value| to_literal(value, element_type));
    match wanted {
        Type::Set(element_type) => Literal::Set(elements_as(&**element_type).map(hashable).collect()),
        Type::Tuple(item_types) => {
            let item = |(index, value)| to_literal(value, item_types.get(index).unwrap_or(UNKNOWN));
            Literal::Tuple(values.iter().enumerate().map(item).collect())
        }
        Type::List(element_type, _) => Literal::List(elements_as(element_type).collect()),
        _ => Literal::List(elements_as(UNKNOWN).collect()),
    }
}

/// Converts an entry of a JSON object. Its key becomes a number if the function's dict has numbers as keys.
fn dict_entry(key: &str, value: &Value, dict_type: &Type) -> (Literal, Literal) {
    let text_key = || Literal::Str(key.to_owned());

    let Type::Dict { entries, others } = dict_type else { return (text_key(), to_literal(value, UNKNOWN)) };
    if let Some((_, value_type)) = entries.iter().find(|(known_key, _)| known_key == key) {
        return (text_key(), to_literal(value, value_type));
    }

    let (key_type, value_type) = &**others;
    let number_key = match key_type {
        Type::Int { .. } => key.parse().ok().map(Literal::Int),
        Type::Float => key.parse().ok().filter(|number: &f64| number.is_finite()).map(Literal::Float),
        _ => None,
    };
    (number_key.unwrap_or_else(text_key), to_literal(value, value_type))
}

/// Makes an element of a set hashable.
fn hashable(element: Literal) -> Literal {
    match element {
        Literal::List(items) | Literal::Tuple(items) => Literal::Tuple(items.into_iter().map(hashable).collect()),
        Literal::Dict(_) | Literal::Set(_) => Literal::Str(element.source()),
        other => other,
    }
}
