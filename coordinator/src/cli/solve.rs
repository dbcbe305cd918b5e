//! `case2code solve`: lets a model answer the samples of a run, and scores its answers.
//!
//! The crate `solve` does that work. This module checks the flags, and connects the crate to the source of the answers,
//! to the sandboxes and to the output folder.

use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

use clap::{Args, value_parser};
use collect::InputIdentity;
use dataset::{
    input::Dataset,
    output::{Format, Layout},
};
use evaluate::{answer_index::AnswerFile, runner::ProgramRunner, source::AnswerSource};
use llm::{budget::Budget, settings::Api};
use queue::rabbitmq::BrokerSettings;
use records::ExecutionEnvironment;
use runtime::{
    error::Failure,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    shutdown::unless_stopped,
    usage::share,
};
use sandbox::settings::{CheckArgs, ExecSettings, ImportsArg};
use serde_json::json;
use solve::{
    batch,
    counts::SolveCounts,
    estimate,
    input::{self, InputShard},
    output::Output,
    pages,
    solver::{DEFAULT_ATTEMPTS, Solver},
};

use super::{
    filters::SeedArg,
    scoring::{self, ModelArgs},
};
use crate::{
    command::{Context, download, print},
    progress::usage::{self, SolveUsage},
};

/// Number of samples that are worked on at once, unless the model needs more.
const MIN_CONCURRENCY: usize = 64;
/// The maximum number of ids that the printed summary lists for answers that belong to no sample.
const MAX_NAMED_IDS: usize = 5;
/// The file that lists all such ids.
const UNKNOWN_IDS: &str = "unknown_ids.txt";

#[derive(Debug, Args)]
pub(crate) struct SolveArgs {
    /// The samples: an output folder, one of its splits, or a table. Rows of `make-episodes` are played with tools
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Output folder. To resume after a stop, run the same command again
    #[arg(long, value_name = "DIR", required_unless_present = "requests")]
    out: Option<PathBuf>,
    /// Answers to score: a table with the columns id and completion, the output of a batch or of another tool, or a folder
    /// of such files. Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Only write the requests to this file, in OpenAI's batch format. Pass the batch's output to --completions
    #[arg(long, value_name = "FILE")]
    requests: Option<PathBuf>,
    /// Number of answers to each prompt [default: 8; with --completions, all]
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=1024))]
    attempts: Option<u32>,
    /// Keep only samples whose pass rate is in this range, ends included, such as 0.1..0.9. `select --where` does
    /// this afterwards
    #[arg(long, value_name = "MIN..MAX", value_parser = share_range)]
    pass_rate: Option<RangeInclusive<f64>>,
    /// Show each wrong answer what goes wrong, and give it up to N further turns
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = value_parser!(u32).range(0..=16))]
    revise: u32,
    /// How many times a sample is attempted again after its prompt has changed
    #[arg(long, value_name = "N", default_value_t = 2, value_parser = value_parser!(u32).range(0..=16))]
    reattempts: u32,
    /// Only score answers by the tests. Do not compare them with the true function, and change no sample
    #[arg(long)]
    no_improve: bool,
    /// Format of the output
    #[arg(long, value_enum, default_value_t = Format::Parquet)]
    format: Format,
    /// Write the samples as lists of messages. This is the default if DATASET has them so
    #[arg(long)]
    chat: bool,
    /// Only print a prompt and the expected number of calls, tokens and cost. No model is called and nothing is written
    #[arg(long)]
    dry_run: bool,
    /// With --run: largest number of programs that are sent to the workers at once
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = value_parser!(u32).range(1..=100_000))]
    programs_in_flight: u32,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    model: ModelArgs,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    exec: ExecSettings,
    #[command(flatten)]
    checks: CheckArgs,
    #[command(flatten)]
    imports: ImportsArg,
}

/// Parses the value of `--pass-rate`.
fn share_range(text: &str) -> Result<RangeInclusive<f64>, String> {
    match parse_share_range(text) {
        Some(range) if !range.is_empty() => Ok(range),
        _ => Err("give two numbers from 0 to 1, the smaller first, such as 0.1..0.9".to_owned()),
    }
}

