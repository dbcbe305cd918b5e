//! The metrics of a process, and the HTTP server for `/metrics`, `/livez` and `/readyz` if `--metrics-addr` is set.
//!
//! `logs` sets up the logs on stderr, and `health_check` is the client of `/readyz`.

mod health_check;
mod logs;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{SocketAddr, TcpListener},
    sync::{Arc, OnceLock, Weak},
};

use axum::{
    Router,
    extract::ConnectInfo,
    http::{HeaderMap, StatusCode},
    routing::get,
};
use parking_lot::Mutex;
use prometheus::{
    IntGauge, IntGaugeVec, Opts, Registry, TextEncoder,
    core::Collector,
    process_collector::ProcessCollector,
    proto::{LabelPair, Metric, MetricFamily},
};

pub use self::{health_check::probe, logs::init_logs};
use crate::{
    error::Failure,
    repeated_errors,
    scrapes::{Peer, Scrapes},
};

/// The metrics of one part of a program.
pub type Collectors = Vec<Box<dyn Collector>>;

/// Registers all of these metrics.
pub fn register(registry: &Registry, collectors: Collectors) -> prometheus::Result<()> {
    collectors.into_iter().try_for_each(|collector| registry.register(collector))
}

/// Prometheus and the agents that replace it send this header.
const SCRAPE_HEADER: &str = "x-prometheus-scrape-timeout-seconds";

/// Says whether the process is ready.
type ReadinessCheck = Box<dyn Fn() -> bool + Send>;

/// The metrics of a process, and whether it is ready.
#[derive(Clone)]
pub struct Telemetry {
    /// All metrics of the process.
    pub registry: Registry,
    /// A worker that serves several runs has a further registry for each. See [`Self::add_run`].
    runs: Arc<Mutex<Vec<Weak<Registry>>>>,
    /// The label `run` of a process that learns the name of its run only after its start.
    late_run: Arc<OnceLock<String>>,
    /// The names of the metrics from [`Self::register_totals`].
    totals: Arc<Mutex<BTreeSet<String>>>,
    is_ready: Arc<Mutex<ReadinessCheck>>,
    /// The number of [`repeated_errors`].
    problems: IntGauge,
    /// Who has fetched the metrics. This is set when the HTTP server starts.
    scrapes: Arc<OnceLock<Scrapes>>,
}

/// Creates the metric whose labels hold the program's name and version.
pub fn process_info() -> prometheus::Result<IntGaugeVec> {
    let help = "Always 1. The labels name the program and its version. If versions differ for longer than an upgrade \
                takes, finish the upgrade or roll it back.";
    IntGaugeVec::new(Opts::new("case2code_process_info", help), &["process", "version"])
}

/// Creates the metric that counts the [`repeated_errors`].
pub fn process_problems() -> prometheus::Result<IntGauge> {
    IntGauge::new(
        "case2code_process_problems",
        "Errors that this process logs again and again. `case2code status` shows them.",
    )
}

/// Creates a registry that has only the metric [`process_info`]. With a `run`, all its metrics get that label.
fn new_registry(name: &str, run: Option<&str>) -> prometheus::Result<Registry> {
    let labels = run.map(|run| [("run".to_owned(), run.to_owned())].into_iter().collect());
    let registry = Registry::new_custom(None, labels)?;

    let info = process_info()?;
    info.with_label_values(&[name, env!("CARGO_PKG_VERSION")]).set(1);
    registry.register(Box::new(info))?;
    Ok(registry)
}

impl Telemetry {
    /// Creates the metrics of the process `name`. If it works for a run, all metrics get the label `run`.
    pub fn of(name: &str, run: Option<&str>) -> anyhow::Result<Self> {
        let registry = new_registry(name, run)?;
        registry.register(Box::new(ProcessCollector::for_self()))?;
        let problems = process_problems()?;
        registry.register(Box::new(problems.clone()))?;

        Ok(Self {
            registry,
            runs: Arc::default(),
            late_run: Arc::default(),
            totals: Arc::default(),
            is_ready: Arc::new(Mutex::new(Box::new(|| false))),
            problems,
            scrapes: Arc::default(),
        })
    }

    /// Registers metrics that include the work of earlier processes. Other counters are reported as 0 when Prometheus
    /// first sees them, but these always have their true values.
    pub fn register_totals(&self, totals: Collectors) -> prometheus::Result<()> {
        let names = totals.iter().flat_map(|total| total.desc()).map(|description| description.fq_name.clone());
        self.totals.lock().extend(names);
        register(&self.registry, totals)
    }

    /// Makes a registry for the work of the process `name` on one run. It is served until it is dropped.
    pub fn add_run(&self, name: &str, run: &str) -> prometheus::Result<Arc<Registry>> {
        let registry = Arc::new(new_registry(name, Some(run))?);

        let mut runs = self.runs.lock();
        runs.retain(|registry| registry.strong_count() > 0);
        runs.push(Arc::downgrade(&registry));
        Ok(registry)
    }

