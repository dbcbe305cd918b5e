//! Finds out how a class gives values to its attributes: which statements set them, and from which other values.
//!
//! A *setter* here is a statement of a constructor that sets an attribute, not a method. A value is given if the caller
//! of the constructor can choose it freely.

use std::collections::BTreeSet;

use python::{
    scope::StatementFacts,
    syntax::{Nodes, last_name, variable},
};
use ruff_python_ast::{Expr, ExprCall, Stmt, StmtFunctionDef};

use super::{
    effects::{changed_values, container_of, with_containers},
    independent::object_of,
    outline::Outline,
};

const CONSTRUCTORS: [&str; 2] = ["__init__", "__post_init__"];

/// Conversions that do not restrict a value beyond its type. After `self.a = int(a)`, the caller can still give the
/// attribute any integer.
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

/// A value from which a constructor makes an attribute.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ValueSource<'a> {
    /// A parameter of the constructor.
    Parameter(&'a str),
    /// Another attribute of the object.
    Attribute(&'a str),
}

impl<'a> ValueSource<'a> {
    pub fn parameter(self) -> Option<&'a str> {
        match self {
            Self::Parameter(name) => Some(name),
            Self::Attribute(_) => None,
        }
    }
}

/// Returns the `name` of the expression `self.name` in a method.
pub(super) fn attribute_of<'a>(expression: &'a Expr, method: &StmtFunctionDef) -> Option<&'a str> {
    let attribute = expression.as_attribute_expr()?;
    let is_of_object = variable(&attribute.value)? == object_of(method)?.name().as_str();
    is_of_object.then_some(&attribute.attr)
}

/// Returns the targets of an assignment, each with its value. In `a, b = pair`, the tuple `a, b` stays one target.
fn assignments(node: &Stmt) -> Vec<(&Expr, &Expr)> {
    match node {
        Stmt::Assign(assign) => match (&assign.targets[..], &*assign.value) {
            ([Expr::Tuple(targets)], Expr::Tuple(values)) => targets.iter().zip(values).collect(),
            (targets, value) => targets.iter().map(|target| (target, value)).collect(),
        },
        Stmt::AnnAssign(assign) => assign.value.iter().map(|value| (&*assign.target, &**value)).collect(),
        _ => Vec::new(),
    }
}

