//! Writes `report.html` and the dataset card of a solved dataset.
//!
//! The verdict `Exposed` means that the answer passes the tests but differs from the true function. `Ambiguous` means
//! that it fits the shown examples but fails a few tests.

use std::path::Path;

use dataset::output::{
    Layout,
    answers::{AnswerQuality, ScoredAnswer},
    card, pages, read,
    recipes::recipe,
    table_files::shards_to_read,
};
use runtime::manifest::Manifest;
use serde_json::json;

use crate::counts::{BINS, SolveCounts};

/// The titles of the report's sections with example answers, in the order of [`ReportSection`].
const SECTIONS: [&str; 4] = ["Ambiguous prompts", "Sometimes solved", "Never solved", "Always solved"];
const SAMPLES_PER_SECTION: usize = 8;
const ANSWERS_PER_SAMPLE: usize = 4;

#[derive(Clone, Copy)]
enum ReportSection {
    Ambiguous,
    SometimesSolved,
    NeverSolved,
    AlwaysSolved,
}

/// For each section its samples, and for each sample some of its answers.
type ExampleAnswers = [Vec<Vec<ScoredAnswer>>; SECTIONS.len()];

const CARD: &str = r#"
# Case2Code samples with a model's answers

`samples` has the tasks with their pass rates, for reinforcement learning. `sft` has the answers that were verified by
running them, and `dpo` pairs of a right and a wrong answer. `transcripts` has episodes that were won. A configuration without rows is left out.

RECIPE
`PATH` is this folder. `run.json` contains the settings and counts, and `report.html` explains them.
"#;

/// Returns the dataset card. `run` is the content of `run.json`.
///
/// # Errors
/// The folder cannot be read.
pub fn card(run: &Manifest<SolveCounts>, out: &Path) -> anyhow::Result<String> {
    let layout = Layout { chat: run.identity.chat, has_difficulty: true, ..Layout::default() }.for_run(&run.identity);
    let credits = dataset::output::credits::Credits::in_folder(out)?;
    card::of_tables(run, layout, out, &credits, "Solved Case2Code samples", &CARD.replace("RECIPE", &recipe("solved")))
}

/// Returns the content of `report.html`.
///
/// # Errors
/// The answers cannot be read.
pub fn report(run: &Manifest<SolveCounts>, out: &Path) -> anyhow::Result<String> {
    let sections: Vec<_> = SECTIONS.iter().zip(example_answers(out)?).collect();
    let identity = serde_json::to_string_pretty(&run.identity)?;
    let values = json!({
        "run": run,
        "counts": run.counts,
        "result": run.counts.result.as_ref().map(ToString::to_string),
        "warnings": run.counts.warnings(),
        "bins": BINS,
        "sections": sections,
        "identity": identity,
    });
    pages::render(include_str!("report.html"), &values)
}

/// Reads the answers in the output folder, and keeps the first few samples for each section.
fn example_answers(out: &Path) -> anyhow::Result<ExampleAnswers> {
    let mut sections = ExampleAnswers::default();

    // The answers to one sample follow each other.
    let mut answers: Vec<ScoredAnswer> = Vec::new();
    for answer in shards_to_read(read::shard_files::<ScoredAnswer>(out)?).iter().flat_map(|shard| read::rows(shard)) {
        let answer: ScoredAnswer = answer?;
        if answers.last().is_some_and(|last| last.id != answer.id) {
            add_sample(&mut sections, std::mem::take(&mut answers));
        }
        answers.push(answer);
    }
    add_sample(&mut sections, answers);
    Ok(sections)
}

/// `answers` all belong to one sample. Adds a few of them to the section for that sample, unless the section is full.
fn add_sample(sections: &mut ExampleAnswers, mut answers: Vec<ScoredAnswer>) {
    let section = &mut sections[section_of(&answers) as usize];
    if answers.is_empty() || section.len() >= SAMPLES_PER_SECTION {
        return;
    }

    // To show a variety, the first answer with each verdict comes first, then the second with each, and so on.
    let mut seen = Vec::new();
    answers.sort_by_cached_key(|answer| {
        seen.push(answer.verdict);
        seen.iter().filter(|verdict| **verdict == answer.verdict).count()
    });
    answers.truncate(ANSWERS_PER_SAMPLE);
    section.push(answers);
}

/// Chooses the section of a sample by its answers. Only first answers (turn 0) count, not later corrections.
fn section_of(answers: &[ScoredAnswer]) -> ReportSection {
    let has = |verdict| answers.iter().any(|answer| answer.turn == 0 && answer.verdict == verdict);

    if has(AnswerQuality::Exposed) || has(AnswerQuality::Ambiguous) {
        ReportSection::Ambiguous
    } else if !has(AnswerQuality::Right) {
        ReportSection::NeverSolved
    } else if has(AnswerQuality::Wrong) {
        ReportSection::SometimesSolved
    } else {
        ReportSection::AlwaysSolved
    }
}
