//! Recognises the folders that this program writes, and lists their parts.

use std::path::{Path, PathBuf};

use anyhow::Context;
use serde_json::Value;

/// Whether `case2code` wrote this folder: as the output of a run or an evaluation, or as the state of `submit`.
pub fn is_written_by_us(path: &Path) -> bool {
    let has = |name: &str| path.join(name).exists();
    has(".state/lock") || (has("cursor.json") && has("lock")) || holds_finished_run(path)
}

/// Whether a folder contains the output of a finished run.
pub fn holds_finished_run(path: &Path) -> bool {
    let run = std::fs::read(path.join("run.json")).ok().and_then(|text| serde_json::from_slice::<Value>(&text).ok());
    run.is_some_and(|run| run.get("identity").is_some())
}

/// The files `part-NNNNN` with one of these extensions, in the order of their numbers. Empty if the folder does not exist.
pub fn numbered_files(folder: &Path, extensions: &[&str]) -> anyhow::Result<Vec<(u64, PathBuf)>> {
    let mut files = Vec::new();
    if folder.exists() {
        for entry in folder.read_dir().with_context(|| format!("reading {}", folder.display()))? {
            let path = entry?.path();
            let name = path.file_name().and_then(|name| name.to_str()?.strip_prefix("part-")?.split_once('.'));
            if let Some((number, extension)) = name
                && let Ok(number) = number.parse()
                && extensions.contains(&extension)
            {
                files.push((number, path));
            }
        }
    }
    files.sort_unstable();
    Ok(files)
}
