//! Builds a test set from samples that resemble no other, evenly over code length.

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    path::Path,
};

use dataset::input::Dataset;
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
    /// Number of the samples from which they were chosen.
    pub samples: usize,
    /// Whether those are the validation split.
    pub is_from_validation: bool,
}

/// Chooses up to `items` samples from a dataset: from its validation split if it has one, and then only those without a
/// twin in the training split. Each has at least `held_out` distinct inputs that the prompt does not show. Reads the samples several times, because they may need more
/// memory than there is. With a `runner`, only samples that reproduce their outputs are chosen.
pub async fn make_test(
    from: &Path,
    items: usize,
    held_out: usize,
    seed: u64,
    runner: Option<&ProgramRunner>,
) -> Result<TestSet, Failure> {
    let mut dataset = Dataset::open(from)?;
    let is_from_validation = dataset.files.iter().any(|file| file.is_for_validation);
    if let Some(folder) = dataset.folder.as_deref().filter(|_| is_from_validation && !dataset.is_whole_folder) {
        let training = Dataset::open(folder)?.files.into_iter().filter(|file| !file.is_for_validation);
        dataset.files.splice(0..0, training);
    }
    let is_reference = dataset.identity.settings().get("profile").is_some_and(|profile| profile == "reference");
    let mut nameless = 0;
    let (mut samples, mut has_examples, mut episodes_only) = (0, false, 0);
    // The suitable samples with the smallest random numbers, each with its position among the functions.
    let mut candidates: BTreeMap<(usize, usize), Sample> = BTreeMap::new();
    for (position, sample) in functions(&dataset, |sample, is_for_validation| {
        samples += usize::from(is_for_validation == is_from_validation);
        has_examples |= !sample.examples.is_empty();
    })
    .enumerate()
    {
        let (sample, is_for_validation) = sample?;
        let lacks_names = is_reference && !shows_names(&sample);
        nameless += usize::from(lacks_names);
        // The published form has only keyword arguments.
        let is_variadic = python::Variadic::of(&sample.code, &sample.function_name).is_some();
        let is_fair = !lacks_names && !sample.shown.is_empty() && !sample.traits.episodes_only && !is_variadic;
        episodes_only += usize::from(sample.traits.episodes_only);
        if is_for_validation == is_from_validation && is_fair && count_held_out(&sample) >= held_out {
            candidates.insert((Random::new(seed, &sample.id).below(usize::MAX), position), sample);
            if candidates.len() > items.saturating_mul(CANDIDATES_PER_ITEM) {
                candidates.pop_last();
            }
        }
    }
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
    let few = Vec::from_iter(candidates.iter().map(|((_, position), sample)| (*position, switched_function(sample))));
    let mut similarity = SimilarityIndex::new(candidates.values());
    let mut without_twin: HashSet<&str> = candidates.values().map(|it| it.traits.behaviour.as_str()).collect();
    for sample in functions(&dataset, |_, _| {}) {
        let (sample, is_for_validation) = sample?;
        similarity.count(&sample);
        if is_from_validation && !is_for_validation && !sample.traits.behaviour.is_empty() {
            without_twin.remove(sample.traits.behaviour.as_str());
        }
    }
    for (position, sample) in functions(&dataset, |_, _| {}).enumerate() {
        let (sample, is_for_validation) = sample?;
        // Within a split, the variants of one function do not rule each other out.
        let function = switched_function(&sample).filter(|_| is_for_validation == is_from_validation);
        similarity.compare(&sample, |at| few[at].0 == position || function.is_some() && few[at].1 == function);
    }
    let unique = candidates.iter().enumerate().filter(|(at, (_, sample))| {
        !similarity.has_similar(*at, sample) && without_twin.contains(sample.traits.behaviour.as_str())
    });
    let mut unique: Vec<(usize, &Sample)> = unique.map(|(_, ((_, position), sample))| (*position, sample)).collect();
    unique.sort_by_key(|(_, sample)| sample.code.lines().count());
    if let Some(runner) = runner {
        drop_unstable(&mut unique, items, runner).await?;
    }
    let mut chosen = evenly_spaced(unique, items);
    chosen.sort_by_key(|(position, _)| *position);
    Ok(TestSet {
        rows: chosen.into_iter().map(|(_, sample)| published_row(sample)).collect(),
        samples,
        is_from_validation,
    })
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

/// The id of the function, if the sample is one of its variants.
fn switched_function(sample: &Sample) -> Option<&str> {
    sample.traits.switches.as_ref().map(|_| sample.function_id())
}

/// Reads one sample of each function, with whether it is for validation. A function with variants gives one for each
/// number of rules. Passes every sample to `see`.
fn functions<'a>(
    dataset: &'a Dataset,
    mut see: impl FnMut(&Sample, bool) + 'a,
) -> impl Iterator<Item = Result<(Sample, bool), Failure>> + 'a {
    let mut seen = HashSet::new();
    dataset.samples().filter(move |sample| {
        let Ok((sample, is_for_validation)) = sample else { return true };
        see(sample, *is_for_validation);
        let key = match switched_function(sample) {
            Some(function) => format!("{function}\0{:?}", sample.traits.rules),
            None => format!("{}\0{}", sample.function_name, sample.code),
        };
        sample.task == "induction" && seen.insert(blake3::hash(key.as_bytes()))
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

fn published_row(sample: &Sample) -> Value {
    let block = python::examples_code(sample.examples.iter().map(|example| format!("dict({})", example.input)));
    let block = block.trim_end();
    let entries = python::entries(block).unwrap_or_default();
    let as_dict = |entry: &Option<records::Call>| json_ascii(&python::dict_of(entry.as_deref().unwrap_or_default()));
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
    if !sample.traits.behaviour.is_empty() {
        row["behaviour"] = json!(sample.traits.behaviour);
    }
    if let Some(family) = &sample.traits.family {
        row["family"] = json!(family);
    }
    if let Some(original) = &sample.traits.original_code {
        row["original_code"] = json!(original);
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
