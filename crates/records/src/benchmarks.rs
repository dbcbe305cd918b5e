//! Gives the benchmarks of `--decontaminate` the short names by which rejections and reports call them.

use std::path::{Path, PathBuf};

/// Returns a name for each argument of `--decontaminate`. A path keeps only as many of its folders as are needed to
/// tell it from the others. A URL stays whole.
pub fn benchmark_names(arguments: &[PathBuf]) -> Vec<String> {
    arguments.iter().map(|argument| shortest_unique_end(argument, arguments).display().to_string()).collect()
}

fn shortest_unique_end<'a>(path: &'a Path, all_paths: &[PathBuf]) -> &'a Path {
    let is_url = path.to_string_lossy().contains("://");
    if is_url {
        return path;
    }

    // For `a/b/c.jsonl`, the ends are `c.jsonl`, `b/c.jsonl` and `a/b/c.jsonl`.
    let mut ends = path.ancestors().skip(1).filter_map(|folder| path.strip_prefix(folder).ok());
    let is_unique = |end: &Path| all_paths.iter().all(|other| other == path || !other.ends_with(end));
    ends.find(|end| is_unique(end)).unwrap_or(path)
}
