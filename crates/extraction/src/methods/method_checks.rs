//! Checks that a method would work as a plain function, as far as its own code shows.

use python::syntax::{Nodes, is_remark, last_name};
use records::reason::Reason;
use ruff_python_ast::Stmt;
use ruff_text_size::Ranged;

use super::{
    effects,
    outline::{Outline, Problem, has_decorator, is_private},
    pieces::{PROPERTIES, Piece, SPECIAL_METHODS, needs_self},
};

/// Decorators without which a method has the same results.
const NEUTRAL_DECORATORS: [&str; 6] = ["staticmethod", "classmethod", "override", "final", "cache", "lru_cache"];

/// Checks a piece of `class`, whose code has these `nodes`. A constant always passes.
pub(super) fn check_method<'a>(
    outline: &Outline<'_, 'a>,
    piece: &Piece<'a>,
    class: usize,
    nodes: &Nodes<'a>,
) -> Result<(), Problem> {
    let Stmt::FunctionDef(def) = piece.node else { return Ok(()) };
    reject_changes(outline, piece, class, nodes)?;

    let mut decorators = def.decorator_list.iter().map(|decorator| last_name(&decorator.expression));
    if let Some(name) = decorators.find(|name| !PROPERTIES.contains(name) && !NEUTRAL_DECORATORS.contains(name)) {
        return needs_self(format!("has the decorator `{name}`"));
    }

    let is_special = piece.name.starts_with("__") && !is_private(piece.name);
    if is_special && SPECIAL_METHODS.iter().all(|(name, _)| *name != piece.name) {
        return needs_self("is a special method that has no meaning without its class");
    }
    if def.body.iter().all(is_stub) {
        return needs_self("is left to a subclass");
    }

    let lacks_object = piece.object.is_none() && !has_decorator(piece.node, &["staticmethod"]);
    if def.is_async || lacks_object || !def.parameters.posonlyargs.is_empty() {
        return needs_self("cannot be called like a plain function");
    }
    if nodes.statements.iter().any(|statement| statement.is_class_def_stmt() || statement.is_global_stmt()) {
        return needs_self("defines a class or a global variable");
    }
    Ok(())
}

/// Fails if the method changes its object or its class.
fn reject_changes<'a>(
    outline: &Outline<'_, 'a>,
    piece: &Piece<'a>,
    class: usize,
    nodes: &Nodes<'a>,
) -> Result<(), Problem> {
    let objects = Vec::from_iter(piece.object.into_iter().chain([outline.class_name(class)]));
    let Some(part) = effects::changed_part(nodes, &objects) else { return Ok(()) };

    // The message shows only the start of the expression, such as `self.rows` for `self.rows[i + 1]`.
    let text = outline.module.source[part.range()].split(['[', '(', '\n']).next().unwrap_or_default();
    Err((Reason::ChangesSelf, format!("changes `{text}`")))
}

/// Whether the statement is a docstring, a message, `pass` or `raise NotImplementedError`.
fn is_stub(statement: &Stmt) -> bool {
    let raised = statement.as_raise_stmt().and_then(|raise| raise.exc.as_deref());
    let is_not_implemented = raised.is_some_and(|error| last_name(error).starts_with("NotImplemented"));
    is_not_implemented || is_remark(statement) || statement.is_pass_stmt()
}
