//! The hashes by which `--exclude` recognises a function of an earlier output. There are two kinds:
//!
//! - A *digest* is a hash of code. It confirms that a function with a known id really is the known function.
//! - A *key* recognises a function under any id, for example after a move or a small edit.

use anyhow::Context as _;
use extraction::CanonicalFunction;
use records::{Rejection, Sample, reason::Reason};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{parsing::parsed::short, reading::unique_ids::hash, surroundings::secrets::MASK};

/// The hashes of a function that a run has worked on. The manifest of a shard stores them.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct KnownFunction {
    /// The hash of its id. If the id has got a suffix to make it unique, the hash of the id without it comes first.
    pub(super) ids: Vec<u64>,
    /// The hashes of its code. If there are none, the id alone decides.
    pub(super) digests: Vec<u64>,
    /// See [`keys_of`].
    pub(super) keys: Vec<u64>,
    /// Whether the function has failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_failed: bool,
}

impl KnownFunction {
    /// The version of the hashes below. Raise it when they change, so that the hashes in stored manifests are not used.
    pub const RULES: u8 = 4;

    /// Returns the hashes of a sample's function.
    pub fn of_sample(Sample { id, code, traits, .. }: &Sample) -> anyhow::Result<Self> {
        let row = json!({ "id": id, "code": code, "original_code": traits.original_code, "family": traits.family });
        Self::of_row(&row)
    }

    /// Returns the hashes of a rejected function.
    pub fn of_rejection(rejection: &Rejection) -> anyhow::Result<Self> {
        Self::of_row(&json!(rejection))
    }

    /// Hashes a row of samples or of rejections. The column `record` of a rejection must be an object, not its text.
    pub(super) fn of_row(row: &Value) -> anyhow::Result<Self> {
        let id = Sample::function_id_of(row["id"].as_str().context("no column `id`")?);
        let CodeHashes { digests, keys } = CodeHashes::of_row(row, id);

        let mut ids = Vec::new();
        if id.contains('@') && !digests.is_empty() {
            ids.push(hash(&without_unique_suffix(id)));
        }
        ids.push(hash(id));

        let has_failed = Reason::deserialize(&row["reason"]).is_ok_and(Reason::is_failure);
        Ok(Self { ids, digests, keys, has_failed })
    }
}

struct CodeHashes {
    digests: Vec<u64>,
    keys: Vec<u64>,
}

impl CodeHashes {
    fn of_row(row: &Value, id: &str) -> Self {
        let record = &row["record"];

        // A function of `--derive` is recognised by its family, which stands for the parent that it was derived from.
        let family = row["family"].as_str().or(record["lineage"]["family"].as_str());
        if let Some(family) = family.filter(|family| !family.is_empty()) {
            return Self { digests: vec![hash(family)], keys: Vec::new() };
        }

        // If a model has mended the function, the corpus still has the original, with its bug.
        let program = program_of(row);
        let versions: Vec<&str> = program.as_deref().into_iter().chain(row["original_code"].as_str()).collect();
        let keys = versions.iter().flat_map(|version| keys_of(id, version)).collect();

        let digests = if program.is_some() {
            digests_of_versions(&versions)
        } else if row["reason"] == "license" {
            // No code has this digest, so the file is collected again. Its functions were never looked at, and its
            // licence may be clear by now.
            vec![hash(&record.to_string())]
        } else {
            function_digests(code_of(record))
        };
        Self { digests, keys }
    }
}

/// The function of a row together with its context. Returns `None` for a rejection that has only raw code.
fn program_of(row: &Value) -> Option<String> {
    if let Some(code) = row["code"].as_str() {
        return Some(code.to_owned());
    }

    let record = &row["record"];
    Some([record["context"].as_str()?, "\n", record["code"].as_str()?].concat())
}

/// `versions` has the program of a row, and then its original if it was mended.
fn digests_of_versions(versions: &[&str]) -> Vec<u64> {
    let programs = versions.iter().filter_map(|version| program_digest(version));
    // As a parent of `--derive`, the function is recognised by its family.
    let families = versions.iter().filter_map(|version| extraction::family_of(version, ""));
    programs.chain(families.map(|family| hash(&family))).collect()
}

/// Removes the suffixes that have made an id unique, which begin with `@`. The `#` part with the line stays, so
/// `a.py@2#7@x` becomes `a.py#7`.
pub(super) fn without_unique_suffix(id: &str) -> String {
    let Some((base, suffixes)) = id.split_once('@') else { return id.to_owned() };
    let Some(line_start) = suffixes.rfind('#') else { return base.to_owned() };

    let line = suffixes[line_start..].split('@').next().unwrap_or_default();
    [base, line].concat()
}

/// Returns the two keys by which a function is recognised under any id. The first is the key for duplicates, and
/// matches a copy in any file. The second has the file's name in place of the function's. So that key matches only
/// within the same file, but it still matches if the function was renamed in a sample.
pub(super) fn keys_of(id: &str, program: &str) -> Vec<u64> {
    let Some(function) = CanonicalFunction::of_program(program) else { return Vec::new() };

    let file = id.split(['#', '@']).next().unwrap_or_default();
    vec![short(function.duplicate_key()), short(function.with_names(file))]
}

/// The code in the record of a rejection: that of a function, or the raw content of a file or row. It may be empty.
pub(super) fn code_of(record: &Value) -> &str {
    record["code"].as_str().or(record["content"].as_str()).unwrap_or_default()
}

/// Hashes a function with its context. Imports and the function's name are left out, because `assemble` may change
/// them.
pub(super) fn program_digest(program: &str) -> Option<u64> {
    let last_definition = python::with_module(program, |module| extraction::definitions(module).pop()).ok()?;
    let name = last_definition?.name;
    let formatted = python::reformatted(program).unwrap_or_else(|| program.to_owned());

    let is_import = |line: &str| line.starts_with("import ") || line.starts_with("from ");
    let lines = formatted.lines().filter(|line| !is_import(line));

    // Each word keeps the character that ends it. So the name is followed by `(` where it is defined or called.
    let ends_word = |letter: char| !letter.is_alphanumeric() && letter != '_';
    let words = lines.flat_map(|line| line.split_inclusive(ends_word));
    let text: String = words.filter(|word| word.strip_suffix('(') != Some(&name)).collect();

    Some(hash(&text))
}

/// Hashes each function in some raw code, and then the whole code. Returns nothing if the code is not known exactly,
/// because it is missing or has a masked secret.
pub(super) fn function_digests(code: &str) -> Vec<u64> {
    if code.is_empty() || code.contains(MASK) {
        return Vec::new();
    }

    let functions = python::with_module(&markup::normalize(code), extraction::definitions).unwrap_or_default();
    let digests = functions.iter().filter_map(|function| program_digest(&function.code));

    // A function that needs no context is a whole program, so `program_digest` gives it the same digest as here. The
    // bits are inverted to keep the two kinds of digests apart.
    let inverted = digests.map(|digest| !digest);
    inverted.chain([hash(code)]).collect()
}
