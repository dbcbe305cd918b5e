//! What all backends have in common.

use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite};

/// Time in which a sandbox must open, load its Python modules and pass its first health check. It takes a fraction of a
/// second, but much longer on a machine that is very busy.
pub const OPEN_DEADLINE: Duration = Duration::from_secs(60);

/// The program `sandbox-init`, a static binary that `build.rs` builds.
pub static SANDBOX_INIT: &[u8] = include_bytes!(env!("SANDBOX_INIT"));

/// Opens sandboxes in which `sandbox-init` runs as PID 1. Everything else happens over their [`Connection`].
pub trait Backend: Send + Sync {
    /// The backend's name: `docker`, `namespace`, `process`, `socket` or `none`.
    fn name(&self) -> &'static str;

    /// Digest of the image that programs run in. `None` for backends without images.
    fn image_digest(&self) -> Option<String> {
        None
    }

    /// Opens a sandbox. It fails only because of the machine or the engine, never because of a program.
    fn open(&self) -> BoxFuture<'_, anyhow::Result<Connection>>;

    /// How many sandboxes exist now, open or not. `None` if the backend makes as many as are needed.
    fn count(&self) -> Option<usize> {
        None
    }

    /// Waits until the backend has removed everything that it created outside of this process.
    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

/// The connection to `sandbox-init` in an open sandbox. Dropping it ends the sandbox and everything inside.
pub struct Connection {
    /// Writes to `sandbox-init`.
    pub writer: Box<dyn AsyncWrite + Send + Unpin>,
    /// Reads from `sandbox-init`.
    pub reader: Box<dyn AsyncRead + Send + Unpin>,
    /// Ends the sandbox when it is dropped.
    pub guard: Box<dyn Send + Sync>,
}
