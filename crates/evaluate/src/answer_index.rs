//! Looks up the answers of `--completions` by the id of their sample, whatever their order in the input.
//!
//! The answers are copied to a temporary file. Only their locations are kept in memory.

use std::{
    collections::HashMap,
    fs::File,
    io::{BufWriter, Write as _},
    os::unix::fs::FileExt as _,
    path::Path,
};

use llm::Answer;
use records::Sample;
use runtime::error::Failure;

use crate::answer_file::{AnswerRow, AnswerTableReader};

/// Where an answer is in the temporary file. The order of the fields is the sort order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct AnswerLocation {
    id_hash: u64,
    /// The number of the attempt, by which the answers to one sample are sorted. The output of a batch may list them in
    /// any order.
    attempt: u32,
    start: u64,
    length: u32,
    /// Whether one of the samples has the id of this answer.
    has_sample: bool,
}

/// The answers of `--completions`.
pub struct AnswerFile {
    file: File,
    /// The locations of all answers in `file`, sorted.
    locations: Vec<AnswerLocation>,
    /// The hash of the table's bytes.
    pub hash: String,
}

/// The hashes of a sample's texts, without the whitespace around them.
struct SampleHashes {
    completion: u64,
    prompt: u64,
}

/// Copies the rows of `--completions` to the temporary file.
struct IndexBuilder<'a> {
    /// The samples, by the hash of their id.
    samples: &'a HashMap<u64, SampleHashes>,
    file: BufWriter<File>,
    written_bytes: u64,
    locations: Vec<AnswerLocation>,
    /// The number of answers that were left out, because the prompt of their sample has changed.
    outdated: usize,
}

impl IndexBuilder<'_> {
    fn add(&mut self, row: AnswerRow) -> Result<(), Failure> {
        // The id of a request in a batch already holds the hash and the attempt. Any other id is that of a sample.
        let (id_hash, attempt) =
            read_custom_id(&row.id).unwrap_or_else(|| (hash_of(&row.id), row.attempt.unwrap_or(0)));
        let sample = self.samples.get(&id_hash);
        if let Some(sample) = sample
            && let Some(prompt) = &row.prompt
            && sample.prompt != hash_of(prompt.trim())
        {
            self.outdated += row.answers.len();
            return Ok(());
        }

        for answer in row.answers {
            // A request that has failed is stored as no answer.
            let usable_answer = answer.filter(|answer| !answer.is_filtered);
            let bytes = serde_json::to_vec(&(&row.id, usable_answer))?;
            self.file.write_all(&bytes)?;
            self.locations.push(AnswerLocation {
                id_hash,
                attempt,
                start: self.written_bytes,
                length: bytes.len() as u32,
                has_sample: sample.is_some(),
            });
            self.written_bytes += bytes.len() as u64;
        }
        Ok(())
    }
}

impl AnswerFile {
    /// Reads a table, and finds out which answers belong to one of the `tasks`.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a row lacks the id or the completion, or if no answer has a sample.
    pub fn read(path: &Path, tasks: impl IntoIterator<Item = anyhow::Result<Sample>>) -> Result<Self, Failure> {
        let samples = hash_samples(tasks)?;
        let is_own = |id: &str, text: &str| {
            samples.get(&hash_of(id)).is_some_and(|sample| sample.completion == hash_of(text.trim()))
        };
        let reader = AnswerTableReader { ids: ["id", "gen_answer_id"], column: "completion", is_own: &is_own };

        let file = BufWriter::new(tempfile::tempfile()?);
        let mut builder =
            IndexBuilder { samples: &samples, file, written_bytes: 0, locations: Vec::new(), outdated: 0 };
        let hash = reader.read(path, |row| builder.add(row))?;
        let IndexBuilder { file, mut locations, outdated, .. } = builder;
        if outdated > 0 {
            tracing::warn!(
                "--completions: {outdated} answers are to other versions of their prompts, and are left out"
            );
        }

        locations.sort_unstable();
        let answers = Self { file: file.into_inner().map_err(anyhow::Error::from)?, locations, hash };
        if !answers.locations.iter().any(|location| location.has_sample) {
            let invalid = |problem: String| Failure::Usage(format!("--completions {}: {problem}", path.display()));
            let first = answers.unknown_ids().next().transpose()?.map(|id| format!("; one has the id `{id}`"));
            return Err(invalid(format!("no answer has the id of a sample{}", first.unwrap_or_default())));
        }
        Ok(answers)
    }

    /// The id of each answer that has no sample, in the order of the table.
    pub fn unknown_ids(&self) -> impl Iterator<Item = anyhow::Result<String>> {
        let mut unknown: Vec<&AnswerLocation> = self.locations.iter().filter(|location| !location.has_sample).collect();
        unknown.sort_unstable_by_key(|location| location.start);
        unknown.into_iter().map(|location| self.load(location).map(|(id, _)| id))
    }

    /// The highest number of answers to one sample.
    pub fn most_answers(&self) -> u32 {
        let by_id = self.locations.chunk_by(|a, b| a.id_hash == b.id_hash);
        by_id.filter(|group| group[0].has_sample).map(|group| group.len() as u32).max().unwrap_or(0)
    }

    /// The first `count` answers to a sample. `None` stands for an empty cell or a request that has failed.
    pub(crate) fn answers(&self, id: &str, count: u32) -> anyhow::Result<Vec<Option<Answer>>> {
        let locations = self.locations_of(id).iter().take(count as usize);
        locations.map(|location| self.load(location).map(|(_, answer)| answer)).collect()
    }

    fn locations_of(&self, id: &str) -> &[AnswerLocation] {
        let hash = hash_of(id);
        let start = self.locations.partition_point(|location| location.id_hash < hash);
        let end = self.locations.partition_point(|location| location.id_hash <= hash);
        &self.locations[start..end]
    }

    /// Reads an answer and its id from the temporary file.
    fn load(&self, location: &AnswerLocation) -> anyhow::Result<(String, Option<Answer>)> {
        let mut bytes = vec![0; location.length as usize];
        self.file.read_exact_at(&mut bytes, location.start)?;
        Ok(serde_json::from_slice(&bytes)?)
    }
}

fn hash_samples(tasks: impl IntoIterator<Item = anyhow::Result<Sample>>) -> anyhow::Result<HashMap<u64, SampleHashes>> {
    let mut samples = HashMap::new();
    for sample in tasks {
        let Sample { id, completion, prompt, .. } = sample?;
        samples.insert(
            hash_of(&id),
            SampleHashes { completion: hash_of(completion.trim()), prompt: hash_of(prompt.trim()) },
        );
    }
    Ok(samples)
}

/// Returns the id of a request in a batch. The request id contains a hash in place of the sample's id, because
/// Anthropic's API accepts only up to 64 letters, digits, `_` and `-`.
pub fn custom_id(id: &str, attempt: u32) -> String {
    format!("sample-{:016x}-attempt-{attempt}", hash_of(id))
}

/// Reads an id that [`custom_id`] has made. Returns the hash of the sample's id, and the number of the attempt.
fn read_custom_id(id: &str) -> Option<(u64, u32)> {
    let (hash, attempt) = id.strip_prefix("sample-")?.split_once("-attempt-")?;
    Some((u64::from_str_radix(hash, 16).ok()?, attempt.parse().ok()?))
}

/// Returns a short hash of a text, to keep in memory instead of the text.
pub fn hash_of(text: &str) -> u64 {
    u64::from_le_bytes(*blake3::hash(text.as_bytes()).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}
