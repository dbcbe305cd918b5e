//! Rewrites a program so that it goes through its sets in the opposite order. If a result changes, it exposes an order
//! that Python does not promise.
//!
//! No hash seed reorders a set of integers, and `set` itself cannot be changed. So each expression whose items are taken
//! one by one is passed through a function of the sandbox. That function reverses a set, and returns any other value as
//! it is. All lines keep their numbers.

use ruff_python_ast::{self as ast, Expr, Operator, Stmt};
use ruff_text_size::{Ranged, TextRange};

use crate::{
    Module,
    presentation::syntax::{Nodes, edited, last_name, rewritten},
};

/// The runner's `set_order.py` adds this builtin.
const REVERSE: &str = "__reversed_set__";

/// These functions and methods take the items of their first argument in order.
#[rustfmt::skip]
const ITERATE_FIRST: &[&str] = &[
    "Counter", "OrderedDict", "accumulate", "batched", "combinations", "combinations_with_replacement", "cycle", "deque",
    "dict", "enumerate", "extend", "extendleft", "from_iterable", "fromkeys", "groupby", "islice", "iter", "join",
    "list", "mode", "multimode", "pairwise", "permutations", "repr", "sorted", "str", "sum", "tuple", "update",
];

/// These do so with their second argument.
const ITERATE_SECOND: &[&str] =
    &["array", "dropwhile", "filter", "filterfalse", "nlargest", "nsmallest", "reduce", "starmap", "takewhile"];

/// These do so with all their arguments.
const ITERATE_ALL: &[&str] = &["chain", "format", "product", "zip", "zip_longest"];

/// Returns the rewritten program. It stays as it is if it does not parse.
pub fn with_reversed_sets(program: &str) -> String {
    rewritten(program, |module| {
        let nodes = Nodes::of_module(module);
        let of_statements = nodes.statements.iter().copied().filter_map(iterated_by_statement);
        let of_expressions = nodes.expressions.iter().flat_map(|expression| iterated_by(expression, module));

        let mut edits = Vec::new();
        let mut surround = |node: &Expr, before: String, after: String| {
            edits.push((TextRange::empty(node.start()), before));
            edits.push((TextRange::empty(node.end()), after));
        };
        for iterated in of_statements.chain(of_expressions).filter(|iterated| may_be_set(iterated)) {
            surround(iterated, format!(" {REVERSE}(("), "))".to_owned());
        }
        for function in nodes.expressions.iter().filter_map(|expression| mapped_builtin(expression)) {
            surround(function, "(lambda __items__: ".to_owned(), format!("({REVERSE}(__items__)))"));
        }
        edited(program, edits)
    })
}

fn may_be_set(expression: &Expr) -> bool {
    let is_other = matches!(expression, Expr::List(_) | Expr::Tuple(_) | Expr::Generator(_) | Expr::Starred(_));
    !is_other && !expression.is_literal_expr()
}

fn iterated_by_statement(statement: &Stmt) -> Option<&Expr> {
    let takes_items = |target: &Expr| match target {
        Expr::Subscript(item) => item.slice.is_slice_expr(),
        other => other.is_tuple_expr() || other.is_list_expr(),
    };
    match statement {
        Stmt::For(for_loop) => Some(&for_loop.iter),
        Stmt::Assign(assign) if assign.targets.iter().all(takes_items) => Some(&assign.value),
        Stmt::AugAssign(assign) if assign.op == Operator::Add => Some(&assign.value),
        _ => None,
    }
}

/// Returns the direct parts of an expression whose items it takes in order.
fn iterated_by<'a>(expression: &'a Expr, module: &Module) -> Vec<&'a Expr> {
    match expression {
        Expr::ListComp(ast::ExprListComp { generators, .. })
        | Expr::SetComp(ast::ExprSetComp { generators, .. })
        | Expr::DictComp(ast::ExprDictComp { generators, .. })
        | Expr::Generator(ast::ExprGenerator { generators, .. }) => generators.iter().map(|it| &it.iter).collect(),
        Expr::Starred(starred) if starred.ctx.is_load() => vec![&starred.value],
        Expr::YieldFrom(yielded) => vec![&yielded.value],
        Expr::BinOp(formatting) if formatting.op == Operator::Mod && formatting.left.is_string_literal_expr() => {
            formatting.right.as_tuple_expr().map_or(vec![&formatting.right], |values| values.iter().collect())
        }
        Expr::FString(text) => {
            // `{name=}` also prints the source of the expression.
            let fields = text.value.elements().filter_map(|element| element.as_interpolation());
            fields.filter(|field| field.debug_text.is_none()).map(|field| &*field.expression).collect()
        }
        Expr::Call(call) => iterated_by_call(call, module),
        _ => Vec::new(),
    }
}

fn iterated_by_call<'a>(call: &'a ast::ExprCall, module: &Module) -> Vec<&'a Expr> {
    let name = last_name(&call.func);
    let arguments = &call.arguments.args[..];

    let iterated = match (&*call.func, arguments) {
        (Expr::Attribute(method), []) if name == "pop" => return vec![&method.value],
        (_, [_]) if matches!(name, "max" | "min" | "array") => arguments,
        (_, [first, ..]) if ITERATE_FIRST.contains(&name) => std::slice::from_ref(first),
        (_, [_, second, ..]) if ITERATE_SECOND.contains(&name) => std::slice::from_ref(second),
        (_, [_function, iterables @ ..]) if name == "map" => iterables,
        _ if ITERATE_ALL.contains(&name) => arguments,
        _ => return Vec::new(),
    };

    // A function of the program must get the set itself. Its own loops are rewritten.
    if module.source.contains(&format!("def {name}(")) { Vec::new() } else { iterated.iter().collect() }
}

/// Returns the `list` of `map(list, sets)`.
fn mapped_builtin(expression: &Expr) -> Option<&Expr> {
    let call = expression.as_call_expr().filter(|call| last_name(&call.func) == "map")?;
    let [function, _] = &call.arguments.args[..] else { return None };
    (!function.is_call_expr() && matches!(last_name(function), "join" | "list" | "tuple")).then_some(function)
}
