//! Faults in one node of a cluster of three.

use std::{process::Stdio, time::UNIX_EPOCH};

use serde_json::Value;
use testing::script::Course;

use crate::{
    broker::free_port,
    containers::Container,
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s, wait_until_working},
    fleet::{Fleet, FleetPlan},
    oracle::expected_output,
    process::{Running, command, expect_exit, wait_until},
    proxy::Proxy,
    work::{Job, Work},
};

pub const CASES: &[Case] = &[
    Case { name: "leader-killed", is_quick: false, broker: BrokerNeeds::Cluster, run: leader_killed },
    Case { name: "node-cut-off", is_quick: false, broker: BrokerNeeds::Cluster, run: node_cut_off },
    Case { name: "three-urls", is_quick: false, broker: BrokerNeeds::Cluster, run: three_urls },
    Case { name: "each-node-lost", is_quick: false, broker: BrokerNeeds::Cluster, run: each_node_lost },
    Case { name: "lost-with-its-node", is_quick: false, broker: BrokerNeeds::Cluster, run: lost_with_its_node },
    Case { name: "node-added", is_quick: false, broker: BrokerNeeds::Cluster, run: node_added },
    Case { name: "nodes-replaced", is_quick: false, broker: BrokerNeeds::Cluster, run: nodes_replaced },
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
    context.proxy = Proxy::bypass(urls(context).join(","));
}

fn urls(context: &CaseContext) -> Vec<String> {
    context.broker.addresses().iter().map(|address| format!("amqp://guest:guest@{address}/%2f")).collect()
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
            context.broker.cluster().nodes.rotate_left(1);
        }
    })?;
    if report.restarts == 0 { Ok(report) } else { Err(format!("{} processes were restarted", report.restarts)) }
}

/// The coordinator dies together with its node. Its restart has the default patience, and must not find the run taken.
fn lost_with_its_node(context: &mut CaseContext) -> Result<CaseReport, String> {
    let urls = urls(context);
    context.proxy = Proxy::bypass(urls[1..].join(","));
    let work = Work::usual();
    let mut fleet = context.start_fleet(&work, &["run"]);
    let line =
        |url: &str| format!("run {} --fleet --out out --run {} --amqp-url {url}", work.job.arguments(), context.name);

    let coordinator =
        Running(command(context.folder, &line(&urls[0])).stderr(Stdio::null()).spawn().expect("it starts"));
    wait_until_working(&fleet);
    context.broker.kill();
    drop(coordinator);

    work.llm.release();
    expect_exit(0, context.folder, &line(&urls[1]));
    fleet.start_again("run");
    context.finish(&mut fleet, &work, "coordinator and its node killed", &[])
}

/// What the manual and the error tell an administrator to do on a new node.
fn add_replicas(node: &Container) {
    for stream in ["_plans.settings", "_runs"] {
        node.run(&["rabbitmq-streams", "add_replica", "--vhost", "/", stream, &node.node()]);
    }
}

/// A fleet that knows only a new node is told what it lacks, and works once it has that.
fn node_added(context: &mut CaseContext) -> Result<CaseReport, String> {
    const COMMAND: &str = "rabbitmq-streams add_replica --vhost /";
    let work = Work::usual();
    let refusal_at = |url: &str| {
        let line = format!("run {} --fleet --out early --startup-wait 1 --amqp-url {url}", work.job.arguments());
        expect_exit(3, context.folder, &line)
    };
    let old_node = urls(context).remove(0);
    assert!(refusal_at(&old_node).contains("(start one)"));

    context.broker.cluster().add_node_at(free_port());
    let new_node = urls(context).remove(3);
    let mut fleet = Fleet::start(FleetPlan::new(&work, context.name, &new_node, context.folder), &[]);
    let refusal = refusal_at(&new_node);
    assert!(refusal.contains(COMMAND) && !refusal.contains("start one"), "{refusal}");
    for role in ["run", "llm-0", "exec-0"] {
        wait_until("the log names the command", DEADLINE, || fleet.log(role).contains(COMMAND));
    }
    let status =
        |urls: String| command(context.folder, &format!("status --amqp-url {urls}")).output().expect("it starts");
    assert!(String::from_utf8_lossy(&status(new_node.clone()).stderr).contains(COMMAND));
    assert!(String::from_utf8_lossy(&status(format!("{new_node},{old_node}")).stdout).contains(context.name));

    add_replicas(&context.broker.cluster().nodes[3]);
    context.finish(&mut fleet, &work, "all on a node added later", &[])
}

/// Two of the three nodes lose their data, one after the other. The third is then killed.
fn nodes_replaced(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("two nodes replaced, third killed", &[RECONNECT], |context, _, _| {
        for _ in 0..2 {
            let cluster = context.broker.cluster();
            let port = cluster.remove_node();
            let node = cluster.add_node_at(port);
            node.run(&["rabbitmq-queues", "grow", &node.node(), "all"]);
            add_replicas(node);
            wait_until("the new replicas can stand in", DEADLINE, || cluster.can_lose_first_node());
        }
        context.broker.kill();
    })
}
