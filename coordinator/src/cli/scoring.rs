//! What `eval`, `benchmark` and `solve` have in common: a model to ask, a place to run its answers, and the scores of tasks.

use std::path::PathBuf;

use clap::Args;
use evaluate::{model::Model, prompt::QuestionTemplate, runner::ProgramRunner, scorecard::Scorecard};
use llm::{Metrics, budget::Budget, settings::LlmSettings};
use queue::rabbitmq::BrokerSettings;
use runtime::{error::Failure, output_folder::OutputFolder, print_note, shutdown::unless_stopped, telemetry::register};
use sandbox::ExecSettings;

use crate::command::{Context, print};

/// A model, and the wording of the questions to it.
#[derive(Debug, Args)]
#[command(next_help_heading = "Asking a model")]
pub(super) struct ModelArgs {
    #[command(flatten)]
    pub llm: LlmSettings,
    /// `plain` is the sample's prompt alone. A template in --prompts-dir can add to it
    #[arg(long, value_name = "NAME", default_value = "plain")]
    prompt: String,
    /// Folder with your own templates (NAME.jinja). They replace built-in templates of the same name
    #[arg(long, value_name = "DIR")]
    prompts_dir: Option<PathBuf>,
}

impl ModelArgs {
    pub fn template(&self) -> Result<QuestionTemplate, Failure> {
        QuestionTemplate::load(&self.prompt, self.prompts_dir.as_deref())
    }
}

/// Connects to the servers of a model.
pub(super) async fn connect(
    settings: &LlmSettings,
    template: QuestionTemplate,
    seed: u64,
    budget: Budget,
    context: &Context,
) -> Result<Model, Failure> {
    if settings.servers.llm_url.is_empty() {
        let message =
            "there are no answers to score: give --completions FILE, or the server of a model with --llm-url URL";
        return Err(Failure::Usage(message.into()));
    }

    let metrics = Metrics::unregistered()?;
    register(&context.telemetry.registry, metrics.collectors())?;
    unless_stopped(&context.stop, Model::connect(settings, template, seed, &metrics, budget)).await
}

/// Runs programs on the workers of `--run`, or else in sandboxes of this process.
pub(super) async fn start_runner(
    broker: &BrokerSettings,
    exec: &ExecSettings,
    context: &Context,
) -> Result<ProgramRunner, Failure> {
    match &broker.run {
        Some(_) => ProgramRunner::connect(broker, &context.telemetry, &context.stop).await,
        None => ProgramRunner::start_local(exec, &context.telemetry).await,
    }
}

/// Writes the scores to the folder, and prints them.
pub(super) async fn score(scorecard: Scorecard<'_>, folder: &OutputFolder) -> Result<(), Failure> {
    let scores = scorecard.write(folder).await?;
    print(&scores.to_string())?;

    let old_answers = scorecard.model.map_or(0, |(_name, source)| source.old_answers());
    note_old_answers(old_answers, folder);
    print_note!("report: {}", folder.path().join("report.html").display());
    Ok(())
}

/// Tells the user that stored answers were used again. They may be from another model, because a new checkpoint is often
/// served under the name of the old one.
pub(super) fn note_old_answers(count: u64, folder: &OutputFolder) {
    if count > 0 {
        let out = folder.path().display();
        print_note!(
            "{count} answers are old ones from {out} or the cache; if the model has changed, choose other folders"
        );
    }
}
