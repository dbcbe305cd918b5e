//! Reads byte ranges of a file on the Hugging Face Hub.
//!
//! For a large file, the Hub redirects to a signed link on another server. Requests to the link do not count against
//! the Hub's rate limit, so the link is used until it expires.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use parking_lot::Mutex;
use reqwest::{Response, StatusCode};
use url::Url;

use super::account::{Account, RepositoryKind, error_code};
use crate::{
    RemoteResult,
    http::{self, RangeHeader, Retries},
};

/// A download fails if more than this many fresh links in a row are refused.
const MAX_REFUSED_LINKS: u32 = 3;

#[derive(Debug)]
pub(crate) struct RepositoryCommit {
    pub repository: String,
    pub commit: String,
}

#[derive(Debug)]
pub(crate) struct HubFile {
    version: Arc<RepositoryCommit>,
    link: SignedLink,
}

/// The URL from which the last successful response came.
#[derive(Default)]
struct SignedLink {
    url: Mutex<Option<Url>>,
}

/// Hides the URL, because its signature gives access to the file.
impl std::fmt::Debug for SignedLink {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a signed link")
    }
}

impl HubFile {
    pub fn new(version: Arc<RepositoryCommit>) -> Self {
        Self { version, link: SignedLink::default() }
    }

    /// Fetches a range of the file that has this `path` and `size`. If a response breaks off, only the rest is
    /// requested again.
    pub async fn fetch(&self, path: &str, range: Range<u64>, size: u64) -> RemoteResult<Bytes> {
        let account = Account::get()?;
        let hub_url = self.url_on_hub(account, path);
        let mut bytes = Vec::new();
        let mut retries = Retries::many();
        let mut refused_links = 0;

        loop {
            let missing = range.start + bytes.len() as u64..range.end;
            // The link is taken out of `self.link`, and stored again only if the request succeeds. So after the link
            // has expired, the next iteration asks the Hub for a fresh one.
            let link = self.link.url.lock().take();
            let has_asked_hub = link.is_none();
            let response = request_range(account, &hub_url, link.as_ref(), &missing, &mut retries).await?;

            if !response.status().is_success() {
                refused_links += u32::from(has_asked_hub);
                self.fail_if_hopeless(account, &hub_url, &response, refused_links)?;
                continue;
            }
            *self.link.url.lock() = Some(response.url().clone());

            // `request_range` hides the range from the Hub. So if the Hub sends the file itself and does not redirect,
            // it begins at byte 0. If a later part is wanted, the next round uses the URL that was just stored as the
            // link, and a request to a link has the range.
            let is_whole_file = has_asked_hub && account.is_on_server(response.url());
            if is_whole_file && missing.start > 0 {
                continue;
            }

            let start = start_of(&response, size)
                .filter(|start| *start <= missing.start)
                .ok_or("the server sends another file, or another part of it, than was asked for")?;
            let received_before = bytes.len();
            let Err(problem) = read_range(response, start, &missing, &mut bytes).await else { return Ok(bytes.into()) };

            // A response that has brought some bytes counts as no failure.
            if bytes.len() > received_before {
                retries = Retries::many();
                refused_links = 0;
            } else {
                retries.wait_after(problem).await?;
            }
        }
    }

    fn url_on_hub(&self, account: &Account, path: &str) -> Url {
        let mut segments = vec!["datasets"];
        segments.extend(self.version.repository.split('/'));
        segments.extend(["resolve", &self.version.commit]);
        segments.extend(path.split('/'));

        account.url(segments)
    }

    /// Decides whether to give up after an unsuccessful response. Returns an error if the Hub itself has refused, or
    /// if too many fresh links were refused.
    fn fail_if_hopeless(
        &self,
        account: &Account,
        hub_url: &Url,
        response: &Response,
        refused_links: u32,
    ) -> RemoteResult<()> {
        let url = response.url();
        let is_refused_by_hub = url == hub_url || (account.is_on_server(url) && !error_code(response).is_empty());
        if is_refused_by_hub {
            return Err(account.refusal(response, RepositoryKind::Dataset, &self.version.repository));
        }

        if refused_links > MAX_REFUSED_LINKS {
            let host = url.host_str().unwrap_or_default();
            return Err(format!("the Hub redirects to {host}, which answers {}", response.status()));
        }
        Ok(())
    }
}

/// Requests a range from the `link`, or from the Hub if there is no link.
async fn request_range(
    account: &Account,
    hub_url: &Url,
    link: Option<&Url>,
    range: &Range<u64>,
    retries: &mut Retries,
) -> RemoteResult<Response> {
    let value = &format!("bytes={}-{}", range.start, range.end - 1);

    match link {
        Some(link) => account.request(link, Some(RangeHeader { value, hidden_from: None }), retries).await,
        None => account.request(hub_url, Some(RangeHeader { value, hidden_from: Some(hub_url) }), retries).await,
    }
}

/// Returns the position in the file at which a response begins, or `None` if the file does not have the expected
/// `size`.
fn start_of(response: &Response, size: u64) -> Option<u64> {
    // A server may ignore the range, and send the whole file.
    if response.status() != StatusCode::PARTIAL_CONTENT {
        let has_expected_size = response.content_length().is_none_or(|length| length == size);
        return has_expected_size.then_some(0);
    }

    // The header has the form `bytes START-END/TOTAL`, where `*` stands for an unknown total.
    let (range, total) =
        http::header_text(response.headers(), "content-range").strip_prefix("bytes ")?.split_once('/')?;
    if total != "*" && total.parse() != Ok(size) {
        return None;
    }
    let (start, _end) = range.split_once('-')?;
    start.parse().ok()
}

/// Appends the `wanted` range of the file to `bytes`. The body of the response begins at `position` in the file.
async fn read_range(
    mut response: Response,
    mut position: u64,
    wanted: &Range<u64>,
    bytes: &mut Vec<u8>,
) -> RemoteResult<()> {
    while position < wanted.end {
        let chunk = response.chunk().await.map_err(http::describe)?.ok_or("the response ended early")?;
        let offset_in_chunk =
            |offset_in_file: u64| offset_in_file.saturating_sub(position).min(chunk.len() as u64) as usize;

        bytes.extend_from_slice(&chunk[offset_in_chunk(wanted.start)..offset_in_chunk(wanted.end)]);
        position += chunk.len() as u64;
    }
    Ok(())
}
