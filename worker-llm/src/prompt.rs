//! Renders the question to the model from a template that users can read and replace.

use std::{fmt::Display, path::Path};

use minijinja::{AutoEscape, Environment, UndefinedBehavior, context};
use python::ALLOWED_MODULES;
use records::{Function, review::Judgements};
use runtime::error::Failure;
use sha2::{Digest, Sha256};

use crate::known_calls;

/// Name and text of the built-in templates.
const BUILTIN_TEMPLATES: [(&str, &str); 14] = [
    ("switches", include_str!("../../prompts/switches.jinja")),
    ("review-switches", include_str!("../../prompts/review-switches.jinja")),
    ("clarify-switches", include_str!("../../prompts/clarify-switches.jinja")),
    ("derive", include_str!("../../prompts/derive.jinja")),
    ("judge", include_str!("../../prompts/judge.jinja")),
    ("further-calls", include_str!("../../prompts/further-calls.jinja")),
    ("generator", include_str!("../../prompts/generator.jinja")),
    ("rewrite", include_str!("../../prompts/rewrite.jinja")),
    ("fix", include_str!("../../prompts/fix.jinja")),
    ("repair", include_str!("../../prompts/repair.jinja")),
    ("write-inputs", include_str!("../../prompts/write-inputs.jinja")),
    ("write-inputs-json", include_str!("../../prompts/write-inputs-json.jinja")),
    ("write-inputs-questions", include_str!("../../prompts/write-inputs-questions.jinja")),
    ("write-inputs-zero-shot", include_str!("../../prompts/write-inputs-zero-shot.jinja")),
];

/// The texts that the reference profile sends in place of the built-in templates of these names.
const REFERENCE_TEMPLATES: [(&str, &str); 2] = [
    ("write-inputs", include_str!("../../prompts/reference/write-inputs.jinja")),
    ("write-inputs-json", include_str!("../../prompts/reference/write-inputs-json.jinja")),
];

/// The name of a template's text for the reference profile. No file can have this name.
const REFERENCE_TEXT: &str = "reference/";

/// Number of inputs that a question asks for: the variable `count` of the templates.
const INPUTS_PER_QUESTION: u32 = 10;

/// The oldest Python version that a sandbox runs. Prompts for inputs name this version, because inputs are written
/// before it is known which sandbox gets them.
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
    /// For a repair: what was wrong with that answer or those inputs.
    pub problem: Option<&'a str>,
    /// Whether the model has to answer in JSON.
    pub structured: bool,
    /// The judgements that the reviewer is asked for.
    pub asked: Judgements,
    /// Whether the question has the wording of the reference profile, which lists no allowed modules.
    pub is_for_reference: bool,
    /// The version of Python, if it is known.
    pub python: Option<&'a str>,
    /// For a review: the calls with their results, one on each line.
    pub numbered_calls: &'a str,
    /// The number of times that a model rewrote existing code to arrive at this function. It is 0 for original code.
    pub level: u32,
    /// What the model that derived the function meant it to do.
    pub intent: &'a str,
    /// Whether a bug of the function may be fixed.
    pub may_mend: bool,
    /// For `--derive`: the kind of computation that the new function should do.
    pub hint: Option<&'a str>,
    /// For a review of calls: the sentence that describes the valid inputs, taken from the function's input generator.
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
    /// The text of the user's file. `None` for a built-in template.
    pub(crate) own_text: Option<String>,
    /// Holds the text under the template's name, and that of the reference profile under [`REFERENCE_TEXT`].
    environment: Environment<'static>,
}

impl PromptTemplate {
    /// Loads `NAME.jinja` from `folder` if it exists there, otherwise the built-in template.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the template does not exist, does not render, or does not show the function.
    pub fn load(name: &str, folder: Option<&Path>) -> Result<Self, Failure> {
        let Some(folder) = folder else { return Self::new(name, None) };
        if !folder.is_dir() {
            return Err(Failure::Usage(format!("--prompts-dir {}: no such folder", folder.display())));
        }

        let file = folder.join(format!("{name}.jinja"));
        if !file.exists() {
            return Self::new(name, None);
        }
        let own_text = std::fs::read_to_string(file).map_err(|error| invalid_template(name, error))?;
        Self::new(name, Some(own_text))
    }

