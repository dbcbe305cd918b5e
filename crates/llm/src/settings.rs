//! The flags that say which model is asked, and how.

use std::{fmt::Display, ops::RangeInclusive, path::PathBuf, time::Duration};

use clap::{Args, ValueEnum, value_parser};
use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use runtime::{
    error::Failure,
    settings::{defaults, finite},
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::{
    batch_mode::BatchMode,
    budget::{Budget, Usage},
    dialect::Dialect,
    price::{Price, Prices},
};

/// The highest number of concurrent requests to a server, unless the user sets another.
pub const MAX_CONCURRENCY: usize = 512;

/// The highest limit on requests or tokens. No provider allows more.
const MAX_PER_MINUTE: u64 = 100_000_000_000;

/// The hosts and names of providers that are compatible with OpenAI for single requests, but have a different batch
/// API.
const OTHER_BATCH_APIS: [(&str, &str); 6] = [
    ("api.anthropic.com", "Anthropic"),
    ("api.mistral.ai", "Mistral"),
    ("api.together.ai", "Together"),
    ("api.together.xyz", "Together"),
    ("api.x.ai", "xAI"),
    ("generativelanguage.googleapis.com", "Gemini"),
];

/// The fields of a request that `--extra-body` can neither set nor remove.
const REQUIRED_FIELDS: [&str; 3] = ["model", "messages", "prompt"];
/// The fields of a request that `--extra-body` can remove with `null`, but cannot set.
const REMOVABLE_FIELDS: [&str; 4] = ["n", "seed", "stream", "response_format"];

/// Which API of the server to use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum Api {
    /// `/chat/completions`: the prompt is a message from a user.
    Chat,
    /// `/completions`: the model continues the prompt. For models without a chat template.
    Completion,
}

/// A value of `--llm-header`. It may hold a secret. It is validated here and not by clap, because clap would print an
/// invalid value in its error message.
#[derive(Clone)]
pub struct Header(String);

impl Header {
    /// Returns `None` if the text is no valid header.
    fn parse(&self) -> Option<(HeaderName, HeaderValue)> {
        let Self(text) = self;
        if !text.is_ascii() {
            return None;
        }

        let (name, value) = text.split_once(':')?;
        let name: HeaderName = name.trim().parse().ok()?;
        let mut value = HeaderValue::from_str(value.trim()).ok()?;
        value.set_sensitive(true);
        Some((name, value))
    }
}

impl From<String> for Header {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl std::fmt::Debug for Header {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("***")
    }
}

/// Settings of the client.
///
/// The API key is not one of them. It comes only from the environment, so that it never appears in a process list or
/// in run.json.
#[derive(Clone, Debug, Serialize, Deserialize, Args)]
#[command(next_help_heading = "The model")]
pub struct LlmSettings {
    /// Name of the model [default: the server's model, if it has only one]
    #[arg(long, value_name = "NAME")]
    pub model: Option<String>,
    /// Where requests go.
    #[command(flatten)]
    #[serde(flatten)]
    pub servers: ServerSettings,
    /// Whether this is a worker of a fleet. It waits out a used-up quota, and leaves its work to others during an outage.
    #[arg(skip)]
    #[serde(skip)]
    pub is_in_fleet: bool,
    /// Whether a closed port is an error at once. Otherwise it is taken for a server that is loading. `doctor` sets it.
    #[arg(skip)]
    #[serde(skip)]
    pub fails_at_closed_port: bool,
    /// Set if only the plan of a run names the model, for this role. Some servers answer under any name, so it must be listed.
    #[arg(skip)]
    #[serde(skip)]
    pub planned_for: Option<&'static str>,
    /// Set in a worker of a fleet, whose runs share its servers. Settings with the same number have the same servers.
    #[arg(skip)]
    #[serde(skip)]
    pub server_group: Option<usize>,
    /// How the model answers.
    #[command(flatten)]
    #[serde(flatten)]
    pub sampling: Sampling,
    /// Number of answers to ask for in one request. Their inputs become one list. A server that gives fewer is asked
    /// for the rest
    #[arg(long, value_name = "N", default_value_t = 1, help_heading = "Sampling")]
    pub n: u32,
    /// Price of a million prompt tokens and of a million completion tokens, e.g. 0.15,0.6. Two more prices may follow:
    /// for cached prompt tokens [default: IN], and for those that are written to the cache [default: 1.25 times IN]
    #[arg(long, value_name = "IN,OUT", allow_hyphen_values = true, help_heading = "Cost")]
    pub price: Option<String>,
    /// When the work stops.
    #[command(flatten)]
    #[serde(flatten)]
    pub limits: SpendingLimits,
    /// How long requests for one function may wait for a server that works. Only `doctor` and tests set it.
    #[arg(skip)]
    #[serde(skip)]
    pub max_wait: Option<Duration>,
    /// The role that this model serves, such as the reviewer. `None` for the main model.
    #[arg(skip)]
    #[serde(skip)]
    pub role: Option<RoleOfModel>,
    /// Where the requests go, if they are sent in batches. Only `run` sets it.
    #[arg(skip)]
    #[serde(skip)]
    pub batch: Option<BatchMode>,
    /// Whether the process ends when a batch has no results yet.
    #[arg(skip)]
    #[serde(skip)]
    pub leaves_batches: bool,
    /// The dialect, if the plan of a run has it.
    #[arg(skip)]
    #[serde(skip)]
    pub dialect: Option<Dialect>,
    /// The folder in which a run remembers its batches and the dialect.
    #[arg(skip)]
    #[serde(skip)]
    pub state: Option<PathBuf>,
}

