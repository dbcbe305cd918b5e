//! Writes `README.md` of an output folder. It is the dataset card: its YAML header tells the library `datasets` which
//! files to load.

use std::{fmt::Write, path::Path};

use records::{Rejection, Sample, answering_models::AnsweringModels};
use runtime::{format::ITEM_RULES, manifest::Manifest, output_folder::numbered_files};
use serde::{Deserialize as _, Serialize};

use super::{
    Format, Layout,
    answers::{Demonstration, Preference, ScoredAnswer, Transcript},
    columns::{Column, DIFFICULTY, LEGACY, REJECTIONS},
    counts::{RunManifest, is_snapshot},
    credits::Credits,
    features,
    recipes::recipe,
    rows::{REJECTED, Row, TRAINING, VALIDATION},
};

/// The lines of a card's header by which the Hub lists a dataset.
const TAGS: &str = "task_categories:\n- text-generation\ntags:\n- code\n- synthetic\n";

const DERIVED: &str = "

A model wrote the functions whose `level` is above 0. Each is derived from the code that `parent` names, and has its licence.
A trained model has shown only the effect of the small built-in tasks. Unless you train with episodes, leave out the rows with `episodes_only`.";

/// The paragraph of a card whose samples were read before their run had ended.
pub const ABOUT_SNAPSHOT: &str = "\n\nSamples were taken from an unfinished run, so its later ones are missing.";

const CITATION: &str = "
## Citation

