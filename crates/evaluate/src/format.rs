//! The format version of an evaluation's folder, and how older formats are read.
//!
//! Formats 1 and 2 have no field `format`, so they are recognised by their other fields. Journals are never rewritten.
//! After an upgrade they hold lines of several formats.

use std::path::Path;

use runtime::{error::Failure, output_folder::is_deleted, saved_state};
use serde_json::{Map, Value, json};

use super::{
    completion::Completion,
    prompt::QuestionTemplate,
    verdict::{CleanVerdict, JudgedItem, Verdict},
};

/// The format that this program writes.
pub const FORMAT: u64 = 3;

/// What the model's answers depend on.
pub(super) const GENERATION_FILE: &str = ".state/generation.json";
/// What the verdicts depend on.
pub(super) const IDENTITY_FILE: &str = ".state/identity.json";

/// Fails if the folder holds an evaluation of a newer format. Changes nothing.
pub fn check(out: &Path) -> Result<(), Failure> {
    [GENERATION_FILE, IDENTITY_FILE, "summary.json"].iter().try_for_each(|file| read(out, file).map(drop))
}

/// The float tolerance of the evaluation in a folder, if there is one.
pub fn float_tolerance(out: &Path) -> Result<Option<f64>, Failure> {
    Ok(read(out, IDENTITY_FILE)?.and_then(|identity| identity["float_tolerance"].as_f64()))
}

/// A setting with which a model was asked, such as `model` or `prompt`. `None` if none was asked.
pub fn generation_setting(out: &Path, name: &str) -> Result<Option<String>, Failure> {
    Ok(read_generation(out)?.and_then(|generation| Some(generation[name].as_str()?.to_owned())))
}

/// Reads a JSON object with a format that this program knows. Returns `None` if the file does not exist.
pub(super) fn read(out: &Path, file: &str) -> Result<Option<Value>, Failure> {
    let path = out.join(file);
    if !path.exists() || is_deleted(out) {
        return Ok(None);
    }
    let Some(table) = saved_state::read_json::<Map<String, Value>>(&path)? else { return Ok(None) };
    match table.get("format") {
        Some(format) if format.as_u64().is_none_or(|format| format > FORMAT) => Err(Failure::Usage(format!(
            "{} has evaluation format {format}, but this program reads formats up to {FORMAT}; upgrade case2code",
            path.display()
        ))),
        _ => Ok(Some(table.into())),
    }
}

/// Saves an identity in today's format. Fails if one of its values differs from `before`.
pub(super) fn save(out: &Path, file: &str, before: Option<Value>, identity: &Value) -> Result<(), Failure> {
    let mut identity = identity.clone();
    if let Some(before) = before {
        let values = identity.as_object().into_iter().flatten();
        let before: Value = values.map(|(key, now)| (key.clone(), before.get(key).unwrap_or(now).clone())).collect();
        saved_state::ensure_same_identity(&before, &identity, format_args!("--out {}", out.display()))
            .map_err(|refusal| saved_state::with_advice(&refusal, out))?;
    }
    identity["format"] = json!(FORMAT);
    Ok(saved_state::replace(&out.join(file), identity.to_string().as_bytes())?)
}

/// Saves what a model is asked with.
///
/// # Errors
/// The folder has answers that were given with other settings, or to other tasks.
pub fn begin_generation(out: &Path, identity: &Value) -> Result<(), Failure> {
    save(out, GENERATION_FILE, read_generation(out)?, identity)
}

/// Reads [`GENERATION_FILE`]. Format 2 has the sampling settings under `asking`, and knows only built-in templates.
pub(super) fn read_generation(out: &Path) -> Result<Option<Value>, Failure> {
    let Some(mut saved) = read(out, GENERATION_FILE)? else { return Ok(None) };
    if let Some(Value::Object(asking)) = saved.get("asking").cloned() {
        asking.into_iter().for_each(|(key, value)| saved[key] = value);
        let template = QuestionTemplate::load(saved["prompt"].as_str().unwrap_or_default(), None)?;
        saved["prompt_blake3"] = json!(template.hash);
    }
    Ok(Some(saved))
}

/// The number of items, if scoring began in format 1. The model was then asked about all of them, but that format does not
/// record the requests that got no answer.
pub(super) fn items_asked_in_format_1(out: &Path) -> Result<usize, Failure> {
    let saved = read(out, IDENTITY_FILE)?.filter(|saved| saved.get("format").is_none());
    Ok(saved.and_then(|saved| saved["items"].as_u64()).unwrap_or(0) as usize)
}

/// Reads [`IDENTITY_FILE`]. If it has format 1's hash of these completions, that is replaced by the one in `now`.
pub(super) fn read_identity(
    out: &Path,
    now: &Value,
    completions: &[Completion],
    file_hash: Option<&str>,
) -> Result<Option<Value>, Failure> {
    let Some(mut saved) = read(out, IDENTITY_FILE)? else { return Ok(None) };
    if saved["completions"] == file_hash.map_or_else(|| hash_in_format_1(completions), str::to_owned) {
        saved["completions"] = now["completions"].clone();
    }
    Ok(Some(saved))
}

/// The hash by which format 1 knows the answers of a model. For `--completions` it has the hash of the file.
fn hash_in_format_1(completions: &[Completion]) -> String {
    let mut hash = blake3::Hasher::new();
    for text in completions.iter().flat_map(|answer| [&answer.gen_answer_id, &answer.completions]) {
        hash.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
    }
    hash.finalize().to_string()
}

/// Adds what an older line of `items.jsonl` lacks. Format 1 has no verdicts on missing answers, and format 2 does not say
/// which kinds of inputs are scoreable.
pub(super) fn upgrade_item(JudgedItem { mut excluded, mut verdicts, .. }: JudgedItem, answers: usize) -> JudgedItem {
    if let Some(first) = verdicts.first() {
        excluded.shown_scoreable = first.shown != CleanVerdict::Unscoreable;
        excluded.held_out_scoreable = first.held_out != CleanVerdict::Unscoreable;
    }
    let wrong_if = |is_scoreable| if is_scoreable { CleanVerdict::Wrong } else { CleanVerdict::Unscoreable };
    // With --max-items, fewer answers may count as missing than before.
    verdicts.truncate(answers);
    verdicts.extend((verdicts.len()..answers).map(|index| Verdict {
        clean: wrong_if(!excluded.has_all_inputs()),
        shown: wrong_if(excluded.shown_scoreable),
        held_out: wrong_if(excluded.held_out_scoreable),
        ..Verdict::unasked(&excluded.id, index)
    }));
    JudgedItem { excluded, verdicts, is_void: false }
}
