//! Reads a dataset from the cache of the Hugging Face Hub's own client. That happens with `HF_HUB_OFFLINE`, or if the
//! Hub is down.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
};

use glob::{MatchOptions, Pattern};
use parking_lot::Mutex;
use serde::{Deserialize, de::IgnoredAny};
use url::Url;

use super::{
    Commits, HubUrl,
    environment::{cache_folder, is_offline},
};
use crate::RemoteResult;

/// Whether the last request about a dataset has found the Hub unreachable or failing.
static IS_DOWN: AtomicBool = AtomicBool::new(false);

/// The repositories that this process reads from the cache because the Hub was down.
static FALLEN_BACK: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

pub(super) fn note_outage(is_down: bool) {
    IS_DOWN.store(is_down, Ordering::Relaxed);
}

/// Whether the Hub must not be asked, or has just failed.
pub(crate) fn is_out_of_reach() -> bool {
    is_offline() || IS_DOWN.load(Ordering::Relaxed)
}

/// The files of one commit in the cache.
pub(super) struct CachedSnapshot {
    pub commit: String,
    folder: PathBuf,
}

/// The cache's file `trees/COMMIT.json`, which lists all files of a commit.
#[derive(Deserialize)]
struct CachedTree {
    files: BTreeMap<String, IgnoredAny>,
}

impl HubUrl {
    pub(crate) fn is_read_from_cache(&self) -> bool {
        is_offline() || FALLEN_BACK.lock().contains(&self.repository)
    }

    /// Call this after a request has failed with `problem`. If the Hub is down and the cache has the revision, the
    /// repository is read from the cache from now on. Returns whether that is so.
    pub(crate) fn fall_back_to_cache(&self, problem: &str, pinned: Option<&String>) -> bool {
        let has_copy = self.snapshot(pinned).is_ok();
        if !has_copy || !IS_DOWN.load(Ordering::Relaxed) {
            return false;
        }

        tracing::warn!(problem, "the Hub fails, so {} is read from the cache, which may be older", self.repository);
        FALLEN_BACK.lock().insert(self.repository.clone());
        true
    }

    /// Finds the `pinned` commit in the cache, or else the URL's revision.
    pub(super) fn snapshot(&self, pinned: Option<&String>) -> RemoteResult<CachedSnapshot> {
        let revision = pinned.unwrap_or(&self.revision);
        let repository_folder = cache_folder().join(format!("datasets--{}", self.repository.replace('/', "--")));

        // For a branch or a tag, a file in `refs/` has the commit. Without such a file, the revision is taken as a
        // commit.
        let reference = std::fs::read_to_string(repository_folder.join("refs").join(revision));
        let commit = reference.as_ref().unwrap_or(revision).trim().to_owned();

        let problem =
            "HF_HUB_OFFLINE forbids requests to the Hub, and no cache has the dataset; `hf download` fetches it";
        let folder = repository_folder.join("snapshots").join(&commit).canonicalize().map_err(|_| problem)?;
        Ok(CachedSnapshot { commit, folder })
    }

    /// Returns the `file://` URL of the same files in the cache. Fails if some of them may be missing.
    pub(crate) fn in_cache(&self, commits: &Commits) -> RemoteResult<String> {
        let snapshot = self.snapshot(commits.get(&self.name()))?;
        self.ensure_complete(&snapshot)?;

        let path = snapshot.folder.join(&self.path);
        let url = if path.is_dir() { Url::from_directory_path(path) } else { Url::from_file_path(path) };
        Ok(url.map_err(|()| "the cache has no absolute path")?.into())
    }

    fn ensure_complete(&self, CachedSnapshot { commit, folder }: &CachedSnapshot) -> RemoteResult<()> {
        let tree_text = std::fs::read(folder.join(format!("../../trees/{commit}.json"))).ok();
        let Some(CachedTree { files }) = tree_text.and_then(|text| serde_json::from_slice(&text).ok()) else {
            // Older clients write no list of files. That does not matter if the URL names one file, and it is there.
            let path = folder.join(&self.path);
            if path.is_file() {
                return Ok(());
            }
            return Err(format!(
                "the cache does not list its files, so it may have only some; repeat `hf download` with the latest \
                 client, or pass {} in place of the URL",
                path.display()
            ));
        };

        let missing: Vec<_> = files.keys().filter(|file| self.needs(file) && !folder.join(file).exists()).collect();
        match missing.first() {
            Some(first) => Err(format!(
                "the cache lacks {} of its files, such as {first}; finish `hf download`, or name only files that are there",
                missing.len()
            )),
            None => Ok(()),
        }
    }

    /// Whether the URL's path matches this file, or a folder that contains the file. Dataset cards and hidden files
    /// do not count, because they hold no code.
    fn needs(&self, file: &str) -> bool {
        let is_card_or_hidden = file.ends_with(".md") || file.split('/').any(|name| name.starts_with('.'));
        if is_card_or_hidden {
            return false;
        }

        let wanted = self.path.trim_end_matches('/');
        let pattern = Pattern::new(wanted);
        let options = MatchOptions { require_literal_separator: true, ..MatchOptions::new() };
        let matches_pattern = |path| pattern.as_ref().is_ok_and(|pattern| pattern.matches_path_with(path, options));

        Path::new(file).ancestors().any(|path| path == Path::new(wanted) || matches_pattern(path))
    }
}
