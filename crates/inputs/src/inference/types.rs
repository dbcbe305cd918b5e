//! Turns the evidence about a value into its type.
//!
//! The evidence consists mainly of the votes for kinds.

use std::collections::HashSet;

use python::literals::Literal;

use super::{
    graph::{ANNOTATION_WEIGHT, Component, Graph, Trait, ValueId},
    kind::ValueKind,
    modules::is_column,
    objects::{CLASS, STANDARD_OBJECTS},
    parameter::Type,
};
use crate::texts::{Fragment, FragmentPosition, TextType, text_in};

/// Maximum nesting of a type. An object could otherwise contain itself forever.
const MAX_DEPTH: usize = 5;

/// Maximum number of kinds to consider for one parameter.
const MAX_KINDS: usize = 3;

/// A constant index is ignored if a sequence would need more items than this for the index to be valid.
const MAX_ITEMS: usize = 40;

/// Sequences up to this length can be records, whose items have different types.
const MAX_RECORD_ITEMS: usize = 8;

impl Graph {
    /// The type that a value most likely has. `depth` is its nesting within the parameter.
    pub fn type_of(&mut self, value: ValueId, depth: usize) -> Type {
        if depth > MAX_DEPTH {
            return Type::Int { known: Vec::new(), is_small: true, range: None };
        }
        if self.has_choices(value) {
            return Type::OneOf(self.facts(value).constants.clone());
        }

        // Callers pass one type, or `None`, unless the function checks for several or an annotation names them.
        let mut kinds = self.likely_kinds(value);
        let keeps_all_kinds = depth <= 1 && self.has_trait(value, Trait::Polymorphic);
        if !keeps_all_kinds {
            let most_likely = kinds[0];
            let votes = &self.facts(value).votes;
            let is_declared = |kind: &ValueKind| votes.get(kind).is_some_and(|count| *count >= ANNOTATION_WEIGHT);
            kinds.retain(|kind| *kind == most_likely || *kind == ValueKind::None || is_declared(kind));
        }

        let mut types: Vec<Type> = kinds.into_iter().map(|kind| self.type_of_kind(value, kind, depth)).collect();
        if types.len() == 1 { types.remove(0) } else { Type::AnyOf(types) }
    }

    /// Whether only the constants of the value are valid, and it has some.
    fn has_choices(&mut self, value: ValueId) -> bool {
        self.has_trait(value, Trait::Choice) && !self.facts(value).constants.is_empty()
    }

    /// If the function checks the type of a value, returns the builtin types that its checks or annotations mention for
    /// that value.
    pub fn named_types_of(&mut self, value: ValueId) -> Vec<Type> {
        let traits = self.facts(value).traits.clone();
        let kinds = [
            ValueKind::Int,
            ValueKind::Float,
            ValueKind::Bool,
            ValueKind::Str,
            ValueKind::Bytes,
            ValueKind::List,
            ValueKind::Tuple,
            ValueKind::Dict,
        ];
        let is_named = |kind: &ValueKind| traits.contains(&Trait::Polymorphic) && traits.contains(&Trait::Named(*kind));
        kinds.into_iter().filter(is_named).map(|kind| self.type_of_kind(value, kind, 0)).collect()
    }

    /// Returns the types to try if the function fails for the most likely one. An annotated value has none.
    pub fn other_types_of(&mut self, value: ValueId) -> Vec<Type> {
        if self.facts(value).votes.values().any(|votes| *votes >= ANNOTATION_WEIGHT) {
            return Vec::new();
        }

        let mut kinds = self.likely_kinds(value);
        kinds.truncate(MAX_KINDS);
        for common in [ValueKind::Str, ValueKind::Bytes, ValueKind::List, ValueKind::Int, ValueKind::Dict] {
            if !kinds.contains(&common) {
                kinds.push(common);
            }
        }

        let most_likely = kinds.remove(0);
        kinds.retain(|kind| *kind != ValueKind::None);
        // A function for a list of numbers would also work on bytes, which nobody passes. So they are not tried.
        if most_likely == ValueKind::List {
            kinds.retain(|kind| *kind != ValueKind::Bytes);
        }
        kinds.into_iter().map(|kind| self.type_of_kind(value, kind, 0)).collect()
    }

