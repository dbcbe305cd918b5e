//! Counts tokens in the syntax tree, so that needless brackets and commas do not count.

use ruff_python_ast::{AnyNodeRef as Node, Expr, OperatorPrecedence};

/// The tokens of a node in its usual spelling, without those of its children.
pub(super) fn own_tokens(node: Node) -> usize {
    let in_brackets = |items: usize| 2 + items.saturating_sub(1);
    match node {
        Node::StmtExpr(_) | Node::ExprCall(_) | Node::Parameter(_) | Node::InterpolatedStringFormatSpec(_) => 0,
        Node::ParameterWithDefault(parameter) => parameter.default.iter().count(),
        Node::Parameters(parameters) => in_brackets(parameters.len()),
        Node::Arguments(arguments) => in_brackets(arguments.len()),
        Node::ExprList(list) => in_brackets(list.len()),
        Node::ExprSet(set) => in_brackets(set.len()),
        Node::ExprDict(dict) => in_brackets(2 * dict.len()),
        Node::ExprTuple(tuple) => tuple.len().saturating_sub(1),
        Node::ExprBoolOp(joined) => joined.values.len() - 1,
        Node::ExprCompare(comparison) => comparison.ops.len(),
        Node::ExprBinOp(pair) => {
            let needs_brackets = |side: &&Expr| side.precedence() < OperatorPrecedence::from(pair.op);
            1 + 2 * [&*pair.left, &*pair.right].into_iter().filter(needs_brackets).count()
        }
        Node::Comprehension(each) => 2 + each.ifs.len(),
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
