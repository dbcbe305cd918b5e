//! Keeps local copies of remote inputs that are read several times, such as test sets and samples.
//!
//! The user's cache folder for case2code has:
//!
//! - `HASH/NAME/`: a copy of some files. `HASH` stands for their URLs and versions, so changed files get a new copy.
//! - `files/HASH`: a hard link to each downloaded file, through which the copies share their files.
//! - `last-HASH`: a symbolic link to the last copy of a URL.
//! - `models--OWNER--NAME/`: see [`hub::model_file()`].
//!
//! Each part of a run keeps its status and a backup of its state in `parts/`.

use std::{
    fs, io,
    path::{Component, Path, PathBuf},
};

use runtime::{
    error::Failure,
    new_file::NewFile,
    output_folder::{PARTS, SampleFiles, shard_manifest},
    print_note,
};
use tempfile::NamedTempFile;

use crate::{
    Found, Named, Object, find,
    hub::{self, Commits},
    is_url, user_cache,
};

/// With [`Needed::ToLookAt`], `rejected/` and `stages/` are each downloaded only up to this size.
const MAX_UNASKED_BYTES: u64 = 1 << 30;
/// The files of a run are listed up to this many times. If the run is still going, it may replace a file between the
/// listing and the download.
const MAX_LISTINGS: usize = 4;

/// Which files of an output folder a command reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Needed {
    /// The tables of samples and answers.
    Samples,
    /// Everything but the complete records in `stages/outcomes/`.
    Tables,
    /// Everything, but `rejected/` and `stages/` only if they are small.
    ToLookAt,
    /// Everything, including the rejections, the complete records and the report.
    All,
}

/// Returns a path on this machine for an argument. A path is returned as it is. The files of a URL are downloaded to
/// the user's cache, unless they are there already. If the Hub must not be asked or does not answer, the last copy of
/// the URL is used.
///
/// # Errors
/// As for [`find`], or the cache cannot be written.
pub fn local_path(argument: &Path, needed: Needed) -> Result<PathBuf, Failure> {
    let Some(url) = argument.to_str().filter(|text| is_url(text)) else { return Ok(argument.to_owned()) };
    let cache = user_cache::folder();

    let found = match find_file_or_folder(url) {
        Ok(found) => found,
        Err(failure) if hub::is_url(url) && hub::is_out_of_reach() => {
            let Some(path) = last_copy(url, needed, &cache) else { return Err(failure) };
            tracing::warn!("the Hub cannot be asked, so the last copy of {url} is used");
            return Ok(path);
        }
        Err(failure) => return Err(failure),
    };
    let path = download_with_new_listings(url, found, needed, &cache)?;

    // The link matters only while the Hub is out of reach, so the command goes on without it.
    let link = link_to_last_copy(url, needed, &cache);
    _ = fs::remove_file(&link);
    _ = std::os::unix::fs::symlink(std::path::absolute(&path)?, link);
    Ok(path)
}

fn link_to_last_copy(url: &str, needed: Needed, cache: &Path) -> PathBuf {
    let hash = blake3::hash(format!("{needed:?} {url}").as_bytes());
    cache.join(format!("last-{}", &hash.to_hex()[..16]))
}

/// Finds the last copy of a URL. A copy that was made for a command that needs all or nearly all files will do too.
fn last_copy(url: &str, needed: Needed, cache: &Path) -> Option<PathBuf> {
    let usable = [needed, Needed::All, Needed::ToLookAt];
    usable.into_iter().find_map(|needed| link_to_last_copy(url, needed, cache).canonicalize().ok())
}

/// Like [`find`], but the URL of a folder may lack the `/` at its end, as it may for `run --out`.
fn find_file_or_folder(url: &str) -> Result<Found, Failure> {
    let failure = match find(url, &Commits::new()) {
        Ok(found) => return Ok(found),
        Err(failure) => failure,
    };
    if hub::is_url(url) || url.ends_with('/') {
        return Err(failure);
    }

    match find(&format!("{url}/"), &Commits::new()) {
        Ok(found) if !found.objects.is_empty() => Ok(found),
        _ => Err(failure),
    }
}

