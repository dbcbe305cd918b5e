//! The section of a dataset card that says what `--decontaminate` has removed.

use std::path::PathBuf;

use runtime::manifest::Identity;
use serde::Deserialize as _;

const METHOD: &str = "
A function was removed if it or one of its helpers is a function of the benchmark, apart from layout, comments, docstrings,
annotations, names and a class around it. It was also removed if it shares 13 consecutive words with a prompt or a solution.
It counts for one benchmark only.

This check cannot see another solution of the same task, a copy with changed statements, or a benchmark that is not in the table.
";

/// The rows for the benchmarks of one dataset. `removed_by` counts what was removed for the benchmark with a name.
pub fn rows(identity: &Identity, source: &str, removed_by: impl Fn(&str) -> u64) -> String {
    let files = identity.settings().get("decontaminate");
    let arguments = files.and_then(|files| Vec::<PathBuf>::deserialize(&files["arguments"]).ok()).unwrap_or_default();
    let row = |name: &String| format!("| `{name}` | {} | {source} |\n", removed_by(name));
    records::benchmark_names(&arguments).iter().map(row).collect()
}

/// Empty without any [`rows`].
pub fn section(rows: &str) -> String {
    if rows.is_empty() {
        return String::new();
    }
    format!("\n## Benchmarks\n\n| benchmark | removed | from |\n| --- | --- | --- |\n{rows}{METHOD}")
}
