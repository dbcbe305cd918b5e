//! Uploads a large file in slices, with the store's multipart upload. The store's API calls the slices "parts".
//!
//! A store keeps and bills the slices of an unfinished upload. So the work folder has a record of each upload until the
//! upload is complete or aborted.

use std::{fs, io::ErrorKind, path::Path};

use object_store::{MultipartId, multipart::MultipartStore, path::Path as Key};
use runtime::saved_state;
use tokio::io::AsyncReadExt as _;

/// The usual size of a slice. Stores take slices of at least 5 MiB.
pub const PART_BYTES: u64 = 8 << 20;
/// Stores take at most this many slices, so a very large file gets larger ones.
const MAX_PARTS: u64 = 10_000;
/// This folder in the work folder has one file for each unfinished upload, with the upload's key and its id.
const UNFINISHED_FOLDER: &str = ".multipart";

/// Uploads `file` to `key`. If this fails or is dropped, [`abort_all`] removes the uploaded slices.
pub async fn upload(
    store: &dyn MultipartStore,
    key: &Key,
    mut file: tokio::fs::File,
    work_folder: &Path,
) -> anyhow::Result<()> {
    let file_bytes = file.metadata().await?.len();
    let part_bytes = PART_BYTES.max(file_bytes.div_ceil(MAX_PARTS));

    let records_folder = work_folder.join(UNFINISHED_FOLDER);
    fs::create_dir_all(&records_folder)?;
    let id = store.create_multipart(key).await?;
    let hash = blake3::hash(format!("{key} {id}").as_bytes()).to_hex();
    let record = records_folder.join(&hash[..16]);
    saved_state::replace(&record, &serde_json::to_vec(&(key.as_ref(), &id))?)?;

    let mut parts = Vec::new();
    loop {
        let mut content = Vec::new();
        (&mut file).take(part_bytes).read_to_end(&mut content).await?;
        if content.is_empty() {
            break;
        }
        parts.push(store.put_part(key, &id, parts.len(), content.into()).await?);
    }

    store.complete_multipart(key, &id, parts).await?;
    Ok(fs::remove_file(record)?)
}

/// Aborts the uploads that this process or an earlier one has left unfinished. No upload may be running.
pub async fn abort_all(store: &dyn MultipartStore, work_folder: &Path) -> anyhow::Result<()> {
    let entries = match fs::read_dir(work_folder.join(UNFINISHED_FOLDER)) {
        Ok(entries) => entries,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(error.into()),
    };

    for entry in entries {
        let record = entry?.path();
        if let Ok((key, id)) = serde_json::from_slice::<(String, String)>(&fs::read(&record)?) {
            abort(store, &key, &id).await?;
        }
        fs::remove_file(record)?;
    }
    Ok(())
}

/// Aborts one upload. It is no error if the upload is gone, or if the store denies the right to abort it.
async fn abort(store: &dyn MultipartStore, key: &str, id: &MultipartId) -> anyhow::Result<()> {
    match store.abort_multipart(&Key::parse(key)?, id).await {
        Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
        Err(error @ object_store::Error::PermissionDenied { .. }) => {
            tracing::warn!(key, %error, "may not abort an unfinished upload; a lifecycle rule of the bucket can remove it");
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}
