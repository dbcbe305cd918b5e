//! Passes the samples of all inputs through the conditions and limits, and gives those that are left their sets.
//!
//! The conditions in `screening` run on all cores. The limits, such as `--max-per-function`, depend on the samples that
//! were kept before, so they see the samples in order.

use std::collections::{HashMap, HashSet};

use dataset::input::Dataset;
use records::Sample;
use runtime::{error::Failure, parallel, progress::ProgressDisplay};

use crate::{
    copies::Copies,
    counts::{Removal, SelectionCounts},
    division::Division,
    hashes::hash,
    ids::{ContentHashes, TakenIds},
    lengths::Lengths,
    pass_rates::PassRates,
    screening::{ScreenedSample, Screening},
    screens::{Objection, Screens},
    settings::SelectSettings,
    sources,
    twins::TwinLimit,
};

/// A thread takes this many samples at once. To hand over each one would take as long as to screen it.
const SAMPLES_PER_JOB: usize = 16;

/// A sample that has passed the conditions and limits.
pub(crate) struct Candidate {
    /// Its position among the samples of all inputs.
    pub row: u64,
    pub sample: Sample,
    /// Its id in the output.
    pub id: String,
    /// The position of its set.
    pub set: u8,
    /// See [`Lengths`].
    pub length: u32,
}

/// A selection in progress.
pub(crate) struct Selector<'a> {
    screening: Screening<'a>,

    ids: TakenIds,
    copies: Copies,
    twin_limit: TwinLimit,
    division: Division,
    /// The number of kept samples for each key of a function. It is filled only with `--max-per-function`.
    kept_per_function: HashMap<u64, u32>,
    /// The hashes of the programs that have a document.
    documented: HashSet<u64>,

    repeated: Removal,
    over_function_limit: Removal,
    documented_before: Removal,
    counts: SelectionCounts,
    progress: ProgressDisplay,
}

impl<'a> Selector<'a> {
    pub fn new(
        inputs: &'a [Dataset],
        settings: &'a SelectSettings,
        screens: &'a Screens,
        lengths: &'a Lengths,
        pass_rates: Option<&'a PassRates>,
    ) -> Self {
        let mut counts = SelectionCounts::default();
        counts.removed = screens.steps();

        Self {
            screening: Screening { inputs, settings, screens, lengths, pass_rates },
            ids: TakenIds::default(),
            copies: Copies::default(),
            twin_limit: TwinLimit::new(settings.max_per_behaviour),
            division: Division::new(settings),
            kept_per_function: HashMap::new(),
            documented: HashSet::new(),
            repeated: Removal::new("the same as an earlier sample"),
            over_function_limit: Removal::new("--max-per-function"),
            documented_before: Removal::new("--format text: the function has a document already"),
            counts,
            progress: ProgressDisplay::start("samples"),
        }
    }

    /// Selects from the input at this position, and passes the samples that are left to `take`.
    pub fn read_input(
        &mut self,
        position: usize,
        mut take: impl FnMut(Candidate) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let screening = self.screening;
        let input = &screening.inputs[position];
        let mut samples = input.samples();
        let items_before = self.counts.items;

        parallel::for_each_in_order(
            || Some(Vec::from_iter(samples.by_ref().take(SAMPLES_PER_JOB))).filter(|job| !job.is_empty()),
            |job| Vec::from_iter(job.into_iter().map(|sample| screening.screen(sample?, position))),
            |job| job.into_iter().try_for_each(|screened| self.decide(screened?, position).map_or(Ok(()), &mut take)),
        )?;
        self.counts.inputs.push((sources::public_name(&input.path), self.counts.items - items_before));
        Ok(())
    }

    /// Keeps a sample, or counts it for the first condition or limit that removes it.
    fn decide(&mut self, screened: Result<ScreenedSample, Objection>, position: usize) -> Option<Candidate> {
        let row = self.counts.items;
        self.counts.items += 1;
        if self.counts.items.is_multiple_of(256) {
            let kept: u64 = self.division.sizes().iter().sum();
            self.progress.update(self.counts.items, None, format!("{kept} kept so far"));
        }

        let ScreenedSample { sample, length, content, function_keys, mut ties } = screened
            .inspect_err(|objection| self.counts.removed[objection.step].add(objection.is_for_empty_value))
            .ok()?;
        let id = self.id_within_limits(&sample, content, &function_keys, position)?;

        if !ties.is_empty() {
            ties.push(hash(&["id", Sample::function_id_of(&id)]));
        }
        let set = self.division.set_of(&id, &ties)?;

        self.ids.take(&id, content);
        self.note_for_limits(&sample, function_keys, position);
        Some(Candidate { row, sample, id, set, length })
    }

    /// Returns the id under which a sample can be kept, or `None` if a limit removes it.
    fn id_within_limits(
        &mut self,
        sample: &Sample,
        content: ContentHashes,
        function_keys: &[u64],
        position: usize,
    ) -> Option<String> {
        if function_keys.iter().any(|key| self.copies.is_copy(*key, position, sample)) {
            self.copies.count_removed();
            return None;
        }
        let Some(id) = self.ids.free_id(sample, content) else {
            self.repeated.rows += 1;
            let has_answers = sample.difficulty.as_ref().is_some_and(|difficulty| difficulty.attempts > 0);
            self.counts.repeated_with_answers += u64::from(has_answers);
            return None;
        };
        if self.has_reached_function_limit(function_keys) {
            self.over_function_limit.rows += 1;
            return None;
        }
        if self.screening.settings.writes_documents() && !self.documented.insert(hash(&[&sample.code])) {
            self.documented_before.rows += 1;
            return None;
        }

        // `twin_limit` caps the number of samples whose functions have the same results. It keeps its own count of
        // removed samples.
        self.twin_limit.try_admit(sample).then_some(id)
    }

    fn has_reached_function_limit(&self, function_keys: &[u64]) -> bool {
        let Some(limit) = self.screening.settings.max_per_function else { return false };
        function_keys.iter().filter_map(|key| self.kept_per_function.get(key)).any(|kept| *kept >= limit.get())
    }

    /// Notes a kept sample for the limits on later samples.
    fn note_for_limits(&mut self, sample: &Sample, function_keys: Vec<u64>, position: usize) {
        for key in function_keys {
            if self.screening.settings.max_per_function.is_some() {
                *self.kept_per_function.entry(key).or_default() += 1;
            }
            self.copies.keep(key, position, sample);
        }
    }

    /// Returns for each set the counts of what was read and removed.
    pub fn finish(mut self) -> Vec<SelectionCounts> {
        let has_rows = |removal: &Removal| removal.rows > 0;
        self.counts.removed.retain(|removal| has_rows(removal) || !removal.is_hidden_at_zero);

        let removals = [self.repeated, self.copies.step(), self.over_function_limit, self.documented_before];
        self.counts.removed.extend(removals.into_iter().filter(has_rows));
        self.counts.removed.extend(self.twin_limit.step());
        self.counts.removed.extend(Some(self.division.tied_to_several.clone()).filter(has_rows));

        let total: u64 = self.division.sizes().iter().sum();
        let counts_of_set = |size: &u64| {
            let mut counts = self.counts.clone();
            let in_other_sets = Removal { rows: total - size, ..Removal::new("--sets: it is in another set") };
            counts.removed.extend(Some(in_other_sets).filter(has_rows));
            counts
        };
        self.division.sizes().iter().map(counts_of_set).collect()
    }
}
