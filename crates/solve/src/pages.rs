//! Writes `report.html` and the dataset card of a solved dataset.

use std::path::Path;

use dataset::output::{
    Layout,
    answers::{AnswerQuality, ScoredAnswer},
    card, pages, read,
    recipes::recipe,
    table_files::parts_to_read,
};
use runtime::manifest::Manifest;
use serde_json::json;

use crate::counts::{BINS, Counts};

/// The sections of answers to read.
const SECTIONS: [&str; 4] = ["Ambiguous prompts", "Sometimes solved", "Never solved", "Always solved"];
const SAMPLES_PER_SECTION: usize = 8;
const ANSWERS_PER_SAMPLE: usize = 4;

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
pub fn card(run: &Manifest<Counts>, out: &Path) -> anyhow::Result<String> {
    let layout = Layout { chat: run.identity.chat, has_difficulty: true, ..Layout::default() }.for_run(&run.identity);
    let credits = dataset::output::credits::Credits::in_folder(out)?;
    card::of_tables(run, layout, out, &credits, "Solved Case2Code samples", &CARD.replace("RECIPE", &recipe("solved")))
}

/// Returns the page.
///
/// # Errors
/// The answers cannot be read.
pub fn report(run: &Manifest<Counts>, out: &Path) -> anyhow::Result<String> {
    let mut sections: [Vec<Vec<ScoredAnswer>>; SECTIONS.len()] = Default::default();
    let mut add = |mut answers: Vec<ScoredAnswer>| {
        let has = |wanted: &[AnswerQuality]| answers.iter().any(|it| it.turn == 0 && wanted.contains(&it.verdict));
        let section = match (
            has(&[AnswerQuality::Exposed, AnswerQuality::Ambiguous]),
            has(&[AnswerQuality::Right]),
            has(&[AnswerQuality::Wrong]),
        ) {
            (true, ..) => 0,
            (_, true, true) => 1,
            (_, false, _) => 2,
            (_, true, false) => 3,
        };
        if !answers.is_empty() && sections[section].len() < SAMPLES_PER_SECTION {
            // The first answer with each verdict, and then others.
            let mut seen = Vec::new();
            answers.sort_by_cached_key(|it| {
                seen.push(it.verdict);
                seen.iter().filter(|verdict| **verdict == it.verdict).count()
            });
            answers.truncate(ANSWERS_PER_SAMPLE);
            sections[section].push(answers);
        }
    };
    let mut answers: Vec<ScoredAnswer> = Vec::new();
    for answer in parts_to_read(read::parts::<ScoredAnswer>(out)?).iter().flat_map(|part| read::rows(part)) {
        let answer: ScoredAnswer = answer?;
        if answers.last().is_some_and(|last| last.id != answer.id) {
            add(std::mem::take(&mut answers));
        }
        answers.push(answer);
    }
    add(answers);
    let sections: Vec<_> = SECTIONS.iter().zip(sections).collect();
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
