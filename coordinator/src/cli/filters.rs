//! The commands that run one stage as a filter over JSON Lines. In the order of the stages, they are `collect`,
//! `write-inputs`, `execute` and `assemble`. Each prints its results to stdout, where the next command can read them.

use std::{
    fmt::Display,
    fs::File,
    io::{self, BufReader, BufWriter, Read, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use collect::CollectSettings;
use dataset::input::Dataset;
use llm::budget::Usage;
use queue::{
    filter::{self, ReadLine, Reading},
    stage::Stage,
};
use records::{FilterCounts, Record, Rejection};
use runtime::{
    command::Context,
    error::Failure,
    profile::ProfileArg,
    settings::{Subset, UnreadFlags},
    shutdown::CancellationToken,
    telemetry::register,
};
use sandbox::{
    Executor,
    settings::{CheckArgs, ExecSettings, ImportsArg},
};
use worker_exec::execute_filter::ExecuteFilter;
use worker_llm::{WriteTask, Writer, settings::WriterSettings};

use super::reassemble;
use crate::command::{InputArgs, download, run_blocking};

/// The seed, for commands that need no other shared setting.
#[derive(Debug, Args, serde::Serialize, serde::Deserialize)]
pub(crate) struct SeedArg {
    /// Seed for all random choices [default: 0, or that of the run whose records are used]
    #[arg(long)]
    pub(super) seed: Option<u64>,
}

/// The files of `write-inputs`, `execute` and `assemble`. Their results go to stdout.
#[derive(Debug, Args)]
struct FilterFiles {
    /// JSON Lines file to read; `-` means stdin [default: -]
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// File for the rejected records (JSON Lines)
    #[arg(long, value_name = "FILE")]
    rejected: Option<PathBuf>,
}

impl FilterFiles {
    /// The name by which rejections refer to the input: the file's path, or `stdin`.
    fn source(&self) -> String {
        match &self.file {
            Some(file) if file.as_os_str() != "-" => file.display().to_string(),
            _ => "stdin".to_owned(),
        }
    }

    fn create_rejected(&self) -> Result<Option<BufWriter<RejectedFile>>, Failure> {
        let Some(path) = &self.rejected else { return Ok(None) };
        create_rejected(path, self.file.as_slice()).map(Some)
    }
}

#[derive(Debug, Args)]
pub(crate) struct CollectArgs {
    #[command(flatten)]
    inputs: InputArgs,
    /// File for the rejected records (JSON Lines)
    #[arg(long, value_name = "FILE")]
    rejected: Option<PathBuf>,
    /// Instead of the functions, print the decision on every function and usable method in the input
    #[arg(long)]
    explain: bool,
    #[command(flatten)]
    collect: CollectSettings,
    #[command(flatten)]
    seed: SeedArg,
}

impl CollectArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let seed = self.seed.seed.unwrap_or(0);
        let mut settings = CollectSettings { seed, ..self.collect };
        let _snapshots = store::snapshot::of_excluded(&mut settings)?;

        let work = move || {
            let inputs = &self.inputs.paths;
            let mut out = BufWriter::new(io::stdout().lock());
            if self.explain {
                return collect::explain(inputs, &settings, &mut out);
            }

            let mut rejected_file = self.rejected.as_deref().map(|path| create_rejected(path, inputs)).transpose()?;
            let rejected = rejected_file.as_mut().map(|file| file as &mut dyn Write);
            let counts = collect::run_filter(inputs, &settings, &mut out, rejected)?;

            log_counts("collect", counts, self.rejected.as_deref());
            Ok(())
        };
        run_blocking(work, &context.stop).await
    }
}

#[derive(Debug, Args)]
pub(crate) struct WriteInputsArgs {
    #[command(flatten)]
    files: FilterFiles,
    #[command(flatten)]
    profile: ProfileArg,
    #[command(flatten)]
    writer: Subset<WriterSettings, Self>,
    #[command(flatten)]
    seed: SeedArg,
}

impl UnreadFlags for WriteInputsArgs {
    const UNREAD: &[&str] = &["frugal", "review"];
}

