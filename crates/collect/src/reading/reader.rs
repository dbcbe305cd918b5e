//! Reads the raw code of all inputs, in order. Here, a Python file or a notebook counts as one row.
//!
//! Only one row is in memory at a time. With `--collect broad`, it is one group (see `row_groups`).

use std::{iter, sync::Arc};

use runtime::error::Failure;

use super::{
    entry::{LocatedCode, RowEntries, RowEntry, is_sampled},
    location::{Position, SourceLocation},
    row_groups::{RowGroup, RowGroups},
    source_file, subjects,
    table_rows::TableRows,
    unique_ids::make_unique,
};
use crate::{
    CollectProfile, CollectSettings, Input, Inputs,
    listing::input::InputKind,
    numbering::{first_error::up_to_first_error, index::Index},
    settings::Files,
    surroundings::{
        file_set::path_of,
        repository::{Repository, RepositoryPath},
    },
};

/// A row that has been read.
pub(crate) struct PositionedRow {
    pub entries: RowEntries,
    /// The position after the row.
    pub end: Position,
}

type GroupsOfFile = Box<dyn Iterator<Item = RowGroup> + Send>;

/// Returns the repository of all source files among the inputs. Returns `None` unless functions may use code from other
/// files.
pub(crate) fn repository_of(inputs: &Inputs, settings: &CollectSettings) -> Option<Arc<Repository>> {
    let uses_other_files = settings.collect == CollectProfile::Broad && settings.derive == 0;
    uses_other_files.then(|| Repository::of_inputs(inputs, &Arc::new(settings.clone())))
}

/// Reads the rows after the position `from`. `inputs` must begin with the file of that position.
///
/// The iterator ends after an error. The error is [`Failure::Unavailable`] if a file cannot be read or has changed.
pub(crate) fn read_rows<I: Iterator<Item = Input> + Send>(
    repository: Option<Arc<Repository>>,
    inputs: I,
    settings: &CollectSettings,
    index: Index,
    from: Position,
) -> impl Iterator<Item = Result<PositionedRow, Failure>> + Send + use<I> {
    let settings = Arc::new(settings.clone());
    let mut selector = RowSelector { settings: Arc::clone(&settings), index, total: from.total };

    let rows = (from.file..).zip(inputs).flat_map(move |(file, input)| {
        let start = if file == from.file { from } else { Position { file, ..Position::default() } };
        let groups = groups_of(input, &settings, repository.as_ref(), start).unwrap_or_else(group_of_failure);
        rows_after(start, groups)
    });
    up_to_first_error(rows.map(move |row| selector.select(row?)))
}

/// Reads one input, beginning with the group that contains the position `start`.
fn groups_of(
    input: Input,
    settings: &Arc<CollectSettings>,
    repository: Option<&Arc<Repository>>,
    start: Position,
) -> Result<GroupsOfFile, Failure> {
    input.check()?;

    if input.kind == InputKind::Subjects {
        let subjects = subjects::read(&input)?.into_iter().skip(start.rows_before_group);
        let rows = subjects.map(|subject| Ok(vec![RowEntry::Code(Box::new(subject))]));
        return Ok(each_row_alone(rows));
    }
    if input.kind.is_source() {
        let row = read_source_file(&input, settings, repository)?;
        return Ok(each_row_alone(iter::once(Ok(row))));
    }

    let is_start_of_corpus = start.file == 0 && start.rows == 0;
    let rows = TableRows::open(input, Arc::clone(settings), start.rows_before_group, is_start_of_corpus)?;
    // `repository` has only source files. For a table, it only matters whether `repository` is `Some`, which means that
    // functions may use code from other files.
    let uses_other_files = repository.is_some();
    Ok(if uses_other_files { Box::new(RowGroups::new(rows, Arc::clone(settings))) } else { each_row_alone(rows) })
}

fn each_row_alone(rows: impl Iterator<Item = Result<RowEntries, Failure>> + Send + 'static) -> GroupsOfFile {
    Box::new(rows.map(|row| vec![row]))
}

fn group_of_failure(failure: Failure) -> GroupsOfFile {
    each_row_alone(iter::once(Err(failure)))
}

fn read_source_file(
    input: &Input,
    settings: &CollectSettings,
    repository: Option<&Arc<Repository>>,
) -> Result<RowEntries, Failure> {
    let file = repository.map(|repository| RepositoryPath { repository: Arc::clone(repository), path: path_of(input) });
    let location = SourceLocation::of_file(&input.name);

    let entry_of =
        |code| RowEntry::Code(Box::new(LocatedCode { location: location.clone(), code, repository: file.clone() }));
    Ok(source_file::read(input, settings)?.into_iter().map(entry_of).collect())
}

/// Gives each row of a file its position. The first group may begin before `start`. In that case, the rows before
/// `start` are skipped.
fn rows_after(start: Position, groups: GroupsOfFile) -> impl Iterator<Item = Result<PositionedRow, Failure>> + Send {
    let mut rows_so_far = start.rows_before_group;
    let all_rows = groups.flat_map(move |group| {
        let rows_before_group = rows_so_far;
        rows_so_far += group.len();

        group.into_iter().zip(rows_before_group + 1..).map(move |(entries, rows)| {
            // `RowSelector` sets the total later.
            let end = Position { file: start.file, rows, rows_before_group, total: 0 };
            Ok(PositionedRow { entries: entries?, end })
        })
    });

    all_rows.filter(move |row| match row {
        Ok(row) => row.end.rows > start.rows,
        Err(_) => true,
    })
}

/// Applies `--sample` to the rows, makes their ids unique, and counts them.
struct RowSelector {
    settings: Arc<CollectSettings>,
    index: Index,
    /// See [`Position::total`].
    total: u64,
}

impl RowSelector {
    fn select(&mut self, row: PositionedRow) -> Result<PositionedRow, Failure> {
        let PositionedRow { mut entries, end } = row;
        entries.retain(|entry| match entry.code() {
            Some(Ok(raw)) => is_sampled(&raw.id, &self.settings),
            Some(Err(rejection)) => is_sampled(&rejection.id, &self.settings),
            None => true,
        });

        for entry in &mut entries {
            let RowEntry::Code(located) = entry else { continue };
            if self.settings.files != Files::Legacy {
                make_unique(&mut located.code, &located.location, self.total, &self.index)?;
            }
            self.total += 1;
        }
        Ok(PositionedRow { entries, end: Position { total: self.total, ..end } })
    }
}
