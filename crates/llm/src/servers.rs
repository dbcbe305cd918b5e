//! What all clients of the same servers share: the slots of each server, and the circuits of its models.
//!
//! A standing worker has one [`Servers`] for all its runs. In any other process, each client has its own.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Weak,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use prometheus::IntGauge;
use records::fleet::ServerLoad;
use runtime::error::Failure;
use tokio::{sync::Notify, task::JoinSet};

use crate::{
    concurrency::ConcurrencyLimit,
    health::{Breaker, Circuit, Prober, ServedModel},
    http::Endpoint,
    metrics::Metrics,
    proxy,
    recent::RecentReplies,
    settings::{Api, LlmSettings},
};

/// How often the number of a server's slots is adjusted.
pub(crate) const ADJUST_INTERVAL: Duration = Duration::from_millis(500);

/// How often a server that has never reported the length of its queue is asked for it again.
const QUEUE_RETRY_INTERVAL: Duration = Duration::from_secs(60);

/// The servers of one `--llm-url`.
#[derive(Debug)]
pub struct Servers {
    pub(crate) all: Vec<Arc<SharedServer>>,
    /// The latest replies. They outlive a client, so a stopped run finds its answers here when it goes on.
    pub(crate) recent: RecentReplies,
    /// Whether another server or worker could take the requests of a server that hangs.
    has_alternative: bool,
    /// A hash that is equal in all workers that have the same servers, keys, headers and timeouts.
    pub(crate) id: blake3::Hash,
    metrics: Metrics,
    /// Locked while circuits are added, so that two clients of one model get the same ones.
    adding_circuits: Mutex<()>,
    /// The tasks that adjust the slots and show the health. They end when this value is dropped.
    _tasks: JoinSet<!>,
}

impl Servers {
    /// Begins to watch the servers of these settings. `metrics` show their load and health.
    ///
    /// # Errors
    /// [`Failure::Usage`] for a wrong setting.
    pub fn start(settings: &LlmSettings, metrics: &Metrics) -> Result<Arc<Self>, Failure> {
        let fixed_limit = settings.fixed_concurrency()?;

        let mut all = Vec::new();
        let mut tasks = JoinSet::new();
        for endpoint in Endpoint::all_of(settings)? {
            let server = Arc::new(SharedServer::new(endpoint, fixed_limit, metrics));
            tasks.spawn(Arc::clone(&server).keep_showing_health());
            if fixed_limit.is_none() {
                tasks.spawn(Arc::clone(&server).keep_adjusting_limit());
            }
            all.push(server);
        }

        Ok(Arc::new(Self {
            id: id_of(&all, settings)?,
            has_alternative: settings.is_in_fleet || all.len() > 1,
            all,
            recent: RecentReplies::default(),
            metrics: metrics.clone(),
            adding_circuits: Mutex::default(),
            _tasks: tasks,
        }))
    }

    /// Whether each server has a model that fails.
    pub fn are_down(&self) -> bool {
        !self.all.is_empty() && self.all.iter().all(|server| server.has_open_circuit())
    }

    /// The servers that fail for some model, each with the reason.
    pub fn failing(&self) -> Vec<String> {
        self.all.iter().filter_map(|server| Some(format!("{}: {}", server.endpoint.url, server.problem()?))).collect()
    }

    /// The endpoints for a new client.
    pub(crate) fn endpoints(&self) -> Vec<Endpoint> {
        self.all.iter().map(|server| server.endpoint.for_another_client()).collect()
    }

    /// Returns the circuits of a model, one for each server. Missing ones are added.
    pub(crate) fn circuits(&self, model_name: &str, api: Api) -> Vec<Arc<Circuit>> {
        let _adding = self.adding_circuits.lock();

        let mut circuits = Vec::new();
        for server in &self.all {
            circuits.push(server.circuit(model_name, api).unwrap_or_else(|| self.add_circuit(server, model_name, api)));
        }
        circuits
    }

    fn add_circuit(&self, server: &SharedServer, model_name: &str, api: Api) -> Arc<Circuit> {
        let model = ServedModel { name: model_name.to_owned(), api };
        let prober = Prober::new(server.endpoint.for_another_client(), self.metrics.clone());
        let circuit = Arc::new(Circuit::new(model, prober, self.has_alternative));

        let mut task = JoinSet::new();
        task.spawn(Arc::clone(&circuit).keep_probing());
        server.circuits.lock().push(ProbedCircuit { circuit: Arc::clone(&circuit), _task: task });
        circuit
    }

    /// Triggers a probe, a small request that checks health, on every server. A client calls this if it cannot even
    /// find out which models the servers have.
    pub(crate) fn doubt(&self, settings: &LlmSettings) {
        let model_name = settings.model.as_deref().unwrap_or_default();
        for circuit in self.circuits(model_name, settings.sampling.api) {
            circuit.with_breaker(|breaker| breaker.doubt(Instant::now()));
        }
    }
}

