//! The command `case2code collect --explain`, which prints what each function needs from its module.

use std::{io::Write, iter, path::PathBuf};

use anyhow::Context as _;
use extraction::{
    Annotations, ContextSearch, Definition, Dependencies, RepositoryFile,
    methods::{Extract, Outline},
};
use python::{AllowedImports, Module, literals::strings::json_ascii};
use runtime::error::Failure;

use super::{
    CollectSettings, Index, Input,
    reading::{
        entry::{LocatedCode, RowEntry},
        location::Position,
        reader,
    },
    surroundings::repository::RepositoryPath,
};

/// What is printed about one function.
struct FunctionDecision {
    definition: Definition,
    dependencies: Dependencies,
    /// Whether other files of the repository define the names that the module lacks.
    is_found_in_repository: bool,
}

/// Runs `case2code collect --explain PATH…`: writes a line of JSON for every function, with the names that it
/// reads and the lines that it needs.
///
/// The specification `bench/collect/collect_oracle.py` prints the same lines, so the format is that of Python's
/// `json.dumps`.
///
/// # Errors
/// The input cannot be read, or the output cannot be written.
pub fn explain(arguments: &[PathBuf], settings: &CollectSettings, out: &mut dyn Write) -> Result<(), Failure> {
    let inputs = Input::discover(arguments, settings)?;
    let imports = settings.allowed_imports();
    let repository = reader::repository_of(&inputs, settings);

    for input in inputs.iter() {
        let path = input.display_path();
        let rows =
            reader::read_rows(repository.clone(), iter::once(input), settings, Index::default(), Position::default());
        for row in rows {
            for entry in row?.entries {
                if let RowEntry::Code(located) = entry {
                    explain_code(*located, &path, &imports, out)?;
                }
            }
        }
    }
    Ok(out.flush().context("writing decisions")?)
}

/// Explains the functions of one row or file. Code that cannot be read or parsed gives only a warning.
fn explain_code(
    located: LocatedCode,
    file_path: &str,
    imports: &AllowedImports,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let LocatedCode { location, code, repository } = located;
    let raw = match code {
        Ok(raw) => raw,
        Err(rejection) => {
            tracing::warn!("{}", rejection.detail);
            return Ok(());
        }
    };
    let path = if location.row.is_some() { &raw.id } else { file_path };

    let decide = |module: &Module| decisions_in(module, imports, repository.as_ref());
    match python::with_module_for(&markup::normalize(&raw.content), imports, decide) {
        Ok(decisions) => {
            for decision in decisions? {
                decision.write(path, out).context("writing decisions")?;
            }
        }
        Err(error) => tracing::warn!("{}", location.syntax_error_detail(&error, 0)),
    }
    Ok(())
}

/// Finds out what each function and method of a module needs, in the order of their lines.
fn decisions_in(
    module: &Module,
    imports: &AllowedImports,
    repository: Option<&RepositoryPath>,
) -> Result<Vec<FunctionDecision>, Failure> {
    let bindings = extraction::Bindings::of(module, imports);
    let mut decisions = decisions_on_methods(module, imports, repository)?;

    for definition in extraction::definitions(module) {
        let dependencies = bindings.needs(&definition, usize::MAX);
        let is_found_in_repository = match repository {
            Some(file) if !dependencies.missing.is_empty() => {
                let context =
                    extraction::context_from_repository(module, &definition, &file.path, &|path| file.load(path))?;
                context.is_ok_and(|context| context.is_some())
            }
            _ => false,
        };
        decisions.push(FunctionDecision { definition, dependencies, is_found_in_repository });
    }

    decisions.sort_by_key(|decision| decision.definition.line);
    Ok(decisions)
}

/// Analyses the methods that can be called without an instance. Only `--collect broad` collects such methods.
fn decisions_on_methods(
    module: &Module,
    imports: &AllowedImports,
    repository: Option<&RepositoryPath>,
) -> Result<Vec<FunctionDecision>, Failure> {
    if !imports.is_broad {
        return Ok(Vec::new());
    }
    let outline = Outline::of(module);
    let names = RepositoryFile::new(module, imports);

    let mut decisions = Vec::new();
    for method in outline.functions.iter().filter(|found| outline.is_independent(found)) {
        if let Ok(extract) = Extract::of(&outline, method) {
            decisions.extend(decision_on_method(&extract, module, &names, imports, repository)?);
        }
    }
    Ok(decisions)
}

/// Analyses a method as if it were a function at the end of its module. Returns `None` if it is not valid there.
fn decision_on_method(
    extract: &Extract,
    module: &Module,
    names: &RepositoryFile,
    imports: &AllowedImports,
    repository: Option<&RepositoryPath>,
) -> Result<Option<FunctionDecision>, Failure> {
    let written = extract.write(names, Annotations::All);
    let extended_source = format!("{}\n{}", module.source, written.source);
    let decided = python::with_module_for(&extended_source, imports, |extended| {
        let definition = extraction::definitions(extended).pop()?;
        Some((extraction::Bindings::of(extended, imports).needs(&definition, usize::MAX), definition))
    });
    let Ok(Some((mut dependencies, mut definition))) = decided else { return Ok(None) };

    // Replace the appended lines by the original ones. The method's line comes first, and then those of what it uses.
    let original_lines = extract.lines();
    let last_line_of_module = module.source.lines().count();
    definition.line = original_lines[0];
    dependencies.free.retain(|name| !written.names.contains(name));
    dependencies.context_lines.retain(|line| *line as usize <= last_line_of_module);
    dependencies.context_lines.extend(&original_lines[1..]);
    dependencies.context_lines.sort_unstable();

    let mut is_found_in_repository = false;
    if let Some(file) = repository
        && !dependencies.missing.is_empty()
    {
        let search = ContextSearch {
            path: &file.path,
            function: &definition.name,
            own_names: &written.names,
            code: &written.source,
            annotations: None,
        };
        is_found_in_repository = search.context(&written.reads, &|path| file.load(path))?.is_ok();
    }
    Ok(Some(FunctionDecision { definition, dependencies, is_found_in_repository }))
}

impl FunctionDecision {
    /// Writes the decision as a line of JSON.
    fn write(&self, path: &str, out: &mut dyn Write) -> std::io::Result<()> {
        let Self { definition, dependencies, is_found_in_repository } = self;
        let reasons: Vec<String> = definition.reasons.iter().map(ToString::to_string).collect();
        let found = if *is_found_in_repository { r#", "found_in_repository": true"# } else { "" };

        writeln!(
            out,
            r#"{{"path": {}, "line": {}, "name": {}, "reasons": {}, "free": {}, "missing": {}, "closure": {:?}{found}}}"#,
            json_ascii(path),
            definition.line,
            json_ascii(&definition.name),
            json_list(&reasons),
            json_list(&dependencies.free),
            json_list(&dependencies.missing),
            dependencies.context_lines,
        )
    }
}

fn json_list(texts: &[String]) -> String {
    let quoted: Vec<_> = texts.iter().map(|text| json_ascii(text)).collect();
    format!("[{}]", quoted.join(", "))
}
