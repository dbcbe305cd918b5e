//! Faults in one node of a cluster of three.

use std::time::UNIX_EPOCH;

use serde_json::Value;
use testing::script::Course;

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s},
    oracle::expected_output,
    process::{expect_exit, wait_until},
    proxy::Proxy,
    work::Job,
};

pub const CASES: &[Case] = &[
    Case { name: "leader-killed", is_quick: false, broker: BrokerNeeds::Cluster, run: leader_killed },
    Case { name: "node-cut-off", is_quick: false, broker: BrokerNeeds::Cluster, run: node_cut_off },
    Case { name: "three-urls", is_quick: false, broker: BrokerNeeds::Cluster, run: three_urls },
    Case { name: "each-node-lost", is_quick: false, broker: BrokerNeeds::Cluster, run: each_node_lost },
];

/// The proxy gives the leader every third connection. Which ones these are is chance, and an idle one does not reconnect.
const RECONNECT: Evidence = Evidence::Reconnects(1);

fn leader_killed(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("leader killed, back later", &[RECONNECT], |context, fleet, work| {
        context.broker.kill();
        // The other two nodes are a majority, so the work must go on without the leader.
        work.llm.release();
        wait_until("the run ends without the node", DEADLINE, || fleet.is_done("run"));
        context.broker.restart();
    })
}

fn node_cut_off(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("leader cut off for 60 s", &[RECONNECT], |context, _, _| {
        context.broker.freeze();
        sleep_s(60);
        context.broker.thaw();
    })
}

/// Without a load balancer, each process knows the URLs of all nodes and tries one after another.
fn three_urls(context: &mut CaseContext) -> Result<CaseReport, String> {
    bypass_proxy(context);
    leader_killed(context)
}

fn bypass_proxy(context: &mut CaseContext) {
    let addresses = context.broker.addresses();
    let urls: Vec<String> = addresses.iter().map(|address| format!("amqp://guest:guest@{address}/%2f")).collect();
    context.proxy = Proxy::bypass(urls.join(","));
}

/// While any one node is down, the coordinator owns its run, a rival is refused, and a new run is served.
fn each_node_lost(context: &mut CaseContext) -> Result<CaseReport, String> {
    bypass_proxy(context);
    let report = context.run_with_fault("each node killed in turn", &[RECONNECT], |context, _, work| {
        let job = Job::of_courses(&[Course::Kept]);
        for node in 0..3 {
            context.broker.kill();
            let killed_unix_s = UNIX_EPOCH.elapsed().expect("it is after 1970").as_secs();
            // Only the owner says how far its run is.
            wait_until("the coordinator owns its run", DEADLINE, || {
                let status: Value =
                    serde_json::from_slice(&context.case2code("status --json").stdout).unwrap_or_default();
                status["state"] == "running" && status["sink"]["told_unix_s"].as_u64() > Some(killed_unix_s + 12)
            });
            let rival = format!("run {} --fleet --out rival --startup-wait 1", work.job.arguments());
            assert!(context.refusal_of(&rival).contains("another process works on this run"));
            let new_run =
                format!("run {} --fleet --out new-{node} --amqp-url {}", job.arguments(), context.proxy.url());
            expect_exit(0, context.folder, &new_run);
            expected_output(work, &job).compare(&context.folder.join(format!("new-{node}"))).expect("the same bytes");
            context.broker.restart();
            context.broker.turn_to_next_node();
        }
    })?;
    if report.restarts == 0 { Ok(report) } else { Err(format!("{} processes were restarted", report.restarts)) }
}
