//! Writes and reads the record of a function: the line of JSON that `case2code collect` prints for it.
//!
//! Table libraries guess the type of a nested column from its first rows, and then drop or refuse what does not fit.
//! But all of these libraries keep a string unchanged. So the column `packed` has the exact nested values as one JSON
//! string. The nested columns repeat these values in a simpler form, for the user's filters to read and edit.

use std::io::{self, Write};

use records::{Call, Extraction, Function, KnownCall, Meta, Origin, Rejection, derive::Lineage};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::parsing::size_limit::{MAX_DEPTH, depth};

/// The name of the column with the exact nested values.
pub(crate) const PACKED: &str = "packed";

/// The keys that the column `meta` always has. Their values are texts, and empty if unknown.
const ORIGIN_KEYS: [&str; 5] = ["path", "repo_name", "repo_url", "commit", "license"];

/// The content of the column `packed`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Packed {
    meta: Meta,
    validation: bool,
    calls: Vec<KnownCall>,
    extraction: Option<Box<Extraction>>,
}

/// The columns of a record, in their order.
#[derive(Serialize)]
struct PrintedRecord<'a> {
    id: &'a str,
    name: &'a str,
    parameters: &'a [String],
    code: &'a str,
    context: &'a str,
    validation: bool,
    meta: Meta,
    /// Left out if it is empty, because polars refuses a file in which a list is empty in the first 100 rows, and has
    /// objects later.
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

impl<'a> ExtractionColumn<'a> {
    fn of(extraction: &'a Extraction) -> Self {
        let Extraction { method, attributes, notes } = extraction;
        Self { method: method.as_deref().unwrap_or_default(), attributes, notes }
    }
}

/// Writes the record of a function as a line of JSON.
pub(crate) fn write(function: Function, out: &mut dyn Write) -> io::Result<()> {
    let Function { meta, validation, calls, extraction, .. } = function;
    let packed = Packed { meta, validation, calls, extraction };
    let calls = packed.calls.iter().map(|call| CallColumn { origin: call.origin, arguments: &call.arguments });

    let mut line = serde_json::to_vec(&PrintedRecord {
        id: &function.id,
        name: &function.name,
        parameters: &function.parameters,
        code: &function.code,
        context: &function.context,
        validation,
        meta: meta_column(&packed.meta),
        calls: calls.collect(),
        lineage: function.lineage.as_deref(),
        extraction: packed.extraction.as_deref().map(ExtractionColumn::of),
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
        let edited_meta = std::mem::take(&mut function.meta);
        packed.restore(&mut function, edited_meta, calls);
        function.validation = validation.unwrap_or(function.validation);
    }
    Ok(function)
}

impl Packed {
    /// Reads the column `packed`. Returns `None` if `collect` cannot have written this text.
    pub fn read(text: &str) -> Option<Self> {
        let packed: Self = serde_json::from_str(text).ok()?;
        let is_too_deep = packed.meta.values().any(|value| depth(value) > MAX_DEPTH);
        if is_too_deep { None } else { Some(packed) }
    }

    /// Copies the packed values into `function`. `edited_meta` and `edited_calls` are the columns `meta` and `calls` as
    /// they were read. What the user has changed in them wins over the packed values.
    pub fn restore(self, function: &mut Function, edited_meta: Meta, edited_calls: Option<Vec<KnownCall>>) {
        let printed_meta = meta_column(&self.meta);
        function.meta = self.meta;
        for (key, value) in edited_meta {
            if is_edit(printed_meta.get(&key), &value) {
                function.meta.insert(key, value);
            }
        }

        function.calls = match edited_calls {
            Some(calls) => calls.into_iter().map(|call| completed(call, &self.calls)).collect(),
            None => self.calls,
        };

        function.extraction = self.extraction;
        function.validation = self.validation;
    }
}

/// The column `calls` has only the origin and the arguments of a call. Returns the packed call with the same origin and
/// arguments as `call`, or `call` itself if there is none.
fn completed(call: KnownCall, packed_calls: &[KnownCall]) -> KnownCall {
    let is_same = |packed: &&KnownCall| packed.origin == call.origin && packed.arguments == call.arguments;
    packed_calls.iter().find(is_same).cloned().unwrap_or(call)
}

/// Returns the column `meta`, in which each key has one type: it has no nulls, and a text for each of the [`ORIGIN_KEYS`].
fn meta_column(meta: &Meta) -> Meta {
    let mut column = meta.clone();
    column.retain(|_, value| !value.is_null());

    for key in ORIGIN_KEYS {
        let value = column.entry(key).or_insert_with(|| "".into());
        match value {
            Value::String(_) => {}
            // A row may have a list of licences, of which one applies.
            Value::Array(names) => *value = Vec::from_iter(names.iter().filter_map(Value::as_str)).join(" OR ").into(),
            _ => *value = value.to_string().into(),
        }
    }
    column
}

/// Whether the user has changed a value of `meta` between printing and reading. A change of type and new nulls do not
/// count, because table libraries cause those.
fn is_edit(printed: Option<&Value>, read: &Value) -> bool {
    if read.is_null() {
        return false;
    }
    let Some(printed) = printed else { return true };

    match (printed, read) {
        (Value::String(printed), Value::String(read)) => printed != read,
        (Value::Bool(printed), Value::Bool(read)) => printed != read,
        (Value::Number(printed), Value::Number(read)) => printed.as_f64() != read.as_f64(),
        // A changed list counts as an edit only if it consists of texts.
        (Value::Array(printed), Value::Array(read)) => printed != read && read.iter().all(Value::is_string),
        _ => false,
    }
}
