//! Finds the engine that the command `docker` would use.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use serde_json::Value;

/// The address of the engine of the current Docker context. `None` if `DOCKER_HOST` or the default applies.
pub fn host() -> anyhow::Result<Option<String>> {
    if variable("DOCKER_HOST").is_some() {
        return Ok(None);
    }

    let Some(folder) = config_folder() else { return Ok(None) };
    host_in(&folder, variable("DOCKER_CONTEXT"))
}

/// Returns an environment variable, unless it is missing or empty.
fn variable(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

fn config_folder() -> Option<PathBuf> {
    match variable("DOCKER_CONFIG") {
        Some(folder) => Some(folder.into()),
        None => Some(env::home_dir()?.join(".docker")),
    }
}

/// Returns the address of the context `name` in Docker's configuration `folder`. Without a name, the current context counts.
fn host_in(folder: &Path, name: Option<String>) -> anyhow::Result<Option<String>> {
    let Some(name) = name.or_else(|| current_context(folder)) else { return Ok(None) };
    if name.is_empty() || name == "default" {
        return Ok(None);
    }

    match host_of_context(folder, &name) {
        Some(host) => Ok(Some(host)),
        None => anyhow::bail!("there is no Docker context `{name}`"),
    }
}

fn current_context(folder: &Path) -> Option<String> {
    let config = read_json(&folder.join("config.json"))?;
    config["currentContext"].as_str().map(str::to_owned)
}

/// Each context has a folder of its own in `contexts/meta`. Those that cannot be read are skipped.
fn host_of_context(folder: &Path, name: &str) -> Option<String> {
    let context_folders = fs::read_dir(folder.join("contexts/meta")).ok()?.filter_map(Result::ok);
    let mut contexts = context_folders.filter_map(|entry| read_json(&entry.path().join("meta.json")));

    let context = contexts.find(|context| context["Name"] == name)?;
    context["Endpoints"]["docker"]["Host"].as_str().map(str::to_owned)
}

fn read_json(path: &Path) -> Option<Value> {
    let bytes = fs::read(path).ok()?;
    serde_json::from_slice(&bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_named_context_wins_over_the_current_one() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let host = |name: Option<&str>| host_in(folder.path(), name.map(str::to_owned));
        assert_eq!(host(None)?, None);
        fs::write(folder.path().join("config.json"), r#"{"currentContext": "rootless"}"#)?;
        assert!(host(None).is_err());
        let meta = folder.path().join("contexts/meta/12ab");
        fs::create_dir_all(&meta)?;
        fs::write(meta.join("meta.json"), r#"{"Name": "rootless", "Endpoints": {"docker": {"Host": "unix:///s"}}}"#)?;
        assert_eq!(host(None)?.as_deref(), Some("unix:///s"));
        assert_eq!(host(Some("default"))?, None);
        Ok(())
    }
}
