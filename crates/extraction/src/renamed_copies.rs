//! Recognises renamed copies of a function by their tokens, as release 0.7.0 did.
//!
//! A run that was started with 0.7.0 must treat the same functions as duplicates when a later release continues it.
//! Newer runs use [`CanonicalFunction`](crate::CanonicalFunction).

use foldhash::{HashMap, HashSet};
use presentation::annotations::annotations;
use python::{Module, scope::defined_names, statement::is_import, syntax::Nodes};
use ruff_python_ast::{Stmt, token::TokenKind};
use ruff_text_size::{Ranged, TextRange};

use crate::{
    Definition, Dependencies,
    code_tokens::{code_tokens, is_layout},
    dependencies::program_statements,
    unnamed_code::{MIN_TOKENS, TOKEN_END, UnnamedCode, fields_in},
};

/// Returns the tokens of a function and of the top-level statements that it depends on. Each name that this code
/// defines itself is replaced by a number, so renamed copies get the same tokens. Returns `None` for a short
/// function.
pub fn unnamed_code(
    module: &Module,
    definition: &Definition,
    dependencies: Option<&Dependencies>,
) -> Option<UnnamedCode> {
    let node_at = |index: &usize| module.statement(*index).node;
    let (mut imports, code): (Vec<usize>, Vec<usize>) =
        program_statements(definition, dependencies).partition(|index| is_import(node_at(index)));
    // Annotations are left out, and so are the imports from `typing`.
    imports.retain(|index| !is_import_from_typing(node_at(index)));

    let nodes = Nodes::of(code.iter().map(node_at));
    let chosen_names = chosen_names(module, &code, &nodes);
    let field_offsets = fields_in(&nodes, &chosen_names);
    let annotation_ranges = annotation_ranges(module, &nodes);

    let mut unnamed = UnnamedCode { tokens: Vec::new(), length: 0 };
    let mut name_numbers = HashMap::<&str, usize>::default();
    for index in imports.into_iter().chain(code) {
        let mut follows_dot = false;
        for token in code_tokens(module, index) {
            if annotation_ranges.iter().any(|range| range.contains(token.start())) {
                continue;
            }

            let text = if is_layout(token) { "" } else { &module.source[token.range()] };
            let is_chosen_name = token.kind() == TokenKind::Identifier && !follows_dot && chosen_names.contains(text);
            if is_chosen_name || field_offsets.contains(&token.start()) {
                let next_number = name_numbers.len();
                let number = name_numbers.entry(text).or_insert(next_number);
                unnamed.tokens.extend(number.to_string().bytes());
            } else {
                unnamed.tokens.extend(text.as_bytes());
            }
            unnamed.tokens.extend([token.kind() as u8, TOKEN_END]);

            follows_dot = token.kind() == TokenKind::Dot;
            if index == definition.index && !text.is_empty() {
                unnamed.length += 1;
            }
        }
    }
    (unnamed.length >= MIN_TOKENS).then_some(unnamed)
}

/// Returns the names that these statements define or bind locally, except by imports. `nodes` are their nodes.
fn chosen_names<'m>(module: &'m Module, indices: &[usize], nodes: &Nodes) -> HashSet<&'m str> {
    let mut names = HashSet::default();
    for statement in indices.iter().map(|index| module.statement(*index)) {
        names.extend(defined_names(statement.node));
        names.extend(statement.facts().local_names.iter().map(|name| &**name));
    }

    for import in nodes.statements.iter().filter(|node| is_import(node)) {
        for name in defined_names(import) {
            names.remove(name);
        }
    }
    names
}

/// Returns the range of each annotation, together with the `:` or `->` before it.
fn annotation_ranges(module: &Module, nodes: &Nodes) -> Vec<TextRange> {
    let found = nodes.statements.iter().flat_map(|node| annotations(node, module.source));
    found.map(|(annotation, range)| TextRange::new(range.start(), annotation.end())).collect()
}

fn is_import_from_typing(statement: &Stmt) -> bool {
    statement.as_import_from_stmt().is_some_and(|import| import.module.as_deref() == Some("typing"))
}

#[cfg(test)]
mod tests {
    use python::with_module;

    const TOTAL: &str = "def total(rows, limit):\n    found = 0\n    for row in rows:\n        if row['name'].startswith('a'):\n            found += min(row.price, limit) * 2\n    return found\n";

    #[test]
    fn only_names_and_annotations_may_differ() {
        let hash = |source: &str| {
            with_module(source, |module| super::unnamed_code(module, &crate::definitions(module)[0], None))
        };
        for (old, new) in [
            ("total", "sum_of"),
            ("found", "n"),
            ("price", "weight"),
            ("name", "title"),
            ("limit):", "limit: int) -> int:"),
        ] {
            assert_eq!(hash(&TOTAL.replace(old, new)), hash(TOTAL), "{new}");
        }
        for (old, new) in
            [("startswith", "endswith"), ("min", "max"), ("2", "3"), ("'a'", "'b'"), ("    return", "        return")]
        {
            assert_ne!(hash(&TOTAL.replace(old, new)), hash(TOTAL), "{new}");
        }
    }
}
