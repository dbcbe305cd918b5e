//! The files in which a run saves a batch, so that a later process can resume it. A batch gets its `BatchOutcome` once
//! its results have been read.
//!
//! | file | content |
//! | --- | --- |
//! | `NAME.json` | the [`Batch`] |
//! | `NAME.requests.jsonl` | its requests, until it has an outcome |
//! | `NAME.answers.jsonl` | its answers, once it has an outcome |

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Write as _,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use runtime::{new_file::NewFile, saved_state};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    deferred::{DeferredRequests, RequestLine},
    result_file::ResultFile,
};
use crate::{batch_mode::BatchMode, budget::Usage, protocol::Request, settings::Api};

/// One batch of requests.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The folder in the run's state that has the batch's files.
    #[serde(skip)]
    pub(super) folder: PathBuf,
    pub name: String,
    /// The API path to which all requests of the batch go, such as `/v1/chat/completions`.
    pub url: String,
    /// The value of `--batch-dir`. `None` if the batch goes to a provider.
    pub exchange_folder: Option<PathBuf>,
    /// The requests that have no answer yet, by their hashes. Empty once the batch has an outcome.
    pub(super) requests: BTreeMap<String, SentRequest>,
    /// The provider's description of the uploaded file of requests.
    pub file: Option<Value>,
    /// The provider's name for the batch.
    pub id: Option<String>,
    /// The ids of the batch's files at the provider that are still to be deleted.
    #[serde(default)]
    pub stored_files: Vec<String>,
    pub(super) outcome: Option<BatchOutcome>,
}

/// What is needed to count and to record the answer to a request.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SentRequest {
    pub step: Option<String>,
    pub sampling: Value,
    pub estimated_tokens: u64,
}

/// How a batch has ended.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum BatchEnding {
    /// The batch was worked on, perhaps only in part.
    Done,
    /// The provider has turned the batch away, because too many tokens are waiting there.
    QueueFull,
    /// The batch has failed or was cancelled, so the user must decide whether to send it again. The text continues a
    /// sentence that begins with the batch's name.
    Stopped(String),
}

/// What the results of a batch said.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct BatchOutcome {
    pub usage: Usage,
    /// Number of requests without an answer.
    pub unanswered: usize,
    /// Maps the hash of a request to its HTTP status, for the requests that failed through their own fault and not the
    /// provider's.
    pub failed: BTreeMap<String, u16>,
    /// The hashes of the failed requests that do not fit into the model's context.
    #[serde(default)]
    pub too_long: BTreeSet<String>,
    /// The fields that the provider does not support. Later batches leave them out.
    #[serde(default)]
    pub unsupported_fields: BTreeSet<String>,
    /// The file of the results, if it was read before it was complete.
    #[serde(default)]
    pub unfinished_file: Option<ResultFile>,
    /// One of the errors. It is not saved, because it may repeat a secret.
    #[serde(skip)]
    pub problem: String,
}

impl BatchOutcome {
    /// Whether the next round can get further than this one: a request was answered, or is closer to being given up, or
    /// a field was found that must be left out. The answer to a request without a step does not count, because such a
    /// request only tests the provider.
    pub fn has_progress(&self) -> bool {
        !self.usage.steps.is_empty() || !self.failed.is_empty() || !self.unsupported_fields.is_empty()
    }
}

impl Batch {
    /// Reads the batches in a folder, in the order of their names. Creates the folder if it is missing.
    pub(super) fn all_in(folder: &Path) -> anyhow::Result<Vec<Self>> {
        let entries = fs::create_dir_all(folder).and_then(|()| fs::read_dir(folder));

        let mut batches = Vec::new();
        for entry in entries.with_context(|| format!("reading {}", folder.display()))? {
            let path = entry?.path();
            let is_batch = path.extension().is_some_and(|extension| extension == "json");
            if is_batch && let Some(batch) = saved_state::read_json(&path)? {
                batches.push(Self { folder: folder.into(), ..batch });
            }
        }

        batches.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(batches)
    }

    /// Saves a new batch. Its name ends in a hash of its requests, so that runs can share a `--batch-dir`.
    pub(super) fn write(
        folder: &Path,
        name_prefix: &str,
        mode: &BatchMode,
        deferred: &DeferredRequests,
        mut lines: Vec<RequestLine>,
    ) -> anyhow::Result<Self> {
        let mut batch = Self { folder: folder.into(), ..Self::default() };
        if let BatchMode::Files(exchange_folder) = mode {
            batch.exchange_folder = Some(std::path::absolute(exchange_folder)?);
        }

        lines.sort_by_key(|line| *line.hash.as_bytes());
        let mut request_file = NewFile::in_folder(folder)?;
        let mut hasher = blake3::Hasher::new();
        for line in lines {
            let text = deferred.read(&line)?;
            request_file.write_all(&text)?;
            hasher.update(line.hash.as_bytes());
            batch.note_request(&line, &text)?;
        }

        batch.name = format!("{name_prefix}-{}", &hasher.finalize().to_hex()[..8]);
        request_file.commit(&batch.requests_path())?;
        batch.save()?;
        Ok(batch)
    }

    /// Adds a request to `self.requests`. `text` is its line in the file of requests.
    fn note_request(&mut self, line: &RequestLine, text: &[u8]) -> serde_json::Result<()> {
        let mut fields: Value = serde_json::from_slice(text)?;
        self.url = serde_json::from_value(fields["url"].take())?;

        // Any API will do here, because only the body is read.
        let request = Request::of_body(Api::Chat, serde_json::from_value(fields["body"].take())?);
        let sent = SentRequest {
            step: line.step.map(str::to_owned),
            sampling: request.sampling(),
            estimated_tokens: request.estimated_tokens(),
        };
        self.requests.insert(line.hash.to_string(), sent);
        Ok(())
    }

    pub fn save(&self) -> anyhow::Result<()> {
        saved_state::replace(&self.path("json"), &serde_json::to_vec(self)?)
    }

    /// Deletes the files of a batch that was never sent.
    pub fn discard(self) {
        // If a file stays, the next process discards the batch again.
        let _ = fs::remove_file(self.path("json"));
        let _ = fs::remove_file(self.requests_path());
    }

    pub fn is_finished(&self) -> bool {
        self.outcome.is_some()
    }

    /// The path of one of the batch's files in the run's state.
    pub fn path(&self, ending: &str) -> PathBuf {
        self.folder.join(format!("{}.{ending}", self.name))
    }

    pub fn requests_path(&self) -> PathBuf {
        self.path("requests.jsonl")
    }

    pub fn answers_path(&self) -> PathBuf {
        self.path("answers.jsonl")
    }

    /// The file in a `--batch-dir` that gets the batch's results.
    pub(super) fn result_file(&self, exchange_folder: &Path) -> ResultFile {
        ResultFile::new(exchange_folder, &self.name, self.requests.len())
    }

    /// Follows a changed `--batch-dir`, unless the results have arrived in the old folder already.
    pub fn move_to(&mut self, new_folder: &Path) -> std::io::Result<()> {
        if let Some(old_folder) = &self.exchange_folder
            && self.result_file(old_folder).bytes() == 0
        {
            self.exchange_folder = Some(std::path::absolute(new_folder)?);
        }
        Ok(())
    }
}
