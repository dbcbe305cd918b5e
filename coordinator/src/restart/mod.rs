//! Opens the places in which a run keeps state, and lets it use only its own. The output says which run there is: once it
//! is deleted, no other state counts.
//!
//! | place | how it names its run |
//! | --- | --- |
//! | the output | by its identity, and by a claim for each work folder |
//! | the work folder | by the start in that claim |
//! | the shared index, and a part's share of the items | by a hash of the input and the settings |
//! | the batch folder | not at all: each result has the hash of its whole request |
//! | `--state` of `submit` | by the identity, and by the run's id on the broker |
//!
//! - [`decision`]: whether to continue, to make something again, or to refuse
//! - [`changed_input`]: explains a refusal for other input files, and [`advice`] names the cheapest way on
//! - `found`: reads what the decision needs
//! - `work_folder`: carries it out, and `restore` then takes over the shards and the backup in the output

pub mod advice;
pub mod changed_input;
pub mod decision;
mod found;
mod restore;
mod work_folder;

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use collect::Division;
use runtime::{
    error::Failure,
    lock_file::{LockFile, local_lock_option},
    manifest::Identity,
    output_folder::{Command, OutputFolder, is_unfinished, saved_identity, state_file},
    saved_state::{self, lock_folder, with_advice},
};

use self::decision::{Decision, Found, Refusal, ShareDecision};
pub use self::found::job_folder;
use crate::{
    destination::{
        Destination,
        backup::Backup,
        names::final_name,
        remote::{Remote, unavailable},
    },
    part::Part,
    sink::shards::Shards,
};

/// The output of a `run` or a sink, and its work folder if it has one. No other process uses that folder meanwhile.
pub struct Places {
    pub destination: Destination,
    out: PathBuf,
    /// `None` without a work folder.
    found: Option<Found>,
    _lock: Option<LockFile>,
}

impl Places {
    /// Leaves `folder` with state of the run in `out` only. Nothing in the output changes before the settings are checked.
    pub async fn open(out: &Path, folder: PathBuf, part: Part, command: Command) -> Result<Self, Failure> {
        if folder == out {
            let destination = Destination::new(folder, None, part, None);
            return Ok(Self { destination, out: out.into(), found: None, _lock: None });
        }
        let lock = lock_folder(&job_folder(&folder), format!("cannot work in {}", folder.display()))?;
        if let Some(option) = local_lock_option(&job_folder(&folder)) {
            tracing::warn!(
                "{} is mounted with `{option}`, so its locks hold only on this node; never run one part twice at once",
                folder.display()
            );
        }
        let remote = Remote::new(out)?;
        // A sink whose --parts was forgotten has begun to use the output as its own.
        let is_unopened = is_unfinished(out) && OutputFolder::discard_if_unopened(out)?;
        let mut found = found::read(&remote, &folder, part, command).await?;
        if is_unopened {
            found.output.files.remove("README.md");
        }
        // A sink's work folder has the name of its run.
        let claimed = found.output.claim.as_ref().map(|claim| claim.work_folder.file_name());
        let is_other_sink = command == Command::Sink && claimed.is_some_and(|name| name != folder.file_name());
        let backup = Backup::new(&folder, part);
        match found.decide() {
            Decision::Recall if is_other_sink => return Err(explain(Refusal::ForeignFiles, out, &folder)),
            Decision::Continue => {}
            Decision::StartAnew => work_folder::start_anew(&folder)?,
            Decision::Recall => work_folder::recall(&folder, &remote, &found).await?,
            Decision::Rebuild => work_folder::take_over(&folder, &found)?,
            Decision::Refuse(refusal) => return Err(explain(refusal, out, &folder)),
        }
        let destination = Destination::new(folder, Some(remote), part, found.is_run.then_some(backup));
        Ok(Self { destination, out: out.into(), found: Some(found), _lock: Some(lock) })
    }

    /// The input and the settings that the command must keep, if the run has begun.
    pub fn saved_identity(&self) -> Result<Option<Identity>, Failure> {
        Ok(saved_identity(&self.destination.folder)?.or_else(|| self.identity_of_shards().cloned()))
    }

    fn identity_of_shards(&self) -> Option<&Identity> {
        let found = self.found.as_ref().filter(|found| found.has_paid_work())?;
        found.output.claim.as_ref()?.identity.as_ref()
    }

