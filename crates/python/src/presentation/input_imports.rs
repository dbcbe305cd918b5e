//! The imports with which a model builds its inputs, and those that printed values need.
//!
//! A sample has one namespace for its program and its inputs. So no import of the inputs may rebind a name of the program.

use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

use super::{
    imported::{Imported, written},
    readable::allowed_imports_in,
    syntax::{Names, Nodes, edited, mentioned, rewritten},
};
use crate::{AllowedImports, Module, statement::is_import, with_module};

/// The names under which the sandbox prints the values of these packages.
const PRINTED_PACKAGES: [(&str, &str); 2] = [("numpy", "np"), ("pandas", "pd")];

/// What the global names of a program stand for.
#[derive(Default)]
struct Namespace {
    imports: Vec<Imported>,
    other_names: Names,
}

impl Namespace {
    fn of(program: &str) -> Self {
        let read = |module: &Module| {
            let others = module.statements.iter().filter(|statement| !is_import(statement.node));
            let other_names = others.flat_map(|statement| statement.bound_names(program)).map(str::to_owned).collect();
            Self { imports: Imported::all(module), other_names }
        };
        with_module(program, read).unwrap_or_default()
    }

    fn clashes_with(&self, import: &Imported) -> bool {
        self.other_names.contains(import.bound()) || self.imports.iter().any(|own| own.clashes_with(import))
    }
}

/// The imports in a model's `answer` that the inputs of `program` may use. Besides harmless standard modules, these are
/// the `packages` and the modules that the program imports itself.
pub fn imports_of_inputs<'p>(answer: &str, program: &str, packages: impl Iterator<Item = &'p str>) -> String {
    let namespace = Namespace::of(program);
    let mut modules: Vec<String> = packages.map(str::to_owned).collect();
    modules.extend(namespace.imports.iter().map(|import| import.module().to_owned()));

    let allowed = allowed_imports_in(answer, &AllowedImports::new(&modules, true));
    let imports = with_module(&allowed, Imported::all).unwrap_or_default();
    written(imports.into_iter().filter(|import| !namespace.clashes_with(import)))
}

/// The imports that these printed `results` need, as far as `program` leaves their names free.
pub fn imports_of_results<'r>(results: impl Iterator<Item = &'r str>, program: &str) -> String {
    let names: Names = results.flat_map(mentioned).collect();
    let used = PRINTED_PACKAGES.iter().filter(|(_, alias)| names.contains(*alias));
    let mut imports: Vec<Imported> = used
        .map(|(package, alias)| Imported { from: None, name: (*package).to_owned(), alias: Some((*alias).to_owned()) })
        .collect();

    if !imports.is_empty() {
        let namespace = Namespace::of(program);
        imports.retain(|import| !namespace.clashes_with(import));
    }
    written(imports)
}

/// The code `examples` without the imports that would rebind a name of `program`. It calls `__import__` in their place,
/// which a sample then spells with the program's names.
pub fn without_clashing_imports(examples: &str, program: &str) -> String {
    // Most inputs need not be parsed.
    if !examples.contains("import") {
        return examples.to_owned();
    }

    let namespace = Namespace::of(program);
    rewritten(examples, |module| {
        let mut edits = Vec::new();
        for statement in module.statements.iter().map(|statement| statement.node) {
            let (clashing, others): (Vec<_>, Vec<_>) =
                Imported::of(statement).into_iter().partition(|import| namespace.clashes_with(import));
            if !clashing.is_empty() {
                edits.push((statement.range(), written(others).trim_end().to_owned()));
            }

            for import in clashing {
                let names = Nodes::of_module(module).expressions.into_iter().filter_map(Expr::as_name_expr);
                let uses = names.filter(|name| name.id == import.bound() && name.ctx.is_load());
                edits.extend(uses.map(|name| (name.range, as_expression(&import))));
            }
        }
        edited(examples, edits)
    })
}

/// An expression for what an import binds.
fn as_expression(import: &Imported) -> String {
    let module = import.module();
    // `__import__('a.b')` returns `a`, which is also what `import a.b` binds.
    let submodules = module.find('.').map_or("", |dot| &module[dot..]);

    match (&import.from, &import.alias) {
        (Some(_), _) => format!("__import__('{module}'){submodules}.{}", import.name),
        (None, Some(_)) => format!("__import__('{module}'){submodules}"),
        (None, None) => format!("__import__('{module}')"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROGRAM: &str = "import numpy\nfrom datetime import datetime\n\ndef f(a):\n    return a\n";

    #[test]
    fn inputs_may_use_each_allowed_module_under_any_alias() {
        let answer =
            "import numpy as arrays\nimport pandas as pd\nimport ipaddress\nimport requests\nimport datetime\n";
        let imports = imports_of_inputs(answer, PROGRAM, ["pandas"].into_iter());
        assert_eq!(imports, "import ipaddress\nimport numpy as arrays\nimport pandas as pd\n");
    }

    #[test]
    fn no_import_rebinds_a_name_of_the_program() {
        let examples = "import datetime, math\nexamples = [dict(datetime=datetime.date(2020, 1, 2))]\n";
        let expected = "import math\nexamples = [dict(datetime=__import__('datetime').date(2020, 1, 2))]\n";
        assert_eq!(without_clashing_imports(examples, PROGRAM), expected);
    }

    #[test]
    fn a_printed_array_needs_its_import() {
        let results = ["[np.array([1])]", "'pd.Series'"];
        assert_eq!(imports_of_results(results.into_iter(), PROGRAM), "import numpy as np\n");
        assert_eq!(imports_of_results(results.into_iter(), "np = 1\n"), "");
    }
}
