//! Finds out what a folder holds. Nothing here changes it.

use std::{
    fs::{self, File},
    io::{BufRead as _, BufReader},
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{
    error::Failure,
    manifest::{Identity, Manifest},
    saved_state::read_json,
};

pub(super) const MANIFEST: &str = "run.json";
/// The subfolder with what is needed to resume.
pub(super) const STATE: &str = ".state";
/// The state file with the events of an unfinished `run` or `sink`. The first one has the identity.
pub const RUN_EVENTS: &str = "run.jsonl";
/// The state file with the settings that belong to a sink.
pub(super) const SINK_IDENTITY: &str = "sink.json";
/// The state file with the identity of an unfinished `solve`.
pub(super) const SOLVE_IDENTITY: &str = "solve.json";
/// The same for `vary`.
pub(super) const VARY_IDENTITY: &str = "vary.json";
/// The state file that says that the folder has had visible files.
pub(super) const HAS_OUTPUT: &str = "has-output";
/// The file in a work folder that has the URL of its output.
pub const OUTPUT_MARK: &str = ".uploaded-to.json";
/// The file in a work folder that names the start of the run that it belongs to.
pub const START_MARK: &str = ".start.json";
const EVALUATION_FILES: [&str; 3] = [".state/generation.json", ".state/identity.json", "verdicts.jsonl"];
/// The folder in which the parts of a run say how far they are.
pub const PARTS: &str = "parts";
/// The folders with the samples and the rejections.
pub const PART_FOLDERS: [&str; 3] = ["data", "validation", "rejected"];

/// The message for a folder that [`is_unfinished`].
pub const UNFINISHED: &str = "the run in this folder is not finished; run its command again to continue it";

/// What a folder holds.
pub(super) enum Contents {
    /// No output, but perhaps the state of a command that has ended before it began to work.
    Nothing,
    /// The output of `run`, `sink`, `assemble`, `select`, `vary` or `solve`.
    Finished(Identity),
    /// A stopped `run` or `sink`. Its settings may change until it has an identity.
    StoppedRun(Option<Identity>),
    StoppedSolve(Identity),
    StoppedVary(Identity),
    /// A stopped `assemble` or `select`, which keeps no state and so is known by its files alone.
    StoppedAssemble {
        has_parts: bool,
    },
    Evaluation,
    /// Files that case2code did not write.
    Foreign,
}

impl Contents {
    /// Refuses a newer format.
    pub fn of(out: &Path) -> Result<Self, Failure> {
        // If the folder cannot be read, locking it fails with a better message.
        let names = |folder: &Path| fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
        Ok(if is_deleted(out) {
            Self::Nothing
        } else if is_evaluation(out) {
            Self::Evaluation
        } else if has_manifest(out) {
            Identity::in_file(&out.join(MANIFEST), out.display())?.map_or(Self::Foreign, Self::Finished)
        } else if let Some(identity) = state_identity(out, SOLVE_IDENTITY)? {
            Self::StoppedSolve(identity)
        } else if let Some(identity) = state_identity(out, VARY_IDENTITY)? {
            Self::StoppedVary(identity)
        } else if is_unfinished(out) {
            Self::StoppedRun(run_identity(out)?)
        } else if names(out)
            .all(|name| [STATE, OUTPUT_MARK, START_MARK].iter().any(|own| name.to_string_lossy().starts_with(own)))
        {
            Self::Nothing
        } else if out.join(STATE).exists() && !out.join(MANIFEST).exists() {
            let mut files = PART_FOLDERS.iter().flat_map(|folder| names(&out.join(folder)));
            Self::StoppedAssemble { has_parts: files.any(|name| is_part(&name.to_string_lossy())) }
        } else {
            Self::Foreign
        })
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

/// Whether a file of this name is a part, or was to become one.
pub(super) fn is_part(name: &str) -> bool {
    name.trim_start_matches('.').starts_with("part-")
}

fn has_manifest(out: &Path) -> bool {
    read_json::<Value>(&out.join(MANIFEST)).ok().flatten().is_some_and(|run| run.get("identity").is_some())
}

fn state_identity(out: &Path, name: &str) -> Result<Option<Identity>, Failure> {
    let file = state_file(out, name);
    let stored = if file.exists() { read_json(&file)? } else { None };
    stored.map(|stored| Identity::from_json(&stored, out.display())).transpose()
}

/// The identity with which a run was opened, and the settings of its sink.
fn run_identity(out: &Path) -> Result<Option<Identity>, Failure> {
    let file = state_file(out, RUN_EVENTS);
    let events = BufReader::new(File::open(&file).with_context(|| format!("reading {}", file.display()))?);
    for line in events.split(b'\n') {
        if let Some(stored) = serde_json::from_slice::<Value>(&line?).unwrap_or_default().pointer("/open/identity") {
            let identity = Identity::from_json(stored, out.display())?;
            return Ok(Some(match state_identity(out, SINK_IDENTITY)? {
                Some(sink) => identity.with_sink(&sink)?,
                None => identity,
            }));
        }
    }
    Ok(None)
}

/// The path of a file in the state of a folder.
pub fn state_file(out: &Path, name: &str) -> PathBuf {
    out.join(STATE).join(name)
}

/// Whether only the hidden state is left of an output, as after `rm -r OUT/*`.
pub fn is_deleted(out: &Path) -> bool {
    let is_hidden = |entry: fs::DirEntry| entry.file_name().to_string_lossy().starts_with('.');
    let has_only_hidden = |mut entries: fs::ReadDir| entries.all(|entry| entry.is_ok_and(is_hidden));
    state_file(out, HAS_OUTPUT).exists() && fs::read_dir(out).is_ok_and(has_only_hidden)
}

/// Whether a folder holds an evaluation, finished or not.
pub fn is_evaluation(out: &Path) -> bool {
    EVALUATION_FILES.iter().any(|file| out.join(file).exists())
}

/// Whether a folder holds a `run` or a `sink` that has begun, but not ended.
pub fn is_unfinished(out: &Path) -> bool {
    state_file(out, RUN_EVENTS).is_file()
}

/// Whether `case2code` wrote this folder: as the output of a command, or as the state of `submit`.
pub fn is_written_by_us(path: &Path) -> bool {
    let has = |name: &str| path.join(name).exists();
    state_file(path, "lock").exists() || (has("cursor.json") && has("lock")) || has_manifest(path) || has_parts(path)
}

/// Whether `run --parts` writes to this folder.
fn has_parts(out: &Path) -> bool {
    let mut entries = fs::read_dir(out.join(PARTS)).into_iter().flatten().flatten();
    entries.any(|entry| entry.file_name().to_string_lossy().ends_with(".status.json"))
}

/// The identity of the work in a folder, finished or not. Refuses a newer format.
pub fn saved_identity(out: &Path) -> Result<Option<Identity>, Failure> {
    Ok(Contents::of(out)?.identity().cloned())
}

/// Reads `run.json`. If there is none, the error says what the folder holds.
pub fn read_manifest<C: DeserializeOwned + Default>(out: &Path) -> Result<Manifest<C>, Failure> {
    let (file, message) = (out.join(MANIFEST), |problem: &str| format!("{}: {problem}", out.display()));
    Identity::in_file(&file, out.display())?; // a newer format is refused before its other fields are read
    if let Some(manifest) = read_json(&file)? {
        return Ok(manifest);
    }
    Err(match Contents::of(out)? {
        Contents::Evaluation => Failure::Usage(message("this folder holds an evaluation, not a run")),
        Contents::StoppedRun(_) | Contents::StoppedSolve(_) | Contents::StoppedVary(_) => {
            Failure::Unavailable(message(UNFINISHED))
        }
        _ if has_parts(out) => Failure::Unavailable(message("parts are missing; `case2code status` names them")),
        _ => Failure::Unavailable(message("holds no finished run")),
    })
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_stopped_run_of_a_sink_still_derives() -> anyhow::Result<()> {
        let out = tempfile::tempdir()?;
        fs::create_dir(out.path().join(STATE))?;
        let opening = json!({ "open": { "identity": { "schema": 10, "derive": 2, "variants": 3 } } });
        fs::write(state_file(out.path(), RUN_EVENTS), opening.to_string())?;
        fs::write(state_file(out.path(), SINK_IDENTITY), json!({ "schema": 10, "chat": true }).to_string())?;

        let identity = run_identity(out.path())?.context("the run was opened")?;
        assert_eq!((identity.derive, identity.variants, identity.chat), (2, 3, true));
        Ok(())
    }
}
