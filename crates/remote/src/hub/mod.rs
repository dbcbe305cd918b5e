//! Datasets on the Hugging Face Hub: `hf://datasets/OWNER/NAME[@REVISION]/PATH`.
//!
//! `address` reads such a URL, and `account` finds the server and the token. `api` finds commits and lists files, and
//! `file` reads them. `cached` stands in for both if the Hub is not asked, or fails.

mod account;
mod address;
mod api;
mod cached;
mod file;

use std::collections::{BTreeMap, btree_map::Entry};

pub(crate) use address::HubUrl;
pub(crate) use cached::is_out_of_reach;
pub(crate) use file::HubFile;
use runtime::error::Failure;

use crate::wait;

/// The commit for each `OWNER/NAME@REVISION`.
pub type Commits = BTreeMap<String, String>;

pub(crate) fn is_url(argument: &str) -> bool {
    argument.starts_with("hf://")
}

/// Finds the commits of those arguments that are on the Hub. The `saved` ones stay, as long as the Hub has them.
///
/// # Errors
/// A URL is not valid, or the Hub does not give its dataset.
pub fn pin<'a>(arguments: impl IntoIterator<Item = &'a str>, saved: &Commits) -> Result<Commits, Failure> {
    let mut commits = Commits::new();
    for url in arguments.into_iter().filter(|argument| is_url(argument)) {
        let place = HubUrl::parse(url).map_err(|message| Failure::Usage(format!("input {url}: {message}")))?;
        if let Entry::Vacant(entry) = commits.entry(place.name()) {
            let commit = wait(place.commit(saved.get(&place.name())));
            entry.insert(commit.map_err(|message| Failure::Unavailable(format!("input {url}: {message}")))?);
        }
    }
    Ok(commits)
}
