//! Writes `report.html`, a page that explains what happened in a run. It contains everything it needs, so it can be
//! opened without a network.
//!
//! Its funnel shows at which step the items were rejected, and what they have cost.

use std::{cmp::Reverse, collections::BTreeMap, path::Path};

use assemble::Task;
use records::{FlagCounts, Rejection, Sample, reason::Reason};
use runtime::random::Random;
use serde_json::{Value, json};

use super::{
    counts::{RunCounts, RunManifest, has_task, is_snapshot},
    distributions::{Bin, Distributions},
    pages,
    rows::Row,
    table_files::{self, TableFile, TableFiles},
    warnings,
};

/// The page shows at most this many samples and this many rejections.
const MAX_ROWS: usize = 50;

/// Each step of the funnel names at most this many reasons for its rejections.
const NAMED_REASONS: usize = 3;

/// Returns the numbers in the report: the content of `run.json` with `per_accepted` and `distributions`.
pub fn numbers(run: &RunManifest, out: &Path) -> anyhow::Result<Value> {
    let mut distributions = Distributions::default();
    let tables = table_files::in_folder::<Sample>(out)?;
    table_files::read_some(&tables, |sample: Sample| distributions.add(&sample))?;

    let mut numbers = json!(run);
    numbers["per_accepted"] = per_accepted(run);
    numbers["distributions"] = distributions.to_json();
    Ok(numbers)
}

/// Returns the page. `run` is the content of `run.json`. The same run and shard files always give the same page.
pub fn render(run: &RunManifest, tables: &TableFiles) -> anyhow::Result<String> {
    let mut rejection_stats = RejectionStats::default();
    let rejections = random_rows(&tables.rejections, |rejection: &Rejection| rejection_stats.add(rejection))?;

    // Answers from a cache count for their functions, but were not used by this run. So either sum can be the larger one.
    let counts = &run.counts;
    let tokens_used = tokens_used(run);
    let all_tokens = tokens_used.max(counts.by_step.tokens());
    let other_tokens = all_tokens - counts.by_step.tokens();

    let values = json!({
        "is_snapshot": is_snapshot(&run.identity),
        "is_derived": run.identity.derive > 0,
        "has_inductions": has_task(&run.identity, Task::Induction),
        "counts": counts,
        "by_task": counts.describe_tasks(&run.identity),
        "model": run.identity.model.as_deref().map(records::public_model_name),
        "version": run.version,
        "identity": format!("{:#}", runtime::manifest::without_home(&run.identity)),
        "items": counts.items,
        "functions": counts.functions(),
        "rejected": counts.rejected,
        "failed": counts.failed(),
        "warnings": warnings::about(run),
        "funnel": funnel_rows(counts, all_tokens),
        "functions_without_step": counts.functions().saturating_sub(counts.by_step.functions()),
        "all_tokens": all_tokens,
        "other_tokens": {"count": other_tokens, "percent": percent(other_tokens, all_tokens)},
        "tokens_used": tokens_used,
        "reasons": reason_rows(counts, &rejection_stats.first_by_reason),
        "flags": rejection_stats.flags.largest(),
        "counted_rejections": rejection_stats.count,
        "usage": run.usage,
        "seconds": run.last_process.map(|last| last.seconds),
        "review": counts.review,
        "rejections": rejections.iter().map(rejection_view).collect::<Vec<_>>(),
    });

    let values = with_samples_of(values, &tables.samples)?;
    pages::render(include_str!("pages/run.html"), &values)
}

/// What the page says about the rejections that were read for it. A large run has more.
#[derive(Default)]
struct RejectionStats {
    count: u64,
    flags: FlagCounts,
    /// The first rejection for each reason, which the page shows as an example.
    first_by_reason: BTreeMap<Reason, Value>,
}

impl RejectionStats {
    fn add(&mut self, rejection: &Rejection) {
        self.count += 1;
        self.flags.add(rejection);
        self.first_by_reason.entry(rejection.reason).or_insert_with(|| rejection_view(rejection));
    }
}

/// Adds what the template `samples.html` shows about the samples in `out`.
pub fn with_samples(values: Value, out: &Path) -> anyhow::Result<Value> {
    with_samples_of(values, &table_files::in_folder::<Sample>(out)?)
}

