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
    command::Command,
    compat,
    contents::{
        Contents, HAS_OUTPUT, MANIFEST, OUTPUT_MARK, PART_FOLDERS, PARTS, SOLVE_IDENTITY, STATE, VARY_IDENTITY,
        is_deleted, is_part_file, read_manifest, state_file,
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

/// The folders that may have files called `part-NNNNN`, besides the [`PART_FOLDERS`].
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

/// An open output folder. No other process can write to it at the same time. Until the work is finished, its subfolder
/// `.state` holds what is needed to resume.
pub struct OutputFolder {
    path: PathBuf,
    command: Command,
    contents: Contents,
    /// `None` for a finished folder without state. It needs no lock, because nothing writes to it.
    lock: Option<LockFile>,
    guard: Option<Arc<FolderGuard>>,
}

impl OutputFolder {
    /// Opens or creates a folder and locks it. Refuses a folder with files of another command, of another program or of
    /// a newer format, and leaves it as it is.
    pub fn open(path: &Path, command: Command) -> Result<Self, Failure> {
        if path.to_string_lossy().contains("://") {
            return Err(refusal(path, "only `run` and `retry` can write to object storage; choose a folder"));
        }

        let contents = inspect(path, command)?;
        if matches!(contents, Contents::Finished(_)) && !path.join(STATE).exists() {
            return Ok(Self { path: path.to_owned(), command, contents, lock: None, guard: None });
        }

        let lock = lock_folder(&path.join(STATE), as_flag(path))?;
        if is_deleted(path) {
            crate::print_note!("the output in {} was deleted, so the work starts from scratch", path.display());
            clear_state(path)?;
        }

        // Another process may have had the lock, and changed the folder, since it was first inspected.
        let contents = inspect(path, command)?;
        let guard = guard(path)?;
        Ok(Self { path: path.to_owned(), command, contents, lock: Some(lock), guard: Some(guard) })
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
        let Some(saved) = self.saved_identity() else { return Ok(()) };

        let location = as_flag(&self.path);
        let result = if self.command == Command::Assemble {
            // The identity of an older release is completed with values that describe how that release behaved.
            // `assemble` does not take its settings from its output folder, so it would differ from those values.
            // Therefore only the settings that were really stored are compared.
            saved.without_added_settings().ensure_continued_by(identity, location)
        } else {
            saved.ensure_continued_by(identity, location)
        };
        result.map_err(|refusal| saved_state::with_advice(&refusal, &self.path))
    }

    /// Returns the folder if it has work left. If it is finished, this tells the user, deletes what is left of the
    /// state, and returns `None`. Fails like [`Self::ensure_continues`].
    pub fn resume(self, identity: &Identity) -> Result<Option<Self>, Failure> {
        self.ensure_continues(identity)?;
        if !matches!(self.contents, Contents::Finished(_)) {
            return Ok(Some(self));
        }

        self.ensure_has_samples()?;
        let exception = if self.is_work_folder() { " but to check its output" } else { "" };
        crate::print_note!("{} is complete already; nothing to do{exception}", self.path.display());
        self.remove_state();
        Ok(None)
    }

    /// Fails if `run.json` says that there are samples, but all their files are gone.
    fn ensure_has_samples(&self) -> Result<(), Failure> {
        let counts = read_manifest::<serde_json::Value>(&self.path)?.counts;
        let samples = counts["samples"].as_u64().unwrap_or(0);

        let has_files = |folder| fs::read_dir(self.path.join(folder)).is_ok_and(|mut files| files.next().is_some());
        if samples > 0 && !SAMPLE_FOLDERS.into_iter().any(has_files) {
            self.refuse_loss("data/")?;
        }
        Ok(())
    }

    /// Fails if a written shard has lost a file. `samples` and `rejections` are the numbers of rows that it should
    /// have.
    pub fn ensure_has_shard(&self, shard: u64, samples: u64, rejections: u64) -> Result<(), Failure> {
        let name = format!("part-{shard:05}");
        let has_file_in = |folder: &str| {
            let path = self.path.join(folder).join(&name);
            path.with_extension("parquet").exists() || path.with_extension("jsonl").exists()
        };

        if samples > 0 && !SAMPLE_FOLDERS.into_iter().any(has_file_in) {
            self.refuse_loss(&format!("data/{name}"))?;
        }
        if rejections > 0 && !has_file_in("rejected") {
            self.refuse_loss(&format!("rejected/{name}"))?;
        }
        Ok(())
    }

    /// Fails because the file or folder `name` is missing, unless this is a work folder.
    fn refuse_loss(&self, name: &str) -> Result<(), Failure> {
        // The files of a work folder move on to its output, and are checked there.
        if self.is_work_folder() {
            return Ok(());
        }

        let advice = saved_state::advice_to_start_anew(&self.path);
        Err(Failure::Unavailable(format!("--out {}: {name} is gone; put it back. {advice}", self.path.display())))
    }

    /// Whether the folder holds its files only until they are uploaded to the real output.
    fn is_work_folder(&self) -> bool {
        self.path.join(OUTPUT_MARK).exists()
    }

    /// Prepares the folder for work with this identity. Call it before any output is written, so that the output never
    /// mixes with that of other settings.
    pub fn begin(&self, identity: &Identity) -> Result<(), Failure> {
        self.ensure_continues(identity)?;

        match self.command {
            Command::Solve => self.save_identity(SOLVE_IDENTITY, identity)?,
            // A `vary` that is continued keeps its shards, and has saved its identity already.
            Command::Vary if self.saved_identity().is_some() => {}
            Command::Vary => {
                self.remove_part_files()?;
                self.save_identity(VARY_IDENTITY, identity)?;
            }
            Command::Assemble | Command::Select => self.remove_part_files()?,
            // `run` and `eval` save the identity themselves, together with the journals that depend on it.
            Command::Run => compat::remove_sink_settings(&self.path.join(STATE))?,
            Command::Eval => {}
        }

        if matches!(self.command, Command::Solve | Command::Vary) {
            self.write("README.md", "This dataset is not finished. Run its command again to continue it.\n")?;
        }
        Ok(())
    }

    fn save_identity(&self, name: &str, identity: &Identity) -> anyhow::Result<()> {
        saved_state::replace(&self.state_file(name), &serde_json::to_vec(identity)?)
    }

    /// Writes a file atomically.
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
        // The guard is dropped first. Otherwise it would see that the lock file is deleted, and report the folder as
        // lost.
        drop(self.guard);
        if self.lock.is_none() {
            return;
        }

        let state = self.path.join(STATE);
        if fs::remove_dir_all(&state).is_ok() {
            return;
        }

        // NFS keeps a deleted file under another name for as long as it is open. So close the lock file and try again.
        drop(self.lock);
        if let Err(error) = fs::remove_dir_all(&state) {
            tracing::warn!(%error, "cannot delete {}, which is no longer needed", state.display());
        }
    }

    /// Deletes the files called `part-NNNNN` that an earlier process has left.
    fn remove_part_files(&self) -> anyhow::Result<()> {
        let names = PART_FOLDERS.iter().chain(&OTHER_PART_FOLDERS);
        for folder in names.map(|name| self.path.join(name)).filter(|folder| folder.exists()) {
            for entry in fs::read_dir(&folder)? {
                let entry = entry?;
                if is_part_file(&entry.file_name().to_string_lossy()) {
                    fs::remove_file(entry.path()).with_context(|| format!("deleting {}", entry.path().display()))?;
                }
            }

            // This fails if the folder has other files, and the folder then stays.
            let _ = fs::remove_dir(folder);
        }
        Ok(())
    }
}

