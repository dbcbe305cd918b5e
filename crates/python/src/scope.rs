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

/// A name, mangled (`__x` → `_Class__x`) inside a class.
pub(super) type Name<'a> = Cow<'a, str>;

/// Facts about a top-level statement, including nested code.
#[derive(Debug, Default)]
pub(super) struct StatementFacts<'a> {
    /// Global names that it reads, without its own names and builtins. The value tells whether the statement reads the
    /// name when it runs, not only when a function is called.
    pub free_names: BTreeMap<Name<'a>, bool>,
    /// The builtins that it reads.
    pub builtins: BTreeSet<Name<'a>>,
    /// Names that it binds in the module, in any way.
    pub bound_names: BTreeSet<Name<'a>>,
    /// Its parameters and other names that are not global, once for each place that binds them.
    pub local_names: Vec<Name<'a>>,
    pub has_annotation: bool,
    /// Whether it is a function that returns a generator.
    pub is_generator: bool,
    /// Whether it is a function that uses one of its parameters.
    pub uses_parameters: bool,
    pub docstrings: Vec<TextRange>,
}

impl<'a> StatementFacts<'a> {
    pub fn of(statement: &'a Stmt) -> Self {
        let mut visitor = ScopeVisitor { scopes: vec![Scope::new(ScopeKind::Module)], ..ScopeVisitor::default() };
        visitor.visit_stmt(statement);
        let ScopeVisitor { mut scopes, type_parameters, mut facts, .. } = visitor;
        let module = scopes.swap_remove(0);
        let own = defined_names(statement);
        for (name, is_eager) in module.reads {
            if stdlib::is_builtin(&name) {
                facts.builtins.insert(name);
            } else if !own.contains(&&*name) && !type_parameters.contains(&*name) {
                facts.free_names.insert(name, is_eager);
            }
        }
        facts.bound_names = module.names.into_keys().collect();
        facts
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
    names: HashMap<Name<'a>, Binding>,
    /// Names that code in this scope reads, or functions inside it without binding them. The values are those of
    /// [`StatementFacts::free_names`].
    reads: HashMap<Name<'a>, bool>,
}

impl Scope<'_> {
    fn new(kind: ScopeKind) -> Self {
        Self { kind, names: HashMap::with_capacity(14), reads: HashMap::with_capacity(14) }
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
        match self.class.filter(|_| is_private).map(|class| class.trim_start_matches('_')) {
            Some(class) if !class.is_empty() => Cow::Owned(format!("_{class}{name}")),
            _ => Cow::Borrowed(name),
        }
    }

