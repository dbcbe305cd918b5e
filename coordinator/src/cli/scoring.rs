//! The flags that `eval` and `solve` have in common.

use std::path::PathBuf;

use clap::Args;
use evaluate::model::ModelSettings;
use llm::settings::LlmSettings;
use runtime::settings::{Subset, UnreadFlags};

use super::filters::SeedArg;

/// A model, and the wording of the questions to it.
#[derive(Debug, Args)]
#[command(next_help_heading = "Asking a model")]
pub(super) struct ModelArgs {
    #[command(flatten)]
    pub llm: Subset<LlmSettings, Self>,
    /// `plain` is the sample's prompt alone. A template in --prompts-dir can add to it
    #[arg(long, value_name = "NAME", default_value = "plain")]
    prompt: String,
    /// Folder with your own templates (NAME.jinja). They replace built-in templates of the same name
    #[arg(long, value_name = "DIR")]
    prompts_dir: Option<PathBuf>,
}

impl UnreadFlags for ModelArgs {
    const UNREAD: &[&str] = &["n"];
}

impl ModelArgs {
    pub fn settings(&self, seed: &SeedArg) -> ModelSettings<'_> {
        let seed = seed.seed.unwrap_or(0);
        ModelSettings { llm: &self.llm, prompt: &self.prompt, prompts_dir: self.prompts_dir.as_deref(), seed }
    }
}
