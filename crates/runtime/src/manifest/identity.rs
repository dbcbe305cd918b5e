//! The identity of a run: its input and all settings that change the output. Only these must stay the same on resume.

use std::{fmt::Display, ops::Deref, path::Path};

use anyhow::{Context as _, bail};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};

use super::releases::{self, Format};
use crate::{
    error::Failure,
    format::{COLUMN_FORMAT, FORMAT, ITEM_RULES, MAX_SHARD_SIZE, VERSION, ensure_readable},
    saved_state::{differences, ensure_same_identity, read_json},
};

/// Hashes of templates, each with the setting that names the user's own. Built-in templates may change in an upgrade.
const TEMPLATES: [(&str, &str); 7] = [
    ("wording", "wording_file"),
    ("prompt_sha256", "prompts_dir"),
    ("structured_prompt_sha256", "prompts_dir"),
    ("repair_prompt_sha256", "prompts_dir"),
    ("review_prompt_sha256", "prompts_dir"),
    ("further_prompt_sha256", "prompts_dir"),
    ("derive_prompt_sha256", "prompts_dir"),
];

/// The input and the settings of a run. Each stage adds its own with [`Self::with`]. Those that concern the whole run
/// are the [`IdentityFields`], and [`Self::read_as`] reads others.
///
/// It is written as it was stored, also with settings that this version does not know.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Map<String, Value>", into = "Map<String, Value>")]
pub struct Identity {
    stored: Map<String, Value>,
    stored_format: Format,
    /// `stored`, and the settings that its release did not have.
    settings: Map<String, Value>,
    fields: IdentityFields,
}