    fn current(&mut self) -> &mut Scope<'a> {
        self.scopes.last_mut().expect("the module scope is never left")
    }

    fn read(&mut self, name: &'a str) {
        let name = self.mangle(name);
        let is_eager = self.scopes.iter().all(|scope| scope.kind != ScopeKind::Function);
        *self.current().reads.entry(name).or_default() |= is_eager;
    }

    /// Sets what a name refers to in the current scope. An earlier `global` wins over an import.
    fn declare(&mut self, name: &'a str, binding: Binding) {
        let name = self.mangle(name);
        self.facts.local_names.extend((self.scopes.len() > 1).then(|| name.clone()));
        self.current().names.entry(name).or_insert(binding);
    }

    /// Adds a name that is assigned, deleted or defined in a scope.
    fn assign(&mut self, name: &'a str, scope: usize) {
        let name = self.mangle(name);
        self.facts.local_names.extend((scope > 0).then(|| name.clone()));
        if *self.scopes[scope].names.entry(name.clone()).or_insert(Binding::Local) == Binding::Global {
            // The symbol table counts this as a read as well.
            self.scopes[scope].reads.entry(name.clone()).or_default();
            self.scopes[0].names.insert(name, Binding::Local);
        }
    }

    fn assign_here(&mut self, name: &'a str) {
        self.assign(name, self.scopes.len() - 1);
    }

    /// Visits code in a new scope. Names that it reads but does not bind belong to a scope around it.
    fn visit_scope(&mut self, kind: ScopeKind, visit: impl FnOnce(&mut Self)) {
        self.scopes.push(Scope::new(kind));
        visit(self);
        let inner = self.scopes.pop().expect("it was pushed above");
        let is_in_class = self.current().kind == ScopeKind::Class;
        // Functions do not see the names of a class around them, except for `__class__`.
        let outer = self.scopes.iter().rposition(|scope| scope.kind != ScopeKind::Class).unwrap_or(0);
        for (name, is_eager) in inner.reads {
            let scope = match inner.names.get(&name) {
                Some(Binding::Local) => continue,
                Some(Binding::Parameter) => {
                    self.facts.uses_parameters |= self.scopes.len() == 1;
                    continue;
                }
                Some(Binding::Global) => 0,
                _ if is_in_class && name == "__class__" => continue,
                _ => outer,
            };
            *self.scopes[scope].reads.entry(name).or_default() |= is_eager;
        }
    }

    fn visit_function(&mut self, parameters: Option<&'a ast::Parameters>, visit_body: impl FnOnce(&mut Self)) {
        // Default values and annotations belong to the scope around the function.
        parameters.into_iter().for_each(|parameters| self.visit_parameters(parameters));
        self.visit_scope(ScopeKind::Function, |visitor| {
            for parameter in parameters.into_iter().flatten() {
                visitor.declare(parameter.name().as_str(), Binding::Parameter);
            }
            visit_body(visitor);
        });
    }

    fn visit_block(&mut self, body: &'a [Stmt]) {
        if let Some(Stmt::Expr(first)) = body.first()
            && first.value.is_string_literal_expr()
        {
            self.facts.docstrings.push(first.range());
        }
        self.visit_body(body);
    }

    fn visit_comprehensions(&mut self, generators: &'a [ast::Comprehension], elements: [Option<&'a Expr>; 2]) {
        let Some((first, others)) = generators.split_first() else { return };
        // The first iterable is evaluated outside.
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
            Stmt::FunctionDef(def) => {
                self.assign_here(&def.name);
                def.decorator_list.iter().for_each(|decorator| self.visit_decorator(decorator));
                def.type_params.iter().for_each(|parameters| self.visit_type_params(parameters));
                def.returns.iter().for_each(|returns| self.visit_annotation(returns));
                return self.visit_function(Some(&def.parameters), |visitor| visitor.visit_block(&def.body));
            }
            Stmt::ClassDef(class) => {
                self.assign_here(&class.name);
                class.decorator_list.iter().for_each(|decorator| self.visit_decorator(decorator));
                class.type_params.iter().for_each(|parameters| self.visit_type_params(parameters));
                class.arguments.iter().for_each(|arguments| self.visit_arguments(arguments));
                let outer_class = self.class.replace(&class.name);
                self.visit_scope(ScopeKind::Class, |visitor| visitor.visit_block(&class.body));
                self.class = outer_class;
                return;
            }
            Stmt::Global(global) => global.names.iter().for_each(|name| self.declare(name, Binding::Global)),
            Stmt::Nonlocal(nonlocal) => nonlocal.names.iter().for_each(|name| self.declare(name, Binding::Nonlocal)),
            Stmt::Return(returned) => {
                let returns_generator = returned.value.as_ref().is_some_and(|value| value.is_generator_expr());
                self.facts.is_generator |= returns_generator && self.scopes.len() == 2;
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
                if name.id.as_str() == "super" && self.scopes.len() > 1 {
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
                let scope = self.scopes.iter().rposition(|scope| scope.kind != ScopeKind::Comprehension).unwrap_or(0);
                named.target.as_name_expr().into_iter().for_each(|target| self.assign(&target.id, scope));
            }
            Expr::Yield(_) | Expr::YieldFrom(_) => {
                self.facts.is_generator |= self.scopes.len() == 2;
                visitor::walk_expr(self, expr);
            }
            _ => visitor::walk_expr(self, expr),
        }
    }

    fn visit_except_handler(&mut self, handler: &'a ast::ExceptHandler) {
        let ast::ExceptHandler::ExceptHandler(caught) = handler;
        caught.name.iter().for_each(|name| self.assign_here(name));
        visitor::walk_except_handler(self, handler);
    }

    fn visit_pattern(&mut self, pattern: &'a ast::Pattern) {
        let captured = match pattern {
            ast::Pattern::MatchAs(capture) => capture.name.as_ref(),
            ast::Pattern::MatchStar(rest) => rest.name.as_ref(),
            ast::Pattern::MatchMapping(mapping) => mapping.rest.as_ref(),
            _ => None,
        };
        captured.into_iter().for_each(|name| self.assign_here(name));
        visitor::walk_pattern(self, pattern);
    }
}

/// Names that the statement defines in a way that can be copied to another program.
pub(super) fn defined_names(statement: &Stmt) -> Vec<&str> {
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

/// The name that an import binds. `import a.b` binds `a`.
pub(super) fn imported_name(alias: &ast::Alias) -> &str {
    alias.asname.as_deref().unwrap_or_else(|| alias.name.split('.').next().unwrap_or_default())
}
