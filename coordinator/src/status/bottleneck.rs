//! Says what limits a running `run --fleet`, and what would help.

use queue::rabbitmq::processes::ProcessStatus;
use records::fleet::ServerLoad;
use serde::Serialize;

use crate::progress::run_status::AdmissionState;

/// A server limits the run if it refuses at least one of this many requests.
const REFUSAL_RATIO: u64 = 20;

/// What limits a run. Scripts read these names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Limit {
    Servers,
    Rate,
    Sandboxes,
    Collector,
    Writing,
    Budget,
}

#[derive(Debug, Serialize)]
pub struct Bottleneck {
    pub limit: Limit,
    pub explanation: String,
}

/// The functions that wait for each stage, or are being worked on there.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlogs {
    pub llm: u64,
    pub exec: u64,
    pub sink: u64,
}

/// `None` while the run lacks a kind of worker, or has no function to work on.
pub fn find(admission: AdmissionState, backlogs: Backlogs, processes: &[ProcessStatus]) -> Option<Bottleneck> {
    let capacity_of = |program: &str| -> u64 {
        let able = processes.iter().filter(|process| process.program == program);
        able.map(|process| process.resources.capacity as u64).sum()
    };
    let (llm_capacity, exec_capacity) = (capacity_of("worker-llm"), capacity_of("worker-exec"));
    if llm_capacity == 0 || exec_capacity == 0 {
        return None;
    }

    let servers = Vec::from_iter(processes.iter().flat_map(|process| &process.resources.servers));
    let found = |limit, explanation: &str| Some(Bottleneck { limit, explanation: explanation.to_owned() });
    let Backlogs { llm, exec, sink } = backlogs;
    // A stage whose places are not all taken may still hold nearly all functions, because a sandbox takes a batch at once.
    let waits_for_llm = llm * exec_capacity >= exec * llm_capacity;
    let has_room = llm < llm_capacity / 2 + 1 && exec < exec_capacity / 2 + 1;
    let rate_limit = rate_limit(&servers);
    match admission {
        AdmissionState::NearBudget => found(
            Limit::Budget,
            "the budget: its rest pays for few further functions. A higher --max-cost or --max-tokens-total would help",
        ),
        _ if sink > llm + exec + MAX_SINK_BACKLOG => found(
            Limit::Writing,
            "the coordinator, which writes samples more slowly than they come. More --parts or a faster disk would help",
        ),
        AdmissionState::Collecting if has_room => found(
            Limit::Collector,
            "the collector: the workers wait for functions. A faster input, or --parts with --shared-index, would help",
        ),
        _ if llm + exec == 0 => None,
        _ if !waits_for_llm => found(Limit::Sandboxes, "the sandboxes. More worker-exec, or more --slots, would help"),
        _ if let Some(explanation) = rate_limit => found(Limit::Rate, &explanation),
        _ if servers.is_empty() => found(Limit::Servers, "the built-in writer. More worker-llm would help"),
        _ if has_room => found(
            Limit::Servers,
            "the LLM servers' answers to a few functions, which are slow or are being retried. More servers would not help, \
             but faster ones or a shorter --llm-timeout would",
        ),
        _ => found(
            Limit::Servers,
            "the LLM servers. More or faster ones would help, or a higher --concurrency if they have room",
        ),
    }
}

/// The sink always holds a few batches of outcomes.
const MAX_SINK_BACKLOG: u64 = 2 * crate::sink::BATCH_SIZE as u64;

fn rate_limit(servers: &[&ServerLoad]) -> Option<String> {
    let refused: u64 = servers.iter().map(|server| server.rate_limited).sum();
    let all = refused + servers.iter().map(|server| server.answered).sum::<u64>();
    let worst = servers.iter().max_by_key(|server| server.rate_limited)?;
    if refused > 0 && REFUSAL_RATIO * refused >= all {
        return Some(format!(
            "a rate limit: {refused} of {all} recent requests were refused, most by {}: {}. A higher limit at the provider \
             would help, and more workers would not. With --requests-per-minute, workers keep below it",
            worst.url,
            worst.rate_limit.as_deref().unwrap_or_default()
        ));
    }

    let throttled = servers.iter().filter(|server| server.is_throttled).count();
    (2 * throttled >= servers.len()).then(|| {
        "the rate limit of the workers. A higher --requests-per-minute or --tokens-per-minute would help".to_owned()
    })
}
