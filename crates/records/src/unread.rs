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
        let is_unread = match rejection.reason {
            Reason::Unreadable => true,
            // A function that is too long was read, so its rejection has the code.
            Reason::TooLarge => rejection.code().is_none_or(str::is_empty),
            _ => false,
        };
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_file_is_unread_whatever_its_name() {
        let mut unread = UnreadFiles::default();
        unread.add(&Rejection::new(
            "a.py:1",
            Reason::TooLarge,
            "a.py:1: too long",
            &json!({"content": "def f(): ..."}),
        ));
        unread.add(&Rejection::new(
            "`b`.py:1",
            Reason::TooLarge,
            "`b`.py: 99 bytes",
            &json!({"bytes": 99, "start": "d"}),
        ));
        assert_eq!(Vec::from_iter(unread.lines()), ["not read: `b`.py: 99 bytes"]);
    }
}
