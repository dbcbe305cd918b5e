//! The hashes by which `--exclude` recognises a row of an earlier output.

use anyhow::Context as _;
use python::CanonicalFunction;
use records::{Rejection, Sample, reason::Reason};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{parsed::short, secrets::MASK, settings::ItemRules, unique_ids::hash};

/// The hashes of a function that a run has worked on. The manifest of a shard has them ready.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct KnownFunction {
    /// Those of its id, and of that id without what has made it unique.
    pub(super) ids: Vec<u64>,
    /// Those of its code. Without any, the id alone decides.
    pub(super) digests: Vec<u64>,
    /// See [`keys_of`].
    pub(super) keys: Vec<u64>,
    /// Whether it has failed. Manifests of 0.9.0 do not say so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) has_failed: bool,
}

impl KnownFunction {
    /// The first version of the rules whose hashes are those of the constructors.
    pub const RULES: u8 = ItemRules::V4 as u8;

    /// The hashes of a sample's function.
    pub fn of_sample(Sample { id, code, traits, .. }: &Sample) -> anyhow::Result<Self> {
        let row = json!({ "id": id, "code": code, "original_code": traits.original_code, "family": traits.family });
        Self::of_row(&row, ItemRules::default())
    }

    /// The hashes of a rejected function.
    pub fn of_rejection(rejection: &Rejection) -> anyhow::Result<Self> {
        Self::of_row(&json!(rejection), ItemRules::default())
    }

    /// The column `record` must be an object.
    pub(super) fn of_row(row: &Value, rules: ItemRules) -> anyhow::Result<Self> {
        let id = Sample::function_id_of(row["id"].as_str().context("no column `id`")?);
        let (digests, keys) = hashes_of_code(row, id, rules);
        let base = (id.contains('@') && !digests.is_empty()).then(|| hash(&base_of(id)));
        let has_failed = Reason::deserialize(&row["reason"]).is_ok_and(Reason::is_failure);
        Ok(Self { ids: base.into_iter().chain([hash(id)]).collect(), digests, keys, has_failed })
    }
}

fn hashes_of_code(row: &Value, id: &str, rules: ItemRules) -> (Vec<u64>, Vec<u64>) {
    let record = &row["record"];
    if let Some(family) = row["family"].as_str().or(record["lineage"]["family"].as_str()).filter(|it| !it.is_empty()) {
        return (vec![hash(family)], Vec::new());
    }
    let joined = || Some([record["context"].as_str()?, "\n", record["code"].as_str()?].concat());
    let program = row["code"].as_str().map(str::to_owned).or_else(joined);
    // The corpus has a mended function with its bug.
    let versions = program.as_deref().into_iter().chain(row["original_code"].as_str());
    let keys = versions.clone().flat_map(|version| keys_of(id, version)).collect();
    let digests = match &program {
        Some(_) => {
            let versions = versions.take(if rules > ItemRules::V3 { 2 } else { 1 });
            // A parent of `--derive` is recognised by its family.
            let families = versions.clone().filter_map(|version| python::family_of(version, ""));
            versions.filter_map(program_digest).chain(families.map(|family| hash(&family))).collect()
        }
        // Its functions were never looked at, and the licence may be clear by now.
        None if row["reason"] == "license" && rules > ItemRules::V2 => vec![hash(&format!("{record}"))],
        None => function_digests(code_of(record)),
    };
    (digests, keys)
}

/// The id without what was added to make it unique.
pub(super) fn base_of(id: &str) -> String {
    let Some((base, added)) = id.split_once('@') else { return id.to_owned() };
    let line = added.rfind('#').map_or("", |at| added[at..].split('@').next().unwrap_or_default());
    [base, line].concat()
}

/// By these, a function is recognised wherever it is. A sample may have masked its name, so that counts only in other files.
pub(super) fn keys_of(id: &str, program: &str) -> Vec<u64> {
    let Some(function) = CanonicalFunction::of_program(program) else { return Vec::new() };
    let file = id.split(['#', '@']).next().unwrap_or_default();
    vec![short(function.duplicate_key()), short(function.with_names(file))]
}

pub(super) fn code_of(record: &Value) -> &str {
    record["code"].as_str().or(record["content"].as_str()).unwrap_or_default()
}

/// A hash of a function with its context. It leaves out imports and the name, which `assemble` may change.
pub(super) fn program_digest(program: &str) -> Option<u64> {
    let name = python::with_module(program, |module| module.definitions().pop()).ok()??.name;
    let plain = python::reformatted(program).unwrap_or_else(|| program.to_owned());
    let is_import = |line: &str| line.starts_with("import ") || line.starts_with("from ");
    let lines = plain.lines().filter(|line| !is_import(line));
    let words = lines.flat_map(|line| line.split_inclusive(|it: char| !it.is_alphanumeric() && it != '_'));
    Some(hash(&words.filter(|word| word.strip_suffix('(') != Some(&name)).collect::<String>()))
}

/// Hashes of some raw code, and of each function in it. Empty if the code is not known exactly.
pub(super) fn function_digests(code: &str) -> Vec<u64> {
    if code.is_empty() || code.contains(MASK) {
        return Vec::new();
    }
    let functions = python::with_module(&python::normalize(code), |module| module.definitions()).unwrap_or_default();
    // They must differ from the digest of a program without context.
    functions.iter().filter_map(|function| Some(!program_digest(&function.code)?)).chain([hash(code)]).collect()
}
