//! How a class gives values to its attributes.

use std::collections::BTreeSet;

use ruff_python_ast::{Expr, Stmt, StmtFunctionDef};

use super::{
    effects::{changed_values, inner_value},
    independent::object_of,
    outline::{Member, Outline},
};
use crate::{
    presentation::syntax::{Nodes, last_name, variable},
    scope::StatementFacts,
};

const CONSTRUCTORS: [&str; 2] = ["__init__", "__post_init__"];
/// These functions can return every value of their type.
#[rustfmt::skip]
const CONVERSIONS: [&str; 17] = [
    "Decimal", "Fraction", "array", "asarray", "bool", "bytes", "copy", "deepcopy", "deque", "dict", "float", "frozenset",
    "int", "list", "set", "str", "tuple",
];

/// A top-level statement of a constructor that sets or fills an attribute.
pub(super) struct Setter<'a> {
    pub constructor: &'a StmtFunctionDef,
    pub node: &'a Stmt,
}

/// The name in `self.name`.
pub(super) fn attribute_of<'a>(expression: &'a Expr, method: &StmtFunctionDef) -> Option<&'a str> {
    let attribute = expression.as_attribute_expr()?;
    (variable(&attribute.value)? == object_of(method)?.name().as_str()).then_some(&attribute.attr)
}

/// The attributes that these nodes set or change, once for each place.
pub(super) fn changed_attributes<'a>(nodes: &Nodes<'a>, method: &StmtFunctionDef) -> Vec<&'a str> {
    let ways = changed_values(nodes).into_iter();
    let steps = ways.flat_map(|changed| std::iter::successors(Some(changed), |value| inner_value(value)));
    steps.filter_map(|step| attribute_of(step, method)).collect()
}

/// The targets of an assignment, each with its value. A tuple that is unpacked stays one target.
pub(super) fn assignments(node: &Stmt) -> Vec<(&Expr, &Expr)> {
    match node {
        Stmt::Assign(assign) => match (&assign.targets[..], &*assign.value) {
            ([Expr::Tuple(targets)], Expr::Tuple(values)) => targets.iter().zip(values).collect(),
            (targets, value) => targets.iter().map(|target| (target, value)).collect(),
        },
        Stmt::AnnAssign(assign) => assign.value.iter().map(|value| (&*assign.target, &**value)).collect(),
        _ => Vec::new(),
    }
}

/// The statements of the constructors of a class and its ancestors that concern an attribute.
pub(super) fn setters_of<'a>(outline: &Outline<'_, 'a>, class: usize, attribute: &str) -> Vec<Setter<'a>> {
    let members = outline.lineage(class).flat_map(|class| CONSTRUCTORS.map(|name| outline.own_member(class, name)));
    let mut setters = Vec::new();
    for constructor in members.flatten().filter_map(Stmt::as_function_def_stmt) {
        let statements = constructor.body.iter().map(|node| Setter { constructor, node });
        setters.extend(statements.filter(|setter| setter.times_changed(attribute) > 0));
    }
    setters
}

impl<'a> Setter<'a> {
    pub fn times_changed(&self, attribute: &str) -> usize {
        let changed = changed_attributes(&Nodes::of([self.node]), self.constructor);
        changed.into_iter().filter(|name| *name == attribute).count()
    }

