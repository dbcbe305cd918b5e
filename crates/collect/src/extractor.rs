//! Checks the functions of which a plain copy cannot run. They leave their class, and lose what they do not need.
//!
//! The result is a program of its own, and passes the same checks as a plain copy.

use std::{cell::OnceCell, collections::BTreeSet, sync::Arc};

use python::{
    Annotations, ContextSearch, RepositoryFile,
    extract::{Extract, FoundFunction, Outline},
};
use records::{Extraction, Function, KnownCall, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectProfile,
    checker::{Checked, FunctionChecker},
    parsed::Problem,
};

/// A function may be rejected for these because of code that it does not need.
const REASONS_OF_CONTEXT: [Reason; 5] =
    [Reason::UndefinedGlobal, Reason::ContextTooLong, Reason::ReadsOutside, Reason::ChangedGlobal, Reason::TooLong];

pub(super) struct Extractor<'m, 'a> {
    checker: &'m FunctionChecker<'m, 'a>,
    outline: &'m Outline<'m, 'a>,
    file: OnceCell<Arc<RepositoryFile>>,
}

impl<'m, 'a> Extractor<'m, 'a> {
    pub fn new(checker: &'m FunctionChecker<'m, 'a>, outline: &'m Outline<'m, 'a>) -> Self {
        Self { checker, outline, file: OnceCell::new() }
    }

    /// `copy` is the result for a plain copy, if the function can have one.
    ///
    /// # Errors
    /// Another file of the repository cannot be read.
    pub fn check(&self, found: &FoundFunction<'a>, copy: Option<Checked>) -> Result<Checked, Failure> {
        let takes_all = self.checker.settings.collect == CollectProfile::Broad;
        Ok(match copy {
            Some(Ok(accepted)) => Ok(accepted),
            Some(Err(problem)) if !takes_all || !REASONS_OF_CONTEXT.contains(&problem.0) => Err(problem),
            Some(Err(problem)) => self.extract(found, true)?.or(Err(problem)),
            _ if let Some(problem) = found.basic_problem() => Err(problem),
            _ if takes_all => self.extract(found, false)?,
            _ if found.is_method() => Err((Reason::NeedsSelf, "only --collect broad takes methods".into())),
            _ => Err((Reason::NestedDef, "only --collect broad takes a function inside another statement".into())),
        })
    }

    /// Whether it is a method that counts as a function.
    pub fn is_independent(&self, found: &FoundFunction) -> bool {
        self.checker.settings.collect == CollectProfile::Broad && self.outline.is_independent(found)
    }

    /// The code for the record of a rejection.
    pub fn source_of(&self, found: &FoundFunction<'a>) -> String {
        let extract = self.is_independent(found).then(|| Extract::of(self.outline, found).ok()).flatten();
        extract.map_or_else(|| self.outline.source_of(found), |extract| extract.function_source(self.file()))
    }

    /// Whether the context has the method's class. A prompt would show that class, and with it the answer.
    fn has_own_class(&self, found: &FoundFunction, function: &Function) -> bool {
        let class = self.outline.class_of(found).filter(|class| function.context.contains(class));
        class.is_some_and(|class| python::with_module(&function.context, |module| module.binds(class)) == Ok(true))
    }

    fn file(&self) -> &Arc<RepositoryFile> {
        let FunctionChecker { settings, module, header_lines, repository, .. } = *self.checker;
        self.file.get_or_init(|| {
            let shared = repository.filter(|_| header_lines == 0).and_then(|repository| repository.add_parsed(module));
            shared.unwrap_or_else(|| Arc::new(RepositoryFile::new(module, &settings.allowed_imports())))
        })
    }

    fn screened(&self, found: &FoundFunction<'a>) -> Result<Extract<'m, 'a>, Problem> {
        let settings = self.checker.settings;
        let extract = Extract::of(self.outline, found)?;
        // The values of further packages have methods of their own.
        let applies = |(reason, _): &Problem| {
            !self.is_independent(found)
                && settings.is_enabled(*reason)
                && (*reason != Reason::CallsObject || settings.imports.is_empty())
        };
        if self.outline.class_of(found).is_some_and(|class| extract.reads().contains(class)) {
            return Err(needs_class());
        }
        extract.failed_screens().into_iter().find(applies).map_or(Ok(extract), Err)
    }

    /// Checks the function without its optional annotations first, because most functions already fail that check.
    fn extract(&self, found: &FoundFunction<'a>, has_failed: bool) -> Result<Checked, Failure> {
        let extract = match self.screened(found) {
            Ok(extract) => extract,
            Err(problem) => return Ok(Err(problem)),
        };
        let lean = self.check_extract(found, &extract, Annotations::Needed)?;
        if lean.is_err() || has_failed && !extract.uses_members() || !extract.has_optional_annotations(self.file()) {
            return Ok(lean);
        }
        Ok(self.check_extract(found, &extract, Annotations::All)?.or(lean))
    }

    fn check_extract(
        &self,
        found: &FoundFunction,
        extract: &Extract,
        annotations: Annotations,
    ) -> Result<Checked, Failure> {
        let written = extract.write(self.file(), annotations);
        let repository = self.checker.repository;
        let path = repository.map_or("", |own| &own.path);
        let load = |other: &str| match repository {
            _ if other == path => Ok(Some(Arc::clone(self.file()))),
            Some(repository) => repository.load(other),
            None => Ok(None),
        };
        let search = ContextSearch {
            path,
            function: &written.names[0],
            own_names: &written.names,
            code: &written.source,
            annotations: Some(annotations),
        };
        let Some(context) = search.context(&written.reads, &load)? else {
            return Ok(Err(self.undefined(&written.reads)));
        };
        let checked = self.checker.check_program(&(context + &written.source));
        Ok(match checked {
            Some(Ok((function, _))) if self.has_own_class(found, &function) => Err(needs_class()),
            Some(Ok(_))
                if self.checker.settings.is_enabled(Reason::ChangedGlobal) && self.outline.is_changed(found) =>
            {
                Err((Reason::ChangedGlobal, format!("the module changes `{}` after its definition", found.name)))
            }
            Some(Ok((mut function, hashes))) => {
                let (extraction, arguments) = extract.describe(&written);
                function.extraction = (extraction != Extraction::default()).then(|| Box::new(extraction));
                function.calls.extend((!arguments.is_empty()).then_some(KnownCall::hint(arguments)));
                Ok((function, hashes))
            }
            Some(rejected) => rejected,
            None => Err((Reason::SyntaxError, "is not valid Python at the top level".into())),
        })
    }

    fn undefined(&self, reads: &BTreeSet<&str>) -> Problem {
        let names: Vec<&str> = reads.iter().copied().filter(|name| !self.file().is_standard(name)).collect();
        (
            Reason::UndefinedGlobal,
            format!("reads {}{}", names.join(", "), self.checker.hint(self.file().flag_for(&names))),
        )
    }
}

fn needs_class() -> Problem {
    (Reason::NeedsSelf, "needs its whole class".into())
}
