//! `case2code eval`: scores a model, or answers from a file.
//!
//! `--data` is one of two things. A test set has the form of the published Case2Code test set, and its items are put
//! into a template. Samples and episodes, which are called tasks here, have prompts that are sent as they are.

use std::{collections::HashSet, num::NonZeroUsize, path::Path};

use dataset::input::{Columns, Dataset};
use records::Sample;
use reward::{DEFAULT_TOLERANCE, comparison::Referee, runner::RunnerSettings};
use runtime::{
    command::{Context, print},
    error::Failure,
    output_folder::{Command, OutputFolder, SampleFiles},
    settings::warn_of,
    shutdown::unless_stopped,
};

use crate::{
    answer_index::AnswerFile,
    completion::read_completions,
    evaluation::Evaluation,
    format,
    generate::generate,
    item::read_items,
    model::ModelSettings,
    results::note_old_answers,
    scorecard::{Scorecard, ScoredModel},
    scores::pass_at_k::Scoring,
    source::AnswerSource,
};

/// The flags of `eval`. All paths are local.
pub struct EvalCommand<'a> {
    /// The test set, the samples or the episodes.
    pub data: &'a Path,
    /// How the report names `data`.
    pub data_name: String,
    /// The output folder.
    pub out: &'a Path,
    /// The answers to score. Without them, the model is asked.
    pub completions: Option<&'a Path>,
    /// Only this many of the first items are scored.
    pub max_items: Option<NonZeroUsize>,
    /// The values of k for pass@k, if the user has chosen them.
    pub k: Vec<usize>,
    /// The tolerance for floats, if the user has chosen one.
    pub float_tolerance: Option<f64>,
    /// The number of answers that the model gives to each item.
    pub attempts: u32,
    /// The model.
    pub model: ModelSettings<'a>,
    /// Where the answers run.
    pub runner: RunnerSettings<'a>,
}