/// The servers of a model. A standing worker has its own.
#[derive(Clone, Debug, Serialize, Deserialize, Args)]
pub struct ServerSettings {
    /// Base URL of an OpenAI-compatible server, e.g. http://127.0.0.1:8000/v1. For several servers, repeat the flag or
    /// separate the URLs with commas
    #[arg(long, value_name = "URL", value_delimiter = ',', env = "OPENAI_BASE_URL", hide_env_values = true)]
    pub llm_url: Vec<String>,
    /// Additional header for each request, as 'NAME: VALUE'. Can be repeated. Values are never logged or stored. The
    /// variable CASE2CODE_LLM_HEADER keeps them out of the process list too
    #[arg(long, value_name = "HEADER")]
    #[serde(skip)]
    pub llm_header: Vec<Header>,
    /// Maximum number of concurrent requests to each server. With `auto`, the limit adapts to what each server can
    /// handle
    #[arg(long, value_name = "N", default_value = "auto", allow_negative_numbers = true)]
    pub concurrency: String,
    /// Maximum number of requests that this process sends per minute, to all servers of --llm-url together [default: no
    /// limit]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=MAX_PER_MINUTE))]
    pub requests_per_minute: Option<u64>,
    /// Maximum number of prompt and completion tokens that this process uses per minute, as the servers report them
    /// [default: no limit]
    #[arg(long, value_name = "N", value_parser = value_parser!(u64).range(1..=MAX_PER_MINUTE))]
    pub tokens_per_minute: Option<u64>,
    /// Timeout for connecting to a server, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 5, value_parser = value_parser!(u64).range(1..))]
    pub llm_connect_timeout: u64,
    /// Timeout for the first byte of an answer, in seconds. Most servers send it only when the answer is complete
    /// [default: that of --llm-timeout]
    #[arg(long, value_name = "SECONDS", value_parser = value_parser!(u64).range(1..))]
    pub llm_first_byte_timeout: Option<u64>,
    /// Timeout for a whole answer, in seconds, at most 540. The connection is then closed and the request is sent again.
    /// It grows with the token limit of a reasoning model
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    pub llm_timeout: u64,
    /// Folder that keeps every answer, so that the same request is never paid for twice. Several processes can share it
    #[arg(long, value_name = "DIR")]
    pub cache: Option<PathBuf>,
}

/// The settings that change a model's answers. Each field is part of a run's identity and of its plan.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Args)]
#[serde(default = "defaults")]
pub struct Sampling {
    /// Sampling temperature
    #[arg(long, value_name = "T", default_value_t = 0.2, value_parser = finite, allow_negative_numbers = true)]
    #[arg(help_heading = "Sampling")]
    pub temperature: f64,
    /// Nucleus sampling: share of the probability mass to sample from
    #[arg(long, value_name = "P", default_value_t = 0.95, value_parser = finite, help_heading = "Sampling")]
    pub top_p: f64,
    /// Maximum number of tokens in one answer. If reasoning uses them up while inputs are written, the limit rises to
    /// at most 16 times this
    #[arg(long, value_name = "N", default_value_t = 1024, help_heading = "Sampling")]
    pub max_tokens: u32,
    /// API of the server: chat completions, or plain completions for models without a chat template
    #[arg(long, value_enum, default_value_t = Api::Chat, help_heading = "Sampling")]
    pub api: Api,
    /// Text at which the model stops its answer. Can be repeated
    #[arg(long, value_name = "TEXT", help_heading = "Sampling")]
    pub stop: Vec<String>,
    /// Additional fields for the body of each request, as a JSON object, e.g. '{"top_k": 20}'. `null` removes a field
    #[arg(long, value_name = "JSON", help_heading = "Sampling")]
    pub extra_body: Option<String>,
}

