//! How far the functions are published. A restarted coordinator does not publish those again that the queues still hold.

use std::path::{Path, PathBuf};

use queue::standing::unique_id;
use runtime::{failpoint, output_folder::state_file, saved_state};
use serde::{Deserialize, Serialize};

use super::planning::RunPlan;
use crate::{identity::derive_run_id, items::resume::collector_id, sink::shards::Shards};

const FILE: &str = "published.json";

/// It lies beside the journals, so it is lost together with the outcomes that it counts on.
#[derive(Serialize, Deserialize)]
pub struct Cursor {
    /// The name of the run on the broker.
    name: String,
    /// A hash of all that must stay the same for the queued messages to be of use.
    basis: String,
    /// That hash with a random start. The workers drop messages that have another one.
    pub plan_id: String,
    /// The number after the last published item.
    pub next: u64,
    #[serde(skip)]
    file: PathBuf,
}

impl Cursor {
    pub fn file(shards: &Shards) -> PathBuf {
        shards.folder().state_file(FILE)
    }

    /// The name under which the run in this folder has left functions in the queues.
    pub fn saved_name(folder: &Path) -> Option<String> {
        let saved: Self = saved_state::read_json(&state_file(folder, FILE)).ok()??;
        Some(saved.name)
    }

    pub fn open(shards: &Shards, plan: &RunPlan, name: &str) -> anyhow::Result<Self> {
        let file = Self::file(shards);
        let basis = derive_run_id((plan, name, collector_id(), shards.state().first_shard)).0;
        let cursor = match saved_state::read_json::<Self>(&file)? {
            Some(saved) if saved.basis == basis => Self { file, ..saved },
            _ => Self { plan_id: format!("{basis}-{}", unique_id()), name: name.into(), basis, next: 0, file },
        };
        cursor.save()?;
        failpoint::pass("cursor.opened");
        Ok(cursor)
    }

    fn save(&self) -> anyhow::Result<()> {
        saved_state::replace(&self.file, &serde_json::to_vec(self)?)
    }

    pub fn advance(&mut self, next: u64) {
        if next > self.next {
            self.next = next;
            failpoint::pass("cursor.before_write");
            // The sink reports a full disk. Without this write, a restart only publishes some functions twice.
            let _ = self.save();
            failpoint::pass("cursor.written");
        }
    }
}
