//! Asks the Hugging Face Hub for commits and for lists of files. A revision is a branch, a tag or a commit. A *pinned*
//! commit is one that a run has saved, so that it reads the same files when it is continued.

use std::sync::Arc;

use reqwest::{Response, StatusCode};
use serde::{Deserialize, de::DeserializeOwned};
use url::Url;

use super::{
    Commits, HubFile, HubUrl,
    account::{Account, RepositoryKind, error_code},
    cached,
    file::RepositoryCommit,
};
use crate::{
    Object, RemoteResult,
    http::{self, Retries},
    listing::{folder_of_pattern, parent_of},
    object::ObjectHost,
};

#[derive(Deserialize)]
struct Revision {
    /// The commit that the revision stands for.
    sha: String,
}

/// A file or a folder in a listing.
#[derive(Deserialize)]
struct TreeEntry {
    r#type: String,
    path: String,
    #[serde(default)]
    size: u64,
    /// Git's hash of the content.
    #[serde(default)]
    oid: String,
}

impl TreeEntry {
    fn is_file(&self) -> bool {
        self.r#type == "file"
    }
}

/// What the Hub answers to a request about a dataset that exists.
enum HubAnswer<T> {
    Page {
        content: T,
        next_page: Option<Url>,
    },
    /// The revision or the path does not exist.
    Missing {
        message: String,
    },
}

/// How much of a folder is listed.
#[derive(Clone, Copy, PartialEq)]
enum ListingDepth {
    OneLevel,
    Recursive,
}

impl HubUrl {
    /// Returns the `pinned` commit if it still exists, and else the commit that the revision stands for now.
    pub(super) async fn commit(&self, pinned: Option<&String>) -> RemoteResult<String> {
        if !self.is_read_from_cache() {
            let problem = match self.commit_on_hub(pinned).await {
                Ok(commit) => return Ok(commit),
                Err(problem) => problem,
            };
            if !self.fall_back_to_cache(&problem, pinned) {
                return Err(problem);
            }
        }

        Ok(self.snapshot(pinned)?.commit)
    }

    async fn commit_on_hub(&self, pinned: Option<&String>) -> RemoteResult<String> {
        if let Some(pinned) = pinned {
            if let HubAnswer::Page { .. } = self.get_revision(pinned).await? {
                return Ok(pinned.clone());
            }
            tracing::warn!(
                "the commit {pinned} of {} is gone, perhaps because its history was squashed; the run goes on only if its files are the same today",
                self.repository
            );
        }

        match self.get_revision(&self.revision).await? {
            HubAnswer::Page { content, .. } => Ok(content.sha),
            HubAnswer::Missing { message } => Err(message),
        }
    }

    async fn get_revision(&self, revision: &str) -> RemoteResult<HubAnswer<Revision>> {
        self.get(&self.api_url("revision", revision, "")?).await
    }

    /// Lists the files that might match the URL. The caller picks those that match.
    pub(crate) async fn list(&self, commits: &Commits) -> RemoteResult<Vec<Object>> {
        let commit = match commits.get(&self.name()) {
            Some(commit) => commit.clone(),
            None => self.commit(None).await?,
        };

        let folder = folder_of_pattern(&self.path).unwrap_or(&self.path);
        let entries = match self.entries_to_match(&commit, folder).await? {
            // An empty `folder` is the root of the repository. It cannot be a file, so even an empty listing counts.
            Some(entries) if !entries.is_empty() || folder.is_empty() => entries,
            // The Hub lists only folders, so the path may be that of a file.
            _ => self.entries_of_single_file(&commit).await?,
        };

        let version = Arc::new(RepositoryCommit { repository: self.repository.clone(), commit });
        let to_object = |TreeEntry { path, size, oid, .. }| {
            Object::new(&self.base, path, size, oid, ObjectHost::Hub(HubFile::new(Arc::clone(&version))))
        };
        Ok(entries.into_iter().filter(TreeEntry::is_file).map(to_object).collect())
    }