    /// From now on, all metrics have the label `run`. A metric that has this label already keeps its value.
    pub fn name_run(&self, run: &str) {
        self.late_run.get_or_init(|| run.to_owned());
    }

    /// Adds the label from [`Self::name_run`] to a series that lacks it.
    fn add_late_label(&self, series: &mut Metric) {
        let Some(run) = self.late_run.get() else { return };
        if series.get_label().iter().any(|label| label.name() == "run") {
            return;
        }

        let mut label = LabelPair::default();
        label.set_name("run".into());
        label.set_value(run.clone());

        let mut labels = series.take_label();
        labels.push(label);
        series.set_label(labels);
    }

    /// Gathers the metrics of the process and of its runs. Metrics with the same name are merged, because the text
    /// format needs all series of a metric in one place.
    fn gather(&self) -> Vec<MetricFamily> {
        let runs = self.runs.lock();
        let run_families = runs.iter().filter_map(Weak::upgrade).flat_map(|registry| registry.gather());

        let mut merged = BTreeMap::<String, MetricFamily>::new();
        for mut family in self.registry.gather().into_iter().chain(run_families) {
            let mut all_series = family.take_metric();
            for series in &mut all_series {
                self.add_late_label(series);
            }

            let merged_family = merged.entry(family.name().to_owned()).or_insert(family);
            merged_family.mut_metric().extend(all_series);
        }
        merged.into_values().collect()
    }

    /// The text of the metrics for one request. Prometheus gets 0 for a counter that it sees for the first time, and
    /// `new_counters` explains why. Any other client gets the true values at once.
    fn scrape(&self, scrapes: &Scrapes, peer: Peer) -> prometheus::Result<String> {
        self.problems.set(repeated_errors::current().len() as i64);

        let totals = self.totals.lock().clone();
        let starts_at_zero = |family: &MetricFamily| peer.is_prometheus && !totals.contains(family.name());
        let (mut starting_at_zero, exact): (Vec<_>, Vec<_>) = self.gather().into_iter().partition(starts_at_zero);

        scrapes.note(peer, &mut starting_at_zero);
        TextEncoder::new().encode_to_string(&[starting_at_zero, exact].concat())
    }

    /// From now on `/readyz` reports the process as ready whenever `condition` is true. Replaces an earlier condition.
    pub fn ready_while(&self, condition: impl Fn() -> bool + Send + 'static) {
        *self.is_ready.lock() = Box::new(condition);
    }

    /// If the metrics are fetched regularly, waits until that has happened once more. Otherwise, the final counts would
    /// be lost. With `is_patient`, it also waits for a Prometheus that has not found the process yet.
    pub async fn wait_for_last_scrape(&self, is_patient: bool) {
        if let Some(scrapes) = self.scrapes.get() {
            scrapes.wait_for_next(is_patient).await;
        }
    }

    /// Whether the process serves its metrics.
    pub fn is_served(&self) -> bool {
        self.scrapes.get().is_some()
    }

    /// Whether anybody has fetched the metrics.
    pub fn was_scraped(&self) -> bool {
        self.scrapes.get().is_some_and(|scrapes| !scrapes.is_empty())
    }

    /// Starts the HTTP server, which runs until the process ends. Does nothing without an address.
    pub fn serve(&self, address: Option<SocketAddr>) -> Result<(), Failure> {
        let Some(address) = address else { return Ok(()) };
        let listener = listen(address).map_err(|error| Failure::Usage(format!("--metrics-addr {address}: {error}")))?;

        let scrapes = self.scrapes.get_or_init(Scrapes::new).clone();
        let app = self.routes(scrapes).into_make_service_with_connect_info::<SocketAddr>();

        tracing::info!(%address, "serving metrics");
        tokio::spawn(async move { axum::serve(listener, app).await });
        Ok(())
    }

    fn routes(&self, scrapes: Scrapes) -> Router {
        let telemetry = self.clone();
        let metrics = move |ConnectInfo(client): ConnectInfo<SocketAddr>, headers: HeaderMap| {
            let peer = Peer { address: client.ip(), is_prometheus: headers.contains_key(SCRAPE_HEADER) };
            let text = telemetry.scrape(&scrapes, peer);
            async move { text.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string())) }
        };

        let readiness_check = Arc::clone(&self.is_ready);
        let readyz = move || {
            let is_ready = readiness_check.lock()();
            let response =
                if is_ready { (StatusCode::OK, "ready\n") } else { (StatusCode::SERVICE_UNAVAILABLE, "not ready\n") };
            async move { response }
        };

        Router::new()
            .route("/metrics", get(metrics))
            .route("/livez", get(|| async { "alive\n" }))
            .route("/readyz", get(readyz))
    }
}

fn listen(address: SocketAddr) -> std::io::Result<tokio::net::TcpListener> {
    let listener = TcpListener::bind(address)?;
    listener.set_nonblocking(true)?;
    tokio::net::TcpListener::from_std(listener)
}
