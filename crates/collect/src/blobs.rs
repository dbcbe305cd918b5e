//! Fetches the code of rows that have only its id at Software Heritage (`--blobs`).

use std::io::Read as _;

use records::reason::Reason;
use remote::{Mirror, PendingFile};
use runtime::error::Failure;
use serde_json::Value;
use sha1::{Digest as _, Sha1};
use tables::Columns;

use super::{
    CollectSettings,
    columns::{BLOB_ENCODING, BLOB_ID, value_of},
};

/// If a file begins with this many missing blobs, the place is wrong.
const MAX_MISSING_AT_START: u32 = 50;

/// The code of a blob, or why its row is rejected.
pub(super) type Content = Result<String, (Reason, String)>;

/// The blobs of one input file.
pub(super) struct Blobs {
    mirror: Mirror,
    max_bytes: u64,
    /// `None` once a blob was found.
    missing: Option<u32>,
}

/// A blob that is on its way.
pub(super) struct PendingBlob {
    id: String,
    encoding: Option<String>,
    /// `None` if the id is not valid.
    file: Option<PendingFile>,
}

/// The id of a row's blob, if the row has no code itself.
pub(super) fn id_in<'a>(row: &'a Columns, settings: &CollectSettings) -> Option<&'a str> {
    row.get(BLOB_ID)?.as_str().filter(|_| value_of(row, &settings.content_column).is_none())
}

fn unavailable(problem: String) -> Failure {
    Failure::Unavailable(format!("--blobs: {problem}"))
}

/// The Stack v2 has some names that browsers do not use.
fn encoding_of(label: &str) -> Option<&'static encoding_rs::Encoding> {
    let others =
        [("UHC", "euc-kr"), ("MacRoman", "macintosh"), ("MacCyrillic", "x-mac-cyrillic"), ("CP932", "shift_jis")];
    let label = others.iter().find(|(name, _)| name.eq_ignore_ascii_case(label)).map_or(label, |(_, known)| known);
    encoding_rs::Encoding::for_label(label.as_bytes())
}

impl Blobs {
    /// `is_at_start` says that no earlier row of the corpus can have shown that the place is right.
    pub fn new(settings: &CollectSettings, is_at_start: bool) -> Result<Option<Self>, Failure> {
        let mirror = settings.blobs.as_deref().map(Mirror::new).transpose();
        let mirror = mirror.map_err(|problem| Failure::Usage(format!("--blobs: {problem}")))?;
        Ok(mirror.map(|mirror| Self { mirror, max_bytes: settings.max_line_bytes, missing: is_at_start.then_some(0) }))
    }

    pub fn request(&self, id: &str, row: &Columns) -> Result<PendingBlob, Failure> {
        let id = id.trim().to_ascii_lowercase();
        let is_valid = id.len() == 40 && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        let max_bytes = usize::try_from(self.max_bytes.saturating_mul(2)).unwrap_or(usize::MAX);
        let file = is_valid.then(|| self.mirror.request(id.clone(), max_bytes)).transpose().map_err(unavailable)?;
        Ok(PendingBlob { id, encoding: row.get(BLOB_ENCODING).and_then(Value::as_str).map(str::to_owned), file })
    }

    /// # Errors
    /// The server fails, which says nothing about the row.
    pub fn content(&mut self, PendingBlob { id, encoding, file }: PendingBlob) -> Result<Content, Failure> {
        let unreadable = |problem: &str| Ok(Err((Reason::Unreadable, format!("the blob {id:.40} {problem}"))));
        let Some(file) = file else { return unreadable("has no valid id") };
        let Some(packed) = file.wait().map_err(unavailable)? else {
            self.missing = self.missing.map(|count| count + 1);
            if self.missing == Some(MAX_MISSING_AT_START) {
                return Err(unavailable(format!(
                    "the first {MAX_MISSING_AT_START} blobs are all missing; it must be the folder that has the file {id}"
                )));
            }
            return unreadable("is missing");
        };
        self.missing = None;
        let mut bytes = Vec::new();
        if !packed.starts_with(&[0x1f, 0x8b]) {
            bytes = packed.into();
        } else if flate2::read::MultiGzDecoder::new(&*packed)
            .take(self.max_bytes.saturating_add(1))
            .read_to_end(&mut bytes)
            .is_err()
        {
            return unreadable("is damaged");
        }
        if bytes.len() as u64 > self.max_bytes {
            return Ok(Err((Reason::TooLarge, format!("the blob {id} is over --max-line-bytes {}", self.max_bytes))));
        }
        if format!("{:x}", Sha1::digest(&bytes)) != id {
            return unreadable("does not match its id");
        }
        // The corpus has guessed the encoding, so it counts only where Python's own rules fail.
        let guessed = encoding.as_deref().and_then(encoding_of);
        match (python::decode(&bytes), guessed.map(|encoding| encoding.decode(&bytes))) {
            (Ok(text), _) if !text.contains('\0') => Ok(Ok(text.into_owned())),
            (_, Some((text, _, false))) | (Ok(text), _) => Ok(Ok(text.into_owned())),
            (Err(error), _) => unreadable(&format!(
                "cannot be decoded, also not as {}: {error}",
                encoding.as_deref().unwrap_or("UTF-8")
            )),
        }
    }
}
