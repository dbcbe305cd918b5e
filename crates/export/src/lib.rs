//! `case2code export`: writes the files with which verl or slime train on prompts or episodes. Both are frameworks for
//! reinforcement learning. In an episode, the model may call the hidden function with tools before it answers.
//!
//! `tasks` reads the samples that are fit for training, and `verl` and `slime` write them. This file replaces an earlier
//! export by the new one.

mod slime;
mod tasks;
mod verl;

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
};

use clap::ValueEnum;
use dataset::input::Dataset;
use runtime::{command::print, error::Failure, lock_file::LockFile, print_note};

use self::tasks::{ExportSplit, SplitSizes, TaskCounts};

/// All files that an export may have, for either trainer.
const OWN_FILES: [&str; 6] =
    ["train.parquet", "validation.parquet", "tools.yaml", "case2code.yaml", "train.jsonl", "validation.jsonl"];
/// The new files are written to this subfolder, so that a failure leaves the earlier ones as they are.
const UNFINISHED: &str = ".new";
/// An empty file that marks a folder as an export. It is also the lock file.
const MARK: &str = ".case2code-export";

/// A framework for reinforcement learning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[expect(missing_docs, reason = "the help would list each value on a line of its own")]
pub enum Trainer {
    Verl,
    Slime,
}

/// The flags of `export`. All paths are local.
pub struct ExportCommand {
    /// Datasets of samples or of episodes.
    pub inputs: Vec<PathBuf>,
    /// The trainer that is to read the files.
    pub trainer: Trainer,
    /// The output folder.
    pub out: PathBuf,
}

impl ExportCommand {
    /// Writes the files, and prints how to train with them.
    pub fn run(&self) -> Result<(), Failure> {
        let datasets: Vec<Dataset> =
            self.inputs.iter().map(|path| Dataset::open_finished(path)).collect::<Result<_, _>>()?;
        let (out, _lock) = self.open_folder()?;

        // A process that was killed may have left this folder. Usually there is none, so an error in removing it is
        // ignored.
        let staging = out.join(UNFINISHED);
        let _ = fs::remove_dir_all(&staging);
        fs::create_dir(&staging)?;

        let result = self.export(&datasets, &staging, &out);
        fs::remove_dir_all(staging)?;
        result
    }

    /// Creates and locks the output folder, and returns its absolute path. It must be empty, or hold an earlier export.
    fn open_folder(&self) -> Result<(PathBuf, LockFile), Failure> {
        let refusal = |problem: String| Failure::Usage(format!("--out {}: {problem}", self.out.display()));

        let entries = fs::create_dir_all(&self.out).and_then(|()| fs::read_dir(&self.out));
        let has_files = entries.map_err(|error| refusal(error.to_string()))?.next().is_some();
        if has_files && !self.out.join(MARK).exists() {
            return Err(refusal("it has other files; choose a new folder".into()));
        }

        let lock = LockFile::take(&self.out.join(MARK)).map_err(|error| refusal(error.to_string()))?;
        Ok((self.out.canonicalize()?, lock))
    }

    /// Writes all files to `staging`, moves them to `out`, and prints how to train with them.
    fn export(&self, datasets: &[Dataset], staging: &Path, out: &Path) -> Result<(), Failure> {
        let train = self.write_split(datasets, ExportSplit::Train, staging)?;
        let validation = self.write_split(datasets, ExportSplit::Validation, staging)?;
        if train == 0 && validation > 0 {
            return Err(Failure::Usage(format!(
                "all {validation} samples are held out for validation, so nothing is left to train on; add a dataset with training samples"
            )));
        }
        if train == 0 {
            return Err(Failure::Usage("the input has no samples that are fit for training".into()));
        }
        print_note!("{train} tasks for training and {validation} for validation are in {}", self.out.display());

        let sizes = SplitSizes { train, validation };
        let instructions = match self.trainer {
            Trainer::Slime => slime::instructions(out),
            Trainer::Verl => {
                verl::write_settings(sizes, staging, out)?;
                verl::instructions(out)
            }
        };

        replace_earlier_export(staging, out)?;
        print(&instructions)
    }

    /// Writes the file of one split, and returns the number of its tasks. A split without tasks gets no file.
    fn write_split(&self, datasets: &[Dataset], split: ExportSplit, folder: &Path) -> Result<u64, Failure> {
        let unfinished = folder.join("split");
        let file = File::create(&unfinished)?;
        let (counts, extension) = match self.trainer {
            Trainer::Verl => (verl::write_tasks(file, datasets, split)?, "parquet"),
            Trainer::Slime => (slime::write_tasks(file, datasets, split)?, "jsonl"),
        };

        let TaskCounts { written, left_out } = counts;
        if left_out > 0 {
            print_note!(
                "{left_out} samples are left out, because they are fit only for episodes; `make-episodes` takes them"
            );
        }

        if written > 0 {
            fs::rename(unfinished, folder.join(format!("{}.{extension}", split.name())))?;
        } else {
            fs::remove_file(unfinished)?;
        }
        Ok(written)
    }
}

/// Moves the files from `staging` to `out`, and deletes the files of an earlier export that the new export does not
/// have.
fn replace_earlier_export(staging: &Path, out: &Path) -> std::io::Result<()> {
    for name in OWN_FILES {
        let new = staging.join(name);
        let old = out.join(name);
        if new.exists() {
            fs::rename(new, old)?;
        } else if old.exists() {
            fs::remove_file(old)?;
        }
    }
    Ok(())
}
