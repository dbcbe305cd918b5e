//! The socket backend: uses sandboxes that somebody else has started, such as compose or Kubernetes.
//!
//! In each of their containers, `sandbox-init` listens on a Unix socket in a folder that it shares with the worker. It
//! serves one connection at a time and starts over after each. If it cannot start over, it ends, and the container
//! engine starts it again.

use std::{
    ffi::OsStr,
    os::{
        fd::AsRawFd,
        unix::{net::UnixDatagram, process::CommandExt},
    },
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context, bail};
use futures_util::future::BoxFuture;
use runtime::error::Failure;
use tokio::net::UnixStream;

use super::{
    backend::{Backend, Connection, SANDBOX_INIT},
    local::in_memory_file,
};

/// The sandboxes start together with the worker. For this time after its start, the worker waits for them without a warning.
const START_TIME: Duration = Duration::from_secs(20);

/// The socket backend.
pub struct SocketBackend {
    folder: PathBuf,
    created: Instant,
    /// Counts the open connections, because each of them holds a clone of this `Arc`.
    connections: Arc<()>,
}

impl SocketBackend {
    /// Uses the sockets in `folder`.
    pub fn new(folder: PathBuf) -> Self {
        Self { folder, created: Instant::now(), connections: Arc::default() }
    }

    async fn connect(&self) -> anyhow::Result<Connection> {
        let folder = || self.folder.display().to_string();

        for entry in std::fs::read_dir(&self.folder).with_context(folder)? {
            let path = entry.with_context(folder)?.path();

            // A socket that refuses the connection belongs to a sandbox that has ended or that another worker uses.
            if let Ok(stream) = UnixStream::connect(path).await {
                let (reader, writer) = stream.into_split();
                let guard = Box::new(Arc::clone(&self.connections));
                return Ok(Connection { writer: Box::new(writer), reader: Box::new(reader), guard });
            }
        }

        bail!("no sandbox in {} is free; start more of them, or lower --slots", folder())
    }

    /// Whether it is still so early that missing sandboxes might just not have started yet.
    fn may_be_starting(&self) -> bool {
        self.folder.is_dir() && self.created.elapsed() < START_TIME
    }
}

impl Backend for SocketBackend {
    fn name(&self) -> &'static str {
        "socket"
    }

    fn open(&self) -> BoxFuture<'_, anyhow::Result<Connection>> {
        Box::pin(async {
            loop {
                match self.connect().await {
                    Err(_) if self.may_be_starting() => {
                        tokio::time::sleep(Duration::from_millis(100)).await;
                    }
                    result => return result,
                }
            }
        })
    }

    fn count(&self) -> Option<usize> {
        let waiting = match std::fs::read_dir(&self.folder) {
            Ok(entries) => entries.filter_map(Result::ok).filter(|socket| has_listener(&socket.path())).count(),
            Err(_) => 0,
        };

        // One of the references is the backend's own.
        let connected = Arc::strong_count(&self.connections) - 1;
        Some(waiting + connected)
    }
}

/// Whether a sandbox waits for a connection on this socket. The existence of the socket file proves nothing, because
/// a stopped sandbox leaves the file behind. A real connection cannot be the test either, because it would occupy the
/// sandbox. So this function connects with the wrong type of socket, which Linux refuses with a special error if
/// somebody listens.
fn has_listener(path: &Path) -> bool {
    let connected = UnixDatagram::unbound().and_then(|socket| socket.connect(path));
    connected.is_err_and(|error| error.raw_os_error() == Some(nix::libc::EPROTOTYPE))
}

/// Turns this process into a sandbox that listens on a socket in `folder`. It must be the first process of a container
/// without network and with a folder `/scratch` in memory. Returns only if that fails.
pub fn listen(folder: &Path) -> Failure {
    let arguments = [OsStr::new("listen"), folder.as_os_str(), OsStr::new("python3"), OsStr::new("/scratch")];

    // `exec` replaces this process, so it returns only with an error.
    let error = match in_memory_file(SANDBOX_INIT) {
        Ok(sandbox_init) => Command::new(format!("/proc/self/fd/{}", sandbox_init.as_raw_fd())).args(arguments).exec(),
        Err(error) => error,
    };
    Failure::Unavailable(format!("cannot start sandbox-init: {error}"))
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use super::*;

    #[tokio::test]
    async fn waiting_and_connected_sandboxes_count_and_stopped_ones_do_not() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let sockets = SocketBackend::new(folder.path().to_owned());
        drop(UnixListener::bind(folder.path().join("stopped"))?);
        let waiting = UnixListener::bind(folder.path().join("waiting"))?;
        assert_eq!(sockets.count(), Some(1));

        let connection = sockets.open().await?;
        drop(waiting);
        assert_eq!(sockets.count(), Some(1));

        drop(connection);
        assert_eq!(sockets.count(), Some(0));
        Ok(())
    }
}
