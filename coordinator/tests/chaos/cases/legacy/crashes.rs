//! Processes of the old fleet die.

use super::with_waiting_submit;
use crate::{
    cases::processes::SINK_POINTS,
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, wait_until_working},
    fleet::WORKERS,
    oracle::expected_output,
    process::wait_until,
    proxy::ConnectionFault,
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "legacy-kills", is_quick: true, broker: BrokerNeeds::Any, run: kills },
    Case { name: "legacy-die-in-sink", is_quick: true, broker: BrokerNeeds::VirtualHost, run: die_in_sink },
    Case { name: "legacy-die-in-submit", is_quick: false, broker: BrokerNeeds::Any, run: die_in_submit },
    Case { name: "legacy-sink-at-end", is_quick: false, broker: BrokerNeeds::Any, run: sink_dies_at_end },
    Case { name: "legacy-submit-at-end", is_quick: false, broker: BrokerNeeds::Any, run: submit_dies_at_end },
];

/// The sink publishes only the status of the run.
const FIRST_PUBLISH: &[&str] = &["publish.before=1", "publish.sent=1", "publish.confirmed=1"];
const SUBMIT_POINTS: &[&str] =
    &["publish.before=40", "publish.sent=40", "publish.confirmed=40", "cursor.before_write=1", "cursor.written=1"];

fn kills(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    let mut fleet = with_waiting_submit(context, &work, |fleet| {
        context.proxy.cause(ConnectionFault::Cut);
        wait_until("both have connected again", DEADLINE, || fleet.reconnects() >= 2);
        fleet.kill_and_wait("submit");
    });
    wait_until_working(&fleet);
    context.broker.kill();
    context.broker.restart();
    wait_until("all have connected again", DEADLINE, || fleet.reconnects() >= 8);
    WORKERS.iter().chain(&["sink"]).for_each(|role| fleet.kill_and_wait(role));
    context.finish(&mut fleet, &work, "a cut, and kill -9 of everything", &[Evidence::Restarts(6)])
}

fn die_in_sink(context: &mut CaseContext) -> Result<CaseReport, String> {
    die_at(context, "sink", SINK_POINTS)
}

fn die_in_submit(context: &mut CaseContext) -> Result<CaseReport, String> {
    die_at(context, "submit", SUBMIT_POINTS)
}

fn die_at(context: &mut CaseContext, role: &str, failpoints: &[&str]) -> Result<CaseReport, String> {
    let work = Work::legacy();
    let mut fleet = context.start_fleet(&work, &[role]);
    fleet.crash_at(role, &[FIRST_PUBLISH, failpoints].concat());
    fleet.start_again(role);
    context.finish(&mut fleet, &work, &format!("{role} dies at each point"), &[])
}

/// The sink dies after it has written all samples, before it releases the run's name and writes run.json.
fn sink_dies_at_end(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    work.llm.release();
    let shards = expected_output(&work, &work.job).items.div_ceil(work.job.shard_size as u64);
    let mut fleet = context.start_fleet(&work, &["sink"]);
    fleet.crash_at("sink", &[&format!("shard.done={shards}"), "publish.confirmed=1"]);
    fleet.start_again("sink");
    let report = context.finish(&mut fleet, &work, "the sink dies at the end", &[])?;
    ensure_name_is_free(context, &work).map(|()| report)
}

/// Submit dies after the broker has confirmed the end of the run, before the cursor says so. The sink finishes before
/// submit is started again.
fn submit_dies_at_end(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    work.llm.release();
    let items = expected_output(&work, &work.job).items;
    // Submit publishes the claim of the name, the opening of the run, every item, the end of every shard, and the end
    // of the run.
    let publishes = 2 + items + items.div_ceil(work.job.shard_size as u64) + 1;
    let mut fleet = context.start_fleet(&work, &["submit"]);
    fleet.crash_at("submit", &[&format!("publish.confirmed={publishes}")]);
    wait_until("the sink is done", DEADLINE, || fleet.is_done("sink"));
    fleet.start_again("submit");
    let report = context.finish(&mut fleet, &work, "submit dies after run_closed", &[])?;
    ensure_name_is_free(context, &work).map(|()| report)
}

/// Checks that a new run can be submitted under the same name.
fn ensure_name_is_free(context: &CaseContext, work: &Work) -> Result<(), String> {
    let next = context.case2code(&format!("submit {} --state next", work.job.arguments()));
    let message = String::from_utf8_lossy(&next.stderr);
    if next.status.success() { Ok(()) } else { Err(format!("the name of a finished run is still taken: {message}")) }
}
