//! Sends GET requests, and repeats them if that can help.

use std::{error::Error, sync::LazyLock, time::Duration};

use reqwest::{
    Client, Response, StatusCode,
    header::{self, HeaderMap, HeaderValue},
    redirect::Policy,
};
use url::Url;

use crate::Outcome;

/// A connection on which nothing arrives for this long has failed.
const STALL: Duration = Duration::from_secs(30);
const MAX_REDIRECTS: usize = 10;
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(15);
/// Rate limits are waited for up to this long in a row.
const MAX_LIMITED: Duration = Duration::from_secs(3600);

/// A token, and the only server that gets it.
pub(crate) type Login<'a> = Option<(&'a Url, &'a HeaderValue)>;

/// A part of a file.
#[derive(Clone, Copy)]
pub(crate) struct Wanted<'a> {
    /// The value of the header.
    pub range: &'a str,
    /// This server is asked for the whole file, because it may sign a link for only the range that it is asked for.
    pub not_from: Option<&'a Url>,
}

/// Counts the failures of one request.
pub(crate) struct Retries {
    left: u32,
    pause: Duration,
    limited: Duration,
}

impl Retries {
    /// For the start of a command, when the user waits: about 6 s.
    pub fn few() -> Self {
        Self { left: 6, pause: FIRST_PAUSE, limited: Duration::ZERO }
    }

    /// For the middle of a run: about 2 minutes.
    pub fn many() -> Self {
        Self { left: 14, ..Self::few() }
    }

    /// Whether the server has failed every time.
    pub fn are_used_up(&self) -> bool {
        self.left == 0
    }

    /// Waits before the next attempt, or returns the problem if there is none left.
    pub async fn after(&mut self, problem: String) -> Outcome<()> {
        if self.left == 0 {
            return Err(problem);
        }
        if self.pause >= Duration::from_secs(1) {
            tracing::warn!(problem, "a download has failed; trying again");
        }
        tokio::time::sleep(self.pause).await;
        (self.left, self.pause) = (self.left - 1, (2 * self.pause).min(MAX_PAUSE));
        Ok(())
    }

    async fn after_rate_limit(&mut self, headers: &HeaderMap, has_token: bool) -> Outcome<()> {
        self.pause = (2 * self.pause).min(MAX_PAUSE);
        let pause = seconds_to_wait(headers).map_or(self.pause, Duration::from_secs).max(self.pause).min(MAX_LIMITED);
        self.limited += pause;
        let hint = if has_token { "" } else { "; on the Hub, a token (HF_TOKEN) raises it" };
        if self.limited > MAX_LIMITED {
            return Err(format!("the server's rate limit has held for an hour{hint}"));
        }
        tracing::warn!("the server's rate limit is reached, so the download waits {:.0} s{hint}", pause.as_secs_f64());
        tokio::time::sleep(pause).await;
        Ok(())
    }
}

/// Reads `RateLimit: "resolvers";r=0;t=12`, or else `Retry-After`.
fn seconds_to_wait(headers: &HeaderMap) -> Option<u64> {
    let fields = text(headers, "ratelimit").split([';', ',']);
    let seconds = fields.filter_map(|field| field.trim().strip_prefix("t=")?.parse().ok()).max();
    seconds.or_else(|| text(headers, "retry-after").trim().parse().ok())
}

/// The value of a header, or the empty text.
pub(crate) fn text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Describes an error without its URL, which may be signed.
pub(crate) fn describe(error: reqwest::Error) -> String {
    let host = error.url().and_then(Url::host_str).map(|host| format!("{host}: ")).unwrap_or_default();
    let error = error.without_url();
    let causes = std::iter::successors(Some(&error as &dyn Error), |error| (*error).source());
    let advice = runtime::tls::is_about_certificate(&error).then(|| runtime::tls::CERTIFICATE_ADVICE.to_owned());
    host + &causes.map(ToString::to_string).chain(advice).collect::<Vec<_>>().join(": ")
}

/// Returns the first response that is no redirect, no rate limit and no failure of the server.
pub(crate) async fn get(
    url: &Url,
    range: Option<Wanted<'_>>,
    login: Login<'_>,
    retries: &mut Retries,
) -> Outcome<Response> {
    loop {
        match follow(url.clone(), range, login).await? {
            Err(error) => retries.after(describe(error)).await?,
            Ok(response) if text(response.headers(), "x-error-code") == "EgressLimitReached" => return Ok(response),
            Ok(response) => match response.status() {
                StatusCode::TOO_MANY_REQUESTS => retries.after_rate_limit(response.headers(), login.is_some()).await?,
                status if status.is_server_error() || status == StatusCode::REQUEST_TIMEOUT => {
                    retries
                        .after(format!("{} answers {status}", response.url().host_str().unwrap_or_default()))
                        .await?;
                }
                _ => return Ok(response),
            },
        }
    }
}

async fn follow(mut url: Url, range: Option<Wanted<'_>>, login: Login<'_>) -> Outcome<reqwest::Result<Response>> {
    static CLIENT: LazyLock<Outcome<Client>> = LazyLock::new(|| {
        runtime::tls::use_ring();
        let authorities =
            runtime::tls::further_authorities().iter().flat_map(|der| reqwest::Certificate::from_der(der));
        let builder = Client::builder()
            .tls_certs_merge(authorities)
            .redirect(Policy::none())
            .connect_timeout(STALL)
            .read_timeout(STALL);
        builder.user_agent(concat!("case2code/", env!("CARGO_PKG_VERSION"))).build().map_err(describe)
    });
    for _ in 0..MAX_REDIRECTS {
        let mut request = CLIENT.as_ref()?.get(url.clone()).header(header::ACCEPT_ENCODING, "identity");
        if let Some(wanted) = range.filter(|it| it.not_from.is_none_or(|server| server.origin() != url.origin())) {
            request = request.header(header::RANGE, wanted.range);
        }
        if let Some((_, token)) = login.filter(|(server, _)| server.origin() == url.origin()) {
            request = request.header(header::AUTHORIZATION, token);
        }
        match request.send().await {
            Ok(response) if response.status().is_redirection() => {
                url = url
                    .join(text(response.headers(), "location"))
                    .map_err(|error| format!("a redirect is not valid: {error}"))?;
            }
            result => return Ok(result),
        }
    }
    Err("there are too many redirects".into())
}
