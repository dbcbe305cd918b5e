//! Finds the objects that a URL refers to. The key of an object is its path in its bucket or repository.

use std::{collections::BTreeMap, sync::Arc};

use futures_util::TryStreamExt as _;
use glob::{MatchOptions, Pattern};
use object_store::{ObjectMeta, ObjectStoreExt as _, path::Path as Key};
use runtime::error::Failure;

use crate::{
    Object, ObjectUrl,
    hub::{self, Commits, HubUrl},
    object::ObjectHost,
    store_errors::{again_if_cut, message_of},
    wait,
};

const WILDCARDS: [char; 3] = ['*', '?', '['];

/// Whether an argument is a URL, and no path.
pub fn is_url(argument: &str) -> bool {
    let Some((scheme, _)) = argument.split_once("://") else { return false };
    !scheme.is_empty() && scheme.chars().all(|letter| letter.is_ascii_alphanumeric() || "+-.".contains(letter))
}

/// What a URL names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Named {
    File,
    Folder,
    Pattern,
}

/// The objects of a URL.
#[derive(Debug)]
pub struct Found {
    /// What the URL names.
    pub named: Named,
    /// The start that all keys have in common. It is empty, or a folder with its `/`.
    pub folder: String,
    /// The objects, sorted by their keys. A folder may have none.
    pub objects: Vec<Object>,
    /// The folders that a pattern matches. Their objects are not sorted.
    pub subfolders: Vec<Self>,
}

/// Finds a single object, the objects that match a pattern, or those in a folder. In a store, a folder ends in `/`.
///
/// # Errors
/// [`Failure::Usage`] if the URL is not supported. [`Failure::Unavailable`] if nothing matches or the server fails.
pub fn find(url: &str, commits: &Commits) -> Result<Found, Failure> {
    if hub::is_url(url) { find_on_hub(url, commits) } else { find_in_store(url) }
}

fn find_on_hub(url: &str, commits: &Commits) -> Result<Found, Failure> {
    let address = HubUrl::parse(url).map_err(|message| usage(url, message))?;
    if address.is_read_from_cache() {
        let cached_url = address.in_cache(commits).map_err(|message| unavailable(url, message))?;
        return find_in_store(&cached_url);
    }

    match wait(address.list(commits)) {
        Ok(objects) => select(url, objects, &address.path),
        Err(problem) => {
            let uses_cache_now = address.fall_back_to_cache(&problem, commits.get(&address.name()));
            if uses_cache_now { find_on_hub(url, commits) } else { Err(unavailable(url, problem)) }
        }
    }
}

fn find_in_store(url: &str) -> Result<Found, Failure> {
    let address = ObjectUrl::parse(url).map_err(|message| usage(url, message))?;
    let key = parse_key(&address.key).map_err(|message| usage(url, message))?;
    let folder = folder_of_pattern(&address.key).unwrap_or(&address.key);
    let folder = parse_key(folder).map_err(|message| usage(url, message))?;

    let listing = async { list(&address, &key, &folder).await.map_err(|error| message_of(&error)) };
    let objects = wait(listing).map_err(|message| unavailable(url, message))?;
    select(url, objects, &address.key)
}

fn parse_key(key: &str) -> Result<Key, String> {
    let parsed = Key::parse(key).map_err(|error| error.to_string())?;

    // `Key::parse` drops a `/` at the start, and the result would name a different object.
    if parsed.as_ref() != key.strip_suffix('/').unwrap_or(key) {
        return Err("a key that begins with / is not supported".into());
    }
    Ok(parsed)
}

/// Asks a store for all objects below `folder` if the address is that of a folder or a pattern, and else for the one
/// `key`.
async fn list(address: &ObjectUrl, key: &Key, folder: &Key) -> object_store::Result<Vec<Object>> {
    let ObjectUrl { store, base, .. } = address;

    let may_name_several = address.key.is_empty() || address.key.ends_with('/') || address.key.contains(WILDCARDS);
    let listed = if may_name_several {
        again_if_cut(|| store.list(Some(folder)).try_collect::<Vec<_>>()).await?
    } else {
        vec![store.head(key).await?]
    };

    let to_object = |meta: ObjectMeta| {
        let version =
            meta.e_tag.clone().or_else(|| meta.version.clone()).unwrap_or_else(|| meta.last_modified.to_rfc3339());
        Object::new(base, meta.location.to_string(), meta.size, version, ObjectHost::Store(Arc::clone(store), meta))
    };
    Ok(listed.into_iter().map(to_object).collect())
}

