//! The rows that begin episodes. They are samples with another prompt, and with a few more columns.

use records::Sample;
use serde_json::{Value, json};

/// The columns that only such a row has. A sample keeps them in `published`.
pub const COLUMNS: [&str; 3] = ["responses_create_params", "max_calls", "max_checks"];

/// The name of their file in the output of `select`.
pub const FILE: &str = "episodes.jsonl";

/// `datasets` takes the types of JSON Lines from the first rows. So texts are never null, and objects with any fields are texts.
pub fn episode_row(sample: &Sample) -> Value {
    let mut row = json!(sample);
    row["prompt"] = json!([{ "role": "user", "content": sample.prompt.trim_end() }]);
    for name in ["generator", "parent", "family", "switched_code"] {
        row[name] = row[name].as_str().unwrap_or_default().into();
    }
    for name in ["meta", "provenance"] {
        row[name] = row[name].to_string().into();
    }
    row["switches"] = sample.traits.switches.as_ref().map(|it| json!(it).to_string()).unwrap_or_default().into();
    for name in COLUMNS {
        row[name] = sample.published.get(name).cloned().unwrap_or_default();
    }
    row
}
