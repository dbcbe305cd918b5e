//! Makes endpoints from the settings: reads their URLs and keys, and builds their HTTP clients.
//!
//! A *login* is the `user:password@` part of a URL.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use parking_lot::Mutex;
use reqwest::{
    Certificate, Url,
    header::{AUTHORIZATION, HeaderMap},
};
use runtime::{error::Failure, timers};

use super::{Endpoint, Timeouts, secrets::EndpointSecrets};
use crate::{
    proxy,
    rate_limiter::RateLimiter,
    settings::{KEY_VARIABLE, LlmSettings, ServerSettings},
    traffic::Traffic,
};

impl Endpoint {
    /// Returns the servers of these settings. There are none if the requests are written to a folder as batch files,
    /// instead of being sent to a server.
    pub fn all_of(settings: &LlmSettings) -> Result<Vec<Self>, Failure> {
        let key_variable = settings.key_variable();
        let api_key = key_in(key_variable);
        let timeouts = timeouts_of(&settings.servers);
        let headers = settings.headers()?;
        let rate_limiter = RateLimiter::of(&settings.servers);
        if settings.has_batch_folder() {
            return Ok(Vec::new());
        }

        let mut endpoints = Vec::new();
        for url in &settings.servers.llm_url {
            let endpoint = Self::new(url, api_key.clone(), headers.clone(), timeouts)?;
            endpoints.push(Self { key_variable, rate_limiter: Arc::clone(&rate_limiter), ..endpoint });
        }
        Ok(endpoints)
    }

    /// Returns an endpoint for one value of `--llm-url`, without a rate limit.
    pub(super) fn new(
        given_url: &str,
        api_key: Option<String>,
        headers: HeaderMap,
        timeouts: Timeouts,
    ) -> Result<Self, Failure> {
        let (before_query, query) = given_url.split_at(given_url.find('?').unwrap_or(given_url.len()));
        // Users paste the whole URL of a request, because Azure's portal shows it.
        let base_url = before_query.trim_end_matches('/').trim_end_matches("/chat/completions");
        let parsed_url = parse_base_url(base_url, query)?;

        // The user's own header replaces the key.
        let api_key = if headers.contains_key(AUTHORIZATION) { None } else { api_key };
        let secrets = EndpointSecrets::new(api_key.as_deref(), &parsed_url, &headers, query);

        Ok(Self {
            url: without_login(base_url, &parsed_url),
            url_with_login: base_url.to_owned(),
            query: query.to_owned(),
            api_key,
            key_variable: KEY_VARIABLE,
            secrets,
            proxy: proxy::address_for(&parsed_url),
            http: http_client(&parsed_url, headers, timeouts).map_err(anyhow::Error::from)?,
            timeouts,
            traffic: Arc::new(Mutex::new(Traffic::new(Instant::now()))),
            rate_limiter: Arc::default(),
            paused_until: Instant::now().into(),
            is_out_of_quota: false.into(),
            has_limited_rate: false.into(),
        })
    }

    /// Returns an endpoint with the same server and connections, but without what one client has learnt about the
    /// server.
    pub fn for_another_client(&self) -> Self {
        Self {
            url: self.url.clone(),
            url_with_login: self.url_with_login.clone(),
            query: self.query.clone(),
            api_key: self.api_key.clone(),
            key_variable: self.key_variable,
            secrets: self.secrets.clone(),
            proxy: self.proxy.clone(),
            http: self.http.clone(),
            timeouts: self.timeouts,
            traffic: Arc::clone(&self.traffic),
            rate_limiter: Arc::clone(&self.rate_limiter),
            paused_until: Instant::now().into(),
            is_out_of_quota: false.into(),
            has_limited_rate: false.into(),
        }
    }
}

/// Returns the key in an environment variable. A blank value counts as no key.
fn key_in(variable: &str) -> Option<String> {
    let value = std::env::var(variable).ok()?;
    let key = value.trim();
    if key.is_empty() { None } else { Some(key.to_owned()) }
}

fn timeouts_of(settings: &ServerSettings) -> Timeouts {
    let capped = |seconds| Duration::from_secs(seconds).min(timers::MAX_SERVER_WAIT.get());
    Timeouts {
        connect: capped(settings.llm_connect_timeout),
        first_byte: capped(settings.llm_first_byte_timeout.unwrap_or(settings.llm_timeout)),
        answer: capped(settings.llm_timeout),
    }
}

fn parse_base_url(base_url: &str, query: &str) -> Result<Url, Failure> {
    if let Ok(url) = Url::parse(base_url)
        && url.scheme().starts_with("http")
        && url.has_host()
        && !has_misread_login(&url, query)
    {
        return Ok(url);
    }

    // The message does not repeat the URL, because it may contain a password.
    let hint = "percent-encode the characters / ? # , @ in a password";
    Err(Failure::Usage(format!("--llm-url: not a URL like http://127.0.0.1:8000/v1; {hint}")))
}

/// Whether a `/`, `?` or `#` in the password has caused the URL parser to mistake the login for the host and port. For
/// example, `http://user:12/34@host` is read as the host `user` with the port 12.
fn has_misread_login(url: &Url, query: &str) -> bool {
    // An `@` in the value of a parameter, as in `?user=team@example.org`, ends no login.
    let names = query.split('&').filter_map(|parameter| parameter.split('=').next());
    let has_at_sign = names.chain([url.as_str()]).any(|text| text.contains('@'));
    has_at_sign && url.username().is_empty() && url.port().is_some()
}

/// Removes the user name and the password. A URL that has neither keeps the spelling that the user gave it.
fn without_login(base_url: &str, parsed_url: &Url) -> String {
    let mut public_url = parsed_url.clone();
    // These calls fail only for a URL without a host, which `parse_base_url` has refused.
    let _ = public_url.set_username("");
    let _ = public_url.set_password(None);

    if public_url == *parsed_url {
        return base_url.to_owned();
    }
    public_url.as_str().trim_end_matches('/').to_owned()
}

fn http_client(url: &Url, headers: HeaderMap, timeouts: Timeouts) -> reqwest::Result<reqwest::Client> {
    runtime::tls::use_ring();
    let authorities = runtime::tls::further_authorities().iter().flat_map(|der| Certificate::from_der(der));
    let mut builder = reqwest::Client::builder()
        .tls_certs_merge(authorities)
        .http1_only()
        .tcp_nodelay(true)
        .connect_timeout(timeouts.connect)
        .timeout(timeouts.answer);

    // A proxy from the environment cannot reach servers on this machine.
    if proxy::is_local(url) {
        builder = builder.no_proxy();
    }
    // A redirect would take the user's headers, which may hold secrets, to another host.
    if !headers.is_empty() {
        builder = builder.redirect(reqwest::redirect::Policy::none());
    }
    builder.default_headers(headers).build()
}
