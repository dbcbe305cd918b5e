//! Keeps track of the input files that could not be read in full, so that the report at the end of a run can list them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Rejection, reason::Reason};

/// The input files that could not be read in full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadFiles(BTreeMap<String, RejectionsOfFile>);

/// The number of a file's rejections, and the detail of the last one. It is stored as a JSON array.
type RejectionsOfFile = (u64, String);

impl UnreadFiles {
    /// Only this many files are kept.
    const MAX_FILES: usize = 20;

    /// Records the file that a rejection refers to, if that file was unreadable or too large.
    pub fn add(&mut self, rejection: &Rejection) {
        let is_unread = match rejection.reason {
            Reason::Unreadable => true,
            // This reason is also given to a function that is too long. Its file was read, so that rejection has code.
            // Only a rejection without code is about an unread file.
            Reason::TooLarge => rejection.code().is_none_or(str::is_empty),
            _ => false,
        };

        if is_unread && let Some(file) = file_in(&rejection.detail) {
            self.note(file, 1, &rejection.detail);
        }
    }

    /// Adds the files of later rejections.
    pub fn merge(&mut self, later: &Self) {
        let Self(later_files) = later;
        for (file, (count, detail)) in later_files {
            self.note(file, *count, detail);
        }
    }

    fn note(&mut self, file: &str, count: u64, detail: &str) {
        let Self(files) = self;
        if files.len() < Self::MAX_FILES || files.contains_key(file) {
            let (total, last_detail) = files.entry(file.to_owned()).or_default();
            *total += count;
            *last_detail = detail.to_owned();
        }
    }

    /// Whether all files were read.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The lines for a summary.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let Self(files) = self;
        let line_of = |(count, detail): &RejectionsOfFile| match count {
            1 => format!("not read: {detail}"),
            _ => format!("not read: {detail} (and {} more of this file's rows)", count - 1),
        };

        let may_lack_files = files.len() == Self::MAX_FILES;
        let last_line = may_lack_files.then(|| "the rejections name any further files".to_owned());
        files.values().map(line_of).chain(last_line)
    }
}

/// Returns the file in a rejection's detail, which begins with `file: ` or `file:row: `.
fn file_in(detail: &str) -> Option<&str> {
    let (location, _problem) = detail.split_once(": ")?;
    match location.rsplit_once(':') {
        Some((file, row)) if row.parse::<f64>().is_ok() => Some(file),
        _ => Some(location),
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
