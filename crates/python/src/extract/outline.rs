//! The functions and classes of a module, and what the members of a class are.

use std::cell::OnceCell;

use foldhash::{HashMap, HashSet};
use records::reason::Reason;
use ruff_python_ast::{
    Expr, Stmt, StmtClassDef, StmtFunctionDef,
    statement_visitor::{self, StatementVisitor},
};
use ruff_text_size::{Ranged, TextSize};

use super::{
    effects::{changed_values, inner_value},
    independent::{MethodReader, object_of},
};
use crate::{
    Module,
    changes::changed_names,
    literals::Literal,
    presentation::syntax::{Nodes, assignment, last_name, variable},
    scope::StatementFacts,
    statement::{Statement, contains_statement},
};

/// The reason for a rejection, and a description.
pub(super) type Problem = (Reason, String);

/// These bases add no members, and change none.
const EMPTY_BASES: [&str; 4] = ["object", "ABC", "Generic", "Protocol"];
/// A literal in `__init__` is a table if it has so many different values.
const MIN_TABLE_VALUES: usize = 3;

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
    /// Whether it is in a class.
    pub fn is_method(&self) -> bool {
        self.class.is_some()
    }

    /// Says why no call of it can be an example, whatever it reads.
    pub fn basic_problem(&self) -> Option<Problem> {
        if self.def.is_async {
            return Some((Reason::Async, "is `async`".to_owned()));
        }
        (!contains_statement(self.node, &Stmt::is_return_stmt)).then(|| (Reason::NoReturn, "no_return".to_owned()))
    }
}

/// What `self.name` means. A number is the index of the class that defines it.
pub(super) enum Member<'a> {
    Method(&'a Stmt, usize),
    /// A value that all objects share, with the statement that assigns it.
    Constant(&'a Stmt, &'a Expr, usize),
    /// A value that may differ between objects.
    Attribute,
    /// Such as an inner class, or a member of an enum.
    Other,
}

/// A statement that first sets an attribute, in `__init__` or in the body of the class.
#[derive(Clone, Copy)]
pub(super) struct Declaration<'a> {
    pub node: &'a Stmt,
    pub annotation: Option<&'a Expr>,
    /// The assigned value. If that is a parameter of `__init__`, it is its default.
    pub value: Option<&'a Expr>,
    pub is_parameter: bool,
    /// Whether every new object gets this value: it is set without a condition, and not from a variable of `__init__`.
    is_fixed: bool,
}

pub(super) struct Class<'a> {
    pub def: &'a StmtClassDef,
    members: OnceCell<HashMap<String, &'a Stmt>>,
    initial: OnceCell<HashMap<&'a str, Declaration<'a>>>,
}

/// All functions and classes of a module, also those under `if` or `try`, and in other classes.
pub struct Outline<'m, 'a> {
    /// In the order of the source.
    pub functions: Vec<FoundFunction<'a>>,
    pub(super) module: &'m Module<'a>,
    pub(super) classes: Vec<Class<'a>>,
    /// The top-level classes. `None` for a name that two of them have.
    by_name: HashMap<&'a str, Option<usize>>,
    /// How many places set or change an attribute of this name, in any object.
    changes: OnceCell<HashMap<&'a str, usize>>,
    independent: OnceCell<HashSet<TextSize>>,
    /// Whether attributes must have values that `__init__` can give them. Runs of 0.7.0 take any values.
    pub follows_constructors: bool,
    visited_class: Option<usize>,
}

impl<'a> StatementVisitor<'a> for Outline<'_, 'a> {
    fn visit_stmt(&mut self, node: &'a Stmt) {
        match node {
            Stmt::FunctionDef(def) => {
                let line = self.module.line(def.name.start());
                self.functions.push(FoundFunction { name: &def.name, line, node, def, class: self.visited_class });
            }
            Stmt::ClassDef(def) => {
                let outer = self.visited_class.replace(self.classes.len());
                if outer.is_none() {
                    self.by_name.entry(&def.name).and_modify(|known| *known = None).or_insert(self.visited_class);
                }
                self.classes.push(Class { def, members: OnceCell::new(), initial: OnceCell::new() });
                self.visit_body(&def.body);
                self.visited_class = outer;
            }
            _ => statement_visitor::walk_stmt(self, node),
        }
    }
}

