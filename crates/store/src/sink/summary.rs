//! The summary that a finished run prints. It fits on one screen, and the report has the rest.

use std::{cmp::Reverse, path::Path};

use dataset::output::{
    counts::{RunCounts, RunManifest},
    funnel::FunnelStep,
    warnings,
};
use llm::usage::RunUsage;
use runtime::command::shell_word;
use serde::Deserialize as _;
use serde_json::json;

/// How many reasons for rejections get a line of their own.
const NAMED_REASONS: usize = 5;
/// So many of these lines are kept for the collector's reasons.
const NAMED_FREE_REASONS: usize = 1;

/// Returns the lines of the summary. `notes` describe input that was not read. `destination` is the value of `--out`.
pub fn lines(run: &RunManifest, notes: impl Iterator<Item = String>, destination: &Path) -> Vec<String> {
    let RunCounts { items, accepted, rejected, samples, .. } = run.counts;
    let seconds = run.last_process.map_or(0.0, |process| process.seconds);
    let mut lines = vec![
        format!("{samples} samples from {} functions{}", run.counts.functions(), cost(run)),
        format!("{items} items = {accepted} accepted ({samples} samples) + {rejected} rejected, in {seconds:.1} s"),
    ];

    lines.extend(run.counts.describe_tasks(&run.identity));
    lines.extend(commonest_reasons(&run.counts));
    lines.extend(failures(&run.counts));
    lines.extend(notes);
    lines.extend(warnings::about(run));
    lines.extend(next_steps(run, destination));
    lines
}

/// Returns the end of the first line, which says what the model has cost. It is empty if the run used no model.
fn cost(run: &RunManifest) -> String {
    let Ok(usage) = RunUsage::deserialize(&run.usage) else { return String::new() };
    if usage.model == "builtin" {
        return String::new();
    }

    let mut text = String::new();
    if let Some(cost) = usage.cost {
        text += &format!(", cost {cost:.4}");
    }
    text += &format!(", {} tokens in {} calls", usage.total.tokens(), usage.total.calls);
    if usage.total.cache_hits > 0 {
        text += &format!(", {} answers from the cache", usage.total.cache_hits);
    }
    text
}

/// Returns a line for each of the commonest reasons for rejections, and one for all other reasons together. The rejections
/// of functions come first, because those of the collector have cost nothing.
fn commonest_reasons(counts: &RunCounts) -> Vec<String> {
    let mut reasons = Vec::new();
    for (step, of_step) in counts.by_step.all_steps(counts.accepted, &counts.rejected_by_reason) {
        // Failures get a line of their own, from `failures`.
        if step != FunnelStep::Failed {
            reasons.extend(of_step.reasons.into_iter().map(|(reason, count)| (step, reason, count)));
        }
    }
    reasons.sort_by_key(|(_, _, count)| Reverse(*count));

    let (free, paid): (Vec<_>, Vec<_>) = reasons.iter().partition(|(step, ..)| *step == FunnelStep::Collecting);
    let named_paid = paid.len().min(NAMED_REASONS - free.len().min(NAMED_FREE_REASONS));
    let named = Vec::from_iter(paid[..named_paid].iter().chain(&free).take(NAMED_REASONS));

    let mut lines = Vec::new();
    let mut unnamed: u64 = reasons.iter().map(|(_, _, count)| count).sum();
    for (step, reason, count) in named {
        lines.push(format!("  {count:>8}  {reason}: {} ({})", reason.in_brief(), step.name()));
        unnamed -= count;
    }
    if unnamed > 0 {
        lines.push(format!("  {unnamed:>8}  for other reasons, which the report lists"));
    }
    lines
}

/// Returns a line about the functions that have failed: a service could not handle them, so they got no verdict.
fn failures(counts: &RunCounts) -> Option<String> {
    if counts.failed() == 0 {
        return None;
    }

    let mut counted_reasons = Vec::new();
    for (reason, count) in counts.reasons() {
        if reason.is_failure() {
            counted_reasons.push(format!("{count} {reason}"));
        }
    }
    let by_reason = counted_reasons.join(", ");
    Some(format!("  {:>8}  failed, and may be good functions: {by_reason}", counts.failed()))
}

/// Returns the last lines, which say where the results are, or why there are none.
fn next_steps(run: &RunManifest, destination: &Path) -> Vec<String> {
    let has_no_items = run.counts.items == 0;

    // A part prints no paths of results, because only the last part to finish writes the report.
    if run.identity.parts > 1 {
        if has_no_items && !run.identity.shared_index {
            let advice = "the parts take shards in turn, so a lower --shard-size would give this one work too";
            return vec![advice.to_owned()];
        }
        return Vec::new();
    }

    let is_set = |name| run.identity.settings().get(name).is_some_and(|value| !value.is_null() && *value != json!([]));
    if has_no_items && is_set("exclude") {
        let advice = if is_set("sample") { " of this --sample; a larger one has further items" } else { "" };
        return vec![format!("nothing is new: the runs of --exclude have all items{advice}")];
    }
    if has_no_items && is_set("sample") {
        return vec!["--sample takes whole files or rows, and this one has no items; give a larger share".to_owned()];
    }

    let report = destination.join("report.html");
    if run.counts.samples == 0 {
        return vec![format!("no samples; the report says why: {}", report.display())];
    }
    vec![
        format!("samples: {}   report: {}", destination.join("data").display(), report.display()),
        format!("to read them: case2code view {}", shell_word(destination)),
    ]
}
