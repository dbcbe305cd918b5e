//! Writes `report.html`, a page that explains what happened in a run. It contains everything it needs, so it can be
//! opened without a network.

use std::{collections::BTreeMap, path::Path};

use records::{
    FlagCounts, Rejection, Sample,
    reason::{Reason, StageName},
};
use serde_json::{Value, json};

use super::{
    counts::{RunCounts, RunManifest},
    distributions::{Bin, Distributions},
    pages,
    rows::Row,
    table_files::{self, TableFile, TableFiles},
};
use runtime::random::Random;

/// The page shows at most this many samples and this many rejections.
const MAX_ROWS: usize = 50;

const NAMED_REASONS: usize = 3;

/// Returns the numbers in the report: the content of `run.json` with `per_accepted` and `distributions`.
pub fn numbers(run: &RunManifest, out: &Path) -> anyhow::Result<Value> {
    let mut distributions = Distributions::default();
    table_files::read_some(&table_files::in_folder::<Sample>(out)?, |sample: Sample| distributions.add(&sample))?;
    let mut numbers = json!(run);
    numbers["per_accepted"] = per_accepted(run);
    numbers["distributions"] = distributions.to_json();
    Ok(numbers)
}

/// Returns the page. `run` is the content of `run.json`. The same run and parts always give the same page.
pub fn render(run: &RunManifest, tables: &TableFiles) -> anyhow::Result<String> {
    // The first rejection for each reason.
    let mut examples: BTreeMap<Reason, Value> = BTreeMap::new();
    let mut flags = FlagCounts::default();
    let mut counted_rejections = 0;
    let rejections = random_rows(&tables.rejections, |rejection: &Rejection| {
        counted_rejections += 1;
        flags.add(rejection);
        examples.entry(rejection.reason).or_insert_with(|| rejection_view(rejection));
    })?;
    let counts = &run.counts;
    let values = json!({
        "is_snapshot": super::counts::is_snapshot(&run.identity),
        "counts": counts,
        "model": run.identity.model,
        "version": run.version,
        "identity": serde_json::to_string_pretty(&run.identity)?,
        "funnel": funnel(run),
        "items": counts.items,
        "rejected": counts.rejected,
        "failed": counts.failed(),
        "reasons": reason_rows(counts, &examples),
        "flags": flags.largest(),
        "counted_rejections": counted_rejections,
        "usage": run.usage,
        "prompt_tokens": counts.prompt_tokens,
        "completion_tokens": counts.completion_tokens,
        "per_accepted": per_accepted(run),
        "seconds": run.last_process.map(|last| last.seconds),
        "resumed": run.last_process.map_or(0, |last| last.outcomes_resumed),
        "review": counts.review,
        "rejections": rejections.iter().map(rejection_view).collect::<Vec<_>>(),
    });
    pages::render(include_str!("pages/run.html"), &with_samples_of(values, &tables.samples)?)
}

/// Adds what the template `samples.html` shows about the samples in `out`.
pub fn with_samples(values: Value, out: &Path) -> anyhow::Result<Value> {
    with_samples_of(values, &table_files::in_folder::<Sample>(out)?)
}

fn with_samples_of(mut values: Value, tables: &[TableFile]) -> anyhow::Result<Value> {
    let mut distributions = Distributions::default();
    values["samples"] = json!(random_rows(tables, |sample: &Sample| distributions.add(sample))?);
    values["counted_samples"] = json!(distributions.samples);
    values["charts"] = distributions.bins().iter().map(|(name, bins)| chart(name, bins)).collect();
    values["origins"] = json!(shares(&distributions.origins()));
    values["derived"] = distributions.derived();
    values["twins"] = distributions.twins();
    Ok(values)
}