impl<'m, 'a> Outline<'m, 'a> {
    /// Lists them. Classes are analysed on demand.
    pub fn of(module: &'m Module<'a>) -> Self {
        let (functions, classes, by_name, changes, independent) = Default::default();
        let mut outline = Self {
            functions,
            module,
            classes,
            by_name,
            changes,
            independent,
            follows_constructors: true,
            visited_class: None,
        };
        module.statements.iter().for_each(|statement| outline.visit_stmt(statement.node));
        outline
    }

    /// The source of a function as it stands in the file, with the indentation of its first line.
    pub fn source_of(&self, function: &FoundFunction) -> String {
        let source = &self.module.source[..function.node.end().to_usize()];
        let start = source[..function.node.start().to_usize()].trim_end_matches([' ', '\t']).len();
        [&source[start..], "\n"].concat()
    }

    /// Whether the module changes a top-level function after its definition, as in `count.step = 2`.
    pub fn is_changed(&self, function: &FoundFunction) -> bool {
        let statements = self.module.statements.iter().map(|statement| statement.node);
        !function.is_method() && changed_names(statements).contains(function.name)
    }

    /// Whether it is a method that uses its object only to call other such methods.
    pub fn is_independent(&self, function: &FoundFunction) -> bool {
        function.is_method() && self.has_independent(function.node)
    }

    pub(super) fn has_independent(&self, method: &Stmt) -> bool {
        let Module { source, tokens, statements, .. } = self.module;
        let find = || MethodReader { source, tokens }.independent_methods(statements);
        self.independent.get_or_init(find).contains(&method.start())
    }

