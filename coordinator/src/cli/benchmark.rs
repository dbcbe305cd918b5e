//! `case2code benchmark`: scores a model on the held-out functions of the starter set.

use std::{num::NonZeroU32, ops::RangeInclusive, path::PathBuf};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use dataset::{input::sample_of, output::episodes::episode_row};
use evaluate::{json_lines, make_episodes::default_row, prompt::QuestionTemplate, runner::ProgramRunner};
use llm::{Metrics, budget::Usage, settings::LlmSettings};
use records::Sample;
use runtime::{
    error::Failure,
    output_folder::{Command, OutputFolder},
    print_note,
    progress::Progress,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde_json::json;
use solve::{model::Model, scorecard::Scorecard};
use variants::{
    Lab, Workshop,
    form::Size,
    sequence::Sequence,
    starter::{self, Split},
};

use crate::{
    command::{Context, print},
    vary::rule_range,
};

const MIN_CONCURRENCY: usize = 16;

#[derive(Debug, Args)]
#[command(after_help = "Without --llm-url, only the baselines are scored.")]
pub(crate) struct BenchmarkArgs {
    /// Output folder. To continue after a stop, run the same command again
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Play episodes in place of answering prompts. The server must support tools
    #[arg(long)]
    episodes: bool,
    /// The size of the tasks. Each size is a benchmark of its own
    #[arg(long, value_enum, default_value_t = Size::Normal)]
    size: Size,
    /// Take only the tasks with so many rules on: a number, or a range such as 2-4
    #[arg(long, value_name = "N|A-B", default_value = "1-5", value_parser = rule_range)]
    rules: RangeInclusive<u32>,
    /// Number of answers to each task
    #[arg(long, value_name = "N", default_value = "1")]
    attempts: NonZeroU32,
    #[command(flatten)]
    llm: LlmSettings,
    #[command(flatten)]
    exec: ExecSettings,
}

/// Each function of a benchmark has `repeats` tasks for each number of rules from 1 to `most_rules`.
struct Shape {
    name: &'static str,
    most_rules: u32,
    repeats: u32,
}

impl Shape {
    fn of(size: Size) -> Self {
        match size {
            Size::Small => Self { name: "small", most_rules: 3, repeats: 5 },
            Size::Normal => Self { name: "starter", most_rules: 5, repeats: 1 },
        }
    }
}

impl BenchmarkArgs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let Shape { name, most_rules, .. } = Shape::of(self.size);
        if !(1..=most_rules).any(|rules| self.rules.contains(&rules)) {
            return Err(Failure::Usage(format!("--rules: the tasks have 1 to {most_rules} rules")));
        }
        let folder = OutputFolder::open(&self.out, Command::Eval)?;
        let asking = Asking { llm: &self.llm, template: QuestionTemplate::load("plain", None)?, seed: 0 };
        let model = asking.connect(context).await?;
        let runner = ProgramRunner::start_local(&self.exec, &context.telemetry).await?;
        let work = async {
            let mut tasks = self.tasks(&runner).await?;
            let form = if self.episodes { "episodes" } else { "prompts" };
            let title = format!("The {name} benchmark {}, {form}", version_of(&tasks));
            tasks.retain(|task| task.traits.rules.is_some_and(|rules| self.rules.contains(&rules)));
            score(&folder, title, &tasks, (&self.llm, model.as_ref(), 0), self.attempts.get(), &runner).await?;
            let rows = tasks.iter().map(|task| if self.episodes { episode_row(task) } else { json!(task) });
            Ok(json_lines::write(&self.out.join("tasks.jsonl"), rows)?)
        };
        let result = unless_stopped(&context.stop, work).await;
        runner.shutdown().await;
        result
    }

    async fn tasks(&self, runner: &ProgramRunner) -> Result<Vec<Sample>, Failure> {
        let (sources, assembler) =
            (starter::functions(Split::HeldOut, self.size), Assembler::new(&AssembleSettings::default(), 0)?);
        let (lab, Shape { most_rules, repeats, .. }) = (Lab::default(), Shape::of(self.size));
        let sequence =
            Sequence::new(Workshop { runner, lab: &lab }, &sources, 1..=most_rules, self.size.into(), &assembler);
        // In the variants of a function, the numbers of rules take turns.
        let count = sources.len() as u64 * u64::from(most_rules * repeats);
        let mut progress = Progress::start("tasks made");
        let made = sequence
            .tasks(&Vec::from_iter(0..count), |made| progress.update(made as u64, count, String::new()))
            .await?;
        let mut tasks = Vec::new();
        for task in made {
            let unmade = |cause| Failure::Usage(format!("a task of {} cannot be made: {cause}", task.source.id));
            let task = task.samples.map_err(unmade)?.remove(0);
            tasks.push(if self.episodes { sample_of(default_row(task).map_err(anyhow::Error::msg)?)? } else { task });
        }
        Ok(tasks)
    }
}

/// The benchmark's version: a hash of its prompts and tests. Only scores with the same version can be compared.
pub(super) fn version_of(tasks: &[Sample]) -> String {
    let content = |it: &Sample| json!([it.id, it.prompt, it.examples, it.traits.generator, it.published]);
    blake3::hash(tasks.iter().map(content).collect::<serde_json::Value>().to_string().as_bytes()).to_hex()[..8]
        .to_owned()
}

/// How a model is asked.
pub(super) struct Asking<'a> {
    pub llm: &'a LlmSettings,
    pub template: QuestionTemplate,
    pub seed: u64,
}

impl Asking<'_> {
    /// `None` if no server is given.
    pub async fn connect(self, context: &Context) -> Result<Option<Model>, Failure> {
        if self.llm.llm_url.is_empty() {
            return Ok(None);
        }
        let (metrics, budget) = (Metrics::unregistered()?, self.llm.budget(Usage::default())?);
        let model = llm::store::Model::connect(self.llm, &metrics, budget, self.seed);
        Ok(Some(Model { model: unless_stopped(&context.stop, model).await?, template: self.template }))
    }
}

/// Writes the scores to the folder, and prints them.
pub(super) async fn score(
    folder: &OutputFolder,
    title: String,
    tasks: &[Sample],
    (settings, model, seed): (&LlmSettings, Option<&Model>, u64),
    attempts: u32,
    runner: &ProgramRunner,
) -> Result<(), Failure> {
    let mut identity = model.map_or(json!({}), |model| model.identity(settings, seed));
    (identity["data"], identity["n"]) = (version_of(tasks).into(), attempts.into());
    let concurrency = (2 * settings.max_in_flight() / attempts as usize).max(MIN_CONCURRENCY);
    let summary = Scorecard { title, tasks, runner, model, attempts, concurrency }.write(folder, identity).await?;
    print(&summary.to_string())?;
    print_note!("report: {}", folder.path().join("report.html").display());
    Ok(())
}