/// Parses `MIN..MAX` or `MIN..=MAX`. Each end may be left out.
fn parse_share_range(text: &str) -> Option<RangeInclusive<f64>> {
    let (min_text, max_text) = text.split_once("..")?;
    let min_text = min_text.trim();
    let max_text = max_text.trim_start_matches('=').trim();

    let min = if min_text.is_empty() { 0.0 } else { share(min_text).ok()? };
    let max = if max_text.is_empty() { 1.0 } else { share(max_text).ok()? };
    Some(min..=max)
}

/// The samples to solve.
struct SolveInput {
    dataset: Dataset,
    shards: Vec<InputShard>,
    sample_count: u64,
}

/// An output folder that has work left, and the answers for it.
struct SolveSession<'a> {
    out: &'a Path,
    folder: OutputFolder,
    identity: Identity,
    source: AnswerSource,
    /// The number of answers to each prompt.
    attempts: u32,
    budget: Budget,
}

impl SolveArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.model.llm.check()?;
        let paths = [&mut self.dataset].into_iter().chain(&mut self.completions);
        download(paths, remote::Needed::Samples, context).await?;

        let dataset = Dataset::open_finished(&self.dataset)?;
        let (shards, sample_count) = input::shards(&dataset)?;
        // The output inherits the dataset's messages and imports. `--format reference` cannot hold messages.
        self.chat |= dataset.identity.chat && self.format != Format::Reference;
        self.imports.imports.extend_from_slice(&dataset.identity.imports);
        if let Some(conflict) = self.conflict_of_flags(&dataset) {
            return Err(Failure::Usage(conflict.into()));
        }

        let input = SolveInput { dataset, shards, sample_count };
        if self.dry_run {
            return self.print_estimate(&input);
        }
        if let Some(file) = &self.requests {
            return self.write_requests(file, &input.shards);
        }
        if self.completions.is_none() && self.model.llm.servers.llm_url.is_empty() {
            return Err(Failure::Usage("give the server of a model with --llm-url URL, or --completions FILE".into()));
        }

        let Some(session) = self.open_session(&input, context).await? else { return Ok(()) };
        self.solve_all(session, &input, context).await
    }

    /// Says which flags contradict each other or the dataset, if any do.
    fn conflict_of_flags(&self, dataset: &Dataset) -> Option<&'static str> {
        let revises = self.revise > 0;
        let writes_requests = self.requests.is_some();
        let asks_model = self.completions.is_none();

        if self.chat && self.format == Format::Reference {
            Some("--chat: `--format reference` has no messages")
        } else if dataset.has_episodes() && (revises || writes_requests) {
            Some("an episode has turns of its own, so it takes neither --revise nor --requests")
        } else if asks_model && dataset.has_episodes() && self.model.llm.sampling.api != Api::Chat {
            Some("an episode needs --api chat, with tools")
        } else if !asks_model && revises {
            Some("--revise needs a model, not --completions")
        } else if !asks_model && writes_requests {
            Some("give --requests first, and --completions in a second command")
        } else if writes_requests && revises {
            Some("--revise needs a server, not --requests")
        } else {
            None
        }
    }

    /// The number of answers that a model is asked for.
    fn attempts_of_model(&self) -> u32 {
        self.attempts.unwrap_or(DEFAULT_ATTEMPTS)
    }

    /// Carries out `--dry-run`.
    fn print_estimate(&self, input: &SolveInput) -> Result<(), Failure> {
        if let Some(file) = &self.completions {
            let unknown = read_answers(file, &input.shards)?.unknown_ids().count();
            return print(&format!("no model would be called; {unknown} answers have no sample\n"));
        }

        if input.dataset.has_episodes() {
            runtime::print_note!("this counts only first turns; an episode may take one for each call and check");
        }
        let template = self.model.template()?;
        print(&estimate::describe(&input.shards, self.attempts_of_model(), &self.model.llm, &template)?)
    }

    /// Carries out `--requests`.
    fn write_requests(&self, file: &Path, shards: &[InputShard]) -> Result<(), Failure> {
        let seed = self.seed.seed.unwrap_or(0);
        let template = self.model.template()?;
        let written = batch::write(file, shards, self.attempts_of_model(), (&self.model.llm, &template), seed)?;

        runtime::print_note!("{written}");
        Ok(())
    }

    /// Opens the output folder and the source of the answers. Returns `None` if the output is complete already.
    async fn open_session(&self, input: &SolveInput, context: &Context) -> Result<Option<SolveSession<'_>>, Failure> {
        let out = self.out.as_ref().ok_or_else(|| Failure::Usage("give --out DIR".into()))?;
        let answer_file = self.completions.as_ref().map(|file| read_answers(file, &input.shards)).transpose()?;
        let attempts = match &answer_file {
            Some(file) => file.most_answers().min(self.attempts.unwrap_or(u32::MAX)),
            None => self.attempts_of_model(),
        };

        // The settings are compared with the saved ones twice: here, before any server is contacted, and again below,
        // when the model's settings are known too.
        let mut identity = self.identity(input, answer_file.as_ref())?;
        let folder = OutputFolder::open(out, Command::Solve)?;
        folder.ensure_continues(&identity)?;

        let budget = self.model.llm.budget(usage::saved(out)?)?;
        usage::note_prices(out, &budget)?;
        let source = match answer_file {
            Some(file) => AnswerSource::File(file),
            None => {
                let seed = self.seed.seed.unwrap_or(0);
                let template = self.model.template()?;
                let model = scoring::connect(&self.model.llm, template, seed, budget.clone(), context).await?;
                identity = identity.with(&model.identity)?;
                AnswerSource::Model(Box::new(model))
            }
        };

        let Some(folder) = folder.resume(&identity)? else { return Ok(None) };
        Ok(Some(SolveSession { out, folder, identity, source, attempts, budget }))
    }

    /// The input and the settings that change the output, without the settings of a model that is asked.
    fn identity(&self, input: &SolveInput, answer_file: Option<&AnswerFile>) -> Result<Identity, Failure> {
        let absolute = |path: &PathBuf| path.canonicalize().unwrap_or_else(|_| path.clone());
        let files: Vec<PathBuf> = input.shards.iter().map(|part| absolute(&part.file.path)).collect();
        // With a file, a missing `--attempts` means all of its answers, so the default for a model does not apply.
        let attempts = if answer_file.is_some() { self.attempts } else { Some(self.attempts_of_model()) };

        let mut identity = Identity::new(json!({
            "command": "solve",
            "inputs": InputIdentity { arguments: Vec::new(), ..InputIdentity::of_files(&files)? },
            "completions": answer_file.map(|file| &file.hash),
            "attempts": attempts,
            "pass_rate": self.pass_rate.as_ref().map(|range| format!("{}..{}", range.start(), range.end())),
            "revise": self.revise,
            "reattempts": self.reattempts,
            "no_improve": self.no_improve,
            "format": self.format,
            "chat": self.chat,
            "imports": self.imports.imports,
        }))?;
        if answer_file.is_some() {
            identity = identity.with(json!({ "model": self.model.llm.model.as_deref().unwrap_or("unknown") }))?;
        }

        identity = identity.with(json!({ "first_format": input.dataset.identity.first_format }))?;
        let sources = select::sources::of(std::slice::from_ref(&input.dataset));
        Ok(identity.with(json!({ select::sources::KEY: sources }))?)
    }

    /// Solves all samples, and finishes the output folder.
    async fn solve_all(&self, session: SolveSession<'_>, input: &SolveInput, context: &Context) -> Result<(), Failure> {
        let SolveSession { out, folder, mut identity, source, attempts, budget } = session;
        let assembler = input::assembler(&input.dataset.identity)?;
        let runner = self.start_runner(context).await?;

        let solver = Solver {
            runner: &runner,
            source: &source,
            assembler,
            model_name: identity.model.clone().unwrap_or_default(),
            attempts,
            improves: !self.no_improve,
            reattempts: self.reattempts,
            revisions: self.revise,
        };
        let output = Output { folder: &folder, layout: self.layout(&input.dataset), pass_rate: self.pass_rate.clone() };
        let concurrency = self.concurrency(&runner, attempts as usize);

        let work = async {
            begin(&folder, &mut identity, &runner)?;
            context.telemetry.ready_while(|| true);
            output.write_all(&solver, &input.shards, input.sample_count, concurrency).await
        };
        let counts = tokio::select! {
            counts = unless_stopped(&context.stop, work) => counts,
            never = usage::keep_saving(out, &budget) => match never {},
        };
        runner.shutdown().await;
        usage::save(out, &budget);

        let counts = counts.map_err(|failure| with_final_usage(failure, &budget))?;
        Ok(finish(folder, Manifest::new(identity, counts), &source, &budget)?)
    }

    async fn start_runner(&self, context: &Context) -> Result<ProgramRunner, Failure> {
        let exec = self.exec.clone().with_checks(self.checks).with_imports(&self.imports.imports);
        let runner = scoring::start_runner(&self.broker, &exec, context).await?;
        Ok(runner.with_max_in_flight(self.programs_in_flight as usize))
    }

    fn layout(&self, dataset: &Dataset) -> Layout {
        Layout {
            format: self.format,
            chat: self.chat,
            legacy_columns: false,
            has_difficulty: true,
            first_format: dataset.identity.first_format,
        }
    }

    /// The number of samples to work on at once. It is enough to keep both the model and the sandboxes busy.
    fn concurrency(&self, runner: &ProgramRunner, attempts: usize) -> usize {
        // Each sample makes `attempts` requests. This gives twice as many requests as the model may have in flight.
        let for_model = 2 * self.model.llm.max_in_flight() / attempts;
        let for_sandboxes = runner.concurrency(attempts);
        for_model.max(for_sandboxes).max(MIN_CONCURRENCY)
    }
}

