//! Checks whether a plain copy of a function can run outside its module.
//!
//! A *plain copy* is the unchanged text of the function, with copies of the statements of its context.

use extraction::{Bindings, Definition, Dependencies, Obstacle};
use python::Module;
use records::{Function, Rejection, reason::Reason};
use runtime::error::Failure;

use super::{
    benchmarks::Benchmarks,
    parsed::{Hashes, Problem},
};
use crate::{CollectProfile, CollectSettings, surroundings::home::HomeModule};

/// The search for a context gives up after this many statements. Among 57,000 functions of real modules, the longest
/// context had 72.
const MAX_SEARCHED_STATEMENTS: usize = 300;

/// The context of an accepted function has at most this many statements. A large literal counts as several.
const MAX_CONTEXT_STATEMENTS: usize = 40;

/// The context may have at most this many times as many statements as the function.
const MAX_CONTEXT_RATIO: usize = 3;

/// A function that has passed the checks, or why it is rejected. The function does not have its id and its `meta` yet.
pub(crate) type CheckResult = Result<(Function, Hashes), Problem>;

/// Checks the functions of one module.
pub(crate) struct FunctionChecker<'m, 'a> {
    pub benchmarks: &'m Benchmarks,
    pub settings: &'m CollectSettings,
    pub module: &'m Module<'a>,
    /// The names that the module defines. `None` with `--collect reference`, which accepts undefined names.
    pub bindings: Option<Bindings<'m, 'a>>,
    pub home: &'m HomeModule<'m, 'a>,
}

/// Returns the top-level functions of a module. The `reasons` of each are the basic requirements that it fails.
pub(crate) fn definitions_in(module: &Module, settings: &CollectSettings) -> Vec<Definition> {
    if settings.collect == CollectProfile::Reference {
        extraction::definitions(module)
    } else {
        extraction::definitions_with_all_parameters(module)
    }
}

impl FunctionChecker<'_, '_> {
    /// Checks a function with a context from its module. If names are missing there, tries a context from its repository.
    ///
    /// # Errors
    /// Another file of the repository cannot be read.
    pub fn check_copy(&self, definition: &Definition) -> Result<CheckResult, Failure> {
        let checked = match self.check(definition) {
            Err((Reason::UndefinedGlobal, message)) => self.check_in_repository(definition, message)?,
            in_module => in_module,
        };
        self.unless_in_doubt(checked)
    }

    /// Checks a function that lacks names in its module, as `message` says.
    fn check_in_repository(&self, definition: &Definition, message: String) -> Result<CheckResult, Failure> {
        let Self { home, settings, .. } = *self;
        // Without a repository, the search only finds out why a name is missing.
        let can_explain = settings.collect != CollectProfile::SelfContained;
        if home.repository.is_none() && !can_explain {
            return Ok(Err((Reason::UndefinedGlobal, message)));
        }

        let context =
            match extraction::context_from_repository(self.module, definition, home.path(), &|path| home.load(path))? {
                // Only the forbidden part of a module, such as `os.remove`, has a dot.
                Ok(None) if message.contains('.') => {
                    let obstacle = Obstacle("the allowed imports lack that part of its module".to_owned());
                    return Ok(Err((Reason::UndefinedGlobal, self.explained(message, &obstacle))));
                }
                Ok(context) => context,
                Err(obstacle) => return Ok(Err((Reason::UndefinedGlobal, self.explained(message, &obstacle)))),
            };
        Ok(match context.and_then(|context| self.check_program(&(context + &definition.code))) {
            None | Some(Err((Reason::UndefinedGlobal, _))) => Err((Reason::UndefinedGlobal, message)),
            Some(checked) => {
                checked.map(|(function, hashes)| (Function { code: definition.code.clone(), ..function }, hashes))
            }
        })
    }

    /// Adds the cause to a message that lists missing names. A hint at a flag says enough.
    pub fn explained(&self, message: String, Obstacle(cause): &Obstacle) -> String {
        let is_clear = message.contains(Rejection::FLAG_HINT);
        if is_clear { message } else { format!("{message}: {cause}") }
    }

    /// Rejects a function whose copy may not behave as the original does.
    ///
    /// # Errors
    /// Another file of the repository cannot be read.
    pub fn unless_in_doubt(&self, checked: CheckResult) -> Result<CheckResult, Failure> {
        if let Ok((function, _)) = &checked
            && self.settings.copies_exactly()
            && let Some((reason, message)) = self.home.doubt_about(&function.program())?
            && self.settings.is_enabled(reason)
        {
            return Ok(Err((reason, message)));
        }
        Ok(checked)
    }

    /// Checks the last function of a program. Returns `None` if the program does not parse, or has no function.
    pub fn check_program(&self, program: &str) -> Option<CheckResult> {
        let Self { benchmarks, settings, .. } = *self;
        let allowed_imports = settings.allowed_imports();

        let check_last_function = |module: &Module| {
            let bindings = Some(Bindings::of(module, &allowed_imports));
            let home = &HomeModule::new(module, &allowed_imports, 0, None);
            let checker = FunctionChecker { benchmarks, settings, module, bindings, home };
            let last_function = definitions_in(module, settings).pop()?;
            Some(checker.check(&last_function))
        };
        python::with_module_for(program, &allowed_imports, check_last_function).ok()?
    }

