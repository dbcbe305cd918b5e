//! Lists the functions of one file, and the calls in its code and docstrings.

use std::{collections::BTreeMap, mem, sync::Arc};

use foldhash::HashMap;
use python::{Module, literals::Literal, with_module};
use records::Origin;
use ruff_python_ast::{
    self as ast, Expr, Stmt,
    name::Name,
    statement_visitor::{self, StatementVisitor},
    visitor::{self, Visitor},
};
use ruff_text_size::{Ranged, TextRange};

use super::{
    evaluate::Environment,
    expectation::{self, Expected},
    value::{Arguments, GlobalName, MAX_CALL_CHARS, Value, joined, spread},
};

/// How often a statement is read, for the rows of all tables around it.
const MAX_REPEATS: usize = 48;
const MUTATING_METHODS: [&str; 10] =
    ["add", "append", "extend", "insert", "pop", "remove", "reverse", "setdefault", "sort", "update"];

/// The functions, imports and calls of one file.
#[derive(Debug, Default)]
pub struct FileCalls {
    pub(super) module: String,
    pub(super) folder: String,
    /// The global names, with what they stand for if they are imports or aliases.
    pub(super) globals: HashMap<Name, Option<GlobalName>>,
    pub(super) star_imports: Vec<String>,
    /// By `name` or `Class.name`.
    pub(super) functions: BTreeMap<String, Signature>,
    pub(super) calls: Vec<Call>,
    pub(super) secrets: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Signature {
    pub line: u32,
    /// The names without `self`, and whether an argument is required.
    pub parameters: Vec<(String, bool)>,
    pub max_positional: usize,
    /// Whether the parameter after the positional ones is `*args`.
    pub is_variadic: bool,
}

#[derive(Debug)]
pub(super) struct Call {
    pub callee: GlobalName,
    /// The function in whose code or docstring it is.
    pub caller: Arc<str>,
    pub origin: Origin,
    pub arguments: Arguments,
    /// The result that a test expects.
    pub expected: Value,
}

/// The [`GlobalName::module`] of a file.
pub(super) fn module_of(path: &str) -> String {
    format!("/{path}").trim_end_matches(".py").trim_end_matches("/__init__").to_owned()
}

pub(super) fn parent(path: &str) -> Option<&str> {
    Some(path.rsplit_once('/')?.0)
}

impl FileCalls {
    /// Reads the file at `path` of a repository. Texts with one of its `secrets` count as unknown values.
    pub fn of(module: &Module, path: &str, is_test: bool, secrets: &[String]) -> Self {
        let folder = parent(&format!("/{path}")).unwrap_or_default().to_owned();
        let scopes = vec![HashMap::default()];
        let mut scanner = Scanner {
            file: Self { module: module_of(path), folder, secrets: secrets.to_vec(), ..Self::default() },
            names: Environment {
                module: module_of(path).into(),
                source: module.source.to_owned(),
                scopes,
                secrets: secrets.to_vec(),
            },
            origin: if is_test { Origin::Test } else { Origin::CallSite },
            caller: Arc::default(),
            repeats: 1,
            max_calls: 256 + module.source.len() / 32,
            tested_calls: HashMap::default(),
            tested_results: HashMap::default(),
        };
        let body = || module.statements.iter().map(|statement| statement.node);
        body().for_each(|statement| scanner.visit_stmt(statement));
        scanner.read_definitions(module, body(), None);
        let Scanner { mut file, names, .. } = scanner;
        for (name, value) in names.scopes.iter().flatten() {
            let target = match value {
                Value::Global(target) if *target != names.global(name) => Some(target.clone()),
                _ => None,
            };
            file.globals.insert(name.clone(), target);
        }
        file
    }
}

struct Scanner {
    file: FileCalls,
    names: Environment,
    origin: Origin,
    caller: Arc<str>,
    repeats: usize,
    /// Keeps the memory proportional to the file's size.
    max_calls: usize,
    /// The places of the calls in tests, and the variables that hold their results. Each has the index of its call.
    tested_calls: HashMap<TextRange, usize>,
    tested_results: HashMap<Name, usize>,
}

/// The functions, classes and docstrings of one scope.
struct Definitions<'a>(Vec<&'a Stmt>);

