//! Lists the functions and classes of a module, and knows how the classes inherit from each other.
//!
//! Everywhere in `methods`, a `class: usize` is an index into [`Outline::classes`].

use std::cell::OnceCell;

use foldhash::{HashMap, HashSet};
use python::{
    Module,
    statement::{Statement, contains_statement},
    syntax::{last_name, variable},
};
use records::reason::Reason;
use ruff_python_ast::{
    Expr, Stmt, StmtClassDef, StmtFunctionDef,
    statement_visitor::{self, StatementVisitor},
};
use ruff_text_size::{Ranged, TextSize};

use super::{declarations::Declaration, independent::independent_methods};

/// The reason for a rejection, and a description.
pub(super) type Problem = (Reason, String);

/// These base classes add no members, and change none.
const EMPTY_BASES: [&str; 4] = ["object", "ABC", "Generic", "Protocol"];

/// A function or method that is not inside another function.
#[derive(Clone, Copy, Debug)]
pub struct FoundFunction<'a> {
    /// The name after `def`.
    pub name: &'a str,
    /// Line of `def`, from 1.
    pub line: u32,
    pub(super) node: &'a Stmt,
    pub(super) def: &'a StmtFunctionDef,
    /// The index of its class in the outline.
    pub(super) class: Option<usize>,
}

impl FoundFunction<'_> {
    /// Whether the function is in a class.
    pub fn is_method(&self) -> bool {
        self.class.is_some()
    }

    /// Returns a reason to reject the function that is independent of its dependencies: it is `async`, or has no
    /// `return`.
    pub fn basic_problem(&self) -> Option<Problem> {
        if self.def.is_async {
            return Some((Reason::Async, "is `async`".to_owned()));
        }
        if !contains_statement(self.node, &Stmt::is_return_stmt) {
            return Some((Reason::NoReturn, "no_return".to_owned()));
        }
        None
    }
}

pub(super) struct OutlinedClass<'a> {
    pub def: &'a StmtClassDef,
    /// For each name, the last statement in the body of the class that binds it. Filled on demand.
    members: OnceCell<HashMap<String, &'a Stmt>>,
    /// For each attribute, where the class's own `__init__` first sets it. Filled on demand.
    pub constructor_declarations: OnceCell<HashMap<&'a str, Declaration<'a>>>,
}

/// All functions and classes of a module, also those under `if` or `try`, and those in other classes.
pub struct Outline<'m, 'a> {
    /// The functions and methods, in the order of the source.
    pub functions: Vec<FoundFunction<'a>>,
    pub(super) module: &'m Module<'a>,
    /// The classes, in the order of the source.
    pub(super) classes: Vec<OutlinedClass<'a>>,
    /// The index of each top-level class. The value is `None` for a name that two classes have.
    classes_by_name: HashMap<&'a str, Option<usize>>,
    /// For each name, how many places set or change an attribute of that name, in any object. Filled on demand.
    pub(super) change_counts: OnceCell<HashMap<&'a str, usize>>,
    /// The offsets at which the independent methods start (see [`Self::is_independent`]). Filled on demand.
    independent_starts: OnceCell<HashSet<TextSize>>,
    /// Says whether a value with this name in the body of a class may change on import.
    pub changes_on_import: Box<dyn Fn(&str) -> bool + 'm>,
    /// The class whose body is being visited, while the outline is built.
    visited_class: Option<usize>,
}

impl<'a> StatementVisitor<'a> for Outline<'_, 'a> {
    fn visit_stmt(&mut self, node: &'a Stmt) {
        match node {
            Stmt::FunctionDef(def) => {
                let line = self.module.line(def.name.start());
                self.functions.push(FoundFunction { name: &def.name, line, node, def, class: self.visited_class });
            }
            Stmt::ClassDef(def) => self.visit_class(def),
            _ => statement_visitor::walk_stmt(self, node),
        }
    }
}

impl<'m, 'a> Outline<'m, 'a> {
    /// Lists the functions and classes of a module. The members of a class are analysed on demand.
    pub fn of(module: &'m Module<'a>) -> Self {
        let mut outline = Self {
            functions: Vec::new(),
            module,
            classes: Vec::new(),
            classes_by_name: HashMap::default(),
            change_counts: OnceCell::new(),
            independent_starts: OnceCell::new(),
            changes_on_import: Box::new(|_| false),
            visited_class: None,
        };
        for statement in &module.statements {
            outline.visit_stmt(statement.node);
        }
        outline
    }

    fn visit_class(&mut self, def: &'a StmtClassDef) {
        let index = self.classes.len();
        self.classes.push(OutlinedClass { def, members: OnceCell::new(), constructor_declarations: OnceCell::new() });

        let outer_class = self.visited_class;
        if outer_class.is_none() {
            // A second class of the same name makes the entry `None`.
            self.classes_by_name.entry(&def.name).and_modify(|earlier| *earlier = None).or_insert(Some(index));
        }

        self.visited_class = Some(index);
        self.visit_body(&def.body);
        self.visited_class = outer_class;
    }

