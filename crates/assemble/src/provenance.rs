//! Fills the column `provenance`, which says how a sample was made.

use records::ExecutedFunction;
use serde_json::{Map, Value, json};

/// The columns of the raw code that may contain its licence.
pub const LICENCE_COLUMNS: [&str; 5] =
    ["license", "licence", "licenses", "max_stars_repo_licenses", "detected_licenses"];

/// Returns the content of the column `provenance`. Nothing in it may depend on the time or the machine.
pub fn provenance(executed: &ExecutedFunction, run_seed: u64) -> Map<String, Value> {
    let ExecutedFunction { function, generation, sandbox, .. } = executed;
    let licence = LICENCE_COLUMNS.iter().find_map(|column| function.meta.get(*column));
    // The highest bit is cleared, because pandas and polars need integers that fit into 64 bits with a sign.
    let generation_seed = generation.seed.map(|seed| seed & i64::MAX as u64);

    let mut entries = vec![
        ("model", json!(records::public_model_name(&generation.model))),
        ("prompt", json!(generation.prompt)),
        ("prompt_sha256", json!(generation.prompt_sha256)),
        ("seed", json!(generation_seed)),
        ("temperature", json!(generation.temperature)),
        ("method", json!(generation.method)),
        ("run_seed", json!(run_seed)),
        ("python", json!(sandbox.python)),
        ("image_digest", json!(sandbox.image_digest)),
        ("stable", json!(executed.stable)),
        ("pipeline_version", json!(env!("CARGO_PKG_VERSION"))),
        ("license", json!(licence)),
    ];

    if let Some(lineage) = &function.lineage {
        entries.push(("intent", json!(lineage.intent)));
    }
    if let Some(extraction) = &function.extraction
        && let Some(method) = &extraction.method
    {
        entries.push(("source_method", json!(method)));
    }
    if !sandbox.packages.is_empty() {
        entries.push(("packages", json!(sandbox.packages)));
    }

    entries.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}
