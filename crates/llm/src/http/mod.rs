//! Sends one request to one server, which is called an [`Endpoint`].
//!
//! - `setup` makes endpoints from the settings.
//! - `response` reads a response, or turns it into an error.
//! - `secrets` keeps keys and passwords out of the messages of errors.
//! - `info` asks a server about its models and its load.
//!
//! Several LLM clients in one process can use the same server, and each has its own `Endpoint` for it.

mod info;
mod response;
mod secrets;
mod setup;

use std::{
    fmt,
    sync::{Arc, atomic::AtomicBool},
    time::{Duration, Instant},
};

use parking_lot::{Mutex, MutexGuard};
use reqwest::{Method, RequestBuilder, header::HeaderMap};
use runtime::timers;

pub(crate) use self::info::ListedModel;
use self::secrets::EndpointSecrets;
use crate::{
    error::RequestError,
    protocol::{Reply, Request},
    rate_limiter::{RateLimiter, Reservation},
    traffic::Traffic,
};

/// How long each part of a request may take, counted from the start of the request.
#[derive(Clone, Copy)]
struct Timeouts {
    connect: Duration,
    first_byte: Duration,
    answer: Duration,
}

/// One OpenAI-compatible server, as one client sees it.
pub(crate) struct Endpoint {
    /// The base URL, which includes `/v1`. It has no secrets, and appears in logs and metrics.
    pub url: String,
    /// The base URL as the user has given it, perhaps with a user name and a password.
    url_with_login: String,
    /// The query of the URL with its `?`, or an empty text. It may hold a key, so it is not part of `url`.
    query: String,
    api_key: Option<String>,
    /// The environment variable that the key comes from.
    key_variable: &'static str,
    secrets: EndpointSecrets,
    /// The address of the proxy through which the requests are sent.
    proxy: Option<String>,
    http: reqwest::Client,
    timeouts: Timeouts,

    // All clients of the server share these two fields.
    traffic: Arc<Mutex<Traffic>>,
    pub rate_limiter: Arc<RateLimiter>,

    // The remaining fields hold what one client has learnt about the server.
    /// The end of the pause that the server has asked for.
    paused_until: Mutex<Instant>,
    /// Whether the last response said that the quota is used up.
    pub is_out_of_quota: AtomicBool,
    /// Whether a request has ever met a rate limit.
    pub has_limited_rate: AtomicBool,
}

/// Shows only the URL, because other fields hold secrets.
impl fmt::Debug for Endpoint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Endpoint").field("url", &self.url).finish_non_exhaustive()
    }
}

impl Endpoint {
    /// Waits until the server's pause is over, and the user's limits allow a request.
    pub async fn reserve(&self, request: &Request) -> Reservation {
        loop {
            self.wait_out_pause().await;
            let reservation = self.rate_limiter.reserve(request).await;
            if self.pause_left().is_zero() {
                return reservation;
            }
        }
    }

    /// Sends a request once. Returns the reply, and the time until its first byte came.
    ///
    /// `adjust_timeout` is called with each configured timeout, and returns the timeout to use for this request. If the
    /// caller drops the future, the connection is closed, and a server such as vLLM stops generating.
    pub async fn send(
        &self,
        request: &Request,
        reservation: Reservation,
        adjust_timeout: impl Fn(Duration) -> Duration,
    ) -> Result<(Reply, Duration), RequestError> {
        let result = self.exchange(request, adjust_timeout).await;

        match &result {
            Ok((reply, _)) => {
                let used_tokens = || reply.usage(None, || request.estimated_tokens()).tokens();
                self.rate_limiter.settle(reservation, request, used_tokens);
                self.traffic().record_answer(Instant::now());
            }
            Err(error) => {
                self.rate_limiter.settle(reservation, request, || 0);
                self.traffic().record_error(Instant::now(), error);
            }
        }
        result
    }

    async fn exchange(
        &self,
        request: &Request,
        adjust_timeout: impl Fn(Duration) -> Duration,
    ) -> Result<(Reply, Duration), RequestError> {
        let sent_at = Instant::now();
        let post = self.request(Method::POST, request.path());
        let sending = post.timeout(adjust_timeout(self.timeouts.answer)).json(&request.body).send();

        let Ok(response) = tokio::time::timeout(adjust_timeout(self.timeouts.first_byte), sending).await else {
            return Err(self.explained(RequestError { is_timeout: true, ..RequestError::new("timed out") }));
        };
        let time_to_first_byte = sent_at.elapsed();
        let response = response.map_err(|error| self.explained(error.into()))?;

        let body = self.read_json(response).await?;
        let reply = Reply::read(&body).ok_or_else(|| self.invalid_answer(&body.to_string()))?;
        Ok((reply, time_to_first_byte))
    }

    /// Begins a request for a path below the base URL, with the key.
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.request_below(&self.url_with_login, method, path)
    }

    /// Begins a request about files or batches. At Azure, their paths are not below the URL of a deployment.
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

    /// A hash of the URL and of all else that may choose the server behind it: the login, the query, the key and the
    /// headers.
    pub fn identity(&self, headers: &HeaderMap) -> blake3::Hash {
        let mut headers = Vec::from_iter(headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes())));
        headers.sort_unstable();
        blake3::hash(format!("{:?}", (&self.url_with_login, &self.query, &self.api_key, headers)).as_bytes())
    }

    /// Locks and returns the record of the requests that the server has recently answered and refused.
    pub fn traffic(&self) -> MutexGuard<'_, Traffic> {
        self.traffic.lock()
    }

    /// How much is left of the pause that the server has asked for. No request is sent during that time.
    pub fn pause_left(&self) -> Duration {
        self.paused_until.lock().saturating_duration_since(Instant::now())
    }

    /// Returns when the pause that the server has asked for is over.
    pub async fn wait_out_pause(&self) {
        while !self.pause_left().is_zero() {
            tokio::time::sleep(self.pause_left()).await;
        }
    }

    /// Begins a pause, or makes the current one longer.
    fn pause(&self, duration: Duration) {
        let mut paused_until = self.paused_until.lock();
        let new_end = Instant::now() + duration.min(timers::MAX_RETRY_AFTER.get());
        *paused_until = new_end.max(*paused_until);
    }
}

#[cfg(test)]
mod tests {
    use axum::{Router, http::StatusCode, routing::get};

    use super::{info::INFO_TIMEOUT, *};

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
        assert!(proxy.models().await.expect_err("an outage").retry_after > Some(timers::MAX_RETRY_AFTER.get()));
        assert!(!proxy.pause_left().is_zero() && proxy.pause_left() <= timers::MAX_RETRY_AFTER.get());
    }
}
