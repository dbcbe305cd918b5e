//! Chooses the server for each request: the least loaded one that works.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use prometheus::IntGauge;
use tokio::{sync::Notify, task::JoinSet};

use crate::{concurrency::ConcurrencyLimit, http::Endpoint, metrics::Metrics};

/// How long a server that failed gets no requests. Then a single request tests it.
const REST: Duration = Duration::from_secs(2);

pub(crate) const HANGS: &str = "it hangs, and does not answer even a short request";

const ADJUST_INTERVAL: Duration = Duration::from_millis(500);

/// How often a server that has never reported its queue is asked for it.
const ASK_AGAIN: Duration = Duration::from_secs(60);

/// A server that has given no answer for so long gets a short request, unless its answers are known to take longer.
const MIN_SILENCE: Duration = Duration::from_secs(30);

/// All servers that have the model, as one client sees them.
#[derive(Debug)]
pub(crate) struct Pool {
    /// Each client has its own, because their dialects depend on its requests.
    endpoints: Vec<Arc<Endpoint>>,
    shared: Arc<Servers>,
}

/// The clients of one group share the limits and the health of their servers.
static GROUPS: Mutex<BTreeMap<usize, Arc<Servers>>> = Mutex::new(BTreeMap::new());

#[derive(Debug)]
struct Servers {
    all: Vec<Arc<Server>>,
    /// Wakes a waiting request when another one has ended.
    slot_freed: Notify,
    /// Adapts the limits until the pool is dropped. Empty if the user set the limit.
    _adjust_tasks: JoinSet<()>,
}

#[derive(Debug)]
struct Server {
    endpoint: Arc<Endpoint>,
    /// Locked while a short request tests whether the server hangs.
    probing: tokio::sync::Mutex<()>,
    state: Mutex<State>,
    /// Requests in flight, their limit, and whether the server rests.
    gauges: [IntGauge; 3],
}

#[derive(Debug)]
struct State {
    limit: ConcurrencyLimit,
    in_flight: usize,
    /// When the last request was sent that the server has answered.
    answered: Option<Instant>,
    /// Set after a failure or when the server asks for a pause, until it gives an answer.
    rests_until: Option<Instant>,
    /// Why it rests.
    problem: String,
    /// Since when it fails. A rate limit is no failure.
    down_since: Option<Instant>,
    /// When it last showed that it works.
    alive_at: Instant,
    /// When it was last found to hang.
    hung_at: Option<Instant>,
    /// How long it may be silent before it is tested.
    max_silence: Duration,
}

impl State {
    /// The share of the limit that is in use, or `None` if the server can take no request now.
    fn load(&self, endpoint: &Endpoint) -> Option<f64> {
        let limit = match self.rests_until {
            _ if !endpoint.pause_left().is_zero() => return None,
            Some(until) if Instant::now() < until => return None,
            Some(_) => 1,
            None => self.limit.current,
        };
        (self.in_flight < limit).then(|| self.in_flight as f64 / limit as f64)
    }
}

impl Server {
    /// Reads or changes the state, and shows it in the metrics.
    fn with_state<T>(&self, change: impl FnOnce(&mut State) -> T) -> T {
        // A panic cannot leave the state half changed, so a poisoned lock is still usable.
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let result = change(&mut state);
        let [in_flight, limit, resting] = &self.gauges;
        in_flight.set(state.in_flight as i64);
        limit.set(state.limit.current as i64);
        resting.set(state.rests_until.is_some().into());
        result
    }

    async fn keep_adjusting(self: Arc<Self>) {
        let (mut has_reported, mut next_question) = (false, Instant::now());
        loop {
            tokio::time::sleep(ADJUST_INTERVAL).await;
            let mut queue_length = None;
            if has_reported || Instant::now() >= next_question {
                queue_length = self.endpoint.queue_length().await.ok().flatten();
                has_reported |= queue_length.is_some();
                next_question = Instant::now() + ASK_AGAIN;
            }
            // A server that has reported its queue before may be busy or restarting.
            if queue_length.is_some() || !has_reported {
                self.with_state(|state| state.limit.adjust(state.in_flight, queue_length));
            }
        }
    }
}

