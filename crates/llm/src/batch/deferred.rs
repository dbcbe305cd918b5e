//! Keeps the requests for the next batches, and divides them into batches. These requests wait in a temporary file,
//! because there may be millions of them.

use std::{
    collections::HashSet,
    fs::File,
    io::{self, BufWriter, Write as _},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use runtime::error::Failure;
use serde_json::{Value, json};

use crate::{price::Tokens, protocol::Request};

/// OpenAI's limits for one batch.
pub(super) const MAX_REQUESTS: usize = 50_000;
pub(super) const MAX_BYTES: u64 = 200_000_000;

/// A request without a token limit is assumed to use this many tokens.
const UNLIMITED_TOKENS: u64 = 32 << 10;

/// Where a request is in the temporary file, and what it may cost.
#[derive(Clone, Debug)]
pub(super) struct RequestLine {
    pub hash: blake3::Hash,
    pub step: Option<&'static str>,
    offset: u64,
    bytes: u64,
    max_completion_tokens: u64,
}

impl RequestLine {
    /// An upper bound for the tokens that the request will use. It assumes two bytes for each token of the prompt,
    /// while code and English have three to four.
    pub fn max_tokens(&self) -> Tokens {
        Tokens::new(self.bytes / 2, self.max_completion_tokens)
    }
}

#[derive(Debug, Default)]
pub(super) struct DeferredRequests {
    /// It is created for the first request.
    file: Option<File>,
    file_bytes: u64,
    lines: Vec<RequestLine>,
    hashes: HashSet<blake3::Hash>,
}

impl DeferredRequests {
    /// Adds a request, unless it is there already. The temporary file is created in `folder`.
    pub fn add(&mut self, folder: &Path, hash: blake3::Hash, request: &Request) -> io::Result<()> {
        if !self.hashes.contains(&hash) {
            let line = self.write_line(folder, &hash.to_string(), hash, request)?;
            self.lines.push(line);
            self.hashes.insert(hash);
        }
        Ok(())
    }

    /// Number of requests that were added.
    pub fn count(&self) -> usize {
        self.lines.len()
    }

    /// Writes a request to the temporary file, without adding it to those that [`Self::choose`] chooses from. Its
    /// result will have this `id`.
    pub fn write_line(
        &mut self,
        folder: &Path,
        id: &str,
        hash: blake3::Hash,
        request: &Request,
    ) -> io::Result<RequestLine> {
        let url = format!("/v1{}", request.path());
        let fields = json!({ "custom_id": id, "method": "POST", "url": url, "body": request.body });
        let text = format!("{fields}\n");

        let offset = self.file_bytes;
        let bytes = text.len() as u64;
        self.file_in(folder)?.write_all_at(text.as_bytes(), offset)?;
        self.file_bytes += bytes;

        let answers = request.body.get("n").and_then(Value::as_u64).unwrap_or(1);
        let max_completion_tokens = request.limit().unwrap_or(UNLIMITED_TOKENS).saturating_mul(answers);
        Ok(RequestLine { hash, step: request.step, offset, bytes, max_completion_tokens })
    }

    fn file_in(&mut self, folder: &Path) -> io::Result<&File> {
        let file = match self.file.take() {
            Some(file) => file,
            None => tempfile::tempfile_in(folder)?,
        };
        Ok(self.file.insert(file))
    }

    /// Returns the text of a line, including its line break.
    pub fn read(&self, line: &RequestLine) -> io::Result<Vec<u8>> {
        let file = self.file.as_ref().ok_or(io::ErrorKind::NotFound)?;
        let mut text = vec![0; line.bytes as usize];
        file.read_exact_at(&mut text, line.offset)?;
        Ok(text)
    }

    /// Returns up to `max_count` requests for which `try_to_pay` succeeds, and forgets the others. Requests of the
    /// `first_steps`, which begin the work on a function, are considered last. So functions that are under way are paid
    /// for before new ones.
    pub fn choose(
        &mut self,
        first_steps: &[&str],
        max_count: usize,
        mut try_to_pay: impl FnMut(Tokens) -> bool,
    ) -> Vec<RequestLine> {
        let mut lines = std::mem::take(&mut self.lines);
        let begins_function = |line: &RequestLine| line.step.is_some_and(|step| first_steps.contains(&step));
        lines.sort_by_key(begins_function);

        let mut chosen = Vec::new();
        for line in lines {
            if chosen.len() == max_count {
                break;
            }
            if try_to_pay(line.max_tokens()) {
                chosen.push(line);
            }
        }
        chosen
    }
}

/// Divides lines into batches that keep both limits.
pub(super) fn split_into_batches(lines: Vec<RequestLine>, max_count: usize, max_bytes: u64) -> Vec<Vec<RequestLine>> {
    let mut batches: Vec<Vec<RequestLine>> = Vec::new();
    let mut bytes_in_last_batch = 0;

    for line in lines {
        if let Some(batch) = batches.last_mut()
            && batch.len() < max_count
            && bytes_in_last_batch + line.bytes <= max_bytes
        {
            bytes_in_last_batch += line.bytes;
            batch.push(line);
        } else {
            bytes_in_last_batch = line.bytes;
            batches.push(vec![line]);
        }
    }
    batches
}

/// Writes requests with their ids into files, for another program to send. `path_of` gets the number of a batch,
/// counted from 0, and returns the path of its file. Returns the number of requests in each file.
///
/// # Errors
/// One of the `requests` is an error, or a file cannot be written.
pub fn write_request_files(
    requests: impl Iterator<Item = Result<(String, Request), Failure>>,
    path_of: impl Fn(usize) -> PathBuf,
) -> Result<Vec<usize>, Failure> {
    let mut deferred = DeferredRequests::default();
    let mut lines = Vec::new();
    for request in requests {
        let (id, request) = request?;
        lines.push(deferred.write_line(&std::env::temp_dir(), &id, request.hash(), &request)?);
    }

    let batches = split_into_batches(lines, MAX_REQUESTS, MAX_BYTES);
    for (number, batch) in batches.iter().enumerate() {
        let path = path_of(number);
        write_request_file(&path, batch, &deferred)
            .map_err(|error| Failure::Usage(format!("--requests {}: {error}", path.display())))?;
    }
    Ok(batches.iter().map(Vec::len).collect())
}

fn write_request_file(path: &Path, lines: &[RequestLine], deferred: &DeferredRequests) -> io::Result<()> {
    let mut file = BufWriter::new(File::create(path)?);
    for line in lines {
        file.write_all(&deferred.read(line)?)?;
    }
    file.flush()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_keep_both_limits() {
        let line =
            |bytes| RequestLine { hash: blake3::hash(b""), step: None, offset: 0, bytes, max_completion_tokens: 0 };
        let batches = split_into_batches([1, 1, 1, 1, 9, 5, 5, 1].map(line).into(), 3, 10);
        let sizes: Vec<Vec<u64>> = batches.iter().map(|batch| batch.iter().map(|line| line.bytes).collect()).collect();
        assert_eq!(sizes, [&[1, 1, 1][..], &[1, 9], &[5, 5], &[1]]);
    }
}
