//! A numbered sequence of tasks. A task depends only on the functions, the options, the seed and its index.
//!
//! The functions take turns, in an order that the seed decides. In each round, a function gives the next of its variants,
//! until it has no more. So no variant comes twice.
//!
//! Each task is one variant. The survey of a function shows how many distinct variants it has.

use std::{collections::BTreeMap, ops::RangeInclusive};

use assemble::Assembler;
use futures_util::{StreamExt, TryStreamExt, future::try_join_all, stream};
use records::{Sample, variants::Setting};
use reward::{DEFAULT_TOLERANCE, comparison::Referee};
use runtime::{error::Failure, random::Random};
use serde_json::json;

use crate::{
    form::Form,
    lab::Workshop,
    make::{BATCH, Maker, in_turns},
    samples::Wording,
    source::{Function, VariantSource},
};

/// The variants of some functions, limited to a range for the number of rules that are on.
pub struct Sequence<'a> {
    workshop: Workshop<'a>,
    /// In the order of their turns.
    sources: Vec<&'a VariantSource>,
    rules: RangeInclusive<u32>,
    form: Form,
    /// Builds the samples. Its seed is that of the sequence.
    assembler: &'a Assembler,
}

/// One variant of a sequence.
pub struct Task<'a> {
    /// Its function.
    pub source: &'a VariantSource,
    /// One for each kind of task and rendering. The error says why there is none.
    pub samples: Result<Vec<Sample>, String>,
}

/// A task that one function has to give.
struct WantedTask {
    /// Where the task stands among the requested indices.
    position: usize,
    round: usize,
}

impl<'a> Sequence<'a> {
    /// Decides the order of the functions. It runs no code yet.
    pub fn new(
        workshop: Workshop<'a>,
        sources: &'a [VariantSource],
        rules: RangeInclusive<u32>,
        form: Form,
        assembler: &'a Assembler,
    ) -> Self {
        let mut sources = Vec::from_iter(sources);
        Random::new(assembler.seed(), "turns").shuffle(&mut sources);
        Self { workshop, sources, rules, form, assembler }
    }

    /// Looks for faults in all functions that come from files.
    ///
    /// # Errors
    /// A file has a fault, or the sandboxes failed. The other methods fail for the same reasons.
    pub async fn check_files(&self) -> Result<(), Failure> {
        let files = self.sources.iter().filter(|source| source.is_file());
        let surveys = Vec::from_iter(files.map(|source| source.survey(self.workshop)));
        stream::iter(surveys).buffered(self.workshop.concurrency()).try_for_each(async |_| Ok(())).await
    }

    /// The number of tasks, or `limit` if there are more. Surveys only as many functions as are needed to find out.
    pub async fn length_up_to(&self, limit: u64) -> Result<u64, Failure> {
        Ok(self.counts(limit).await?.iter().sum::<u64>().min(limit))
    }

    /// Returns the number of variants of each function, in the order of their turns. It stops early once `wanted` functions
    /// have a variant, because the first round then has enough tasks.
    async fn counts(&self, wanted: u64) -> Result<Vec<u64>, Failure> {
        let mut counts: Vec<u64> = Vec::new();
        loop {
            let with_variants = counts.iter().filter(|count| **count > 0).count() as u64;
            let batch_size = wanted.saturating_sub(with_variants).min(self.workshop.concurrency() as u64);
            let batch = self.sources[counts.len()..].iter().take(batch_size as usize);

            let settings_by_function =
                try_join_all(batch.map(|source| source.settings(self.workshop, &self.rules))).await?;
            if settings_by_function.is_empty() {
                return Ok(counts);
            }
            counts.extend(settings_by_function.iter().map(|settings| settings.len() as u64));
        }
    }

    /// The tasks with these indices, in this order. `on_progress` is called with the number of tasks made so far.
    pub async fn tasks(
        &self,
        indices: &[u64],
        mut on_progress: impl FnMut(usize) + Send,
    ) -> Result<Vec<Task<'a>>, Failure> {
        let counts = self.counts(indices.iter().max().map_or(0, |last| last.saturating_add(1))).await?;

