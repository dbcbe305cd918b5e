//! Finds the objects that a URL names.

use std::{collections::BTreeMap, sync::Arc};

use futures_util::TryStreamExt as _;
use object_store::{ObjectMeta, ObjectStoreExt as _, path::Path as Key};
use runtime::error::Failure;

use crate::{
    Object, ObjectUrl, again_if_cut,
    hub::{self, Commits},
    object::Place,
    store::message_of,
    wait,
};

const WILDCARDS: [char; 3] = ['*', '?', '['];

/// Whether an argument is a URL, and no path.
pub fn is_url(argument: &str) -> bool {
    argument.split_once("://").is_some_and(|(scheme, _)| {
        !scheme.is_empty() && scheme.chars().all(|char| char.is_ascii_alphanumeric() || "+-.".contains(char))
    })
}

/// What a URL names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "the names say it")]
pub enum Named {
    File,
    Folder,
    Pattern,
}

/// The objects of a URL, sorted by their keys.
#[derive(Debug)]
pub struct Found {
    /// What the URL names.
    pub named: Named,
    /// The start that all keys have in common: empty, or a folder with its `/`.
    pub folder: String,
    /// It may be empty for a folder.
    pub objects: Vec<Object>,
    /// The folders that a pattern matches. Their objects are in no order.
    pub subfolders: Vec<Self>,
}

impl Found {
    /// Of the objects in the folder of `key`, keeps those that it names. As with local files, an object of exactly this
    /// name comes before a pattern.
    pub(crate) fn among(mut objects: Vec<Object>, key: &str) -> Result<Self, String> {
        let mut matched_folders = BTreeMap::<String, Vec<Object>>::new();
        let named = if objects.iter().any(|object| object.key == key) {
            objects.retain(|object| object.key == key);
            Named::File
        } else if key.contains(WILDCARDS) {
            let pattern = glob::Pattern::new(key).map_err(|error| error.to_string())?;
            let options = glob::MatchOptions { require_literal_separator: true, ..glob::MatchOptions::new() };
            objects.retain(|object| {
                if pattern.matches_with(&object.key, options) {
                    return true;
                }
                let is_match =
                    |at: &usize| [*at, at + 1].iter().any(|end| pattern.matches_with(&object.key[..*end], options));
                let ends = object
                    .key
                    .match_indices('/')
                    .map(|(at, _)| at)
                    .filter(|at| *at >= key.find(WILDCARDS).unwrap_or(0));
                let end = ends.into_iter().find(is_match);
                end.inspect(|end| {
                    matched_folders.entry(object.key[..=*end].to_owned()).or_default().push(object.clone())
                });
                false
            });
            Named::Pattern
        } else {
            Named::Folder
        };
        objects.sort_by(|one, other| one.key.cmp(&other.key));
        let folder = match named {
            Named::File => parent_of(key).to_owned(),
            Named::Pattern => folder_of_pattern(key).unwrap_or_default().to_owned(),
            Named::Folder if key.is_empty() || key.ends_with('/') => key.to_owned(),
            Named::Folder => format!("{key}/"),
        };
        objects.retain(|object| object.key.starts_with(&folder));
        let subfolder =
            |(key, objects): (String, _)| Self { named: Named::Folder, folder: key, objects, subfolders: Vec::new() };
        Ok(Self { named, folder, objects, subfolders: matched_folders.into_iter().map(subfolder).collect() })
    }
}

/// The folder of a key, with its `/`.
pub(crate) fn parent_of(key: &str) -> &str {
    key.rfind('/').map_or("", |at| &key[..=at])
}

/// The folder before the first wildcard, if there is one.
pub(crate) fn folder_of_pattern(key: &str) -> Option<&str> {
    key.find(WILDCARDS).map(|at| parent_of(&key[..at]))
}

/// Finds a single object, those that match a pattern, or those in a folder. In a store, a folder ends in `/`.
///
/// # Errors
/// [`Failure::Usage`] if the URL is not supported. [`Failure::Unavailable`] if nothing matches or the server fails.
pub fn find(url: &str, commits: &Commits) -> Result<Found, Failure> {
    let usage = |message: String| Failure::Usage(format!("input {url}: {message}"));
    let unavailable = |message: String| Failure::Unavailable(format!("input {url}: {message}"));
    let (objects, key) = if hub::is_url(url) {
        let place = hub::HubUrl::parse(url).map_err(usage)?;
        if place.is_read_from_cache() {
            return find(&place.in_cache(commits).map_err(unavailable)?, commits);
        }
        match wait(place.list(commits)) {
            Err(problem) if place.falls_back(&problem, commits.get(&place.name())) => return find(url, commits),
            objects => (objects.map_err(unavailable)?, place.path),
        }
    } else {
        let place = ObjectUrl::parse(url).map_err(usage)?;
        let listed = folder_of_pattern(&place.key).unwrap_or(&place.key);
        let (key, listed) = (parse_key(&place.key).map_err(usage)?, parse_key(listed).map_err(usage)?);
        (
            wait(async { list(&place, &key, &listed).await.map_err(|error| message_of(&error)) })
                .map_err(unavailable)?,
            place.key,
        )
    };
    match Found::among(objects, &key).map_err(usage)? {
        found if found.named == Named::Pattern && found.objects.is_empty() && found.subfolders.is_empty() => {
            Err(unavailable("no object matches".into()))
        }
        found => Ok(found),
    }
}

fn parse_key(key: &str) -> Result<Key, String> {
    match Key::parse(key) {
        // `Key::parse` drops a `/` at the start, which would name a different object.
        Ok(path) if path.as_ref() == key.strip_suffix('/').unwrap_or(key) => Ok(path),
        Ok(_) => Err("a key that begins with / is not supported".into()),
        Err(error) => Err(error.to_string()),
    }
}

async fn list(place: &ObjectUrl, key: &Key, folder: &Key) -> object_store::Result<Vec<Object>> {
    let ObjectUrl { store, base, .. } = place;
    let is_folder = place.key.is_empty() || place.key.ends_with('/') || place.key.contains(WILDCARDS);
    let found = match is_folder {
        true => again_if_cut(|| store.list(Some(folder)).try_collect::<Vec<_>>()).await?,
        false => vec![store.head(key).await?],
    };
    let object = |meta: ObjectMeta| {
        let version =
            meta.e_tag.clone().or_else(|| meta.version.clone()).unwrap_or_else(|| meta.last_modified.to_rfc3339());
        Object::new(base, meta.location.to_string(), meta.size, version, Place::Store(Arc::clone(store), meta))
    };
    Ok(found.into_iter().map(object).collect())
}