    /// What is known about the content of a text, or of the texts in a collection.
    pub fn text_type(&mut self, value: ValueId) -> TextType {
        let facts = self.facts(value);
        let piece =
            facts.traits.iter().find_map(|known| if let Trait::Piece(role) = known { Some(*role) } else { None });
        let is_inspected = facts.traits.contains(&Trait::Inspected)
            || facts.components.keys().any(|component| *component != Component::Text);
        let mut text = TextType { topic: facts.topic, piece, is_inspected, ..TextType::default() };

        for component in self.with_components(value) {
            let role = self.position_in_text(value, component);
            let facts = self.facts(component);
            text.is_numeric |= facts.traits.contains(&Trait::Numeric);

            let compared = facts.constants.iter().filter_map(text_in).map(|text| Fragment { text, role });
            for fragment in compared.chain(facts.fragments.iter().cloned()) {
                if !text.fragments.contains(&fragment) {
                    text.fragments.push(fragment);
                }
            }
        }
        text
    }

    /// Returns where a component stands in a text. For example, what `text[0]` is compared with is a prefix of `text`.
    fn position_in_text(&mut self, text: ValueId, component: ValueId) -> FragmentPosition {
        let known_positions = [
            (Component::Item(0), FragmentPosition::Prefix),
            (Component::Item(-1), FragmentPosition::Suffix),
            (Component::Text, FragmentPosition::Whole),
        ];
        for (known_component, position) in known_positions {
            if let Some(&known) = self.facts(text).components.get(&known_component)
                && self.is_same(known, component)
            {
                return position;
            }
        }
        if self.is_same(text, component) { FragmentPosition::Whole } else { FragmentPosition::Inside }
    }

    /// The kinds that a value may have. The most likely one comes first.
    fn likely_kinds(&mut self, value: ValueId) -> Vec<ValueKind> {
        let is_converted_to_text = self.facts(value).components.contains_key(&Component::Text);
        let looks_for_text = is_converted_to_text && !self.text_type(value).fragments.is_empty();
        self.ranked_kinds(value, looks_for_text)
    }

    /// Returns the type of a value, given that it has this kind.
    fn type_of_kind(&mut self, value: ValueId, kind: ValueKind, depth: usize) -> Type {
        match kind {
            ValueKind::None => Type::None,
            ValueKind::Bool => Type::Bool,
            ValueKind::Int => self.type_of_int(value),
            ValueKind::Float => Type::Float,
            ValueKind::Array => Type::Array {
                numpy: self.numpy.clone().unwrap_or_default(),
                is_matrix: self.has_trait(value, Trait::Matrix),
            },
            ValueKind::Frame | ValueKind::Series => self.type_of_frame(value, kind, depth),
            ValueKind::Standard(row) => Type::Expressions(STANDARD_OBJECTS[row].expressions),
            ValueKind::File => {
                let content = self.component(value, Component::Element);
                let content_kind =
                    if self.may_be(content, ValueKind::Bytes) { ValueKind::Bytes } else { ValueKind::Str };
                Type::File(Box::new(self.type_of_kind(content, content_kind, depth + 1)))
            }
            ValueKind::Str => Type::Str(self.text_type(value)),
            ValueKind::Bytes => Type::Bytes(self.text_type(value)),
            ValueKind::List | ValueKind::Tuple | ValueKind::Set => self.type_of_collection(value, kind, depth),
            ValueKind::Iterator => Type::Iterator(self.type_of_component(value, Component::Element, depth)),
            ValueKind::Function => Type::Function(self.type_of_component(value, Component::Returned, depth)),
            ValueKind::Dict => self.type_of_dict(value, depth),
            ValueKind::Object => self.type_of_object(value, depth),
        }
    }

    fn type_of_int(&mut self, value: ValueId) -> Type {
        let facts = self.facts(value);
        let integer = |constant: &Literal| if let Literal::Int(number) = constant { Some(*number) } else { None };
        let known = facts.constants.iter().filter_map(integer).collect();
        Type::Int { known, is_small: facts.traits.contains(&Trait::Small), range: facts.range }
    }

    fn type_of_dict(&mut self, value: ValueId, depth: usize) -> Type {
        let entries = self.named_components(value, depth, |component| match component {
            Component::Entry(name) => Some(name),
            _ => None,
        });
        let other_keys = *self.type_of_component(value, Component::Element, depth);
        let other_values = *self.type_of_component(value, Component::DictValue, depth);
        Type::Dict { entries, others: Box::new((other_keys, other_values)) }
    }

    fn type_of_object(&mut self, value: ValueId, depth: usize) -> Type {
        if let Some((class, fields)) = self.facts(value).class.clone() {
            let fields = fields.into_iter().map(|(name, field)| (name, self.type_of(field, depth + 1))).collect();
            return Type::Instance(class, fields);
        }

        let attributes = self.named_components(value, depth, |component| match component {
            Component::Attribute(name) if !name.starts_with("__") => Some(name),
            _ => None,
        });
        // If the function reads only attributes such as `__name__`, the object is a class.
        if attributes.is_empty() { self.type_of_kind(value, CLASS, depth) } else { Type::Object(attributes) }
    }

