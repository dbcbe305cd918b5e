//! Finds out what an output folder holds. Nothing here changes the folder.
//!
//! The rows of an output are in shards, whose files are called `part-NNNNN`. That name has nothing to do with
//! `--parts`.

use std::{
    ffi::OsString,
    fs::{self, File},
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::compat;
use crate::{
    error::Failure,
    manifest::{Identity, Manifest},
    saved_state::read_json,
};

pub(super) const MANIFEST: &str = "run.json";
/// The subfolder with what is needed to resume.
pub(super) const STATE: &str = ".state";
/// The state file with the events of an unfinished `run`. The first one has the identity.
pub const RUN_EVENTS: &str = "run.jsonl";
/// The state file with the identity of an unfinished `solve`.
pub(super) const SOLVE_IDENTITY: &str = "solve.json";
/// The state file with the identity of an unfinished `vary`.
pub(super) const VARY_IDENTITY: &str = "vary.json";
/// The state file whose existence shows that output has been written to the folder. See `is_deleted`.
pub(super) const HAS_OUTPUT: &str = "has-output";
/// The file in a work folder that has the URL of its output. A work folder holds files until they are uploaded.
pub const OUTPUT_MARK: &str = ".uploaded-to.json";
/// The file in a work folder that records which start of the run the folder belongs to.
pub const START_MARK: &str = ".start.json";
/// A folder with any of these files holds an evaluation.
const EVALUATION_FILES: [&str; 3] = [".state/generation.json", ".state/identity.json", "verdicts.jsonl"];
/// The folder in which the parts of a run say how far they are.
pub const PARTS: &str = "parts";
/// The folders with the shards of the samples and the rejections.
pub const PART_FOLDERS: [&str; 3] = ["data", "validation", "rejected"];

/// The message for a folder that [`is_unfinished`].
pub const UNFINISHED: &str = "the run in this folder is not finished; run its command again to continue it";

/// What a folder holds.
pub(super) enum Contents {
    /// The folder has no output. It may have the state of a command that has ended before it began to work.
    Nothing,
    /// The output of `run`, `assemble`, `select`, `vary` or `solve`.
    Finished(Identity),
    /// A stopped `run`. Its settings may change until it has an identity.
    StoppedRun(Option<Identity>),
    StoppedSolve(Identity),
    StoppedVary(Identity),
    /// A stopped `assemble` or `select`, which keeps no state and so is known by its files alone.
    StoppedAssemble {
        has_part_files: bool,
    },
    Evaluation,
    /// Files that case2code did not write.
    Foreign,
}

impl Contents {
    /// Inspects the folder `out`. Fails if its work has a newer format.
    pub fn of(out: &Path) -> Result<Self, Failure> {
        if is_deleted(out) {
            return Ok(Self::Nothing);
        }
        if is_evaluation(out) {
            return Ok(Self::Evaluation);
        }
        if has_manifest(out) {
            let identity = Identity::in_file(&out.join(MANIFEST), out.display())?;
            return Ok(identity.map_or(Self::Foreign, Self::Finished));
        }

        if let Some(identity) = state_identity(out, SOLVE_IDENTITY)? {
            return Ok(Self::StoppedSolve(identity));
        }
        if let Some(identity) = state_identity(out, VARY_IDENTITY)? {
            return Ok(Self::StoppedVary(identity));
        }
        if is_unfinished(out) {
            return Ok(Self::StoppedRun(run_identity(out)?));
        }

        if names_in(out).all(|name| is_state_or_mark(&name.to_string_lossy())) {
            return Ok(Self::Nothing);
        }
        if out.join(STATE).exists() && !out.join(MANIFEST).exists() {
            return Ok(Self::StoppedAssemble { has_part_files: has_part_files(out) });
        }
        Ok(Self::Foreign)
    }

    pub fn identity(&self) -> Option<&Identity> {
        match self {
            Self::Finished(identity)
            | Self::StoppedSolve(identity)
            | Self::StoppedVary(identity)
            | Self::StoppedRun(Some(identity)) => Some(identity),
            _ => None,
        }
    }
}

/// The names in a folder. An unreadable folder counts as empty, because locking it fails with a better message.
fn names_in(folder: &Path) -> impl Iterator<Item = OsString> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten();
    entries.filter_map(Result::ok).map(|entry| entry.file_name())
}

fn is_state_or_mark(name: &str) -> bool {
    [STATE, OUTPUT_MARK, START_MARK].iter().any(|prefix| name.starts_with(prefix))
}

fn has_part_files(out: &Path) -> bool {
    let mut names = PART_FOLDERS.iter().flat_map(|folder| names_in(&out.join(folder)));
    names.any(|name| is_part_file(&name.to_string_lossy()))
}

/// Whether this is the name of a shard's file, or of the hidden file under which one is written.
pub(super) fn is_part_file(name: &str) -> bool {
    name.trim_start_matches('.').starts_with("part-")
}

