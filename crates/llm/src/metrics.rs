//! Prometheus metrics of the LLM client. Their help texts also make up `docs/metrics.md`.

use prometheus::{CounterVec, GaugeVec, HistogramOpts, HistogramVec, IntCounterVec, IntGaugeVec, Opts};
use runtime::telemetry::Collectors;

use crate::{budget::Usage, price::Price};

/// Bucket limits for the times of requests, in seconds.
const BUCKETS: [f64; 8] = [0.1, 0.3, 1.0, 3.0, 10.0, 30.0, 100.0, 300.0];

/// All metrics of a client. Clones share their values.
#[derive(Clone, Debug)]
pub struct Metrics {
    calls: IntCounterVec,
    retries: IntCounterVec,
    pub(crate) refusals: IntCounterVec,
    prompt_tokens: IntCounterVec,
    cached_tokens: IntCounterVec,
    completion_tokens: IntCounterVec,
    step_tokens: IntCounterVec,
    waiting_s: CounterVec,
    pub(crate) answer_s: HistogramVec,
    pub(crate) first_byte_s: HistogramVec,
    pub(crate) cache: IntCounterVec,
    price: GaugeVec,
    pub(crate) cost: CounterVec,
    pub(crate) in_flight: IntGaugeVec,
    pub(crate) limit: IntGaugeVec,
    pub(crate) resting: IntGaugeVec,
}

impl Metrics {
    /// Creates the metrics without a registry.
    ///
    /// # Errors
    /// Never in practice, because all names are valid constants.
    pub fn unregistered() -> prometheus::Result<Self> {
        let counter = |name: &str, help: &str, labels: &[&str]| IntCounterVec::new(Opts::new(name, help), labels);
        let gauge = |name: &str, help: &str| IntGaugeVec::new(Opts::new(name, help), &["endpoint"]);
        let per_server = ["model", "endpoint"];

        Ok(Self {
            calls: counter(
                "case2code_llm_calls_total",
                "Requests sent to LLM servers, including retries. If there are many more than functions in \
                 case2code_stage_done_total, case2code_writer_asked_again_total says why.",
                &per_server,
            )?,
            retries: counter(
                "case2code_llm_retries_total",
                "Requests that failed and were sent again. If the rate stays above 0, look at the log of that \
                 server.",
                &per_server,
            )?,
            refusals: counter(
                "case2code_llm_refusals_total",
                "Requests that a server has refused, by HTTP status. 429 is a rate limit: more workers do not help \
                 then, but --requests-per-minute and --tokens-per-minute avoid the refusals.",
                &["endpoint", "status"],
            )?,
            prompt_tokens: counter(
                "case2code_llm_prompt_tokens_total",
                "Prompt tokens, as counted by the LLM servers.",
                &per_server,
            )?,
            cached_tokens: counter(
                "case2code_llm_cached_tokens_total",
                "Prompt tokens that LLM servers took from their prefix cache; part of the prompt tokens. If vLLM \
                 reports none, start it with --enable-prompt-tokens-details.",
                &per_server,
            )?,
            completion_tokens: counter(
                "case2code_llm_completion_tokens_total",
                "Completion tokens, as counted by the LLM servers. Their rate stops growing when the GPUs are fully \
                 used.",
                &per_server,
            )?,
            step_tokens: counter(
                "case2code_llm_step_tokens_total",
                "Tokens by step (`derive`, `inputs`, `repair`, `review`, `generator`, `attempt`, `questions`, `calls`, `exam`) and kind: `prompt`, \
                 `completion`, or `cached`, which is a part of `prompt`.",
                &["step", "kind"],
            )?,
            waiting_s: CounterVec::new(
                Opts::new(
                    "case2code_llm_waiting_seconds_total",
                    "Seconds that requests waited for a free server or for a retry. If this grows with the number of \
                     workers, the servers are full: add GPUs, not workers.",
                ),
                &["model"],
            )?,
            answer_s: HistogramVec::new(
                HistogramOpts::new(
                    "case2code_llm_answer_seconds",
                    "Time from a request to its whole answer, without waiting. It grows with the load of the server.",
                )
                .buckets(BUCKETS.into()),
                &["endpoint"],
            )?,
            first_byte_s: HistogramVec::new(
                HistogramOpts::new(
                    "case2code_llm_first_byte_seconds",
                    "Time from a request to the first byte of its answer. Most servers send it only when the answer \
                     is complete.",
                )
                .buckets(BUCKETS.into()),
                &["endpoint"],
            )?,
            cache: counter(
                "case2code_llm_cache_total",
                "Requests looked up in the folder of --cache, by outcome: `hit` or `miss`. Only misses cost tokens.",
                &["outcome"],
            )?,
            price: GaugeVec::new(
                Opts::new(
                    "case2code_llm_price",
                    "Price of a million tokens of the main model, by kind: `prompt` or `completion`. It is absent \
                     without --price.",
                ),
                &["kind"],
            )?,
            cost: CounterVec::new(
                Opts::new(
                    "case2code_llm_cost_total",
                    "What the tokens have cost, with cached tokens and batches at their prices. It is absent without \
                     --price.",
                ),
                &["model"],
            )?,
            in_flight: gauge(
                "case2code_llm_in_flight",
                "Requests that a server is processing for this worker. If there are fewer than case2code_llm_limit \
                 while the queue is long, something else slows this worker down.",
            )?,
            limit: gauge(
                "case2code_llm_limit",
                "Maximum number of concurrent requests from this worker to a server. With --concurrency auto it \
                 adapts, and shrinks when the server is full.",
            )?,
            resting: gauge(
                "case2code_llm_resting",
                "1 while a server that failed gets no requests. If it is 1 for all servers, no inputs are written: \
                 look at the servers.",
            )?,
        })
    }

