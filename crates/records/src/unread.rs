use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Rejection, reason::Reason};

/// The input files that could not be read in full. For each, the number of its rejections and the last one's detail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadFiles(BTreeMap<String, (u64, String)>);

impl UnreadFiles {
    /// Only this many files are kept.
    const MAX_FILES: usize = 20;

    /// Notes the file of a rejection, if it was unreadable or too large.
    pub fn add(&mut self, rejection: &Rejection) {
        let is_unread = rejection.reason == Reason::Unreadable
            || rejection.reason == Reason::TooLarge && !rejection.detail.contains('`');
        if let Some((location, _)) = rejection.detail.split_once(": ").filter(|_| is_unread) {
            let file = location.rsplit_once(':').filter(|(_, row)| row.parse::<f64>().is_ok());
            self.note(file.map_or(location, |(file, _)| file), 1, &rejection.detail);
        }
    }

    /// Adds the files of later rejections.
    pub fn merge(&mut self, later: &Self) {
        later.0.iter().for_each(|(file, (count, detail))| self.note(file, *count, detail));
    }

    fn note(&mut self, file: &str, count: u64, detail: &str) {
        if self.0.len() < Self::MAX_FILES || self.0.contains_key(file) {
            let entry = self.0.entry(file.to_owned()).or_default();
            *entry = (entry.0 + count, detail.to_owned());
        }
    }

    /// Whether all files were read.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The lines for a summary.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let line = |(count, detail): &(u64, String)| match count {
            1 => format!("not read: {detail}"),
            _ => format!("not read: {detail} (and {} more of this file's rows)", count - 1),
        };
        let more = (self.0.len() == Self::MAX_FILES).then(|| "the rejections name any further files".to_owned());
        self.0.values().map(line).chain(more)
    }
}
