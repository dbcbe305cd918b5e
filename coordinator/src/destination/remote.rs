//! The place in an object store that gets the output of a run.

use std::{
    fmt::Display,
    path::{Path, PathBuf},
    sync::Once,
};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use dataset::output::{
    rows::Row as _,
    table_files::{TableFile, TableFiles},
};
use futures_util::{Stream, TryStreamExt as _};
use object_store::{ObjectStoreExt as _, PutMode, buffered::BufWriter, path::Path as Key};
use records::{Rejection, Sample};
use remote::{ObjectUrl, again_if_cut};
use runtime::error::Failure;
use serde::de::DeserializeOwned;
use tokio::io::AsyncWriteExt as _;

use super::{multipart, names::shard_of, uploads::Sizes};

/// Names in it are relative to the output, such as `data/part-00000.parquet`.
pub struct Remote {
    url: ObjectUrl,
    prefix: Key,
}

impl Remote {
    /// `out` is a URL or a folder.
    pub fn new(out: &Path) -> Result<Self, Failure> {
        let usage = |error: &dyn Display| Failure::Usage(format!("--out {}: {error}", out.display()));
        let url = ObjectUrl::of_folder(out).map_err(|error| usage(&error))?;
        Ok(Self { prefix: Key::parse(&url.key).map_err(|error| usage(&error))?, url })
    }

    pub fn url(&self) -> String {
        format!("{}{}", self.url.base, self.url.key)
    }

    fn key(&self, name: &str) -> anyhow::Result<Key> {
        Ok(Key::parse(format!("{}/{name}", self.url.key))?)
    }

    /// The names and sizes of all files. Consoles mark a folder with an empty object, so those are left out.
    fn files(&self) -> impl Stream<Item = object_store::Result<(String, u64)>> + Unpin {
        let start = self.prefix.as_ref().len();
        self.url.store.list(Some(&self.prefix)).try_filter_map(move |object| {
            let name = object.location.as_ref().get(start..).unwrap_or_default().trim_start_matches('/');
            std::future::ready(Ok((object.size > 0).then(|| (name.to_owned(), object.size))))
        })
    }

    /// All of [`Self::files`].
    pub async fn sizes(&self) -> object_store::Result<Sizes> {
        again_if_cut(|| self.files().try_collect()).await
    }

    /// Returns the size of the file.
    pub async fn upload(&self, folder: &Path, name: &str) -> anyhow::Result<u64> {
        self.upload_file(tokio::fs::File::open(folder.join(name)).await?, folder, name).await
    }

    /// Like [`Self::upload`], for a file that has another name in the work folder `folder`.
    pub async fn upload_file(&self, mut file: tokio::fs::File, folder: &Path, name: &str) -> anyhow::Result<u64> {
        let bytes = file.metadata().await?.len();
        if let Some(store) = self.url.multipart.as_deref().filter(|_| bytes > multipart::PART_BYTES) {
            multipart::upload(store, &self.key(name)?, file, folder).await.with_context(|| name.to_owned())?;
            return Ok(bytes);
        }
        let mut writer = BufWriter::new(self.url.store.clone(), self.key(name)?);
        let bytes = tokio::io::copy(&mut file, &mut writer).await.with_context(|| name.to_owned())?;
        writer.shutdown().await.with_context(|| name.to_owned())?;
        Ok(bytes)
    }

    /// Removes the parts of unfinished uploads from the work folder `folder`. A failure is only logged, because the next
    /// call tries again.
    pub async fn abort_uploads(&self, folder: &Path) {
        let Some(store) = self.url.multipart.as_deref() else { return };
        if let Err(error) = multipart::abort_all(store, folder).await {
            tracing::warn!(
                error = format!("{error:#}"),
                "could not abort an unfinished upload; the same command tries again"
            );
        }
    }

    /// The folder, if the place is not in a bucket.
    pub fn folder(&self) -> Option<PathBuf> {
        (self.url.base == "file:///").then(|| Path::new("/").join(&self.url.key))
    }

    /// Writes a small file, and checks that it has arrived.
    pub async fn put(&self, name: &str, text: String) -> anyhow::Result<()> {
        self.url.store.put(&self.key(name)?, text.clone().into()).await?;
        let is_stored = self.read(name).await?.is_some_and(|stored| stored == text);
        ensure!(is_stored, "{name} was uploaded, but is gone or has changed; run the same command again");
        Ok(())
    }

    /// Writes a file that fits into memory.
    pub async fn put_bytes(&self, name: &str, bytes: Vec<u8>) -> anyhow::Result<()> {
        self.url.store.put(&self.key(name)?, bytes.into()).await.with_context(|| name.to_owned())?;
        Ok(())
    }

