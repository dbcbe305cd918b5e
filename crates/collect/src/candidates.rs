//! Makes an item of each function in a piece of raw code.

use std::sync::Arc;

use inputs::calls::{CallIndex, FileCalls};
use python::{Definition, SyntaxError, extract::Outline};
use records::{Function, RawCode, Rejection, reason::Reason};
use runtime::error::Failure;

use super::{
    CollectProfile, CollectSettings,
    benchmarks::Benchmarks,
    checker::{FunctionChecker, definitions_in},
    columns::origin,
    entry::LocatedCode,
    extractor::Extractor,
    parsed::{Candidate, Hashes, ParsedFunction, Source},
    seeds,
};

/// A function is compared with so many before it.
const MAX_TWIN_DISTANCE: usize = 100;

/// Finds and checks the functions in a piece of raw code, which has these `secrets`. There is at least one candidate.
///
/// # Errors
/// Another file of the repository cannot be read.
pub(super) fn candidates_of(
    code: LocatedCode,
    secrets: &[String],
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Vec<Candidate>, Failure> {
    let LocatedCode { location, code, repository } = code;
    let source = match code {
        Ok(raw) => {
            let masks_at_once = !settings.has_current_rules();
            Arc::new(Source { raw, location, secrets: secrets.to_vec(), masks_at_once })
        }
        Err(rejection) => return Ok(vec![Err(rejection)]),
    };
    if source.raw.is_subject {
        return Ok(vec![super::subjects::seed_of(&source)]);
    }
    if settings.derive > 0 {
        return Ok(seeds::seeds_of(&source, benchmarks, settings));
    }
    if let Some(function) = &source.raw.collected {
        return Ok(vec![checked_again(function, &source, benchmarks, settings)?]);
    }
    let Source { raw, location, .. } = &*source;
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
        if let Some(error) = module.newer_syntax.as_ref().filter(|_| settings.is_older()) {
            return reject_all(Reason::SyntaxError, location.syntax_error_detail(error, header_lines));
        }
        let definitions = definitions_in(module, settings);
        let own: Vec<Definition> = definitions.into_iter().filter(|def| def.line > header_lines).collect();
        let has_candidates = own.iter().any(|definition| definition.reasons.is_empty());
        let needs_bindings = has_candidates && settings.collect != CollectProfile::Reference;
        let bindings = needs_bindings.then(|| module.bindings(&allowed_imports));
        let (source, repository) = (&source, repository.as_ref());
        if let Some(repository) = repository.filter(|_| has_candidates && header_lines == 0) {
            repository.add_parsed(module);
        }
        let checker = FunctionChecker { benchmarks, settings, module, bindings, header_lines, repository };
        let mut candidates = candidates_in(&checker, &own, source)?;
        find_calls(&checker, &source.secrets, &mut candidates);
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

/// The candidate for a record of `collect`. The user may have edited it, so it must pass the checks of this run.
fn checked_again(
    collected: &Function,
    source: &Arc<Source>,
    benchmarks: &Benchmarks,
    settings: &CollectSettings,
) -> Result<Candidate, Failure> {
    let Source { raw, location, .. } = &**source;
    let allowed_imports = settings.allowed_imports();
    let program = collected.program();
    let context_lines = program.lines().count() - collected.code.lines().count();
    let checked = python::with_module_for(&program, &allowed_imports, |module| {
        let bindings = (settings.collect != CollectProfile::Reference).then(|| module.bindings(&allowed_imports));
        let checker = FunctionChecker { benchmarks, settings, module, bindings, header_lines: 0, repository: None };
        match definitions_in(module, settings).pop().filter(|definition| definition.line as usize > context_lines) {
            Some(definition) => checker.check_copy(&definition),
            None => Ok(Err((Reason::NoFunction, "no top-level def".to_owned()))),
        }
    });
    Ok(match checked.unwrap_or_else(|error| Ok(Err((Reason::SyntaxError, error.message))))? {
        Ok((mut function, hashes)) => {
            // The record's context may also have imports that only its calls need.
            if function.code == collected.code {
                function.context.clone_from(&collected.context);
            }
            let Function { calls, extraction, validation, .. } = collected.clone();
            let function =
                Function { id: raw.id.clone(), meta: raw.meta.clone(), calls, extraction, validation, ..function };
            let function = finished(function, settings);
            Ok(Box::new(ParsedFunction {
                function,
                hashes,
                source: Arc::clone(source),
                line: 1,
                path_in_project: None,
            }))
        }
        Err((reason, message)) => Err(Box::new(Rejection::new(&raw.id, reason, location.detail(message), raw))),
    })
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

/// One candidate for each function and method. Those in `definitions` are first tried as they stand.
fn candidates_in(
    checker: &FunctionChecker,
    definitions: &[Definition],
    source: &Arc<Source>,
) -> Result<Vec<Candidate>, Failure> {
    let FunctionChecker { settings, module, header_lines, .. } = *checker;
    let raw = &source.raw;
    let mut outline = Outline::of(module);
    outline.follows_constructors = !settings.is_older();
    let extractor = Extractor::new(checker, &outline);
    let has_one_function = definitions.len() == 1;
    // In a loose file, somebody may have put such pairs together on purpose.
    let is_from_project = origin(&raw.meta).is_some();
    let mut definitions = definitions.iter().peekable();
    let mut candidates = Vec::new();
    for found in outline.functions.iter().filter(|found| found.line > header_lines) {
        let definition = definitions.next_if(|definition| definition.line == found.line);
        let copy = definition.map(|definition| checker.check_copy(definition)).transpose()?;
        let checked = match copy {
            _ if settings.counts_all_functions() || extractor.is_independent(found) => extractor.check(found, copy)?,
            Some(copy) => copy,
            None => continue,
        };
        let checked = checked.and_then(|(function, hashes)| match near_twin(&hashes, &candidates) {
            Some(twin) if is_from_project && settings.is_enabled(Reason::Duplicate) => {
                Err((Reason::NearDuplicate, format!("differs from `{twin}` only in names and a few tokens")))
            }
            _ => Ok((function, hashes)),
        });
        let line = found.line - header_lines;
        let is_only_function =
            !found.is_method() && (has_one_function && definition.is_some() || outline.functions.len() == 1);
        let id = if is_only_function { raw.id.clone() } else { format!("{}#{line}", raw.id) };
        candidates.push(match checked {
            Ok((function, hashes)) => {
                let function = finished(Function { id, meta: raw.meta.clone(), ..function }, settings);
                Ok(Box::new(ParsedFunction {
                    function,
                    hashes,
                    source: Arc::clone(source),
                    line,
                    path_in_project: None,
                }))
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

/// The name of an accepted function, a little earlier in the file, that has nearly the same code.
fn near_twin<'c>(hashes: &Hashes, earlier: &'c [Candidate]) -> Option<&'c str> {
    let own = hashes.unnamed.as_ref()?;
    let mut accepted = earlier.iter().rev().take(MAX_TWIN_DISTANCE).flatten();
    let twin = accepted.find(|other| other.hashes.unnamed.as_ref().is_some_and(|other| own.is_near_twin_of(other)))?;
    Some(&twin.function.name)
}

/// Adds the imports that inputs need, and reformats the code if the settings say so.
fn finished(mut function: Function, settings: &CollectSettings) -> Function {
    if settings.collect == CollectProfile::Broad {
        let imports = inputs::imports_for_inputs(&function, &settings.imports);
        // An import from `__future__` must stay the first statement.
        let lines = function.context.split_inclusive('\n');
        let is_future = |line: &&str| line.starts_with("from __future__") && !line.contains(['(', '\\']);
        let at = lines.take_while(is_future).map(str::len).sum();
        let at = if function.context[at..].contains("__future__") { function.context.len() } else { at };
        function.context.insert_str(at, &imports);
    }
    if settings.normalize {
        for text in [&mut function.code, &mut function.context] {
            *text = python::reformatted(text).unwrap_or(std::mem::take(text));
        }
    }
    function
}

/// Tells the module's project about its calls. The accepted functions get theirs from there later. Without a project,
/// they get those in their own file now.
fn find_calls(checker: &FunctionChecker, secrets: &[String], candidates: &mut [Candidate]) {
    let mut accepted = candidates.iter_mut().flatten().peekable();
    if let Some((file, project)) = checker.repository.and_then(|file| Some((file, file.project()?))) {
        if checker.header_lines == 0 {
            project.add_parsed(checker.module, &file.path, secrets);
        }
        accepted.for_each(|parsed| parsed.path_in_project = Some(file.path.clone()));
    } else if checker.settings.collect != CollectProfile::Reference && accepted.peek().is_some() {
        let index = CallIndex::new(vec![FileCalls::of(checker.module, "", false, secrets)], 1);
        for parsed in accepted {
            parsed.add_calls(index.calls_of(&parsed.function, "", parsed.line + checker.header_lines));
        }
    }
}
