//! Opens the places in which a run keeps state, and makes sure that the run uses only its own state.
//!
//! The output determines which run is being continued. If the output is deleted, the state in all other places is
//! ignored.
//!
//! A run may write into a work folder first, and move each shard to the output later. It then puts a claim into the
//! output, which names the work folder and a *start*. The start is an id that the work folder stores too.
//!
//! | place | how it names its run |
//! | --- | --- |
//! | the output | by its identity, and by a claim for each work folder |
//! | the work folder | by the start in that claim |
//! | the shared index, and a part's share of the items | by a hash of the input and the settings |
//! | the folder `--batch-dir` | not at all: each result has the hash of its whole request |
//!
//! - `inspection` reads what the output and the work folder say.
//! - `decision` decides whether to continue, to make something again, or to refuse.
//! - `work_folder` carries that decision out. `restore` then takes over the shards and the backup in the output.
//! - [`changed_input`] explains a refusal because of other input files, and [`advice`] names the cheapest way to go on.

pub mod advice;
pub mod changed_input;
pub(crate) mod decision;
mod inspection;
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

use self::decision::{RestartDecision, RestartRefusal, ShareDecision, StoredState};
pub use self::inspection::{is_locked, job_folder};
use crate::{
    compat,
    destination::{
        Destination,
        claim::Claim,
        names::final_name,
        remote::{Remote, unavailable},
    },
    part::Part,
    sink::shards::Shards,
};

/// The output of a run, and its work folder if it has one. That folder is locked while this value lives.
pub struct Places {
    /// Where the run is written.
    pub destination: Destination,
    /// The value of `--out`.
    out: PathBuf,
    /// What the output and the work folder held when they were opened. `None` if there is no work folder.
    stored: Option<StoredState>,
    _lock: Option<LockFile>,
}

impl Places {
    /// Opens the output `out`. `folder` is where the command writes: a work folder, or `out` itself.
    ///
    /// Afterwards, a work folder holds no state of any other run than the one in `out`. Nothing in the output changes
    /// before the settings are checked.
    pub async fn open(out: &Path, folder: PathBuf, part: Part) -> Result<Self, Failure> {
        if folder == out {
            let destination = Destination::new(folder, None, part);
            return Ok(Self { destination, out: out.into(), stored: None, _lock: None });
        }

        let lock = lock_work_folder(&folder)?;
        let remote = Remote::new(out)?;

        let mut stored = inspection::read(&remote, &folder, part).await?;
        if let Some(earlier) = work_folder::earlier_folder(&folder, &stored)
            && compat::sinks::move_work_folder(&earlier, &folder)
        {
            stored = inspection::read(&remote, &folder, part).await?;
        }

        match stored.decide() {
            RestartDecision::Continue => {}
            RestartDecision::StartAnew => work_folder::start_anew(&folder)?,
            RestartDecision::Recall => work_folder::recall(&folder, &remote, &stored).await?,
            RestartDecision::Rebuild => work_folder::take_over(&folder, &stored)?,
            RestartDecision::Refuse(refusal) => return Err(explain(refusal, out, &folder)),
        }

        let destination = Destination::new(folder, Some(remote), part);
        Ok(Self { destination, out: out.into(), stored: Some(stored), _lock: Some(lock) })
    }

    /// Returns the input and the settings that the command must keep, or `None` if the run has not begun.
    pub fn saved_identity(&self) -> Result<Option<Identity>, Failure> {
        let in_folder = saved_identity(&self.destination.folder)?;
        Ok(in_folder.or_else(|| self.claimed_identity().cloned()))
    }

    /// Returns the identity in the output's claim. The command must match that identity only if the output has shards
    /// or a backup of this part, so the result is `None` otherwise.
    fn claimed_identity(&self) -> Option<&Identity> {
        let stored = self.stored.as_ref()?;
        if !stored.has_paid_work() {
            return None;
        }
        stored.output.claim.as_ref()?.identity.as_ref()
    }

    /// Fails if the run has begun with other input or other settings.
    pub fn ensure_continues(&self, identity: &Identity) -> Result<(), Failure> {
        let Some(saved) = self.saved_identity()? else { return Ok(()) };

        let location = format!("--out {}", self.out.display());
        saved.ensure_continued_by(identity, location).map_err(|refusal| with_advice(&refusal, &self.out))
    }

    /// Locks the folder of a run that has begun, so that `status` sees it running while its input is listed.
    pub fn lock_begun_run(&self) -> Result<Option<OutputFolder>, Failure> {
        let folder = &self.destination.folder;
        is_unfinished(folder).then(|| OutputFolder::open(folder, Command::Run)).transpose()
    }

    /// Opens the folder to write to, unless it is `locked` already. Returns `None` if its run is finished.
    pub fn resume(&self, locked: Option<OutputFolder>, identity: &Identity) -> Result<Option<OutputFolder>, Failure> {
        let folder = match locked {
            Some(folder) => folder,
            None => OutputFolder::open(&self.destination.folder, Command::Run)?,
        };
        self.ensure_continues(identity)?;
        folder.resume(identity)
    }

