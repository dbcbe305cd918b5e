//! Gives benchmarks and models the names by which samples, rejections and reports call them. These reveal no local folders.

use std::path::{Path, PathBuf};

/// Returns the name of a model without local folders, because a server may use a path as the name of its model.
pub fn public_model_name(name: &str) -> &str {
    let is_path = name.starts_with(['/', '.', '~']);
    Path::new(name).file_name().and_then(|last| last.to_str()).filter(|_| is_path).unwrap_or(name)
}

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
