//! `run --parts`: one job makes one part of a run. The jobs share only folders, so they need not run at the same time.

use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::{Args, value_parser};
use records::message::RunOpen;
use runtime::{
    error::Failure,
    format::VERSION,
    manifest::Identity,
    output_folder::{read_manifest, state_file},
    print_note,
    saved_state::with_advice,
    shutdown::CancellationToken,
};
use serde_json::json;
use store::{
    destination::{
        Destination,
        board::{self, PartBoard, PartState},
    },
    identity::derive_run_id,
    items::{division, resume::Corpus},
    part::Part,
    restart::{Places, job_folder},
    run_status::RunStatus,
    sink::{finish, shards::Shards},
};
use tokio::sync::watch;

use super::setup::RunSetup;

// `status` has flags with the same names. These have other ids, so that a settings file or an environment that is meant
// for `status` divides no run.
#[derive(Debug, Args)]
#[command(next_help_heading = "A run in parts")]
pub struct PartArgs {
    /// Divide the run into N parts, which write to the same --out. Each is made by a command of its own, at any time
    #[arg(id = "run_parts", long = "parts", value_name = "N", requires = "run_part", value_parser = value_parser!(u32).range(1..=256))]
    parts: Option<u32>,
    /// The part that this command makes, from 0
    #[arg(id = "run_part", long = "part", value_name = "K", requires = "run_parts")]
    part: Option<u32>,
    /// Each part collects only its share of the input files. The parts compare their functions through this folder or
    /// bucket, which all of them must reach. The output then depends on the number of parts
    #[arg(id = "run_shared_index", long = "shared-index", value_name = "DIR|URL", requires = "run_parts")]
    shared_index: Option<PathBuf>,
    /// With --shared-index: only collect this part's files, without a model and without waiting for other parts
    #[arg(long, requires = "run_shared_index")]
    collect_only: bool,
}

impl PartArgs {
    /// The part that this command makes.
    pub fn part(&self) -> Result<Part, Failure> {
        let number = u64::from(self.part.unwrap_or(0));
        let count = u64::from(self.parts.unwrap_or(1));

        if number >= count {
            return Err(Failure::Usage(format!("--part {number}: must be below --parts {count}")));
        }
        if count == 1 && self.shared_index.is_some() {
            return Err(Failure::Usage("--shared-index needs at least two --parts".into()));
        }
        Ok(Part { number, count })
    }
}

/// Performs the steps that must be coordinated with the other parts, such as checking that the settings agree and
/// reporting this part's status. A run without parts performs the same steps, but writes no status.
pub struct PartJob {
    part: Part,
    out: PathBuf,
    shared_index: Option<PathBuf>,
    collect_only: bool,
    /// Writes this part's status into the output. `None` in a run without parts.
    board: Option<PartBoard>,
}

impl PartJob {
    pub async fn begin(args: &PartArgs, out: &Path, work_folder: &Path) -> Result<Self, Failure> {
        let part = args.part()?;
        let shared_index = args.shared_index.clone();

        let mut board = None;
        if part != Part::WHOLE {
            let has_index_in_output = shared_index.as_ref().is_some_and(|index| index.starts_with(out));
            if has_index_in_output || work_folder.starts_with(out) {
                return Err(Failure::Usage("--shared-index and --work-dir must be outside --out".into()));
            }
            board = Some(PartBoard::open(out, part, shared_index.as_deref()).await?);
        }

        Ok(Self { part, out: out.into(), shared_index, collect_only: args.collect_only, board })
    }

    /// The identity of some part that has begun before this process.
    pub fn earlier_identity(&self) -> Option<Identity> {
        self.board.as_ref()?.earlier_identity.clone()
    }

    /// Turns the identity of a run into the identity of this part of it.
    pub fn identity(&self, run: Identity) -> anyhow::Result<Identity> {
        if self.part == Part::WHOLE {
            return Ok(run);
        }
        self.part.identity(run)?.with(json!({ "shared_index": self.shared_index.is_some() }))
    }

    /// Returns the items of the part. With `--shared-index`, this waits until all parts have collected. With
    /// `--collect-only`, it waits for nobody and returns `None`.
    pub async fn collect(
        &self,
        setup: &RunSetup,
        places: &Places,
        stop: &CancellationToken,
    ) -> Result<Option<Corpus>, Failure> {
        self.join(&setup.items_identity, PartState::Collecting).await?;
        places.take_over().await?;

        if let Some(shared_index) = &self.shared_index {
            return self.collect_share(shared_index, setup, places, stop).await;
        }

        self.tell(PartState::Running).await;
        let index_folder = state_file(&places.destination.folder, "index");
        Ok(Some(open_corpus(setup, &index_folder)?))
    }

