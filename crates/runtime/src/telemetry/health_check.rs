//! The health check of the container images: a second process asks the running one whether it is ready.

use std::{net::SocketAddr, process::ExitCode, thread, time::Duration};

use reqwest::{Client, StatusCode};

const TIMEOUT: Duration = Duration::from_secs(2);

/// If the only argument of this process is `probe`, asks the running process whether it is ready, and returns the exit
/// code of that check. Returns `None` for other arguments.
pub fn probe() -> Option<ExitCode> {
    let mut arguments = std::env::args().skip(1);
    if arguments.next().as_deref() != Some("probe") || arguments.next().is_some() {
        return None;
    }

    let address = std::env::var("CASE2CODE_METRICS_ADDR").unwrap_or_default();
    // The caller may be inside an async runtime, and a thread can have only one.
    let result = thread::scope(|scope| scope.spawn(|| is_ready(&address)).join());

    Some(match result.unwrap_or_else(|panic| std::panic::resume_unwind(panic)) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            crate::print_note!("CASE2CODE_METRICS_ADDR={address}: {error:#}");
            ExitCode::FAILURE
        }
    })
}

#[tokio::main(flavor = "current_thread")]
async fn is_ready(address: &str) -> anyhow::Result<bool> {
    let address: SocketAddr = address.parse()?;
    // A process that listens on all addresses can be reached at the loopback address.
    let loopback = SocketAddr::from(([127, 0, 0, 1], address.port()));
    let address = if address.ip().is_unspecified() { loopback } else { address };

    // The request needs no certificates, and an image may have none.
    crate::tls::use_ring();
    let client = Client::builder().no_proxy().tls_certs_only([]).timeout(TIMEOUT).build()?;

    let response = client.get(format!("http://{address}/readyz")).send().await?;
    Ok(response.status() == StatusCode::OK)
}
