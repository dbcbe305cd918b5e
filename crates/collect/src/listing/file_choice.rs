//! Decides which files of a folder are read. The choice is the same for local folders and for those in an object store,
//! such as S3 or the Hugging Face Hub.

use std::{collections::HashMap, path::PathBuf};

use runtime::{
    error::Failure,
    output_folder::saved_dataset::{STATE_FILE, SavedShards},
    parallel,
};

use super::{
    input::InputKind,
    input_list::InputsBuilder,
    probe,
    skipped::{SkipReason, Skipped},
};
use crate::{CollectSettings, Input, Inputs, compat::file_names::is_legacy_name, origin::is_evidence, settings::Files};

/// Folders with other people's code, or with copies of the project's.
const ENVIRONMENTS: [&str; 6] = ["site-packages", "dist-packages", "__pypackages__", "node_modules", "_build", "dist"];

/// Says why a file or folder with this name is not read. This does not apply to the arguments of the command.
pub(crate) fn skip_by_name(name: &str, is_folder: bool, files: Files) -> Option<SkipReason> {
    match files {
        Files::Project if is_folder && ENVIRONMENTS.contains(&name) => Some(SkipReason::Environment),
        Files::Project if name.starts_with('.') || name == "__MACOSX" => Some(SkipReason::Ignored),
        _ => None,
    }
}

/// Returns the failure for a folder that has nothing to read. It lists what was skipped.
pub(crate) fn nothing_in(folder: &str, skipped: &Skipped) -> Failure {
    let notes: String = skipped.lines().map(|line| format!("\n  {line}")).collect();
    Failure::Unavailable(format!("input {folder}: it has no Python file, notebook or table with source code{notes}"))
}

/// Chooses among the files of a folder, which must be sorted by path. Takes its notebooks and its Python files. Takes
/// its tables only if there is no Python file.
pub(crate) fn choose(found: &Inputs, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Inputs, Failure> {
    let contents = FolderContents::of(found, settings);
    let mut chosen = InputsBuilder::default();

    let judge = |input: Input| (contents.skip_of(&input), input);
    let take = |(skip, input): (Option<SkipReason>, Input)| match skip {
        Some(reason) => contents.note_skipped(reason, &input, skipped),
        None => {
            chosen.push(input);
            Ok(())
        }
    };

    let mut files = found.iter();
    if contents.has_python {
        // The names decide then, and no file is opened. So threads would not pay off.
        files.map(judge).try_for_each(take)?;
    } else {
        parallel::for_each_in_order(|| files.next(), judge, take)?;
    }
    Ok(chosen.finish())
}

/// The facts about a whole folder that determine which of its files are read.
struct FolderContents<'a> {
    settings: &'a CollectSettings,
    stale_shards: StaleShards,
    /// Whether it is a dataset on the Hub, whose only Python files are scripts at its top that load its tables.
    is_dataset: bool,
    /// Whether it has Python files that are read.
    has_python: bool,
    /// Whether it has any Python file or notebook.
    has_sources: bool,
}

impl<'a> FolderContents<'a> {
    fn of(found: &Inputs, settings: &'a CollectSettings) -> Self {
        let stale_shards = StaleShards::among(found.iter());

        let is_table_on_hub = |input: Input| input.is_on_hub() && input.kind == InputKind::Rows;
        let is_source_below_top =
            |input: Input| input.kind.is_source() && input.object.is_some_and(|object| object.key.contains('/'));
        let is_dataset = found.iter().any(is_table_on_hub) && !found.iter().any(is_source_below_top);

        let is_python = |input: Input| input.kind == InputKind::Python && has_allowed_name(&input, settings);
        let has_python = !is_dataset && found.iter().any(is_python);
        let has_sources = found.iter().any(|input| input.kind.is_source());

        Self { settings, stale_shards, is_dataset, has_python, has_sources }
    }

    /// Says why a file is not read. If its name does not tell, this looks into the file.
    fn skip_of(&self, input: &Input) -> Option<SkipReason> {
        if self.stale_shards.contains(input) {
            return Some(SkipReason::Stale);
        }
        if !has_allowed_name(input, self.settings) {
            return Some(SkipReason::NoCode);
        }

        match input.kind {
            InputKind::Python | InputKind::Notebook => self.is_dataset.then_some(SkipReason::LoadingScript),
            InputKind::Rows | InputKind::Data if self.has_python => Some(SkipReason::BesidePython),
            // The library `datasets` puts results of its own beside the data.
            InputKind::Rows if input.file_name().starts_with("cache-") && input.name.ends_with(".arrow") => {
                Some(SkipReason::NoCode)
            }
            InputKind::Rows => None,
            InputKind::Data | InputKind::Subjects | InputKind::Other => {
                let is_read_as_table = !self.has_python && probe::has_code(input, self.settings);
                if is_read_as_table { None } else { Some(SkipReason::of_other(&input.name)) }
            }
        }
    }

    fn note_skipped(&self, reason: SkipReason, input: &Input, skipped: &mut Skipped) -> Result<(), Failure> {
        // A local file such as `LICENSE` is read for the licence of the code, so it does not count as skipped.
        let is_local = input.object.is_none();
        if reason == SkipReason::NoCode && self.has_sources && is_local && is_evidence(&input.name) {
            return Ok(());
        }

        // If a store fails while `probe::has_code` looks into a file, the file seems to have no code. `check` reports
        // the failure.
        if !is_local {
            input.check()?;
        }
        skipped.add(reason, input.display_path());
        Ok(())
    }
}

/// `--files legacy` allows only some names. The other settings allow all.
fn has_allowed_name(input: &Input, settings: &CollectSettings) -> bool {
    settings.files != Files::Legacy || is_legacy_name(&input.name)
}

/// Recognises the stale shards of a dataset: those that an earlier `save_to_disk` of the library `datasets` has left
/// beside the shards of the last one.
pub(crate) struct StaleShards {
    /// For each folder with a state file, the shards that this file lists.
    current_shards: HashMap<PathBuf, SavedShards>,
}

impl StaleShards {
    /// Reads the state files among the inputs.
    pub fn among(inputs: impl Iterator<Item = Input>) -> Self {
        let read_state = |state_file: Input| {
            let folder = state_file.path.parent()?.to_owned();
            let shards = SavedShards::read(state_file.open().ok()?)?;
            Some((folder, shards))
        };
        let state_files = inputs.filter(|input| input.file_name() == STATE_FILE);
        Self { current_shards: state_files.filter_map(read_state).collect() }
    }

    pub fn contains(&self, input: &Input) -> bool {
        let shards_of_folder = input.path.parent().and_then(|folder| self.current_shards.get(folder));
        shards_of_folder.is_some_and(|shards| shards.is_stale(input.file_name()))
    }
}
