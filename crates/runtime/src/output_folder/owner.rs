//! Opens, locks, resumes and finishes an output folder.

use std::{
    fs,
    io::ErrorKind,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context as _;
use serde::Serialize;

use super::{
    contents::{
        Contents, HAS_OUTPUT, MANIFEST, OUTPUT_MARK, PART_FOLDERS, PARTS, SINK_IDENTITY, SOLVE_IDENTITY, STATE,
        UNFINISHED, VARY_IDENTITY, is_deleted, is_part, read_manifest, state_file,
    },
    shard_manifest,
};
use crate::{
    error::Failure,
    folder_guard::FolderGuard,
    lock_file::LockFile,
    manifest::{Identity, Manifest},
    saved_state::{self, lock_folder},
};

const OTHER_PART_FOLDERS: [&str; 9] = [
    "stages/outcomes",
    shard_manifest::FOLDER,
    "transcripts/train",
    "transcripts/validation",
    "answers",
    "sft/train",
    "sft/validation",
    "dpo/train",
    "dpo/validation",
];

const SAMPLE_FOLDERS: [&str; 2] = ["data", "validation"];

const FROM_VARY: &str = "the folder has the output of `vary`; choose another folder";

/// A command that writes an output folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the variants have the names of the commands")]
pub enum Command {
    Run,
    Sink,
    Assemble,
    Select,
    Vary,
    Solve,
    /// An evaluation is never finished for good, because the same command repeats programs that could not be run.
    Eval,
}

impl Command {
    /// Says why the command must not write to a folder with these contents.
    fn objection(self, contents: &Contents) -> Option<&'static str> {
        match (self, contents) {
            (_, Contents::Nothing)
            | (Self::Eval, Contents::Evaluation)
            | (Self::Solve, Contents::StoppedSolve(_))
            | (Self::Vary, Contents::StoppedVary(_))
            | (Self::Assemble | Self::Select | Self::Vary, Contents::StoppedAssemble { .. })
            | (Self::Run | Self::Sink, Contents::StoppedRun(_) | Contents::StoppedAssemble { has_parts: false }) => {
                None
            }
            (Self::Solve, Contents::Finished(identity)) if identity.is_solved() => None,
            (Self::Vary, Contents::Finished(identity)) if identity.is_varied() => None,
            (Self::Vary, _) => Some("the folder has files that are not from `vary`; choose another folder"),
            (_, Contents::StoppedVary(_)) => Some(FROM_VARY),
            (_, Contents::Finished(identity)) if identity.is_varied() => Some(FROM_VARY),
            (Self::Select, Contents::Finished(identity)) if identity.is_selection() => None,
            (Self::Select, _) => Some("the folder has files that are not from `select`; choose another folder"),
            (_, Contents::Finished(identity)) if identity.is_selection() => {
                Some("the folder has the output of `select`; choose another folder")
            }
            (Self::Run | Self::Sink | Self::Assemble, Contents::Finished(identity)) if !identity.is_solved() => None,
            (Self::Assemble, Contents::StoppedRun(_)) => Some(UNFINISHED),
            (_, Contents::Evaluation) => Some("the folder has the output of `eval`; choose another folder"),
            (Self::Eval, _) => Some("the folder has files that are not from an evaluation; choose another folder"),
            (Self::Solve, _) => Some("the folder has files that are not from `solve`; choose another folder"),
            (_, Contents::StoppedSolve(_) | Contents::Finished(_)) => {
                Some("the folder has the output of `solve`; choose another folder")
            }
            _ => Some("the folder has files that are not from a run; choose another folder"),
        }
    }
}

/// An open output folder. No other process can write to it at the same time. Until the work is finished, its subfolder
/// `.state` holds what is needed to resume.
pub struct OutputFolder {
    path: PathBuf,
    command: Command,
    contents: Contents,
    /// A finished folder without state needs none, because nothing writes to it.
    lock: Option<LockFile>,
    guard: Option<Arc<FolderGuard>>,
}

