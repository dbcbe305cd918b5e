//! `case2code run --dry-run`: estimates what a run would cost, without a model.

use std::{collections::BTreeMap, path::PathBuf};

use collect::{CollectSettings, Collector};
use llm::budget::Usage;
use runtime::error::Failure;
use worker_llm::{estimate::Estimate, settings::WriterSettings};

const SHOWN_PROMPTS: u64 = 3;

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
    let mut collector = Collector::new(inputs, collect)?;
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
    let kind = if collect.derive > 0 { "functions to derive from seeds" } else { "functions to write inputs for" };
    text += &format!("{items} items; {functions} of them are {kind}\n");
    if variants > 0 {
        text +=
            &format!("they give up to {} variants, which cost no further tokens\n", functions * u64::from(variants));
    }
    for (reason, count) in &rejected {
        text += &format!("  {count:>7}  {reason}\n");
    }
    text.extend(unread.lines().chain(collector.skipped_rows().line()).map(|line| line + "\n"));
    Ok(text + &estimate.describe()?)
}
