//! Describes a Python type as a JSON schema.

use inputs::Type;
use python::literals::Literal;
use serde_json::{Map, Value, json};

// A small model may never end a string or a list, so the schema limits their lengths.
const MAX_TEXT_CHARS: usize = 80;
const MAX_LIST_ITEMS: usize = 8;

/// Returns the schema of a type. `None` for types that JSON cannot express, such as functions and objects.
pub fn type_schema(kind: &Type) -> Option<Value> {
    let text = json!({ "type": "string", "maxLength": MAX_TEXT_CHARS });
    Some(match kind {
        Type::None => json!({ "type": "null" }),
        Type::Int { .. } => json!({ "type": "integer" }),
        Type::Float => json!({ "type": "number" }),
        Type::Bool => json!({ "type": "boolean" }),
        // The schema suggests the texts that the function compares the parameter with, but allows others too.
        Type::Str(kind) if let known @ [_, ..] = &kind.compared()[..] => json!({ "anyOf": [{ "enum": known }, text] }),
        Type::Str(_) | Type::Bytes(_) => text,
        Type::List(element, _) | Type::Set(element) => {
            json!({ "type": "array", "items": type_schema(element)?, "maxItems": MAX_LIST_ITEMS })
        }
        Type::Tuple(items) => json!({
            "type": "array",
            "prefixItems": items.iter().map(type_schema).collect::<Option<Vec<_>>>()?,
            "items": false,
            "minItems": items.len(),
            "maxItems": items.len(),
        }),
        Type::Dict { entries, others } => {
            let (_, other_value_type) = &**others;
            dict_schema(entries, other_value_type)?
        }
        Type::OneOf(values) => json!({ "enum": values.iter().map(to_json).collect::<Vec<_>>() }),
        Type::AnyOf(kinds) => {
            // The first type is the most likely one. If JSON cannot express it, there is no schema, because one for the
            // other types would force the model to give values that are probably wrong.
            type_schema(&kinds[0])?;
            json!({ "anyOf": kinds.iter().filter_map(type_schema).collect::<Vec<_>>() })
        }
        Type::Iterator(_)
        | Type::Function(_)
        | Type::Object(_)
        | Type::Instance(..)
        | Type::Expressions(_)
        | Type::File(_)
        | Type::Array { .. }
        | Type::Frame { .. } => return None,
    })
}

/// Returns the schema of a dict. If some of its keys are known, it has exactly these. If none is, it may have any keys,
/// with values of `other_value_type`.
fn dict_schema(known_entries: &[(String, Type)], other_value_type: &Type) -> Option<Value> {
    let mut properties = Map::new();
    for (key, value_type) in known_entries {
        properties.insert(key.clone(), type_schema(value_type)?);
    }
    let keys: Vec<&String> = known_entries.iter().map(|(key, _)| key).collect();
    let other_values = if known_entries.is_empty() { type_schema(other_value_type)? } else { json!(false) };

    Some(json!({ "type": "object", "properties": properties, "required": keys, "additionalProperties": other_values }))
}

/// Converts a number, text or constant to JSON.
fn to_json(literal: &Literal) -> Value {
    match literal {
        Literal::Bool(value) => json!(value),
        Literal::Int(value) => json!(value),
        Literal::Float(value) => json!(value),
        Literal::Str(text) => json!(text),
        _ => Value::Null,
    }
}
