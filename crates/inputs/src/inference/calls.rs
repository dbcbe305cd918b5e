//! Collects what a call shows about the types of its arguments. Each sort of callee has its own handler: a function of
//! a module, a method, a builtin function, or a function of the program.

use ruff_python_ast::{self as ast, Expr, name::UnqualifiedName};

use super::{evaluate::Evaluator, graph::ValueId, kind::ValueKind};
use crate::topics::has_word;

impl<'a> Evaluator<'a> {
    /// Collects what a call shows about its arguments, and returns its result.
    pub fn result_of_call(&mut self, call: &'a ast::ExprCall) -> ValueId {
        let sources = &call.arguments.args;
        let arguments: Vec<ValueId> = sources.iter().map(|argument| self.value_of(argument)).collect();
        let keywords = self.keyword_values(call);

        // For `np.linalg.norm`, the root is `np`, and the rest is `.linalg.norm`.
        let path = &UnqualifiedName::from_expr(&call.func).map(|name| name.to_string()).unwrap_or_default();
        let (root, rest) = path.split_at(path.find('.').unwrap_or(path.len()));

        match &*call.func {
            // The root is imported, so it is replaced by its full name: `np` becomes `numpy`.
            callee if self.is_unbound(callee) && self.imports.contains_key(root) => {
                if let Some(argument) = sources.first() {
                    self.vote_operands_of_reduction(rest.trim_start_matches('.'), argument);
                }
                self.result_of_module_call(&[&self.imports[root], rest].concat(), &arguments)
            }
            // The root is neither a variable nor an import, as in `str.lower(text)`. It is treated like a module.
            Expr::Attribute(function) if self.is_unbound(&function.value) => {
                self.result_of_module_call(path, &arguments)
            }
            Expr::Attribute(method) => {
                let object = self.value_of(&method.value);
                self.add_columns_in_keywords(object, &keywords);
                self.vote_operands_of_reduction(&method.attr, &method.value);
                let result = self.result_of_method(object, &method.attr, &arguments, sources);
                self.call_key_function(object, &keywords);
                result
            }
            callee @ Expr::Name(name) if self.is_unbound(callee) => {
                let first = arguments.first().copied().unwrap_or_else(|| self.graph.new_value());
                let result = self.result_of_builtin(&name.id, first, &arguments, sources);
                self.call_key_function(first, &keywords);
                result
            }
            callee => {
                let function = self.value_of(callee);
                self.call(function, &arguments, &keywords)
            }
        }
    }

    /// Evaluates the keyword arguments of a call, and returns those that have a name.
    fn keyword_values(&mut self, call: &'a ast::ExprCall) -> Vec<(&'a str, ValueId)> {
        let mut keywords = Vec::new();
        for keyword in &call.arguments.keywords {
            let value = self.value_of(&keyword.value);
            if let Some(name) = &keyword.arg {
                keywords.push((name.as_str(), value));
            }
        }
        keywords
    }

    /// Records the columns of a data frame whose names occur in keyword arguments of its method, such as `by='day'`.
    fn add_columns_in_keywords(&mut self, object: ValueId, keywords: &[(&str, ValueId)]) {
        if !self.graph.may_be(object, ValueKind::Frame) {
            return;
        }
        for (keyword, column_names) in keywords {
            if has_word("by columns id_vars index on subset values", keyword) {
                self.add_columns(object, *column_names);
            }
        }
    }

    /// The argument `key` of functions such as `sorted` and `max` is called with each element of the collection.
    fn call_key_function(&mut self, collection: ValueId, keywords: &[(&str, ValueId)]) {
        if let Some((_, function)) = keywords.iter().find(|(name, _)| *name == "key") {
            let element = self.element_of(collection);
            self.call(*function, &[element], &[]);
        }
    }

    /// In `np.mean(a == b)` and `(a - b).sum()`, `a` and `b` are probably arrays.
    fn vote_operands_of_reduction(&mut self, function: &str, argument: &Expr) {
        if !has_word("all any mean median norm std sum", function) {
            return;
        }

        let mut operands = vec![argument];
        while let Some(operand) = operands.pop() {
            match operand {
                Expr::BinOp(operation) => operands.extend([&*operation.left, &*operation.right]),
                Expr::Compare(compare) => {
                    operands.extend(compare.comparators().iter().chain([compare.first_operand()]))
                }
                Expr::Name(name) if let Some(value) = self.names.get(name.id.as_str()) => {
                    self.graph.vote(*value, &[ValueKind::Array], 8);
                }
                _ => {}
            }
        }
    }
}
