//! Finds the calls of a function that its own docstring shows. Their arguments are natural and valid.

use ruff_python_ast::{
    self as ast, Expr,
    visitor::{self, Visitor},
};

use crate::{Input, literals::Literal, with_module};

/// The calls of the function `name` in the lines of `code` that start with `>>>`, if all their arguments are literals.
pub fn doctest_inputs(code: &str, name: &str, parameters: &[String]) -> Vec<Input> {
    let mut finder = CallFinder { name, parameters, inputs: Vec::new() };
    for line in code.lines().filter_map(|line| line.trim().strip_prefix(">>> ")).filter(|line| line.contains(name)) {
        // A statement of several lines does not parse, and is left out.
        let _ = with_module(line, |module| module.statements.iter().for_each(|it| finder.visit_stmt(it.node)));
    }
    finder.inputs
}

struct CallFinder<'f> {
    name: &'f str,
    parameters: &'f [String],
    inputs: Vec<Input>,
}

impl CallFinder<'_> {
    fn input_of(&self, call: &ast::ExprCall) -> Option<Input> {
        let name = match &*call.func {
            Expr::Attribute(attribute) => &attribute.attr.id,
            function => &function.as_name_expr()?.id,
        };
        let (by_position, others) = self.parameters.split_at_checked(call.arguments.args.len())?;
        let mut arguments = Vec::new();
        for (parameter, value) in by_position.iter().zip(&call.arguments.args) {
            arguments.push((parameter.clone(), Literal::of(value)?));
        }
        for parameter in others {
            if let Some(keyword) = call.arguments.find_keyword(parameter) {
                arguments.push((parameter.clone(), Literal::of(&keyword.value)?));
            }
        }
        (name == self.name).then_some(Input(arguments))
    }
}

impl<'a> Visitor<'a> for CallFinder<'_> {
    fn visit_expr(&mut self, expression: &'a Expr) {
        self.inputs.extend(expression.as_call_expr().and_then(|call| self.input_of(call)));
        visitor::walk_expr(self, expression);
    }
}
