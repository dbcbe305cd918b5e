//! `case2code run --dry-run`: estimates what a run would cost, without a model.

use std::{collections::BTreeMap, path::PathBuf};

use collect::{CollectSettings, Collector, Index, Input};
use llm::budget::Usage;
use runtime::error::Failure;
use worker_llm::{estimate::Estimate, settings::WriterSettings};

use super::forecast::Forecast;

const SHOWN_PROMPTS: u64 = 3;

/// Collects the functions and describes the run: the first prompts, then the expected calls, tokens and cost.
pub fn estimate(
    inputs: &[PathBuf],
    collect: &CollectSettings,
    writer: &WriterSettings,
    variants: u32,
    mut forecast: Forecast,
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
        let item = item?;
        match &item.outcome {
            Ok(function) => {
                let prompt = estimate.add(function)?;
                if let Some(prompt) = prompt.filter(|_| shown < SHOWN_PROMPTS) {
                    shown += 1;
                    text += &format!("=== prompt for {}\n{}\n\n", function.id, prompt.trim_end());
                }
                functions += 1;
            }
            Err(rejection) => {
                unread.add(rejection);
                *rejected.entry(rejection.reason).or_default() += 1;
            }
        }
        forecast.add(item)?;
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
    text += &(estimate.describe()? + &forecast.describe(1.0, collect, variants)?);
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
        text += &(estimate.describe()? + &forecast.describe(factor, collect, variants)?);
    }
    Ok(text + estimate.limits())
}