impl<'a> StatementVisitor<'a> for Definitions<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(_) | Stmt::ClassDef(_) | Stmt::Expr(_) => self.0.push(statement),
            _ => statement_visitor::walk_stmt(self, statement),
        }
    }
}

impl Scanner {
    fn in_scope(&mut self, read: impl FnOnce(&mut Self)) -> HashMap<Name, Value> {
        self.names.scopes.push(HashMap::default());
        read(self);
        self.tested_results.clear();
        self.names.scopes.pop().unwrap_or_default()
    }

    /// Definitions are read after the other statements of their scope, because they see names that are bound later.
    fn read_definitions<'a>(&mut self, module: &Module, body: impl Iterator<Item = &'a Stmt>, class: Option<&str>) {
        let mut definitions = Definitions(Vec::new());
        body.for_each(|statement| definitions.visit_stmt(statement));
        for statement in definitions.0 {
            match statement {
                Stmt::FunctionDef(def) => self.read_function(module, def, class),
                Stmt::ClassDef(def) => {
                    let members = self.in_scope(|it| it.visit_body(&def.body));
                    let name = if self.names.scopes.len() == 1 { def.name.as_str() } else { "<local>" };
                    self.in_scope(|it| {
                        for (member, value) in members.into_iter().filter(|(_, value)| *value != Value::Unknown) {
                            it.names.bind(&joined("self", &member), value);
                        }
                        it.read_definitions(module, def.body.iter(), Some(name));
                    });
                }
                _ => {
                    let text = statement.as_expr_stmt().and_then(|it| it.value.as_string_literal_expr());
                    self.read_doctests(text.map_or("", |text| text.value.to_str()));
                }
            }
        }
    }

    fn read_function(&mut self, module: &Module, def: &ast::StmtFunctionDef, class: Option<&str>) {
        let is_static = def.decorator_list.iter().any(|it| last_name(&it.expression) == "staticmethod");
        let skipped = usize::from(class.is_some() && !is_static);
        let (caller, origin) = (self.caller.clone(), self.origin);
        if caller.is_empty() {
            self.caller = joined(class.unwrap_or_default(), &def.name).as_str().into();
            let parameters = def.parameters.iter_non_variadic_params().skip(skipped);
            let may_be_variadic = class.is_none() && def.parameters.vararg.is_some();
            let variadic =
                may_be_variadic.then(|| python::Variadic::of(&module.source[def.range], &def.name)).flatten();
            let mut signature = Signature {
                is_variadic: variadic.is_some(),
                line: module.line(def.name.start()),
                parameters: parameters.map(|it| (it.name().to_string(), it.default.is_none())).collect(),
                max_positional: (def.parameters.posonlyargs.len() + def.parameters.args.len()).saturating_sub(skipped),
            };
            if let Some(variadic) = variadic {
                signature.parameters.insert(signature.max_positional, (variadic.name, false));
            }
            self.file.functions.insert(self.caller.to_string(), signature);
        }
        if def.name.starts_with("test_") {
            self.origin = Origin::Test;
        }
        let tables: Vec<_> = def.decorator_list.iter().filter_map(|it| self.parametrized(&it.expression)).collect();
        let rows: Vec<usize> = (0..tables.iter().map(|(_, rows)| rows.len()).max().unwrap_or(1)).collect();
        let locals = self.in_scope(|it| {
            it.repeat(&rows, |it, row| {
                for (at, parameter) in def.parameters.iter().enumerate() {
                    let value = match class {
                        Some(class) if at < skipped => Value::Instance(it.names.global(class)),
                        _ if caller.is_empty() => Value::Parameter(parameter.name().id.clone()),
                        _ => Value::Unknown,
                    };
                    it.names.bind(parameter.name(), value);
                }
                for (names, rows) in &tables {
                    for (name, value) in names.iter().zip(&rows[row % rows.len()]) {
                        it.names.bind(name, value.clone());
                    }
                }
                it.visit_body(&def.body);
            });
            it.read_definitions(module, def.body.iter(), None);
        });
        if matches!(def.name.as_str(), "setUp" | "setup_method") {
            for (name, value) in locals.into_iter().filter(|(name, _)| name.starts_with("self.")) {
                self.names.bind(&name, value);
            }
        }
        (self.caller, self.origin) = (caller, origin);
    }

    /// The names and rows of `pytest.mark.parametrize`. There is at least one row.
    fn parametrized(&self, decorator: &Expr) -> Option<(Vec<String>, Vec<Vec<Value>>)> {
        let call = decorator.as_call_expr().filter(|call| last_name(&call.func) == "parametrize")?;
        let header = self.names.value(call.arguments.find_argument_value("argnames", 0)?);
        let names: Vec<String> = match header.text() {
            Some(text) => text.replace(',', " ").split_whitespace().map(str::to_owned).collect(),
            None => header.items()?.iter().map(|name| name.text().map(str::to_owned)).collect::<Option<_>>()?,
        };
        let is_bare = names.len() == 1 && header.text().is_some();
        let rows = self.names.items(call.arguments.find_argument_value("argvalues", 1)?)?.into_iter();
        let rows = rows.filter_map(|row| if is_bare { Some(vec![row]) } else { row.items() });
        let rows: Vec<_> = rows.filter(|row| row.len() == names.len()).collect();
        (!rows.is_empty() && call.arguments.find_keyword("indirect").is_none()).then_some((names, rows))
    }

    fn read_doctests(&mut self, docstring: &str) {
        if !docstring.contains(">>> ") {
            return;
        }
        // Examples see only the globals.
        let locals = self.names.scopes.split_off(1);
        let (source, origin) = (mem::take(&mut self.names.source), mem::replace(&mut self.origin, Origin::Doctest));
        self.in_scope(|it| {
            for example in docstring.split(">>> ").skip(1) {
                let continued = example.lines().skip(1).map_while(|line| line.trim().strip_prefix("... "));
                let source = example.lines().take(1).chain(continued).collect::<Vec<_>>().join("\n");
                it.names.source.clone_from(&source);
                // An example that does not parse is left out.
                let _ = with_module(&source, |module| {
                    module.statements.iter().for_each(|line| it.visit_stmt(line.node));
                    if let Some(Stmt::Expr(last)) = module.statements.last().map(|line| line.node) {
                        it.expect_output(&last.value, example.lines().skip(source.lines().count()));
                    }
                });
            }
        });
        self.names.scopes.extend(locals);
        (self.names.source, self.origin) = (source, origin);
    }

    /// Notes the output of a doctest, which ends at the first blank one of its `lines`.
    fn expect_output<'t>(&mut self, subject: &Expr, lines: impl Iterator<Item = &'t str>) {
        let output = Vec::from_iter(lines.map(str::trim).take_while(|line| !line.is_empty())).join("\n");
        if output == "True" {
            return self.expect_all(expectation::of_condition(subject));
        }

        let _ = with_module(&output, |module| {
            if let [only] = &module.statements[..]
                && let Stmt::Expr(printed) = only.node
            {
                self.names.source.clone_from(&output);
                self.expect_all(vec![(subject, Expected::EqualTo(&printed.value))]);
            }
        });
    }

    /// Notes what a test expects of the calls that it has just made.
    fn expect_all(&mut self, expectations: Vec<(&Expr, Expected)>) {
        for (subject, expected) in expectations {
            let index = match subject {
                Expr::Name(name) => self.tested_results.get(&name.id),
                other => self.tested_calls.get(&other.range()).filter(|_| other.is_call_expr()),
            };
            let Some(&index) = index else { continue };

            self.file.calls[index].expected = match expected {
                Expected::Truth(truth) => Value::Literal(Literal::Bool(truth)),
                Expected::EqualTo(value) => self.names.value(value).limited(MAX_CALL_CHARS / 3),
            };
        }
    }

    fn read_call(&mut self, call: &ast::ExprCall) {
        let has_room = self.file.calls.len() < self.max_calls && !call.arguments.is_empty();
        let found = has_room.then(|| self.call(call)).flatten();

        if self.origin.is_test() {
            match found {
                Some(_) => self.tested_calls.insert(call.range(), self.file.calls.len()),
                None => self.tested_calls.remove(&call.range()),
            };
        }
        self.file.calls.extend(found);
    }

    fn repeat<T: Clone>(&mut self, rows: &[T], mut read: impl FnMut(&mut Self, T)) {
        let (rows, before) = (spread(rows, MAX_REPEATS / self.repeats), self.repeats);
        self.repeats *= rows.len();
        for row in rows {
            read(self, row);
        }
        self.repeats = before;
    }

    fn read_loop(&mut self, target: &Expr, table: &Expr, read_body: impl Fn(&mut Self)) {
        self.visit_expr(table);
        let rows = self.names.items(table).filter(|rows| !rows.is_empty());
        self.repeat(rows.as_deref().unwrap_or(&[Value::Unknown]), |it, row| {
            it.assign(target, row);
            read_body(it);
        });
    }

    fn read_comprehension(&mut self, generators: &[ast::Comprehension], element: &Expr) {
        let [first, others @ ..] = generators else { return };
        self.in_scope(|it| {
            it.read_loop(&first.target, &first.iter, |it| {
                others.iter().for_each(|other| it.visit_comprehension(other));
                first.ifs.iter().chain([element]).for_each(|part| it.visit_expr(part));
            });
        });
    }

    fn assign(&mut self, target: &Expr, value: Value) {
        match target {
            Expr::Name(name) => {
                self.tested_results.remove(&name.id);
                self.names.bind(&name.id, value);
            }
            Expr::Attribute(it) if last_name(&it.value) == "self" => self.names.bind(&joined("self", &it.attr), value),
            Expr::Tuple(ast::ExprTuple { elts, .. }) | Expr::List(ast::ExprList { elts, .. }) => {
                let mut items = value.items().filter(|items| items.len() == elts.len()).into_iter().flatten();
                elts.iter().for_each(|target| self.assign(target, items.next().unwrap_or(Value::Unknown)));
            }
            Expr::Subscript(it) => self.assign(&it.value, Value::Unknown),
            Expr::Attribute(it) => self.forget_object(&it.value),
            Expr::Starred(it) => self.assign(&it.value, Value::Unknown),
            _ => {}
        }
    }

    /// Forgets an array or another object that a statement may change.
    fn forget_object(&mut self, expression: &Expr) {
        match expression {
            _ if matches!(self.names.value(expression), Value::Code(source) if source.starts_with("__import__")) => {
                self.assign(expression, Value::Unknown);
            }
            Expr::Attribute(it) => self.forget_object(&it.value),
            Expr::Subscript(it) => self.forget_object(&it.value),
            _ => {}
        }
    }

    fn read_assignment(&mut self, targets: &[Expr], source: &Expr) {
        self.visit_expr(source);
        let value = self.names.value(source);
        targets.iter().for_each(|target| self.assign(target, value.clone()));

        if let ([Expr::Name(name)], Expr::Call(call)) = (targets, source)
            && let Some(&index) = self.tested_calls.get(&call.range()).filter(|_| self.origin.is_test())
        {
            self.tested_results.insert(name.id.clone(), index);
        }
    }

    fn read_import(&mut self, import: &ast::StmtImportFrom) {
        let folder = (1..import.level).fold(&*self.file.folder, |folder, _| parent(folder).unwrap_or("/.."));
        let parts = import.module.iter().flat_map(|module| module.split('.'));
        let module = (import.level > 0).then_some(folder).into_iter().chain(parts).collect::<Vec<_>>().join("/");
        for alias in &import.names {
            if alias.name.as_str() == "*" {
                self.file.star_imports.push(module.clone());
            } else {
                let value = Value::Global(GlobalName::new(module.as_str(), &alias.name));
                self.names.bind(alias.asname.as_ref().unwrap_or(&alias.name), value);
            }
        }
    }

    fn call(&self, call: &ast::ExprCall) -> Option<Call> {
        let skipped = match last_name(&call.func) {
            "assertRaises" | "assertWarns" | "assert_raises" | "raises" => 2,
            "assertRaisesRegex" | "assertWarnsRegex" => 3,
            _ => 0,
        };
        let callee = if skipped == 0 { &*call.func } else { call.arguments.args.get(skipped - 1)? };
        let Value::Global(callee) = self.names.value(callee) else { return None };
        let mut arguments = self.names.arguments(call)?;
        arguments.positional.get(skipped..).filter(|it| it.len() < 32)?;
        arguments.positional.drain(..skipped);
        let mut is_telling = false;
        for value in arguments.positional.iter_mut().chain(arguments.keywords.iter_mut().map(|(_, value)| value)) {
            *value = mem::replace(value, Value::Unknown).limited(MAX_CALL_CHARS / 3);
            is_telling |= !matches!(value, Value::Unknown | Value::Instance(_));
        }
        is_telling.then(|| Call {
            callee,
            caller: self.caller.clone(),
            origin: self.origin,
            arguments,
            expected: Value::Unknown,
        })
    }
}