    /// Like [`Self::put`], for a file that another part may replace at any time.
    pub async fn put_shared(&self, name: &str, text: String) -> anyhow::Result<()> {
        self.url.store.put(&self.key(name)?, text.into()).await?;
        ensure!(self.read(name).await?.is_some(), "{name} was uploaded, but is gone; run the same command again");
        Ok(())
    }

    /// Writes a small file unless it exists. Of several processes, only one does, if the store has conditional writes.
    pub async fn put_if_absent(&self, name: &str, text: String) -> anyhow::Result<()> {
        if self.read(name).await?.is_some() {
            return Ok(());
        }
        let created = self.url.store.put_opts(&self.key(name)?, text.clone().into(), PutMode::Create.into()).await;
        match created {
            Ok(_) | Err(object_store::Error::AlreadyExists { .. }) => Ok(()),
            Err(_) => self.put_shared(name, text).await,
        }
    }

    /// The file need not exist.
    pub async fn delete(&self, name: &str) -> anyhow::Result<()> {
        match self.url.store.delete(&self.key(name)?).await {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            result => result.with_context(|| format!("deleting {name}")),
        }
    }

    /// Deletes a file of the backup. Without the right to delete, it leaves the file empty, which counts as gone.
    pub async fn discard(&self, name: &str) -> anyhow::Result<()> {
        match self.delete(name).await {
            Err(error) if matches!(error.downcast_ref(), Some(object_store::Error::PermissionDenied { .. })) => {
                static WARNING: Once = Once::new();
                WARNING.call_once(|| tracing::warn!("may not delete in {}, so empty files stay in parts/", self.url()));
                self.put_bytes(name, Vec::new()).await
            }
            result => result,
        }
    }

    /// The copy appears at `path` only when it is complete.
    pub async fn download(&self, name: &str, path: &Path) -> anyhow::Result<()> {
        let temporary = path.with_added_extension("tmp");
        tokio::fs::create_dir_all(path.parent().unwrap_or(path)).await?;
        let mut file = tokio::fs::File::create(&temporary).await?;
        let mut chunks = self.url.store.get(&self.key(name)?).await.with_context(|| name.to_owned())?.into_stream();
        while let Some(chunk) = chunks.try_next().await.with_context(|| name.to_owned())? {
            file.write_all(&chunk).await?;
        }
        file.flush().await?;
        file.sync_all().await?;
        Ok(tokio::fs::rename(temporary, path).await?)
    }

    /// The tables of the output. They are read where they are, and only in part. Do not read them in asynchronous code.
    pub async fn tables(&self) -> anyhow::Result<TableFiles> {
        if let Some(folder) = self.folder() {
            return TableFiles::in_folder(&folder);
        }
        let url = format!("{}/", self.url().trim_end_matches('/'));
        let mut found = tokio::task::spawn_blocking(move || remote::find(&url, &Default::default())).await??;
        found.objects.sort_by_key(|object| shard_of(&object.key));
        let in_folder = |folder: &&str| {
            let start = format!("{}{folder}/part-", found.folder);
            let objects = found.objects.iter().filter(move |object| object.key.starts_with(&start)).cloned();
            objects.map(|object| TableFile::new(object.url.clone(), move |options| object.open_table(options)))
        };
        let [samples, rejections] =
            [Sample::FOLDERS, Rejection::FOLDERS].map(|folders| folders.iter().flat_map(in_folder).collect());
        Ok(TableFiles { samples, rejections })
    }

    /// `None` if there is no such file.
    pub async fn read_json<T: DeserializeOwned>(&self, name: &str) -> anyhow::Result<Option<T>> {
        self.read(name).await?.map(|text| serde_json::from_slice(&text).with_context(|| name.to_owned())).transpose()
    }

    /// `None` if there is no such file.
    pub async fn read(&self, name: &str) -> anyhow::Result<Option<Bytes>> {
        let key = self.key(name)?;
        match again_if_cut(|| async { self.url.store.get(&key).await?.bytes().await }).await {
            Ok(bytes) => Ok(Some(bytes)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

pub fn unavailable(remote: &Remote, error: anyhow::Error) -> Failure {
    Failure::Unavailable(format!("--out {}: {error:#}", remote.url()))
}

/// Whether a URL names a folder that was deleted or has moved.
pub fn is_gone(url: &str) -> bool {
    url.strip_prefix("file://").is_some_and(|folder| !Path::new(folder).exists())
}
