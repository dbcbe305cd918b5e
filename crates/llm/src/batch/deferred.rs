//! The requests for the next round. They wait in a temporary file, because they may be millions.

use std::{
    collections::HashSet,
    fs::File,
    io::{self, BufWriter, Write as _},
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use runtime::error::Failure;
use serde_json::json;

use crate::{price::Tokens, protocol::Request};

/// OpenAI's limits for one batch.
pub(super) const MAX_REQUESTS: usize = 50_000;
pub(super) const MAX_BYTES: u64 = 200_000_000;

/// Stands for the token limit of a request that has none.
const UNLIMITED_TOKENS: u64 = 32 << 10;

/// Where the line with a request is.
#[derive(Clone, Debug)]
pub(super) struct Line {
    pub hash: blake3::Hash,
    pub step: Option<&'static str>,
    offset: u64,
    bytes: u64,
    max_completion_tokens: u64,
}

impl Line {
    /// More than the request will use. Code and English have three to four bytes in a token.
    pub fn max_tokens(&self) -> Tokens {
        Tokens::new(self.bytes / 2, self.max_completion_tokens)
    }
}

#[derive(Debug, Default)]
pub(super) struct DeferredRequests {
    file: Option<File>,
    bytes: u64,
    lines: Vec<Line>,
    hashes: HashSet<blake3::Hash>,
}

impl DeferredRequests {
    /// Adds a request, unless it is there already. The file is made in `folder`.
    pub fn add(&mut self, folder: &Path, hash: blake3::Hash, request: &Request) -> io::Result<()> {
        if !self.hashes.contains(&hash) {
            let line = self.append(folder, &hash.to_string(), hash, request)?;
            self.lines.push(line);
            self.hashes.insert(hash);
        }
        Ok(())
    }

    /// Number of requests that were added.
    pub fn count(&self) -> usize {
        self.lines.len()
    }

    /// Only writes the line. Its result will have this `id`.
    pub fn append(&mut self, folder: &Path, id: &str, hash: blake3::Hash, request: &Request) -> io::Result<Line> {
        let file = match &mut self.file {
            Some(file) => file,
            none => none.insert(tempfile::tempfile_in(folder)?),
        };
        let url = format!("/v1{}", request.path());
        let line = json!({ "custom_id": id, "method": "POST", "url": url, "body": request.body });
        let (text, offset) = (format!("{line}\n"), self.bytes);
        file.write_all_at(text.as_bytes(), offset)?;
        self.bytes += text.len() as u64;
        let answers = request.body.get("n").and_then(|count| count.as_u64()).unwrap_or(1);
        let max_completion_tokens = request.limit().unwrap_or(UNLIMITED_TOKENS).saturating_mul(answers);
        Ok(Line { hash, step: request.step, offset, bytes: text.len() as u64, max_completion_tokens })
    }

    /// The text of a line, with its end.
    pub fn read(&self, line: &Line) -> io::Result<Vec<u8>> {
        let mut text = vec![0; line.bytes as usize];
        self.file.as_ref().ok_or(io::ErrorKind::NotFound)?.read_exact_at(&mut text, line.offset)?;
        Ok(text)
    }

    /// Takes out up to `max_count` requests that `can_pay` accepts, with those of the `first_steps` last.
    pub fn choose(
        &mut self,
        first_steps: &[&str],
        max_count: usize,
        mut can_pay: impl FnMut(Tokens) -> bool,
    ) -> Vec<Line> {
        let mut lines = std::mem::take(&mut self.lines);
        lines.sort_by_key(|line| line.step.is_some_and(|step| first_steps.contains(&step)));
        lines.into_iter().filter(|line| can_pay(line.max_tokens())).take(max_count).collect()
    }
}

/// Divides lines into batches that keep both limits.
pub(super) fn split(lines: Vec<Line>, max_count: usize, max_bytes: u64) -> Vec<Vec<Line>> {
    let (mut batches, mut bytes) = (Vec::<Vec<Line>>::new(), 0);
    for line in lines {
        bytes += line.bytes;
        match batches.last_mut() {
            Some(batch) if batch.len() < max_count && bytes <= max_bytes => batch.push(line),
            _ => {
                bytes = line.bytes;
                batches.push(vec![line]);
            }
        }
    }
    batches
}

/// Writes requests with their ids for another program to send. `path_of` names the file of each batch, from 0. Returns
/// the number of requests in each.
///
/// # Errors
/// A request is an error, or a file cannot be written.
pub fn write_request_files(
    requests: impl Iterator<Item = Result<(String, Request), Failure>>,
    path_of: impl Fn(usize) -> PathBuf,
) -> Result<Vec<usize>, Failure> {
    let (mut all, mut lines) = (DeferredRequests::default(), Vec::new());
    for request in requests {
        let (id, request) = request?;
        lines.push(all.append(&std::env::temp_dir(), &id, request.hash(), &request)?);
    }
    let batches = split(lines, MAX_REQUESTS, MAX_BYTES);
    for (number, lines) in batches.iter().enumerate() {
        let write = || {
            let mut file = BufWriter::new(File::create(path_of(number))?);
            lines.iter().try_for_each(|line| file.write_all(&all.read(line)?))?;
            file.flush()
        };
        write().map_err(|error| Failure::Usage(format!("--requests {}: {error}", path_of(number).display())))?;
    }
    Ok(batches.iter().map(Vec::len).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_keep_both_limits() {
        let line = |bytes| Line { hash: blake3::hash(b""), step: None, offset: 0, bytes, max_completion_tokens: 0 };
        let batches = split([1, 1, 1, 1, 9, 5, 5, 1].map(line).into(), 3, 10);
        let sizes: Vec<Vec<u64>> = batches.iter().map(|batch| batch.iter().map(|it| it.bytes).collect()).collect();
        assert_eq!(sizes, [&[1, 1, 1][..], &[1, 9], &[5, 5], &[1]]);
    }
}
