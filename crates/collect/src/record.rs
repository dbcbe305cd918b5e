//! The record that `collect` prints for a function.
//!
//! Table libraries guess the type of a nested column from its first rows, and then drop or refuse what does not fit.
//! All of them keep a text. So the text `packed` has the exact nested values, and the nested columns are there for filters.

use std::io::{self, Write};

use records::{Call, Extraction, Function, KnownCall, Meta, Origin, Rejection, derive::Lineage};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::size_limit::{MAX_DEPTH, depth};

/// The name of the column.
pub(super) const PACKED: &str = "packed";

/// The keys that `meta` always has. They are texts, and empty if unknown.
const ORIGIN_KEYS: [&str; 5] = ["path", "repo_name", "repo_url", "commit", "license"];

/// The content of the column `packed`.
#[derive(Serialize, Deserialize)]
pub(super) struct Packed {
    meta: Meta,
    validation: bool,
    calls: Vec<KnownCall>,
    extraction: Option<Box<Extraction>>,
}

#[derive(Serialize)]
struct Record<'a> {
    id: &'a str,
    name: &'a str,
    parameters: &'a [String],
    code: &'a str,
    context: &'a str,
    validation: bool,
    meta: Meta,
    /// polars refuses a file in which a list is empty in the first 100 rows, and has objects later.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    calls: Vec<CallColumn<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lineage: Option<&'a Lineage>,
    #[serde(skip_serializing_if = "Option::is_none")]
    extraction: Option<ExtractionColumn<'a>>,
    packed: String,
}

#[derive(Serialize)]
struct CallColumn<'a> {
    origin: Origin,
    arguments: &'a Call,
}

#[derive(Serialize)]
struct ExtractionColumn<'a> {
    method: &'a str,
    attributes: &'a [String],
    notes: &'a str,
}

/// Writes the record of a function as a line of JSON.
pub(super) fn write(function: Function, out: &mut dyn Write) -> io::Result<()> {
    let Function { meta, validation, calls, extraction, .. } = function;
    let packed = Packed { meta, validation, calls, extraction };
    let calls = packed.calls.iter().map(|call| CallColumn { origin: call.origin, arguments: &call.arguments });

    let mut line = serde_json::to_vec(&Record {
        id: &function.id,
        name: &function.name,
        parameters: &function.parameters,
        code: &function.code,
        context: &function.context,
        validation,
        meta: meta_column(&packed.meta),
        calls: calls.collect(),
        lineage: function.lineage.as_deref(),
        extraction: packed.extraction.as_deref().map(|Extraction { method, attributes, notes }| ExtractionColumn {
            method: method.as_deref().unwrap_or_default(),
            attributes,
            notes,
        }),
        packed: serde_json::to_string(&packed)?,
    })?;
    line.push(b'\n');
    out.write_all(&line)
}

/// Reads a function from a line that `collect` has printed.
///
/// # Errors
/// The same as for [`records::read_record`].
pub fn read_function(source: &str, number: u64, line: &[u8]) -> Result<Function, Box<Rejection>> {
    #[derive(Deserialize)]
    struct Columns {
        packed: String,
        calls: Option<Vec<KnownCall>>,
        validation: Option<bool>,
    }

    let mut function: Function = records::read_record(source, number, line)?;
    if let Ok(Columns { packed, calls, validation }) = serde_json::from_slice(line)
        && let Some(packed) = Packed::read(&packed)
    {
        let meta = std::mem::take(&mut function.meta);
        packed.restore(&mut function, meta, calls);
        function.validation = validation.unwrap_or(function.validation);
    }
    Ok(function)
}

impl Packed {
    /// `None` if `collect` has not written this text.
    pub fn read(text: &str) -> Option<Self> {
        let packed: Self = serde_json::from_str(text).ok()?;
        packed.meta.values().all(|value| depth(value) <= MAX_DEPTH).then_some(packed)
    }

    /// Gives a function its nested values, with what the user has changed in the columns `meta` and `calls`.
    pub fn restore(self, function: &mut Function, meta: Meta, calls: Option<Vec<KnownCall>>) {
        let printed = meta_column(&self.meta);
        function.meta = self.meta;
        function.meta.extend(meta.into_iter().filter(|(key, value)| is_edit(printed.get(key), value)));

        let whole = |call: KnownCall| {
            let mut packed_calls = self.calls.iter();
            let same = packed_calls.find(|other| (other.origin, &other.arguments) == (call.origin, &call.arguments));
            same.cloned().unwrap_or(call)
        };
        function.calls = match calls {
            Some(calls) => calls.into_iter().map(whole).collect(),
            None => self.calls,
        };

        function.extraction = self.extraction;
        function.validation = self.validation;
    }
}

/// The entries of `meta`, with one type for each key: no nulls, and a text for each of the [`ORIGIN_KEYS`].
fn meta_column(meta: &Meta) -> Meta {
    let mut column = meta.clone();
    column.retain(|_, value| !value.is_null());
    for key in ORIGIN_KEYS {
        let value = column.entry(key).or_insert_with(|| "".into());
        match value {
            Value::String(_) => {}
            Value::Array(names) => *value = Vec::from_iter(names.iter().filter_map(Value::as_str)).join(" OR ").into(),
            _ => *value = value.to_string().into(),
        }
    }
    column
}

/// Whether the user has changed a value. A library changes its type instead, or replaces its content with nulls.
fn is_edit(printed: Option<&Value>, read: &Value) -> bool {
    match (printed, read) {
        (_, Value::Null) => false,
        (None, _) => true,
        (Some(Value::String(printed)), Value::String(read)) => printed != read,
        (Some(Value::Bool(printed)), Value::Bool(read)) => printed != read,
        (Some(Value::Number(printed)), Value::Number(read)) => printed.as_f64() != read.as_f64(),
        (Some(Value::Array(printed)), Value::Array(read)) => printed != read && read.iter().all(Value::is_string),
        _ => false,
    }
}
