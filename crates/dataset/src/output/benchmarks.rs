//! The section of a dataset card that says what `--decontaminate` has removed.

use std::path::PathBuf;

use runtime::manifest::Identity;
use serde::Deserialize as _;

/// The text below the table, which explains the check and its limits.
const METHOD: &str = "
A function was removed if it or one of its helpers is a function of the benchmark, apart from layout, comments, docstrings,
annotations, names and a class around it. It was also removed if it shares 13 consecutive words with a prompt or a solution.
It counts for one benchmark only.

This check cannot see another solution of the same task, a copy with changed statements, or a benchmark that is not in the table.
";

/// Returns a row of a Markdown table for each benchmark against which a dataset was checked. `source` names that dataset.
/// `removed_by` takes the name of a benchmark, and returns how many functions were removed because of it.
pub fn rows(identity: &Identity, source: &str, removed_by: impl Fn(&str) -> u64) -> String {
    let arguments = match identity.settings().get("decontaminate") {
        Some(setting) => Vec::<PathBuf>::deserialize(&setting["arguments"]).unwrap_or_default(),
        None => Vec::new(),
    };

    let row = |name: &String| format!("| `{name}` | {} | {source} |\n", removed_by(name));
    records::benchmark_names(&arguments).iter().map(row).collect()
}

/// Returns the section with these [`rows`]. It is empty if there are none.
pub fn section(rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("\n## Benchmarks\n\n| benchmark | removed | from |\n| --- | --- | --- |\n{rows}{METHOD}")
}
