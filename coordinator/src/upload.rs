//! Copies the output of a finished run to object storage.

use std::{fmt::Display, fs, path::Path};

use anyhow::Context as _;
use collect::ObjectUrl;
use object_store::{ObjectStoreExt as _, buffered::BufWriter, path::Path as Key};
use runtime::error::Failure;
use tokio::io::AsyncWriteExt as _;

/// The place that `--out URL` names.
pub fn target(url: &str) -> Result<ObjectUrl, Failure> {
    let mut target = ObjectUrl::parse(url).map_err(|error| Failure::Usage(format!("--out {url}: {error}")))?;
    target.key = target.key.split('/').filter(|part| !part.is_empty()).collect::<Vec<_>>().join("/");
    Ok(target)
}

/// Fails if the place cannot be reached or has files. The user then learns that before the run, not after it.
pub async fn check_empty(target: &ObjectUrl) -> Result<(), Failure> {
    let message = |problem: &dyn Display| format!("--out {}{}: {problem}", target.base, target.key);
    let prefix = Key::parse(&target.key).map_err(|error| Failure::Usage(message(&error)))?;
    let listed = target.store.list_with_delimiter(Some(&prefix)).await;
    let listed = listed.map_err(|error| Failure::Unavailable(message(&error)))?;
    if listed.objects.is_empty() && listed.common_prefixes.is_empty() {
        return Ok(());
    }
    Err(Failure::Usage(message(&"there are files already; choose another place")))
}

/// Copies a finished output folder. `run.json` comes last. If it is there already, the copy is complete, and nothing
/// happens.
pub async fn upload(folder: &Path, target: &ObjectUrl) -> Result<(), Failure> {
    let copied = copy(folder, target).await;
    copied.map_err(|error| Failure::Unavailable(format!("--out {}{}: {error:#}", target.base, target.key)))
}

async fn copy(folder: &Path, target: &ObjectUrl) -> anyhow::Result<()> {
    let key = |name: &str| Key::parse(format!("{}/{name}", target.key));
    let run = fs::read(folder.join("run.json"))?;
    if let Ok(copied) = target.store.get(&key("run.json")?).await {
        anyhow::ensure!(copied.bytes().await? == run, "it holds the output of another run; choose another place");
        return Ok(());
    }
    let mut names = files(folder, "")?;
    names.sort_by_key(|name| name == "run.json");
    for name in names {
        let mut writer = BufWriter::new(target.store.clone(), key(&name)?);
        let mut file = tokio::fs::File::open(folder.join(&name)).await?;
        tokio::io::copy(&mut file, &mut writer).await.context(name)?;
        writer.shutdown().await?;
    }
    Ok(())
}

/// The names of all files below `folder`, without hidden ones. Puts `prefix` in front of each.
fn files(folder: &Path, prefix: &str) -> anyhow::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().into_string().ok().context("a file name is not UTF-8")?;
        if name.starts_with('.') {
            continue;
        }
        let path = format!("{prefix}{name}");
        match entry.file_type()?.is_dir() {
            true => names.extend(files(&entry.path(), &format!("{path}/"))?),
            false => names.push(path),
        }
    }
    Ok(names)
}