impl<'a> Visitor<'a> for Scanner {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(ast::StmtFunctionDef { name, .. }) | Stmt::ClassDef(ast::StmtClassDef { name, .. }) => {
                let is_global = self.names.scopes.len() == 1;
                self.names.bind(name, if is_global { Value::Global(self.names.global(name)) } else { Value::Unknown });
            }
            Stmt::Import(import) => {
                for alias in &import.names {
                    let top = alias.name.split('.').next().unwrap_or_default();
                    let (name, module) =
                        alias.asname.as_ref().map_or((top, top), |it| (it.as_str(), alias.name.as_str()));
                    self.names.bind(name, Value::Global(GlobalName::new(module.replace('.', "/"), "")));
                }
            }
            Stmt::ImportFrom(import) => self.read_import(import),
            Stmt::Assign(assign) => self.read_assignment(&assign.targets, &assign.value),
            Stmt::AnnAssign(ast::StmtAnnAssign { target, value: Some(value), .. }) => {
                self.read_assignment(std::slice::from_ref(&**target), value);
            }
            Stmt::Assert(assertion) if self.origin.is_test() => {
                visitor::walk_stmt(self, statement);
                self.expect_all(expectation::of_condition(&assertion.test));
            }
            Stmt::For(each) => {
                self.read_loop(&each.target, &each.iter, |it| it.visit_body(&each.body));
                self.visit_body(&each.orelse);
            }
            Stmt::Expr(ast::StmtExpr { value, .. }) if let Expr::Call(call) = &**value => {
                self.visit_expr(value);
                if self.origin.is_test() {
                    self.expect_all(expectation::of_assertion(call));
                }
                // A call whose result is not used may change its object.
                match (last_name(&call.func), call.arguments.args.first()) {
                    ("fill_diagonal" | "shuffle" | "copyto", Some(array)) => self.forget_object(array),
                    _ => self.forget_object(&call.func),
                }
            }
            _ => visitor::walk_stmt(self, statement),
        }
    }

    fn visit_expr(&mut self, expression: &'a Expr) {
        match expression {
            Expr::Name(ast::ExprName { ctx, .. }) | Expr::Subscript(ast::ExprSubscript { ctx, .. })
                if !ctx.is_load() =>
            {
                self.assign(expression, Value::Unknown);
            }
            Expr::ListComp(it) => self.read_comprehension(&it.generators, &it.elt),
            Expr::SetComp(it) => self.read_comprehension(&it.generators, &it.elt),
            Expr::Generator(it) => self.read_comprehension(&it.generators, &it.elt),
            Expr::DictComp(it) => self.read_comprehension(&it.generators, &it.value),
            Expr::Lambda(lambda) => {
                self.in_scope(|it| {
                    for parameter in lambda.parameters.iter().flat_map(|all| all.iter()) {
                        it.names.bind(parameter.name(), Value::Unknown);
                    }
                    it.visit_expr(&lambda.body);
                });
            }
            Expr::Call(call) => {
                self.read_call(call);
                visitor::walk_expr(self, expression);
                if let Expr::Attribute(method) = &*call.func
                    && MUTATING_METHODS.contains(&method.attr.as_str())
                    && !matches!(self.names.value(&method.value), Value::Global(_) | Value::Instance(_))
                {
                    self.assign(&method.value, Value::Unknown);
                }
            }
            _ => visitor::walk_expr(self, expression),
        }
    }
}

fn last_name(expression: &Expr) -> &str {
    match expression {
        Expr::Attribute(attribute) => &attribute.attr,
        Expr::Name(name) => &name.id,
        _ => "",
    }
}
