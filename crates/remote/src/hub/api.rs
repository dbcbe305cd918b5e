//! Asks the Hub for commits and for lists of files.

use std::sync::Arc;

use reqwest::StatusCode;
use serde::{Deserialize, de::DeserializeOwned};
use url::Url;

use super::{
    Commits, HubFile, HubUrl,
    account::{Account, error_code, snapshot},
    cached,
};
use crate::{
    Object, Outcome,
    http::{self, Retries},
    listing::{folder_of_pattern, parent_of},
    object::Place,
};

#[derive(Deserialize)]
struct Revision {
    sha: String,
}

#[derive(Deserialize)]
struct Entry {
    r#type: String,
    path: String,
    #[serde(default)]
    size: u64,
    #[serde(default)]
    oid: String,
}

/// An answer with the link to its next page, or the message that the revision or the path does not exist.
type Page<T> = Result<(T, Option<Url>), String>;

impl HubUrl {
    async fn get<T: DeserializeOwned>(&self, url: &Url) -> Outcome<Page<T>> {
        let (account, mut retries) = (Account::get()?, Retries::few());
        loop {
            let response = account.request(url, None, &mut retries).await;
            cached::note_outage(response.is_err() && retries.are_used_up());
            let response = response?;
            if !response.status().is_success() {
                let is_missing = response.status() == StatusCode::NOT_FOUND && error_code(&response) != "RepoNotFound";
                let message = account.refusal(&response, &self.repository);
                return if is_missing { Ok(Err(message)) } else { Err(message) };
            }
            let links = http::text(response.headers(), "link").split('<').filter_map(|link| link.split_once('>'));
            let next =
                links.filter(|(_, kind)| kind.contains("next")).find_map(|(next, _)| response.url().join(next).ok());
            match response.bytes().await.map_err(http::describe) {
                Ok(body) => match serde_json::from_slice(&body) {
                    Ok(answer) => return Ok(Ok((answer, next))),
                    Err(error) if error.is_eof() => retries.after("an answer of the Hub broke off".into()).await?,
                    Err(_) => return Err("the server does not answer as the Hub does; check HF_ENDPOINT".into()),
                },
                Err(problem) => retries.after(problem).await?,
            }
        }
    }

    fn api(&self, kind: &str, revision: &str, path: &str) -> Outcome<Url> {
        let parts = ["api", "datasets"].into_iter().chain(self.repository.split('/')).chain([kind, revision]);
        Ok(Account::get()?.url(parts.chain(path.split('/'))))
    }

    /// The commit that the revision stands for, unless an earlier one is `pinned`.
    pub(super) async fn commit(&self, pinned: Option<&String>) -> Outcome<String> {
        if !self.is_read_from_cache() {
            match self.commit_on_hub(pinned).await {
                Err(problem) if self.falls_back(&problem, pinned) => {}
                commit => return commit,
            }
        }
        Ok(snapshot(&self.repository, pinned.unwrap_or(&self.revision))?.0)
    }

    async fn commit_on_hub(&self, pinned: Option<&String>) -> Outcome<String> {
        if let Some(pinned) = pinned {
            if self.get::<Revision>(&self.api("revision", pinned, "")?).await?.is_ok() {
                return Ok(pinned.clone());
            }
            tracing::warn!(
                "the commit {pinned} of {} is gone, perhaps because its history was squashed; the run goes on only if its files are the same today",
                self.repository
            );
        }
        Ok(self.get::<Revision>(&self.api("revision", &self.revision, "")?).await??.0.sha)
    }

    /// The files that the URL may name. The caller picks those that match.
    pub(crate) async fn list(&self, commits: &Commits) -> Outcome<Vec<Object>> {
        let commit = match commits.get(&self.name()) {
            Some(commit) => commit.clone(),
            None => self.commit(None).await?,
        };
        let folder = folder_of_pattern(&self.path).unwrap_or(&self.path);
        let is_deep = folder == self.path || self.path[folder.len()..].contains('/') || self.path.contains("**");
        let mut entries = self.entries(&commit, folder, is_deep).await?;
        let pattern = glob::Pattern::new(&self.path).ok().filter(|_| !is_deep);
        let is_matched_folder =
            |it: &Entry| it.r#type != "file" && pattern.as_ref().is_some_and(|own| own.matches(&it.path));
        if entries.iter().flatten().any(is_matched_folder) {
            entries = self.entries(&commit, folder, true).await?;
        }
        let entries = match entries {
            Ok(entries) if !entries.is_empty() || folder.is_empty() => entries,
            // The Hub lists only folders, so this may be a file.
            _ => {
                let mut entries = self.entries(&commit, parent_of(&self.path), false).await?.unwrap_or_default();
                entries.retain(|entry| entry.path == self.path);
                Some(entries).filter(|it| !it.is_empty()).ok_or(match self.path.split('/').next() {
                    Some("tree" | "blob" | "resolve") => {
                        "leave out `tree/main` or `blob/main`; a revision follows the name, after an @"
                    }
                    _ => "the dataset has no such file or folder",
                })?
            }
        };
        let version = Arc::new((self.repository.clone(), commit));
        let object = |Entry { path, size, oid, .. }| {
            Object::new(&self.base, path, size, oid, Place::Hub(HubFile::new(Arc::clone(&version))))
        };
        Ok(entries.into_iter().filter(|entry| entry.r#type == "file").map(object).collect())
    }

    async fn entries(&self, commit: &str, folder: &str, is_deep: bool) -> Outcome<Result<Vec<Entry>, String>> {
        let (mut url, mut entries) = (self.api("tree", commit, folder)?, Vec::new());
        url.set_query(Some(&format!("recursive={is_deep}")));
        loop {
            let (page, next) = match self.get::<Vec<Entry>>(&url).await? {
                Err(missing) if entries.is_empty() => return Ok(Err(missing)),
                page => page?,
            };
            entries.extend(page);
            let Some(next) = next else { return Ok(Ok(entries)) };
            // A mirror passes on the links of the Hub.
            match Account::get()?.is_own(&next) {
                true => url = next,
                false => url.set_query(next.query()),
            }
        }
    }
}
