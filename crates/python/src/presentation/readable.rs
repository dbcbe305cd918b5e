//! Replaces `__import__` in examples by ordinary imports.

use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

use super::{
    imported::{Imported, written},
    imports::docstring_end,
    layout::arranged,
    syntax::{Names, Nodes, edited, mentioned, rewritten, variable},
};
use crate::{AllowedImports, Module, imports_of, statement::is_import, stdlib::is_builtin, with_module};

/// People import names from these modules, rather than the module.
const IMPORTED_FROM: [&str; 6] = ["collections", "decimal", "fractions", "pathlib", "types", "uuid"];

const MAX_IMPORT_LINES: usize = 20;

/// Rewrites `__import__('m').x` in `sources`. Returns the import lines that they need, also those of the program.
pub fn readable_imports(program: &str, sources: &mut [String]) -> String {
    let (mut imports, taken) = with_module(program, |module| {
        let others = module.statements.iter().filter(|it| !is_import(it.node));
        (Imported::all(module), others.flat_map(|it| it.bound_names(program)).map(str::to_owned).collect::<Names>())
    })
    .unwrap_or_default();
    imports.retain(|it| !it.is_future() && !taken.contains(it.bound()));
    for source in sources.iter_mut().filter(|source| source.contains("__import__")) {
        // As arguments, both `1` and `a=1, b=2` parse.
        let call = rewritten(&format!("f({source}\n)"), |module| {
            let mut previous = None;
            let edits = Nodes::of_module(module).expressions.into_iter().filter_map(|expression| {
                let attribute = expression.as_attribute_expr();
                let from = imported_module(attribute.map_or(expression, |it| &*it.value))?;
                // The call in `__import__('m').x` was replaced together with its attribute.
                if previous.replace(expression.start()) == Some(expression.start()) {
                    return None;
                }
                Some((expression.range(), spelled(from, attribute.map(|it| it.attr.as_str()), &mut imports, &taken)?))
            });
            edited(module.source, edits.collect())
        });
        *source = call["f(".len()..call.len() - "\n)".len()].to_owned();
    }
    let used: Names = sources.iter().flat_map(|source| mentioned(source)).collect();
    written(imports.into_iter().filter(|it| used.contains(it.bound())))
}

fn imported_module(expression: &Expr) -> Option<&str> {
    let call =
        expression.as_call_expr().filter(|it| variable(&it.func) == Some("__import__") && it.arguments.len() == 1)?;
    Some(call.arguments.args.first()?.as_string_literal_expr()?.value.to_str())
}

/// How to write a module or its attribute. Adds the import that this takes.
fn spelled(module: &str, attribute: Option<&str>, imports: &mut Vec<Imported>, taken: &Names) -> Option<String> {
    let whole = Imported { from: None, name: module.to_owned(), alias: None };
    let mut choices = vec![whole.clone()];
    // `__import__('a.b')` returns `a`, which only `import a.b` binds.
    if !module.contains('.') {
        choices.extend(attribute.map(|name| Imported {
            from: Some(module.to_owned()),
            name: name.to_owned(),
            alias: None,
        }));
        if IMPORTED_FROM.contains(&module) {
            choices.reverse();
        }
        let own = choices.iter().find_map(|choice| {
            imports.iter().find(|it| it.from == choice.from && it.name == choice.name && !it.bound().starts_with('_'))
        });
        let aliased = Imported { alias: Some(format!("{module}_module")), ..whole };
        choices = own.cloned().into_iter().chain(choices).chain([aliased]).collect();
    }
    let chosen = choices.into_iter().find(|it| {
        !taken.contains(it.bound()) && !is_builtin(it.bound()) && !imports.iter().any(|other| other.clashes_with(it))
    })?;
    if !imports.contains(&chosen) {
        imports.push(chosen.clone());
    }
    Some(match attribute {
        Some(attribute) if chosen.from.is_none() => format!("{}.{attribute}", chosen.bound()),
        _ => chosen.bound().to_owned(),
    })
}

/// Adds the import lines that the program lacks. It may be empty.
pub fn with_imports(program: &str, imports: &str) -> String {
    let wanted = with_module(imports, Imported::all).unwrap_or_default();
    rewritten(program, |module| {
        let present = Imported::all(module);
        let missing = written(wanted.iter().filter(|it| !present.contains(it)).cloned());
        if missing.is_empty() {
            return program.to_owned();
        }
        let future = module.statements.iter().rfind(|it| Imported::of(it.node).iter().any(Imported::is_future));
        let at = future.map_or_else(|| docstring_end(module), |it| it.node.end());
        let kept = present.iter().chain(&wanted).map(|it| it.bound().to_owned()).collect();
        arranged(&edited(program, vec![(TextRange::empty(at), format!("\n{missing}"))]), &kept)
    })
}

/// The allowed imports that start a line of a text, such as a model's answer. The rest of the text need not parse.
pub fn allowed_imports_in(text: &str, allowed_imports: &AllowedImports) -> String {
    let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1));
    let statements = starts.map(|at| &text[at..]).filter(|it| it.starts_with("import ") || it.starts_with("from "));
    let allowed = |module: &Module| {
        let imports: Vec<_> = module.statements.iter().flat_map(|it| imports_of(it.node, allowed_imports)).collect();
        if imports.iter().all(|(name, it)| it.is_allowed && *name != "*") { Imported::all(module) } else { Vec::new() }
    };
    // The statement ends with the first line after which it parses.
    let parsed = |rest: &str| {
        let mut ends = rest.match_indices('\n').map(|(at, _)| at).chain([rest.len()]).take(MAX_IMPORT_LINES);
        ends.find_map(|end| with_module(&rest[..end], allowed).ok())
    };
    written(statements.filter_map(parsed).flatten())
}
