//! Finds the functions in a piece of raw code, and checks each of them.
//!
//! If the plain copy of a function cannot run, the `Extractor` may rewrite the function to stand alone.

use std::sync::Arc;

use extraction::{
    Definition,
    methods::{FoundFunction, Outline},
};
use inputs::calls::{CallIndex, FileCalls};
use python::{AllowedImports, Module, SyntaxError};
use records::{Function, RawCode, reason::Reason};
use runtime::error::Failure;

use super::{
    benchmarks::Benchmarks,
    checker::{CheckResult, FunctionChecker, definitions_in},
    extractor::Extractor,
    parsed::{Candidate, EnclosingSource, ParsedFunction},
    seeds,
};
use crate::{
    CollectProfile, CollectSettings,
    reading::{columns::repository_and_path, entry::LocatedCode, subjects},
    surroundings::{home::HomeModule, repository::RepositoryPath, repository_folder::project_of},
};

/// A function is compared with this many preceding candidates to find a near twin.
const MAX_TWIN_DISTANCE: usize = 100;

/// Returns the candidates of a piece of raw code. There is at least one. `secrets` are the passwords and keys that were
/// found in the code.
///
/// # Errors
/// Another file of the repository cannot be read.
pub(crate) fn candidates_of(
    located: LocatedCode,
    secrets: &[String],
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Vec<Candidate>, Failure> {
    let LocatedCode { location, code, repository } = located;
    let raw = match code {
        Ok(raw) => raw,
        Err(rejection) => return Ok(vec![Err(rejection)]),
    };
    let must_pass_tests = settings.copies_exactly();
    let source = Arc::new(EnclosingSource { raw, location, secrets: secrets.to_vec(), must_pass_tests });

    if source.raw.is_subject {
        return Ok(vec![subjects::seed_of(&source)]);
    }
    if settings.derive > 0 {
        return Ok(seeds::seeds_of(&source, benchmarks, settings));
    }
    if let Some(function) = &source.raw.collected {
        return Ok(vec![candidate_of_record(function, &source, benchmarks, settings)?]);
    }
    candidates_of_module(&source, repository.as_ref(), benchmarks, settings)
}

/// Parses ordinary raw code, and returns a candidate for each of its functions.
fn candidates_of_module(
    source: &Arc<EnclosingSource>,
    repository: Option<&RepositoryPath>,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Vec<Candidate>, Failure> {
    let EnclosingSource { raw, location, .. } = &**source;
    let reject_all = |reason, detail| Ok(vec![Err(source.reject_all(reason, detail))]);

    let header = match import_header(raw, settings) {
        Ok(header) => header,
        Err(error) => {
            return reject_all(Reason::SyntaxError, location.detail(format!("import_code: {}", error.message)));
        }
    };
    let header_lines = u32::try_from(header.matches('\n').count()).unwrap_or(u32::MAX);
    let text = header + &markup::normalize(&raw.content);

    let allowed_imports = match repository {
        Some(file) => file.repository.allowed_imports_of(&file.path),
        None => settings.allowed_imports(),
    };
    let parsed = python::with_module_for(&text, &allowed_imports, |module| {
        let home = &HomeModule::new(module, &allowed_imports, header_lines, repository);
        let checker = FunctionChecker { benchmarks, settings, module, bindings: None, home };
        check_module(checker, &allowed_imports, source)
    });

    let candidates = match parsed {
        Ok(checked) => checked?,
        Err(error) => return reject_all(Reason::SyntaxError, location.syntax_error_detail(&error, header_lines)),
    };
    if candidates.is_empty() {
        return reject_all(Reason::NoFunction, location.detail("no top-level def"));
    }
    Ok(candidates)
}

/// Returns the imports in the column `import_code`. They are put in front of the source, so that they can be part of a
/// context. The published dataset and `--collect reference` ignore them.
fn import_header(raw: &RawCode, settings: &CollectSettings) -> Result<String, SyntaxError> {
    let mut header = String::new();
    if settings.collect == CollectProfile::Reference || raw.import_code.is_empty() {
        return Ok(header);
    }

    // A name that is bound twice cannot be part of a context, so skip imports that the source repeats.
    let is_repeated = |import: &str| raw.content.lines().any(|line| line.trim_end() == import.trim_end());
    for import in raw.import_code.iter().filter(|import| !is_repeated(import)) {
        header.push_str(&markup::normalize(import));
        header.push('\n');
    }

    // Parse the imports alone, so that an open bracket in them cannot affect the function.
    python::with_module(&header, |_| ())?;
    Ok(header)
}

/// Checks all functions of the checker's module. The checker comes without bindings: they are only computed if a
/// function meets the basic requirements.
fn check_module<'m>(
    mut checker: FunctionChecker<'m, '_>,
    allowed_imports: &'m AllowedImports,
    source: &Arc<EnclosingSource>,
) -> Result<Vec<Candidate>, Failure> {
    let FunctionChecker { settings, module, home, .. } = checker;
    let HomeModule { header_lines, repository, .. } = *home;
    let mut definitions = definitions_in(module, settings);
    definitions.retain(|definition| definition.line > header_lines);

    let may_accept_a_function = definitions.iter().any(|definition| definition.reasons.is_empty());
    if may_accept_a_function {
        if settings.collect != CollectProfile::Reference {
            checker.bindings = Some(extraction::Bindings::of(module, allowed_imports));
        }
        // The repository keeps the parsed module, so that other files can take code from it. With a header of imports,
        // the module differs from the file, so it must not be stored as that file.
        if header_lines == 0
            && let Some(file) = repository
        {
            file.add_parsed(module);
        }
    }

    let mut candidates = check_functions(&checker, &definitions, source)?;
    find_calls(&checker, &source.secrets, &mut candidates);
    Ok(candidates)
}

/// Returns one candidate for each function and method. `definitions` are the top-level functions. For each of these, a
/// plain copy is tried before extraction.
fn check_functions(
    checker: &FunctionChecker,
    definitions: &[Definition],
    source: &Arc<EnclosingSource>,
) -> Result<Vec<Candidate>, Failure> {
    let FunctionChecker { settings, module, home, .. } = *checker;
    let header_lines = home.header_lines;
    let raw = &source.raw;
    let mut outline = Outline::of(module);
    outline.changes_on_import = Box::new(|attribute| home.names().may_change_attribute(attribute));
    let extractor = Extractor::new(checker, &outline);

    // In a file that belongs to no repository, somebody may have put similar functions together on purpose. So they
    // are rejected only in a file of a repository.
    let rejects_near_twins = repository_and_path(&raw.meta).is_some() && settings.is_enabled(Reason::Duplicate);

    let mut remaining_definitions = definitions.iter().peekable();
    let mut candidates = Vec::new();
    for found in outline.functions.iter().filter(|found| found.line > header_lines) {
        let definition = remaining_definitions.next_if(|definition| definition.line == found.line);
        let Some(mut checked) = check_function(checker, &extractor, found, definition)? else { continue };
        if rejects_near_twins {
            checked = reject_near_twin(checked, &candidates);
        }

        // The only top-level function of a row or file gets the id of that row or file. The others add their lines.
        let line = found.line - header_lines;
        let is_only_definition = definitions.len() == 1 && definition.is_some();
        let is_only_function = !found.is_method() && (is_only_definition || outline.functions.len() == 1);
        let id = if is_only_function { raw.id.clone() } else { format!("{}#{line}", raw.id) };

        candidates.push(match checked {
            Ok((function, hashes)) => {
                let function = finished(Function { id, meta: raw.meta.clone(), ..function }, settings);
                Ok(ParsedFunction::boxed(function, hashes, source, line))
            }
            Err((reason, message)) => {
                let code = definition.map_or_else(|| extractor.source_of(found), |definition| definition.code.clone());
                let function = Function { id, name: found.name.to_owned(), code, ..Function::default() };
                Err(source.reject_function(&function, line, reason, &message))
            }
        });
    }
    Ok(candidates)
}

/// Checks one function or method. Only a top-level function has a `definition`. Returns `None` if the function is
/// no item: `--collect reference` knows only top-level functions.
fn check_function<'a>(
    checker: &FunctionChecker,
    extractor: &Extractor<'_, 'a>,
    found: &FoundFunction<'a>,
    definition: Option<&Definition>,
) -> Result<Option<CheckResult>, Failure> {
    let checked_copy = definition.map(|definition| checker.check_copy(definition)).transpose()?;
    if checker.settings.collect == CollectProfile::Reference {
        return Ok(checked_copy);
    }
    extractor.check(found, checked_copy).map(Some)
}