impl OutputFolder {
    /// Opens or creates a folder and locks it. Refuses one with files of another command, of another program or of a
    /// newer format, and leaves it as it is.
    pub fn open(path: &Path, command: Command) -> Result<Self, Failure> {
        let location = format!("--out {}", path.display());
        let refusal = |problem| Failure::Usage(format!("{location}: {problem}"));
        if path.to_string_lossy().contains("://") {
            return Err(refusal("only `run` and `sink` can write to object storage; choose a folder"));
        }
        let inspect = || {
            let contents = Contents::of(path)?;
            match command.objection(&contents) {
                Some(_) if matches!(command, Command::Run | Command::Sink) && path.join(PARTS).is_dir() => {
                    Err(refusal("the folder has a run in parts; give its --parts, or choose another folder"))
                }
                Some(problem) => Err(refusal(problem)),
                None => Ok(contents),
            }
        };
        let (mut contents, mut lock) = (inspect()?, None);
        if !matches!(contents, Contents::Finished(_)) || path.join(STATE).exists() {
            lock = Some(lock_folder(&path.join(STATE), &location)?);
            if is_deleted(path) {
                crate::print_note!("the output in {} was deleted, so the work starts anew", path.display());
                clear_state(path)?;
            }
            contents = inspect()?; // another process may have had the lock in between
        }
        let guard = lock.is_some().then(|| guard(path)).transpose()?;
        Ok(Self { path: path.to_owned(), command, contents, lock, guard })
    }

    /// Whether a folder has only the files of a sink that has never had a run. They are deleted, unless that sink still runs.
    pub fn discard_if_unopened(path: &Path) -> Result<bool, Failure> {
        let is_unopened = || Ok::<_, Failure>(matches!(Contents::of(path)?, Contents::StoppedRun(None)));
        if !is_unopened()? {
            return Ok(false);
        }
        if let Ok(_lock) = lock_folder(&path.join(STATE), "")
            && is_unopened()?
        {
            // Another part may be doing the same.
            let _ = (fs::remove_file(path.join("README.md")), fs::remove_dir_all(path.join(STATE)));
        }
        Ok(true)
    }

    /// The folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of a file in the state.
    pub fn state_file(&self, name: &str) -> PathBuf {
        state_file(&self.path, name)
    }

    /// The identity of the work that the folder had when it was opened.
    pub fn saved_identity(&self) -> Option<&Identity> {
        self.contents.identity()
    }

    /// Fails if the work in the folder was begun with other input or settings than those in `identity`.
    pub fn ensure_continues(&self, identity: &Identity) -> Result<(), Failure> {
        let location = format!("--out {}", self.path.display());
        let result = match self.saved_identity() {
            None => Ok(()),
            // `assemble` takes no settings from its output, so it cannot have those of an older release.
            Some(saved) if self.command == Command::Assemble => {
                saved.without_added_settings().ensure_continued_by(identity, location)
            }
            Some(saved) => saved.ensure_continued_by(identity, location),
        };
        result.map_err(|refusal| saved_state::with_advice(&refusal, &self.path))
    }

    /// Returns the folder if it has work left. If not, says so and deletes what is left of the state. Fails like
    /// [`Self::ensure_continues`].
    pub fn resume(self, identity: &Identity) -> Result<Option<Self>, Failure> {
        self.ensure_continues(identity)?;
        if !matches!(self.contents, Contents::Finished(_)) {
            return Ok(Some(self));
        }
        let counts = read_manifest::<serde_json::Value>(&self.path)?.counts;
        let has_files = |folder| fs::read_dir(self.path.join(folder)).is_ok_and(|mut files| files.next().is_some());
        if counts["samples"].as_u64() > Some(0) && !SAMPLE_FOLDERS.into_iter().any(has_files) {
            self.refuse_loss("data/")?;
        }
        let rest = if self.path.join(OUTPUT_MARK).exists() { " but to check its output" } else { "" };
        crate::print_note!("{} is complete already; nothing to do{rest}", self.path.display());
        self.remove_state();
        Ok(None)
    }

    /// Fails if a shard that the state calls written has lost its samples or its rejections. The arguments count these.
    pub fn ensure_has_shard(&self, shard: u64, samples: u64, rejections: u64) -> Result<(), Failure> {
        let name = format!("part-{shard:05}");
        let has_file = |folder: &&str| {
            let path = self.path.join(folder).join(&name);
            path.with_extension("parquet").exists() || path.with_extension("jsonl").exists()
        };
        for (rows, folders) in [(samples, &SAMPLE_FOLDERS[..]), (rejections, &["rejected"])] {
            if rows > 0 && !folders.iter().any(has_file) {
                self.refuse_loss(&format!("{}/{name}", folders[0]))?;
            }
        }
        Ok(())
    }