    /// Lists `folder`, which is the URL's path up to its first wildcard, as deeply as the path needs.
    async fn entries_to_match(&self, commit: &str, folder: &str) -> RemoteResult<Option<Vec<TreeEntry>>> {
        let is_pattern = folder != self.path;
        let has_several_levels = self.path[folder.len()..].contains('/') || self.path.contains("**");
        if !is_pattern || has_several_levels {
            return self.entries(commit, folder, ListingDepth::Recursive).await;
        }

        // For a pattern such as `data/*`, one level is enough, unless the pattern matches a folder.
        let entries = self.entries(commit, folder, ListingDepth::OneLevel).await?;
        let matches_folder = glob::Pattern::new(&self.path).is_ok_and(|pattern| {
            entries.iter().flatten().any(|entry| !entry.is_file() && pattern.matches(&entry.path))
        });
        if matches_folder { self.entries(commit, folder, ListingDepth::Recursive).await } else { Ok(entries) }
    }

    /// Looks for the URL's path in the listing of its parent folder. Fails if it is not there.
    async fn entries_of_single_file(&self, commit: &str) -> RemoteResult<Vec<TreeEntry>> {
        let mut entries =
            self.entries(commit, parent_of(&self.path), ListingDepth::OneLevel).await?.unwrap_or_default();
        entries.retain(|entry| entry.path == self.path);
        if !entries.is_empty() {
            return Ok(entries);
        }

        match self.path.split('/').next() {
            // The user has copied the path from the address of a web page.
            Some("tree" | "blob" | "resolve") => {
                Err("leave out `tree/main` or `blob/main`; a revision follows the name, after an @".into())
            }
            _ => Err("the dataset has no such file or folder".into()),
        }
    }

    /// Reads all pages of the listing of a folder. Returns `None` if there is no such folder.
    async fn entries(&self, commit: &str, folder: &str, depth: ListingDepth) -> RemoteResult<Option<Vec<TreeEntry>>> {
        let mut url = self.api_url("tree", commit, folder)?;
        url.set_query(Some(&format!("recursive={}", depth == ListingDepth::Recursive)));
        let mut entries = Vec::new();

        loop {
            let (page, next_page) = match self.get::<Vec<TreeEntry>>(&url).await? {
                HubAnswer::Page { content, next_page } => (content, next_page),
                HubAnswer::Missing { .. } if entries.is_empty() => return Ok(None),
                HubAnswer::Missing { message } => return Err(message),
            };
            entries.extend(page);

            let Some(next_page) = next_page else { return Ok(Some(entries)) };
            if Account::get()?.is_on_server(&next_page) {
                url = next_page;
            } else {
                // A mirror passes on the Hub's links unchanged. Only their query is taken, to stay on the mirror.
                url.set_query(next_page.query());
            }
        }
    }

    fn api_url(&self, kind: &str, revision: &str, path: &str) -> RemoteResult<Url> {
        let mut segments = vec!["api", "datasets"];
        segments.extend(self.repository.split('/'));
        segments.extend([kind, revision]);
        segments.extend(path.split('/'));

        Ok(Account::get()?.url(segments))
    }

    /// Requests one page of JSON. The request is repeated if the answer breaks off.
    async fn get<T: DeserializeOwned>(&self, url: &Url) -> RemoteResult<HubAnswer<T>> {
        let account = Account::get()?;
        let mut retries = Retries::few();

        loop {
            let response = account.request(url, None, &mut retries).await;
            let is_hub_down = response.is_err() && retries.are_used_up();
            cached::note_outage(is_hub_down);

            let response = response?;
            if !response.status().is_success() {
                let is_missing = response.status() == StatusCode::NOT_FOUND && error_code(&response) != "RepoNotFound";
                let message = account.refusal(&response, RepositoryKind::Dataset, &self.repository);
                return if is_missing { Ok(HubAnswer::Missing { message }) } else { Err(message) };
            }

            let next_page = next_page_of(&response);
            let problem = match response.bytes().await {
                Ok(body) => match serde_json::from_slice(&body) {
                    Ok(content) => return Ok(HubAnswer::Page { content, next_page }),
                    Err(error) if error.is_eof() => "an answer of the Hub broke off".into(),
                    Err(_) => return Err("the server does not answer as the Hub does; check HF_ENDPOINT".into()),
                },
                Err(error) => http::describe(error),
            };
            retries.wait_after(problem).await?;
        }
    }
}

/// Reads the header `Link: <URL>; rel="next"`.
fn next_page_of(response: &Response) -> Option<Url> {
    http::header_text(response.headers(), "link")
        .split('<')
        .filter_map(|link| link.split_once('>'))
        .filter(|(_, attributes)| attributes.contains("next"))
        .find_map(|(target, _)| response.url().join(target).ok())
}
