//! Declares the types of columns in the form of the library `datasets`, which calls them features.
//!
//! JSON Lines need this declaration. Without it, `datasets` guesses the types from the first shard file, and fails if a
//! later one has other fields, or a value where the first had only null.

use arrow_schema::DataType;
use serde_json::{Value, json};

use super::columns::{Column, ColumnType};

/// Returns the line `features` of a configuration in the dataset card. Its value is JSON, which is also valid YAML.
pub fn declaration(columns: &[Column]) -> String {
    let feature = |Column { name, column_type, .. }: &Column| match column_type {
        ColumnType::Json | ColumnType::OptionalJson => json!({"name": name, "dtype": "json"}),
        _ => field(name, &column_type.arrow_type()),
    };
    format!("  features: {}\n", columns.iter().map(feature).collect::<Value>())
}

/// Returns the features that the columns have in Parquet files, where JSON values are stored as strings.
pub fn in_parquet(columns: &[Column]) -> Value {
    columns.iter().map(|column| field(column.name, &column.column_type.arrow_type())).collect()
}

fn field(name: &str, data_type: &DataType) -> Value {
    match data_type {
        DataType::List(element) => json!({"name": name, "list": value_type(element.data_type())}),
        _ => json!({"name": name, "dtype": value_type(data_type)}),
    }
}

fn value_type(data_type: &DataType) -> Value {
    match data_type {
        DataType::Struct(fields) => fields.iter().map(|member| field(member.name(), member.data_type())).collect(),
        DataType::Int32 => "int32".into(),
        DataType::Float64 => "float64".into(),
        DataType::Boolean => "bool".into(),
        _ => "string".into(),
    }
}
