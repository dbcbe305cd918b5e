//! A function with switches from which further variants are made.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    ops::RangeInclusive,
};

use assemble::{Assembler, variants::of_variant};
use dataset::input::Dataset;
use evaluate::runner::{NotRun, ProgramRunner};
use inputs::wide;
use python::switches::Switched;
use records::{Sample, variants::Setting};
use review::switched::{SEEDS, calls_of, with_wide_calls};
use runtime::{error::Failure, print_note, random::Random};
use serde_json::json;

use crate::{Progress, Varier, order};

/// A function with switches.
pub struct Source {
    /// The columns that all its samples share. The id is that of the function.
    pub shared: Sample,
    /// Its code and its sentences.
    pub switched: Switched,
    /// The split of its samples.
    pub is_for_validation: bool,
    /// The settings of which there are samples already.
    taken: HashSet<Setting>,
}

/// What variants are made and worded with.
#[derive(Clone, Copy)]
pub struct Workshop<'a> {
    /// Where programs run.
    pub runner: &'a ProgramRunner,
    /// Words the samples.
    pub assembler: &'a Assembler,
    /// Chooses the settings and the examples.
    pub seed: u64,
}

impl Source {
    pub(crate) fn new(shared: Sample, switched: Switched, is_for_validation: bool) -> Self {
        Self { shared, switched, is_for_validation, taken: HashSet::new() }
    }

    /// The functions of some datasets, in the order of their first samples.
    ///
    /// # Errors
    /// A dataset cannot be read, or no sample is a variant.
    pub fn all_in(datasets: &[Dataset]) -> Result<Vec<Self>, Failure> {
        let (mut sources, mut places, mut ids, mut others) = (Vec::new(), HashMap::new(), HashSet::new(), 0);
        for sample in datasets.iter().flat_map(Dataset::samples) {
            let (sample, is_for_validation) = sample?;
            let invalid = |problem: String| Failure::Usage(format!("{}: {problem}", sample.id));
            let (Some(code), Some(_)) = (&sample.traits.switched_code, &sample.traits.generator) else {
                others += 1;
                continue;
            };
            let place = *places.entry(blake3::hash(code.as_bytes())).or_insert(sources.len());
            if place == sources.len() {
                let switched =
                    Switched::read(code).map_err(|problem| invalid(format!("`switched_code`: {problem}")))?;
                // Two runs may have given one id to different functions.
                let id = sample.function_id();
                let id = if ids.insert(id.to_owned()) { id.to_owned() } else { format!("{id}@{place}") };
                let Sample { traits, meta, provenance, .. } = sample.clone();
                let shared = Sample { id, traits, meta, provenance, ..Sample::default() };
                sources.push(Self::new(shared, switched, is_for_validation));
            }
            let values = sample.traits.switches.as_ref().ok_or_else(|| invalid("`switches` is empty".into()))?;
            let Self { switched, taken, .. } = &mut sources[place];
            let is_on = |bit: &usize| values.get(&switched.switches[*bit].name).is_some_and(|it| *it == true);
            taken.insert((0..switched.switches.len()).filter(is_on).map(|bit| 1 << bit).sum());
        }
        if sources.is_empty() {
            let remedy = "`case2code run INPUT --derive --variants N` makes such samples";
            return Err(Failure::Usage(format!("no sample has `switched_code` and `generator`; {remedy}")));
        }
        if others > 0 {
            print_note!("{others} samples are no variants, and are not used");
        }
        Ok(sources)
    }

    /// Makes up to `count` variants with so many `rules` on, and returns the samples of each. With the same `progress`, a
    /// further call gives other variants. None of them is in the datasets.
    ///
    /// # Errors
    /// The sandboxes failed.
    pub async fn vary(
        &self,
        Workshop { runner, assembler, seed }: Workshop<'_>,
        rules: &RangeInclusive<u32>,
        count: usize,
        progress: &mut Progress,
    ) -> Result<Vec<Vec<Sample>>, Failure> {
        let Self { shared, switched, taken, .. } = self;
        let draw = async |generator: &str| {
            let draws = runner.draw("", &wide::marked(generator), SEEDS, false).await?.ok_or(NotRun::SandboxFailed)?;
            Ok::<_, Failure>(draws.and_then(|draws| calls_of(draws, switched)))
        };
        let mut generator = shared.traits.generator.clone().unwrap_or_default();
        let mut calls = draw(&generator).await?;
        if let (Ok(ordinary), false) = (&calls, wide::is_wide(&generator)) {
            generator = with_wide_calls(&generator, ordinary, switched);
            calls = draw(&generator).await?;
        }
        let calls = match calls {
            Ok(calls) => calls,
            Err(problem) => {
                tracing::warn!(id = shared.id, "a function gives no variants; its generator is of no use: {problem}");
                return Ok(Vec::new());
            }
        };
        let mut order = order::in_turns(switched, rules, &mut Random::new(seed, &shared.id));
        order.retain(|setting| !taken.contains(setting));
        let variants = Varier::new(runner, &shared.id, switched, &calls).make(&order, count, seed, progress).await?;
        let mut shared = shared.clone();
        shared.traits.generator = Some(generator);
        shared.provenance.insert("run_seed".into(), json!(seed));
        shared.provenance.insert("python".into(), json!(runner.environment().sandbox.python));
        Ok(variants.iter().map(|variant| of_variant(&shared, switched, variant, assembler)).collect())
    }

    /// One sample for each number of `rules`, in their order. A number without any variant is left out.
    ///
    /// # Errors
    /// The sandboxes failed.
    pub async fn one_of_each(
        &self,
        workshop: Workshop<'_>,
        rules: &RangeInclusive<u32>,
    ) -> Result<Vec<Sample>, Failure> {
        let (mut found, mut progress, wanted) = (BTreeMap::new(), Progress::default(), rules.clone().count());
        while found.len() < wanted {
            let variants = self.vary(workshop, rules, wanted, &mut progress).await?;
            if variants.is_empty() {
                break;
            }
            for sample in variants.into_iter().flatten() {
                found.entry(sample.traits.rules).or_insert(sample);
            }
        }
        Ok(found.into_values().collect())
    }
}
