//! Remembers what the input folders contain but a run does not read, for its summary.

use std::collections::BTreeMap;

/// A summary names this many files for each reason.
const NAMED_FILES: usize = 3;

const ARCHIVE_EXTENSIONS: [&str; 9] = ["zip", "tar", "tgz", "tbz2", "txz", "7z", "rar", "whl", "egg"];

/// Why a file or folder is not read. [`Self::description`] explains each reason. The summary has them in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SkipReason {
    Environment,
    Ignored,
    Output,
    BesidePython,
    Link,
    Archive,
    LoadingScript,
    NotInCard,
    Stale,
    NoCode,
    Empty,
}

impl SkipReason {
    /// Why a file that is neither Python nor a table is not read.
    pub fn of_other(name: &str) -> Self {
        // The last two extensions count, as in `code.tar.gz`.
        let mut extensions = name.rsplit('.').take(2).map(str::to_ascii_lowercase);
        let is_archive = extensions.any(|extension| ARCHIVE_EXTENSIONS.contains(&extension.as_str()));
        if is_archive && name.contains('.') { Self::Archive } else { Self::NoCode }
    }

    fn description(self) -> &'static str {
        match self {
            Self::Environment => "virtual environments, installed packages and builds (name them, or use --files all)",
            Self::Ignored => "hidden or ignored (name them, or use --files all)",
            Self::Output => "written by case2code",
            Self::BesidePython => "data files beside Python files (name them to read them)",
            Self::Archive => "archives (unpack them)",
            Self::LoadingScript => "scripts beside the tables of a dataset",
            Self::NotInCard => {
                "not among the tables that the dataset's card names by default (name their folder to read them)"
            }
            Self::Stale => "left from an earlier save_to_disk",
            Self::Empty => "tables without rows",
            Self::Link => "links to folders, pipes and devices",
            Self::NoCode => {
                "neither Python, nor notebooks, nor tables with source code (see --content-column; a list of subjects for --derive must be named)"
            }
        }
    }
}

/// The files and folders that are not read.
#[derive(Clone, Debug, Default)]
pub struct Skipped {
    by_reason: BTreeMap<SkipReason, SkippedPaths>,
}

/// The files and folders that are skipped for one reason.
#[derive(Clone, Debug, Default)]
struct SkippedPaths {
    count: usize,
    /// At most [`NAMED_FILES`].
    first_paths: Vec<String>,
}

impl Skipped {
    pub(crate) fn add(&mut self, reason: SkipReason, path: String) {
        let skipped = self.by_reason.entry(reason).or_default();
        skipped.count += 1;
        if skipped.first_paths.len() < NAMED_FILES {
            skipped.first_paths.push(path);
        }
    }

    /// The number of files and folders that are skipped for this reason.
    pub(crate) fn count(&self, reason: SkipReason) -> usize {
        self.by_reason.get(&reason).map_or(0, |skipped| skipped.count)
    }

    /// Returns one line for each reason.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.by_reason.iter().map(|(reason, SkippedPaths { count, first_paths })| {
            let unnamed = count - first_paths.len();
            let more = if unnamed > 0 { format!(" and {unnamed} more") } else { String::new() };
            format!("skipped, {}: {}{more}", reason.description(), first_paths.join(", "))
        })
    }

    /// Prints the lines to the terminal.
    pub fn print(&self) {
        for line in self.lines() {
            runtime::print_note!("{line}");
        }
    }
}