/// Computes [`Servers::id`].
fn id_of(servers: &[Arc<SharedServer>], settings: &LlmSettings) -> Result<blake3::Hash, Failure> {
    let headers = settings.headers()?;
    let identities = BTreeSet::from_iter(servers.iter().map(|server| server.endpoint.identity(&headers).to_string()));

    // `localhost` is another server on each machine, so the name of the machine counts too.
    let mut urls = servers.iter().filter_map(|server| reqwest::Url::parse(&server.endpoint.url).ok());
    let has_local_server = urls.any(|url| proxy::is_local(&url));
    let host = has_local_server.then(|| std::fs::read_to_string("/proc/sys/kernel/hostname").ok());

    let timeouts = (settings.servers.llm_timeout, settings.servers.llm_first_byte_timeout);
    Ok(blake3::hash(format!("{identities:?} {host:?} {timeouts:?}").as_bytes()))
}

/// One server, as all clients of a process see it.
#[derive(Debug)]
pub(crate) struct SharedServer {
    endpoint: Endpoint,
    slots: Mutex<ServerSlots>,
    /// The number of requests that have a slot, but still wait for the rate limiter.
    pub throttled: AtomicUsize,
    /// One `SlotDemand` for each client.
    demands: Mutex<Vec<Weak<SlotDemand>>>,
    /// One circuit for each model that a client has asked for.
    circuits: Mutex<Vec<ProbedCircuit>>,
    in_flight_gauge: IntGauge,
    limit_gauge: IntGauge,
    /// Is 1 while the server gets no requests.
    resting_gauge: IntGauge,
}

#[derive(Debug)]
pub(crate) struct ServerSlots {
    pub limit: ConcurrencyLimit,
    pub in_flight: usize,
    /// The end of the pause that the server has asked all clients for.
    pub paused_until: Instant,
}

impl ServerSlots {
    pub fn has_free_slot(&self) -> bool {
        self.in_flight < self.limit.current
    }
}

/// The requests of one client that wait for a slot on any server.
#[derive(Debug, Default)]
pub(crate) struct SlotWaiters {
    pub count: AtomicUsize,
    pub slot_freed: Notify,
}

/// How many of a server's slots one client has, and whether it wants more.
#[derive(Debug)]
pub(crate) struct SlotDemand {
    pub in_flight: AtomicUsize,
    /// Whether the client could have used a slot when it last looked for one.
    pub may_send: AtomicBool,
    waiters: Arc<SlotWaiters>,
}

impl SlotDemand {
    fn wants_slot(&self) -> bool {
        self.waiters.count.load(Ordering::SeqCst) > 0 && self.may_send.load(Ordering::SeqCst)
    }
}

/// A circuit with the task that sends its probes. Dropping it ends the task.
#[derive(Debug)]
struct ProbedCircuit {
    circuit: Arc<Circuit>,
    _task: JoinSet<!>,
}

impl ProbedCircuit {
    fn has_clients(&self) -> bool {
        // This value and its task hold one reference each. Any further one belongs to a client.
        Arc::strong_count(&self.circuit) > 2
    }

    fn serves_clients(&self) -> bool {
        self.has_clients() && self.circuit.with_breaker(|breaker| breaker.is_serving())
    }
}

impl SharedServer {
    fn new(endpoint: Endpoint, fixed_limit: Option<usize>, metrics: &Metrics) -> Self {
        let slots =
            ServerSlots { limit: ConcurrencyLimit::new(fixed_limit), in_flight: 0, paused_until: Instant::now() };
        let server = Self {
            in_flight_gauge: metrics.in_flight.with_label_values(&[&endpoint.url]),
            limit_gauge: metrics.limit.with_label_values(&[&endpoint.url]),
            resting_gauge: metrics.resting.with_label_values(&[&endpoint.url]),
            endpoint,
            slots: slots.into(),
            throttled: 0.into(),
            demands: Mutex::default(),
            circuits: Mutex::default(),
        };

        server.show_in_metrics(&server.slots.lock());
        server
    }

    pub fn add_client(&self, waiters: &Arc<SlotWaiters>) -> Arc<SlotDemand> {
        let demand = Arc::new(SlotDemand { in_flight: 0.into(), may_send: true.into(), waiters: Arc::clone(waiters) });

        let mut demands = self.demands.lock();
        demands.retain(|earlier| earlier.strong_count() > 0); // forgets the clients that are gone
        demands.push(Arc::downgrade(&demand));
        demand
    }

    /// Takes a slot for a client. Returns false if no slot is free.
    pub fn take_slot(&self, demand: &SlotDemand) -> bool {
        self.with_slots(|slots| {
            if !slots.has_free_slot() {
                return false;
            }
            slots.in_flight += 1;
            demand.in_flight.fetch_add(1, Ordering::SeqCst);
            true
        })
    }

