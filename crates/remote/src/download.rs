//! Keeps copies of inputs that are read several times, such as test sets and samples.

use std::{
    fs, io,
    path::{Component, Path, PathBuf},
};

use runtime::error::Failure;

use crate::{Named, Object, find, hub::Commits, is_url};

/// A path is returned as it is. The files of a URL are downloaded to the user's cache, unless they are there already.
///
/// # Errors
/// As for [`find`], or the cache cannot be written.
pub fn local_path(argument: &Path) -> Result<PathBuf, Failure> {
    let Some(url) = argument.to_str().filter(|text| is_url(text)) else { return Ok(argument.to_owned()) };
    let found = find(url, &Commits::new())?;
    let mut hasher = blake3::Hasher::new();
    for Object { url, version, .. } in &found.objects {
        hasher.update(url.as_bytes()).update(&[0]).update(version.as_bytes());
    }
    let cache = std::env::var_os("XDG_CACHE_HOME").filter(|it| !it.is_empty()).map(PathBuf::from);
    let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache"))).unwrap_or_default();
    // The name of a folder may say which split it holds.
    let name = Path::new(&found.folder).file_name().unwrap_or("files".as_ref());
    let folder = cache.join("case2code").join(&hasher.finalize().to_hex()[..16]).join(name);
    let mut last = None;
    for object in &found.objects {
        let below = Path::new(&object.key[found.folder.len()..]);
        if !below.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(Failure::Usage(format!("input {}: a file cannot have this name", object.url)));
        }
        let file = last.insert(folder.join(below));
        download(object, file).map_err(|error| {
            Failure::Unavailable(format!("downloading {} to {}: {error}", object.url, folder.display()))
        })?;
    }
    let last = last.ok_or_else(|| Failure::Unavailable(format!("input {url}: it has no files")))?;
    Ok(if found.named == Named::File { last } else { folder })
}

fn download(object: &Object, path: &Path) -> io::Result<()> {
    let Some(folder) = path.parent().filter(|_| !path.exists()) else { return Ok(()) };
    fs::create_dir_all(folder)?;
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    io::copy(&mut object.open(), &mut file)?;
    file.as_file().sync_all()?;
    Ok(file.persist(path).map(drop)?)
}
