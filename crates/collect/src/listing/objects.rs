//! Lists the inputs at a URL.

use std::{collections::BTreeSet, path::PathBuf};

use remote::{Found, Named, Object};
use runtime::error::Failure;

use super::{
    card::CardPatterns,
    file_choice::{self, StaleShards},
    input::{Input, InputKind},
    probe,
    skipped::{SkipReason, Skipped},
};
use crate::{CollectSettings, compat::file_names::is_legacy_name, origin::Origin, settings::Files};

/// Lists the inputs that a URL names, sorted by path. Like a local argument, it may name a file, a folder or a pattern.
///
/// # Errors
/// Those of [`remote::find`], or there is nothing to read.
pub(crate) fn discover(url: &str, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Vec<Input>, Failure> {
    let mut found = remote::find(url, &settings.commits)?;
    let mut inputs = Vec::new();

    // Each folder that a pattern matches is read as if it were an argument.
    for subfolder in std::mem::take(&mut found.subfolders) {
        let subfolder_url = url_of_folder(&subfolder);
        inputs.extend(inputs_of(subfolder, &subfolder_url, settings, skipped)?);
    }
    inputs.extend(inputs_of(found, url, settings, skipped)?);

    if inputs.is_empty() {
        return Err(file_choice::nothing_in(url, skipped));
    }
    sort_by_path(&mut inputs);
    Ok(inputs)
}

/// Derives the URL of a folder from the URL of the first object in the folder.
fn url_of_folder(found: &Found) -> String {
    let first_object = &found.objects[0];
    let url_of_store = first_object.url.strip_suffix(&first_object.key).unwrap_or_default();
    format!("{url_of_store}{}", found.folder)
}

fn inputs_of(
    found: Found,
    url: &str,
    settings: &CollectSettings,
    skipped: &mut Skipped,
) -> Result<Vec<Input>, Failure> {
    let Found { named, folder, objects, .. } = found;

    // As with local files: if the argument names a folder, an input is named by its path in that folder. If it names a
    // file or a pattern, an input is named by its file name alone.
    let name_of = |object: &Object| {
        let start_of_file_name = object.key.rfind('/').map_or(0, |slash| slash + 1);
        let start = if named == Named::Folder { folder.len() } else { start_of_file_name };
        object.key[start..].to_owned()
    };
    let inputs = objects.into_iter().map(|object| input_of(name_of(&object), object)).collect();

    match named {
        Named::Folder => choose_in_folder(inputs, url, settings, skipped),
        Named::Pattern => choose_among_matches(inputs, settings, skipped),
        Named::File => Ok(inputs),
    }
}

fn input_of(name: String, object: Object) -> Input {
    let origin = Origin::of_object(&name);
    Input {
        path: PathBuf::from(&object.url),
        kind: InputKind::of_name(&name),
        name,
        object: Some(object),
        version: None,
        origin: Some(origin.into()),
    }
}

fn choose_in_folder(
    mut inputs: Vec<Input>,
    url: &str,
    settings: &CollectSettings,
    skipped: &mut Skipped,
) -> Result<Vec<Input>, Failure> {
    let url = format!("{}/", url.trim_end_matches('/'));

    // The card of a dataset on the Hub says which files are its tables.
    if url.starts_with("hf://")
        && let Some(card) = CardPatterns::among(&inputs)
    {
        for input in inputs.extract_if(.., |input| !card.matches(input)) {
            let may_have_code = input.kind.is_source() || input.kind == InputKind::Rows;
            if may_have_code {
                skipped.add(SkipReason::NotInCard, input.display_path());
            }
        }
    }

    let mut visible = without_hidden(inputs, &url, settings.files, skipped);
    sort_by_path(&mut visible);
    let chosen = file_choice::choose(&visible.into_iter().collect(), settings, skipped)?;
    Ok(chosen.iter().collect())
}

fn choose_among_matches(
    mut inputs: Vec<Input>,
    settings: &CollectSettings,
    skipped: &mut Skipped,
) -> Result<Vec<Input>, Failure> {
    let stale_shards = StaleShards::among(inputs.iter().cloned());
    for input in inputs.extract_if(.., |input| stale_shards.contains(input)) {
        skipped.add(SkipReason::Stale, input.display_path());
    }

    // A pattern such as `corpus/*` also matches a README.
    let has_no_code = |input: &mut Input| match settings.files {
        Files::Legacy => !is_legacy_name(&input.name),
        _ => matches!(input.kind, InputKind::Data | InputKind::Other) && !probe::has_code(input, settings),
    };
    for input in inputs.extract_if(.., has_no_code) {
        // `probe::has_code` may have returned false only because the store could not be read. Report such a failure as
        // an error instead of skipping the file.
        input.check()?;
        skipped.add(SkipReason::of_other(&input.name), input.display_path());
    }
    Ok(inputs)
}

/// Removes the objects in the folder `url` that are hidden or part of a Python environment. A skipped subfolder is
/// added to `skipped` once, not once for each of its objects.
fn without_hidden(inputs: Vec<Input>, url: &str, files: Files, skipped: &mut Skipped) -> Vec<Input> {
    let mut visible = Vec::new();
    let mut left_out = BTreeSet::new();
    for input in inputs {
        if let Some((reason, path)) = first_skipped_prefix(&input.name, files) {
            left_out.insert((reason, format!("{url}{path}")));
        } else {
            visible.push(input);
        }
    }

    for (reason, path) in left_out {
        skipped.add(reason, path);
    }
    visible
}

/// For the name `a/b/c.py`, tries `a`, `a/b` and `a/b/c.py`. Returns the first of them that is skipped, with the reason.
fn first_skipped_prefix(name: &str, files: Files) -> Option<(SkipReason, &str)> {
    let mut prefix_ends = name.match_indices('/').map(|(slash, _)| slash).chain([name.len()]);
    prefix_ends.find_map(|end| {
        let prefix = &name[..end];
        let is_folder = end < name.len();
        let reason = file_choice::skip_by_name(prefix.rsplit('/').next()?, is_folder, files)?;
        Some((reason, prefix))
    })
}

fn sort_by_path(inputs: &mut [Input]) {
    inputs.sort_by(|one, other| one.path.cmp(&other.path));
}
