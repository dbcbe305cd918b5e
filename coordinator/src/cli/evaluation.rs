//! Commands that measure models: `eval`, `compare` and `make-test`.

use std::{
    fs::File,
    io::{ErrorKind, Write},
    num::{NonZeroU32, NonZeroUsize},
    path::{Path, PathBuf},
};

use clap::Args;
use dataset::input::{Columns, Dataset};
use evaluate::{
    compare::compare,
    comparison::Referee,
    completion::read_completions,
    evaluation::Evaluation,
    generate::generate,
    item::read_items,
    make_test::{TestSet, make_test},
    model::Model,
    prompt::QuestionTemplate,
    runner::ProgramRunner,
    score::{RESAMPLES, Scoring},
};
use llm::budget::Usage;
use queue::rabbitmq::BrokerSettings;
use runtime::{
    error::Failure,
    output_folder::{Command, OutputFolder},
    settings::finite,
    shutdown::unless_stopped,
};
use sandbox::settings::{ExecSettings, ImportsArg, SandboxChoice};
use serde::{Deserialize, Serialize};
use solve::scorecard::Scorecard;
use worker_llm::settings::WriterSettings;

use super::{filters::SeedArg, idle, scoring};
use crate::command::{Context, download, print, shell_word};

#[derive(Debug, Args)]
pub(crate) struct EvalArgs {
    /// Test set in the published form (a table: id, prompt, func_name, example_str, example_outputs, code), samples, or
    /// rows of `make-episodes`
    #[arg(long, value_name = "TEST")]
    data: PathBuf,
    /// Output folder for verdicts.jsonl, summary.json and report.html. To continue a stopped evaluation, run the same
    /// command again
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Answers to score (a table: gen_answer_id, completions). Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Continue the evaluation in the output folder. This also happens without the flag
    #[arg(long)]
    resume: bool,
    /// Score only the first N items of the test set
    #[arg(long, value_name = "N")]
    max_items: Option<NonZeroUsize>,
    /// For a test set: values of k for pass@k [default: 1, 2, 5, 10, 20, 50 and 100 as far as there are completions, and their number]
    #[arg(long, value_name = "K,…", value_delimiter = ',')]
    k: Vec<usize>,
    /// Number of resamples of the items for the 95% confidence intervals
    #[arg(long, value_name = "N", default_value_t = RESAMPLES, value_parser = clap::value_parser!(u32).range(1..=1_000_000))]
    bootstrap: u32,
    /// With --run: largest number of programs that are sent to the workers at once
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    programs_in_flight: u32,
    #[command(flatten)]
    score: ScoreSettings,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    model: WriterSettings,
    #[command(flatten)]
    broker: BrokerSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

#[derive(Debug, Args, Serialize, Deserialize)]
struct ScoreSettings {
    /// Largest difference at which two floats count as equal in clean verdicts. It is relative to the larger number.
    /// A tolerance above 1e-9 is absolute if both are below 1 [default: 1e-9, or that of the evaluation to continue]
    #[arg(long, value_name = "T", value_parser = finite)]
    float_tolerance: Option<f64>,
    /// Number of answers that a model gives to each item
    #[arg(long, value_name = "N", default_value = "1")]
    n: NonZeroU32,
}

impl EvalArgs {
    pub(crate) async fn run(mut self, context: &Context) -> Result<(), Failure> {
        let data_name = name_of(&self.data);
        download([&mut self.data].into_iter().chain(&mut self.completions), remote::Needed::All, context).await?;
        let float_tolerance = self.score.float_tolerance.or(evaluate::format::float_tolerance(&self.out)?);
        let float_tolerance = float_tolerance.unwrap_or(evaluate::DEFAULT_TOLERANCE);
        if !(0.0..1.0).contains(&float_tolerance) {
            let message = format!("--float-tolerance {float_tolerance}: must be at least 0 and less than 1");
            return Err(Failure::Usage(message));
        }
        evaluate::format::check(&self.out)?;
        let scoring = Scoring { k: self.k.clone(), resamples: self.bootstrap, seed: self.seed.seed.unwrap_or(0) };
        if self.has_samples() {
            self.score_samples(data_name, float_tolerance, scoring, context).await
        } else {
            self.score_test_set(&data_name, float_tolerance, scoring, context).await
        }
    }

