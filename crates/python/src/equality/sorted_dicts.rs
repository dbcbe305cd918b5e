//! Finds the dicts that a function sorts before it returns them. Their order is part of what it does.

use ruff_python_ast::{Expr, Stmt};

use super::split;
use crate::{
    literals::{Literal, repr::next_token},
    presentation::syntax::{Nodes, assignment, function, last_name, variable},
    with_module,
};

/// The way from a result to one of its parts.
pub(super) type Place = Vec<Step>;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Step {
    /// To the item with this index.
    Item(usize),
    /// To the value of the key with this `repr`.
    Field(String),
}

/// So many variables and brackets are followed.
const MAX_DEPTH: usize = 6;

/// The places at which every result of the function has a sorted dict, unless that is written as a literal.
pub(super) fn places(code: &str, name: &str) -> Vec<Place> {
    if !code.contains("sort") && !code.contains("most_common") {
        return Vec::new();
    }
    let found = with_module(code, |module| {
        let body = &function(module, name)?.body;
        let inner = Nodes::of(body.iter().filter(|it| it.is_function_def_stmt())).statements;
        let nodes = Nodes::of(body);
        let own = nodes.statements.iter().filter(|it| !inner.iter().any(|inner| std::ptr::eq(*inner, **it)));
        let results = own.filter_map(|it| it.as_return_stmt()?.value.as_deref()).filter(|it| Literal::of(it).is_none());
        let each = results.map(|result| Body(&nodes).places(result, 0));
        each.reduce(|all, next| all.into_iter().filter(|place| next.contains(place)).collect())
    });
    found.ok().flatten().unwrap_or_default()
}

#[derive(Clone, Copy)]
struct Body<'a>(&'a Nodes<'a>);

impl<'a> Body<'a> {
    fn last_value(self, name: &str) -> Option<&'a Expr> {
        self.0.statements.iter().copied().filter_map(assignment).rfind(|it| it.0 == name).map(|it| it.1)
    }

    fn places(self, value: &Expr, depth: usize) -> Vec<Place> {
        let inside = |step: Step, part: &Expr| {
            self.places(part, depth + 1).into_iter().map(move |rest| [vec![step.clone()], rest].concat())
        };
        match value {
            _ if depth > MAX_DEPTH => Vec::new(),
            _ if self.is_sorted_dict(value) => vec![Place::new()],
            Expr::Name(name) => self.last_value(&name.id).map_or(Vec::new(), |it| self.places(it, depth + 1)),
            Expr::Tuple(tuple) => tuple.iter().enumerate().flat_map(|(at, it)| inside(Step::Item(at), it)).collect(),
            Expr::Dict(dict) => {
                let fields = dict.iter().filter_map(|it| Some((Literal::of(it.key.as_ref()?)?.source(), &it.value)));
                fields.flat_map(|(key, it)| inside(Step::Field(key), it)).collect()
            }
            _ => Vec::new(),
        }
    }

    fn is_sorted_dict(self, value: &Expr) -> bool {
        match value {
            Expr::DictComp(it) => self.is_sorted(&it.generators[0].iter, 0),
            Expr::Call(call) if matches!(last_name(value), "dict" | "OrderedDict") => {
                call.arguments.args.first().is_some_and(|pairs| self.is_sorted(pairs, 0))
            }
            Expr::Name(name) => self.is_filled_in_order(&name.id),
            _ => false,
        }
    }

    /// Whether the only entries of a dict come from a loop over sorted items that does nothing else.
    fn is_filled_in_order(self, name: &str) -> bool {
        let fills = |statement: &Stmt| {
            let target = statement.as_assign_stmt().and_then(|it| it.targets.first()?.as_subscript_expr());
            target.is_some_and(|it| variable(&it.value) == Some(name))
        };
        let mut loops = self.0.statements.iter().filter_map(|it| it.as_for_stmt());
        self.last_value(name)
            .is_some_and(|it| it.as_dict_expr().is_some_and(|it| it.is_empty()) || last_name(it) == "OrderedDict")
            && self.0.statements.iter().filter(|it| fills(it)).count() == 1
            && loops.any(|it| matches!(&it.body[..], [only] if fills(only)) && self.is_sorted(&it.iter, 0))
    }

    fn is_sorted(self, items: &Expr, depth: usize) -> bool {
        let follows = |inner: &Expr| depth < MAX_DEPTH && self.is_sorted(inner, depth + 1);
        match items {
            Expr::Call(call) => match last_name(items) {
                "sorted" | "most_common" => true,
                "reversed" | "list" | "enumerate" | "zip" => call.arguments.args.first().is_some_and(follows),
                _ => false,
            },
            Expr::Subscript(it) => it.slice.is_slice_expr() && follows(&it.value),
            Expr::ListComp(it) => follows(&it.generators[0].iter),
            Expr::Generator(it) => follows(&it.generators[0].iter),
            Expr::Name(name) => {
                let mut methods = self.0.expressions.iter().filter_map(|it| it.as_attribute_expr());
                methods.any(|it| &it.attr == "sort" && variable(&it.value) == Some(&name.id))
                    || self.last_value(&name.id).is_some_and(follows)
            }
            _ => false,
        }
    }
}

/// The keys of the dict at a place of a `repr`, in their order. `None` if there is no dict.
pub(super) fn keys<'a>(repr: &'a str, place: &[Step]) -> Option<Vec<&'a str>> {
    let Some((step, rest)) = place.split_first() else {
        return split(repr).filter(|_| repr.starts_with('{'))?.into_iter().map(|it| Some(entry(it)?.0)).collect();
    };
    let items = split(repr)?;
    let part = match step {
        Step::Item(at) => *items.get(*at)?,
        Step::Field(key) => items.into_iter().filter_map(entry).find(|it| it.0 == key)?.1,
    };
    keys(part, rest)
}

/// Splits `key: value`.
fn entry(text: &str) -> Option<(&str, &str)> {
    let mut at = 0;
    while !text[at..].starts_with(':') {
        at += next_token(&text[at..])?.len();
    }
    Some((&text[..at], text[at + 1..].trim_start()))
}
