//! The *corpus* is the input of a run, together with the settings for collecting it.
//!
//! A corpus gives only the items of its own part, and numbers them from 0.

use std::{
    fs::File,
    io::BufReader,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use collect::{CollectSettings, Collector, Division, Index, Inputs, Item, Share};
use records::SkippedRows;
use runtime::{error::Failure, format::VERSION, manifest::Identity};
use serde_json::json;
use tokio::sync::OnceCell;

use crate::{part::Part, sharding::PartNumbers};

/// How often the estimate of the number of items is updated.
const ESTIMATE_INTERVAL: Duration = Duration::from_millis(500);
/// How long a run that is ending waits for an estimate of its input's size. The input's server may be down, and the run
/// uploads its last results only afterwards.
const ESTIMATE_TIMEOUT: Duration = Duration::from_secs(30);

/// Items in the order of their numbers. Nothing comes after an error.
pub type Items = Box<dyn Iterator<Item = Result<Item, Failure>> + Send>;

/// The input of a run. It can be collected several times.
#[derive(Clone)]
pub struct Corpus {
    inputs: Inputs,
    settings: CollectSettings,
    part: Part,
    numbers: PartNumbers,
    /// The collector's index. It holds the functions that the collector has seen, and its checkpoints.
    pub index: Index,
    /// The folder for temporary files. It is the parent of the index's folder.
    pub(super) temp_folder: PathBuf,
    /// The collected items of this part, if the parts have divided the input files among them.
    share: Option<Share>,
    /// A file with a function on each line, which takes the place of the input.
    pub given_functions: Option<PathBuf>,
    /// The result of [`Self::estimate_from_sample`], once it has succeeded.
    estimate: Arc<OnceCell<u64>>,
}

/// Identifies this build by its version and the size of its executable. Another build may find other items, so it must
/// not use the checkpoints of this one.
pub fn collector_id() -> String {
    let bytes = std::env::current_exe().and_then(std::fs::metadata).map_or(0, |program| program.len());
    format!("{VERSION} {bytes}")
}

impl Corpus {
    /// Opens the index in `index_folder`, and prepares to collect the items of the part that `identity` names.
    pub fn open(
        inputs: Inputs,
        settings: CollectSettings,
        identity: &Identity,
        index_folder: &Path,
    ) -> anyhow::Result<Self> {
        let index_owner = format!("{} {}", collector_id(), json!(identity));
        Ok(Self {
            inputs,
            settings,
            index: Index::open(index_folder, &index_owner)?,
            part: Part::in_identity(identity),
            numbers: PartNumbers::of(identity),
            temp_folder: index_folder.parent().unwrap_or(index_folder).to_owned(),
            share: None,
            given_functions: None,
            estimate: Arc::default(),
        })
    }

    /// Collects this part's share of the input files. The corpus has only those items afterwards. `report_awaited` gets
    /// the numbers of the parts that this part waits for, and returns those that will never come. See
    /// [`Division::run`].
    pub fn divided(
        mut self,
        division: &Division,
        report_awaited: impl Fn(&[u32]) -> Result<Vec<u32>, Failure>,
    ) -> Result<Self, Failure> {
        let inputs = self.inputs.clone();
        self.share = Some(division.run(inputs, &self.settings, &self.index, report_awaited)?);
        Ok(self)
    }

    /// Calls [`Division::prepare`] for this input.
    pub fn prepare(self, division: &Division) -> Result<Vec<u32>, Failure> {
        division.prepare(self.inputs, &self.settings, &self.index)
    }

    /// Returns the input rows that the collector has skipped so far without making items of them.
    pub fn skipped_rows(&self) -> SkippedRows {
        match &self.share {
            Some(share) => share.skipped,
            None => self.index.progress().skipped,
        }
    }

    /// Whether `--max-functions` has stopped the collector.
    pub fn has_reached_max_functions(&self) -> bool {
        self.index.progress().is_at_limit
    }

    /// Estimates how many items the part would have without a limit. `excluded` is the number of items that `--exclude`
    /// skips in the whole run. Returns 0 if there is no estimate.
    ///
    /// The result does not depend on the collector's progress, so it is the same after a restart.
    pub async fn items_without_limit(&self, excluded: u64) -> u64 {
        // A retry gets a list of functions, and has no input files to estimate.
        if self.given_functions.is_some() {
            return 0;
        }

        let Ok(Some(estimate)) = tokio::time::timeout(ESTIMATE_TIMEOUT, self.estimate_from_sample()).await else {
            tracing::warn!("the size of the input cannot be estimated, so it is unknown how much of it is left");
            return 0;
        };

        let items_of_run = estimate.saturating_sub(excluded);
        if self.share.is_some() { items_of_run / self.part.count } else { self.numbers.items_before(items_of_run) }
    }

    /// Collects all items of the part.
    pub(super) fn all_items(&self) -> Result<Items, Failure> {
        let (_first_index, items) = self.items_near(0)?;
        Ok(items)
    }

    /// Collects the items of the part, starting at the collector's last checkpoint at or before item number `index`.
    ///
    /// Returns the number of the first item, and the items.
    pub fn items_near(&self, index: u64) -> Result<(u64, Items), Failure> {
        if let Some(share) = &self.share {
            let (first_index, items) = share.items_near(index);
            return Ok((first_index, Box::new(items)));
        }

        if let Some(file) = &self.given_functions {
            let functions = serde_json::Deserializer::from_reader(BufReader::new(File::open(file)?)).into_iter();
            let items = functions.zip(0..).map(|(function, index)| Ok(Item { index, outcome: Ok(function?) }));
            return Ok((0, Box::new(items)));
        }

        let numbers = self.numbers.clone();
        let collector = self.items_of_all_parts_near(numbers.in_run(index))?;
        let first_index = numbers.items_before(collector.next_index());

        let items_of_part = collector.filter(move |result| match result {
            Ok(item) => numbers.has(item.index),
            // An error belongs to no part, and must reach the caller.
            Err(_) => true,
        });
        let renumbered = items_of_part.zip(first_index..).map(|(item, index)| Ok(Item { index, ..item? }));
        Ok((first_index, Box::new(renumbered)))
    }

    /// Works like [`Self::items_near`], but gives the items of all parts, with their numbers in the whole run.
    pub(crate) fn items_of_all_parts_near(&self, index_in_run: u64) -> Result<Collector, Failure> {
        Collector::resume(self.inputs.clone(), &self.settings, self.index.clone(), index_in_run)
    }

    /// Keeps calling `show` with an estimate of the number of this part's items.
    pub async fn keep_estimating(&self, show: impl Fn(u64)) -> ! {
        // A short run needs no estimate, and should not read a sample of the input for one.
        tokio::time::sleep(ESTIMATE_INTERVAL).await;
        let estimate_from_sample = self.estimate_from_sample().await.unwrap_or(0);

        loop {
            show(self.expected_items(estimate_from_sample));
            tokio::time::sleep(ESTIMATE_INTERVAL).await;
        }
    }

    /// Estimates the number of items in the whole input by reading a few of its files. Later calls reuse the result.
    async fn estimate_from_sample(&self) -> Option<u64> {
        // The sample ignores `--max-functions`, because `expected_items` applies that limit more accurately, with the
        // collector's real counts.
        let settings = CollectSettings { max_functions: None, ..self.settings.clone() };
        let inputs = self.inputs.clone();

        let sample = async || {
            let sampling = tokio::task::spawn_blocking(move || collect::items_beyond(0, &inputs, &settings));
            sampling.await.ok().flatten().ok_or(())
        };
        self.estimate.get_or_try_init(sample).await.ok().copied()
    }

    /// Estimates the items of this part from what has been collected so far, or else from `estimate_from_sample`.
    fn expected_items(&self, estimate_from_sample: u64) -> u64 {
        if let Some(share) = &self.share {
            return share.item_count();
        }

        let items_of_run = self.index.progress().expected_items(estimate_from_sample, self.settings.max_functions);
        items_of_run / self.part.count
    }
}
