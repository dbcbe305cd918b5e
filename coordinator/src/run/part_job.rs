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
use tokio::sync::watch;

use super::setup::Setup;
use crate::{
    destination::{
        Destination,
        board::{self, Board, Stage},
    },
    identity,
    items::{
        division::{self, Waiting},
        resume::Corpus,
    },
    part::Part,
    progress::run_status::RunStatus,
    restart::{Places, job_folder},
    sink::{finish, shards::Shards},
};

// The ids differ from those of a fleet's flags, so that `run` can go on sharing a fleet's settings file and variables.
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
    pub fn part(&self) -> Result<Part, Failure> {
        let (number, count) = (self.part.unwrap_or(0).into(), self.parts.unwrap_or(1).into());
        if number >= count {
            return Err(Failure::Usage(format!("--part {number}: must be below --parts {count}")));
        }
        if count == 1 && self.shared_index.is_some() {
            return Err(Failure::Usage("--shared-index needs at least two --parts".into()));
        }
        Ok(Part { number, count })
    }
}

/// The name of the work folder of a run or its part.
pub fn work_name(part: Part) -> String {
    if part == Part::WHOLE { "run".into() } else { format!("run.part-{}-of-{}", part.number, part.count) }
}

/// What a process has to do because its run has parts. Without parts, that is nothing.
pub struct PartJob {
    part: Part,
    out: PathBuf,
    shared_index: Option<PathBuf>,
    collect_only: bool,
    /// `None` without parts.
    board: Option<Board>,
}

impl PartJob {
    pub async fn begin(args: &PartArgs, out: &Path, work_folder: &Path) -> Result<Self, Failure> {
        let part = args.part()?;
        let shared_index = args.shared_index.clone();
        let mut board = None;
        if part != Part::WHOLE {
            if shared_index.as_ref().is_some_and(|shared| shared.starts_with(out)) || work_folder.starts_with(out) {
                return Err(Failure::Usage("--shared-index and --work-dir must be outside --out".into()));
            }
            board = Some(Board::open(out, part, shared_index.as_deref()).await?);
        }
        Ok(Self { part, out: out.into(), shared_index, collect_only: args.collect_only, board })
    }

    /// The identity of some part that has begun before.
    pub fn earlier_identity(&self) -> Option<Identity> {
        self.board.as_ref()?.earlier.clone()
    }

    /// The identity of this part of a run.
    pub fn identity(&self, run: Identity) -> anyhow::Result<Identity> {
        if self.part == Part::WHOLE {
            return Ok(run);
        }
        self.part.identity(run)?.with(json!({ "shared_index": self.shared_index.is_some() }))
    }

    /// Tells the other parts of these settings. Fails if they have other ones.
    pub async fn join(&self, identity: &Identity, stage: Stage) -> Result<(), Failure> {
        let Some(board) = &self.board else { return Ok(()) };
        board.join(identity, stage).await
    }

    /// The part's status has these counts from now on.
    pub fn follow(&self, progress: watch::Receiver<RunStatus>) {
        if let Some(board) = &self.board {
            board.follow(progress);
        }
    }

    async fn tell(&self, stage: Stage) {
        if let Some(board) = &self.board {
            board.tell(stage).await;
        }
    }

    /// The items of the part. With `--shared-index`, this waits until all parts have collected. With `--collect-only`, it
    /// waits for nobody and returns `None`.
    pub async fn collect(
        &self,
        setup: &Setup,
        places: &Places,
        stop: &CancellationToken,
    ) -> Result<Option<Corpus>, Failure> {
        self.join(&setup.collected, Stage::Collecting).await?;
        places.take_over().await?;
        let work_folder = &places.destination.folder;
        let open =
            |index: &Path| Corpus::open(setup.listing.inputs.clone(), setup.collect.clone(), &setup.collected, index);
        let Some(shared) = &self.shared_index else {
            self.tell(Stage::Running).await;
            return Ok(Some(open(&state_file(work_folder, "index"))?));
        };
        let folder = job_folder(work_folder);
        let has_begun = places.saved_identity()?.is_some();
        let mut division = division::open(shared, &setup.collected, &folder, has_begun, stop)?;
        division.compares_for_others = true; // they may not run at this time
        let corpus = open(&folder.join("index"))?;
        if self.collect_only {
            let missing = tokio::task::spawn_blocking(move || corpus.prepare(&division)).await??;
            self.tell(Stage::Collected).await;
            match missing.len() {
                0 => print_note!("all parts are collected and compared; now run each without --collect-only"),
                count => print_note!("part {} is collected; {count} other parts are not yet", self.part.number),
            }
            return Ok(None);
        }
        let (out, own) = (self.out.clone(), self.part.number);
        let absent = async move |parts: &[u32]| absent_parts(&out, own, parts).await;
        let corpus = division::divide(corpus, division, Waiting::default(), absent).await?;
        self.tell(Stage::Running).await;
        Ok(Some(corpus))
    }

    /// Binds the output to the whole identity, with that of the `services`, and opens the run.
    pub async fn open_run(
        &self,
        setup: &Setup,
        services: Identity,
        places: &Places,
        shards: &mut Shards,
    ) -> Result<(RunOpen, Identity), Failure> {
        let identity = setup.identity.with(&services)?;
        let comparable = setup.comparable.with(services)?;
        places.ensure_continues(&comparable)?;
        self.join(&identity, Stage::Running).await?;
        finish::begin(shards.folder(), &comparable)?;
        places.destination.claim(Some(&identity)).await?;
        let run = RunOpen {
            run_id: shards.run().map_or_else(|| identity::derive_run_id(&identity), |run| run.run_id.clone()),
            seed: identity.seed,
            shard_size: identity.shard_size,
            identity: json!(identity),
        };
        shards.take_over(Some(&identity))?;
        shards.open_run(&run)?;
        places.restore(shards).await?;
        Ok((run, identity))
    }

    /// Uploads the rest of a finished part, and says how the part has ended.
    pub async fn end(&self, mut result: Result<(), Failure>, destination: &Destination) -> Result<(), Failure> {
        if !self.collect_only {
            result = destination.finish_after(result).await;
        }
        match (&self.board, &result) {
            (Some(board), Err(failure)) => board.tell_stopped(failure).await,
            (Some(board), Ok(())) if !self.collect_only => {
                let share = job_folder(&destination.folder).join(division::OWN_FOLDER);
                let _ = fs::remove_dir_all(share); // only --shared-index makes it
                board.tell_finished(read_manifest(&destination.folder)?).await;
            }
            _ => {}
        }
        result
    }
}

/// Those of these parts that have begun, and no longer collect. The shared index will get nothing more from them.
async fn absent_parts(out: &Path, own: u64, parts: &[u32]) -> Result<Vec<u32>, Failure> {
    let all = board::read_all(out).await?;
    if !all.contains_key(&own) {
        return Err(Failure::Usage(format!("--out {} was deleted; repeat the command", out.display())));
    }
    let mut absent = Vec::new();
    for part in parts {
        let Some(status) = all.get(&u64::from(*part)).filter(|status| status.stage != Stage::Collecting) else {
            continue;
        };
        if status.outcomes > 0 && status.identity.version.as_deref() != Some(VERSION) {
            let problem =
                format!("--shared-index has lost part {part}, which another version collected; put the index back");
            return Err(with_advice(&problem, out));
        }
        absent.push(*part);
    }
    Ok(absent)
}
