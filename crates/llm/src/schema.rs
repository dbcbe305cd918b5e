//! Rewrites a JSON schema so that both OpenAI's strict mode and llama.cpp accept it.

use serde_json::{Map, Value, json};

/// The key of an item in a tuple that is written as an object.
pub fn tuple_key(index: usize) -> String {
    format!("tuple_item_{index}")
}

/// Rewrites the tuples and the enums in a schema. Returns whether strict mode can be used, which is not so if the
/// schema has a dict with free keys.
pub(crate) fn make_portable(schema: &mut Value) -> bool {
    if let Some(items) = schema["prefixItems"].as_array() {
        *schema = tuple_schema(items);
    } else if let Some(values) = schema["enum"].as_array()
        && schema["type"].is_null()
    {
        *schema = enum_schema(values);
    }

    let has_free_keys = schema["additionalProperties"].is_object();
    let mut can_be_strict = !has_free_keys;
    for inner_schema in inner_schemas(schema) {
        can_be_strict &= make_portable(inner_schema);
    }
    can_be_strict
}

/// The schemas that are directly nested in this one.
fn inner_schemas(schema: &mut Value) -> Vec<&mut Value> {
    let Some(keywords) = schema.as_object_mut() else { return Vec::new() };

    let mut inner = Vec::new();
    for (keyword, value) in keywords {
        match (keyword.as_str(), value) {
            ("properties", Value::Object(properties)) => inner.extend(properties.values_mut()),
            ("anyOf", Value::Array(alternatives)) => inner.extend(alternatives),
            ("items" | "additionalProperties", element) => inner.push(element),
            _ => {}
        }
    }
    inner
}

/// OpenAI refuses `prefixItems`. So a tuple of one type becomes an array of a fixed length, and a tuple of different
/// types becomes an object.
fn tuple_schema(items: &[Value]) -> Value {
    let has_one_type = items.iter().all(|item| *item == items[0]);
    if has_one_type {
        let item = items.first().cloned().unwrap_or_else(|| json!({ "type": "null" }));
        return json!({ "type": "array", "items": item, "minItems": items.len(), "maxItems": items.len() });
    }

    let properties: Map<String, Value> = (0..).map(tuple_key).zip(items.iter().cloned()).collect();
    let names: Vec<&String> = properties.keys().collect();
    json!({ "type": "object", "properties": properties, "required": names, "additionalProperties": false })
}

/// Gives an enum a type, or splits it into one enum for each type.
fn enum_schema(values: &[Value]) -> Value {
    let mut enums = Vec::new();
    for type_name in ["string", "number", "boolean", "null"] {
        let matching: Vec<&Value> = values.iter().filter(|value| type_name_of(value) == type_name).collect();
        if !matching.is_empty() {
            enums.push(json!({ "type": type_name, "enum": matching }));
        }
    }

    if enums.len() == 1 { enums.remove(0) } else { json!({ "anyOf": enums }) }
}

fn type_name_of(value: &Value) -> &'static str {
    match value {
        Value::String(_) => "string",
        Value::Number(_) => "number",
        Value::Bool(_) => "boolean",
        _ => "null",
    }
}