    /// Whether `--data` holds samples or episodes, and no test set.
    fn has_samples(&self) -> bool {
        let is_sample = |row: &Columns| row.contains_key("max_calls") || row.contains_key("shown");
        let mut rows = self.data.is_file().then(|| dataset::input::rows(&self.data, None)).into_iter().flatten();
        let first = rows.find_map(Result::ok).map(|(_, row)| row);
        self.data.join("run.json").exists()
            || first.is_some_and(|row| is_sample(&row) && !row.contains_key("example_str"))
    }

    async fn connect(&self, template: QuestionTemplate, seed: u64, context: &Context) -> Result<Model, Failure> {
        let llm = &self.model.llm;
        scoring::connect(llm, template, seed, llm.budget(Usage::default())?, context).await
    }

    async fn start_runner(&self, context: &Context) -> Result<ProgramRunner, Failure> {
        let runner = scoring::start_runner(&self.broker, &self.exec, context).await?;
        Ok(runner.with_max_in_flight(self.programs_in_flight as usize))
    }

    async fn score_samples(
        &self,
        title: String,
        float_tolerance: f64,
        scoring: Scoring,
        context: &Context,
    ) -> Result<(), Failure> {
        if !self.k.is_empty() {
            return Err(Failure::Usage(
                "--k is for test sets; samples and episodes take neither --completions nor --k".into(),
            ));
        }
        if self.completions.is_some() || self.model.llm.llm_url.is_empty() {
            let message = "samples and episodes need --llm-url. For answers from a file, use `solve`, or make a test \
                           set with `make-test`";
            return Err(Failure::Usage(message.into()));
        }
        idle::warn_of(["prompt", "prompts-dir"], "for samples and episodes, whose prompts are sent as they are");
        let dataset = Dataset::open(&self.data)?;
        let tasks = dataset.samples().take(self.max_items.map_or(usize::MAX, usize::from));
        let tasks = tasks.map(|task| Ok(task?.0)).collect::<Result<Vec<_>, Failure>>()?;
        let folder = OutputFolder::open(&self.out, Command::Eval)?;
        let model = self.connect(QuestionTemplate::load("plain", None)?, scoring.seed, context).await?;
        let runner = self.start_runner(context).await?;
        let (referee, attempts) = (Referee { runner: &runner, float_tolerance }, self.score.n.get());
        let scorecard = Scorecard { title, tasks: &tasks, referee, model: Some(&model), attempts, scoring };
        let result = unless_stopped(&context.stop, scoring::score(scorecard, &folder)).await;
        runner.shutdown().await;
        result
    }

