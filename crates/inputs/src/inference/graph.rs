//! The values in a program and what is known about them. Values that must have the same type are merged, as in a
//! union-find structure.
//!
//! To merge two values in this way is to *unify* them.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    kind::ValueKind,
    names::{TextName, UsualKind, last_word, text_name, usual_kind, usual_range},
    objects::kind_named,
};
use crate::texts::{Fragment, FragmentPosition, text_in};
use crate::topics::Topic;
use python::literals::Literal;

/// Maximum number of constants that are kept for one value.
const MAX_CONSTANTS: usize = 24;
const MAX_FRAGMENTS: usize = 80;

/// How many levels of components are collected below a value. A text needs three: the list from splitting it, the
/// elements of that list, and their characters.
const MAX_TEXT_LEVELS: usize = 3;

/// The weight of an annotation. It outweighs how the function uses the parameter.
pub(super) const ANNOTATION_WEIGHT: u32 = 1000;

/// The weight with which the name `df` votes for a data frame. It is above the weight 30 with which a member such as
/// `shape` votes for an array, because data frames have such members too.
pub(super) const FRAME_NAME_WEIGHT: u32 = 35;

/// How many levels of components `contains` searches.
const MAX_DEPTH: usize = 5;

/// A *component* is a value that is reached from another one, such as an element or an attribute.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Component {
    /// An element of a collection, or a key of a dict.
    Element,
    /// A value of a dict.
    DictValue,
    /// The element at a constant index, or the parameter of a function at this position.
    Item(i64),
    /// The value of a dict under a constant key, or the parameter of a function with this name.
    Entry(String),
    Attribute(String),
    /// What a function returns.
    Returned,
    /// The list that results from splitting a text.
    Pieces,
    /// The value converted to a text.
    Text,
}

/// What inputs must be like, besides their kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trait {
    /// With a large number, the function would run for a long time, or an index would be out of range.
    Small,
    /// A text that can be converted to a number.
    Numeric,
    /// Only the constants are valid.
    Choice,
    /// An array with two dimensions.
    Matrix,
    /// The value is the condition of an `if`, so it may be a bool.
    Condition,
    /// A compiled regular expression.
    Pattern,
    /// The function checks the type of this value, so inputs should have different types.
    Polymorphic,
    /// The function looks inside this text.
    Inspected,
    /// The function looks for this text in another one.
    Piece(FragmentPosition),
    /// The value is annotated with a class for which this crate cannot build an instance.
    UnknownClass,
    /// The function pairs its elements with those of another value.
    Zipped,
    /// This kind is mentioned in an annotation or in a call of `isinstance`.
    Named(ValueKind),
}

/// The index of a value in the [`Graph`].
#[derive(Clone, Copy, Debug)]
pub(super) struct ValueId(usize);

/// What is known about a value.
#[derive(Debug, Default)]
pub(super) struct ValueFacts {
    /// The kinds that the value may have, each with the summed weight of its evidence. For one ordinary use, 1 is weak
    /// and 3 is strong. Larger weights are meant to outweigh several such uses.
    pub votes: BTreeMap<ValueKind, u32>,
    /// What its name tells about its kind: see [`usual_kind`].
    pub usual_kind: Option<UsualKind>,
    pub traits: BTreeSet<Trait>,
    /// Literals that the value is compared or combined with.
    pub constants: Vec<Literal>,
    /// Texts that are typical of the value's name.
    pub topic: Option<&'static Topic>,
    /// Texts that the function looks for inside the value.
    pub fragments: Vec<Fragment>,
    /// Its class, if the program defines it, and the fields that build an instance.
    pub class: Option<(String, Vec<(String, ValueId)>)>,
    /// Integers that are typical of the value's name.
    pub range: Option<(i64, i64)>,
    pub components: BTreeMap<Component, ValueId>,
}

#[derive(Debug, Default)]
pub(super) struct Graph {
    /// The program's name for numpy, if it imports it. Only then can an input be an array.
    pub numpy: Option<String>,
    /// The program's name for pandas, if it imports it. Only then can an input be a data frame.
    pub pandas: Option<String>,
    facts: Vec<ValueFacts>,
    /// For each value, the value that it was merged into, or itself.
    merged_into: Vec<usize>,
}

