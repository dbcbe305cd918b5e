//! Groups the rows of a table by their repository, so that a function can use code from other files of its repository.
//!
//! A *group* is consecutive rows from one repository. It ends before the next accepted row of another repository.
//! Rejected rows and rows without a repository do not end it.

use std::{
    collections::{HashMap, HashSet},
    iter::Peekable,
    sync::Arc,
};

use runtime::error::Failure;

use super::{
    columns::{repository_and_path, value_of},
    entry::{MIN_ROW_BYTES, RowEntries, RowEntry},
    row::CodeOrRejection,
    table_rows::TableRows,
};
use crate::{
    CollectSettings,
    surroundings::repository::{Repository, RepositoryPath, RowFacts},
};

/// A group ends when its rows have this size in total.
const MAX_GROUP_BYTES: usize = 64 << 20;

type RowOrFailure = Result<RowEntries, Failure>;

/// Rows that are in memory together.
pub(crate) type RowGroup = Vec<RowOrFailure>;

/// Iterates over the groups of a table.
pub(crate) struct RowGroups {
    rows: Peekable<TableRows>,
    settings: Arc<CollectSettings>,
    /// Rows that were read with the last group, but belong to the next one.
    start_of_next_group: RowGroup,
}

/// The file of a repository that a row holds.
struct RowFile<'a> {
    repository: &'a str,
    path: &'a str,
    source: &'a str,
}

impl Iterator for RowGroups {
    type Item = RowGroup;

    fn next(&mut self) -> Option<RowGroup> {
        let mut group = std::mem::take(&mut self.start_of_next_group);
        if group.is_empty() {
            group.push(self.rows.next()?);
        }
        let Some(repository) = repository_name(&group[0]) else { return Some(group) };

        self.fill(&mut group, &repository);
        self.hold_back_start_of_next_group(&mut group, &repository);
        if group.len() > 1 {
            connect_by_repository(&mut group, &repository, &self.settings);
        }
        Some(group)
    }
}

impl RowGroups {
    pub fn new(rows: TableRows, settings: Arc<CollectSettings>) -> Self {
        Self { rows: rows.peekable(), settings, start_of_next_group: RowGroup::new() }
    }

    /// Adds rows to the group of a repository, until the group ends, is full, or has a failure.
    fn fill(&mut self, group: &mut RowGroup, repository: &str) {
        let ends_group =
            |row: &RowOrFailure| is_accepted(row) && file_of(row).is_some_and(|file| file.repository != repository);

        let mut bytes = 0;
        while bytes < MAX_GROUP_BYTES && group.last().is_some_and(Result::is_ok) {
            let Some(row) = self.rows.next_if(|row| !ends_group(row)) else { break };
            bytes += MIN_ROW_BYTES + row.iter().flatten().map(RowEntry::size_bytes).sum::<usize>();
            group.push(row);
        }
    }

    /// The next repository may begin with rejected rows, which [`Self::fill`] has already added to this group. Moves
    /// those rows to the next group.
    fn hold_back_start_of_next_group(&mut self, group: &mut RowGroup, repository: &str) {
        let Some(next_file) = self.rows.peek().and_then(file_of) else { return };
        if next_file.repository == repository {
            return;
        }
        let is_from_next_repository = |row| file_of(row).is_some_and(|file| file.repository == next_file.repository);

        // The group keeps its first row, and all rows up to its last accepted one.
        let kept_rows = group.iter().rposition(is_accepted).map_or(1, |last| last + 1);
        if let Some(offset) = group[kept_rows..].iter().position(is_from_next_repository) {
            self.start_of_next_group = group.split_off(kept_rows + offset);
        }
    }
}

/// Connects the rows of the group's main repository, which means that they can use each other's code. The group may
/// also have rejected rows of other repositories. Those are connected among themselves, if there are several.
fn connect_by_repository(group: &mut RowGroup, main_repository: &str, settings: &Arc<CollectSettings>) {
    let mut rows_by_repository = HashMap::<String, Vec<_>>::new();
    for row in group {
        if let Some(name) = repository_name(row) {
            rows_by_repository.entry(name).or_default().push(row);
        }
    }

    for (name, mut rows) in rows_by_repository {
        if name == main_repository || rows.len() > 1 {
            connect(&mut rows, settings);
        }
    }
}

/// Makes a [`Repository`] of these rows, and tells each row its place in it.
fn connect(rows: &mut [&mut RowOrFailure], settings: &Arc<CollectSettings>) {
    let repository = Repository::of_rows(sources_by_path(rows), facts_of(rows), settings);

    for row in rows {
        let Some(path) = file_of(row).map(|file| file.path.to_owned()) else { continue };
        if let Ok([RowEntry::Code(located), ..]) = row.as_deref_mut() {
            located.repository = Some(RepositoryPath { repository: Arc::clone(&repository), path });
        }
    }
}

/// A path that occurs twice is left out, because its rows may be from different versions of the repository.
fn sources_by_path(rows: &[&mut RowOrFailure]) -> HashMap<String, String> {
    let mut sources = HashMap::new();
    let mut repeated_paths = HashSet::new();
    for file in rows.iter().filter_map(|row| file_of(row)) {
        let earlier_source = sources.insert(file.path.to_owned(), file.source.to_owned());
        if earlier_source.is_some() {
            repeated_paths.insert(file.path);
        }
    }

    sources.retain(|path, _| !repeated_paths.contains(path.as_str()));
    sources
}

fn facts_of(rows: &[&mut RowOrFailure]) -> RowFacts {
    let mut facts = RowFacts::default();
    for row in rows {
        let Some(file) = file_of(row) else { continue };
        let Some(Ok(raw)) = code_of(row) else {
            facts.rejected.insert(file.path.to_owned());
            continue;
        };

        if let Some(license) = value_of(&raw.meta, "license") {
            facts.licenses.insert(file.path.to_owned(), license.to_string());
        }
    }
    facts
}

/// Returns the file that a row holds, if the row names a repository and a path.
fn file_of(row: &RowOrFailure) -> Option<RowFile<'_>> {
    let (meta, source) = match code_of(row)? {
        Ok(raw) => (&raw.meta, raw.content.as_str()),
        // A rejected row counts too, because it may contain a secret, such as a password.
        Err(rejection) => (rejection.record["meta"].as_object()?, rejection.record["content"].as_str()?),
    };

    let (repository, path) = repository_and_path(meta)?;
    Some(RowFile { repository, path, source })
}

fn repository_name(row: &RowOrFailure) -> Option<String> {
    file_of(row).map(|file| file.repository.to_owned())
}

/// Whether the reader has accepted the code of a row.
fn is_accepted(row: &RowOrFailure) -> bool {
    code_of(row).is_some_and(Result::is_ok)
}

fn code_of(row: &RowOrFailure) -> Option<&CodeOrRejection> {
    row.as_ref().ok()?.first()?.code()
}
