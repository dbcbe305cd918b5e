//! Measures how alike derived functions are. A model tends to write the same few kinds.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use records::Sample;
use serde_json::{Value, json};

/// So many functions are compared, each with all others.
const MAX_COMPARED: usize = 1_000;
/// Two functions are alike if they share this part of their sequences of tokens.
const ALIKE: f64 = 0.6;

/// Counts the samples of derived functions.
#[derive(Clone, Debug, Default)]
pub struct Variety {
    by_level: BTreeMap<u32, u64>,
    episodes_only: u64,
    /// The samples of variants, by their numbers of rules.
    by_rules: BTreeMap<u32, u64>,
    /// The ids of their functions.
    switched: BTreeSet<String>,
    /// By the function's id: its name and its sequences of tokens.
    compared: BTreeMap<String, (String, HashSet<u64>)>,
}

impl Variety {
    /// Counts a sample, if its function is derived.
    pub fn add(&mut self, sample: &Sample) {
        if sample.traits.level == 0 {
            return;
        }
        *self.by_level.entry(sample.traits.level).or_default() += 1;
        self.episodes_only += u64::from(sample.traits.episodes_only);
        if let Some(rules) = sample.traits.rules {
            *self.by_rules.entry(rules).or_default() += 1;
            self.switched.insert(sample.function_id().to_owned());
        }
        if self.compared.len() < MAX_COMPARED && !self.compared.contains_key(sample.function_id()) {
            let sequences = python::with_module(&sample.code, |module| module.token_sequences()).unwrap_or_default();
            self.compared.insert(sample.function_id().to_owned(), (sample.function_name.clone(), sequences));
        }
    }

    /// Null without derived functions.
    pub fn to_json(&self) -> Value {
        let nearest = |(id, (_, own)): (&String, &(String, HashSet<u64>))| {
            let others = self.compared.iter().filter(|(other, _)| *other != id);
            let similarity = |other: &HashSet<u64>| {
                let shared = own.intersection(other).count();
                shared as f64 / (own.len() + other.len() - shared).max(1) as f64
            };
            others.map(|(_, (_, other))| similarity(other)).fold(0.0, f64::max)
        };
        let mut similarities: Vec<f64> = self.compared.iter().map(nearest).collect();
        similarities.sort_by(f64::total_cmp);
        let Some(median) = similarities.get(similarities.len() / 2) else { return Value::Null };
        let names: BTreeSet<&String> = self.compared.values().map(|(name, _)| name).collect();
        json!({
            "samples_by_level": self.by_level,
            "episodes_only": self.episodes_only,
            "functions_with_switches": self.switched.len(),
            "variants": self.by_rules.values().sum::<u64>(),
            "variants_by_rules": self.by_rules,
            "compared": similarities.len(),
            "names": names.len(),
            "median_similarity": (median * 100.0).round() / 100.0,
            "alike": similarities.iter().filter(|it| **it >= ALIKE).count(),
        })
    }
}
