//! Sends one request to one server and classifies its failure.

use std::time::{Duration, Instant};

use queue::stage::StageError;
use reqwest::{Method, RequestBuilder, Response, header::RETRY_AFTER};
use runtime::error::Failure;
use serde_json::Value;

use super::{
    CallError,
    protocol::{Reply, Request},
};

/// Timeout for the list of models and for the server's metrics.
const INFO_TIMEOUT: Duration = Duration::from_secs(8);

/// Maximum size of a response. It is far more than a model writes, and still fits into a message for the broker.
const MAX_RESPONSE_BYTES: usize = 2 << 20;

/// How much of a server's error message appears in ours.
const MAX_SERVER_MESSAGE_CHARS: usize = 300;

/// How long a request may take, from its start.
#[derive(Clone, Copy)]
pub(super) struct Timeouts {
    pub connect: Duration,
    pub first_byte: Duration,
    pub answer: Duration,
}

/// One OpenAI-compatible server.
pub(super) struct Endpoint {
    /// The base URL, which includes `/v1`. It is also a label of metrics.
    pub url: String,
    api_key: Option<String>,
    http: reqwest::Client,
    first_byte_timeout: Duration,
}

/// Leaves out the API key.
impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Endpoint").field("url", &self.url).finish_non_exhaustive()
    }
}

/// Why a request got no answer.
#[derive(Debug, Default)]
pub(super) struct RequestError {
    /// The HTTP status, or 0 if the server sent none or if its answer is invalid.
    status: u16,
    /// What happened. It can become part of a record, so it contains nothing that the server said.
    description: String,
    /// The server's message, for logs and errors.
    server_message: String,
    /// How long the server wants the client to wait.
    pub retry_after: Option<Duration>,
}

impl RequestError {
    pub fn new(description: impl Into<String>) -> Self {
        Self { description: description.into(), ..Self::default() }
    }

    /// Whether the client sends too many requests.
    pub fn is_rate_limit(&self) -> bool {
        self.status == 429
    }

    /// Whether the server refuses the request. Otherwise it failed, did not answer in time, or sent no valid answer.
    pub fn is_refusal(&self) -> bool {
        matches!(self.status, 400..500) && !matches!(self.status, 408 | 409 | 425 | 429)
    }

    /// The error for a request that failed `times` times, while the server answered other requests.
    pub fn blamed_on_request(self, times: u32) -> CallError {
        if self.is_refusal() {
            return CallError::Refused(self.description);
        }
        CallError::Service(StageError::Failed(format!(
            "the LLM server answers other requests, but failed {times} times on this one: {}",
            self.description
        )))
    }
}

/// What happened, what the server said, and which settings to check.
impl std::fmt::Display for RequestError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.description)?;
        if !self.server_message.is_empty() {
            write!(f, " ({})", self.server_message)?;
        }
        match self.status {
            401..=403 => f.write_str(": check OPENAI_API_KEY"),
            _ if self.is_refusal() => f.write_str(
                ": check --llm-url, --model, --api, OPENAI_API_KEY, --max-tokens, --temperature, --top-p and --extra-body",
            ),
            _ => Ok(()),
        }
    }
}

/// Says what went wrong, without the URL, so that records do not depend on it.
impl From<reqwest::Error> for RequestError {
    fn from(error: reqwest::Error) -> Self {
        Self::new(match error {
            _ if error.is_timeout() => "timed out",
            _ if error.is_connect() => "connection failed",
            _ => "connection broken off",
        })
    }
}

impl Endpoint {
    /// An endpoint with this base URL.
    pub fn new(url: &str, api_key: Option<String>, timeouts: Timeouts) -> Result<Self, Failure> {
        let parsed = reqwest::Url::parse(url).ok().filter(|url| url.scheme().starts_with("http"));
        let Some(host) = parsed.as_ref().and_then(reqwest::Url::host_str) else {
            return Err(Failure::Usage(format!("--llm-url {url}: not a URL like http://127.0.0.1:8000/v1")));
        };
        runtime::tls::use_ring();
        let mut http = reqwest::Client::builder()
            .http1_only()
            .tcp_nodelay(true)
            .connect_timeout(timeouts.connect)
            .timeout(timeouts.answer);
        // A proxy from the environment cannot reach servers on this machine.
        if ["localhost", "127.0.0.1", "[::1]"].contains(&host) {
            http = http.no_proxy();
        }
        let http = http.build().map_err(anyhow::Error::from)?;
        Ok(Self { url: url.trim_end_matches('/').to_owned(), api_key, http, first_byte_timeout: timeouts.first_byte })
    }