        let mut by_function: BTreeMap<usize, Vec<WantedTask>> = BTreeMap::new();
        for (position, index) in indices.iter().enumerate() {
            let Some((function, round)) = locate(&counts, *index) else {
                let length: u64 = counts.iter().sum();
                return Err(Failure::Usage(format!("there is no task {index}, only {length} tasks")));
            };
            by_function.entry(function).or_default().push(WantedTask { position, round: round as usize });
        }

        let mut jobs = Vec::new();
        for (function, wanted) in &by_function {
            jobs.extend(wanted.chunks(BATCH).map(|batch| self.make(self.sources[*function], batch)));
        }
        let mut jobs = stream::iter(jobs).buffer_unordered(self.workshop.concurrency());
        let mut tasks = Vec::new();
        while let Some(made) = jobs.try_next().await? {
            tasks.extend(made);
            on_progress(tasks.len());
        }

        tasks.sort_by_key(|(position, _)| *position);
        Ok(tasks.into_iter().map(|(_, task)| task).collect())
    }

    /// Makes some tasks of one function. Returns each with its `position`.
    async fn make(&self, source: &'a VariantSource, wanted: &[WantedTask]) -> Result<Vec<(usize, Task<'a>)>, Failure> {
        let Self { workshop, form, assembler, .. } = *self;
        let Function { shared, switched } = &*source.function;
        let id = &source.id;
        let seed = assembler.seed();

        let order = in_turns(source.settings(workshop, &self.rules).await?, switched, &mut Random::new(seed, id));
        let settings: Vec<Setting> = wanted.iter().map(|task| order[task.round]).collect();
        let survey = source.survey(workshop).await?.expect("it has settings").unpack()?;
        let maker = Maker { workshop, id, switched, survey: &survey, size: form.size(), seed };
        let variants = maker.make(&settings).await?;

        let mut shared = Sample { id: id.clone(), ..shared.clone() };
        shared.traits.generator = Some(survey.generator);
        shared.provenance.insert("run_seed".into(), json!(seed));
        shared.provenance.insert("python".into(), json!(workshop.runner.environment().sandbox.python));
        let wording = Wording::new(shared, switched, form);
        let referee = Referee { runner: workshop.runner, float_tolerance: DEFAULT_TOLERANCE };
        let why_none =
            if assembler.asks_for_functions() { "its prompt is too long" } else { "no call makes a good question" };

        let mut tasks = Vec::new();
        for (WantedTask { position, .. }, variant) in wanted.iter().zip(variants) {
            let samples = match variant {
                Ok(variant) => Ok(wording.checked_samples(&variant, assembler, referee).await?),
                Err(cause) => Err(cause),
            };
            let samples = samples.and_then(|made| if made.is_empty() { Err(why_none.into()) } else { Ok(made) });
            tasks.push((*position, Task { source, samples }));
        }
        Ok(tasks)
    }
}

/// Returns the function and the round of the task at `index`, given the number of variants of each function.
fn locate(counts: &[u64], mut index: u64) -> Option<(usize, u64)> {
    let mut round = 0;
    loop {
        // The same functions take turns until `end_round`, in which one of them has no more variants.
        let active = || (0..counts.len()).filter(move |function| counts[*function] > round);
        let tasks_per_round = active().count() as u64;
        let end_round = active().map(|function| counts[function]).min()?;

        let tasks_until_end = tasks_per_round * (end_round - round);
        if index < tasks_until_end {
            let function = active().nth((index % tasks_per_round) as usize)?;
            return Some((function, round + index / tasks_per_round));
        }
        index -= tasks_until_end;
        round = end_round;
    }
}

#[cfg(test)]
mod tests {
    use super::locate;

    #[test]
    fn functions_take_turns_until_they_have_no_more_variants() {
        let places = Vec::from_iter((0..7).map(|index| locate(&[3, 0, 1, 2], index)));
        let expected = [(0, 0), (2, 0), (3, 0), (0, 1), (3, 1), (0, 2)].map(Some);
        assert_eq!((&places[..6], places[6]), (&expected[..], None));
    }
}
