//! Counts the tokens and the cost of a model, and stops the run when a limit is reached.

use std::{
    collections::BTreeMap,
    str::FromStr,
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::Duration,
};

use runtime::{error::Failure, shutdown::CancellationToken};
use serde::{Deserialize, Serialize};

/// Estimates the tokens of a text, with a rule of thumb for English and Python.
pub fn estimated_tokens(text: &str) -> u64 {
    (text.chars().count() as u64).div_ceil(4)
}

/// What a run has used so far. The tokens of a request that timed out are missing, because servers do not report them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Usage {
    /// Requests sent, including retries.
    pub calls: u64,
    /// Requests that failed and were sent again.
    pub retries: u64,
    /// Requests that the cache answered. They are not part of `calls`.
    pub cache_hits: u64,
    /// Tokens in the prompts.
    pub prompt_tokens: u64,
    /// Tokens in the answers.
    pub completion_tokens: u64,
    /// Prompt tokens that a server took from its own prefix cache. They are part of `prompt_tokens`.
    pub cached_tokens: u64,
    /// Total time that requests waited for a free server or a retry.
    pub waiting_ms: u64,
    /// The part of the tokens that each step of the work has used. Requests that test a server belong to no step.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub steps: BTreeMap<String, StepUsage>,
}

/// What the requests of one step have used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepUsage {
    /// Requests that a server has answered.
    pub answers: u64,
    /// Tokens in the prompts.
    pub prompt_tokens: u64,
    /// See [`Usage::cached_tokens`].
    pub cached_tokens: u64,
    /// Tokens in the answers.
    pub completion_tokens: u64,
}

impl Usage {
    /// Prompt and completion tokens together.
    pub fn tokens(&self) -> u64 {
        self.prompt_tokens + self.completion_tokens
    }

    /// The usage of a request that only waited.
    pub fn waited(time: Duration) -> Self {
        Self { waiting_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX), ..Self::default() }
    }

    fn add(&mut self, other: &Self) {
        self.calls += other.calls;
        self.retries += other.retries;
        self.cache_hits += other.cache_hits;
        self.prompt_tokens += other.prompt_tokens;
        self.completion_tokens += other.completion_tokens;
        self.cached_tokens += other.cached_tokens;
        self.waiting_ms += other.waiting_ms;
        for (step, other) in &other.steps {
            let own = self.steps.entry(step.clone()).or_default();
            own.answers += other.answers;
            own.prompt_tokens += other.prompt_tokens;
            own.cached_tokens += other.cached_tokens;
            own.completion_tokens += other.completion_tokens;
        }
    }
}

/// Prices in any currency. Cached prompt tokens cost as much as the others.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Price {
    /// Price of a million prompt tokens.
    pub prompt: f64,
    /// Price of a million completion tokens.
    pub completion: f64,
}

impl Price {
    /// The cost of these numbers of tokens.
    pub fn of(&self, prompt_tokens: u64, completion_tokens: u64) -> f64 {
        (prompt_tokens as f64 * self.prompt + completion_tokens as f64 * self.completion) / 1e6
    }
}

impl FromStr for Price {
    type Err = Failure;

    /// Parses `IN,OUT`.
    ///
    /// # Errors
    /// [`Failure::Usage`] unless the text is two numbers that are not negative.
    fn from_str(text: &str) -> Result<Self, Failure> {
        let prices: Option<Vec<f64>> = text.split(',').map(|price| price.trim().parse().ok()).collect();
        match prices.as_deref() {
            Some([prompt, completion])
                if [prompt, completion].iter().all(|price| (0.0..f64::INFINITY).contains(price)) =>
            {
                Ok(Self { prompt: *prompt, completion: *completion })
            }
            _ => Err(Failure::Usage(format!(
                "--price {text}: must be IN,OUT, the price of a million prompt tokens and of a million completion \
                 tokens, e.g. 0.15,0.6"
            ))),
        }
    }
}

/// The usage of a run and its limits. Clones share one count.
#[derive(Clone, Debug)]
pub struct Budget {
    price: Option<Price>,
    max_tokens_total: Option<u64>,
    max_cost: Option<f64>,
    usage: Arc<Mutex<Usage>>,
    exhausted: CancellationToken,
    halted: Arc<OnceLock<String>>,
}

impl Budget {
    /// A budget that starts with the usage of earlier processes. `max_cost` has an effect only with a price.
    pub fn new(price: Option<Price>, max_tokens_total: Option<u64>, max_cost: Option<f64>, before: Usage) -> Self {
        let (usage, exhausted) = (Arc::default(), CancellationToken::new());
        let budget = Self { price, max_tokens_total, max_cost, usage, exhausted, halted: Arc::default() };
        budget.spend(&before);
        if budget.why().is_some() {
            budget.exhausted.cancel(); // a limit of 0 is reached without any usage
        }
        budget
    }

    /// Adds to the usage.
    pub fn spend(&self, usage: &Usage) {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner).add(usage);
        if usage.tokens() > 0 && self.why().is_some() {
            self.exhausted.cancel();
        }
    }

    /// Stops the run as a limit does, because further requests would be useless.
    pub(crate) fn halt(&self, reason: &str) {
        self.halted.get_or_init(|| reason.to_owned());
        self.exhausted.cancel();
    }

    /// The failure with which a process ends that this budget has stopped.
    pub fn failure(&self) -> Option<Failure> {
        let why = self.why()?;
        Some(match self.halted.get() {
            Some(_) => Failure::Unavailable(why),
            None => Failure::Limit(format!("{why}; to continue, run the same command with a higher limit")),
        })
    }

    /// The total usage, including that of earlier processes.
    pub fn total(&self) -> Usage {
        self.usage.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The total cost, or `None` without a price.
    pub fn cost(&self) -> Option<f64> {
        let total = self.total();
        self.price.map(|price| price.of(total.prompt_tokens, total.completion_tokens))
    }

    /// A token that is cancelled when a limit is reached.
    pub fn exhausted(&self) -> &CancellationToken {
        &self.exhausted
    }

    /// Which limit is reached and what was used, for an error message. `None` while no limit is reached.
    pub fn why(&self) -> Option<String> {
        if let Some(reason) = self.halted.get() {
            return Some(reason.clone());
        }
        if self.max_tokens_total.is_none() && self.max_cost.is_none() {
            return None;
        }
        let (total, cost) = (self.total(), self.cost());
        let limit = match (self.max_tokens_total, self.max_cost) {
            (Some(limit), _) if total.tokens() >= limit => format!("--max-tokens-total {limit}"),
            (_, Some(limit)) if cost >= Some(limit) => format!("--max-cost {limit}"),
            _ => return None,
        };
        let cost = cost.map(|cost| format!(", cost {cost:.4}")).unwrap_or_default();
        let Usage { prompt_tokens, completion_tokens, calls, .. } = total;
        Some(format!(
            "the limit {limit} is reached: {calls} calls used {} tokens ({prompt_tokens} prompt, {completion_tokens} \
             completion{cost})",
            total.tokens()
        ))
    }

    /// A token that is cancelled when `stop` is cancelled or when a limit is reached.
    pub fn stops(&self, stop: &CancellationToken) -> CancellationToken {
        let (either, budget) = (stop.child_token(), self.clone());
        let stopped = either.clone();
        tokio::spawn(async move {
            if stopped.run_until_cancelled(budget.exhausted.cancelled()).await.is_some() {
                let reason = budget.why().unwrap_or_default();
                tracing::info!(reason, "stopping: finishing what is in flight");
                stopped.cancel();
            }
        });
        either
    }
}
