//! Logs on stderr, and an HTTP server for `/metrics`, `/livez` and `/readyz` if `--metrics-addr` is set.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{IsTerminal, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    process::ExitCode,
    sync::{Arc, OnceLock, Weak},
    time::Duration,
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

use tracing::Level;
use tracing_subscriber::{
    EnvFilter, Layer as _, filter::filter_fn, layer::SubscriberExt as _, util::SubscriberInitExt as _,
};

use crate::{
    error::Failure,
    repeated_errors,
    scrapes::{Peer, Scrapes},
};

/// Starts logging: text on a terminal, JSON otherwise. `CASE2CODE_LOG` sets the filter. The default is `info`, without
/// the logs of the AMQP library and the routine logs of the index.
pub fn init_logs() {
    let filter = std::env::var("CASE2CODE_LOG")
        .unwrap_or_else(|_| "info,lapin=off,rustls_platform_verifier=off,lsm_tree=warn,fjall=warn".into());
    let logs = tracing_subscriber::fmt::layer()
        .with_writer(std::io::stderr)
        // It would panic if nobody reads stderr any more.
        .log_internal_errors(false)
        .with_target(false);
    let logs = if std::io::stderr().is_terminal() { logs.boxed() } else { logs.json().boxed() };
    let errors =
        repeated_errors::Recorder.with_filter(filter_fn(repeated_errors::counts).with_max_level_hint(Level::WARN));
    // Fails if logging was started before, which happens in tests.
    let _ = tracing_subscriber::registry().with(logs.with_filter(EnvFilter::new(filter))).with(errors).try_init();
}

/// Handles the argument `probe`, which container images use as health check: asks the running process whether it is
/// ready. Returns none for other arguments.
pub fn probe() -> Option<ExitCode> {
    let mut arguments = std::env::args().skip(1);
    if arguments.next().as_deref() != Some("probe") || arguments.next().is_some() {
        return None;
    }
    let address = std::env::var("CASE2CODE_METRICS_ADDR").unwrap_or_default();
    Some(match is_ready(&address) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            crate::print_note!("CASE2CODE_METRICS_ADDR={address}: {error}");
            ExitCode::FAILURE
        }
    })
}

fn is_ready(address: &str) -> std::io::Result<bool> {
    let address: SocketAddr = address.parse().map_err(std::io::Error::other)?;
    let timeout = Duration::from_secs(2);
    // A process that listens on all addresses can be reached at the loopback address.
    let loopback = SocketAddr::from(([127, 0, 0, 1], address.port()));
    let address = if address.ip().is_unspecified() { loopback } else { address };
    let mut stream = TcpStream::connect_timeout(&address, timeout)?;
    stream.set_read_timeout(Some(timeout))?;
    stream.write_all(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response.starts_with("HTTP/1.1 200"))
}

/// The metrics of one part of a program.
pub type Collectors = Vec<Box<dyn Collector>>;

/// Registers all of these metrics.
pub fn register(registry: &Registry, collectors: Collectors) -> prometheus::Result<()> {
    collectors.into_iter().try_for_each(|collector| registry.register(collector))
}

/// Prometheus and the agents that replace it send this header.
const SCRAPE_HEADER: &str = "x-prometheus-scrape-timeout-seconds";

type Condition = Box<dyn Fn() -> bool + Send>;

/// The metrics of a process, and whether it is ready.
#[derive(Clone)]
pub struct Telemetry {
    /// All metrics of the process.
    pub registry: Registry,
    /// The metrics of the runs that a standing worker serves.
    runs: Arc<Mutex<Vec<Weak<Registry>>>>,
    /// The label `run` of a process that learns the name of its run only after its start.
    late_run: Arc<OnceLock<String>>,
    /// The names of the metrics from [`Self::register_totals`].
    totals: Arc<Mutex<BTreeSet<String>>>,
    is_ready: Arc<Mutex<Condition>>,
    problems: IntGauge,
    /// It is set when the HTTP server starts.
    scrapes: Arc<OnceLock<Scrapes>>,
}

