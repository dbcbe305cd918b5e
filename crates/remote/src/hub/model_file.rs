//! Finds a small file of a model on the Hugging Face Hub, such as its tokenizer.

use std::{io::Write as _, path::PathBuf};

use bytes::Bytes;
use runtime::{error::Failure, new_file::NewFile};

use super::{
    account::{Account, RepositoryKind},
    address::is_name,
    environment::cache_folder,
};
use crate::{
    RemoteResult,
    http::{self, Retries},
    user_cache, wait,
};

/// Whether a text has the form of a model's name: `OWNER/NAME`, or `NAME` for some old ones.
pub fn is_model_name(text: &str) -> bool {
    text.split('/').count() <= 2 && text.split('/').all(|part| is_name(part) && !part.starts_with('.'))
}

/// Downloads a file of a model's main branch, and returns its path in the user's cache. If the Hub does not give it, the
/// last copy is used: our own, or that of the Hub's client.
///
/// # Errors
/// There is no copy either, or the cache cannot be written.
pub fn model_file(model: &str, file: &str) -> Result<PathBuf, Failure> {
    let folder_name = format!("models--{}", model.replace('/', "--"));
    let folder = user_cache::folder().join(&folder_name);
    let path = folder.join(file);

    let problem = match wait(fetch(model, file)) {
        Ok(bytes) => {
            let mut copy = NewFile::in_folder(&folder)?;
            copy.write_all(&bytes)?;
            copy.commit(&path)?;
            return Ok(path);
        }
        Err(problem) => problem,
    };

    let clients_folder = cache_folder().join(folder_name);
    let commit = std::fs::read_to_string(clients_folder.join("refs/main")).unwrap_or_default();
    let clients_copy = clients_folder.join("snapshots").join(commit.trim()).join(file);
    let Some(copy) = [path, clients_copy].into_iter().find(|copy| copy.is_file()) else {
        return Err(Failure::Unavailable(format!("{file} of {model}: {problem}")));
    };
    tracing::warn!(problem, "the last copy of {file} of {model} is used");
    Ok(copy)
}

async fn fetch(model: &str, file: &str) -> RemoteResult<Bytes> {
    let account = Account::get()?;
    let url = account.url(model.split('/').chain(["resolve", "main", file]));
    let mut retries = Retries::few();

    loop {
        let response = account.request(&url, None, &mut retries).await?;
        if !response.status().is_success() {
            return Err(account.refusal(&response, RepositoryKind::Model, model));
        }

        match response.bytes().await {
            Ok(bytes) => return Ok(bytes),
            Err(error) => retries.wait_after(http::describe(error)).await?,
        }
    }
}
