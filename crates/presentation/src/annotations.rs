//! Removes type annotations from a Python program: those that refer to undefined names, and those that a model has added.

use python::{
    Module, Statement,
    editing::{Replacement, edited, removal, rewritten},
    scope::defined_names,
    statement::is_import,
    stdlib::is_builtin,
    syntax::{Names, Nodes, first_name, function, last_name, mentioned, variable},
    with_module,
};
use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};
use ruff_text_size::{Ranged, TextLen, TextRange};

use super::imported::ImportItem;

/// PEP 8 puts spaces around the `=` of a default only if the parameter has an annotation.
const SPACED_EQUALS: &str = " = ";

/// Returns the annotations of a statement. Each comes with the range that must be deleted to remove it, which includes
/// its `:` or `->`. For a parameter, the range also includes a ` = ` that follows the annotation.
pub fn annotations<'a>(statement: &'a Stmt, source: &str) -> Vec<(&'a Expr, TextRange)> {
    let mut found = Vec::new();
    match statement {
        Stmt::FunctionDef(def) => {
            for parameter in def.parameters.iter() {
                let Some(annotation) = parameter.annotation() else { continue };
                let mut end = annotation.end();
                if source[end.to_usize()..].starts_with(SPACED_EQUALS) {
                    end += SPACED_EQUALS.text_len();
                }
                found.push((annotation, TextRange::new(parameter.name().end(), end)));
            }

            if let Some(returns) = def.returns.as_deref() {
                found.push((returns, TextRange::new(def.parameters.end(), returns.end())));
            }
        }
        Stmt::AnnAssign(assign) => {
            found.push((&*assign.annotation, TextRange::new(assign.target.end(), assign.annotation.end())));
        }
        _ => {}
    }
    found
}

/// The replacement that deletes one of the [`annotations`].
fn removal_of(annotation: &Expr, range: TextRange) -> Replacement {
    let includes_equals = range.end() > annotation.end();
    (range, if includes_equals { "=" } else { "" }.to_owned())
}

/// Removes the annotations that the top-level functions of `program` have in places where those of `original` have none.
/// No run checks an annotation, so a prompt could show a false one.
pub fn without_added(program: &str, original: &str) -> String {
    let removals = |module: &Module, original: &Module| {
        let mut edits = Vec::new();
        for statement in &module.statements {
            let Stmt::FunctionDef(def) = statement.node else { continue };
            let original_def = function(original, def.name.as_str());

            for (annotation, range) in annotations(statement.node, program) {
                if !original_def.is_some_and(|original_def| has_counterpart(annotation, def, original_def)) {
                    edits.push(removal_of(annotation, range));
                }
            }
        }
        edits
    };

    rewritten(program, |module| {
        edited(program, with_module(original, |original| removals(module, original)).unwrap_or_default())
    })
}

/// Whether `other` annotates the parameter or the result that `annotation` belongs to in `def`.
fn has_counterpart(annotation: &Expr, def: &StmtFunctionDef, other: &StmtFunctionDef) -> bool {
    match def.parameters.iter().position(|parameter| parameter.range().contains_range(annotation.range())) {
        Some(index) => other.parameters.iter().nth(index).is_some_and(|parameter| parameter.annotation().is_some()),
        None => other.returns.is_some(),
    }
}

/// Returns the names in the forward references of an annotation, such as `Node` in `list['Node']`.
pub(super) fn quoted_names(annotation: &Expr) -> Names {
    match annotation {
        Expr::StringLiteral(text) => mentioned(text.value.to_str()).into_iter().filter(|name| name != "None").collect(),
        // The strings in `Literal[…]` and `Annotated[…]` are values, and no references.
        Expr::Subscript(generic) if !matches!(last_name(&generic.value), "Literal" | "Annotated") => {
            quoted_names(&generic.slice)
        }
        Expr::Tuple(tuple) => tuple.elts.iter().flat_map(quoted_names).collect(),
        Expr::List(list) => list.elts.iter().flat_map(quoted_names).collect(),
        Expr::BinOp(union) => &quoted_names(&union.left) | &quoted_names(&union.right),
        _ => Names::new(),
    }
}

