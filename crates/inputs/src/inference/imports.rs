//! Finds out whether the inputs of a function need numpy or pandas, although its program does not import them.

use python::{Module, with_module};
use records::Function;
use ruff_python_ast::token::TokenKind;
use ruff_text_size::Ranged;

use super::signature::parameter_types;

/// Each package with its usual alias.
const ALIASES: [(&str, &str); 2] = [("numpy", "np"), ("pandas", "pd")];

/// The imports that a function's inputs need and its program lacks. `df.groupby("day").sum()` needs no import, but an
/// input for it does. Only `packages` are considered.
pub fn imports_for_inputs(function: &Function, packages: &[String]) -> String {
    let is_possible = |(package, alias): &(&str, &str)| {
        packages.iter().any(|allowed| allowed == package) && is_unused_name(function, alias)
    };
    let mut imports: Vec<_> = ALIASES.into_iter().filter(is_possible).collect();
    if imports.is_empty() {
        return String::new();
    }

    // The types are inferred as if the program had all these imports. Only the imports that turn out to matter stay.
    let parameters =
        parameter_types(&(import_lines(&imports) + &function.program()), &function.name).unwrap_or_default();
    imports.retain(|(package, alias)| {
        parameters.iter().any(|parameter| parameter.kind.package() == Some(alias))
            || imports_only_components(function, package)
    });
    import_lines(&imports)
}

fn import_lines(imports: &[(&str, &str)]) -> String {
    imports.iter().map(|(package, alias)| format!("import {package} as {alias}\n")).collect()
}

/// Whether the function's program parses, and uses this name nowhere.
fn is_unused_name(function: &Function, name: &str) -> bool {
    let uses_name = |module: &Module| {
        module.tokens.iter().any(|token| token.kind() == TokenKind::Identifier && &module.source[token.range()] == name)
    };
    with_module(&function.program(), uses_name) == Ok(false)
}

/// Whether the program uses the package without importing it as a whole. After `from numpy import sqrt`, a function may
/// take arrays, but no input could build one.
fn imports_only_components(function: &Function, package: &str) -> bool {
    let imports_whole = |module: &Module| {
        let allowed = python::AllowedImports::all();
        let mut imports = module.statements.iter().flat_map(|statement| python::imports_of(statement.node, &allowed));
        imports.any(|(_, import)| import.full_name() == package)
    };
    let related_packages: &[&str] = if package == "numpy" { &["numpy", "scipy"] } else { &[package] };
    python::imports_package(&function.program(), related_packages)
        && with_module(&function.context, imports_whole) == Ok(false)
}
