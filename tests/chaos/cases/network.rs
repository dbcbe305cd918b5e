//! Faults in the network between the fleet and its broker.

use std::{sync::atomic::Ordering, time::Duration};

use testing::script::{self, Course};

use crate::{
    amqp_frames::BrokerEvent,
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s},
    process::wait_until,
    proxy::{ConnectionFault, NetworkCondition},
    work::{Job, Work},
};

pub const CASES: &[Case] = &[
    Case { name: "cut", is_quick: true, broker: BrokerNeeds::VirtualHost, run: cut },
    Case { name: "cut-with-full-window", is_quick: false, broker: BrokerNeeds::Any, run: cut_with_full_window },
    Case { name: "black-hole", is_quick: false, broker: BrokerNeeds::Any, run: black_hole },
    Case {
        name: "broker-half-open",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| half_open(context, ConnectionFault::BrokerSideClosed),
    },
    Case {
        name: "client-half-open",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| half_open(context, ConnectionFault::ClientSideClosed),
    },
    Case { name: "latency", is_quick: false, broker: BrokerNeeds::Any, run: latency },
    Case { name: "narrow", is_quick: false, broker: BrokerNeeds::Any, run: narrow },
    Case { name: "deliveries-swallowed", is_quick: false, broker: BrokerNeeds::Any, run: deliveries_dropped },
];

fn cut(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("3 cuts in mid-frame", &[Evidence::Reconnects(6)], |context, fleet, _| {
        for _ in 0..3 {
            let before = fleet.reconnects();
            context.proxy.cause(ConnectionFault::Cut);
            wait_until("the processes have connected again", DEADLINE, || fleet.reconnects() >= before + 4);
        }
    })
}

/// The corpus is much larger than the window, so the coordinator still has functions to publish.
fn cut_with_full_window(context: &mut CaseContext) -> Result<CaseReport, String> {
    let declined = (1_000..2_400).map(|number| Course::Declined.numbered(number).source());
    let job = Job { shard_size: 200, ..Job::of(declined.chain(script::corpus(0)).collect()) };
    let work = Work { job, ..Work::usual() };
    let mut fleet = context.start_fleet(&work, &[]);
    wait_until("functions wait for the workers", DEADLINE, || context.queue_status("functions", "ready") > Some(0));
    context.proxy.cause(ConnectionFault::Cut);
    wait_until("the coordinator has connected again", DEADLINE, || fleet.log("run").contains("broker again"));
    fleet.kill_and_wait("run");
    context.finish(&mut fleet, &work, "a cut and a kill while publishing", &[])
}

fn black_hole(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("black hole, 35 s", &[Evidence::Reconnects(1)], |context, _, _| {
        context.proxy.set_condition(NetworkCondition::BlackHole);
        sleep_s(35);
        context.proxy.set_condition(NetworkCondition::Normal);
    })
}

fn half_open(context: &mut CaseContext, fault: ConnectionFault) -> Result<CaseReport, String> {
    context.run_with_fault("half-open", &[Evidence::Reconnects(4)], |context, _, _| context.proxy.cause(fault))
}

fn latency(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("200 ms, and a cut", &[Evidence::Reconnects(4)], |context, _, _| {
        context.proxy.set_condition(NetworkCondition::Delayed(Duration::from_millis(200)));
        context.proxy.cause(ConnectionFault::Cut);
        sleep_s(5);
    })
}

fn narrow(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("64 KB/s, and a cut", &[Evidence::Reconnects(4)], |context, _, _| {
        context.proxy.set_condition(NetworkCondition::Throttled(64 << 10));
        context.proxy.cause(ConnectionFault::Cut);
        sleep_s(5);
    })
}

/// The broker believes that a consumer holds these messages, but the consumer never got them. The coordinator publishes
/// their functions again.
fn deliveries_dropped(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::BrokerSent(BrokerEvent::DeliveryDropped)];
    context.run_with_fault("5 deliveries vanish", &evidence, |context, _, _| {
        context.proxy.broker_events().deliveries_to_drop.store(5, Ordering::SeqCst);
    })
}
