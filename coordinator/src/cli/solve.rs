//! `case2code solve`: lets a model answer the samples of a run.

use std::{
    convert::Infallible,
    ops::RangeInclusive,
    path::{Path, PathBuf},
    time::Duration,
};

use clap::{Args, value_parser};
use collect::InputIdentity;
use dataset::{
    input::Dataset,
    output::{Format, Layout},
};
use evaluate::{answer_index::AnswerFile, source::Source};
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
    counts::Counts,
    estimate,
    input::{self, Part},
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
const NAMED_IDS: usize = 5;
const UNKNOWN_IDS: &str = "unknown_ids.txt";

#[derive(Debug, Args)]
pub(crate) struct SolveArgs {
    /// The samples: an output folder, one of its splits, or a table. Rows of `make-episodes` are played with tools
    #[arg(value_name = "DATASET")]
    dataset: PathBuf,
    /// Output folder. To continue after a stop, run the same command again
    #[arg(long, value_name = "DIR", required_unless_present = "requests")]
    out: Option<PathBuf>,
    /// Answers to score: a table with the columns id and completion, the output of a batch or of another tool, or a folder
    /// of such files. Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Only write the requests to this file, in OpenAI's batch format. Give the batch's output to --completions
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

fn share_range(text: &str) -> Result<RangeInclusive<f64>, String> {
    let ends = text.split_once("..").map(|(min, max)| (min.trim(), max.trim_start_matches('=').trim()));
    let end = |text: &str, open| if text.is_empty() { Some(open) } else { share(text).ok() };
    let range = ends.and_then(|(min, max)| Some(end(min, 0.0)?..=end(max, 1.0)?)).filter(|range| !range.is_empty());
    range.ok_or_else(|| "give two numbers from 0 to 1, the smaller first, such as 0.1..0.9".to_owned())
}

impl SolveArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        self.model.llm.check()?;
        download([&mut self.dataset].into_iter().chain(&mut self.completions), remote::Needed::Samples, context)
            .await?;
        let run = Dataset::open_finished(&self.dataset)?;
        let (parts, samples) = input::parts(&run)?;
        self.chat |= run.identity.chat && self.format != Format::Reference;
        self.imports.imports.extend_from_slice(&run.identity.imports);
        let problem = match &self.completions {
            _ if self.chat && self.format == Format::Reference => "--chat: `--format reference` has no messages",
            _ if run.has_episodes() && (self.revise > 0 || self.requests.is_some()) => {
                "an episode has turns of its own, so it takes neither --revise nor --requests"
            }
            None if run.has_episodes() && self.model.llm.sampling.api != Api::Chat => {
                "an episode needs --api chat, with tools"
            }
            Some(_) if self.revise > 0 => "--revise needs a model, not --completions",
            Some(_) if self.requests.is_some() => "give --requests first, and --completions in a second command",
            None if self.requests.is_some() && self.revise > 0 => "--revise needs a server, not --requests",
            None if self.dry_run => {
                if run.has_episodes() {
                    runtime::print_note!(
                        "this counts only first turns; an episode may take one for each call and check"
                    );
                }
                return print(&estimate::describe(
                    &parts,
                    self.attempts.unwrap_or(DEFAULT_ATTEMPTS),
                    &self.model.llm,
                    &self.model.template()?,
                )?);
            }
            None if let Some(file) = &self.requests => {
                let (attempts, seed) = (self.attempts.unwrap_or(DEFAULT_ATTEMPTS), self.seed.seed.unwrap_or(0));
                let written = batch::write(file, &parts, attempts, (&self.model.llm, &self.model.template()?), seed)?;
                runtime::print_note!("{written}");
                return Ok(());
            }
            None if self.model.llm.servers.llm_url.is_empty() => {
                "give the server of a model with --llm-url URL, or --completions FILE"
            }
            Some(file) if self.dry_run => {
                let unknown = AnswerFile::read(file, parts.iter().flat_map(Part::samples))?.unknown_ids().count();
                return print(&format!("no model would be called; {unknown} answers have no sample\n"));
            }
            _ => return self.solve_all(&run, (&parts, samples), context).await,
        };
        Err(Failure::Usage(problem.into()))
    }

    async fn solve_all(
        &self,
        run: &Dataset,
        (parts, samples): (&[Part], u64),
        context: &Context,
    ) -> Result<(), Failure> {
        let out = self.out.as_ref().ok_or_else(|| Failure::Usage("give --out DIR".into()))?;
        let tasks = parts.iter().flat_map(Part::samples);
        let file = self.completions.as_ref().map(|file| AnswerFile::read(file, tasks)).transpose()?;
        let attempts = match &file {
            Some(file) => file.most_answers().min(self.attempts.unwrap_or(u32::MAX)),
            None => self.attempts.unwrap_or(DEFAULT_ATTEMPTS),
        };
        let mut identity =
            self.identity(parts, file.as_ref())?.with(json!({ "first_format": run.identity.first_format }))?;
        identity = identity.with(json!({ select::sources::KEY: select::sources::of(std::slice::from_ref(run)) }))?;
        let folder = OutputFolder::open(out, Command::Solve)?;
        folder.ensure_continues(&identity)?;
        let budget = self.model.llm.budget(usage::saved(out)?)?;
        usage::note_prices(out, &budget)?;
        let source = match file {
            Some(file) => Source::File(file),
            None => {
                let seed = self.seed.seed.unwrap_or(0);
                let model =
                    scoring::connect(&self.model.llm, self.model.template()?, seed, budget.clone(), context).await?;
                identity = identity.with(&model.identity)?;
                Source::Model(Box::new(model))
            }
        };
        let Some(folder) = folder.resume(&identity)? else { return Ok(()) };
        let assembler = input::assembler(&run.identity)?;
        let exec = self.exec.clone().with_checks(self.checks).with_imports(&self.imports.imports);
        let runner = scoring::start_runner(&self.broker, &exec, context).await?;
        let runner = runner.with_max_in_flight(self.programs_in_flight as usize);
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
        let layout = Layout {
            format: self.format,
            chat: self.chat,
            legacy_columns: false,
            has_difficulty: true,
            first_format: run.identity.first_format,
        };
        let output = Output { folder: &folder, layout, pass_rate: self.pass_rate.clone() };
        let attempts = attempts as usize;
        let concurrency =
            (2 * self.model.llm.max_in_flight() / attempts).max(runner.concurrency(attempts)).max(MIN_CONCURRENCY);
        let work = async {
            let ExecutionEnvironment { sandbox, timeout_s, memory_limit_mib, .. } = runner.environment();
            identity = identity.with(json!({ "python": sandbox.python }))?;
            // The limits change verdicts, so all parts must have the same.
            folder.begin(&identity.with(json!({ "timeout_s": timeout_s, "memory_limit_mib": memory_limit_mib }))?)?;
            context.telemetry.ready_while(|| true);
            output.write_all(&solver, parts, samples, concurrency).await
        };
        let counts = tokio::select! {
            counts = unless_stopped(&context.stop, work) => counts,
            never = keep_saving_usage(out, &budget) => match never {},
        };
        runner.shutdown().await;
        usage::save(out, &budget);
        // The answers that were on their way at the limit have cost something too.
        let counts =
            counts.map_err(|first| budget.failure().filter(|_| matches!(first, Failure::Limit(_))).unwrap_or(first))?;
        Ok(finish(folder, Manifest::new(identity, counts), &source, &budget)?)
    }

    /// The settings that change the output, without those of the model.
    fn identity(&self, parts: &[Part], file: Option<&AnswerFile>) -> Result<Identity, Failure> {
        let whole = |path: &PathBuf| path.canonicalize().unwrap_or_else(|_| path.clone());
        let files: Vec<PathBuf> = parts.iter().map(|part| whole(&part.file.path)).collect();
        let identity = Identity::new(json!({
            "command": "solve",
            "inputs": InputIdentity { arguments: Vec::new(), ..InputIdentity::of_files(&files)? },
            "completions": file.map(|file| &file.hash),
            "attempts": self.attempts.or(file.is_none().then_some(DEFAULT_ATTEMPTS)),
            "pass_rate": self.pass_rate.as_ref().map(|range| format!("{}..{}", range.start(), range.end())),
            "revise": self.revise,
            "reattempts": self.reattempts,
            "no_improve": self.no_improve,
            "format": self.format,
            "chat": self.chat,
            "imports": self.imports.imports,
        }))?;
        let model = json!({ "model": self.model.llm.model.as_deref().unwrap_or("unknown") });
        Ok(if file.is_some() { identity.with(model)? } else { identity })
    }
}

