//! The output folders of a selection: one for each set of `--sets`, or else `--out` itself.

use std::{fs, path::Path};

use dataset::{
    input::Dataset,
    output::{Layout, credits::Credits},
};
use runtime::{
    error::Failure,
    manifest::{Identity, Manifest},
    output_folder::{Command, OutputFolder},
};
use serde_json::json;

use crate::{
    compat,
    counts::{Removal, SelectionCounts},
    hashes,
    output::SelectionWriter,
    pages,
    selector::Candidate,
    settings::{OPTIONAL_SETTINGS, SelectSettings},
    sources, summary,
};

/// The sets that are being written.
pub(crate) struct Sets<'a> {
    inputs: &'a [Dataset],
    settings: &'a SelectSettings,
    /// `None` for a set that an earlier process has finished.
    sets: Vec<Option<Set<'a>>>,
    /// The position of the input that is being read.
    input: usize,
}

struct Set<'a> {
    name: Option<&'a str>,
    folder: OutputFolder,
    identity: Identity,
    layout: Layout,
    writer: SelectionWriter,
    /// The counts of its kept samples.
    counts: SelectionCounts,
    credits: Credits,
}

impl<'a> Sets<'a> {
    /// # Errors
    /// A folder holds something else.
    pub fn open(
        inputs: &'a [Dataset],
        settings: &'a SelectSettings,
        identity: &Identity,
        layout: Layout,
        out: &Path,
    ) -> Result<Self, Failure> {
        if settings.sets.is_some() {
            ensure_has_only_sets(out, settings)?;
        }

        let mut sets = Vec::new();
        for name in settings.set_names() {
            let (path, identity) = match name {
                Some(name) => (out.join(name), identity.with(json!({ "set": name }))?),
                None => (out.to_owned(), identity.clone()),
            };
            let Some((folder, identity)) = begin_folder(&path, &identity, inputs, settings)? else {
                sets.push(None);
                continue;
            };

            let layout = layout.for_run(&identity);
            let writer = SelectionWriter::new(&path, layout, inputs, settings)?;
            let (counts, credits) = Default::default();
            sets.push(Some(Set { name, folder, identity, layout, writer, counts, credits }));
        }
        Ok(Self { inputs, settings, sets, input: 0 })
    }

    pub fn are_complete(&self) -> bool {
        self.sets.iter().all(Option::is_none)
    }

    /// Writes what is kept of one input: first its samples, which `add_samples` passes to [`Self::add`], and then their answers.
    pub fn write_input(
        &mut self,
        position: usize,
        add_samples: impl FnOnce(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        self.input = position;
        for set in self.sets.iter_mut().flatten() {
            set.writer.begin_input(&self.inputs[position]);
        }

        add_samples(self)?;
        for set in self.sets.iter_mut().flatten() {
            set.writer.add_answers(&mut set.counts)?;
        }
        Ok(())
    }

    pub fn add(&mut self, Candidate { sample, id, set, length, .. }: Candidate) -> Result<(), Failure> {
        let Some(set) = &mut self.sets[usize::from(set)] else { return Ok(()) };

        let needs_repository = self.settings.by_repository || self.settings.max_per_repository.is_some();
        set.counts.without_repository += u64::from(needs_repository && hashes::repository_of(&sample).is_none());
        set.counts.add(&sample, &id, length, self.inputs[self.input].identity.model.as_deref());
        set.credits.count(&sample);
        Ok(set.writer.add(sample, id)?)
    }

    /// Completes the folders, and prints their summaries. `read` has for each set what was read and removed before the draw,
    /// and `not_drawn` what the draw has removed, if there was one.
    pub fn finish(self, read: Vec<SelectionCounts>, not_drawn: &[Vec<Removal>]) -> Result<(), Failure> {
        for (position, (set, read)) in self.sets.into_iter().zip(read).enumerate() {
            let Some(Set { name, folder, identity, layout, writer, counts, credits }) = set else { continue };
            writer.finish()?;

            let mut counts = counts.with_reading(read);
            counts.removed.extend(not_drawn.get(position).into_iter().flatten().cloned());
            counts.tokenizer = self.settings.tokenizer.as_deref().map(records::public_model_name).map(Into::into);

            let out = &folder.path().to_owned();
            let run = Manifest::new(identity, counts);
            folder.finish(&run, &pages::report(&run, out)?, &pages::card(&run, self.inputs, &credits, layout, out)?)?;
            summary::print(name, &run.counts, self.inputs, self.settings, out);
        }
        Ok(())
    }
}

/// Sets of another division could share functions with the new ones, so they must not lie beside them.
fn ensure_has_only_sets(out: &Path, settings: &SelectSettings) -> Result<(), Failure> {
    // If the folder cannot be read, opening the first set says why.
    for entry in fs::read_dir(out).into_iter().flatten() {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if !name.starts_with('.') && !settings.set_names().contains(&Some(&name)) {
            let problem = format!("it has `{name}`, which is none of these sets; choose a new folder");
            return Err(Failure::Usage(format!("--out {}: {problem}", out.display())));
        }
    }
    Ok(())
}

/// Opens an output folder, and returns it with the identity to store. Returns `None` if it is complete already.
fn begin_folder(
    out: &Path,
    identity: &Identity,
    inputs: &[Dataset],
    settings: &SelectSettings,
) -> Result<Option<(OutputFolder, Identity)>, Failure> {
    let folder = OutputFolder::open(out, Command::Select)?;
    let identity = identity.continuing(folder.saved_identity())?;
    let is_older = folder.saved_identity().is_some_and(compat::predates_sources);
    let identity = if is_older { identity } else { sources::publishable(&identity, inputs)? };

    // A missing setting is not compared, so some are checked apart. An older selection has no `sample`.
    let adds_sampling = is_older && settings.sample.is_some();
    let options_of = |identity: &Identity| OPTIONAL_SETTINGS.map(|name| identity.settings().contains_key(name));
    let has_other_options = folder.saved_identity().is_some_and(|saved| options_of(saved) != options_of(&identity));
    if adds_sampling || has_other_options || folder.ensure_continues(&identity).is_err() {
        return Err(Failure::Usage(format!(
            "--out {}: it holds a selection from other inputs or with other settings; delete it, or choose another folder",
            out.display()
        )));
    }

    let Some(folder) = folder.resume(&identity)? else { return Ok(None) };
    folder.begin(&identity)?;
    Ok(Some((folder, identity)))
}
