//! Finds the global names that a top-level statement reads and binds, by the rules of CPython's symbol table
//! (`Python/symtable.c`).

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use foldhash::{HashMap, HashMapExt as _, HashSet};
use ruff_python_ast::{
    self as ast, Expr, Stmt,
    visitor::{self, Visitor},
};
use ruff_text_size::{Ranged, TextRange};

use super::stdlib;

/// The name of a variable. Inside a class, Python mangles private names: `__x` becomes `_Class__x`.
pub type Name<'a> = Cow<'a, str>;

/// The index of the module's scope in [`ScopeVisitor::scopes`].
const MODULE_SCOPE: usize = 0;

/// The initial capacity of a scope's tables of names. It limits nothing.
const SCOPE_CAPACITY: usize = 14;

/// Facts about a top-level statement, including nested code.
#[derive(Debug, Default)]
pub struct StatementFacts<'a> {
    /// The global names that the statement reads, except builtins and the names that the statement defines itself. The
    /// value is true if the read is eager: it happens when the statement runs, and not only when a function is called
    /// later.
    pub free_names: BTreeMap<Name<'a>, bool>,
    /// The builtins that the statement reads.
    pub builtins: BTreeSet<Name<'a>>,
    /// The names that the statement binds in the module, in any way.
    pub bound_names: BTreeSet<Name<'a>>,
    /// The parameters and other names that are bound in inner scopes, once for each place that binds them.
    pub local_names: Vec<Name<'a>>,
    /// Whether the statement has a type annotation anywhere.
    pub has_annotation: bool,
    /// Whether the statement is a function that returns a generator.
    pub is_generator: bool,
    /// Whether the statement is a function that uses one of its parameters.
    pub uses_parameters: bool,
    /// Where its docstrings stand, in source order.
    pub docstrings: Vec<TextRange>,
}

impl<'a> StatementFacts<'a> {
    /// Visits the whole statement.
    pub fn of(statement: &'a Stmt) -> Self {
        let mut visitor = ScopeVisitor { scopes: vec![Scope::new(ScopeKind::Module)], ..ScopeVisitor::default() };
        visitor.visit_stmt(statement);
        let ScopeVisitor { mut scopes, type_parameters, mut facts, .. } = visitor;
        let module = scopes.swap_remove(MODULE_SCOPE);

        let defined = defined_names(statement);
        for (name, is_eager) in module.reads {
            if stdlib::is_builtin(&name) {
                facts.builtins.insert(name);
            } else if !defined.contains(&name.as_ref()) && !type_parameters.contains(name.as_ref()) {
                facts.free_names.insert(name, is_eager);
            }
        }

        facts.bound_names = module.names.into_keys().collect();
        facts
    }

    /// Returns the global names that the statement reads, followed by the builtins that it reads.
    pub fn global_reads(&self) -> impl Iterator<Item = &str> {
        self.free_names.keys().chain(&self.builtins).map(|name| name.as_ref())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ScopeKind {
    Module,
    Class,
    Function,
    Comprehension,
}

/// What a name refers to in a scope.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Binding {
    Local,
    Parameter,
    Global,
    Nonlocal,
}

struct Scope<'a> {
    kind: ScopeKind,
    /// The names that this scope binds or declares.
    names: HashMap<Name<'a>, Binding>,
    /// The names that the code of this scope reads, and those that inner scopes read without binding them. The value
    /// says whether a read is eager, as in [`StatementFacts::free_names`].
    reads: HashMap<Name<'a>, bool>,
}

impl Scope<'_> {
    fn new(kind: ScopeKind) -> Self {
        Self { kind, names: HashMap::with_capacity(SCOPE_CAPACITY), reads: HashMap::with_capacity(SCOPE_CAPACITY) }
    }
}

#[derive(Default)]
struct ScopeVisitor<'a> {
    /// The scopes around the visited code. The first is the module.
    scopes: Vec<Scope<'a>>,
    /// The innermost class, for mangling private names.
    class: Option<&'a str>,
    type_parameters: HashSet<&'a str>,
    facts: StatementFacts<'a>,
}

