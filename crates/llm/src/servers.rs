//! What all clients of the same servers share: the slots of each server, and the circuits of its models.
//!
//! A standing worker has one [`Servers`] for all runs. In any other process, each client has its own.

use std::{
    convert::Infallible,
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
    health::{Circuit, Model, Prober},
    http::Endpoint,
    metrics::Metrics,
    recent::RecentReplies,
    settings::{Api, LlmSettings},
    sync::lock,
};

pub(crate) const ADJUST_INTERVAL: Duration = Duration::from_millis(500);

/// How often a server that has never reported its queue is asked for it.
const ASK_AGAIN: Duration = Duration::from_secs(60);

/// The servers of one `--llm-url`.
#[derive(Debug)]
pub struct Servers {
    pub(crate) all: Vec<Arc<Server>>,
    /// A stopped run finds its answers here when it goes on.
    pub(crate) recent: RecentReplies,
    /// Whether another server or worker could take the requests of one that hangs.
    has_alternative: bool,
    /// Equal in all workers that have the same servers and timeouts.
    pub(crate) id: blake3::Hash,
    metrics: Metrics,
    /// Locked while circuits are added, so that two clients of one model get the same ones.
    adding: Mutex<()>,
    /// They adapt the limits and show the health, until this is dropped.
    _tasks: JoinSet<Infallible>,
}

#[derive(Debug)]
pub(crate) struct Server {
    endpoint: Endpoint,
    slots: Mutex<Slots>,
    /// The requests that have a slot, and wait for the rate limiter.
    pub throttled: AtomicUsize,
    claims: Mutex<Vec<Weak<Claim>>>,
    /// One for each model that a client has asked for, with the task that sends its probes.
    circuits: Mutex<Vec<(Arc<Circuit>, JoinSet<Infallible>)>>,
    /// Requests in flight, their limit, and whether the server gets no requests.
    gauges: [IntGauge; 3],
}

#[derive(Debug)]
pub(crate) struct Slots {
    pub limit: ConcurrencyLimit,
    pub in_flight: usize,
    /// The end of the pause that the server has asked all clients for.
    pub paused_until: Instant,
}

/// The requests of one client that wait for a slot on any server.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    pub count: AtomicUsize,
    pub slot_freed: Notify,
}

/// What one client has of a server's slots, and whether it wants more.
#[derive(Debug)]
pub(crate) struct Claim {
    pub in_flight: AtomicUsize,
    /// Whether the client could have used a slot when it last looked.
    pub may_send: AtomicBool,
    waiting: Arc<Waiting>,
}

impl Server {
    pub fn add_client(&self, waiting: &Arc<Waiting>) -> Arc<Claim> {
        let claim = Arc::new(Claim { in_flight: 0.into(), may_send: true.into(), waiting: Arc::clone(waiting) });
        let mut claims = lock(&self.claims);
        claims.retain(|claim| claim.strong_count() > 0);
        claims.push(Arc::downgrade(&claim));
        claim
    }

    /// Returns false if no slot is free.
    pub fn take_slot(&self, claim: &Claim) -> bool {
        self.with_slots(|slots| {
            let is_free = slots.in_flight < slots.limit.current;
            slots.in_flight += usize::from(is_free);
            claim.in_flight.fetch_add(is_free.into(), Ordering::SeqCst);
            is_free
        })
    }

    /// The slot goes to the waiting client that has the fewest. So a run with slow requests gets only its share.
    pub fn free_slot(&self, claim: &Claim) {
        claim.in_flight.fetch_sub(1, Ordering::SeqCst);
        self.with_slots(|slots| slots.in_flight -= 1);
        let wants_slot = |claim: &Arc<Claim>| {
            claim.waiting.count.load(Ordering::SeqCst) > 0 && claim.may_send.load(Ordering::SeqCst)
        };
        let claims = lock(&self.claims);
        let candidates = claims.iter().filter_map(Weak::upgrade).filter(wants_slot);
        if let Some(next) = candidates.min_by_key(|claim| claim.in_flight.load(Ordering::SeqCst)) {
            next.waiting.slot_freed.notify_one();
        }
    }

    /// Reads or changes the slots, and shows them in the metrics.
    pub fn with_slots<T>(&self, change: impl FnOnce(&mut Slots) -> T) -> T {
        let mut slots = lock(&self.slots);
        let result = change(&mut slots);
        let [in_flight, limit, _] = &self.gauges;
        in_flight.set(slots.in_flight as i64);
        limit.set(slots.limit.current as i64);
        result
    }

    /// What `status` shows of the server.
    pub fn load(&self) -> ServerLoad {
        let (taken, limit) = self.with_slots(|slots| (slots.in_flight, slots.limit.current));
        let throttled = self.throttled.load(Ordering::SeqCst);
        let recent = self.endpoint.traffic().recent(Instant::now());
        let url = self.endpoint.url.clone();
        ServerLoad { url, in_flight: taken.saturating_sub(throttled), limit, is_throttled: throttled > 0, ..recent }
    }

    fn has_open_circuit(&self) -> bool {
        lock(&self.circuits).iter().any(|(circuit, _)| circuit.is_open())
    }

