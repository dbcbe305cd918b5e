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
        let outer_circumstances = mem::take(&mut self.circumstances);

        self.in_scope(|scanner| docstring.split(">>> ").skip(1).for_each(|example| scanner.read_example(example)));

        self.names.scopes.extend(local_scopes);
        self.names.source = outer_source;
        self.origin = outer_origin;
        self.circumstances = outer_circumstances;
    }

    /// Reads the text after one `>>>`. It has a line of code, any further lines that start with `...`, and the output.
    fn read_example(&mut self, example: &str) {
        let continued = example.lines().skip(1).map_while(|line| line.trim().strip_prefix("... "));
        let source = example.lines().take(1).chain(continued).collect::<Vec<_>>().join("\n");
        self.names.source.clone_from(&source);

        let output_lines = example.lines().skip(source.lines().count()).map(str::trim);
        let output = Vec::from_iter(output_lines.take_while(|line| !line.is_empty())).join("\n");
        // A comment may be a directive such as `+SKIP`, or say that the output varies. `...` stands for any text.
        let is_exact = !source.contains(" #") && !output.contains(" #") && !output.contains("...");

        let parsed = with_module(&source, |module| {
            for (position, statement) in module.statements.iter().enumerate() {
                let has_output = !output.is_empty() && position + 1 == module.statements.len();
                match statement.node {
                    // A call with an output is there to show it, and prepares nothing.
                    Stmt::Expr(last) if has_output => {
                        self.read_statement(statement.node);
                        self.expect_output(&last.value, &output, is_exact);
                    }
                    other => self.visit_stmt(other),
                }
            }
        });
        // An example that does not parse is left out, but may have prepared something.
        self.circumstances.are_unusual |= parsed.is_err();
    }

    /// Notes what the expression `subject` should print.
    fn expect_output(&mut self, subject: &Expr, output: &str, is_exact: bool) {
        // The subject may be a comparison such as `f(1) == 2`, which has the expected result itself.
        if output == "True" {
            return self.expect_all(expectation::of_condition(subject), is_exact);
        }

        // Output that is no expression, such as a traceback, is ignored.
        let _ = with_module(output, |module| {
            if let [only] = &module.statements[..]
                && let Stmt::Expr(printed) = only.node
            {
                output.clone_into(&mut self.names.source);
                self.expect_all(vec![(subject, ExpectedValue::EqualTo(&printed.value))], is_exact);
            }
        });
    }
}
