//! Workers die while functions go back and forth between them for a review.

use std::fs;

use super::processes::die_at;
use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, Work, outcomes_on_disk},
    fleet::Fleet,
    llm::Llm,
    oracle::{ExpectedOutput, expected_output},
    process::wait_until,
};

pub const CASES: &[Case] = &[
    Case { name: "kill-in-review", is_quick: true, broker: BrokerNeeds::Any, run: kill_in_review },
    Case { name: "kill-in-derive", is_quick: true, broker: BrokerNeeds::Any, run: kill_in_derive },
    Case { name: "kill-in-variants", is_quick: true, broker: BrokerNeeds::Any, run: kill_in_variants },
    Case {
        name: "die-in-review-llm",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| die_at(context, &reviewed(context, None)?, "llm-0", POINTS),
    },
    Case {
        name: "die-in-review-exec",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| die_at(context, &reviewed(context, None)?, "exec-0", POINTS),
    },
];

const FUNCTIONS: usize = 48;
const SEEDS: usize = 16;
/// These come late enough to meet messages of every step.
const POINTS: &[&str] =
    &["publish.before=20", "publish.sent=20", "publish.confirmed=20", "ack.before=20", "ack.after=20"];

fn function(k: usize) -> String {
    format!("def f{k}(items):\n    total = 0\n    for x in items:\n        total += x * x + {k}\n    return total\n")
}

/// Work for which the script of `builtin-llm` takes every path of a review.
fn reviewed(context: &CaseContext, pause_after: Option<usize>) -> Result<Work, String> {
    let input = context.folder.join("reviewed.py");
    fs::write(&input, (1..=FUNCTIONS).map(function).collect::<String>()).map_err(|error| error.to_string())?;
    let llm = Llm::start(0.4, 0.9, pause_after).with_reviews(true);
    let work = Work { llm: Some(llm), ..Work::with_builtin_writer(input) };
    let expected = context.expected_output(&work);
    let paths = [
        r#""reason":"buggy""#,
        r#""rewritten":true"#,
        r#""blind_attempt":"differed""#,
        r#""blind_attempt":"failed""#,
        r#""origin":"generator""#,
        r#""origin":"question""#,
    ];
    match paths.into_iter().find(|path| expected.count_with(path) == 0) {
        Some(path) => Err(format!("no row has {path}")),
        None => Ok(work),
    }
}

fn kill_in_review(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = reviewed(context, Some(FUNCTIONS - 4))?;
    let expected = context.expected_output(&work);
    let fleet = context.start_fleet(&work, |_| Vec::new());
    kill_each(context, fleet, &work, &expected)
}

/// Both functions of a seed are the same, and some seeds lie on the border of two shards.
fn kill_in_derive(context: &mut CaseContext) -> Result<CaseReport, String> {
    let input = context.folder.join("seeds.py");
    fs::write(&input, (1..=SEEDS).map(function).collect::<String>()).map_err(|error| error.to_string())?;
    let llm = Llm::start(0.4, 0.9, Some(SEEDS - 2)).with_reviews(true);
    let work = Work { llm: Some(llm), ..Work::with_builtin_writer(input) };
    let expected = expected_output(&work.input, Some(true), &[&work.sandbox[..], &["--derive=2".into()]].concat());
    let counts = [expected.count_rejected("duplicate"), expected.count_rejected("not_derived")];
    // The functions of one seed are not derived, and those of two are buggy. Only an accepted one has a duplicate.
    if counts != [SEEDS - 3, 2] || expected.count_with(r#""level":1"#) < SEEDS {
        return Err(format!("other outcomes than the script gives: {counts:?}"));
    }
    let fleet = context.start_fleet(&work, |_| vec![("CASE2CODE_DERIVE".into(), "2".into())]);
    kill_each(context, fleet, &work, &expected)
}

/// A seed is one item, however many variants it gives.
fn kill_in_variants(context: &mut CaseContext) -> Result<CaseReport, String> {
    let input = context.folder.join("seeds.py");
    fs::write(&input, (1..=SEEDS).map(function).collect::<String>()).map_err(|error| error.to_string())?;
    let llm = Llm::start(0.4, 0.9, Some(SEEDS - 2)).with_reviews(true);
    let work = Work { llm: Some(llm), ..Work::with_builtin_writer(input) };
    let flags = [&work.sandbox[..], &["--derive=1".into(), "--variants=3".into()]].concat();
    let expected = expected_output(&work.input, Some(true), &flags);
    let counts = [expected.count_rejected("bad_switches"), expected.count_with("/variant-")];
    if counts != [1, 3 * (SEEDS - 1)] {
        return Err(format!("other outcomes than the script gives: {counts:?}"));
    }
    let variables = [("CASE2CODE_DERIVE", "1"), ("CASE2CODE_VARIANTS", "3")];
    let fleet = context.start_fleet(&work, |_| variables.map(|(name, value)| (name.into(), value.into())).into());
    kill_each(context, fleet, &work, &expected)
}

fn kill_each(
    context: &CaseContext,
    mut fleet: Fleet,
    work: &Work,
    expected: &ExpectedOutput,
) -> Result<CaseReport, String> {
    for (role, outcomes) in [("llm-0", 1), ("exec-0", 2), ("llm-1", 4), ("exec-1", 6), ("sink", 8)] {
        wait_until("more outcomes are on disk", DEADLINE, || outcomes_on_disk(&fleet.out()) >= outcomes);
        let starts = fleet.starts(role);
        fleet.kill(role);
        wait_until("the process is started again", DEADLINE, || fleet.starts(role) > starts);
    }
    work.resume_llm();
    context.finish(&mut fleet, expected, "5 x kill -9 during reviews", &[Evidence::Restarts(5)])
}
