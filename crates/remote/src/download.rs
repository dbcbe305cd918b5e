//! Keeps copies of inputs that are read several times, such as test sets and samples.

use std::{
    fs, io,
    path::{Component, Path, PathBuf},
};

use runtime::{
    error::Failure,
    output_folder::{PARTS, SampleFiles, shard_manifest},
    print_note,
};

use crate::{
    Found, Named, Object, find,
    hub::{self, Commits},
    is_url,
};

/// See [`Needed::ToLookAt`].
const MAX_UNASKED_BYTES: u64 = 1 << 30;
/// A run that is still going may replace a file between the listing and the download.
const MAX_LISTINGS: usize = 4;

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
    let mut found = match find_file_or_folder(url) {
        Err(failure) if hub::is_url(url) && hub::is_out_of_reach() => {
            let last = [needed, Needed::All, Needed::ToLookAt].into_iter().find_map(|it| link(it).canonicalize().ok());
            last.iter().for_each(|_| tracing::warn!("the Hub cannot be asked, so the last copy of {url} is used"));
            return last.ok_or(failure);
        }
        found => found?,
    };
    let left_out = left_out(url, &found, needed);
    let mut listings = 1;
    let path = loop {
        match download_all(url, &found, needed, &left_out, &cache) {
            Err(_) if listings < MAX_LISTINGS && found.objects.iter().any(|it| is_of_parts(name_in(&found, it))) => {
                found = find_file_or_folder(url)?;
                listings += 1;
            }
            result => break result?,
        }
    };
    _ = fs::remove_file(link(needed));
    _ = std::os::unix::fs::symlink(std::path::absolute(&path)?, link(needed));
    Ok(path)
}

/// `run --out` takes a folder without a `/` at its end, so its readers do too.
fn find_file_or_folder(url: &str) -> Result<Found, Failure> {
    find(url, &Commits::new()).or_else(|failure| {
        if hub::is_url(url) || url.ends_with('/') {
            return Err(failure);
        }
        find(&format!("{url}/"), &Commits::new()).ok().filter(|found| !found.objects.is_empty()).ok_or(failure)
    })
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

fn name_in<'a>(found: &Found, object: &'a Object) -> &'a str {
    &object.key[found.folder.len()..]
}

fn is_of_parts(name: &str) -> bool {
    name.split_once('/').is_some_and(|(folder, _)| folder == PARTS)
}

/// Whether a run may rewrite a file every few seconds. Of its backup, readers need only the journals and the wording.
fn is_volatile(name: &str) -> bool {
    let is_rewritten = match name.split_once(".backup/") {
        Some((_, copy)) => !copy.starts_with("journal-") && !copy.ends_with(".toml"),
        None => name.ends_with(".status.json") || name.ends_with(".usage.json"),
    };
    is_of_parts(name) && is_rewritten
}

/// Whether the files are those of a run that has not ended.
fn is_unfinished(found: &Found) -> bool {
    let names = || found.objects.iter().map(|object| name_in(found, object));
    names().any(is_of_parts) && !names().any(|name| name == "run.json")
}

fn download_all(url: &str, found: &Found, needed: Needed, left_out: &[&str], cache: &Path) -> Result<PathBuf, Failure> {
    let mut objects: Vec<&Object> = found.objects.iter().filter(|it| !is_volatile(name_in(found, it))).collect();
    // The name of a folder may say which split it holds.
    let name = Path::new(&found.folder).file_name().unwrap_or("files".as_ref());
    let folder = cache.join(format!("{:.16}", hash_of(&objects))).join(name);
    let has_open_shards = is_unfinished(found);
    let is_needed = |path: &str| {
        // The samples of open shards are made from these.
        if has_open_shards && (is_of_parts(path) || path.starts_with(shard_manifest::FOLDER)) {
            return true;
        }
        let is_read = needed != Needed::Samples || SampleFiles::is_table(path) || path.ends_with("README.md");
        is_read && !left_out.iter().any(|folder| path.starts_with(folder))
    };
    objects.retain(|it| found.named != Named::Folder || is_needed(name_in(found, it)));
    // The pieces of a backup are soon deleted, while the files of shards stay.
    objects.sort_by_key(|it| !is_of_parts(name_in(found, it)));
    let mut last = None;
    for object in objects {
        let below = Path::new(name_in(found, object));
        if !below.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(Failure::Usage(format!("input {}: a file cannot have this name", object.url)));
        }
        let file = last.insert(folder.join(below));
        download(object, file, cache).map_err(|error| {
            Failure::Unavailable(format!("downloading {} to {}: {error}", object.url, folder.display()))
        })?;
    }
    let last = last.ok_or_else(|| Failure::Unavailable(format!("input {url}: it has no files")))?;
    Ok(if found.named == Named::File { last } else { folder })
}

fn hash_of(objects: &[&Object]) -> String {
    let mut hasher = blake3::Hasher::new();
    for Object { url, version, .. } in objects {
        hasher.update(url.as_bytes()).update(&[0]).update(version.as_bytes());
    }
    hasher.finalize().to_string()
}

/// Copies share their files, so a second look at a growing dataset downloads only what is new.
fn download(object: &Object, path: &Path, cache: &Path) -> io::Result<()> {
    let Some(folder) = path.parent().filter(|_| !path.exists()) else { return Ok(()) };
    let shared = cache.join("files");
    fs::create_dir_all(folder)?;
    fs::create_dir_all(&shared)?;
    let shared = shared.join(hash_of(&[object]));
    if fs::hard_link(&shared, path).is_ok() {
        return Ok(());
    }
    let mut file = tempfile::NamedTempFile::new_in(folder)?;
    io::copy(&mut object.open(), &mut file)?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    _ = fs::hard_link(path, shared); // some file systems have no links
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
