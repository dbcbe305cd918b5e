//! Commands that measure models: `eval` and `compare`.

use std::{
    collections::HashSet,
    num::{NonZeroU32, NonZeroUsize},
    path::{Path, PathBuf},
};

use clap::Args;
use dataset::input::{Columns, Dataset};
use evaluate::{
    answer_index::AnswerFile, compare::compare, comparison::Referee, completion::read_completions,
    evaluation::Evaluation, generate::generate, item::read_items, model::Model, prompt::QuestionTemplate,
    runner::ProgramRunner, score::Scoring, scorecard::Scorecard, source::Source,
};
use llm::budget::Usage;
use queue::rabbitmq::BrokerSettings;
use records::Sample;
use runtime::{
    error::Failure,
    output_folder::{Command, OutputFolder, SampleFiles},
    settings::finite,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde::{Deserialize, Serialize};
use variants::baselines;

use super::{
    filters::SeedArg,
    ignored,
    scoring::{self, ModelArgs},
};
use crate::command::{Context, download, print};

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
    /// Answers to score (a table: id, completions). Without this flag a model is asked for them
    #[arg(long, value_name = "FILE")]
    completions: Option<PathBuf>,
    /// Score only the first N items of the test set
    #[arg(long, value_name = "N")]
    max_items: Option<NonZeroUsize>,
    /// For a test set: values of k for pass@k [default: 1, 2, 5, 10, 20, 50 and 100 as far as there are completions, and their number]
    #[arg(long, value_name = "K,…", value_delimiter = ',')]
    k: Vec<usize>,
    /// With --run: largest number of programs that are sent to the workers at once
    #[arg(long, value_name = "N", default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    programs_in_flight: u32,
    #[command(flatten)]
    score: ScoreSettings,
    #[command(flatten)]
    seed: SeedArg,
    #[command(flatten)]
    model: ModelArgs,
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
        if self.has_samples() {
            self.score_samples(data_name, float_tolerance, context).await
        } else {
            self.score_test_set(&data_name, float_tolerance, context).await
        }
    }

    /// Whether `--data` holds samples or episodes, and no test set.
    fn has_samples(&self) -> bool {
        let is_sample = |row: &Columns| row.contains_key("max_calls") || row.contains_key("shown");
        // A pipe can be read only once.
        let table = match self.data.is_dir() {
            true => SampleFiles::find(&self.data).ok().and_then(|found| Some(found.files.first()?.path.clone())),
            false => self.data.is_file().then(|| self.data.clone()),
        };
        let mut rows = table.iter().flat_map(|table| dataset::input::rows(table, None));
        let first = rows.find_map(Result::ok).map(|(_, row)| row);
        self.data.join("run.json").exists()
            || first.is_some_and(|row| is_sample(&row) && !row.contains_key("example_str"))
    }

    async fn connect(&self, template: QuestionTemplate, context: &Context) -> Result<Model, Failure> {
        let (llm, seed) = (&self.model.llm, self.seed.seed.unwrap_or(0));
        scoring::connect(llm, template, seed, llm.budget(Usage::default())?, context).await
    }

    async fn start_runner(&self, context: &Context) -> Result<ProgramRunner, Failure> {
        let runner = scoring::start_runner(&self.broker, &self.exec, context).await?;
        Ok(runner.with_max_in_flight(self.programs_in_flight as usize))
    }

    /// Who has written the answers in a file.
    fn author_of(&self, file: &Path) -> String {
        self.model.llm.model.clone().unwrap_or_else(|| format!("The answers in {}", name_of(file)))
    }

    /// The samples or episodes, and the split of each.
    fn read_tasks(&self) -> Result<(Vec<Sample>, Vec<&'static str>), Failure> {
        let (dataset, data) = (Dataset::open(&self.data)?, self.data.display());
        let (mut tasks, mut splits, mut ids) = (Vec::new(), Vec::new(), HashSet::new());
        for task in dataset.samples().take(self.max_items.map_or(usize::MAX, usize::from)) {
            let (task, is_for_validation) = task?;
            if !ids.insert(task.id.clone()) && self.completions.is_some() {
                let advice = "`case2code select` makes ids distinct";
                return Err(Failure::Usage(format!("--data {data}: two samples have the id `{}`; {advice}", task.id)));
            }
            tasks.push(task);
            splits.push(dataset.split(is_for_validation));
        }
        if tasks.iter().all(|task| task.examples.is_empty()) {
            let advice = "after --for-eval, name a file in its data/";
            return Err(Failure::Usage(format!(
                "--data {data}: it has no samples with the column `examples`; {advice}"
            )));
        }
        if splits.first() != splits.last() {
            let advice = if dataset.is_whole_folder {
                format!("; --data {data}/validation leaves them out")
            } else {
                String::new()
            };
            tracing::warn!("training samples are scored together with the validation samples{advice}");
        }
        Ok((tasks, splits))
    }

    async fn score_samples(&self, title: String, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if !self.k.is_empty() {
            return Err(Failure::Usage("--k is for test sets; `case2code make-test` makes one from samples".into()));
        }
        ignored::warn_of(["prompt", "prompts-dir"], "for samples and episodes, whose prompts are sent as they are");
        let (tasks, splits) = self.read_tasks()?;
        let folder = OutputFolder::open(&self.out, Command::Eval)?;
        let (name, attempts, source) = match &self.completions {
            Some(path) => {
                let file = AnswerFile::read(path, tasks.iter().cloned().map(Ok))?;
                let unknown = file.unknown_ids().count();
                if unknown > 0 {
                    tracing::warn!(unknown, "ignoring completions that belong to no task");
                }
                (self.author_of(path), file.most_answers(), Source::File(file))
            }
            None => {
                let model = self.connect(QuestionTemplate::load("plain", None)?, context).await?;
                (model.model.name().to_owned(), self.score.n.get(), Source::Model(Box::new(model)))
            }
        };
        let runner = self.start_runner(context).await?;
        let scorecard = Scorecard {
            title,
            tasks: &tasks,
            splits,
            referee: Referee { runner: &runner, float_tolerance },
            model: Some((&name, &source)),
            attempts,
            baselines: baselines::answers,
        };
        let result = unless_stopped(&context.stop, scoring::score(scorecard, &folder)).await;
        runner.shutdown().await;
        result
    }

    async fn score_test_set(&self, name: &str, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if self.completions.as_ref().is_some_and(|file| *file == self.data && file.as_os_str() == "-") {
            return Err(Failure::Usage("--data and --completions cannot both be read from stdin".into()));
        }
        let (folder, n) = (OutputFolder::open(&self.out, Command::Eval)?, self.score.n.get());
        let (mut items, data_hash) = read_items(&self.data)?;
        items.truncate(self.max_items.map_or(usize::MAX, usize::from));
        let scoring = Scoring { k: self.k.clone() };
        let answers = match &self.completions {
            Some(file) => {
                let (completions, hash) = read_completions(file, &items)?;
                let model = self.author_of(file);
                Evaluation { model, completions, completions_file_hash: Some(hash), ..Evaluation::default() }
            }
            None => {
                scoring.check(n as usize)?; // before any answer is paid for
                let asked = self.connect(self.model.template()?, context).await?;
                let (completions, refused) =
                    generate(&mut items, &data_hash, n, &asked, &self.out, &context.stop).await?;
                let (model, old_answers) = (asked.model.name().to_owned(), asked.model.old_answers());
                scoring::note_old_answers(old_answers, &folder);
                Evaluation { model, completions, refused, old_answers, ..Evaluation::default() }
            }
        };
        let title = format!("{} on {name}", answers.model);
        let evaluation = Evaluation { title, items, data_hash, float_tolerance, scoring, ..answers };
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
        print(&comparison.to_string())
    }
}
