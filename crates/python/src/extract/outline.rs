//! The functions and classes of a module, and what the members of a class are.

use std::cell::OnceCell;

use foldhash::HashMap;
use records::reason::Reason;
use ruff_python_ast::{
    Expr, Stmt, StmtClassDef, StmtFunctionDef,
    statement_visitor::{self, StatementVisitor},
};
use ruff_text_size::Ranged;

use super::effects::{changed_values, inner_value};
use crate::{
    Module,
    changes::changed_names,
    literals::Literal,
    methods::object_of,
    presentation::syntax::{Nodes, assignment, last_name, variable},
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
    is_parameter: bool,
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
        let (functions, classes, by_name, changes) = Default::default();
        let mut outline = Self { functions, module, classes, by_name, changes, visited_class: None };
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
        self.lineage(class).find_map(|class| {
            let read = || self.constructor(class).map(declarations_in).unwrap_or_default();
            self.classes[class].initial.get_or_init(read).get(name).copied()
        })
    }

    pub(super) fn declaration(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        let member = self.lineage(class).find_map(|class| self.own_member(class, name));
        let field = member.filter(|node| !node.is_function_def_stmt()).map(|node| Declaration {
            node,
            annotation: node.as_ann_assign_stmt().map(|field| &*field.annotation),
            value: assignment(node).map(|(_, value)| value),
            is_parameter: false,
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
            // A function would be bound to the object, and the others wait for a subclass or an object to fill them.
            Expr::Lambda(_) | Expr::Name(_) | Expr::NoneLiteral(_) => false,
            Expr::List(list) => !list.is_empty(),
            Expr::Tuple(tuple) => !tuple.is_empty(),
            Expr::Dict(dict) => !dict.is_empty(),
            Expr::StringLiteral(text) => !text.value.is_empty(),
            // It may make a descriptor, such as the column of a database.
            Expr::Call(_) => is_capitals || matches!(last_name(value), "compile" | "frozenset" | "split"),
            _ => true,
        };
        let is_changed_in_body = || changed_names(self.classes[class].def.body.iter()).contains(name);
        is_value && !is_field && self.times_changed(name) == 0 && !is_changed_in_body()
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
    entries.iter().map(Literal::source).collect::<foldhash::HashSet<_>>().len() >= MIN_TABLE_VALUES
}

fn declarations_in(constructor: &StmtFunctionDef) -> HashMap<&str, Declaration<'_>> {
    let object = object_of(constructor).map(|object| object.name().as_str());
    let nodes = Nodes::of(constructor.body.iter());
    let is_rebound =
        |name: &str| nodes.statements.iter().filter_map(|node| assignment(node)).any(|(bound, _)| bound == name);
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
            });
        }
    }
    found
}
