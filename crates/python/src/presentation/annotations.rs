//! Removes the annotations that name something undefined.

use ruff_python_ast::{Expr, Stmt};
use ruff_text_size::{Ranged, TextRange, TextSize};

use super::{
    imported::Imported,
    syntax::{Names, Nodes, edited, first_name, last_name, mentioned, variable},
};
use crate::{Module, scope::defined_names, statement::is_import, stdlib::is_builtin};

/// The annotations of a statement, each with the range that removes it.
pub(crate) fn annotations<'a>(statement: &'a Stmt, source: &str) -> Vec<(&'a Expr, TextRange)> {
    let mut found = Vec::new();
    match statement {
        Stmt::FunctionDef(def) => {
            for parameter in def.parameters.iter() {
                let Some(annotation) = parameter.annotation() else { continue };
                let spaced = if source[annotation.end().to_usize()..].starts_with(" = ") { 3 } else { 0 };
                found.push((
                    annotation,
                    TextRange::new(parameter.name().end(), annotation.end() + TextSize::new(spaced)),
                ));
            }
            found.extend(def.returns.as_deref().map(|it| (it, TextRange::new(def.parameters.end(), it.end()))));
        }
        Stmt::AnnAssign(it) => found.push((&*it.annotation, TextRange::new(it.target.end(), it.annotation.end()))),
        _ => {}
    }
    found
}

/// The names in the forward references of an annotation.
pub(super) fn quoted_names(annotation: &Expr) -> Names {
    match annotation {
        Expr::StringLiteral(text) => mentioned(text.value.to_str()).into_iter().filter(|it| it != "None").collect(),
        Expr::Subscript(it) if !matches!(last_name(&it.value), "Literal" | "Annotated") => quoted_names(&it.slice),
        Expr::Tuple(it) => it.elts.iter().flat_map(quoted_names).collect(),
        Expr::List(it) => it.elts.iter().flat_map(quoted_names).collect(),
        Expr::BinOp(it) => &quoted_names(&it.left) | &quoted_names(&it.right),
        _ => Names::new(),
    }
}

/// Whether a part of an annotation may fail although its names exist, such as `'A' | None` or `array[int]`.
fn may_fail(part: &Expr, imports: &[Imported]) -> bool {
    match part {
        Expr::BinOp(it) => [&it.left, &it.right]
            .iter()
            .any(|it| it.is_string_literal_expr() || matches!(variable(it), Some("any" | "callable"))),
        Expr::Attribute(it) => it.attr.starts_with('_'),
        Expr::Subscript(it) => {
            let name = first_name(&it.value);
            let is_generic = |it: &Imported| matches!(it.module(), "typing" | "collections" | "collections.abc" | "re");
            !matches!(name, "list" | "dict" | "set" | "frozenset" | "tuple" | "type")
                && !imports.iter().any(|it| it.bound() == name && is_generic(it))
        }
        other => other.is_call_expr(),
    }
}

fn is_for_type_checkers(statement: &Stmt) -> bool {
    matches!(statement, Stmt::If(it) if last_name(&it.test) == "TYPE_CHECKING" && it.elif_else_clauses.is_empty())
}

pub(super) fn without_undefined(module: &Module) -> String {
    let (source, imports) = (module.source, Imported::all(module));
    if imports.iter().any(|it| it.name == "*") {
        return source.to_owned();
    }
    let (unused, statements): (Vec<_>, Vec<_>) = module.statements.iter().partition(|it| is_for_type_checkers(it.node));
    let mut edits: Vec<_> = unused.iter().map(|it| (it.node.range(), String::new())).collect();
    let all: Vec<&str> = statements.iter().flat_map(|it| it.bound_names(source)).collect();
    let mut defined: Vec<&str> = imports.iter().map(Imported::bound).collect();
    let mut needs_future = false;
    for top in statements {
        let is_global =
            |name: &str| top.facts().free_names.contains_key(name) || defined_names(top.node).contains(&name);
        let inner = Nodes::of([top.node]).statements;
        let has_class = inner.iter().any(|it| it.is_class_def_stmt());
        for statement in inner {
            // The annotation of a field defines it.
            let must_stay = matches!(statement, Stmt::AnnAssign(it) if has_class || it.value.is_none());
            for (annotation, range) in annotations(statement, source) {
                let parts = Nodes::of_expression(annotation).expressions;
                let raises =
                    parts.iter().copied().filter_map(variable).any(|it| is_global(it) && !defined.contains(&it));
                let dangles = quoted_names(annotation).iter().any(|it| !is_builtin(it) && !all.contains(&it.as_str()));
                if (raises || dangles) && !must_stay {
                    edits.push((range, if range.end() > annotation.end() { "=" } else { "" }.to_owned()));
                } else {
                    needs_future |= raises || parts.iter().any(|part| may_fail(part, &imports));
                }
            }
        }
        defined.extend(top.bound_names(source));
    }
    if !needs_future {
        let imports = module.statements.iter().map(|it| it.node).filter(|it| is_import(it));
        edits.extend(
            imports.filter(|it| Imported::of(it).iter().all(Imported::is_future)).map(|it| (it.range(), String::new())),
        );
    }
    edited(source, edits)
}