impl Graph {
    pub fn new_value(&mut self) -> ValueId {
        self.facts.push(ValueFacts::default());
        self.merged_into.push(self.merged_into.len());
        ValueId(self.merged_into.len() - 1)
    }

    pub fn new_value_of(&mut self, kind: ValueKind) -> ValueId {
        let value = self.new_value();
        self.vote(value, &[kind], 3)
    }

    pub fn new_list_of(&mut self, element: ValueId) -> ValueId {
        let list = self.new_value_of(ValueKind::List);
        self.facts(list).components.insert(Component::Element, element);
        list
    }

    /// Returns the index at which the facts of a value are kept, after all merges.
    fn root(&self, ValueId(mut index): ValueId) -> usize {
        while self.merged_into[index] != index {
            index = self.merged_into[index];
        }
        index
    }

    pub fn facts(&mut self, value: ValueId) -> &mut ValueFacts {
        let root = self.root(value);
        &mut self.facts[root]
    }

    pub fn add_trait(&mut self, value: ValueId, added: Trait) {
        self.facts(value).traits.insert(added);
    }

    pub fn has_trait(&self, value: ValueId, wanted: Trait) -> bool {
        self.facts[self.root(value)].traits.contains(&wanted)
    }

    /// Notes that only these literals are valid for the value.
    pub fn set_choices(&mut self, value: ValueId, choices: Vec<Literal>) {
        self.facts(value).constants = choices;
        self.add_trait(value, Trait::Choice);
    }

    /// Whether two values have been merged.
    pub fn is_same(&self, first: ValueId, second: ValueId) -> bool {
        self.root(first) == self.root(second)
    }

    /// Adds evidence that the value has one of these kinds. Returns the value.
    pub fn vote(&mut self, value: ValueId, kinds: &[ValueKind], weight: u32) -> ValueId {
        for kind in kinds {
            *self.facts(value).votes.entry(*kind).or_default() += weight;
        }
        value
    }

    /// Whether the value has any vote for this kind.
    pub fn may_be(&self, value: ValueId, kind: ValueKind) -> bool {
        self.facts[self.root(value)].votes.contains_key(&kind)
    }

    /// Returns a component of a value. The component is added if it is new.
    pub fn component(&mut self, value: ValueId, component: Component) -> ValueId {
        if let Some(known) = self.facts(value).components.get(&component) {
            return *known;
        }

        let added = self.new_value();
        if let Component::Entry(name) | Component::Attribute(name) = &component {
            self.add_evidence_of_name(added, name);
        }
        self.facts(value).components.insert(component, added);
        added
    }

    /// Adds what the name of a parameter, key or attribute says about its value.
    fn add_evidence_of_name(&mut self, value: ValueId, name: &str) {
        self.facts(value).usual_kind = usual_kind(name);
        self.facts(value).range = usual_range(name);
        match last_word(name).as_str() {
            "df" | "dataframe" => self.vote(value, &[ValueKind::Frame], FRAME_NAME_WEIGHT),
            word => self.vote(value, kind_named(word).as_slice(), 1),
        };

        if let Some(TextName { topic, is_plural, is_text }) = text_name(name) {
            let text = if is_plural { self.component(value, Component::Element) } else { value };
            if is_text {
                self.vote(text, &[ValueKind::Str], 1);
            }
            self.facts(text).topic = Some(topic);
        }
    }

    /// Returns a value and its components, which are nested at most [`MAX_TEXT_LEVELS`] deep. Each comes before its own
    /// components.
    pub fn with_components(&self, value: ValueId) -> Vec<ValueId> {
        let mut values = Vec::new();
        self.collect_components(value, MAX_TEXT_LEVELS, &mut values);
        values
    }

    fn collect_components(&self, value: ValueId, levels: usize, values: &mut Vec<ValueId>) {
        values.push(value);
        if levels > 0 {
            for component in self.facts[self.root(value)].components.values() {
                self.collect_components(*component, levels - 1, values);
            }
        }
    }

    /// Returns the components that stand for the elements of a value: the one that a loop over the value yields, and
    /// those that are accessed with a constant index.
    pub fn elements_of(&mut self, value: ValueId) -> Vec<ValueId> {
        let components = &self.facts(value).components;
        let is_element = |component: &Component| matches!(component, Component::Element | Component::Item(_));
        components.iter().filter(|(component, _)| is_element(component)).map(|(_, element)| *element).collect()
    }

