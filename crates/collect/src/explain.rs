use std::{io::Write, path::PathBuf};

use anyhow::Context as _;
use python::{
    AllowedImports, Annotations, ContextSearch, Definition, Dependencies, Module, RepositoryFile,
    extract::{Extract, Outline},
    literals::strings::json_ascii,
};
use runtime::error::Failure;

use super::{
    CollectSettings, Input,
    entry::{Entry, LocatedCode},
    reader,
    repository::RepositoryPath,
};

/// Runs `case2code collect --explain PATH…`: writes a line of JSON for every function, with the names that it
/// reads and the lines that it needs.
///
/// The specification `bench/collect/collect_oracle.py` prints the same lines, so the format is that of Python's
/// `json.dumps`.
///
/// # Errors
/// The input cannot be read, or the output cannot be written.
pub fn explain(arguments: &[PathBuf], settings: &CollectSettings, out: &mut dyn Write) -> Result<(), Failure> {
    let (inputs, imports) = (Input::discover(arguments, settings)?, settings.allowed_imports());
    let files = reader::repository_of(&inputs, settings);
    for input in inputs.iter() {
        let path = input.display_path();
        let rows =
            reader::read_with(files.clone(), std::iter::once(input), settings, Default::default(), Default::default());
        for entry in
            rows.flat_map(|row| row.map_or_else(|it| vec![Err(it)], |(row, _)| row.into_iter().map(Ok).collect()))
        {
            let Entry::Code(located) = entry? else { continue };
            let LocatedCode { location, code, repository } = *located;
            let Ok(code) = code.inspect_err(|rejection| tracing::warn!("{}", rejection.detail)) else { continue };
            let path = if location.row.is_some() { &code.id } else { &path };
            let source = python::normalize(&code.content);
            let write = |module: &Module| write_decisions(path, module, &imports, repository.as_ref(), out);
            match python::with_module_for(&source, &imports, write) {
                Ok(written) => written?,
                Err(error) => tracing::warn!("{}", location.syntax_error_detail(&error, 0)),
            }
        }
    }
    Ok(out.flush().context("writing decisions")?)
}

fn write_decisions(
    path: &str,
    module: &Module,
    imports: &AllowedImports,
    repository: Option<&RepositoryPath>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let list =
        |texts: &[String]| format!("[{}]", texts.iter().map(|text| json_ascii(text)).collect::<Vec<_>>().join(", "));
    let bindings = module.bindings(imports);
    let mut decisions = of_methods(module, imports, repository)?;
    for definition in module.definitions() {
        let dependencies = bindings.needs(&definition, usize::MAX);
        let repository = repository.filter(|_| !dependencies.missing.is_empty());
        let context = repository.map(|it| it.context_of(module, &definition)).transpose()?.flatten();
        decisions.push((definition, dependencies, context.is_some()));
    }
    decisions.sort_by_key(|(definition, ..)| definition.line);
    for (definition, dependencies, is_found) in decisions {
        let reasons: Vec<String> = definition.reasons.iter().map(ToString::to_string).collect();
        let found = if is_found { r#", "found_in_repository": true"# } else { "" };
        writeln!(
            out,
            r#"{{"path": {}, "line": {}, "name": {}, "reasons": {}, "free": {}, "missing": {}, "closure": {:?}{found}}}"#,
            json_ascii(path),
            definition.line,
            json_ascii(&definition.name),
            list(&reasons),
            list(&dependencies.free),
            list(&dependencies.missing),
            dependencies.context_lines,
        ).context("writing decisions")?;
    }
    Ok(())
}

/// Decides on each independent method as if it were a function at the end of its module. The flag says whether the
/// repository has what it lacks.
fn of_methods(
    module: &Module,
    imports: &AllowedImports,
    repository: Option<&RepositoryPath>,
) -> Result<Vec<(Definition, Dependencies, bool)>, Failure> {
    let outline = Outline::of(module);
    let file = RepositoryFile::new(module, imports);
    let methods = outline.functions.iter().filter(|found| imports.is_broad && outline.is_independent(found));
    let mut decisions = Vec::new();
    for extract in methods.filter_map(|method| Extract::of(&outline, method).ok()) {
        let written = extract.write(&file, Annotations::All);
        let decide = |longer: &Module| {
            let definition = longer.definitions().pop()?;
            Some((longer.bindings(imports).needs(&definition, usize::MAX), definition))
        };
        let decided = python::with_module_for(&format!("{}\n{}", module.source, written.source), imports, decide);
        let Ok(Some((mut dependencies, mut definition))) = decided else { continue };
        let lines = extract.lines();
        let last_line = module.source.lines().count();
        definition.line = lines[0];
        dependencies.free.retain(|name| !written.names.contains(name));
        dependencies.context_lines.retain(|line| *line as usize <= last_line);
        dependencies.context_lines.extend(&lines[1..]);
        dependencies.context_lines.sort_unstable();
        let mut is_found = false;
        if let Some(own) = repository.filter(|_| !dependencies.missing.is_empty()) {
            let search = ContextSearch {
                path: &own.path,
                function: &definition.name,
                own_names: &written.names,
                code: &written.source,
                annotations: None,
            };
            is_found = search.context(&written.reads, &|path| own.load(path))?.is_some();
        }
        decisions.push((definition, dependencies, is_found));
    }
    Ok(decisions)
}
