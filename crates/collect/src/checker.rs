//! Checks whether a copy of a function can run, with copies of the statements that it needs.

use python::{Bindings, Definition, Dependencies, Module};
use records::{Function, Rejection, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectProfile, CollectSettings,
    benchmarks::Benchmarks,
    parsed::{Hashes, Problem},
    repository::RepositoryPath,
};

/// Statements in the context of a function. Among 57,000 functions of real modules, 72 were the maximum.
const MAX_CONTEXT_STATEMENTS: usize = 300;

/// Statements in the context of a function that is collected. A large table counts as several.
const MAX_CONTEXT_LENGTH: usize = 40;
/// The context may be at most this many times as long as the function.
const MAX_CONTEXT_RATIO: usize = 3;

/// A function that has passed, still without its id and its `meta`. Or why it is rejected.
pub(super) type Checked = Result<(Function, Hashes), Problem>;

/// Checks the functions of one module.
pub(super) struct FunctionChecker<'m, 'a> {
    pub benchmarks: &'m Benchmarks,
    pub settings: &'m CollectSettings,
    pub module: &'m Module<'a>,
    /// None with `--collect reference`, which accepts undefined names.
    pub bindings: Option<Bindings<'m, 'a>>,
    /// Lines of the imports from the column `import_code`.
    pub header_lines: u32,
    /// The path of the module. Only if functions may use code from other files.
    pub repository: Option<&'m RepositoryPath>,
}

/// The top-level functions of a module, each with the basic requirements that it fails in this run.
pub(super) fn definitions_in(module: &Module, settings: &CollectSettings) -> Vec<Definition> {
    if settings.has_current_rules() && settings.collect != CollectProfile::Reference {
        module.definitions_with_all_parameters()
    } else {
        module.definitions()
    }
}

impl FunctionChecker<'_, '_> {
    /// Checks a function with the code that it needs from its module, or else from its repository.
    ///
    /// # Errors
    /// Another file of the repository cannot be read.
    pub fn check_copy(&self, definition: &Definition) -> Result<Checked, Failure> {
        let checked = self.check(definition);
        if let Err((Reason::UndefinedGlobal, _)) = &checked
            && let Some(repository) = self.repository
            && let Some(context) = repository.context_of(self.module, definition)?
        {
            return Ok(match self.check_program(&(context + &definition.code)) {
                None | Some(Err((Reason::UndefinedGlobal, _))) => checked,
                Some(checked) => {
                    checked.map(|(function, hashes)| (Function { code: definition.code.clone(), ..function }, hashes))
                }
            });
        }
        Ok(checked)
    }

    /// Checks the last function of a program. `None` if that does not parse.
    pub fn check_program(&self, program: &str) -> Option<Checked> {
        let Self { benchmarks, settings, .. } = *self;
        let allowed_imports = settings.allowed_imports();
        let check = |module: &Module| {
            let bindings = Some(module.bindings(&allowed_imports));
            let checker = FunctionChecker { benchmarks, settings, module, bindings, header_lines: 0, repository: None };
            Some(checker.check(&definitions_in(module, settings).pop()?))
        };
        python::with_module_for(program, &allowed_imports, check).ok()?
    }

    /// Checks a function and finds the code that it needs.
    fn check(&self, definition: &Definition) -> Checked {
        if let Some(reason) = definition.reasons.first() {
            let all: Vec<&str> = definition.reasons.iter().map(|reason| reason.as_str()).collect();
            let has_only_imports = definition.reasons == [Reason::ImportInside];
            let flag = has_only_imports.then(|| self.module.flag_for_inner_imports(definition)).flatten();
            return Err((*reason, all.join(", ") + &self.hint(flag)));
        }
        let mut context = String::new();
        let dependencies = self.bindings.as_ref().map(|it| it.needs(definition, MAX_CONTEXT_STATEMENTS));
        if let (Some(bindings), Some(dependencies)) = (&self.bindings, &dependencies) {
            self.check_dependencies(definition, bindings, dependencies)?;
            let mut failed = bindings.failed_screens(definition, dependencies).into_iter();
            if let Some(problem) = failed.find(|(reason, _)| self.settings.is_enabled(*reason)) {
                return Err(problem);
            }
            context = bindings.context(dependencies);
            self.check_length(definition, dependencies, &context)?;
            self.check_texts(&[&*context, &definition.code].concat())?;
        }
        let hashes = Hashes::of(self.module, definition, dependencies.as_ref(), self.benchmarks, self.settings)?;
        let Definition { name, parameters, code, .. } = definition.clone();
        Ok((Function { name, parameters, code, context, ..Function::default() }, hashes))
    }

