//! Finds out whether a program uses certain packages.

use super::{
    imports::{AllowedImports, imports_of},
    module::{Module, with_module},
    syntax::Nodes,
};

/// Whether a program imports one of these packages, or anything from one, at any depth.
pub fn imports_package(program: &str, packages: &[&str]) -> bool {
    // Searching the text first saves parsing most programs.
    let mentions_package = packages.iter().any(|package| program.contains(package));
    mentions_package && with_module(program, |module| has_import_from(module, packages)) == Ok(true)
}

fn has_import_from(module: &Module, packages: &[&str]) -> bool {
    let allowed = AllowedImports::all();
    let statements = Nodes::of_module(module).statements;

    let mut imports = statements.into_iter().flat_map(|statement| imports_of(statement, &allowed));
    imports.any(|(_, import)| import.full_name().split('.').next().is_some_and(|package| packages.contains(&package)))
}
