//! Finishes the output folder, and tells the user what was done and what it has cost.

use evaluate::{answer_index::AnswerFile, source::AnswerSource};
use llm::budget::{Budget, StepUsage, Usage};
use runtime::{manifest::Manifest, output_folder::OutputFolder};
use serde::Serialize;
use serde_json::json;

use crate::{counts::SolveCounts, pages};

/// The maximum number of ids that the printed summary lists for answers that belong to no sample.
const MAX_NAMED_IDS: usize = 5;
/// The file that lists all such ids.
const UNKNOWN_IDS: &str = "unknown_ids.txt";

/// The field `usage` in `run.json`.
#[derive(Serialize)]
struct SolveUsage {
    #[serde(flatten)]
    total: Usage,
    cost: Option<f64>,
}

/// Finishes the folder and prints a summary.
pub(crate) fn finish(
    folder: OutputFolder,
    mut run: Manifest<SolveCounts>,
    source: &AnswerSource,
    budget: &Budget,
) -> anyhow::Result<()> {
    let out = folder.path().to_owned();
    let notes = match source {
        AnswerSource::Model(_) => record_usage(&mut run, budget),
        AnswerSource::File(file) => record_unknown_ids(&mut run, file, &folder)?,
    };
    folder.finish(&run, &pages::report(&run, &out)?, &pages::card(&run, &out)?)?;

    runtime::print_note!("{}\n{notes}report: {}", run.counts, out.join("report.html").display());
    for warning in run.counts.warnings() {
        tracing::warn!("{warning}");
    }
    Ok(())
}

/// Puts the usage of the model into the manifest, and returns a line about it for the summary.
fn record_usage(run: &mut Manifest<SolveCounts>, budget: &Budget) -> String {
    let total = budget.total();
    let cost = budget.cost();
    let line = describe_usage(&total, cost) + "\n";

    run.usage = json!(SolveUsage { total, cost });
    line
}

/// Counts the answers that belong to no sample, and lists their ids in a file. Returns a line about them for the summary,
/// or an empty text if there are none.
fn record_unknown_ids(
    run: &mut Manifest<SolveCounts>,
    file: &AnswerFile,
    folder: &OutputFolder,
) -> anyhow::Result<String> {
    let mut ids: Vec<String> = file.unknown_ids().collect::<Result<_, _>>()?;
    let count = ids.len();
    run.counts.unknown_ids = count as u64;
    if ids.is_empty() {
        return Ok(String::new());
    }

    ids.dedup();
    folder.write(UNKNOWN_IDS, &(ids.join("\n") + "\n"))?;

    let path = folder.path().join(UNKNOWN_IDS);
    let named = ids[..ids.len().min(MAX_NAMED_IDS)].join(", ");
    Ok(format!("answers with unknown ids: {count} ({named}; all are in {})\n", path.display()))
}

/// Describes the usage: a line with the total, and one for each step.
fn describe_usage(total: &Usage, cost: Option<f64>) -> String {
    let Usage { calls, cache_hits, prompt_tokens, cached_tokens, completion_tokens, .. } = *total;
    let mut text = format!(
        "{calls} calls, {cache_hits} answers from the cache, {prompt_tokens} prompt and {completion_tokens} completion \
         tokens"
    );

    if let Some(cost) = cost {
        text += &format!(", cost {cost:.4}");
    }
    if cached_tokens > 0 {
        // The `max` keeps the divisor above 0, and the result at 100 or below.
        let percent = 100 * cached_tokens / cached_tokens.max(prompt_tokens);
        text += &format!("; {percent}% of the prompt tokens were cached");
    }

    for (name, step) in &total.steps {
        text += &describe_step(name, step);
    }
    text
}

fn describe_step(name: &str, step: &StepUsage) -> String {
    let StepUsage { answers, prompt_tokens, cached_tokens, completion_tokens } = step;
    format!(
        "\n  {name:<10}{answers} answers, {prompt_tokens} prompt ({cached_tokens} cached) and {completion_tokens} \
         completion tokens"
    )
}
