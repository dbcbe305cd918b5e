//! Checks the functions, such as methods, that cannot run as a plain copy.
//!
//! Such a function is extracted: it is written anew at the top level, without its class and without the code that it
//! does not need. The result is a program of its own, and must pass the same checks as a plain copy.

use std::collections::BTreeSet;

use extraction::{
    Annotations, ContextSearch, Obstacle, RepositoryFile,
    methods::{Extract, FoundFunction, Outline},
};
use records::{Extraction, Function, KnownCall, reason::Reason};
use runtime::error::Failure;

use super::{
    checker::{CheckResult, FunctionChecker},
    parsed::Problem,
};
use crate::CollectProfile;

/// A plain copy may be rejected for these reasons because of code that it does not need. Extraction is tried then.
const REASONS_OF_CONTEXT: [Reason; 5] =
    [Reason::UndefinedGlobal, Reason::ContextTooLong, Reason::ReadsOutside, Reason::ChangedGlobal, Reason::TooLong];

/// Code with these words may notice that an extracted method has become a function.
const SIGNS_OF_METHODS: [&str; 4] = ["MethodType", "__func__", "__self__", "ismethod"];

/// Extracts and checks the functions of one module.
pub(crate) struct Extractor<'m, 'a> {
    checker: &'m FunctionChecker<'m, 'a>,
    outline: &'m Outline<'m, 'a>,
}

/// Why a function is extracted.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ExtractionCause {
    /// A plain copy was rejected.
    CopyRejected,
    /// The function cannot have a plain copy, for example because it is a method.
    NoCopy,
}

impl<'m, 'a> Extractor<'m, 'a> {
    pub fn new(checker: &'m FunctionChecker<'m, 'a>, outline: &'m Outline<'m, 'a>) -> Self {
        Self { checker, outline }
    }

    /// Returns the final result for a function. `checked_copy` is the result for a plain copy, if it can have one.
    ///
    /// # Errors
    /// Another file of the repository cannot be read.
    pub fn check(&self, found: &FoundFunction<'a>, checked_copy: Option<CheckResult>) -> Result<CheckResult, Failure> {
        match checked_copy {
            Some(Err((reason, message))) if self.may_extract() && REASONS_OF_CONTEXT.contains(&reason) => {
                // If extraction fails too, the problem of the plain copy is reported.
                let extracted = self.extract(found, ExtractionCause::CopyRejected)?;
                Ok(extracted.or(Err((reason, message))))
            }
            Some(Ok((copy, hashes))) if self.may_extract() && copy.has_long_context => {
                let extracted = self.extract(found, ExtractionCause::CopyRejected)?;
                Ok(extracted.or(Ok((copy, hashes))))
            }
            Some(checked) => Ok(checked),
            None => self.check_without_copy(found),
        }
    }

    fn check_without_copy(&self, found: &FoundFunction<'a>) -> Result<CheckResult, Failure> {
        if let Some(problem) = found.basic_problem() {
            return Ok(Err(problem));
        }
        if self.may_extract() {
            return self.extract(found, ExtractionCause::NoCopy);
        }

        Ok(Err(if found.is_method() {
            (Reason::NeedsSelf, "only --collect broad takes methods".into())
        } else {
            (Reason::NestedDef, "only --collect broad takes a function inside another statement".into())
        }))
    }

    fn may_extract(&self) -> bool {
        self.checker.settings.collect == CollectProfile::Broad
    }

    /// Whether this is a method that needs no object, and so counts as a function.
    fn is_independent(&self, found: &FoundFunction) -> bool {
        self.may_extract() && self.outline.is_independent(found)
    }

    /// Returns the code that the rejection of a function shows.
    pub fn source_of(&self, found: &FoundFunction<'a>) -> String {
        if self.is_independent(found)
            && let Ok(extract) = Extract::of(self.outline, found)
        {
            return extract.function_source(self.file());
        }
        self.outline.source_of(found)
    }

    /// Extracts a function and checks it. It keeps its optional annotations if it is accepted with them.
    fn extract(&self, found: &FoundFunction<'a>, cause: ExtractionCause) -> Result<CheckResult, Failure> {
        let extract = match self.screened_extract(found) {
            Ok(extract) => extract,
            Err(problem) => return Ok(Err(problem)),
        };

        // The check without optional annotations comes first, because most functions already fail it.
        let with_needed_annotations = self.check_extract(found, &extract, Annotations::Needed)?;
        if with_needed_annotations.is_err() {
            return Ok(with_needed_annotations);
        }

        // The plain copy had all annotations, and was rejected. Unless the extract also uses members of a class, it is
        // not tried with them again.
        let has_failed_with_annotations = cause == ExtractionCause::CopyRejected && !extract.uses_members();
        if has_failed_with_annotations || !extract.has_optional_annotations(self.file()) {
            return Ok(with_needed_annotations);
        }
        let with_all_annotations = self.check_extract(found, &extract, Annotations::All)?;
        Ok(match with_all_annotations {
            Ok((function, hashes)) if !function.has_long_context => Ok((function, hashes)),
            _ => with_needed_annotations,
        })
    }

