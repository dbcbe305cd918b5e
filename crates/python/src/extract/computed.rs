//! An attribute that `__init__` computes must not get any value. The function computes it too, or is rejected.

use std::collections::BTreeSet;

use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

use super::{
    independent::object_of,
    outline::{Outline, Problem},
    pieces::{Piece, needs_self},
    setters::{Setter, attribute_of, is_attribute, linked_pair, setters_of},
};
use crate::{
    presentation::syntax::{Nodes, variable},
    scope::StatementFacts,
};

/// An attribute that the function computes in its first lines.
pub(super) struct Computed<'a> {
    pub name: &'a str,
    pub value: &'a Expr,
    /// Where the value reads attributes. A parameter of `__init__` counts as one.
    pub uses: Vec<(TextRange, &'a str)>,
    reads: Vec<&'a str>,
    locals: Vec<String>,
}

impl Computed<'_> {
    /// Whether it is a parameter too, as after `self.items = sorted(items)`.
    pub fn is_given(&self) -> bool {
        self.has_use_of(self.name)
    }

    fn has_use_of(&self, attribute: &str) -> bool {
        self.uses.iter().any(|(_, used)| *used == attribute)
    }
}

/// Finds them for the first piece, in the order of `__init__`, and gives it what they need.
pub(super) fn find<'a>(outline: &Outline<'_, 'a>, pieces: &mut [Piece<'a>]) -> Result<Vec<Computed<'a>>, Problem> {
    let Some(class) = pieces[0].class.filter(|_| outline.follows_constructors) else { return Ok(Vec::new()) };
    let is_recursive = pieces.iter().flat_map(|piece| &piece.references).any(|used| used.target.piece() == Some(0));
    let own = &mut pieces[0];
    let mut all = Vec::<Computed>::new();
    let mut next = 0;
    while let Some(name) = own.attributes.get(next).copied() {
        next += 1;
        let setters = setters_of(outline, class, name);
        let is_chosen = |setter: &Setter| {
            setter.sources(name).iter().any(|source| setter.is_chosen_by_subclass(outline, class, source))
        };
        if setters.iter().any(is_chosen) {
            return needs_self(format!("reads `{name}`, which its class passes to the `__init__` of its base"));
        }
        let times_set: usize = setters.iter().map(|setter| setter.times_changed(name)).sum();
        let changes_later = outline.times_changed_in(class, name) > times_set;
        let is_free = setters.iter().all(|setter| setter.leaves_free(name));
        if is_free && (changes_later || !is_part_of_another(outline, class, &setters, name, &own.attributes)) {
            continue;
        }
        if changes_later && !shares_source(outline, class, name, &own.attributes) {
            continue;
        }
        let computed = match &setters[..] {
            [setter] if !changes_later && !is_recursive => computed_by(outline, class, setter, name),
            _ => None,
        };
        let is_hidden = |computed: &Computed| own.locals.iter().any(|local| computed.reads.contains(&local.as_str()));
        let Some(computed) = computed.filter(|computed| !is_hidden(computed)) else {
            return needs_self(format!("reads `{name}`, which `__init__` computes"));
        };
        for (_, used) in &computed.uses {
            if !own.attributes.contains(used) {
                own.attributes.push(used);
            }
        }
        own.reads.extend(&computed.reads);
        all.push(computed);
    }
    if let Some([first, second]) = linked_pair(outline, class, &own.attributes) {
        return needs_self(format!("reads `{first}` and `{second}`, which its class keeps in step"));
    }
    own.locals.extend(all.iter().flat_map(|computed| computed.locals.clone()));
    all.sort_by_key(|computed| computed.value.start());
    for (at, computed) in all.iter().enumerate() {
        if !computed.is_given() && all[..at].iter().any(|earlier| earlier.has_use_of(computed.name)) {
            return needs_self(format!("reads `{}`, which two classes compute", computed.name));
        }
    }
    Ok(all)
}

/// Whether it is looked up in a parameter that another attribute holds, as in `self.first = items[0]`.
fn is_part_of_another(outline: &Outline, class: usize, setters: &[Setter], name: &str, attributes: &[&str]) -> bool {
    let is_other =
        |holder: &str| holder != name && attributes.contains(&holder) && outline.times_changed_in(class, holder) == 1;
    let has_holder =
        |setter: &Setter| setter.sources(name).iter().filter_map(|source| setter.holder_of(source)).any(is_other);
    // `height or width` only has another parameter as its default.
    setters.iter().any(|setter| setter.sources(name).len() == 1 && has_holder(setter))
}

/// Whether another of the attributes is made from the same values. `self.left = self.size` only sets a start value, and does not count.
fn shares_source(outline: &Outline, class: usize, name: &str, attributes: &[&str]) -> bool {
    let sources_of = |name: &str| {
        let mut sources = BTreeSet::from([format!(".{name}")]);
        for setter in setters_of(outline, class, name) {
            if setter.only_value(name).is_none_or(|value| attribute_of(value, setter.constructor).is_none()) {
                sources.extend(setter.sources(name));
            }
        }
        sources
    };
    let own = sources_of(name);
    attributes.iter().any(|other| *other != name && !sources_of(other).is_disjoint(&own))
}

/// `None` unless one expression makes the attribute from parameters and other attributes.
fn computed_by<'a>(
    outline: &Outline<'_, 'a>,
    class: usize,
    setter: &Setter<'a>,
    name: &'a str,
) -> Option<Computed<'a>> {
    let value = setter.only_value(name)?;
    let parameters = &setter.constructor.parameters;
    let object = object_of(setter.constructor)?.name().as_str();
    let locals = Vec::from_iter(StatementFacts::of(setter.node).local_names.iter().map(ToString::to_string));
    let mut computed = Computed { name, value, uses: Vec::new(), reads: Vec::new(), locals };
    let nodes = Nodes::of_expression(value);
    let mut called = nodes.expressions.iter().filter_map(|call| call.as_call_expr());
    if called.any(|call| attribute_of(&call.func, setter.constructor).is_some()) || is_changed_in_place(setter) {
        return None;
    }
    for expression in nodes.expressions {
        let range = expression.range();
        if let Some(attribute) = attribute_of(expression, setter.constructor) {
            computed.uses.push((range, is_attribute(outline, class, attribute).then_some(attribute)?));
        }
        let is_in_attribute = computed.uses.last().is_some_and(|(last, _)| last.contains_range(range));
        let Some(read) = variable(expression).filter(|_| !is_in_attribute) else { continue };
        let is_local = computed.locals.iter().any(|local| local == read);
        if read == object || setter.binds(read) || is_local && parameters.includes(read) {
            return None;
        }
        if parameters.includes(read) {
            parameters.find(read)?;
            let is_unused_name = read == name || outline.declaration(class, read).is_none();
            let holder = setter.holder_of(read).filter(|holder| setters_of(outline, class, holder).len() == 1);
            computed.uses.push((range, holder.or(is_unused_name.then_some(read))?));
        } else if !is_local {
            computed.reads.push(read);
        }
    }
    Some(computed)
}

/// Whether the constructor changes one of its parameters, as in `items.sort()`.
fn is_changed_in_place(setter: &Setter) -> bool {
    let changed = super::effects::changed_values(&Nodes::of(&setter.constructor.body));
    changed.into_iter().filter_map(variable).any(|name| setter.constructor.parameters.index(name) > Some(0))
}