    /// Returns the source of a function as it stands in the file, with the indentation of its first line.
    pub fn source_of(&self, function: &FoundFunction) -> String {
        let source = &self.module.source[..function.node.end().to_usize()];
        let start = source[..function.node.start().to_usize()].trim_end_matches([' ', '\t']).len();
        [&source[start..], "\n"].concat()
    }

    /// Whether a function under `if` or `try` has the name of another one. The machine then decides which one counts.
    pub fn has_alternative(&self, function: &FoundFunction) -> bool {
        let is_top_level =
            self.module.statements.iter().any(|statement| statement.node.start() == function.node.start());
        let mut namesakes = self.functions.iter().filter(|other| other.name == function.name && !other.is_method());
        !function.is_method() && !is_top_level && namesakes.nth(1).is_some()
    }

    /// Whether the function is an independent method.
    pub fn is_independent(&self, function: &FoundFunction) -> bool {
        function.is_method() && self.is_independent_method(function.node)
    }

    pub(super) fn is_independent_method(&self, node: &Stmt) -> bool {
        self.independent_starts.get_or_init(|| independent_methods(self.module)).contains(&node.start())
    }

    /// Returns the name of a method's class.
    pub fn class_of(&self, function: &FoundFunction) -> Option<&'a str> {
        Some(self.class_name(function.class?))
    }

    pub(super) fn class_name(&self, class: usize) -> &'a str {
        self.classes[class].def.name.as_str()
    }

    /// Returns `Class.member`.
    pub(super) fn qualified(&self, class: usize, member: &str) -> String {
        format!("{}.{member}", self.class_name(class))
    }

    /// Returns the top-level class with this name, if there is exactly one.
    pub(super) fn class_named(&self, name: &str) -> Option<usize> {
        *self.classes_by_name.get(name)?
    }

    /// Returns the base classes without their type arguments, and without the [`EMPTY_BASES`].
    pub(super) fn bases(&self, class: usize) -> Vec<&'a Expr> {
        let bases = self.classes[class].def.bases().iter();
        let bases = bases.map(|base| base.as_subscript_expr().map_or(base, |generic| &*generic.value));
        bases.filter(|base| !EMPTY_BASES.contains(&last_name(base))).collect()
    }

    /// Returns the class, followed by its ancestors. The chain continues only while a class has exactly one base, and
    /// that base is defined earlier in the module.
    pub(super) fn lineage(&self, class: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(class), |class| {
            let [base] = self.bases(*class)[..] else { return None };
            self.class_named(variable(base)?).filter(|base| base < class)
        })
    }

    /// Returns the statements in the bodies of all classes of the [`Self::lineage`].
    pub(super) fn statements_of_lineage(&self, class: usize) -> impl Iterator<Item = &'a Stmt> {
        self.lineage(class).flat_map(|ancestor| &self.classes[ancestor].def.body)
    }

    /// Whether the [`Self::lineage`] has all ancestors of the class. An unknown base could give the assignments in the
    /// class another meaning.
    pub(super) fn has_only_known_bases(&self, class: usize) -> bool {
        self.lineage(class).last().is_some_and(|root| self.bases(root).is_empty())
    }

    /// Returns the last statement in the body of a class that binds this name. Inherited members do not count.
    pub(super) fn own_member(&self, class: usize, name: &str) -> Option<&'a Stmt> {
        let OutlinedClass { def, members, .. } = &self.classes[class];
        members.get_or_init(|| self.members_by_name(def)).get(name).copied()
    }

    fn members_by_name(&self, class: &'a StmtClassDef) -> HashMap<String, &'a Stmt> {
        let mut members = HashMap::default();
        // The setter and the deleter of a property have the same name as its getter, and must not replace it.
        for node in class.body.iter().filter(|node| !has_decorator(node, &["setter", "deleter"])) {
            for name in Statement::new(node).bound_names(self.module.source) {
                members.insert(name.to_owned(), node);
            }
        }
        members
    }

    /// Returns the class's own `__init__`.
    pub(super) fn constructor(&self, class: usize) -> Option<&'a StmtFunctionDef> {
        self.own_member(class, "__init__")?.as_function_def_stmt()
    }
}

/// Whether the name is like `__x`, which Python changes to `_Class__x` inside a class.
pub(super) fn is_private(name: &str) -> bool {
    name.starts_with("__") && !name.ends_with("__")
}

/// Whether the statement is a function with one of these decorators. Only the part after the last dot is compared.
pub(super) fn has_decorator(node: &Stmt, names: &[&str]) -> bool {
    let mut decorators = node.as_function_def_stmt().into_iter().flat_map(|def| &def.decorator_list);
    decorators.any(|decorator| names.contains(&last_name(&decorator.expression)))
}
