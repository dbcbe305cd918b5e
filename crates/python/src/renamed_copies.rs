//! How runs of 0.7.0 recognise renamed copies: by their tokens. They must keep their items.

use foldhash::{HashMap, HashSet};
use ruff_python_ast::token::TokenKind;
use ruff_text_size::{Ranged, TextRange};

use crate::{
    Definition, Dependencies, Module,
    dependencies::program_statements,
    hashes::is_layout,
    presentation::{annotations::annotations, syntax::Nodes},
    scope::defined_names,
    statement::is_import,
    unnamed_code::{MIN_TOKENS, TOKEN_END, UnnamedCode, fields_in},
};

impl Module<'_> {
    /// A function with its context, without the names that it chooses. `None` for a short function.
    pub fn unnamed_code(&self, definition: &Definition, dependencies: Option<&Dependencies>) -> Option<UnnamedCode> {
        let indices = Vec::from_iter(program_statements(definition, dependencies));
        let (imports, own): (Vec<usize>, Vec<usize>) =
            indices.iter().partition(|index| is_import(self.statement(**index).node));
        let mut chosen = HashSet::<&str>::default();
        for statement in own.iter().map(|index| self.statement(*index)) {
            chosen.extend(defined_names(statement.node));
            chosen.extend(statement.facts().local_names.iter().map(|name| &**name));
        }
        let nodes = Nodes::of(own.iter().map(|index| self.statement(*index).node));
        for name in nodes.statements.iter().filter(|node| is_import(node)).flat_map(|node| defined_names(node)) {
            chosen.remove(name);
        }
        let fields = fields_in(&nodes, &chosen);
        let annotated = nodes.statements.iter().flat_map(|node| annotations(node, self.source));
        let skipped: Vec<TextRange> =
            annotated.map(|(annotation, range)| TextRange::new(range.start(), annotation.end())).collect();
        let is_for_annotations = |index: &usize| {
            let import = self.statement(*index).node.as_import_from_stmt();
            import.is_some_and(|import| import.module.as_deref() == Some("typing"))
        };
        let (mut bytes, mut numbers, mut length) = (Vec::new(), HashMap::<&str, usize>::default(), 0);
        for index in imports.into_iter().filter(|index| !is_for_annotations(index)).chain(own) {
            let mut is_attribute = false;
            for token in
                self.code_tokens(index).filter(|token| !skipped.iter().any(|range| range.contains(token.start())))
            {
                let text = if is_layout(token) { "" } else { &self.source[token.range()] };
                if token.kind() == TokenKind::Name && !is_attribute && chosen.contains(text)
                    || fields.contains(&token.start())
                {
                    let next = numbers.len();
                    bytes.extend(numbers.entry(text).or_insert(next).to_string().bytes());
                } else {
                    bytes.extend(text.as_bytes());
                }
                bytes.extend([token.kind() as u8, TOKEN_END]);
                is_attribute = token.kind() == TokenKind::Dot;
                length += usize::from(index == definition.index && !text.is_empty());
            }
        }
        (length >= MIN_TOKENS).then_some(UnnamedCode { tokens: bytes, length })
    }
}

#[cfg(test)]
mod tests {
    use crate::with_module;

    const TOTAL: &str = "def total(rows, limit):\n    found = 0\n    for row in rows:\n        if row['name'].startswith('a'):\n            found += min(row.price, limit) * 2\n    return found\n";

    #[test]
    fn only_names_and_annotations_may_differ() {
        let hash = |source: &str| with_module(source, |module| module.unnamed_code(&module.definitions()[0], None));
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
