//! Notes are small JSON files that must outlive a work folder, such as the plan and the usage of a run on a fleet. They
//! are in `parts/` of the output. If the output is the work folder itself, they are among its state files.

use runtime::{
    error::Failure,
    output_folder::{PARTS, state_file},
    saved_state,
};
use serde::{Serialize, de::DeserializeOwned};

use super::{Destination, remote::unavailable};

impl Destination {
    /// Returns `None` if there is no such note.
    pub async fn read_note<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, Failure> {
        let Some(remote) = &self.remote else {
            return Ok(saved_state::read_json(&state_file(&self.folder, name))?);
        };
        remote.read_json(&name_in_output(name)).await.map_err(|error| unavailable(remote, error))
    }

    /// Writes a note, in place of any earlier one with this name.
    pub async fn write_note(&self, name: &str, note: &impl Serialize) -> Result<(), Failure> {
        let text = serde_json::to_string(note)?;
        let Some(remote) = &self.remote else {
            return Ok(saved_state::replace(&state_file(&self.folder, name), text.as_bytes())?);
        };

        self.hold_claim(remote).await?;
        remote.put(&name_in_output(name), text).await.map_err(|error| unavailable(remote, error))
    }

    /// Writes a note unless another part has written it first, and returns the note that the output has then. In a run without
    /// parts, it replaces an earlier note.
    pub async fn first_note<T: Serialize + DeserializeOwned>(&self, name: &str, note: T) -> Result<T, Failure> {
        if let Some(remote) = &self.remote
            && self.part.count > 1
        {
            self.hold_claim(remote).await?;
            let text = serde_json::to_string(&note)?;
            remote.put_if_absent(&name_in_output(name), text).await.map_err(|error| unavailable(remote, error))?;
        } else {
            self.write_note(name, &note).await?;
        }

        Ok(self.read_note(name).await?.unwrap_or(note))
    }
}

fn name_in_output(note_name: &str) -> String {
    format!("{PARTS}/{note_name}")
}
