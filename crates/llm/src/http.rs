//! Sends one request to one server.

use std::{
    sync::{Arc, atomic::AtomicBool},
    time::{Duration, Instant, SystemTime},
};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use parking_lot::{Mutex, MutexGuard};
use percent_encoding::percent_decode_str;
use reqwest::{
    Certificate, Method, RequestBuilder, Response,
    header::{AUTHORIZATION, HeaderMap},
};
use runtime::error::Failure;
use serde_json::Value;

use crate::{
    batch_mode::BatchMode,
    dialect::Dialect,
    error::{MAX_RETRY_AFTER, RequestError},
    protocol::{Reply, Request},
    proxy,
    rate_limiter::RateLimiter,
    settings::{KEY_VARIABLE, LlmSettings, MAX_WAIT},
    sync::lock,
    traffic::Traffic,
};

/// Timeout for the list of models and for the server's metrics.
const INFO_TIMEOUT: Duration = Duration::from_secs(8);

/// Maximum size of a response. It is far more than a model writes, and still fits into a message for the broker.
const MAX_RESPONSE_BYTES: usize = 2 << 20;

/// How much of a server's error message appears in ours.
const MAX_SERVER_MESSAGE_CHARS: usize = 300;

/// The metrics in which vLLM and SGLang report their queues, on one line for each engine.
const QUEUE_METRICS: [&str; 3] = ["vllm:num_requests_waiting", "sglang:num_queue_reqs", "sglang_num_queue_reqs"];

/// The metrics that grow while vLLM, SGLang and llama.cpp write answers.
const TOKEN_METRICS: [&str; 3] =
    ["vllm:generation_tokens_total", "sglang:generation_tokens_total", "llamacpp:n_decode_total"];

/// How long a request may take, from its start.
#[derive(Clone, Copy)]
struct Timeouts {
    connect: Duration,
    first_byte: Duration,
    answer: Duration,
}

/// An entry in a server's list of models.
#[derive(Debug)]
pub(crate) struct ListedModel {
    pub name: String,
    /// The number of tokens in its context. vLLM and SGLang say it.
    pub context: Option<u64>,
}

/// One OpenAI-compatible server.
pub(crate) struct Endpoint {
    /// The base URL, which includes `/v1`. It is also a label of metrics.
    pub url: String,
    /// The same with the user and the password, if it has them.
    url_with_login: String,
    /// The end of the pause that the server has asked for.
    paused_until: Mutex<Instant>,
    /// The query with its `?`, or nothing. It may hold a key, so it is not part of `url`.
    query: String,
    /// Texts that are masked in the server's messages, the longest first.
    secrets: Vec<String>,
    dialect: Mutex<Dialect>,
    /// Locked during the trials, so that they are made once.
    pub is_dialect_known: tokio::sync::Mutex<bool>,
    /// Whether the last response said so.
    pub is_out_of_quota: AtomicBool,
    pub has_limited_rate: AtomicBool,
    /// All clients of the server share it.
    traffic: Arc<Mutex<Traffic>>,
    pub rate_limiter: Arc<RateLimiter>,
    api_key: Option<String>,
    /// The environment variable that the key comes from.
    key_variable: &'static str,
    /// The address of the proxy that its requests pass.
    proxy: Option<String>,
    http: reqwest::Client,
    timeouts: Timeouts,
}