/// Keeps the listed objects that match `key`. As with local files, `key` is treated as a pattern only if no object
/// has exactly this name.
fn select(url: &str, mut objects: Vec<Object>, key: &str) -> Result<Found, Failure> {
    if objects.iter().any(|object| object.key == key) {
        objects.retain(|object| object.key == key);
        return Ok(Found::new(Named::File, parent_of(key).to_owned(), objects));
    }

    let Some(first_wildcard) = key.find(WILDCARDS) else {
        let folder = if key.is_empty() || key.ends_with('/') { key.to_owned() } else { format!("{key}/") };
        return Ok(Found::new(Named::Folder, folder, objects));
    };

    let pattern = Pattern::new(key).map_err(|error| usage(url, error.to_string()))?;
    let found = Found::matching(&pattern, first_wildcard, objects);
    if found.objects.is_empty() && found.subfolders.is_empty() {
        return Err(unavailable(url, "no object matches".into()));
    }
    Ok(found)
}

impl Found {
    /// Sorts the objects, and keeps those that are in the folder.
    fn new(named: Named, folder: String, mut objects: Vec<Object>) -> Self {
        objects.sort_by(|left, right| left.key.cmp(&right.key));
        objects.retain(|object| object.key.starts_with(&folder));

        Self { named, folder, objects, subfolders: Vec::new() }
    }

    /// Keeps the objects that match a pattern, and those in a folder that matches it. `first_wildcard` is the position
    /// of the first wildcard in the pattern.
    fn matching(pattern: &Pattern, first_wildcard: usize, objects: Vec<Object>) -> Self {
        let mut files = Vec::new();
        let mut objects_by_folder = BTreeMap::<String, Vec<Object>>::new();

        for object in objects {
            if is_match(pattern, &object.key) {
                files.push(object);
            } else if let Some(folder) = matching_folder(pattern, first_wildcard, &object.key) {
                objects_by_folder.entry(folder.to_owned()).or_default().push(object);
            }
        }

        let subfolders = objects_by_folder
            .into_iter()
            .map(|(folder, objects)| Self { named: Named::Folder, folder, objects, subfolders: Vec::new() })
            .collect();
        let folder = parent_of(&pattern.as_str()[..first_wildcard]).to_owned();
        Self { subfolders, ..Self::new(Named::Pattern, folder, files) }
    }
}

/// Among the folders that contain the object `key`, returns the outermost one that matches the pattern, with its `/`.
fn matching_folder<'k>(pattern: &Pattern, first_wildcard: usize, key: &'k str) -> Option<&'k str> {
    let mut slashes = key.match_indices('/').map(|(position, _)| position).filter(|slash| *slash >= first_wildcard);

    // The pattern may or may not end with a `/`.
    let slash = slashes.find(|&slash| is_match(pattern, &key[..slash]) || is_match(pattern, &key[..=slash]))?;
    Some(&key[..=slash])
}

fn is_match(pattern: &Pattern, key: &str) -> bool {
    pattern.matches_with(key, MatchOptions { require_literal_separator: true, ..MatchOptions::new() })
}

/// Returns the folder of a key, with its `/`.
pub(crate) fn parent_of(key: &str) -> &str {
    key.rfind('/').map_or("", |slash| &key[..=slash])
}

/// Returns the folder before the first wildcard of a key, or `None` if the key is no pattern.
pub(crate) fn folder_of_pattern(key: &str) -> Option<&str> {
    key.find(WILDCARDS).map(|wildcard| parent_of(&key[..wildcard]))
}

fn usage(url: &str, message: String) -> Failure {
    Failure::Usage(format!("input {url}: {message}"))
}

fn unavailable(url: &str, message: String) -> Failure {
    Failure::Unavailable(format!("input {url}: {message}"))
}
