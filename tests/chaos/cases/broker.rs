//! Faults in the broker: it ends, refuses messages, or loses queues.

use std::time::{Duration, Instant};

use crate::{
    amqp_frames::BrokerEvent,
    context::{
        BrokerNeeds, Case, CaseContext, CaseReport, DEADLINE, Evidence, sleep_s, wait_for_outcome, wait_until_working,
    },
    fleet::{Fleet, FleetPlan},
    process::wait_until,
    proxy::NetworkCondition,
    work::Work,
};

pub const CASES: &[Case] = &[
    Case { name: "broker-restarted", is_quick: false, broker: BrokerNeeds::Any, run: restarted },
    Case { name: "answers-kept", is_quick: false, broker: BrokerNeeds::Any, run: restarted_while_answers_arrive },
    Case { name: "broker-killed", is_quick: true, broker: BrokerNeeds::Any, run: killed },
    Case { name: "broker-frozen", is_quick: false, broker: BrokerNeeds::Any, run: frozen },
    Case { name: "memory-alarm", is_quick: false, broker: BrokerNeeds::Any, run: memory_alarm },
    Case { name: "disk-alarm", is_quick: false, broker: BrokerNeeds::Any, run: disk_alarm },
    Case { name: "queues-capped", is_quick: false, broker: BrokerNeeds::Any, run: queues_capped },
    Case {
        name: "consumer-timeout",
        is_quick: false,
        broker: BrokerNeeds::Configured("consumer_timeout = 60000\n"),
        run: consumer_timeout,
    },
    Case { name: "bindings-removed", is_quick: false, broker: BrokerNeeds::Any, run: bindings_removed },
    Case { name: "queue-deleted", is_quick: false, broker: BrokerNeeds::Any, run: empty_queue_deleted },
    Case { name: "queue-deleted-full", is_quick: false, broker: BrokerNeeds::Any, run: full_queue_deleted },
    Case { name: "slow-to-declare", is_quick: false, broker: BrokerNeeds::Any, run: slow_to_declare },
    Case { name: "broker-reset", is_quick: false, broker: BrokerNeeds::Configured(""), run: reset },
    Case { name: "broker-and-llm-killed", is_quick: false, broker: BrokerNeeds::Any, run: killed_with_workers },
];

fn restarted(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("SIGTERM, restart", &[Evidence::Reconnects(6)], |context, _, _| {
        context.broker.stop();
        context.broker.restart();
    })
}

/// A worker keeps the LLM's answers until the broker is back and has confirmed them. Nothing is asked twice, and the
/// outage fills no log.
fn restarted_while_answers_arrive(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    // The broker could deliver a function to the second worker while the first one has its answer.
    let mut fleet = context.start_fleet(&work, &["llm-1"]);
    wait_for_outcome(&fleet);
    let outage = Instant::now();
    context.broker.stop();
    work.llm.release();
    wait_until("an answer cannot be published", DEADLINE, || fleet.log("llm-0").contains("trying again"));
    sleep_s(3);
    context.broker.restart();
    // Each run and the reader of plans log the outage every 30 seconds.
    let max_warnings = 15 + 3 * outage.elapsed().as_secs() as usize / 30;
    wait_until("the runs are done", DEADLINE, || fleet.is_done("run") && fleet.is_done("neighbour"));
    fleet.start_again("llm-1");
    let report = context.finish(&mut fleet, &work, "restart, one worker-llm", &[Evidence::Reconnects(5)])?;
    if report.repeated_requests > 0 {
        return Err(format!("{} requests were sent to the LLM again", report.repeated_requests));
    }
    for role in fleet.roles() {
        let warnings = fleet.log(role).matches(r#""level":"WARN""#).count();
        if warnings > max_warnings {
            return Err(format!("{role} logged {warnings} warnings"));
        }
    }
    Ok(report)
}

fn killed(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("kill -9, restart", &[Evidence::Reconnects(6)], |context, _, _| {
        context.broker.kill();
        context.broker.restart();
    })
}

fn frozen(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("SIGSTOP for 40 s", &[Evidence::Reconnects(1)], |context, _, _| {
        context.broker.freeze();
        sleep_s(40);
        context.broker.thaw();
    })
}

fn memory_alarm(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::BrokerSent(BrokerEvent::ConnectionBlocked)];
    context.run_with_fault("memory alarm, 20 s", &evidence, |context, _, _| {
        context.broker.control(&["set_vm_memory_high_watermark", "0.00001"]);
        sleep_s(20);
        context.broker.control(&["set_vm_memory_high_watermark", "0.6"]);
    })
}

fn disk_alarm(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::BrokerSent(BrokerEvent::ConnectionBlocked)];
    context.run_with_fault("disk alarm, 40 s", &evidence, |context, _, _| {
        context.broker.control(&["set_disk_free_limit", "100000GB"]);
        sleep_s(40);
        context.broker.control(&["set_disk_free_limit", "50MB"]);
    })
}

