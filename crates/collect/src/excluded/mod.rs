//! Recognises what earlier runs accepted or rejected (`--exclude`). Functions that have failed get another chance.
//!
//! Different corpora may use the same ids, such as `train.jsonl:1`. So the code must agree too.
//!
//! A function that was worked on is also recognised after a move or a small edit (`known`). What the collector has
//! rejected is judged anew, which costs nothing. If it is rejected again, the rejection is left out. The manifest of a
//! shard has all these hashes, so a table is read only if it has no manifest, or was changed.

mod known;

use std::{
    collections::{BTreeMap, HashMap, HashSet},
    path::{Path, PathBuf},
};

use anyhow::{Context, anyhow, ensure};
use records::{Function, Rejection, message::ItemKey, reason::Reason};
use runtime::{
    error::Failure,
    output_folder::{
        SampleFiles, is_written_by_us, numbered_files, saved_identity,
        shard_manifest::{self, ShardManifest},
    },
    parallel,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::known::KnownFunction;
use self::known::{base_of, code_of, function_digests, keys_of, program_digest};
use super::{CollectSettings, parsed::Candidate, settings::ItemRules, unique_ids::hash};

/// The second line of a shard's manifest.
#[derive(Serialize, Deserialize)]
pub struct KnownFunctions {
    rules: u8,
    /// The functions in each table, by its folder.
    pub by_folder: BTreeMap<String, Vec<KnownFunction>>,
}

impl Default for KnownFunctions {
    fn default() -> Self {
        Self { rules: KnownFunction::RULES, by_folder: BTreeMap::new() }
    }
}

/// What `--exclude` reads of the notes in a manifest.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Notes {
    of_functions: FunctionCounts,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct FunctionCounts {
    rejected: BTreeMap<Reason, u64>,
}

#[derive(Default)]
pub(super) struct Excluded {
    /// For the hash of each id, the digests of its code. Without any, the id alone decides.
    ids: HashMap<u64, Vec<u64>>,
    /// The [`keys_of`] all functions that were collected. Empty in a run of 0.7.0 or older.
    functions: HashSet<u64>,
    rejections: RejectionSet,
    /// Whether what the collector has rejected stays out, even if it would be accepted now. Runs up to 0.9.0 do that.
    keeps_rejected_out: bool,
}

/// What one table has.
#[derive(Default)]
struct TableHashes {
    rows: usize,
    functions: Vec<KnownFunction>,
    rejections: Vec<u64>,
}

/// The [`rejection_key`]s, in sorted lists by their last byte. That takes 8 bytes for each, also while it grows.
#[derive(Default)]
struct RejectionSet(HashMap<u8, Vec<u64>>);

impl RejectionSet {
    fn add(&mut self, key: u64) {
        self.0.entry(key as u8).or_default().push(key);
    }

    fn sort(&mut self) {
        for list in self.0.values_mut() {
            list.sort_unstable();
            list.shrink_to_fit();
        }
    }

    /// If a rejection has no code, its id alone decides.
    fn has(&self, id: &str, code: &str) -> bool {
        if self.0.is_empty() {
            return false;
        }
        let keys = [code, ""].map(|code| rejection_key(hash(id), hash(code)));
        keys.iter().any(|key| self.0.get(&(*key as u8)).is_some_and(|list| list.binary_search(key).is_ok()))
    }
}

fn rejection_key(id: u64, code: u64) -> u64 {
    id ^ code.rotate_left(1)
}

impl Excluded {
    /// Reads output folders of earlier runs.
    ///
    /// # Errors
    /// [`Failure::Usage`] if a folder is not an output of case2code.
    pub fn read(settings: &CollectSettings) -> Result<Self, Failure> {
        let mut excluded = Self { keeps_rejected_out: !settings.has_current_rules(), ..Self::default() };
        for (folder, path) in settings.exclude.iter().zip(settings.excluded_paths()) {
            excluded
                .add(path, settings)
                .map_err(|error| Failure::Usage(format!("--exclude {}: {error:#}", folder.display())))?;
        }
        if settings.is_older() {
            excluded.functions.clear();
        }
        excluded.rejections.sort();
        Ok(excluded)
    }

    fn add(&mut self, folder: &Path, settings: &CollectSettings) -> anyhow::Result<()> {
        let rules = settings.item_rules;
        // With further imports, the collector may accept what it has rejected.
        let earlier = saved_identity(&remote::local_path(folder, remote::Needed::Tables)?).ok().flatten();
        let has_new_imports = self.keeps_rejected_out
            && earlier.is_some_and(|run| settings.imports.iter().any(|name| !run.imports.contains(name)));
        let mut rows = 0;
        let mut parts = parts_of(folder)?.into_iter();
        if let Some(first) = parts.as_slice().first().filter(|_| !folder.join("data").is_dir()) {
            let row = tables::open_path(first, &tables::Options::new(&["prompt", "reason"]))?.next().transpose()?;
            let is_ours = |row: tables::Columns| row.contains_key("prompt") || row.contains_key("reason");
            ensure!(
                row.is_none_or(|row| row.columns.is_ok_and(is_ours)),
                "this is not an output folder or a table of samples"
            );
        }
        let read = |part: PathBuf| {
            let hashes = match TableHashes::in_manifest(&part, rules)? {
                Some(hashes) => Ok(hashes),
                None => TableHashes::of_rows(&part, rules),
            };
            hashes.with_context(|| format!("reading {}", part.display()))
        };
        let take = |hashes: anyhow::Result<TableHashes>| {
            let hashes = hashes?;
            rows += hashes.rows;
            hashes.rejections.into_iter().filter(|_| !has_new_imports).for_each(|key| self.rejections.add(key));
            let finished = hashes.functions.into_iter().filter(|known| !known.has_failed || rules <= ItemRules::V4);
            for KnownFunction { ids, digests, keys, .. } in finished {
                self.functions.extend(keys);
                ids.into_iter().for_each(|id| self.ids.entry(id).or_default().extend(&digests));
            }
            anyhow::Ok(())
        };
        parallel::for_each_in_order(|| parts.next(), read, take)?;
        ensure!(rows > 0, "this is not an output folder: data/ and rejected/ contain nothing");
        Ok(())
    }

    /// Whether an earlier run has derived this item from the same seed.
    pub fn has_derived(&self, Function { id, lineage, .. }: &Function) -> bool {
        let Some(lineage) = lineage else { return false };
        self.ids.get(&hash(id)).is_some_and(|known| known.contains(&hash(&lineage.family)))
    }

    /// Whether the collector of an earlier run has stored this rejection, perhaps with another reason.
    pub fn has_rejection(&self, rejection: &Rejection) -> bool {
        self.rejections.has(&rejection.id, code_of(&rejection.record))
    }

    /// Whether an earlier run has finished the candidate. If other code had its id, it gets another one. A rejection may
    /// still change, so [`Self::has_rejection`] comes later.
    pub fn knows(&self, candidate: &mut Candidate) -> bool {
        if self.knows_function(candidate) {
            return true;
        }
        let Ok(parsed) = candidate else { return false };
        self.keeps_rejected_out && self.rejections.has(&parsed.function.id, parsed.source.code_for(&parsed.function))
    }

    fn knows_function(&self, candidate: &mut Candidate) -> bool {
        if self.ids.is_empty() {
            return false;
        }
        let family = candidate.iter().find_map(|it| Some(hash(&it.function.lineage.as_ref()?.family)));
        let (id, code, program) = match candidate {
            Ok(parsed) => {
                let program = parsed.function.program();
                (&mut parsed.function.id, parsed.function.code.as_str(), program)
            }
            Err(rejection) => (&mut rejection.id, code_of(&rejection.record), String::new()),
        };
        if family.is_none() && keys_of(id, &program).iter().any(|key| self.functions.contains(key)) {
            return true;
        }
        let [same_id, same_base] = [id.as_str(), &base_of(id)].map(|id| self.ids.get(&hash(id)));
        if same_id.or(same_base).is_none() {
            return false;
        }
        let own = [function_digests(code), program_digest(&program).into_iter().chain(family).collect()].concat();
        let is_unknown = same_id.is_some_and(|known| known.is_empty() || own.is_empty());
        if is_unknown || same_id.into_iter().chain(same_base).flatten().any(|digest| own.contains(digest)) {
            return true;
        }
        if same_id.is_some() {
            *id = format!("{id}@{:08x}", hash(&[code, &program].concat()) >> 32);
        }
        false
    }
}

impl TableHashes {
    /// `None` if the manifest of the table's shard cannot stand for it.
    fn in_manifest(table: &Path, rules: ItemRules) -> anyhow::Result<Option<Self>> {
        let Some(out) = table.ancestors().nth(2).filter(|_| rules as u8 >= KnownFunction::RULES) else {
            return Ok(None);
        };
        let name = table.strip_prefix(out)?.to_string_lossy();
        let Some((folder, rest)) = name.split_once("/part-") else { return Ok(None) };
        let Some(shard) = rest.split('.').next().and_then(|number| number.parse().ok()) else { return Ok(None) };
        let manifest = ShardManifest::<Notes>::open(&shard_manifest::path(out, shard))?;
        let Some(manifest) = manifest.filter(|it| it.head.has_unchanged(out, &name)) else { return Ok(None) };
        let (head, mut known, items) = manifest.body::<KnownFunctions>()?;
        let rejected = items.iter().filter(|it| folder == "rejected" && !it.key.is_function && !it.is_unlicensed);
        let rejections = rejected.map(|it| it.key).map(|ItemKey { id, code, .. }| rejection_key(id, code)).collect();
        let functions = known.by_folder.remove(folder).unwrap_or_default();

        // A manifest of 0.9.0 counts the failed functions, but only the table says which they are.
        let has_failures =
            folder == "rejected" && head.notes.of_functions.rejected.keys().any(|reason| reason.is_failure());
        let hides_failures = has_failures && !functions.iter().any(|function| function.has_failed);
        Ok((known.rules == KnownFunction::RULES && !hides_failures).then_some(Self {
            rows: items.len(),
            functions,
            rejections,
        }))
    }

    fn of_rows(table: &Path, rules: ItemRules) -> anyhow::Result<Self> {
        let columns = ["id", "code", "original_code", "record", "family", "stage", "reason"];
        let mut hashes = Self::default();
        for row in tables::open_path(table, &tables::Options::new(&columns))? {
            let mut row = Value::Object(row?.columns.map_err(|error| anyhow!("{error}"))?);
            // Parquet has the record of a rejection as text.
            if let Some(record) = row["record"].as_str().and_then(|text| serde_json::from_str(text).ok()) {
                row["record"] = record;
            }
            hashes.rows += 1;
            let is_of_collector = row["stage"] == "collect" && row["record"].get("lineage").is_none();
            if !is_of_collector || rules <= ItemRules::V3 {
                hashes.functions.push(KnownFunction::of_row(&row, rules)?);
            } else if row["reason"] != "license" {
                let id = row["id"].as_str().context("no column `id`")?;
                hashes.rejections.push(rejection_key(hash(id), hash(code_of(&row["record"]))));
            }
        }
        Ok(hashes)
    }
}

/// The files with the samples of a dataset, and with its rejections if it has any.
pub(super) fn parts_of(out: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let out = &remote::local_path(out, remote::Needed::Tables)?;
    let samples = SampleFiles::find(out).map_err(|failure| anyhow!("this is not an output folder: {failure}"));
    let rejections = numbered_files(&out.join("rejected"), &["parquet", "jsonl"])?;
    let samples =
        if samples.is_err() && !rejections.is_empty() && !is_written_by_us(out) { Vec::new() } else { samples?.files };
    Ok(samples.into_iter().map(|file| file.path).chain(rejections.into_iter().map(|(_, part)| part)).collect())
}
