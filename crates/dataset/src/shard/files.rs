//! Writes the rows of a shard to their files, and counts them.

use anyhow::Context;
use records::{RawRejection, Rejection, Sample};

use super::{ClosedShard, Screen, Target, assembly::AssembledItem, summary::ShardSummary};
use crate::{
    output::{
        ShardFileWriter,
        rows::{REJECTED, TRAINING, VALIDATION},
    },
    stages::StageWriter,
};

/// The files of a shard while they are written.
pub(super) struct ShardFiles {
    function_counts: ShardSummary,
    collector_counts: ShardSummary,
    /// `None` unless the run keeps its complete records.
    stages: Option<StageWriter>,
    training: ShardFileWriter<Sample>,
    validation: ShardFileWriter<Sample>,
    rejections: ShardFileWriter<RawRejection>,
}

impl ShardFiles {
    pub fn new(Target { out, shard, layout, keep_stages }: Target<'_>) -> anyhow::Result<Self> {
        Ok(Self {
            function_counts: ShardSummary::default(),
            collector_counts: ShardSummary::default(),
            stages: if keep_stages { Some(StageWriter::new(out, shard)?) } else { None },
            training: ShardFileWriter::new(&out.join(TRAINING), shard, layout)?,
            validation: ShardFileWriter::new(&out.join(VALIDATION), shard, layout)?,
            rejections: ShardFileWriter::new(&out.join(REJECTED), shard, layout)?,
        })
    }

    /// The number of items that have been added.
    pub fn item_count(&self) -> usize {
        (self.function_counts.items + self.collector_counts.items) as usize
    }

    /// Adds an item that the collector has rejected. Neither `stages/` nor the screen gets such an item.
    pub fn add_collector_rejection(&mut self, rejection: RawRejection) -> anyhow::Result<()> {
        self.collector_counts.add_rejection(&rejection)?;
        self.rejections.add(rejection)
    }

    /// Adds the rows of an item, and tells the screen about them.
    pub fn add_item(&mut self, item: AssembledItem, screen: &mut impl Screen) -> anyhow::Result<()> {
        let AssembledItem { record, function, counts, rows } = item;

        match rows {
            Ok(samples) => {
                self.add_record(&record, &counts)?;
                if samples.iter().any(|sample| sample.is_for_validation) {
                    add_samples(&mut self.validation, VALIDATION, samples, screen)
                } else {
                    add_samples(&mut self.training, TRAINING, samples, screen)
                }
            }
            // The records of older runs also hold the collector's rejections, which then arrive as outcomes.
            Err(rejection) if function.is_none() && rejection.is_of_collector() => {
                self.add_collector_rejection(RawRejection::new(*rejection)?)
            }
            Err(rejection) => {
                self.add_record(&record, &counts)?;
                self.add_function_rejection(*rejection, screen)
            }
        }
    }

    pub fn close(self) -> anyhow::Result<ClosedShard> {
        let mut files = Vec::new();
        if let Some(stages) = self.stages {
            files.push(stages.close()?);
        }
        files.extend([self.training.close()?, self.validation.close()?, self.rejections.close()?]);

        Ok(ClosedShard { of_functions: self.function_counts, of_collector: self.collector_counts, files })
    }

    /// Keeps the complete record of a function, and adds its counts.
    fn add_record(&mut self, record: &str, counts: &ShardSummary) -> anyhow::Result<()> {
        if let Some(stages) = &mut self.stages {
            stages.add(record).context("writing to stages/")?;
        }
        self.function_counts.add(counts);
        Ok(())
    }

    fn add_function_rejection(&mut self, rejection: Rejection, screen: &mut impl Screen) -> anyhow::Result<()> {
        screen.written(REJECTED, Err(&rejection))?;

        let rejection = RawRejection::new(rejection)?;
        self.function_counts.add_rejection(&rejection)?;
        self.rejections.add(rejection)
    }
}

/// Adds the samples of one function to the shard file in `folder`.
fn add_samples(
    writer: &mut ShardFileWriter<Sample>,
    folder: &'static str,
    samples: Vec<Sample>,
    screen: &mut impl Screen,
) -> anyhow::Result<()> {
    screen.written(folder, Ok(&samples))?;
    samples.into_iter().try_for_each(|sample| writer.add(sample))
}
