//! Waits at the start for servers that are loading their model.
//!
//! llama.cpp answers 503 while it loads. vLLM reserves its port first, and refuses connections until it is ready.

use std::{
    fs,
    io::ErrorKind,
    net::{Ipv4Addr, SocketAddr},
    time::{Duration, Instant},
};

use futures_util::future::join_all;
use runtime::{log_throttle::LogThrottle, timers};
use tokio::net::TcpSocket;

use crate::{http::Endpoint, proxy, settings::LlmSettings};

/// If a port on this machine is still free after this time, and no server is starting, the URL is wrong.
const MAX_STARTING_TIME: Duration = Duration::from_secs(30);

/// The programs of known servers, and their usual ports. On a cold machine, they need minutes until they reserve a
/// port.
const SERVER_PROGRAMS: [&str; 4] = ["vllm", "sglang", "llama-server", "ollama"];
const USUAL_PORTS: [u16; 4] = [8000, 30000, 8080, 11434];

/// A reason to believe that a server is loading. Signs are ordered by how long they are worth waiting for.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct SignOfLoading {
    max_wait: Duration,
    description: String,
}

/// Returns as soon as one server does not seem to be loading, or when the wait has lasted too long. Calls `on_wait`
/// each time that it tells the user about the wait.
pub(super) async fn wait_while_loading(endpoints: &[Endpoint], settings: &LlmSettings, on_wait: impl Fn()) {
    let started = Instant::now();
    let throttle = LogThrottle::default();

    while let Some(sign) = sign_that_all_are_loading(endpoints, settings).await {
        let max_wait = sign.max_wait.min(settings.max_wait.unwrap_or(Duration::MAX));
        if started.elapsed() >= max_wait {
            return;
        }

        let description = sign.description;
        if throttle.allows(&description) {
            on_wait();
            tracing::warn!("{description}, so it may be loading its model; waiting up to {} s", max_wait.as_secs());
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

/// If every server seems to be loading, returns the sign that is worth the longest wait.
async fn sign_that_all_are_loading(endpoints: &[Endpoint], settings: &LlmSettings) -> Option<SignOfLoading> {
    let signs = join_all(endpoints.iter().map(|endpoint| sign_of_loading(endpoint, settings))).await;
    if signs.iter().any(Option::is_none) {
        return None;
    }
    signs.into_iter().flatten().max()
}

async fn sign_of_loading(endpoint: &Endpoint, settings: &LlmSettings) -> Option<SignOfLoading> {
    let Err(error) = endpoint.models().await else { return None };
    let has_proxy = error.proxy.is_some();

    if error.is_unavailable() {
        // A proxy also answers 503 if it cannot reach the server at all.
        let max_wait = if has_proxy { MAX_STARTING_TIME } else { timers::MAX_LOADING_TIME.get() };
        let description = format!("the LLM server at {} answers 503 ({error})", endpoint.url);
        return Some(SignOfLoading { max_wait, description });
    }

    let server_refuses_connections = error.is_port_closed && !has_proxy;
    // A worker of a fleet does not wait. It exits and is restarted. Until then, the command `status` shows why the
    // worker cannot work.
    if !server_refuses_connections || settings.is_in_fleet {
        return None;
    }

    let short_wait = MAX_STARTING_TIME.min(Duration::from_secs(settings.servers.llm_timeout));
    let max_wait = if is_free_local_port(&endpoint.url) { short_wait } else { timers::MAX_LOADING_TIME.get() };
    Some(SignOfLoading { max_wait, description: format!("the LLM server at {} refuses connections", endpoint.url) })
}

/// Whether the URL names a port of this machine that no process has reserved or is about to reserve.
fn is_free_local_port(url: &str) -> bool {
    let Ok(url) = reqwest::Url::parse(url) else { return false };
    let port = url.port_or_known_default().unwrap_or_default();
    if !proxy::is_local(&url) || is_reserved(port) {
        return false;
    }

    !command_lines().any(|line| is_starting_server(&line, port))
}

fn is_reserved(port: u16) -> bool {
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let bound = TcpSocket::new_v4().and_then(|socket| socket.bind(address));
    bound.is_err_and(|error| error.kind() == ErrorKind::AddrInUse)
}

/// The readable command lines of this machine's processes. Each word is followed by a zero byte.
fn command_lines() -> impl Iterator<Item = String> {
    let processes = fs::read_dir("/proc").into_iter().flatten().filter_map(Result::ok);
    processes.filter_map(|process| fs::read_to_string(process.path().join("cmdline")).ok())
}

/// Whether a command line probably starts a server on `port`. If it has the flag `--port`, the flag's value decides.
/// Otherwise the program must be a known server, and `port` must be one of the usual ports.
fn is_starting_server(command_line: &str, port: u16) -> bool {
    let words: Vec<&str> = command_line.split(['\0', '=']).collect();
    if let Some(flag_index) = words.iter().position(|word| *word == "--port") {
        return words.get(flag_index + 1).is_some_and(|value| value.parse() == Ok(port));
    }

    // The server's name is at most the third word, as in `python -m sglang.launch_server`.
    let mut programs = words.iter().take(3).filter_map(|word| program_name(word));
    USUAL_PORTS.contains(&port) && programs.any(|program| SERVER_PROGRAMS.contains(&program))
}

/// Returns `vllm` for `/env/bin/vllm`, and `sglang` for `sglang.launch_server`.
fn program_name(word: &str) -> Option<&str> {
    let file_name = word.rsplit('/').next()?;
    file_name.split('.').next()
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
