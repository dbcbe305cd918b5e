//! `case2code compare`: compares two runs, or tests whether two evaluations differ by more than chance.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
};

use clap::Args;
use evaluate::compare::compare;
use inspect::compare::{RunComparison, StoredRun};
use runtime::{command::print, error::Failure, output_folder::is_evaluation};
use serde::Serialize;
use store::snapshot::Readable;

#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Output of `run`, `eval` or `benchmark`
    #[arg(value_name = "A")]
    first: PathBuf,
    /// A second output of the same kind, with the same functions or tasks
    #[arg(value_name = "B")]
    second: PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl CompareArgs {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let Self { first, second, .. } = self;
        match (is_evaluation(first), is_evaluation(second)) {
            (true, true) => self.print(&compare(first, second)?),
            (false, false) => self.print(&tokio::task::block_in_place(|| compare_runs(first, second))?),
            // This says what the other folder lacks.
            _ => compare(first, second).map(drop),
        }
    }

    fn print(&self, comparison: &(impl Display + Serialize)) -> Result<(), Failure> {
        if self.json {
            print(&format!("{:#}\n", serde_json::json!(comparison)))
        } else {
            print(&comparison.to_string())
        }
    }
}

fn compare_runs(first: &Path, second: &Path) -> Result<RunComparison, Failure> {
    let open = |named| Readable::of(&remote::local_path(named, remote::Needed::Tables)?);
    let first_readable = open(first)?;
    let second_readable = open(second)?;
    RunComparison::of(stored_run(first, &first_readable)?, stored_run(second, &second_readable)?)
}

fn stored_run<'a>(named: &'a Path, readable: &'a Readable) -> Result<StoredRun<'a>, Failure> {
    let counts_so_far = readable.is_unfinished().then(|| readable.counts()).transpose()?;
    Ok(StoredRun { named, path: &readable.path, counts_so_far })
}
