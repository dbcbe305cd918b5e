//! Finds the dicts that a function sorts before it returns them. Their order is part of what the function does, so a
//! result with another order is wrong.

use ruff_python_ast::{Expr, Stmt};

use super::simplify::split_items;
use crate::{
    literals::{Literal, repr::next_token},
    syntax::{Nodes, assignment, function, last_name, variable},
    with_module,
};

/// The way from a result to one of its parts. An empty path means the result itself.
pub(super) type ResultPath = Vec<PathStep>;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum PathStep {
    /// Leads to the item of a tuple with this index.
    Item(usize),
    /// Leads to the value of the key with this `repr`.
    Field(String),
}

/// The search for sorted dicts goes at most this deep through variables and nested tuples or dicts.
const MAX_DEPTH: usize = 6;

/// Returns the paths at which every result of the function `name` has a sorted dict. Results that are written as
/// literals, as in `return {}`, are left out.
pub(super) fn paths(code: &str, name: &str) -> Vec<ResultPath> {
    // Skip parsing if the code cannot be sorting anything, which is the usual case.
    if !code.contains("sort") && !code.contains("most_common") {
        return Vec::new();
    }

    let common_paths = with_module(code, |module| {
        let statements = &function(module, name)?.body;
        let body = FunctionBody { nodes: Nodes::of(statements) };
        let in_inner_functions = Nodes::of(statements.iter().filter(|statement| statement.is_function_def_stmt()));
        let is_inner =
            |statement: &Stmt| in_inner_functions.statements.iter().any(|inner| std::ptr::eq(*inner, statement));

        let outer_statements = body.nodes.statements.iter().filter(|statement| !is_inner(statement));
        let results = outer_statements.filter_map(|statement| statement.as_return_stmt()?.value.as_deref());
        let computed_results = results.filter(|result| Literal::of(result).is_none());
        computed_results.map(|result| body.paths_in(result, 0)).reduce(intersection)
    });
    common_paths.ok().flatten().unwrap_or_default()
}

fn intersection(mut paths: Vec<ResultPath>, others: Vec<ResultPath>) -> Vec<ResultPath> {
    paths.retain(|path| others.contains(path));
    paths
}

/// The body of a function, in which variables are followed to their values.
struct FunctionBody<'a> {
    nodes: Nodes<'a>,
}