    /// The names of the server's models, or `None` if it has no list of them.
    pub async fn models(&self) -> Result<Option<Vec<String>>, RequestError> {
        let response = self.request(Method::GET, "/models").timeout(INFO_TIMEOUT).send().await?;
        let models = match Self::read_json(response).await {
            Err(error) if matches!(error.status, 404 | 405) => return Ok(None),
            models => models?,
        };
        let models = models["data"].as_array().ok_or_else(|| RequestError::new("it is not OpenAI-compatible"))?;
        Ok(Some(models.iter().filter_map(|model| model["id"].as_str()).map(str::to_owned).collect()))
    }

    /// Sends a request once. If the caller drops the future, the connection is closed, and a server such as vLLM stops
    /// generating. Also returns the time until the first byte of the answer.
    pub async fn send(&self, request: &Request) -> Result<(Reply, Duration), RequestError> {
        let sent = Instant::now();
        let response = self.request(Method::POST, request.path()).json(&request.body).send();
        let response = tokio::time::timeout(self.first_byte_timeout, response).await;
        let first_byte = sent.elapsed();
        let body = Self::read_json(response.map_err(|_| RequestError::new("timed out"))??).await?;
        Ok((Reply::read(&body).ok_or_else(|| invalid_answer(&body.to_string()))?, first_byte))
    }

    /// The number of requests in the server's queue, including those of other clients. `None` if the server does not
    /// report it.
    ///
    /// vLLM reports it in its Prometheus metrics as `vllm:num_requests_waiting`, on one line for each engine.
    pub async fn queue_length(&self) -> Result<Option<usize>, RequestError> {
        // vLLM serves its metrics at /metrics, not at /v1/metrics.
        let root = self.url.strip_suffix("/v1").unwrap_or(&self.url);
        let response = self.http.get(format!("{root}/metrics")).timeout(INFO_TIMEOUT).send().await?;
        if response.status().is_server_error() {
            return Err(RequestError::new("it is busy or restarting"));
        }
        let metrics = read_body(response).await?;
        let is_queue_length = |line: &&str| {
            line.strip_prefix("vllm:num_requests_waiting").is_some_and(|rest| rest.starts_with(['{', ' ']))
        };
        let lengths = metrics.lines().filter(is_queue_length).filter_map(|line| line.rsplit(' ').next()?.parse().ok());
        Ok(lengths.reduce(|sum: f64, length| sum + length).map(|sum| sum as usize))
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.url));
        match &self.api_key {
            Some(key) => request.bearer_auth(key),
            None => request,
        }
    }

    /// Reads a response, which must be JSON.
    async fn read_json(response: Response) -> Result<Value, RequestError> {
        let status = response.status().as_u16();
        let retry_after = retry_after(&response);
        if response.status().is_success() {
            let body = read_body(response).await?;
            return serde_json::from_str(&body).map_err(|_| invalid_answer(&body));
        }
        let what = match status {
            429 => "limits the rate of requests",
            400..500 => "refused the request",
            _ => "failed",
        };
        Err(RequestError {
            status,
            description: format!("the LLM server {what} (HTTP {status})"),
            server_message: shortened(&read_body(response).await.unwrap_or_default()),
            retry_after,
        })
    }
}

fn invalid_answer(body: &str) -> RequestError {
    RequestError { server_message: shortened(body), ..RequestError::new("the LLM server sent no valid answer") }
}

fn shortened(message: &str) -> String {
    message.chars().take(MAX_SERVER_MESSAGE_CHARS).collect()
}

async fn read_body(mut response: Response) -> Result<String, RequestError> {
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_RESPONSE_BYTES {
            return Err(RequestError::new("the answer is too long"));
        }
    }
    // The token limit can cut an answer within a character.
    Ok(String::from_utf8_lossy(&body).into_owned())
}

/// Maximum pause that a server can ask for. Some ask for days when a quota is used up, but a new key may help earlier.
const MAX_RETRY_AFTER: Duration = Duration::from_secs(300);

/// The pause in the header `Retry-After`, if it is a number of seconds. LLM servers do not send dates.
fn retry_after(response: &Response) -> Option<Duration> {
    let seconds: f64 = response.headers().get(RETRY_AFTER)?.to_str().ok()?.trim().parse().ok()?;
    Duration::try_from_secs_f64(seconds).ok().map(|pause| pause.min(MAX_RETRY_AFTER))
}
