//! `case2code benchmark`: scores a model on the held-out functions of the starter set.
//!
//! The tasks are variants of the functions in the starter set. The held-out functions are never used for training.

use std::{ops::RangeInclusive, path::Path};

use assemble::{AssembleSettings, Assembler};
use dataset::{input::sample_of, output::episodes::episode_row};
use llm::settings::LlmSettings;
use records::Sample;
use reward::{DEFAULT_TOLERANCE, comparison::Referee, runner::ProgramRunner};
use runtime::{
    command::Context,
    error::Failure,
    output_folder::{Command, OutputFolder},
    progress::ProgressDisplay,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde_json::json;
use variants::{
    Lab, Workshop,
    form::Size,
    sequence::Sequence,
    starter::{self, Split},
};

use crate::{
    json_lines,
    make_episodes::default_row,
    model::ModelSettings,
    scorecard::{Scorecard, ScoredModel, version_of},
};

/// The flags of `benchmark`.
pub struct BenchmarkCommand<'a> {
    /// The output folder.
    pub out: &'a Path,
    /// Whether the tasks are episodes, and no prompts.
    pub episodes: bool,
    /// The size of the tasks.
    pub size: Size,
    /// Only the tasks with this many rules on are scored.
    pub rules: RangeInclusive<u32>,
    /// The number of answers to each task.
    pub attempts: u32,
    /// The model. Without a server, only the baselines are scored.
    pub llm: &'a LlmSettings,
    /// The sandboxes.
    pub exec: &'a ExecSettings,
}

/// Which tasks a benchmark has. Each function has `repeats` tasks for each number of rules from 1 to `most_rules`.
struct BenchmarkShape {
    name: &'static str,
    most_rules: u32,
    repeats: u32,
}

impl BenchmarkShape {
    fn of(size: Size) -> Self {
        match size {
            Size::Small => Self { name: "small", most_rules: 3, repeats: 5 },
            Size::Normal => Self { name: "starter", most_rules: 5, repeats: 1 },
        }
    }
}

impl BenchmarkCommand<'_> {
    /// Makes the tasks, scores the answers to them, writes the results and prints them.
    pub async fn run(&self, context: &Context) -> Result<(), Failure> {
        let most_rules = BenchmarkShape::of(self.size).most_rules;
        if !(1..=most_rules).any(|rules| self.rules.contains(&rules)) {
            return Err(Failure::Usage(format!("--rules: the tasks have 1 to {most_rules} rules")));
        }

        let folder = OutputFolder::open(self.out, Command::Eval)?;
        let seed = 0;
        let settings = ModelSettings::plain(self.llm, seed);
        let model = if settings.has_server() { Some(settings.connect(self.out, context).await?.into()) } else { None };
        let runner = ProgramRunner::start_local(self.exec, &context.telemetry).await?;

        let result = unless_stopped(&context.stop, self.score(model.as_ref(), &runner, &folder)).await;
        runner.shutdown().await;
        result
    }

    /// Makes the tasks, scores the model and the baselines (answers that are made without a model) on them, and saves
    /// both scores and tasks.
    async fn score(
        &self,
        model: Option<&ScoredModel>,
        runner: &ProgramRunner,
        folder: &OutputFolder,
    ) -> Result<(), Failure> {
        let mut tasks = self.make_tasks(runner).await?;

        // The version in the title is computed before `--rules` drops tasks, so that it is the same for all `--rules`.
        let name = BenchmarkShape::of(self.size).name;
        let form = if self.episodes { "episodes" } else { "prompts" };
        let title = format!("The {name} benchmark {}, {form}", version_of(&tasks));
        tasks.retain(|task| task.traits.rules.is_some_and(|rules| self.rules.contains(&rules)));

        let scorecard = Scorecard {
            title,
            tasks: &tasks,
            splits: vec!["held-out"; tasks.len()],
            referee: Referee { runner, float_tolerance: DEFAULT_TOLERANCE },
            model,
            attempts: self.attempts,
        };
        scorecard.write(folder).await?;

        let rows = tasks.iter().map(|task| if self.episodes { episode_row(task) } else { json!(task) });
        Ok(json_lines::write(&self.out.join("tasks.jsonl"), rows)?)
    }

    /// Makes all tasks of the benchmark, as prompts or as episodes.
    async fn make_tasks(&self, runner: &ProgramRunner) -> Result<Vec<Sample>, Failure> {
        let BenchmarkShape { most_rules, repeats, .. } = BenchmarkShape::of(self.size);
        let functions = starter::functions(Split::HeldOut, self.size);
        let assembler = Assembler::new(&AssembleSettings::default(), 0)?;
        let lab = Lab::default();
        let workshop = Workshop { runner, lab: &lab };
        let sequence = Sequence::new(workshop, &functions, 1..=most_rules, self.size.into(), &assembler);

        // The variants of a function cycle through the numbers of rules, from 1 to `most_rules`. The first `count`
        // tasks are `repeats` such cycles for each function.
        let count = functions.len() as u64 * u64::from(most_rules * repeats);
        let indexes = Vec::from_iter(0..count);
        let mut progress = ProgressDisplay::start("tasks made");
        let variants = sequence.tasks(&indexes, |made| progress.update(made as u64, count, String::new())).await?;

        let mut tasks = Vec::new();
        for variant in variants {
            let failure = |cause| Failure::Usage(format!("a task of {} cannot be made: {cause}", variant.source.id));
            let sample = variant.samples.map_err(failure)?.remove(0);
            tasks.push(if self.episodes { as_episode(sample)? } else { sample });
        }
        Ok(tasks)
    }
}

/// Turns a sample into an episode, in which the model may call the hidden function before it answers.
fn as_episode(sample: Sample) -> Result<Sample, Failure> {
    let row = default_row(sample).map_err(anyhow::Error::msg)?;
    Ok(sample_of(row)?)
}
