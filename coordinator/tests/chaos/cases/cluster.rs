//! Faults in one node of a cluster of three.

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s},
    process::wait_until,
    proxy::Proxy,
};

pub const CASES: &[Case] = &[
    Case { name: "leader-killed", is_quick: false, broker: BrokerNeeds::Cluster, run: leader_killed },
    Case { name: "node-cut-off", is_quick: false, broker: BrokerNeeds::Cluster, run: node_cut_off },
    Case { name: "three-urls", is_quick: false, broker: BrokerNeeds::Cluster, run: three_urls },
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
    let addresses = context.broker.addresses();
    let urls: Vec<String> = addresses.iter().map(|address| format!("amqp://guest:guest@{address}/%2f")).collect();
    context.proxy = Proxy::bypass(urls.join(","));
    leader_killed(context)
}
