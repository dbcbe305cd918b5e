//! A folder through which processes on several machines pass files to each other.

use std::path::Path;

use bytes::Bytes;
use object_store::{ObjectStoreExt as _, path::Path as Key};

use crate::{ObjectUrl, Outcome, again_if_cut, store::message_of, wait};

/// A folder on a disk or in an object store. A file appears whole or not at all.
#[derive(Clone)]
pub struct SharedFolder(ObjectUrl);

impl SharedFolder {
    /// The folder `name` in `parent`, which is a URL or a path.
    ///
    /// # Errors
    /// Those of [`ObjectUrl::of_folder`].
    pub fn open(parent: &Path, name: &str) -> Outcome<Self> {
        let mut url = ObjectUrl::of_folder(parent)?;
        url.key = format!("{}/{name}", url.key).trim_start_matches('/').to_owned();
        Ok(Self(url))
    }

    /// Where it is.
    pub fn url(&self) -> String {
        format!("{}{}", self.0.base, self.0.key)
    }

    fn key(&self, name: &str) -> Outcome<Key> {
        Key::parse(format!("{}/{name}", self.0.key)).map_err(|error| error.to_string())
    }

    /// Writes or replaces a file.
    ///
    /// # Errors
    /// The store fails.
    pub fn write(&self, name: &str, content: Vec<u8>) -> Outcome<()> {
        let key = self.key(name)?;
        wait(async { self.0.store.put(&key, content.into()).await.map(drop).map_err(|error| message_of(&error)) })
    }

    /// Returns `None` if there is no such file.
    ///
    /// # Errors
    /// The store fails.
    pub fn read(&self, name: &str) -> Outcome<Option<Bytes>> {
        let key = self.key(name)?;
        wait(async {
            match again_if_cut(|| async { self.0.store.get(&key).await?.bytes().await }).await {
                Ok(bytes) => Ok(Some(bytes)),
                Err(object_store::Error::NotFound { .. }) => Ok(None),
                Err(error) => Err(message_of(&error)),
            }
        })
    }
}