fn read_answers(file: &Path, shards: &[InputShard]) -> Result<AnswerFile, Failure> {
    AnswerFile::read(file, shards.iter().flat_map(InputShard::samples))
}

/// Adds the runner's version of Python to the identity, and begins to write to the folder.
fn begin(folder: &OutputFolder, identity: &mut Identity, runner: &ProgramRunner) -> Result<(), Failure> {
    let ExecutionEnvironment { sandbox, timeout_s, memory_limit_mib, .. } = runner.environment();
    *identity = identity.with(json!({ "python": sandbox.python }))?;

    // The limits change verdicts, so they are saved in the state. A process that continues the work must have the same.
    let limits = json!({ "timeout_s": timeout_s, "memory_limit_mib": memory_limit_mib });
    folder.begin(&identity.with(limits)?)
}

/// If the budget has ended the work, returns a new error that states the final usage. The answers that were on their
/// way when the limit was reached have cost something too.
fn with_final_usage(failure: Failure, budget: &Budget) -> Failure {
    match budget.failure() {
        Some(final_failure) if matches!(failure, Failure::Limit(_)) => final_failure,
        _ => failure,
    }
}

/// Finishes the folder and prints a summary.
fn finish(
    folder: OutputFolder,
    mut run: Manifest<SolveCounts>,
    source: &AnswerSource,
    budget: &Budget,
) -> anyhow::Result<()> {
    let out = folder.path().to_owned();
    let notes = match source {
        AnswerSource::Model(_) => record_usage(&mut run, budget),
        AnswerSource::File(file) => record_unknown_ids(&mut run, file, &folder)?,
    };
    folder.finish(&run, &pages::report(&run, &out)?, &pages::card(&run, &out)?)?;

    runtime::print_note!("{}\n{notes}report: {}", run.counts, out.join("report.html").display());
    for warning in run.counts.warnings() {
        tracing::warn!("{warning}");
    }
    Ok(())
}

/// Puts the usage of the model into the manifest, and returns a line about it for the summary.
fn record_usage(run: &mut Manifest<SolveCounts>, budget: &Budget) -> String {
    let total = budget.total();
    let cost = budget.cost();
    let line = usage::describe(&total, cost) + "\n";

    run.usage = json!(SolveUsage { total, cost });
    line
}

/// Counts the answers that belong to no sample, and lists their ids in a file. Returns a line about them for the summary,
/// or an empty text if there are none.
fn record_unknown_ids(
    run: &mut Manifest<SolveCounts>,
    file: &AnswerFile,
    folder: &OutputFolder,
) -> anyhow::Result<String> {
    let mut ids: Vec<String> = file.unknown_ids().collect::<Result<_, _>>()?;
    let count = ids.len();
    run.counts.unknown_ids = count as u64;
    if ids.is_empty() {
        return Ok(String::new());
    }

    ids.dedup();
    folder.write(UNKNOWN_IDS, &(ids.join("\n") + "\n"))?;

    let path = folder.path().join(UNKNOWN_IDS);
    let named = ids[..ids.len().min(MAX_NAMED_IDS)].join(", ");
    Ok(format!("answers with unknown ids: {count} ({named}; all are in {})\n", path.display()))
}