    /// Fails if the run has begun with other input or settings.
    pub fn ensure_continues(&self, identity: &Identity) -> Result<(), Failure> {
        let Some(saved) = self.saved_identity()? else { return Ok(()) };
        let result = saved.ensure_continued_by(identity, format!("--out {}", self.out.display()));
        result.map_err(|refusal| with_advice(&refusal, &self.out))
    }

    /// Opens the folder to write to. Returns `None` if its run is finished.
    pub fn resume(&self, command: Command, identity: &Identity) -> Result<Option<OutputFolder>, Failure> {
        let folder = OutputFolder::open(&self.destination.folder, command)?;
        self.ensure_continues(identity)?;
        folder.resume(identity)
    }

    /// Claims the output, unless another process has finished the part since it was opened.
    pub async fn take_over(&self) -> Result<(), Failure> {
        if let (Some(remote), Some(found)) = (&self.destination.remote, &self.found) {
            let name = final_name(found.part);
            let manifest = remote.read(&name).await.map_err(|error| unavailable(remote, error))?;
            if manifest.is_some() && !found.output.files.contains_key(&name) {
                let problem = "another process has just finished this work; repeat the command";
                return Err(Failure::Unavailable(format!("--out {}: {problem}", self.out.display())));
            }
        }
        self.destination.take_over().await
    }

    /// Adds the shards and the outcomes that only the output has to an open run.
    pub async fn restore(&self, shards: &mut Shards) -> Result<(), Failure> {
        let Destination { remote: Some(remote), backup: Some(backup), part, .. } = &self.destination else {
            return Ok(());
        };
        let restored = restore::restore(shards, remote, *part, &*backup.lock().await).await;
        restored.map_err(|error| unavailable(remote, error))
    }
}

/// Waits while another process works in `folder`. A scheduler may start a process before the one that it replaces has ended.
pub async fn wait_until_free(folder: &Path, timeout_s: u64) {
    let is_used = || found::is_locked(&job_folder(folder)) || found::is_locked(&state_file(folder, ""));
    if is_used() {
        tracing::warn!("another process works in {}; waiting up to {timeout_s} s for its end", folder.display());
    }
    for _ in (0..timeout_s).take_while(|_| is_used()) {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

fn explain(refusal: Refusal, out: &Path, folder: &Path) -> Failure {
    let work_dir = |folder: &Path| folder.parent().unwrap_or(folder).display().to_string();
    let start = format!("--out {}", out.display());
    match refusal {
        Refusal::OtherOutput(url) => Failure::Usage(format!(
            "{start}: the run in {} goes to {url}; repeat the command with another --work-dir",
            folder.display()
        )),
        Refusal::ForeignFiles => Failure::Usage(format!(
            "{start}: there are files already; choose another place, or continue their run with its --work-dir"
        )),
        Refusal::InUse(other) => {
            Failure::Usage(format!("{start}: another process writes it from {}; stop that one first", other.display()))
        }
        Refusal::NeedsWorkFolder(other) => {
            let advice = format!("put that folder back, and give --work-dir {}", work_dir(&other));
            with_advice(&format!("{start}: its run cannot go on without {}; {advice}", other.display()), out)
        }
    }
}

/// The identity in `folder`, unless that is left from another start. Call it outside of a tokio runtime.
pub fn own_identity(out: &Path, folder: &Path, part: Part, command: Command) -> Result<Option<Identity>, Failure> {
    let saved = saved_identity(folder)?;
    if folder == out || saved.is_none() {
        return Ok(saved);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let found = runtime.block_on(async { found::read(&Remote::new(out)?, folder, part, command).await })?;
    Ok(saved.filter(|_| found.is_work_folder_own()))
}

/// Leaves a part with collected items of this `run` only.
pub fn open_share(division: &Division, run: &str, has_begun: bool) -> anyhow::Result<()> {
    let file = division.own_folder.join("run.json");
    let owner: Option<String> = saved_state::read_json(&file)?;
    match decision::for_share(owner.as_deref(), run, has_begun) {
        ShareDecision::Keep => {}
        ShareDecision::Check => division.forget_verdicts(),
        ShareDecision::CollectAgain => work_folder::remove(&division.own_folder)?,
    }
    fs::create_dir_all(&division.own_folder)?;
    saved_state::replace(&file, &serde_json::to_vec(run)?)
}