    /// Like [`Self::load`], with the text of the user's file if there is one.
    pub(crate) fn new(name: &str, own_text: Option<String>) -> Result<Self, Failure> {
        let text = match &own_text {
            Some(text) => text.clone(),
            None => builtin_text(name)?.to_owned(),
        };
        let sha256 = hex::encode(Sha256::digest(text.as_bytes()));
        let environment = compile(name, text).map_err(|error| invalid_template(name, error))?;

        let template = Self { name: name.to_owned(), sha256, own_text, environment };
        template.check()?;
        Ok(template)
    }

    /// Whether this is the built-in template `name`, or an unchanged copy of it.
    pub(crate) fn is_builtin(&self, name: &str) -> bool {
        self.name == name && self.own_text.as_ref().is_none_or(|text| BUILTIN_TEMPLATES.contains(&(name, text)))
    }

    /// Renders the template for a made-up function, so that a wrong template fails before the run begins.
    fn check(&self) -> Result<(), Failure> {
        let probe = Function {
            name: "probe".into(),
            parameters: vec!["a".into()],
            code: "def probe(a):\n    return '<&{{ a }}>'\n".into(),
            ..Function::default()
        };
        let render = |variables| self.render(&probe, variables).map_err(|error| invalid_template(&self.name, error));

        // Setting these variables also exercises the template branches that are skipped with the default values.
        render(PromptVariables {
            so_far: Some("[]"),
            answer: Some("[]"),
            problem: Some("none"),
            structured: true,
            asked: Judgements::ALL,
            ..PromptVariables::default()
        })?;

        let prompt = render(PromptVariables::default())?;
        if !prompt.contains(probe.code.trim()) {
            return Err(invalid_template(&self.name, "it does not show the function; add {{ program }} to it"));
        }
        Ok(())
    }

    /// Renders the question about `function`.
    ///
    /// # Errors
    /// The template uses an unknown variable, or fails on this function.
    pub fn render(&self, function: &Function, variables: PromptVariables) -> Result<String, minijinja::Error> {
        let code = function.code.trim();
        let context = function.context.trim();
        let program = if context.is_empty() { code.to_owned() } else { format!("{context}\n\n{code}") };
        let notes = function.extraction.as_ref().map_or("", |extraction| &extraction.notes);

        let template = match self.environment.get_template(REFERENCE_TEXT) {
            Ok(of_reference) if variables.is_for_reference => of_reference,
            _ => self.environment.get_template(&self.name)?,
        };
        template.render(context! {
            count => INPUTS_PER_QUESTION,
            name => &function.name,
            parameters => &function.parameters,
            context,
            code,
            program => &program,
            so_far => variables.so_far,
            answer => variables.answer,
            problem => variables.problem,
            structured => variables.structured,
            calls => known_calls::entries(function),
            modules => variables.listed_modules(),
            python => variables.python.unwrap_or(OLDEST_PYTHON),
            numbered_calls => variables.numbered_calls,
            asked => minijinja::value::Serde(variables.asked),
            level => variables.level,
            intent => variables.intent,
            may_mend => variables.may_mend,
            hint => variables.hint,
            notes,
            takes_records => !notes.is_empty() && inputs::takes_records(&program, &function.name),
            inputs => variables.inputs,
            variadic => python::Variadic::of(code, &function.name).map(|variadic| variadic.name),
            packages => variables.packages.to_vec(),
        })
    }

    /// Returns the first lines of a `prompt` from this template, as far as they are the same for all functions.
    /// Providers can cache this start.
    pub fn fixed_start<'p>(&self, prompt: &'p str, variables: PromptVariables) -> &'p str {
        // The lines that a prompt shares with the prompt about a placeholder do not depend on the function.
        let placeholder =
            Function { name: "\0".into(), code: "\0".into(), parameters: vec!["\0".into()], ..Function::default() };
        let placeholder_prompt = self.render(&placeholder, variables.without_texts_of_function()).unwrap_or_default();

        let line_pairs = prompt.split_inclusive('\n').zip(placeholder_prompt.split_inclusive('\n'));
        let shared_lines = line_pairs.take_while(|(line, placeholder_line)| line == placeholder_line);
        let shared_bytes = shared_lines.map(|(line, _)| line.len()).sum();
        &prompt[..shared_bytes]
    }
}