impl Servers {
    fn new(endpoints: &[Arc<Endpoint>], fixed_limit: Option<usize>, metrics: &Metrics) -> Self {
        let server = |endpoint: Arc<Endpoint>| {
            let state = State {
                limit: ConcurrencyLimit::new(fixed_limit),
                in_flight: 0,
                answered: None,
                rests_until: None,
                problem: String::new(),
                down_since: None,
                alive_at: Instant::now(),
                hung_at: None,
                max_silence: MIN_SILENCE,
            };
            let gauges = [&metrics.in_flight, &metrics.limit, &metrics.resting];
            let gauges = gauges.map(|gauge| gauge.with_label_values(&[&endpoint.url]));
            Arc::new(Server { endpoint, probing: Default::default(), state: Mutex::new(state), gauges })
        };
        let servers: Vec<Arc<Server>> = endpoints.iter().cloned().map(server).collect();
        let mut adjust_tasks = JoinSet::new();
        if fixed_limit.is_none() {
            servers.iter().for_each(|server| _ = adjust_tasks.spawn(Arc::clone(server).keep_adjusting()));
        }
        Self { all: servers, slot_freed: Notify::new(), _adjust_tasks: adjust_tasks }
    }
}

impl Pool {
    /// A pool with the same fixed limit for each server, or with limits that adapt.
    pub fn new(endpoints: Vec<Endpoint>, fixed_limit: Option<usize>, metrics: &Metrics, group: Option<usize>) -> Self {
        let endpoints: Vec<_> = endpoints.into_iter().map(Arc::new).collect();
        let new = || Arc::new(Servers::new(&endpoints, fixed_limit, metrics));
        let mut groups = GROUPS.lock().unwrap_or_else(PoisonError::into_inner);
        let shared = match group {
            Some(group) => Arc::clone(groups.entry(group).or_insert_with(new)),
            None => new(),
        };
        for server in &shared.all {
            server.with_state(|_| ()); // shows the state in the metrics before the first request
        }
        Self { endpoints, shared }
    }

    /// The servers that fail, each with the reason.
    pub fn failing(&self) -> Vec<String> {
        let problem = |server: &Arc<Server>| {
            server.with_state(|state| state.down_since.map(|_| format!("{}: {}", server.endpoint.url, state.problem)))
        };
        self.shared.all.iter().filter_map(problem).collect()
    }

    /// How long all servers have been failing. `None` if one of them works.
    pub fn downtime(&self) -> Option<Duration> {
        let downtime = |server: &Arc<Server>| server.with_state(|state| state.down_since).map(|since| since.elapsed());
        self.shared.all.iter().map(downtime).min()?
    }

    /// All servers, including those that rest.
    pub fn endpoints(&self) -> impl Iterator<Item = &Endpoint> {
        self.endpoints.iter().map(Arc::as_ref)
    }

    /// How many requests all servers together can take at once.
    pub fn limit(&self) -> usize {
        self.shared
            .all
            .iter()
            .map(|server| server.with_state(|state| if state.down_since.is_some() { 1 } else { state.limit.current }))
            .sum()
    }

    /// Says why if all servers rest.
    pub fn outage(&self) -> Option<String> {
        let problem = |server: &Arc<Server>| {
            server.with_state(|state| {
                state.rests_until?;
                Some(format!("{}: {}", server.endpoint.url, state.problem))
            })
        };
        let problems: Vec<String> = self.shared.all.iter().map(problem).collect::<Option<_>>()?;
        Some(format!("no LLM server works ({})", problems.join("; ")))
    }

    /// Waits until a server can take a request, and returns the least loaded one.
    pub async fn lease(&self) -> Lease<'_> {
        let mut notified = std::pin::pin!(self.shared.slot_freed.notified());
        loop {
            let servers = self.shared.all.iter().zip(&self.endpoints);
            let loads = servers
                .filter_map(|pair @ (server, endpoint)| Some((pair, server.with_state(|state| state.load(endpoint))?)));
            if let Some(((server, endpoint), _)) = loads.min_by(|(_, a), (_, b)| a.total_cmp(b)) {
                // Another request may have taken the last slot since the load was read.
                let is_free = server.with_state(|state| {
                    let is_free = state.load(endpoint).is_some();
                    state.in_flight += usize::from(is_free);
                    is_free
                });
                if is_free {
                    return Lease { server, endpoint, slot_freed: &self.shared.slot_freed };
                }
            }
            // Nobody is notified when a limit rises or a rest ends, so look again after a while. `notified` keeps its
            // place in the queue meanwhile, so that no request waits much longer than the others.
            if tokio::time::timeout(ADJUST_INTERVAL, notified.as_mut()).await.is_ok() {
                notified.set(self.shared.slot_freed.notified());
            }
        }
    }
}

/// The right to send one request to a server. The holder reports how the request went.
pub(crate) struct Lease<'a> {
    server: &'a Server,
    endpoint: &'a Endpoint,
    slot_freed: &'a Notify,
}

