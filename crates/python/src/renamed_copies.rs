//! Recognises functions that differ only in their names, or in a few tokens.

use foldhash::{HashMap, HashSet};
use ruff_python_ast::{Expr, token::TokenKind};
use ruff_text_size::{Ranged, TextRange, TextSize};

use crate::{
    Definition, Dependencies, Fingerprint, Module,
    dependencies::program_statements,
    hashes::is_layout,
    presentation::{
        annotations::annotations,
        syntax::{Nodes, first_name, last_name},
    },
    scope::defined_names,
    statement::is_import,
};

/// In a function with fewer tokens, the names are much of what it teaches.
const MIN_TOKENS: usize = 30;
/// Values of the standard library have these attributes, each with a meaning of its own.
#[rustfmt::skip]
const STANDARD_ATTRIBUTES: [&str; 14] = [
    "day", "days", "denominator", "hour", "imag", "microsecond", "microseconds", "minute", "month", "numerator", "real",
    "second", "seconds", "year",
];

/// Near twins differ in at most one token of so many.
const TOKENS_PER_DIFFERENCE: usize = 30;
/// Ends each token. It is no byte of UTF-8, and no kind of token.
const TOKEN_END: u8 = 0xfd;

/// The tokens of a function and its context, with numbers for the names of functions, variables and fields. It has no
/// annotations, comments and docstrings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnnamedCode {
    tokens: Vec<u8>,
    /// The number of tokens in the function itself.
    length: usize,
}

impl UnnamedCode {
    /// Equal for renamed copies.
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::of(&self.tokens)
    }

    /// Whether the two differ, but only in a few tokens, such as an operator or a constant.
    pub fn is_near_twin_of(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|code| code.tokens.split(|byte| *byte == TOKEN_END));
        let few = 1..=self.length / TOKENS_PER_DIFFERENCE;
        self.length == other.length && few.contains(&own.zip(others).filter(|(one, other)| one != other).count())
    }
}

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

/// Where the code names a field of one of its variables, as in `row.price`, `row['price']` and `row.get('price')`.
fn fields_in(nodes: &Nodes, variables: &HashSet<&str>) -> HashSet<TextSize> {
    let (mut fields, mut called) = (HashSet::default(), TextRange::default());
    // With a table or a class at hand, another name means another value.
    let has_own_fields = nodes.statements.iter().any(|node| node.is_class_def_stmt())
        || nodes.expressions.iter().any(|node| node.as_dict_expr().is_some_and(|dict| !dict.is_empty()));
    for expression in
        nodes.expressions.iter().filter(|expression| !has_own_fields && variables.contains(first_name(expression)))
    {
        let key = match expression {
            Expr::Call(call) => {
                called = call.func.range();
                call.arguments.args.first().filter(|_| last_name(expression) == "get")
            }
            Expr::Subscript(item) => Some(&*item.slice),
            Expr::Attribute(field)
                if field.range() != called && !STANDARD_ATTRIBUTES.contains(&field.attr.as_str()) =>
            {
                fields.insert(field.attr.start());
                None
            }
            _ => None,
        };
        fields.extend(key.filter(|key| key.is_string_literal_expr()).map(Ranged::start));
    }
    fields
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
