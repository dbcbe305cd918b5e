//! The health check of the container images: a second process asks the running one whether it is ready.

use std::{
    io::{Read, Write},
    net::{SocketAddr, TcpStream},
    process::ExitCode,
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(2);

/// If the only argument of this process is `probe`, asks the running process whether it is ready, and returns the exit
/// code of that check. Returns `None` for other arguments.
pub fn probe() -> Option<ExitCode> {
    let mut arguments = std::env::args().skip(1);
    if arguments.next().as_deref() != Some("probe") || arguments.next().is_some() {
        return None;
    }

    let address = std::env::var("CASE2CODE_METRICS_ADDR").unwrap_or_default();
    Some(match is_ready(&address) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            crate::print_note!("CASE2CODE_METRICS_ADDR={address}: {error}");
            ExitCode::FAILURE
        }
    })
}

fn is_ready(address: &str) -> std::io::Result<bool> {
    let address: SocketAddr = address.parse().map_err(std::io::Error::other)?;
    // A process that listens on all addresses can be reached at the loopback address.
    let loopback = SocketAddr::from(([127, 0, 0, 1], address.port()));
    let address = if address.ip().is_unspecified() { loopback } else { address };

    let mut stream = TcpStream::connect_timeout(&address, TIMEOUT)?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.write_all(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;

    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    Ok(response.starts_with("HTTP/1.1 200"))
}