The method is from [Case2Code: Scalable Synthetic Data for Code Generation](https://arxiv.org/abs/2407.12504), by Yunfan Shao
and others (2024). These samples were made with Case2Code Fleet, and are not the authors' dataset.
";

/// Says how TRL trains on samples with this layout.
pub fn for_trl(layout: Layout) -> String {
    let (how, change) = match layout {
        Layout { format: Format::Reference, .. } => {
            ("once `output` is renamed", r#".rename_column("output", "completion")"#)
        }
        Layout { legacy_columns: true, .. } => {
            ("without the legacy columns", r#".select_columns(["prompt", "completion"])"#)
        }
        _ => ("as they are", ""),
    };
    let snippet = recipe("sft").replace("train_dataset=samples", &format!("train_dataset=samples{change}"));
    format!("TRL takes the samples {how}:\n\n{snippet}")
}

/// Says so if several models have answered under one name. `usage` is the field of `run.json`.
pub fn changed_models(usage: &serde_json::Value) -> Option<String> {
    AnsweringModels::deserialize(&usage["answered_by"]).ok()?.changes()
}

/// The columns that the files of samples have.
fn sample_columns(layout: Layout, format: &str) -> Vec<Column> {
    let mut columns = Sample::columns(layout);
    if format == Format::Reference.as_str() {
        let [output, _] = LEGACY;
        columns.retain(|column| ["id", "prompt"].contains(&column.name));
        columns.push(Column { description: "the answer", ..output });
        columns.extend(DIFFICULTY.into_iter().filter(|_| layout.has_difficulty));
    }
    columns
}

/// A paragraph that counts functions and variants apart. Empty without variants.
pub fn about_variants(functions: u64, samples: u64) -> String {
    if functions == 0 {
        return String::new();
    }
    format!(
        "\n\n{samples} samples are variants of {functions} functions with switches. The variants of a function share most of their \
         code, so they are no substitute for more functions. `select --max-per-function N` keeps at most N of each."
    )
}

/// The patterns in the header also work during a run, because they do not match the names of unfinished parts, which
/// start with a dot.
const SAMPLES_CONFIG: &str = "\
- config_name: samples
  default: true
  data_files:
";
const SPLITS: [(&str, &str); 2] = [
    (TRAINING, "  - split: train\n    path: data/*\n"),
    (VALIDATION, "  - split: validation\n    path: validation/*\n"),
];
const REJECTED_CONFIG: &str = "\
- config_name: rejected
  data_files:
  - split: train
    path: rejected/*
";

/// Returns the dataset card. `run` is the content of `run.json`, or `None` if the run is not finished. `folders` are those
/// that contain samples or rejections.
pub fn render(run: Option<&RunManifest>, folders: &[&str], credits: &Credits) -> anyhow::Result<String> {
    // A configuration without files must be left out. Otherwise, `datasets` cannot load the other one either.
    let (samples, rejected) =
        match run.map_or((false, false), |run| (run.counts.samples == 0, !folders.contains(&REJECTED))) {
            (true, false) => ("", REJECTED_CONFIG),
            (false, true) => (SAMPLES_CONFIG, ""),
            _ => (SAMPLES_CONFIG, REJECTED_CONFIG),
        };
    let splits = SPLITS.iter().filter(|(folder, _)| !samples.is_empty() && folders.contains(folder));
    let splits: String = splits.map(|(_, split)| *split).collect();
    let (chat, legacy_columns) = run.map_or((false, false), |run| (run.identity.chat, run.identity.legacy_columns));
    let layout = Layout { chat, legacy_columns, ..Layout::default() };
    let layout = run.map_or(layout, |run| layout.for_run(&run.identity));
    let format = run.map(|run| run.identity.format.as_str());
    let trainers = match format {
        Some("reference") => for_trl(Format::Reference.into()),
        _ => format!(
            "{}\n`case2code export PATH --for verl --out VERL` writes the files for verl. This makes only the rows, which `case2code.verl_reward.compute_score` scores:\n\n{}",
            for_trl(layout),
            recipe("verl tasks")
        ),
    };
    let digest = run.map_or_else(|| blake3::hash(b"").to_hex()[..16].to_owned(), RunManifest::digest);
    let described = |config: &str, columns: &[Column], needs_features: bool| {
        let features = if needs_features { features::declaration(columns) } else { String::new() };
        config.replace("  data_files:", &format!("  description: run {digest}\n{features}  data_files:"))
    };
    let samples = described(samples, &Sample::columns(layout), format == Some("jsonl"));
    let rejected = described(rejected, &REJECTIONS, matches!(format, Some("jsonl" | "reference")));
    let mut review = run.map(|run| format!(" {}", run.counts.review)).unwrap_or_default();
    review.extend(run.and_then(|run| changed_models(&run.usage)).map(|changes| format!("\n\n{changes}")));
    review.extend(run.filter(|run| is_snapshot(&run.identity)).map(|_| ABOUT_SNAPSHOT));
    review.extend(run.filter(|run| run.identity.derive > 0).map(|_| DERIVED));
    review.extend(
        run.filter(|run| run.identity.variants > 0).map(|run| about_variants(run.counts.accepted, run.counts.samples)),
    );
    let mut card = format!(
        "---\npretty_name: Case2Code samples\n{TAGS}configs:\n{samples}{splits}{rejected}---

# Case2Code samples

Each sample shows what a Python function returns for some inputs and asks for the function. All outputs were recorded by
running the function in a sandbox.{review}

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
    // Older runs have a weaker check, and do not count by benchmark.
    if let Some(run) =
        run.filter(|run| run.identity.settings().get(ITEM_RULES).is_some_and(|rules| rules.as_u64() > Some(2)))
    {
        let removed_by = |name: &str| run.counts.rejected_by_benchmark.get(name).copied().unwrap_or(0);
        card += &super::benchmarks::section(&super::benchmarks::rows(&run.identity, "the corpus", removed_by));
    }
    add_columns(&mut card, "samples", TRAINING, &sample_columns(layout, format.unwrap_or_default()))?;
    let has_flag = |name| run.is_some_and(|run| run.identity.settings().get(name).is_some_and(|value| *value == true));
    if has_flag("keep_raw") || has_flag("for_eval") {
        card.push_str("\nFurther columns, such as `code` and `example_outputs`, are as in the files of the paper.\n");
    }
    add_columns(&mut card, "rejected", REJECTED, &REJECTIONS)?;
    card.push_str(
        "\nColumns of the type \"JSON in a string\" are strings only in Parquet files. JSON Lines files contain \
         the value itself.\n",
    );
    card.push_str(match run {
        Some(_) => "\n`run.json` contains the settings and counts, and `report.html` explains them.\n",
        None => "\nThe run is not finished, so more files may appear.\n",
    });
    Ok(card)
}

/// Returns a card with a title and a text, for the tables that `out` has.
///
/// # Errors
/// The folder cannot be read.
pub fn of_tables(
    run: &Manifest<impl Serialize>,
    layout: Layout,
    out: &Path,
    credits: &Credits,
    title: &str,
    text: &str,
) -> anyhow::Result<String> {
    let tables = [
        ("samples", Sample::FOLDERS, sample_columns(layout, &run.identity.format)),
        ("sft", Demonstration::FOLDERS, Demonstration::columns(layout)),
        ("dpo", Preference::FOLDERS, Preference::columns(layout)),
        ("transcripts", Transcript::FOLDERS, Transcript::columns(layout)),
        ("answers", ScoredAnswer::FOLDERS, ScoredAnswer::columns(layout)),
        ("rejected", Rejection::FOLDERS, Rejection::columns(layout)),
    ];
    let mut header = format!("---\npretty_name: {title}\n{}{TAGS}configs:\n", credits.header());
    let mut text = text.to_owned();
    if run.identity.derive > 0 {
        text = [text.trim_end(), DERIVED, "\n"].concat();
    }
    text += &credits.section();
    text += CITATION;
    for (name, folders, columns) in tables {
        let mut files = String::new();
        for (folder, split) in folders.iter().zip(["train", "validation"]) {
            if !numbered_files(&out.join(folder), &["parquet", "jsonl"])?.is_empty() {
                writeln!(files, "  - split: {split}\n    path: {folder}/*")?;
            }
        }
        let format = &run.identity.format;
        let needs_features = format == "jsonl" || format == "reference" && name != "samples" || name == "transcripts";
        let features = if needs_features { features::declaration(&columns) } else { String::new() };
        let default = if name == "samples" { "  default: true\n" } else { "" };
        if !files.is_empty() {
            write!(
                header,
                "- config_name: {name}\n{default}  description: run {}\n{features}  data_files:\n{files}",
                run.digest()
            )?;
            add_columns(&mut text, name, folders[0], &columns)?;
        }
    }
    Ok(header + "---\n" + &text)
}

/// Adds a section that describes the columns of a configuration.
fn add_columns(card: &mut String, config: &str, folder: &str, columns: &[Column]) -> std::fmt::Result {
    write!(card, "\n## Columns of `{config}` (`{folder}/`)\n\n| column | type | description |\n| --- | --- | --- |\n")?;
    for Column { name, column_type, description, .. } in columns {
        writeln!(card, "| `{name}` | {} | {description} |", column_type.arrow_type().1)?;
    }
    Ok(())
}
