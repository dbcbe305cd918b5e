//! Finds the names whose values a statement changes directly, such as `table` in `table[1] = 2` or `table.append(3)`.
//!
//! That is no proof that other values stay as they are. The collector needs such a proof, and asks `on_import`.

use foldhash::HashSet;
use ruff_python_ast::{
    Expr, Stmt,
    visitor::{self, Visitor},
};

/// Returns the names whose values these statements change while their module is imported.
pub fn changed_names<'a>(statements: impl Iterator<Item = &'a Stmt>) -> HashSet<&'a str> {
    let mut visitor = ChangeVisitor::default();
    statements.for_each(|statement| visitor.visit_stmt(statement));
    visitor.names
}

#[derive(Default)]
struct ChangeVisitor<'a> {
    names: HashSet<&'a str>,
}

impl<'a> ChangeVisitor<'a> {
    /// Adds the variable with which an expression starts, such as the `a` of `a.b[c]`.
    fn add_variable_of(&mut self, expression: &'a Expr) {
        let mut part = expression;
        loop {
            match part {
                Expr::Attribute(attribute) => part = &attribute.value,
                Expr::Subscript(subscript) => part = &subscript.value,
                _ => break,
            }
        }

        if let Expr::Name(name) = part {
            self.names.insert(&name.id);
        }
    }
}

impl<'a> Visitor<'a> for ChangeVisitor<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            // The code of functions and methods runs later, when they are called.
            Stmt::FunctionDef(_) | Stmt::ClassDef(_) => return,
            // The code under `if __name__ == '__main__'` does not run when the module is imported.
            Stmt::If(if_statement) if is_main_check(&if_statement.test) => return,
            // A method call whose result is not used, such as `table.append(3)`, counts as a change of its object.
            Stmt::Expr(expression) => {
                if let Expr::Call(call) = &*expression.value
                    && let Expr::Attribute(method) = &*call.func
                {
                    self.add_variable_of(&method.value);
                }
            }
            _ => {}
        }
        visitor::walk_stmt(self, statement);
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            // An attribute or item that is not loaded is assigned or deleted.
            Expr::Attribute(attribute) if !attribute.ctx.is_load() => self.add_variable_of(&attribute.value),
            Expr::Subscript(subscript) if !subscript.ctx.is_load() => self.add_variable_of(&subscript.value),
            Expr::Lambda(_) => return,
            _ => {}
        }
        visitor::walk_expr(self, expression);
    }
}

/// Whether the test compares `__name__` with something, as `__name__ == '__main__'` does.
fn is_main_check(test: &Expr) -> bool {
    let Expr::Compare(comparison) = test else { return false };
    let is_module_name = |operand: &Expr| matches!(operand, Expr::Name(name) if name.id.as_str() == "__name__");
    comparison.operands.iter().any(is_module_name)
}
