//! Writes the samples that are kept, and what `solve` has written about them.

use std::{
    collections::HashMap,
    fs::File,
    io::{BufWriter, Write},
    path::{Path, PathBuf},
};

use dataset::{
    input::Dataset,
    output::{
        Format, Layout, PartWriter,
        answers::{Demonstration, Preference, ScoredAnswer, Transcript},
        episodes, read,
        rows::Row,
    },
};
use records::{Difficulty, Sample};
use runtime::output_folder::numbered_files;

use crate::{Counts, hashes::hash};

/// So a folder of 10,000 files holds 100 million samples.
const PART_ROWS: u64 = 10_000;

/// The parts in one folder.
struct Parts<R> {
    folder: PathBuf,
    layout: Layout,
    writer: Option<PartWriter<R>>,
    rows: u64,
}

impl<R: Row> Parts<R> {
    /// One for each split of the table.
    fn of_splits(out: &Path, layout: Layout) -> Vec<Self> {
        R::FOLDERS.iter().map(|folder| Self { folder: out.join(folder), layout, writer: None, rows: 0 }).collect()
    }

    fn add(&mut self, row: R) -> anyhow::Result<()> {
        let writer = match &mut self.writer {
            Some(writer) => writer,
            none => none.insert(PartWriter::new(&self.folder, self.rows / PART_ROWS, self.layout)?),
        };
        writer.add(row)?;
        self.rows += 1;
        if self.rows.is_multiple_of(PART_ROWS) { self.finish() } else { Ok(()) }
    }

    fn finish(&mut self) -> anyhow::Result<()> {
        self.writer.take().map_or(Ok(()), PartWriter::finish)
    }
}

/// For the hash of the id of each kept sample, its new id if it has one.
type KeptIds = HashMap<u64, Option<Box<str>>>;

/// All tables of the output.
pub struct Output {
    layout: Layout,
    samples: Vec<Parts<Sample>>,
    demonstrations: Vec<Parts<Demonstration>>,
    preferences: Vec<Parts<Preference>>,
    transcripts: Vec<Parts<Transcript>>,
    answers: Vec<Parts<ScoredAnswer>>,
    /// The rows of episodes go into one file, in place of `samples`.
    episodes: Option<BufWriter<File>>,
    /// The folder of the current input, if it has answers.
    solved: Option<(PathBuf, KeptIds)>,
}

impl Output {
    /// Begins the tables in the folder `out`.
    pub fn new(out: &Path, layout: Layout, has_episodes: bool) -> anyhow::Result<Self> {
        let plain = if layout.format == Format::Parquet { Format::Parquet } else { Format::Jsonl }.into();
        Ok(Self {
            layout,
            episodes: has_episodes.then(|| File::create(out.join(episodes::FILE))).transpose()?.map(BufWriter::new),
            samples: Parts::of_splits(out, layout),
            demonstrations: Parts::of_splits(out, plain),
            preferences: Parts::of_splits(out, plain),
            transcripts: Parts::of_splits(out, plain),
            answers: Parts::of_splits(out, plain),
            solved: None,
        })
    }

    pub(crate) fn begin_input(&mut self, input: &Dataset) {
        let folder = input.folder.clone().filter(|folder| folder.join(ScoredAnswer::FOLDERS[0]).is_dir());
        self.solved = folder.map(|folder| (folder, KeptIds::new()));
    }

    /// Writes a sample under this id.
    pub fn add(&mut self, mut sample: Sample, id: String, is_for_validation: bool) -> anyhow::Result<()> {
        if let Some((_, kept)) = &mut self.solved {
            kept.insert(hash(&[&sample.id]), (sample.id != id).then(|| id.as_str().into()));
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
        // Messages have lost their last line break, and a plain prompt needs it before the completion.
        if self.layout.format != Format::Reference && !sample.prompt.ends_with('\n') {
            sample.prompt.push('\n');
        }
        self.samples[usize::from(is_for_validation)].add(sample)
    }

    /// Copies the rows of the current input that belong to its kept samples.
    pub(crate) fn add_answers(&mut self, counts: &mut Counts) -> anyhow::Result<()> {
        let Some((folder, kept)) = self.solved.take() else { return Ok(()) };
        counts.sft_rows += copy(&folder, &kept, &mut self.demonstrations, |row| &mut row.id)?;
        counts.dpo_rows += copy(&folder, &kept, &mut self.preferences, |row| &mut row.id)?;
        counts.transcripts += copy(&folder, &kept, &mut self.transcripts, |row| &mut row.id)?;
        counts.answers += copy(&folder, &kept, &mut self.answers, |row| &mut row.id)?;
        Ok(())
    }

    /// Completes the last files.
    pub fn finish(mut self) -> anyhow::Result<()> {
        self.episodes.take().map(|file| file.into_inner()?.sync_all()).transpose()?;
        self.samples.iter_mut().try_for_each(Parts::finish)?;
        self.demonstrations.iter_mut().try_for_each(Parts::finish)?;
        self.preferences.iter_mut().try_for_each(Parts::finish)?;
        self.transcripts.iter_mut().try_for_each(Parts::finish)?;
        self.answers.iter_mut().try_for_each(Parts::finish)
    }
}

fn copy<R: Row + 'static>(
    from: &Path,
    kept: &KeptIds,
    splits: &mut [Parts<R>],
    id_of: fn(&mut R) -> &mut String,
) -> anyhow::Result<u64> {
    let mut count = 0;
    for (folder, parts) in R::FOLDERS.iter().zip(splits) {
        for (_, part) in numbered_files(&from.join(folder), &["parquet", "jsonl"])? {
            for row in read::rows::<R>(&part) {
                let mut row = row?;
                let id = id_of(&mut row);
                let Some(new_id) = kept.get(&hash(&[id])) else { continue };
                new_id.iter().for_each(|new_id| *id = new_id.to_string());
                parts.add(row)?;
                count += 1;
            }
        }
    }
    Ok(count)
}
