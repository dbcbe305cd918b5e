//! Counts tokens in the syntax tree, so that needless brackets and commas do not count.

use ruff_python_ast::{AnyNodeRef as Node, Expr, OperatorPrecedence};

/// Returns how many tokens a node has in its usual spelling, without the tokens of its children. For example, a list
/// has two brackets and its commas, and a `for` statement has `for`, `in` and `:`.
pub(super) fn own_tokens(node: Node) -> usize {
    // Two brackets, and a separator between each two items.
    let in_brackets = |items: usize| 2 + items.saturating_sub(1);

    match node {
        Node::StmtExpr(_) | Node::ExprCall(_) | Node::Parameter(_) | Node::InterpolatedStringFormatSpec(_) => 0,
        // The `=` before a default value.
        Node::ParameterWithDefault(parameter) => usize::from(parameter.default.is_some()),
        Node::Parameters(parameters) => in_brackets(parameters.len()),
        Node::Arguments(arguments) => in_brackets(arguments.len()),
        Node::ExprList(list) => in_brackets(list.len()),
        Node::ExprSet(set) => in_brackets(set.len()),
        // Keys and values are both items, with `:` or `,` between them.
        Node::ExprDict(dict) => in_brackets(2 * dict.len()),
        Node::ExprTuple(tuple) => tuple.len().saturating_sub(1),
        Node::ExprBoolOp(joined) => joined.values.len() - 1,
        Node::ExprCompare(comparison) => comparison.ops.len(),
        // The operator, and two brackets for each operand that binds less tightly.
        Node::ExprBinOp(pair) => {
            let needs_brackets = |side: &&Expr| side.precedence() < OperatorPrecedence::from(pair.op);
            1 + 2 * [&*pair.left, &*pair.right].into_iter().filter(needs_brackets).count()
        }
        // `for`, `in`, and each `if`.
        Node::Comprehension(comprehension) => 2 + comprehension.ifs.len(),
        Node::StmtFor(_) | Node::ExprDictComp(_) => 3,
        Node::StmtFunctionDef(_)
        | Node::StmtIf(_)
        | Node::ElifElseClause(_)
        | Node::StmtWhile(_)
        | Node::StmtTry(_) => 2,
        Node::ExprSubscript(_) | Node::ExprIf(_) | Node::ExprListComp(_) | Node::ExprSetComp(_) => 2,
        Node::ExceptHandlerExceptHandler(_) | Node::InterpolatedElement(_) => 2,
        _ => 1,
    }
}