impl<'a> ScopeVisitor<'a> {
    fn mangle(&self, name: &'a str) -> Name<'a> {
        let is_private = name.starts_with("__") && !name.ends_with("__") && !name.contains('.');
        if !is_private {
            return Cow::Borrowed(name);
        }

        let class = self.class.unwrap_or_default().trim_start_matches('_');
        if class.is_empty() { Cow::Borrowed(name) } else { Cow::Owned(format!("_{class}{name}")) }
    }

    fn current(&mut self) -> &mut Scope<'a> {
        self.scopes.last_mut().expect("the module scope is never left")
    }

    fn is_in_module_scope(&self) -> bool {
        self.scopes.len() == 1
    }

    /// Whether the visited code belongs directly to the top-level function, and not to a scope nested in it.
    fn is_in_outermost_definition(&self) -> bool {
        self.scopes.len() == 2
    }

    /// Returns the index of the innermost scope that is not of this kind.
    fn innermost_scope_except(&self, kind: ScopeKind) -> usize {
        self.scopes.iter().rposition(|scope| scope.kind != kind).unwrap_or(MODULE_SCOPE)
    }

    /// Notes that the current scope reads a name. The read is eager unless it is inside a function.
    fn read(&mut self, name: &'a str) {
        let name = self.mangle(name);
        let is_eager = self.scopes.iter().all(|scope| scope.kind != ScopeKind::Function);
        *self.current().reads.entry(name).or_default() |= is_eager;
    }

    /// Sets what a name refers to in the current scope. The first declaration counts, so a name that was declared
    /// `global` stays global when it is imported later.
    fn declare(&mut self, name: &'a str, binding: Binding) {
        let name = self.mangle(name);
        if !self.is_in_module_scope() {
            self.facts.local_names.push(name.clone());
        }
        self.current().names.entry(name).or_insert(binding);
    }

    /// Adds a name that is assigned, deleted or defined in the scope with this index.
    fn assign(&mut self, name: &'a str, scope: usize) {
        let name = self.mangle(name);
        if scope != MODULE_SCOPE {
            self.facts.local_names.push(name.clone());
        }

        let binding = *self.scopes[scope].names.entry(name.clone()).or_insert(Binding::Local);
        if binding == Binding::Global {
            // The assignment binds a name of the module. CPython's symbol table counts it as a read as well.
            self.scopes[scope].reads.entry(name.clone()).or_default();
            self.scopes[MODULE_SCOPE].names.insert(name, Binding::Local);
        }
    }

    fn assign_here(&mut self, name: &'a str) {
        self.assign(name, self.scopes.len() - 1);
    }

    /// Visits code in a new scope.
    fn visit_scope(&mut self, kind: ScopeKind, visit: impl FnOnce(&mut Self)) {
        self.scopes.push(Scope::new(kind));
        visit(self);
        let inner = self.scopes.pop().expect("it was pushed above");
        self.pass_reads_outwards(inner);
    }

    /// Takes the names that the finished scope `inner` reads but does not bind. Each is recorded as a read of the
    /// enclosing scope in which Python looks for the name next.
    fn pass_reads_outwards(&mut self, inner: Scope<'a>) {
        // Inner scopes do not see the names of a class around them, so the search skips classes. The exception is
        // `__class__`, which the class provides itself.
        let is_in_class = self.current().kind == ScopeKind::Class;
        let outer = self.innermost_scope_except(ScopeKind::Class);

        for (name, is_eager) in inner.reads {
            let scope = match inner.names.get(&name) {
                Some(Binding::Local) => continue,
                Some(Binding::Parameter) => {
                    // Only the parameters of the top-level function count. That function has just been left.
                    if self.is_in_module_scope() {
                        self.facts.uses_parameters = true;
                    }
                    continue;
                }
                Some(Binding::Global) => MODULE_SCOPE,
                _ if is_in_class && name == "__class__" => continue,
                _ => outer,
            };
            *self.scopes[scope].reads.entry(name).or_default() |= is_eager;
        }
    }