/// Leaves out the API key.
impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Endpoint").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Endpoint {
    /// The servers of these settings. There are none if batches go to a folder.
    pub fn all_of(settings: &LlmSettings) -> Result<Vec<Self>, Failure> {
        let key_variable = settings.key_variable();
        let key = std::env::var(key_variable).ok().map(|key| key.trim().to_owned()).filter(|key| !key.is_empty());
        let timeout = |seconds| Duration::from_secs(seconds).min(MAX_WAIT);
        let timeouts = Timeouts {
            connect: timeout(settings.servers.llm_connect_timeout),
            first_byte: timeout(settings.servers.llm_first_byte_timeout.unwrap_or(settings.servers.llm_timeout)),
            answer: timeout(settings.servers.llm_timeout),
        };
        let headers = settings.headers()?;
        let has_server = !matches!(settings.batch, Some(BatchMode::Files(_)));
        let urls = settings.servers.llm_url.iter().filter(|_| has_server);
        let rate_limiter = RateLimiter::of(&settings.servers);
        let endpoint = |url: &String| {
            let endpoint = Self::new(url, key.clone(), headers.clone(), timeouts)?;
            Ok(Self { key_variable, rate_limiter: Arc::clone(&rate_limiter), ..endpoint })
        };
        urls.map(endpoint).collect()
    }

    /// The same server and connections, without what one client has learnt about it.
    pub fn for_another_client(&self) -> Self {
        Self {
            url: self.url.clone(),
            url_with_login: self.url_with_login.clone(),
            paused_until: Instant::now().into(),
            query: self.query.clone(),
            secrets: self.secrets.clone(),
            dialect: Mutex::default(),
            is_dialect_known: false.into(),
            is_out_of_quota: false.into(),
            has_limited_rate: false.into(),
            traffic: Arc::clone(&self.traffic),
            rate_limiter: Arc::clone(&self.rate_limiter),
            api_key: self.api_key.clone(),
            key_variable: self.key_variable,
            proxy: self.proxy.clone(),
            http: self.http.clone(),
            timeouts: self.timeouts,
        }
    }

    /// An endpoint with this base URL.
    fn new(url: &str, api_key: Option<String>, headers: HeaderMap, timeouts: Timeouts) -> Result<Self, Failure> {
        let (url, query) = url.split_at(url.find('?').unwrap_or(url.len()));
        // Azure's portal shows the whole URL of a request.
        let url = url.trim_end_matches('/').trim_end_matches("/chat/completions");
        let parsed = reqwest::Url::parse(url).ok().filter(|url| url.scheme().starts_with("http") && url.has_host());
        // With a `/`, `?` or `#` in the password, a part of it would pass for the address.
        let has_stray_login = |url: &reqwest::Url| {
            url.port().is_some() && url.username().is_empty() && (url.as_str().contains('@') || query.contains('@'))
        };
        // The message does not repeat the text, which may be a part of a password.
        let Some(parsed) = parsed.filter(|url| !has_stray_login(url)) else {
            let hint = "percent-encode the characters / ? # , @ in a password";
            return Err(Failure::Usage(format!("--llm-url: not a URL like http://127.0.0.1:8000/v1; {hint}")));
        };
        runtime::tls::use_ring();
        let authorities = runtime::tls::further_authorities().iter().flat_map(|der| Certificate::from_der(der));
        let mut http = reqwest::Client::builder()
            .tls_certs_merge(authorities)
            .http1_only()
            .tcp_nodelay(true)
            .connect_timeout(timeouts.connect)
            .timeout(timeouts.answer);
        // A proxy from the environment cannot reach servers on this machine.
        if proxy::is_local(&parsed) {
            http = http.no_proxy();
        }
        // A redirect would take the headers to another host.
        if !headers.is_empty() {
            http = http.redirect(reqwest::redirect::Policy::none());
        }
        let api_key = api_key.filter(|_| !headers.contains_key(AUTHORIZATION));
        let mut public = parsed.clone();
        let _ = (public.set_username(""), public.set_password(None)); // only a URL without a host refuses this
        let secrets = secrets(api_key.iter().cloned().chain(login_secrets(&parsed)), &headers, query);
        Ok(Self {
            url: if public == parsed { url } else { public.as_str().trim_end_matches('/') }.to_owned(),
            url_with_login: url.to_owned(),
            paused_until: Instant::now().into(),
            query: query.to_owned(),
            secrets,
            dialect: Mutex::default(),
            is_dialect_known: false.into(),
            is_out_of_quota: false.into(),
            has_limited_rate: false.into(),
            traffic: Arc::new(Traffic::new(Instant::now()).into()),
            rate_limiter: Arc::default(),
            api_key,
            key_variable: KEY_VARIABLE,
            proxy: proxy::address_for(&parsed),
            http: http.default_headers(headers).build().map_err(anyhow::Error::from)?,
            timeouts,
        })
    }

    pub fn traffic(&self) -> MutexGuard<'_, Traffic> {
        lock(&self.traffic)
    }

    pub fn dialect(&self) -> Dialect {
        self.dialect.lock().clone()
    }

    pub fn set_dialect(&self, dialect: Dialect) {
        *self.dialect.lock() = dialect;
    }

    /// How much is left of the pause that the server has asked for. No request is sent during that time.
    pub fn pause_left(&self) -> Duration {
        self.paused_until.lock().saturating_duration_since(Instant::now())
    }

    /// Returns when that pause is over.
    pub async fn wait_out_pause(&self) {
        while !self.pause_left().is_zero() {
            tokio::time::sleep(self.pause_left()).await;
        }
    }

    /// Begins a pause, or makes it longer.
    pub(crate) fn pause(&self, time: Duration) {
        let mut until = self.paused_until.lock();
        *until = (Instant::now() + time.min(MAX_RETRY_AFTER)).max(*until);
    }

    /// The server's models, or `None` if it has no list of them.
    pub async fn models(&self) -> Result<Option<Vec<ListedModel>>, RequestError> {
        let response = self.request(Method::GET, "/models").timeout(INFO_TIMEOUT).send().await;
        let response = response.map_err(|error| self.explained(error.into()))?;
        let models = match self.read_json(response).await {
            Err(error) if matches!(error.status, 404 | 405) => return Ok(None),
            models => models?,
        };
        let models = models
            .get("data")
            .unwrap_or(&models)
            .as_array()
            .ok_or_else(|| RequestError::new("it is not OpenAI-compatible"))?;
        let read = |model: &Value| {
            Some(ListedModel { name: model["id"].as_str()?.to_owned(), context: model["max_model_len"].as_u64() })
        };
        Ok(Some(models.iter().filter_map(read).collect()))
    }

    /// The number of tokens in the context with which Ollama has loaded a model.
    pub async fn context_of_ollama(&self, model: &str) -> Option<u64> {
        let response = self.at_root("/api/ps").send().await.ok()?;
        let loaded = self.read_json(response).await.ok()?;
        let names = [model.to_owned(), format!("{model}:latest")];
        let own = loaded["models"].as_array()?.iter().find(|it| names.iter().any(|name| it["name"] == *name))?;
        own["context_length"].as_u64().filter(|tokens| *tokens > 0)
    }

    /// A request for a path beside `/v1`.
    fn at_root(&self, path: &str) -> RequestBuilder {
        let root = self.url_with_login.strip_suffix("/v1").unwrap_or(&self.url_with_login);
        self.http.get(format!("{root}{path}{}", self.query)).timeout(INFO_TIMEOUT)
    }

    /// Sends a request once. If the caller drops the future, the connection is closed, and a server such as vLLM stops
    /// generating. Also returns the time until the first byte of the answer. `stretch` changes the timeouts.
    pub async fn send(
        &self,
        request: &Request,
        stretch: impl Fn(Duration) -> Duration,
    ) -> Result<(Reply, Duration), RequestError> {
        let result = self.exchange(request, stretch).await;

        let used = |(reply, _): &(Reply, Duration)| reply.usage(None, || request.estimated_tokens()).tokens();
        self.rate_limiter.record(request, || result.as_ref().map_or(0, used));
        match &result {
            Ok(_) => self.traffic().record_answer(Instant::now()),
            Err(error) => self.traffic().record_error(Instant::now(), error),
        }
        result
    }

    async fn exchange(
        &self,
        request: &Request,
        stretch: impl Fn(Duration) -> Duration,
    ) -> Result<(Reply, Duration), RequestError> {
        let sent = Instant::now();
        let response = self
            .request(Method::POST, request.path())
            .timeout(stretch(self.timeouts.answer))
            .json(&request.body)
            .send();
        let response = tokio::time::timeout(stretch(self.timeouts.first_byte), response).await;
        let first_byte = sent.elapsed();
        let response = response
            .map_err(|_| self.explained(RequestError { is_timeout: true, ..RequestError::new("timed out") }))?;
        let body = self.read_json(response.map_err(|error| self.explained(error.into()))?).await?;
        Ok((Reply::read(&body).ok_or_else(|| self.invalid_answer(&body.to_string()))?, first_byte))
    }

    /// The number of requests in the server's queue, including those of other clients. `None` if the server does not
    /// report it.
    pub async fn queue_length(&self) -> Result<Option<usize>, RequestError> {
        self.sum_of(&QUEUE_METRICS).await
    }

    /// The number of tokens that the server has written for all its clients, if it reports that.
    pub async fn written_tokens(&self) -> Option<usize> {
        self.sum_of(&TOKEN_METRICS).await.ok()?
    }

    async fn sum_of(&self, names: &[&str]) -> Result<Option<usize>, RequestError> {
        self.wait_out_pause().await;
        let response = self.at_root("/metrics").send().await?;
        if response.status().is_server_error() {
            return Err(RequestError::new("it is busy or restarting"));
        }
        let metrics = read_body(response).await?;
        let is_wanted = |line: &&str| line.split_once(['{', ' ']).is_some_and(|(name, _)| names.contains(&name));
        let values = metrics.lines().filter(is_wanted).filter_map(|line| line.rsplit(' ').next()?.parse().ok());
        Ok(values.reduce(|sum: f64, value| sum + value).map(|sum| sum as usize))
    }

    /// A request for a path below the base URL, with the key.
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.request_below(&self.url_with_login, method, path)
    }

    /// The same for files and batches. At Azure, they belong to no deployment.
    pub fn batch_request(&self, method: Method, path: &str) -> RequestBuilder {
        match self.url_with_login.rsplit_once("/openai/deployments/") {
            Some((resource, _)) => self.request_below(&format!("{resource}/openai"), method, path),
            None => self.request(method, path),
        }
    }

    fn request_below(&self, base: &str, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, format!("{base}{path}{}", self.query));
        match &self.api_key {
            Some(key) => request.bearer_auth(key),
            None => request,
        }
    }

    /// Reads a response, which must be JSON.
    pub async fn read_json(&self, response: Response) -> Result<Value, RequestError> {
        if !response.status().is_success() {
            return Err(self.failure(response).await);
        }
        let body = read_body(response).await?;
        serde_json::from_str(&body).map_err(|_| self.invalid_answer(&body))
    }

    /// The error for a response whose status is no success.
    pub async fn failure(&self, response: Response) -> RequestError {
        let (status, retry_after) = (response.status().as_u16(), retry_after(&response));
        let body = read_body(response).await.unwrap_or_default();
        let error = RequestError::of_response(status, &body, retry_after);
        if let Some(pause) = retry_after.filter(|_| !error.is_out_of_quota) {
            self.pause(pause);
        }
        self.explained(RequestError { server_message: body, ..error })
    }

    /// Adds what the user must know about this server to an error, and takes the secrets out of it.
    fn explained(&self, error: RequestError) -> RequestError {
        RequestError {
            server_message: self.printable(&error.server_message),
            key_variable: Some(self.key_variable),
            lacks_key: self.api_key.is_none(),
            proxy: self.proxy.clone(),
            ..error
        }
    }

    fn invalid_answer(&self, body: &str) -> RequestError {
        let error = RequestError::new("the LLM server sent no valid answer");
        self.explained(RequestError { server_message: body.to_owned(), ..error })
    }

    /// The start of a server's message, on one line and without secrets, which some servers repeat.
    pub fn printable(&self, message: &str) -> String {
        // JSON can escape a character in several ways. This leaves one.
        let message =
            serde_json::from_str::<Value>(message).map_or_else(|_| message.to_owned(), |json| json.to_string());
        let masked = self.secrets.iter().fold(message, |message, secret| message.replace(secret, "***"));
        masked.replace(['\r', '\n'], " ").chars().take(MAX_SERVER_MESSAGE_CHARS).collect()
    }
}

