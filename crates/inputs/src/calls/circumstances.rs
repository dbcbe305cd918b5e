//! Decides whether a test says what a function itself must return.
//!
//! A test that patches something, prepares some state, or is expected to fail says something else. So only a plain test
//! is trusted: one that assigns variables and asserts, in a straight line or in loops.

use foldhash::HashSet;
use python::syntax::{Nodes, first_name, last_name, variable};
use ruff_python_ast::{self as ast, Expr, Stmt, name::Name};

/// With these words, a file changes the conditions of tests that do not mention it.
const FILE_WIDE_SETUP: [&str; 6] = ["autouse", "pytestmark", "setUpModule", "setup_function", "setup_module", "marks="];

/// The methods of a test class that run before its tests.
const SETUP_METHODS: [&str; 5] = ["setUp", "setUpClass", "setup", "setup_class", "setup_method"];

/// What the code before the current place means for an expectation.
#[derive(Clone, Default)]
pub(super) struct Circumstances {
    /// Whether something may have changed how the function behaves, or whether the expectation must hold.
    pub are_unusual: bool,
    /// The variables that a call has received. If they hold containers, their values may no longer be the known ones.
    passed_variables: HashSet<Name>,
}

impl Circumstances {
    pub fn of_file(source: &str) -> Self {
        Self { are_unusual: FILE_WIDE_SETUP.iter().any(|word| source.contains(word)), ..Self::default() }
    }

    /// A class may inherit a setup from any base that is not `TestCase` itself.
    pub fn enter_class(&mut self, class: &ast::StmtClassDef) {
        let methods = class.body.iter().filter_map(Stmt::as_function_def_stmt);
        let mut setup = methods.filter(|it| SETUP_METHODS.contains(&it.name.as_str())).flat_map(|it| &it.body);

        self.are_unusual |= !class.decorator_list.is_empty()
            || class.bases().iter().any(|base| !matches!(last_name(base), "TestCase" | "object"))
            || setup.any(|statement| !is_plain(statement));
    }

    /// `cases` are the parameters to which `parametrize` gives values. Any other one is a fixture.
    pub fn enter_test(&mut self, test: &ast::StmtFunctionDef, is_case: impl Fn(&str) -> bool) {
        let is_fixture = |name: &str| name != "self" && !is_case(name);
        self.are_unusual |= !test.name.starts_with("test")
            || test.decorator_list.iter().any(|decorator| last_name(&decorator.expression) != "parametrize")
            || test.parameters.iter().any(|parameter| is_fixture(parameter.name()));
    }

    /// Notes the variables that a call receives. Returns whether an earlier call has received one that `is_container`.
    pub fn pass_arguments(&mut self, call: &ast::ExprCall, is_container: impl Fn(&Expr) -> bool) -> bool {
        if is_assertion(call) {
            return false;
        }

        let arguments = call.arguments.iter_source_order().map(|argument| argument.value());
        let parts = arguments.chain([&*call.func]).flat_map(|argument| Nodes::of_expression(argument).expressions);
        let containers =
            parts.filter(|part| part.is_name_expr() || part.is_attribute_expr()).filter(|it| is_container(it));
        let names: HashSet<Name> = containers.map(|container| last_name(container).into()).collect();

        let is_reused = !self.passed_variables.is_disjoint(&names);
        self.passed_variables.extend(names);
        is_reused
    }

    /// Notes that a variable has got a new value.
    pub fn assign(&mut self, name: &str) {
        self.passed_variables.remove(name);
    }
}

/// Whether a statement, without the statements inside it, leaves the conditions of a test as they are.
pub(super) fn is_plain(statement: &Stmt) -> bool {
    let is_variable = |target: &Expr| match target {
        Expr::Attribute(attribute) => variable(&attribute.value) == Some("self"),
        other => !other.is_subscript_expr(),
    };
    match statement {
        // `patcher = patch(…).start()` is no plain assignment.
        Stmt::Assign(assign) => assign.targets.iter().all(is_variable) && last_name(&assign.value) != "start",
        Stmt::Expr(expression) => expression.value.as_call_expr().is_none_or(is_assertion),
        Stmt::With(with) => with.items.iter().all(|item| last_name(&item.context_expr) == "subTest"),
        Stmt::If(_) | Stmt::While(_) | Stmt::Try(_) | Stmt::Match(_) | Stmt::Delete(_) | Stmt::Return(_) => false,
        Stmt::AugAssign(assign) => is_variable(&assign.target),
        _ => true,
    }
}

/// Whether a statement concerns only the statements inside it: it expects an exception, or guards a script.
pub(super) fn is_self_contained(statement: &Stmt) -> bool {
    match statement {
        Stmt::With(_) => true,
        Stmt::If(choice) => {
            choice.test.as_compare_expr().is_some_and(|it| variable(it.first_operand()) == Some("__name__"))
        }
        _ => false,
    }
}

/// Whether a call only checks or prints. Adding to `sys.path` is how tests find their project.
pub(super) fn is_assertion(call: &ast::ExprCall) -> bool {
    let name = last_name(&call.func);
    name.starts_with("assert")
        || matches!(name, "approx" | "len" | "print" | "raises")
        || first_name(&call.func) == "sys"
}

/// Whether an assertion allows a larger difference than usual, or asks for something else than an equal value.
pub(super) fn has_own_tolerance(assertion: &Expr) -> bool {
    let calls = Nodes::of_expression(assertion).expressions.into_iter().filter_map(Expr::as_call_expr);
    calls.into_iter().any(|call| match last_name(&call.func) {
        "approx" => call.arguments.len() > 1,
        "assertAlmostEqual" => call.arguments.len() > 2,
        _ => false,
    })
}
