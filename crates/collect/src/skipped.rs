//! Remembers what the input folders contain but a run does not read, for its summary.

use std::collections::BTreeMap;

/// A summary names this many files for each reason.
const NAMED_FILES: usize = 3;

/// Why a file or folder is not read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Skip {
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

impl Skip {
    /// Why a file that is neither Python nor a table is not read.
    pub fn of_other(name: &str) -> Self {
        let extensions = name.rsplit('.').take(2).map(str::to_ascii_lowercase);
        let is_archive = extensions
            .into_iter()
            .any(|it| ["zip", "tar", "tgz", "tbz2", "txz", "7z", "rar", "whl", "egg"].contains(&it.as_str()));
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

/// Files and folders that are not read: how many for each reason, and the first names.
#[derive(Clone, Debug, Default)]
pub struct Skipped(BTreeMap<Skip, (usize, Vec<String>)>);

impl Skipped {
    pub(super) fn add(&mut self, reason: Skip, path: String) {
        let (count, paths) = self.0.entry(reason).or_default();
        *count += 1;
        paths.extend((paths.len() < NAMED_FILES).then_some(path));
    }

    /// One line for each reason.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(reason, (count, paths))| {
            let more = if *count > paths.len() { format!(" and {} more", count - paths.len()) } else { String::new() };
            format!("skipped, {}: {}{more}", reason.description(), paths.join(", "))
        })
    }

    /// Prints the lines to the terminal.
    pub fn print(&self) {
        self.lines().for_each(|line| runtime::print_note!("{line}"));
    }
}
