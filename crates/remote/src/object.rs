//! A file in a store or on the Hub.

use std::{
    io,
    ops::Range,
    sync::{Arc, OnceLock},
};

use bytes::Bytes;
use object_store::{ObjectMeta, ObjectStore};

use crate::{hub::HubFile, store, wait};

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
    place: Arc<Place>,
    failure: Arc<OnceLock<String>>,
}

#[derive(Debug)]
pub(crate) enum Place {
    Store(Arc<dyn ObjectStore>, ObjectMeta),
    Hub(HubFile),
}

impl Object {
    pub(crate) fn new(base: &str, key: String, size: u64, version: String, place: Place) -> Self {
        Self { url: format!("{base}{key}"), key, size, version, place: Arc::new(place), failure: Arc::default() }
    }

    /// Whether it is on the Hub, where each file that is opened counts against a rate limit.
    pub fn is_on_hub(&self) -> bool {
        matches!(*self.place, Place::Hub(_))
    }

    /// The message of the first request that has failed. Its error may have passed through a decompressor.
    pub fn failure(&self) -> Option<&str> {
        self.failure.get().map(String::as_str)
    }

    pub(crate) fn fetch(&self, range: Range<u64>) -> io::Result<Bytes> {
        let fetched = wait(async {
            match &*self.place {
                Place::Store(store, meta) => {
                    store::fetch(store, meta, range).await.map_err(|error| store::message_of(&error))
                }
                Place::Hub(file) => file.fetch(&self.key, range, self.size).await,
            }
        });
        fetched.map_err(|message| {
            io::Error::new(io::ErrorKind::ConnectionAborted, self.failure.get_or_init(|| message).clone())
        })
    }
}
