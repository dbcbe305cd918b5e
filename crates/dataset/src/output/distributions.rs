//! Builds histograms of the samples of a dataset: the length of their prompts, the number of examples that a prompt
//! shows, and so on.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use assemble::Task;
use records::{Example, Origin, Sample};
use serde::Serialize;
use serde_json::{Value, json};

use super::variety::Variety;
use crate::compat::UNKNOWN_ORIGIN;

/// A number that is measured for each sample, and counted in bins.
struct HistogramDefinition {
    name: &'static str,
    /// The lowest value of each bin, in ascending order.
    lower_bounds: &'static [usize],
    /// Returns `None` if the number was not measured for the sample.
    measure: fn(&Sample) -> Option<usize>,
}

const HISTOGRAMS: [HistogramDefinition; 6] = [
    HistogramDefinition {
        name: "examples_shown",
        lower_bounds: &[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11],
        measure: |sample| is_induction(sample).then_some(sample.shown.len()),
    },
    HistogramDefinition {
        name: "examples_held_out",
        lower_bounds: &[0, 2, 5, 10, 20, 30],
        measure: |sample| is_induction(sample).then(|| sample.examples.len().saturating_sub(sample.shown.len())),
    },
    HistogramDefinition {
        name: "prompt_chars",
        lower_bounds: &[0, 250, 500, 1_000, 2_000, 4_000, 8_000],
        measure: |sample| Some(sample.prompt.chars().count()),
    },
    HistogramDefinition {
        name: "coverage_percent",
        lower_bounds: &[0, 50, 75, 90, 100],
        measure: |sample| sample.measures.coverage.map(|share| (share * 100.0) as usize),
    },
    HistogramDefinition {
        name: "mutation_score_percent",
        lower_bounds: &[0, 50, 60, 70, 80, 90, 100],
        measure: |sample| {
            let score = (sample.measures.killed_by_shown as usize * 100).checked_div(sample.measures.mutants as usize);
            score.filter(|_| is_induction(sample))
        },
    },
    HistogramDefinition {
        name: "steps",
        lower_bounds: &[0, 3, 6, 12, 25, 50, 100],
        measure: |sample| sample.measures.steps.map(|steps| steps as usize),
    },
];

fn is_induction(sample: &Sample) -> bool {
    sample.task == Task::Induction.as_str()
}

impl HistogramDefinition {
    /// Returns the index of the bin into which a sample falls.
    fn bin_of(&self, sample: &Sample) -> Option<usize> {
        let value = (self.measure)(sample)?;
        self.lower_bounds.iter().rposition(|bound| *bound <= value)
    }

    /// Returns the range of a bin as text, such as `3`, `5–9` or `≥ 30`.
    fn label(&self, bin: usize) -> String {
        let lowest = self.lower_bounds[bin];
        let Some(next_bound) = self.lower_bounds.get(bin + 1) else { return format!("≥ {lowest}") };

        let highest = next_bound - 1;
        if highest == lowest { lowest.to_string() } else { format!("{lowest}–{highest}") }
    }
}

/// [`Distributions::twins`] lists at most this many groups, and at most this many functions of each group.
const MAX_LISTED_TWINS: usize = 5;

/// One bin of a distribution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Bin {
    /// The bin's name, for example `5–9`.
    pub label: String,
    /// The number of values in the bin.
    pub count: u64,
}

/// Counts samples one by one.
#[derive(Clone, Debug, Default)]
pub struct Distributions {
    /// The number of samples.
    pub samples: u64,
    /// Whether some sample has the column `steps`.
    pub has_steps: bool,
    /// The ids of the functions that have an induction.
    with_induction: BTreeSet<String>,
    /// For each of the [`HISTOGRAMS`], the count of each bin that is not empty, by the bin's index.
    histograms: [BTreeMap<usize, u64>; HISTOGRAMS.len()],
    /// Types of the outputs of all examples.
    output_types: BTreeMap<&'static str, u64>,
    /// Origins of the inputs of all examples.
    origins: BTreeMap<Option<Origin>, u64>,
    /// The ids of the functions with each behaviour. A behaviour is a hash of a function's results on fixed inputs.
    behaviours: BTreeMap<String, BTreeSet<String>>,
    variety: Variety,
}

