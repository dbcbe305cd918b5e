//! Identifies files as a run of 0.7.0 or older did: by their names, sizes and modification times.

use std::{
    collections::HashSet,
    fs,
    path::{Path, PathBuf},
};

use runtime::error::Failure;
use serde_json::{Value, json};

use super::{ContinuedInput, RULES_OF_0_6, rules_of, warn_of_weak_check};
use crate::{
    Input, InputIdentity,
    listing::{identity::LabelAndVersion, input::FileVersion, skipped::SkipReason},
    numbering::excluded::shard_files_of,
    parsing::benchmark_tables::tables_of,
};

/// Returns the settings of an identity that describe files.
pub(super) fn describe(input: &ContinuedInput) -> Result<Value, Failure> {
    let mut files = json!({ "inputs": corpus(input)? });
    if !input.settings.decontaminate.is_empty() {
        files["decontaminate"] = json!(benchmarks(input)?);
    }
    if !input.settings.exclude.is_empty() {
        files["exclude"] = json!(excluded(&input.settings.exclude)?);
    }
    Ok(files)
}

fn corpus(input: &ContinuedInput) -> Result<InputIdentity, Failure> {
    let ContinuedInput { saved: run, arguments, listing, .. } = *input;
    let has_licenses = rules_of(run) > RULES_OF_0_6;

    let versions = listing.inputs.iter().map(|file| label_and_version(file, has_licenses));
    let current = InputIdentity::of_versions(arguments, versions);
    let Some(saved) = ContinuedInput::files_in(run, "inputs") else { return Ok(current) };

    let is_same = if saved.hash == current.hash {
        true
    } else if has_licenses {
        may_differ_in_licenses(input, &saved, &current)
    } else {
        // Parts divide the listed files or their items among them, so they cannot go on with another list.
        run.parts <= 1 && (differs_in_stale_shards(input, &saved, &current) || differs_in_unseen_files(input, &saved)?)
    };
    Ok(if is_same { saved } else { current })
}

fn label_and_version(input: Input, has_licenses: bool) -> LabelAndVersion {
    if let Some(object) = &input.object {
        return (format!("{}\0{}", input.name, object.version), FileVersion::of_size(object.size));
    }

    let label = match input.origin.as_ref().and_then(|origin| origin.license.as_ref()) {
        Some(license) if has_licenses => format!("{}\0{license}", input.name),
        _ => input.name,
    };
    (label, input.version.unwrap_or_default())
}

/// The hash of 0.7.0 includes the licences of local source files, which it has found by other rules.
fn may_differ_in_licenses(input: &ContinuedInput, saved: &InputIdentity, current: &InputIdentity) -> bool {
    let totals = |files: &InputIdentity| (files.files, files.bytes, files.modified_unix_s);
    let has_local_sources = input.listing.inputs.iter().any(|file| file.kind.is_source() && file.object.is_none());

    let is_plausible = has_local_sources && input.tolerates_other_licenses() && totals(saved) == totals(current);
    if is_plausible {
        warn_of_weak_check("has read licences in another way", "the number, the size and the latest time of its files");
    }
    is_plausible
}

/// Up to 0.4.0, the stale shards of a dataset were listed too.
fn differs_in_stale_shards(input: &ContinuedInput, saved: &InputIdentity, current: &InputIdentity) -> bool {
    let stale_count = input.listing.skipped.count(SkipReason::Stale) as u64;

    let is_plausible = stale_count > 0
        && saved.files == current.files + stale_count
        && saved.modified_unix_s == current.modified_unix_s;
    if is_plausible {
        warn_of_weak_check("has also read stale shards", "the number and the latest time of its files");
    }
    is_plausible
}

/// Whether the files are the saved ones, apart from those that the run's release could not see. Up to 0.6.0, those are the
/// files of a clone that ignores everything. Up to 0.4.0, they are also those in the folders that a URL's pattern matches.
fn differs_in_unseen_files(input: &ContinuedInput, saved: &InputIdentity) -> Result<bool, Failure> {
    let is_in_ignored_clone = |file: &Input| {
        let root = file.origin.as_ref().and_then(|origin| origin.root.as_deref());
        root.is_some_and(ignores_everything)
    };

    for unseen_urls in [HashSet::new(), urls_in_matched_folders(input.arguments, input)?] {
        let was_seen = |file: &Input| !unseen_urls.contains(&file.path) && !is_in_ignored_clone(file);
        let versions = input.listing.inputs.iter().filter(was_seen).map(|file| label_and_version(file, false));

        if InputIdentity::of_versions(input.arguments, versions).hash == saved.hash {
            tracing::warn!("an older release has begun the run, and has overlooked some files of the input");
            return Ok(true);
        }
    }
    Ok(false)
}

fn ignores_everything(clone: &Path) -> bool {
    fs::read_to_string(clone.join(".gitignore")).is_ok_and(|patterns| patterns.lines().any(|line| line.trim() == "*"))
}

/// Returns the objects in the folders that the patterns among `arguments` match.
fn urls_in_matched_folders(arguments: &[PathBuf], input: &ContinuedInput) -> Result<HashSet<PathBuf>, Failure> {
    let mut urls = HashSet::new();
    for url in arguments.iter().filter_map(|argument| argument.to_str()).filter(|text| remote::is_url(text)) {
        let folders = remote::find(url, &input.settings.commits)?.subfolders;
        urls.extend(folders.into_iter().flat_map(|folder| folder.objects).map(|object| PathBuf::from(object.url)));
    }
    Ok(urls)
}

fn benchmarks(input: &ContinuedInput) -> Result<InputIdentity, Failure> {
    let arguments = &input.settings.decontaminate;
    let mut tables = tables_of(arguments, &input.settings.commits)?;
    let current = InputIdentity::of_unread_tables(arguments, &tables);

    let saved = ContinuedInput::files_in(input.saved, "decontaminate");
    let Some(saved) = saved.filter(|saved| saved.hash != current.hash) else { return Ok(current) };

    let unseen_urls = urls_in_matched_folders(arguments, input)?;
    tables.retain(|table| !unseen_urls.contains(&table.path));
    if InputIdentity::of_unread_tables(arguments, &tables).hash != saved.hash {
        return Ok(current);
    }

    tracing::warn!(
        "--decontaminate now also matches folders; finished functions were not checked against their tables"
    );
    Ok(saved)
}

fn excluded(folders: &[PathBuf]) -> Result<InputIdentity, Failure> {
    let mut tables = Vec::new();
    for folder in folders {
        tables.extend(shard_files_of(folder)?);
    }

    let arguments = folders.iter().map(|folder| folder.display().to_string()).collect();
    Ok(InputIdentity { arguments, ..InputIdentity::of_files(&tables)? })
}
