//! `case2code export`: the files with which verl or slime train on prompts or episodes.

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
const OWN_FILES: [&str; 6] =
    ["train.parquet", "validation.parquet", "tools.yaml", "case2code.yaml", "train.jsonl", "validation.jsonl"];
/// The new files are written to this subfolder, so that a failure leaves the earlier ones as they are.
const UNFINISHED: &str = ".new";
/// An empty file by which the folder of an export is known.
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
        let new = out.join(UNFINISHED);
        let _ = fs::remove_dir_all(&new); // only a killed process leaves it
        fs::create_dir(&new)?;
        let result = self.write_files(&datasets, &new, &out).and_then(|advice| {
            for name in OWN_FILES {
                match (new.join(name), out.join(name)) {
                    (new, old) if new.exists() => fs::rename(new, old)?,
                    (_, old) if old.exists() => fs::remove_file(old)?,
                    _ => {}
                }
            }
            print(&advice)
        });
        fs::remove_dir_all(new)?;
        result
    }

    /// Writes the files to `new`. They name each other as they will stand in `out`. Returns how to use them.
    fn write_files(&self, datasets: &[Dataset], new: &Path, out: &Path) -> Result<String, Failure> {
        let (train, validation) = (self.write_split(datasets, false, new)?, self.write_split(datasets, true, new)?);
        if train + validation == 0 {
            return Err(Failure::Usage("the input has no samples that are fit for training".into()));
        }
        print_note!("{train} tasks for training and {validation} for validation are in {}", self.out.display());
        if self.trainer == Trainer::Slime {
            let data = shell_word(&out.join(if train > 0 { "train.jsonl" } else { "validation.jsonl" }));
            return Ok(format!(
                "Start `case2code serve`, and give slime these flags:\n  --prompt-data {data} --input-key prompt \
                 --label-key label --apply-chat-template --rm-type remote_rm --rm-url http://127.0.0.1:8080/slime\n"
            ));
        }
        let tool = |schema| json!({ "class_name": "case2code.verl_tool.HiddenFunctionTool", "config": { "type": "native" }, "tool_schema": schema });
        let tools: Value = chat_tools(1, 1).into_iter().map(tool).collect();
        fs::write(new.join("tools.yaml"), format!("{:#}\n", json!({ "tools": tools })))?;
        let path = |name: &str| json!(out.join(name)).to_string();
        // A power of two suits the usual numbers of GPUs. Half of the tasks may be left out for their length.
        let batch = 1_u64 << (if train > 0 { train } else { validation } / 2).clamp(1, 64).ilog2();
        let settings = VERL_SETTINGS
            .replace("$BATCH", &batch.to_string())
            .replace("$MINI_BATCH", &batch.min(32).to_string())
            .replace("$TEST_FREQ", if validation > 0 { "50" } else { "-1" })
            .replace("$TRAIN", &path(if train > 0 { "train.parquet" } else { "validation.parquet" }))
            .replace("$VALIDATION", &path(if validation > 0 { "validation.parquet" } else { "train.parquet" }))
            .replace("$VALIDATES", &(train > 0 && validation > 0).to_string())
            .replace("$TOOLS", &path("tools.yaml"));
        fs::write(new.join("case2code.yaml"), settings)?;
        Ok(format!(
            "Add your model and GPUs to this command:\n  python -m verl.trainer.main_ppo --config-path {} --config-name case2code \
             actor_rollout_ref.model.path=MODEL\n",
            shell_word(out)
        ))
    }

    /// Returns its whole path. It must be new, or hold an earlier export.
    fn open_folder(&self) -> Result<(PathBuf, LockFile), Failure> {
        let refusal = |problem: String| Failure::Usage(format!("--out {}: {problem}", self.out.display()));
        let entries = fs::create_dir_all(&self.out).and_then(|()| fs::read_dir(&self.out));
        if entries.map_err(|error| refusal(error.to_string()))?.next().is_some() && !self.out.join(MARK).exists() {
            return Err(refusal("it has other files; choose a new folder".into()));
        }
        let lock = LockFile::take(&self.out.join(MARK)).map_err(|error| refusal(error.to_string()))?;
        Ok((self.out.canonicalize()?, lock))
    }

    /// Returns the number of its tasks. A split without any gets no file.
    fn write_split(&self, datasets: &[Dataset], is_for_validation: bool, out: &Path) -> Result<u64, Failure> {
        let (unfinished, mut count, mut unfair) = (out.join("split"), 0, 0);
        let samples = datasets.iter().flat_map(Dataset::samples);
        let samples = samples.filter(|it| it.as_ref().map_or(true, |(_, split)| *split == is_for_validation));
        let samples = samples.filter(|it| {
            let is_unfair = it.as_ref().is_ok_and(|(sample, _)| sample.traits.episodes_only && !sample.is_episode());
            unfair += u64::from(is_unfair);
            !is_unfair
        });
        let samples = samples.map(|sample| checked(sample?.0)).inspect(|_| count += 1);
        let file = File::create(&unfinished)?;
        let extension = match self.trainer {
            Trainer::Verl => {
                let mut writer = VerlWriter::new(file)?;
                for sample in samples {
                    let sample = sample?;
                    let tools = tools_of(&sample);
                    writer
                        .add(&sample, &Vec::from_iter(tools.iter().filter_map(|it| it["function"]["name"].as_str())))?;
                }
                writer.finish().map(|()| "parquet")?
            }
            Trainer::Slime => {
                let mut writer = BufWriter::new(file);
                for sample in samples {
                    let sample = sample?;
                    if sample.is_episode() {
                        return Err(Failure::Usage(
                            "slime needs code of its own to play episodes; export the samples".into(),
                        ));
                    }
                    write_for_slime(&mut writer, &sample)?;
                }
                writer.into_inner().map_err(anyhow::Error::from)?.sync_all().map(|()| "jsonl")?
            }
        };
        if unfair > 0 {
            print_note!(
                "{unfair} samples are left out, because they are fit only for episodes; `make-episodes` takes them"
            );
        }
        let name = format!("{}.{extension}", if is_for_validation { "validation" } else { "train" });
        if count > 0 { fs::rename(unfinished, out.join(name)) } else { fs::remove_file(unfinished) }?;
        Ok(count)
    }
}

/// A task that cannot be scored would end a training.
fn checked(sample: Sample) -> Result<Sample, Failure> {
    let problem = Task::of(&sample, "").check().err();
    problem.map_or(Ok(()), |problem| Err(Failure::Usage(format!("{}: {problem}", sample.id))))?;
    Ok(sample)
}

fn tools_of(sample: &Sample) -> Vec<Value> {
    let budget = |name: &str| u32::from(sample.published.get(name).is_some_and(|count| *count != 0));
    if sample.is_episode() { chat_tools(budget("max_calls"), budget("max_checks")) } else { Vec::new() }
}