/// Whether the folder has a `run.json` that case2code has written.
fn has_manifest(out: &Path) -> bool {
    let Ok(Some(manifest)) = read_json::<Value>(&out.join(MANIFEST)) else { return false };
    manifest.get("identity").is_some()
}

/// Reads the identity in the state file `name`, if that file exists.
fn state_identity(out: &Path, name: &str) -> Result<Option<Identity>, Failure> {
    let file = state_file(out, name);
    if !file.exists() {
        return Ok(None);
    }

    let Some(stored) = read_json(&file)? else { return Ok(None) };
    Identity::from_json(&stored, out.display()).map(Some)
}

/// The identity with which an unfinished run was opened.
fn run_identity(out: &Path) -> Result<Option<Identity>, Failure> {
    let file = state_file(out, RUN_EVENTS);
    let events = BufReader::new(File::open(&file).with_context(|| format!("reading {}", file.display()))?);

    for line in events.split(b'\n') {
        let event: Value = serde_json::from_slice(&line?).unwrap_or_default();
        let Some(stored) = event.pointer("/open/identity") else { continue };

        let identity = Identity::from_json(stored, out.display())?;
        return compat::with_sink_settings(identity, &out.join(STATE)).map(Some);
    }
    Ok(None)
}

/// The path of a file in the state of a folder.
pub fn state_file(out: &Path, name: &str) -> PathBuf {
    out.join(STATE).join(name)
}

/// Whether only the hidden state is left of an output, as after `rm -r OUT/*`.
pub fn is_deleted(out: &Path) -> bool {
    if !state_file(out, HAS_OUTPUT).exists() {
        return false;
    }

    let Ok(mut entries) = fs::read_dir(out) else { return false };
    let is_hidden = |entry: fs::DirEntry| entry.file_name().to_string_lossy().starts_with('.');
    entries.all(|entry| entry.is_ok_and(is_hidden))
}

/// Whether a folder holds an evaluation, finished or not.
pub fn is_evaluation(out: &Path) -> bool {
    EVALUATION_FILES.iter().any(|file| out.join(file).exists())
}

/// Whether a folder holds a `run` that has begun, but not ended.
pub fn is_unfinished(out: &Path) -> bool {
    state_file(out, RUN_EVENTS).is_file()
}

/// Whether `case2code` wrote this folder.
pub fn is_written_by_us(path: &Path) -> bool {
    state_file(path, "lock").exists()
        || compat::is_state_of_submit(path)
        || has_manifest(path)
        || has_run_in_parts(path)
}

/// Whether `run --parts` writes to this folder.
fn has_run_in_parts(out: &Path) -> bool {
    names_in(&out.join(PARTS)).any(|name| name.to_string_lossy().ends_with(".status.json"))
}

/// The identity of the work in a folder, finished or not. Refuses a newer format.
pub fn saved_identity(out: &Path) -> Result<Option<Identity>, Failure> {
    Ok(Contents::of(out)?.identity().cloned())
}

/// Reads `run.json`. If there is none, the error says what the folder holds.
pub fn read_manifest<C: DeserializeOwned + Default>(out: &Path) -> Result<Manifest<C>, Failure> {
    // The identity is read first, so that a newer format is refused before the other fields fail to parse.
    let file = out.join(MANIFEST);
    Identity::in_file(&file, out.display())?;
    if let Some(manifest) = read_json(&file)? {
        return Ok(manifest);
    }

    let message = |problem: &str| format!("{}: {problem}", out.display());
    Err(match Contents::of(out)? {
        Contents::Evaluation => Failure::Usage(message("this folder holds an evaluation, not a run")),
        Contents::StoppedRun(_) | Contents::StoppedSolve(_) | Contents::StoppedVary(_) => {
            Failure::Unavailable(message(UNFINISHED))
        }
        _ if has_run_in_parts(out) => Failure::Unavailable(message("parts are missing; `case2code status` names them")),
        _ => Failure::Unavailable(message("holds no finished run")),
    })
}

/// The files `part-NNNNN` with one of these extensions, in the order of their numbers. Empty if the folder does not
/// exist.
pub fn numbered_files(folder: &Path, extensions: &[&str]) -> anyhow::Result<Vec<(u64, PathBuf)>> {
    if !folder.exists() {
        return Ok(Vec::new());
    }

    let mut files = Vec::new();
    for entry in folder.read_dir().with_context(|| format!("reading {}", folder.display()))? {
        let path = entry?.path();
        if let Some((number, extension)) = number_and_extension(&path)
            && extensions.contains(&extension)
        {
            files.push((number, path));
        }
    }

    files.sort_unstable();
    Ok(files)
}

/// Splits a file name such as `part-00007.jsonl.zst` into 7 and `jsonl.zst`.
fn number_and_extension(path: &Path) -> Option<(u64, &str)> {
    let name = path.file_name()?.to_str()?;
    let (number, extension) = name.strip_prefix("part-")?.split_once('.')?;
    Some((number.parse().ok()?, extension))
}