impl Lease<'_> {
    pub fn endpoint(&self) -> &Endpoint {
        self.endpoint
    }

    /// Records an answer to a request that was sent at `sent`. It shows that the server works.
    pub fn record_answer(&self, sent: Instant) {
        let has_rested = self.server.with_state(|state| {
            state.limit.record_answer(sent.elapsed());
            state.answered = state.answered.max(Some(sent));
            state.alive_at = Instant::now();
            state.down_since = None;
            state.max_silence = state.max_silence.max(2 * sent.elapsed());
            // An answer that was on its way does not end a pause.
            state.rests_until.take_if(|_| self.endpoint().pause_left().is_zero()).is_some()
        });
        if has_rested {
            tracing::info!(endpoint = self.endpoint().url, "an LLM server works again");
        }
    }

    /// Waits until the server has answered a request that was sent after `time`.
    pub async fn wait_for_answer_to_request_after(&self, time: Instant) {
        while self.server.with_state(|state| state.answered <= Some(time)) {
            tokio::time::sleep(ADJUST_INTERVAL).await;
        }
    }

    /// Records that the server refused a request because it gets too many. If it has asked for a pause, it rests.
    pub fn record_rate_limit(&self) {
        let pause = Some(self.endpoint().pause_left()).filter(|pause| !pause.is_zero());
        self.server.with_state(|state| {
            state.limit.is_too_high = true;
            state.rests_until = state.rests_until.max(pause.map(|pause| Instant::now() + pause));
            "it limits the rate of requests".clone_into(&mut state.problem);
        });
    }

    /// Whether the server failed on another request a moment ago.
    pub fn is_resting(&self) -> bool {
        self.server.with_state(|state| state.rests_until.is_some_and(|until| Instant::now() < until))
    }

    /// Whether the server was found to hang, and has not answered since.
    pub fn hangs(&self) -> bool {
        self.server.with_state(|state| state.hung_at > Some(state.alive_at))
    }

    /// Records a sign of life that is no answer, and ends the server's rest.
    pub fn record_life(&self) {
        self.server.with_state(|state| {
            state.alive_at = Instant::now();
            if state.down_since.take().is_some() {
                state.rests_until = None;
            }
        });
    }

    /// Returns once the server has been silent for too long, and `is_alive` has then failed. The requests in flight share
    /// one such test.
    pub async fn wait_until_hung<F: Future<Output = bool>>(&self, is_alive: impl Fn() -> F) {
        let sent = Instant::now();
        loop {
            tokio::time::sleep(REST).await;
            let _probing = self.server.probing.lock().await;
            let (alive_at, hung_at, max_silence) =
                self.server.with_state(|state| (state.alive_at, state.hung_at, state.max_silence));
            if hung_at > Some(sent) {
                return;
            }
            if alive_at.max(sent).elapsed() < max_silence {
                continue;
            }
            if is_alive().await || self.server.with_state(|state| state.alive_at > alive_at) {
                self.server.with_state(|state| state.alive_at = Instant::now());
                continue;
            }
            self.server.with_state(|state| {
                state.hung_at = Some(Instant::now());
                // A slow server whose slots are all taken looks the same. It must get the time to answer in the end.
                state.max_silence = state.max_silence.saturating_mul(4);
            });
            return self.rest(&HANGS);
        }
    }

    /// Lets the server rest, because it does not work. Perhaps it got too many requests.
    pub fn rest(&self, error: &dyn std::fmt::Display) {
        let rested_before = self.server.with_state(|state| {
            state.limit.is_too_high = true;
            state.problem = error.to_string();
            state.down_since.get_or_insert_with(Instant::now);
            state.rests_until.replace(Instant::now() + REST)
        });
        if rested_before.is_none() {
            tracing::warn!(endpoint = self.endpoint().url, %error, "an LLM server fails; it rests for some seconds");
        }
    }
}

impl Drop for Lease<'_> {
    fn drop(&mut self) {
        self.server.with_state(|state| state.in_flight -= 1);
        self.slot_freed.notify_one();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_server_rests_for_as_long_as_it_asks() {
        let timeout = Duration::from_secs(1);
        let timeouts = crate::http::Timeouts { connect: timeout, first_byte: timeout, answer: timeout };
        let endpoint =
            Endpoint::new("http://127.0.0.1:1/v1", None, reqwest::header::HeaderMap::new(), timeouts).expect("a URL");
        let pool = Pool::new(vec![endpoint], Some(8), &Metrics::unregistered().expect("valid names"), None);
        let lease = pool.lease().await;
        lease.record_rate_limit();
        assert!(!lease.is_resting());
        for seconds in [3600, 0] {
            lease.endpoint().pause(Duration::from_secs(seconds));
            lease.record_rate_limit();
        }
        lease.record_answer(Instant::now());
        assert!(lease.is_resting());
        lease.rest(&"another request has failed");
        lease.server.with_state(|state| state.rests_until = None);
        assert_eq!(lease.server.with_state(|state| state.load(lease.endpoint())), None);
    }
}
