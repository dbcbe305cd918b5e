//! The values in a program and what is known about them. Values of the same type are merged.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    kind::Kind,
    names::{TextName, last_word, text_name, usual_kind, usual_range},
    objects::kind_named,
};
use crate::texts::{Fragment, FragmentPosition, text_in};
use crate::topics::Topic;
use python::literals::Literal;

/// Maximum number of constants that are kept for one value.
const MAX_CONSTANTS: usize = 24;
const MAX_FRAGMENTS: usize = 80;

/// The weight of the name `df`. It outweighs one member that arrays have as well.
pub(super) const FRAME_NAME_WEIGHT: u32 = 35;

/// How deep a value is searched for another one.
const MAX_DEPTH: usize = 5;

/// A part of a value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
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
    /// Its annotation names a class that rules cannot build.
    UnknownClass,
    /// The function pairs its elements with those of another value.
    Zipped,
    /// An annotation or an `isinstance` names this kind.
    Named(Kind),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Value(usize);

/// What is known about a value.
#[derive(Debug, Default)]
pub(super) struct Facts {
    /// The kinds that the value may have, with the weight of the evidence: 1 is weak, 3 is strong.
    pub votes: BTreeMap<Kind, u32>,
    /// What its name tells about its kind: see [`usual_kind`].
    pub usual_kind: Option<(Kind, &'static [Kind])>,
    pub traits: BTreeSet<Trait>,
    /// Literals that the value is compared or combined with.
    pub constants: Vec<Literal>,
    /// Texts that are typical of the value's name.
    pub topic: Option<&'static Topic>,
    /// Texts that the function looks for inside the value.
    pub fragments: Vec<Fragment>,
    /// Its class, if the program defines it, and the fields that build an instance.
    pub class: Option<(String, Vec<(String, Value)>)>,
    /// Integers that are typical of the value's name.
    pub range: Option<(i64, i64)>,
    pub parts: BTreeMap<Part, Value>,
}

#[derive(Debug, Default)]
pub(super) struct Graph {
    /// The program's name for numpy, if it imports it. Only then can an input be an array.
    pub numpy: Option<String>,
    /// The same for pandas and data frames.
    pub pandas: Option<String>,
    facts: Vec<Facts>,
    /// For each value, the value that it was merged into, or itself.
    merged_into: Vec<usize>,
}

impl Graph {
    pub fn new_value(&mut self) -> Value {
        self.facts.push(Facts::default());
        self.merged_into.push(self.merged_into.len());
        Value(self.merged_into.len() - 1)
    }

    pub fn new_value_of(&mut self, kind: Kind) -> Value {
        let value = self.new_value();
        self.vote(value, &[kind], 3)
    }

    pub fn new_list_of(&mut self, element: Value) -> Value {
        let list = self.new_value_of(Kind::List);
        self.facts(list).parts.insert(Part::Element, element);
        list
    }

    fn root(&self, value: Value) -> usize {
        let mut at = value.0;
        while self.merged_into[at] != at {
            at = self.merged_into[at];
        }
        at
    }

    pub fn facts(&mut self, value: Value) -> &mut Facts {
        let root = self.root(value);
        &mut self.facts[root]
    }

    pub fn is_same(&self, a: Value, b: Value) -> bool {
        self.root(a) == self.root(b)
    }

    /// Adds evidence that the value has one of these kinds. Returns the value.
    pub fn vote(&mut self, value: Value, kinds: &[Kind], weight: u32) -> Value {
        for kind in kinds {
            *self.facts(value).votes.entry(*kind).or_default() += weight;
        }
        value
    }

    pub fn may_be(&self, value: Value, kind: Kind) -> bool {
        self.facts[self.root(value)].votes.contains_key(&kind)
    }

    /// The part of a value, which is added if it is new.
    pub fn part(&mut self, value: Value, part: Part) -> Value {
        if let Some(known) = self.facts(value).parts.get(&part) {
            return *known;
        }
        let new = self.new_value();
        if let Part::Entry(name) | Part::Attribute(name) = &part {
            self.facts(new).usual_kind = usual_kind(name);
            match last_word(name).as_str() {
                "df" | "dataframe" => self.vote(new, &[Kind::Frame], FRAME_NAME_WEIGHT),
                word => self.vote(new, kind_named(word).as_slice(), 1),
            };
            self.facts(new).range = usual_range(name);
            if let Some(TextName { topic, is_plural, is_text }) = text_name(name) {
                let text = if is_plural { self.part(new, Part::Element) } else { new };
                if is_text {
                    self.vote(text, &[Kind::Str], 1);
                }
                self.facts(text).topic = Some(topic);
            }
        }
        self.facts(value).parts.insert(part, new);
        new
    }

    /// Notes that the function looks for these fragments in `text`.
    pub fn add_fragments(
        &mut self,
        text: Value,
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
    pub fn add_piece(&mut self, text: Value, role: FragmentPosition, piece: Value) {
        let constants = self.constants_of(piece);
        if constants.iter().any(|constant| matches!(constant, Literal::Bytes(_))) {
            self.vote(text, &[Kind::Bytes], 3);
        } else {
            self.vote(text, &[Kind::Str], 3);
            self.vote(piece, &[Kind::Str], 2);
        }
        self.facts(piece).traits.insert(Trait::Piece(role));
        let texts = constants.iter().filter_map(text_in);
        if role == FragmentPosition::Around {
            self.add_fragments(text, role, texts.collect::<String>().chars());
        } else {
            self.add_fragments(text, role, texts);
        }
    }

    /// Merges two values that have the same type, unless one contains the other.
    pub fn unify(&mut self, a: Value, b: Value) {
        let mut pairs = vec![(a, b)];
        while let Some((a, b)) = pairs.pop() {
            if self.is_same(a, b) || self.contains(a, b, 0) || self.contains(b, a, 0) {
                continue;
            }
            let (root, merged) = (self.root(a), self.root(b));
            let merged_facts = std::mem::take(&mut self.facts[merged]);
            self.merged_into[merged] = root;
            let facts = &mut self.facts[root];
            for (kind, weight) in merged_facts.votes {
                *facts.votes.entry(kind).or_default() += weight;
            }
            facts.traits.extend(merged_facts.traits);
            facts.usual_kind = facts.usual_kind.or(merged_facts.usual_kind);
            facts.topic = facts.topic.or(merged_facts.topic);
            facts.class = facts.class.take().or(merged_facts.class);
            facts.range = facts.range.or(merged_facts.range);
            let room = MAX_FRAGMENTS.saturating_sub(facts.fragments.len());
            facts.fragments.extend(merged_facts.fragments.into_iter().take(room));
            for constant in merged_facts.constants {
                if facts.constants.len() < MAX_CONSTANTS && !facts.constants.contains(&constant) {
                    facts.constants.push(constant);
                }
            }
            for (part, value) in merged_facts.parts {
                match facts.parts.get(&part) {
                    Some(known) => pairs.push((*known, value)),
                    None => _ = facts.parts.insert(part, value),
                }
            }
        }
    }

    fn contains(&self, outer: Value, inner: Value, depth: usize) -> bool {
        let mut parts = self.facts[self.root(outer)].parts.values();
        depth < MAX_DEPTH && parts.any(|part| self.is_same(*part, inner) || self.contains(*part, inner, depth + 1))
    }
}
