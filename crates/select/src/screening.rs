//! Finds out all about a sample that does not depend on other samples. This runs on all cores.

use dataset::input::Dataset;
use records::Sample;
use runtime::error::Failure;

use crate::{
    hashes,
    ids::ContentHashes,
    lengths::Lengths,
    pass_rates::PassRates,
    screens::{Objection, Screens},
    settings::SelectSettings,
    twins::SampleKeys,
};

/// A sample that meets the conditions, with all that can be found out without looking at other samples.
pub(crate) struct ScreenedSample {
    pub sample: Sample,
    pub length: u32,
    pub content: ContentHashes,
    /// The hashes that identify its function. Empty if no limit needs them.
    pub function_keys: Vec<u64>,
    /// See [`crate::division`]. Empty without `--sets`.
    pub ties: Vec<u64>,
}

/// What the threads need to screen the samples.
#[derive(Clone, Copy)]
pub(crate) struct Screening<'a> {
    pub inputs: &'a [Dataset],
    pub settings: &'a SelectSettings,
    pub screens: &'a Screens,
    pub lengths: &'a Lengths,
    pub pass_rates: Option<&'a PassRates>,
}

impl Screening<'_> {
    /// `position` is that of the sample's input.
    pub fn screen(self, mut sample: Sample, position: usize) -> Result<Result<ScreenedSample, Objection>, Failure> {
        let Self { inputs, settings, screens, lengths, pass_rates } = self;
        pass_rates.inspect(|rates| rates.apply(&mut sample));

        // Counting tokens is slow, so it comes after the conditions unless one needs it.
        let early_length = screens.read("tokens").then(|| lengths.measure(&mut sample)).transpose()?;
        if let Some(objection) = screens.objection(&sample, position)? {
            return Ok(Err(objection));
        }
        let length = early_length.map_or_else(|| lengths.measure(&mut sample), Ok)?;

        let needs_keys = inputs.len() > 1 || settings.max_per_function.is_some();
        let function_keys = if needs_keys { hashes::duplicate_keys(&sample) } else { Vec::new() };
        let mut ties = if settings.sets.is_some() { SampleKeys::of(&sample).ties() } else { Vec::new() };
        if settings.by_repository {
            ties.extend(hashes::repository_of(&sample));
        }
        Ok(Ok(ScreenedSample { content: ContentHashes::of(&sample), sample, length, function_keys, ties }))
    }
}
