//! What the syntax tree of a program says about the inputs that are worth trying.

use python::{AllowedImports, imports_of, with_module};
use ruff_python_ast::{
    ExceptHandler, Expr,
    visitor::{self, Visitor},
};

/// Functions whose names end like this look at the type of a value.
const TYPE_CHECKS: [&str; 6] = ["isinstance", "type", "hasattr", "getattr", "callable", "isscalar"];

#[derive(Default)]
pub struct ProgramFacts {
    /// Whether the program treats values of different types differently.
    pub checks_types: bool,
    /// Whether it calls `hash`, whose result for classes and functions depends on their address.
    pub has_hashes: bool,
    pub imports_pandas: bool,
}

impl ProgramFacts {
    pub fn of(program: &str) -> Self {
        let facts = with_module(program, |module| {
            let mut facts = Self::default();
            for statement in &module.statements {
                let mut imports = imports_of(statement.node, &AllowedImports::all()).into_iter();
                facts.imports_pandas |= imports.any(|(_, it)| it.full_name().split('.').next() == Some("pandas"));
                facts.visit_stmt(statement.node);
            }
            facts
        });
        facts.unwrap_or_default()
    }
}

impl<'a> Visitor<'a> for ProgramFacts {
    fn visit_expr(&mut self, expression: &'a Expr) {
        let name = match expression.as_call_expr().map(|call| &*call.func) {
            Some(Expr::Name(name)) => name.id.as_str(),
            Some(Expr::Attribute(attribute)) => attribute.attr.as_str(),
            _ => "",
        };
        self.checks_types |= TYPE_CHECKS.iter().any(|check| name.ends_with(check));
        self.has_hashes |= name.ends_with("hash");
        visitor::walk_expr(self, expression);
    }

    fn visit_except_handler(&mut self, handler: &'a ExceptHandler) {
        let ExceptHandler::ExceptHandler(clause) = handler;
        let class = clause.type_.as_deref().and_then(Expr::as_name_expr);
        self.checks_types |= class.is_some_and(|class| matches!(class.id.as_str(), "TypeError" | "AttributeError"));
        visitor::walk_except_handler(self, handler);
    }
}