/// The budget. On a fleet, only the coordinator has one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Args)]
pub struct SpendingLimits {
    /// Stop after this number of prompt and completion tokens. Answers to requests that are already sent are still
    /// used. Near the limit, `run` starts no further function, and finishes those in progress. It also counts the
    /// tokens of earlier processes with the same --out, and those of all workers and parts. A restart keeps the limit
    #[arg(long, value_name = "N", help_heading = "Cost")]
    pub max_tokens_total: Option<u64>,
    /// Stop at this cost, which is computed with --price. Works like --max-tokens-total
    #[arg(long, value_name = "COST", value_parser = finite, allow_negative_numbers = true, help_heading = "Cost")]
    pub max_cost: Option<f64>,
}

/// The job of a model other than the main one, such as reviewing.
#[derive(Clone, Debug)]
pub struct RoleOfModel {
    /// Its tokens are counted under this name.
    pub name: &'static str,
    /// The environment variable with the key for its servers.
    pub key_variable: &'static str,
}

/// The environment variable with the key for the main model's servers.
pub const KEY_VARIABLE: &str = "OPENAI_API_KEY";

impl LlmSettings {
    /// Checks what clap does not check.
    ///
    /// # Errors
    /// [`Failure::Usage`] with the name of the wrong flag.
    pub fn check(&self) -> Result<(), Failure> {
        self.fixed_concurrency()?;
        self.extra_fields()?;
        self.headers()?;

        check_range("temperature", self.sampling.temperature, 0.0..=100.0)?;
        check_range("top-p", self.sampling.top_p, 0.0..=1.0)?;
        check_range("max-tokens", self.sampling.max_tokens, 1..=u32::MAX)?;
        check_range("n", self.n, 1..=64)?;

        if self.servers.llm_timeout == 0 {
            return Err(Failure::Usage("--llm-timeout 0: must be at least 1".into()));
        }
        if self.sampling.stop.iter().any(String::is_empty) {
            return Err(Failure::Usage("--stop: an empty text would end every answer at once".into()));
        }
        Ok(())
    }

    /// Refuses `--batch` for a provider whose batch API is not that of OpenAI.
    pub(crate) fn check_batch_provider(&self) -> Result<(), Failure> {
        if self.batch != Some(BatchMode::Api) {
            return Ok(());
        }

        for url in self.servers.llm_url.iter().filter_map(|url| reqwest::Url::parse(url).ok()) {
            if let Some((_, name)) = OTHER_BATCH_APIS.iter().find(|(host, _)| url.host_str() == Some(host)) {
                return Err(Failure::Usage(format!(
                    "--batch: the batch API of {name} differs from OpenAI's, and is not supported; leave out --batch"
                )));
            }
        }
        Ok(())
    }

    /// Whether batches go to the folder of `--batch-dir`, so that no server is asked.
    pub(crate) fn has_batch_folder(&self) -> bool {
        matches!(self.batch, Some(BatchMode::Files(_)))
    }

