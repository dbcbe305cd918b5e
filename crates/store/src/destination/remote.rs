//! Reads and writes the files of an output that is not the work folder: a place in a bucket, or the folder that the
//! processes of a run with `--parts` share.

use std::{
    fmt::Display,
    io::Write as _,
    path::{Path, PathBuf},
    sync::Once,
};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use dataset::output::{
    rows::Row as _,
    table_files::{TableFile, TableFiles},
};
use futures_util::TryStreamExt as _;
use object_store::{ObjectStoreExt as _, PutMode, buffered::BufWriter, path::Path as Key};
use records::{Rejection, Sample};
use remote::{ObjectUrl, again_if_cut};
use runtime::{error::Failure, new_file::NewFile};
use serde::de::DeserializeOwned;
use tokio::io::AsyncWriteExt as _;

use super::{multipart, names::shard_of, uploads::Sizes};

/// The output of a run as an object store. All names of files are relative to the output, such as `data/part-00000.parquet`.
pub struct Remote {
    url: ObjectUrl,
    /// The key of the output itself. The keys of all its files begin with it.
    prefix: Key,
}

impl Remote {
    /// `out` is a URL or a folder.
    pub fn new(out: &Path) -> Result<Self, Failure> {
        let bad_url = |error: &dyn Display| Failure::Usage(format!("--out {}: {error}", out.display()));
        let url = ObjectUrl::of_folder(out).map_err(|error| bad_url(&error))?;
        let prefix = Key::parse(&url.key).map_err(|error| bad_url(&error))?;
        Ok(Self { url, prefix })
    }

    /// The URL of the place. That of a folder begins with `file://`.
    pub fn url(&self) -> String {
        format!("{}{}", self.url.base, self.url.key)
    }

    fn key(&self, name: &str) -> anyhow::Result<Key> {
        Ok(Key::parse(format!("{}/{name}", self.url.key))?)
    }

    /// Lists the names and sizes of all files that are not empty. A listing that breaks off is begun again.
    pub async fn sizes(&self) -> object_store::Result<Sizes> {
        again_if_cut(|| self.list_once()).await
    }

    async fn list_once(&self) -> object_store::Result<Sizes> {
        let prefix_length = self.prefix.as_ref().len();
        let mut objects = self.url.store.list(Some(&self.prefix));

        let mut sizes = Sizes::new();
        while let Some(object) = objects.try_next().await? {
            // The web consoles of stores mark a folder with an empty object.
            if object.size > 0 {
                let name = object.location.as_ref().get(prefix_length..).unwrap_or_default().trim_start_matches('/');
                sizes.insert(name.to_owned(), object.size);
            }
        }
        Ok(sizes)
    }

    /// Uploads the file `name` of `work_folder` under the same name. Returns the size of the file.
    pub async fn upload(&self, work_folder: &Path, name: &str) -> anyhow::Result<u64> {
        let file = tokio::fs::File::open(work_folder.join(name)).await?;
        self.upload_file(file, work_folder, name).await
    }

    /// Uploads an open file as `name`, and returns its size. `work_folder` keeps the record of an unfinished multipart upload.
    pub async fn upload_file(&self, mut file: tokio::fs::File, work_folder: &Path, name: &str) -> anyhow::Result<u64> {
        let file_bytes = file.metadata().await?.len();
        if let Some(store) = self.url.multipart.as_deref()
            && file_bytes > multipart::PART_BYTES
        {
            multipart::upload(store, &self.key(name)?, file, work_folder).await.with_context(|| name.to_owned())?;
            return Ok(file_bytes);
        }

        let mut writer = BufWriter::new(self.url.store.clone(), self.key(name)?);
        let copied_bytes = tokio::io::copy(&mut file, &mut writer).await.with_context(|| name.to_owned())?;
        writer.shutdown().await.with_context(|| name.to_owned())?;
        Ok(copied_bytes)
    }

    /// Aborts the unfinished multipart uploads that are recorded in `work_folder`. An error is only logged, because the
    /// next call tries again.
    pub async fn abort_uploads(&self, work_folder: &Path) {
        let Some(store) = self.url.multipart.as_deref() else { return };
        if let Err(error) = multipart::abort_all(store, work_folder).await {
            tracing::warn!(
                error = format!("{error:#}"),
                "could not abort an unfinished upload; the same command tries again"
            );
        }
    }

