//! What a finished run prints. It fits on one screen, and the report has the rest.

use std::{collections::BTreeSet, path::Path};

use dataset::output::{
    card::changed_models,
    counts::{RunCounts, RunManifest},
};
use runtime::manifest::WorkerCount;
use serde::Deserialize as _;
use serde_json::Value;

use crate::{command::shell_word, progress::usage::RunUsage};

const NAMED_REASONS: usize = 5;

/// `notes` are about input that was not read. `destination` is the value of `--out`.
pub fn lines(run: &RunManifest, seconds: f64, notes: impl Iterator<Item = String>, destination: &Path) -> Vec<String> {
    let RunCounts { items, accepted, rejected, samples, review, .. } = run.counts;
    let mut lines = vec![
        format!("{samples} samples from {} functions{}", run.counts.functions(), cost(run)),
        format!("{items} items = {accepted} accepted ({samples} samples) + {rejected} rejected, in {seconds:.1} s"),
    ];
    lines.extend(commonest_reasons(&run.counts));
    lines.extend(failures(&run.counts));
    lines.extend(changed_models(&run.usage));
    lines.extend(notes);
    lines.extend(mixed_workers(&run.workers));
    match review.accepted_unreviewed {
        _ if accepted > 0 && review.is_none() => lines.push(review.to_string()),
        0 => {}
        count => lines.push(format!("{count} of the {accepted} accepted functions have no usable review.")),
    }
    lines.extend(next_steps(run, destination));
    lines
}

fn cost(run: &RunManifest) -> String {
    let Some(usage) = RunUsage::deserialize(&run.usage).ok().filter(|usage| usage.model != "builtin") else {
        return String::new();
    };
    let mut text = usage.cost.map(|cost| format!(", cost {cost:.4}")).unwrap_or_default();
    text += &format!(", {} tokens in {} calls", usage.total.tokens(), usage.total.calls);
    if usage.total.cache_hits > 0 {
        text += &format!(", {} answers from the cache", usage.total.cache_hits);
    }
    text
}

fn commonest_reasons(counts: &RunCounts) -> Vec<String> {
    let mut reasons = counts.reasons();
    reasons.retain(|(reason, _)| !reason.is_failure());
    let (named, others) = reasons.split_at(reasons.len().min(NAMED_REASONS));
    let mut lines = Vec::new();
    for (reason, count) in named {
        lines.push(format!("  {count:>8}  {reason}: {}", reason.in_brief()));
    }
    if !others.is_empty() {
        let count: u64 = others.iter().map(|(_, count)| count).sum();
        lines.push(format!("  {count:>8}  for rarer reasons, which the report lists"));
    }
    lines
}

fn failures(counts: &RunCounts) -> Option<String> {
    let failures = counts.reasons().into_iter().filter(|(reason, _)| reason.is_failure());
    let by_reason = Vec::from_iter(failures.map(|(reason, count)| format!("{count} {reason}"))).join(", ");
    (counts.failed() > 0).then(|| format!("  {:>8}  failed, and may be good functions: {by_reason}", counts.failed()))
}

fn mixed_workers(workers: &[WorkerCount]) -> Vec<String> {
    let role_of = |it: &WorkerCount| it.worker.get("settings").map(|settings| settings["role"].to_string());
    let kinds: BTreeSet<_> = workers.iter().map(|it| (program_of(it), role_of(it))).collect();
    let mut lines = Vec::new();
    for (program, role) in kinds {
        let sets = workers.iter().filter(|it| program_of(it) == program && role_of(it) == role);
        if let counts @ [_, _, ..] = &sets.map(|it| it.functions.to_string()).collect::<Vec<_>>()[..] {
            lines.push(format!(
                "{program} had different settings or versions, for {} functions; see `workers` in run.json",
                counts.join(" and ")
            ));
        }
    }
    lines
}

fn program_of(count: &WorkerCount) -> &str {
    count.worker.get("program").and_then(Value::as_str).unwrap_or_default()
}

fn next_steps(run: &RunManifest, destination: &Path) -> Vec<String> {
    // The last part writes the report.
    if run.identity.parts > 1 {
        let advice = "the parts take shards in turn, so a lower --shard-size would give this one work too";
        return Vec::from_iter((run.counts.items == 0 && !run.identity.shared_index).then(|| advice.to_owned()));
    }
    let report = destination.join("report.html");
    if run.counts.items == 0 && run.identity.settings().contains_key("exclude") {
        return vec!["nothing is new: the runs of --exclude have all items".to_owned()];
    }
    if run.counts.samples == 0 {
        return vec![format!("no samples; the report says why: {}", report.display())];
    }
    vec![
        format!("samples: {}   report: {}", destination.join("data").display(), report.display()),
        format!("to read them: case2code view {}", shell_word(destination)),
    ]
}
