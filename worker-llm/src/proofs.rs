//! Remembers across restarts which models have solved the easy task, the question that tests a server.
//!
//! If a model has solved the task before, a server that now answers it with nonsense must be broken. A run that is
//! restarted on such a server can only know that from this file.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use runtime::{error::Failure, saved_state};

use crate::writer::Writer;

const FILE: &str = "proven-models.json";

/// The names of the models that have solved the easy task.
pub(crate) struct ProvenModels {
    file: PathBuf,
    models: Mutex<BTreeSet<String>>,
}

impl ProvenModels {
    /// Reads the names from the folder `state`, and tells the clients of these models.
    pub fn resume(state: &Path, writer: &Writer) -> Result<Self, Failure> {
        let file = state.join(FILE);
        let models: BTreeSet<String> = saved_state::read_json(&file)?.unwrap_or_default();

        for client in writer.clients().filter(|client| models.contains(&client.model)) {
            client.trust_model();
        }
        Ok(Self { file, models: Mutex::new(models) })
    }

    /// Saves the names of the models that have solved the task since the last call.
    pub fn update(&self, writer: &Writer) {
        let mut models = self.models.lock();
        for client in writer.clients().filter(|client| client.is_model_proven()) {
            let is_new = models.insert(client.model.clone());
            if !is_new {
                continue;
            }

            let json = serde_json::json!(*models).to_string();
            if let Err(error) = saved_state::replace(&self.file, json.as_bytes()) {
                tracing::warn!(%error, "cannot save that the model has solved the easy task");
            }
        }
    }
}