/// Limits apply to all processes together.
async fn keep_saving_usage(out: &Path, budget: &Budget) -> Infallible {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        usage::save(out, budget);
    }
}

/// Finishes the folder and prints a summary.
fn finish(folder: OutputFolder, mut run: Manifest<Counts>, source: &Source, budget: &Budget) -> anyhow::Result<()> {
    let (out, mut notes) = (folder.path().to_owned(), String::new());
    match source {
        Source::Model(_) => {
            let (total, cost) = (budget.total(), budget.cost());
            (notes, run.usage) = (usage::describe(&total, cost) + "\n", json!(SolveUsage { total, cost }));
        }
        Source::File(file) => {
            let mut ids: Vec<String> = file.unknown_ids().collect::<Result<_, _>>()?;
            let count = ids.len();
            run.counts.unknown_ids = count as u64;
            ids.dedup();
            if !ids.is_empty() {
                folder.write(UNKNOWN_IDS, &(ids.join("\n") + "\n"))?;
                let (path, named) = (out.join(UNKNOWN_IDS), ids[..ids.len().min(NAMED_IDS)].join(", "));
                notes = format!("answers with unknown ids: {count} ({named}; all are in {})\n", path.display());
            }
        }
    }
    folder.finish(&run, &pages::report(&run, &out)?, &pages::card(&run, &out)?)?;
    runtime::print_note!("{}\n{notes}report: {}", run.counts, out.join("report.html").display());
    run.counts.warnings().iter().for_each(|warning| tracing::warn!("{warning}"));
    Ok(())
}
