//! Uploads a large file in parts. A store keeps and bills the parts of an unfinished upload, so each upload is noted on
//! disk until it is complete or aborted.

use std::{fs, io::ErrorKind, path::Path};

use object_store::{multipart::MultipartStore, path::Path as Key};
use runtime::saved_state;
use tokio::io::AsyncReadExt as _;

/// Stores take parts of at least 5 MiB, and at most 10,000 of them.
pub const PART_BYTES: u64 = 8 << 20;
const MAX_PARTS: u64 = 10_000;
/// The folder of the notes, in the work folder. Each has a key and the id of its upload.
const NOTES: &str = ".multipart";

/// If this fails or is dropped, [`abort_all`] removes the parts.
pub async fn upload(
    store: &dyn MultipartStore,
    key: &Key,
    mut file: tokio::fs::File,
    work: &Path,
) -> anyhow::Result<()> {
    let part_bytes = PART_BYTES.max(file.metadata().await?.len().div_ceil(MAX_PARTS));
    fs::create_dir_all(work.join(NOTES))?;
    let id = store.create_multipart(key).await?;
    let note = work.join(NOTES).join(&blake3::hash(format!("{key} {id}").as_bytes()).to_hex()[..16]);
    saved_state::replace(&note, &serde_json::to_vec(&(key.as_ref(), &id))?)?;
    let mut parts = Vec::new();
    loop {
        let mut bytes = Vec::new();
        if (&mut file).take(part_bytes).read_to_end(&mut bytes).await? == 0 {
            break;
        }
        parts.push(store.put_part(key, &id, parts.len(), bytes.into()).await?);
    }
    store.complete_multipart(key, &id, parts).await?;
    Ok(fs::remove_file(note)?)
}

/// Aborts the uploads that this process or an earlier one has left unfinished. None may be running.
pub async fn abort_all(store: &dyn MultipartStore, work: &Path) -> anyhow::Result<()> {
    let notes = match fs::read_dir(work.join(NOTES)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        notes => notes?,
    };
    for note in notes {
        let note = note?.path();
        if let Ok((key, id)) = serde_json::from_slice::<(String, String)>(&fs::read(&note)?) {
            match store.abort_multipart(&Key::parse(&key)?, &id).await {
                Ok(()) | Err(object_store::Error::NotFound { .. }) => {}
                Err(error @ object_store::Error::PermissionDenied { .. }) => {
                    tracing::warn!(key, %error, "may not abort an unfinished upload; a lifecycle rule of the bucket can remove it");
                }
                Err(error) => return Err(error.into()),
            }
        }
        fs::remove_file(note)?;
    }
    Ok(())
}