/// Returns what the folder holds. Fails if `command` must not write to it.
fn inspect(out: &Path, command: Command) -> Result<Contents, Failure> {
    let contents = Contents::of(out)?;
    let Some(problem) = command.objection(&contents) else { return Ok(contents) };

    if command == Command::Run && out.join(PARTS).is_dir() {
        return Err(refusal(out, "the folder has a run in parts; give its --parts, or choose another folder"));
    }
    Err(refusal(out, problem))
}

fn refusal(out: &Path, problem: &str) -> Failure {
    Failure::Usage(format!("{}: {problem}", as_flag(out)))
}

/// Returns the text that stands for the folder in messages.
fn as_flag(out: &Path) -> String {
    format!("--out {}", out.display())
}

/// Creates a guard that notices if the folder is deleted or replaced. It recognises the folder by the inode of its lock
/// file. No new file can get that inode, because this process keeps the lock file open.
fn guard(out: &Path) -> std::io::Result<Arc<FolderGuard>> {
    let inode = fs::metadata(state_file(out, "lock"))?.ino();
    let is_lost = move |out: &Path| match fs::metadata(state_file(out, "lock")) {
        Ok(lock) => lock.ino() != inode || is_deleted(out),
        Err(error) => matches!(error.kind(), ErrorKind::NotFound | ErrorKind::StaleNetworkFileHandle),
    };
    Ok(FolderGuard::new(out, is_lost))
}

/// Deletes the state except its lock file. The file [`HAS_OUTPUT`] is deleted last. If this process is killed before
/// that, the next one still sees a deleted output, and clears the rest.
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
