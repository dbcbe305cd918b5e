//! Scans a file scope by scope: its top level, then its classes, functions and docstrings.

use python::Module;
use records::Origin;
use ruff_python_ast::{
    Stmt, StmtClassDef, StmtFunctionDef,
    statement_visitor::{self, StatementVisitor},
    visitor::Visitor,
};
use ruff_text_size::Ranged;

use super::{
    file::{CalleeParameter, CalleeSignature, FileCalls},
    parametrize::ParametrizedCases,
    scan::{Scanner, last_name},
    value::{StaticValue, joined},
};

impl FileCalls {
    /// Reads the file at `path` of a repository. `secrets` are strings that must not be copied into any input. A
    /// literal that contains one counts as an unknown value.
    pub fn of(module: &Module, path: &str, is_test: bool, secrets: &[String]) -> Self {
        let origin = if is_test { Origin::Test } else { Origin::CallSite };
        let mut scanner = Scanner::new(module.source, path, origin, secrets);

        let body = || module.statements.iter().map(|statement| statement.node);
        body().for_each(|statement| scanner.visit_stmt(statement));
        scanner.read_definitions(module, body(), None);

        let sets_up_folder = path.ends_with("conftest.py") && module.source.contains("autouse");
        Self { sets_up_folder, ..scanner.finish() }
    }
}

/// Collects the functions, the classes and the possible docstrings of one scope.
#[derive(Default)]
struct DefinitionCollector<'a> {
    statements: Vec<&'a Stmt>,
}

impl<'a> StatementVisitor<'a> for DefinitionCollector<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(_) | Stmt::ClassDef(_) | Stmt::Expr(_) => self.statements.push(statement),
            _ => statement_visitor::walk_stmt(self, statement),
        }
    }
}

impl Scanner {
    /// Reads the definitions of a scope. They are read after its other statements, because a function also sees names
    /// that are bound below it. If the scope is the body of a class, `class` is the name of that class.
    fn read_definitions<'a>(&mut self, module: &Module, body: impl Iterator<Item = &'a Stmt>, class: Option<&str>) {
        let mut definitions = DefinitionCollector::default();
        body.for_each(|statement| definitions.visit_stmt(statement));

        for statement in definitions.statements {
            match statement {
                Stmt::FunctionDef(function) => self.read_function(module, function, class),
                Stmt::ClassDef(class) => self.read_class(module, class),
                Stmt::Expr(expression) if let Some(docstring) = expression.value.as_string_literal_expr() => {
                    self.read_doctests(docstring.value.to_str());
                }
                _ => {}
            }
        }
    }

    /// Reads a class. Its methods see the known attributes of the class as variables `self.name`.
    fn read_class(&mut self, module: &Module, class: &StmtClassDef) {
        let outer_circumstances = self.circumstances.clone();
        self.circumstances.enter_class(class);

        let attributes = self.in_scope(|scanner| scanner.visit_body(&class.body));
        let name = if self.names.is_at_top_level() { class.name.as_str() } else { "<local>" };

        self.in_scope(|scanner| {
            for (attribute, value) in attributes.into_iter().filter(|(_, value)| *value != StaticValue::Unknown) {
                scanner.names.bind(&joined("self", &attribute), value);
            }
            scanner.read_definitions(module, class.body.iter(), Some(name));
        });
        self.circumstances = outer_circumstances;
    }

    fn read_function(&mut self, module: &Module, function: &StmtFunctionDef, class: Option<&str>) {
        let outer_caller = self.caller.clone();
        let outer_origin = self.origin;

        // The calls in a nested function count as calls of the outermost one.
        let is_outermost = outer_caller.is_empty();
        if is_outermost {
            self.caller = joined(class.unwrap_or_default(), &function.name).as_str().into();
            self.file.functions.insert(self.caller.to_string(), signature_of(module, function, class));
        }
        if function.name.starts_with("test_") {
            self.origin = Origin::Test;
        }

        // The body is read once for each case of the longest `parametrize`, or just once if there is none.
        let decorators = function.decorator_list.iter();
        let case_lists: Vec<_> =
            decorators.filter_map(|decorator| ParametrizedCases::of(&decorator.expression, &self.names)).collect();
        let case_numbers: Vec<usize> =
            (0..case_lists.iter().map(ParametrizedCases::count).max().unwrap_or(1)).collect();
        let outer_circumstances = self.circumstances.clone();
        self.circumstances.enter_test(function, |name| case_lists.iter().any(|cases| cases.has(name)));

        let at_start = self.circumstances.clone();
        let locals = self.in_scope(|scanner| {
            scanner.repeat(&case_numbers, |scanner, number| {
                scanner.circumstances.clone_from(&at_start);
                scanner.bind_parameters(function, class, is_outermost);
                case_lists.iter().for_each(|cases| cases.bind(number, &mut scanner.names));
                scanner.visit_body(&function.body);
            });
            scanner.read_definitions(module, function.body.iter(), None);
        });

        // The later methods of a test class see the attributes that its setup has set.
        if matches!(function.name.as_str(), "setUp" | "setup_method") {
            for (name, value) in locals.into_iter().filter(|(name, _)| name.starts_with("self.")) {
                self.names.bind(&name, value);
            }
        }

        self.caller = outer_caller;
        self.origin = outer_origin;
        self.circumstances = outer_circumstances;
    }

    fn bind_parameters(&mut self, function: &StmtFunctionDef, class: Option<&str>, is_outermost: bool) {
        for (position, parameter) in function.parameters.iter().enumerate() {
            let value = match class {
                Some(class) if position == 0 && !is_static(function) => StaticValue::Instance(self.names.global(class)),
                _ if is_outermost => StaticValue::Parameter(parameter.name().id.clone()),
                _ => StaticValue::Unknown,
            };
            self.names.bind(parameter.name(), value);
        }
    }
}

fn is_static(method: &StmtFunctionDef) -> bool {
    method.decorator_list.iter().any(|decorator| last_name(&decorator.expression) == "staticmethod")
}

fn signature_of(module: &Module, function: &StmtFunctionDef, class: Option<&str>) -> CalleeSignature {
    let declared = &function.parameters;
    // A caller passes no argument for `self` or `cls`.
    let implicit = usize::from(class.is_some() && !is_static(function));
    let max_positional = (declared.posonlyargs.len() + declared.args.len()).saturating_sub(implicit);

    let mut parameters = Vec::new();
    for parameter in declared.iter_non_variadic_params().skip(implicit) {
        parameters
            .push(CalleeParameter { name: parameter.name().to_string(), is_required: parameter.default.is_none() });
    }

    let may_be_variadic = class.is_none() && declared.vararg.is_some();
    let variadic =
        if may_be_variadic { python::Variadic::of(&module.source[function.range], &function.name) } else { None };
    let is_variadic = variadic.is_some();
    if let Some(variadic) = variadic {
        parameters.insert(max_positional, CalleeParameter { name: variadic.name, is_required: false });
    }

    CalleeSignature { line: module.line(function.name.start()), parameters, max_positional, is_variadic }
}
