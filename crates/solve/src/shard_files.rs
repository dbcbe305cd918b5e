//! Writes the files that belong to one shard of the input: its samples, rejections, answers and rows for training.

use std::path::Path;

use dataset::output::{
    Format, Layout, ShardFileWriter,
    answers::{Demonstration, Preference, ScoredAnswer, Transcript},
    rows::Row,
};
use evaluate::scores::Scoreboard;
use records::{Rejection, Sample};
use serde::{Deserialize, Serialize};

use crate::{counts::SolveCounts, input::InputShard, solver::Solved};

/// A line of `parts.jsonl`.
#[derive(Default, Serialize, Deserialize)]
pub struct FinishedShard {
    #[serde(flatten)]
    pub counts: SolveCounts,
    #[serde(default, deserialize_with = "crate::compat::read_scoreboard")]
    pub scoreboard: Scoreboard,
}

/// The open files of one shard, and what has been written to them.
pub struct ShardFiles {
    samples: ShardFileWriter<Sample>,
    rejections: ShardFileWriter<Rejection>,
    answers: ShardFileWriter<ScoredAnswer>,
    demonstrations: ShardFileWriter<Demonstration>,
    preferences: ShardFileWriter<Preference>,
    transcripts: ShardFileWriter<Transcript>,
    pub counts: SolveCounts,
    pub scoreboard: Scoreboard,
}

/// Opens the file of a shard for one kind of row. If that kind has a folder for each split, the file has the shard's
/// number within its split. If it has only one folder, the file has the shard's position among all shards.
fn writer<R: Row>(folder: &Path, shard: &InputShard, layout: Layout) -> std::io::Result<ShardFileWriter<R>> {
    match R::FOLDERS {
        [only] => ShardFileWriter::new(&folder.join(only), shard.position, layout),
        splits => ShardFileWriter::new(
            &folder.join(splits[usize::from(shard.file.is_for_validation)]),
            shard.file.number,
            layout,
        ),
    }
}

impl ShardFiles {
    pub fn new(folder: &Path, layout: Layout, shard: &InputShard) -> std::io::Result<Self> {
        // Only the samples have the layout that the user chose. All other rows are plain Parquet or JSON Lines.
        let plain = if layout.format == Format::Parquet { Format::Parquet } else { Format::Jsonl }.into();

        Ok(Self {
            samples: writer(folder, shard, layout)?,
            rejections: writer(folder, shard, plain)?,
            answers: writer(folder, shard, plain)?,
            demonstrations: writer(folder, shard, plain)?,
            preferences: writer(folder, shard, plain)?,
            transcripts: writer(folder, shard, plain)?,
            counts: SolveCounts::default(),
            scoreboard: Scoreboard::default(),
        })
    }

    /// Writes all rows of a solved sample. With a `rejection`, that is written instead of the sample itself.
    pub fn add(&mut self, solved: Solved, rejection: Option<Rejection>) -> anyhow::Result<()> {
        let Solved { sample, answers, demonstrations, preferences, transcripts, mut counts, .. } = solved;
        counts.transcripts = transcripts.len() as u64;
        counts.sft_rows = demonstrations.len() as u64;
        counts.dpo_rows = preferences.len() as u64;
        counts.items = 1;
        counts.samples = u64::from(rejection.is_none());
        counts.rejected = u64::from(rejection.is_some());
        self.counts.add(&counts);

        answers.into_iter().try_for_each(|row| self.answers.add(row))?;
        demonstrations.into_iter().try_for_each(|row| self.demonstrations.add(row))?;
        preferences.into_iter().try_for_each(|row| self.preferences.add(row))?;
        transcripts.into_iter().try_for_each(|row| self.transcripts.add(row))?;
        match rejection {
            Some(rejection) => self.rejections.add(rejection),
            None => self.samples.add(sample),
        }
    }

    pub fn finish(self) -> anyhow::Result<FinishedShard> {
        self.samples.finish()?;
        self.rejections.finish()?;
        self.answers.finish()?;
        self.demonstrations.finish()?;
        self.preferences.finish()?;
        self.transcripts.finish()?;
        Ok(FinishedShard { counts: self.counts, scoreboard: self.scoreboard })
    }
}
