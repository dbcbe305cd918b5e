//! Reads and saves the identities of the answers and of the verdicts in an evaluation's folder.
//!
//! Each file carries the version of its format. The module `compat` converts older formats.

use std::path::Path;

use runtime::{error::Failure, output_folder::is_deleted, saved_state};
use serde_json::{Map, Value, json};

use super::compat;

/// The format that this program writes.
pub const FORMAT: u64 = 3;

/// Holds the settings that the model's answers depend on.
pub(super) const GENERATION_FILE: &str = ".state/generation.json";
/// Holds the settings that the verdicts depend on.
pub(super) const IDENTITY_FILE: &str = ".state/identity.json";

/// Fails if the folder holds an evaluation of a newer format. Changes nothing.
pub fn check(out: &Path) -> Result<(), Failure> {
    [GENERATION_FILE, IDENTITY_FILE, "summary.json"].iter().try_for_each(|file| read(out, file).map(drop))
}

/// The float tolerance of the evaluation in a folder, if there is one.
pub fn float_tolerance(out: &Path) -> Result<Option<f64>, Failure> {
    Ok(read(out, IDENTITY_FILE)?.and_then(|identity| identity["float_tolerance"].as_f64()))
}

/// Returns a setting with which a model was asked, such as `model` or `prompt`. Returns `None` if no model was asked.
pub fn generation_setting(out: &Path, name: &str) -> Result<Option<String>, Failure> {
    let Some(generation) = read_generation(out)? else { return Ok(None) };
    Ok(generation[name].as_str().map(str::to_owned))
}

/// Reads a JSON object with a format that this program knows. Returns `None` if the file does not exist.
pub(super) fn read(out: &Path, file: &str) -> Result<Option<Value>, Failure> {
    let path = out.join(file);
    if !path.exists() || is_deleted(out) {
        return Ok(None);
    }

    let Some(fields) = saved_state::read_json::<Map<String, Value>>(&path)? else { return Ok(None) };
    match fields.get("format") {
        Some(format) if format.as_u64().is_none_or(|format| format > FORMAT) => Err(Failure::Usage(format!(
            "{} has evaluation format {format}, but this program reads formats up to {FORMAT}; upgrade case2code",
            path.display()
        ))),
        _ => Ok(Some(fields.into())),
    }
}

/// Saves an identity in the current format. Fails if one of its values differs from `before`.
pub(super) fn save(out: &Path, file: &str, before: Option<Value>, identity: &Value) -> Result<(), Failure> {
    let mut identity = identity.clone();
    if let Some(before) = before {
        // Only the settings that the current format has are compared. A setting that was not saved before counts as
        // unchanged.
        let values = identity.as_object().into_iter().flatten();
        let before: Value = values.map(|(key, now)| (key.clone(), before.get(key).unwrap_or(now).clone())).collect();
        saved_state::ensure_same_identity(&before, &identity, format_args!("--out {}", out.display()))
            .map_err(|refusal| saved_state::with_advice(&refusal, out))?;
    }

    identity["format"] = json!(FORMAT);
    Ok(saved_state::replace(&out.join(file), identity.to_string().as_bytes())?)
}

/// Saves the settings with which a model is asked.
///
/// # Errors
/// The folder has answers that were given with other settings, or to other tasks.
pub fn begin_generation(out: &Path, identity: &Value) -> Result<(), Failure> {
    save(out, GENERATION_FILE, read_generation(out)?, identity)
}

/// Reads [`GENERATION_FILE`] and converts it to the current format.
pub(super) fn read_generation(out: &Path) -> Result<Option<Value>, Failure> {
    let Some(mut saved) = read(out, GENERATION_FILE)? else { return Ok(None) };
    compat::upgrade_generation(&mut saved)?;
    Ok(Some(saved))
}

/// Reads [`IDENTITY_FILE`] as it is stored.
pub(super) fn read_identity(out: &Path) -> Result<Option<Value>, Failure> {
    read(out, IDENTITY_FILE)
}