/// Creates the metric that names the program and its version.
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

    /// Registers metrics that include the work of earlier processes. Unlike other counters, they never start at 0.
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

    /// From now on, all metrics have the label `run`. Those that have it already keep their value.
    pub fn name_run(&self, run: &str) {
        self.late_run.get_or_init(|| run.to_owned());
    }

    fn add_late_label(&self, series: &mut Metric) {
        if let Some(run) = self.late_run.get().filter(|_| series.get_label().iter().all(|label| label.name() != "run"))
        {
            let mut label = LabelPair::default();
            label.set_name("run".into());
            label.set_value(run.clone());
            let mut labels = series.take_label();
            labels.push(label);
            series.set_label(labels);
        }
    }

    /// The text format needs all series of a metric in one place.
    fn gather(&self) -> Vec<MetricFamily> {
        let runs = self.runs.lock();
        let of_runs = runs.iter().filter_map(Weak::upgrade).flat_map(|registry| registry.gather());
        let mut families = BTreeMap::<String, MetricFamily>::new();
        for mut family in self.registry.gather().into_iter().chain(of_runs) {
            let mut series = family.take_metric();
            series.iter_mut().for_each(|series| self.add_late_label(series));
            families.entry(family.name().to_owned()).or_insert(family).mut_metric().extend(series);
        }
        families.into_values().collect()
    }

    /// The metrics for one request. Any client but Prometheus gets the true values at once.
    fn scrape(&self, scrapes: &Scrapes, peer: Peer) -> prometheus::Result<String> {
        self.problems.set(repeated_errors::current().len() as i64);
        let totals = self.totals.lock().clone();
        let (mut others, exact): (Vec<_>, Vec<_>) =
            self.gather().into_iter().partition(|family| peer.is_prometheus && !totals.contains(family.name()));

        scrapes.note(peer, &mut others);
        TextEncoder::new().encode_to_string(&[others, exact].concat())
    }

    /// From now on `/readyz` reports the process as ready whenever `condition` is true. Replaces an earlier condition.
    pub fn ready_while(&self, condition: impl Fn() -> bool + Send + 'static) {
        *self.is_ready.lock() = Box::new(condition);
    }

    /// If the metrics are fetched regularly, waits until that has happened once more. Otherwise, the final counts would be lost.
    /// With `is_patient`, it also waits for a Prometheus that has not found the process yet.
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
        let listen = || {
            let listener = TcpListener::bind(address)?;
            listener.set_nonblocking(true)?;
            tokio::net::TcpListener::from_std(listener)
        };
        let listener = listen().map_err(|error| Failure::Usage(format!("--metrics-addr {address}: {error}")))?;
        let (telemetry, is_ready) = (self.clone(), Arc::clone(&self.is_ready));
        let scrapes = self.scrapes.get_or_init(Scrapes::new).clone();
        let metrics = move |ConnectInfo(peer): ConnectInfo<SocketAddr>, headers: HeaderMap| {
            let peer = Peer { address: peer.ip(), is_prometheus: headers.contains_key(SCRAPE_HEADER) };
            let text = telemetry.scrape(&scrapes, peer);
            async move { text.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string())) }
        };
        let readyz = move || {
            let is_ready = is_ready.lock()();
            let (status, text) =
                if is_ready { (StatusCode::OK, "ready\n") } else { (StatusCode::SERVICE_UNAVAILABLE, "not ready\n") };
            async move { (status, text) }
        };
        let app = Router::new()
            .route("/metrics", get(metrics))
            .route("/livez", get(|| async { "alive\n" }))
            .route("/readyz", get(readyz))
            .into_make_service_with_connect_info::<SocketAddr>();
        tracing::info!(%address, "serving metrics");
        tokio::spawn(async move { axum::serve(listener, app).await });
        Ok(())
    }
}