    /// Checks a function, and finds its context in the module.
    fn check(&self, definition: &Definition) -> CheckResult {
        self.check_basic_requirements(definition)?;

        let mut context = String::new();
        let mut dependencies = None;
        let mut has_long_context = false;
        if let Some(bindings) = &self.bindings {
            let needed = bindings.needs(definition, MAX_SEARCHED_STATEMENTS);
            context = self.checked_context(definition, bindings, &needed)?;
            has_long_context =
                self.settings.keeps_long_contexts && self.check_context_length(definition, &needed).is_err();
            dependencies = Some(needed);
        }

        let hashes = Hashes::of(self.module, definition, dependencies.as_ref(), self.benchmarks, self.settings)?;
        let Definition { name, parameters, code, .. } = definition.clone();
        Ok((Function { name, parameters, code, context, has_long_context, ..Function::default() }, hashes))
    }

    /// The first requirement that a function fails is the reason for its rejection. The message lists all of them.
    fn check_basic_requirements(&self, definition: &Definition) -> Result<(), Problem> {
        let Some(first_reason) = definition.reasons.first() else { return Ok(()) };

        let all_reasons: Vec<&str> = definition.reasons.iter().map(|reason| reason.as_str()).collect();
        let fails_only_for_imports = definition.reasons == [Reason::ImportInside];
        let flag =
            if fails_only_for_imports { extraction::flag_for_inner_imports(self.module, definition) } else { None };
        Err((*first_reason, all_reasons.join(", ") + &self.flag_hint(flag)))
    }

    /// Runs the checks that depend on what a function needs, and returns its context.
    fn checked_context(
        &self,
        definition: &Definition,
        bindings: &Bindings,
        dependencies: &Dependencies,
    ) -> Result<String, Problem> {
        self.check_dependencies(definition, bindings, dependencies)?;

        for (reason, message) in bindings.failed_screens(definition, dependencies) {
            if self.settings.is_enabled(reason) {
                return Err((reason, message));
            }
        }

        let context = bindings.context(dependencies);
        self.check_length(definition, dependencies, &context)?;
        self.check_texts(&[&*context, &definition.code].concat())?;
        Ok(context)
    }

    /// Returns the end of a rejection's detail, which suggests a flag such as `--imports numpy`. The result is empty if
    /// the suggested module is part of the corpus itself.
    pub fn flag_hint(&self, flag: Option<String>) -> String {
        let Some(flag) = flag else { return String::new() };

        let is_module_of_corpus = |name| self.home.repository.is_some_and(|file| file.is_near_module(name));
        if flag.split([' ', ',']).any(is_module_of_corpus) {
            return String::new();
        }
        [Rejection::FLAG_HINT, &flag].concat()
    }

    /// Checks that every name that the function reads will be defined outside its module.
    fn check_dependencies(
        &self,
        definition: &Definition,
        bindings: &Bindings,
        dependencies: &Dependencies,
    ) -> Result<(), Problem> {
        let allows_context = self.settings.collect != CollectProfile::SelfContained;
        if dependencies.is_truncated && allows_context {
            let message = format!("needs more than {MAX_SEARCHED_STATEMENTS} statements of its module");
            return Err((Reason::TooLarge, message));
        }

        // `free` has the names that the function reads from outside itself. `missing` has those that no context
        // defines.
        let undefined_names = if allows_context { &dependencies.missing } else { &dependencies.free };
        if !undefined_names.is_empty() {
            let flag = if allows_context { bindings.flag_for(definition, dependencies) } else { None };
            let hint = self.flag_hint(flag);
            return Err((Reason::UndefinedGlobal, format!("reads {}{hint}", undefined_names.join(", "))));
        }

        if let Some(line) = dependencies.circular_lines.first() {
            let line = line.saturating_sub(self.home.header_lines);
            let message = format!("needs line {line}, which uses the function before it is defined");
            return Err((Reason::UndefinedGlobal, message));
        }
        Ok(())
    }

    /// Rejects a program that uses a string whose value differs from what its author saw. That is either a placeholder
    /// which the corpus has put in place of personal data, or the name of a module.
    fn check_texts(&self, program: &str) -> Result<(), Problem> {
        if self.settings.is_enabled(Reason::Redacted)
            && let Some(mark) = extraction::redaction_mark(program)
        {
            return Err((Reason::Redacted, format!("computes with the mark {mark}")));
        }
        if self.settings.is_enabled(Reason::ReadsOutside) && extraction::reads_module_name(program) {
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

        if !self.settings.keeps_long_contexts {
            self.check_context_length(definition, dependencies)?;
        }

        if min_lines > 0 {
            let lines = extraction::code_lines(self.module, definition);
            if lines < min_lines {
                return Err((Reason::TooShort, format!("{lines} lines of code, under --min-lines {min_lines}")));
            }
        }
        Ok(())
    }

    fn check_context_length(&self, definition: &Definition, dependencies: &Dependencies) -> Result<(), Problem> {
        let (code_statements, context_statements) = extraction::statement_counts(self.module, definition, dependencies);
        let max_context_statements = (MAX_CONTEXT_RATIO * code_statements).min(MAX_CONTEXT_STATEMENTS);
        if context_statements > max_context_statements && self.settings.is_enabled(Reason::ContextTooLong) {
            let hint = [Rejection::FLAG_HINT, "--without-screens context_too_long"].concat();
            let message = format!("{context_statements} statements of context for {code_statements} of code{hint}");
            return Err((Reason::ContextTooLong, message));
        }
        Ok(())
    }
}
