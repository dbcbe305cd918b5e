//! Walks through the statements of one scope, keeps track of its variables, and records each call with its arguments.
//!
//! Nothing runs. A loop over known values is read once for each of them, and a variable that may have changed becomes
//! unknown. `definitions.rs` starts the scan of each scope.

use std::{mem, sync::Arc};

use foldhash::HashMap;
use python::{literals::Literal, syntax::first_name};
use records::Origin;
use ruff_python_ast::{
    self as ast, Expr, Stmt,
    name::Name,
    visitor::{self, Visitor},
};
use ruff_text_size::{Ranged, TextRange};

use super::{
    circumstances::{self, Circumstances},
    evaluate::Environment,
    expectation::{self, ExpectedValue},
    file::{FileCalls, UnboundCall, module_of, parent},
    value::{GlobalName, MAX_CALL_CHARS, StaticValue, joined, spread},
};

/// The scanner reads a statement at most this many times. The limit applies to the product of the repetitions of all
/// loops and parametrized test cases around the statement.
const MAX_REPEATS: usize = 48;
/// A call with at least this many positional arguments is not recorded.
const TOO_MANY_ARGUMENTS: usize = 32;
/// An argument or an expected result with more parts counts as unknown.
const MAX_ARGUMENT_PARTS: usize = MAX_CALL_CHARS / 3;
const MUTATING_METHODS: [&str; 10] =
    ["add", "append", "extend", "insert", "pop", "remove", "reverse", "setdefault", "sort", "update"];

/// The state of the scan of one file.
pub(super) struct Scanner {
    pub file: FileCalls,
    pub names: Environment,
    /// The kind of code that is being scanned, such as a test. It is recorded with each call.
    pub origin: Origin,
    /// The outermost function around the current place. It is empty outside of functions.
    pub caller: Arc<str>,
    pub circumstances: Circumstances,
    /// How often the current statement is read.
    repeats: usize,
    /// The limit for recorded calls, which keeps the memory proportional to the file's size.
    max_calls: usize,
    /// Maps the source range of each call in a test to the index of that call in `file.calls`.
    tested_calls: HashMap<TextRange, usize>,
    /// For each variable that holds the result of a call in a test, the index of that call in `file.calls`.
    tested_results: HashMap<Name, usize>,
}

impl Scanner {
    pub fn new(source: &str, path: &str, origin: Origin, secrets: &[String]) -> Self {
        let folder = parent(&format!("/{path}")).unwrap_or_default().to_owned();
        Self {
            file: FileCalls { module: module_of(path), folder, secrets: secrets.to_vec(), ..FileCalls::default() },
            names: Environment {
                module: module_of(path).into(),
                source: source.to_owned(),
                scopes: vec![HashMap::default()],
                secrets: secrets.to_vec(),
            },
            origin,
            caller: Arc::default(),
            circumstances: Circumstances::of_file(source),
            repeats: 1,
            max_calls: 256 + source.len() / 32,
            tested_calls: HashMap::default(),
            tested_results: HashMap::default(),
        }
    }

    /// Returns the result of the scan, with the global names as they are at the end of the file.
    pub fn finish(self) -> FileCalls {
        let Self { mut file, names, .. } = self;
        for (name, value) in names.scopes.iter().flatten() {
            let stands_for = match value {
                StaticValue::Global(target) if *target != names.global(name) => Some(target.clone()),
                _ => None,
            };
            file.globals.insert(name.clone(), stands_for);
        }
        file
    }

    /// Calls `read` in a new inner scope, and returns the variables of that scope.
    pub fn in_scope(&mut self, read: impl FnOnce(&mut Self)) -> HashMap<Name, StaticValue> {
        self.names.scopes.push(HashMap::default());
        read(self);
        self.tested_results.clear();
        self.names.scopes.pop().unwrap_or_default()
    }

    /// Calls `read` for each item, or for an evenly spread selection if [`MAX_REPEATS`] allows no more.
    pub fn repeat<T: Clone>(&mut self, items: &[T], mut read: impl FnMut(&mut Self, T)) {
        let outer_repeats = self.repeats;
        let selected = spread(items, MAX_REPEATS / outer_repeats);

        self.repeats *= selected.len();
        for item in selected {
            read(self, item);
        }
        self.repeats = outer_repeats;
    }

