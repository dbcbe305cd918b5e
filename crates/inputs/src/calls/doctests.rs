//! Scans the examples in a docstring, which start with `>>>`, together with their expected output.

use std::mem;

use python::with_module;
use records::Origin;
use ruff_python_ast::{Expr, Stmt, visitor::Visitor};

use super::{
    expectation::{self, ExpectedValue},
    scan::Scanner,
};

impl Scanner {
    pub fn read_doctests(&mut self, docstring: &str) {
        if !docstring.contains(">>> ") {
            return;
        }

        // Examples see only the globals, and each has a source of its own.
        let local_scopes = self.names.scopes.split_off(1);
        let outer_source = mem::take(&mut self.names.source);
        let outer_origin = mem::replace(&mut self.origin, Origin::Doctest);

        self.in_scope(|scanner| docstring.split(">>> ").skip(1).for_each(|example| scanner.read_example(example)));

        self.names.scopes.extend(local_scopes);
        self.names.source = outer_source;
        self.origin = outer_origin;
    }

    /// Reads the text after one `>>>`. It has a line of code, any further lines that start with `...`, and the output.
    fn read_example(&mut self, example: &str) {
        let continued = example.lines().skip(1).map_while(|line| line.trim().strip_prefix("... "));
        let source = example.lines().take(1).chain(continued).collect::<Vec<_>>().join("\n");
        self.names.source.clone_from(&source);

        // An example that does not parse is left out.
        let _ = with_module(&source, |module| {
            module.statements.iter().for_each(|statement| self.visit_stmt(statement.node));
            if let Some(Stmt::Expr(last)) = module.statements.last().map(|statement| statement.node) {
                self.expect_output(&last.value, example.lines().skip(source.lines().count()));
            }
        });
    }

    /// Notes what the expression `subject` should print. That output ends at the first blank one of the `lines`.
    fn expect_output<'t>(&mut self, subject: &Expr, lines: impl Iterator<Item = &'t str>) {
        let output = Vec::from_iter(lines.map(str::trim).take_while(|line| !line.is_empty())).join("\n");
        // The subject may be a comparison such as `f(1) == 2`, which has the expected result itself.
        if output == "True" {
            return self.expect_all(expectation::of_condition(subject));
        }

        // Output that is no expression, such as a traceback, is ignored.
        let _ = with_module(&output, |module| {
            if let [only] = &module.statements[..]
                && let Stmt::Expr(printed) = only.node
            {
                self.names.source.clone_from(&output);
                self.expect_all(vec![(subject, ExpectedValue::EqualTo(&printed.value))]);
            }
        });
    }
}
