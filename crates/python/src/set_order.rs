//! Rewrites a program so that it goes through its sets in the opposite order. If a result changes, it exposes an order
//! that Python does not promise.
//!
//! No hash seed reorders a set of integers, and `set` itself cannot be changed. So each expression whose items are taken
//! one by one is passed through a function of the sandbox. That function reverses a set, and returns any other value as
//! it is. All lines keep their numbers.

use foldhash::HashSet;
use ruff_python_ast::{self as ast, Expr, Operator, Stmt};
use ruff_text_size::{Ranged, TextRange};

use crate::{
    AllowedImports, Module, Statement,
    editing::{edited, rewritten},
    imports_of,
    syntax::{Nodes, last_name, variable},
};

/// The runner's `set_order.py` adds this builtin.
const REVERSE: &str = "__reversed_set__";

/// These functions and methods take the items of their first argument in order.
#[rustfmt::skip]
const ITERATE_FIRST: &[&str] = &[
    "Counter", "OrderedDict", "accumulate", "batched", "combinations", "combinations_with_replacement", "cycle", "deque",
    "dict", "enumerate", "extend", "extendleft", "fromkeys", "groupby", "islice", "iter", "join",
    "list", "mode", "multimode", "pairwise", "permutations", "sorted", "sum", "tuple", "update",
];

/// These do so with their second argument.
const ITERATE_SECOND: &[&str] =
    &["array", "dropwhile", "filter", "filterfalse", "nlargest", "nsmallest", "reduce", "starmap", "takewhile"];

/// These do so with all their arguments.
const ITERATE_ALL: &[&str] = &["chain", "product", "zip", "zip_longest"];

/// These also go through the sets inside their arguments.
const ITERATE_DEEPLY: &[&str] = &["dumps", "format", "from_iterable", "repr", "str"];

/// Returns the rewritten program. It stays as it is if it does not parse.
pub fn with_reversed_sets(program: &str) -> String {
    rewritten(program, |module| {
        let nodes = Nodes::of_module(module);
        let own_names = OwnNames::of(module, &nodes);
        let expressions = || nodes.expressions.iter().copied();

        // `{name=}` also prints the source of its expression, which therefore must stay.
        let fields = expressions().flat_map(fields_of).filter(|field| field.debug_text.is_some());
        let quoted = Vec::from_iter(fields.map(Ranged::range));

        let mut edits = Vec::new();
        let mut surround = |node: &Expr, before: &str, after: &str| {
            if quoted.iter().any(|field| field.contains_range(node.range())) {
                return;
            }
            // A keyword may stand directly before the node, as in `in{1, 2}`.
            let follows_word = program[..node.start().to_usize()].ends_with(char::is_alphanumeric);
            edits.push((TextRange::empty(node.start()), [if follows_word { " " } else { "" }, before].concat()));
            edits.push((TextRange::empty(node.end()), after.to_owned()));
        };

        let opening = format!("{REVERSE}((");
        let of_statements = nodes.statements.iter().copied().filter_map(iterated_by_statement);
        let of_expressions = expressions().flat_map(|expression| iterated_by(expression, &own_names));
        for iterated in of_statements.chain(of_expressions).filter(|iterated| may_be_set(iterated)) {
            surround(iterated, &opening, "))");
        }

        let printed = expressions().flat_map(|expression| printed_by(expression, &own_names));
        for whole in printed.filter(|whole| !whole.is_literal_expr() && !is_only_an_argument(whole)) {
            surround(whole, &opening, "), True)");
        }

        for function in expressions().filter_map(mapped_function).filter(|function| !own_names.has(function)) {
            surround(function, "(lambda __items__: ", &format!("({REVERSE}(__items__)))"));
        }
        edited(program, edits)
    })
}

/// The callables of the program itself. They must get a set as it is, and their own loops are rewritten.
struct OwnNames<'a> {
    variables: HashSet<&'a str>,
    methods: HashSet<&'a str>,
}