/// The settings that several crates read.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(default)]
pub struct IdentityFields {
    /// The version of the program that has collected the items.
    pub version: Option<String>,
    command: Option<String>,
    /// The seed of all random choices.
    pub seed: u64,
    /// Number of items in a shard, or in the first ones if shards grow.
    pub shard_size: u64,
    /// Number of items up to which shards grow. `None` if they do not.
    pub max_shard_size: Option<u64>,
    /// The number of the part, from 0.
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
        Self::try_from(table(json!({ "schema": FORMAT }))?)?.with(settings)
    }

    /// Adds the fields of `settings`. They replace those of the same name.
    pub fn with(&self, settings: impl Serialize) -> anyhow::Result<Self> {
        let mut stored = self.stored.clone();
        stored.extend(table(settings)?);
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

    /// Adds the settings of the run's sink. A value that the sink lacks, and gets by default, replaces none of the run.
    pub(crate) fn with_sink(&self, sink: &Self) -> anyhow::Result<Self> {
        let mut settings = sink.settings.clone();
        settings.retain(|name, _| sink.stored.contains_key(name) || !self.stored.contains_key(name));
        self.with(settings)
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

    /// The name of the release that has stored it, if that release stored no version.
    pub fn older_release(&self) -> Option<&'static str> {
        self.stored_format.release()
    }

    /// Whether the input files are identified by their bytes.
    pub fn has_content_hashes(&self) -> bool {
        releases::has_content_hashes(&self.stored)
    }

    /// The same settings in the format of this program, which older programs refuse.
    pub fn in_current_format(&self) -> anyhow::Result<Self> {
        self.with(json!({ "schema": FORMAT }))
    }

    /// The same with the [`IdentityFields::first_format`] of the run that it continues, if there is one.
    pub fn continuing(&self, saved: Option<&Self>) -> anyhow::Result<Self> {
        let first_format = saved.map_or(COLUMN_FORMAT, |it| it.first_format);
        let mut stored = self.stored.clone();
        releases::keep_names(&mut stored, first_format);
        Self::try_from(stored)?.with(json!({ "first_format": first_format }))
    }

    /// Only the settings that were stored.
    pub(crate) fn without_added_settings(&self) -> Self {
        Self { settings: self.stored.clone(), ..self.clone() }
    }

    /// The identity of the whole run, if this is that of one part.
    pub fn of_whole_run(&self) -> anyhow::Result<Self> {
        let mut stored = self.stored.clone();
        stored.shift_remove("part");
        Ok(Self::try_from(stored)?)
    }

    /// Describes the settings in which another part of the run differs, but must not.
    pub fn differences_to_part(&self, other: &Self) -> Vec<String> {
        let mut common = other.common_to_parts();
        if self.version != other.version {
            // These come with the program.
            common.retain(|name, _| TEMPLATES.iter().all(|(hash, _)| hash != name));
        }
        let mut own = self.common_to_parts();
        forget_same_environment(&mut common, &own);
        for settings in [&mut own, &mut common] {
            settings.entry(ITEM_RULES).or_insert(json!(1));
            settings.entry(MAX_SHARD_SIZE).or_insert(Value::Null);
        }
        differences("", &own.into(), &common.into())
    }

    /// The settings that are the same in all parts of a run.
    pub fn common_to_parts(&self) -> Map<String, Value> {
        let mut common = self.stored.clone();
        common.retain(|name, _| !["part", "version", "wording", "commits"].contains(&name.as_str()));
        // The shared index is named by a hash of these, and must keep its name when a part is upgraded.
        common.insert("schema".into(), json!(7));
        common
    }

    /// Checks that a command with the identity `now` continues this run, which is stored at `location`.
    pub fn ensure_continued_by(&self, now: &Self, location: impl Display) -> Result<(), Failure> {
        let mut now = now.stored.clone();
        for (hash, own) in TEMPLATES {
            // A folder of prompts may lack some templates, and those are built in.
            let is_upgrade = own == "prompts_dir" && self.version.as_deref() != Some(VERSION);
            if is_upgrade || now.get(own).is_none_or(Value::is_null) {
                now.remove(hash);
            }
        }
        // The user's templates may move, because their hashes are compared. So may a commit, because its files are.
        now.retain(|name, _| !["schema", "version", "wording_file", "prompts_dir", "commits"].contains(&name.as_str()));
        // These describe the inputs, which are compared by their hashes.
        now.retain(|name, _| !["sources", "wording_text"].contains(&name.as_str()));
        forget_same_environment(&mut now, &self.stored);
        for name in ["decontaminate", "exclude"] {
            let hash = |settings: &Map<String, Value>| settings.get(name)?.get("hash").cloned();
            if hash(&now).is_some() && hash(&now) == hash(&self.stored) {
                now.remove(name); // these files may move too
            }
        }
        self.stored_format.align(&mut now, &self.stored);
        if self.settings.get("names") != now.get("names") {
            releases::keep_names(&mut now, self.first_format);
        }
        let mut before = self.settings.clone();
        if now.contains_key("shard_size") {
            for settings in [&mut before, &mut now] {
                settings.entry(MAX_SHARD_SIZE).or_insert(Value::Null);
            }
        }
        ensure_same_identity(&before.into(), &now.into(), location)
    }
}

/// The first two numbers of a version of Python: `3.11` of `3.11.2`.
pub fn minor_version(version: &str) -> &str {
    version.match_indices('.').nth(1).map_or(version, |(end, _)| &version[..end])
}

/// A new build has another image, and perhaps a newer patch release of Python. Each sample names its own.
fn forget_same_environment(now: &mut Map<String, Value>, before: &Map<String, Value>) {
    let python = |settings: &Map<String, Value>| Some(minor_version(settings.get("python")?.as_str()?).to_owned());
    if python(now) == python(before) {
        now.remove("python");
    }
    now.remove("sandbox_image_digest");
}

fn table(settings: impl Serialize) -> anyhow::Result<Map<String, Value>> {
    let Value::Object(table) = serde_json::to_value(settings)? else { bail!("the settings are not a table") };
    Ok(table)
}

impl TryFrom<Map<String, Value>> for Identity {
    type Error = serde_json::Error;

    fn try_from(stored: Map<String, Value>) -> serde_json::Result<Self> {
        let stored_format = Format::of(&stored);
        let settings = stored_format.complete(&stored);
        let mut fields = IdentityFields::deserialize(&settings)?;
        if !stored.contains_key("first_format") {
            fields.first_format = releases::first_format(&stored);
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