/// Removes the `if TYPE_CHECKING:` blocks, and the annotations that refer to undefined names. The imports from
/// `__future__` are removed too, unless a remaining annotation may fail when Python evaluates it.
pub(super) fn without_undefined(module: &Module) -> String {
    let source = module.source;
    let imports = ImportItem::all(module);
    // A star import may define any name.
    if imports.iter().any(ImportItem::is_star) {
        return source.to_owned();
    }

    let (for_type_checkers, statements): (Vec<_>, Vec<_>) =
        module.statements.iter().partition(|statement| is_for_type_checkers(statement.node));
    let mut check = AnnotationCheck {
        source,
        imports: &imports,
        defined_anywhere: statements.iter().flat_map(|statement| statement.bound_names(source)).collect(),
        defined_so_far: imports.iter().map(ImportItem::bound_name).collect(),
        edits: for_type_checkers.iter().map(|statement| removal(statement.node)).collect(),
        needs_lazy_annotations: false,
    };
    for statement in statements {
        check.visit(statement);
        check.defined_so_far.extend(statement.bound_names(source));
    }

    let mut edits = check.edits;
    if !check.needs_lazy_annotations {
        let nodes = module.statements.iter().map(|statement| statement.node);
        edits.extend(nodes.filter(|node| is_future_import(node)).map(removal));
    }
    edited(source, edits)
}

/// Checks the annotations of the top-level statements, in the order in which these run.
struct AnnotationCheck<'a> {
    source: &'a str,
    imports: &'a [ImportItem],
    defined_anywhere: Vec<&'a str>,
    /// The names of all imports, and those that the statements before the current one bind.
    defined_so_far: Vec<&'a str>,
    edits: Vec<Replacement>,
    /// Whether an annotation that stays needs `from __future__ import annotations`.
    needs_lazy_annotations: bool,
}

impl AnnotationCheck<'_> {
    fn visit(&mut self, top_level: &Statement) {
        let statements = Nodes::of([top_level.node]).statements;
        let has_class = statements.iter().any(|statement| statement.is_class_def_stmt());

        for statement in statements {
            // Two kinds of annotations must stay. In a class, the annotation is what defines a field. And `x: int`
            // without a value would become `x`, which reads the variable.
            let must_stay = statement.as_ann_assign_stmt().is_some_and(|assign| has_class || assign.value.is_none());

            for (annotation, range) in annotations(statement, self.source) {
                let parts = Nodes::of_expression(annotation).expressions;
                let raises_name_error =
                    parts.iter().copied().filter_map(variable).any(|name| self.is_undefined_in(top_level, name));
                let has_dangling_reference = self.has_dangling_reference(annotation);

                if !must_stay && (raises_name_error || has_dangling_reference) {
                    self.edits.push(removal_of(annotation, range));
                } else if raises_name_error || parts.iter().any(|part| may_fail(part, self.imports)) {
                    self.needs_lazy_annotations = true;
                }
            }
        }
    }

    /// Whether `name` is a global name that does not exist yet when the statement runs.
    fn is_undefined_in(&self, statement: &Statement, name: &str) -> bool {
        let is_global =
            statement.facts().free_names.contains_key(name) || defined_names(statement.node).contains(&name);
        is_global && !self.defined_so_far.contains(&name)
    }

    /// Whether a forward reference in the annotation contains a name that is never defined.
    fn has_dangling_reference(&self, annotation: &Expr) -> bool {
        quoted_names(annotation).iter().any(|name| !is_builtin(name) && !self.defined_anywhere.contains(&name.as_str()))
    }
}

/// Whether a part of an annotation may raise an exception when Python evaluates it, although all its names are defined.
/// Examples are `'A' | None` or `array[int]`.
fn may_fail(part: &Expr, imports: &[ImportItem]) -> bool {
    // `|` fails on a string, and on the functions `any` and `callable`, which people mistake for types.
    let is_no_type = |side: &Expr| side.is_string_literal_expr() || matches!(variable(side), Some("any" | "callable"));
    match part {
        Expr::BinOp(union) => is_no_type(&union.left) || is_no_type(&union.right),
        // A private attribute is not assumed to exist at run time.
        Expr::Attribute(attribute) => attribute.attr.starts_with('_'),
        Expr::Subscript(generic) => !is_known_generic(first_name(&generic.value), imports),
        other => other.is_call_expr(),
    }
}

/// Whether `name` is known to accept type arguments, or is a module whose types do.
fn is_known_generic(name: &str, imports: &[ImportItem]) -> bool {
    let has_generics =
        |import: &ImportItem| matches!(import.module(), "typing" | "collections" | "collections.abc" | "re");
    matches!(name, "list" | "dict" | "set" | "frozenset" | "tuple" | "type")
        || imports.iter().any(|import| import.bound_name() == name && has_generics(import))
}

/// Whether the statement is `if TYPE_CHECKING:` without further branches.
fn is_for_type_checkers(statement: &Stmt) -> bool {
    let Stmt::If(branch) = statement else { return false };
    last_name(&branch.test) == "TYPE_CHECKING" && branch.elif_else_clauses.is_empty()
}

fn is_future_import(statement: &Stmt) -> bool {
    is_import(statement) && ImportItem::of(statement).iter().all(ImportItem::is_future)
}
