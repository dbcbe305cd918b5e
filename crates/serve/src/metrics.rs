//! The Prometheus metrics of the HTTP server.

use std::time::Duration;

use prometheus::{CounterVec, HistogramOpts, HistogramVec, IntCounterVec, IntGauge, IntGaugeVec, Opts};
use runtime::telemetry::Collectors;

/// Higher levels are counted under this label, so that clients cannot create an unlimited number of time series.
const MAX_LEVEL: u32 = 9;
const BUCKETS_S: [f64; 8] = [0.01, 0.03, 0.1, 0.3, 1.0, 3.0, 10.0, 30.0];
const OUTCOMES: [&str; 3] = ["won", "lost", "unknown"];

/// The metrics of the HTTP server.
#[derive(Clone)]
pub struct ServeMetrics {
    pub(super) requests: IntCounterVec,
    pub(super) seconds: HistogramVec,
    pub(super) episodes: IntGauge,
    answers: IntCounterVec,
    rewards: CounterVec,
    scoring: HistogramVec,
    tools: IntCounterVec,
    levels: IntGaugeVec,
    groups: IntCounterVec,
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
        let answers = Opts::new(
            "case2code_serve_answers_total",
            "Answers by the level of their function, and outcome: `won` with the reward 1, `lost`, or `unknown` if they \
             could not be scored. A level that is nearly always won or lost teaches little.",
        );
        let rewards = Opts::new("case2code_serve_reward_total", "The sum of the rewards, by level.");
        let scoring = HistogramOpts::new("case2code_serve_scoring_seconds", "Time to score one answer, by level.");
        let tools = Opts::new(
            "case2code_serve_tool_uses_total",
            "Uses of `call` and `check` by level, and outcome: `result` or `error`. Many errors: the model garbles its calls.",
        );
        let levels = Opts::new(
            "case2code_curriculum_functions",
            "With --curriculum: the functions at each difficulty level. The small ones have the levels -6 to -1, and the others 0 to 8. If all \
             small ones are at -6, the model solves too little.",
        );
        let groups = Opts::new(
            "case2code_curriculum_groups_total",
            "Groups of rewards for one task, by outcome: all `won`, all `lost`, or `mixed`. GRPO learns only from mixed ones.",
        );
        Ok(Self {
            levels: IntGaugeVec::new(levels, &["level"])?,
            groups: IntCounterVec::new(groups, &["outcome"])?,
            answers: IntCounterVec::new(answers, &["level", "outcome"])?,
            rewards: CounterVec::new(rewards, &["level"])?,
            scoring: HistogramVec::new(scoring.buckets(BUCKETS_S.to_vec()), &["level"])?,
            tools: IntCounterVec::new(tools, &["level", "tool", "outcome"])?,
            episodes: IntGauge::with_opts(episodes)?,
            requests: IntCounterVec::new(requests, &["path", "status"])?,
            seconds: HistogramVec::new(seconds.buckets(BUCKETS_S.to_vec()), &["path"])?,
        })
    }

    /// The metrics, to be registered. Each has a value from the start.
    pub fn collectors(&self) -> Collectors {
        for path in ["/run_code", "/verify", "/seed_session", "/call", "/check"] {
            self.requests.with_label_values(&[path, "200"]);
            self.seconds.with_label_values(&[path]);
        }
        OUTCOMES.iter().for_each(|outcome| drop(self.answers.with_label_values(&["0", outcome])));
        self.rewards.with_label_values(&["0"]);
        self.scoring.with_label_values(&["0"]);
        self.tools.with_label_values(&["0", "call", "result"]);
        self.levels.with_label_values(&["0"]);
        self.groups.with_label_values(&["mixed"]);

        let Self { requests, seconds, episodes, answers, rewards, scoring, tools, levels, groups } = self.clone();
        vec![
            Box::new(requests),
            Box::new(seconds),
            Box::new(episodes),
            Box::new(levels),
            Box::new(groups),
            Box::new(answers),
            Box::new(rewards),
            Box::new(scoring),
            Box::new(tools),
        ]
    }

    /// `reward` is `None` if the answer could not be scored.
    pub(super) fn count_answer(&self, level: u32, reward: Option<f64>, time: Duration) {
        let level = level.min(MAX_LEVEL).to_string();
        let outcome = reward.map_or("unknown", |reward| if reward == 1.0 { "won" } else { "lost" });
        self.answers.with_label_values(&[&level, outcome]).inc();
        self.rewards.with_label_values(&[&level]).inc_by(reward.unwrap_or_default());
        self.scoring.with_label_values(&[&level]).observe(time.as_secs_f64());
    }

    /// Sets the number of functions at each level. The levels of small functions get negative labels, up to -1.
    pub(super) fn set_levels(&self, small: &[u64], normal: &[u64]) {
        for (level, count) in (-(small.len() as i64)..).zip(small.iter().chain(normal)) {
            self.levels.with_label_values(&[&level.to_string()]).set(*count as i64);
        }
    }

    pub(super) fn count_group(&self, mean_reward: f64) {
        let outcome = match mean_reward {
            0.0 => "lost",
            1.0 => "won",
            _ => "mixed",
        };
        self.groups.with_label_values(&[outcome]).inc();
    }

    pub(super) fn count_tool(&self, level: u32, tool: &str, has_failed: bool) {
        let outcome = if has_failed { "error" } else { "result" };
        self.tools.with_label_values(&[&level.min(MAX_LEVEL).to_string(), tool, outcome]).inc();
    }

    /// Returns three counts of the answers so far: won, lost, and not scored.
    pub(super) fn answers(&self) -> [u64; 3] {
        let families = prometheus::core::Collector::collect(&self.answers);
        OUTCOMES.map(|outcome| {
            let all = families.iter().flat_map(|family| family.get_metric());
            let with_outcome = all.filter(|metric| metric.get_label().iter().any(|label| label.value() == outcome));
            with_outcome.map(|metric| metric.get_counter().get_value() as u64).sum()
        })
    }
}
