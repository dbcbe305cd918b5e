//! Tidies the top-level imports of a program: removes private aliases such as `_re`, and moves them to the top.

use python::{
    Module, Statement,
    editing::{edited, removal},
    statement::is_import,
    stdlib::is_builtin,
    syntax::{NameToken, Names, Nodes, name_tokens, reads},
};
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    annotations::{annotations, quoted_names},
    imported::{ImportItem, import_statements},
};

/// Turns `import re as _re` into `import re`, if neither name means something else anywhere.
pub(super) fn without_private_aliases(module: &Module) -> String {
    let mut all_imports = ImportItem::all(module);
    if !all_imports.iter().any(has_private_alias) {
        return module.source.to_owned();
    }

    let code = CodeWithoutImports::of(module);
    let mut edits = Vec::new();
    for statement in module.statements.iter().filter(|statement| is_import(statement.node)) {
        let mut imports = ImportItem::of(statement.node);
        let edit_count_before = edits.len();

        for import in imports.iter_mut().filter(|import| has_private_alias(import)) {
            let public = ImportItem { alias: None, ..import.clone() };
            if code.allows_renaming(import, &public, &all_imports) {
                edits.extend(code.occurrences(import.bound_name()).map(|range| (range, public.name.clone())));
                all_imports.push(public.clone());
                *import = public;
            }
        }

        // The statement itself is rewritten only if the code uses one of its aliases.
        if edits.len() > edit_count_before {
            edits.push((statement.node.range(), import_statements(imports).trim_end().to_owned()));
        }
    }
    edited(module.source, edits)
}

fn has_private_alias(import: &ImportItem) -> bool {
    import.alias.as_ref().is_some_and(|alias| alias.starts_with('_'))
}

/// The top-level statements of a program other than its imports.
struct CodeWithoutImports<'m, 'a> {
    source: &'a str,
    statements: Vec<&'m Statement<'a>>,
    /// All names in these statements.
    tokens: Vec<NameToken<'a>>,
}

impl<'m, 'a> CodeWithoutImports<'m, 'a> {
    fn of(module: &'m Module<'a>) -> Self {
        let statements: Vec<_> = module.statements.iter().filter(|statement| !is_import(statement.node)).collect();
        let tokens = statements.iter().flat_map(|statement| name_tokens(module, statement.node.range())).collect();
        Self { source: module.source, statements, tokens }
    }

    fn occurrences(&self, name: &str) -> impl Iterator<Item = TextRange> {
        self.tokens.iter().filter(move |token| token.name == name).map(|token| token.range)
    }

    /// Whether the import `private` can become `public`, which is the same import without its alias.
    fn allows_renaming(&self, private: &ImportItem, public: &ImportItem, all_imports: &[ImportItem]) -> bool {
        let new_name = public.bound_name();
        let clashes_with_import =
            all_imports.iter().any(|other| other.clashes_with(public) || other.clashes_with(private));
        let is_used_for_something_else = !all_imports.contains(public) && self.occurrences(new_name).next().is_some();
        if is_builtin(new_name) || clashes_with_import || is_used_for_something_else {
            return false;
        }

        !self.may_rebind(private.bound_name()) && !self.may_rebind(new_name)
    }

    /// Whether `name` may mean something other than an import anywhere, such as a variable or the keyword of an
    /// argument.
    fn may_rebind(&self, name: &str) -> bool {
        let binds_name = |statement: &&Statement| {
            let has_name = self.occurrences(name).any(|range| statement.node.range().contains_range(range));
            let is_bound_globally = statement.bound_names(self.source).contains(&name);
            // If a statement has the name but does not read it as a global, the name is local there.
            is_bound_globally || (has_name && !reads(statement).contains(name))
        };
        let is_followed_by_equals =
            |range: TextRange| self.source[range.end().to_usize()..].trim_start().starts_with('=');

        self.statements.iter().any(binds_name) || self.occurrences(name).any(is_followed_by_equals)
    }
}

/// Moves the imports to the top. Unused imports are removed, unless they bind one of the `kept` names.
///
/// An import statement stays where it is if its position may matter. That is the case if something else binds one of
/// its names too, or if the program has a star import.
pub(super) fn at_the_top(module: &Module, kept: &Names) -> String {
    let all_imports = ImportItem::all(module);
    let (imports, others): (Vec<_>, Vec<_>) = module.statements.iter().partition(|statement| is_import(statement.node));

    let mut used: Names = others.iter().flat_map(|statement| reads(statement)).collect();
    used.extend(kept.iter().cloned());
    used.extend(names_in_forward_references(module));

    let defined: Vec<&str> = others.iter().flat_map(|statement| statement.bound_names(module.source)).collect();
    let must_stay = |import: &ImportItem| {
        defined.contains(&import.bound_name())
            || all_imports.iter().any(|other| other.is_star() || other.clashes_with(import))
    };

    let mut moved = Vec::new();
    let mut edits = Vec::new();
    for statement in imports {
        let items = ImportItem::of(statement.node);
        if !items.iter().any(must_stay) {
            moved.extend(items.into_iter().filter(|import| import.is_future() || used.contains(import.bound_name())));
            edits.push(removal(statement.node));
        }
    }

    // The insertion must be the first edit, because `edited` would drop it if it came after a removal that starts at
    // the same offset.
    edits.insert(0, (TextRange::empty(docstring_end(module)), format!("\n\n{}\n", import_statements(moved))));
    edited(module.source, edits)
}

fn names_in_forward_references(module: &Module) -> Names {
    let statements = Nodes::of_module(module).statements.into_iter();
    let all_annotations = statements.flat_map(|statement| annotations(statement, module.source));
    all_annotations.flat_map(|(annotation, _)| quoted_names(annotation)).collect()
}

/// Returns the end of the module's docstring, or 0 if it has none.
pub(super) fn docstring_end(module: &Module) -> TextSize {
    let first = module.statements.first().and_then(|statement| statement.node.as_expr_stmt());
    first.filter(|statement| statement.value.is_string_literal_expr()).map(Ranged::end).unwrap_or_default()
}
