//! Reads what older releases have stored: cache entries, recent replies, answers of evaluations, and batches.

use std::{
    fs,
    path::{Path, PathBuf},
};

use runtime::{new_file::NewFile, saved_state};
use serde::Deserialize;

use crate::{
    answer::Answer,
    batch::{
        saved::Batch,
        stored_answer::{ANSWERS_FOLDER, StoredAnswer},
    },
    entry_files,
    protocol::{Choice, Reply, Request},
    settings::SpendingLimits,
};

/// The order of a request's fields in format 1 of the cache. The fields of `--extra-body` came after these, and the
/// prompt came last.
const FORMAT_1_FIELDS: [&str; 8] =
    ["model", "temperature", "top_p", "max_tokens", "seed", "n", "stop", "response_format"];

/// An entry in format 1 of the cache.
#[derive(Deserialize)]
struct Format1Entry {
    answers: Vec<Choice>,
    prompt_tokens: u64,
    cached_tokens: u64,
    completion_tokens: u64,
}

/// Looks for the reply to a request among the cache's entries of format 1.
pub(crate) async fn read_format_1_entry(cache_folder: &Path, request: &Request) -> Option<Reply> {
    for hash in format_1_hashes(request) {
        if let Some(entry) = entry_files::read(&entry_files::path(cache_folder, hash)).await {
            let Format1Entry { answers, prompt_tokens, cached_tokens, completion_tokens } = entry;
            return Some(Reply { prompt_tokens, cached_tokens, completion_tokens, ..Reply::of(answers)? });
        }
    }
    None
}

/// The names that the entry of a request can have in format 1. There are two if the request has the field `stop`,
/// because that field may have come from `--stop` or from `--extra-body`.
fn format_1_hashes(request: &Request) -> Vec<blake3::Hash> {
    let mut hashes = vec![format_1_hash(request, None)];
    if request.body.contains_key("stop") {
        hashes.push(format_1_hash(request, Some("stop")));
    }
    hashes
}

/// Hashes a request with its fields in the order of format 1. If `from_extra_body` is set, it is one of
/// [`FORMAT_1_FIELDS`], and that field is sorted as if it had come from `--extra-body`.
fn format_1_hash(request: &Request, from_extra_body: Option<&str>) -> blake3::Hash {
    let extra_body_rank = FORMAT_1_FIELDS.len();
    let rank = |name: &str| match name {
        "messages" | "prompt" => usize::MAX,
        _ if from_extra_body == Some(name) => extra_body_rank,
        _ => FORMAT_1_FIELDS.iter().position(|field| *field == name).unwrap_or(extra_body_rank),
    };

    let mut fields: Vec<_> = request.body.clone().into_iter().collect();
    fields.sort_by_key(|(name, _)| rank(name));
    Request { body: fields.into_iter().collect(), ..*request }.hash_in_format(1)
}

/// The file in which releases up to 0.6.0 kept the recent replies. Its content can be read like a file of the current
/// format that has a single line.
pub(crate) fn old_replies_path(current_path: &Path) -> PathBuf {
    current_path.with_extension("json")
}

/// The forms that a line of an [`crate::store::AnswerStore`] can have.
#[derive(Deserialize)]
#[serde(untagged)]
enum AnswerLine {
    /// The key and the answer.
    Current(String, Option<Answer>),
    /// Evaluations up to format 3 wrote this form. It has no flag for an answer that is cut off, because the text
    /// itself says so.
    Evaluation { gen_answer_id: String, index: u32, completions: Option<String> },
}

/// The limits of a run in any format. Before format 13, a run stored the flag of its last limit, such as `--max-cost 5`.
/// That binds no restart, because the run kept it even after it had gone on without a limit.
#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum StoredLimits {
    Current(SpendingLimits),
    Flag(String),
}

impl From<StoredLimits> for SpendingLimits {
    fn from(stored: StoredLimits) -> Self {
        match stored {
            StoredLimits::Current(limits) => limits,
            StoredLimits::Flag(flag) => {
                tracing::warn!("the run has had the limit {flag}, which holds only if this command names it");
                Self::default()
            }
        }
    }
}

/// Reads the key and the answer from a line of an [`crate::store::AnswerStore`], whichever release has written it.
pub(crate) fn read_answer_line(line: &[u8]) -> serde_json::Result<(String, Option<Answer>)> {
    match serde_json::from_slice(line)? {
        AnswerLine::Current(key, answer) => Ok((key, answer)),
        AnswerLine::Evaluation { gen_answer_id, index, completions } => {
            let answer = completions.map(|text| Answer { text, ..Answer::default() });
            Ok((format!("{gen_answer_id}/{index}"), answer))
        }
    }
}

/// Writes the file `NAME.answers.jsonl` for each batch that 0.8.0 has finished without one. The first of these batches
/// gets all stored answers, and the others get an empty file.
pub(crate) fn pack_answers_of_old_batches(folder: &Path, batches: &[Batch]) -> anyhow::Result<()> {
    let mut old_batches = batches.iter().filter(|batch| batch.is_finished() && !batch.answers_path().exists());
    let Some(first_batch) = old_batches.next() else { return Ok(()) };

    let mut packed_file = NewFile::in_folder(folder)?;
    for path in entry_files::files_below(&folder.join(ANSWERS_FOLDER), "")? {
        // Temporary files and damaged answers are skipped.
        if let Some(hash) = path.file_stem().and_then(|name| name.to_str())
            && blake3::Hash::from_hex(hash).is_ok()
            && let Ok(Some(answer)) = saved_state::read_json::<StoredAnswer>(&path)
        {
            answer.pack(hash, &mut packed_file)?;
        }
    }
    packed_file.commit(&first_batch.answers_path())?;

    for batch in old_batches {
        fs::write(batch.answers_path(), "")?;
    }
    Ok(())
}
