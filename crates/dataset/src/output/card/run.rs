//! Makes the dataset card of a run, which is the README of its output folder. A run also has a card while it is
//! unfinished. Its manifest, which is the content of `run.json`, is then `None`.

use assemble::Task;
use std::fmt;

use records::Sample;

use super::{
    ABOUT_DERIVED_FUNCTIONS, ABOUT_SNAPSHOT, CITATION, TAGS, about_variants, add_columns, for_trl, sample_columns,
};
use crate::{
    compat,
    output::{
        Format, Layout, benchmarks,
        columns::REJECTIONS,
        counts::{RunManifest, has_task, is_snapshot},
        credits::Credits,
        features,
        recipes::recipe,
        rows::{REJECTED, Row, TRAINING, VALIDATION},
        warnings,
    },
};

/// Returns the dataset card. `run` is the content of `run.json`, or `None` if the run is not finished. `folders` are those
/// that contain samples or rejections.
pub fn render(run: Option<&RunManifest>, folders: &[&str], credits: &Credits) -> anyhow::Result<String> {
    let configs = configurations(run, folders);
    let about_run = run.map(about_run).unwrap_or_default();
    let trainers = about_trainers(run);
    let tasks = about_tasks(run);

    let mut card = format!(
        "---\npretty_name: Case2Code samples\n{TAGS}configs:\n{configs}---

# Case2Code samples

{tasks} All outputs were recorded by
running the function in a sandbox.{about_run}

```python
from datasets import load_dataset

samples = load_dataset(\"PATH\", split=\"train\")
rejected = load_dataset(\"PATH\", \"rejected\", split=\"train\")
```

`PATH` is this folder. You can load it while the run is still writing, because files appear only when they are complete.
`rejected` can be loaded as soon as an item was rejected. It also holds code that was rejected for its
licence or as part of a benchmark. To publish only the samples, copy them with `case2code select`.

## Training

{trainers}"
    );

    card += &credits.section();
    card += CITATION;
    card += &run.map(about_benchmarks).unwrap_or_default();
    add_all_columns(&mut card, run)?;
    card += match run {
        Some(_) => "\n`run.json` contains the settings and counts, and `report.html` explains them.\n",
        None => "\nThe run is not finished, so more files may appear.\n",
    };
    Ok(card)
}

/// Returns the entries of `configs` in the header. Their patterns also work during a run, because they do not match the
/// names of unfinished shard files, which start with a dot.
fn configurations(run: Option<&RunManifest>, folders: &[&str]) -> String {
    let samples = samples_configuration(run, folders);
    let rejected = rejected_configuration(run);
    let Some(run) = run else { return samples + &rejected };

    // A configuration without files must be left out. Otherwise, the library `datasets` cannot load the other
    // configuration either.
    let has_samples = run.counts.samples > 0;
    let has_rejections = folders.contains(&REJECTED);
    if has_samples && !has_rejections {
        samples
    } else if has_rejections && !has_samples {
        rejected
    } else {
        samples + &rejected
    }
}

fn samples_configuration(run: Option<&RunManifest>, folders: &[&str]) -> String {
    let mut config = format!("- config_name: samples\n  default: true\n  description: run {}\n", digest_of(run));
    if format_of(run) == "jsonl" {
        config += &features::declaration(&Sample::columns(layout_of(run)));
    }

    config += "  data_files:\n";
    if folders.contains(&TRAINING) {
        config += "  - split: train\n    path: data/*\n";
    }
    if folders.contains(&VALIDATION) {
        config += "  - split: validation\n    path: validation/*\n";
    }
    config
}

fn rejected_configuration(run: Option<&RunManifest>) -> String {
    let mut config = format!("- config_name: rejected\n  description: run {}\n", digest_of(run));
    if matches!(format_of(run), "jsonl" | "reference") {
        config += &features::declaration(&REJECTIONS);
    }

    config + "  data_files:\n  - split: train\n    path: rejected/*\n"
}