/// Downloads the files. If that fails, and a run may have changed them, this lists them again and repeats the download.
fn download_with_new_listings(url: &str, mut found: Found, needed: Needed, cache: &Path) -> Result<PathBuf, Failure> {
    let left_out = folders_to_leave_out(url, &found, needed);

    for _ in 1..MAX_LISTINGS {
        let result = download_all(url, &found, needed, &left_out, cache);
        if result.is_ok() || !has_files_of_parts(&found) {
            return result;
        }
        found = find_file_or_folder(url)?;
    }
    download_all(url, &found, needed, &left_out, cache)
}

fn folders_to_leave_out(url: &str, found: &Found, needed: Needed) -> Vec<&'static str> {
    match needed {
        Needed::Samples => vec!["stages/", "rejected/"],
        Needed::Tables => vec!["stages/outcomes/"],
        Needed::ToLookAt => leave_out_large_folders(url, found),
        Needed::All => Vec::new(),
    }
}

/// Returns the folders that are too large to download unasked, and tells the user about each.
fn leave_out_large_folders(url: &str, found: &Found) -> Vec<&'static str> {
    let mut large_folders = Vec::new();

    for folder in ["stages/", "rejected/"] {
        let objects = found.objects.iter().filter(|object| name_in(found, object).starts_with(folder));
        let bytes: u64 = objects.map(|object| object.size).sum();

        if bytes > MAX_UNASKED_BYTES {
            let gigabytes = bytes as f64 / 1e9;
            print_note!("leaving out {folder} with its {gigabytes:.1} GB; to read that too, copy {url} to a folder");
            large_folders.push(folder);
        }
    }
    large_folders
}

/// Downloads the needed files into one folder of the cache. Returns that folder, or the file if the URL refers to a
/// single file.
fn download_all(url: &str, found: &Found, needed: Needed, left_out: &[&str], cache: &Path) -> Result<PathBuf, Failure> {
    let mut objects: Vec<&Object> =
        found.objects.iter().filter(|object| !is_volatile(name_in(found, object))).collect();

    // The copy keeps the name of the remote folder, because that name may say which split the folder holds.
    let folder_name = Path::new(&found.folder).file_name().unwrap_or("files".as_ref());
    let folder = cache.join(format!("{:.16}", hash_of(&objects))).join(folder_name);

    if found.named == Named::Folder {
        keep_needed(&mut objects, found, needed, left_out);
    }
    // The files in `parts/` come first. A run soon deletes the pieces of its backup there, while the files of shards
    // stay.
    objects.sort_by_key(|object| !is_in_parts(name_in(found, object)));

    let mut last_file = None;
    for object in objects {
        let name = Path::new(name_in(found, object));
        // A name with `..` could lead out of the cache.
        if !name.components().all(|component| matches!(component, Component::Normal(_))) {
            return Err(Failure::Usage(format!("input {}: a file cannot have this name", object.url)));
        }

        let file = folder.join(name);
        download(object, &file, cache).map_err(|error| {
            Failure::Unavailable(format!("downloading {} to {}: {error}", object.url, folder.display()))
        })?;
        last_file = Some(file);
    }

    let last_file = last_file.ok_or_else(|| Failure::Unavailable(format!("input {url}: it has no files")))?;
    Ok(if found.named == Named::File { last_file } else { folder })
}

/// Removes the objects of an output folder that the command does not read.
fn keep_needed(objects: &mut Vec<&Object>, found: &Found, needed: Needed, left_out: &[&str]) {
    let is_run_unfinished =
        has_files_of_parts(found) && !found.objects.iter().any(|object| name_in(found, object) == "run.json");

    objects.retain(|object| {
        let name = name_in(found, object);
        // An unfinished run in parts has samples that are in no table yet. Readers make them from `parts/` and the
        // manifests of the shards, so every command needs these files.
        if is_run_unfinished && (is_in_parts(name) || name.starts_with(shard_manifest::FOLDER)) {
            return true;
        }

        let is_read = needed != Needed::Samples || SampleFiles::is_table(name) || name.ends_with("README.md");
        is_read && !left_out.iter().any(|folder| name.starts_with(folder))
    });
}

