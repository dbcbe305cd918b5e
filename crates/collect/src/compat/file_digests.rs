//! Identifies files as a run of 0.8.0, 0.9.0 or 0.10.0 did: by their digests, as today, but with two differences.

use std::{collections::BTreeSet, fs, path::Path};

use runtime::{error::Failure, manifest::Identity};
use serde_json::{Value, json};

use super::{ContinuedInput, RULES_OF_0_8, rules_of, warn_of_weak_check};
use crate::{
    CollectSettings, Digests, Input, InputIdentity, Inputs, listing::identity::versions_of,
    numbering::excluded::shard_files_of,
};

/// Returns the settings that describe files in another way than the command's `identity` does.
pub(super) fn describe(input: &ContinuedInput, identity: &Identity) -> Result<Value, Failure> {
    let mut files = json!({});
    if rules_of(input.saved) == RULES_OF_0_8 && !input.settings.exclude.is_empty() {
        files["exclude"] = json!(excluded(input.settings)?);
    }

    // A digest includes the licence of its file.
    if let Some(saved) = ContinuedInput::files_in(input.saved, "inputs")
        && let Some(current) = ContinuedInput::files_in(identity, "inputs")
        && saved.hash != current.hash
        && (saved.files, saved.bytes) == (current.files, current.bytes)
        && input.tolerates_other_licenses()
        && has_license_key_in_capitals(&input.listing.inputs)
    {
        warn_of_weak_check("has not read `License` in a setup.cfg", "the number and the size of its files");
        files["inputs"] = json!(saved);
    }
    Ok(files)
}

/// 0.8.0 has hashed the tables of rejections too.
fn excluded(settings: &CollectSettings) -> Result<InputIdentity, Failure> {
    let mut tables = Vec::new();
    for folder in settings.excluded_paths() {
        for table in shard_files_of(folder)? {
            let metadata = fs::metadata(&table)?;
            tables.push(Input::local(table, String::new(), Some(&metadata)));
        }
    }

    let digests = Digests::of(&Inputs::from_iter(tables), settings.threads())?;
    Ok(InputIdentity::of_versions(&settings.exclude, versions_of(&digests)))
}

/// Whether a `setup.cfg` above a source file has the key `license` with capitals, which these releases have not read.
fn has_license_key_in_capitals(inputs: &Inputs) -> bool {
    let sources = inputs.iter().filter(|input| input.kind.is_source() && input.object.is_none());
    let parents = BTreeSet::from_iter(sources.filter_map(|input| Some(input.path.parent()?.to_owned())));
    let real_parents =
        Vec::from_iter(parents.iter().filter_map(|parent| Path::new(".").join(parent).canonicalize().ok()));
    let folders = BTreeSet::from_iter(real_parents.iter().flat_map(|parent| parent.ancestors()));

    let has_key = |line: &str| {
        let key = line.split(['=', ':']).next().unwrap_or_default().trim_end();
        key != "license" && key.eq_ignore_ascii_case("license")
    };
    let mut files = folders.iter().filter_map(|folder| fs::read(folder.join("setup.cfg")).ok());
    files.any(|bytes| String::from_utf8_lossy(&bytes).lines().any(has_key))
}
