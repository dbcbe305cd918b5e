//! Decides what `self.name` means in a class: a method, a constant that all objects share, or an attribute that may
//! differ between objects.
//!
//! A `class: usize` is the index of a class in the module's `Outline`. Its lineage is the class itself, followed by its
//! known ancestors.

use foldhash::{HashMap, HashSet};
use python::{
    changes::changed_names,
    literals::Literal,
    syntax::{Nodes, assignment, last_name, variable},
};
use ruff_python_ast::{Expr, Stmt};

use super::{
    declarations::{Declaration, declarations_in},
    effects::{changed_values, with_containers},
    outline::{Outline, has_decorator, is_private},
};

/// A literal in `__init__` counts as a lookup table if it has at least this many different values.
const MIN_TABLE_VALUES: usize = 3;

/// What `self.name` means. `home` is the class that defines the member, which may be an ancestor.
pub(super) enum Member<'a> {
    Method {
        node: &'a Stmt,
        home: usize,
    },
    /// A value that all objects share. `node` is the statement that assigns it.
    Constant {
        node: &'a Stmt,
        value: &'a Expr,
        home: usize,
    },
    /// A value that may differ between objects.
    Attribute,
    /// Anything else, such as an inner class or a member of an enum.
    Other,
}

impl<'a> Outline<'_, 'a> {
    /// Decides what `self.name` means for an object of `class`.
    pub(super) fn member(&self, class: usize, name: &str) -> Member<'a> {
        // A private name such as `__x` is looked up only in the class itself, and not in its ancestors.
        let max_searched_classes = if is_private(name) { 1 } else { usize::MAX };
        let mut lineage = self.lineage(class).take(max_searched_classes);
        let in_class_body = lineage.find_map(|home| Some((self.own_member(home, name)?, home)));
        let in_constructor = self.constructor_declaration(class, name);

        let Some((node, home)) = in_class_body else {
            if let Some(declaration) = in_constructor
                && let Some(value) = self.constant_of_constructor(class, name, declaration)
            {
                return Member::Constant { node: declaration.node, value, home: class };
            }
            return Member::Attribute;
        };

        // A value that `__init__` assigns hides the member of the class, unless that member is a property.
        if in_constructor.is_some() && !has_decorator(node, &["property"]) {
            return Member::Attribute;
        }

        match node {
            Stmt::FunctionDef(_) => Member::Method { node, home },
            Stmt::Assign(_) if self.is_enum(home) => Member::Other,
            Stmt::Assign(_) | Stmt::AnnAssign(_) => match assignment(node) {
                Some((_, value)) if self.is_class_constant(home, node, name, value) => {
                    Member::Constant { node, value, home }
                }
                _ => Member::Attribute,
            },
            _ => Member::Other,
        }
    }

    /// Whether `self.name` is a value that may differ between objects.
    pub(super) fn is_attribute(&self, class: usize, name: &str) -> bool {
        matches!(self.member(class, name), Member::Attribute)
    }

    /// Returns the statement that first sets an attribute. One in `__init__` is preferred to a field in the body of the
    /// class, but the annotation of the field is preferred to that in `__init__`.
    pub(super) fn declaration(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        let member = self.lineage(class).find_map(|class| self.own_member(class, name));
        let field = member.filter(|node| !node.is_function_def_stmt()).map(|node| Declaration {
            node,
            annotation: node.as_ann_assign_stmt().map(|field| &*field.annotation),
            value: assignment(node).map(|(_, value)| value),
            is_parameter: false,
            is_fixed: false,
        });

        let Some(in_constructor) = self.constructor_declaration(class, name) else { return field };
        let annotation = field.and_then(|field| field.annotation).or(in_constructor.annotation);
        Some(Declaration { annotation, ..in_constructor })
    }

    /// Returns where the `__init__` of a class or of an ancestor sets an attribute.
    fn constructor_declaration(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        self.lineage(class).find_map(|ancestor| self.own_constructor_declaration(ancestor, name))
    }

    fn own_constructor_declaration(&self, class: usize, name: &str) -> Option<Declaration<'a>> {
        let find_all = || self.own_member(class, "__init__").map(declarations_in).unwrap_or_default();
        self.classes[class].constructor_declarations.get_or_init(find_all).get(name).copied()
    }

    /// Counts the places in the module that set or change an attribute of this name, in any object.
    fn times_changed(&self, attribute: &str) -> usize {
        let counts = self.change_counts.get_or_init(|| {
            let mut counts = HashMap::default();
            // `self.a.b = 1` changes both `b` and `a`.
            let changed = changed_values(&Nodes::of_module(self.module)).into_iter().flat_map(with_containers);
            for changed_attribute in changed.filter_map(Expr::as_attribute_expr) {
                *counts.entry(changed_attribute.attr.as_str()).or_default() += 1;
            }
            counts
        });
        counts.get(attribute).copied().unwrap_or(0)
    }

    /// Counts the places that set or change an attribute of `class`. The constructors of unrelated classes do not
    /// count, because they set an attribute of their own that only has the same name.
    pub(super) fn times_changed_in(&self, class: usize, name: &str) -> usize {
        let times = self.times_changed(name);
        if times <= 1 {
            return times;
        }

        let lineage = Vec::from_iter(self.lineage(class));
        let unrelated = (0..self.classes.len()).filter(|other| !lineage.contains(other));
        let set_by_unrelated =
            unrelated.filter(|other| self.own_constructor_declaration(*other, name).is_some()).count();
        times.saturating_sub(set_by_unrelated)
    }

    /// Returns the value that `__init__` assigns to `self.name`, if that value is a constant.
    fn constant_of_constructor(&self, class: usize, name: &str, declaration: Declaration<'a>) -> Option<&'a Expr> {
        let value = declaration.value?;

        let is_unchanged_table = !declaration.is_parameter && is_lookup_table(value) && self.times_changed(name) == 1;
        if is_unchanged_table {
            return Some(value);
        }

        let is_constant = declaration.is_fixed && self.stays_constant(class, name, value);
        is_constant.then_some(value)
    }

    /// Whether the value that `__init__` gives to every object is meant as a constant, and not as a start value that is
    /// changed later.
    fn stays_constant(&self, class: usize, name: &str, value: &Expr) -> bool {
        let is_final_value = match value {
            // A call of a class, or one without arguments, probably makes an object that is filled later.
            Expr::Call(call) => {
                let called = last_name(value);
                let is_class = called.starts_with(char::is_uppercase) || matches!(called, "defaultdict" | "deque");
                !is_class && !call.arguments.is_empty()
            }
            Expr::Name(_) => true,
            _ => !is_placeholder(value),
        };

        // In `__init__`, a bare name never means a member of the class. In a constant of the class it does, if there is
        // such a member. So a value with such a name would change its meaning if it were treated as a constant.
        let names_member = || {
            let mut names = Nodes::of_expression(value).expressions.into_iter().filter_map(variable);
            names.any(|read| self.own_member(class, read).is_some())
        };
        is_final_value && self.times_changed_in(class, name) == 1 && !names_member()
    }

    fn is_enum(&self, class: usize) -> bool {
        let mut bases = self.lineage(class).flat_map(|class| self.bases(class)).map(last_name);
        bases.any(|base| ["Enum", "Flag", "Choices"].iter().any(|ending| base.ends_with(ending)))
    }

    /// Whether the statement `node` in the body of a class, which assigns `value` to `name`, defines a constant.
    fn is_class_constant(&self, class: usize, node: &Stmt, name: &str, value: &Expr) -> bool {
        let is_final_value = if value.is_call_expr() {
            // A call may make a descriptor, such as the column of a database. So only some calls are trusted.
            let is_in_capitals = !name.contains(char::is_lowercase);
            is_in_capitals || matches!(last_name(value), "compile" | "frozenset" | "split")
        } else {
            !is_placeholder(value)
        };

        let is_changed_in_body = || changed_names(self.classes[class].def.body.iter()).contains(name);
        let is_changed = || self.times_changed(name) > 0 || is_changed_in_body() || (self.changes_on_import)(name);
        is_final_value && !self.may_be_field(class, node) && !is_changed()
    }

    /// Whether a statement like `size: int = 3` may declare a field with a default, as it does in a dataclass. A
    /// decorator or an unknown base class can give it that meaning.
    fn may_be_field(&self, class: usize, node: &Stmt) -> bool {
        let Stmt::AnnAssign(field) = node else { return false };
        let outer_type = field.annotation.as_subscript_expr().map_or(&field.annotation, |generic| &generic.value);
        let may_have_fields = !self.classes[class].def.decorator_list.is_empty() || !self.has_only_known_bases(class);
        may_have_fields && last_name(outer_type) != "ClassVar"
    }
}

/// Whether a value cannot be taken as a constant. A lambda or a name may be a function, which Python would bind to the
/// object. `None` and empty values wait for a subclass or an object to fill them.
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

/// Whether the value is a literal collection with at least [`MIN_TABLE_VALUES`] different values.
fn is_lookup_table(value: &Expr) -> bool {
    let entries = match Literal::of(value) {
        Some(Literal::List(items) | Literal::Tuple(items) | Literal::Set(items)) => items,
        Some(Literal::Dict(pairs)) => pairs.into_iter().map(|(_, value)| value).collect(),
        _ => return false,
    };
    entries.iter().map(Literal::source).collect::<HashSet<_>>().len() >= MIN_TABLE_VALUES
}
