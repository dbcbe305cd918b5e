//! Writes the samples that are kept, and the rows that belong to them in the tables of `solve`.

use std::{
    borrow::Cow,
    collections::HashMap,
    fs::File,
    io::{BufWriter, Write},
    path::{Path, PathBuf},
};

use dataset::{
    input::Dataset,
    output::{
        Format, Layout, ShardFileWriter,
        answers::{Demonstration, Preference, ScoredAnswer, Transcript},
        documents::Document,
        episodes, read,
        rows::{Row, stored_texts},
    },
};
use records::{Difficulty, Sample};
use runtime::output_folder::numbered_files;

use crate::{SelectSettings, SelectionCounts, hashes::hash};

/// The number of rows in a file. At this size, even 100 million samples need only 10,000 files.
const SHARD_ROWS: u64 = 10_000;

/// Writes the rows of one split to the numbered files of its folder.
struct SplitWriter<R> {
    folder: PathBuf,
    layout: Layout,
    writer: Option<ShardFileWriter<R>>,
    rows: u64,
}

impl<R: Row> SplitWriter<R> {
    /// Returns a writer for each split of the table.
    fn of_splits(out: &Path, layout: Layout) -> Vec<Self> {
        R::FOLDERS.iter().map(|folder| Self { folder: out.join(folder), layout, writer: None, rows: 0 }).collect()
    }

    fn add(&mut self, row: R) -> anyhow::Result<()> {
        let writer = match &mut self.writer {
            Some(writer) => writer,
            none => none.insert(ShardFileWriter::new(&self.folder, self.rows / SHARD_ROWS, self.layout)?),
        };
        writer.add(row)?;
        self.rows += 1;
        if self.rows.is_multiple_of(SHARD_ROWS) { self.finish() } else { Ok(()) }
    }

    fn finish(&mut self) -> anyhow::Result<()> {
        self.writer.take().map_or(Ok(()), ShardFileWriter::finish)
    }
}

/// Maps the hash of each kept sample's old id to its new id, or to `None` if the id is unchanged.
type KeptIds = HashMap<u64, Option<Box<str>>>;

/// All tables of the output.
pub struct SelectionWriter {
    layout: Layout,
    samples: Vec<SplitWriter<Sample>>,
    demonstrations: Vec<SplitWriter<Demonstration>>,
    preferences: Vec<SplitWriter<Preference>>,
    transcripts: Vec<SplitWriter<Transcript>>,
    answers: Vec<SplitWriter<ScoredAnswer>>,
    /// The rows of episodes go into one file, in place of `samples`.
    episodes: Option<BufWriter<File>>,
    /// With `--format text`, these take the place of all other tables.
    documents: Option<Vec<SplitWriter<Document>>>,
    /// If the current input has answers of `solve`: its folder, and the ids that have been kept of it.
    solved: Option<(PathBuf, KeptIds)>,
}

impl SelectionWriter {
    /// Begins the tables in the folder `out`.
    pub fn new(out: &Path, layout: Layout, inputs: &[Dataset], settings: &SelectSettings) -> anyhow::Result<Self> {
        let has_episodes = inputs.iter().any(Dataset::has_episodes);
        let answer_format = if layout.format == Format::Parquet { Format::Parquet } else { Format::Jsonl };
        let answer_layout = answer_format.into();
        let episodes = if has_episodes { Some(BufWriter::new(File::create(out.join(episodes::FILE))?)) } else { None };

        Ok(Self {
            layout,
            episodes,
            documents: settings.writes_documents().then(|| SplitWriter::of_splits(out, layout)),
            samples: SplitWriter::of_splits(out, layout),
            demonstrations: SplitWriter::of_splits(out, answer_layout),
            preferences: SplitWriter::of_splits(out, answer_layout),
            transcripts: SplitWriter::of_splits(out, answer_layout),
            answers: SplitWriter::of_splits(out, answer_layout),
            solved: None,
        })
    }

    pub(crate) fn begin_input(&mut self, input: &Dataset) {
        let folder = input.folder.clone().filter(|folder| folder.join(ScoredAnswer::FOLDERS[0]).is_dir());
        self.solved = folder.filter(|_| self.documents.is_none()).map(|folder| (folder, KeptIds::new()));
    }

    /// Writes a sample under this id.
    pub fn add(&mut self, mut sample: Sample, id: String) -> anyhow::Result<()> {
        if let Some((_, kept)) = &mut self.solved {
            let new_id = if sample.id == id { None } else { Some(id.as_str().into()) };
            kept.insert(hash(&[&sample.id]), new_id);
        }
        sample.id = id;
        if self.layout.has_difficulty {
            sample.difficulty.get_or_insert(Difficulty { attempts: 0, pass_rate: None, model: String::new() });
        } else {
            sample.difficulty = None;
        }

        if let Some(file) = &mut self.episodes {
            return Ok(writeln!(file, "{}", episodes::episode_row(&sample))?);
        }

        // The writer of the training split is at index 0, and that of the validation split at 1.
        let split = usize::from(sample.is_for_validation);
        if let Some(documents) = &mut self.documents {
            return documents[split].add(Document::of(&sample));
        }

        if let [Cow::Owned(prompt), _] = stored_texts(&sample, self.layout) {
            sample.prompt = prompt;
        }
        self.samples[split].add(sample)
    }

    /// Copies the rows of the current input that belong to its kept samples.
    pub(crate) fn add_answers(&mut self, counts: &mut SelectionCounts) -> anyhow::Result<()> {
        let Some((folder, kept)) = self.solved.take() else { return Ok(()) };
        counts.sft_rows += copy(&folder, &kept, &mut self.demonstrations, |row| &mut row.id)?;
        counts.dpo_rows += copy(&folder, &kept, &mut self.preferences, |row| &mut row.id)?;
        counts.transcripts += copy(&folder, &kept, &mut self.transcripts, |row| &mut row.id)?;
        counts.answers += copy(&folder, &kept, &mut self.answers, |row| &mut row.id)?;
        Ok(())
    }

    /// Completes the last files.
    pub fn finish(mut self) -> anyhow::Result<()> {
        if let Some(file) = self.episodes.take() {
            file.into_inner().map_err(std::io::Error::from)?.sync_all()?;
        }
        self.documents.iter_mut().flatten().try_for_each(SplitWriter::finish)?;
        self.samples.iter_mut().try_for_each(SplitWriter::finish)?;
        self.demonstrations.iter_mut().try_for_each(SplitWriter::finish)?;
        self.preferences.iter_mut().try_for_each(SplitWriter::finish)?;
        self.transcripts.iter_mut().try_for_each(SplitWriter::finish)?;
        self.answers.iter_mut().try_for_each(SplitWriter::finish)
    }
}

/// Copies the rows of one table that belong to kept samples, with their new ids. Returns the number of these rows.
fn copy<R: Row + 'static>(
    from: &Path,
    kept: &KeptIds,
    splits: &mut [SplitWriter<R>],
    id_of: fn(&mut R) -> &mut String,
) -> anyhow::Result<u64> {
    let mut count = 0;
    for (folder, writer) in R::FOLDERS.iter().zip(splits) {
        for (_, shard_file) in numbered_files(&from.join(folder), &["parquet", "jsonl"])? {
            for row in read::rows::<R>(&shard_file) {
                let mut row = row?;
                let id = id_of(&mut row);
                let Some(new_id) = kept.get(&hash(&[id])) else { continue };
                if let Some(new_id) = new_id {
                    *id = new_id.to_string();
                }
                writer.add(row)?;
                count += 1;
            }
        }
    }
    Ok(count)
}