    /// Takes a function out of its surroundings, and runs the checks that need no context.
    fn screened_extract(&self, found: &FoundFunction<'a>) -> Result<Extract<'m, 'a>, Problem> {
        let extract = Extract::of(self.outline, found)?;

        let reads_own_class = self.outline.class_of(found).is_some_and(|class| extract.reads().contains(class));
        if reads_own_class {
            return Err(needs_class());
        }

        for (reason, message) in extract.failed_screens() {
            if self.applies_screen(reason, found) {
                return Err((reason, message));
            }
        }
        Ok(extract)
    }

    /// Whether a screen applies to this function. `reason` identifies the screen.
    fn applies_screen(&self, reason: Reason, found: &FoundFunction) -> bool {
        let settings = self.checker.settings;

        // With `--imports`, an unknown method may belong to a value of one of those packages.
        let is_excused_by_imports = reason == Reason::CallsObject && !settings.imports.is_empty();
        // These checks do not apply to a method that needs no object.
        !self.is_independent(found) && settings.is_enabled(reason) && !is_excused_by_imports
    }

    /// Writes an extracted function with its context, and checks that program.
    fn check_extract(
        &self,
        found: &FoundFunction,
        extract: &Extract,
        annotations: Annotations,
    ) -> Result<CheckResult, Failure> {
        let written = extract.write(self.file(), annotations);
        let search = ContextSearch {
            path: self.checker.home.path(),
            function: &written.names[0],
            own_names: &written.names,
            code: &written.source,
            annotations: Some(annotations),
        };
        let context = match search.context(&written.reads, &|path| self.checker.home.load(path))? {
            Ok(context) => context,
            Err(obstacle) => return Ok(Err(self.undefined_names(&written.reads, &obstacle))),
        };

        let (mut function, hashes) = match self.checker.check_program(&(context + &written.source)) {
            Some(Ok(accepted)) => accepted,
            Some(Err(problem)) => return Ok(Err(problem)),
            None => return Ok(Err((Reason::SyntaxError, "is not valid Python at the top level".into()))),
        };
        if let Err(problem) = self.check_against_module(found, &function) {
            return Ok(Err(problem));
        }

        let (extraction, hinted_arguments) = extract.describe(&written);
        function.extraction = (extraction != Extraction::default()).then(|| Box::new(extraction));
        if !hinted_arguments.is_empty() {
            function.calls.push(KnownCall::hint(hinted_arguments));
        }
        self.checker.unless_in_doubt(Ok((function, hashes)))
    }

    /// Runs the checks of an extracted function that need to know the module from which it comes.
    fn check_against_module(&self, found: &FoundFunction, function: &Function) -> Result<(), Problem> {
        if self.has_own_class_in_context(found, function) {
            return Err(needs_class());
        }

        if found.is_method()
            && let Some(word) = SIGNS_OF_METHODS.iter().find(|word| function.program().contains(*word))
        {
            return Err((Reason::NeedsSelf, format!("uses `{word}`, which tells a method from its copy")));
        }

        if self.checker.settings.is_enabled(Reason::ChangedGlobal) && self.outline.has_alternative(found) {
            return Err((Reason::ChangedGlobal, format!("another definition of `{}` may run instead", found.name)));
        }
        Ok(())
    }

    /// Whether the context of a method defines its class. A prompt would show that class, and with it the answer.
    fn has_own_class_in_context(&self, found: &FoundFunction, function: &Function) -> bool {
        let Some(class) = self.outline.class_of(found) else { return false };
        function.context.contains(class)
            && python::with_module(&function.context, |context| context.binds(class)) == Ok(true)
    }

    /// Describes the problem of a function for which no context was found.
    fn undefined_names(&self, reads: &BTreeSet<&str>, obstacle: &Obstacle) -> Problem {
        let names: Vec<&str> = reads.iter().copied().filter(|name| !self.file().is_standard(name)).collect();
        let hint = self.checker.flag_hint(self.file().flag_for(&names));
        (Reason::UndefinedGlobal, self.checker.explained(format!("reads {}{hint}", names.join(", ")), obstacle))
    }

    fn file(&self) -> &RepositoryFile {
        self.checker.home.names()
    }
}

fn needs_class() -> Problem {
    (Reason::NeedsSelf, "needs its whole class".into())
}
