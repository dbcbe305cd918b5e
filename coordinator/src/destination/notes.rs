//! Small files that must outlive a work folder, such as the plan and the usage. They are in `parts/` of the output, or in
//! its state if the output is the work folder.

use runtime::{
    error::Failure,
    output_folder::{PARTS, state_file},
    saved_state,
};
use serde::{Serialize, de::DeserializeOwned};

use super::{Destination, remote::unavailable};

impl Destination {
    pub async fn read_note<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Failure> {
        match &self.remote {
            Some(remote) => {
                remote.read_json(&format!("{PARTS}/{name}")).await.map_err(|error| unavailable(remote, error))
            }
            None => Ok(saved_state::read_json(&state_file(&self.folder, name))?),
        }
    }

    pub async fn write_note(&self, name: &str, note: &impl Serialize) -> Result<(), Failure> {
        let text = serde_json::to_string(note)?;
        let Some(remote) = &self.remote else {
            return Ok(saved_state::replace(&state_file(&self.folder, name), text.as_bytes())?);
        };
        self.hold_claim(remote).await?;
        remote.put(&format!("{PARTS}/{name}"), text).await.map_err(|error| unavailable(remote, error))
    }

    /// Writes a note unless another part was first, and returns the one that counts.
    pub async fn first_note<T: Serialize + DeserializeOwned>(&self, name: &str, note: T) -> Result<T, Failure> {
        match self.remote.as_ref().filter(|_| self.part.count > 1) {
            Some(remote) => {
                self.hold_claim(remote).await?;
                let written = remote.put_if_absent(&format!("{PARTS}/{name}"), serde_json::to_string(&note)?).await;
                written.map_err(|error| unavailable(remote, error))?;
            }
            None => self.write_note(name, &note).await?,
        }
        Ok(self.read_note(name).await?.unwrap_or(note))
    }
}
