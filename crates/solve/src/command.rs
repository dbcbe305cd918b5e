//! `case2code solve`: checks the flags, and connects the solver to the source of the answers, to the sandboxes and to
//! the output folder.

use std::{
    ops::RangeInclusive,
    path::{Path, PathBuf},
};

use collect::InputIdentity;
use dataset::{
    input::Dataset,
    output::{Format, Layout},
};
use evaluate::{answer_index::AnswerFile, model::ModelSettings, source::AnswerSource};
use llm::{budget::Budget, settings::Api, usage};
use records::ExecutionEnvironment;
use reward::runner::{ProgramRunner, RunnerSettings};
use runtime::{
    command::{Context, print},
    error::Failure,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
    shutdown::unless_stopped,
};
use serde_json::json;

use crate::{
    batch, estimate,
    input::{self, InputShard},
    output::Output,
    solver::{DEFAULT_ATTEMPTS, Solver},
    summary,
};

/// Number of samples that are worked on at once, unless the model needs more.
const MIN_CONCURRENCY: usize = 64;

/// The flags of `solve`. All paths are local.
pub struct SolveCommand<'a> {
    /// The samples.
    pub dataset: &'a Path,
    /// The output folder. Only `requests` and `dry_run` need none.
    pub out: Option<&'a Path>,
    /// The answers to score. Without them, the model is asked.
    pub completions: Option<&'a Path>,
    /// With this file, the requests are only written to it.
    pub requests: Option<&'a Path>,
    /// The number of answers to each prompt, if the user has chosen one.
    pub attempts: Option<u32>,
    /// Samples whose pass rate is outside this range are rejected.
    pub pass_rate: Option<RangeInclusive<f64>>,
    /// The number of further turns that a wrong answer gets.
    pub revise: u32,
    /// How many times a sample is attempted again after its prompt has changed.
    pub reattempts: u32,
    /// Whether the answers are only scored by the tests, and no sample is changed.
    pub no_improve: bool,
    /// The format of the output.
    pub format: Format,
    /// Whether the samples are written as lists of messages.
    pub chat: bool,
    /// Whether only an estimate of the cost is printed.
    pub dry_run: bool,
    /// The packages that programs may import.
    pub imports: Vec<String>,
    /// The model.
    pub model: ModelSettings<'a>,
    /// Where the answers run.
    pub runner: RunnerSettings<'a>,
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

impl SolveCommand<'_> {
    /// Solves the samples, or does only what `requests` or `dry_run` ask for.
    pub async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let dataset = Dataset::open_finished(self.dataset)?;
        let (shards, sample_count) = input::shards(&dataset)?;
        // The output inherits the dataset's messages and imports. `--format reference` cannot hold messages.
        self.chat |= dataset.identity.chat && self.format != Format::Reference;
        self.imports.extend_from_slice(&dataset.identity.imports);
        self.runner.exec = self.runner.exec.with_imports(&self.imports);
        if let Some(conflict) = self.conflict_of_flags(&dataset) {
            return Err(Failure::Usage(conflict.into()));
        }

        let input = SolveInput { dataset, shards, sample_count };
        if self.dry_run {
            return self.print_estimate(&input);
        }
        if let Some(file) = self.requests {
            return self.write_requests(file, &input.shards);
        }
        if self.completions.is_none() && !self.model.has_server() {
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
        if let Some(file) = self.completions {
            let unknown = read_answers(file, &input.shards)?.unknown_ids().count();
            return print(&format!("no model would be called; {unknown} answers have no sample\n"));
        }

        if input.dataset.has_episodes() {
            runtime::print_note!("this counts only first turns; an episode may take one for each call and check");
        }
        let template = self.model.template()?;
        print(&estimate::describe(&input.shards, self.attempts_of_model(), self.model.llm, &template)?)
    }

    /// Carries out `--requests`.
    fn write_requests(&self, file: &Path, shards: &[InputShard]) -> Result<(), Failure> {
        let written = batch::write(file, shards, self.attempts_of_model(), self.model)?;

        runtime::print_note!("{written}");
        Ok(())
    }

    /// Opens the output folder and the source of the answers. Returns `None` if the output is complete already.
    async fn open_session(&self, input: &SolveInput, context: &Context) -> Result<Option<SolveSession<'_>>, Failure> {
        let out = self.out.ok_or_else(|| Failure::Usage("give --out DIR".into()))?;
        let answer_file = self.completions.map(|file| read_answers(file, &input.shards)).transpose()?;
        let attempts = match &answer_file {
            Some(file) => file.most_answers().min(self.attempts.unwrap_or(u32::MAX)),
            None => self.attempts_of_model(),
        };

        // The settings are compared with the saved ones twice: here, before any server is contacted, and again below,
        // when the model's settings are known too.
        let mut identity = self.identity(input, answer_file.as_ref())?;
        let folder = OutputFolder::open(out, Command::Solve)?;
        folder.ensure_continues(&identity)?;

        let budget = self.model.budget(out)?;
        let source = match answer_file {
            Some(file) => AnswerSource::File(file),
            None => {
                let model = self.model.connect_with(budget.clone(), out, context).await?;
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
            "imports": self.imports,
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
        let runner = self.runner.start(context).await?;

        let solver = Solver {
            runner: &runner,
            source: &source,
            assembler,
            model_name: records::public_model_name(identity.model.as_deref().unwrap_or_default()).to_owned(),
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
        Ok(summary::finish(folder, Manifest::new(identity, counts), &source, &budget)?)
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
