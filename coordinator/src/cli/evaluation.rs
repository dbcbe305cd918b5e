//! `case2code eval`: scores a model, or answers from a file.
//!
//! `--data` is one of two things. A test set has the form of the published Case2Code test set, and its items are put
//! into a template. Samples and episodes, which are called tasks here, have prompts that are sent as they are.

use std::{
    collections::HashSet,
    num::{NonZeroU32, NonZeroUsize},
    path::{Path, PathBuf},
};

use clap::Args;
use dataset::input::{Columns, Dataset};
use evaluate::{
    answer_index::AnswerFile, comparison::Referee, completion::read_completions, evaluation::Evaluation,
    generate::generate, item::read_items, model::Model, prompt::QuestionTemplate, runner::ProgramRunner,
    score::Scoring, scorecard::Scorecard, source::AnswerSource,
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
    /// Output folder for verdicts.jsonl, summary.json and report.html. To resume a stopped evaluation, run the same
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
    /// A tolerance above 1e-9 is absolute if both are below 1 [default: 1e-9, or that of the evaluation to resume]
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

        let float_tolerance = self.float_tolerance()?;
        evaluate::format::check(&self.out)?;

        if self.has_samples() {
            self.score_samples(data_name, float_tolerance, context).await
        } else {
            self.score_test_set(&data_name, float_tolerance, context).await
        }
    }

    /// The tolerance that the user gave, or else that of the evaluation to continue, or else the default.
    fn float_tolerance(&self) -> Result<f64, Failure> {
        let saved = evaluate::format::float_tolerance(&self.out)?;
        let float_tolerance = self.score.float_tolerance.or(saved).unwrap_or(evaluate::DEFAULT_TOLERANCE);

        if !(0.0..1.0).contains(&float_tolerance) {
            let message = format!("--float-tolerance {float_tolerance}: must be at least 0 and less than 1");
            return Err(Failure::Usage(message));
        }
        Ok(float_tolerance)
    }

    /// Whether `--data` holds samples or episodes, and no test set.
    fn has_samples(&self) -> bool {
        let first_row = self.first_row();
        let is_output_folder = self.data.join("run.json").exists();
        is_output_folder || first_row.is_some_and(|row| is_sample_or_episode(&row))
    }

    /// The first row of `--data` that can be read. A pipe is left alone, because it can be read only once.
    fn first_row(&self) -> Option<Columns> {
        let table = if self.data.is_dir() {
            SampleFiles::find(&self.data).ok()?.files.first()?.path.clone()
        } else if self.data.is_file() {
            self.data.clone()
        } else {
            return None;
        };

        let (_number, row) = dataset::input::rows(&table, None).find_map(Result::ok)?;
        Some(row)
    }

    fn max_items(&self) -> usize {
        self.max_items.map_or(usize::MAX, usize::from)
    }

    async fn connect(&self, template: QuestionTemplate, context: &Context) -> Result<Model, Failure> {
        let llm = &self.model.llm;
        let seed = self.seed.seed.unwrap_or(0);
        scoring::connect(llm, template, seed, llm.budget(Usage::default())?, context).await
    }

    async fn start_runner(&self, context: &Context) -> Result<ProgramRunner, Failure> {
        let runner = scoring::start_runner(&self.broker, &self.exec, context).await?;
        Ok(runner.with_max_in_flight(self.programs_in_flight as usize))
    }

    /// The name under which the report shows the answers in `file`.
    fn author_of(&self, file: &Path) -> String {
        self.model.llm.model.clone().unwrap_or_else(|| format!("The answers in {}", name_of(file)))
    }

    async fn score_samples(&self, title: String, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if !self.k.is_empty() {
            return Err(Failure::Usage("--k is for test sets; `case2code make-test` makes one from samples".into()));
        }
        ignored::warn_of(["prompt", "prompts-dir"], "for samples and episodes, whose prompts are sent as they are");

        let (tasks, splits) = self.read_tasks()?;
        let folder = OutputFolder::open(&self.out, Command::Eval)?;
        let answers = self.answers_to_tasks(&tasks, context).await?;
        let runner = self.start_runner(context).await?;

        let scorecard = Scorecard {
            title,
            tasks: &tasks,
            splits,
            referee: Referee { runner: &runner, float_tolerance },
            model: Some((&answers.author, &answers.source)),
            attempts: answers.attempts,
            baselines: baselines::answers,
        };
        let result = unless_stopped(&context.stop, scoring::score(scorecard, &folder)).await;
        runner.shutdown().await;
        result
    }

    /// Returns the samples or episodes, and the name of the split of each.
    fn read_tasks(&self) -> Result<(Vec<Sample>, Vec<&'static str>), Failure> {
        let dataset = Dataset::open(&self.data)?;
        let data = self.data.display();

        let mut tasks = Vec::new();
        let mut splits = Vec::new();
        let mut ids = HashSet::new();
        for row in dataset.samples().take(self.max_items()) {
            let (task, is_for_validation) = row?;

            // Answers from `--completions` are matched to tasks by id, so with that flag the ids must be distinct.
            let is_new_id = ids.insert(task.id.clone());
            if !is_new_id && self.completions.is_some() {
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
        // The samples come split by split, so the first and the last differ if there are two splits.
        if splits.first() != splits.last() {
            self.warn_of_mixed_splits(&dataset);
        }
        Ok((tasks, splits))
    }

    fn warn_of_mixed_splits(&self, dataset: &Dataset) {
        let data = self.data.display();
        let advice =
            if dataset.is_whole_folder { format!("; --data {data}/validation leaves them out") } else { String::new() };
        tracing::warn!("training samples are scored together with the validation samples{advice}");
    }

    /// Opens the file of `--completions`, or else connects to the model.
    async fn answers_to_tasks(&self, tasks: &[Sample], context: &Context) -> Result<TaskAnswers, Failure> {
        let Some(path) = &self.completions else {
            let connected = self.connect(QuestionTemplate::load("plain", None)?, context).await?;
            let author = connected.model.name().to_owned();
            return Ok(TaskAnswers {
                author,
                attempts: self.score.n.get(),
                source: AnswerSource::Model(Box::new(connected)),
            });
        };

        let file = AnswerFile::read(path, tasks.iter().cloned().map(Ok))?;
        let unknown = file.unknown_ids().count();
        if unknown > 0 {
            tracing::warn!(unknown, "ignoring completions that belong to no task");
        }
        Ok(TaskAnswers {
            author: self.author_of(path),
            attempts: file.most_answers(),
            source: AnswerSource::File(file),
        })
    }

    async fn score_test_set(&self, name: &str, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if self.completions.as_ref().is_some_and(|file| *file == self.data && file.as_os_str() == "-") {
            return Err(Failure::Usage("--data and --completions cannot both be read from stdin".into()));
        }

        let folder = OutputFolder::open(&self.out, Command::Eval)?;
        let (items, data_hash) = read_items(&self.data)?;
        let scoring = Scoring { k: self.k.clone() };
        let mut evaluation = Evaluation { items, data_hash, float_tolerance, scoring, ..Evaluation::default() };
        evaluation.items.truncate(self.max_items());

        match &self.completions {
            Some(file) => self.add_answers_from_file(&mut evaluation, file)?,
            None => self.add_answers_of_model(&mut evaluation, &folder, context).await?,
        }
        evaluation.title = format!("{} on {name}", evaluation.model);

        let runner = self.start_runner(context).await?;
        let summary = evaluation.run(&runner, &folder, &context.stop).await;
        runner.shutdown().await;

        print(&summary?.to_string())?;
        runtime::print_note!("{}; report: {}", evaluation.title, self.out.join("report.html").display());
        Ok(())
    }

    fn add_answers_from_file(&self, evaluation: &mut Evaluation, file: &Path) -> Result<(), Failure> {
        let (completions, hash) = read_completions(file, &evaluation.items)?;

        evaluation.model = self.author_of(file);
        evaluation.completions = completions;
        evaluation.completions_file_hash = Some(hash);
        Ok(())
    }

    async fn add_answers_of_model(
        &self,
        evaluation: &mut Evaluation,
        folder: &OutputFolder,
        context: &Context,
    ) -> Result<(), Failure> {
        // `--k` is checked before any answer is paid for.
        let answers_per_item = self.score.n.get();
        evaluation.scoring.check(answers_per_item as usize)?;

        let connected = self.connect(self.model.template()?, context).await?;
        let Evaluation { items, data_hash, .. } = evaluation;
        let (completions, refused) =
            generate(items, data_hash, answers_per_item, &connected, &self.out, &context.stop).await?;

        evaluation.model = connected.model.name().to_owned();
        evaluation.completions = completions;
        evaluation.refused = refused;
        evaluation.old_answers = connected.model.old_answers();
        scoring::note_old_answers(evaluation.old_answers, folder);
        Ok(())
    }
}

/// Where the answers to samples or episodes come from.
struct TaskAnswers {
    /// The name that the report shows.
    author: String,
    /// The number of answers to each task.
    attempts: u32,
    source: AnswerSource,
}

/// Whether a row is a sample or an episode, and not an item of a test set. The row's columns decide.
fn is_sample_or_episode(row: &Columns) -> bool {
    let is_episode = row.contains_key("max_calls");
    let is_sample = row.contains_key("shown");
    let is_test_item = row.contains_key("example_str");
    (is_episode || is_sample) && !is_test_item
}

/// How a report names a file or a URL.
fn name_of(file: &Path) -> String {
    match file.to_str() {
        Some(url) if remote::is_url(url) => url.to_owned(),
        _ => file.file_name().unwrap_or_default().display().to_string(),
    }
}
