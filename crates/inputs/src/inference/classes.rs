//! The classes and type aliases that a program defines, for parameters whose annotation names one.

use python::{
    literals::Literal,
    syntax::{assignment, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt, StmtClassDef};

use super::{
    evaluate::Evaluator,
    graph::{Component, ValueId},
    kind::ValueKind,
};

impl<'a> Evaluator<'a> {
    /// Remembers a top-level statement if it defines a class, or may be an alias such as `Row = list[int]`.
    pub fn remember_defined_type(&mut self, statement: &'a Stmt) {
        if let Stmt::ClassDef(class) = statement {
            self.defined_types.insert(class.name.as_str(), statement);
        } else if let Some((name, Expr::Subscript(_) | Expr::BinOp(_))) = assignment(statement) {
            self.defined_types.insert(name, statement);
        }
    }

    /// Adds the evidence that a value has the program's type `name`. Returns false if the program has no such
    /// type, or if no input of that type can be generated.
    pub fn add_defined_type(&mut self, value: ValueId, name: &str, weight: u32) -> bool {
        // The definition is taken out of the map while it is read, because a type may contain itself.
        let Some((name, statement)) = self.defined_types.remove_entry(name) else { return false };

        let can_be_built = if let Stmt::ClassDef(class) = statement {
            self.add_instance(value, class, weight)
        } else if let Some((_, aliased)) = assignment(statement) {
            self.add_declared_type(value, aliased, weight);
            true
        } else {
            false
        };

        self.defined_types.insert(name, statement);
        can_be_built
    }

    /// Adds the evidence that a value is an instance of the class. Only enums, named tuples and dataclasses can be built.
    fn add_instance(&mut self, value: ValueId, class: &StmtClassDef, weight: u32) -> bool {
        let has_base = |ending: &str| class.bases().iter().any(|base| last_name(base).ends_with(ending));
        if has_base("Enum") {
            self.graph.set_choices(value, enum_members(class));
        } else if has_base("NamedTuple") || is_plain_dataclass(class) {
            self.add_fields(value, class, weight);
        } else {
            return false;
        }

        self.graph.vote(value, &[ValueKind::Object], weight);
        true
    }

    fn add_fields(&mut self, value: ValueId, class: &StmtClassDef, weight: u32) {
        let mut fields = Vec::new();
        for field in class.body.iter().filter_map(Stmt::as_ann_assign_stmt) {
            let Some(name) = variable(&field.target) else { continue };
            // A field whose default is no literal, such as `field(init=False)`, gets no argument and keeps its default.
            if field.value.as_deref().is_some_and(|default| !default.is_literal_expr()) {
                continue;
            }

            let field_value = self.graph.component(value, Component::Attribute(name.to_owned()));
            self.add_declared_type(field_value, &field.annotation, weight);
            fields.push((name.to_owned(), field_value));
        }
        self.graph.facts(value).class = Some((class.name.to_string(), fields));
    }
}

/// Returns the members of an enum as code, such as `Color.RED`.
fn enum_members(class: &StmtClassDef) -> Vec<Literal> {
    let members = class.body.iter().filter_map(assignment).filter(|(name, _)| !name.starts_with('_'));
    members.filter_map(|(name, _)| Literal::parse_with_code(&format!("{}.{name}", class.name))).collect()
}

/// Whether the class is a dataclass that inherits no fields.
fn is_plain_dataclass(class: &StmtClassDef) -> bool {
    let is_dataclass =
        |decorator: &Expr| last_name(decorator.as_call_expr().map_or(decorator, |call| &call.func)) == "dataclass";
    class.bases().is_empty() && class.decorator_list.iter().any(|decorator| is_dataclass(&decorator.expression))
}
