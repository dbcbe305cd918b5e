//! Makes a dataset from others, without a model: `case2code select`.
//!
//! An input is a dataset to select from. The samples pass through one at a time. Memory holds only hashes.
//!
//! 1. `screens` says whether a sample meets the conditions. `twins` recognises the samples of other datasets.
//! 2. `ids` removes repeated samples, and renames those whose id is taken.
//! 3. `selector` applies the limits that depend on earlier samples, such as that on `repositories`, and then the `draw`.
//!    `output` writes the samples, and the answers that belong to them.
//! 4. [`pages`] writes the report and the dataset card from the [`SelectionCounts`] and the [`sources`].
//!    `summary` prints the counts.

mod compat;
mod copies;
mod counts;
mod draw;
mod hashes;
mod ids;
mod output;
pub mod pages;
mod pass_rates;
mod repositories;
mod screens;
mod selector;
mod settings;
pub mod sources;
mod summary;
mod twins;

use std::path::Path;

pub use counts::{Removal, SelectionCounts};
use dataset::input::Dataset;
use runtime::{
    error::Failure,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
};
pub use settings::SelectSettings;

use crate::{draw::Draw, pass_rates::PassRates, screens::Screens, selector::Selector};

/// Writes the samples of `inputs` that meet the settings to `out`, unless that is done already, and prints a summary.
///
/// # Errors
/// A condition is not valid, or `out` holds something else.
pub fn select(inputs: &[Dataset], settings: &SelectSettings, out: &Path) -> Result<(), Failure> {
    let layout = settings.layout(inputs)?;
    let identity = settings.identity(inputs, layout)?;
    let screens = Screens::new(inputs, settings, layout)?;
    let pass_rates = PassRates::read(&settings.pass_rates)?;

    let folder = OutputFolder::open(out, Command::Select)?;
    let identity = identity.continuing(folder.saved_identity())?;
    let is_older = folder.saved_identity().is_some_and(compat::predates_sources);
    let identity = if is_older { identity } else { sources::publishable(&identity, inputs)? };
    let layout = layout.for_run(&identity);

    // A missing setting is not compared, so some are checked apart. An older selection has no `sample`, and the
    // optional limits are stored only if they are set.
    let adds_sampling = is_older && settings.sample.is_some();
    let caps_of =
        |identity: &Identity| settings.optional_limits().map(|(name, _)| identity.settings().contains_key(name));
    let adds_or_removes_cap = folder.saved_identity().is_some_and(|saved| caps_of(saved) != caps_of(&identity));
    if adds_sampling || adds_or_removes_cap || folder.ensure_continues(&identity).is_err() {
        return Err(Failure::Usage(format!(
            "--out {}: it holds a selection from other inputs or with other settings; delete it, or choose another folder",
            out.display()
        )));
    }
    let Some(folder) = folder.resume(&identity)? else { return Ok(()) };
    folder.begin(&identity)?;

    let pass = |draw: Draw| {
        let mut selector = Selector::new(inputs, settings, &screens, draw, layout, out)?;
        for position in 0..inputs.len() {
            selector.copy_input(position, pass_rates.as_ref())?;
        }
        Ok::<_, Failure>(selector)
    };
    let draw = match settings.max_samples {
        Some(wanted) => pass(Draw::first_pass(wanted.get()))?.draw.second_pass(),
        None => Draw::of_all(),
    };
    let (counts, credits) = pass(draw)?.finish()?;

    let run = Manifest::new(identity, counts);
    folder.finish(&run, &pages::report(&run, out)?, &pages::card(&run, inputs, &credits, layout, out)?)?;
    summary::print(&run.counts, inputs, settings, out);
    Ok(())
}
