//! The old fleet is paused, stopped or started wrongly, or its queues are disturbed.

use std::sync::atomic::Ordering;

use super::with_waiting_submit;
use crate::{
    amqp_frames::BrokerEvent,
    cases::{
        disk::refuses_changed_input,
        pauses::freeze,
        records::{send_foreign_messages, wait_for_dead_letters},
    },
    context::{BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence},
    process::wait_until,
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "legacy-frozen", is_quick: false, broker: BrokerNeeds::Any, run: frozen },
    Case { name: "legacy-input-changed", is_quick: false, broker: BrokerNeeds::Any, run: input_changed },
    Case { name: "legacy-second-sink", is_quick: false, broker: BrokerNeeds::Any, run: second_sink },
    Case { name: "legacy-queue-deleted", is_quick: false, broker: BrokerNeeds::Any, run: queue_deleted },
    Case { name: "legacy-foreign-messages", is_quick: false, broker: BrokerNeeds::Any, run: foreign_messages },
    Case { name: "legacy-swallowed", is_quick: false, broker: BrokerNeeds::Any, run: deliveries_dropped },
];

fn frozen(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    let mut fleet = with_waiting_submit(context, &work, |fleet| freeze(fleet, &["submit", "sink"]));
    context.finish(&mut fleet, &work, "SIGSTOP: submit, sink", &[Evidence::Reconnects(2)])
}

/// Both are stopped with work left. Submit must refuse to continue with a changed input, and continue with the old one.
fn input_changed(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy().with_own_input(context.folder);
    let mut fleet = with_waiting_submit(context, &work, |fleet| {
        for role in ["submit", "sink"] {
            fleet.hold_when_ended(role);
            fleet.signal(role, libc::SIGTERM);
            assert_eq!(fleet.wait_for_exit(role, DEADLINE).code(), Some(130), "{role}");
        }
        refuses_changed_input(context, &work, "submit --state state");
        ["submit", "sink"].iter().for_each(|role| fleet.start_again(role));
    });
    context.finish(&mut fleet, &work, "SIGTERM, input changed", &[Evidence::Restarts(2)])
}

/// A second sink and a second submit with the same run name must be refused, and so must a sink with the same folder.
fn second_sink(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    let mut fleet = with_waiting_submit(context, &work, |_| {
        context.refusal_of("sink --out other");
        context.refusal_of("sink --out out");
        context.refusal_of(&format!("submit {} --state other-state", work.job.arguments()));
    });
    context.finish(&mut fleet, &work, "a second sink and submit: refused", &[])
}

/// Deletes a queue with messages in it. They are lost until `submit --again` publishes them once more.
fn queue_deleted(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::legacy();
    let mut fleet = with_waiting_submit(context, &work, |_| {
        assert!(context.queue_status("functions", "ready") > Some(0));
        context.broker.control(&["delete_queue", &format!("{}.functions", context.name)]);
    });
    wait_until("submit is done", DEADLINE, || fleet.is_done("submit"));
    let again = context.case2code(&format!("submit {} --state state --again", work.job.arguments()));
    assert!(again.status.success(), "submit --again: {}", String::from_utf8_lossy(&again.stderr));
    context.finish(&mut fleet, &work, ".functions deleted, submit --again", &[])
}

/// Messages that no process of the run has sent must end as dead letters.
fn foreign_messages(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.disturb(Work::legacy(), "foreign messages", &[], |context, fleet, _| {
        let events = std::fs::read_to_string(fleet.out().join(".state/run.jsonl")).expect("the sink's state");
        let run_id = events.split("\"run_id\":\"").nth(1).and_then(|rest| rest.split('"').next());
        let sent = send_foreign_messages(context, run_id.expect("the sink knows its run"));
        assert!(wait_for_dead_letters(context, sent).contains("belongs to run another"));
    })
}

/// Nobody publishes these functions again. So idle consumers must be replaced, and the broker then repeats its deliveries.
fn deliveries_dropped(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::BrokerSent(BrokerEvent::DeliveryDropped), Evidence::BrokerSent(BrokerEvent::Redelivered)];
    context.disturb(Work::legacy(), "5 deliveries vanish", &evidence, |context, _, _| {
        context.proxy.broker_events().deliveries_to_drop.store(5, Ordering::SeqCst);
    })
}
