//! Finds the attributes that `__init__` computes from other values, as in `self.area = width * height`.
//!
//! If such an attribute became a parameter, an example could give it a value that no real object has. So the extracted
//! function computes the attribute too, in its first lines. If that is not possible, the function is rejected.
//!
//! An attribute is free if its setter does not tie it to any other value.

use std::collections::BTreeSet;

use python::{
    scope::StatementFacts,
    syntax::{Nodes, variable},
};
use ruff_python_ast::Expr;
use ruff_text_size::{Ranged, TextRange};

use super::{
    effects::changed_values,
    independent::object_of,
    outline::{Outline, Problem},
    pieces::{FUNCTION, Piece, needs_self},
    setters::{Setter, ValueSource, attribute_of, linked_pair, setters_of},
};

/// An attribute that the function computes in its first lines.
pub(super) struct ComputedAttribute<'a> {
    pub name: &'a str,
    /// The expression that `__init__` assigns to the attribute.
    pub value: &'a Expr,
    /// The places where `value` reads an attribute, each with the name of that attribute. A parameter of `__init__`
    /// counts as an attribute too.
    pub uses: Vec<(TextRange, &'a str)>,
    /// The global names that `value` reads.
    reads: Vec<&'a str>,
    /// The variables of the comprehensions and lambdas in the assignment.
    locals: Vec<String>,
}

impl ComputedAttribute<'_> {
    /// Whether the attribute is computed from a parameter of the same name, as in `self.items = sorted(items)`. The
    /// caller then still gives a value for it.
    pub fn is_given(&self) -> bool {
        self.has_use_of(self.name)
    }

    fn has_use_of(&self, attribute: &str) -> bool {
        self.uses.iter().any(|(_, used)| *used == attribute)
    }
}

/// Returns the computed attributes of the function, in the order of `__init__`. The attributes and global names that
/// their values need are added to the function's piece.
pub(super) fn find<'a>(
    outline: &Outline<'_, 'a>,
    pieces: &mut [Piece<'a>],
) -> Result<Vec<ComputedAttribute<'a>>, Problem> {
    let Some(class) = pieces[FUNCTION].class else { return Ok(Vec::new()) };

    let is_recursive = pieces.iter().any(|piece| piece.refers_to(FUNCTION));
    let finder = ComputationFinder { outline, class, is_recursive };
    let function = &mut pieces[FUNCTION];
    let mut found = finder.follow_attributes(function)?;

    if let Some([first, second]) = linked_pair(outline, class, &function.attributes) {
        return needs_self(format!("reads `{first}` and `{second}`, which its class keeps in step"));
    }

    function.locals.extend(found.iter().flat_map(|computed| computed.locals.clone()));
    found.sort_by_key(|computed| computed.value.start());
    check_order(&found)?;
    Ok(found)
}

/// Fails if an attribute would be used before it is computed. That happens if the constructors of two classes take
/// part.
fn check_order(in_source_order: &[ComputedAttribute]) -> Result<(), Problem> {
    for (position, computed) in in_source_order.iter().enumerate() {
        let is_used_earlier = in_source_order[..position].iter().any(|earlier| earlier.has_use_of(computed.name));
        if is_used_earlier && !computed.is_given() {
            return needs_self(format!("reads `{}`, which two classes compute", computed.name));
        }
    }
    Ok(())
}

/// Examines the attributes of one method.
struct ComputationFinder<'o, 'a> {
    outline: &'o Outline<'o, 'a>,
    class: usize,
    /// Whether the method calls itself, directly or through other methods.
    is_recursive: bool,
}