    /// Notes what a test expects of the calls that it has just made. `is_exact` is false if it allows other results too.
    pub fn expect_all(&mut self, expectations: Vec<(&Expr, ExpectedValue)>, is_exact: bool) {
        for (subject, expected) in expectations {
            let index = match subject {
                Expr::Name(name) => self.tested_results.get(&name.id),
                Expr::Call(call) => self.tested_calls.get(&call.range()),
                _ => None,
            };
            let Some(&index) = index else { continue };

            self.file.calls[index].is_binding &= is_exact && !self.circumstances.are_unusual;
            self.file.calls[index].expected = match expected {
                ExpectedValue::Truth(truth) => StaticValue::Literal(Literal::Bool(truth)),
                ExpectedValue::EqualTo(value) => self.names.value(value).limited(MAX_ARGUMENT_PARTS),
            };
        }
    }

    /// Records a call and visits its parts. After a call such as `items.append(1)`, the object is unknown.
    fn read_call(&mut self, whole: &Expr, call: &ast::ExprCall) {
        self.record_call(call);
        visitor::walk_expr(self, whole);

        if let Expr::Attribute(method) = &*call.func
            && MUTATING_METHODS.contains(&method.attr.as_str())
            && !matches!(self.names.value(&method.value), StaticValue::Global(_) | StaticValue::Instance(_))
        {
            self.assign(&method.value, StaticValue::Unknown);
        }
    }

    fn record_call(&mut self, call: &ast::ExprCall) {
        let has_room = self.file.calls.len() < self.max_calls;
        let mut recorded = if has_room && !call.arguments.is_empty() { self.evaluate_call(call) } else { None };

        // A call in a loop is read several times. If this reading records nothing, the entry of the earlier reading is
        // removed. Otherwise that earlier call would get the result that is expected of this one.
        if self.origin.is_test() {
            let has_known_arguments = self.note_arguments(call);
            recorded.iter_mut().for_each(|recorded| recorded.is_binding = has_known_arguments);

            match recorded {
                Some(_) => self.tested_calls.insert(call.range(), self.file.calls.len()),
                None => self.tested_calls.remove(&call.range()),
            };
        }
        self.file.calls.extend(recorded);
    }

    /// Notes that a call in a test may change what it gets. Returns whether no earlier call may have done so.
    fn note_arguments(&mut self, call: &ast::ExprCall) -> bool {
        if !circumstances::is_assertion(call) {
            let variables = call.arguments.args.iter().map(first_name).chain([first_name(&call.func)]);
            for index in variables.filter_map(|name| self.tested_results.get(name)) {
                self.file.calls[*index].is_binding = false;
            }
        }

        let is_container = |part: &Expr| match self.names.value(part) {
            StaticValue::Literal(literal) => matches!(literal, Literal::Set(_)),
            value => matches!(value, StaticValue::List(_) | StaticValue::Dict(_) | StaticValue::Code(_)),
        };
        !self.circumstances.pass_arguments(call, is_container)
    }

    /// Returns a call with the values of its arguments. Returns `None` unless the callee is a global, and something is
    /// known about at least one argument.
    fn evaluate_call(&self, call: &ast::ExprCall) -> Option<UnboundCall> {
        // `assertRaises(ValueError, f, 1)` stands for `f(1)`. The real arguments start after the callee.
        let (callee, first_argument) = match last_name(&call.func) {
            "assertRaises" | "assertWarns" | "assert_raises" | "raises" => (call.arguments.args.get(1)?, 2),
            "assertRaisesRegex" | "assertWarnsRegex" => (call.arguments.args.get(2)?, 3),
            _ => (&*call.func, 0),
        };
        let StaticValue::Global(callee) = self.names.value(callee) else { return None };

        let mut arguments = self.names.arguments(call)?;
        if arguments.positional.len().checked_sub(first_argument)? >= TOO_MANY_ARGUMENTS {
            return None;
        }
        arguments.positional.drain(..first_argument);

        let mut has_known_argument = false;
        for value in arguments.positional.iter_mut().chain(arguments.keywords.iter_mut().map(|(_, value)| value)) {
            *value = mem::replace(value, StaticValue::Unknown).limited(MAX_ARGUMENT_PARTS);
            has_known_argument |= !matches!(value, StaticValue::Unknown | StaticValue::Instance(_));
        }
        if !has_known_argument {
            return None;
        }

        Some(UnboundCall {
            callee,
            caller: self.caller.clone(),
            origin: self.origin,
            arguments,
            expected: StaticValue::Unknown,
            is_binding: false,
        })
    }

