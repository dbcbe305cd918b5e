//! Reads ranges of a file on the Hub.

use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use parking_lot::Mutex;
use reqwest::{Response, StatusCode};
use url::Url;

use super::account::{Account, error_code};
use crate::{
    Outcome,
    http::{self, Retries, Wanted},
};

/// So many fresh links in a row may be refused.
const MAX_REFUSED_LINKS: u32 = 3;

#[derive(Debug)]
pub(crate) struct HubFile {
    /// The repository and the commit.
    version: Arc<(String, String)>,
    link: Link,
}

/// Where the Hub has redirected to. Requests to it do not count against the rate limit, but it expires.
#[derive(Default)]
struct Link(Mutex<Option<Url>>);

impl std::fmt::Debug for Link {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a signed link")
    }
}

impl Link {
    fn replace(&self, url: Option<Url>) -> Option<Url> {
        std::mem::replace(&mut self.0.lock(), url)
    }
}

impl HubFile {
    pub fn new(version: Arc<(String, String)>) -> Self {
        Self { version, link: Link::default() }
    }

    /// If a response breaks off, only the rest is requested again.
    pub async fn fetch(&self, path: &str, range: Range<u64>, size: u64) -> Outcome<Bytes> {
        let (account, (repository, commit)) = (Account::get()?, &*self.version);
        let parts = ["datasets"].into_iter().chain(repository.split('/')).chain(["resolve", commit]);
        let own = account.url(parts.chain(path.split('/')));
        let (mut bytes, mut retries, mut refused) = (Vec::new(), Retries::many(), 0);
        loop {
            let (rest, link) = (range.start + bytes.len() as u64..range.end, self.link.replace(None));
            let range = format!("bytes={}-{}", rest.start, rest.end - 1);
            let wanted = Wanted { range: &range, not_from: link.is_none().then_some(&own) };
            let response = account.request(link.as_ref().unwrap_or(&own), Some(wanted), &mut retries).await?;
            let (url, status) = (response.url().clone(), response.status());
            if !status.is_success() {
                refused += u32::from(link.is_none());
                let is_final = url == own || account.is_own(&url) && !error_code(&response).is_empty();
                match (is_final, refused > MAX_REFUSED_LINKS) {
                    (true, _) => return Err(account.refusal(&response, repository)),
                    (_, true) => {
                        return Err(format!(
                            "the Hub redirects to {}, which answers {status}",
                            url.host_str().unwrap_or_default()
                        ));
                    }
                    _ => continue,
                }
            }
            let is_whole_file = link.is_none() && account.is_own(&url);
            self.link.replace(Some(url));
            if is_whole_file && rest.start > 0 {
                continue;
            }
            let (start, before) = (start_of(&response, size).filter(|start| *start <= rest.start), bytes.len());
            let start = start.ok_or("the server sends another file, or another part of it, than was asked for")?;
            match read(response, start, &rest, &mut bytes).await {
                Ok(()) => return Ok(bytes.into()),
                Err(_) if bytes.len() > before => (retries, refused) = (Retries::many(), 0),
                Err(problem) => retries.after(problem).await?,
            }
        }
    }
}

/// Where a response begins in the file. A server may ignore the range. `None` if the file has another size.
fn start_of(response: &Response, size: u64) -> Option<u64> {
    if response.status() != StatusCode::PARTIAL_CONTENT {
        return response.content_length().is_none_or(|length| length == size).then_some(0);
    }
    let (range, total) = http::text(response.headers(), "content-range").strip_prefix("bytes ")?.split_once('/')?;
    range.split_once('-')?.0.parse().ok().filter(|_| total == "*" || total.parse() == Ok(size))
}

async fn read(mut response: Response, mut position: u64, wanted: &Range<u64>, bytes: &mut Vec<u8>) -> Outcome<()> {
    while position < wanted.end {
        let chunk = response.chunk().await.map_err(http::describe)?.ok_or("the response ended early")?;
        let offset = |at: u64| at.saturating_sub(position).min(chunk.len() as u64) as usize;
        bytes.extend_from_slice(&chunk[offset(wanted.start)..offset(wanted.end)]);
        position += chunk.len() as u64;
    }
    Ok(())
}
