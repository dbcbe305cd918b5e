//! Finds the server, the token and the cache of the Hub where the Hub's own client finds them.

use std::path::PathBuf;

use reqwest::header::HeaderValue;
use url::Url;

use crate::RemoteResult;

pub(super) fn is_offline() -> bool {
    is_switched_on("HF_HUB_OFFLINE")
}

/// Returns the URL of the server.
pub(super) fn endpoint() -> RemoteResult<Url> {
    let text = variable("HF_ENDPOINT").unwrap_or_else(|| "https://huggingface.co".into());

    match Url::parse(&text) {
        Ok(url) if ["http", "https"].contains(&url.scheme()) => Ok(url),
        _ => Err("HF_ENDPOINT is not a URL like https://HOST".into()),
    }
}

/// Returns the folder into which the Hub's client downloads.
pub(super) fn cache_folder() -> PathBuf {
    path_in("HF_HUB_CACHE").or_else(|| in_hub_home("hub")).unwrap_or_default()
}

/// Returns the user's token, as the value of the header `Authorization`. It is read anew for each request, because the
/// Hub's client replaces a token that has expired.
pub(super) fn token() -> RemoteResult<Option<HeaderValue>> {
    if is_switched_on("HF_HUB_DISABLE_IMPLICIT_TOKEN") {
        return Ok(None);
    }
    let Some(token) = find_token()? else { return Ok(None) };

    let mut header = HeaderValue::from_str(&format!("Bearer {token}"))
        .map_err(|_| "the Hub's token has characters that no token has")?;
    header.set_sensitive(true);
    Ok(Some(header))
}

fn find_token() -> RemoteResult<Option<String>> {
    if let Some(token) = variable("HF_TOKEN").or_else(|| variable("HUGGING_FACE_HUB_TOKEN")) {
        return Ok(Some(token));
    }

    let file = path_in("HF_TOKEN_PATH").or_else(|| in_hub_home("token"));
    let Some(file) = file.filter(|file| file.exists()) else { return Ok(None) };

    let text = runtime::text::read_file(&file).map_err(|error| format!("{}: {error}", file.display()))?;
    Ok(non_blank(&text))
}

/// Returns a path in the folder of the Hub's client, which is `~/.cache/huggingface` by default.
fn in_hub_home(name: &str) -> Option<PathBuf> {
    if let Some(hub_home) = path_in("HF_HOME") {
        return Some(hub_home.join(name));
    }

    let user_cache = path_in("XDG_CACHE_HOME").or_else(|| Some(std::env::home_dir()?.join(".cache")))?;
    Some(user_cache.join("huggingface").join(name))
}

/// Reads a variable that holds a path, which may begin with `~/`.
fn path_in(name: &str) -> Option<PathBuf> {
    let path = variable(name)?;

    match path.strip_prefix("~/") {
        Some(below_home) => Some(std::env::home_dir().unwrap_or_default().join(below_home)),
        None => Some(PathBuf::from(path)),
    }
}

fn is_switched_on(name: &str) -> bool {
    variable(name).is_some_and(|value| ["1", "on", "yes", "true"].contains(&value.to_ascii_lowercase().as_str()))
}

fn variable(name: &str) -> Option<String> {
    non_blank(&std::env::var(name).ok()?)
}

fn non_blank(text: &str) -> Option<String> {
    let text = text.trim();
    if text.is_empty() { None } else { Some(text.to_owned()) }
}