    fn visit_function_def(&mut self, def: &'a ast::StmtFunctionDef) {
        self.assign_here(&def.name);
        def.decorator_list.iter().for_each(|decorator| self.visit_decorator(decorator));
        def.type_params.iter().for_each(|parameters| self.visit_type_params(parameters));
        def.returns.iter().for_each(|returns| self.visit_annotation(returns));

        self.visit_function(Some(&def.parameters), |visitor| visitor.visit_block(&def.body));
    }

    fn visit_class_def(&mut self, class: &'a ast::StmtClassDef) {
        self.assign_here(&class.name);
        class.decorator_list.iter().for_each(|decorator| self.visit_decorator(decorator));
        class.type_params.iter().for_each(|parameters| self.visit_type_params(parameters));
        class.arguments.iter().for_each(|arguments| self.visit_arguments(arguments));

        let outer_class = self.class.replace(&class.name);
        self.visit_scope(ScopeKind::Class, |visitor| visitor.visit_block(&class.body));
        self.class = outer_class;
    }

    /// Visits the parameters and the body of a `def` or a `lambda`.
    fn visit_function(&mut self, parameters: Option<&'a ast::Parameters>, visit_body: impl FnOnce(&mut Self)) {
        // Default values and annotations belong to the scope around the function.
        if let Some(parameters) = parameters {
            self.visit_parameters(parameters);
        }

        self.visit_scope(ScopeKind::Function, |visitor| {
            for parameter in parameters.into_iter().flatten() {
                visitor.declare(parameter.name().as_str(), Binding::Parameter);
            }
            visit_body(visitor);
        });
    }

    /// Visits the body of a function or class, which may start with a docstring.
    fn visit_block(&mut self, body: &'a [Stmt]) {
        if let Some(Stmt::Expr(first)) = body.first()
            && first.value.is_string_literal_expr()
        {
            self.facts.docstrings.push(first.range());
        }
        self.visit_body(body);
    }

    /// `elements` are the expressions before the first `for`. A dict comprehension has two of them.
    fn visit_comprehensions(&mut self, generators: &'a [ast::Comprehension], elements: [Option<&'a Expr>; 2]) {
        let Some((first, others)) = generators.split_first() else { return };

        // The first iterable is evaluated in the scope around the comprehension.
        self.visit_expr(&first.iter);
        self.visit_scope(ScopeKind::Comprehension, |visitor| {
            visitor.visit_expr(&first.target);
            first.ifs.iter().for_each(|condition| visitor.visit_expr(condition));
            others.iter().for_each(|generator| visitor.visit_comprehension(generator));
            elements.into_iter().flatten().for_each(|element| visitor.visit_expr(element));
        });
    }
}

