//! Makes datasets from others, without a model: `case2code select`.
//!
//! An input is a dataset to select from. The samples pass through one at a time. Memory holds only hashes.
//!
//! 1. `screens` says whether a sample meets the conditions. `twins` recognises the samples of other datasets, and `unfit` those
//!    with secrets. `screening` runs these checks.
//! 2. `selector` applies the limits that depend on earlier samples. `ids` removes repeated samples, and renames those
//!    whose id is taken.
//! 3. `division` gives each sample its set. Without `--sets`, there is one.
//! 4. `draw` chooses among the samples of each set at random. The inputs are then read a second time.
//! 5. `set` counts the samples of one set, with their `lengths`. `output` writes them, and the answers that belong to them.
//! 6. [`pages`] writes the report and the dataset card from the [`SelectionCounts`] and the [`sources`].
//!    `summary` prints the counts.

mod compat;
mod copies;
mod counts;
mod division;
mod draw;
mod hashes;
mod ids;
mod lengths;
mod output;
pub mod pages;
mod pass_rates;
mod screening;
mod screens;
mod selector;
mod set;
mod settings;
mod shares;
pub mod sources;
mod summary;
mod twins;
mod unfit;

use std::path::Path;

pub use counts::{Removal, SelectionCounts};
use dataset::input::Dataset;
use runtime::{error::Failure, progress::ProgressDisplay};
pub use settings::SelectSettings;

use crate::{draw::Draw, lengths::Lengths, pass_rates::PassRates, screens::Screens, selector::Selector, set::Sets};

/// Writes the samples of `inputs` that meet the settings to `out`, unless that is done already, and prints a summary.
///
/// # Errors
/// A setting is not valid, a task has too few samples for its share, or `out` holds something else.
pub fn select(inputs: &[Dataset], settings: &SelectSettings, out: &Path) -> Result<(), Failure> {
    let layout = settings.layout(inputs)?;
    let lengths = Lengths::new(inputs, settings, layout)?;
    let identity = settings.identity(inputs, layout, lengths.tokenizer_hash())?;
    let screens = Screens::new(inputs, settings, layout)?;
    let pass_rates = PassRates::read(&settings.pass_rates)?;

    let mut sets = Sets::open(inputs, settings, &identity, layout, out)?;
    if sets.are_complete() {
        return Ok(());
    }

    let mut selector = Selector::new(inputs, settings, &screens, &lengths, pass_rates.as_ref());
    let mut removals = Vec::new();
    if settings.draws() {
        let mut draw = Draw::new(settings);
        for position in 0..inputs.len() {
            selector.read_input(position, |candidate| {
                draw.add(&candidate);
                Ok(())
            })?;
        }

        removals = draw.choose()?;
        write_drawn(inputs, pass_rates.as_ref(), draw, &mut sets)?;
    } else {
        for position in 0..inputs.len() {
            sets.write_input(position, |sets| selector.read_input(position, |candidate| sets.add(candidate)))?;
        }
    }

    let counts = selector.finish();
    sets.finish(counts, &removals)
}

/// Reads the inputs a second time, and writes the samples that the draw has chosen.
fn write_drawn(inputs: &[Dataset], pass_rates: Option<&PassRates>, draw: Draw, sets: &mut Sets) -> Result<(), Failure> {
    let mut winners = draw.into_winners();
    let mut progress = ProgressDisplay::start("samples");
    let mut row = 0;

    for (position, input) in inputs.iter().enumerate() {
        sets.write_input(position, |sets| {
            for sample in input.samples() {
                if let Some(mut candidate) = winners.take(row, sample?) {
                    pass_rates.inspect(|rates| rates.apply(&mut candidate.sample));
                    sets.add(candidate)?;
                }

                row += 1;
                if row.is_multiple_of(256) {
                    progress.update(row, None, "writing those that are drawn".into());
                }
            }
            Ok(())
        })?;
    }
    Ok(())
}
