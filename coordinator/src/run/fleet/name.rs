//! The id and the name of a run on the fleet.
//!
//! A run gets a random id at its first start, which its output keeps. The default name has that id in it, so two runs never
//! share their queues by accident.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use queue::{
    rabbitmq::{BrokerSettings, RabbitQueue, run_list},
    unique_id,
};
use runtime::{error::Failure, print_note};
use serde::{Deserialize, Serialize, de::IgnoredAny};

use super::cursor::Cursor;
use crate::{
    destination::{Destination, remote::Remote},
    identity::derive_run_id,
    progress::run_status::{RunPhase, RunStatus, last_status},
};

const FILE: &str = "fleet.json";
/// An output of 0.8.0 has only this one.
pub const PLAN_FILE: &str = "plan.json";

#[derive(Clone, Serialize, Deserialize)]
struct Stored {
    id: String,
    default_name: String,
}

pub struct RunName {
    pub id: String,
    pub name: String,
    /// Tells the run's `--out` from all others, also from the same path on another machine. It outlives a deleted output.
    pub place: String,
    /// The default name in 0.8.0, which depends on the path alone.
    pub name_by_path: String,
    /// What the default names of all runs in this place begin with.
    stem: String,
    /// Whether this process has made the id.
    is_new: bool,
    /// Whether the run has left functions in the queues of this name.
    has_used_name: bool,
}

impl RunName {
    /// `chosen` is the value of `--run`.
    pub async fn open(chosen: Option<&str>, out: &Path, destination: &Destination) -> Result<Self, Failure> {
        let remote = Remote::new(out)?;
        let url = remote.url();
        let url = url.trim_end_matches('/');
        let (stem, name_by_path) = names_of(url);
        let new_id = unique_id();
        let stored = match destination.read_note(FILE).await? {
            Some(stored) => stored,
            None => {
                // Only 0.8.0 fixes a plan before the id.
                let is_older = destination.read_note::<IgnoredAny>(PLAN_FILE).await?.is_some();
                let default_name = if is_older { name_by_path.clone() } else { format!("{stem}{new_id:.10}") };
                destination.first_note(FILE, Stored { id: new_id.clone(), default_name }).await?
            }
        };
        let used_name = Cursor::saved_name(&destination.folder);
        let name = chosen.map(str::to_owned).or_else(|| used_name.clone()).unwrap_or(stored.default_name);
        Ok(Self {
            is_new: stored.id == new_id,
            has_used_name: used_name.as_ref() == Some(&name),
            place: derive_run_id((url, remote.folder().as_deref().map(surroundings))).0,
            id: stored.id,
            name,
            name_by_path,
            stem,
        })
    }

    /// The default name of a run that is finished.
    pub async fn of_finished(out: &Path, destination: &Destination) -> Result<String, Failure> {
        match destination.read_note::<Stored>(FILE).await? {
            Some(stored) => Ok(stored.default_name),
            None => Ok(names_of(Remote::new(out)?.url().trim_end_matches('/')).1),
        }
    }

    /// Whether the queues of this name, whose status is `last`, may hold the paid work of another run. Those of a deleted
    /// output in the same place may be taken over.
    pub fn is_taken(&self, last: &RunStatus) -> bool {
        match &last.fleet {
            Some(other) => other.id != self.id && other.place != self.place && other.state != RunPhase::Finished,
            None => !self.has_used_name && last.output.as_ref().is_some_and(|output| *output != self.name_by_path),
        }
    }

    /// At a run's first start, tells the user about queues that an earlier run with the same --out has left.
    pub async fn note_leftovers(&self, amqp_url: &str) {
        if !self.is_new {
            return;
        }
        let listed = run_list::read(amqp_url).await.unwrap_or_default(); // `status` lists them too
        for other in listed.iter().filter(|other| other.run.starts_with(&self.stem) && other.run != self.name) {
            if self.has_same_place(&other.on(amqp_url)).await {
                let command = other.purge_command();
                print_note!("an earlier run with this --out has left its queues; `{command}` deletes them");
            }
        }
    }

    async fn has_same_place(&self, other: &BrokerSettings) -> bool {
        let Ok(queue) = RabbitQueue::connect_to_existing(other, "run").await else { return false };
        let status = last_status(&queue).await;
        queue.close().await;
        status.and_then(|status| status.fleet).is_some_and(|other| other.place == self.place)
    }
}

/// The start of the default names for this output, and its default name in 0.8.0.
fn names_of(url: &str) -> (String, String) {
    let last_name = url.rsplit('/').next().unwrap_or_default();
    let plain = last_name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    let stem = format!("{plain:.40}-").trim_start_matches('-').to_owned();
    let name_by_path = format!("{stem}{:.6}", derive_run_id(url).0);
    (stem, name_by_path)
}

/// Identifies the machine and the folder that holds `folder`. A host name would not do, because each container has a new one.
fn surroundings(folder: &Path) -> String {
    let machine = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let parent = folder.parent().and_then(|parent| parent.metadata().ok());
    format!("{machine} {:?}", parent.map(|parent| (parent.ino(), parent.created().ok())))
}
