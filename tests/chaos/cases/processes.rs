//! Processes are killed, at random moments and at chosen points in the code.

use std::time::Duration;

use basics::random::Random;

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, Evidence},
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "kill-each-role", is_quick: true, broker: BrokerNeeds::VirtualHost, run: kill_each_role },
    Case { name: "die-in-coordinator", is_quick: true, broker: BrokerNeeds::VirtualHost, run: die_in_coordinator },
    Case { name: "die-in-uploads", is_quick: false, broker: BrokerNeeds::Any, run: die_in_uploads },
    Case {
        name: "die-in-llm",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| die_in_worker(context, ["llm-0", "llm-1"]),
    },
    Case {
        name: "die-in-exec",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| die_in_worker(context, ["exec-0", "exec-1"]),
    },
];

/// Number of kills in `kill-each-role`.
const KILLS: u32 = 12;

/// The failpoints of a coordinator until it has published its functions.
const STARTING_POINTS: &[&str] = &[
    "usage.opened=1",
    "plan.before_write=1",
    "plan.written=1",
    "cursor.opened=1",
    "publish.before=5",
    "publish.sent=5",
    "publish.confirmed=5",
    "cursor.before_write=1",
    "cursor.written=1",
];

/// Those at which outcomes are saved.
pub const SINK_POINTS: &[&str] = &[
    "journal.before_write=1",
    "journal.half_written=1",
    "journal.before_sync=1",
    "journal.synced=1",
    "part.before_rename=1",
    "part.renamed=1",
    "shard.done=1",
    "ack.before=3",
    "ack.after=3",
];

const USAGE_POINTS: &[&str] = &["usage.before_write=1", "usage.written=1"];
const ENDING_POINTS: &[&str] = &["shards.all_written=1", "queues.before_delete=1", "queues.deleted=1"];

/// These come late enough to meet messages of every step.
const WORKER_POINTS: &[&str] =
    &["ack.before=8", "ack.after=8", "publish.before=16", "publish.sent=16", "publish.confirmed=16"];

fn kill_each_role(context: &mut CaseContext) -> Result<CaseReport, String> {
    let description = format!("{KILLS} x kill -9, --seed {}", context.seed);
    context.run_with_fault(&description, &[Evidence::Restarts(KILLS)], |context, fleet, _| {
        let mut random = Random::new(context.seed, "kills");
        for role in fleet.roles().cycle().take(KILLS as usize) {
            std::thread::sleep(Duration::from_millis(random.below(1000) as u64));
            fleet.kill_and_wait(role);
        }
    })
}

fn die_in_coordinator(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    // On a busy machine, the first starts would save all outcomes, and leave none for the later points.
    work.llm.hold_all(true);
    let mut fleet = context.start_fleet(&work, &["run"]);
    fleet.crash_at("run", STARTING_POINTS);
    work.llm.hold_all(false);
    fleet.crash_at("run", &[SINK_POINTS, USAGE_POINTS].concat());
    work.llm.release();
    fleet.crash_at("run", ENDING_POINTS);
    fleet.start_again("run");
    context.finish(&mut fleet, &work, "the coordinator dies at each point", &[])
}

/// The neighbour uploads its files. Once, it also loses its work folder.
fn die_in_uploads(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    let mut fleet = context.start_fleet(&work, &["neighbour"]);
    fleet.crash_at("neighbour", &["plan.written=1", "usage.written=1", "upload.done=1", "upload.done=1"]);
    std::fs::remove_dir_all(context.folder.join(".case2code-sink")).expect("the work folder");
    work.llm.release();
    fleet.crash_at("neighbour", &[ENDING_POINTS, &["report.downloaded=1"]].concat());
    fleet.start_again("neighbour");
    let evidence = [Evidence::LogContains("neighbour", "shards from the output")];
    context.finish(&mut fleet, &work, "dies, and loses its work folder", &evidence)
}

/// The second worker of the same kind is held, because it would do all the work meanwhile.
fn die_in_worker(context: &mut CaseContext, workers: [&str; 2]) -> Result<CaseReport, String> {
    let work = Work::usual();
    work.llm.release();
    let mut fleet = context.start_fleet(&work, &workers);
    fleet.crash_at(workers[0], WORKER_POINTS);
    workers.iter().for_each(|role| fleet.start_again(role));
    context.finish(&mut fleet, &work, &format!("{} dies at each point", workers[0]), &[])
}
