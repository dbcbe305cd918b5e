//! `case2code run --dry-run`: estimates what a run would cost, without a model.

use std::{collections::BTreeMap, path::PathBuf};

use collect::{CollectSettings, Collector, Index, Input};
use llm::budget::Usage;
use runtime::error::Failure;
use worker_llm::{estimate::Estimate, settings::WriterSettings};

const SHOWN_PROMPTS: u64 = 3;

/// CPU seconds for a collected function, a derived one, and a variant. docs/performance.md has the measurements.
const CPU_S: [f64; 3] = [0.075, 0.17, 0.04];
/// Bytes of output for a function or a variant, and for an item that the collector rejects.
const OUTPUT_BYTES: [f64; 2] = [5000.0, 500.0];
/// Bytes for a function in the indexes of `--near-duplicates` and `--validation`.
const INDEX_BYTES: f64 = 3300.0;

/// Collects the functions and describes the run: the first prompts, then the expected calls, tokens and cost.
pub fn estimate(
    inputs: &[PathBuf],
    collect: &CollectSettings,
    writer: &WriterSettings,
    variants: u32,
) -> Result<String, Failure> {
    writer.check()?;
    writer.budget(Usage::default())?;
    let mut estimate = Estimate::new(writer, collect.seed, variants)?;
    let (mut functions, mut rejected) = (0u64, BTreeMap::<_, u64>::new());
    let (mut text, mut shown) = (String::new(), 0);
    let mut unread = records::UnreadFiles::default();
    let (inputs, index) = (Input::discover(inputs, collect)?, Index::default());
    let mut collector = Collector::resume(inputs.clone(), collect, index.clone(), 0)?;
    for item in &mut collector {
        match item?.outcome {
            Ok(function) => {
                let prompt = estimate.add(&function)?;
                if let Some(prompt) = prompt.filter(|_| shown < SHOWN_PROMPTS) {
                    shown += 1;
                    text += &format!("=== prompt for {}\n{}\n\n", function.id, prompt.trim_end());
                }
                functions += 1;
            }
            Err(rejection) => {
                unread.add(&rejection);
                *rejected.entry(rejection.reason).or_default() += 1;
            }
        }
    }
    let items = functions + rejected.values().sum::<u64>();
    let kind = if collect.derive > 0 { "functions to derive" } else { "functions to write inputs for" };
    text += &format!("{items} items; {functions} of them are {kind}\n");
    if variants > 0 {
        text +=
            &format!("they give up to {} variants, which cost no further tokens\n", functions * u64::from(variants));
    }
    for (reason, count) in &rejected {
        text += &format!("  {count:>7}  {reason}\n");
    }
    text.extend(unread.lines().chain(collector.skipped_rows().line()).map(|line| line + "\n"));
    let resources = |factor: f64| resources(factor * functions as f64, factor * items as f64, collect, variants);
    text += &(estimate.describe()? + &resources(1.0));
    let mut factor = 1.0 / collect.sample.unwrap_or(1.0);
    if collect.max_functions.is_some_and(|max| functions >= max) {
        let unlimited = CollectSettings { max_functions: None, ..collect.clone() };
        let from_sample = collect::items_beyond(0, &inputs, &unlimited).unwrap_or(0);
        factor *= index.progress().expected_items(from_sample, None).max(items) as f64 / items as f64;
    }
    if factor > 1.0 && functions == 0 {
        text += "\nThe sample has no function, so it says nothing about the whole input. Raise --sample.\n";
    } else if factor > 1.0 {
        estimate.scale(factor);
        let (items, functions) = (factor * items as f64, factor * functions as f64);
        text += &format!(
            "\nThe whole input is about {factor:.1} times as large: {items:.0} items and {functions:.0} functions. It has more \
             duplicates than a sample shows, so these figures may be too high.\n"
        );
        text += &(estimate.describe()? + &resources(factor));
    }
    Ok(text + estimate.limits())
}

/// The rows for CPU time and disk. Both leave out the model's server.
fn resources(functions: f64, items: f64, collect: &CollectSettings, variants: u32) -> String {
    let ([collected_s, derived_s, variant_s], [function_bytes, rejection_bytes]) = (CPU_S, OUTPUT_BYTES);
    let function_s = if collect.derive > 0 { derived_s } else { collected_s };
    let hours = functions * (function_s + f64::from(variants) * variant_s) / 3600.0;
    let mut bytes = functions * f64::from(variants.max(1)) * function_bytes + (items - functions) * rejection_bytes;
    if collect.near_duplicates.or(collect.validation).is_some() {
        bytes += functions * INDEX_BYTES;
    }
    format!("{:<19}{hours:>12.2}\n{:<19}{:>12.3}\n", "CPU hours", "disk in GB", bytes / 1e9)
}