/// Rejects a function if it is a near twin of an accepted function a little earlier in the same file.
fn reject_near_twin(checked: CheckResult, earlier: &[Candidate]) -> CheckResult {
    let (function, hashes) = checked?;
    // `unnamed` is the code without its names. A short function has none, and is not compared.
    let Some(code) = &hashes.unnamed else { return Ok((function, hashes)) };

    for other in earlier.iter().rev().take(MAX_TWIN_DISTANCE).flatten() {
        if other.hashes.unnamed.as_ref().is_some_and(|other_code| code.is_near_twin_of(other_code)) {
            let twin = &other.function.name;
            return Err((Reason::NearDuplicate, format!("differs from `{twin}` only in names and a few tokens")));
        }
    }
    Ok((function, hashes))
}

/// Returns the candidate for a record that `collect` has printed. The user may have edited the record, so its function
/// must pass the checks of this run.
fn candidate_of_record(
    collected: &Function,
    source: &Arc<EnclosingSource>,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Candidate, Failure> {
    let allowed_imports = settings.allowed_imports();
    let program = collected.program();
    let context_lines = program.lines().count() - collected.code.lines().count();

    let check = |module: &Module| {
        let bindings =
            (settings.collect != CollectProfile::Reference).then(|| extraction::Bindings::of(module, &allowed_imports));
        let home = &HomeModule::new(module, &allowed_imports, 0, None);
        let checker = FunctionChecker { benchmarks, settings, module, bindings, home };
        // The last function must be in the record's `code`, and not be a helper in the context before it.
        match definitions_in(module, settings).pop() {
            Some(definition) if definition.line as usize > context_lines => checker.check_copy(&definition),
            _ => Ok(Err((Reason::NoFunction, "no top-level def".to_owned()))),
        }
    };
    let checked = match python::with_module_for(&program, &allowed_imports, check) {
        Ok(checked) => checked?,
        Err(error) => Err((Reason::SyntaxError, error.message)),
    };

    Ok(match checked {
        Ok((function, hashes)) => {
            let function = finished(with_fields_of_record(function, collected, &source.raw), settings);
            Ok(ParsedFunction::boxed(function, hashes, source, 1))
        }
        Err((reason, message)) => Err(source.reject_all(reason, source.location.detail(message))),
    })
}

/// Gives a function that was checked again the fields that only its record knows.
fn with_fields_of_record(mut function: Function, collected: &Function, raw: &RawCode) -> Function {
    // The record's context may also have imports that only its calls need.
    if function.code == collected.code {
        function.context.clone_from(&collected.context);
    }

    let Function { calls, extraction, validation, .. } = collected.clone();
    Function { id: raw.id.clone(), meta: raw.meta.clone(), calls, extraction, validation, ..function }
}

/// Adds the imports that the inputs of a function will need, and reformats the code if the settings say so.
fn finished(mut function: Function, settings: &CollectSettings) -> Function {
    if settings.collect == CollectProfile::Broad {
        let imports = inputs::imports_for_inputs(&function, &settings.imports);
        let offset = offset_for_imports(&function.context);
        function.context.insert_str(offset, &imports);
    }

    if settings.normalize {
        for text in [&mut function.code, &mut function.context] {
            if let Some(reformatted) = python::reformatted(text) {
                *text = reformatted;
            }
        }
    }
    function
}

/// Returns the byte offset at which imports can be inserted into a context. Imports from `__future__` must stay first.
fn offset_for_imports(context: &str) -> usize {
    let is_one_line_future_import = |line: &&str| line.starts_with("from __future__") && !line.contains(['(', '\\']);
    let offset = context.split_inclusive('\n').take_while(is_one_line_future_import).map(str::len).sum();

    // Another such import may follow a comment or span several lines. The end of the context is safe then.
    if context[offset..].contains("__future__") { context.len() } else { offset }
}

/// Finds existing calls of the accepted functions.
///
/// If the module belongs to a project, its calls are handed to that project, and the parser's second pass gives each
/// function its calls from all files. Otherwise each function gets the calls in its own module now.
fn find_calls(checker: &FunctionChecker, secrets: &[String], candidates: &mut [Candidate]) {
    if let Some(file) = checker.home.repository
        && let Some(project) = project_of(file)
    {
        if checker.home.header_lines == 0 {
            project.add_calls(checker.module, &file.path, secrets);
        }
        for parsed in candidates.iter_mut().flatten() {
            parsed.path_in_project = Some(file.path.clone());
        }
        return;
    }

    if checker.settings.collect != CollectProfile::Reference && candidates.iter().any(Result::is_ok) {
        let is_test_file = false;
        let threads = 1;
        let index = CallIndex::new(vec![FileCalls::of(checker.module, "", is_test_file, secrets)], threads);
        for parsed in candidates.iter_mut().flatten() {
            parsed.add_calls(index.calls_of(&parsed.function, "", parsed.line + checker.home.header_lines));
        }
    }
}