impl PromptVariables<'_> {
    /// The modules that the prompt lists as allowed.
    fn listed_modules(&self) -> Vec<&'static str> {
        if self.is_for_reference {
            return Vec::new();
        }
        ALLOWED_MODULES.iter().copied().filter(|module| *module != "__future__").collect()
    }

    /// Keeps only the variables that many functions have in common.
    fn without_texts_of_function(self) -> Self {
        let Self { structured, asked, is_for_reference, python, level, may_mend, packages, .. } = self;
        Self { structured, asked, is_for_reference, python, level, may_mend, packages, ..Self::default() }
    }
}

fn builtin_text(name: &str) -> Result<&'static str, Failure> {
    if let Some((_, text)) = BUILTIN_TEMPLATES.iter().find(|(builtin_name, _)| *builtin_name == name) {
        return Ok(text);
    }

    let known = BUILTIN_TEMPLATES.map(|(builtin_name, _)| builtin_name).join(", ");
    Err(invalid_template(name, format!("choose one of {known}, or one in the folder of --prompts-dir")))
}

/// Compiles the `text` of a template. For a built-in template, it also compiles the text of the reference profile.
fn compile(name: &str, text: String) -> Result<Environment<'static>, minijinja::Error> {
    // A user's unchanged copy of a built-in template counts as built in.
    let is_builtin = BUILTIN_TEMPLATES.contains(&(name, &text));

    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    // An unknown variable counts as false in a condition, and is an error anywhere else.
    environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
    environment.add_template_owned(name.to_owned(), text)?;

    let of_reference = REFERENCE_TEMPLATES.iter().find(|(reference_name, _)| *reference_name == name);
    if is_builtin && let Some((_, reference_text)) = of_reference {
        environment.add_template(REFERENCE_TEXT, reference_text)?;
    }
    Ok(environment)
}

fn invalid_template(name: &str, problem: impl Display) -> Failure {
    Failure::Usage(format!("prompt template {name}: {problem:#}"))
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
                assert!(other.len() - shared < 250, "{name}: {}", &other[shared..]);
            }
        }
        Ok(())
    }

    /// A small model would copy a placeholder such as `dict(parameter=value)` into its own calls.
    #[test]
    fn example_calls_have_values_and_no_placeholders() {
        for (name, text) in BUILTIN_TEMPLATES.into_iter().chain([("questions", crate::questions::QUESTIONS)]) {
            for call in text.split("dict(").skip(1) {
                let first_argument = call.split([',', ')']).next().unwrap_or_default();
                let Some((_, value)) = first_argument.split_once('=') else { continue };

                let is_placeholder = value.chars().all(|letter| letter.is_ascii_lowercase() || letter == '_');
                assert!(!is_placeholder, "{name}: {first_argument}");
            }
        }
    }

    #[test]
    fn only_a_function_that_takes_records_gets_the_hint_about_them() -> anyhow::Result<()> {
        let template = PromptTemplate::load("write-inputs", None)?;
        for (body, has_hint) in [("rate * 2 + x", false), ("sum(row.price for row in x) * rate", true)] {
            let extraction =
                Some(Box::new(records::Extraction { notes: "self.rate = 3".into(), ..Default::default() }));
            let code = format!("def double(rate, x):\n    return {body}\n");
            let prompt = template.render(&Function { code, extraction, ..easy_function() }, Default::default())?;
            assert_eq!(prompt.contains("Build records"), has_hint, "{prompt}");
        }
        Ok(())
    }

    #[test]
    fn the_reference_profile_has_its_own_wording_unless_the_user_gives_one() -> anyhow::Result<()> {
        let variables = PromptVariables { is_for_reference: true, ..PromptVariables::default() };
        let render = |name, own_text: Option<&str>| {
            let template = PromptTemplate::new(name, own_text.map(str::to_owned))?;
            anyhow::Ok(template.render(&easy_function(), variables)?)
        };

        assert!(render("write-inputs-json", None)?.starts_with("Write test inputs for the Python function `double`"));
        assert!(render("write-inputs", None)?.contains("]\n```\n\nNow the function to write inputs for."));
        assert!(render("write-inputs", Some("Mine: {{ modules }} {{ program }}"))?.starts_with("Mine: [] def double"));
        Ok(())
    }
}
