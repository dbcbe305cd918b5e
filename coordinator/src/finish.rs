//! The end of a run: writes `run.json`, the report and the dataset card, and prints a summary.

use std::path::Path;

use dataset::{
    output::{
        card, report,
        rows::{Row as _, TRAINING},
    },
    shard::ShardSummary,
};
use records::Sample;
use runtime::{error::Failure, format, saved_state};
use serde_json::{Value, json};

use crate::{resume::saved::format_of, run_status::RunStatus};

/// Writes a dataset card that says that the run is not finished yet.
pub fn write_initial_card(out: &Path) -> anyhow::Result<()> {
    saved_state::replace(&out.join("README.md"), card::render(None, &[TRAINING])?.as_bytes())
}

/// Writes the report, the dataset card and `run.json`, and prints a summary. `usage` is the field of `run.json`.
/// `destination` is the value of `--out`.
pub fn write_results(
    out: &Path,
    destination: &Path,
    identity: &Value,
    versions: &[String],
    usage: Option<Value>,
    total: &ShardSummary,
    status: &RunStatus,
) -> anyhow::Result<()> {
    let rejected: u64 = total.rejected.values().sum();
    // This is the only output that depends on time and machine.
    let run = json!({
        "complete": true,
        "version": format::VERSION,
        "versions": versions,
        "identity": identity,
        "counts": {
            "items": total.items,
            "accepted": total.accepted,
            "rejected": rejected,
            "samples": total.samples,
            "rejected_by_stage": total.rejected_by_stage,
            "rejected_by_reason": total.rejected,
            "without_model": total.without_model,
            "prompt_tokens": total.prompt_tokens,
            "completion_tokens": total.completion_tokens,
            "executed_by_maker": total.made_by,
        },
        "usage": usage,
        "last_process": {
            "started_unix_s": status.started_unix_s.round(),
            "seconds": (status.seconds() * 1000.0).round() / 1000.0,
            "outcomes_resumed": status.resumed_outcomes,
            "duplicates_dropped": status.duplicates,
            "outcomes_out_of_order": status.out_of_order,
        },
    });
    let folders: Vec<&str> = Sample::FOLDERS.iter().copied().filter(|folder| out.join(folder).exists()).collect();
    saved_state::replace(&out.join("report.html"), report::render(&run, out)?.as_bytes())?;
    saved_state::replace(&out.join("README.md"), card::render(Some(&run), &folders)?.as_bytes())?;
    saved_state::replace(&out.join("run.json"), format!("{run:#}\n").as_bytes())?;

    let (items, accepted, samples) = (total.items, total.accepted, total.samples);
    runtime::print_note!(
        "{items} items = {accepted} accepted ({samples} samples) + {rejected} rejected, in {:.1} s",
        status.seconds()
    );
    let mut reasons: Vec<_> = total.rejected.iter().collect();
    reasons.sort_by_key(|(reason, count)| (std::cmp::Reverse(**count), **reason));
    for (reason, count) in reasons {
        runtime::print_note!("  {count:>7}  {reason}");
    }
    total.unread.lines().for_each(|line| runtime::print_note!("{line}"));
    let usage = &run["usage"];
    if usage.is_object() && usage["model"] != "builtin" {
        let [calls, cached, prompt, completion] =
            ["calls", "cache_hits", "prompt_tokens", "completion_tokens"].map(|name| &usage[name]);
        let cost = usage["cost"].as_f64().map(|cost| format!(", cost {cost:.4}")).unwrap_or_default();
        runtime::print_note!(
            "{calls} calls, {cached} answers from the cache, {prompt} prompt and {completion} completion tokens{cost}"
        );
        if total.without_model > 0 {
            runtime::print_note!("{} functions have their inputs from the builtin writer alone", total.without_model);
        }
    }
    let report = destination.join("report.html");
    match samples {
        0 => runtime::print_note!("no samples; the report says why: {}", report.display()),
        _ => runtime::print_note!("samples: {}   report: {}", destination.join("data").display(), report.display()),
    }
    Ok(())
}

pub const UNFINISHED: &str = "the run in this folder is not finished; run its command again to continue it";

pub fn is_unfinished(out: &Path) -> bool {
    out.join(".state/run.jsonl").is_file()
}

pub fn read_run_json(out: &Path) -> Result<Value, Failure> {
    match saved_state::read_json::<Value>(&out.join("run.json"))? {
        Some(run) => format::ensure_readable(format_of(&run["identity"]), out.display()).map(|()| run),
        None if out.join("verdicts.jsonl").exists() => {
            Err(Failure::Usage(format!("{}: this folder holds an evaluation, not a run", out.display())))
        }
        None if is_unfinished(out) => Err(Failure::Unavailable(format!("{}: {UNFINISHED}", out.display()))),
        None => Err(Failure::Unavailable(format!("{}: holds no finished run", out.display()))),
    }
}