    /// Frees a slot, and wakes the waiting client that has the fewest slots. So a run with slow requests cannot take
    /// more than its share.
    pub fn free_slot(&self, demand: &SlotDemand) {
        demand.in_flight.fetch_sub(1, Ordering::SeqCst);
        self.with_slots(|slots| slots.in_flight -= 1);

        let demands = self.demands.lock();
        let candidates = demands.iter().filter_map(Weak::upgrade).filter(|candidate| candidate.wants_slot());
        if let Some(next) = candidates.min_by_key(|candidate| candidate.in_flight.load(Ordering::SeqCst)) {
            next.waiters.slot_freed.notify_one();
        }
    }

    /// Reads or changes the slots, and shows them in the metrics.
    pub fn with_slots<T>(&self, change: impl FnOnce(&mut ServerSlots) -> T) -> T {
        let mut slots = self.slots.lock();
        let result = change(&mut slots);
        self.show_in_metrics(&slots);
        result
    }

    fn show_in_metrics(&self, slots: &ServerSlots) {
        self.in_flight_gauge.set(slots.in_flight as i64);
        self.limit_gauge.set(slots.limit.current as i64);
    }

    /// Whether the server has asked all clients for a pause that still lasts.
    pub fn is_paused(&self) -> bool {
        self.with_slots(|slots| Instant::now() < slots.paused_until)
    }

    /// How many requests the server is answering.
    pub fn requests_under_way(&self) -> usize {
        self.slots.lock().in_flight.saturating_sub(self.throttled.load(Ordering::SeqCst))
    }

    /// What the command `status` shows of the server.
    pub fn load(&self) -> ServerLoad {
        let limit = self.with_slots(|slots| slots.limit.current);
        let throttled = self.throttled.load(Ordering::SeqCst);
        let recent_traffic = self.endpoint.traffic().recent(Instant::now());

        ServerLoad {
            url: self.endpoint.url.clone(),
            in_flight: self.requests_under_way(),
            limit,
            is_throttled: throttled > 0,
            ..recent_traffic
        }
    }

    fn circuit(&self, model_name: &str, api: Api) -> Option<Arc<Circuit>> {
        let all = self.circuits.lock();
        let mut circuits = all.iter().map(|probed| &probed.circuit);
        circuits.find(|circuit| circuit.model.name == model_name && circuit.model.api == api).cloned()
    }

    /// Why one of the circuits is open.
    fn problem(&self) -> Option<String> {
        let problem_of = |breaker: &mut Breaker| breaker.ejection().map(|ejection| ejection.problem.clone());
        self.circuits.lock().iter().find_map(|probed| probed.circuit.with_breaker(problem_of))
    }

    fn has_open_circuit(&self) -> bool {
        self.problem().is_some()
    }

    /// Once the server works with some model, removes the circuits of the models that no client uses. The server might
    /// not offer those models any more, and their circuits would then stay open forever.
    fn forget_unused_models(&self) {
        let mut circuits = self.circuits.lock();
        if circuits.iter().any(ProbedCircuit::serves_clients) {
            circuits.retain(ProbedCircuit::has_clients);
        }
    }

    async fn keep_showing_health(self: Arc<Self>) -> ! {
        let mut was_resting = false;
        loop {
            self.forget_unused_models();

            // All roles (uses of a model, such as writer and reviewer) with the same URL share this gauge. So a 0 is
            // written only on recovery: writing it in each round would erase the 1 of another role whose model fails.
            let is_resting = self.is_paused() || self.has_open_circuit();
            if is_resting || was_resting {
                self.resting_gauge.set(is_resting.into());
            }
            was_resting = is_resting;

            tokio::time::sleep(ADJUST_INTERVAL).await;
        }
    }

    async fn keep_adjusting_limit(self: Arc<Self>) -> ! {
        let mut has_ever_reported_queue = false;
        let mut ask_again_at = Instant::now();
        loop {
            tokio::time::sleep(ADJUST_INTERVAL).await;

            let mut queue_length = None;
            if has_ever_reported_queue || Instant::now() >= ask_again_at {
                queue_length = self.endpoint.queue_length().await.ok().flatten();
                has_ever_reported_queue |= queue_length.is_some();
                ask_again_at = Instant::now() + QUEUE_RETRY_INTERVAL;
            }

            // If a server stops reporting its queue, it may be busy or restarting. Its limit then stays as it is.
            if has_ever_reported_queue && queue_length.is_none() {
                continue;
            }

            // Requests that wait for the rate limiter do not count, because more slots would not help them.
            let throttled = self.throttled.load(Ordering::SeqCst);
            self.with_slots(|slots| slots.limit.adjust(slots.in_flight.saturating_sub(throttled), queue_length));
        }
    }
}
