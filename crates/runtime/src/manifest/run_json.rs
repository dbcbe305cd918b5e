//! The file `run.json`, which a command writes last. It says how the output was made, and what it holds.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value, json};

use super::{Identity, restore_home, without_home};
use crate::format::VERSION;

/// The content of `run.json`. `C` is what the command counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Manifest<C> {
    #[serde(default)]
    complete: bool,
    /// The version of the program that has written the file.
    #[serde(default)]
    pub version: String,
    /// The versions of the program that took part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<String>,
    /// The input and the settings.
    pub identity: Identity,
    /// What has become of the items.
    #[serde(default)]
    pub counts: C,
    /// Requests, tokens and cost, as the command reports them. Null if it has not counted them.
    #[serde(default, deserialize_with = "with_home")]
    pub usage: Value,
    /// If the run had separate worker processes, one entry for each distinct set of their settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub workers: Vec<WorkerCount>,
    /// The process that has finished the run. `solve` does not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_process: Option<LastProcess>,
}

fn with_home<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Value, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    restore_home(&mut value);
    Ok(value)
}

/// The workers that had the same settings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WorkerCount {
    /// Number of the functions that these workers have worked on.
    pub functions: u64,
    /// The `program`, `version` and `settings` of these workers.
    #[serde(flatten)]
    pub worker: Map<String, Value>,
}

/// What the last process of a run has done. This depends on time and machine.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastProcess {
    /// When it was started, in seconds since 1970.
    pub started_unix_s: f64,
    /// How long it has run.
    pub seconds: f64,
    /// Number of outcomes that earlier processes had saved.
    pub outcomes_resumed: u64,
    /// Number of outcomes that arrived again.
    pub duplicates_dropped: u64,
    /// Number of outcomes that arrived after that of a later item.
    pub outcomes_out_of_order: u64,
}

impl<C: Serialize> Manifest<C> {
    /// The manifest of work that this program has finished.
    pub fn new(identity: Identity, counts: C) -> Self {
        Self {
            complete: true,
            version: VERSION.to_owned(),
            versions: Vec::new(),
            identity,
            counts,
            usage: Value::Null,
            workers: Vec::new(),
            last_process: None,
        }
    }

    /// The text of the file.
    pub fn to_text(&self) -> String {
        format!("{:#}\n", without_home(self))
    }

    /// A short hash of settings and counts, for the header of the dataset card. The Python library `datasets` takes two
    /// folders with the same name and header for the same dataset in its cache, so the headers must differ.
    pub fn digest(&self) -> String {
        let text = format!("{}{}", json!(self.identity), json!(self.counts));
        blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
    }

    /// The versions that took part in the run, including that of this program.
    pub fn versions_with_own(&self) -> Vec<String> {
        let mut versions = self.versions.clone();
        if versions.is_empty()
            && let Some(release) = self.identity.older_release()
        {
            versions.push(release.to_owned());
        }

        if !versions.iter().any(|version| version == VERSION) {
            versions.push(VERSION.to_owned());
        }
        versions
    }
}