    /// Reads a call that is a statement of its own. It may be an assertion, or it may change its object.
    fn read_call_statement(&mut self, whole: &Expr, call: &ast::ExprCall) {
        self.visit_expr(whole);
        if self.origin.is_test() {
            self.expect_all(expectation::of_assertion(call), !circumstances::has_own_tolerance(whole));
        }

        match (last_name(&call.func), call.arguments.args.first()) {
            // These functions change their first argument. Any other call may be a method call that changes its
            // receiver.
            ("fill_diagonal" | "shuffle" | "copyto", Some(array)) => self.forget_object(array),
            _ => self.forget_object(&call.func),
        }
    }

    /// Reads the body of a loop for each known item, or once with an unknown item.
    fn read_loop(&mut self, target: &Expr, iterable: &Expr, read_body: impl Fn(&mut Self)) {
        self.visit_expr(iterable);
        let items = self.names.items(iterable).filter(|items| !items.is_empty());
        self.repeat(items.as_deref().unwrap_or(&[StaticValue::Unknown]), |scanner, item| {
            scanner.assign(target, item);
            read_body(scanner);
        });
    }

    /// Reads a comprehension as a loop over its first generator. The variables of the other generators are unknown.
    fn read_comprehension(&mut self, generators: &[ast::Comprehension], element: &Expr) {
        let [first, others @ ..] = generators else { return };
        self.in_scope(|scanner| {
            scanner.read_loop(&first.target, &first.iter, |scanner| {
                others.iter().for_each(|other| scanner.visit_comprehension(other));
                first.ifs.iter().chain([element]).for_each(|part| scanner.visit_expr(part));
            });
        });
    }

    fn read_lambda(&mut self, lambda: &ast::ExprLambda) {
        self.in_scope(|scanner| {
            for parameter in lambda.parameters.iter().flat_map(|parameters| parameters.iter()) {
                scanner.names.bind(parameter.name(), StaticValue::Unknown);
            }
            scanner.visit_expr(&lambda.body);
        });
    }

    fn read_assignment(&mut self, targets: &[Expr], assigned: &Expr) {
        self.visit_expr(assigned);
        let value = self.names.value(assigned);
        targets.iter().for_each(|target| self.assign(target, value.clone()));

        // After `result = f(1)`, what a test expects of `result` is what it expects of the call.
        if self.origin.is_test()
            && let ([Expr::Name(name)], Expr::Call(call)) = (targets, assigned)
            && let Some(&index) = self.tested_calls.get(&call.range())
        {
            self.tested_results.insert(name.id.clone(), index);
        }
    }

    fn assign(&mut self, target: &Expr, value: StaticValue) {
        match target {
            Expr::Name(name) => {
                self.tested_results.remove(&name.id);
                self.circumstances.assign(&name.id);
                self.names.bind(&name.id, value);
            }
            Expr::Attribute(attribute) if last_name(&attribute.value) == "self" => {
                self.names.bind(&joined("self", &attribute.attr), value)
            }
            Expr::Attribute(attribute) => self.forget_object(&attribute.value),
            Expr::Tuple(ast::ExprTuple { elts: targets, .. }) | Expr::List(ast::ExprList { elts: targets, .. }) => {
                let mut items =
                    value.items().filter(|items| items.len() == targets.len()).unwrap_or_default().into_iter();
                for target in targets {
                    self.assign(target, items.next().unwrap_or(StaticValue::Unknown));
                }
            }
            Expr::Subscript(subscript) => self.assign(&subscript.value, StaticValue::Unknown),
            Expr::Starred(starred) => self.assign(&starred.value, StaticValue::Unknown),
            _ => {}
        }
    }

    /// Marks an array or another object of an imported class as unknown, because a statement may change the object. The
    /// expression may also be a part of that object, as in `a[0].fill`.
    fn forget_object(&mut self, expression: &Expr) {
        let is_object =
            matches!(self.names.value(expression), StaticValue::Code(source) if source.starts_with("__import__"));
        match expression {
            _ if is_object => self.assign(expression, StaticValue::Unknown),
            Expr::Attribute(attribute) => self.forget_object(&attribute.value),
            Expr::Subscript(subscript) => self.forget_object(&subscript.value),
            _ => {}
        }
    }

