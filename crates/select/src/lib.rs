//! Makes a dataset from others, without a model: `case2code select`.
//!
//! The samples pass through one at a time. Memory holds only hashes.
//!
//! 1. `screens` says whether a sample meets the conditions. `twins` recognises the samples of other datasets.
//! 2. `ids` removes repeated samples, and renames those whose id is taken.
//! 3. `output` writes the samples, and the answers that belong to them.
//! 4. [`pages`] writes the report and the dataset card from the [`Counts`] and the [`sources`].

mod copies;
mod counts;
mod hashes;
mod ids;
mod output;
pub mod pages;
mod pass_rates;
mod screens;
mod settings;
pub mod sources;
mod twins;

use std::{collections::HashMap, path::Path};

pub use counts::{Counts, Step};
use dataset::{
    input::Dataset,
    output::{Layout, credits::Credits},
};
use runtime::{
    error::Failure,
    manifest::Manifest,
    output_folder::{Command, OutputFolder},
    parallel,
    progress::Progress,
};
pub use settings::SelectSettings;

use crate::{ids::Ids, output::Output, pass_rates::PassRates, screens::Screens, twins::TwinLimit};

/// Writes the samples of `inputs` that meet the settings to `out`. Returns `None` if that is done already.
///
/// # Errors
/// A condition is not valid, or `out` holds something else.
pub fn select(inputs: &[Dataset], settings: &SelectSettings, out: &Path) -> Result<Option<Counts>, Failure> {
    let layout = settings.layout(inputs)?;
    let identity = settings.identity(inputs, layout)?;
    let screens = Screens::new(inputs, settings, layout)?;
    let pass_rates = PassRates::read(&settings.pass_rates)?;
    let folder = OutputFolder::open(out, Command::Select)?;
    let identity = identity.continuing(folder.saved_identity())?;
    // Up to 0.8.0, a selection has stored the paths of its inputs, and had no --sample.
    let is_older = folder.saved_identity().is_some_and(|saved| !saved.settings().contains_key(sources::KEY));
    let identity = if is_older { identity } else { sources::publishable(&identity, inputs)? };
    let layout = layout.for_run(&identity);
    let is_taken = || {
        Failure::Usage(format!(
            "--out {}: it holds a selection from other inputs or with other settings; delete it, or choose another folder",
            out.display()
        ))
    };
    if is_older && settings.sample.is_some() || folder.ensure_continues(&identity).is_err() {
        return Err(is_taken());
    }
    let Some(folder) = folder.resume(&identity)? else { return Ok(None) };
    folder.begin(&identity)?;
    let (counts, credits) = copy(inputs, (&screens, pass_rates.as_ref()), settings, layout, out)?;
    let run = Manifest::new(identity, counts);
    folder.finish(&run, &pages::report(&run, out)?, &pages::card(&run, inputs, &credits, layout, out)?)?;
    Ok(Some(run.counts))
}

fn copy(
    inputs: &[Dataset],
    (screens, pass_rates): (&Screens, Option<&PassRates>),
    settings: &SelectSettings,
    layout: Layout,
    out: &Path,
) -> Result<(Counts, Credits), Failure> {
    let mut credits = Credits::default();
    let mut counts = Counts::default();
    counts.removed = screens.steps();
    let (mut repeated, mut limit) =
        (Step::new("the same as an earlier sample"), TwinLimit::new(settings.max_per_behaviour));
    let (mut ids, mut output, mut progress) = (
        Ids::default(),
        Output::new(out, layout, inputs.iter().any(Dataset::has_episodes))?,
        Progress::start("samples"),
    );
    let (mut per_function, mut capped) = (HashMap::<u64, u32>::new(), Step::new("--max-per-function"));
    let mut copies = copies::Copies::default();
    for (position, input) in inputs.iter().enumerate() {
        let (mut samples, before) = (input.samples(), counts.items);
        let screen = |sample: Result<_, Failure>| {
            let (mut sample, is_for_validation) = sample?;
            pass_rates.inspect(|rates| rates.apply(&mut sample));
            let needs_keys = inputs.len() > 1 || settings.max_per_function.is_some();
            let keys = if needs_keys { hashes::duplicate_keys(&sample) } else { Vec::new() };
            Ok((screens.objection(&sample, is_for_validation, position)?, keys, sample, is_for_validation))
        };
        output.begin_input(input);
        parallel::for_each_in_order(
            || samples.next(),
            screen,
            |screened: Result<_, Failure>| {
                let (objection, keys, sample, is_for_validation) = screened?;
                counts.items += 1;
                if counts.items.is_multiple_of(256) {
                    progress.update(counts.items, None, format!("{} kept", counts.samples));
                }
                if let Some(objection) = objection {
                    counts.removed[objection.step].add(objection.is_for_empty_value);
                } else if keys.iter().any(|key| copies.removes(*key, position, &sample)) {
                    return Ok(());
                } else if let Some(id) = ids.free_id(&sample) {
                    let cap = settings.max_per_function.map(|cap| cap.get());
                    if cap.is_some_and(|cap| keys.iter().any(|key| per_function.get(key) >= Some(&cap))) {
                        capped.add(false);
                    } else if limit.admits(&sample) {
                        for key in keys {
                            if cap.is_some() {
                                *per_function.entry(key).or_default() += 1;
                            }
                            copies.keep(key, position, &sample);
                        }
                        ids.take(&id, &sample);
                        counts.add(&sample, &id, is_for_validation, input.identity.model.as_deref());
                        credits.count(&sample);
                        output.add(sample, id, is_for_validation)?;
                    }
                } else {
                    repeated.add(false);
                    counts.repeated_with_answers += u64::from(sample.difficulty.is_some_and(|it| it.attempts > 0));
                }
                Ok::<_, Failure>(())
            },
        )?;
        output.add_answers(&mut counts)?;
        counts.inputs.push((sources::public_name(&input.path), counts.items - before));
    }
    output.finish()?;
    counts
        .removed
        .extend([repeated, copies.step(), capped].into_iter().filter(|step| step.rows > 0).chain(limit.step()));
    Ok((counts, credits))
}
