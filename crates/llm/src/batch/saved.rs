//! What a run saves of a batch, and how its results become stored answers.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File},
    io::{BufReader, BufWriter, Write},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail};
use runtime::saved_state;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    deferred::{DeferredRequests, Line},
    result_file::{ResultFile, results_in},
};
use crate::{
    batch_mode::BatchMode,
    budget::Usage,
    cache,
    dialect::Dialect,
    error::RequestError,
    protocol::{Reply, Request},
    settings::Api,
};

/// How much of an error in the results is kept for messages.
const MAX_PROBLEM_CHARS: usize = 1_000;

/// The ending of the file that has all answers of a batch. It can be copied as a whole, which millions of small files cannot.
const ANSWERS: &str = "answers.jsonl";

/// One batch. Its file is `NAME.json`.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Batch {
    #[serde(skip)]
    folder: PathBuf,
    pub name: String,
    /// The route that all its requests name.
    pub url: String,
    /// The value of `--batch-dir`. `None` if it goes to a provider.
    pub exchange_folder: Option<PathBuf>,
    /// By their hashes. Empty once it has an outcome.
    pub requests: BTreeMap<String, SentRequest>,
    /// The provider's description of the uploaded requests.
    pub file: Option<Value>,
    /// The provider's name for the batch.
    pub id: Option<String>,
    /// The ids of its files at the provider that are still to be deleted.
    #[serde(default)]
    pub stored_files: Vec<String>,
    pub outcome: Option<Outcome>,
}

/// What is needed to count and to record the answer to a request.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SentRequest {
    step: Option<String>,
    sampling: Value,
    estimated_tokens: u64,
}

/// How a batch has ended.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// It was worked on, perhaps only in part.
    Done,
    /// The provider has too many tokens waiting.
    QueueFull,
    /// It was refused or cancelled, so sending it again needs the user's word. The text follows its name.
    Stopped(String),
}

/// What the results of a batch said.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Outcome {
    pub usage: Usage,
    /// Number of requests without an answer.
    pub unanswered: usize,
    /// The status of those among them that are at fault themselves.
    pub failed: BTreeMap<String, u16>,
    /// Those of `failed` that do not fit into the model's context.
    #[serde(default)]
    pub too_long: BTreeSet<String>,
    /// The fields that the provider does not support, and that later batches do without.
    #[serde(default)]
    pub unsupported_fields: BTreeSet<String>,
    /// The file of the results, if it was taken before it was complete.
    #[serde(default)]
    pub unfinished_file: Option<ResultFile>,
    /// One of the errors. It may repeat a secret.
    #[serde(skip)]
    pub problem: String,
}

impl Outcome {
    /// Whether the next round can get further. The canary belongs to no step, so its answer alone is no progress.
    pub fn has_progress(&self) -> bool {
        !self.usage.steps.is_empty() || !self.failed.is_empty() || !self.unsupported_fields.is_empty()
    }
}

/// The answer to one request of a batch.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredAnswer {
    reply: Reply,
    /// The JSON of a [`Reply`] lacks them.
    reasoning_tokens: u64,
}

impl StoredAnswer {
    pub fn path(folder: &Path, hash: blake3::Hash) -> PathBuf {
        cache::entry_path(&folder.join("answers"), hash)
    }

    pub fn into_reply(self) -> Reply {
        Reply { reasoning_tokens: self.reasoning_tokens, ..self.reply }
    }
}