/// Returns the statements that set or fill an attribute, in the constructors of a class and of its ancestors.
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
    /// Counts the places in the statement that set or change the attribute, or a part of it.
    pub fn times_changed(&self, attribute: &str) -> usize {
        let changed = changed_values(&Nodes::of([self.node])).into_iter().flat_map(with_containers);
        changed.filter(|value| attribute_of(value, self.constructor) == Some(attribute)).count()
    }

    /// Returns the values that the statement, or one inside it, assigns to the attribute.
    fn values(&self, attribute: &str) -> Vec<&'a Expr> {
        let pairs = Nodes::of([self.node]).statements.into_iter().flat_map(assignments);
        let to_attribute = pairs.filter(|(target, _)| attribute_of(target, self.constructor) == Some(attribute));
        to_attribute.map(|(_, value)| value).collect()
    }

    /// Returns the value that the statement always assigns to the attribute. Returns `None` if the statement is no
    /// plain assignment, but for example an `if`.
    pub fn only_value(&self, attribute: &str) -> Option<&'a Expr> {
        let is_assignment = !assignments(self.node).is_empty();
        if is_assignment { self.values(attribute).pop() } else { None }
    }

    /// Whether the constructor assigns to this variable.
    pub fn binds(&self, name: &str) -> bool {
        let mut names = self.constructor.body.iter().flat_map(|node| StatementFacts::of(node).bound_names);
        names.any(|bound| bound == name)
    }

    /// Returns the names of the constructor's parameters, without `self`.
    fn parameters(&self) -> impl Iterator<Item = &'a str> {
        self.constructor.parameters.iter().skip(1).map(|parameter| parameter.name().as_str())
    }

    /// Returns the parameters and the other attributes from which the statement makes the attribute.
    pub fn sources(&self, attribute: &str) -> BTreeSet<ValueSource<'a>> {
        let nodes = self.only_value(attribute).map_or_else(|| Nodes::of([self.node]), Nodes::of_expression);

        let mut sources = BTreeSet::new();
        for expression in nodes.expressions {
            if let Some(other) = attribute_of(expression, self.constructor)
                && other != attribute
            {
                sources.insert(ValueSource::Attribute(other));
            }

            let Some(name) = variable(expression) else { continue };
            if self.parameters().any(|parameter| parameter == name) {
                sources.insert(ValueSource::Parameter(name));
            } else if self.binds(name) {
                // A local variable may be made from any parameter.
                sources.extend(self.parameters().map(ValueSource::Parameter));
            }
        }
        sources
    }

    /// Whether the statement ties the attribute to no other value. It then only sets a start value, or takes whatever
    /// the caller gives.
    pub fn leaves_free(&self, attribute: &str) -> bool {
        if self.sources(attribute).is_empty() {
            return true;
        }

        let values = match &assignments(self.node)[..] {
            // In `self.x, self.y = point`, the attribute is as free as the unpacked value.
            [(Expr::Tuple(_), unpacked)] => vec![*unpacked],
            _ => self.values(attribute),
        };
        let only_assigns = values.len() == self.times_changed(attribute);

        // If one of the values is the caller's, the others are defaults.
        only_assigns && values.iter().any(|value| self.is_given(value, 0))
    }

    /// Whether the caller of the constructor can choose this value freely. `variables_followed` counts the variables
    /// that were replaced by their assigned values on the way here.
    fn is_given(&self, value: &Expr, variables_followed: usize) -> bool {
        let is_given = |inner: &Expr| self.is_given(inner, variables_followed);
        match value {
            Expr::Name(name) => self.is_variable_given(&name.id, variables_followed),
            // `given or default`
            Expr::BoolOp(choice) => choice.op.is_or() && is_given(&choice.values[0]),
            Expr::If(choice) => is_given(&choice.body) || is_given(&choice.orelse),
            Expr::Attribute(field) => is_given(&field.value),
            Expr::Subscript(item) => is_given(&item.value),
            Expr::Call(call) => {
                let called = last_name(value);
                let is_lookup =
                    matches!(called, "get" | "pop" | "copy") && container_of(&call.func).is_some_and(is_given);
                let is_conversion =
                    || CONVERSIONS.contains(&called) && call.arguments.args.first().is_some_and(is_given);
                is_lookup || is_conversion()
            }
            _ => false,
        }
    }

    /// A variable that the constructor assigns is given if all its values are. Only one level of assignments is
    /// followed, so that `a = int(a)` does not recurse forever.
    fn is_variable_given(&self, name: &str, variables_followed: usize) -> bool {
        let pairs = self.constructor.body.iter().flat_map(assignments);
        let mut assigned = pairs.filter(|(target, _)| variable(target) == Some(name)).peekable();
        if variables_followed > 0 || assigned.peek().is_none() {
            return self.parameters().any(|parameter| parameter == name);
        }
        assigned.all(|(_, value)| self.is_given(value, variables_followed + 1))
    }

    /// Returns the attribute that holds a parameter as it is, such as `size` after `self.size = parameter`.
    pub fn holder_of(&self, parameter: &str) -> Option<&'a str> {
        let pairs = self.constructor.body.iter().flat_map(assignments);
        let mut holders = pairs.filter(|(_, value)| variable(value) == Some(parameter));
        holders.find_map(|(target, _)| attribute_of(target, self.constructor))
    }

    /// Whether a subclass chooses the value of this parameter, instead of passing on that of its own caller. An example
    /// is `super().__init__(side, side)`.
    pub fn is_chosen_by_subclass(&self, outline: &Outline, class: usize, parameter: &str) -> bool {
        let Some(position) = self.constructor.parameters.index(parameter) else { return false };

        // The constructor of the nearest subclass is the one that calls this constructor.
        let constructors = outline.lineage(class).filter_map(|ancestor| outline.constructor(ancestor));
        let of_subclasses = constructors.take_while(|constructor| !std::ptr::eq(*constructor, self.constructor));
        let Some(caller) = of_subclasses.last() else { return false };

        let expressions = Nodes::of(&caller.body).expressions.into_iter();
        let mut calls = expressions.filter(|call| last_name(call) == "__init__").filter_map(Expr::as_call_expr);
        calls.any(|call| chooses_argument(call, parameter, position))
    }
}