    /// Returns the literals that a value and its components are compared or combined with.
    pub fn constants_of(&mut self, value: ValueId) -> Vec<Literal> {
        let mut constants = Vec::new();
        for component in self.with_components(value) {
            for constant in &self.facts(component).constants {
                if !constants.contains(constant) {
                    constants.push(constant.clone());
                }
            }
        }
        constants
    }

    /// Notes that the function looks for these fragments in `text`.
    pub fn add_fragments(
        &mut self,
        text: ValueId,
        role: FragmentPosition,
        fragments: impl IntoIterator<Item = impl Into<String>>,
    ) {
        let facts = self.facts(text);
        facts.traits.insert(Trait::Inspected);
        for fragment in fragments.into_iter().map(|text| Fragment { text: text.into(), role }) {
            if facts.fragments.len() < MAX_FRAGMENTS
                && !fragment.text.is_empty()
                && !facts.fragments.contains(&fragment)
            {
                facts.fragments.push(fragment);
            }
        }
    }

    /// Notes that the function looks for `piece` in `text`. The piece may be a collection of texts.
    pub fn add_piece(&mut self, text: ValueId, role: FragmentPosition, piece: ValueId) {
        let constants = self.constants_of(piece);
        if constants.iter().any(|constant| matches!(constant, Literal::Bytes(_))) {
            self.vote(text, &[ValueKind::Bytes], 3);
        } else {
            self.vote(text, &[ValueKind::Str], 3);
            self.vote(piece, &[ValueKind::Str], 2);
        }
        self.facts(piece).traits.insert(Trait::Piece(role));
        let texts = constants.iter().filter_map(text_in);
        // `strip` takes its argument as a set of characters.
        if role == FragmentPosition::Around {
            self.add_fragments(text, role, texts.collect::<String>().chars());
        } else {
            self.add_fragments(text, role, texts);
        }
    }

    /// Merges two values that have the same type, unless one contains the other. Their matching components are merged
    /// too.
    pub fn unify(&mut self, first: ValueId, second: ValueId) {
        let mut pending = vec![(first, second)];
        while let Some((kept, merged)) = pending.pop() {
            if self.is_same(kept, merged) || self.contains(kept, merged, 0) || self.contains(merged, kept, 0) {
                continue;
            }

            let kept_root = self.root(kept);
            let merged_root = self.root(merged);
            let merged_facts = std::mem::take(&mut self.facts[merged_root]);
            self.merged_into[merged_root] = kept_root;
            self.facts[kept_root].absorb(merged_facts, &mut pending);
        }
    }

    /// Whether `inner` is a component of `outer`, or a component of one of its components.
    fn contains(&self, outer: ValueId, inner: ValueId, depth: usize) -> bool {
        let mut components = self.facts[self.root(outer)].components.values();
        depth < MAX_DEPTH
            && components
                .any(|component| self.is_same(*component, inner) || self.contains(*component, inner, depth + 1))
    }
}

impl ValueFacts {
    /// Adds the facts of another value. A component that both values have is added to `components_to_merge`.
    fn absorb(&mut self, other: Self, components_to_merge: &mut Vec<(ValueId, ValueId)>) {
        for (kind, weight) in other.votes {
            *self.votes.entry(kind).or_default() += weight;
        }
        self.traits.extend(other.traits);
        self.usual_kind = self.usual_kind.or(other.usual_kind);
        self.topic = self.topic.or(other.topic);
        self.class = self.class.take().or(other.class);
        self.range = self.range.or(other.range);

        let room = MAX_FRAGMENTS.saturating_sub(self.fragments.len());
        self.fragments.extend(other.fragments.into_iter().take(room));
        for constant in other.constants {
            if self.constants.len() < MAX_CONSTANTS && !self.constants.contains(&constant) {
                self.constants.push(constant);
            }
        }

        for (component, value) in other.components {
            match self.components.get(&component) {
                Some(known) => components_to_merge.push((*known, value)),
                None => _ = self.components.insert(component, value),
            }
        }
    }
}
