//! Writes ordinary import statements for the example calls of a training sample. The statements either replace calls of
//! `__import__`, or are copied from a model's answer.

use python::{
    AllowedImports, Module,
    editing::{edited, rewritten},
    imports_of,
    stdlib::is_builtin,
    syntax::{Names, Nodes, mentioned, variable},
    with_module,
};
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

use super::{
    imported::{GlobalNames, ImportItem, import_statements},
    imports::docstring_end,
    layout::arranged,
};

/// For these modules, people usually write `from module import name` rather than `import module`.
const IMPORTED_FROM: [&str; 6] = ["collections", "decimal", "fractions", "pathlib", "types", "uuid"];

/// When a model's answer is searched for imports, a statement with more lines than this is ignored.
const MAX_IMPORT_LINES: usize = 20;

/// Replaces each `__import__('m').x` in `sources` with `m.x` or `x`. Returns the import statements that the sources
/// then need, including those that the program already has.
pub fn readable_imports(program: &str, sources: &mut [String]) -> String {
    let mut globals = GlobalNames::of(program);
    globals.imports.retain(|import| !import.is_future() && !globals.defined.contains(import.bound_name()));

    for source in sources.iter_mut().filter(|source| source.contains("__import__")) {
        // A source may be a value such as `1` or an argument list such as `a=1, b=2`. Wrapping it in a call lets both
        // forms parse.
        let call = rewritten(&format!("f({source}\n)"), |module| without_import_calls(module, &mut globals));
        *source = call["f(".len()..call.len() - "\n)".len()].to_owned();
    }

    let used: Names = sources.iter().flat_map(|source| mentioned(source)).collect();
    import_statements(globals.imports.into_iter().filter(|import| used.contains(import.bound_name())))
}

/// Replaces the calls of `__import__` with names, and adds the imports for these names to `globals`.
fn without_import_calls(module: &Module, globals: &mut GlobalNames) -> String {
    let mut edits = Vec::new();
    let mut previous_start = None;

    for expression in Nodes::of_module(module).expressions {
        let (call, attribute) = match expression {
            Expr::Attribute(attribute) => (&*attribute.value, Some(attribute.attr.as_str())),
            other => (other, None),
        };
        let Some(module_name) = imported_module(call) else { continue };

        // `__import__('m').x` is listed twice, with the same start: first as a whole, and then as the call inside it.
        // Only the whole is replaced.
        if previous_start == Some(expression.start()) {
            continue;
        }
        previous_start = Some(expression.start());

        if let Some(spelling) = import_and_spell(module_name, attribute, globals) {
            edits.push((expression.range(), spelling));
        }
    }
    edited(module.source, edits)
}

/// Returns the `m` of `__import__('m')`.
fn imported_module(expression: &Expr) -> Option<&str> {
    let call = expression.as_call_expr()?;
    if variable(&call.func) != Some("__import__") || call.arguments.len() != 1 {
        return None;
    }
    Some(call.arguments.args.first()?.as_string_literal_expr()?.value.to_str())
}

/// Adds an import for a module or its attribute to `globals`, and returns how code then refers to it. Returns `None` if
/// all suitable names are taken.
fn import_and_spell(module: &str, attribute: Option<&str>, globals: &mut GlobalNames) -> Option<String> {
    let is_possible = |import: &ImportItem| !is_builtin(import.bound_name()) && !globals.clashes_with(import);
    let chosen = ways_to_import(module, attribute, &globals.imports).into_iter().find(is_possible)?;

    let spelling = match attribute {
        Some(attribute) if chosen.from.is_none() => format!("{}.{attribute}", chosen.bound_name()),
        _ => chosen.bound_name().to_owned(),
    };
    if !globals.imports.contains(&chosen) {
        globals.imports.push(chosen);
    }
    Some(spelling)
}

/// Lists the imports that make a module or its attribute available, the best first.
fn ways_to_import(module: &str, attribute: Option<&str>, present: &[ImportItem]) -> Vec<ImportItem> {
    let whole_module = ImportItem { from: None, name: module.to_owned(), alias: None };
    let mut ways = vec![whole_module.clone()];

    // `__import__('a.b')` returns `a`, which only `import a.b` binds.
    if module.contains('.') {
        return ways;
    }

    if let Some(attribute) = attribute {
        ways.push(ImportItem { from: Some(module.to_owned()), name: attribute.to_owned(), alias: None });
    }
    // For these modules, `from module import attribute` goes first.
    if IMPORTED_FROM.contains(&module) {
        ways.reverse();
    }

    // An import that is already there is best, even under an alias, unless its name is private.
    let already_there = ways.iter().find_map(|way| {
        let imports_same = |import: &ImportItem| import.from == way.from && import.name == way.name;
        present.iter().find(|import| imports_same(import) && !import.bound_name().starts_with('_'))
    });
    if let Some(import) = already_there {
        ways.insert(0, import.clone());
    }

    // The last resort, for when the usual names are taken.
    ways.push(ImportItem { alias: Some(format!("{module}_module")), ..whole_module });
    ways
}

/// Adds those of the `imports` that the program lacks. The program may be empty.
pub fn with_imports(program: &str, imports: &str) -> String {
    let wanted = with_module(imports, ImportItem::all).unwrap_or_default();
    rewritten(program, |module| {
        let present = ImportItem::all(module);
        let missing = import_statements(wanted.iter().filter(|import| !present.contains(import)).cloned());
        if missing.is_empty() {
            return program.to_owned();
        }

        // The docstring and the imports from `__future__` must stay first.
        let mut nodes = module.statements.iter().map(|statement| statement.node);
        let last_future_import = nodes.rfind(|node| ImportItem::of(node).iter().any(ImportItem::is_future));
        let position = last_future_import.map_or_else(|| docstring_end(module), Ranged::end);
        let extended = edited(program, vec![(TextRange::empty(position), format!("\n{missing}"))]);

        let imported_names = present.iter().chain(&wanted).map(|import| import.bound_name().to_owned()).collect();
        arranged(&extended, &imported_names)
    })
}

/// Returns the allowed imports that start a line of a text, such as a model's answer. The rest of the text need not
/// parse.
pub fn allowed_imports_in(text: &str, allowed_imports: &AllowedImports) -> String {
    let line_starts = std::iter::once(0).chain(text.match_indices('\n').map(|(newline, _)| newline + 1));

    let mut imports = Vec::new();
    for rest in line_starts.map(|start| &text[start..]) {
        if rest.starts_with("import ") || rest.starts_with("from ") {
            imports.extend(first_import_if_allowed(rest, allowed_imports));
        }
    }
    import_statements(imports)
}

/// Reads the import statement with which `text` begins. The statement ends with the first line after which it parses.
fn first_import_if_allowed(text: &str, allowed_imports: &AllowedImports) -> Vec<ImportItem> {
    let read_if_allowed = |module: &Module| {
        let mut imports = module.statements.iter().flat_map(|statement| imports_of(statement.node, allowed_imports));
        let are_allowed = imports.all(|(name, import)| import.is_allowed && name != "*");
        if are_allowed { ImportItem::all(module) } else { Vec::new() }
    };

    let line_ends = text.match_indices('\n').map(|(newline, _)| newline).chain([text.len()]);
    line_ends.take(MAX_IMPORT_LINES).find_map(|end| with_module(&text[..end], read_if_allowed).ok()).unwrap_or_default()
}
