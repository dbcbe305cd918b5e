//! Chooses the inputs among the objects that a URL names.

use std::{collections::BTreeSet, path::PathBuf};

use remote::{Found, Named, Object};
use runtime::error::Failure;

use super::{
    CollectSettings, card, folder,
    input::{Input, InputKind},
    origin::Origin,
    probe,
    settings::Files,
    settings::ItemRules,
    skipped::{Skip, Skipped},
};

/// Finds the objects that a URL names, as for a local file, folder or pattern. They are sorted by path component.
///
/// # Errors
/// As for [`remote::find`], or a folder has nothing to read.
pub(super) fn discover(url: &str, settings: &CollectSettings, skipped: &mut Skipped) -> Result<Vec<Input>, Failure> {
    let mut found = remote::find(url, &settings.commits)?;
    let mut inputs = Vec::new();
    for subfolder in std::mem::take(&mut found.subfolders).into_iter().filter(|_| !settings.has_older_listing) {
        let own_url = subfolder.objects[0].url.strip_suffix(&subfolder.objects[0].key).unwrap_or_default();
        let own_url = format!("{own_url}{}", subfolder.folder);
        inputs.extend(inputs_of(subfolder, &own_url, settings, skipped)?);
    }
    inputs.extend(inputs_of(found, url, settings, skipped)?);
    if inputs.is_empty() {
        return Err(folder::nothing_in(url, skipped));
    }
    inputs.sort_by(|one, other| one.path.cmp(&other.path));
    Ok(inputs)
}

fn inputs_of(
    found: Found,
    url: &str,
    settings: &CollectSettings,
    skipped: &mut Skipped,
) -> Result<Vec<Input>, Failure> {
    let Found { named, folder, objects, .. } = found;
    let input_of = |object: Object| {
        // As with local files, each match of a pattern counts as an argument of its own.
        let start = if named == Named::Folder { folder.len() } else { object.key.rfind('/').map_or(0, |at| at + 1) };
        let name = object.key[start..].to_owned();
        Input {
            path: PathBuf::from(&object.url),
            kind: InputKind::of_name(&name),
            name,
            object: Some(object),
            version: None,
            origin: (settings.item_rules > ItemRules::V1).then(|| Origin::unknown(settings.is_older()).into()),
        }
    };
    let mut inputs: Vec<Input> = objects.into_iter().map(input_of).collect();
    if named == Named::Folder {
        let url = format!("{}/", url.trim_end_matches('/'));
        if let Some(named) = url.starts_with("hf://").then(|| card::named_tables(&inputs)).flatten() {
            let mut named = named.into_iter();
            for input in inputs.extract_if(.., |_| named.next() == Some(false)) {
                let is_code = input.kind.is_source() || input.kind == InputKind::Rows;
                is_code.then(|| skipped.add(Skip::NotInCard, input.display_path()));
            }
        }
        inputs = without_skipped(inputs, &url, settings.files, skipped);
        inputs.sort_by(|one, other| one.path.cmp(&other.path));
        inputs = folder::choose(&inputs.into_iter().collect(), settings, skipped)?.iter().collect();
    } else if named == Named::Pattern {
        let is_stale = folder::stale_among(inputs.clone().into_iter(), settings);
        inputs.extract_if(.., |input| is_stale(input)).for_each(|input| skipped.add(Skip::Stale, input.display_path()));
        // A pattern such as `corpus/*` also matches a README.
        let is_unknown = |input: &mut Input| match settings.files {
            Files::Legacy => !input.has_legacy_name(),
            _ => matches!(input.kind, InputKind::Data | InputKind::Other) && !probe::has_code(input, settings),
        };
        for input in inputs.extract_if(.., is_unknown) {
            input.check()?;
            skipped.add(Skip::of_other(&input.name), input.display_path());
        }
    }
    Ok(inputs)
}

/// Removes the objects below the prefix `url` that are hidden or part of an environment.
fn without_skipped(mut inputs: Vec<Input>, url: &str, files: Files, skipped: &mut Skipped) -> Vec<Input> {
    let mut left_out = BTreeSet::new();
    inputs.retain(|input| {
        let mut ends = input.name.match_indices('/').map(|(at, _)| at).chain([input.name.len()]);
        let skip = ends.find_map(|end| {
            let path = &input.name[..end];
            let skip = folder::skip_by_name(path.rsplit('/').next()?, end < input.name.len(), files)?;
            Some((skip, format!("{url}{path}")))
        });
        skip.map(|skip| left_out.insert(skip)).is_none()
    });
    left_out.into_iter().for_each(|(skip, path)| skipped.add(skip, path));
    inputs
}
