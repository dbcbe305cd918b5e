//! Measures how alike the derived functions of a dataset are. A model tends to write the same few kinds of function.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use records::Sample;
use serde_json::{Value, json};

/// At most this many functions are compared, each with all others.
const MAX_COMPARED: usize = 1_000;
/// Two functions are alike if their [`ComparedFunction::similarity`] is at least this.
const MIN_SIMILARITY_OF_ALIKE: f64 = 0.6;

/// Counts the samples of derived functions, including variants.
#[derive(Clone, Debug, Default)]
pub struct Variety {
    samples_by_level: BTreeMap<u32, u64>,
    /// The number of samples that are fair tasks only as episodes.
    episodes_only: u64,
    /// The number of variants, by how many of their rules are on.
    variants_by_rules: BTreeMap<u32, u64>,
    /// The ids of the functions of those variants.
    functions_with_switches: BTreeSet<String>,
    /// The first [`MAX_COMPARED`] functions, by their ids.
    compared: BTreeMap<String, ComparedFunction>,
}

#[derive(Clone, Debug)]
struct ComparedFunction {
    name: String,
    /// The hashes of the short sequences of tokens in the function's code.
    token_sequences: HashSet<u64>,
}

impl ComparedFunction {
    fn of(sample: &Sample) -> Self {
        let token_sequences = python::with_module(&sample.code, extraction::token_sequences).unwrap_or_default();
        Self { name: sample.source_name().to_owned(), token_sequences }
    }

    /// Returns the share of all token sequences of two functions that occur in both.
    fn similarity(&self, other: &Self) -> f64 {
        let in_both = self.token_sequences.intersection(&other.token_sequences).count();
        let in_either = self.token_sequences.len() + other.token_sequences.len() - in_both;
        in_both as f64 / in_either.max(1) as f64
    }
}

impl Variety {
    /// Counts a sample, if its function is derived.
    pub fn add(&mut self, sample: &Sample) {
        if sample.traits.level == 0 {
            return;
        }

        *self.samples_by_level.entry(sample.traits.level).or_default() += 1;
        self.episodes_only += u64::from(sample.traits.episodes_only);

        let id = sample.function_id();
        if let Some(rules) = sample.traits.rules {
            *self.variants_by_rules.entry(rules).or_default() += 1;
            self.functions_with_switches.insert(id.to_owned());
        }
        if self.compared.len() < MAX_COMPARED && !self.compared.contains_key(id) {
            self.compared.insert(id.to_owned(), ComparedFunction::of(sample));
        }
    }

    /// Returns the counts and the similarities, or null if there are no derived functions.
    pub fn to_json(&self) -> Value {
        let mut similarities: Vec<f64> =
            self.compared.iter().map(|(id, function)| self.similarity_to_nearest(id, function)).collect();
        similarities.sort_by(f64::total_cmp);
        let Some(median) = similarities.get(similarities.len() / 2) else { return Value::Null };

        let distinct_names: BTreeSet<&String> = self.compared.values().map(|function| &function.name).collect();
        json!({
            "samples_by_level": self.samples_by_level,
            "episodes_only": self.episodes_only,
            "functions_with_switches": self.functions_with_switches.len(),
            "variants": self.variants_by_rules.values().sum::<u64>(),
            "variants_by_rules": self.variants_by_rules,
            "compared": similarities.len(),
            "names": distinct_names.len(),
            "median_similarity": (median * 100.0).round() / 100.0,
            "alike": similarities.iter().filter(|similarity| **similarity >= MIN_SIMILARITY_OF_ALIKE).count(),
        })
    }

    /// Returns the highest similarity between the function with this id and any other one.
    fn similarity_to_nearest(&self, id: &str, function: &ComparedFunction) -> f64 {
        let others = self.compared.iter().filter(|(other_id, _)| *other_id != id);
        others.map(|(_, other)| function.similarity(other)).fold(0.0, f64::max)
    }
}