    /// The name of a method's class.
    pub fn class_of(&self, function: &FoundFunction) -> Option<&'a str> {
        Some(self.classes[function.class?].def.name.as_str())
    }

    pub(super) fn qualified(&self, class: usize, member: &str) -> String {
        format!("{}.{member}", self.classes[class].def.name)
    }

    pub(super) fn class_named(&self, name: &str) -> Option<usize> {
        *self.by_name.get(name)?
    }

    fn bases(&self, class: usize) -> Vec<&'a Expr> {
        let bases = self.classes[class].def.bases().iter();
        let bases = bases.map(|base| base.as_subscript_expr().map_or(base, |generic| &*generic.value));
        bases.filter(|base| !EMPTY_BASES.contains(&last_name(base))).collect()
    }

    /// The class and its ancestors, as long as each has one base that the module defines.
    pub(super) fn lineage(&self, class: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(class), |class| {
            let [base] = self.bases(*class)[..] else { return None };
            self.class_named(variable(base)?).filter(|base| base < class)
        })
    }

    /// Whether nothing but the module decides what the class's assignments mean.
    pub(super) fn is_plain(&self, class: usize) -> bool {
        self.lineage(class).last().is_some_and(|root| self.bases(root).is_empty())
    }

    /// The last statement in the body of a class that binds this name.
    pub(super) fn own_member(&self, class: usize, name: &str) -> Option<&'a Stmt> {
        let Class { def, members, .. } = &self.classes[class];
        let members = members.get_or_init(|| {
            let mut members = HashMap::default();
            for node in def.body.iter().filter(|node| !has_decorator(node, &["setter", "deleter"])) {
                let statement = Statement::new(node);
                members.extend(statement.bound_names(self.module.source).iter().map(|name| (name.to_string(), node)));
            }
            members
        });
        members.get(name).copied()
    }

    pub(super) fn constructor(&self, class: usize) -> Option<&'a StmtFunctionDef> {
        self.own_member(class, "__init__")?.as_function_def_stmt()
    }

    /// Where the `__init__` of a class or of an ancestor sets an attribute.
    fn initial(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        self.lineage(class).find_map(|class| self.own_initial(class, name))
    }

    fn own_initial(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        let read = || self.own_member(class, "__init__").map(declarations_in).unwrap_or_default();
        self.classes[class].initial.get_or_init(read).get(name).copied()
    }

    pub(super) fn declaration(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        let member = self.lineage(class).find_map(|class| self.own_member(class, name));
        let field = member.filter(|node| !node.is_function_def_stmt()).map(|node| Declaration {
            node,
            annotation: node.as_ann_assign_stmt().map(|field| &*field.annotation),
            value: assignment(node).map(|(_, value)| value),
            is_parameter: false,
            is_fixed: false,
        });
        let Some(initial) = self.initial(class, name) else { return field };
        Some(Declaration { annotation: field.and_then(|field| field.annotation).or(initial.annotation), ..initial })
    }

    fn times_changed(&self, attribute: &str) -> usize {
        let changes = self.changes.get_or_init(|| {
            let mut changes = HashMap::default();
            for changed in changed_values(&Nodes::of_module(self.module)) {
                let way = std::iter::successors(Some(changed), |value| inner_value(value));
                for step in way.filter_map(Expr::as_attribute_expr) {
                    *changes.entry(step.attr.as_str()).or_default() += 1;
                }
            }
            changes
        });
        changes.get(attribute).copied().unwrap_or(0)
    }

    pub(super) fn member(&self, class: usize, name: &str) -> Member<'a> {
        let mut lineage = self.lineage(class).take(if is_private(name) { 1 } else { usize::MAX });
        let found = lineage.find_map(|home| Some((self.own_member(home, name)?, home)));
        match (found, self.initial(class, name)) {
            (Some((node, home)), _) if has_decorator(node, &["property"]) => Member::Method(node, home),
            (None, Some(Declaration { node, value: Some(value), is_parameter: false, .. }))
                if is_table(value) && self.times_changed(name) == 1 =>
            {
                Member::Constant(node, value, class)
            }
            (None, Some(Declaration { node, value: Some(value), is_fixed: true, .. }))
                if self.follows_constructors && self.stays_constant(class, name, value) =>
            {
                Member::Constant(node, value, class)
            }
            (None, _) | (_, Some(_)) => Member::Attribute,
            (Some((node @ Stmt::FunctionDef(_), home)), _) => Member::Method(node, home),
            (Some((Stmt::Assign(_), home)), _) if self.is_enum(home) => Member::Other,
            (Some((node @ (Stmt::Assign(_) | Stmt::AnnAssign(_)), home)), _) => match assignment(node) {
                Some((_, value)) if self.is_constant(home, node, name, value) => Member::Constant(node, value, home),
                _ => Member::Attribute,
            },
            _ => Member::Other,
        }
    }

    /// How many places set or change an attribute, apart from the constructors of other classes.
    pub(super) fn times_changed_in(&self, class: usize, name: &str) -> usize {
        let times = self.times_changed(name);
        if times <= 1 {
            return times;
        }
        let lineage = Vec::from_iter(self.lineage(class));
        let others = (0..self.classes.len()).filter(|other| !lineage.contains(other));
        times.saturating_sub(others.filter(|other| self.own_initial(*other, name).is_some()).count())
    }

    /// Whether the value that `__init__` gives to every object is meant to stay.
    fn stays_constant(&self, class: usize, name: &str, value: &Expr) -> bool {
        let is_value = match value {
            // A class makes an object that waits to be filled.
            Expr::Call(call) => {
                let called = last_name(value);
                !call.arguments.is_empty()
                    && !called.starts_with(char::is_uppercase)
                    && !matches!(called, "defaultdict" | "deque")
            }
            Expr::Name(_) => true,
            _ => !is_placeholder(value),
        };
        // Unlike a constant of the class, this value does not see the members of the class.
        let names_member = || {
            let mut names = Nodes::of_expression(value).expressions.into_iter().filter_map(variable);
            names.any(|read| self.own_member(class, read).is_some())
        };
        is_value && self.times_changed_in(class, name) == 1 && !names_member()
    }

    fn is_enum(&self, class: usize) -> bool {
        let mut bases = self.lineage(class).flat_map(|class| self.bases(class)).map(last_name);
        bases.any(|base| ["Enum", "Flag", "Choices"].iter().any(|ending| base.ends_with(ending)))
    }

    fn is_constant(&self, class: usize, node: &Stmt, name: &str, value: &Expr) -> bool {
        let is_capitals = !name.contains(char::is_lowercase);
        let may_have_fields = !self.classes[class].def.decorator_list.is_empty() || !self.is_plain(class);
        let is_field = node.as_ann_assign_stmt().is_some_and(|field| {
            let head = field.annotation.as_subscript_expr().map_or(&field.annotation, |generic| &generic.value);
            may_have_fields && last_name(head) != "ClassVar"
        });
        let is_value = match value {
            // It may make a descriptor, such as the column of a database.
            Expr::Call(_) => is_capitals || matches!(last_name(value), "compile" | "frozenset" | "split"),
            _ => !is_placeholder(value),
        };
        let is_changed_in_body = || changed_names(self.classes[class].def.body.iter()).contains(name);
        is_value && !is_field && self.times_changed(name) == 0 && !is_changed_in_body()
    }
}

