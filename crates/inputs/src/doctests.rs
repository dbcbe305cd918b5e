//! Finds the calls of a function that its own docstring shows. Their arguments are natural and valid.

use foldhash::HashMap;
use python::{literals::Literal, with_module};
use ruff_python_ast::{
    self as ast, Expr, Stmt,
    visitor::{self, Visitor},
};

use crate::Input;

/// The calls of the function `name` in the examples of its docstring, if all their arguments are literals or variables
/// that hold one.
pub fn doctest_inputs(code: &str, name: &str, parameters: &[String]) -> Vec<Input> {
    let docstring = with_module(code, |module| {
        let first = module.statements.last()?.node.as_function_def_stmt()?.body.first()?;
        Some(first.as_expr_stmt()?.value.as_string_literal_expr()?.value.to_string())
    });
    let mut finder = CallFinder { name, parameters, variables: HashMap::default(), inputs: Vec::new() };
    for example in docstring.ok().flatten().unwrap_or_default().split(">>> ").skip(1) {
        let continued = example.lines().skip(1).map_while(|line| line.trim().strip_prefix("... "));
        let source = example.lines().take(1).chain(continued).collect::<Vec<_>>().join("\n");
        // An example that does not parse is left out.
        let _ = with_module(&source, |module| module.statements.iter().for_each(|it| finder.visit_stmt(it.node)));
    }
    finder.inputs
}

struct CallFinder<'f> {
    name: &'f str,
    parameters: &'f [String],
    /// The values that earlier examples assigned. `None` for those that are no literals.
    variables: HashMap<String, Option<Literal>>,
    inputs: Vec<Input>,
}

impl CallFinder<'_> {
    fn value_of(&self, expression: &Expr) -> Option<Literal> {
        Literal::of(expression).or_else(|| self.variables.get(expression.as_name_expr()?.id.as_str())?.clone())
    }

    fn input_of(&self, call: &ast::ExprCall) -> Option<Input> {
        let name = match &*call.func {
            Expr::Attribute(attribute) => &attribute.attr.id,
            function => &function.as_name_expr()?.id,
        };
        let (by_position, others) = self.parameters.split_at_checked(call.arguments.args.len())?;
        let mut arguments = Vec::new();
        for (parameter, value) in by_position.iter().zip(&call.arguments.args) {
            arguments.push((parameter.clone(), self.value_of(value)?));
        }
        for parameter in others {
            if let Some(keyword) = call.arguments.find_keyword(parameter) {
                arguments.push((parameter.clone(), self.value_of(&keyword.value)?));
            }
        }
        (name == self.name).then_some(Input(arguments))
    }
}

impl<'a> Visitor<'a> for CallFinder<'_> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        visitor::walk_stmt(self, statement);
        if let Stmt::Assign(assign) = statement
            && let [Expr::Name(name)] = &assign.targets[..]
        {
            self.variables.insert(name.id.to_string(), self.value_of(&assign.value));
        }
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        self.inputs.extend(expression.as_call_expr().and_then(|call| self.input_of(call)));
        visitor::walk_expr(self, expression);
    }
}
