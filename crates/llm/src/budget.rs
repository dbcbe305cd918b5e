//! Counts the tokens and the cost of a model, and stops the run when a limit is reached.

use std::{
    collections::BTreeMap,
    sync::{
        Arc, OnceLock,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use parking_lot::Mutex;
use records::answering_models::AnsweringModels;
use runtime::{error::Failure, permit::Permit, shutdown::CancellationToken};
use serde::{Deserialize, Serialize};

use crate::{
    price::{Price, Prices, Tokens},
    sync::Counted,
};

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
    /// Prompt tokens that a server wrote to that cache. They are part of `prompt_tokens`.
    pub cache_write_tokens: u64,
    /// Total time that requests waited for a free server or a retry.
    pub waiting_ms: u64,
    /// The part of the tokens that each step of the work has used. Requests that test a server belong to no step.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub steps: BTreeMap<String, StepUsage>,
    /// The parts of the tokens that have their own price: one for each role with its own model, and one for each batch.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub accounts: BTreeMap<String, Account>,
    /// The names of the models that have answered the requests of steps.
    #[serde(skip_serializing_if = "AnsweringModels::is_empty")]
    pub answered_by: AnsweringModels,
}

/// Tokens that have one price.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The role, if it has its own model.
    pub role: Option<String>,
    /// Whether they went through a provider's batch API.
    pub is_half_price: bool,
    /// How many they are.
    #[serde(flatten)]
    pub tokens: Tokens,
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

    /// The tokens, by their price.
    pub fn by_price(&self) -> Tokens {
        let Self { prompt_tokens, cached_tokens, cache_write_tokens, completion_tokens, .. } = *self;
        Tokens { prompt_tokens, cached_tokens, cache_write_tokens, completion_tokens }
    }

    /// The same usage, with all its tokens on the account `name`.
    pub(crate) fn booked(mut self, name: &str, role: Option<&str>, is_half_price: bool) -> Self {
        let account = Account { role: role.map(str::to_owned), is_half_price, tokens: self.by_price() };
        self.accounts = [(name.to_owned(), account)].into();
        self
    }

    /// The cost, or `None` if a price is missing.
    pub fn cost(&self, prices: &Prices) -> Option<f64> {
        let (mut rest, mut cost) = (self.by_price(), 0.0);
        for account in self.accounts.values() {
            let price = prices.of(account.role.as_deref())?;
            cost += if account.is_half_price { price.halved() } else { price }.of(account.tokens);
            rest = rest.combine(account.tokens, u64::saturating_sub);
        }
        Some(cost + prices.main?.of(rest))
    }

    /// The usage of a request that only waited.
    pub fn waited(time: Duration) -> Self {
        Self { waiting_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX), ..Self::default() }
    }

    /// Adds another usage to this one.
    pub fn add(&mut self, other: &Self) {
        self.calls += other.calls;
        self.retries += other.retries;
        self.cache_hits += other.cache_hits;
        self.prompt_tokens += other.prompt_tokens;
        self.completion_tokens += other.completion_tokens;
        self.cached_tokens += other.cached_tokens;
        self.cache_write_tokens += other.cache_write_tokens;
        self.waiting_ms += other.waiting_ms;
        self.answered_by.add(&other.answered_by);
        for (name, other) in &other.accounts {
            let before = self.accounts.get(name).map(|own| own.tokens).unwrap_or_default();
            let tokens = before.combine(other.tokens, u64::saturating_add);
            self.accounts.insert(name.clone(), Account { tokens, ..other.clone() });
        }
        for (step, other) in &other.steps {
            let own = self.steps.entry(step.clone()).or_default();
            own.answers += other.answers;
            own.prompt_tokens += other.prompt_tokens;
            own.cached_tokens += other.cached_tokens;
            own.completion_tokens += other.completion_tokens;
        }
    }
}

/// What the limits leave for requests that are not sent yet.
#[derive(Clone, Copy, Debug)]
pub struct Allowance {
    tokens: u64,
    cost: f64,
}

impl Allowance {
    /// Takes these tokens from it. Returns false, and takes nothing, if they are more than is left.
    pub(crate) fn take(&mut self, tokens: Tokens, price: Option<Price>) -> bool {
        let count = tokens.prompt_tokens.saturating_add(tokens.completion_tokens);
        let cost = price.map_or(0.0, |price| price.of(tokens));
        let fits = count <= self.tokens && cost <= self.cost;
        if fits {
            (self.tokens, self.cost) = (self.tokens - count, self.cost - cost);
        }
        fits
    }
}