/// The path of an object below the folder that was listed.
fn name_in<'a>(found: &Found, object: &'a Object) -> &'a str {
    &object.key[found.folder.len()..]
}

/// Whether a file is in `parts/`, where the parts of a run keep their status and their backups.
fn is_in_parts(name: &str) -> bool {
    name.split_once('/').is_some_and(|(folder, _)| folder == PARTS)
}

fn has_files_of_parts(found: &Found) -> bool {
    found.objects.iter().any(|object| is_in_parts(name_in(found, object)))
}

/// Whether this is one of the files that an unfinished run keeps rewriting, possibly every few seconds. Such a file
/// is never downloaded.
fn is_volatile(name: &str) -> bool {
    if !is_in_parts(name) {
        return false;
    }

    match name.split_once(".backup/") {
        // Of a backup, readers need only the journals and the TOML file with the wording of the prompts.
        Some((_, name_in_backup)) => !name_in_backup.starts_with("journal-") && !name_in_backup.ends_with(".toml"),
        None => name.ends_with(".status.json") || name.ends_with(".usage.json"),
    }
}

/// Hashes the URLs and versions of some objects.
fn hash_of(objects: &[&Object]) -> String {
    let mut hasher = blake3::Hasher::new();
    for Object { url, version, .. } in objects {
        hasher.update(url.as_bytes()).update(&[0]).update(version.as_bytes());
    }
    hasher.finalize().to_string()
}

/// Downloads an object to `path`, unless the cache has it already. Copies share their files through hard links. So a
/// second look at a growing dataset downloads only what is new.
fn download(object: &Object, path: &Path, cache: &Path) -> io::Result<()> {
    if path.exists() {
        return Ok(());
    }
    let Some(folder) = path.parent() else { return Ok(()) };

    let shared_folder = cache.join("files");
    fs::create_dir_all(folder)?;
    fs::create_dir_all(&shared_folder)?;

    let shared_file = shared_folder.join(hash_of(&[object]));
    if fs::hard_link(&shared_file, path).is_ok() {
        return Ok(());
    }

    // Only the user can read a `NamedTempFile`, and the downloaded file keeps these permissions.
    let mut file = NewFile::from(NamedTempFile::new_in(folder)?);
    io::copy(&mut object.open(), &mut file)?;
    file.sync_content()?;
    file.commit_without_sync(path)?;

    // This may fail, because some file systems have no hard links.
    _ = fs::hard_link(path, shared_file);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_running_run_may_change_its_usage_and_add_shards_meanwhile() -> Result<(), Failure> {
        use std::os::unix::fs::MetadataExt as _;
        let (out, cache) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let write = |name: &str, text: &str| {
            fs::create_dir_all(out.path().join(name).parent().unwrap_or(out.path()))?;
            fs::write(out.path().join(name), text)
        };
        let [table, piece, usage] =
            ["data/part-00000.jsonl", "parts/0.backup/journal-00001-a", "parts/0.backup/usage.json"];
        let ledger = "parts/0.usage.json";
        [table, piece, usage, ledger].into_iter().try_for_each(|name| write(name, "{}"))?;
        let url = format!("file://{}/", out.path().display());
        let listed = find(&url, &Commits::new())?;
        write(usage, r#"{"calls": 1}"#)?;
        write(ledger, r#"{"calls": 1}"#)?;
        let first = download_all(&url, &listed, Needed::All, &[], cache.path())?;
        assert!(first.join(piece).exists() && !first.join(usage).exists());

        write("data/part-00001.jsonl", "{}")?;
        let second = download_all(&url, &find(&url, &Commits::new())?, Needed::All, &[], cache.path())?;
        assert!(second.join("data/part-00001.jsonl").exists() && first != second);
        assert_eq!(first.join(table).metadata()?.ino(), second.join(table).metadata()?.ino());
        Ok(())
    }
}
