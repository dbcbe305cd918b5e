//! Orders the kinds that a value may have by their votes, after some corrections of those votes.

use std::{cmp::Reverse, collections::BTreeMap};

use python::literals::Literal;

use super::{
    graph::{ANNOTATION_WEIGHT, FRAME_NAME_WEIGHT, Graph, Trait, ValueId},
    kind::ValueKind,
};

type Votes = BTreeMap<ValueKind, u32>;

impl Graph {
    /// Returns the kinds that a value may have. The most likely one comes first, and `None` comes last.
    /// `looks_for_text` says whether the function converts the value to a string and then searches that string for
    /// substrings.
    pub fn ranked_kinds(&mut self, value: ValueId, looks_for_text: bool) -> Vec<ValueKind> {
        let mut votes = self.possible_votes(value);
        if votes.is_empty() && self.has_trait(value, Trait::Condition) {
            votes.insert(ValueKind::Bool, 3);
        }
        self.vote_by_elements(value, &mut votes);
        if looks_for_text {
            *votes.entry(ValueKind::Str).or_default() += 1;
        }
        if self.has_trait(value, Trait::Small) {
            votes.remove(&ValueKind::Float);
        }

        // Bytes have the methods of texts. So the votes for a text count for bytes, unless the function expects both.
        let is_polymorphic = self.has_trait(value, Trait::Polymorphic);
        if votes.contains_key(&ValueKind::Bytes) && !is_polymorphic {
            let text_votes = votes.remove(&ValueKind::Str).unwrap_or_default();
            *votes.entry(ValueKind::Bytes).or_default() += text_votes;
        }

        add_fallback_kinds(&mut votes);
        self.remove_kinds_against_name(value, &mut votes);
        remove_weak_kinds(&mut votes, is_polymorphic);

        let mut kinds: Vec<ValueKind> = votes.keys().copied().collect();
        kinds.sort_by_key(|kind| (*kind == ValueKind::None, Reverse(votes[kind])));
        kinds
    }

    /// Returns the votes of a value, without those for arrays and data frames that it cannot be.
    fn possible_votes(&mut self, value: ValueId) -> Votes {
        let is_number = self.may_be(value, ValueKind::Int) && self.facts(value).components.is_empty();
        let mut votes = self.facts(value).votes.clone();
        votes.retain(|kind, count| match kind {
            // With exactly this count, the only vote for a data frame is from the name `df`. If the value is used as a
            // number, `df` rather means the degrees of freedom in statistics.
            ValueKind::Frame if is_number && *count == FRAME_NAME_WEIGHT => false,
            ValueKind::Array => self.numpy.is_some(),
            ValueKind::Frame | ValueKind::Series => self.pandas.is_some(),
            _ => true,
        });
        votes
    }

    /// Adds votes that distinguish a list from a text, based on what is known about the value's elements.
    fn vote_by_elements(&mut self, value: ValueId, votes: &mut Votes) {
        let elements = self.elements_of(value);

        // The elements of a text are texts. So any other element belongs to a list.
        let fits_text = |kind: &ValueKind| matches!(kind, ValueKind::Str | ValueKind::Bytes | ValueKind::None);
        if elements.iter().any(|element| !self.facts(*element).votes.keys().all(fits_text)) {
            *votes.entry(ValueKind::List).or_default() += 2;
        }

        // An element suggests a text if it is compared only with single characters, or if its topic is closed.
        let is_character = |constant: &Literal| matches!(constant, Literal::Str(text) if text.chars().count() == 1);
        for element in elements {
            let facts = self.facts(element);
            let has_characters = !facts.constants.is_empty() && facts.constants.iter().all(is_character);
            let has_closed_topic = facts.topic.is_some_and(|topic| topic.is_closed);
            if (has_characters || has_closed_topic)
                && let Some(count) = votes.get_mut(&ValueKind::Str)
            {
                *count += 1;
            }
        }
    }

    /// If the code allows the kind that the value's name suggests, removes the kinds that the name rules out. A kind
    /// from an annotation stays.
    fn remove_kinds_against_name(&mut self, value: ValueId, votes: &mut Votes) {
        if let Some(usual) = self.facts(value).usual_kind
            && votes.contains_key(&usual.kind)
        {
            votes.retain(|kind, count| !usual.ruled_out.contains(kind) || *count >= ANNOTATION_WEIGHT);
        }
    }
}

/// Gives an integer and a text one vote each, if fewer than two kinds have any.
fn add_fallback_kinds(votes: &mut Votes) {
    if votes.keys().filter(|kind| **kind != ValueKind::None).count() < 2 {
        *votes.entry(ValueKind::Int).or_default() += 1;
        *votes.entry(ValueKind::Str).or_default() += 1;
    }
}

/// Removes the kinds with at most a tenth of the best kind's votes. All kinds stay if the function checks the type of
/// the value, unless an annotation decides.
fn remove_weak_kinds(votes: &mut Votes, is_polymorphic: bool) {
    let most =
        votes.iter().filter(|(kind, _)| **kind != ValueKind::None).map(|(_, count)| *count).max().unwrap_or_default();
    if is_polymorphic && most < ANNOTATION_WEIGHT {
        return;
    }
    votes.retain(|kind, count| *kind == ValueKind::None || *count * 10 > most);
}
