//! Writes `report.html` and the dataset card for the output of `vary`.

use std::{collections::BTreeMap, path::Path};

use dataset::output::{Layout, card, pages, report::with_samples};
use runtime::manifest::Manifest;
use serde_json::json;

use crate::output::VariantCounts;

/// The report lists at most this many functions.
const MAX_FUNCTIONS: usize = 1_000;

/// Returns the dataset card.
///
/// # Errors
/// The folder cannot be read.
pub fn card(run: &Manifest<VariantCounts>, layout: Layout, out: &Path) -> anyhow::Result<String> {
    // The folder `data` holds the training split. Without it, the card's example loads the validation split.
    let split = if out.join("data").exists() { "train" } else { "validation" };
    let text = format!(
        "\n# Case2Code samples\n\nEach sample shows what a Python function returns for some inputs and asks for the function. All \
         outputs were recorded by\nrunning the function in a sandbox.{}\n\n## Training\n\n{}\n\
         `PATH` is this folder. `run.json` contains the settings and counts, and `report.html` explains them.\n",
        card::about_variants(run.counts.functions_with_switches, run.counts.samples),
        card::for_trl(layout).replace("split=\"train\"", &format!("split=\"{split}\"")),
    );
    let credits = dataset::output::credits::Credits::in_folder(out)?;
    card::of_tables(run, layout, out, &credits, "Case2Code samples", &text)
}

/// Returns the page.
///
/// # Errors
/// The samples cannot be read.
pub fn report(run: &Manifest<VariantCounts>, out: &Path) -> anyhow::Result<String> {
    let counts = &run.counts;
    let mut totals = BTreeMap::<u32, u64>::new();
    for (rules, count) in counts.by_function.values().flatten() {
        *totals.entry(*rules).or_default() += count;
    }

    // A row has the number of samples for each number of rules that are on.
    let row = |(name, by_rules): (&String, &BTreeMap<u32, u64>)| {
        let cells = Vec::from_iter(totals.keys().map(|rules| by_rules.get(rules).copied().unwrap_or(0)));
        json!({ "name": name, "all": cells.iter().sum::<u64>(), "cells": cells })
    };
    let values = json!({
        "counts": counts,
        "rules": Vec::from_iter(totals.keys()),
        "total": row((&"all functions".to_owned(), &totals)),
        "functions": Vec::from_iter(counts.by_function.iter().take(MAX_FUNCTIONS).map(row)),
        "identity": serde_json::to_string_pretty(&run.identity)?,
    });
    pages::render(include_str!("report.html"), &with_samples(values, out)?)
}