/// The usage of a run and its limits. Clones share one count.
#[derive(Clone, Debug)]
pub struct Budget {
    prices: Prices,
    max_tokens_total: Option<u64>,
    max_cost: Option<f64>,
    usage: Arc<Mutex<Usage>>,
    exhausted: CancellationToken,
    halted: Arc<OnceLock<String>>,
    permit: Permit,
    requests_under_way: Arc<AtomicUsize>,
}

impl Budget {
    /// A budget that starts with the usage of earlier processes. `max_cost` has an effect only with a price.
    pub fn new(prices: Prices, max_tokens_total: Option<u64>, max_cost: Option<f64>, before: Usage) -> Self {
        let (usage, exhausted) = (Arc::default(), CancellationToken::new());
        let (halted, permit, requests_under_way) = Default::default();
        let budget = Self { prices, max_tokens_total, max_cost, usage, exhausted, halted, permit, requests_under_way };
        budget.spend(&before);
        if budget.why().is_some() {
            budget.exhausted.cancel(); // a limit of 0 is reached without any usage
        }
        budget
    }

    /// Adds to the usage.
    pub fn spend(&self, usage: &Usage) {
        self.usage.lock().add(usage);
        if usage.tokens() > 0 && self.why().is_some() {
            self.exhausted.cancel();
        }
    }

    /// Replaces the usage by a total that others have counted.
    pub fn set_total(&self, total: Usage) {
        *self.usage.lock() = total;
    }

    /// A budget with the same count, which no limit stops.
    pub fn without_limits(&self) -> Self {
        Self { max_tokens_total: None, max_cost: None, ..self.clone() }
    }

    /// The same budget, whose requests need this permit.
    pub fn with_permit(self, permit: Permit) -> Self {
        Self { permit, ..self }
    }

    /// The permit that its requests need. It allows all until it is renewed or revoked.
    pub fn permit(&self) -> &Permit {
        &self.permit
    }

    /// Whether the permit allows a request now.
    pub(crate) fn is_permitted(&self) -> bool {
        self.permit.allows(self.usage.lock().tokens())
    }

    /// Counts a request as under way, until the result is dropped.
    pub(crate) fn begin_request(&self) -> Counted<'_> {
        Counted::new(&self.requests_under_way)
    }

    /// Whether a server is answering a request that this budget pays for.
    pub fn has_requests_under_way(&self) -> bool {
        self.requests_under_way.load(Ordering::SeqCst) > 0
    }

    /// The budget of one of `parts` equal parts.
    pub fn divided(self, parts: u64) -> Self {
        let max_tokens_total = self.max_tokens_total.map(|limit| limit / parts);
        Self { max_tokens_total, max_cost: self.max_cost.map(|limit| limit / parts as f64), ..self }
    }

    /// The share of the nearer limit that this usage takes. It is 1 at the limit, and `None` without a limit.
    pub fn share_of(&self, usage: &Usage) -> Option<f64> {
        let of_tokens = self.max_tokens_total.map(|limit| usage.tokens() as f64 / limit.max(1) as f64);
        let of_cost = self.max_cost.zip(usage.cost(&self.prices)).map(|(limit, cost)| cost / limit);
        of_tokens.into_iter().chain(of_cost).reduce(f64::max)
    }

    /// Stops the run as a limit does, because further requests would be useless.
    pub fn halt(&self, reason: &str) {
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
        self.usage.lock().clone()
    }

    /// The total cost, or `None` without a price.
    pub fn cost(&self) -> Option<f64> {
        self.usage.lock().cost(&self.prices)
    }

    /// The prices of all models.
    pub fn prices(&self) -> &Prices {
        &self.prices
    }

    /// What the limits leave now.
    pub fn allowance(&self) -> Allowance {
        Allowance {
            tokens: self.max_tokens_total.map_or(u64::MAX, |limit| limit.saturating_sub(self.total().tokens())),
            cost: self.max_cost.map_or(f64::INFINITY, |limit| limit - self.cost().unwrap_or_default()),
        }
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
