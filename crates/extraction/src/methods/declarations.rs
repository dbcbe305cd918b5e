//! Finds the statements in `__init__` that first set the attributes of an object.

use foldhash::HashMap;
use python::{
    scope::{Name, StatementFacts},
    syntax::{Nodes, assignment, variable},
};
use ruff_python_ast::{Expr, ParameterWithDefault, Stmt, StmtFunctionDef};

use super::independent::object_of;

/// A statement that first sets an attribute, in `__init__` or in the body of the class.
#[derive(Clone, Copy)]
pub(super) struct Declaration<'a> {
    pub node: &'a Stmt,
    pub annotation: Option<&'a Expr>,
    /// The assigned value. If a parameter of `__init__` is assigned, this is the default of that parameter.
    pub value: Option<&'a Expr>,
    /// Whether a parameter of `__init__` is assigned, as in `self.rate = rate`.
    pub is_parameter: bool,
    /// Whether every new object gets the same value: it is set without a condition, and reads neither the object nor a
    /// variable of `__init__`.
    pub is_fixed: bool,
}

/// Returns the declaration of each attribute that the `definition` of `__init__` assigns.
pub(super) fn declarations_in(definition: &Stmt) -> HashMap<&str, Declaration<'_>> {
    let Stmt::FunctionDef(def) = definition else { return HashMap::default() };
    let constructor = Constructor {
        def,
        object: object_of(def).map(|object| object.name().as_str()),
        statements: Nodes::of(&def.body).statements,
        variables: StatementFacts::of(definition).local_names,
    };

    let mut declarations = HashMap::default();
    for node in constructor.statements.iter().copied() {
        for (target, value) in targets_with_values(node) {
            if let Expr::Attribute(attribute) = target
                && variable(&attribute.value) == constructor.object
            {
                declarations.entry(attribute.attr.as_str()).or_insert_with(|| constructor.declaration(node, value));
            }
        }
    }
    declarations
}

/// Returns the first target of an assignment with its value, or each such pair of `a, b = 1, 2`. `a: int` has no value.
fn targets_with_values(node: &Stmt) -> Vec<(&Expr, Option<&Expr>)> {
    let (target, value) = match node {
        Stmt::Assign(assign) => (&assign.targets[0], Some(&*assign.value)),
        Stmt::AnnAssign(assign) => (&*assign.target, assign.value.as_deref()),
        _ => return Vec::new(),
    };

    match (target, value) {
        (Expr::Tuple(targets), Some(Expr::Tuple(values))) => targets.iter().zip(values.iter().map(Some)).collect(),
        _ => vec![(target, value)],
    }
}

/// The method `__init__` of a class.
struct Constructor<'a> {
    def: &'a StmtFunctionDef,
    /// The name of the parameter `self`.
    object: Option<&'a str>,
    /// All statements in the body, nested ones included.
    statements: Vec<&'a Stmt>,
    /// The parameters and local variables.
    variables: Vec<Name<'a>>,
}

impl<'a> Constructor<'a> {
    /// Describes the statement `node`, which assigns `value` to an attribute.
    fn declaration(&self, node: &'a Stmt, value: Option<&'a Expr>) -> Declaration<'a> {
        let parameter = value.and_then(|value| self.unchanged_parameter(value));
        let written_annotation = node.as_ann_assign_stmt().map(|assign| &*assign.annotation);
        let is_unconditional = self.def.body.iter().any(|statement| std::ptr::eq(statement, node));

        Declaration {
            node,
            annotation: written_annotation.or_else(|| parameter?.annotation()),
            value: parameter.map_or(value, |parameter| parameter.default()),
            is_parameter: parameter.is_some(),
            is_fixed: is_unconditional && !self.reads_object(node) && !self.reads_variable(node),
        }
    }

    /// If `value` is just the name of a parameter, returns that parameter, unless the constructor assigns another value
    /// to that parameter.
    fn unchanged_parameter(&self, value: &Expr) -> Option<&'a ParameterWithDefault> {
        let name = variable(value)?;
        let is_rebound = self.statements.iter().filter_map(|node| assignment(node)).any(|(bound, _)| bound == name);
        if is_rebound { None } else { self.def.parameters.find(name) }
    }

    /// Whether an assignment reads `self`. That is the case if `self` occurs more often than there are assigned
    /// attributes, such as the `self.a` in `self.a = 1`.
    fn reads_object(&self, node: &Stmt) -> bool {
        let expressions = Nodes::of([node]).expressions;
        let attributes = expressions.iter().filter_map(|expression| expression.as_attribute_expr());
        let target_count = attributes.filter(|attribute| attribute.ctx.is_store()).count();
        let object_count = expressions.iter().filter(|expression| variable(expression) == self.object).count();
        object_count > target_count
    }

    /// Whether a statement reads a parameter or variable of the constructor, other than `self`.
    fn reads_variable(&self, node: &Stmt) -> bool {
        // When the statement is analysed on its own, the variables of the constructor look like global names.
        let facts = StatementFacts::of(node);
        let mut reads = facts.global_reads().filter(|name| Some(*name) != self.object);
        reads.any(|name| self.variables.iter().any(|local| local == name))
    }
}
