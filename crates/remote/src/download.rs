//! Keeps copies of inputs that are read several times, such as test sets and samples.

use std::{
    fs, io,
    path::{Component, Path, PathBuf},
};

use runtime::{error::Failure, output_folder::SampleFiles, print_note};

use crate::{
    Found, Named, Object, find,
    hub::{self, Commits},
    is_url,
};

/// See [`Needed::ToLookAt`].
const MAX_UNASKED_BYTES: u64 = 1 << 30;

/// Which files of an output folder a command reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needed {
    /// The tables of samples and answers.
    Samples,
    /// Everything but the complete records.
    Tables,
    /// Everything, but `rejected/` and `stages/` only if they are small.
    ToLookAt,
    /// Also rejections, complete records and the report.
    All,
}

/// A path is returned as it is. The files of a URL are downloaded to the user's cache, unless they are there already.
/// If the Hub is off limits or out of reach, the last copy of that URL is used.
///
/// # Errors
/// As for [`find`], or the cache cannot be written.
pub fn local_path(argument: &Path, needed: Needed) -> Result<PathBuf, Failure> {
    let Some(url) = argument.to_str().filter(|text| is_url(text)) else { return Ok(argument.to_owned()) };
    let cache = std::env::var_os("XDG_CACHE_HOME").filter(|it| !it.is_empty()).map(PathBuf::from);
    let cache = cache.or_else(|| Some(std::env::home_dir()?.join(".cache"))).unwrap_or_default().join("case2code");
    let link =
        |needed| cache.join(format!("last-{}", &blake3::hash(format!("{needed:?} {url}").as_bytes()).to_hex()[..16]));
    let found = match find(url, &Commits::new()) {
        Err(failure) if hub::is_url(url) && hub::is_out_of_reach() => {
            let last = [needed, Needed::All, Needed::ToLookAt].into_iter().find_map(|it| link(it).canonicalize().ok());
            last.iter().for_each(|_| tracing::warn!("the Hub cannot be asked, so the last copy of {url} is used"));
            return last.ok_or(failure);
        }
        found => found?,
    };
    let path = download_all(url, &found, needed, &cache)?;
    _ = fs::remove_file(link(needed));
    _ = std::os::unix::fs::symlink(std::path::absolute(&path)?, link(needed));
    Ok(path)
}

/// The folders that are not downloaded.
fn left_out(url: &str, found: &Found, needed: Needed) -> Vec<&'static str> {
    let is_large = |folder: &&str| {
        let start = format!("{}{folder}", found.folder);
        let bytes: u64 = found.objects.iter().filter(|it| it.key.starts_with(&start)).map(|it| it.size).sum();
        if bytes > MAX_UNASKED_BYTES {
            let gigabytes = bytes as f64 / 1e9;
            print_note!("leaving out {folder} with its {gigabytes:.1} GB; to read that too, copy {url} to a folder");
        }
        bytes > MAX_UNASKED_BYTES
    };
    match needed {
        Needed::Samples => vec!["stages/", "rejected/"],
        Needed::Tables => vec!["stages/outcomes/"],
        Needed::ToLookAt => ["stages/", "rejected/"].into_iter().filter(is_large).collect(),
        Needed::All => Vec::new(),
    }
}

fn download_all(url: &str, found: &Found, needed: Needed, cache: &Path) -> Result<PathBuf, Failure> {
    let mut hasher = blake3::Hasher::new();
    for Object { url, version, .. } in &found.objects {
        hasher.update(url.as_bytes()).update(&[0]).update(version.as_bytes());
    }
    // The name of a folder may say which split it holds.
    let name = Path::new(&found.folder).file_name().unwrap_or("files".as_ref());
    let folder = cache.join(&hasher.finalize().to_hex()[..16]).join(name);
    let mut last = None;
    let left_out = left_out(url, found, needed);
    let is_needed = |path: &str| {
        let is_read = needed != Needed::Samples || SampleFiles::is_table(path) || path.ends_with("README.md");
        is_read && !left_out.iter().any(|folder| path.starts_with(folder))
    };
    let objects = found.objects.iter();
    for object in objects.filter(|it| found.named != Named::Folder || is_needed(&it.key[found.folder.len()..])) {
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