fn with_samples_of(mut values: Value, tables: &[TableFile]) -> anyhow::Result<Value> {
    let mut distributions = Distributions::default();
    let samples = random_rows(tables, |sample: &Sample| distributions.add(sample))?;

    values["samples"] = json!(samples);
    values["counted_samples"] = json!(distributions.samples);
    values["counted_inductions"] = json!(distributions.functions_with_induction());
    values["has_steps"] = json!(distributions.has_steps);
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

    let seconds_per_function = match run.last_process {
        Some(process) if process.outcomes_resumed == 0 && accepted > 0 => Some(process.seconds / accepted as f64),
        _ => None,
    };
    json!({
        "tokens": tokens.checked_div(accepted),
        "seconds": seconds_per_function.map(|seconds| (seconds * 10_000.0).round() / 10_000.0),
    })
}

/// Returns each bin with its percentage of the total.
fn shares(bins: &[Bin]) -> Vec<Value> {
    let total = bins.iter().map(|bin| bin.count).sum();
    let share = |bin: &Bin| json!({"label": bin.label, "count": bin.count, "percent": percent(bin.count, total)});
    bins.iter().map(share).collect()
}

/// Returns a bar chart with one bar for each bin. The highest bar has the height 100.
fn chart(name: &str, bins: &[Bin]) -> Value {
    let max = bins.iter().map(|bin| bin.count).max().unwrap_or(0);
    let bar = |bin: &Bin| json!({"label": bin.label, "count": bin.count, "height": percent(bin.count, max)});
    json!({"title": name.replace('_', " "), "bars": bins.iter().map(bar).collect::<Vec<_>>()})
}

/// Returns at most [`MAX_ROWS`] random rows. The choice is always the same. Calls `visit` for every row that is read.
fn random_rows<R: Row>(tables: &[TableFile], mut visit: impl FnMut(&R)) -> anyhow::Result<Vec<R>> {
    let mut random = Random::new(0, "report");
    let mut chosen = Vec::new();
    let mut count = 0;

    table_files::read_some(tables, |row: R| {
        visit(&row);
        count += 1;

        // This is reservoir sampling. One of `count` positions is drawn at random. If `chosen` has a row at that
        // position, the new row replaces it. So every row has the same chance to remain.
        if chosen.len() < MAX_ROWS {
            chosen.push(row);
        } else if let Some(replaced) = chosen.get_mut(random.below(count)) {
            *replaced = row;
        }
    })?;
    Ok(chosen)
}

/// Returns the rows of the funnel. The percentages of the items leave out the collector's rejections, which cost nothing
/// and are usually most items.
fn funnel_rows(counts: &RunCounts, all_tokens: u64) -> Vec<Value> {
    let mut rows = Vec::new();
    for (step, ended) in counts.by_step.all_steps(counts.accepted, &counts.rejected_by_reason) {
        let mut reasons = Vec::from_iter(&ended.reasons);
        reasons.sort_by_key(|(_, count)| Reverse(**count));

        rows.push(json!({
            "step": step,
            "count": ended.items,
            "percent": percent(ended.items, counts.functions()),
            "tokens": ended.tokens,
            "token_percent": percent(ended.tokens, all_tokens),
            "reasons": &reasons[..reasons.len().min(NAMED_REASONS)],
            "has_more_reasons": reasons.len() > NAMED_REASONS,
        }));
    }
    rows
}

/// Returns the tokens that the run has sent and received. A run without a stored usage knows only those of its functions.
fn tokens_used(run: &RunManifest) -> u64 {
    if run.usage.is_null() {
        return run.counts.by_step.tokens().max(run.counts.prompt_tokens + run.counts.completion_tokens);
    }
    ["prompt_tokens", "completion_tokens"].iter().filter_map(|kind| run.usage[kind].as_u64()).sum()
}

/// Returns one row for each reason for rejections. Its `percent` is relative to the most frequent reason.
fn reason_rows(counts: &RunCounts, examples: &BTreeMap<Reason, Value>) -> Vec<Value> {
    let max = counts.rejected_by_reason.values().copied().max().unwrap_or(0);
    let row = |(reason, count): (Reason, u64)| {
        json!({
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

/// Returns what the page shows of a rejection.
fn rejection_view(rejection: &Rejection) -> Value {
    let Rejection { id, reason, detail, .. } = rejection;
    json!({"id": id, "reason": reason.as_str(), "detail": detail, "source": rejection.source()})
}

/// Returns `count` as a percentage of `max`, rounded to one decimal place.
fn percent(count: u64, max: u64) -> f64 {
    (count as f64 / max.max(1) as f64 * 1000.0).round() / 10.0
}
