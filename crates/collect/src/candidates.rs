use std::sync::Arc;

use inputs::calls::{CallIndex, FileCalls};
use python::{Bindings, Definition, Dependencies, Module, SyntaxError};
use records::{Function, RawCode, Rejection, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectProfile, CollectSettings,
    benchmarks::Benchmarks,
    entry::LocatedCode,
    parsed::{Candidate, Hashes, ParsedFunction, Problem, Source},
    repository::RepositoryPath,
    seeds,
};

/// Statements in the context of a function. Among 57,000 functions of real modules, 72 were the maximum.
const MAX_CONTEXT_STATEMENTS: usize = 300;

/// Statements in the context of a function that is collected. A large table counts as several.
const MAX_CONTEXT_LENGTH: usize = 40;
/// The context may be at most this many times as long as the function.
const MAX_CONTEXT_RATIO: usize = 3;

/// Finds and checks the functions in a piece of raw code. There is at least one candidate.
///
/// # Errors
/// Another file of the repository cannot be read.
pub(super) fn candidates_of(
    code: LocatedCode,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Vec<Candidate>, Failure> {
    let LocatedCode { location, code, repository } = code;
    let source = match code {
        Ok(raw) => Arc::new(Source { raw, location }),
        Err(rejection) => return Ok(vec![Err(rejection)]),
    };
    if source.raw.is_subject {
        return Ok(vec![super::subjects::seed_of(&source)]);
    }
    if settings.derive > 0 {
        return Ok(seeds::seeds_of(&source, benchmarks, settings));
    }
    let Source { raw, location } = &*source;
    let reject_all = |reason, detail| Ok(vec![Err(Box::new(Rejection::new(&raw.id, reason, detail, raw)))]);
    let header = match import_header(raw, settings) {
        Ok(header) => header,
        Err(error) => {
            return reject_all(Reason::SyntaxError, location.detail(format!("import_code: {}", error.message)));
        }
    };
    let header_lines = u32::try_from(header.matches('\n').count()).unwrap_or(u32::MAX);
    let text = header + &python::normalize(&raw.content);
    let allowed_imports = settings.allowed_imports();
    let candidates = python::with_module_for(&text, &allowed_imports, |module| {
        let definitions = module.definitions();
        let own: Vec<Definition> = definitions.into_iter().filter(|def| def.line > header_lines).collect();
        let has_candidates = own.iter().any(|definition| definition.reasons.is_empty());
        let needs_bindings = has_candidates && settings.collect != CollectProfile::Reference;
        let bindings = needs_bindings.then(|| module.bindings(&allowed_imports));
        let (source, repository) = (&source, repository.as_ref());
        if let Some(repository) = repository.filter(|_| has_candidates && header_lines == 0) {
            repository.add_parsed(module, &text);
        }
        let checker = FunctionChecker { source, benchmarks, settings, module, bindings, header_lines, repository };
        let has_one_function = own.iter().filter(|definition| !module.is_method(definition)).count() == 1;
        let candidate =
            |definition: &Definition| checker.candidate(definition, has_one_function && !module.is_method(definition));
        let mut candidates = own.iter().map(candidate).collect::<Result<Vec<_>, _>>()?;
        checker.find_calls(&mut candidates);
        Ok(candidates)
    });
    match candidates {
        Err(error) => reject_all(Reason::SyntaxError, location.syntax_error_detail(&error, header_lines)),
        Ok(Ok(candidates)) if candidates.is_empty() => {
            reject_all(Reason::NoFunction, location.detail("no top-level def"))
        }
        Ok(candidates) => candidates,
    }
}

/// The imports in the column `import_code`. They are put in front of the source, so that they can be part of a context.
/// The published dataset and `--collect reference` ignore them.
fn import_header(raw: &RawCode, settings: &CollectSettings) -> Result<String, SyntaxError> {
    let mut text = String::new();
    if settings.collect != CollectProfile::Reference && !raw.import_code.is_empty() {
        // A name that is bound twice cannot be part of a context, so skip imports that the source repeats.
        let is_repeated = |line: &str| raw.content.lines().any(|own| own.trim_end() == line.trim_end());
        for line in raw.import_code.iter().filter(|line| !is_repeated(line)) {
            text.push_str(&python::normalize(line));
            text.push('\n');
        }
        // Parse the imports alone, so that an open bracket in them cannot affect the function.
        python::with_module(&text, |_| ())?;
    }
    Ok(text)
}

/// Checks the functions of one module.
struct FunctionChecker<'m, 'a> {
    source: &'m Arc<Source>,
    benchmarks: &'m Benchmarks,
    settings: &'m CollectSettings,
    module: &'m Module<'a>,
    /// None with `--collect reference`, which accepts undefined names.
    bindings: Option<Bindings<'m, 'a>>,
    /// Lines of the [`import_header`].
    header_lines: u32,
    /// The path of the module. Only if functions may use code from other files.
    repository: Option<&'m RepositoryPath>,
}

impl FunctionChecker<'_, '_> {
    /// Tells the module's project about its calls. The accepted functions get theirs from there later. Without a project,
    /// they get those in their own file now.
    fn find_calls(&self, candidates: &mut [Candidate]) {
        let mut accepted = candidates.iter_mut().flatten().peekable();
        if let Some((file, project)) = self.repository.and_then(|file| Some((file, file.project()?))) {
            if self.header_lines == 0 {
                project.add_parsed(self.module, &file.path);
            }
            accepted.for_each(|parsed| parsed.project = Some((project.clone(), file.path.clone())));
        } else if self.settings.collect != CollectProfile::Reference && accepted.peek().is_some() {
            let index = CallIndex::new(vec![FileCalls::of(self.module, "", false)], 1);
            for parsed in accepted {
                parsed.function.calls = index.calls_of(&parsed.function, "", parsed.line + self.header_lines);
            }
        }
    }

    /// # Errors
    /// Another file of the repository cannot be read.
    fn candidate(&self, definition: &Definition, is_only_function: bool) -> Result<Candidate, Failure> {
        let raw = &self.source.raw;
        let line = definition.line - self.header_lines;
        let mut function = Function {
            id: if is_only_function { raw.id.clone() } else { format!("{}#{line}", raw.id) },
            name: definition.name.clone(),
            parameters: definition.parameters.clone(),
            code: definition.code.clone(),
            context: String::new(),
            validation: false,
            lineage: None,
            calls: Vec::new(),
            meta: raw.meta.clone(),
        };
        let mut checked = self.check(definition, &mut function.context);
        if let Err((Reason::UndefinedGlobal, _)) = &checked
            && let Some(repository) = self.repository
            && let Some(context) = repository.context_of(self.module, definition)?
        {
            checked = self.check_program(&context, definition, &mut function.context).unwrap_or(checked);
        }
        let hashes = match checked {
            Ok(hashes) => hashes,
            Err((reason, message)) => {
                return Ok(Err(self.source.reject_function(&function, line, reason, &message)));
            }
        };
        if self.settings.collect == CollectProfile::Broad {
            let imports = inputs::imports_for_inputs(&function, &self.settings.imports);
            // An import from `__future__` must stay the first statement.
            let lines = function.context.split_inclusive('\n');
            let is_future = |line: &&str| line.starts_with("from __future__") && !line.contains(['(', '\\']);
            let at = lines.take_while(is_future).map(str::len).sum();
            let at = if function.context[at..].contains("__future__") { function.context.len() } else { at };
            function.context.insert_str(at, &imports);
        }
        if self.settings.normalize {
            for text in [&mut function.code, &mut function.context] {
                *text = python::reformatted(text).unwrap_or(std::mem::take(text));
            }
        }
        let source = Arc::clone(self.source);
        Ok(Ok(Box::new(ParsedFunction { function, hashes, source, line, project: None })))
    }

    /// Checks a function in a program of its own, which starts with the context `found`. `None` if this program does not
    /// define all names that the function needs.
    fn check_program(
        &self,
        found: &str,
        definition: &Definition,
        context: &mut String,
    ) -> Option<Result<Hashes, Problem>> {
        let Self { source, benchmarks, settings, .. } = *self;
        let allowed_imports = settings.allowed_imports();
        let check = |module: &Module| {
            let (bindings, repository, header_lines) = (Some(module.bindings(&allowed_imports)), None, 0);
            let checker = FunctionChecker { source, benchmarks, settings, module, bindings, header_lines, repository };
            Some(checker.check(&module.definitions().pop()?, context))
        };
        let checked =
            python::with_module_for(&format!("{found}{}", definition.code), &allowed_imports, check).ok()??;
        Some(checked).filter(|checked| !matches!(checked, Err((Reason::UndefinedGlobal, _))))
    }

    /// Checks a function and finds the code that it needs.
    fn check(&self, definition: &Definition, context: &mut String) -> Result<Hashes, Problem> {
        if let Some(reason) = definition.reasons.first() {
            let all: Vec<&str> = definition.reasons.iter().map(|reason| reason.as_str()).collect();
            let has_only_imports = definition.reasons == [Reason::ImportInside];
            let flag = has_only_imports.then(|| self.module.flag_for_inner_imports(definition)).flatten();
            return Err((*reason, all.join(", ") + &self.hint(flag)));
        }
        let dependencies = self.bindings.as_ref().map(|it| it.needs(definition, MAX_CONTEXT_STATEMENTS));
        if let (Some(bindings), Some(dependencies)) = (&self.bindings, &dependencies) {
            self.check_dependencies(definition, bindings, dependencies)?;
            let mut failed = bindings.failed_screens(definition, dependencies).into_iter();
            if let Some(problem) = failed.find(|(reason, _)| self.settings.is_enabled(*reason)) {
                return Err(problem);
            }
            *context = bindings.context(dependencies);
            self.check_length(definition, dependencies, context)?;
        }
        Hashes::of(self.module, definition, dependencies.as_ref(), self.benchmarks, self.settings)
    }

    /// The end of a rejection's detail. It does not suggest importing a module of the corpus itself.
    fn hint(&self, flag: Option<String>) -> String {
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