    /// The values that it assigns to the attribute.
    pub fn values(&self, attribute: &str) -> Vec<&'a Expr> {
        let pairs = Nodes::of([self.node]).statements.into_iter().flat_map(assignments);
        let own = pairs.filter(|(target, _)| attribute_of(target, self.constructor) == Some(attribute));
        own.map(|(_, value)| value).collect()
    }

    /// The one value that it always assigns to the attribute.
    pub fn only_value(&self, attribute: &str) -> Option<&'a Expr> {
        self.values(attribute).pop().filter(|_| !assignments(self.node).is_empty())
    }

    /// Whether the constructor assigns to this variable.
    pub fn binds(&self, name: &str) -> bool {
        let mut names = self.constructor.body.iter().flat_map(|node| StatementFacts::of(node).bound_names);
        names.any(|bound| bound == name)
    }

    /// The parameters and the other attributes from which it makes the attribute. An attribute is written `.name`.
    pub fn sources(&self, attribute: &str) -> BTreeSet<String> {
        let nodes = self.only_value(attribute).map_or_else(|| Nodes::of([self.node]), Nodes::of_expression);
        let mut sources = self.sources_in(&nodes);
        sources.remove(&format!(".{attribute}"));
        sources
    }

    fn sources_in(&self, nodes: &Nodes) -> BTreeSet<String> {
        let parameters = Vec::from_iter(self.constructor.parameters.iter().skip(1).map(|own| own.name().to_string()));
        let mut sources = BTreeSet::new();
        for expression in &nodes.expressions {
            sources.extend(attribute_of(expression, self.constructor).map(|name| format!(".{name}")));
            match variable(expression).map(str::to_owned) {
                Some(name) if parameters.contains(&name) => _ = sources.insert(name),
                // A variable may be made from any parameter.
                Some(name) if self.binds(&name) => sources.extend(parameters.clone()),
                _ => {}
            }
        }
        sources
    }

    /// Whether the attribute only begins with a value, or takes whatever the caller gives.
    pub fn leaves_free(&self, attribute: &str) -> bool {
        let values = match &assignments(self.node)[..] {
            [(Expr::Tuple(_), unpacked)] => vec![*unpacked],
            _ => self.values(attribute),
        };
        let only_assigns = values.len() == self.times_changed(attribute);
        self.sources(attribute).is_empty() || only_assigns && self.has_given(&values, 0)
    }

    /// Whether one of the values is the caller's. The others are then defaults.
    fn has_given(&self, values: &[&Expr], depth: usize) -> bool {
        values.iter().any(|value| self.is_given(value, depth))
    }

    /// `depth` counts the variables on the way.
    fn is_given(&self, value: &Expr, depth: usize) -> bool {
        let is_given = |inner: &Expr| self.is_given(inner, depth);
        match value {
            Expr::Name(name) => {
                let is_parameter = self.constructor.parameters.iter().skip(1).any(|own| own.name().id == name.id);
                let pairs = self.constructor.body.iter().flat_map(assignments);
                let mut assigned = pairs.filter(|(target, _)| variable(target) == Some(&name.id)).peekable();
                if depth > 0 || assigned.peek().is_none() {
                    return is_parameter;
                }
                assigned.all(|(_, value)| self.is_given(value, depth + 1))
            }
            Expr::BoolOp(choice) => choice.op.is_or() && is_given(&choice.values[0]),
            Expr::If(choice) => self.has_given(&[&choice.body, &choice.orelse], depth),
            Expr::Attribute(field) => is_given(&field.value),
            Expr::Subscript(item) => is_given(&item.value),
            Expr::Call(call) => match (last_name(value), inner_value(&call.func)) {
                ("get" | "pop" | "copy", Some(owner)) if is_given(owner) => true,
                (name, _) => CONVERSIONS.contains(&name) && call.arguments.args.first().is_some_and(is_given),
            },
            _ => false,
        }
    }

    /// The attribute that holds a parameter as it is.
    pub fn holder_of(&self, parameter: &str) -> Option<&'a str> {
        let pairs = self.constructor.body.iter().flat_map(assignments);
        let mut holders = pairs.filter(|(_, value)| variable(value) == Some(parameter));
        holders.find_map(|(target, _)| attribute_of(target, self.constructor))
    }

    /// Whether a subclass chooses this parameter for its caller, as in `super().__init__(side, side)`.
    pub fn is_chosen_by_subclass(&self, outline: &Outline, class: usize, parameter: &str) -> bool {
        let Some(position) = self.constructor.parameters.index(parameter) else { return false };
        let constructors = outline.lineage(class).filter_map(|class| outline.constructor(class));
        let Some(caller) = constructors.take_while(|own| !std::ptr::eq(*own, self.constructor)).last() else {
            return false;
        };
        let expressions = Nodes::of(&caller.body).expressions.into_iter();
        let mut calls = expressions.filter(|call| last_name(call) == "__init__").filter_map(Expr::as_call_expr);
        calls.any(|call| {
            let is_super = inner_value(&call.func).is_some_and(Expr::is_call_expr);
            let argument = call.arguments.find_argument_value(parameter, position.saturating_sub(is_super.into()));
            let all = call.arguments.args.iter().chain(call.arguments.keywords.iter().map(|keyword| &keyword.value));
            argument.is_some_and(|own| {
                !own.is_name_expr() || all.filter(|other| variable(other) == variable(own)).count() > 1
            })
        })
    }
}

/// Two of these attributes that a method keeps in step, such as a list and its length.
pub(super) fn linked_pair<'a>(outline: &Outline<'_, 'a>, class: usize, attributes: &[&str]) -> Option<[&'a str; 2]> {
    let members = outline.lineage(class).flat_map(|class| &outline.classes[class].def.body);
    let methods =
        members.filter_map(Stmt::as_function_def_stmt).filter(|def| !CONSTRUCTORS.contains(&def.name.as_str()));
    for method in methods.take_while(|_| attributes.len() > 1) {
        let nodes = Nodes::of(&method.body);
        let own = |expression: &'a Expr| attribute_of(expression, method).filter(|name| attributes.contains(name));
        for (target, value) in nodes.statements.iter().copied().flat_map(assignments) {
            let Some(target) = own(target) else { continue };
            let read = Vec::from_iter(Nodes::of_expression(value).expressions.into_iter().filter_map(own));
            // `self.health = self.max_health` only resets a value, and one that reads itself has a life of its own.
            if let Some(source) = read.first().filter(|_| own(value).is_none() && !read.contains(&target)) {
                return Some([target, source]);
            }
        }
        let counted = nodes.statements.iter().find_map(|node| own(&node.as_aug_assign_stmt()?.target));
        let is_resize = |call: &&Expr| call.is_call_expr() && matches!(last_name(call), "append" | "add" | "insert");
        let mut resizes = nodes.expressions.iter().copied().filter(is_resize).filter_map(Expr::as_call_expr);
        let filled = resizes.find_map(|call| own(inner_value(&call.func)?));
        if let Some(pair) = counted.zip(filled).filter(|(counted, filled)| counted != filled) {
            return Some(pair.into());
        }
    }
    None
}

/// Whether the name is that of a value that differs between objects.
pub(super) fn is_attribute(outline: &Outline, class: usize, name: &str) -> bool {
    matches!(outline.member(class, name), Member::Attribute)
}
