//! Builds a test set from samples that do not resemble any other sample. The chosen samples are spread evenly over the
//! lengths of their code. A candidate is a sample that may become an item.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    path::Path,
};

use dataset::input::Dataset;
use futures_util::{StreamExt, TryStreamExt, stream};
use records::Sample;
use reward::runner::ProgramRunner;
use runtime::{error::Failure, random::Random};
use serde_json::Value;

use super::{published_row::published_row, similarity::SimilarityIndex};
use crate::{evenly_spaced, item::Item, reference::ReferenceOutcomes};

/// How many suitable samples are compared with all others, for each item that is wanted. Many of them resemble others.
const CANDIDATES_PER_ITEM: usize = 20;

/// A test set, and the number of samples from which it was chosen.
pub struct TestSet {
    /// Its rows, in the published form.
    pub rows: Vec<Value>,
    /// Number of the samples from which they were chosen.
    pub samples: usize,
    /// Whether those are the validation split.
    pub is_from_validation: bool,
}

/// Chooses up to `items` samples from a dataset. Each has at least `held_out` distinct inputs that its prompt does not show.
///
/// If the dataset has a validation split, the samples come from there, and none has a twin (a behavioural duplicate) in
/// the training split. With a `runner`, only samples that reproduce their outputs are chosen.
///
/// The dataset is read several times, because it may not fit into memory.
pub async fn make_test(
    from: &Path,
    items: usize,
    held_out: usize,
    seed: u64,
    runner: Option<&ProgramRunner>,
) -> Result<TestSet, Failure> {
    let mut dataset = Dataset::open(from)?;
    let is_from_validation = dataset.files.iter().any(|file| file.is_for_validation);
    if is_from_validation
        && !dataset.is_whole_folder
        && let Some(folder) = dataset.folder.as_deref()
    {
        // The user has named only the validation split, but candidates are compared with the training split too.
        let training = Dataset::open(folder)?.files.into_iter().filter(|file| !file.is_for_validation);
        dataset.files.splice(0..0, training);
    }

    let candidates = draw_candidates(&dataset, is_from_validation, items, held_out, seed)?;
    candidates.report(from)?;

    let mut unique = without_similar(&candidates.by_draw, &dataset, is_from_validation)?;
    unique.sort_by_key(|(_, sample)| sample.code.lines().count());
    if let Some(runner) = runner {
        drop_unstable(&mut unique, items, runner).await?;
    }

    let mut chosen = evenly_spaced(unique, items);
    chosen.sort_by_key(|(position, _)| *position);
    Ok(TestSet {
        rows: chosen.into_iter().map(|(_, sample)| published_row(sample)).collect(),
        samples: candidates.samples,
        is_from_validation,
    })
}

/// The place of a candidate in the random order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CandidateDraw {
    random_number: usize,
    /// The position of the sample among all that [`functions`] gives.
    position: usize,
}

/// The result of the first pass over the dataset.
#[derive(Default)]
struct TestCandidates {
    /// The suitable samples that have drawn the smallest random numbers.
    by_draw: BTreeMap<CandidateDraw, Sample>,
    /// The number of samples in the split from which the test set is chosen.
    samples: usize,
    /// Whether any sample has examples.
    has_examples: bool,
    /// The number of samples whose prompts lack the names by which a test calls the answer.
    nameless: usize,
    /// The number of samples that are fit only for episodes.
    episodes_only: usize,
}

impl TestCandidates {
    /// Fails if no sample has examples. Otherwise tells the user which samples were left out.
    fn report(&self, from: &Path) -> Result<(), Failure> {
        let Self { has_examples, nameless, episodes_only, .. } = *self;
        if !has_examples {
            let message = "holds no samples with examples: it needs the columns `examples`, `shown`, `code` and `function_name`, which --format parquet and jsonl have";
            return Err(Failure::Usage(format!("--from {} {message}", from.display())));
        }

        if nameless > 0 {
            runtime::print_note!(
                "{nameless} samples are left out, because their prompts do not name the function or its parameters"
            );
        }
        if episodes_only > 0 {
            runtime::print_note!("{episodes_only} samples are left out, because they are fit only for episodes");
        }
        Ok(())
    }
}

/// Draws a random selection of the samples that could be test items.
fn draw_candidates(
    dataset: &Dataset,
    is_from_validation: bool,
    items: usize,
    held_out: usize,
    seed: u64,
) -> Result<TestCandidates, Failure> {
    let is_reference = dataset.identity.settings().get("profile").is_some_and(|profile| profile == "reference");
    let mut found = TestCandidates::default();
    let count_sample = |sample: &Sample| {
        found.samples += usize::from(sample.is_for_validation == is_from_validation);
        found.has_examples |= !sample.examples.is_empty();
    };

    for (position, sample) in functions(dataset, count_sample).enumerate() {
        let sample = sample?;
        let lacks_names = is_reference && !shows_names(&sample);
        found.nameless += usize::from(lacks_names);
        found.episodes_only += usize::from(sample.traits.episodes_only);

        // The published form has only keyword arguments, so it cannot test a variadic function.
        let is_variadic = python::Variadic::of(&sample.code, &sample.function_name).is_some();
        let is_fair = !lacks_names && !sample.shown.is_empty() && !sample.traits.episodes_only && !is_variadic;
        if sample.is_for_validation == is_from_validation && is_fair && count_held_out(&sample) >= held_out {
            let random_number = Random::new(seed, &sample.id).below(usize::MAX);
            found.by_draw.insert(CandidateDraw { random_number, position }, sample);
            if found.by_draw.len() > items.saturating_mul(CANDIDATES_PER_ITEM) {
                found.by_draw.pop_last();
            }
        }
    }
    Ok(found)
}