impl<'a> ComputationFinder<'_, 'a> {
    /// Examines each attribute of the function. If an attribute is computed from other attributes, those are appended
    /// to the function's list and examined too.
    fn follow_attributes(&self, function: &mut Piece<'a>) -> Result<Vec<ComputedAttribute<'a>>, Problem> {
        let mut found = Vec::new();
        let mut next = 0;
        while let Some(name) = function.attributes.get(next).copied() {
            next += 1;
            let Some(computed) = self.examine(name, function)? else { continue };

            for (_, used) in &computed.uses {
                if !function.attributes.contains(used) {
                    function.attributes.push(used);
                }
            }
            function.reads.extend(&computed.reads);
            found.push(computed);
        }
        Ok(found)
    }

    /// Returns how the function must compute an attribute, or `None` if the attribute can be an ordinary parameter.
    fn examine(&self, name: &'a str, function: &Piece<'a>) -> Result<Option<ComputedAttribute<'a>>, Problem> {
        let setters = setters_of(self.outline, self.class, name);
        if setters.iter().any(|setter| self.is_chosen_by_subclass(setter, name)) {
            return needs_self(format!("reads `{name}`, which its class passes to the `__init__` of its base"));
        }

        // The attribute changes later if the class has more changes of it than its constructors account for.
        let times_set: usize = setters.iter().map(|setter| setter.times_changed(name)).sum();
        let changes_later = self.outline.times_changed_in(self.class, name) > times_set;
        let starts_free = setters.iter().all(|setter| setter.leaves_free(name));
        // An attribute that changes later need not keep its first value, so it can be a parameter even if that value is
        // computed, unless it is tied to another attribute. One that never changes must be free from the start.
        let can_have_any_value = if changes_later {
            starts_free || !self.shares_source(name, &function.attributes)
        } else {
            starts_free && !self.is_part_of_another(&setters, name, &function.attributes)
        };
        if can_have_any_value {
            return Ok(None);
        }

        // The function can repeat the computation only if a single statement decides the value for good, and if no
        // variable of the function hides a global name that the computation reads.
        if let [setter] = &setters[..]
            && !changes_later
            && !self.is_recursive
            && let Some(computed) = self.computed_by(setter, name)
            && !function.locals.iter().any(|local| computed.reads.contains(&local.as_str()))
        {
            return Ok(Some(computed));
        }
        needs_self(format!("reads `{name}`, which `__init__` computes"))
    }

    /// Whether the setter makes the attribute from a parameter whose value a subclass chooses.
    fn is_chosen_by_subclass(&self, setter: &Setter, name: &str) -> bool {
        let mut parameters = setter.sources(name).into_iter().filter_map(ValueSource::parameter);
        parameters.any(|parameter| setter.is_chosen_by_subclass(self.outline, self.class, parameter))
    }

    /// Whether the attribute is looked up in a parameter that another of the `attributes` holds, as
    /// `self.first = items[0]` is after `self.items = items`.
    fn is_part_of_another(&self, setters: &[Setter], name: &str, attributes: &[&str]) -> bool {
        setters.iter().any(|setter| {
            // With two sources, as in `height or width`, the other parameter is only a default.
            let sources = Vec::from_iter(setter.sources(name));
            let [ValueSource::Parameter(parameter)] = sources[..] else { return false };
            let Some(holder) = setter.holder_of(parameter) else { return false };

            holder != name && attributes.contains(&holder) && self.outline.times_changed_in(self.class, holder) == 1
        })
    }

    /// Whether another of the `attributes` is made from the same values as this one, or one of the two from the other.
    fn shares_source(&self, name: &'a str, attributes: &[&'a str]) -> bool {
        let sources = self.with_sources(name);
        attributes.iter().any(|other| *other != name && !self.with_sources(other).is_disjoint(&sources))
    }

    /// Returns the attribute itself, and the values from which the constructors make it.
    fn with_sources(&self, name: &'a str) -> BTreeSet<ValueSource<'a>> {
        let mut sources = BTreeSet::from([ValueSource::Attribute(name)]);
        for setter in setters_of(self.outline, self.class, name) {
            // `self.left = self.size` only sets a start value, and does not count.
            let copies_attribute =
                setter.only_value(name).is_some_and(|value| attribute_of(value, setter.constructor).is_some());
            if !copies_attribute {
                sources.extend(setter.sources(name));
            }
        }
        sources
    }

    /// Returns `None` unless one expression makes the attribute from parameters, other attributes and global names.
    fn computed_by(&self, setter: &Setter<'a>, name: &'a str) -> Option<ComputedAttribute<'a>> {
        let value = setter.only_value(name)?;
        let nodes = Nodes::of_expression(value);
        let mut calls = nodes.expressions.iter().filter_map(|expression| expression.as_call_expr());
        let calls_method = calls.any(|call| attribute_of(&call.func, setter.constructor).is_some());
        if calls_method || changes_parameter_in_place(setter) {
            return None;
        }

        let object = object_of(setter.constructor)?.name().as_str();
        let locals = Vec::from_iter(StatementFacts::of(setter.node).local_names.iter().map(ToString::to_string));
        let mut computed = ComputedAttribute { name, value, uses: Vec::new(), reads: Vec::new(), locals };

        for expression in nodes.expressions {
            let range = expression.range();
            if let Some(attribute) = attribute_of(expression, setter.constructor) {
                if !self.outline.is_attribute(self.class, attribute) {
                    return None;
                }
                computed.uses.push((range, attribute));
            }

            // The `self` of `self.size` is no use of the whole object.
            let is_in_attribute = computed.uses.last().is_some_and(|(last, _)| last.contains_range(range));
            if !is_in_attribute && let Some(read) = variable(expression) {
                if read == object || setter.binds(read) {
                    return None;
                }
                self.add_variable(&mut computed, setter, read, range)?;
            }
        }
        Some(computed)
    }

    /// Notes that the value reads the variable `read` at `range`. Returns `None` if the function could not supply it.
    fn add_variable(
        &self,
        computed: &mut ComputedAttribute<'a>,
        setter: &Setter<'a>,
        read: &'a str,
        range: TextRange,
    ) -> Option<()> {
        let is_parameter = setter.constructor.parameters.includes(read);
        let is_local = computed.locals.iter().any(|local| local == read);
        if is_parameter && is_local {
            return None;
        }

        if is_parameter {
            let attribute = self.attribute_for_parameter(setter, read, computed.name)?;
            computed.uses.push((range, attribute));
        } else if !is_local {
            computed.reads.push(read);
        }
        Some(())
    }

    /// Returns the attribute that stands for a parameter of the constructor in the extracted function. This is the
    /// attribute that holds the parameter, or else the name of the parameter if no other attribute has that name.
    fn attribute_for_parameter(&self, setter: &Setter<'a>, parameter: &'a str, computed_name: &str) -> Option<&'a str> {
        // `find` does not find `*args` and `**kwargs`.
        let is_variadic = setter.constructor.parameters.find(parameter).is_none();
        if is_variadic {
            return None;
        }

        if let Some(holder) = setter.holder_of(parameter)
            && setters_of(self.outline, self.class, holder).len() == 1
        {
            return Some(holder);
        }

        let is_name_free = parameter == computed_name || self.outline.declaration(self.class, parameter).is_none();
        is_name_free.then_some(parameter)
    }
}

/// Whether the constructor changes one of its parameters other than `self`, as in `items.sort()`.
fn changes_parameter_in_place(setter: &Setter) -> bool {
    let constructor = setter.constructor;
    let mut changed_variables = changed_values(&Nodes::of(&constructor.body)).into_iter().filter_map(variable);
    changed_variables.any(|name| constructor.parameters.index(name).is_some_and(|position| position > 0))
}
