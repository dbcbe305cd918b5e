//! The rows that begin episodes. These rows are samples with another prompt, and with a few more columns.

use records::Sample;
use serde_json::{Value, json};

/// The column with the request that begins an episode.
pub(crate) const REQUEST_COLUMN: &str = "responses_create_params";

/// The columns that only the rows of episodes have. A sample keeps them in its field `published`.
pub const COLUMNS: [&str; 3] = [REQUEST_COLUMN, "max_calls", "max_checks"];

/// The name of the file with these rows in the output of `select`.
pub const FILE: &str = "episodes.jsonl";

/// Returns a sample as a row of [`FILE`].
///
/// The library `datasets` takes the types of JSON Lines from the first rows, so all rows must have the same types. An
/// optional text is therefore empty and never null, and an object whose fields vary is written as a text of JSON.
pub fn episode_row(sample: &Sample) -> Value {
    let mut row = json!(sample);
    row["prompt"] = json!([{ "role": "user", "content": sample.prompt.trim_end() }]);

    for name in ["generator", "parent", "family", "switched_code"] {
        row[name] = row[name].as_str().unwrap_or_default().into();
    }
    for name in ["meta", "provenance"] {
        row[name] = row[name].to_string().into();
    }
    row["switches"] = match &sample.traits.switches {
        Some(switches) => json!(switches).to_string().into(),
        None => "".into(),
    };

    for name in COLUMNS {
        row[name] = sample.published.get(name).cloned().unwrap_or_default();
    }
    row
}
