//! Reads files from object stores and from the Hugging Face Hub, for synchronous code.
//!
//! - [`find`] lists the [`Object`]s that a URL names: in a `store` (`s3://`, `gs://`, `file://`) or on the [`hub`]
//!   (`hf://`).
//! - [`ObjectFile`] reads an object at any position, and [`local_path`] downloads small inputs as a whole.
//! - [`Mirror`] fetches many small files at once.
//! - [`SharedFolder`] passes files between processes.
//!
//! The library `object_store` makes the requests to stores, and `store_errors` handles its errors. `http` makes and
//! repeats all other requests.

mod download;
mod file;
mod http;
pub mod hub;
mod listing;
mod mirror;
mod object;
mod shared_folder;
mod store;
mod store_errors;
mod user_cache;

use std::sync::LazyLock;

pub use download::{Needed, local_path};
pub use file::ObjectFile;
pub use listing::{Found, Named, find, is_url};
pub use mirror::{Mirror, PendingFile};
pub use object::Object;
pub use shared_folder::SharedFolder;
pub use store::ObjectUrl;
pub use store_errors::again_if_cut;
use tokio::runtime::{Builder, Runtime};

/// The error is a message for the user. It holds no token and no signed URL.
type RemoteResult<T> = Result<T, String>;

/// The runtime for all requests of this crate. It starts when it is first needed.
fn tokio_runtime() -> RemoteResult<&'static Runtime> {
    static RUNTIME: LazyLock<std::io::Result<Runtime>> =
        LazyLock::new(|| Builder::new_multi_thread().worker_threads(1).enable_all().build());

    RUNTIME.as_ref().map_err(ToString::to_string)
}

/// Runs requests and waits for their result.
fn wait<T>(requests: impl Future<Output = RemoteResult<T>>) -> RemoteResult<T> {
    // Callers often cannot tell that an input is remote. Without `block_in_place`, a read in an async task would panic.
    tokio::task::block_in_place(|| tokio_runtime()?.block_on(requests))
}

#[cfg(test)]
mod tests {
    #[tokio::test(flavor = "multi_thread")]
    async fn an_async_task_may_wait_for_requests() {
        assert_eq!(super::wait(async { Ok(1) }), Ok(1));
    }
}