/// Whether a call of `__init__` decides the value of the parameter at `position`. It does if it passes something other
/// than a variable, or a variable that it also passes for another parameter.
fn chooses_argument(call: &ExprCall, parameter: &str, position: usize) -> bool {
    // `Base.__init__(self, a)` passes `self` as an argument, and `super().__init__(a)` does not.
    let is_through_super = container_of(&call.func).is_some_and(Expr::is_call_expr);
    let argument_position = if is_through_super { position.saturating_sub(1) } else { position };
    let Some(argument) = call.arguments.find_argument_value(parameter, argument_position) else { return false };
    let Some(name) = variable(argument) else { return true };

    let arguments = call.arguments.args.iter().chain(call.arguments.keywords.iter().map(|keyword| &keyword.value));
    arguments.filter(|other| variable(other) == Some(name)).count() > 1
}

/// Returns two of these attributes that a method keeps consistent with each other, such as a list and its length.
pub(super) fn linked_pair<'a>(outline: &Outline<'_, 'a>, class: usize, attributes: &[&str]) -> Option<[&'a str; 2]> {
    if attributes.len() < 2 {
        return None;
    }

    let methods = outline.statements_of_lineage(class).filter_map(Stmt::as_function_def_stmt);
    methods.filter(|method| !CONSTRUCTORS.contains(&method.name.as_str())).find_map(|method| {
        let nodes = Nodes::of(&method.body);
        let attribute_in =
            |expression: &'a Expr| attribute_of(expression, method).filter(|name| attributes.contains(name));
        derived_pair(&nodes, attribute_in).or_else(|| counter_and_collection(&nodes, attribute_in))
    })
}

/// Finds an assignment such as `self.size = len(self.items)`, and returns its target and its source. `attribute_in`
/// returns the name of an expression that is one of the attributes in question.
fn derived_pair<'a>(nodes: &Nodes<'a>, attribute_in: impl Fn(&'a Expr) -> Option<&'a str>) -> Option<[&'a str; 2]> {
    for (target, value) in nodes.statements.iter().copied().flat_map(assignments) {
        let Some(assigned) = attribute_in(target) else { continue };
        let read = Vec::from_iter(Nodes::of_expression(value).expressions.into_iter().filter_map(&attribute_in));

        // `self.health = self.max_health` only resets a value. An attribute that is made from its own earlier value
        // does not follow from the other attribute either.
        let is_reset = attribute_in(value).is_some();
        if is_reset || read.contains(&assigned) {
            continue;
        }
        if let Some(source) = read.first() {
            return Some([assigned, source]);
        }
    }
    None
}

/// Finds a method that has both `self.count += 1` and `self.items.append(item)`, and returns these two attributes.
fn counter_and_collection<'a>(
    nodes: &Nodes<'a>,
    attribute_in: impl Fn(&'a Expr) -> Option<&'a str>,
) -> Option<[&'a str; 2]> {
    let counter = nodes.statements.iter().find_map(|node| attribute_in(&node.as_aug_assign_stmt()?.target))?;

    let adds_entry = |expression: &&Expr| matches!(last_name(expression), "append" | "add" | "insert");
    let mut additions = nodes.expressions.iter().copied().filter(adds_entry).filter_map(Expr::as_call_expr);
    let collection = additions.find_map(|call| attribute_in(container_of(&call.func)?))?;

    (counter != collection).then_some([counter, collection])
}
