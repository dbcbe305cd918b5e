//! Writes `report.html` and the dataset card of a selection.

use std::path::Path;

use dataset::input::Dataset;
use dataset::output::{
    Layout, benchmarks, card,
    counts::{RunCounts, is_snapshot},
    credits::Credits,
    documents, pages,
    recipes::recipe,
    report::with_samples,
};
use runtime::{manifest::Manifest, output_folder::read_manifest};
use serde_json::json;

use crate::{SelectionCounts, compat};

/// Returns the dataset card.
///
/// # Errors
/// The folder cannot be read.
pub fn card(
    run: &Manifest<SelectionCounts>,
    inputs: &[Dataset],
    credits: &Credits,
    layout: Layout,
    out: &Path,
) -> anyhow::Result<String> {
    let SelectionCounts { samples, reviewed, sft_rows, .. } = run.counts;
    let answers = match sft_rows {
        0 => String::new(),
        _ => format!(
            "\n`sft` has a model's verified answers, and `dpo` pairs of a right and a wrong one:\n\n{}",
            recipe("solved")
        ),
    };
    let writers = run.counts.by_model.iter().map(|(model, count)| format!("`{model}` ({count} samples)"));
    let training = if inputs.iter().any(Dataset::has_episodes) {
        "`episodes.jsonl` has the rows for `case2code.episodes`.\n".to_owned()
    } else if has_documents(run) {
        "The column `text` is for pre-training. `datasets` loads this folder, and datatrove's `JsonlReader` reads `data/`.\n"
            .to_owned()
    } else {
        card::for_trl(layout)
    };
    let tokenizer = run.counts.tokenizer.iter().map(|name| {
        format!("\nThe tokens are those of `{name}`, without special tokens and without a chat template.\n")
    });

    let about_path = if training.contains("PATH") { "`PATH` is this folder. " } else { "" };
    let what_rows_are = if has_documents(run) {
        "Each document shows what a Python function returns for some inputs, and then the function."
    } else if run.counts.sizes.keys().all(|task| task == "induction") {
        "Each sample shows what a Python function returns for some inputs and asks for the function."
    } else {
        "An induction shows what a Python function returns and asks for the function. A deduction asks for the result of a call, \
         and an abduction for its arguments."
    };

    let text = format!(
        "\n# Case2Code samples\n\n{what_rows_are} All \
         outputs were recorded by\nrunning the function in a sandbox. A model has reviewed {reviewed} of the {samples} \
         samples.\n\n## Size\n\n{}{}\n## How they were made\n\nThe inputs are by {}.\n\n{}\nThey were selected like this:\n\n```\n{}\n```\n\n\
         ## Training\n\n{training}{answers}\n\
         {about_path}`run.json` contains the settings and counts, and `report.html` explains them.\n",
        run.counts.table_of_sizes(),
        String::from_iter(tokenizer),
        Vec::from_iter(writers).join(", "),
        crate::sources::list(&run.identity),
        run.counts,
    );

    let mut text = text.trim_end().to_owned();
    if inputs.iter().any(|input| is_snapshot(&input.identity)) {
        text += card::ABOUT_SNAPSHOT;
    }
    text += &card::about_variants(run.counts.functions_with_switches, run.counts.variants);
    text += "\n";
    text += &benchmarks::section(&benchmark_rows(run, inputs));
    card::of_tables(run, layout, out, credits, "Case2Code samples", &text)
}

/// Returns the rows that say how much was removed for each benchmark, by this selection and by the runs that it reads.
fn benchmark_rows(run: &Manifest<SelectionCounts>, inputs: &[Dataset]) -> String {
    let removed_by =
        |flag: &str| run.counts.removed.iter().filter(|step| step.condition == flag).map(|step| step.rows).sum();
    let mut rows = benchmarks::rows(&run.identity, "all inputs", |name| removed_by(&format!("--decontaminate {name}")));

    let has_counts =
        |input: &&Dataset| !input.identity.is_selection() && compat::checks_for_benchmarks(&input.identity);
    for input in inputs.iter().filter(has_counts) {
        let Ok(input_run) = read_manifest::<RunCounts>(&input.path) else { continue };
        let source = format!("`{}`", input.path.file_name().unwrap_or_default().display());
        rows += &benchmarks::rows(&input_run.identity, &source, |name| {
            input_run.counts.rejected_by_benchmark.get(name).copied().unwrap_or(0)
        });
    }
    rows
}

/// Returns the page.
///
/// # Errors
/// The samples cannot be read.
pub fn report(run: &Manifest<SelectionCounts>, out: &Path) -> anyhow::Result<String> {
    let mut left = run.counts.items;
    let mut funnel = vec![json!({"name": "samples read", "count": left})];
    for step in &run.counts.removed {
        left = left.saturating_sub(step.rows);
        funnel.push(json!({"name": step.condition, "count": left}));
    }
    let identity = format!("{:#}", runtime::manifest::without_home(&run.identity));
    let values = json!({ "counts": run.counts, "funnel": funnel, "identity": identity });
    let values = if has_documents(run) { values } else { with_samples(values, out)? };
    pages::render(include_str!("report.html"), &values)
}

fn has_documents(run: &Manifest<SelectionCounts>) -> bool {
    run.identity.format == documents::FORMAT
}
