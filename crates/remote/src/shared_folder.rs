//! A folder through which processes on several machines pass files to each other.

use std::path::Path;

use bytes::Bytes;
use object_store::{ObjectStoreExt as _, path::Path as Key};

use crate::{
    ObjectUrl, RemoteResult,
    store_errors::{again_if_cut, message_of},
    wait,
};

/// A folder on a disk or in an object store. A file appears in it whole or not at all.
#[derive(Clone)]
pub struct SharedFolder {
    location: ObjectUrl,
}

impl SharedFolder {
    /// Opens the folder `name` in `parent`, which is a URL or a path.
    ///
    /// # Errors
    /// Those of [`ObjectUrl::of_folder`].
    pub fn open(parent: &Path, name: &str) -> RemoteResult<Self> {
        let mut location = ObjectUrl::of_folder(parent)?;
        location.key = format!("{}/{name}", location.key).trim_start_matches('/').to_owned();
        Ok(Self { location })
    }

    /// The URL of the folder.
    pub fn url(&self) -> String {
        format!("{}{}", self.location.base, self.location.key)
    }

    /// Writes or replaces a file.
    ///
    /// # Errors
    /// The store fails.
    pub fn write(&self, name: &str, content: Vec<u8>) -> RemoteResult<()> {
        let key = self.key_of(name)?;

        wait(async {
            self.location.store.put(&key, content.into()).await.map_err(|error| message_of(&error))?;
            Ok(())
        })
    }

    /// Reads a file. Returns `None` if there is no such file.
    ///
    /// # Errors
    /// The store fails.
    pub fn read(&self, name: &str) -> RemoteResult<Option<Bytes>> {
        let key = self.key_of(name)?;
        let request = || async { self.location.store.get(&key).await?.bytes().await };

        wait(async {
            match again_if_cut(request).await {
                Ok(bytes) => Ok(Some(bytes)),
                Err(object_store::Error::NotFound { .. }) => Ok(None),
                Err(error) => Err(message_of(&error)),
            }
        })
    }

    fn key_of(&self, name: &str) -> RemoteResult<Key> {
        Key::parse(format!("{}/{name}", self.location.key)).map_err(|error| error.to_string())
    }
}
