//! The counts of what a run has used, and their cost.

use std::{collections::BTreeMap, time::Duration};

use records::answering_models::AnsweringModels;
use serde::{Deserialize, Serialize};

use crate::price::{Prices, Tokens};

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
    /// Prompt tokens that a server wrote to its prefix cache. They are part of `prompt_tokens`.
    pub cache_write_tokens: u64,
    /// Total time that requests waited for a free server or a retry.
    pub waiting_ms: u64,
    /// The tokens that each step of the work has used. Requests that test a server belong to no step.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub steps: BTreeMap<String, StepUsage>,
    /// The accounts: one for each role with its own model, and one for each batch.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub accounts: BTreeMap<String, Account>,
    /// The names of the models that have answered. Requests that only test a server are not included.
    #[serde(skip_serializing_if = "AnsweringModels::is_empty")]
    pub answered_by: AnsweringModels,
}

/// Tokens that have their own price.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The role, if it has its own model.
    pub role: Option<String>,
    /// Whether the tokens went through a provider's batch API.
    pub is_half_price: bool,
    /// The numbers of tokens.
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

    /// The tokens, divided into the kinds that have different prices.
    pub fn by_price(&self) -> Tokens {
        let Self { prompt_tokens, cached_tokens, cache_write_tokens, completion_tokens, .. } = *self;
        Tokens { prompt_tokens, cached_tokens, cache_write_tokens, completion_tokens }
    }

    /// Returns the same usage, with all its tokens booked on the account `name`.
    pub(crate) fn booked(mut self, name: &str, role: Option<&str>, is_half_price: bool) -> Self {
        let account = Account { role: role.map(str::to_owned), is_half_price, tokens: self.by_price() };
        self.accounts = [(name.to_owned(), account)].into();
        self
    }

    /// The cost, or `None` if a price is missing. Tokens that are on no account have the price of the main model.
    pub fn cost(&self, prices: &Prices) -> Option<f64> {
        let mut cost = 0.0;
        let mut unbooked_tokens = self.by_price();

        for account in self.accounts.values() {
            let full_price = prices.of(account.role.as_deref())?;
            let price = if account.is_half_price { full_price.halved() } else { full_price };
            cost += price.of(account.tokens);
            unbooked_tokens = unbooked_tokens.combine(account.tokens, u64::saturating_sub);
        }
        Some(cost + prices.main?.of(unbooked_tokens))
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

        for (name, added) in &other.accounts {
            let tokens_before = self.accounts.get(name).map(|account| account.tokens).unwrap_or_default();
            let tokens = tokens_before.combine(added.tokens, u64::saturating_add);
            self.accounts.insert(name.clone(), Account { tokens, ..added.clone() });
        }

        for (step, added) in &other.steps {
            let sum = self.steps.entry(step.clone()).or_default();
            sum.answers += added.answers;
            sum.prompt_tokens += added.prompt_tokens;
            sum.cached_tokens += added.cached_tokens;
            sum.completion_tokens += added.completion_tokens;
        }
    }
}
