//! Renders the question to the model from a template that users can read and replace.

use std::path::Path;

use minijinja::{AutoEscape, Environment, UndefinedBehavior, context};
use python::ALLOWED_MODULES;
use records::Function;
use runtime::error::Failure;
use sha2::{Digest, Sha256};

/// Name and text of the built-in templates.
const BUILTIN_TEMPLATES: [(&str, &str); 12] = [
    ("switches", include_str!("../../prompts/switches.jinja")),
    ("review-switches", include_str!("../../prompts/review-switches.jinja")),
    ("clarify-switches", include_str!("../../prompts/clarify-switches.jinja")),
    ("derive", include_str!("../../prompts/derive.jinja")),
    ("review-questions", include_str!("../../prompts/review-questions.jinja")),
    ("repair-generator", include_str!("../../prompts/repair-generator.jinja")),
    ("review", include_str!("../../prompts/review.jinja")),
    ("review-calls", include_str!("../../prompts/review-calls.jinja")),
    ("repair", include_str!("../../prompts/repair.jinja")),
    ("write-inputs", include_str!("../../prompts/write-inputs.jinja")),
    ("write-inputs-json", include_str!("../../prompts/write-inputs-json.jinja")),
    ("write-inputs-zero-shot", include_str!("../../prompts/write-inputs-zero-shot.jinja")),
];

/// The releases whose caches have answers to other texts than today's.
pub const RELEASES: [&str; 2] = ["0.2.0", "0.3.0"];

/// The same for reviews.
pub const RELEASED_REVIEW: &str = "0.7.0";

/// The last release before the templates for inputs changed again.
pub const LAST_RELEASE: &str = "0.8.0";

/// The last release whose reviewer saw no docstrings, and judged no names.
pub const REVIEW_WITHOUT_NAMES: &str = "0.9.0";

/// All these releases, the oldest first. Where one has no text of its own, it has that of the next.
const ALL_RELEASES: [&str; 5] = [RELEASES[0], RELEASES[1], RELEASED_REVIEW, LAST_RELEASE, REVIEW_WITHOUT_NAMES];

/// The release, name and text of those templates.
const RELEASED_TEMPLATES: [(&str, &str, &str); 13] = [
    (REVIEW_WITHOUT_NAMES, "review", include_str!("../../prompts/0.9.0/review.jinja")),
    (LAST_RELEASE, "repair", include_str!("../../prompts/0.8.0/repair.jinja")),
    (LAST_RELEASE, "repair-generator", include_str!("../../prompts/0.8.0/repair-generator.jinja")),
    (LAST_RELEASE, "review", include_str!("../../prompts/0.8.0/review.jinja")),
    (LAST_RELEASE, "review-questions", include_str!("../../prompts/0.8.0/review-questions.jinja")),
    (LAST_RELEASE, "write-inputs", include_str!("../../prompts/0.8.0/write-inputs.jinja")),
    (LAST_RELEASE, "write-inputs-json", include_str!("../../prompts/0.8.0/write-inputs-json.jinja")),
    (RELEASED_REVIEW, "review", include_str!("../../prompts/0.7.0/review.jinja")),
    ("0.2.0", "repair", include_str!("../../prompts/0.2.0/repair.jinja")),
    ("0.2.0", "write-inputs", include_str!("../../prompts/0.3.0/write-inputs.jinja")),
    ("0.2.0", "write-inputs-json", include_str!("../../prompts/0.2.0/write-inputs-json.jinja")),
    ("0.3.0", "repair", include_str!("../../prompts/0.3.0/repair.jinja")),
    ("0.3.0", "write-inputs", include_str!("../../prompts/0.3.0/write-inputs.jinja")),
];

/// Number of inputs that a question asks for: the variable `count` of the templates.
const INPUTS_PER_QUESTION: u32 = 10;
/// Fewer are enough if a review follows, because it adds calls and a generator.
const INPUTS_BEFORE_REVIEW: u32 = 6;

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
    /// Whether the model may say that the function is of no use. Only one that reviews may, and it needs no worked examples.
    pub may_decline: bool,
    /// The one of [`RELEASES`] whose wording to use, so that its cache can answer. The first lists no allowed modules.
    pub release: Option<&'static str>,
    /// The version of Python, if it is known.
    pub python: Option<&'a str>,
    /// For a review: the calls with their results, one on each line.
    pub numbered_calls: &'a str,
    /// The level of a derived function.
    pub level: u32,
    /// What its author meant it to do.
    pub intent: &'a str,
    /// Whether the reviewer may mend it.
    pub may_mend: bool,
    /// For a seed: a kind of computation.
    pub hint: Option<&'a str>,
    /// For a judgement of calls: the generator's sentence that says which inputs count.
    pub inputs: Option<&'a str>,
    /// The modules of `--imports`, which inputs may use.
    pub packages: &'a [String],
}

/// A template that was checked to render and to show the function.
#[derive(Debug)]
pub struct PromptTemplate {
    /// The template's name, as recorded with the inputs.
    pub name: String,
    /// SHA-256 of the template's text, in hexadecimal.
    pub sha256: String,
    /// Its text, unless it is built in.
    pub(crate) own_text: Option<String>,
    environment: Environment<'static>,
}