    /// The end of a rejection's detail. It does not suggest importing a module of the corpus itself.
    pub fn hint(&self, flag: Option<String>) -> String {
        let is_own = |name| self.repository.is_some_and(|file| file.is_near_module(name));
        let flag = flag.as_deref().filter(|flag| !flag.split([' ', ',']).any(is_own));
        flag.map(|flag| [Rejection::FLAG_HINT, flag].concat()).unwrap_or_default()
    }

    /// Checks that the function can run outside its module.
    fn check_dependencies(
        &self,
        definition: &Definition,
        bindings: &Bindings,
        dependencies: &Dependencies,
    ) -> Result<(), Problem> {
        let profile = self.settings.collect;
        if dependencies.is_truncated && profile != CollectProfile::SelfContained {
            let message = format!("needs more than {MAX_CONTEXT_STATEMENTS} statements of its module");
            return Err((Reason::TooLarge, message));
        }
        let undefined =
            if profile == CollectProfile::SelfContained { &dependencies.free } else { &dependencies.missing };
        if !undefined.is_empty() {
            let flag = bindings.flag_for(definition, dependencies).filter(|_| profile != CollectProfile::SelfContained);
            let hint = self.hint(flag);
            return Err((Reason::UndefinedGlobal, format!("reads {}{hint}", undefined.join(", "))));
        }
        if let Some(line) = dependencies.circular_lines.first() {
            let line = line.saturating_sub(self.header_lines);
            let message = format!("needs line {line}, which uses the function before it is defined");
            return Err((Reason::UndefinedGlobal, message));
        }
        Ok(())
    }

    /// Checks that the results of a program depend on no text that differs from its author's.
    fn check_texts(&self, program: &str) -> Result<(), Problem> {
        let applies = |reason| self.settings.has_current_rules() && self.settings.is_enabled(reason);
        if let Some(mark) = python::redaction_mark(program).filter(|_| applies(Reason::Redacted)) {
            return Err((Reason::Redacted, format!("computes with the mark {mark}")));
        }
        if applies(Reason::ReadsOutside) && python::reads_module_name(program) {
            return Err((Reason::ReadsOutside, "reads the name of a module".to_owned()));
        }
        Ok(())
    }

    fn check_length(&self, definition: &Definition, dependencies: &Dependencies, context: &str) -> Result<(), Problem> {
        let CollectSettings { max_code_chars, min_lines, .. } = *self.settings;
        let chars = definition.code.chars().count() + context.chars().count();
        if chars > max_code_chars {
            return Err((Reason::TooLong, format!("{chars} characters, over --max-code-chars {max_code_chars}")));
        }
        let (own, needed) = self.module.statement_counts(definition, dependencies);
        let is_context_too_long = needed > (MAX_CONTEXT_RATIO * own).min(MAX_CONTEXT_LENGTH);
        if is_context_too_long && self.settings.is_enabled(Reason::ContextTooLong) {
            let hint = [Rejection::FLAG_HINT, "--without-screens context_too_long"].concat();
            return Err((Reason::ContextTooLong, format!("{needed} statements of context for {own} of code{hint}")));
        }
        if min_lines > 0 {
            let lines = self.module.code_lines(definition);
            if lines < min_lines {
                return Err((Reason::TooShort, format!("{lines} lines of code, under --min-lines {min_lines}")));
            }
        }
        Ok(())
    }
}
