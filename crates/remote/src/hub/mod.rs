//! Datasets on the Hugging Face Hub: `hf://datasets/OWNER/NAME[@REVISION]/PATH`.
//!
//! - `address` reads such a URL.
//! - `environment` finds the server and the token, and `account` sends requests with them.
//! - `api` finds commits and lists files, and `file` reads those files.
//! - `cached` takes the place of `api` and `file` if the Hub must not be asked, or fails.
//! - [`model_file()`] downloads one file of a model.

mod account;
mod address;
mod api;
mod cached;
mod environment;
mod file;
mod model_file;

use std::collections::BTreeMap;

pub(crate) use address::HubUrl;
pub(crate) use cached::is_out_of_reach;
pub(crate) use file::HubFile;
pub use model_file::{is_model_name, model_file};
use runtime::error::Failure;

use crate::wait;

/// The commit for each `OWNER/NAME@REVISION`.
pub type Commits = BTreeMap<String, String>;

pub(crate) fn is_url(argument: &str) -> bool {
    argument.starts_with("hf://")
}

/// Finds the commits of those arguments that are on the Hub, so that a run reads the same files from start to end. The
/// `saved` commits stay, as long as the Hub has them.
///
/// # Errors
/// A URL is not valid, or the Hub does not give its dataset.
pub fn pin<'a>(arguments: impl IntoIterator<Item = &'a str>, saved: &Commits) -> Result<Commits, Failure> {
    let mut commits = Commits::new();

    for url in arguments.into_iter().filter(|argument| is_url(argument)) {
        let address = HubUrl::parse(url).map_err(|message| Failure::Usage(format!("input {url}: {message}")))?;
        let name = address.name();
        if commits.contains_key(&name) {
            continue;
        }

        let commit = wait(address.commit(saved.get(&name)))
            .map_err(|message| Failure::Unavailable(format!("input {url}: {message}")))?;
        commits.insert(name, commit);
    }
    Ok(commits)
}