impl PromptTemplate {
    /// Loads `NAME.jinja` from `folder` if it exists there, otherwise the built-in template.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template does not exist, does not render, or does not show the function.
    pub fn load(name: &str, folder: Option<&Path>) -> Result<Self, Failure> {
        if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
            return Err(Failure::Usage(format!("--prompts-dir {}: no such folder", folder.display())));
        }
        let file = folder.map(|folder| folder.join(format!("{name}.jinja"))).filter(|file| file.exists());
        let text = file.map(std::fs::read_to_string).transpose();
        Self::new(name, text.map_err(|error| Failure::Usage(format!("prompt template {name}: {error}")))?)
    }

    /// Like [`Self::load`], with the text of the user's file if there is one.
    pub(crate) fn new(name: &str, own_text: Option<String>) -> Result<Self, Failure> {
        let invalid = |problem: String| Failure::Usage(format!("prompt template {name}: {problem}"));
        let cannot_render = |error: minijinja::Error| invalid(format!("{error:#}"));
        // An unchanged copy changes nothing.
        let is_builtin = own_text.as_ref().is_none_or(|own| BUILTIN_TEMPLATES.contains(&(name, own)));
        let text = match (&own_text, BUILTIN_TEMPLATES.iter().find(|(known, _)| *known == name)) {
            (Some(text), _) => text.clone(),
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
        for (release, _, text) in RELEASED_TEMPLATES.into_iter().filter(|(_, known, _)| *known == name && is_builtin) {
            environment.add_template(release, text).map_err(cannot_render)?;
        }
        let template = Self { name: name.to_owned(), sha256, own_text, environment };
        let probe = Function {
            id: String::new(),
            name: "probe".into(),
            parameters: vec!["a".into()],
            code: "def probe(a):\n    return '<&{{ a }}>'\n".into(),
            context: String::new(),
            validation: false,
            lineage: None,
            extraction: None,
            is_mendable: false,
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

    /// The first lines of a prompt from this template, as far as they are the same for all functions.
    pub fn fixed_start<'p>(&self, prompt: &'p str, variables: PromptVariables) -> &'p str {
        let PromptVariables { structured, may_decline, release, python, level, may_mend, packages, .. } = variables;
        let shared = PromptVariables {
            structured,
            may_decline,
            release,
            python,
            level,
            may_mend,
            packages,
            ..PromptVariables::default()
        };
        let other =
            Function { name: "\0".into(), code: "\0".into(), parameters: vec!["\0".into()], ..Function::default() };
        let other = self.render(&other, shared).unwrap_or_default();
        let lines = prompt.split_inclusive('\n').zip(other.split_inclusive('\n'));
        &prompt[..lines.take_while(|(own, other)| own == other).map(|(line, _)| line.len()).sum()]
    }

    /// Renders the question about `function`.
    ///
    /// # Errors
    /// The template uses an unknown variable, or fails on this function.
    pub fn render(&self, function: &Function, variables: PromptVariables) -> Result<String, minijinja::Error> {
        let (code, context) = (function.code.trim(), function.context.trim());
        let program = if context.is_empty() { code.to_owned() } else { format!("{context}\n\n{code}") };
        let (name, parameters) = (&function.name, &function.parameters);
        let PromptVariables {
            so_far,
            answer,
            problem,
            structured,
            may_decline,
            release,
            python,
            numbered_calls,
            level,
            intent,
            may_mend,
            hint,
            inputs,
            packages,
        } = variables;
        let python = python.unwrap_or(OLDEST_PYTHON);
        let is_recent = release.is_none_or(|release| release == LAST_RELEASE);
        let count = if may_decline && is_recent { INPUTS_BEFORE_REVIEW } else { INPUTS_PER_QUESTION };
        let modules: Vec<_> =
            ALLOWED_MODULES.iter().copied().filter(|it| release != Some(RELEASES[0]) && *it != "__future__").collect();
        let calls = crate::known_calls::entries(function);
        let notes = function.extraction.as_ref().map_or("", |extraction| &extraction.notes);
        let variadic = python::Variadic::of(code, name).map(|variadic| variadic.name);
        let mut releases = ALL_RELEASES.into_iter().skip_while(|known| Some(*known) != release);
        let released = releases.find_map(|release| self.environment.get_template(release).ok());
        released.map_or_else(|| self.environment.get_template(&self.name), Ok)?.render(context! {
            count, name, parameters, context, code, program, so_far, answer, problem, structured,
            calls, modules, python, numbered_calls, may_decline, level, intent, may_mend, hint, notes, inputs, variadic,
            packages => packages.to_vec()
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
                assert!(other.len() - shared < 170, "{name}: {}", &other[shared..]);
            }
        }
        Ok(())
    }

    /// Their caches hold answers to these texts.
    #[test]
    fn the_questions_of_the_releases_can_still_be_worded() -> anyhow::Result<()> {
        let variables = PromptVariables { release: Some("0.2.0"), ..PromptVariables::default() };
        let render = |name| anyhow::Ok(PromptTemplate::load(name, None)?.render(&easy_function(), variables)?);
        assert!(render("repair")?.starts_with("Inputs were to be written for the Python function `double`, and"));
        assert!(render("write-inputs-json")?.starts_with("Write test inputs for the Python function `double` below."));
        assert!(render("write-inputs")?.contains("]\n```\n\nNow the function to write inputs for."));
        let variables = PromptVariables { release: Some("0.3.0"), ..variables };
        assert!(
            PromptTemplate::load("write-inputs", None)?.render(&easy_function(), variables)?.contains("on Python 3.9")
        );
        Ok(())
    }
}
