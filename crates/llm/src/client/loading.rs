//! Waits at the start for servers that are loading their model.
//!
//! llama.cpp answers 503 while it loads. vLLM refuses connections until it is ready, which looks the same as a wrong URL.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use runtime::{human, log_throttle::LogThrottle, timers};

use crate::{http::Endpoint, settings::LlmSettings};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Returns as soon as one server does not seem to be loading, or when the wait has lasted too long. Calls `on_wait`
/// each time that it tells the user about the wait.
pub(super) async fn wait_while_loading(endpoints: &[Endpoint], settings: &LlmSettings, on_wait: impl Fn()) {
    let max_wait = timers::MAX_LOADING_TIME.get().min(settings.max_wait.unwrap_or(Duration::MAX));
    let started = Instant::now();
    let throttle = LogThrottle::default();

    while let Some(sign) = sign_that_all_are_loading(endpoints, settings).await
        && started.elapsed() < max_wait
    {
        if throttle.allows(&sign) {
            on_wait();
            tracing::warn!(
                "{sign}, so it may be loading its model; waiting up to {}. If no server is starting there, check --llm-url",
                human::duration(max_wait)
            );
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// If every server seems to be loading, describes what the first one does.
async fn sign_that_all_are_loading(endpoints: &[Endpoint], settings: &LlmSettings) -> Option<String> {
    let signs = join_all(endpoints.iter().map(|endpoint| sign_of_loading(endpoint, settings))).await;
    signs.into_iter().collect::<Option<Vec<String>>>()?.into_iter().next()
}

async fn sign_of_loading(endpoint: &Endpoint, settings: &LlmSettings) -> Option<String> {
    let error = endpoint.models().await.err()?;
    if error.is_unavailable() {
        return Some(format!("the LLM server at {} answers 503 ({error})", endpoint.url));
    }

    // A worker of a fleet does not wait. It exits and is restarted. Until then, the command `status` shows why the
    // worker cannot work.
    let may_wait = !settings.is_in_fleet && !settings.fails_at_closed_port;
    let server_refuses_connections = error.is_port_closed && error.proxy.is_none();
    (server_refuses_connections && may_wait).then(|| format!("the LLM server at {} refuses connections", endpoint.url))
}