impl WriteInputsArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let seed = self.seed.seed.unwrap_or(0);
        let settings = self.writer.clone().under(self.profile.profile).without_auto();
        let budget = settings.budget(Usage::default())?;
        let writer = runtime::shutdown::unless_stopped(&context.stop, Writer::start(&settings, budget.clone())).await?;
        register(&context.telemetry.registry, writer.metrics().collectors()).map_err(anyhow::Error::from)?;

        let stop = budget.stops(&context.stop);
        let result = run_stage_filter(writer, &self.files, seed, read_function, settings.concurrency(), stop).await;

        // Once the budget is spent, the filter ends as if after a signal, or reports the model as unavailable. Unless
        // there really was a signal, the user is told about the budget instead.
        let may_be_due_to_budget = matches!(result, Ok(()) | Err(Failure::InputCut | Failure::Unavailable(_)));
        if let Some(why) = budget.why()
            && may_be_due_to_budget
            && !context.stop.is_cancelled()
        {
            return Err(Failure::Limit(format!("{why}; the output is complete up to that point")));
        }
        result
    }
}

#[derive(Debug, Args)]
pub(crate) struct ExecuteArgs {
    #[command(flatten)]
    files: FilterFiles,
    #[command(flatten)]
    profile: ProfileArg,
    #[command(flatten)]
    exec: ExecSettings,
    #[command(flatten)]
    checks: CheckArgs,
    #[command(flatten)]
    imports: ImportsArg,
}

impl ExecuteArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let settings =
            self.exec.with_checks(self.checks).under(self.profile.profile).with_imports(&self.imports.imports);
        let executor = Arc::new(Executor::start(&settings).await?);

        let concurrency = executor.concurrency();
        let read = worker_llm::published::read_inputs;
        let stage = Arc::new(ExecuteFilter { executor: Arc::clone(&executor), profile: self.profile.profile });
        let seed = 0; // `execute` has no `--seed`
        let result = run_stage_filter(stage, &self.files, seed, read, concurrency, context.stop.clone()).await;
        executor.shutdown().await;
        result
    }
}

#[derive(Debug, Args)]
pub(crate) struct AssembleArgs {
    #[command(flatten)]
    files: FilterFiles,
    /// Output folder, if FILE is the output folder of a run. The samples are then made again from the saved records of
    /// that run, without a model or a sandbox
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    assemble: AssembleSettings,
    #[command(flatten)]
    seed: SeedArg,
}

impl AssembleArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        if self.out.is_some() {
            download(&mut self.files.file, remote::Needed::All, context).await?;
        }
        run_blocking(move || self.make_samples(), &context.stop).await
    }

    /// The command has two forms: from an output folder to `--out`, and from JSON Lines to stdout.
    fn make_samples(&self) -> Result<(), Failure> {
        let input = self.files.file.as_deref();
        let input_folder = input.filter(|path| path.is_dir());

        let Some(out) = &self.out else {
            return if input_folder.is_some() { Err(wrong_use_of_out()) } else { self.filter_to_stdout() };
        };
        if let Some(folder) = input_folder {
            return reassemble::reassemble(folder, out, &self.assemble, self.seed.seed);
        }

        // `--out` was given without an input folder. Choose the most helpful error.
        match input {
            // The filter reports that the input is missing.
            Some(file) if !file.exists() => self.filter_to_stdout(),
            Some(file) if Dataset::open(file).is_ok() => Err(reassemble::without_stages(file)),
            _ => Err(wrong_use_of_out()),
        }
    }

    fn filter_to_stdout(&self) -> Result<(), Failure> {
        let files = &self.files;
        let seed = self.seed.seed.unwrap_or(0);
        let assembler = Assembler::new(&self.assemble, seed)?.with_variants(variants::samples::of_record);
        if self.assemble.wants_checked_abductions() {
            return Err(reassemble::without_checked_abductions("run CORPUS", Path::new("OUT"), &self.assemble));
        }

        let mut input = open_input(files.file.as_deref())?;
        let mut rejected_file = files.create_rejected()?;
        let rejected = rejected_file.as_mut().map(|file| file as &mut dyn Write);
        let mut out = io::stdout().lock();

        let counts = dataset::filter::run_filter(&mut input, &files.source(), &assembler, &mut out, rejected)?;
        log_counts("assemble", counts, files.rejected.as_deref());
        Ok(())
    }
}

