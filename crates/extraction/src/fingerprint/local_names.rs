//! Finds the names that belong to one top-level statement or method, as opposed to the global names of its program.

use foldhash::{HashMap, HashSet};
use python::{scope::StatementFacts, syntax::Nodes};
use ruff_python_ast::{self as ast, Stmt};
use ruff_text_size::TextSize;

use super::globals::{defined_names, full_names};
use crate::unnamed_code::fields_in;

#[derive(Default)]
pub(super) struct LocalNames<'a> {
    /// The parameters and variables. They are written as numbers.
    pub variables: HashSet<String>,
    /// The full name of each name that an import inside the statement binds.
    pub imports: HashMap<&'a str, String>,
    pub inner_functions: Vec<&'a ast::StmtFunctionDef>,
    /// The offsets at which the statement names a field of a variable, such as the `price` of `row.price`.
    pub field_offsets: HashSet<TextSize>,
    /// The parameter `self` or `cls`, if the statement is a method.
    pub object: Option<&'a ast::ParameterWithDefault>,
}

impl<'a> LocalNames<'a> {
    pub fn of(node: &'a Stmt) -> Self {
        let facts = StatementFacts::of(node);
        let nodes = Nodes::of([node]);
        let imports: HashMap<_, _> = nodes.statements.iter().flat_map(|inner| full_names(inner)).collect();

        let is_global = |name: &str| facts.free_names.contains_key(name) || facts.builtins.contains(name);
        let mut variables: HashSet<&str> =
            facts.local_names.iter().map(|name| &**name).filter(|name| !is_global(name)).collect();

        // Imports keep their names. So do the members of a class, because they are read as attributes.
        let classes = nodes.statements.iter().filter_map(|inner| inner.as_class_def_stmt());
        let member_names = classes.flat_map(|class| &class.body).flat_map(defined_names);
        for name in member_names.chain(imports.keys().copied()) {
            variables.remove(name);
        }

        let first_parameter = node.as_function_def_stmt().and_then(|def| def.parameters.args.first());
        // The first statement of `nodes` is `node` itself.
        let inner_statements = &nodes.statements[1..];
        Self {
            field_offsets: fields_in(&nodes, &variables),
            variables: variables.into_iter().map(str::to_owned).collect(),
            imports,
            inner_functions: inner_statements.iter().filter_map(|inner| inner.as_function_def_stmt()).collect(),
            object: first_parameter.filter(|parameter| matches!(parameter.name().as_str(), "self" | "cls")),
        }
    }
}
