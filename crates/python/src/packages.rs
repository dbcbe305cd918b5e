//! Which packages a program uses.

use super::{
    imports::{AllowedImports, imports_of},
    module::{Module, with_module},
    presentation::syntax::Nodes,
};

/// Whether a program imports one of these packages, or anything from one, at any depth.
pub fn imports_package(program: &str, packages: &[&str]) -> bool {
    let has_import = |module: &Module| {
        let allowed = AllowedImports::all();
        let statements = Nodes::of_module(module).statements.into_iter();
        let mut imports = statements.flat_map(|statement| imports_of(statement, &allowed));
        imports.any(|(_, import)| import.full_name().split('.').next().is_some_and(|top| packages.contains(&top)))
    };
    // Most programs need not be parsed.
    packages.iter().any(|package| program.contains(package)) && with_module(program, has_import) == Ok(true)
}
