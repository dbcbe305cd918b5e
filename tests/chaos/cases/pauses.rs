//! Processes are paused, as when a virtual machine is moved, or are asked to end.

use crate::{
    amqp_frames::BrokerEvent,
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, assignments, sleep_s},
    fleet::{Fleet, WORKERS},
    process::wait_until,
};

pub const CASES: &[Case] = &[
    Case {
        name: "workers-frozen",
        is_quick: false,
        broker: BrokerNeeds::Any,
        run: |context| frozen(context, &["llm-0", "exec-0"], &[Evidence::BrokerSent(BrokerEvent::Redelivered)]),
    },
    Case {
        name: "coordinator-frozen",
        is_quick: false,
        broker: BrokerNeeds::Any,
        // During the pause the coordinator loses its ownership, and the workers give its run up.
        run: |context| frozen(context, &["run"], &[Evidence::Reconnects(1)]),
    },
    Case { name: "rolling-restart", is_quick: false, broker: BrokerNeeds::Any, run: rolling_restart },
    Case { name: "all-at-once", is_quick: false, broker: BrokerNeeds::Any, run: all_at_once },
];

/// Length of a pause. The broker closes a connection after two missed heartbeats of 15 s each.
const FROZEN_S: u64 = 50;

fn frozen(
    context: &mut CaseContext,
    roles: &'static [&'static str],
    evidence: &[Evidence],
) -> Result<CaseReport, String> {
    let description = format!("SIGSTOP for {FROZEN_S} s: {}", roles.join(", "));
    context.run_with_fault(&description, evidence, |_, fleet, _| freeze(fleet, roles))
}

/// Pauses processes until the broker has closed their connections.
pub fn freeze(fleet: &Fleet, roles: &[&str]) {
    roles.iter().for_each(|role| fleet.signal(role, libc::SIGSTOP));
    sleep_s(FROZEN_S);
    roles.iter().for_each(|role| fleet.signal(role, libc::SIGCONT));
}

/// Each process is asked to end while it is working, and then started again. Workers end with 0. Coordinators end
/// with 130, because they have work left.
fn rolling_restart(context: &mut CaseContext) -> Result<CaseReport, String> {
    let writers = ["llm-0", "llm-1"];
    let expected_codes = [("neighbour", 130), ("exec-0", 0), ("run", 130), ("exec-1", 0), ("llm-0", 0), ("llm-1", 0)];
    let mut codes = Vec::new();
    let report = context.run_with_fault("SIGTERM of each role in turn", &[Evidence::Restarts(6)], |_, fleet, _| {
        let stop = |role: &str| {
            fleet.hold_when_ended(role);
            fleet.signal(role, libc::SIGTERM);
        };
        // These wait for the answers that the LLM holds back before they end. Meanwhile the others are restarted.
        writers.into_iter().for_each(stop);
        for (role, expected) in expected_codes {
            if !writers.contains(&role) {
                stop(role);
            }
            codes.push((role, fleet.wait_for_exit(role, DEADLINE).code(), Some(expected)));
            fleet.start_again(role);
        }
    })?;
    match codes.into_iter().find(|(_, code, expected)| code != expected) {
        None => Ok(report),
        Some((role, code, expected)) => Err(format!("{role} ended with {code:?}, not {expected:?}, on SIGTERM")),
    }
}

/// The broker and all processes are killed at once, twice.
fn all_at_once(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::Restarts(10), Evidence::BrokerSent(BrokerEvent::Redelivered)];
    context.run_with_fault("kill -9 of broker and fleet, twice", &evidence, |context, fleet, _| {
        fleet.allow_exit_code(3); // processes that start while the broker is down
        for _ in 0..2 {
            context.broker.kill();
            fleet.roles().for_each(|role| fleet.kill_and_wait(role));
            let before = WORKERS.map(|role| (role, assignments(fleet, role)));
            context.broker.restart();
            wait_until("the workers are back", DEADLINE, || {
                before.iter().all(|(role, count)| assignments(fleet, role) > *count)
            });
        }
    })
}
