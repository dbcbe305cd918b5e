//! Passes the samples of all inputs through the conditions and limits, and writes those that are kept.
//!
//! The conditions in `screens` run on all cores. The limits, such as `--max-per-function`, depend on the samples that
//! were kept before, so they see the samples in order.

use std::{collections::HashMap, path::Path};

use dataset::{
    input::Dataset,
    output::{Layout, credits::Credits},
};
use records::Sample;
use runtime::{error::Failure, parallel, progress::ProgressDisplay};

use crate::{
    copies::Copies,
    counts::{Removal, SelectionCounts},
    draw::Draw,
    hashes,
    ids::TakenIds,
    output::SelectionWriter,
    pass_rates::PassRates,
    repositories::RepositoryLimit,
    screens::{Objection, Screens},
    settings::SelectSettings,
    sources,
    twins::TwinLimit,
};

/// A sample with all that can be found out without looking at other samples.
struct ScreenedSample {
    sample: Sample,
    is_for_validation: bool,
    objection: Option<Objection>,
    /// The hashes that identify its function. Empty if no limit needs them.
    function_keys: Vec<u64>,
}

/// A selection in progress.
pub(crate) struct Selector<'a> {
    inputs: &'a [Dataset],
    settings: &'a SelectSettings,
    screens: &'a Screens,

    ids: TakenIds,
    copies: Copies,
    twin_limit: TwinLimit,
    repository_limit: RepositoryLimit,
    pub draw: Draw,
    /// The number of kept samples for each key of a function. It is filled only with `--max-per-function`.
    kept_per_function: HashMap<u64, u32>,

    repeated: Removal,
    over_function_limit: Removal,
    counts: SelectionCounts,
    credits: Credits,
    output: SelectionWriter,
    progress: ProgressDisplay,
}

impl<'a> Selector<'a> {
    pub fn new(
        inputs: &'a [Dataset],
        settings: &'a SelectSettings,
        screens: &'a Screens,
        draw: Draw,
        layout: Layout,
        out: &Path,
    ) -> Result<Self, Failure> {
        let mut counts = SelectionCounts::default();
        counts.removed = screens.steps();

        Ok(Self {
            inputs,
            settings,
            screens,
            ids: TakenIds::default(),
            copies: Copies::default(),
            twin_limit: TwinLimit::new(settings.max_per_behaviour),
            repository_limit: RepositoryLimit::new(settings.max_per_repository),
            draw,
            kept_per_function: HashMap::new(),
            repeated: Removal::new("the same as an earlier sample"),
            over_function_limit: Removal::new("--max-per-function"),
            counts,
            credits: Credits::default(),
            output: SelectionWriter::new(out, layout, inputs.iter().any(Dataset::has_episodes))?,
            progress: ProgressDisplay::start("samples"),
        })
    }

    /// Selects from the input at this position. Writes the kept samples, and then their answers.
    pub fn copy_input(&mut self, position: usize, pass_rates: Option<&PassRates>) -> Result<(), Failure> {
        let input = &self.inputs[position];
        let mut samples = input.samples();
        let items_before = self.counts.items;

        let screens = self.screens;
        let needs_keys = self.inputs.len() > 1 || self.settings.max_per_function.is_some();
        let screen = |row: Result<_, Failure>| {
            let (mut sample, is_for_validation) = row?;
            if let Some(rates) = pass_rates {
                rates.apply(&mut sample);
            }
            let function_keys = if needs_keys { hashes::duplicate_keys(&sample) } else { Vec::new() };
            let objection = screens.objection(&sample, is_for_validation, position)?;
            Ok(ScreenedSample { sample, is_for_validation, objection, function_keys })
        };

        self.output.begin_input(input);
        parallel::for_each_in_order(
            || samples.next(),
            screen,
            |screened: Result<_, Failure>| self.decide(screened?, position),
        )?;
        self.output.add_answers(&mut self.counts)?;
        self.counts.inputs.push((sources::public_name(&input.path), self.counts.items - items_before));
        Ok(())
    }

    /// Keeps a sample, or counts it for the first condition or limit that removes it.
    fn decide(&mut self, screened: ScreenedSample, position: usize) -> Result<(), Failure> {
        self.counts.items += 1;
        if self.counts.items.is_multiple_of(256) {
            self.progress.update(self.counts.items, None, format!("{} kept", self.counts.samples));
        }

        let ScreenedSample { sample, objection, function_keys, .. } = &screened;
        if let Some(objection) = objection {
            self.counts.removed[objection.step].add(objection.is_for_empty_value);
            return Ok(());
        }
        if function_keys.iter().any(|key| self.copies.is_copy(*key, position, sample)) {
            self.copies.count_removed();
            return Ok(());
        }
        let Some(id) = self.ids.free_id(sample) else {
            let is_for_empty_value = false;
            self.repeated.add(is_for_empty_value);
            let has_answers = sample.difficulty.as_ref().is_some_and(|difficulty| difficulty.attempts > 0);
            self.counts.repeated_with_answers += u64::from(has_answers);
            return Ok(());
        };
        if self.has_reached_function_limit(function_keys) {
            let is_for_empty_value = false;
            self.over_function_limit.add(is_for_empty_value);
            return Ok(());
        }
        // `twin_limit` caps the number of samples whose functions have the same results. It keeps its own count of
        // removed samples.
        if self.repository_limit.removes(sample) || !self.twin_limit.try_admit(sample) {
            return Ok(());
        }

        self.keep(screened, id, position)
    }

    fn has_reached_function_limit(&self, function_keys: &[u64]) -> bool {
        let Some(limit) = self.settings.max_per_function else { return false };
        function_keys.iter().filter_map(|key| self.kept_per_function.get(key)).any(|kept| *kept >= limit.get())
    }

    /// Notes a sample for the limits on later samples, and writes it under this id if it is drawn.
    fn keep(&mut self, screened: ScreenedSample, id: String, position: usize) -> Result<(), Failure> {
        let ScreenedSample { sample, is_for_validation, function_keys, .. } = screened;
        for key in function_keys {
            if self.settings.max_per_function.is_some() {
                *self.kept_per_function.entry(key).or_default() += 1;
            }
            self.copies.keep(key, position, &sample);
        }
        self.ids.take(&id, &sample);
        self.repository_limit.keep(&sample);
        if !self.draw.takes(&id) {
            return Ok(());
        }

        self.counts.add(&sample, &id, is_for_validation, self.inputs[position].identity.model.as_deref());
        self.credits.count(&sample);
        Ok(self.output.add(sample, id, is_for_validation)?)
    }

    /// Completes the files, and adds what the limits have removed to the counts.
    pub fn finish(mut self) -> Result<(SelectionCounts, Credits), Failure> {
        self.output.finish()?;

        let removals = [self.repeated, self.copies.step(), self.over_function_limit];
        self.counts.removed.extend(removals.into_iter().filter(|removal| removal.rows > 0));
        self.counts.without_repository = self.repository_limit.unknown;
        self.counts.removed.extend(self.repository_limit.step());
        self.counts.removed.extend(self.twin_limit.step());
        self.counts.removed.extend(self.draw.step());
        Ok((self.counts, self.credits))
    }
}