/// Tokens and seconds for each accepted function. The seconds are null if the run was resumed, because the time of
/// earlier processes is not known.
fn per_accepted(run: &RunManifest) -> Value {
    let RunCounts { accepted, prompt_tokens, completion_tokens, .. } = run.counts;
    let tokens = prompt_tokens + completion_tokens;
    let seconds = run.last_process.filter(|last| last.outcomes_resumed == 0 && accepted > 0).map(|last| last.seconds);
    json!({
        "tokens": tokens.checked_div(accepted),
        "seconds": seconds.map(|seconds| (seconds / accepted as f64 * 10_000.0).round() / 10_000.0),
    })
}

fn shares(bins: &[Bin]) -> Vec<Value> {
    let total = bins.iter().map(|bin| bin.count).sum();
    bins.iter()
        .map(|bin| json!({"label": bin.label, "count": bin.count, "percent": percent(bin.count, total)}))
        .collect()
}

/// The highest bar has the height 100.
fn chart(name: &str, bins: &[Bin]) -> Value {
    let max = bins.iter().map(|bin| bin.count).max().unwrap_or(0);
    let bar = |bin: &Bin| json!({"label": bin.label, "count": bin.count, "height": percent(bin.count, max)});
    json!({"title": name.replace('_', " "), "bars": bins.iter().map(bar).collect::<Vec<_>>()})
}

/// Returns at most [`MAX_ROWS`] random rows. The choice is always the same. Calls `visit` for every row that is read.
fn random_rows<R: Row>(tables: &[TableFile], mut visit: impl FnMut(&R)) -> anyhow::Result<Vec<R>> {
    let (mut random, mut chosen, mut count) = (Random::new(0, "report"), Vec::new(), 0);
    table_files::read_some(tables, |row: R| {
        visit(&row);
        count += 1;
        // Every row has the same chance to remain (reservoir sampling).
        if chosen.len() < MAX_ROWS {
            chosen.push(row);
        } else if let Some(place) = chosen.get_mut(random.below(count)) {
            *place = row;
        }
    })?;
    Ok(chosen)
}

/// How many items were left after each stage, with its most frequent reasons.
fn funnel(run: &RunManifest) -> Vec<Value> {
    let counts = &run.counts;
    let mut left = counts.items;
    let mut steps = vec![json!({"name": "items", "count": left})];
    let [first, second] = match run.identity.derive {
        0 => ["functions that can run", "functions with inputs"],
        _ => ["parents", "derived functions"],
    };
    let after_stage = [first, second, "functions that ran", "functions accepted"];
    for (stage, name) in StageName::ALL.into_iter().zip(after_stage) {
        left = left.saturating_sub(counts.rejected_by_stage.get(&stage).copied().unwrap_or(0));
        let reasons = counts.reasons().into_iter().filter(|(reason, _)| reason.stage() == stage);
        let mut why: Vec<_> = reasons.map(|(reason, count)| format!("{count} {reason}")).collect();
        why.splice(why.len().min(NAMED_REASONS).., (why.len() > NAMED_REASONS).then(|| "…".to_owned()));
        steps.push(json!({"name": name, "count": left, "why": why.join(", ")}));
    }
    steps.push(json!({"name": "samples", "count": counts.samples}));
    steps
}

fn reason_rows(counts: &RunCounts, examples: &BTreeMap<Reason, Value>) -> Vec<Value> {
    let max = counts.rejected_by_reason.values().copied().max().unwrap_or(0);
    let row = |(reason, count): (Reason, u64)| {
        json!({
            "stage": reason.stage().as_str(),
            "reason": reason.as_str(),
            "describe": reason.describe(),
            "is_failure": reason.is_failure(),
            "count": count,
            "percent": percent(count, max),
            "example": examples.get(&reason),
        })
    };
    counts.reasons().into_iter().map(row).collect()
}

fn rejection_view(rejection: &Rejection) -> Value {
    let Rejection { id, reason, detail, .. } = rejection;
    json!({"id": id, "reason": reason.as_str(), "detail": detail, "source": rejection.source()})
}

/// Rounded to one decimal place.
fn percent(count: u64, max: u64) -> f64 {
    (count as f64 / max.max(1) as f64 * 1000.0).round() / 10.0
}
