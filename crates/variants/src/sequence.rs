//! The one sequence of tasks. A task depends only on the functions, the options, the seed and its index.
//!
//! The functions take turns, in an order that the seed decides. In each round, a function gives the next of its variants,
//! until it has no more. So no variant comes twice.

use std::{collections::BTreeMap, ops::RangeInclusive};

use assemble::Assembler;
use futures_util::{StreamExt, TryStreamExt, future::try_join_all, stream};
use records::{Sample, variants::Setting};
use runtime::{error::Failure, random::Random};
use serde_json::json;

use crate::{
    form::Form,
    lab::Workshop,
    make::{BATCH, Maker, in_turns},
    samples::Wording,
    source::{Function, Source},
};

/// The variants of some functions that have so many rules on.
pub struct Sequence<'a> {
    workshop: Workshop<'a>,
    /// In the order of their turns.
    sources: Vec<&'a Source>,
    rules: RangeInclusive<u32>,
    form: Form,
    /// Words the samples. Its seed is that of the sequence.
    assembler: &'a Assembler,
}

/// One variant of a sequence.
pub struct Task<'a> {
    /// Its function.
    pub source: &'a Source,
    /// One for each kind of task and rendering. The error says why there is none.
    pub samples: Result<Vec<Sample>, String>,
}

impl<'a> Sequence<'a> {
    /// Nothing is run yet.
    pub fn new(
        workshop: Workshop<'a>,
        sources: &'a [Source],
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
    /// The first fault, or the sandboxes failed. So it is for all methods.
    pub async fn check_files(&self) -> Result<(), Failure> {
        let files = self.sources.iter().filter(|it| it.is_file());
        let surveys = Vec::from_iter(files.map(|source| source.survey(self.workshop)));
        stream::iter(surveys).buffered(self.workshop.concurrency()).try_for_each(async |_| Ok(())).await
    }

    /// The number of tasks, or `limit` if there are more. Only the functions that this needs are surveyed.
    pub async fn length_up_to(&self, limit: u64) -> Result<u64, Failure> {
        Ok(self.counts(limit).await?.iter().sum::<u64>().min(limit))
    }

    /// The numbers of variants of the first functions. They are all, or enough for `wanted` tasks in the first round.
    async fn counts(&self, wanted: u64) -> Result<Vec<u64>, Failure> {
        let mut counts: Vec<u64> = Vec::new();
        loop {
            let missing = wanted.saturating_sub(counts.iter().filter(|count| **count > 0).count() as u64);
            let next =
                self.sources[counts.len()..].iter().take(missing.min(self.workshop.concurrency() as u64) as usize);
            let found = try_join_all(next.map(|source| source.settings(self.workshop, &self.rules))).await?;
            if found.is_empty() {
                return Ok(counts);
            }
            counts.extend(found.iter().map(|settings| settings.len() as u64));
        }
    }

    /// The tasks with these indices, in this order. `on_progress` gets the number of those that are made.
    pub async fn tasks(
        &self,
        indices: &[u64],
        mut on_progress: impl FnMut(usize) + Send,
    ) -> Result<Vec<Task<'a>>, Failure> {
        let counts = self.counts(indices.iter().max().map_or(0, |last| last.saturating_add(1))).await?;
        let mut by_function: BTreeMap<usize, Vec<(usize, usize)>> = BTreeMap::new();
        for (at, index) in indices.iter().enumerate() {
            let beyond =
                || Failure::Usage(format!("there is no task {index}, only {} tasks", counts.iter().sum::<u64>()));
            let (function, round) = locate(&counts, *index).ok_or_else(beyond)?;
            by_function.entry(function).or_default().push((at, round as usize));
        }
        let mut jobs = Vec::new();
        for (function, places) in &by_function {
            jobs.extend(places.chunks(BATCH).map(|places| self.make(self.sources[*function], places)));
        }
        let (mut jobs, mut tasks) = (stream::iter(jobs).buffer_unordered(self.workshop.concurrency()), Vec::new());
        while let Some(made) = jobs.try_next().await? {
            tasks.extend(made);
            on_progress(tasks.len());
        }
        tasks.sort_by_key(|(at, _)| *at);
        Ok(tasks.into_iter().map(|(_, task)| task).collect())
    }

    /// Makes the variants that a function gives in some rounds. Each round comes with a number, which its task keeps.
    async fn make(&self, source: &'a Source, rounds: &[(usize, usize)]) -> Result<Vec<(usize, Task<'a>)>, Failure> {
        let Self { workshop, form, assembler, .. } = *self;
        let (Function { shared, switched }, id, seed) = (&*source.function, &source.id, assembler.seed());
        let order = in_turns(source.settings(workshop, &self.rules).await?, switched, &mut Random::new(seed, id));
        let settings: Vec<Setting> = rounds.iter().map(|(_, round)| order[*round]).collect();
        let survey = source.survey(workshop).await?.expect("it has settings").unpack()?;
        let variants =
            Maker { workshop, id, switched, survey: &survey, size: form.size(), seed }.make(&settings).await?;
        let mut shared = Sample { id: id.clone(), ..shared.clone() };
        shared.traits.generator = Some(survey.generator);
        shared.provenance.insert("run_seed".into(), json!(seed));
        shared.provenance.insert("python".into(), json!(workshop.runner.environment().sandbox.python));
        let (wording, mut tasks) = (Wording::new(shared, switched, form), Vec::new());
        for ((at, _), variant) in rounds.iter().zip(variants) {
            let samples = variant.map(|variant| wording.samples(&variant, assembler));
            let samples =
                samples.and_then(|it| if it.is_empty() { Err("its prompt is too long".into()) } else { Ok(it) });
            tasks.push((*at, Task { source, samples }));
        }
        Ok(tasks)
    }
}

/// The function and the round of a task, given the number of variants of each function.
fn locate(counts: &[u64], mut index: u64) -> Option<(usize, u64)> {
    let mut round = 0;
    loop {
        // The same functions take turns until one of them has no more variants.
        let active = || (0..counts.len()).filter(move |function| counts[*function] > round);
        let (width, end) = (active().count() as u64, active().map(|function| counts[function]).min()?);
        if index < width * (end - round) {
            return Some((active().nth((index % width) as usize)?, round + index / width));
        }
        index -= width * (end - round);
        round = end;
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
