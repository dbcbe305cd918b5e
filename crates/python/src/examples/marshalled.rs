//! Writes a list of examples as data. Python loads that some thirty times as fast as it compiles the source.

use ruff_python_ast::{CmpOp, Expr};

use crate::{
    literals::{Literal, plain},
    presentation::syntax::{Nodes, variable},
    with_module,
};

/// Whether a program may tell equal values apart. In source, equal constants are one object, and as data they are not.
pub fn sees_identity(program: &str) -> bool {
    let is_singleton = |it: &Expr| it.is_none_literal_expr() || it.is_boolean_literal_expr();
    let sees = |expression: &&Expr| match expression {
        Expr::Compare(it) => {
            let mut pairs = it.ops.iter().zip(&it.comparators);
            pairs.any(|(operator, right)| matches!(operator, CmpOp::Is | CmpOp::IsNot) && !is_singleton(right))
        }
        Expr::Attribute(it) => matches!(it.attr.as_str(), "is_" | "is_not"),
        other => matches!(variable(other), Some("id" | "is_" | "is_not")),
    };
    with_module(program, |module| Nodes::of_module(module).expressions.iter().any(sees)).unwrap_or(true)
}

/// The entries of a block that is one statement `examples = [{…}, …]` with nothing but literals.
pub fn literal_examples(block: &str) -> Option<Vec<Literal>> {
    let after_comment = block.strip_prefix('#').and_then(|it| it.split_once('\n')).map_or(block, |(_, rest)| rest);
    let written = after_comment.trim_matches('\n').strip_prefix("examples = ").and_then(plain::parse);
    let parsed = || {
        with_module(block, |module| {
            let [only] = &module.statements[..] else { return None };
            let assignment = only.node.as_assign_stmt()?;
            let [target] = &assignment.targets[..] else { return None };
            target.as_name_expr().filter(|name| name.id == "examples").and_then(|_| Literal::of(&assignment.value))
        })
    };
    if let Literal::List(entries) = written.or_else(|| parsed().ok()?)? { Some(entries) } else { None }
}

/// Each of the [`literal_examples`] in the format of Python's module `marshal`. `None` unless all values are sure to
/// arrive unchanged.
pub fn marshalled_examples(block: &str) -> Option<Vec<Vec<u8>>> {
    let marshalled = |entry: &Literal| {
        let Literal::Dict(arguments) = entry else { return None };
        let mut is_safe = arguments.iter().all(|(name, _)| matches!(name, Literal::Str(_)));
        entry.walk(&mut |value| match value {
            // The order in a set depends on how it was built, and our parser replaces lone surrogates.
            Literal::Set(_) => is_safe = false,
            Literal::Str(text) if text.contains(char::REPLACEMENT_CHARACTER) => is_safe = false,
            _ => {}
        });
        let mut bytes = Vec::new();
        entry.marshal(&mut bytes);
        is_safe.then_some(bytes)
    };
    literal_examples(block)?.iter().map(marshalled).collect()
}

#[cfg(test)]
mod tests {
    use super::{marshalled_examples, sees_identity};

    #[test]
    fn the_syntax_tree_says_who_sees_identities() {
        for code in ["a is b", "(a\nis\nnot b)", "map(id, a)", "operator.is_(a, b)", "a is not"] {
            assert!(sees_identity(code), "{code}");
        }
        for code in ["a is None", "a is not True", "'it is so'", "is_valid(a)"] {
            assert!(!sees_identity(code), "{code}");
        }
    }

    #[test]
    fn only_plain_lists_become_data() {
        let entries = marshalled_examples("# a comment\nexamples = [{'x': None}, {}]\n");
        assert_eq!(entries, Some(vec![b"{u\x01\0\0\0xN0".to_vec(), b"{0".to_vec()]));
        for block in [
            "examples = [{'x': {1, 2}}]",
            "examples = [{'x': '\\ud800'}]",
            "examples = [{'x': 10 ** 30}]",
            "examples = [{1: 2}]",
            "examples = [[]]",
            "examples = [{}]\nexamples += [{}]",
            "others = [{}]",
        ] {
            assert_eq!(marshalled_examples(block), None, "{block}");
        }
    }
}
