//! Reads a dataset from the cache of the Hub's client: with `HF_HUB_OFFLINE`, or if the Hub is down.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

use parking_lot::Mutex;
use serde::{Deserialize, de::IgnoredAny};
use url::Url;

use super::{
    Commits, HubUrl,
    account::{is_offline, snapshot},
};
use crate::Outcome;

/// Whether the last request about a dataset has found the Hub unreachable or failing.
static IS_DOWN: AtomicBool = AtomicBool::new(false);

/// The repositories that this process reads from the cache for that reason.
static FALLEN_BACK: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

pub(super) fn note_outage(is_down: bool) {
    IS_DOWN.store(is_down, Ordering::Relaxed);
}

/// Whether the Hub must not be asked, or has just failed.
pub(crate) fn is_out_of_reach() -> bool {
    is_offline() || IS_DOWN.load(Ordering::Relaxed)
}

/// The file `trees/COMMIT.json`, which lists all files of a commit.
#[derive(Deserialize)]
struct Tree {
    files: BTreeMap<String, IgnoredAny>,
}

impl HubUrl {
    pub(crate) fn is_read_from_cache(&self) -> bool {
        is_offline() || FALLEN_BACK.lock().contains(&self.repository)
    }

    /// After a request has failed: turns to the cache if the Hub is down and the cache has the revision.
    pub(crate) fn falls_back(&self, problem: &str, pinned: Option<&String>) -> bool {
        let has_copy = snapshot(&self.repository, pinned.unwrap_or(&self.revision)).is_ok();
        let falls_back = IS_DOWN.load(Ordering::Relaxed) && has_copy;
        if falls_back {
            tracing::warn!(problem, "the Hub fails, so {} is read from the cache, which may be older", self.repository);
            FALLEN_BACK.lock().insert(self.repository.clone());
        }
        falls_back
    }

    /// The same files in the cache, as a `file://` URL. Fails if some of them are known to be missing.
    pub(crate) fn in_cache(&self, commits: &Commits) -> Outcome<String> {
        let (commit, folder) = snapshot(&self.repository, commits.get(&self.name()).unwrap_or(&self.revision))?;
        self.ensure_whole(&commit, &folder)?;
        let path = folder.join(&self.path);
        let url = if path.is_dir() { Url::from_directory_path(path) } else { Url::from_file_path(path) };
        Ok(url.map_err(|()| "the cache has no absolute path")?.into())
    }

    fn ensure_whole(&self, commit: &str, snapshot: &Path) -> Outcome<()> {
        let tree = std::fs::read(snapshot.join(format!("../../trees/{commit}.json"))).ok();
        let Some(Tree { files }) = tree.and_then(|text| serde_json::from_slice(&text).ok()) else {
            // Older clients write no such list.
            if !snapshot.join(&self.path).is_file() {
                tracing::warn!("the cache does not list the files of {}, so it may have only some", self.repository);
            }
            return Ok(());
        };
        let missing: Vec<_> = files.keys().filter(|key| self.needs(key) && !snapshot.join(key).exists()).collect();
        match missing.first() {
            Some(first) => Err(format!(
                "the cache lacks {} of its files, such as {first}; finish `hf download`, or name only files that are there",
                missing.len()
            )),
            None => Ok(()),
        }
    }

    /// Whether the URL names this file or a folder above it. Cards and hidden files hold no code.
    fn needs(&self, key: &str) -> bool {
        let path = self.path.trim_end_matches('/');
        let options = glob::MatchOptions { require_literal_separator: true, ..glob::MatchOptions::new() };
        let pattern = glob::Pattern::new(path).ok();
        let is_named = |own: &Path| {
            own == Path::new(path) || pattern.as_ref().is_some_and(|it| it.matches_path_with(own, options))
        };
        let is_data = !key.ends_with(".md") && !key.split('/').any(|name| name.starts_with('.'));
        is_data && Path::new(key).ancestors().any(is_named)
    }
}
