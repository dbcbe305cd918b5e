//! Answers from a table, in any order. They wait in a temporary file, and only their places are in memory.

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

use crate::answer_file::Reader;

/// Where an answer is in the temporary file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    id_hash: u64,
    /// The output of a batch has any order.
    attempt: u32,
    start: u64,
    length: u32,
    has_sample: bool,
}

/// The answers of `--completions`.
pub struct AnswerFile {
    file: File,
    /// Sorted.
    places: Vec<Place>,
    /// The hash of the table's bytes.
    pub hash: String,
}

impl AnswerFile {
    /// Reads a table, and finds out which answers are to one of the `tasks`.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a row lacks the id or the completion, or if no answer has a sample.
    pub fn read(path: &Path, tasks: impl IntoIterator<Item = anyhow::Result<Sample>>) -> Result<Self, Failure> {
        let invalid = |problem: String| Failure::Usage(format!("--completions {}: {problem}", path.display()));
        // For each id, the hashes of the sample's own answer and of its prompt.
        let mut samples = HashMap::new();
        for sample in tasks {
            let Sample { id, completion, prompt, .. } = sample?;
            samples.insert(hash_of(&id), [completion, prompt].map(|text| hash_of(text.trim())));
        }
        let is_own = |id: &str, text: &str| samples.get(&hash_of(id)).is_some_and(|it| it[0] == hash_of(text.trim()));
        let (mut file, mut places, mut start, mut outdated) = (BufWriter::new(tempfile::tempfile()?), Vec::new(), 0, 0);
        let hash =
            Reader { ids: ["id", "gen_answer_id"], column: "completion", is_own: &is_own }.read(path, |row| {
                let (id_hash, attempt) =
                    read_custom_id(&row.id).unwrap_or_else(|| (hash_of(&row.id), row.attempt.unwrap_or(0)));
                let sample = samples.get(&id_hash);
                if sample.zip(row.prompt).is_some_and(|(sample, prompt)| sample[1] != hash_of(prompt.trim())) {
                    outdated += row.answers.len();
                    return Ok(());
                }
                for answer in row.answers {
                    let bytes = serde_json::to_vec(&(&row.id, answer.filter(|it| !it.is_filtered)))?;
                    file.write_all(&bytes)?;
                    places.push(Place {
                        id_hash,
                        attempt,
                        start,
                        length: bytes.len() as u32,
                        has_sample: sample.is_some(),
                    });
                    start += bytes.len() as u64;
                }
                Ok(())
            })?;
        if outdated > 0 {
            tracing::warn!(
                "--completions: {outdated} answers are to other versions of their prompts, and are left out"
            );
        }
        places.sort_unstable();
        let answers = Self { file: file.into_inner().map_err(anyhow::Error::from)?, places, hash };
        if !answers.places.iter().any(|place| place.has_sample) {
            let first = answers.unknown_ids().next().transpose()?.map(|id| format!("; one has the id `{id}`"));
            return Err(invalid(format!("no answer has the id of a sample{}", first.unwrap_or_default())));
        }
        Ok(answers)
    }

    /// The id of each answer that has no sample, in the order of the table.
    pub fn unknown_ids(&self) -> impl Iterator<Item = anyhow::Result<String>> {
        let mut unknown: Vec<&Place> = self.places.iter().filter(|place| !place.has_sample).collect();
        unknown.sort_unstable_by_key(|place| place.start);
        unknown.into_iter().map(|place| Ok(self.load(place)?.0))
    }

    /// The highest number of answers to one sample.
    pub fn most_answers(&self) -> u32 {
        let of_samples = self.places.chunk_by(|a, b| a.id_hash == b.id_hash).filter(|places| places[0].has_sample);
        of_samples.map(|places| places.len() as u32).max().unwrap_or(0)
    }

    /// The first `count` answers to a sample. `None` stands for an empty cell or a request that has failed.
    pub(crate) fn answers(&self, id: &str, count: u32) -> anyhow::Result<Vec<Option<Answer>>> {
        self.places[self.range_of(id)].iter().take(count as usize).map(|place| Ok(self.load(place)?.1)).collect()
    }

    fn range_of(&self, id: &str) -> std::ops::Range<usize> {
        let hash = hash_of(id);
        self.places.partition_point(|it| it.id_hash < hash)..self.places.partition_point(|it| it.id_hash <= hash)
    }

    fn load(&self, place: &Place) -> anyhow::Result<(String, Option<Answer>)> {
        let mut bytes = vec![0; place.length as usize];
        self.file.read_exact_at(&mut bytes, place.start)?;
        Ok(serde_json::from_slice(&bytes)?)
    }
}

/// Anthropic takes only up to 64 letters, digits, `_` and `-`. So the sample is named by a hash of its id.
pub fn custom_id(id: &str, attempt: u32) -> String {
    format!("sample-{:016x}-attempt-{attempt}", hash_of(id))
}

/// The hash of the sample's id and the attempt, if a batch of ours has this id.
fn read_custom_id(id: &str) -> Option<(u64, u32)> {
    let (hash, attempt) = id.strip_prefix("sample-")?.split_once("-attempt-")?;
    Some((u64::from_str_radix(hash, 16).ok()?, attempt.parse().ok()?))
}

/// Stands for an id where memory is short.
pub fn hash_of(id: &str) -> u64 {
    u64::from_le_bytes(*blake3::hash(id.as_bytes()).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}
