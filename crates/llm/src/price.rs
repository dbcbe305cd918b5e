//! What tokens cost.
//!
//! A role can have its own model and prices.

use std::{collections::BTreeMap, fmt, str::FromStr};

use runtime::error::Failure;
use serde::{Deserialize, Serialize};

/// OpenAI and Anthropic charge this multiple of the prompt price for tokens that they write to their cache.
const CACHE_WRITE_FACTOR: f64 = 1.25;

/// Numbers of tokens, one for each kind that has its own price.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tokens {
    /// All tokens in the prompts.
    pub prompt_tokens: u64,
    /// The prompt tokens that the server has read from its cache.
    pub cached_tokens: u64,
    /// The prompt tokens that the server has written to its cache.
    pub cache_write_tokens: u64,
    /// Tokens in the answers.
    pub completion_tokens: u64,
}

impl Tokens {
    /// Returns these numbers of tokens, none of which touch a cache.
    pub fn new(prompt_tokens: u64, completion_tokens: u64) -> Self {
        Self { prompt_tokens, completion_tokens, ..Self::default() }
    }

    /// Combines each field with the same field of `other`.
    pub fn combine(self, other: Self, operation: fn(u64, u64) -> u64) -> Self {
        Self {
            prompt_tokens: operation(self.prompt_tokens, other.prompt_tokens),
            cached_tokens: operation(self.cached_tokens, other.cached_tokens),
            cache_write_tokens: operation(self.cache_write_tokens, other.cache_write_tokens),
            completion_tokens: operation(self.completion_tokens, other.completion_tokens),
        }
    }
}

/// The prices of a million tokens, in any currency.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Price {
    /// For prompt tokens.
    pub prompt: f64,
    /// For completion tokens.
    pub completion: f64,
    /// For prompt tokens that are read from the server's cache.
    pub cached: f64,
    /// For prompt tokens that are written to the server's cache.
    pub cache_write: f64,
}

impl Price {
    /// The cost of these tokens.
    pub fn of(&self, tokens: Tokens) -> f64 {
        let uncached = tokens.prompt_tokens.saturating_sub(tokens.cached_tokens + tokens.cache_write_tokens);
        let parts = [
            (uncached, self.prompt),
            (tokens.cached_tokens, self.cached),
            (tokens.cache_write_tokens, self.cache_write),
            (tokens.completion_tokens, self.completion),
        ];
        parts.iter().map(|(count, price)| *count as f64 * price).sum::<f64>() / 1e6
    }

    /// The prices in a provider's batch API, which are half as high.
    pub fn halved(self) -> Self {
        Self {
            prompt: self.prompt / 2.0,
            completion: self.completion / 2.0,
            cached: self.cached / 2.0,
            cache_write: self.cache_write / 2.0,
        }
    }
}

/// Writes the prices as a value of `--price`. Trailing prices are omitted if they equal their defaults.
impl fmt::Display for Price {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { prompt, completion, cached, cache_write } = *self;
        if cache_write != CACHE_WRITE_FACTOR * prompt {
            write!(formatter, "{prompt},{completion},{cached},{cache_write}")
        } else if cached != prompt {
            write!(formatter, "{prompt},{completion},{cached}")
        } else {
            write!(formatter, "{prompt},{completion}")
        }
    }
}

impl FromStr for Price {
    type Err = Failure;

    /// Parses `IN,OUT[,CACHED[,WRITE]]`.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the text does not have two to four prices, or if a price is negative.
    fn from_str(text: &str) -> Result<Self, Failure> {
        let prices: Option<Vec<f64>> = text.split(',').map(parse_one_price).collect();

        let (prompt, completion, cached, cache_write) = match prices.as_deref() {
            Some(&[prompt, completion]) => (prompt, completion, prompt, CACHE_WRITE_FACTOR * prompt),
            Some(&[prompt, completion, cached]) => (prompt, completion, cached, CACHE_WRITE_FACTOR * prompt),
            Some(&[prompt, completion, cached, cache_write]) => (prompt, completion, cached, cache_write),
            _ => {
                return Err(Failure::Usage(format!(
                    "--price {text}: must be IN,OUT, the price of a million prompt tokens and of a million completion \
                     tokens, e.g. 0.15,0.6. The prices of cached tokens and of cache writes may follow"
                )));
            }
        };
        Ok(Self { prompt, completion, cached, cache_write })
    }
}

fn parse_one_price(text: &str) -> Option<f64> {
    let price: f64 = text.trim().parse().ok()?;
    if price.is_finite() && price >= 0.0 { Some(price) } else { None }
}

/// The prices of all models of a run.
#[derive(Clone, Debug, Default)]
pub struct Prices {
    /// The prices of the main model, from `--price`.
    pub main: Option<Price>,
    /// The prices of each role that has its own model, such as the reviewer.
    pub of_roles: BTreeMap<&'static str, Option<Price>>,
}

impl Prices {
    /// The price for a role. A role without its own model has the price of the main model.
    pub fn of(&self, role: Option<&str>) -> Option<Price> {
        role.and_then(|role| self.of_roles.get(role)).copied().unwrap_or(self.main)
    }
}

impl From<Option<Price>> for Prices {
    fn from(main: Option<Price>) -> Self {
        Self { main, ..Self::default() }
    }
}
