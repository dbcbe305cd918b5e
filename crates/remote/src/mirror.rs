//! Fetches many small files by their names, several at once.

use std::{path::Path, pin::pin, sync::Arc};

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _};
use object_store::{ObjectStoreExt as _, path::Path as Key};
use reqwest::StatusCode;
use tokio::task::JoinHandle;
use url::Url;

use crate::{
    ObjectUrl, RemoteResult,
    http::{self, Retries},
    is_url,
    store_errors::{again_if_cut, message_of},
    tokio_runtime, wait,
};

/// A folder of files: on this machine, in an object store, or on a web server.
#[derive(Clone)]
pub struct Mirror {
    folder: Arc<MirrorFolder>,
}

enum MirrorFolder {
    /// A folder on this machine counts as a store too.
    Store(ObjectUrl),
    Web(Url),
}

impl Mirror {
    /// Opens the folder with this URL or path.
    ///
    /// # Errors
    /// The URL is not valid, or the folder does not exist.
    pub fn new(place: &str) -> Result<Self, String> {
        let folder = if place.starts_with("http://") || place.starts_with("https://") {
            MirrorFolder::Web(Url::parse(place).map_err(|error| error.to_string())?)
        } else if is_url(place) {
            MirrorFolder::Store(ObjectUrl::parse(place)?)
        } else {
            let path = Path::new(place).canonicalize().map_err(|error| error.to_string())?;
            let url = Url::from_file_path(path).map_err(|()| "it is no folder")?;
            MirrorFolder::Store(ObjectUrl::parse(url.as_str())?)
        };

        Ok(Self { folder: Arc::new(folder) })
    }

    /// Starts to fetch a file. A file that is larger than `max_bytes` is cut off soon after that size.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn request(&self, name: String, max_bytes: usize) -> Result<PendingFile, String> {
        let folder = Arc::clone(&self.folder);

        let task = tokio_runtime()?.spawn(async move {
            match &*folder {
                MirrorFolder::Store(url) => fetch_from_store(url, &name, max_bytes).await,
                MirrorFolder::Web(url) => fetch_from_web(url.clone(), &name, max_bytes).await,
            }
        });
        Ok(PendingFile { task })
    }
}

/// A file that is being fetched. Dropping it ends the request.
pub struct PendingFile {
    task: JoinHandle<RemoteResult<Option<Bytes>>>,
}

impl PendingFile {
    /// Waits for the content. Returns `None` if there is no such file.
    ///
    /// # Errors
    /// The server fails.
    pub fn wait(mut self) -> Result<Option<Bytes>, String> {
        wait(async { (&mut self.task).await.map_err(|error| error.to_string())? })
    }
}

impl Drop for PendingFile {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn fetch_from_store(folder: &ObjectUrl, name: &str, max_bytes: usize) -> RemoteResult<Option<Bytes>> {
    let key = Key::parse(format!("{}/{name}", folder.key.trim_end_matches('/'))).map_err(|error| error.to_string())?;
    let request = || async { read_up_to(folder.store.get(&key).await?.into_stream(), max_bytes).await };

    match again_if_cut(request).await {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if is_missing_file(&error) => Ok(None),
        Err(error) => Err(message_of(&error)),
    }
}

/// `object_store` reports a missing bucket as `NotFound` too. That means that the mirror's URL is wrong, so it must
/// stay an error and not count as one missing file.
fn is_missing_file(error: &object_store::Error) -> bool {
    matches!(error, object_store::Error::NotFound { .. }) && !error.to_string().contains("NoSuchBucket")
}

/// `url` is that of the folder.
async fn fetch_from_web(mut url: Url, name: &str, max_bytes: usize) -> RemoteResult<Option<Bytes>> {
    url.path_segments_mut().map_err(|()| "the URL has no path")?.pop_if_empty().push(name);
    let mut retries = Retries::many();

    loop {
        let response = http::get(&url, None, None, &mut retries).await?;
        let status = response.status();
        if status == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        if !status.is_success() {
            return Err(format!("the server answers {status}"));
        }

        match read_up_to(response.bytes_stream(), max_bytes).await {
            Ok(bytes) => return Ok(Some(bytes)),
            Err(error) => retries.wait_after(http::describe(error)).await?,
        }
    }
}

/// Reads chunks until they end, or until their total size exceeds `max_bytes`.
async fn read_up_to<E>(chunks: impl Stream<Item = Result<Bytes, E>>, max_bytes: usize) -> Result<Bytes, E> {
    let mut chunks = pin!(chunks.fuse());
    let mut bytes = Vec::new();

    while bytes.len() <= max_bytes
        && let Some(chunk) = chunks.try_next().await?
    {
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes.into())
}