    /// Claims the output, and takes the state files of its backup. Fails if another process has finished the part since
    /// the output was opened.
    pub async fn take_over(&self) -> Result<(), Failure> {
        if let Some(remote) = &self.destination.remote
            && let Some(stored) = &self.stored
        {
            let final_file = final_name(stored.part);
            let was_finished = stored.output.files.contains_key(&final_file);
            let is_finished = remote.read(&final_file).await.map_err(|error| unavailable(remote, error))?.is_some();
            if is_finished && !was_finished {
                let problem = "another process has just finished this work; repeat the command";
                return Err(Failure::Unavailable(format!("--out {}: {problem}", self.out.display())));
            }
        }

        self.destination.take_over().await
    }

    /// Restores into `shards` the results that are in the output but missing from the work folder.
    pub async fn restore(&self, shards: &mut Shards) -> Result<(), Failure> {
        let Destination { remote: Some(remote), backup, part, .. } = &self.destination else {
            return Ok(());
        };

        let backup = backup.lock().await;
        restore::restore(shards, remote, *part, &backup).await.map_err(|error| unavailable(remote, error))
    }
}

fn lock_work_folder(folder: &Path) -> Result<LockFile, Failure> {
    let lock_place = job_folder(folder);
    let lock = lock_folder(&lock_place, format!("cannot work in {}", folder.display()))?;

    if let Some(option) = local_lock_option(&lock_place) {
        tracing::warn!(
            "{} is mounted with `{option}`, so its locks hold only on this node; never run one part twice at once",
            folder.display()
        );
    }
    Ok(lock)
}

/// Waits for up to `timeout_s` seconds while another process works in `folder`.
///
/// This is needed because a scheduler may start a process before the process that it replaces has ended.
pub async fn wait_until_free(folder: &Path, timeout_s: u64) {
    let is_used = || is_locked(&job_folder(folder)) || is_locked(&state_file(folder, ""));
    if is_used() {
        tracing::warn!("another process works in {}; waiting up to {timeout_s} s for its end", folder.display());
    }

    for _ in 0..timeout_s {
        if !is_used() {
            return;
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// Turns a refusal into an error that tells the user what to do.
fn explain(refusal: RestartRefusal, out: &Path, work_folder: &Path) -> Failure {
    let location = format!("--out {}", out.display());
    match refusal {
        RestartRefusal::OtherOutput(url) => Failure::Usage(format!(
            "{location}: the run in {} goes to {url}; repeat the command with another --work-dir",
            work_folder.display()
        )),
        RestartRefusal::ForeignFiles => Failure::Usage(format!(
            "{location}: there are files already; choose another place, or continue their run with its --work-dir"
        )),
        RestartRefusal::InUse(other) => Failure::Usage(format!(
            "{location}: another process writes it from {}; stop that one first",
            other.display()
        )),
        RestartRefusal::NeedsWorkFolder(needed) => {
            let work_dir = needed.parent().unwrap_or(&needed);
            let advice = format!("put that folder back, and give --work-dir {}", work_dir.display());
            with_advice(&format!("{location}: its run cannot go on without {}; {advice}", needed.display()), out)
        }
    }
}

/// Returns the identity that is saved in `folder`, unless that is a work folder that does not belong to the run in `out`.
///
/// This starts its own tokio runtime, so it must be called outside of one.
pub fn own_identity(out: &Path, folder: &Path, part: Part) -> Result<Option<Identity>, Failure> {
    let saved = compat::sinks::identity_with_workers(folder)?;
    if folder == out {
        return Ok(saved);
    }

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let remote = runtime.block_on(async { Remote::new(out) })?;
    if saved.is_none() {
        let claim = runtime.block_on(Claim::read(&remote, part))?;
        return match claim.and_then(|claim| work_folder::find_claiming_folder(folder, &claim)) {
            Some(earlier) if compat::sinks::is_folder_of_sink(&earlier) => {
                compat::sinks::identity_with_workers(&earlier)
            }
            _ => Ok(None),
        };
    }

    let stored = runtime.block_on(inspection::read(&remote, folder, part))?;
    if stored.work_folder_belongs_to_output() { Ok(saved) } else { Ok(None) }
}

/// Prepares the folder with the items that a part collects for `--shared-index`. Items of another run are deleted.
///
/// `run` names the run and the part. `has_begun` says whether the part has published items already. If not, it
/// reads again which of its items are duplicates. See [`collect::Division`].
pub fn open_share(division: &Division, run: &str, has_begun: bool) -> anyhow::Result<()> {
    let owner_file = division.own_folder.join("run.json");
    let owner: Option<String> = saved_state::read_json(&owner_file)?;
    match decision::for_share(owner.as_deref(), run, has_begun) {
        ShareDecision::Keep => {}
        ShareDecision::Check => division.forget_verdicts(),
        ShareDecision::CollectAgain => work_folder::remove(&division.own_folder)?,
    }

    fs::create_dir_all(&division.own_folder)?;
    saved_state::replace(&owner_file, &serde_json::to_vec(run)?)
}