impl EvalCommand<'_> {
    /// Scores the answers, writes the results and prints them.
    pub async fn run(&self, context: &Context) -> Result<(), Failure> {
        let float_tolerance = self.float_tolerance()?;
        format::check(self.out)?;

        if self.has_samples() {
            self.score_samples(float_tolerance, context).await
        } else {
            self.score_test_set(float_tolerance, context).await
        }
    }

    /// The tolerance that the user gave, or else that of the evaluation to continue, or else the default.
    fn float_tolerance(&self) -> Result<f64, Failure> {
        let saved = format::float_tolerance(self.out)?;
        let float_tolerance = self.float_tolerance.or(saved).unwrap_or(DEFAULT_TOLERANCE);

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
            SampleFiles::find(self.data).ok()?.files.first()?.path.clone()
        } else if self.data.is_file() {
            self.data.to_owned()
        } else {
            return None;
        };

        let (_number, row) = dataset::input::rows(&table, None).find_map(Result::ok)?;
        Some(row)
    }

    fn max_items(&self) -> usize {
        self.max_items.map_or(usize::MAX, usize::from)
    }

    /// The name under which the report shows the answers in `file`.
    fn author_of(&self, file: &Path) -> String {
        let file_name = file.file_name().unwrap_or_default().display();
        self.model.llm.model.clone().unwrap_or_else(|| format!("The answers in {file_name}"))
    }

    async fn score_samples(&self, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if !self.k.is_empty() {
            return Err(Failure::Usage("--k is for test sets; `case2code make-test` makes one from samples".into()));
        }
        warn_of(["prompt", "prompts-dir"], "for samples and episodes, whose prompts are sent as they are");

        let (tasks, splits) = self.read_tasks()?;
        let folder = OutputFolder::open(self.out, Command::Eval)?;
        let (model, attempts) = self.answers_to_tasks(&tasks, context).await?;
        let runner = self.runner.start(context).await?;

        let scorecard = Scorecard {
            title: self.data_name.clone(),
            tasks: &tasks,
            splits,
            referee: Referee { runner: &runner, float_tolerance },
            model: Some(&model),
            attempts,
        };
        let result = unless_stopped(&context.stop, scorecard.write(&folder)).await;
        runner.shutdown().await;
        result
    }

    /// Returns the samples or episodes, and the name of the split of each.
    fn read_tasks(&self) -> Result<(Vec<Sample>, Vec<&'static str>), Failure> {
        let mut dataset = Dataset::open(self.data)?;
        // A limit must not leave out the split that gives the score.
        if self.max_items.is_some_and(|limit| dataset.ids().nth(limit.get()).is_some()) {
            dataset.files.sort_by_key(|file| !file.is_for_validation);
        }
        let data = self.data.display();

        let mut tasks = Vec::new();
        let mut splits = Vec::new();
        let mut ids = HashSet::new();
        for row in dataset.samples().take(self.max_items()) {
            let task = row?;
            let is_for_validation = task.is_for_validation;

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
            self.note_mixed_splits(&dataset);
        }
        Ok((tasks, splits))
    }

    fn note_mixed_splits(&self, dataset: &Dataset) {
        let data = self.data.display();
        let advice =
            if dataset.is_whole_folder { format!("; --data {data}/validation leaves them out") } else { String::new() };
        runtime::print_note!("the score is that of the validation split. The training samples get their own{advice}");
    }

    /// Opens the file of `--completions`, or else connects to the model. Also returns the number of answers to each task.
    async fn answers_to_tasks(&self, tasks: &[Sample], context: &Context) -> Result<(ScoredModel, u32), Failure> {
        let Some(path) = self.completions else {
            let connected = ModelSettings::plain(self.model.llm, self.model.seed).connect(self.out, context).await?;
            return Ok((connected.into(), self.attempts));
        };

        let file = AnswerFile::read(path, tasks.iter().cloned().map(Ok))?;
        let unknown = file.unknown_ids().count();
        if unknown > 0 {
            tracing::warn!(unknown, "ignoring completions that belong to no task");
        }
        let attempts = file.most_answers();
        Ok((ScoredModel { name: self.author_of(path), source: AnswerSource::File(file) }, attempts))
    }

    async fn score_test_set(&self, float_tolerance: f64, context: &Context) -> Result<(), Failure> {
        if self.completions.is_some_and(|file| file == self.data && file.as_os_str() == "-") {
            return Err(Failure::Usage("--data and --completions cannot both be read from stdin".into()));
        }

        let folder = OutputFolder::open(self.out, Command::Eval)?;
        let (items, data_hash) = read_items(self.data)?;
        let scoring = Scoring { k: self.k.clone() };
        let mut evaluation = Evaluation { items, data_hash, float_tolerance, scoring, ..Evaluation::default() };
        evaluation.items.truncate(self.max_items());

        match self.completions {
            Some(file) => self.add_answers_from_file(&mut evaluation, file)?,
            None => self.add_answers_of_model(&mut evaluation, &folder, context).await?,
        }
        evaluation.title = format!("{} on {}", evaluation.model, self.data_name);

        let runner = self.runner.start(context).await?;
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
        let answers_per_item = self.attempts;
        evaluation.scoring.check(answers_per_item as usize)?;

        let connected = self.model.connect(self.out, context).await?;
        evaluation.continues_asking = format::read_generation(self.out)?.is_some();
        let Evaluation { items, data_hash, .. } = evaluation;
        let (completions, refused) =
            generate(items, data_hash, answers_per_item, &connected, self.out, &context.stop).await?;

        evaluation.model = connected.model.name().to_owned();
        evaluation.completions = completions;
        evaluation.asked_answers = Some(answers_per_item as usize);
        evaluation.refused = refused;
        evaluation.old_answers = connected.model.old_answers();
        note_old_answers(evaluation.old_answers, folder);
        Ok(())
    }
}

/// Whether a row is a sample or an episode, and not an item of a test set. The row's columns decide.
fn is_sample_or_episode(row: &Columns) -> bool {
    let is_episode = row.contains_key("max_calls");
    let is_sample = row.contains_key("shown");
    let is_test_item = row.contains_key("example_str");
    (is_episode || is_sample) && !is_test_item
}
