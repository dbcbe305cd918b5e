//! Says what limits a running `run --fleet`, and what would help.
//!
//! Each function passes three stages: a model writes its inputs (`llm`), a sandbox executes it (`exec`), and the
//! coordinator saves the result (`sink`). The backlog of a stage is the number of functions that are waiting or in
//! progress there.

use queue::rabbitmq::processes::ProcessStatus;
use records::fleet::ServerLoad;
use serde::Serialize;
use store::run_status::AdmissionState;

/// A rate limit holds the run back if the servers refuse at least 1 in `REFUSAL_RATIO` requests.
const REFUSAL_RATIO: u64 = 20;
/// The sink, which writes the outcomes to disk, always holds a few batches of them. That is no backlog yet.
const MAX_SINK_BACKLOG: u64 = 2 * store::sink::BATCH_SIZE as u64;

/// What limits a run. Scripts read these names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum LimitingFactor {
    Servers,
    Rate,
    Sandboxes,
    Collector,
    Writing,
    Budget,
    Crashes,
}

#[derive(Debug, Serialize)]
pub struct Bottleneck {
    pub limit: LimitingFactor,
    pub explanation: String,
}

impl Bottleneck {
    fn new(limit: LimitingFactor, explanation: impl Into<String>) -> Self {
        Self { limit, explanation: explanation.into() }
    }
}

/// The functions that wait for each stage, or are being worked on there.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backlogs {
    pub llm: u64,
    pub exec: u64,
    pub sink: u64,
    /// The functions that wait for none of the stages, because their deliveries were lost.
    pub set_aside: u64,
}

/// Finds what limits the run. `admission` says why its coordinator lets no further functions begin. Returns `None` while
/// the run lacks a kind of worker, or has no function to work on.
pub fn find(admission: AdmissionState, backlogs: Backlogs, processes: &[ProcessStatus]) -> Option<Bottleneck> {
    let llm_capacity = capacity_of("worker-llm", processes);
    let exec_capacity = capacity_of("worker-exec", processes);
    if llm_capacity == 0 || exec_capacity == 0 {
        return None;
    }

    let workers_have_room = backlogs.llm <= llm_capacity / 2 && backlogs.exec <= exec_capacity / 2;
    if backlogs.set_aside > 0 && (workers_have_room || backlogs.set_aside >= backlogs.llm + backlogs.exec) {
        let explanation = "workers that have crashed or lost their connections. Their functions are set aside for a moment. \
                           If this goes on, find out why the workers end";
        return Some(Bottleneck::new(LimitingFactor::Crashes, explanation));
    }
    if let Some(bottleneck) = in_coordinator(admission, backlogs, workers_have_room) {
        return Some(bottleneck);
    }
    if backlogs.llm + backlogs.exec == 0 {
        return None;
    }

    // The slower stage is the one with the larger backlog in proportion to its capacity. That stage need not be at its
    // full capacity: a sandbox takes a whole batch of functions at once, so the stage can hold nearly all functions in
    // progress and still have spare capacity.
    let sandboxes_are_slower = backlogs.exec * llm_capacity > backlogs.llm * exec_capacity;
    if sandboxes_are_slower {
        let explanation = "the sandboxes. More worker-exec, or more --slots, would help";
        return Some(Bottleneck::new(LimitingFactor::Sandboxes, explanation));
    }
    Some(in_llm_stage(processes, workers_have_room))
}

/// Names the review test as the bottleneck, if a worker is taking it. All functions wait for that test.
pub fn in_review_test(processes: &[ProcessStatus]) -> Option<Bottleneck> {
    let examiner = processes.iter().find(|process| process.resources.is_examiner)?;
    let servers = Vec::from_iter(&examiner.resources.servers);
    let urls = Vec::from_iter(servers.iter().map(|server| server.url.as_str())).join(", ");
    let explanation = format!("the review test, which comes before all functions. A worker takes it on {urls}");

    Some(match rate_limit(&servers) {
        Some(limit) => Bottleneck::new(LimitingFactor::Rate, format!("{explanation}, and waits for {limit}")),
        None => Bottleneck::new(LimitingFactor::Servers, explanation),
    })
}

/// The number of functions that all workers of this program can work on at once.
fn capacity_of(program: &str, processes: &[ProcessStatus]) -> u64 {
    let workers = processes.iter().filter(|process| process.program == program);
    workers.map(|worker| worker.resources.capacity as u64).sum()
}

/// The bottleneck, if it is the budget or a part of the coordinator.
fn in_coordinator(admission: AdmissionState, backlogs: Backlogs, workers_have_room: bool) -> Option<Bottleneck> {
    if admission == AdmissionState::NearBudget {
        return Some(Bottleneck::new(
            LimitingFactor::Budget,
            "the budget: its rest pays for few further functions. A higher --max-cost or --max-tokens-total would help",
        ));
    }
    if backlogs.sink > backlogs.llm + backlogs.exec + MAX_SINK_BACKLOG {
        return Some(Bottleneck::new(
            LimitingFactor::Writing,
            "the coordinator, which writes samples more slowly than they come. More --parts or a faster disk would help",
        ));
    }
    if admission == AdmissionState::Collecting && workers_have_room {
        return Some(Bottleneck::new(
            LimitingFactor::Collector,
            "the collector: the workers wait for functions. A faster input, or --parts with --shared-index, would help",
        ));
    }
    None
}

/// The bottleneck of a run whose functions mostly wait for `worker-llm`.
fn in_llm_stage(processes: &[ProcessStatus], workers_have_room: bool) -> Bottleneck {
    let servers = Vec::from_iter(processes.iter().flat_map(|process| &process.resources.servers));
    if let Some(explanation) = rate_limit(&servers) {
        return Bottleneck::new(LimitingFactor::Rate, explanation);
    }

    let explanation = if servers.is_empty() {
        "the built-in writer. More worker-llm would help"
    } else if workers_have_room {
        "the LLM servers' answers to a few functions, which are slow or are being retried. More servers would not help, \
         but faster ones or a shorter --llm-timeout would"
    } else {
        "the LLM servers. More or faster ones would help, or a higher --concurrency if they have room"
    };
    Bottleneck::new(LimitingFactor::Servers, explanation)
}

/// Explains the rate limit that holds the run back, if one does. It may be the provider's, or the workers' own.
fn rate_limit(servers: &[&ServerLoad]) -> Option<String> {
    let worst = servers.iter().max_by_key(|server| server.rate_limited)?;
    let refused: u64 = servers.iter().map(|server| server.rate_limited).sum();
    let answered: u64 = servers.iter().map(|server| server.answered).sum();
    let all = refused + answered;

    if refused > 0 && REFUSAL_RATIO * refused >= all {
        return Some(format!(
            "a rate limit: {refused} of {all} recent requests were refused, most by {}: {}. A higher limit at the provider \
             would help, and more workers would not. With --requests-per-minute, workers keep below it",
            worst.url,
            worst.rate_limit.as_deref().unwrap_or_default()
        ));
    }

    let throttled = servers.iter().filter(|server| server.is_throttled).count();
    let is_half_or_more_throttled = 2 * throttled >= servers.len();
    if is_half_or_more_throttled {
        let explanation =
            "the rate limit of the workers. A higher --requests-per-minute or --tokens-per-minute would help";
        return Some(explanation.to_owned());
    }
    None
}
