//! Fetches many small files by their names, several at once.

use std::{path::Path, sync::Arc};

use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _};
use object_store::{ObjectStoreExt as _, path::Path as Key};
use reqwest::StatusCode;
use tokio::task::JoinHandle;
use url::Url;

use crate::{
    ObjectUrl, Outcome, again_if_cut,
    http::{self, Retries},
    is_url, runtime,
    store::message_of,
    wait,
};

/// A folder: on this machine, in an object store, or on a web server.
#[derive(Clone)]
pub struct Mirror(Arc<Place>);

enum Place {
    Store(ObjectUrl),
    Web(Url),
}

/// A file that is being fetched. Dropping it ends the request.
pub struct PendingFile(JoinHandle<Outcome<Option<Bytes>>>);

impl Mirror {
    /// # Errors
    /// The URL is not valid, or the folder does not exist.
    pub fn new(place: &str) -> Result<Self, String> {
        let place = if place.starts_with("http://") || place.starts_with("https://") {
            Place::Web(Url::parse(place).map_err(|error| error.to_string())?)
        } else if is_url(place) {
            Place::Store(ObjectUrl::parse(place)?)
        } else {
            let folder = Path::new(place).canonicalize().map_err(|error| error.to_string())?;
            Place::Store(ObjectUrl::parse(Url::from_file_path(folder).map_err(|()| "it is no folder")?.as_str())?)
        };
        Ok(Self(Arc::new(place)))
    }

    /// Starts to fetch a file. Soon after `max_bytes`, the rest of it is left out.
    ///
    /// # Errors
    /// No thread can be started.
    pub fn request(&self, name: String, max_bytes: usize) -> Result<PendingFile, String> {
        let place = Arc::clone(&self.0);
        Ok(PendingFile(runtime()?.spawn(async move {
            match &*place {
                Place::Store(store) => from_store(store, &name, max_bytes).await,
                Place::Web(folder) => from_web(folder.clone(), &name, max_bytes).await,
            }
        })))
    }
}

impl PendingFile {
    /// Waits for the content. `None` if there is no such file.
    ///
    /// # Errors
    /// The server fails.
    pub fn wait(mut self) -> Result<Option<Bytes>, String> {
        wait(async { (&mut self.0).await.map_err(|error| error.to_string())? })
    }
}

impl Drop for PendingFile {
    fn drop(&mut self) {
        self.0.abort();
    }
}

async fn start_of<E>(chunks: impl futures_util::Stream<Item = Result<Bytes, E>>, max_bytes: usize) -> Result<Bytes, E> {
    let (mut chunks, mut bytes) = (std::pin::pin!(chunks.fuse()), Vec::new());
    while bytes.len() <= max_bytes
        && let Some(chunk) = chunks.try_next().await?
    {
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes.into())
}

async fn from_store(place: &ObjectUrl, name: &str, max_bytes: usize) -> Outcome<Option<Bytes>> {
    let key = Key::parse(format!("{}/{name}", place.key.trim_end_matches('/'))).map_err(|error| error.to_string())?;
    match again_if_cut(|| async { start_of(place.store.get(&key).await?.into_stream(), max_bytes).await }).await {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error @ object_store::Error::NotFound { .. }) if !error.to_string().contains("NoSuchBucket") => Ok(None),
        Err(error) => Err(message_of(&error)),
    }
}

async fn from_web(mut url: Url, name: &str, max_bytes: usize) -> Outcome<Option<Bytes>> {
    url.path_segments_mut().map_err(|()| "the URL has no path")?.pop_if_empty().push(name);
    let mut retries = Retries::many();
    loop {
        let response = http::get(&url, None, None, &mut retries).await?;
        match response.status() {
            StatusCode::NOT_FOUND => return Ok(None),
            status if !status.is_success() => return Err(format!("the server answers {status}")),
            _ => {}
        }
        match start_of(response.bytes_stream(), max_bytes).await {
            Ok(bytes) => return Ok(Some(bytes)),
            Err(error) => retries.after(http::describe(error)).await?,
        }
    }
}