    fn refuse_loss(&self, name: &str) -> Result<(), Failure> {
        // The files of a work folder move on to its output, and are checked there.
        if self.path.join(OUTPUT_MARK).exists() {
            return Ok(());
        }
        let advice = saved_state::advice_to_start_anew(&self.path);
        Err(Failure::Unavailable(format!("--out {}: {name} is gone; put it back. {advice}", self.path.display())))
    }

    /// Must be called before any output is written, so that it never mixes with output of other settings.
    pub fn begin(&self, identity: &Identity) -> Result<(), Failure> {
        self.ensure_continues(identity)?;
        let save = |name| saved_state::replace(&self.state_file(name), &serde_json::to_vec(identity)?);
        let sink_file = self.state_file(SINK_IDENTITY);
        match self.command {
            Command::Sink => save(SINK_IDENTITY),
            Command::Solve => save(SOLVE_IDENTITY),
            Command::Vary if self.saved_identity().is_some() => Ok(()),
            Command::Vary => self.remove_parts().and_then(|()| save(VARY_IDENTITY)),
            Command::Assemble | Command::Select => self.remove_parts(),
            // A run has all its settings in its events, so those of an earlier sink must not count.
            Command::Run if sink_file.exists() => fs::remove_file(sink_file).map_err(Into::into),
            // Their journals depend on the identity, so they save it with them.
            Command::Run | Command::Eval => Ok(()),
        }?;
        if matches!(self.command, Command::Solve | Command::Vary) {
            self.write("README.md", "This dataset is not finished. Run its command again to continue it.\n")?;
        }
        Ok(())
    }

    /// Writes a file in one step.
    pub fn write(&self, name: &str, text: &str) -> anyhow::Result<()> {
        saved_state::replace(&self.path.join(name), text.as_bytes())?;
        if self.lock.is_some() {
            fs::write(self.state_file(HAS_OUTPUT), "")?;
        }
        Ok(())
    }

    /// Writes the report, the dataset card and then `run.json`, and deletes the state.
    pub fn finish(self, manifest: &Manifest<impl Serialize>, report: &str, card: &str) -> anyhow::Result<()> {
        self.write("report.html", report)?;
        self.write("README.md", card)?;
        self.write(MANIFEST, &manifest.to_text())?;
        self.remove_state();
        Ok(())
    }

    fn remove_state(self) {
        drop(self.guard);
        let state = self.path.join(STATE);
        if self.lock.is_some() && fs::remove_dir_all(&state).is_err() {
            // NFS keeps a deleted file under another name for as long as it is open.
            drop(self.lock);
            if let Err(error) = fs::remove_dir_all(&state) {
                tracing::warn!(%error, "cannot delete {}, which is no longer needed", state.display());
            }
        }
    }

    fn remove_parts(&self) -> anyhow::Result<()> {
        let names = PART_FOLDERS.iter().chain(&OTHER_PART_FOLDERS);
        for folder in names.map(|name| self.path.join(name)).filter(|folder| folder.exists()) {
            for entry in fs::read_dir(&folder)? {
                let entry = entry?;
                if is_part(&entry.file_name().to_string_lossy()) {
                    fs::remove_file(entry.path()).with_context(|| format!("deleting {}", entry.path().display()))?;
                }
            }
            let _ = fs::remove_dir(folder); // it stays if it has other files
        }
        Ok(())
    }
}

/// The lock file is open, so no new file can get its inode.
fn guard(out: &Path) -> std::io::Result<Arc<FolderGuard>> {
    let inode = fs::metadata(state_file(out, "lock"))?.ino();
    Ok(FolderGuard::new(out, move |out| match fs::metadata(state_file(out, "lock")) {
        Ok(lock) => lock.ino() != inode || is_deleted(out),
        Err(error) => matches!(error.kind(), ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle),
    }))
}

/// Deletes the state except its lock. The mark goes last, so that the next process finishes what a killed one has left.
fn clear_state(out: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(out.join(STATE))? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            fs::remove_dir_all(entry.path())?;
        } else if entry.file_name() != "lock" && entry.file_name() != HAS_OUTPUT {
            fs::remove_file(entry.path())?;
        }
    }
    fs::remove_file(state_file(out, HAS_OUTPUT))
}
