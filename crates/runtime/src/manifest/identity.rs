//! The identity of a run: its input and all settings that change the output. Only these must stay the same on resume.

use std::{fmt::Display, ops::Deref, path::Path};

use anyhow::{Context as _, bail};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};

use super::restore_home;
use crate::{
    compat::{self, IdentityFormat},
    error::Failure,
    format::{COLUMN_FORMAT, FORMAT, MAX_SHARD_SIZE, VERSION, ensure_readable},
    saved_state::{differences, ensure_same_identity, read_json},
};

/// The settings that hold the hash of a template.
const TEMPLATE_HASHES: [TemplateHash; 8] = [
    TemplateHash { key: "wording", path_key: "wording_file" },
    TemplateHash { key: "prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "structured_prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "repair_prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "review_prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "further_prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "derive_prompt_sha256", path_key: "prompts_dir" },
    TemplateHash { key: "switches_prompt_sha256", path_key: "prompts_dir" },
];

struct TemplateHash {
    /// The setting that holds the hash.
    key: &'static str,
    /// The setting that holds the path of a user's own template. Without it, the built-in template is used.
    path_key: &'static str,
}

/// The input and the settings of a run. Each stage adds its own with [`Self::with`]. Those that concern the whole run
/// are the [`IdentityFields`], and [`Self::read_as`] reads others.
///
/// Serializing an identity writes exactly what was stored, including settings that this version does not know.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Map<String, Value>", into = "Map<String, Value>")]
pub struct Identity {
    /// The settings exactly as they were stored.
    stored: Map<String, Value>,
    stored_format: IdentityFormat,
    /// The stored settings, completed by those that did not exist yet in the release that stored them.
    settings: Map<String, Value>,
    fields: IdentityFields,
}

/// The settings that several crates read.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct IdentityFields {
    /// The version of the program that has collected the items.
    pub version: Option<String>,
    /// The command that wrote the output, if it is `solve`, `vary` or `select`.
    command: Option<String>,
    /// The seed of all random choices.
    pub seed: u64,
    /// Number of items in a shard, or in the first ones if shards grow.
    pub shard_size: u64,
    /// Number of items up to which shards grow. `None` if they do not.
    pub max_shard_size: Option<u64>,
    /// The number of the part, from 0. With `--parts`, several processes each make one part of a run.
    pub part: u64,
    /// Number of parts. 0 for a run without parts.
    pub parts: u64,
    /// Whether each part collects only its own files.
    pub shared_index: bool,
    /// The format version in which the run began. It decides which columns the run has.
    pub first_format: u64,
    /// The value of `--imports`.
    pub imports: Vec<String>,
    /// The value of `--derive`. 0 without it.
    pub derive: u32,
    /// The value of `--variants`. 0 without it.
    pub variants: u32,
    /// The value of `--max-samples`.
    pub max_samples: Option<u64>,
    /// The name of the model.
    pub model: Option<String>,
    /// The value of `--format`.
    pub format: String,
    /// Whether samples are lists of messages.
    pub chat: bool,
    /// Whether samples have the columns `output` and `messages`.
    pub legacy_columns: bool,
}

impl Identity {
    /// An identity in the format of this program, with the fields of `settings`.
    pub fn new(settings: impl Serialize) -> anyhow::Result<Self> {
        let format_only = to_object(json!({ "schema": FORMAT }))?;
        Self::try_from(format_only)?.with(settings)
    }

    /// Adds the fields of `settings`. They replace those of the same name.
    pub fn with(&self, settings: impl Serialize) -> anyhow::Result<Self> {
        let mut stored = self.stored.clone();
        stored.extend(to_object(settings)?);
        Ok(Self::try_from(stored)?)
    }

    /// Reads an identity that is stored at `location`. Refuses a newer format.
    pub fn from_json(stored: &Value, location: impl Display) -> Result<Self, Failure> {
        ensure_readable(stored["schema"].as_u64().unwrap_or(0), &location)?;
        Ok(Self::deserialize(stored).with_context(|| format!("reading the settings of {location}"))?)
    }

    /// Reads the field `identity` of a JSON file. Returns `None` if the file or the field does not exist.
    pub fn in_file(file: &Path, location: impl Display) -> Result<Option<Self>, Failure> {
        let content = read_json::<Value>(file)?.unwrap_or_default();
        content.get("identity").map(|stored| Self::from_json(stored, location)).transpose()
    }

    /// Reads the settings that `T` has as its fields.
    pub fn read_as<T: DeserializeOwned>(&self) -> anyhow::Result<T> {
        T::deserialize(&self.settings).context("reading the settings of the run")
    }

