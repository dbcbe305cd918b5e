//! Sends requests to the Hugging Face Hub with the user's token, and turns the Hub's refusals into error messages.

use std::sync::LazyLock;

use reqwest::{Response, StatusCode};
use url::Url;

use super::environment::{endpoint, is_offline, token};
use crate::{
    RemoteResult,
    http::{self, RangeHeader, Retries, ServerToken},
};

const LOGIN: &str = "set HF_TOKEN, or run `hf auth login`";

#[derive(Clone, Copy)]
pub(super) enum RepositoryKind {
    Dataset,
    Model,
}

/// The user's access to the Hub, or to a mirror of it.
pub(super) struct Account {
    endpoint: Url,
}

impl Account {
    /// Fails if the environment forbids requests, or if the server's address in the environment is invalid.
    pub fn get() -> RemoteResult<&'static Self> {
        static ACCOUNT: LazyLock<RemoteResult<Account>> = LazyLock::new(Account::from_environment);
        ACCOUNT.as_ref().map_err(Clone::clone)
    }

    fn from_environment() -> RemoteResult<Self> {
        if is_offline() {
            return Err("HF_HUB_OFFLINE forbids requests to the Hub".into());
        }
        Ok(Self { endpoint: endpoint()? })
    }

    /// Returns a URL on the server. Each of the segments of its path is percent-encoded, and empty ones are left out.
    pub fn url<'a>(&self, segments: impl IntoIterator<Item = &'a str>) -> Url {
        let mut url = self.endpoint.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.pop_if_empty().extend(segments.into_iter().filter(|segment| !segment.is_empty()));
        }
        url
    }

    /// Whether a URL is on the server, and not on another one to which it redirects.
    pub fn is_on_server(&self, url: &Url) -> bool {
        self.endpoint.origin() == url.origin()
    }

    /// Sends a GET request. If the token is refused and has been replaced meanwhile, the request is sent again with
    /// the new token.
    pub async fn request(
        &self,
        url: &Url,
        range: Option<RangeHeader<'_>>,
        retries: &mut Retries,
    ) -> RemoteResult<Response> {
        loop {
            let sent_token = token()?;
            let login = sent_token.as_ref().map(|token| ServerToken { server: &self.endpoint, token });
            let response = http::get(url, range, login, retries).await?;

            let may_pass_with_new_token = response.status() == StatusCode::UNAUTHORIZED && token()? != sent_token;
            if !may_pass_with_new_token {
                return Ok(response);
            }
        }
    }

    /// Says why the Hub has refused a request about a repository, and what to do.
    pub fn refusal(&self, response: &Response, kind: RepositoryKind, repository: &str) -> String {
        let status = response.status();
        let is_unauthorized = status == StatusCode::UNAUTHORIZED;
        let has_token = matches!(token(), Ok(Some(_)));
        let (noun, folder) = match kind {
            RepositoryKind::Dataset => ("dataset", "/datasets"),
            RepositoryKind::Model => ("model", ""),
        };
        let page = format!("{}{folder}/{repository}", self.endpoint.origin().ascii_serialization());

        match error_code(response) {
            "GatedRepo" if has_token => format!(
                "the {noun} is gated, and your token has no access: accept the terms at {page}, and let the token read gated repositories"
            ),
            "GatedRepo" => format!("the {noun} is gated: accept the terms at {page}, and {LOGIN}"),
            "RevisionNotFound" => format!("the {noun} has no such revision"),
            "EntryNotFound" => format!("the {noun} has no such file or folder"),
            "EgressLimitReached" => "the account has reached the Hub's limit for downloads".into(),
            "RepoNotFound" if has_token => {
                format!("the {noun} does not exist, or it is private and your token has no access")
            }
            "" if is_unauthorized && has_token => {
                format!("the Hub does not accept your token, or the {noun} is private or does not exist; {LOGIN}")
            }
            code if code == "RepoNotFound" || is_unauthorized => {
                format!("the {noun} does not exist, or it is private; for a private one, {LOGIN}")
            }
            _ if status == StatusCode::FORBIDDEN => format!("access denied: the Hub answers {status}"),
            _ if status == StatusCode::NOT_FOUND => format!("the Hub has no such {noun}, revision or file"),
            _ => format!("the Hub answers {status}"),
        }
    }
}

/// Returns the Hub's name for an error, such as `GatedRepo`, or the empty text.
pub(super) fn error_code(response: &Response) -> &str {
    http::header_text(response.headers(), "x-error-code")
}
