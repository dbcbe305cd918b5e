//! Counts the tokens and the cost of a model, and stops the run when a limit is reached.

mod usage;

use std::sync::{
    Arc, OnceLock,
    atomic::{AtomicUsize, Ordering},
};

use parking_lot::Mutex;
use runtime::{error::Failure, permit::Permit, shutdown::CancellationToken};

pub use self::usage::{Account, StepUsage, Usage, estimated_tokens};
use crate::{
    count_guard::CountGuard,
    price::{Price, Prices, Tokens},
};

/// The tokens and the cost that further requests may still use before a limit is reached.
#[derive(Clone, Copy, Debug)]
pub struct Allowance {
    tokens: u64,
    cost: f64,
}

impl Allowance {
    /// Takes these tokens from the allowance. Returns false, and takes nothing, if they are more than is left.
    pub(crate) fn take(&mut self, tokens: Tokens, price: Option<Price>) -> bool {
        let count = tokens.prompt_tokens.saturating_add(tokens.completion_tokens);
        let cost = price.map_or(0.0, |price| price.of(tokens));

        let fits = count <= self.tokens && cost <= self.cost;
        if fits {
            self.tokens -= count;
            self.cost -= cost;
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
    /// Cancelled when a limit is reached or the run is halted.
    exhausted: CancellationToken,
    /// The reason that was given to [`Self::halt`].
    halt_reason: Arc<OnceLock<String>>,
    /// In a fleet, the process that owns the run permits each worker to spend tokens for a limited time. A request
    /// waits while it has no permission.
    permit: Permit,
    requests_under_way: Arc<AtomicUsize>,
}

impl Budget {
    /// A budget that starts with the usage of earlier processes. `max_cost` has an effect only with a price.
    pub fn new(prices: Prices, max_tokens_total: Option<u64>, max_cost: Option<f64>, before: Usage) -> Self {
        let budget = Self {
            prices,
            max_tokens_total,
            max_cost,
            usage: Arc::default(),
            exhausted: CancellationToken::new(),
            halt_reason: Arc::default(),
            permit: Permit::default(),
            requests_under_way: Arc::default(),
        };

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

    /// Returns a budget that shares the count of this one, but has no limits.
    pub fn without_limits(&self) -> Self {
        Self { max_tokens_total: None, max_cost: None, ..self.clone() }
    }

    /// Returns the same budget, but its requests need this permit.
    pub fn with_permit(self, permit: Permit) -> Self {
        Self { permit, ..self }
    }

    /// The permit that requests need. A new permit allows every request, until it is renewed or revoked for the first
    /// time.
    pub fn permit(&self) -> &Permit {
        &self.permit
    }

    /// Whether the permit allows a request now.
    pub(crate) fn is_permitted(&self) -> bool {
        self.permit.allows(self.usage.lock().tokens())
    }

    /// Counts a request as under way until the returned guard is dropped.
    pub(crate) fn begin_request(&self) -> CountGuard<'_> {
        CountGuard::new(&self.requests_under_way)
    }

    /// Whether a server is answering a request that this budget pays for.
    pub fn has_requests_under_way(&self) -> bool {
        self.requests_under_way.load(Ordering::SeqCst) > 0
    }

    /// The budget of one of `parts` equal parts.
    pub fn divided(self, parts: u64) -> Self {
        let max_tokens_total = self.max_tokens_total.map(|limit| limit / parts);
        let budget = Self { max_tokens_total, max_cost: self.max_cost.map(|limit| limit / parts as f64), ..self };
        if budget.why().is_some() {
            budget.exhausted.cancel();
        }
        budget
    }

    /// Which share of a limit this usage takes, where 1 means all of it. With two limits, the larger share counts.
    /// Returns `None` without a limit.
    pub fn share_of(&self, usage: &Usage) -> Option<f64> {
        let token_share = self.max_tokens_total.map(|limit| usage.tokens() as f64 / limit.max(1) as f64);
        let cost_share = self.max_cost.zip(usage.cost(&self.prices)).map(|(limit, cost)| cost / limit);
        token_share.into_iter().chain(cost_share).reduce(f64::max)
    }

    /// Stops the run in the same way as when a limit is reached. Call it when further requests would be useless.
    pub fn halt(&self, reason: &str) {
        self.halt_reason.get_or_init(|| reason.to_owned());
        self.exhausted.cancel();
    }

    /// If this budget has stopped the run, returns the failure with which the process ends.
    pub fn failure(&self) -> Option<Failure> {
        let why = self.why()?;
        if self.halt_reason.get().is_some() {
            return Some(Failure::Unavailable(why));
        }
        Some(Failure::Limit(format!("{why}; to continue, run the same command with a higher limit")))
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

    /// Says why the run must stop: the reason for a halt, or which limit is reached and what was used. Returns `None`
    /// while the run may go on.
    pub fn why(&self) -> Option<String> {
        if let Some(reason) = self.halt_reason.get() {
            return Some(reason.clone());
        }
        if self.max_tokens_total.is_none() && self.max_cost.is_none() {
            return None;
        }

        let total = self.total();
        let cost = self.cost();
        let limit = self.reached_limit(&total, cost)?;

        let cost = cost.map(|cost| format!(", cost {cost:.4}")).unwrap_or_default();
        let Usage { prompt_tokens, completion_tokens, calls, .. } = total;
        Some(format!(
            "the limit {limit} is reached: {calls} calls used {} tokens ({prompt_tokens} prompt, {completion_tokens} \
             completion{cost})",
            total.tokens()
        ))
    }

    /// Returns the flag of a limit that is reached, with its value.
    fn reached_limit(&self, total: &Usage, cost: Option<f64>) -> Option<String> {
        if let Some(limit) = self.max_tokens_total
            && total.tokens() >= limit
        {
            return Some(format!("--max-tokens-total {limit}"));
        }
        if let Some(limit) = self.max_cost
            && cost.is_some_and(|cost| cost >= limit)
        {
            return Some(format!("--max-cost {limit}"));
        }
        None
    }

    /// Returns a token that is cancelled when `stop` is cancelled or when a limit is reached.
    pub fn stops(&self, stop: &CancellationToken) -> CancellationToken {
        let token = stop.child_token();
        tokio::spawn(self.clone().cancel_when_exhausted(token.clone()));
        token
    }

    /// Cancels `token` once the budget is exhausted. Returns early if something else cancels `token` first.
    async fn cancel_when_exhausted(self, token: CancellationToken) {
        let is_exhausted = token.run_until_cancelled(self.exhausted.cancelled()).await.is_some();
        if is_exhausted {
            let reason = self.why().unwrap_or_default();
            tracing::info!(reason, "stopping: finishing what is in flight");
            token.cancel();
        }
    }
}