    async fn score_test_set(
        &self,
        name: &str,
        float_tolerance: f64,
        scoring: Scoring,
        context: &Context,
    ) -> Result<(), Failure> {
        if self.completions.as_ref().is_some_and(|file| *file == self.data && file.as_os_str() == "-") {
            return Err(Failure::Usage("--data and --completions cannot both be read from stdin".into()));
        }
        let (folder, n) = (OutputFolder::open(&self.out, Command::Eval)?, self.score.n.get());
        let (mut items, data_hash) = read_items(&self.data)?;
        items.truncate(self.max_items.map_or(usize::MAX, usize::from));
        let (author, completions, completions_file_hash) = match &self.completions {
            Some(file) => {
                let (completions, hash) = read_completions(file, &items)?;
                let author =
                    self.model.llm.model.clone().unwrap_or_else(|| format!("The answers in {}", name_of(file)));
                (author, completions, Some(hash))
            }
            None => {
                scoring.check(n as usize)?; // before any answer is paid for
                let template = QuestionTemplate::load(&self.model.prompt, self.model.prompts_dir.as_deref())?;
                let model = self.connect(template, scoring.seed, context).await?;
                let completions = generate(&mut items, &data_hash, n, &model, &self.out, &context.stop).await?;
                scoring::note_old_answers(&model, &folder);
                (model.model.name().to_owned(), completions, None)
            }
        };
        let title = format!("{author} on {name}");
        let evaluation =
            Evaluation { title, items, data_hash, completions, completions_file_hash, float_tolerance, scoring };
        let runner = self.start_runner(context).await?;
        let summary = evaluation.run(&runner, &folder, &context.stop).await;
        runner.shutdown().await;
        print(&summary?.to_string())?;
        runtime::print_note!("{}; report: {}", evaluation.title, self.out.join("report.html").display());
        Ok(())
    }
}

/// How a report names a file or a URL.
fn name_of(file: &Path) -> String {
    match file.to_str() {
        Some(url) if remote::is_url(url) => url.to_owned(),
        _ => file.file_name().unwrap_or_default().display().to_string(),
    }
}

#[derive(Debug, Args)]
pub(crate) struct CompareArgs {
    /// Output folder of `eval` or `benchmark`
    #[arg(value_name = "A")]
    first: PathBuf,
    /// Output folder of the second evaluation, with the same tasks
    #[arg(value_name = "B")]
    second: PathBuf,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl CompareArgs {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let comparison = compare(&self.first, &self.second)?;
        if self.json {
            return print(&format!("{:#}\n", serde_json::json!(comparison)));
        }
        print(&format!("A  {}\nB  {}\n\n{comparison}", self.first.display(), self.second.display()))
    }
}

#[derive(Debug, Args)]
#[command(after_help = "With any option for running programs, only samples that reproduce their outputs are chosen.")]
pub(crate) struct MakeTestArgs {
    /// File to write (JSON Lines, in the published form)
    #[arg(id = "test", value_name = "OUT")]
    out: PathBuf,
    /// Samples to choose from: an output folder, one of its splits, or a table. If there is a validation split, the
    /// items come from it alone
    #[arg(long, value_name = "DATASET")]
    from: PathBuf,
    /// Number of items
    #[arg(id = "items", long = "n", value_name = "N", default_value_t = 500)]
    items: usize,
    /// Minimum number of distinct inputs per item that the prompt does not show
    #[arg(long, value_name = "N", default_value_t = 3)]
    held_out: usize,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    exec: Option<ExecSettings>,
    #[command(flatten)]
    imports: ImportsArg,
}

impl MakeTestArgs {
    /// Starts sandboxes if any of their settings is given.
    async fn start_runner(&self, context: &Context) -> Result<Option<ProgramRunner>, Failure> {
        let Some(exec) = &self.exec else { return Ok(None) };
        match ProgramRunner::start_local(&exec.clone().with_imports(&self.imports.imports), &context.telemetry).await {
            // The settings file of a fleet is also used on machines that have no sandbox.
            Err(Failure::Unavailable(reason)) if exec.sandbox == SandboxChoice::Auto => {
                tracing::warn!(reason, "there is no sandbox, so the samples are not run again");
                Ok(None)
            }
            runner => runner.map(Some),
        }
    }

    pub(crate) async fn run(&self, context: &Context) -> Result<(), Failure> {
        let mut dataset = self.from.clone();
        download([&mut dataset], remote::Needed::Samples, context).await?;
        let (seed, runner) = (self.seed.seed.unwrap_or(0), self.start_runner(context).await?);
        let test_set =
            unless_stopped(&context.stop, make_test(&dataset, self.items, self.held_out, seed, runner.as_ref())).await;
        if let Some(runner) = runner {
            runner.shutdown().await;
        }
        let TestSet { rows, samples, is_from_validation } = test_set?;
        if rows.is_empty() {
            let message = "no sample is suitable: it needs held-out inputs, and no other sample may have similar code";
            let hint = format!(
                "; only the validation split was used, and --from {}/data takes the other",
                self.from.display()
            );
            return Err(Failure::Usage(format!("{message}{}", if is_from_validation { &hint } else { "" })));
        }
        let text: String = rows.iter().map(|row| format!("{row}\n")).collect();
        let file = File::create_new(&self.out).and_then(|mut file| file.write_all(text.as_bytes()));
        let hint = |error: &std::io::Error| {
            if error.kind() == ErrorKind::AlreadyExists { "; a test set is never replaced" } else { "" }
        };
        file.map_err(|error| Failure::Usage(format!("{}: {error}{}", self.out.display(), hint(&error))))?;
        let items = rows.len();
        if is_from_validation {
            return print(&format!(
                "chose {items} of the {samples} samples of the validation split; none has a twin in the training split\n"
            ));
        }
        let (from, test) = (shell_word(&self.from), shell_word(&self.out));
        print(&format!(
            "chose {items} of {samples} samples. Before you train, remove them and their twins:\n  \
             case2code select {from} --exclude {test} --out TRAIN\n"
        ))
    }
}
