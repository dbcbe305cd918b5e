//! `case2code run --dry-run`: estimates what a run would cost, without a model.

use std::{collections::BTreeMap, path::PathBuf};

use collect::{CollectSettings, Collector, Index, Input, Item};
use dataset::output::warnings::in_two_digits;
use llm::budget::Usage;
use records::{UnreadFiles, reason::Reason};
use runtime::error::Failure;
use worker_llm::{
    estimate::{Estimate, WantedSamples},
    settings::WriterSettings,
};

use super::forecast::Forecast;

const SHOWN_PROMPTS: usize = 3;

/// Collects the functions and describes the run: the first prompts, then the expected calls, tokens and cost.
pub fn estimate(
    paths: &[PathBuf],
    collect: &CollectSettings,
    writer: &WriterSettings,
    wanted: WantedSamples,
    max_samples: Option<u64>,
    forecast: Forecast,
) -> Result<String, Failure> {
    // A dry run reports the same invalid settings as a real one.
    writer.check()?;
    writer.budget(Usage::default())?;

    let mut dry_run = DryRun {
        collect,
        wanted: wanted.clone(),
        model_estimate: Estimate::new(writer, collect.seed, wanted)?,
        forecast,
        prompts: Vec::new(),
        functions: 0,
        rejected: BTreeMap::new(),
        unread_files: UnreadFiles::default(),
    };

    let inputs = Input::discover(paths, collect)?;
    let index = Index::default();
    let mut collector = Collector::resume(inputs.clone(), collect, index.clone(), 0)?;
    for item in &mut collector {
        dry_run.add(item?)?;
    }

    let mut text = dry_run.prompts.concat();
    text += &dry_run.describe_items();
    text.extend(collector.skipped_rows().line().map(|line| line + "\n"));
    text += &dry_run.describe_needs(1.0)?;

    let factor = dry_run.factor_to_whole_input(&inputs, &index);
    if factor > 1.0 {
        text += &dry_run.describe_whole_input(factor)?;
    }
    if let Some(samples) = max_samples.filter(|_| dry_run.functions > 0) {
        text += &dry_run.describe_share_for(samples, factor)?;
    }
    Ok(text + dry_run.model_estimate.limits())
}

/// What a dry run has learned from the items so far.
struct DryRun<'a> {
    collect: &'a CollectSettings,
    wanted: WantedSamples,
    /// The calls, tokens and cost.
    model_estimate: Estimate,
    /// The CPU time, files and disk.
    forecast: Forecast,
    /// The first prompts, each with its heading.
    prompts: Vec<String>,
    functions: u64,
    /// How many items the collector has rejected for each reason.
    rejected: BTreeMap<Reason, u64>,
    unread_files: UnreadFiles,
}

impl DryRun<'_> {
    fn add(&mut self, item: Item) -> Result<(), Failure> {
        match &item.outcome {
            Ok(function) => {
                if let Some(prompt) = self.model_estimate.add(function)?
                    && self.prompts.len() < SHOWN_PROMPTS
                {
                    self.prompts.push(format!("=== prompt for {}\n{}\n\n", function.id, prompt.trim_end()));
                }
                self.functions += 1;
            }
            Err(rejection) => {
                self.unread_files.add(rejection);
                *self.rejected.entry(rejection.reason).or_default() += 1;
            }
        }
        Ok(self.forecast.add(item)?)
    }

    fn items(&self) -> u64 {
        self.functions + self.rejected.values().sum::<u64>()
    }

    /// Says how many items are functions, and why the others were rejected.
    fn describe_items(&self) -> String {
        let kind = if self.collect.derive > 0 { "functions to derive" } else { "functions to write inputs for" };
        let mut text = format!("{} items; {} of them are {kind}\n", self.items(), self.functions);

        if self.wanted.variants > 0 {
            let max_variants = self.functions * u64::from(self.wanted.variants);
            text += &format!("they give up to {max_variants} variants, which cost no further tokens\n");
        }

        for (reason, count) in &self.rejected {
            text += &format!("  {count:>7}  {reason}\n");
        }
        text.extend(self.unread_files.lines().map(|line| line + "\n"));
        text
    }

    /// Describes the resources that a run would need if its input were `factor` times as large as the items read so
    /// far. `model_estimate` must be scaled by that factor already.
    fn describe_needs(&mut self, factor: f64) -> Result<String, Failure> {
        let model_needs = self.model_estimate.describe()?;
        let machine_needs = self.forecast.describe(factor, self.collect, &self.wanted)?;
        Ok(model_needs + &machine_needs)
    }

    /// How many times as large the whole input is as the part that `--sample` and `--max-functions` have let through.
    fn factor_to_whole_input(&self, inputs: &collect::Inputs, index: &Index) -> f64 {
        let mut factor = 1.0 / self.collect.sample.unwrap_or(1.0);

        let has_stopped_early = self.collect.max_functions.is_some_and(|max| self.functions >= max);
        if has_stopped_early {
            let unlimited = CollectSettings { max_functions: None, ..self.collect.clone() };
            let items_by_sample = collect::items_beyond(0, inputs, &unlimited).unwrap_or(0);
            let expected_items = index.progress().expected_items(items_by_sample, None).max(self.items());
            factor *= expected_items as f64 / self.items() as f64;
        }
        factor
    }

    /// Describes a run that ends at so many samples. The estimates must be those for the whole input, which is `factor`
    /// times as large as what was read.
    fn describe_share_for(&mut self, samples: u64, factor: f64) -> Result<String, Failure> {
        let likely_samples = self.model_estimate.likely_samples();
        let share = samples as f64 / likely_samples;
        if share >= 1.0 {
            return Ok(format!(
                "\nThe whole input probably gives only {likely_samples:.0} of the {samples} samples.\n"
            ));
        }

        self.model_estimate.scale(share);
        let heading = format!(
            "\n{samples} samples need about {}% of the input. --max-samples takes them from the first files, and --sample {} \
             from all:\n",
            in_two_digits(100.0 * share),
            in_two_digits(share)
        );
        Ok(heading + &self.describe_needs(factor * share)?)
    }

    /// Scales the estimates by `factor`, and describes them again.
    fn describe_whole_input(&mut self, factor: f64) -> Result<String, Failure> {
        if self.functions == 0 {
            return Ok(
                "\nThe sample has no function, so it says nothing about the whole input. Raise --sample.\n".into()
            );
        }

        self.model_estimate.scale(factor);
        let items = factor * self.items() as f64;
        let functions = factor * self.functions as f64;
        let heading = format!(
            "\nThe whole input is about {factor:.1} times as large: {items:.0} items and {functions:.0} functions. It has more \
             duplicates than a sample shows, so these figures may be too high.\n"
        );
        Ok(heading + &self.describe_needs(factor)?)
    }
}
