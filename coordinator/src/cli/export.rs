//! `case2code export`: writes the files with which verl or slime train on prompts or episodes. Both are frameworks for
//! reinforcement learning. In an episode, the model may call the hidden function with tools before it answers.

use std::{
    fs::{self, File},
    io::BufWriter,
    path::{Path, PathBuf},
};

use clap::{Args, ValueEnum};
use dataset::{
    input::Dataset,
    output::trainers::{VerlWriter, write_for_slime},
};
use evaluate::{make_episodes::chat_tools, reward::Task};
use records::Sample;
use runtime::{error::Failure, lock_file::LockFile, print_note};
use serde_json::{Value, json};

use crate::command::{Context, download, print, run_blocking, shell_word};

/// verl's settings, with placeholders for our files.
const VERL_SETTINGS: &str = include_str!("verl.yaml");
/// All files that an export may have, for either trainer.
const OWN_FILES: [&str; 6] =
    ["train.parquet", "validation.parquet", "tools.yaml", "case2code.yaml", "train.jsonl", "validation.jsonl"];
/// The new files are written to this subfolder, so that a failure leaves the earlier ones as they are.
const UNFINISHED: &str = ".new";
/// An empty file that marks a folder as an export. It is also the lock file.
const MARK: &str = ".case2code-export";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Trainer {
    Verl,
    Slime,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Samples, or rows of `make-episodes`. Several may be mixed
    #[arg(id = "datasets", value_name = "DATASET", required = true)]
    inputs: Vec<PathBuf>,
    /// The trainer that is to read the files
    #[arg(long = "for", value_enum)]
    trainer: Trainer,
    /// Output folder. An earlier export in it is replaced
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
}

