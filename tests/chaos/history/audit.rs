//! What must hold after a history, apart from its output.

use std::{collections::BTreeSet, fs, ops::Range, time::Duration};

use runtime::timers;
use serde_json::Value;

use super::{
    clock::fleet_seconds,
    schedule::{Blow, FaultKind},
    stage::Stage,
};
use crate::{llm::Llm, process::FAST_TIMERS};

/// A worker reports an answer within this many of the fleet's seconds, if it can reach the broker.
const REPORTING_S: u64 = 20;
/// A busy machine may delay a request by this many of the fleet's seconds, and so move it into the next minute.
const JITTER_S: u64 = 3;

const REVIEW_TEST: &str = "exam";

pub fn check(stage: &Stage) -> Result<(), String> {
    check_bill(stage)?;
    check_rate_limit(stage)?;

    let (longest_hold, queue) = stage.context.proxy.broker_events().longest_hold();
    if longest_hold >= timers::CONSUMER_TIMEOUT.at_speed(FAST_TIMERS) {
        return Err(format!("a message of {queue} was held for {:?} of the fleet's time", longest_hold * FAST_TIMERS));
    }
    Ok(())
}

/// The run must count every answer about a function that was not cut off, and no more than the servers have billed.
fn check_bill(stage: &Stage) -> Result<(), String> {
    let run = fs::read(stage.fleet.out().join("run.json")).expect("run.json");
    let usage = &serde_json::from_slice::<Value>(&run).expect("JSON")["usage"];
    let tokens_in = |usage: &Value| -> u64 {
        ["prompt_tokens", "completion_tokens"].iter().filter_map(|kind| usage[kind].as_u64()).sum()
    };

    let billed: u64 = stage.servers.iter().flat_map(Llm::bill).map(|answer| answer.tokens).sum();
    // A request that has timed out counts with an estimate.
    let estimated: u64 = stage.servers.iter().map(Llm::hung_tokens).sum();
    if tokens_in(usage) > billed + estimated {
        return Err(format!("the run has counted {} tokens, but the bill has only {billed}", tokens_in(usage)));
    }

    let steps = usage["steps"].as_object().expect("steps").iter();
    let counted: u64 = steps.filter(|(step, _)| *step != REVIEW_TEST).map(|(_, usage)| tokens_in(usage)).sum();
    let received = tokens_that_workers_could_report(stage);
    if counted < received {
        return Err(format!("the run has counted {counted} of the {received} tokens that its workers have received"));
    }
    Ok(())
}

fn tokens_that_workers_could_report(stage: &Stage) -> u64 {
    let mut tokens = 0;
    for (server, worker) in stage.servers.iter().zip(stage.schedule.worker_of_server) {
        let cut_off = times_of_unreported_answers(stage, worker);
        for answer in server.bill().into_iter().filter(|answer| answer.function.is_some()) {
            let time = answer.time.saturating_duration_since(stage.begun);
            if !cut_off.iter().any(|span| span.contains(&time)) {
                tokens += answer.tokens;
            }
        }
    }
    tokens
}

/// When answers may have come that the worker could never report: before it was killed, while it was frozen, and after
/// the last answer that the run needed.
fn times_of_unreported_answers(stage: &Stage, worker: &'static str) -> Vec<Range<Duration>> {
    let margin = fleet_seconds(REPORTING_S);
    let mut spans = vec![time_of_last_needed_answer(stage)..Duration::MAX];

    for (_, killed_at) in stage.kills.iter().filter(|(role, _)| *role == worker) {
        spans.push(start_of_silence_before(*killed_at, stage)..*killed_at + margin);
    }
    for freeze in stage.schedule.faults.iter().filter(|fault| fault.kind == FaultKind::Frozen(worker)) {
        spans.push(start_of_silence_before(freeze.start(), stage)..freeze.end());
    }
    spans
}

fn time_of_last_needed_answer(stage: &Stage) -> Duration {
    let mut answers = stage.answers();
    answers.sort_by_key(|answer| answer.time);

    let mut requests = BTreeSet::new();
    answers.retain(|answer| requests.insert(*answer.request.as_bytes()));
    answers.last().map(|answer| answer.time.saturating_duration_since(stage.begun)).unwrap_or_default()
}

/// Returns the last moment before `time` up to which a worker has surely reported its answers.
fn start_of_silence_before(time: Duration, stage: &Stage) -> Duration {
    let earlier = time.saturating_sub(fleet_seconds(REPORTING_S));
    let outage = stage.schedule.faults.iter().find(|fault| {
        let hides_broker =
            matches!(fault.kind, FaultKind::BrokerDown | FaultKind::BlackHole | FaultKind::Repeated(Blow::Cut, _));
        hides_broker && fault.start() < time && earlier < fault.end()
    });

    match outage {
        Some(outage) => start_of_silence_before(outage.start(), stage),
        None => earlier,
    }
}

fn check_rate_limit(stage: &Stage) -> Result<(), String> {
    let Some(limit) = stage.schedule.rate_limit else { return Ok(()) };
    let mut arrivals = Vec::from_iter(stage.servers_of("llm-0").into_iter().flat_map(Llm::arrivals));
    arrivals.sort();

    // A limit holds for one process, and each new process may send a request at once.
    let allowed = limit + stage.fleet.starts("llm-0") as usize - 1;
    let minute = fleet_seconds(60 - JITTER_S);
    match arrivals.windows(allowed + 1).find(|requests| requests[allowed] - requests[0] < minute) {
        Some(_) => Err(format!("llm-0 has sent more than {allowed} requests in one minute")),
        None => Ok(()),
    }
}
