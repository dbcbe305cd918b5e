//! The id and the name of a run on the fleet.
//!
//! A run gets a random id at its first start, and its output keeps that id. The default name contains the id, so two runs
//! never share their queues by accident.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use queue::{
    rabbitmq::{BrokerSettings, RabbitQueue, run_list},
    unique_id,
};
use records::message::RunId;
use runtime::{error::Failure, print_note};
use serde::{Deserialize, Serialize};
use store::{
    destination::{Destination, remote::Remote},
    identity::derive_run_id,
    run_status::{RunPhase, RunStatus},
};

use super::cursor::Cursor;
use crate::compat;

/// The name of the small file in the output that stores the run's id and its default name.
const ID_NOTE: &str = "fleet.json";

/// The content of [`ID_NOTE`].
#[derive(Clone, Serialize, Deserialize)]
struct Stored {
    id: String,
    default_name: String,
}

/// All that identifies a run on the broker.
pub struct RunName {
    pub id: String,
    /// The names of the run's queues begin with this.
    pub name: String,
    /// A hash that distinguishes the run's `--out` from all others, even from the same path on another machine. It
    /// stays the same if the output is deleted and made again.
    pub place: String,
    /// The default names of all runs with this `--out` begin with this.
    stem: String,
    /// Whether this process has made the id.
    is_new: bool,
}

impl RunName {
    /// Reads the run's id from the output, or gives the run one. `chosen_name` is the value of `--run`.
    pub async fn open(chosen_name: Option<&str>, out: &Path, destination: &Destination) -> Result<Self, Failure> {
        let remote = Remote::new(out)?;
        let url = url_of(&remote);
        let stem = stem_of(&url);

        let new_id = unique_id();
        let stored = match destination.read_note(ID_NOTE).await? {
            Some(stored) => stored,
            None => {
                let keeps_old_name = compat::fleet_name::was_begun_without_id(destination).await?;
                let default_name = if keeps_old_name {
                    compat::fleet_name::name_by_path(&stem, &url)
                } else {
                    format!("{stem}{new_id:.10}")
                };
                destination.first_note(ID_NOTE, Stored { id: new_id.clone(), default_name }).await?
            }
        };

        // Without `--run`, the run goes back to the queues in which it has left functions.
        let used_name = Cursor::saved_name(&destination.folder);
        let name = chosen_name.map(str::to_owned).or(used_name).unwrap_or(stored.default_name);

        let is_new = stored.id == new_id;
        let RunId(place) = derive_run_id((&url, remote.folder().as_deref().map(machine_and_parent)));
        Ok(Self { id: stored.id, name, place, stem, is_new })
    }

    /// The default name of a run that is finished.
    pub async fn of_finished(out: &Path, destination: &Destination) -> Result<String, Failure> {
        if let Some(stored) = destination.read_note::<Stored>(ID_NOTE).await? {
            return Ok(stored.default_name);
        }

        let url = url_of(&Remote::new(out)?);
        Ok(compat::fleet_name::name_by_path(&stem_of(&url), &url))
    }

    /// Whether the queues of this name may hold the paid work of another run. `last` is the last status in those queues.
    pub fn is_taken(&self, last: &RunStatus) -> bool {
        let Some(other) = &last.fleet else { return false };

        // A run with another id but the same `place` wrote to this `--out` before the output was deleted. Its queues
        // may be taken over.
        let is_other_run = other.id != self.id && other.place != self.place;
        is_other_run && other.state != RunPhase::Finished
    }

    /// At a run's first start, tells the user about queues that an earlier run with the same `--out` has left.
    pub async fn note_leftovers(&self, amqp_url: &str) {
        if !self.is_new {
            return;
        }

        // An error is ignored, because `case2code status` lists those queues too.
        let listed_runs = run_list::read(amqp_url).await.unwrap_or_default();
        for other in &listed_runs {
            let has_similar_name = other.run.starts_with(&self.stem) && other.run != self.name;
            if has_similar_name && self.has_same_place(&other.on(amqp_url)).await {
                let command = other.purge_command();
                print_note!("an earlier run with this --out has left its queues; `{command}` deletes them");
            }
        }
    }

    async fn has_same_place(&self, other_run: &BrokerSettings) -> bool {
        let Ok(queue) = RabbitQueue::connect_to_existing(other_run, "run").await else { return false };
        let status = last_status(&queue).await;
        queue.close().await;

        status.and_then(|status| status.fleet).is_some_and(|other| other.place == self.place)
    }
}

/// The status that a coordinator has last published in these queues. `None` if there is none, or it cannot be read.
pub async fn last_status(queue: &RabbitQueue) -> Option<RunStatus> {
    let Ok(Some((body, _))) = queue.run_status().await else { return None };
    serde_json::from_slice(&body).ok()
}

/// The URL of the output, without a slash at its end.
fn url_of(remote: &Remote) -> String {
    remote.url().trim_end_matches('/').to_owned()
}

/// The start of the default names for an output. For `file:///data/my_run`, it is `my-run-`.
fn stem_of(url: &str) -> String {
    let last_segment = url.rsplit('/').next().unwrap_or_default();
    let plain = last_segment.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    format!("{plain:.40}-").trim_start_matches('-').to_owned()
}

/// Identifies the machine, and the folder that holds `folder`. A host name would not do, because each container has a new one.
fn machine_and_parent(folder: &Path) -> String {
    let machine = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let parent = folder.parent().and_then(|parent| parent.metadata().ok());
    let inode_and_creation = parent.map(|parent| (parent.ino(), parent.created().ok()));
    format!("{machine} {inode_and_creation:?}")
}
