//! Chooses the imports for the calls of a function. The inputs that a model writes may need imports. The printed
//! results, such as `np.array([1])`, may need imports too.
//!
//! In a training sample, the program and its inputs share one namespace. So no import of the inputs may rebind a name
//! of the program.

use python::{
    AllowedImports, Module,
    editing::{Replacement, edited, rewritten},
    syntax::{Names, Nodes, mentioned},
    with_module,
};
use ruff_python_ast::Expr;
use ruff_text_size::Ranged;

use super::{
    imported::{GlobalNames, ImportItem, import_statements},
    readable::allowed_imports_in,
};

/// Some packages, each with the alias under which the sandbox prints its values.
const PRINTED_PACKAGES: [(&str, &str); 2] = [("numpy", "np"), ("pandas", "pd")];

/// Returns the imports in a model's `answer` that the inputs of `program` may use. Besides harmless standard modules,
/// these are the `packages` and the modules that the program imports itself.
pub fn imports_of_inputs<'p>(answer: &str, program: &str, packages: impl Iterator<Item = &'p str>) -> String {
    let globals = GlobalNames::of(program);
    let mut modules: Vec<String> = packages.map(str::to_owned).collect();
    modules.extend(globals.imports.iter().map(|import| import.module().to_owned()));

    let allowed = allowed_imports_in(answer, &AllowedImports::new(&modules, true));
    let imports = with_module(&allowed, ImportItem::all).unwrap_or_default();
    import_statements(imports.into_iter().filter(|import| !globals.clashes_with(import)))
}

/// Returns the imports that these printed `results` need, except those that would rebind a name of `program`.
pub fn imports_of_results<'r>(results: impl Iterator<Item = &'r str>, program: &str) -> String {
    let names: Names = results.flat_map(mentioned).collect();
    let mut imports = Vec::new();
    for (package, alias) in PRINTED_PACKAGES {
        if names.contains(alias) {
            imports.push(ImportItem { from: None, name: package.to_owned(), alias: Some(alias.to_owned()) });
        }
    }

    // Most results need no import, and then the program need not be parsed.
    if !imports.is_empty() {
        let globals = GlobalNames::of(program);
        imports.retain(|import| !globals.clashes_with(import));
    }
    import_statements(imports)
}

/// Removes the imports from the code `examples` that would rebind a name of `program`. Each use of such an import
/// becomes a call of `__import__`. Later, [`readable_imports`](super::readable_imports) finds a free name for it.
pub fn without_clashing_imports(examples: &str, program: &str) -> String {
    // Most inputs need not be parsed.
    if !examples.contains("import") {
        return examples.to_owned();
    }

    let globals = GlobalNames::of(program);
    rewritten(examples, |module| {
        let mut edits = Vec::new();
        for statement in module.statements.iter().map(|statement| statement.node) {
            let (clashing, harmless): (Vec<_>, Vec<_>) =
                ImportItem::of(statement).into_iter().partition(|import| globals.clashes_with(import));
            if clashing.is_empty() {
                continue;
            }

            edits.push((statement.range(), import_statements(harmless).trim_end().to_owned()));
            edits.extend(clashing.iter().flat_map(|import| inlined_uses(module, import)));
        }
        edited(examples, edits)
    })
}

/// Returns the edits that replace each use of an imported name with a call of `__import__`.
fn inlined_uses(module: &Module, import: &ImportItem) -> Vec<Replacement> {
    let names = Nodes::of_module(module).expressions.into_iter().filter_map(Expr::as_name_expr);
    let uses = names.filter(|name| name.id == import.bound_name() && name.ctx.is_load());
    uses.map(|name| (name.range, as_expression(import))).collect()
}

/// Writes an expression for what an import binds.
fn as_expression(import: &ImportItem) -> String {
    let module = import.module();
    let package = format!("__import__('{module}')");

    // `__import__('a.b')` returns `a`, which is also what `import a.b` binds. For the other forms of import, `.b` must
    // be appended to the call.
    let submodules = module.find('.').map_or("", |dot| &module[dot..]);
    if import.from.is_some() {
        format!("{package}{submodules}.{}", import.name)
    } else if import.alias.is_some() {
        format!("{package}{submodules}")
    } else {
        package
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