fn wrong_use_of_out() -> Failure {
    let message = "--out DIR is needed if FILE is the output folder of a run, and only then; the \
                   samples of other input go to stdout";
    Failure::Usage(message.into())
}

fn read_function(source: &str, number: u64, line: &[u8]) -> Result<WriteTask, Box<Rejection>> {
    collect::read_function(source, number, line).map(WriteTask::Write)
}

/// Opens a file, or stdin for `-` or no path. Unlike [`filter::open_input`], the result is for blocking reads.
fn open_input(path: Option<&Path>) -> Result<BufReader<Box<dyn Read + Send>>, Failure> {
    let Some(path) = path.filter(|path| *path != Path::new("-")) else {
        return Ok(BufReader::new(Box::new(io::stdin())));
    };

    let file = File::open(path)
        .map_err(|error| Failure::Unavailable(format!("cannot open input {}: {error}", path.display())))?;
    Ok(BufReader::new(Box::new(file)))
}

/// Creates the file of `--rejected`. Refuses to overwrite one of the `inputs`.
fn create_rejected(path: &Path, inputs: &[PathBuf]) -> Result<BufWriter<RejectedFile>, Failure> {
    let usage_error = |problem: &dyn Display| Failure::Usage(format!("--rejected {}: {problem}", path.display()));
    if inputs.iter().any(|input| is_same_file(input, path)) {
        return Err(usage_error(&"this is the input"));
    }

    let file = File::create(path).map_err(|error| usage_error(&error))?;
    Ok(BufWriter::new(RejectedFile { file, path: path.to_owned() }))
}

fn is_same_file(one: &Path, other: &Path) -> bool {
    let Ok(one) = one.canonicalize() else { return false };
    other.canonicalize().is_ok_and(|other| one == other)
}

/// The file of `--rejected`. All its write errors get the kind `Other`, so that a broken pipe here stays an error.
/// `cli::main` would take the kind `BrokenPipe` to mean that the reader of stdout has seen enough, and end with
/// success.
struct RejectedFile {
    file: File,
    path: PathBuf,
}

impl Write for RejectedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let describe = |error| io::Error::other(format!("--rejected {}: {error}", self.path.display()));
        self.file.write(bytes).map_err(describe)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(()) // `File` has no buffer
    }
}

/// Passes each line of the input through `stage`. `read` parses a line, and `concurrency` lines are worked on at once.
async fn run_stage_filter<S: Stage<Output: Record>>(
    stage: Arc<S>,
    files: &FilterFiles,
    seed: u64,
    read: ReadLine<S::Input>,
    concurrency: usize,
    stop: CancellationToken,
) -> Result<(), Failure> {
    if let Some(folder) = files.file.as_deref().filter(|file| file.is_dir()) {
        return Err(Failure::Usage(format!("{}: a folder, not a JSON Lines file", folder.display())));
    }

    let input = filter::open_input(files.file.as_deref()).await?;
    let mut rejected_file = files.create_rejected()?;
    let rejected = rejected_file.as_mut().map(|file| file as &mut (dyn Write + Send));
    let source = files.source();
    let reading = Reading { source: &source, seed, read, stop: stop.clone() };

    let counts = filter::run(stage, input, reading, concurrency, tokio::io::stdout(), rejected).await?;
    log_counts(S::NAME.as_str(), counts, files.rejected.as_deref());
    if stop.is_cancelled() { Err(Failure::InputCut) } else { Ok(()) }
}

fn log_counts(stage: &str, FilterCounts { passed, rejected }: FilterCounts, rejected_file: Option<&Path>) {
    if rejected > 0 && rejected_file.is_none() {
        tracing::warn!(stage, passed, rejected, "done; use --rejected FILE to save the rejected records");
    } else {
        tracing::info!(stage, passed, rejected, "done");
    }
}