impl Distributions {
    /// Counts a sample.
    pub fn add(&mut self, sample: &Sample) {
        self.samples += 1;
        self.variety.add(sample);
        self.has_steps |= sample.measures.steps.is_some();
        if is_induction(sample) {
            self.with_induction.insert(sample.function_id().to_owned());
        }

        let behaviour = &sample.traits.behaviour;
        if !behaviour.is_empty() {
            self.behaviours.entry(behaviour.clone()).or_default().insert(sample.function_id().to_owned());
        }

        for (histogram, counts) in HISTOGRAMS.iter().zip(&mut self.histograms) {
            if let Some(bin) = histogram.bin_of(sample) {
                *counts.entry(bin).or_default() += 1;
            }
        }

        for example in &sample.examples {
            *self.output_types.entry(output_type(example)).or_default() += 1;
            *self.origins.entry(example.origin).or_default() += 1;
        }
    }

    /// Returns the name and the bins of each distribution.
    pub fn bins(&self) -> Vec<(&'static str, Vec<Bin>)> {
        let mut distributions = Vec::new();
        for (histogram, counts) in HISTOGRAMS.iter().zip(&self.histograms) {
            let bins = counts.iter().map(|(bin, count)| Bin { label: histogram.label(*bin), count: *count });
            distributions.push((histogram.name, bins.collect()));
        }

        let output_types = self.output_types.iter().map(|(name, count)| Bin { label: (*name).into(), count: *count });
        distributions.push(("output_types", output_types.collect()));
        distributions
    }

    /// The number of functions that have an induction.
    pub fn functions_with_induction(&self) -> usize {
        self.with_induction.len()
    }

    /// The number of examples of each origin.
    pub fn origins(&self) -> Vec<Bin> {
        self.origins.iter().map(|(origin, count)| Bin { label: origin_name(*origin), count: *count }).collect()
    }

    /// Describes the twins (behavioural duplicates): how many functions have a twin, how many behaviours they share,
    /// and which groups are the largest.
    pub fn twins(&self) -> Value {
        let mut groups: Vec<_> = self.behaviours.iter().filter(|(_, ids)| ids.len() > 1).collect();
        groups.sort_by_key(|(_, ids)| Reverse(ids.len()));

        let mut largest = Vec::new();
        for (behaviour, ids) in groups.iter().take(MAX_LISTED_TWINS) {
            let listed_ids: Vec<_> = ids.iter().take(MAX_LISTED_TWINS).collect();
            largest.push(json!({ "behaviour": behaviour, "functions": ids.len(), "ids": listed_ids }));
        }

        json!({
            "functions": groups.iter().map(|(_, ids)| ids.len()).sum::<usize>(),
            "behaviours": groups.len(),
            "largest": largest,
        })
    }

    /// Describes the functions that a model has derived from others: their levels, and how alike they are. Returns null if
    /// there are none.
    pub fn derived(&self) -> Value {
        self.variety.to_json()
    }

    /// The distributions for `report --json`.
    pub fn to_json(&self) -> Value {
        let mut distributions = json!({ "samples": self.samples, "origins": self.origins(), "twins": self.twins() });
        for (name, bins) in self.bins() {
            distributions[name] = json!(bins);
        }

        let derived = self.derived();
        if derived.is_object() {
            distributions["derived"] = derived;
        }
        distributions
    }
}

/// The name of an origin, as in the column `examples`.
pub fn origin_name(origin: Option<Origin>) -> String {
    json!(origin).as_str().unwrap_or(UNKNOWN_ORIGIN).to_owned()
}

/// The type of an output, as far as the first character of its `repr` shows it.
fn output_type(example: &Example) -> &'static str {
    let Some(repr) = &example.output else { return "raises" };
    match repr.as_bytes() {
        b"True" | b"False" => "bool",
        b"None" => "None",
        [b'\'' | b'"', ..] => "str",
        [b'[', ..] => "list",
        [b'(', ..] => "tuple",
        [b'{', ..] => "dict or set",
        [b'-' | b'0'..=b'9', ..] => "number",
        _ => "other",
    }
}
