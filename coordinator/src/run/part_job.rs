//! `run --parts`: one job makes one part of a run. The jobs share only folders, so they need not run at the same time.

use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::{Args, value_parser};
use collect::{CollectSettings, Division, Input};
use runtime::{
    error::Failure,
    lock_file::{LockFile, local_lock_option},
    manifest::Identity,
    output_folder::read_manifest,
    print_note,
    saved_state::lock_folder,
    shutdown::CancellationToken,
};
use serde_json::json;

use crate::{
    destination::board::{Board, Stage},
    division::{self, Waiting},
    part::Part,
    resume::Corpus,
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
    pub collect_only: bool,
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

/// The process that makes a part. No other one works on it meanwhile.
pub struct PartJob {
    part: Part,
    shared_index: Option<PathBuf>,
    /// Has the lock, and what the part has collected. The work folder is not locked while its last files are uploaded.
    folder: PathBuf,
    pub board: Board,
    _lock: LockFile,
}

impl PartJob {
    /// `None` for a run without parts.
    pub async fn begin(args: &PartArgs, out: &Path, work_folder: &Path) -> Result<Option<Self>, Failure> {
        let part = args.part()?;
        if part == Part::WHOLE {
            return Ok(None);
        }
        if args.shared_index.as_ref().is_some_and(|shared| shared.starts_with(out)) || work_folder.starts_with(out) {
            return Err(Failure::Usage("--shared-index and --work-dir must be outside --out".into()));
        }
        let folder = work_folder.with_added_extension("job");
        let lock = lock_folder(&folder, format!("cannot begin part {} in {}", part.number, work_folder.display()))?;
        if let Some(option) = local_lock_option(&folder) {
            tracing::warn!(
                "{} is mounted with `{option}`, so its locks hold only on this node; never run one part twice at once",
                folder.display()
            );
        }
        let board = Board::open(out, part, args.shared_index.as_deref()).await?;
        Ok(Some(Self { part, shared_index: args.shared_index.clone(), folder, board, _lock: lock }))
    }

    /// The identity of this part of a run.
    pub fn identity(&self, run: Identity) -> anyhow::Result<Identity> {
        self.part.identity(run)?.with(json!({ "shared_index": self.shared_index.is_some() }))
    }

    /// The items of the part, or `None` without `--shared-index`. This waits until all parts have collected.
    pub async fn share(
        &self,
        inputs: &[Input],
        settings: &CollectSettings,
        identity: &Identity,
        stop: &CancellationToken,
    ) -> Result<Option<Corpus>, Failure> {
        let Some((corpus, division)) = self.division(inputs, settings, identity, stop)? else { return Ok(None) };
        division::divide(corpus, division, Waiting::default()).await.map(Some)
    }

    /// `--collect-only`.
    pub async fn collect(
        &self,
        inputs: &[Input],
        settings: &CollectSettings,
        identity: &Identity,
        stop: &CancellationToken,
    ) -> Result<(), Failure> {
        let Some((corpus, division)) = self.division(inputs, settings, identity, stop)? else { return Ok(()) };
        let missing = tokio::task::spawn_blocking(move || corpus.prepare(&division)).await??;
        self.board.tell(Stage::Collected).await;
        match missing.len() {
            0 => print_note!("all parts are collected and compared; now run each without --collect-only"),
            count => print_note!("part {} is collected; {count} other parts are not yet", self.part.number),
        }
        Ok(())
    }

    fn division(
        &self,
        inputs: &[Input],
        settings: &CollectSettings,
        identity: &Identity,
        stop: &CancellationToken,
    ) -> Result<Option<(Corpus, Division)>, Failure> {
        let Some(shared) = &self.shared_index else { return Ok(None) };
        // The other parts may not run at this time.
        let division = Division { compares_for_others: true, ..division::open(shared, identity, &self.folder, stop)? };
        let corpus = Corpus::open(inputs.to_vec(), settings.clone(), identity, &self.folder.join("index"))?;
        Ok(Some((corpus, division)))
    }

    /// Says that the part is finished, and deletes what it has collected. An earlier job may have been killed before that.
    pub async fn finish(&self, work_folder: &Path) -> Result<(), Failure> {
        let _ = fs::remove_dir_all(self.folder.join(division::OWN_FOLDER)); // only --shared-index makes it
        self.board.tell_finished(read_manifest(work_folder)?).await;
        Ok(())
    }
}
