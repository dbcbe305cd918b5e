//! The program of a function: the function itself with the code of its module that it needs.

use basics::profile::Profile;
use python::{
    AllowedImports, CoveragePoints, RemovedParts,
    presentation::{Signature, signature, tidy, unshadowed},
    with_module,
};
use records::{ExecutedFunction, Mutant};

use super::{
    examples::{ExecutedExample, code_in},
    settings::{AnswerForm, AssembleSettings, Names},
};

/// Names for a masked function. The first one that the program does not use is taken.
pub(crate) const MASKED_NAMES: [&str; 4] = ["func", "target", "mystery", "unnamed_function"];

/// Only this many statements of a program are searched for definitions.
const MAX_STATEMENTS: usize = 10_000;

#[derive(Clone, Default)]
pub(crate) struct Program {
    /// The program as the answer shows it, for example without comments.
    pub answer: String,
    /// The whole program. Only the function's name may be masked.
    pub source: String,
    /// The function's name in both texts.
    pub function_name: String,
    /// The signature of the answer.
    pub signature: Signature,
    /// The function's statements and branches, in the program that ran.
    pub anatomy: CoveragePoints,
    /// The mutants of the program that ran, each with its kind.
    pub mutants: Vec<Mutant>,
    /// Names that the function uses and the program does not define.
    pub undefined_names: Vec<String>,
    /// Global variables that the program assigns when the function is called.
    pub assigned_globals: Vec<String>,
}

impl Program {
    /// A name is not masked if an example mentions it, or if other words in the program could be mistaken for it.
    pub fn new(executed: &ExecutedFunction, examples: &[ExecutedExample], settings: &AssembleSettings) -> Self {
        let (function, program) = (&executed.function, executed.function.program());
        let mutants = mutants::classified(&program, executed.mutants.as_deref().unwrap_or_default());
        let first_line = 1 + count_newlines(&program).saturating_sub(count_newlines(&function.code));
        let anatomy = with_module(&program, |module| module.anatomy(&function.name, first_line))
            .ok()
            .flatten()
            .unwrap_or_default();
        let wants_mask = match settings.names {
            Names::Auto => {
                settings.profile == Profile::Strict && executed.review.as_ref().is_some_and(|it| it.masks_name)
            }
            Names::Keep => false,
            Names::Mask => true,
        };
        let masked = (wants_mask && !examples.iter().any(|example| example.mentions(&function.name)))
            .then(|| mask_name(&program, &function.name))
            .flatten();
        let (source, function_name) = masked.unwrap_or_else(|| (program, function.name.clone()));
        let form = settings.answer_form();
        let removed = RemovedParts {
            comments: form != AnswerForm::Source,
            docstrings: form != AnswerForm::Source && !settings.docstrings,
            annotations: form == AnswerForm::Bare,
        };
        let parsed = with_module(&source, |module| {
            let definition = module.definitions().into_iter().rfind(|definition| definition.name == function_name);
            let all_imports = AllowedImports::all();
            let unresolved = definition.map(|it| module.bindings(&all_imports).needs(&it, MAX_STATEMENTS).missing);
            let undefined = unresolved.into_iter().flatten().filter(|name| !module.binds(name)).collect::<Vec<_>>();
            (module.without(removed), undefined, module.assigned_globals())
        });
        // The function has run, so its program parses. If our parser disagrees with Python, the answer is the source.
        let (answer, undefined_names, assigned_globals) =
            parsed.unwrap_or_else(|_| (source.clone(), Vec::new(), Vec::new()));
        let answer = if settings.profile == Profile::Strict && form != AnswerForm::Source {
            tidy(&unshadowed(&answer, &function_name, &code_in(examples)))
        } else {
            answer
        };
        let signature = signature(&answer, &function_name).unwrap_or_else(|| Signature {
            text: format!("def {function_name}({}):", function.parameters.join(", ")),
            allows_positional: false,
        });
        Self { answer, source, function_name, signature, anatomy, mutants, undefined_names, assigned_globals }
    }
}

/// Returns the program with the function's new name, and that name.
pub(crate) fn mask_name(program: &str, name: &str) -> Option<(String, String)> {
    let renamed = with_module(program, |module| {
        MASKED_NAMES.iter().find_map(|masked| Some((module.renamed(name, masked)?, (*masked).to_owned())))
    });
    renamed.ok().flatten()
}

fn count_newlines(text: &str) -> u32 {
    u32::try_from(text.bytes().filter(|byte| *byte == b'\n').count()).unwrap_or(u32::MAX)
}
