//! The names of the files that version 0.1.0 read. `--files legacy` reads only those.

/// Whether version 0.1.0 read a file of this name.
pub(crate) fn is_legacy_name(name: &str) -> bool {
    let uncompressed_name = name.strip_suffix(".gz").or(name.strip_suffix(".zst")).unwrap_or(name);
    let is_json_lines = [".jsonl", ".ndjson"].iter().any(|ending| uncompressed_name.ends_with(ending));
    is_json_lines || [".py", ".parquet", ".arrow"].iter().any(|ending| name.ends_with(ending))
}
