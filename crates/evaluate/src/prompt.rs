//! The template that words the question to a model.

use std::{fmt::Display, path::Path};

use minijinja::{AutoEscape, Environment, UndefinedBehavior, context};
use runtime::error::Failure;

/// The name of the default template of `eval`.
pub const DEFAULT: &str = "code-block";
/// The name of the template that names `**input_dict`, like the paper. Small models copy that into their signature.
pub const PUBLISHED: &str = "evaluate";

/// Evaluations store the hash of their template, so any change here keeps stopped ones from continuing.
const BUILT_IN: [(&str, &str); 3] = [
    (
        DEFAULT,
        "{{ prompt }}\n\nAnswer with one Python code block that defines the function `{{ func_name }}`. Its parameters \
         must have the names that the inputs have.\n",
    ),
    (
        PUBLISHED,
        "{{ prompt }}\n\nAnswer with one Python code block. The function is called as `{{ func_name }}(**input_dict)`, \
         so its parameters must have the names that the inputs have.\n",
    ),
    ("plain", "{{ prompt }}"),
];

/// A template that is known to show the item's prompt.
pub struct QuestionTemplate {
    /// The value of `--prompt`.
    pub name: String,
    environment: Environment<'static>,
    /// The BLAKE3 hash of its text.
    pub hash: String,
}

impl QuestionTemplate {
    /// Loads `NAME.jinja` from `folder` if it is there, and otherwise the built-in template of this name.
    pub fn load(name: &str, folder: Option<&Path>) -> Result<Self, Failure> {
        let text = template_text(name, folder)?;
        let hash = blake3::hash(text.as_bytes()).to_string();

        let mut environment = Environment::new();
        environment.set_auto_escape_callback(|_| AutoEscape::None);
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        environment.add_template_owned(name.to_owned(), text).map_err(|error| invalid(name, error))?;

        let template = Self { name: name.to_owned(), environment, hash };
        // A trial shows whether the template includes the prompt. The `<&` also shows whether it escapes it.
        if !template.render("<&the prompt>", "f")?.contains("<&the prompt>") {
            return Err(invalid(name, "the template must contain {{ prompt }}"));
        }
        Ok(template)
    }

    /// The question about an item.
    pub fn render(&self, prompt: &str, func_name: &str) -> Result<String, Failure> {
        self.environment
            .get_template(&self.name)
            .and_then(|template| template.render(context! { prompt, func_name }))
            .map_err(|error| invalid(&self.name, error))
    }
}

fn template_text(name: &str, folder: Option<&Path>) -> Result<String, Failure> {
    if let Some(folder) = folder {
        let file = folder.join(format!("{name}.jinja"));
        if file.exists() {
            return std::fs::read_to_string(&file)
                .map_err(|error| invalid(name, format!("{}: {error}", file.display())));
        }
    }

    match BUILT_IN.iter().find(|(built_in_name, _)| *built_in_name == name) {
        Some((_, text)) => Ok((*text).to_owned()),
        None => Err(invalid(name, "choose `code-block`, `evaluate`, `plain`, or a template in --prompts-dir")),
    }
}

fn invalid(name: &str, problem: impl Display) -> Failure {
    Failure::Usage(format!("--prompt {name}: {problem}"))
}