/// A function would be bound to the object, and the others wait for a subclass or an object to fill them.
fn is_placeholder(value: &Expr) -> bool {
    match value {
        Expr::Lambda(_) | Expr::Name(_) | Expr::NoneLiteral(_) => true,
        Expr::List(list) => list.is_empty(),
        Expr::Tuple(tuple) => tuple.is_empty(),
        Expr::Dict(dict) => dict.is_empty(),
        Expr::StringLiteral(text) => text.value.is_empty(),
        _ => false,
    }
}

/// Whether Python changes this name inside a class.
pub(super) fn is_private(name: &str) -> bool {
    name.starts_with("__") && !name.ends_with("__")
}

pub(super) fn has_decorator(node: &Stmt, names: &[&str]) -> bool {
    let mut decorators = node.as_function_def_stmt().into_iter().flat_map(|def| &def.decorator_list);
    decorators.any(|decorator| names.contains(&last_name(&decorator.expression)))
}

fn is_table(value: &Expr) -> bool {
    let entries = match Literal::of(value) {
        Some(Literal::List(items) | Literal::Tuple(items) | Literal::Set(items)) => items,
        Some(Literal::Dict(pairs)) => pairs.into_iter().map(|(_, value)| value).collect(),
        _ => return false,
    };
    entries.iter().map(Literal::source).collect::<HashSet<_>>().len() >= MIN_TABLE_VALUES
}

fn declarations_in(definition: &Stmt) -> HashMap<&str, Declaration<'_>> {
    let Stmt::FunctionDef(constructor) = definition else { return HashMap::default() };
    let object = object_of(constructor).map(|object| object.name().as_str());
    let nodes = Nodes::of(constructor.body.iter());
    let is_rebound =
        |name: &str| nodes.statements.iter().filter_map(|node| assignment(node)).any(|(bound, _)| bound == name);
    let variables = StatementFacts::of(definition).local_names;
    let reads_variable = |node: &Stmt| {
        let facts = StatementFacts::of(node);
        let mut read = facts.free_names.keys().chain(&facts.builtins).filter(|name| Some(&***name) != object);
        let expressions = Nodes::of([node]).expressions.into_iter();
        let targets =
            expressions.clone().filter_map(Expr::as_attribute_expr).filter(|target| target.ctx.is_store()).count();
        let reads_object = expressions.filter(|name| variable(name) == object).count() > targets;
        reads_object || read.any(|name| variables.contains(name))
    };
    let mut found = HashMap::default();
    for node in nodes.statements.iter().copied() {
        let (target, value, annotation) = match node {
            Stmt::Assign(assign) => (&assign.targets[0], Some(&*assign.value), None),
            Stmt::AnnAssign(assign) => (&*assign.target, assign.value.as_deref(), Some(&*assign.annotation)),
            _ => continue,
        };
        let pairs: Vec<(&Expr, Option<&Expr>)> = match (target, value) {
            (Expr::Tuple(targets), Some(Expr::Tuple(values))) => targets.iter().zip(values.iter().map(Some)).collect(),
            _ => vec![(target, value)],
        };
        for (target, value) in pairs {
            let Some(target) = target.as_attribute_expr().filter(|target| variable(&target.value) == object) else {
                continue;
            };
            let parameter = value.and_then(variable).filter(|name| !is_rebound(name));
            let parameter = parameter.and_then(|name| constructor.parameters.find(name));
            found.entry(target.attr.as_str()).or_insert(Declaration {
                node,
                annotation: annotation.or(parameter.and_then(|parameter| parameter.annotation())),
                value: parameter.map_or(value, |parameter| parameter.default()),
                is_parameter: parameter.is_some(),
                is_fixed: constructor.body.iter().any(|own| std::ptr::eq(own, node)) && !reads_variable(node),
            });
        }
    }
    found
}