/// Says what the samples ask for.
fn about_tasks(run: Option<&RunManifest>) -> String {
    let descriptions = [
        (Task::Induction, "shows what a Python function returns for some inputs and asks for the function"),
        (Task::Deduction, "shows a Python function with a call and asks for the result"),
        (Task::Abduction, "shows a Python function with a result and asks for a call that returns it"),
    ];
    let is_made = |task: Task| run.map_or(task == Task::Induction, |run| has_task(&run.identity, task));

    let made = Vec::from_iter(descriptions.into_iter().filter(|(task, _)| is_made(*task)).map(|(_, text)| text));
    format!("Each sample {}.", made.join(", or "))
}

/// Returns what the review has done, and what else is special about the run.
fn about_run(run: &RunManifest) -> String {
    let has_inductions = has_task(&run.identity, Task::Induction);
    let mut text = if has_inductions { format!(" {}", run.counts.review) } else { String::new() };

    if let Some(changes) = warnings::changed_models(&run.usage) {
        text += &format!("\n\n{changes}");
    }
    if let Some(line) = warnings::unread_input(run.counts.items, run.counts.unread_items, &run.identity) {
        text += &format!("\n\n{line}");
    }
    if is_snapshot(&run.identity) {
        text += ABOUT_SNAPSHOT;
    }
    if run.identity.derive > 0 {
        text += ABOUT_DERIVED_FUNCTIONS;
    }
    if run.identity.variants > 0 {
        text += &about_variants(run.counts.accepted, run.counts.samples);
    }
    text
}

fn about_trainers(run: Option<&RunManifest>) -> String {
    if format_of(run) == "reference" {
        return for_trl(Format::Reference.into());
    }

    format!(
        "{}\n`case2code export PATH --for verl --out VERL` writes the files for verl. This makes only the rows, which \
         `case2code.verl_reward.compute_score` scores:\n\n{}",
        for_trl(layout_of(run)),
        recipe("verl tasks")
    )
}

/// Returns the section about the functions that were removed because a benchmark has them. It may be empty.
fn about_benchmarks(run: &RunManifest) -> String {
    if !compat::counts_by_benchmark(&run.identity) {
        return String::new();
    }

    let removed_by = |name: &str| run.counts.rejected_by_benchmark.get(name).copied().unwrap_or(0);
    benchmarks::section(&benchmarks::rows(&run.identity, "the corpus", removed_by))
}

/// Adds the sections about the columns of samples and of rejections.
fn add_all_columns(card: &mut String, run: Option<&RunManifest>) -> fmt::Result {
    add_columns(card, "samples", TRAINING, &sample_columns(layout_of(run), format_of(run)))?;
    if run.is_some_and(has_columns_of_the_paper) {
        card.push_str("\nFurther columns, such as `code` and `example_outputs`, are as in the files of the paper.\n");
    }

    add_columns(card, "rejected", REJECTED, &REJECTIONS)?;
    card.push_str(
        "\nColumns of the type \"JSON in a string\" are strings only in Parquet files. JSON Lines files contain \
         the value itself.\n",
    );
    Ok(())
}

fn has_columns_of_the_paper(run: &RunManifest) -> bool {
    let is_on = |flag: &str| run.identity.settings().get(flag).is_some_and(|value| *value == true);
    is_on("keep_raw") || is_on("for_eval")
}

/// Returns the layout of the run's samples. Its field `format` is not set; [`format_of`] gives the format.
fn layout_of(run: Option<&RunManifest>) -> Layout {
    let Some(RunManifest { identity, .. }) = run else { return Layout::default() };
    Layout { chat: identity.chat, legacy_columns: identity.legacy_columns, ..Layout::default() }.for_run(identity)
}

/// Returns the name of the run's file format, or the empty text if the run is not finished.
fn format_of(run: Option<&RunManifest>) -> &str {
    run.map_or("", |run| run.identity.format.as_str())
}

/// Returns a short hash of the manifest. An unfinished run has the hash of the empty text.
fn digest_of(run: Option<&RunManifest>) -> String {
    match run {
        Some(run) => run.digest(),
        None => blake3::hash(b"").to_hex()[..16].to_owned(),
    }
}
