//! Finds the server and the token where the Hub's own client finds them, and words the Hub's refusals.

use std::{path::PathBuf, sync::LazyLock};

use reqwest::{Response, StatusCode, header::HeaderValue};
use url::Url;

use crate::{
    Outcome,
    http::{self, Retries, Wanted},
};

const LOGIN: &str = "set HF_TOKEN, or run `hf auth login`";

pub(super) struct Account {
    endpoint: Url,
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

fn is_set(name: &str) -> bool {
    variable(name).is_some_and(|value| ["1", "on", "yes", "true"].contains(&value.to_ascii_lowercase().as_str()))
}

fn path_in(name: &str) -> Option<PathBuf> {
    let path = variable(name)?;
    Some(
        path.strip_prefix("~/")
            .map_or_else(|| PathBuf::from(&path), |rest| std::env::home_dir().unwrap_or_default().join(rest)),
    )
}

fn home() -> Option<PathBuf> {
    let cache = || path_in("XDG_CACHE_HOME").or_else(|| Some(std::env::home_dir()?.join(".cache")));
    path_in("HF_HOME").or_else(|| Some(cache()?.join("huggingface")))
}

pub(super) fn is_offline() -> bool {
    is_set("HF_HUB_OFFLINE")
}

/// The commit and the folder of a revision that the Hub's client has downloaded.
pub(super) fn snapshot(repository: &str, revision: &str) -> Outcome<(String, PathBuf)> {
    let cache = path_in("HF_HUB_CACHE").or_else(|| Some(home()?.join("hub"))).unwrap_or_default();
    let own = cache.join(format!("datasets--{}", repository.replace('/', "--")));
    let commit = std::fs::read_to_string(own.join("refs").join(revision)).unwrap_or_else(|_| revision.into());
    let folder = own.join("snapshots").join(commit.trim()).canonicalize();
    let problem = "HF_HUB_OFFLINE forbids requests to the Hub, and no cache has the dataset; `hf download` fetches it";
    Ok((commit.trim().to_owned(), folder.map_err(|_| problem)?))
}

/// It is read for each request, because the Hub's client replaces a token that has expired.
fn token() -> Outcome<Option<HeaderValue>> {
    let token = if is_set("HF_HUB_DISABLE_IMPLICIT_TOKEN") { None } else { find_token()? };
    let token = token.map(|token| HeaderValue::from_str(&format!("Bearer {token}"))).transpose();
    let mut token = token.map_err(|_| "the Hub's token has characters that no token has")?;
    token.iter_mut().for_each(|token| token.set_sensitive(true));
    Ok(token)
}

fn find_token() -> Outcome<Option<String>> {
    if let Some(token) = variable("HF_TOKEN").or_else(|| variable("HUGGING_FACE_HUB_TOKEN")) {
        return Ok(Some(token));
    }
    let Some(file) = path_in("HF_TOKEN_PATH").or_else(|| Some(home()?.join("token"))).filter(|it| it.exists()) else {
        return Ok(None);
    };
    let token = std::fs::read_to_string(&file).map_err(|error| format!("{}: {error}", file.display()))?;
    Ok(Some(token.trim().to_owned()).filter(|token| !token.is_empty()))
}

impl Account {
    pub fn get() -> Outcome<&'static Self> {
        static ACCOUNT: LazyLock<Outcome<Account>> = LazyLock::new(Account::from_environment);
        ACCOUNT.as_ref().map_err(Clone::clone)
    }

    fn from_environment() -> Outcome<Self> {
        if is_offline() {
            return Err("HF_HUB_OFFLINE forbids requests to the Hub".into());
        }
        let endpoint = Url::parse(&variable("HF_ENDPOINT").unwrap_or_else(|| "https://huggingface.co".into())).ok();
        let endpoint = endpoint.filter(|url| ["http", "https"].contains(&url.scheme()));
        Ok(Self { endpoint: endpoint.ok_or("HF_ENDPOINT is not a URL like https://HOST")? })
    }

    /// A URL on the server. Each of the parts is percent-encoded.
    pub fn url<'a>(&self, parts: impl IntoIterator<Item = &'a str>) -> Url {
        let mut url = self.endpoint.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.pop_if_empty().extend(parts.into_iter().filter(|part| !part.is_empty()));
        }
        url
    }

    pub fn is_own(&self, url: &Url) -> bool {
        self.endpoint.origin() == url.origin()
    }

    pub async fn request(&self, url: &Url, range: Option<Wanted<'_>>, retries: &mut Retries) -> Outcome<Response> {
        loop {
            let sent = token()?;
            let response = http::get(url, range, sent.as_ref().map(|token| (&self.endpoint, token)), retries).await?;
            if response.status() != StatusCode::UNAUTHORIZED || token()? == sent {
                return Ok(response);
            }
        }
    }

    /// Says why the Hub has refused a request about a dataset, and what to do.
    pub fn refusal(&self, response: &Response, repository: &str) -> String {
        let (status, has_token) = (response.status(), token().is_ok_and(|it| it.is_some()));
        let page = format!("{}/datasets/{repository}", self.endpoint.origin().ascii_serialization());
        match (error_code(response), status) {
            ("GatedRepo", _) if has_token => format!(
                "the dataset is gated, and your token has no access: accept the terms at {page}, and let the token read gated repositories"
            ),
            ("GatedRepo", _) => format!("the dataset is gated: accept the terms at {page}, and {LOGIN}"),
            ("RevisionNotFound", _) => "the dataset has no such revision".into(),
            ("EntryNotFound", _) => "the dataset has no such file or folder".into(),
            ("EgressLimitReached", _) => "the account has reached the Hub's limit for downloads".into(),
            ("", StatusCode::UNAUTHORIZED) if has_token => {
                format!("the Hub does not accept your token, or the dataset is private or does not exist; {LOGIN}")
            }
            ("RepoNotFound", _) if has_token => {
                "the dataset does not exist, or it is private and your token has no access".into()
            }
            ("RepoNotFound", _) | (_, StatusCode::UNAUTHORIZED) => {
                format!("the dataset does not exist, or it is private; for a private one, {LOGIN}")
            }
            (_, StatusCode::FORBIDDEN) => format!("access denied: the Hub answers {status}"),
            (_, StatusCode::NOT_FOUND) => "the Hub has no such dataset, revision or file".into(),
            _ => format!("the Hub answers {status}"),
        }
    }
}

pub(super) fn error_code(response: &Response) -> &str {
    http::text(response.headers(), "x-error-code")
}
