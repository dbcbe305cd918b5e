//! Writes the list `examples` as data, in the format of Python's module `marshal`. Python loads that some thirty times
//! as fast as it compiles the source.

use ruff_python_ast::{CmpOp, Expr};

use crate::{
    Module,
    literals::{Literal, plain},
    syntax::{Nodes, variable},
    with_module,
};

/// Whether a program might distinguish equal values by their identity, with `is` or `id`. Marshalled examples could
/// change what such a program does: equal constants in source become one object, but equal values in data do not.
pub fn sees_identity(program: &str) -> bool {
    let has_identity_test = |module: &Module| Nodes::of_module(module).expressions.into_iter().any(tests_identity);
    with_module(program, has_identity_test).unwrap_or(true)
}

fn tests_identity(expression: &Expr) -> bool {
    // `x is None` and `x is True` are harmless, because each of these values exists only once.
    let is_singleton = |value: &Expr| value.is_none_literal_expr() || value.is_boolean_literal_expr();
    match expression {
        Expr::Compare(comparison) => comparison
            .iter()
            .any(|(_, operator, right)| matches!(operator, CmpOp::Is | CmpOp::IsNot) && !is_singleton(right)),
        Expr::Attribute(attribute) => matches!(attribute.attr.as_str(), "is_" | "is_not"),
        other => matches!(variable(other), Some("id" | "is_" | "is_not")),
    }
}

/// Returns the entries of a block that is one statement `examples = [{…}, …]` with nothing but literals.
pub fn literal_examples(block: &str) -> Option<Vec<Literal>> {
    match value_without_parser(block).or_else(|| value_with_parser(block))? {
        Literal::List(entries) => Some(entries),
        _ => None,
    }
}

/// Quickly reads the value of `examples` in the usual form of a block: at most one line of comment, and then simple
/// literals.
fn value_without_parser(block: &str) -> Option<Literal> {
    let code = match block.split_once('\n') {
        Some((first_line, rest)) if first_line.starts_with('#') => rest,
        _ => block,
    };
    plain::parse(code.trim_matches('\n').strip_prefix("examples = ")?)
}

fn value_with_parser(block: &str) -> Option<Literal> {
    let value = with_module(block, |module| {
        let [only] = &module.statements[..] else { return None };
        let assignment = only.node.as_assign_stmt()?;
        let [target] = &assignment.targets[..] else { return None };
        if variable(target) == Some("examples") { Literal::of(&assignment.value) } else { None }
    });
    value.ok()?
}

/// Writes each of the [`literal_examples`] in the format of Python's module `marshal`. Returns `None` unless all values
/// are certain to be the same after Python has loaded them.
pub fn marshalled_examples(block: &str) -> Option<Vec<Vec<u8>>> {
    literal_examples(block)?.iter().map(marshalled_entry).collect()
}

fn marshalled_entry(entry: &Literal) -> Option<Vec<u8>> {
    let Literal::Dict(arguments) = entry else { return None };
    let has_only_names_as_keys = arguments.iter().all(|(name, _)| matches!(name, Literal::Str(_)));
    if !has_only_names_as_keys || may_arrive_changed(entry) {
        return None;
    }

    let mut bytes = Vec::new();
    entry.marshal(&mut bytes);
    Some(bytes)
}

fn may_arrive_changed(entry: &Literal) -> bool {
    let mut may_change = false;
    entry.walk(&mut |value| match value {
        // The order in a set depends on how the set was built.
        Literal::Set(_) => may_change = true,
        // Our parser puts this character in place of a lone surrogate.
        Literal::Str(text) if text.contains(char::REPLACEMENT_CHARACTER) => may_change = true,
        _ => {}
    });
    may_change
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