    /// Returns the type of a data frame or a series. A series is represented as a frame with a single column whose name
    /// is empty.
    fn type_of_frame(&mut self, value: ValueId, kind: ValueKind, depth: usize) -> Type {
        let columns = if kind == ValueKind::Frame { self.columns_of(value) } else { vec![(String::new(), value)] };
        let columns = columns.into_iter().map(|(name, column)| (name, self.type_of_cells(column, depth + 1))).collect();
        Type::Frame { pandas: self.pandas.clone().unwrap_or_default(), columns }
    }

    /// Returns the columns that the function accesses by name. If there are fewer than two, made-up columns are added.
    fn columns_of(&mut self, frame: ValueId) -> Vec<(String, ValueId)> {
        let as_column = |(component, column): (&Component, &ValueId)| match component {
            Component::Entry(name) if !name.is_empty() => Some((name.clone(), *column)),
            Component::Attribute(name) if is_column(name) => Some((name.clone(), *column)),
            _ => None,
        };
        let mut columns: Vec<_> = self.facts(frame).components.iter().filter_map(as_column).collect();
        columns.retain(|(_, column)| !self.may_be(*column, ValueKind::Function));
        columns.extend(["a", "x1"].iter().skip(columns.len()).map(|name| (name.to_string(), self.new_value())));

        // `df.v` and `df['v']` are one column.
        let mut seen = HashSet::new();
        columns.retain(|(name, _)| seen.insert(name.clone()));
        columns
    }

    fn type_of_cells(&mut self, column: ValueId, depth: usize) -> Type {
        if self.has_choices(column) {
            return self.type_of(column, depth);
        }
        let kind = [ValueKind::Str, ValueKind::Float].into_iter().find(|kind| self.may_be(column, *kind));
        self.type_of_kind(column, kind.unwrap_or(ValueKind::Int), depth)
    }

    fn type_of_component(&mut self, value: ValueId, component: Component, depth: usize) -> Box<Type> {
        let component = self.component(value, component);
        Box::new(self.type_of(component, depth + 1))
    }

    /// Returns the name and the type of each component for which `name_of` gives a name.
    fn named_components(
        &mut self,
        value: ValueId,
        depth: usize,
        name_of: fn(&Component) -> Option<&String>,
    ) -> Vec<(String, Type)> {
        let components = self.facts(value).components.iter();
        let components: Vec<(String, ValueId)> =
            components.filter_map(|(component, value)| Some((name_of(component)?.clone(), *value))).collect();
        components.into_iter().map(|(name, value)| (name, self.type_of(value, depth + 1))).collect()
    }

    fn type_of_collection(&mut self, value: ValueId, kind: ValueKind, depth: usize) -> Type {
        let count = self.item_count(value);
        let is_iterated = self.facts(value).components.contains_key(&Component::Element);
        // A short sequence that is read only by constant indices is a record. Reading just `x[0]` does not show that,
        // because such a sequence usually has more items.
        if !is_iterated && (2..=MAX_RECORD_ITEMS).contains(&count) {
            return Type::Tuple(
                (0..).take(count).map(|at| *self.type_of_component(value, Component::Item(at), depth)).collect(),
            );
        }

        // In any other collection, all elements have one type.
        let common = self.component(value, Component::Element);
        self.elements_of(value).into_iter().for_each(|element| self.unify(common, element));
        let element = self.type_of_component(value, Component::Element, depth);
        match kind {
            ValueKind::Set => Type::Set(element),
            // A tuple holds one copy of the element type for each item, so deeply nested tuples must be short.
            ValueKind::Tuple => Type::Tuple(vec![*element; if depth < 2 { count.max(2) } else { count.clamp(2, 3) }]),
            _ => Type::List(element, count),
        }
    }

    /// The length that a sequence needs for the constant indices in the function.
    fn item_count(&mut self, value: ValueId) -> usize {
        let count = |component: &Component| match component {
            // Both `x[2]` and `x[-3]` need three items.
            Component::Item(at) => usize::try_from(at.unsigned_abs() + u64::from(*at >= 0)).ok(),
            _ => None,
        };
        self.facts(value)
            .components
            .keys()
            .filter_map(count)
            .filter(|count| *count <= MAX_ITEMS)
            .max()
            .unwrap_or_default()
    }
}
