//! Reads what the commands `submit` and `sink` of releases up to 0.11.0 have stored. Together, they did the work of
//! `run --fleet`.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use crate::{error::Failure, manifest::Identity, saved_state::read_json};

/// The file in the state of a stopped sink. It has the settings of the samples, which the run's events lack.
fn sink_settings_file(state: &Path) -> PathBuf {
    state.join("sink.json")
}

/// Whether a sink has written this state folder, and no run has continued it yet.
pub fn is_state_of_sink(state: &Path) -> bool {
    sink_settings_file(state).exists()
}

/// Adds the settings that a sink has left in the folder `state` to the identity of its `run`.
pub(super) fn with_sink_settings(run: Identity, state: &Path) -> Result<Identity, Failure> {
    match read_json(&sink_settings_file(state))? {
        Some(stored) => Ok(run.with_sink(&Identity::from_json(&stored, state.display())?)?),
        None => Ok(run),
    }
}

/// A run has all its settings in its events. So once it continues the work of a sink, the sink's settings must not count.
pub(super) fn remove_sink_settings(state: &Path) -> io::Result<()> {
    if is_state_of_sink(state) { fs::remove_file(sink_settings_file(state)) } else { Ok(()) }
}

/// Whether this folder was the `--state` of a `submit`.
pub(super) fn is_state_of_submit(folder: &Path) -> bool {
    folder.join("cursor.json").exists() && folder.join("lock").exists()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_stopped_run_of_a_sink_still_derives() -> anyhow::Result<()> {
        let state = tempfile::tempdir()?;
        fs::write(sink_settings_file(state.path()), json!({ "schema": 10, "chat": true }).to_string())?;
        let run = Identity::from_json(&json!({ "schema": 10, "derive": 2, "variants": 3 }), "the run")?;

        let identity = with_sink_settings(run, state.path())?;
        assert_eq!((identity.derive, identity.variants, identity.chat), (2, 3, true));
        Ok(())
    }
}
