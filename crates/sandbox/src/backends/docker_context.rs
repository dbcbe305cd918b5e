//! Finds the engine that the command `docker` would use.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use serde_json::Value;

/// How to reach an engine.
#[derive(Debug, PartialEq)]
pub struct Endpoint {
    /// An address such as `tcp://host:2376` or `unix:///run/docker.sock`.
    pub host: String,
    /// If the engine speaks TLS, the folder with `ca.pem`, `cert.pem` and `key.pem`.
    pub certificates: Option<PathBuf>,
}

/// The engine of `DOCKER_HOST`, or else that of the current Docker context. `None` if the default applies.
pub fn endpoint() -> anyhow::Result<Option<Endpoint>> {
    if let Some(host) = variable("DOCKER_HOST") {
        let uses_tls = variable("DOCKER_TLS_VERIFY").or_else(|| variable("DOCKER_TLS")).is_some();
        let folder = variable("DOCKER_CERT_PATH").map(PathBuf::from).or_else(config_folder).unwrap_or_default();
        return Ok(Some(Endpoint { host, certificates: uses_tls.then_some(folder) }));
    }

    let Some(folder) = config_folder() else { return Ok(None) };
    endpoint_in(&folder, variable("DOCKER_CONTEXT"))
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

/// Returns the engine of the context `name` in Docker's configuration `folder`. Without a name, the current context counts.
fn endpoint_in(folder: &Path, name: Option<String>) -> anyhow::Result<Option<Endpoint>> {
    let Some(name) = name.or_else(|| current_context(folder)) else { return Ok(None) };
    if name.is_empty() || name == "default" {
        return Ok(None);
    }

    match endpoint_of_context(folder, &name) {
        Some(endpoint) => Ok(Some(endpoint)),
        None => anyhow::bail!("there is no Docker context `{name}`"),
    }
}

fn current_context(folder: &Path) -> Option<String> {
    let config = read_json(&folder.join("config.json"))?;
    config["currentContext"].as_str().map(str::to_owned)
}

/// Each context has a folder of its own in `contexts/meta`. Those that cannot be read are skipped. Its certificates are
/// in a folder of the same name in `contexts/tls`.
fn endpoint_of_context(folder: &Path, name: &str) -> Option<Endpoint> {
    let context_folders = fs::read_dir(folder.join("contexts/meta")).ok()?.filter_map(Result::ok);
    let mut contexts =
        context_folders.filter_map(|entry| Some((entry.file_name(), read_json(&entry.path().join("meta.json"))?)));
    let (id, context) = contexts.find(|(_, context)| context["Name"] == name)?;

    let host = context["Endpoints"]["docker"]["Host"].as_str()?.to_owned();
    let certificates = folder.join("contexts/tls").join(id).join("docker");
    Some(Endpoint { host, certificates: certificates.exists().then_some(certificates) })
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
        let endpoint = |name: Option<&str>| endpoint_in(folder.path(), name.map(str::to_owned));
        assert_eq!(endpoint(None)?, None);
        fs::write(folder.path().join("config.json"), r#"{"currentContext": "rootless"}"#)?;
        assert!(endpoint(None).is_err());
        let meta = folder.path().join("contexts/meta/12ab");
        fs::create_dir_all(&meta)?;
        fs::write(meta.join("meta.json"), r#"{"Name": "rootless", "Endpoints": {"docker": {"Host": "unix:///s"}}}"#)?;
        assert_eq!(endpoint(None)?, Some(Endpoint { host: "unix:///s".into(), certificates: None }));
        assert_eq!(endpoint(Some("default"))?, None);

        let certificates = folder.path().join("contexts/tls/12ab/docker");
        fs::create_dir_all(&certificates)?;
        assert_eq!(endpoint(None)?.and_then(|endpoint| endpoint.certificates), Some(certificates));
        Ok(())
    }
}