    /// All settings by name, also those that an older release did not have.
    pub fn settings(&self) -> &Map<String, Value> {
        &self.settings
    }

    /// Adds the settings of the run's sink. A setting that the sink has stored replaces the run's. A default that was
    /// filled in, because the sink's release lacked that setting, is used only if the run has not stored the setting
    /// either.
    pub(crate) fn with_sink(&self, sink: &Self) -> anyhow::Result<Self> {
        let mut settings = sink.settings.clone();
        settings.retain(|name, _| sink.stored.contains_key(name) || !self.stored.contains_key(name));
        self.with(settings)
    }

    /// The samples that `--max-samples` asks of this run, or of this part of a run.
    pub fn wanted_samples(&self) -> Option<u64> {
        let sharing_parts = if self.stored.contains_key("part") { self.parts.max(1) } else { 1 };
        Some(self.max_samples?.div_ceil(sharing_parts))
    }

    /// Whether it belongs to the output of `solve`.
    pub fn is_solved(&self) -> bool {
        self.command.as_deref() == Some("solve")
    }

    /// Whether it belongs to the output of `vary`.
    pub fn is_varied(&self) -> bool {
        self.command.as_deref() == Some("vary")
    }

    /// Whether it belongs to the output of `select`.
    pub fn is_selection(&self) -> bool {
        self.command.as_deref() == Some("select")
    }

    /// The name of the release that has stored this identity, if that release is too old to store its version.
    pub fn older_release(&self) -> Option<&'static str> {
        self.stored_format.release()
    }

    /// Whether the input files are identified by their bytes.
    pub fn has_content_hashes(&self) -> bool {
        compat::has_content_hashes(&self.stored)
    }

    /// The same settings in the format of this program, which older programs refuse.
    pub fn in_current_format(&self) -> anyhow::Result<Self> {
        self.with(json!({ "schema": FORMAT }))
    }

    /// A copy with the [`IdentityFields::first_format`] of `saved`, the run that is continued. Without `saved`, the run
    /// is new and gets the current columns.
    pub fn continuing(&self, saved: Option<&Self>) -> anyhow::Result<Self> {
        let first_format = saved.map_or(COLUMN_FORMAT, |saved| saved.first_format);

        let mut stored = self.stored.clone();
        compat::keep_names(&mut stored, first_format);
        Self::try_from(stored)?.with(json!({ "first_format": first_format }))
    }

    /// A copy with only the stored settings, without those that were added because an older release lacked them.
    pub(crate) fn without_added_settings(&self) -> Self {
        Self { settings: self.stored.clone(), ..self.clone() }
    }

    /// The identity of the whole run, if this is that of one part.
    pub fn of_whole_run(&self) -> anyhow::Result<Self> {
        let mut stored = self.stored.clone();
        stored.shift_remove("part");
        Ok(Self::try_from(stored)?)
    }

    /// Describes the settings that must be the same in all parts of a run, but differ in the part `other`.
    pub fn differences_to_part(&self, other: &Self) -> Vec<String> {
        let mut our_settings = self.common_to_parts();
        let mut their_settings = other.common_to_parts();

        // The built-in templates come with the program, so they may differ between its versions.
        if self.version != other.version {
            their_settings.retain(|name, _| TEMPLATE_HASHES.iter().all(|hash| hash.key != name));
        }
        forget_sandbox_build(&mut their_settings, &our_settings);

        for settings in [&mut our_settings, &mut their_settings] {
            compat::add_item_rules(settings);
            add_missing_max_shard_size(settings);
        }
        differences("", &our_settings.into(), &their_settings.into())
    }

    /// The settings that are the same in all parts of a run.
    pub fn common_to_parts(&self) -> Map<String, Value> {
        let mut common = self.stored.clone();
        remove_all(&mut common, &["part", "version", "wording", "commits"]);

        // The index that the parts share is named by a hash of these settings. The format is fixed here, so that the
        // index keeps its name when a part is upgraded.
        common.insert("schema".into(), json!(7));
        common
    }

    /// Checks that a command with the identity `now` continues this run, which is stored at `location`.
    pub fn ensure_continued_by(&self, now: &Self, location: impl Display) -> Result<(), Failure> {
        // Only settings that both sides have are compared. So removing a setting from `now` allows it to change.
        let mut now = now.stored.clone();
        self.forget_built_in_templates(&mut now);
        remove_all(&mut now, &["schema", "version"]);
        // The paths of the user's templates may change, because the hashes of the templates are compared. Likewise, the
        // commit of a dataset on the Hub may change, because its files are compared.
        remove_all(&mut now, &["wording_file", "prompts_dir", "commits"]);
        // These settings only describe the inputs, which are compared by their hashes.
        remove_all(&mut now, &["sources", "wording_text"]);
        forget_sandbox_build(&mut now, &self.stored);
        forget_files_with_same_hash(&mut now, &self.stored);

        self.stored_format.align(&mut now, &self.stored);
        // For an older run, today's default `--names auto` stands for `keep`, and must not count as a difference.
        if self.settings.get("names") != now.get("names") {
            compat::keep_names(&mut now, self.first_format);
        }

        let mut before = self.settings.clone();
        // Only an identity that has a shard size says anything about the growth of shards.
        if now.contains_key("shard_size") {
            add_missing_max_shard_size(&mut before);
            add_missing_max_shard_size(&mut now);
            for settings in [&mut before, &mut now] {
                settings.entry("max_samples").or_insert(Value::Null);
                settings.entry("by_repository").or_insert(false.into());
            }
        }
        ensure_same_identity(&before.into(), &now.into(), location)
    }

    /// Removes the hashes of built-in templates from `now`, because these templates may change in an upgrade.
    fn forget_built_in_templates(&self, now: &mut Map<String, Value>) {
        let is_upgrade = self.version.as_deref() != Some(VERSION);

        for TemplateHash { key, path_key } in TEMPLATE_HASHES {
            let is_built_in = now.get(path_key).is_none_or(Value::is_null);
            // A user's folder of prompts may lack some templates, and the built-in ones then take their place.
            let may_be_built_in = path_key == "prompts_dir";
            if is_built_in || (may_be_built_in && is_upgrade) {
                now.remove(key);
            }
        }
    }
}

