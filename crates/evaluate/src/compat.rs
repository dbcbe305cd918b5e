//! Converts what older releases have stored in the folder of an evaluation.
//!
//! Formats 1 and 2 have no field `format`, so they are recognised by their other fields. Journals are never rewritten.
//! After an upgrade they hold lines of several formats.

use reward::DEFAULT_TOLERANCE;
use runtime::error::Failure;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{
    completion::Completion,
    outcome::Outcome,
    prompt::QuestionTemplate,
    verdict::{CleanVerdict, JudgedItem, Verdict},
};

/// Converts the settings with which a model was asked. Format 2 has the sampling settings under `asking`. It lacks the
/// hash of the template, but knows only built-in templates.
pub(crate) fn upgrade_generation(saved: &mut Value) -> Result<(), Failure> {
    let Some(Value::Object(asking)) = saved.as_object_mut().and_then(|fields| fields.shift_remove("asking")) else {
        return Ok(());
    };
    for (key, value) in asking {
        saved[key] = value;
    }

    let template = QuestionTemplate::load(saved["prompt"].as_str().unwrap_or_default(), None)?;
    saved["prompt_blake3"] = json!(template.hash);
    Ok(())
}

/// Adds what an older `summary.json` lacks. The identity of format 2 has no number of items. Release 0.5.0 did not store
/// the tolerance among the settings, and always used the default.
pub(crate) fn upgrade_summary(summary: &mut Value) {
    if summary["identity"].is_object() {
        summary["identity"]["items"] = summary["items"].clone();
    } else if let Some(Value::Object(settings)) = summary.get_mut("settings") {
        settings.entry("float_tolerance").or_insert(DEFAULT_TOLERANCE.into());
    }
}

/// Returns the outcome in a row of `verdicts.jsonl`. The rows of release 0.6.0 have none, so their verdict decides.
pub(crate) fn outcome_in(row: &Value, verdict: &Verdict) -> Outcome {
    Outcome::deserialize(&row["outcome"]).unwrap_or_else(|_| verdict.outcome())
}

/// Format 1 hashed the answers in another way. If the `saved` identity has that old hash of these `completions`, it gets
/// the hash of the `current` identity, so that the answers count as unchanged.
pub(crate) fn upgrade_identity(
    mut saved: Value,
    current: &Value,
    completions: &[Completion],
    file_hash: Option<&str>,
) -> Value {
    if saved["completions"] == completions_hash_in_format_1(completions, file_hash) {
        saved["completions"] = current["completions"].clone();
    }
    saved
}

/// Returns the hash by which format 1 names a set of answers. For `--completions`, that is the hash of the file.
fn completions_hash_in_format_1(completions: &[Completion], file_hash: Option<&str>) -> String {
    if let Some(file_hash) = file_hash {
        return file_hash.to_owned();
    }

    let mut hash = blake3::Hasher::new();
    for text in completions.iter().flat_map(|answer| [&answer.gen_answer_id, &answer.completions]) {
        hash.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
    }
    hash.finalize().to_string()
}

/// Adds what an older line of `items.jsonl` lacks. Format 1 has no verdicts on missing answers, and format 2 does not say
/// which kinds of inputs are scoreable. The result has exactly `answers` verdicts.
pub(crate) fn upgrade_item(item: JudgedItem, answers: usize) -> JudgedItem {
    let JudgedItem { mut excluded, mut verdicts, .. } = item;
    if let Some(first) = verdicts.first() {
        excluded.shown_scoreable = first.shown != CleanVerdict::Unscoreable;
        excluded.held_out_scoreable = first.held_out != CleanVerdict::Unscoreable;
    }

    // With --max-items, fewer answers may count as missing than before.
    verdicts.truncate(answers);
    let verdict_on_missing = |is_scoreable| if is_scoreable { CleanVerdict::Wrong } else { CleanVerdict::Unscoreable };
    verdicts.extend((verdicts.len()..answers).map(|index| Verdict {
        clean: verdict_on_missing(!excluded.excludes_all_inputs()),
        shown: verdict_on_missing(excluded.shown_scoreable),
        held_out: verdict_on_missing(excluded.held_out_scoreable),
        ..Verdict::unasked(&excluded.id, index)
    }));
    JudgedItem { excluded, verdicts, is_void: false }
}
