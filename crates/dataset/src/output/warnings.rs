//! The warnings about a finished run that both its summary and its report give.

use std::collections::BTreeMap;

use assemble::Task;
use records::answering_models::AnsweringModels;
use runtime::manifest::{Identity, WorkerCount};
use serde::Deserialize as _;
use serde_json::Value;

use super::{
    counts::{RunCounts, RunManifest, has_task, is_snapshot},
    review_counts::ReviewCounts,
};

/// The size of the input is only estimated, so a run that has seen this share may have seen all.
const NEARLY_ALL: f64 = 0.95;

/// A strong reviewer rejects up to half of the functions. One that rejects more than this share gets a warning.
const MAX_REJECTED_SHARE: f64 = 0.7;
/// With fewer reviews, that share says nothing.
const MIN_REVIEWS_FOR_SHARE: u64 = 10;

/// Returns one line for each thing that makes the samples less uniform or less checked than the user expects.
pub fn about(run: &RunManifest) -> Vec<String> {
    let mut lines = Vec::from_iter(missing_samples(run));
    lines.extend(unread_input(run.counts.items, run.counts.unread_items, &run.identity));
    lines.extend(changed_models(&run.usage));
    lines.extend(mixed_workers(&run.workers));
    if has_task(&run.identity, Task::Induction) {
        lines.extend(missing_reviews(&run.counts));
        lines.extend(run.counts.review.describe_untrusted());
        lines.extend(harsh_reviewer(&run.counts.review));
    }
    lines.extend(unchecked_abductions(run.counts.unchecked_abductions));
    lines
}

/// Returns a line if a finished run has fewer samples than `--max-samples` asks for.
fn missing_samples(run: &RunManifest) -> Option<String> {
    let samples = run.counts.samples;
    let wanted = run.identity.wanted_samples().filter(|wanted| samples < *wanted && !is_snapshot(&run.identity))?;
    let shortfall = format!("run out at {samples} of the {wanted} samples that --max-samples asks for");
    if run.identity.parts > 1 {
        return Some(format!(
            "A part's input has {shortfall}. A lower --shard-size divides a small input more evenly."
        ));
    }
    Some(format!("The input has {shortfall}."))
}

/// Returns a line if a limit has ended a run after `items`, well before the end of its input.
pub fn unread_input(items: u64, unread_items: u64, identity: &Identity) -> Option<String> {
    let share = items as f64 / (items + unread_items) as f64;
    let sampled = identity.settings().get("sample").and_then(Value::as_f64).unwrap_or(1.0);

    (share > 0.0 && share < NEARLY_ALL).then(|| {
        format!(
            "A limit has ended the run after about {}% of its input, so the samples come only from the first files. A new \
             run with --sample {} would spread the same work over all of it, if it has many files or rows.",
            in_two_digits(100.0 * share * sampled),
            in_two_digits(share * sampled)
        )
    })
}

/// Writes a positive number below 100 with two significant digits.
pub fn in_two_digits(number: f64) -> String {
    let decimals = (1.0 - number.log10().floor()) as usize;
    format!("{number:.decimals$}")
}

/// Returns a warning if several models have answered under one name. `usage` is the field of that name in `run.json`.
pub fn changed_models(usage: &Value) -> Option<String> {
    AnsweringModels::deserialize(&usage["answered_by"]).ok()?.changes()
}

/// Returns a line about so many abductions whose lazy calls were not tried, unless there are none.
fn unchecked_abductions(count: u64) -> Option<String> {
    (count > 0).then(|| {
        format!("No sandbox has tried lazy calls on {count} abductions, so some may be won by passing the output back.")
    })
}

/// Returns a line for each kind of worker that took part with more than one set of settings.
fn mixed_workers(workers: &[WorkerCount]) -> Vec<String> {
    // Workers are of one kind if they have the same program and the same role.
    let mut counts_by_kind: BTreeMap<_, Vec<String>> = BTreeMap::new();
    for WorkerCount { worker, functions } in workers {
        let program = worker.get("program").and_then(Value::as_str).unwrap_or_default();
        let role = worker.get("settings").map(|settings| settings["role"].to_string());
        counts_by_kind.entry((program, role)).or_default().push(functions.to_string());
    }

    let mut lines = Vec::new();
    for ((program, _role), counts) in counts_by_kind {
        if counts.len() > 1 {
            lines.push(format!(
                "{program} had different settings or versions, for {} functions; see `workers` in run.json",
                counts.join(" and ")
            ));
        }
    }
    lines
}

/// Returns a line about the accepted functions that have no review, if there are any.
fn missing_reviews(counts: &RunCounts) -> Option<String> {
    let RunCounts { accepted, review, .. } = *counts;
    // `review` is a set of counts, not an `Option`. If nothing was reviewed, its text says so.
    if accepted > 0 && review.is_none() {
        return Some(review.to_string());
    }

    match review.accepted_unreviewed {
        0 => None,
        count => Some(format!("{count} of the {accepted} accepted functions have no usable review.")),
    }
}

/// Returns a line if the reviewer has rejected most functions. Their deductions and abductions stay, and would hide that.
fn harsh_reviewer(review: &ReviewCounts) -> Option<String> {
    let rejected = review.rejected;
    let seen = review.seen();
    let is_harsh = seen >= MIN_REVIEWS_FOR_SHARE && rejected as f64 > MAX_REJECTED_SHARE * seen as f64;

    is_harsh.then(|| {
        format!(
            "The reviewer has rejected the inductions of {rejected} of the {seen} functions that it saw. Read some of its \
             reasons with `case2code show` before you trust it."
        )
    })
}
