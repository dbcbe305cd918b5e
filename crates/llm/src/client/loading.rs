//! Waits at the start for servers that are loading their model.
//!
//! llama.cpp answers 503 meanwhile. vLLM reserves its port first, and refuses connections until it is ready.

use std::{
    net::{Ipv4Addr, SocketAddr},
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use runtime::log_throttle::LogThrottle;
use tokio::net::TcpSocket;

use crate::{http::Endpoint, settings::LlmSettings};

const MAX_LOADING_TIME: Duration = Duration::from_secs(30 * 60);

/// vLLM needs about so long to reserve its port. If a port on this machine is still free then, the URL is wrong.
const MAX_STARTING_TIME: Duration = Duration::from_secs(30);

/// Returns when one of the servers is ready, or when none seems to be loading any more.
pub(super) async fn wait_while_loading(endpoints: &[Endpoint], settings: &LlmSettings) {
    let (started, throttle) = (Instant::now(), LogThrottle::default());
    loop {
        let signs = join_all(endpoints.iter().map(|endpoint| sign_of_loading(endpoint, settings))).await;
        let signs: Option<Vec<_>> = signs.into_iter().collect();
        let Some((max_wait, sign)) = signs.into_iter().flatten().max() else { return };
        let max_wait = max_wait.min(settings.max_wait.unwrap_or(max_wait));
        if started.elapsed() >= max_wait {
            return;
        }
        if throttle.allows(&sign) {
            tracing::warn!("{sign}, so it may be loading its model; waiting up to {} s", max_wait.as_secs());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// How long to wait for a server, and why. `None` if it is not loading.
async fn sign_of_loading(endpoint: &Endpoint, settings: &LlmSettings) -> Option<(Duration, String)> {
    let error = endpoint.models().await.err()?;
    if error.is_unavailable() {
        return Some((MAX_LOADING_TIME, "the LLM server answers 503".to_owned()));
    }
    // A worker of a fleet ends and is started again. Until then, `status` shows why it cannot work.
    if !error.is_port_closed || settings.waits_for_quota {
        return None;
    }
    let short_wait = MAX_STARTING_TIME.min(Duration::from_secs(settings.llm_timeout));
    let max_wait = if is_free_local_port(&endpoint.url) { short_wait } else { MAX_LOADING_TIME };
    Some((max_wait, format!("the LLM server at {} refuses connections", endpoint.url)))
}

/// Whether the URL names a port of this machine that no process has reserved.
fn is_free_local_port(url: &str) -> bool {
    let Ok(url) = reqwest::Url::parse(url) else { return false };
    let host = url.host_str().unwrap_or_default();
    let is_local = ["localhost", "[::1]", "0.0.0.0"].contains(&host) || host.starts_with("127.");
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, url.port_or_known_default().unwrap_or_default()));
    let is_reserved = || {
        let bound = TcpSocket::new_v4().and_then(|socket| socket.bind(address));
        bound.is_err_and(|error| error.kind() == std::io::ErrorKind::AddrInUse)
    };
    is_local && !is_reserved()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_an_unreserved_port_of_this_machine_is_free() -> std::io::Result<()> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        assert!(!is_free_local_port(&format!("http://localhost:{}/v1", socket.local_addr()?.port())));
        assert!(!is_free_local_port("http://gpu.example:8000/v1"));
        assert!(is_free_local_port("http://127.0.0.1:1/v1"));
        Ok(())
    }
}
