//! Makes one `run.json` of those of all parts.

use anyhow::ensure;
use runtime::saved_state::differences;
use serde_json::{Value, json};

/// The settings of the whole run.
pub fn identity_of_run(run: &Value) -> Value {
    let mut identity = run["identity"].clone();
    identity.as_object_mut().map(|identity| identity.shift_remove("part"));
    identity
}

/// Adds another part to `run`. Fails if it has other input or settings, because shards would be missing or overlap.
pub fn add(run: &mut Value, other: &Value) -> anyhow::Result<()> {
    run["identity"] = identity_of_run(run);
    let mut identity = identity_of_run(other);
    for may_differ in ["version", "wording"] {
        identity[may_differ] = run["identity"][may_differ].clone();
    }
    let differences = differences("", &run["identity"], &identity).join(", ");
    ensure!(
        differences.is_empty(),
        "the parts have different inputs or settings: {differences}; make the wrong part again, as docs/fleet.md says"
    );
    add_numbers(&mut run["counts"], &other["counts"]);
    let seconds = |run: &Value| run["last_process"]["seconds"].as_f64();
    if seconds(other) > seconds(run) {
        run["last_process"] = other["last_process"].clone();
    }
    if let Some((own, others)) = run["versions"].as_array_mut().zip(other["versions"].as_array()) {
        let new: Vec<Value> = others.iter().filter(|version| !own.contains(version)).cloned().collect();
        own.extend(new);
    }
    Ok(())
}

fn add_numbers(total: &mut Value, other: &Value) {
    match other {
        Value::Object(fields) => fields.iter().for_each(|(name, value)| add_numbers(&mut total[name], value)),
        _ => *total = json!(total.as_u64().unwrap_or(0) + other.as_u64().unwrap_or(0)),
    }
}
