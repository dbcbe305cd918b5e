//! Remembers which models have solved the easy task. So a run that is restarted on a broken server still knows nonsense.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;
use runtime::{error::Failure, saved_state};

use crate::writer::Writer;

const FILE: &str = "proven-models.json";

pub(crate) struct Proofs {
    file: PathBuf,
    models: Mutex<BTreeSet<String>>,
}

impl Proofs {
    /// Tells the writer's clients what the folder `state` has.
    pub fn resume(state: &Path, writer: &Writer) -> Result<Self, Failure> {
        let file = state.join(FILE);
        let models: BTreeSet<String> = saved_state::read_json(&file)?.unwrap_or_default();
        for client in writer.clients().filter(|client| models.contains(&client.model)) {
            client.trust_model();
        }
        Ok(Self { file, models: Mutex::new(models) })
    }

    /// Saves what the clients have found out since.
    pub fn update(&self, writer: &Writer) {
        let mut models = self.models.lock();
        for client in writer.clients().filter(|client| client.is_model_proven()) {
            if models.insert(client.model.clone())
                && let Err(error) = saved_state::replace(&self.file, serde_json::json!(*models).to_string().as_bytes())
            {
                tracing::warn!(%error, "cannot save that the model has solved the easy task");
            }
        }
    }
}