    /// Collects only this part's share of the input files, and compares its functions with those of the other parts.
    async fn collect_share(
        &self,
        shared_index: &Path,
        setup: &RunSetup,
        places: &Places,
        stop: &CancellationToken,
    ) -> Result<Option<Corpus>, Failure> {
        let folder = job_folder(&places.destination.folder);
        let has_begun = places.saved_identity()?.is_some();
        let mut division = division::open(shared_index, &setup.items_identity, &folder, has_begun, stop)?;
        // The jobs of the other parts may not be running now.
        division.compares_for_others = true;
        let corpus = open_corpus(setup, &folder.join("index"))?;

        if self.collect_only {
            let missing_parts = tokio::task::spawn_blocking(move || corpus.prepare(&division)).await??;
            self.tell(PartState::Collected).await;
            match missing_parts.len() {
                0 => print_note!("all parts are collected and compared; now run each without --collect-only"),
                count => print_note!("part {} is collected; {count} other parts are not yet", self.part.number),
            }
            return Ok(None);
        }

        let out = self.out.clone();
        let own_number = self.part.number;
        let find_absent = async move |parts: &[u32]| absent_parts(&out, own_number, parts).await;
        let corpus = division::divide(corpus, division, find_absent).await?;

        self.tell(PartState::Running).await;
        Ok(Some(corpus))
    }

    /// Records the complete identity in the output, opens the run, and restores the results that the output already
    /// has. `services` has the settings that are known only once the models and the sandboxes have started, such as the
    /// Python version. Returns the run and its whole identity.
    pub async fn open_run(
        &self,
        setup: &RunSetup,
        services: Identity,
        places: &Places,
        shards: &mut Shards,
    ) -> Result<(RunOpen, Identity), Failure> {
        let identity = setup.identity.with(services)?;
        places.ensure_continues(&identity)?;
        self.join(&identity, PartState::Running).await?;

        finish::begin(shards.folder(), &identity)?;
        places.destination.claim(Some(&identity)).await?;

        let run_id = match shards.run() {
            Some(begun_run) => begun_run.run_id.clone(),
            None => derive_run_id(&identity),
        };
        let run = RunOpen { run_id, seed: identity.seed, shard_size: identity.shard_size, identity: json!(identity) };
        shards.take_over(Some(&identity))?;
        shards.open_run(&run)?;

        if let Some(retry) = &setup.retry {
            tokio::task::block_in_place(|| shards.follow(&retry.earlier_output, retry.first_shard))?;
        }
        places.restore(shards).await?;
        Ok((run, identity))
    }

    /// From now on, the part's status shows the counts from `progress`.
    pub fn follow(&self, progress: watch::Receiver<RunStatus>) {
        if let Some(board) = &self.board {
            board.follow(progress);
        }
    }

    /// Uploads the rest of the part, and tells the other parts how it has ended.
    pub async fn end(&self, mut result: Result<(), Failure>, destination: &Destination) -> Result<(), Failure> {
        if !self.collect_only {
            result = destination.finish_after(result).await;
        }
        let Some(board) = &self.board else { return result };

        if let Err(failure) = &result {
            board.tell_stopped(failure).await;
        } else if !self.collect_only {
            // The error is ignored because this folder exists only with `--shared-index`.
            let _ = fs::remove_dir_all(job_folder(&destination.folder).join(division::OWN_FOLDER));
            board.tell_finished(read_manifest(&destination.folder)?).await;
        }
        result
    }

    /// Tells the other parts that this one has reached `stage` with `identity`. Fails if they have other input or settings.
    async fn join(&self, identity: &Identity, stage: PartState) -> Result<(), Failure> {
        let Some(board) = &self.board else { return Ok(()) };
        board.join(identity, stage).await
    }

    async fn tell(&self, stage: PartState) {
        if let Some(board) = &self.board {
            board.tell(stage).await;
        }
    }
}

fn open_corpus(setup: &RunSetup, index_folder: &Path) -> Result<Corpus, Failure> {
    let mut corpus =
        Corpus::open(setup.listing.inputs.clone(), setup.collect.clone(), &setup.items_identity, index_folder)?;
    corpus.given_functions = setup.retry.as_ref().map(|retry| retry.functions.clone());
    Ok(corpus)
}

/// Returns those of `parts` that have begun and no longer collect. The shared index will get nothing more from them.
async fn absent_parts(out: &Path, own_number: u64, parts: &[u32]) -> Result<Vec<u32>, Failure> {
    let statuses = board::read_all(out).await?;
    if !statuses.contains_key(&own_number) {
        return Err(Failure::Usage(format!("--out {} was deleted; repeat the command", out.display())));
    }

    let mut absent = Vec::new();
    for &part in parts {
        let Some(status) = statuses.get(&u64::from(part)) else { continue };
        if status.stage == PartState::Collecting {
            continue;
        }

        let has_other_version = status.identity.version.as_deref() != Some(VERSION);
        if status.outcomes > 0 && has_other_version {
            let problem =
                format!("--shared-index has lost part {part}, which another version collected; put the index back");
            return Err(with_advice(&problem, out));
        }
        absent.push(part);
    }
    Ok(absent)
}
