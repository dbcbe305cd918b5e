//! Keeps the template that was the default of `eval` in 0.2.0. It is called `evaluate`, and [`prompt::PUBLISHED`] here.

use std::path::Path;

use evaluate::prompt;
use serde_json::{Map, Value};

/// The settings that take the place of the defaults for the evaluation in `out`. They choose the old template if the
/// evaluation has begun with it. A new evaluation gets it if `prompts_dir` replaces the old template, but not the new one.
pub fn settings(out: &Path, prompts_dir: Option<&Path>) -> Map<String, Value> {
    let is_replaced = |name| prompts_dir.is_some_and(|folder| folder.join(format!("{name}.jinja")).exists());
    let keeps_old_template = match evaluate::format::generation_setting(out, "prompt") {
        Ok(Some(saved_name)) => saved_name == prompt::PUBLISHED,
        _ => is_replaced(prompt::PUBLISHED) && !is_replaced(prompt::DEFAULT),
    };

    let mut settings = Map::new();
    if keeps_old_template {
        settings.insert("prompt".to_owned(), prompt::PUBLISHED.into());
    }
    settings
}