    /// The name of the role, unless this is the main model.
    pub fn role_name(&self) -> Option<&'static str> {
        self.role.as_ref().map(|role| role.name)
    }

    /// The environment variable with the key for these servers.
    pub fn key_variable(&self) -> &'static str {
        self.role.as_ref().map_or(KEY_VARIABLE, |role| role.key_variable)
    }

    /// Adds the settings that change a model's answers to `identity`, the JSON object with all that decides a run's
    /// output.
    pub fn with_sampling(&self, mut identity: Value) -> Value {
        if let Some(fields) = identity.as_object_mut()
            && let Value::Object(sampling) = json!(self.sampling)
        {
            fields.extend(sampling);
        }
        identity
    }

    /// The number given with `--concurrency`, or `None` for `auto`.
    pub(crate) fn fixed_concurrency(&self) -> Result<Option<usize>, Failure> {
        let value = &self.servers.concurrency;
        if value == "auto" {
            return Ok(None);
        }

        match value.parse::<usize>() {
            Ok(number) if number > 0 => Ok(Some(number)),
            _ => Err(Failure::Usage(format!("--concurrency {value}: must be a number above 0, or `auto`"))),
        }
    }

    /// The highest number of requests that all servers together may get at once.
    pub fn max_in_flight(&self) -> usize {
        let per_server = self.fixed_concurrency().ok().flatten().unwrap_or(MAX_CONCURRENCY);
        let server_count = self.servers.llm_url.len().max(1);
        per_server.saturating_mul(server_count).min(usize::from(u16::MAX))
    }

    /// The budget with these limits. `before` is the usage of earlier processes.
    ///
    /// # Errors
    /// [`Failure::Usage`] for an invalid price or limit, and for a cost limit without a price.
    pub fn budget(&self, before: Usage) -> Result<Budget, Failure> {
        self.budget_at(self.price()?.into(), before)
    }

    /// Like [`Self::budget`], for several models.
    ///
    /// # Errors
    /// See [`Self::budget`].
    pub fn budget_at(&self, prices: Prices, before: Usage) -> Result<Budget, Failure> {
        if let Some(max_cost) = self.limits.max_cost {
            check_max_cost(max_cost, &prices)?;
        }
        Ok(Budget::new(prices, self.limits.max_tokens_total, self.limits.max_cost, before))
    }

    /// The value of `--price`, if there is one.
    ///
    /// # Errors
    /// [`Failure::Usage`] for an invalid price.
    pub fn price(&self) -> Result<Option<Price>, Failure> {
        self.price.as_deref().map(str::parse).transpose()
    }

    /// The price at which most requests are billed. A provider's batch API bills half of `--price`.
    ///
    /// # Errors
    /// See [`Self::price`].
    pub fn billed_price(&self) -> Result<Option<Price>, Failure> {
        let price = self.price()?;
        if self.batch == Some(BatchMode::Api) { Ok(price.map(Price::halved)) } else { Ok(price) }
    }

    /// The headers given with `--llm-header`.
    pub(crate) fn headers(&self) -> Result<HeaderMap, Failure> {
        let headers: Option<HeaderMap> = self.servers.llm_header.iter().map(Header::parse).collect();
        headers.ok_or_else(|| Failure::Usage("--llm-header: must be 'NAME: VALUE', in ASCII and on one line".into()))
    }

    /// The fields given with `--extra-body`.
    ///
    /// # Errors
    /// [`Failure::Usage`] if the value is no JSON object, or has a field that the program sets itself.
    pub fn extra_fields(&self) -> Result<Map<String, Value>, Failure> {
        let Some(text) = &self.sampling.extra_body else { return Ok(Map::new()) };
        let fields: Map<String, Value> = serde_json::from_str(text)
            .map_err(|error| Failure::Usage(format!("--extra-body: not a JSON object: {error}")))?;

        for name in REQUIRED_FIELDS.into_iter().chain(REMOVABLE_FIELDS) {
            let Some(value) = fields.get(name) else { continue };
            let is_allowed_removal = value.is_null() && REMOVABLE_FIELDS.contains(&name);
            if !is_allowed_removal {
                let message = format!("--extra-body: `{name}` cannot be set here, the program sets it itself");
                return Err(Failure::Usage(message));
            }
        }
        Ok(fields)
    }

    /// The fields that the user has removed from all requests, by setting them to `null` in `--extra-body`.
    pub(crate) fn removed_fields(&self) -> Result<Vec<String>, Failure> {
        let null_fields = self.extra_fields()?.into_iter().filter(|(_, value)| value.is_null());
        Ok(null_fields.map(|(name, _)| name).collect())
    }
}

/// Checks that the value of `--max-cost` is valid, and that each model has a price.
fn check_max_cost(limit: f64, prices: &Prices) -> Result<(), Failure> {
    if let Some((role, _)) = prices.of_roles.iter().find(|(_, price)| price.is_none()) {
        return Err(Failure::Usage(format!("--max-cost needs a price for each model: add --price IN,OUT to --{role}")));
    }
    if !limit.is_finite() || limit <= 0.0 {
        return Err(Failure::Usage(format!("--max-cost {limit}: must be a number above 0")));
    }
    if prices.main.is_none() {
        return Err(Failure::Usage("--max-cost needs --price IN,OUT, the price of a million tokens".into()));
    }
    Ok(())
}

/// Checks the value of a flag.
///
/// # Errors
/// [`Failure::Usage`] if it is out of range.
pub fn check_range<T: PartialOrd + Display>(flag: &str, value: T, range: RangeInclusive<T>) -> Result<(), Failure> {
    if range.contains(&value) {
        return Ok(());
    }
    Err(Failure::Usage(format!("--{flag} {value}: must be between {} and {}", range.start(), range.end())))
}

#[cfg(test)]
mod tests {
    use clap::{Command, FromArgMatches};

    use super::*;

    #[test]
    fn another_batch_api_is_refused() -> Result<(), clap::Error> {
        let matches = LlmSettings::augment_args(Command::new("run")).try_get_matches_from(["run"])?;
        let settings = LlmSettings::from_arg_matches(&matches)?;
        let check = |url: &str, batch| {
            let servers = ServerSettings { llm_url: vec![url.to_owned()], ..settings.servers.clone() };
            LlmSettings { servers, batch, ..settings.clone() }.check_batch_provider()
        };
        let refusal = check("https://api.together.xyz/v1", Some(BatchMode::Api));
        assert!(refusal.is_err_and(|failure| failure.to_string().contains("batch API of Together")));
        assert!(check("https://api.together.xyz/v1", None).is_ok());
        assert!(check("https://api.openai.com/v1", Some(BatchMode::Api)).is_ok());
        Ok(())
    }
}
