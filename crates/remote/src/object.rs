//! A file in an object store or on the Hugging Face Hub.

use std::{
    io,
    ops::Range,
    sync::{Arc, OnceLock},
};

use bytes::Bytes;
use object_store::{ObjectMeta, ObjectStore};

use crate::{RemoteResult, hub::HubFile, store, store_errors::message_of, wait};

/// A remote file, as it was when it was found.
#[derive(Clone, Debug)]
pub struct Object {
    /// Its URL.
    pub url: String,
    /// Its name in its bucket or repository.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// A text that changes with the content, such as the ETag.
    pub version: String,
    host: Arc<ObjectHost>,
    /// See [`Self::failure`]. Clones share it.
    failure: Arc<OnceLock<String>>,
}

/// Where an object is fetched from.
#[derive(Debug)]
pub(crate) enum ObjectHost {
    Store(Arc<dyn ObjectStore>, ObjectMeta),
    Hub(HubFile),
}

impl Object {
    /// `base` is the URL up to the key.
    pub(crate) fn new(base: &str, key: String, size: u64, version: String, host: ObjectHost) -> Self {
        Self { url: format!("{base}{key}"), key, size, version, host: Arc::new(host), failure: Arc::default() }
    }

    /// Whether the object is on the Hub, where each file that is opened counts against a rate limit.
    pub fn is_on_hub(&self) -> bool {
        matches!(*self.host, ObjectHost::Hub(_))
    }

    /// The message of the first request for this object that has failed. It is kept here because a decompressor may
    /// replace the error of a read with an error of its own.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    /// Fetches a range of bytes, and waits for them.
    pub(crate) fn fetch(&self, range: Range<u64>) -> io::Result<Bytes> {
        wait(self.request(range)).map_err(|message| {
            let first_message = self.failure.get_or_init(|| message);
            io::Error::new(io::ErrorKind::ConnectionAborted, first_message.clone())
        })
    }

    async fn request(&self, range: Range<u64>) -> RemoteResult<Bytes> {
        match &*self.host {
            ObjectHost::Store(store, meta) => {
                store::fetch(store, meta, range).await.map_err(|error| message_of(&error))
            }
            ObjectHost::Hub(file) => file.fetch(&self.key, range, self.size).await,
        }
    }
}
