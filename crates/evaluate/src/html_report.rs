//! Renders `report.html`, a page that works without a network.

use dataset::output::pages;
use serde_json::json;

use super::{
    completion::{Completion, indices_by_item},
    evenly_spaced,
    item::Item,
    published::RawVerdict,
    summary::Summary,
    verdict::{CleanVerdict, JudgedItem, Verdict},
};

/// A section of the page shows at most this many answers.
const SECTION_SIZE: usize = 40;

/// Renders the page. `judged` has the verdicts on each item, in the order of `items`.
pub fn render(
    title: &str,
    summary: &Summary,
    items: &[Item],
    completions: &[Completion],
    judged: &[&JudgedItem],
) -> anyhow::Result<String> {
    let indices = indices_by_item(completions);
    let section = |title: &str, is_included: fn(&Verdict) -> bool| {
        let mut rows = Vec::new();
        for (item, judged) in items.iter().zip(judged) {
            // The verdicts on missing answers come last and have no completion, so `zip` leaves them out.
            let answers = indices.get(item.id.as_str()).into_iter().flatten().zip(&judged.verdicts);
            rows.extend(answers.filter(|(_, verdict)| is_included(verdict)).map(|(at, verdict)| (item, at, verdict)));
        }

        let rows = evenly_spaced(rows, SECTION_SIZE).into_iter().map(|(item, at, verdict)| {
            json!({
                "verdict": verdict,
                "got": verdict.first_difference.as_ref().map(|difference| json!(difference.got).to_string()),
                "function": item.func_name,
                "prompt": item.prompt,
                "completion": completions[*at].completions,
            })
        });
        json!({ "title": title, "rows": rows.collect::<Vec<_>>() })
    };

    let scores: Vec<_> = summary.pass_at.iter().map(|(k, scores)| (k, scores.clean.to_string())).collect();
    let values = json!({
        "title": title,
        "scores": scores,
        "counts": { "items": summary.items, "completions": summary.completions },
        "summary": summary.to_string(),
        "identity": serde_json::to_string_pretty(&summary.identity)?,
        "sections": [
            section("Wrong by the clean verdict", |verdict| verdict.clean == CleanVerdict::Wrong),
            section("Wrong by the raw verdict, right by the clean one", |verdict| {
                verdict.raw != RawVerdict::Correct && verdict.clean == CleanVerdict::Correct
            }),
            section("Right on the shown inputs, wrong on held-out ones", |verdict| {
                verdict.shown == CleanVerdict::Correct && verdict.held_out == CleanVerdict::Wrong
            }),
            section("Right by the clean verdict", |verdict| verdict.clean == CleanVerdict::Correct),
        ],
    });
    pages::render(include_str!("report.html"), &values)
}
