use prometheus::{HistogramOpts, HistogramVec, IntCounterVec, IntGauge, Opts};
use runtime::telemetry::Collectors;

/// The metrics of the HTTP server.
#[derive(Clone)]
pub struct ServeMetrics {
    pub(super) requests: IntCounterVec,
    pub(super) seconds: HistogramVec,
    pub(super) episodes: IntGauge,
}

impl ServeMetrics {
    /// Creates the metrics.
    pub fn unregistered() -> prometheus::Result<Self> {
        let requests = Opts::new(
            "case2code_serve_requests_total",
            "Requests by path and HTTP status. 503 and 504: the server was busy or had no sandbox, and the client \
             should try again. If there are many, add cores or workers.",
        );
        let seconds = HistogramOpts::new(
            "case2code_serve_request_seconds",
            "Time from the arrival of a request to its answer. If it grows while the programs stay the same, requests \
             wait for a sandbox.",
        );
        let episodes = Opts::new(
            "case2code_serve_open_episodes",
            "Episodes that have begun and have had no answer. If it only grows, a client leaves them open.",
        );
        Ok(Self {
            episodes: IntGauge::with_opts(episodes)?,
            requests: IntCounterVec::new(requests, &["path", "status"])?,
            seconds: HistogramVec::new(seconds.buckets(vec![0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0]), &["path"])?,
        })
    }

    /// The metrics, to be registered. Each has a value from the start.
    pub fn collectors(&self) -> Collectors {
        for path in ["/run_code", "/verify", "/seed_session", "/call", "/check"] {
            self.requests.with_label_values(&[path, "200"]);
            self.seconds.with_label_values(&[path]);
        }
        vec![Box::new(self.requests.clone()), Box::new(self.seconds.clone()), Box::new(self.episodes.clone())]
    }
}
