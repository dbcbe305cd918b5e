//! Processes are killed while the model writes functions of its own.

use std::fs;

use testing::script::Course;

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence},
    oracle::expected_output,
    process::wait_until,
    work::{Job, Work},
};

pub const CASES: &[Case] = &[
    Case { name: "kill-in-derive", is_quick: true, broker: BrokerNeeds::VirtualHost, run: kill_in_derive },
    Case { name: "kill-in-variants", is_quick: true, broker: BrokerNeeds::VirtualHost, run: kill_in_variants },
];

const PARENTS: [Course; 5] = [Course::Buggy, Course::Mended, Course::Repaired, Course::Unusable, Course::Questioned];

fn work_with(flags: &'static str) -> Work {
    Work { job: Job { flags, shard_size: 3, ..Job::of_courses(&PARENTS) }, ..Work::usual() }
}

/// Both functions of a parent are the same, and some parents lie on the border of two shards.
fn kill_in_derive(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = work_with("--derive 2");
    let expected = expected_output(&work, &work.job);
    // Only an accepted function has a duplicate.
    assert_eq!(["duplicate", "request_failed", "buggy"].map(|reason| expected.count_rejected(reason)), [3, 2, 2]);
    kill_each(context, work)
}

/// A parent is one item, however many variants it gives.
fn kill_in_variants(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = work_with("--derive 1 --variants 3");
    let expected = expected_output(&work, &work.job);
    assert_eq!([expected.count_rejected("bad_switches"), expected.count_with("/variant-")], [1, 3 * 4]);
    kill_each(context, work)
}

fn kill_each(context: &mut CaseContext, work: Work) -> Result<CaseReport, String> {
    context.disturb(work, "7 x kill -9", &[Evidence::Restarts(7)], |_, fleet, _| {
        fleet.roles().for_each(|role| fleet.kill_and_wait(role));
        wait_until("a shard is written", DEADLINE, || {
            fs::read_to_string(fleet.out().join(".state/run.jsonl")).is_ok_and(|events| events.contains(r#"{"done""#))
        });
        fleet.kill_and_wait("run");
    })
}