impl Batch {
    /// Reads the batches in a folder, which is made if it is missing.
    pub fn all_in(folder: &Path) -> anyhow::Result<Vec<Self>> {
        let entries = fs::create_dir_all(folder).and_then(|()| fs::read_dir(folder));
        let mut batches = Vec::new();
        for entry in entries.with_context(|| format!("reading {}", folder.display()))? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "json") {
                batches.extend(saved_state::read_json(&path)?.map(|batch| Self { folder: folder.into(), ..batch }));
            }
        }
        batches.sort_by(|one, other| one.name.cmp(&other.name));
        Ok(batches)
    }

    /// Saves a new batch. Its name ends in a hash of its requests, so that runs can share a `--batch-dir`.
    pub fn write(
        folder: &Path,
        prefix: &str,
        mode: &BatchMode,
        deferred: &DeferredRequests,
        mut lines: Vec<Line>,
    ) -> anyhow::Result<Self> {
        lines.sort_by_key(|line| *line.hash.as_bytes());
        let mut batch = Self { folder: folder.into(), ..Self::default() };
        if let BatchMode::Files(exchange_folder) = mode {
            batch.exchange_folder = Some(std::path::absolute(exchange_folder)?);
        }
        let (mut file, mut hasher) = (BufWriter::new(cache::shared_file_in(folder)?), blake3::Hasher::new());
        for line in lines {
            let text = deferred.read(&line)?;
            file.write_all(&text)?;
            hasher.update(line.hash.as_bytes());
            let mut written: Value = serde_json::from_slice(&text)?;
            batch.url = serde_json::from_value(written["url"].take())?;
            let request = Request {
                api: Api::Chat,
                body: serde_json::from_value(written["body"].take())?,
                step: None,
                fixed_bytes: None,
            };
            let (sampling, estimated_tokens) = (request.sampling(), request.estimated_tokens());
            let sent = SentRequest { step: line.step.map(str::to_owned), sampling, estimated_tokens };
            batch.requests.insert(line.hash.to_string(), sent);
        }
        batch.name = format!("{prefix}-{}", &hasher.finalize().to_hex()[..8]);
        let file = file.into_inner()?;
        file.as_file().sync_all()?;
        file.persist(batch.path("requests.jsonl"))?;
        batch.save()?;
        Ok(batch)
    }

    /// One of the batch's files in the run's state.
    pub fn path(&self, ending: &str) -> PathBuf {
        self.folder.join(format!("{}.{ending}", self.name))
    }

    /// The file in a `--batch-dir` that gets its results.
    pub fn result_file(&self, folder: &Path) -> ResultFile {
        ResultFile::new(folder, &self.name, self.requests.len())
    }

    /// Looks for its results in `folder` from now on, unless they are at the old place.
    pub fn move_to(&mut self, folder: &Path) -> std::io::Result<()> {
        if self.exchange_folder.as_ref().is_some_and(|old| self.result_file(old).bytes() == 0) {
            self.exchange_folder = Some(std::path::absolute(folder)?);
        }
        Ok(())
    }

    /// The results of other runs in a `--batch-dir` that answer some of its requests. Their ids are hashes of whole requests.
    pub fn results_of_other_runs(&self, folder: &Path) -> Vec<ResultFile> {
        let mut found = Vec::new();
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let name = entry.file_name();
            let Some(batch) = name.to_str().and_then(|name| name.strip_suffix(".results.jsonl")) else { continue };
            if !self.folder.join(format!("{batch}.json")).exists() && self.has_answer_in(&entry.path()) {
                found.push(ResultFile::new(folder, batch, 0));
            }
        }
        found
    }

    pub fn save(&self) -> anyhow::Result<()> {
        saved_state::replace(&self.path("json"), &serde_json::to_vec(self)?)
    }

    /// Deletes its files.
    pub fn discard(self) {
        for ending in ["json", "requests.jsonl"] {
            let _ = fs::remove_file(self.path(ending)); // the next start would discard it again
        }
    }

    /// Whether a file of results answers one of its requests. The canary does not count.
    pub fn has_answer_in(&self, file: &Path) -> bool {
        let is_own = |result: &Value| {
            result["custom_id"].as_str().is_some_and(|id| self.requests.get(id).is_some_and(|sent| sent.step.is_some()))
        };
        let mut results = results_in(file).into_iter().flatten().map_while(Result::ok);
        results.any(|result| is_own(&result) && reply_in(&result).is_some())
    }

    /// Stores the answers in the files of `results`, and then the outcome. The `earlier` files belong to other batches, so
    /// their errors do not count.
    pub fn finish(
        &mut self,
        results: &[PathBuf],
        earlier: &[ResultFile],
        role: Option<&str>,
    ) -> anyhow::Result<Outcome> {
        let own_file = self.exchange_folder.as_ref().map(|folder| self.result_file(folder));
        let unfinished_file = own_file.filter(|file| !file.is_complete());
        let mut outcome = Outcome { problem: "the results lack them".into(), unfinished_file, ..Outcome::default() };
        let mut answers = BufWriter::new(cache::shared_file_in(&self.folder)?);
        for path in results {
            let mut has_own_result = false;
            for result in results_in(path).with_context(|| format!("reading {}", path.display()))? {
                has_own_result |= self.take(&result?, &mut outcome, &mut answers)?;
            }
            if !has_own_result && self.exchange_folder.is_some() {
                bail!("{} has no result for a request of {}; replace it", path.display(), self.name);
            }
        }
        for file in earlier {
            // The user may have deleted it.
            for result in results_in(&file.path).into_iter().flatten().map_while(Result::ok) {
                if reply_in(&result).is_some() {
                    self.take(&result, &mut outcome, &mut answers)?;
                }
            }
        }
        outcome.unanswered = std::mem::take(&mut self.requests).len();
        outcome.usage.retries = outcome.unanswered as u64;
        // Without any answer, the provider is at fault.
        if outcome.usage.calls == 0 {
            outcome.failed.clear();
            outcome.too_long.clear();
        }
        outcome.usage = outcome.usage.booked(&self.name, role, self.exchange_folder.is_none());
        self.outcome = Some(outcome.clone());
        answers.into_inner()?.persist(self.path(ANSWERS))?;
        // The answers must survive a power cut if the outcome does.
        nix::unistd::syncfs(File::open(&self.folder)?)?;
        self.save()?;
        for path in
            results.iter().chain([&self.path("requests.jsonl")]).filter(|path| path.parent() == Some(&self.folder))
        {
            let _ = fs::remove_file(path); // the end of the run deletes what is left
        }
        Ok(outcome)
    }

    /// Stores the answers of these batches again, if their folder has come back from a backup without them.
    pub fn unpack_answers(folder: &Path, batches: &[Self]) -> anyhow::Result<()> {
        let (stored, unpacked) = (folder.join("answers"), folder.join(".unpacked"));
        let files = batches.iter().filter(|_| !stored.exists()).flat_map(|batch| File::open(batch.path(ANSWERS)));
        for answer in files.flat_map(|file| serde_json::Deserializer::from_reader(BufReader::new(file)).into_iter()) {
            let (hash, answer): (String, StoredAnswer) = answer?;
            cache::write(&cache::entry_path(&unpacked, hash.parse()?), &answer)?;
        }
        if unpacked.exists() {
            nix::unistd::syncfs(File::open(folder)?)?;
            fs::rename(unpacked, stored)?;
        }
        Ok(())
    }

    /// Gives the batches that 0.8.0 has finished their files of answers. The first one gets all stored answers.
    pub fn pack_answers(folder: &Path, batches: &[Self]) -> anyhow::Result<()> {
        let mut unpacked = batches.iter().filter(|batch| batch.outcome.is_some() && !batch.path(ANSWERS).exists());
        let Some(first) = unpacked.next() else { return Ok(()) };
        let mut answers = BufWriter::new(cache::shared_file_in(folder)?);
        for path in cache::files_below(&folder.join("answers"), "")? {
            let Some(hash) = path.file_stem().and_then(|name| name.to_str()) else { continue };
            if let (Ok(_), Ok(Some(answer))) = (blake3::Hash::from_hex(hash), saved_state::read_json(&path)) {
                write_answer(&mut answers, hash, &answer)?;
            }
        }
        let answers = answers.into_inner()?;
        answers.as_file().sync_all()?;
        answers.persist(first.path(ANSWERS))?;
        Ok(unpacked.try_for_each(|batch| fs::write(batch.path(ANSWERS), ""))?)
    }

    /// Takes one line of the results. Returns whether it is a result for an open request.
    fn take(&mut self, result: &Value, outcome: &mut Outcome, answers: &mut impl Write) -> anyhow::Result<bool> {
        let hash = result["custom_id"].as_str().unwrap_or_default();
        let (response, error) = (&result["response"], &result["error"]);
        let Some(sent) = self.requests.get(hash).filter(|_| !response.is_null() || !error.is_null()) else {
            return Ok(false);
        };
        if let Some(reply) = reply_in(result) {
            outcome.usage.add(&Usage { calls: 1, ..reply.usage(sent.step.as_deref(), || sent.estimated_tokens) });
            let reply = Reply { sent: Some(sent.sampling.clone()), ..reply };
            let stored = StoredAnswer { reasoning_tokens: reply.reasoning_tokens, reply };
            cache::write(&StoredAnswer::path(&self.folder, hash.parse()?), &stored)?;
            write_answer(answers, hash, &stored)?;
            outcome.failed.remove(hash);
            self.requests.remove(hash);
            return Ok(true);
        }
        let said = if error.is_null() { &response["body"] } else { error }.to_string();
        outcome.problem = said.chars().filter(|char| !char.is_control()).take(MAX_PROBLEM_CHARS).collect();
        let status = response["status_code"].as_u64().and_then(|status| u16::try_from(status).ok());
        let status = status.filter(|status| *status >= 400).unwrap_or(500);
        let failure = RequestError::of_response(status, &said, None);
        let has_not_run = error["code"] == "batch_expired" || error["code"] == "batch_cancelled";
        if let Some(field) = failure.unsupported_field.clone().filter(|field| Dialect::default().avoid(field)) {
            outcome.unsupported_fields.insert(field);
        } else if !has_not_run && !failure.is_rate_limit() && !failure.is_out_of_quota {
            outcome.failed.insert(hash.to_owned(), status);
            outcome.too_long.extend(failure.is_too_long.then(|| hash.to_owned()));
        }
        Ok(true)
    }
}

fn write_answer(answers: &mut impl Write, hash: &str, answer: &StoredAnswer) -> anyhow::Result<()> {
    serde_json::to_writer(&mut *answers, &(hash, answer))?;
    Ok(answers.write_all(b"\n")?)
}

fn reply_in(result: &Value) -> Option<Reply> {
    // Older versions of vLLM have no wrapper around the body.
    let response = &result["response"];
    Reply::read(response.get("body").unwrap_or(response))
}