/// The first two numbers of a version of Python: `3.11` of `3.11.2`.
pub fn minor_version(version: &str) -> &str {
    version.match_indices('.').nth(1).map_or(version, |(end, _)| &version[..end])
}

/// Removes the settings of the sandbox from `now` that may change with a new build: the image, and the patch release
/// of Python. Each sample records the environment in which it was made.
fn forget_sandbox_build(now: &mut Map<String, Value>, before: &Map<String, Value>) {
    if minor_python_version(now) == minor_python_version(before) {
        now.remove("python");
    }
    now.remove("sandbox_image_digest");
}

fn minor_python_version(settings: &Map<String, Value>) -> Option<&str> {
    settings.get("python")?.as_str().map(minor_version)
}

/// Removes `--decontaminate` and `--exclude` from `now` if their hashes are unchanged, so that their files may move.
fn forget_files_with_same_hash(now: &mut Map<String, Value>, before: &Map<String, Value>) {
    for name in ["decontaminate", "exclude"] {
        let hash_now = now.get(name).and_then(|files| files.get("hash"));
        let hash_before = before.get(name).and_then(|files| files.get("hash"));
        if hash_now.is_some() && hash_now == hash_before {
            now.remove(name);
        }
    }
}

/// A run whose shards do not grow lacks the maximum shard size. This sets the value to null, because a missing
/// setting would not be compared.
fn add_missing_max_shard_size(settings: &mut Map<String, Value>) {
    settings.entry(MAX_SHARD_SIZE).or_insert(Value::Null);
}

/// Removes these settings, and keeps the order of the others.
fn remove_all(settings: &mut Map<String, Value>, names: &[&str]) {
    settings.retain(|name, _| !names.contains(&name.as_str()));
}

fn to_object(settings: impl Serialize) -> anyhow::Result<Map<String, Value>> {
    let Value::Object(object) = serde_json::to_value(settings)? else { bail!("the settings are not a table") };
    Ok(object)
}

impl TryFrom<Map<String, Value>> for Identity {
    type Error = serde_json::Error;

    fn try_from(mut stored: Map<String, Value>) -> serde_json::Result<Self> {
        stored.values_mut().for_each(restore_home);
        let stored_format = IdentityFormat::of(&stored);
        let settings = stored_format.complete(&stored);

        let mut fields = IdentityFields::deserialize(&settings)?;
        if !stored.contains_key("first_format") {
            fields.first_format = compat::first_format(&stored);
        }

        Ok(Self { fields, stored, stored_format, settings })
    }
}

impl From<Identity> for Map<String, Value> {
    fn from(identity: Identity) -> Self {
        identity.stored
    }
}

impl Deref for Identity {
    type Target = IdentityFields;

    fn deref(&self) -> &IdentityFields {
        &self.fields
    }
}