impl<'a> FunctionBody<'a> {
    /// Returns the value of the last assignment to the variable `name`.
    fn last_value(&self, name: &str) -> Option<&'a Expr> {
        let mut assignments = self.nodes.statements.iter().copied().filter_map(assignment);
        let (_, value) = assignments.rfind(|(target, _)| *target == name)?;
        Some(value)
    }

    /// Returns the paths from `value` to the sorted dicts in it.
    fn paths_in(&self, value: &Expr, depth: usize) -> Vec<ResultPath> {
        if depth > MAX_DEPTH {
            return Vec::new();
        }
        if self.is_sorted_dict(value) {
            return vec![ResultPath::new()];
        }

        let paths_through = |step: PathStep, part: &Expr| {
            self.paths_in(part, depth + 1).into_iter().map(move |rest| [vec![step.clone()], rest].concat())
        };
        match value {
            Expr::Name(name) => match self.last_value(&name.id) {
                Some(assigned) => self.paths_in(assigned, depth + 1),
                None => Vec::new(),
            },
            Expr::Tuple(tuple) => {
                tuple.iter().enumerate().flat_map(|(index, item)| paths_through(PathStep::Item(index), item)).collect()
            }
            Expr::Dict(dict) => {
                let mut paths = Vec::new();
                for item in dict {
                    if let Some(key) = item.key.as_ref().and_then(Literal::of) {
                        paths.extend(paths_through(PathStep::Field(key.source()), &item.value));
                    }
                }
                paths
            }
            _ => Vec::new(),
        }
    }

    fn is_sorted_dict(&self, value: &Expr) -> bool {
        match value {
            Expr::DictComp(comprehension) => self.is_sorted(&comprehension.generators[0].iter, 0),
            Expr::Call(call) if matches!(last_name(value), "dict" | "OrderedDict") => {
                call.arguments.args.first().is_some_and(|pairs| self.is_sorted(pairs, 0))
            }
            Expr::Name(name) => self.is_filled_in_order(&name.id),
            _ => false,
        }
    }

    /// Whether the only entries of the dict `name` come from a loop over sorted items that does nothing else.
    fn is_filled_in_order(&self, name: &str) -> bool {
        let Some(initial_value) = self.last_value(name) else { return false };
        let is_empty_literal = initial_value.as_dict_expr().is_some_and(|dict| dict.is_empty());
        if !is_empty_literal && last_name(initial_value) != "OrderedDict" {
            return false;
        }

        let sets_entry = |statement: &Stmt| {
            let target = statement.as_assign_stmt().and_then(|assign| assign.targets.first()?.as_subscript_expr());
            target.is_some_and(|entry| variable(&entry.value) == Some(name))
        };
        if self.nodes.statements.iter().filter(|statement| sets_entry(statement)).count() != 1 {
            return false;
        }

        let mut loops = self.nodes.statements.iter().filter_map(|statement| statement.as_for_stmt());
        loops.any(|for_loop| {
            let only_sets_entry = matches!(&for_loop.body[..], [only] if sets_entry(only));
            only_sets_entry && self.is_sorted(&for_loop.iter, 0)
        })
    }

    /// Whether the order of `items` comes from sorting.
    fn is_sorted(&self, items: &Expr, depth: usize) -> bool {
        let is_sorted_source = |source: &Expr| depth < MAX_DEPTH && self.is_sorted(source, depth + 1);
        match items {
            Expr::Call(call) => match last_name(items) {
                "sorted" | "most_common" => true,
                "reversed" | "list" | "enumerate" | "zip" => call.arguments.args.first().is_some_and(is_sorted_source),
                _ => false,
            },
            Expr::Subscript(subscript) => subscript.slice.is_slice_expr() && is_sorted_source(&subscript.value),
            Expr::ListComp(comprehension) => is_sorted_source(&comprehension.generators[0].iter),
            Expr::Generator(generator) => is_sorted_source(&generator.generators[0].iter),
            Expr::Name(name) => {
                self.is_sorted_in_place(&name.id) || self.last_value(&name.id).is_some_and(is_sorted_source)
            }
            _ => false,
        }
    }

    fn is_sorted_in_place(&self, name: &str) -> bool {
        let mut methods = self.nodes.expressions.iter().filter_map(|expression| expression.as_attribute_expr());
        methods.any(|method| &method.attr == "sort" && variable(&method.value) == Some(name))
    }
}

/// Follows `path` into a `repr`, and returns the keys of the dict there in their order. Returns `None` if there is no
/// dict.
pub(super) fn keys<'a>(repr: &'a str, path: &[PathStep]) -> Option<Vec<&'a str>> {
    let items = split_items(repr)?;
    match path {
        [] if repr.starts_with('{') => items.into_iter().map(|item| split_entry(item).map(|(key, _)| key)).collect(),
        [] => None,
        [PathStep::Item(index), rest @ ..] => keys(items.get(*index)?, rest),
        [PathStep::Field(wanted_key), rest @ ..] => {
            let (_, value) = items.into_iter().filter_map(split_entry).find(|(key, _)| key == wanted_key)?;
            keys(value, rest)
        }
    }
}

/// Splits `key: value` at its first colon outside of strings.
fn split_entry(text: &str) -> Option<(&str, &str)> {
    let mut colon = 0;
    while !text[colon..].starts_with(':') {
        colon += next_token(&text[colon..])?.len();
    }
    Some((&text[..colon], text[colon + 1..].trim_start()))
}