impl<'a> Visitor<'a> for ScopeVisitor<'a> {
    fn visit_stmt(&mut self, statement: &'a Stmt) {
        match statement {
            Stmt::FunctionDef(def) => return self.visit_function_def(def),
            Stmt::ClassDef(class) => return self.visit_class_def(class),
            Stmt::Global(global) => global.names.iter().for_each(|name| self.declare(name, Binding::Global)),
            Stmt::Nonlocal(nonlocal) => nonlocal.names.iter().for_each(|name| self.declare(name, Binding::Nonlocal)),
            Stmt::Return(returned) => {
                let returns_generator = returned.value.as_ref().is_some_and(|value| value.is_generator_expr());
                self.facts.is_generator |= returns_generator && self.is_in_outermost_definition();
            }
            Stmt::Import(ast::StmtImport { names, .. }) | Stmt::ImportFrom(ast::StmtImportFrom { names, .. }) => {
                for alias in names.iter().filter(|alias| alias.name.as_str() != "*") {
                    self.declare(imported_name(alias), Binding::Local);
                }
            }
            _ => {}
        }
        visitor::walk_stmt(self, statement);
    }

    fn visit_annotation(&mut self, annotation: &'a Expr) {
        self.facts.has_annotation = true;
        self.visit_expr(annotation);
    }

    fn visit_type_param(&mut self, parameter: &'a ast::TypeParam) {
        self.type_parameters.insert(parameter.name());
        visitor::walk_type_param(self, parameter);
    }

    fn visit_expr(&mut self, expr: &'a Expr) {
        match expr {
            Expr::Name(name) if name.ctx.is_load() => {
                self.read(&name.id);
                // Inside a function, `super` reads the hidden variable `__class__`.
                if name.id.as_str() == "super" && !self.is_in_module_scope() {
                    self.read("__class__");
                }
            }
            Expr::Name(name) => self.assign_here(&name.id),
            Expr::Lambda(lambda) => {
                self.visit_function(lambda.parameters.as_deref(), |visitor| visitor.visit_expr(&lambda.body));
            }
            Expr::ListComp(ast::ExprListComp { elt, generators, .. })
            | Expr::SetComp(ast::ExprSetComp { elt, generators, .. })
            | Expr::Generator(ast::ExprGenerator { elt, generators, .. }) => {
                self.visit_comprehensions(generators, [Some(elt), None]);
            }
            Expr::DictComp(comp) => {
                self.visit_comprehensions(&comp.generators, [comp.key.as_deref(), Some(&comp.value)]);
            }
            Expr::Named(named) => {
                self.visit_expr(&named.value);
                // In a comprehension, `:=` binds the name in the scope around it.
                let scope = self.innermost_scope_except(ScopeKind::Comprehension);
                if let Expr::Name(target) = &*named.target {
                    self.assign(&target.id, scope);
                }
            }
            Expr::Yield(_) | Expr::YieldFrom(_) => {
                self.facts.is_generator |= self.is_in_outermost_definition();
                visitor::walk_expr(self, expr);
            }
            _ => visitor::walk_expr(self, expr),
        }
    }

    fn visit_except_handler(&mut self, handler: &'a ast::ExceptHandler) {
        let ast::ExceptHandler::ExceptHandler(caught) = handler;
        if let Some(name) = &caught.name {
            self.assign_here(name);
        }
        visitor::walk_except_handler(self, handler);
    }

    fn visit_pattern(&mut self, pattern: &'a ast::Pattern) {
        let captured = match pattern {
            ast::Pattern::MatchAs(capture) => capture.name.as_ref(),
            ast::Pattern::MatchStar(rest) => rest.name.as_ref(),
            ast::Pattern::MatchMapping(mapping) => mapping.rest.as_ref(),
            _ => None,
        };
        if let Some(name) = captured {
            self.assign_here(name);
        }
        visitor::walk_pattern(self, pattern);
    }
}

/// Returns the names that the statement defines in a way that can be copied to another program.
pub fn defined_names(statement: &Stmt) -> Vec<&str> {
    match statement {
        Stmt::FunctionDef(def) => vec![&def.name],
        Stmt::ClassDef(class) => vec![&class.name],
        Stmt::Import(ast::StmtImport { names, .. }) | Stmt::ImportFrom(ast::StmtImportFrom { names, .. }) => {
            names.iter().map(imported_name).collect()
        }
        Stmt::TypeAlias(alias) => alias.name.as_name_expr().map(|name| name.id.as_str()).into_iter().collect(),
        Stmt::Assign(assign) => match &assign.targets[..] {
            [Expr::Name(name)] => vec![&name.id],
            _ => Vec::new(),
        },
        Stmt::AnnAssign(ast::StmtAnnAssign { target, value: Some(_), .. }) => match &**target {
            Expr::Name(name) => vec![&name.id],
            _ => Vec::new(),
        },
        _ => Vec::new(),
    }
}

/// Returns the name that an import binds. `import a.b` binds `a`.
pub fn imported_name(alias: &ast::Alias) -> &str {
    alias.asname.as_deref().unwrap_or_else(|| alias.name.split('.').next().unwrap_or_default())
}