/// Returns the candidates that have neither similar code in the dataset nor a twin, each with its position.
fn without_similar<'a>(
    candidates: &'a BTreeMap<CandidateDraw, Sample>,
    dataset: &Dataset,
    is_from_validation: bool,
) -> Result<Vec<(usize, &'a Sample)>, Failure> {
    let mut similarity = SimilarityIndex::new(candidates.values());
    // This begins with the behaviours of all candidates. Each behaviour that a training sample of any task has too is removed.
    let mut without_twin: HashSet<&str> = candidates.values().map(|sample| sample.traits.behaviour.as_str()).collect();
    let remove_twin = |sample: &Sample| {
        if is_from_validation && !sample.is_for_validation && !sample.traits.behaviour.is_empty() {
            without_twin.remove(sample.traits.behaviour.as_str());
        }
    };
    for sample in functions(dataset, remove_twin) {
        similarity.count(&sample?);
    }

    let candidates: Vec<(usize, &Sample)> = candidates.iter().map(|(draw, sample)| (draw.position, sample)).collect();
    let varied_functions: Vec<Option<&str>> = candidates.iter().map(|(_, sample)| switched_function(sample)).collect();
    for (position, sample) in functions(dataset, |_| {}).enumerate() {
        let sample = sample?;
        // Within a split, the variants of one function do not rule each other out.
        let varied_function =
            if sample.is_for_validation == is_from_validation { switched_function(&sample) } else { None };
        let is_itself = |index: usize| {
            let (candidate_position, _) = candidates[index];
            let is_other_variant = varied_function.is_some() && varied_functions[index] == varied_function;
            candidate_position == position || is_other_variant
        };
        similarity.compare(&sample, is_itself);
    }

    let mut unique = Vec::new();
    for (index, (position, sample)) in candidates.into_iter().enumerate() {
        if !similarity.has_similar(index, sample) && without_twin.contains(sample.traits.behaviour.as_str()) {
            unique.push((position, sample));
        }
    }
    Ok(unique)
}

/// Runs the candidates that are currently chosen, and removes those that fail. Other candidates take their places, so
/// this is repeated until all chosen candidates have passed.
async fn drop_unstable(
    candidates: &mut Vec<(usize, &Sample)>,
    items: usize,
    runner: &ProgramRunner,
) -> Result<(), Failure> {
    let mut is_stable: HashMap<usize, bool> = HashMap::new();
    loop {
        let mut unchecked = evenly_spaced(candidates.clone(), items);
        unchecked.retain(|(position, _)| !is_stable.contains_key(position));
        if unchecked.is_empty() {
            return Ok(());
        }

        let checks = unchecked.into_iter().map(async |(position, sample)| {
            let item: Item = serde_json::from_value(published_row(sample)).map_err(anyhow::Error::from)?;
            let reference = ReferenceOutcomes::compute(&item, runner, 0.0).await?;
            let has_passed = reference.scoreable().count() == sample.examples.len();
            if !has_passed {
                tracing::warn!(id = sample.id, "leaving out a sample that does not reproduce its outputs");
            }
            Ok::<_, Failure>((position, has_passed))
        });

        is_stable.extend(stream::iter(checks).buffer_unordered(runner.concurrency(1)).try_collect::<Vec<_>>().await?);
        candidates.retain(|(position, _)| is_stable.get(position) != Some(&false));
    }
}

/// Returns the id of the function if the sample is one of its variants.
fn switched_function(sample: &Sample) -> Option<&str> {
    sample.traits.switches.as_ref().map(|_| sample.function_id())
}

/// Reads one sample of each function. A function with variants gives one for each
/// number of rules. Passes every sample to `see`.
fn functions<'a>(
    dataset: &'a Dataset,
    mut see: impl FnMut(&Sample) + 'a,
) -> impl Iterator<Item = Result<Sample, Failure>> + 'a {
    let mut seen = HashSet::new();
    // Errors are kept. Of the induction samples, which ask for the function, only the first with each key is kept.
    dataset.samples().filter(move |sample| {
        let Ok(sample) = sample else { return true };
        see(sample);
        let key = match switched_function(sample) {
            Some(function) => format!("{function}\0{:?}", sample.traits.rules),
            None => format!("{}\0{}", sample.function_name, sample.code),
        };
        if sample.task != "induction" {
            return false;
        }
        seen.insert(blake3::hash(key.as_bytes()))
    })
}

/// Whether a prompt has the names by which a test calls the answer. Those of the reference profile may lack them.
fn shows_names(sample: &Sample) -> bool {
    let example = sample.shown.first().and_then(|at| sample.examples.get(*at));
    let parameter = example.and_then(|example| example.input.split_once('=')).map(|(name, _)| name);
    let is_named = |name: &str| ['=', ':'].iter().any(|mark| sample.prompt.contains(&format!("{name}{mark}")));
    sample.prompt.contains(&sample.function_name) && parameter.is_none_or(is_named)
}

/// Counts the distinct inputs that the prompt does not show.
fn count_held_out(sample: &Sample) -> usize {
    let is_shown = |input: &str| {
        sample.shown.iter().filter_map(|at| sample.examples.get(*at)).any(|example| example.input == input)
    };
    let inputs: HashSet<&str> = sample.examples.iter().map(|example| example.input.as_str()).collect();
    inputs.into_iter().filter(|input| !is_shown(input)).count()
}