/// The password of a URL, or its user if that is a token, and the header that is made of both.
fn login_secrets(url: &reqwest::Url) -> Vec<String> {
    let written = url.password().unwrap_or(url.username());
    let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
    let header = BASE64_STANDARD.encode(format!("{}:{}", decode(url.username()), decode(url.password().unwrap_or(""))));
    if written.is_empty() { Vec::new() } else { vec![written.to_owned(), decode(written), header] }
}

/// The keys and the values of the headers and the query, in the forms in which a server may repeat them.
fn secrets(keys: impl Iterator<Item = String>, headers: &HeaderMap, query: &str) -> Vec<String> {
    let in_query = query.split('&').filter_map(|pair| Some(pair.split_once('=')?.1));
    let in_headers = headers.values().filter_map(|value| value.to_str().ok());
    let mut secrets = Vec::new();
    for value in in_headers.chain(in_query).map(str::to_owned).chain(keys) {
        let without_scheme = value.rsplit(' ').next().unwrap_or(&value);
        secrets.extend([value.clone(), value.escape_debug().to_string(), without_scheme.to_owned()]);
    }
    // A placeholder such as `x` would mask parts of every word.
    secrets.retain(|secret| secret.len() > 3);
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
    secrets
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

/// The pause in the header `retry-after-ms`, or else in `Retry-After`, which may be a date.
fn retry_after(response: &Response) -> Option<Duration> {
    let header = |name| Some(response.headers().get(name)?.to_str().ok()?.trim());
    let number =
        |name, per_second: f64| Duration::try_from_secs_f64(header(name)?.parse::<f64>().ok()? / per_second).ok();
    let date = || httpdate::parse_http_date(header("retry-after")?).ok()?.duration_since(SystemTime::now()).ok();
    number("retry-after-ms", 1000.0).or_else(|| number("retry-after", 1.0)).or_else(date)
}

#[cfg(test)]
mod tests {
    use axum::{Router, http::StatusCode, routing::get};

    use super::*;

    #[tokio::test]
    async fn queue_lengths_and_pauses_are_read() {
        let metrics = "sglang:num_queue_reqs{a=\"b\"} 3.0\nsglang:num_queue_reqs_x 9\nvllm:num_requests_waiting 4\n";
        let pause = (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "2"), ("retry-after-ms", "1500")]);
        let app = Router::new().route("/metrics", get(metrics)).route("/v1/models", get(pause));
        let date = (StatusCode::SERVICE_UNAVAILABLE, [("retry-after", "Wed, 01 Jan 2200 00:00:00 GMT")]);
        let app = app.route("/proxy/models", get(date));
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}/v1", listener.local_addr().expect("it is bound"));
        tokio::spawn(async move { axum::serve(listener, app).await });
        let timeouts = Timeouts { connect: INFO_TIMEOUT, first_byte: INFO_TIMEOUT, answer: INFO_TIMEOUT };
        let endpoint = Endpoint::new(&url, None, HeaderMap::new(), timeouts).expect("a URL");
        assert_eq!(endpoint.queue_length().await.expect("metrics"), Some(7));
        assert_eq!(endpoint.models().await.expect_err("a rate limit").retry_after, Some(Duration::from_millis(1500)));

        let proxy = Endpoint::new(&url.replace("/v1", "/proxy"), None, HeaderMap::new(), timeouts).expect("a URL");
        assert!(proxy.models().await.expect_err("an outage").retry_after > Some(MAX_RETRY_AFTER));
        assert!(!proxy.pause_left().is_zero() && proxy.pause_left() <= MAX_RETRY_AFTER);
    }
}