/// A policy limits the queues to 3 messages each, so that the broker refuses further ones.
fn queues_capped(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    let pattern = format!("^{}\\.(functions|inputs|outcomes)$", context.name);
    context.broker.control(&["set_policy", "cap", &pattern, r#"{"max-length":3}"#, "--apply-to", "queues"]);
    let mut fleet = context.start_fleet(&work, &[]);
    wait_for_outcome(&fleet);
    let executors = ["exec-0", "exec-1"];
    executors.iter().for_each(|role| fleet.kill_and_hold(role));
    work.llm.release();
    wait_until("a message is refused", DEADLINE, || context.proxy.broker_events().count(BrokerEvent::Nacked) > 0);
    executors.iter().for_each(|role| fleet.start_again(role));
    let result = context.finish(&mut fleet, &work, "queues of 3 messages", &[]);
    context.broker.control(&["clear_policy", "cap"]);
    result
}

/// The LLM holds an answer back, until the broker closes the channel of its consumer after 60 s without an acknowledgement.
fn consumer_timeout(context: &mut CaseContext) -> Result<CaseReport, String> {
    // By default the broker checks for this only once a minute.
    context.broker.control(&["eval", "application:set_env(rabbit, channel_tick_interval, 2000)."]);
    let evidence = [Evidence::BrokerSent(BrokerEvent::Redelivered)];
    context.run_with_fault("an answer takes over 60 s", &evidence, |context, _, _| {
        let closed = || context.proxy.broker_events().count(BrokerEvent::ChannelClosed);
        let before = closed();
        wait_until("the broker closes a channel", DEADLINE, || closed() > before);
    })
}

fn bindings_removed(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [Evidence::BrokerSent(BrokerEvent::Returned)];
    context.run_with_fault("3 bindings removed", &evidence, |context, fleet, work| {
        // An idle coordinator could restore the bindings before any worker misses them.
        fleet.signal("run", libc::SIGSTOP);
        remove_bindings(context);
        work.llm.release();
        wait_until("a message is returned", DEADLINE, || {
            context.proxy.broker_events().count(BrokerEvent::Returned) > 0
        });
        fleet.signal("run", libc::SIGCONT);
    })
}

fn remove_bindings(context: &CaseContext) {
    let run = context.name;
    let calls = ["functions", "inputs", "outcomes"].map(|queue| {
        format!(
            "rabbit_binding:remove({{binding, rabbit_misc:r(<<\"/\">>, exchange, <<\"{run}\">>), <<\"{run}.{queue}\">>, \
             rabbit_misc:r(<<\"/\">>, queue, <<\"{run}.{queue}\">>), []}}, <<\"guest\">>)"
        )
    });
    context.broker.control(&["eval", &format!("{}.", calls.join(", "))]);
}

/// Deletes a queue whose only messages are those that workers hold. Nothing is lost.
fn empty_queue_deleted(context: &mut CaseContext) -> Result<CaseReport, String> {
    let evidence = [
        Evidence::BrokerSent(BrokerEvent::ConsumerCancelled),
        Evidence::LogContains("exec-0", "the broker ended the consumer"),
    ];
    context.run_with_fault(".inputs deleted", &evidence, |context, fleet, _| {
        let writers = ["llm-0", "llm-1"];
        writers.iter().for_each(|role| fleet.kill_and_hold(role));
        wait_until(".inputs is empty", DEADLINE, || context.queue_status("inputs", "ready") == Some(0));
        context.broker.control(&["delete_queue", &format!("{}.inputs", context.name)]);
        writers.iter().for_each(|role| fleet.start_again(role));
    })
}

const LOST_WARNING: &str = "the broker has lost functions";
const LOST: Evidence = Evidence::LogContains("run", LOST_WARNING);

/// Deletes a queue with messages in it. The coordinator must publish their functions again.
///
/// Meanwhile a worker keeps restarting. Each start costs a few tokens, which must not make the run look busy.
fn full_queue_deleted(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault(".inputs deleted with messages", &[LOST], |context, fleet, work| {
        let executors = ["exec-0", "exec-1"];
        executors.iter().for_each(|role| fleet.kill_and_hold(role));
        work.llm.release();
        wait_until(".inputs has messages", DEADLINE, || context.queue_status("inputs", "ready") > Some(0));
        context.broker.control(&["delete_queue", &format!("{}.inputs", context.name)]);
        executors.iter().for_each(|role| fleet.start_again(role));

        wait_until("the loss is noticed", DEADLINE, || {
            fleet.kill_and_wait("llm-1");
            sleep_s(7); // long enough for the new worker to report its tokens
            fleet.log("run").contains(LOST_WARNING)
        });
    })
}

/// While nothing finishes, a coordinator declares its queues again. However long that takes, no function counts as lost.
fn slow_to_declare(context: &mut CaseContext) -> Result<CaseReport, String> {
    let work = Work::usual();
    let plan = FleetPlan::new(&work, context.name, &context.proxy.url(), context.folder).with_fast_timers();
    let mut fleet = Fleet::start(plan, &[]);
    wait_until_working(&fleet);

    let declared = || context.proxy.broker_events().count(BrokerEvent::ExchangeDeclared);
    // Each of the two runs declares its two exchanges three times.
    let enough = declared() + 12;
    context.proxy.set_condition(NetworkCondition::Delayed(Duration::from_millis(25)));
    wait_until("the queues are declared again", DEADLINE, || declared() >= enough);
    context.proxy.set_condition(NetworkCondition::Normal);

    let report = context.finish(&mut fleet, &work, "each call takes 50 ms", &[])?;
    if ["run", "neighbour"].iter().any(|role| fleet.log(role).contains(LOST_WARNING)) {
        return Err("functions that workers held were published again".into());
    }
    Ok(report)
}

/// The broker loses all queues, and with them the plans. New workers must learn them all the same.
fn reset(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("the broker is reset", &[LOST], |context, fleet, _| {
        for step in ["stop_app", "reset", "start_app"] {
            context.broker.control(&[step]);
        }
        ["llm-0", "llm-1", "exec-0"].iter().for_each(|role| fleet.kill_and_wait(role));
    })
}

fn killed_with_workers(context: &mut CaseContext) -> Result<CaseReport, String> {
    context.run_with_fault("the broker and both LLM workers die", &[Evidence::Reconnects(4)], |context, fleet, _| {
        context.broker.kill();
        fleet.kill("llm-0");
        fleet.kill("llm-1");
        context.broker.restart();
    })
}