    /// Forgets the models that no client uses, once the server works with another one. It may never have them again.
    fn forget_unused_models(&self) {
        // The list and the task have a reference too.
        let is_used = |circuit: &Arc<Circuit>| Arc::strong_count(circuit) > 2;
        let mut circuits = lock(&self.circuits);
        if circuits.iter().any(|(circuit, _)| is_used(circuit) && circuit.with(|breaker| breaker.is_serving())) {
            circuits.retain(|(circuit, _)| is_used(circuit));
        }
    }

    fn circuit(&self, name: &str, api: Api) -> Option<Arc<Circuit>> {
        let circuits = lock(&self.circuits);
        let known = circuits.iter().find(|(circuit, _)| circuit.model.name == name && circuit.model.api == api);
        known.map(|(circuit, _)| Arc::clone(circuit))
    }

    async fn keep_showing_health(&self) -> Infallible {
        let mut was_resting = false;
        loop {
            self.forget_unused_models();
            let is_paused = self.with_slots(|slots| Instant::now() < slots.paused_until);
            let is_resting = is_paused || self.has_open_circuit();
            // Another role may show the same server as failing.
            if std::mem::replace(&mut was_resting, is_resting) || is_resting {
                let [.., resting] = &self.gauges;
                resting.set(is_resting.into());
            }
            tokio::time::sleep(ADJUST_INTERVAL).await;
        }
    }

    async fn keep_adjusting(&self) -> Infallible {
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
                // More slots would not help the requests that wait for the rate limiter.
                let throttled = self.throttled.load(Ordering::SeqCst);
                self.with_slots(|slots| slots.limit.adjust(slots.in_flight.saturating_sub(throttled), queue_length));
            }
        }
    }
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
            let gauges = [&metrics.in_flight, &metrics.limit, &metrics.resting];
            let gauges = gauges.map(|gauge| gauge.with_label_values(&[&endpoint.url]));
            let slots = Slots { limit: ConcurrencyLimit::new(fixed_limit), in_flight: 0, paused_until: Instant::now() };
            let (claims, circuits) = Default::default();
            let server =
                Arc::new(Server { endpoint, slots: slots.into(), throttled: 0.into(), claims, circuits, gauges });
            server.with_slots(|_| ()); // shows them in the metrics before the first request
            let shown = Arc::clone(&server);
            tasks.spawn(async move { shown.keep_showing_health().await });
            if fixed_limit.is_none() {
                let adjusted = Arc::clone(&server);
                tasks.spawn(async move { adjusted.keep_adjusting().await });
            }
            all.push(server);
        }
        let has_alternative = settings.is_in_fleet || all.len() > 1;
        let recent = RecentReplies::default();
        Ok(Arc::new(Self {
            id: id_of(&all, settings),
            all,
            recent,
            has_alternative,
            metrics: metrics.clone(),
            _tasks: tasks,
            adding: Mutex::default(),
        }))
    }

    /// Whether each server has a model that fails.
    pub fn are_down(&self) -> bool {
        !self.all.is_empty() && self.all.iter().all(|server| server.has_open_circuit())
    }

    /// The endpoints for a new client.
    pub(crate) fn endpoints(&self) -> Vec<Endpoint> {
        self.all.iter().map(|server| server.endpoint.for_another_client()).collect()
    }

    /// The circuits of a model, one for each server.
    pub(crate) fn circuits(&self, name: &str, api: Api) -> Vec<Arc<Circuit>> {
        let _adding = lock(&self.adding);
        let known = self.all.iter().find_map(|server| server.circuit(name, api));
        let model = known.map_or_else(|| Arc::new(Model::new(name, api)), |circuit| Arc::clone(&circuit.model));
        let add_to = |server: &Server| {
            let prober = Prober::new(server.endpoint.for_another_client(), self.metrics.clone());
            let circuit = Arc::new(Circuit::new(Arc::clone(&model), prober, self.has_alternative));
            let mut task = JoinSet::new();
            task.spawn(Arc::clone(&circuit).keep_probing());
            lock(&server.circuits).push((Arc::clone(&circuit), task));
            circuit
        };
        self.all.iter().map(|server| server.circuit(name, api).unwrap_or_else(|| add_to(server))).collect()
    }

    /// Has the servers tested, because a client cannot even learn their models.
    pub(crate) fn doubt(&self, settings: &LlmSettings) {
        for circuit in self.circuits(settings.model.as_deref().unwrap_or_default(), settings.sampling.api) {
            circuit.with(|breaker| breaker.doubt(Instant::now()));
        }
    }
}

/// `localhost` is another server on each machine.
fn id_of(servers: &[Arc<Server>], settings: &LlmSettings) -> blake3::Hash {
    let mut urls = Vec::from_iter(servers.iter().map(|server| &server.endpoint.url));
    urls.sort();

    let is_local = |url: &&String| reqwest::Url::parse(url).is_ok_and(|url| crate::proxy::is_local(&url));
    let host = urls.iter().any(is_local).then(|| std::fs::read_to_string("/proc/sys/kernel/hostname").ok());
    let timeouts = (settings.servers.llm_timeout, settings.servers.llm_first_byte_timeout);
    blake3::hash(format!("{urls:?} {host:?} {timeouts:?}").as_bytes())
}
