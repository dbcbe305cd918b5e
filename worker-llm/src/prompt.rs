//! Renders the question to the model from a template that users can read and replace.

use std::path::Path;

use minijinja::{AutoEscape, Environment, UndefinedBehavior, context};
use python::ALLOWED_MODULES;
use records::Function;
use runtime::error::Failure;
use sha2::{Digest, Sha256};

/// Name and text of the built-in templates.
const BUILTIN_TEMPLATES: [(&str, &str); 6] = [
    ("review", include_str!("../../prompts/review.jinja")),
    ("review-calls", include_str!("../../prompts/review-calls.jinja")),
    ("repair", include_str!("../../prompts/repair.jinja")),
    ("write-inputs", include_str!("../../prompts/write-inputs.jinja")),
    ("write-inputs-json", include_str!("../../prompts/write-inputs-json.jinja")),
    ("write-inputs-zero-shot", include_str!("../../prompts/write-inputs-zero-shot.jinja")),
];

/// The built-in templates whose text was different in 0.2.0. A cache of that release has answers only to these texts.
const RELEASED_TEMPLATES: [(&str, &str); 2] = [
    ("repair", include_str!("../../prompts/0.2.0/repair.jinja")),
    ("write-inputs-json", include_str!("../../prompts/0.2.0/write-inputs-json.jinja")),
];
/// The name of such a text in the environment of its template.
const RELEASED: &str = "0.2.0";

/// Number of inputs that a question asks for: the variable `count` of the templates.
const INPUTS_PER_QUESTION: u32 = 10;

/// The oldest version that a sandbox runs. Inputs are written before it is known which sandbox gets them.
const OLDEST_PYTHON: &str = "3.9";

/// A function for which every usable model can write inputs.
pub(crate) fn easy_function() -> Function {
    Function {
        id: "doctor".into(),
        name: "double".into(),
        parameters: vec!["x".into()],
        code: "def double(x: int):\n    return 2 * x\n".into(),
        ..Function::default()
    }
}

/// The variables of a template that differ from question to question, under their names in the template.
#[derive(Clone, Copy, Debug, Default)]
pub struct PromptVariables<'a> {
    /// The inputs from earlier rounds, as Python code.
    pub so_far: Option<&'a str>,
    /// For a repair: the unusable answer, or the inputs that failed.
    pub answer: Option<&'a str>,
    /// For a repair: what was wrong with them.
    pub problem: Option<&'a str>,
    /// Whether the model has to answer in JSON.
    pub structured: bool,
    /// Whether to use the wording of 0.2.0, so that a cache of that release can answer. It lists no allowed modules.
    pub is_as_released: bool,
    /// The version of Python, if it is known.
    pub python: Option<&'a str>,
    /// For a review: the calls with their results, one on each line.
    pub numbered_calls: &'a str,
}

/// A template that was checked to render and to show the function.
#[derive(Debug)]
pub struct PromptTemplate {
    /// The template's name, as recorded with the inputs.
    pub name: String,
    /// SHA-256 of the template's text, in hexadecimal.
    pub sha256: String,
    environment: Environment<'static>,
}

