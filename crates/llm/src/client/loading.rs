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

use crate::{http::Endpoint, proxy, settings::LlmSettings};

const MAX_LOADING_TIME: Duration = Duration::from_secs(30 * 60);

/// If a port on this machine is still free after so long, and no server is starting, the URL is wrong.
const MAX_STARTING_TIME: Duration = Duration::from_secs(30);

/// The programs of servers. On a cold machine, they need minutes until they reserve their port.
const SERVERS: [&str; 4] = ["vllm", "sglang", "llama-server", "ollama"];
const USUAL_PORTS: [u16; 4] = [8000, 30000, 8080, 11434];

/// Returns when one of the servers is ready, or when none seems to be loading any more. Calls `on_wait` if it waits.
pub(super) async fn wait_while_loading(endpoints: &[Endpoint], settings: &LlmSettings, on_wait: impl Fn()) {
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
            on_wait();
            tracing::warn!("{sign}, so it may be loading its model; waiting up to {} s", max_wait.as_secs());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// How long to wait for a server, and why. `None` if it is not loading.
async fn sign_of_loading(endpoint: &Endpoint, settings: &LlmSettings) -> Option<(Duration, String)> {
    let error = endpoint.models().await.err()?;
    if error.is_unavailable() {
        // A proxy answers so if it cannot reach the server.
        let max_wait = if error.proxy.is_some() { MAX_STARTING_TIME } else { MAX_LOADING_TIME };
        return Some((max_wait, format!("the LLM server at {} answers 503 ({error})", endpoint.url)));
    }
    // A worker of a fleet ends and is started again. Until then, `status` shows why it cannot work.
    if !error.is_port_closed || error.proxy.is_some() || settings.is_in_fleet {
        return None;
    }
    let short_wait = MAX_STARTING_TIME.min(Duration::from_secs(settings.servers.llm_timeout));
    let max_wait = if is_free_local_port(&endpoint.url) { short_wait } else { MAX_LOADING_TIME };
    Some((max_wait, format!("the LLM server at {} refuses connections", endpoint.url)))
}

/// Whether the URL names a port of this machine that no process has reserved, or is about to.
fn is_free_local_port(url: &str) -> bool {
    let Ok(url) = reqwest::Url::parse(url) else { return false };
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, url.port_or_known_default().unwrap_or_default()));
    let is_reserved = || {
        let bound = TcpSocket::new_v4().and_then(|socket| socket.bind(address));
        bound.is_err_and(|error| error.kind() == std::io::ErrorKind::AddrInUse)
    };
    proxy::is_local(&url) && !is_reserved() && !command_lines().any(|line| is_starting_server(&line, address.port()))
}

/// The command lines of this machine's processes, with a zero after each word.
fn command_lines() -> impl Iterator<Item = String> {
    let processes = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.filter_map(|process| std::fs::read_to_string(process.path().join("cmdline")).ok())
}

/// Whether a command is told to listen on this port, or starts a known server on its usual one.
fn is_starting_server(command_line: &str, port: u16) -> bool {
    let words: Vec<&str> = command_line.split(['\0', '=']).collect();
    if let Some(at) = words.iter().position(|word| *word == "--port") {
        return words.get(at + 1).is_some_and(|word| word.parse() == Ok(port));
    }
    // Python comes first, and perhaps `-m` with a module.
    let mut programs = words.iter().take(3).filter_map(|word| word.rsplit('/').next()?.split('.').next());
    USUAL_PORTS.contains(&port) && programs.any(|program| SERVERS.contains(&program))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_starting_server_is_known_by_its_command() {
        let starts = |line: &str, port| is_starting_server(&line.replace(' ', "\0"), port);
        assert!(starts("/env/bin/python /env/bin/vllm serve model", 8000));
        assert!(starts("python3 -m sglang.launch_server", 30000));
        assert!(starts("apptainer exec image.sif engine --port=4711", 4711));
        assert!(!starts("vllm serve model --port 8001", 8000));
        assert!(!starts("vllm serve model", 8001));
        assert!(!starts("case2code run corpus --llm-url http://localhost:8000/v1 --out vllm", 8000));
    }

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
