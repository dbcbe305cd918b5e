//! Faults in a standing fleet that serves two runs at once.

use crate::{
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence},
    fleet::ROLES,
    process::wait_until,
    proxy::ConnectionFault,
};

pub const CASES: &[Case] = &[
    Case { name: "standing-kills", is_quick: true, broker: BrokerNeeds::Any, run: kills },
    Case { name: "standing-plan-lost", is_quick: false, broker: BrokerNeeds::Configured(""), run: plan_lost },
    Case { name: "standing-broker-dies", is_quick: false, broker: BrokerNeeds::Any, run: broker_dies },
];

fn kills(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.is_standing = true;
    context.run_with_fault(0.2, "each process killed, and a cut", &[Evidence::Restarts(6)], |context, fleet, _| {
        context.proxy.cause(ConnectionFault::Cut);
        wait_until("the processes have connected again", DEADLINE, || fleet.reconnects() >= 6);
        for role in ROLES {
            fleet.kill(role);
            wait_until("it runs again", DEADLINE, || fleet.starts(role) > 1);
        }
    })
}

/// The broker loses all queues, and with them the plans. A new worker must learn them all the same.
fn plan_lost(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.is_standing = true;
    let evidence = [Evidence::LogContains("sink", "the broker has lost functions")];
    context.run_with_fault(0.2, "the broker is reset", &evidence, |context, fleet, _| {
        for step in ["stop_app", "reset", "start_app"] {
            context.broker.control(&[step]);
        }
        fleet.kill("exec-0");
        fleet.kill("exec-1");
    })
}

fn broker_dies(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.is_standing = true;
    context.run_with_fault(
        0.2,
        "the broker and both LLM workers die",
        &[Evidence::Reconnects(4)],
        |context, fleet, _| {
            context.broker.kill();
            fleet.kill("llm-0");
            fleet.kill("llm-1");
            context.broker.restart();
        },
    )
}
