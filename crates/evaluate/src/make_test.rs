//! Builds a test set from samples that resemble no other, evenly over code length.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    path::Path,
};

use dataset::output::read;
use futures_util::{StreamExt, TryStreamExt, stream};
use python::literals::strings::json_ascii;
use records::{Example, Sample};
use runtime::error::Failure;
use runtime::random::Random;
use serde_json::{Value, json};

use super::{
    evenly_spaced, item::Item, reference::ReferenceOutcomes, runner::ProgramRunner, similarity::SimilarityIndex,
};

/// How many suitable samples are compared with all others, for each item that is wanted. Many of them resemble others.
const CANDIDATES_PER_ITEM: usize = 20;

/// A test set, and the number of samples from which it was chosen.
pub struct TestSet {
    /// Its rows, in the published form.
    pub rows: Vec<Value>,
    /// Number of all samples.
    pub samples: usize,
}

/// Chooses up to `items` samples from the output folder of a run, or from a file with samples. Each has at least
/// `held_out` distinct inputs that the prompt does not show. Reads the samples several times, because they may need more
/// memory than there is. With a `runner`, only samples that reproduce their outputs are chosen.
pub async fn make_test(
    from: &Path,
    items: usize,
    held_out: usize,
    seed: u64,
    runner: Option<&ProgramRunner>,
) -> Result<TestSet, Failure> {
    let (mut samples, mut has_examples) = (0, false);
    // The suitable samples with the smallest random numbers, each with its position among the functions.
    let mut candidates: BTreeMap<(usize, usize), Sample> = BTreeMap::new();
    for (position, sample) in functions(from, |sample| {
        samples += 1;
        has_examples |= !sample.examples.is_empty();
    })?
    .enumerate()
    {
        let sample = sample?;
        if !sample.shown.is_empty() && count_held_out(&sample) >= held_out {
            candidates.insert((Random::new(seed, &sample.id).below(usize::MAX), position), sample);
            if candidates.len() > items.saturating_mul(CANDIDATES_PER_ITEM) {
                candidates.pop_last();
            }
        }
    }
    if !has_examples {
        let message = "holds no samples with examples; use a run that was written with --format parquet or jsonl";
        return Err(Failure::Usage(format!("--from {} {message}", from.display())));
    }
    let positions: HashMap<usize, usize> =
        candidates.keys().enumerate().map(|(at, (_, position))| (*position, at)).collect();
    let mut similarity = SimilarityIndex::new(candidates.values());
    for sample in functions(from, |_| {})? {
        similarity.count(&sample?);
    }
    for (position, sample) in functions(from, |_| {})?.enumerate() {
        similarity.compare(&sample?, positions.get(&position).copied());
    }
    let unique = candidates.iter().enumerate().filter(|(at, (_, sample))| !similarity.has_similar(*at, sample));
    let mut unique: Vec<(usize, &Sample)> = unique.map(|(_, ((_, position), sample))| (*position, sample)).collect();
    unique.sort_by_key(|(_, sample)| sample.code.lines().count());
    if let Some(runner) = runner {
        drop_unstable(&mut unique, items, runner).await?;
    }
    let mut chosen = evenly_spaced(unique, items);
    chosen.sort_by_key(|(position, _)| *position);
    Ok(TestSet { rows: chosen.into_iter().map(|(_, sample)| published_row(sample)).collect(), samples })
}

/// Runs the candidates that would be chosen and removes those that fail, until all that would be chosen have passed.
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

/// Reads one sample of each function, and passes every sample to `see`.
fn functions<'a>(from: &Path, mut see: impl FnMut(&Sample) + 'a) -> Result<Functions<'a>, Failure> {
    let parts = if from.is_dir() { read::parts::<Sample>(from)? } else { vec![from.to_owned()] };
    let mut seen = HashSet::new();
    let samples = parts.into_iter().flat_map(|part| read::rows::<Sample>(&part));
    Ok(Box::new(samples.filter_map(move |sample| {
        let sample = match sample {
            Ok(sample) => sample,
            Err(error) => return Some(Err(Failure::Usage(format!("--from: not samples: {error:#}")))),
        };
        see(&sample);
        let is_new = sample.task == "induction"
            && seen.insert(blake3::hash(format!("{}\0{}", sample.function_name, sample.code).as_bytes()));
        is_new.then_some(Ok(sample))
    })))
}

type Functions<'a> = Box<dyn Iterator<Item = Result<Sample, Failure>> + 'a>;

/// Counts the distinct inputs that the prompt does not show.
fn count_held_out(sample: &Sample) -> usize {
    let is_shown = |input: &str| {
        sample.shown.iter().filter_map(|at| sample.examples.get(*at)).any(|example| example.input == input)
    };
    let inputs: HashSet<&str> = sample.examples.iter().map(|example| example.input.as_str()).collect();
    inputs.into_iter().filter(|input| !is_shown(input)).count()
}

fn published_row(sample: &Sample) -> Value {
    let inputs: String = sample.examples.iter().map(|example| format!("    dict({}),\n", example.input)).collect();
    let block = format!("examples = [\n{inputs}]");
    let entries = python::entries(&block).unwrap_or_default();
    let as_dict = |entry: &Option<python::Entry>| {
        let pairs: Vec<_> = entry.iter().flatten().map(|(name, source)| format!("'{name}': {source}")).collect();
        json_ascii(&format!("{{{}}}", pairs.join(", ")))
    };
    let mut row = json!({
        "id": sample.id,
        "prompt": sample.prompt,
        "func_name": sample.function_name,
        "example_str": block,
        "example_inputs": entries.iter().map(as_dict).collect::<Vec<_>>(),
        "parsed_inputs": entries,
        "example_outputs": sample.examples.iter().map(|example| published_output(example, &sample.code)).collect::<Vec<_>>(),
        "choosed_example_idx": sample.shown, // spelt as published
        "code": sample.code,
        "exec_code": sample.code,
        "exec_status": true,
        "output": format!("The function is:\n\n```python\n{}\n```", sample.code),
    });
    if !sample.given.is_empty() {
        row["given"] = json!(sample.given);
    }
    row
}

/// What an example returned or raised, as the published script prints it.
fn published_output(example: &Example, code: &str) -> Value {
    if let Some(repr) = &example.output {
        return json!({ "return": json_ascii(repr) });
    }
    let error = example.error.as_deref().unwrap_or_default();
    let (class, message) = error.split_once(": ").unwrap_or((error, ""));
    // The published script contains the program, so the program's own classes belong to `__main__` there.
    let class = if defines_class(code, class) { format!("__main__.{class}") } else { class.to_owned() };
    json!({ "error": format!("<|EXCEPTION|> {}", json_ascii(&format!("<class '{class}'>: {message}"))) })
}

fn defines_class(code: &str, name: &str) -> bool {
    let mut definitions = code.lines().filter_map(|line| line.trim_start().strip_prefix("class "));
    definitions.any(|definition| definition.split(['(', ':']).next().is_some_and(|defined| defined.trim() == name))
}
