//! Parses the program of a function, and prepares the text of its answer. The program is the function together with its
//! context.
//!
//! A function is *masked* if its name is replaced by a meaningless one.

use basics::profile::Profile;
use presentation::{Signature, signature, tidy, unshadowed};
use python::{AllowedImports, CoveragePoints, Module, Removals, with_module};
use records::{ExecutedFunction, Function, Mutant};

use super::{
    executed_example::{ExecutedExample, values_with_code},
    settings::{AnswerForm, AssembleSettings, Names},
};

/// Names for a masked function. The first one that the program does not use is taken.
pub(crate) const MASKED_NAMES: [&str; 4] = ["func", "target", "mystery", "unnamed_function"];

/// Only this many statements of a program are searched for definitions.
const MAX_STATEMENTS: usize = 10_000;

/// The texts of a program that go into samples, and what the filters need to know about its code.
#[derive(Clone, Default)]
pub(crate) struct PreparedProgram {
    /// The program as the answer shows it, for example without comments.
    pub answer: String,
    /// The program as it was written, except that the function's name may be masked.
    pub source: String,
    /// The function's name in `answer` and in `source`.
    pub function_name: String,
    /// The signature of the answer.
    pub signature: Signature,
    /// The function's statements and branches. Their positions refer to the program that ran.
    pub anatomy: CoveragePoints,
    /// The mutants of the program that ran, each with its kind.
    pub mutants: Vec<Mutant>,
    /// Names that the function uses and the program does not define.
    pub undefined_names: Vec<String>,
    /// Global variables that the program assigns when the function is called.
    pub assigned_globals: Vec<String>,
}

impl PreparedProgram {
    pub fn new(executed: &ExecutedFunction, examples: &[ExecutedExample], settings: &AssembleSettings) -> Self {
        let function = &executed.function;
        let program = function.program();
        let mutants = mutants::classified(&program, executed.mutants.as_deref().unwrap_or_default());
        let anatomy = anatomy_of(&program, function);

        let NamedProgram { source, function_name } = with_name_for_samples(program, executed, examples, settings);
        let ParsedProgram { mut answer, undefined_names, assigned_globals } = parse(&source, &function_name, settings);
        if settings.profile == Profile::Strict && settings.answer_form() != AnswerForm::Source {
            answer = tidy(&unshadowed(&answer, &function_name, &values_with_code(examples)));
        }

        let signature = signature(&answer, &function_name).unwrap_or_else(|| Signature {
            text: format!("def {function_name}({}):", function.parameters.join(", ")),
            allows_positional: false,
        });
        Self { answer, source, function_name, signature, anatomy, mutants, undefined_names, assigned_globals }
    }

    /// Returns the mutants with the indices by which examples refer to them.
    pub fn numbered_mutants(&self) -> impl Iterator<Item = (u32, &Mutant)> {
        (0..).zip(&self.mutants)
    }
}

/// Finds the statements and branches of the function. There are none if the program does not parse.
fn anatomy_of(program: &str, function: &Function) -> CoveragePoints {
    let context_lines = count_newlines(program).saturating_sub(count_newlines(&function.code));
    let first_line_of_function = 1 + context_lines;

    let anatomy = with_module(program, |module| module.anatomy(&function.name, first_line_of_function));
    anatomy.ok().flatten().unwrap_or_default()
}

fn count_newlines(text: &str) -> u32 {
    u32::try_from(text.bytes().filter(|byte| *byte == b'\n').count()).unwrap_or(u32::MAX)
}

/// A program, and the name that its function has in it.
pub(crate) struct NamedProgram {
    pub source: String,
    pub function_name: String,
}

/// Masks the function's name if the settings or the reviewer ask for that. The name stays if an example mentions it, or
/// if it cannot be replaced safely.
fn with_name_for_samples(
    program: String,
    executed: &ExecutedFunction,
    examples: &[ExecutedExample],
    settings: &AssembleSettings,
) -> NamedProgram {
    let name = &executed.function.name;
    let reviewer_wants_mask = executed.review.as_ref().is_some_and(|review| review.masks_name);
    let wants_mask = match settings.names {
        Names::Auto => settings.profile == Profile::Strict && reviewer_wants_mask,
        Names::Keep => false,
        Names::Mask => true,
    };

    if wants_mask
        && !examples.iter().any(|example| example.mentions(name))
        && let Some(masked) = mask_name(&program, name)
    {
        return masked;
    }
    NamedProgram { source: program, function_name: name.clone() }
}

/// Gives the function one of the [`MASKED_NAMES`]. Returns `None` if that is not safe, for example because other words
/// in the program could be mistaken for the name.
pub(crate) fn mask_name(program: &str, name: &str) -> Option<NamedProgram> {
    let renamed = with_module(program, |module| {
        MASKED_NAMES.into_iter().find_map(|masked_name| {
            let source = module.renamed(name, masked_name)?;
            Some(NamedProgram { source, function_name: masked_name.to_owned() })
        })
    });
    renamed.ok().flatten()
}

/// The fields of [`PreparedProgram`] that come from the syntax tree of its `source`.
struct ParsedProgram {
    answer: String,
    undefined_names: Vec<String>,
    assigned_globals: Vec<String>,
}

fn parse(source: &str, function_name: &str, settings: &AssembleSettings) -> ParsedProgram {
    let form = settings.answer_form();
    let removed = Removals {
        comments: form != AnswerForm::Source,
        docstrings: form != AnswerForm::Source && !settings.docstrings,
        annotations: form == AnswerForm::Bare,
    };

    let parsed = with_module(source, |module| ParsedProgram {
        undefined_names: undefined_names(module, function_name),
        answer: module.without(removed),
        assigned_globals: module.assigned_globals(),
    });

    // The function has run, so Python accepts the program. If our parser does not, the answer is the unchanged source.
    parsed.unwrap_or_else(|_| ParsedProgram {
        answer: source.to_owned(),
        undefined_names: Vec::new(),
        assigned_globals: Vec::new(),
    })
}

fn undefined_names(module: &Module, function_name: &str) -> Vec<String> {
    let definition = extraction::definitions(module).into_iter().rfind(|definition| definition.name == function_name);
    let Some(definition) = definition else { return Vec::new() };

    let all_imports = AllowedImports::all();
    let unresolved = extraction::Bindings::of(module, &all_imports).needs(&definition, MAX_STATEMENTS).missing;
    // A name is not undefined if the program binds it anywhere, even where `needs` could not resolve it.
    unresolved.into_iter().filter(|name| !module.binds(name)).collect()
}

/// Returns the parameters of the last function with this name. Returns `None` if the program has no such function, or
/// does not parse.
pub(crate) fn parameters_of(program: &str, function_name: &str) -> Option<Vec<String>> {
    let parameters = with_module(program, |module| {
        let definition =
            extraction::definitions(module).into_iter().rfind(|definition| definition.name == function_name)?;
        Some(definition.parameters)
    });
    parameters.ok().flatten()
}