impl ExportArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        download(&mut self.inputs, remote::Needed::Samples, context).await?;
        run_blocking(move || self.write(), &context.stop).await
    }

    fn write(&self) -> Result<(), Failure> {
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
        if train + validation == 0 {
            return Err(Failure::Usage("the input has no samples that are fit for training".into()));
        }
        print_note!("{train} tasks for training and {validation} for validation are in {}", self.out.display());

        let sizes = SplitSizes { train, validation };
        let instructions = match self.trainer {
            Trainer::Slime => instructions_for_slime(sizes, out),
            Trainer::Verl => {
                fs::write(staging.join("tools.yaml"), tools_for_verl())?;
                fs::write(staging.join("case2code.yaml"), settings_for_verl(sizes, out))?;
                instructions_for_verl(out)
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
            Trainer::Verl => (write_parquet_for_verl(file, datasets, split)?, "parquet"),
            Trainer::Slime => (write_lines_for_slime(file, datasets, split)?, "jsonl"),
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

#[derive(Clone, Copy, PartialEq, Eq)]
enum ExportSplit {
    Train,
    Validation,
}

impl ExportSplit {
    fn name(self) -> &'static str {
        match self {
            Self::Train => "train",
            Self::Validation => "validation",
        }
    }
}

/// The number of tasks in each split.
#[derive(Clone, Copy)]
struct SplitSizes {
    train: u64,
    validation: u64,
}

/// What has become of the samples of one split.
#[derive(Default)]
struct TaskCounts {
    written: u64,
    /// The number of samples that were skipped because they are marked `episodes_only`, but are not episodes.
    left_out: u64,
}

fn write_parquet_for_verl(file: File, datasets: &[Dataset], split: ExportSplit) -> Result<TaskCounts, Failure> {
    let mut writer = VerlWriter::new(file)?;
    let counts = write_each_task(datasets, split, |sample| {
        let tools = tools_of(sample);
        let tool_names = Vec::from_iter(tools.iter().filter_map(|tool| tool["function"]["name"].as_str()));
        Ok(writer.add(sample, &tool_names)?)
    })?;

    writer.finish()?;
    Ok(counts)
}

fn write_lines_for_slime(file: File, datasets: &[Dataset], split: ExportSplit) -> Result<TaskCounts, Failure> {
    let mut writer = BufWriter::new(file);
    let counts = write_each_task(datasets, split, |sample| {
        if sample.is_episode() {
            return Err(Failure::Usage("slime needs code of its own to play episodes; export the samples".into()));
        }
        Ok(write_for_slime(&mut writer, sample)?)
    })?;

    writer.into_inner().map_err(anyhow::Error::from)?.sync_all()?;
    Ok(counts)
}

/// Calls `write` for each sample of the split that is fit for training.
fn write_each_task(
    datasets: &[Dataset],
    split: ExportSplit,
    mut write: impl FnMut(&Sample) -> Result<(), Failure>,
) -> Result<TaskCounts, Failure> {
    let wants_validation = split == ExportSplit::Validation;

    let mut counts = TaskCounts::default();
    for row in datasets.iter().flat_map(Dataset::samples) {
        let (sample, is_for_validation) = row?;
        if is_for_validation != wants_validation {
            continue;
        }
        if sample.traits.episodes_only && !sample.is_episode() {
            counts.left_out += 1;
            continue;
        }

        // A task that cannot be scored would end the training later, so it is refused now.
        let no_answer = "";
        if let Err(problem) = Task::of(&sample, no_answer).check() {
            return Err(Failure::Usage(format!("{}: {problem}", sample.id)));
        }
        write(&sample)?;
        counts.written += 1;
    }
    Ok(counts)
}

/// The tools that the model may use for this task. Only an episode has any.
fn tools_of(sample: &Sample) -> Vec<Value> {
    if !sample.is_episode() {
        return Vec::new();
    }

    // `chat_tools` takes the numbers of calls and checks that the model may make. Our caller needs only the names of
    // the tools, so 1 can stand for any number above 0.
    let has_budget = |name: &str| sample.published.get(name).is_some_and(|count| *count != 0);
    chat_tools(u32::from(has_budget("max_calls")), u32::from(has_budget("max_checks")))
}

/// The text of `tools.yaml`, which lists all tools that an episode may have. It is JSON, which is valid YAML.
fn tools_for_verl() -> String {
    let entry_for = |schema| {
        json!({
            "class_name": "case2code.verl_tool.HiddenFunctionTool",
            "config": { "type": "native" },
            "tool_schema": schema,
        })
    };
    let tools: Value = chat_tools(1, 1).into_iter().map(entry_for).collect();
    format!("{:#}\n", json!({ "tools": tools }))
}

/// The text of `case2code.yaml`. It has the paths that the files will have once they are moved to `out`. If one split
/// has no tasks, the file of the other one takes its place.
fn settings_for_verl(sizes: SplitSizes, out: &Path) -> String {
    let has_train = sizes.train > 0;
    let has_validation = sizes.validation > 0;
    let quoted_path = |name: &str| json!(out.join(name)).to_string();

    // verl drops tasks whose prompts are too long, and the rest must still fill a batch. So a batch has at most half of
    // the tasks, and at most 64. The size is rounded down to a power of two, which suits the usual numbers of GPUs.
    let training_tasks = if has_train { sizes.train } else { sizes.validation };
    let max_batch_size = (training_tasks / 2).clamp(1, 64);
    let batch_size = 1_u64 << max_batch_size.ilog2();

    VERL_SETTINGS
        .replace("$BATCH", &batch_size.to_string())
        .replace("$MINI_BATCH", &batch_size.min(32).to_string())
        .replace("$TEST_FREQ", if has_validation { "50" } else { "-1" })
        .replace("$TRAIN", &quoted_path(if has_train { "train.parquet" } else { "validation.parquet" }))
        .replace("$VALIDATION", &quoted_path(if has_validation { "validation.parquet" } else { "train.parquet" }))
        .replace("$VALIDATES", &(has_train && has_validation).to_string())
        .replace("$TOOLS", &quoted_path("tools.yaml"))
}

fn instructions_for_verl(out: &Path) -> String {
    format!(
        "Add your model and GPUs to this command:\n  python -m verl.trainer.main_ppo --config-path {} --config-name case2code \
         actor_rollout_ref.model.path=MODEL\n",
        shell_word(out)
    )
}

fn instructions_for_slime(sizes: SplitSizes, out: &Path) -> String {
    let data = shell_word(&out.join(if sizes.train > 0 { "train.jsonl" } else { "validation.jsonl" }));
    format!(
        "Start `case2code serve`, and give slime these flags:\n  --prompt-data {data} --input-key prompt \
         --label-key label --apply-chat-template --rm-type remote_rm --rm-url http://127.0.0.1:8080/slime\n"
    )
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
