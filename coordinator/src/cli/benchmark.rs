//! `case2code benchmark`: scores a model on the held-out functions of the starter set.

use std::{num::NonZeroU32, ops::RangeInclusive, path::PathBuf};

use assemble::{AssembleSettings, Assembler};
use clap::Args;
use dataset::{input::sample_of, output::episodes::episode_row};
use evaluate::{
    DEFAULT_TOLERANCE,
    comparison::Referee,
    json_lines,
    make_episodes::default_row,
    prompt::QuestionTemplate,
    runner::ProgramRunner,
    scorecard::{Scorecard, version_of},
    source::Source,
};
use llm::{budget::Usage, settings::LlmSettings};
use records::Sample;
use runtime::{
    error::Failure,
    output_folder::{Command, OutputFolder},
    progress::Progress,
    shutdown::unless_stopped,
};
use sandbox::ExecSettings;
use serde_json::json;
use variants::{
    Lab, Workshop, baselines,
    form::Size,
    sequence::Sequence,
    starter::{self, Split},
};

use super::{scoring, vary::rule_range};
use crate::command::Context;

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
    /// Take only the tasks with so many rules on: a number, or a range such as 2-4. Small tasks have at most 3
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
        let model = if self.llm.servers.llm_url.is_empty() {
            None
        } else {
            let (template, budget) = (QuestionTemplate::load("plain", None)?, self.llm.budget(Usage::default())?);
            let model = scoring::connect(&self.llm, template, 0, budget, context).await?;
            Some((model.model.name().to_owned(), Source::Model(Box::new(model))))
        };
        let runner = ProgramRunner::start_local(&self.exec, &context.telemetry).await?;
        let work = async {
            let mut tasks = self.tasks(&runner).await?;
            let form = if self.episodes { "episodes" } else { "prompts" };
            let title = format!("The {name} benchmark {}, {form}", version_of(&tasks));
            tasks.retain(|task| task.traits.rules.is_some_and(|rules| self.rules.contains(&rules)));
            let scorecard = Scorecard {
                title,
                tasks: &tasks,
                splits: vec!["held-out"; tasks.len()],
                referee: Referee { runner: &runner, float_tolerance: DEFAULT_TOLERANCE },
                model: model.as_ref().map(|(name, source)| (name.as_str(), source)),
                attempts: self.attempts.get(),
                baselines: baselines::answers,
            };
            scoring::score(scorecard, &folder).await?;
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
