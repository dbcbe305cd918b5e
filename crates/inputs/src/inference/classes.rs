//! The classes and type aliases that a program defines, for parameters whose annotation names one.

use python::{
    literals::Literal,
    presentation::syntax::{assignment, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt, StmtClassDef};

use super::{
    evaluate::Evaluator,
    graph::{Part, Trait, Value},
    kind::Kind,
};

impl<'a> Evaluator<'a> {
    /// Remembers a top-level statement if it may define a type.
    pub fn add_own_type(&mut self, statement: &'a Stmt) {
        let alias = assignment(statement).filter(|(_, value)| value.is_subscript_expr() || value.is_bin_op_expr());
        let name = statement.as_class_def_stmt().map(|class| class.name.as_str()).or(alias.map(|(name, _)| name));
        self.own_types.extend(name.map(|name| (name, statement)));
    }

    /// Adds the evidence that a value has the program's type `name`. Returns false if rules cannot build that type.
    pub fn declare_own_type(&mut self, value: Value, name: &str, weight: u32) -> bool {
        // It is out of the table meanwhile, because a type may contain itself.
        let Some((name, statement)) = self.own_types.remove_entry(name) else { return false };
        let is_known = match statement {
            Stmt::ClassDef(class) => self.declare_instance(value, class, weight),
            _ => assignment(statement).inspect(|(_, aliased)| self.add_declared_type(value, aliased, weight)).is_some(),
        };
        self.own_types.insert(name, statement);
        is_known
    }

    fn declare_instance(&mut self, value: Value, class: &StmtClassDef, weight: u32) -> bool {
        let has_base = |end: &str| class.bases().iter().any(|base| last_name(base).ends_with(end));
        let is_dataclass = |it: &Expr| last_name(it.as_call_expr().map_or(it, |call| &call.func)) == "dataclass";
        if has_base("Enum") {
            let members = class.body.iter().filter_map(assignment).filter(|(name, _)| !name.starts_with('_'));
            let facts = self.graph.facts(value);
            facts.constants =
                members.filter_map(|(name, _)| Literal::parse_with_code(&format!("{}.{name}", class.name))).collect();
            facts.traits.insert(Trait::Choice);
        } else if has_base("NamedTuple")
            || class.bases().is_empty() && class.decorator_list.iter().any(|it| is_dataclass(&it.expression))
        {
            let mut fields = Vec::new();
            for field in class.body.iter().filter_map(Stmt::as_ann_assign_stmt) {
                // A default such as `field(init=False)` stays.
                if let Some(name) =
                    variable(&field.target).filter(|_| field.value.as_deref().is_none_or(Expr::is_literal_expr))
                {
                    let part = self.graph.part(value, Part::Attribute(name.to_owned()));
                    self.add_declared_type(part, &field.annotation, weight);
                    fields.push((name.to_owned(), part));
                }
            }
            self.graph.facts(value).class = Some((class.name.to_string(), fields));
        } else {
            return false;
        }
        self.graph.vote(value, &[Kind::Object], weight);
        true
    }
}
