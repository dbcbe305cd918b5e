//! Sends GET requests, and repeats them if that can help.

use std::{error::Error, sync::LazyLock, time::Duration};

use reqwest::{
    Client, RequestBuilder, Response, StatusCode,
    header::{self, HeaderMap, HeaderValue},
    redirect::Policy,
};
use runtime::backoff::Backoff;
use url::Url;

use crate::RemoteResult;

/// A connection has failed if nothing arrives on it for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
const MAX_REDIRECTS: usize = 10;
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(15);
/// A request waits at most this long for rate limits, in total.
const MAX_RATE_LIMIT_WAIT: Duration = Duration::from_secs(3600);

/// A token, and the only server that gets it.
#[derive(Clone, Copy)]
pub(crate) struct ServerToken<'a> {
    pub server: &'a Url,
    pub token: &'a HeaderValue,
}

/// Asks for a part of a file.
#[derive(Clone, Copy)]
pub(crate) struct RangeHeader<'a> {
    /// The value of the header, such as `bytes=0-99`.
    pub value: &'a str,
    /// The header is left out in requests to this server, and sent only to a server to which it redirects. If the first
    /// server saw the header, it might redirect to a signed link that is valid only for this range.
    pub hidden_from: Option<&'a Url>,
}

/// Counts the failures of one request, and pauses longer after each.
pub(crate) struct Retries {
    left: u32,
    backoff: Backoff,
    rate_limit_wait: Duration,
}

impl Retries {
    /// Retries for about 6 s. This is for the start of a command, when the user waits.
    pub fn few() -> Self {
        Self { left: 6, backoff: Backoff::new(FIRST_PAUSE, MAX_PAUSE), rate_limit_wait: Duration::ZERO }
    }

    /// Retries for about 2 minutes. This is for the middle of a run.
    pub fn many() -> Self {
        Self { left: 14, ..Self::few() }
    }

    /// Whether no retry is left.
    pub fn are_used_up(&self) -> bool {
        self.left == 0
    }

    /// Waits before the next attempt. If no attempt is left, it returns the problem as an error.
    pub async fn wait_after(&mut self, problem: String) -> RemoteResult<()> {
        if self.are_used_up() {
            return Err(problem);
        }

        let pause = self.backoff.next_pause();
        if pause >= Duration::from_secs(1) {
            tracing::warn!(problem, "a download has failed; trying again");
        }

        tokio::time::sleep(pause).await;
        self.left -= 1;
        Ok(())
    }

    /// Waits as long as the server asks, and at least for the usual pause. This uses up no attempt.
    async fn wait_after_rate_limit(&mut self, headers: &HeaderMap, has_token: bool) -> RemoteResult<()> {
        let requested = Duration::from_secs(seconds_to_wait(headers).unwrap_or(0));
        let pause = requested.max(self.backoff.next_pause()).min(MAX_RATE_LIMIT_WAIT);
        self.rate_limit_wait += pause;

        let hint = if has_token { "" } else { "; on the Hub, a token (HF_TOKEN) raises it" };
        if self.rate_limit_wait > MAX_RATE_LIMIT_WAIT {
            return Err(format!("the server's rate limit has held for an hour{hint}"));
        }

        tracing::warn!("the server's rate limit is reached, so the download waits {:.0} s{hint}", pause.as_secs_f64());
        tokio::time::sleep(pause).await;
        Ok(())
    }
}

/// Reads the 12 in `RateLimit: "resolvers";r=0;t=12`, or else the header `Retry-After`.
fn seconds_to_wait(headers: &HeaderMap) -> Option<u64> {
    let fields = header_text(headers, "ratelimit").split([';', ',']);
    let seconds = fields.filter_map(|field| field.trim().strip_prefix("t=")?.parse().ok()).max();

    seconds.or_else(|| header_text(headers, "retry-after").trim().parse().ok())
}

/// Returns the value of a header, or the empty text.
pub(crate) fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Describes an error by its host and its causes. The rest of its URL is left out, because it may be signed.
pub(crate) fn describe(error: reqwest::Error) -> String {
    let mut parts = Vec::from_iter(error.url().and_then(Url::host_str).map(str::to_owned));

    let error = error.without_url();
    let causes = std::iter::successors(Some(&error as &dyn Error), |error| (*error).source());
    parts.extend(causes.map(ToString::to_string));

    if runtime::tls::is_about_certificate(&error) {
        parts.push(runtime::tls::CERTIFICATE_ADVICE.to_owned());
    }
    parts.join(": ")
}

/// Returns the first response that is no redirect, no rate limit and no failure of the server.
pub(crate) async fn get(
    url: &Url,
    range: Option<RangeHeader<'_>>,
    login: Option<ServerToken<'_>>,
    retries: &mut Retries,
) -> RemoteResult<Response> {
    loop {
        let response = match follow_redirects(url.clone(), range, login).await? {
            Ok(response) => response,
            Err(error) => {
                retries.wait_after(describe(error)).await?;
                continue;
            }
        };

        // Once an account has reached the download limit of the Hugging Face Hub, retrying does not help, whatever
        // the status is.
        if header_text(response.headers(), "x-error-code") == "EgressLimitReached" {
            return Ok(response);
        }

        let status = response.status();
        if status == StatusCode::TOO_MANY_REQUESTS {
            retries.wait_after_rate_limit(response.headers(), login.is_some()).await?;
        } else if status.is_server_error() || status == StatusCode::REQUEST_TIMEOUT {
            let host = response.url().host_str().unwrap_or_default();
            retries.wait_after(format!("{host} answers {status}")).await?;
        } else {
            return Ok(response);
        }
    }
}

/// Follows redirects here instead of in the client, because each server gets other headers. The outer error is final,
/// while the inner error is worth another attempt.
async fn follow_redirects(
    mut url: Url,
    range: Option<RangeHeader<'_>>,
    login: Option<ServerToken<'_>>,
) -> RemoteResult<reqwest::Result<Response>> {
    for _ in 0..MAX_REDIRECTS {
        match build_request(&url, range, login)?.send().await {
            Ok(response) if response.status().is_redirection() => {
                let location = header_text(response.headers(), "location");
                url = url.join(location).map_err(|error| format!("a redirect is not valid: {error}"))?;
            }
            result => return Ok(result),
        }
    }
    Err("there are too many redirects".into())
}

fn build_request(url: &Url, range: Option<RangeHeader>, login: Option<ServerToken>) -> RemoteResult<RequestBuilder> {
    static CLIENT: LazyLock<RemoteResult<Client>> = LazyLock::new(build_client);
    let goes_to = |server: &Url| server.origin() == url.origin();

    let mut request = CLIENT.as_ref()?.get(url.clone()).header(header::ACCEPT_ENCODING, "identity");
    if let Some(range) = range
        && !range.hidden_from.is_some_and(goes_to)
    {
        request = request.header(header::RANGE, range.value);
    }
    if let Some(login) = login
        && goes_to(login.server)
    {
        request = request.header(header::AUTHORIZATION, login.token);
    }
    Ok(request)
}

fn build_client() -> RemoteResult<Client> {
    runtime::tls::use_ring();
    let authorities = runtime::tls::further_authorities().iter().flat_map(|der| reqwest::Certificate::from_der(der));

    Client::builder()
        .tls_certs_merge(authorities)
        .redirect(Policy::none())
        .connect_timeout(STALL_TIMEOUT)
        .read_timeout(STALL_TIMEOUT)
        .user_agent(concat!("case2code/", env!("CARGO_PKG_VERSION")))
        .build()
        .map_err(describe)
}