    /// `import a.b` binds `a` to the package, and `import a.b as c` binds `c` to the module `a.b`.
    fn read_import(&mut self, import: &ast::StmtImport) {
        for alias in &import.names {
            let package = alias.name.split('.').next().unwrap_or_default();
            let (name, module) = match &alias.asname {
                Some(new_name) => (new_name.as_str(), alias.name.as_str()),
                None => (package, package),
            };
            self.names.bind(name, StaticValue::Global(GlobalName::new(module.replace('.', "/"), "")));
        }
    }

    fn read_import_from(&mut self, import: &ast::StmtImportFrom) {
        // A relative import starts in the file's folder, and each further dot goes one folder up.
        let mut path = Vec::new();
        if import.level > 0 {
            // Above the top folder, the path becomes `/..`, which matches no file of the project.
            path.push((1..import.level).fold(&*self.file.folder, |folder, _| parent(folder).unwrap_or("/..")));
        }
        path.extend(import.module.iter().flat_map(|module| module.split('.')));
        let module = path.join("/");

        for alias in &import.names {
            if alias.name.as_str() == "*" {
                self.file.star_imports.push(module.clone());
            } else {
                let value = StaticValue::Global(GlobalName::new(module.as_str(), &alias.name));
                self.names.bind(alias.asname.as_ref().unwrap_or(&alias.name), value);
            }
        }
    }
}

impl Scanner {
    pub fn read_statement(&mut self, statement: &Stmt) {
        match statement {
            // A definition only binds its name here. Its body is read after the rest of the scope.
            Stmt::FunctionDef(ast::StmtFunctionDef { name, .. }) | Stmt::ClassDef(ast::StmtClassDef { name, .. }) => {
                let value = if self.names.is_at_top_level() {
                    StaticValue::Global(self.names.global(name))
                } else {
                    StaticValue::Unknown
                };
                self.names.bind(name, value);
            }
            Stmt::Import(import) => self.read_import(import),
            Stmt::ImportFrom(import) => self.read_import_from(import),
            Stmt::Assign(assign) => self.read_assignment(&assign.targets, &assign.value),
            Stmt::AnnAssign(ast::StmtAnnAssign { target, value: Some(value), .. }) => {
                self.read_assignment(std::slice::from_ref(&**target), value);
            }
            Stmt::Assert(assertion) if self.origin.is_test() => {
                visitor::walk_stmt(self, statement);
                let is_exact = !circumstances::has_own_tolerance(&assertion.test);
                self.expect_all(expectation::of_condition(&assertion.test), is_exact);
            }
            Stmt::For(for_loop) => {
                self.read_loop(&for_loop.target, &for_loop.iter, |scanner| scanner.visit_body(&for_loop.body));
                self.visit_body(&for_loop.orelse);
            }
            Stmt::Expr(ast::StmtExpr { value, .. }) if let Expr::Call(call) = &**value => {
                self.read_call_statement(value, call)
            }
            _ => visitor::walk_stmt(self, statement),
        }
    }
}

impl<'a> Visitor<'a> for Scanner {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        let were_unusual = self.circumstances.are_unusual;
        self.circumstances.are_unusual |= self.origin.is_test() && !circumstances::is_plain(statement);
        self.read_statement(statement);

        if circumstances::is_self_contained(statement) {
            self.circumstances.are_unusual = were_unusual;
        }
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            // These are the targets of all other statements that bind or delete something, such as `with` and `del`.
            Expr::Name(ast::ExprName { ctx, .. }) | Expr::Subscript(ast::ExprSubscript { ctx, .. })
                if !ctx.is_load() =>
            {
                self.assign(expression, StaticValue::Unknown);
            }
            Expr::ListComp(list) => self.read_comprehension(&list.generators, &list.elt),
            Expr::SetComp(set) => self.read_comprehension(&set.generators, &set.elt),
            Expr::Generator(generator) => self.read_comprehension(&generator.generators, &generator.elt),
            Expr::DictComp(dict) => self.read_comprehension(&dict.generators, &dict.value),
            Expr::Lambda(lambda) => self.read_lambda(lambda),
            Expr::Call(call) => self.read_call(expression, call),
            _ => visitor::walk_expr(self, expression),
        }
    }
}

/// Returns a name, or the last part of a dotted name. The result is empty for any other expression, also for a call.
pub(super) fn last_name(expression: &Expr) -> &str {
    match expression {
        Expr::Attribute(attribute) => &attribute.attr,
        Expr::Name(name) => &name.id,
        _ => "",
    }
}