impl PromptTemplate {
    /// Loads `NAME.jinja` from `folder` if it exists there, otherwise the built-in template.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template does not exist, does not render, or does not show the function.
    pub fn load(name: &str, folder: Option<&Path>) -> Result<Self, Failure> {
        let invalid = |problem: String| Failure::Usage(format!("prompt template {name}: {problem}"));
        let cannot_render = |error: minijinja::Error| invalid(format!("{error:#}"));
        if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
            return Err(Failure::Usage(format!("--prompts-dir {}: no such folder", folder.display())));
        }
        let file = folder.map(|folder| folder.join(format!("{name}.jinja"))).filter(|file| file.exists());
        let released = RELEASED_TEMPLATES.iter().find(|(known, _)| *known == name && file.is_none());
        let text = match (file, BUILTIN_TEMPLATES.iter().find(|(known, _)| *known == name)) {
            (Some(file), _) => std::fs::read_to_string(file).map_err(|error| invalid(error.to_string()))?,
            (None, Some((_, text))) => (*text).to_owned(),
            (None, None) => {
                let known = BUILTIN_TEMPLATES.map(|(name, _)| name).join(", ");
                return Err(invalid(format!("choose one of {known}, or one in the folder of --prompts-dir")));
            }
        };
        let sha256 = format!("{:x}", Sha256::digest(text.as_bytes()));
        let mut environment = Environment::new();
        environment.set_auto_escape_callback(|_| AutoEscape::None);
        environment.set_undefined_behavior(UndefinedBehavior::Strict);
        environment.add_template_owned(name.to_owned(), text).map_err(cannot_render)?;
        if let Some((_, text)) = released {
            environment.add_template(RELEASED, text).map_err(cannot_render)?;
        }
        let template = Self { name: name.to_owned(), sha256, environment };
        let probe = Function {
            id: String::new(),
            name: "probe".into(),
            parameters: vec!["a".into()],
            code: "def probe(a):\n    return '<&{{ a }}>'\n".into(),
            context: String::new(),
            validation: false,
            calls: Vec::new(),
            meta: serde_json::Map::new(),
        };
        let all_set = PromptVariables {
            so_far: Some("[]"),
            answer: Some("[]"),
            problem: Some("none"),
            structured: true,
            ..PromptVariables::default()
        };
        template.render(&probe, all_set).map_err(cannot_render)?;
        if !template.render(&probe, PromptVariables::default()).map_err(cannot_render)?.contains(probe.code.trim()) {
            return Err(invalid("it does not show the function; add {{ program }} to it".into()));
        }
        Ok(template)
    }

    /// Renders the question about `function`.
    ///
    /// # Errors
    /// The template uses an unknown variable, or fails on this function.
    pub fn render(&self, function: &Function, variables: PromptVariables) -> Result<String, minijinja::Error> {
        let (code, context) = (function.code.trim(), function.context.trim());
        let program = if context.is_empty() { code.to_owned() } else { format!("{context}\n\n{code}") };
        let (name, parameters) = (&function.name, &function.parameters);
        let PromptVariables { so_far, answer, problem, structured, is_as_released, python, numbered_calls } = variables;
        let python = python.unwrap_or(OLDEST_PYTHON);
        let modules: Vec<_> =
            ALLOWED_MODULES.iter().copied().filter(|it| !is_as_released && *it != "__future__").collect();
        let calls = crate::known_calls::entries(function);
        let released = self.environment.get_template(RELEASED).ok().filter(|_| is_as_released);
        released.map_or_else(|| self.environment.get_template(&self.name), Ok)?.render(context! {
            count => INPUTS_PER_QUESTION, name, parameters, context, code, program, so_far, answer, problem, structured,
            calls, modules, python, numbered_calls
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_instructions_come_before_all_that_depends_on_the_function() -> anyhow::Result<()> {
        let other = Function { name: "triple".into(), parameters: vec!["y".into()], ..Function::default() };
        // The zero-shot template is that of the published dataset.
        for (name, _) in BUILTIN_TEMPLATES.iter().filter(|(name, _)| !name.ends_with("zero-shot")) {
            for structured in [false, true] {
                let template = PromptTemplate::load(name, None)?;
                let variables = PromptVariables { structured, ..PromptVariables::default() };
                let (one, other) = (template.render(&easy_function(), variables)?, template.render(&other, variables)?);
                let shared = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other).count();
                assert!(other.len() - shared < 130, "{name}: {}", &other[shared..]);
            }
        }
        Ok(())
    }

    /// The caches of 0.2.0 hold answers to these texts.
    #[test]
    fn the_questions_of_the_last_release_can_still_be_worded() -> anyhow::Result<()> {
        let variables = PromptVariables { is_as_released: true, ..PromptVariables::default() };
        let render = |name| anyhow::Ok(PromptTemplate::load(name, None)?.render(&easy_function(), variables)?);
        assert!(render("repair")?.starts_with("Inputs were to be written for the Python function `double`, and"));
        assert!(render("write-inputs-json")?.starts_with("Write test inputs for the Python function `double` below."));
        assert!(render("write-inputs")?.contains("]\n```\n\nNow the function to write inputs for."));
        Ok(())
    }
}