impl<'a> OwnNames<'a> {
    fn of(module: &'a Module, nodes: &Nodes<'a>) -> Self {
        let classes = nodes.statements.iter().filter_map(|statement| statement.as_class_def_stmt());
        let members = classes.flat_map(|class| &class.body).filter_map(Stmt::as_function_def_stmt);
        let methods: HashSet<&str> = members.map(|method| method.name.as_str()).collect();

        let mut variables = HashSet::default();
        for facts in module.statements.iter().map(Statement::facts) {
            variables.extend(facts.bound_names.iter().map(|name| &**name));
            // A local name does not count if the same statement also uses the builtin, or if it is that of a method.
            let locals = facts.local_names.iter().map(|name| &**name);
            variables.extend(locals.filter(|name| !facts.builtins.contains(*name) && !methods.contains(name)));
        }
        for (imported, _) in nodes.statements.iter().flat_map(|node| imports_of(node, &AllowedImports::all())) {
            variables.remove(imported);
        }
        Self { variables, methods }
    }

    fn has(&self, callee: &Expr) -> bool {
        match callee {
            // The first argument of `set.update(a, b)` is the object itself.
            Expr::Attribute(method) if variable(&method.value) == Some("set") => true,
            Expr::Attribute(method) => self.methods.contains(method.attr.as_str()) && !method.value.is_literal_expr(),
            _ => self.variables.contains(last_name(callee)),
        }
    }
}

fn fields_of(expression: &Expr) -> impl Iterator<Item = &ast::InterpolatedElement> {
    let texts = expression.as_f_string_expr().into_iter();
    texts.flat_map(|text| text.value.elements()).filter_map(|element| element.as_interpolation())
}

fn may_be_set(expression: &Expr) -> bool {
    let is_sequence = expression.is_list_expr() || expression.is_tuple_expr();
    !is_sequence && !expression.is_literal_expr() && !is_only_an_argument(expression)
}

/// These forms cannot always be put in parentheses.
fn is_only_an_argument(expression: &Expr) -> bool {
    expression.is_generator_expr() || expression.is_starred_expr()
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
fn iterated_by<'a>(expression: &'a Expr, own_names: &OwnNames) -> Vec<&'a Expr> {
    match expression {
        Expr::ListComp(ast::ExprListComp { generators, .. })
        | Expr::SetComp(ast::ExprSetComp { generators, .. })
        | Expr::Generator(ast::ExprGenerator { generators, .. }) => generators.iter().map(|it| &it.iter).collect(),
        Expr::DictComp(comprehension) => comprehension.generators.iter().map(|it| &it.iter).collect(),
        Expr::Starred(starred) if starred.ctx.is_load() => vec![&starred.value],
        Expr::YieldFrom(yielded) => vec![&yielded.value],
        Expr::Call(call) => iterated_by_call(call, own_names),
        _ => Vec::new(),
    }
}

/// Returns the direct parts of an expression that it goes through at any depth, as it does to make a text of them.
fn printed_by<'a>(expression: &'a Expr, own_names: &OwnNames) -> Vec<&'a Expr> {
    match expression {
        Expr::BinOp(formatting) if formatting.op == Operator::Mod && formatting.left.is_string_literal_expr() => {
            vec![&formatting.right]
        }
        Expr::FString(_) => fields_of(expression).map(|field| &*field.expression).collect(),
        Expr::Call(call) if ITERATE_DEEPLY.contains(&last_name(expression)) && !own_names.has(&call.func) => {
            call.arguments.args.iter().collect()
        }
        _ => Vec::new(),
    }
}

fn iterated_by_call<'a>(call: &'a ast::ExprCall, own_names: &OwnNames) -> Vec<&'a Expr> {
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

    if own_names.has(&call.func) { Vec::new() } else { iterated.iter().collect() }
}

/// Returns the `list` of `map(list, sets)`.
fn mapped_function(expression: &Expr) -> Option<&Expr> {
    let call = expression.as_call_expr().filter(|call| last_name(&call.func) == "map")?;
    let [function, _] = &call.arguments.args[..] else { return None };
    (!function.is_call_expr() && matches!(last_name(function), "join" | "list" | "tuple")).then_some(function)
}