    /// The output's folder on this machine. `None` if the output is in a bucket.
    pub fn folder(&self) -> Option<PathBuf> {
        if self.url.base == "file:///" { Some(Path::new("/").join(&self.url.key)) } else { None }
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

    /// Like [`Self::put`], but it does not compare the content, because another part may replace the file at any time.
    pub async fn put_shared(&self, name: &str, text: String) -> anyhow::Result<()> {
        self.url.store.put(&self.key(name)?, text.into()).await?;
        ensure!(self.read(name).await?.is_some(), "{name} was uploaded, but is gone; run the same command again");
        Ok(())
    }

    /// Writes a small file unless it exists. If the store has conditional writes, only one of several processes writes it.
    pub async fn put_if_absent(&self, name: &str, text: String) -> anyhow::Result<()> {
        if self.read(name).await?.is_some() {
            return Ok(());
        }

        let created = self.url.store.put_opts(&self.key(name)?, text.clone().into(), PutMode::Create.into()).await;
        match created {
            Ok(_) | Err(object_store::Error::AlreadyExists { .. }) => Ok(()),
            // The store may have no conditional writes.
            Err(_) => self.put_shared(name, text).await,
        }
    }

    /// Deletes a file. It is no error if the file does not exist.
    pub async fn delete(&self, name: &str) -> anyhow::Result<()> {
        match self.url.store.delete(&self.key(name)?).await {
            Err(object_store::Error::NotFound { .. }) => Ok(()),
            result => result.with_context(|| format!("deleting {name}")),
        }
    }

    /// Deletes every file of the output.
    pub async fn delete_all(&self) -> anyhow::Result<()> {
        for name in self.sizes().await?.keys() {
            self.discard(name).await?;
        }
        Ok(())
    }

    /// Deletes a file of the backup. If the store denies permission to delete, the file is overwritten with an empty
    /// one, which `sizes` does not list.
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

    /// Copies a file to `path`. The copy appears there only when it is complete.
    pub async fn download(&self, name: &str, path: &Path) -> anyhow::Result<()> {
        tokio::fs::create_dir_all(path.parent().unwrap_or(path)).await?;
        let mut file = NewFile::beside(path)?;

        let mut chunks = self.url.store.get(&self.key(name)?).await.with_context(|| name.to_owned())?.into_stream();
        while let Some(chunk) = chunks.try_next().await.with_context(|| name.to_owned())? {
            file.write_all(&chunk)?;
        }

        let path = path.to_owned();
        Ok(tokio::task::spawn_blocking(move || file.commit(&path)).await??)
    }

    /// Lists the tables of the output. They are not downloaded: a reader fetches the ranges that it needs. That blocks the
    /// thread, so do not read them in asynchronous code.
    pub async fn tables(&self) -> anyhow::Result<TableFiles> {
        if let Some(folder) = self.folder() {
            return TableFiles::in_folder(&folder);
        }

        let url = format!("{}/", self.url().trim_end_matches('/'));
        let mut listing = tokio::task::spawn_blocking(move || remote::find(&url, &Default::default())).await??;
        listing.objects.sort_by_key(|object| shard_of(&object.key));

        let tables_in = |folders: &[&str]| {
            let mut tables = Vec::new();
            for folder in folders {
                let key_prefix = format!("{}{folder}/part-", listing.folder);
                for object in listing.objects.iter().filter(|object| object.key.starts_with(&key_prefix)).cloned() {
                    tables.push(TableFile::new(object.url.clone(), move |options| object.open_table(options)));
                }
            }
            tables
        };
        Ok(TableFiles { samples: tables_in(Sample::FOLDERS), rejections: tables_in(Rejection::FOLDERS) })
    }

    /// Reads and parses a JSON file. `None` if there is no such file.
    pub async fn read_json<T: DeserializeOwned>(&self, name: &str) -> anyhow::Result<Option<T>> {
        let Some(text) = self.read(name).await? else { return Ok(None) };
        let value = serde_json::from_slice(&text).with_context(|| name.to_owned())?;
        Ok(Some(value))
    }

    /// Reads a whole file. `None` if there is no such file.
    pub async fn read(&self, name: &str) -> anyhow::Result<Option<Bytes>> {
        let key = self.key(name)?;
        match again_if_cut(|| async { self.url.store.get(&key).await?.bytes().await }).await {
            Ok(bytes) => Ok(Some(bytes)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

/// Turns an error of the store into the failure that ends the process.
pub fn unavailable(remote: &Remote, error: anyhow::Error) -> Failure {
    Failure::Unavailable(format!("--out {}: {error:#}", remote.url()))
}

/// Whether a URL names a folder that was deleted or has moved.
pub fn is_gone(url: &str) -> bool {
    url.strip_prefix("file://").is_some_and(|folder| !Path::new(folder).exists())
}