    /// Makes these metrics use the gauges of `shared` for the load and the health of the servers.
    pub fn share_servers_with(&mut self, shared: &Self) {
        self.in_flight = shared.in_flight.clone();
        self.limit = shared.limit.clone();
        self.resting = shared.resting.clone();
    }

    /// Whether a server has a request in flight or is resting, according to the gauges.
    pub fn is_waiting(&self) -> bool {
        let families = [&self.in_flight, &self.resting].into_iter().flat_map(prometheus::core::Collector::collect);
        let mut series = families.flat_map(|mut family| family.take_metric());
        series.any(|metric| metric.get_gauge().get_value() > 0.0)
    }

    /// All metrics, for a registry.
    pub fn collectors(&self) -> Collectors {
        vec![
            Box::new(self.calls.clone()),
            Box::new(self.retries.clone()),
            Box::new(self.refusals.clone()),
            Box::new(self.prompt_tokens.clone()),
            Box::new(self.cached_tokens.clone()),
            Box::new(self.completion_tokens.clone()),
            Box::new(self.step_tokens.clone()),
            Box::new(self.waiting_s.clone()),
            Box::new(self.answer_s.clone()),
            Box::new(self.first_byte_s.clone()),
            Box::new(self.cache.clone()),
            Box::new(self.price.clone()),
            Box::new(self.cost.clone()),
            Box::new(self.in_flight.clone()),
            Box::new(self.limit.clone()),
            Box::new(self.resting.clone()),
        ]
    }

    /// Sets the price, and creates each time series of a server, starting at 0. Prometheus's `rate()` would miss the
    /// first event of a series that does not start at 0.
    pub(crate) fn initialize(&self, model: &str, endpoint: &str, price: Option<Price>) {
        self.record(model, endpoint, &Usage::default());
        self.refusals.with_label_values(&[endpoint, "429"]);
        self.answer_s.with_label_values(&[endpoint]);
        self.first_byte_s.with_label_values(&[endpoint]);
        self.cache.with_label_values(&["hit"]);
        self.cache.with_label_values(&["miss"]);

        if let Some(price) = price {
            self.price.with_label_values(&["prompt"]).set(price.prompt);
            self.price.with_label_values(&["completion"]).set(price.completion);
        }
    }

    /// Adds the usage of a request to the counters.
    pub(crate) fn record(&self, model: &str, endpoint: &str, usage: &Usage) {
        let increments = [
            (&self.calls, usage.calls),
            (&self.retries, usage.retries),
            (&self.prompt_tokens, usage.prompt_tokens),
            (&self.cached_tokens, usage.cached_tokens),
            (&self.completion_tokens, usage.completion_tokens),
        ];
        for (counter, count) in increments {
            counter.with_label_values(&[model, endpoint]).inc_by(count);
        }

        for (step, step_usage) in &usage.steps {
            let tokens_by_kind = [
                ("prompt", step_usage.prompt_tokens),
                ("cached", step_usage.cached_tokens),
                ("completion", step_usage.completion_tokens),
            ];
            for (kind, count) in tokens_by_kind {
                self.step_tokens.with_label_values(&[step, kind]).inc_by(count);
            }
        }

        self.waiting_s.with_label_values(&[model]).inc_by(usage.waiting_ms as f64 / 1000.0);
    }
}
