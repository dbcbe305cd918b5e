//! Fetches the code of rows that have only its id (`--blobs`).
//!
//! A *blob* is the content of a file in the archive Software Heritage. Its id is the SHA-1 hash of that content.

use std::io::Read as _;

use python::DecodeError;
use records::reason::Reason;
use remote::{Mirror, PendingFile};
use runtime::{error::Failure, text};
use serde_json::Value;
use sha1::{Digest as _, Sha1};
use tables::Columns;

use super::columns::{BLOB_ENCODING, BLOB_ID, value_of};
use crate::CollectSettings;

/// If this many blobs at the start of the corpus are all missing, the run fails, because `--blobs` probably points to
/// the wrong folder.
const MAX_MISSING_AT_START: u32 = 50;

/// The length of a SHA-1 hash in hexadecimal.
const ID_DIGITS: usize = 40;

/// The first bytes of data that gzip has compressed.
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// The code of a blob, or why its row is rejected.
pub(crate) type BlobContent = Result<String, (Reason, String)>;

/// Fetches the blobs of one input file.
pub(crate) struct BlobFetcher {
    mirror: Mirror,
    max_bytes: u64,
    /// How many blobs at the start of the corpus were missing. `None` once a blob has been found, or if reading did not
    /// begin at the first row.
    missing_at_start: Option<u32>,
}

/// A blob that has been requested.
pub(crate) struct PendingBlob {
    id: String,
    /// The encoding that its row names.
    encoding: Option<String>,
    /// `None` if the id is not valid.
    file: Option<PendingFile>,
}

/// Returns the id of a row's blob, unless the row has the code itself.
pub(crate) fn id_in<'a>(row: &'a Columns, settings: &CollectSettings) -> Option<&'a str> {
    let id = row.get(BLOB_ID)?.as_str()?;
    let has_code = value_of(row, &settings.content_column).is_some();
    if has_code { None } else { Some(id) }
}

impl BlobFetcher {
    /// Returns `None` without `--blobs`. `is_at_start` says that reading begins with the first row of the corpus.
    pub fn new(settings: &CollectSettings, is_at_start: bool) -> Result<Option<Self>, Failure> {
        let Some(url) = settings.blobs.as_deref() else { return Ok(None) };
        let mirror = Mirror::new(url).map_err(|problem| Failure::Usage(format!("--blobs: {problem}")))?;
        Ok(Some(Self { mirror, max_bytes: settings.max_line_bytes, missing_at_start: is_at_start.then_some(0) }))
    }

    /// Starts to fetch the blob of a row.
    pub fn request(&self, id: &str, row: &Columns) -> Result<PendingBlob, Failure> {
        let id = id.trim().to_ascii_lowercase();
        let is_valid = id.len() == ID_DIGITS && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        // The download may be compressed, so this limit is only a loose one. `content` checks the size of the code.
        let max_bytes = usize::try_from(self.max_bytes.saturating_mul(2)).unwrap_or(usize::MAX);

        let file = if is_valid { Some(self.mirror.request(id.clone(), max_bytes).map_err(unavailable)?) } else { None };
        let encoding = row.get(BLOB_ENCODING).and_then(Value::as_str).map(str::to_owned);
        Ok(PendingBlob { id, encoding, file })
    }

    /// Waits for a blob, and returns its code.
    ///
    /// # Errors
    /// The server fails, or the first blobs of the corpus are all missing. Neither is the fault of the row.
    pub fn content(&mut self, blob: PendingBlob) -> Result<BlobContent, Failure> {
        let PendingBlob { id, encoding, file } = blob;
        let Some(file) = file else { return Ok(unreadable(&id, "has no valid id")) };
        let Some(download) = file.wait().map_err(unavailable)? else {
            self.count_missing(&id)?;
            return Ok(unreadable(&id, "is missing"));
        };
        self.missing_at_start = None;

        let mut bytes = Vec::new();
        if download.starts_with(&GZIP_MAGIC) {
            // One byte beyond the limit is enough to see below that the blob is too large.
            let mut decoder = flate2::read::MultiGzDecoder::new(&*download).take(self.max_bytes.saturating_add(1));
            if decoder.read_to_end(&mut bytes).is_err() {
                return Ok(unreadable(&id, "is damaged"));
            }
        } else {
            bytes = download.into();
        }

        if bytes.len() as u64 > self.max_bytes {
            return Ok(Err((Reason::TooLarge, format!("the blob {id} is over --max-line-bytes {}", self.max_bytes))));
        }
        if hex::encode(Sha1::digest(&bytes)) != id {
            return Ok(unreadable(&id, "does not match its id"));
        }
        Ok(decode(&id, &bytes, encoding.as_deref()))
    }

    /// Fails if too many blobs at the start of the corpus are missing.
    fn count_missing(&mut self, id: &str) -> Result<(), Failure> {
        let Some(count) = &mut self.missing_at_start else { return Ok(()) };
        *count += 1;
        if *count == MAX_MISSING_AT_START {
            return Err(unavailable(format!(
                "the first {MAX_MISSING_AT_START} blobs are all missing; it must be the folder that has the file {id}"
            )));
        }
        Ok(())
    }
}

/// Decodes a blob as Python would. The encoding given in the row is only a guess by the makers of the corpus. So it is
/// used only if Python's rules fail, or give a text with null characters.
fn decode(id: &str, bytes: &[u8], encoding_name: Option<&str>) -> BlobContent {
    let by_python = match python::decode(bytes) {
        Ok(text) if !text.contains('\0') => return Ok(text.into_owned()),
        // The file names its encoding, so the guess would give a wrong text.
        Err(error @ DecodeError::UnsupportedEncoding(_)) => {
            return unreadable(id, &format!("cannot be decoded: {error}"));
        }
        doubtful => doubtful,
    };

    if let Some(encoding) = encoding_name.and_then(text::encoding_named) {
        let (text, _, has_errors) = encoding.decode(bytes);
        if !has_errors {
            return Ok(text.into_owned());
        }
    }

    match by_python {
        Ok(text) => Ok(text.into_owned()),
        Err(error) => {
            unreadable(id, &format!("cannot be decoded, also not as {}: {error}", encoding_name.unwrap_or("UTF-8")))
        }
    }
}

fn unreadable(id: &str, problem: &str) -> BlobContent {
    Err((Reason::Unreadable, format!("the blob {id:.40} {problem}")))
}

fn unavailable(problem: String) -> Failure {
    Failure::Unavailable(format!("--blobs: {problem}"))
}

#[cfg(test)]
mod tests {
    use super::decode;

    #[test]
    fn the_guess_of_a_row_never_overrules_a_coding_line() {
        let text_of = |bytes: &[u8], guess| decode("id", bytes, Some(guess)).ok();

        assert_eq!(text_of(b"# \xc7\xd1", "UHC").as_deref(), Some("# 한"));
        assert_eq!(text_of(b"\xff\xfea\0", "UTF-16LE").as_deref(), Some("a"));
        assert_eq!(text_of(b"# coding: koi8-r\n\xd1", "windows-1252").as_deref(), Some("# coding: koi8-r\nя"));
        assert_eq!(text_of(b"# coding: cp437\n\x80", "windows-1252"), None);
    }
}
