//! Reads the raw code of all inputs, in order.

use std::{
    collections::{HashMap, HashSet},
    iter,
    sync::Arc,
};

use runtime::error::Failure;

use super::{
    CollectProfile, CollectSettings, Input, Inputs,
    columns::{origin, value_of},
    entry::{Entry, LocatedCode, is_sampled},
    file_set::path_of,
    index::Index,
    input::InputKind,
    location::{Position, SourceLocation},
    repository::{Repository, RepositoryPath, RowFacts},
    row::Code,
    settings::Files,
    source_file, subjects,
    table_rows::TableRows,
    unique_ids::make_unique,
};

/// Rows of one repository are kept until they have this size in total. Each counts as at least [`MIN_ROW_BYTES`].
const MAX_ROWS_BYTES: usize = 64 << 20;
pub(super) const MIN_ROW_BYTES: usize = 1 << 10;

/// The entries of one row or Python file. A notebook has several if some of its cells are rejected.
pub(super) type Row = Vec<Entry>;

/// The Python files among the inputs, if functions may use code from other files.
pub(super) fn repository_of(inputs: &Inputs, settings: &CollectSettings) -> Option<Arc<Repository>> {
    (settings.collect == CollectProfile::Broad && settings.derive == 0)
        .then(|| Repository::of_inputs(inputs, &Arc::new(settings.clone())))
}

/// Reads the rows and Python files of the inputs. Only one of them is in memory, or with `--collect broad`, some rows of the
/// same repository. Their size is limited. `inputs` begin with the file of `from`. Starts there, and returns each with the position after it.
///
/// Nothing comes after an error: [`Failure::Unavailable`] if a file cannot be read or has changed.
pub(super) fn read_with<I: Iterator<Item = Input> + Send>(
    repository: Option<Arc<Repository>>,
    inputs: I,
    settings: &CollectSettings,
    index: Index,
    from: Position,
) -> impl Iterator<Item = Result<(Row, Position), Failure>> + Send + use<I> {
    let settings = Arc::new(settings.clone());
    let (own, mut total, mut has_failed) = (Arc::clone(&settings), from.total, false);
    let rows_of = move |(file, input)| {
        let start = if file == from.file { from } else { Position { file, ..Position::default() } };
        let groups = read(input, &own, repository.as_ref(), start)
            .unwrap_or_else(|failure| Box::new(iter::once(vec![Err(failure)])));
        let mut rows = start.rows_before_group;
        let with_positions = move |group: Group| {
            let before = rows;
            rows += group.len();
            let position = move |rows| Position { file, rows, rows_before_group: before, total: 0 };
            group.into_iter().zip(before + 1..).map(move |(row, rows)| Ok((row?, position(rows))))
        };
        groups.flat_map(with_positions).filter(move |row| row.as_ref().map_or(true, |(_, it)| it.rows > start.rows))
    };
    let with_ids = move |row: Result<(Row, Position), Failure>| {
        let (mut row, position) = row?;
        row.retain(|entry| {
            entry.code().is_none_or(|code| is_sampled(code.as_ref().map_or_else(|it| &it.id, |raw| &raw.id), &settings))
        });
        for entry in &mut row {
            let Entry::Code(located) = entry else { continue };
            if settings.files != Files::Legacy {
                make_unique(&mut located.code, &located.location, total, &index)?;
            }
            total += 1;
        }
        Ok((row, Position { total, ..position }))
    };
    let rows = (from.file..).zip(inputs).flat_map(rows_of).map(with_ids);
    rows.take_while(move |row: &Result<_, Failure>| !std::mem::replace(&mut has_failed, row.is_err()))
}

/// Rows that can use each other's code.
type Group = Vec<Result<Row, Failure>>;
type Groups = Box<dyn Iterator<Item = Group> + Send>;

fn read(
    input: Input,
    settings: &Arc<CollectSettings>,
    repository: Option<&Arc<Repository>>,
    start: Position,
) -> Result<Groups, Failure> {
    input.check()?;
    if input.kind == InputKind::Subjects {
        let rows = subjects::read(&input)?.into_iter().skip(start.rows_before_group);
        return Ok(Box::new(rows.map(|subject| vec![Ok(vec![Entry::Code(Box::new(subject))])])));
    }
    if input.kind.is_source() {
        let repository = repository.map(|it| RepositoryPath { repository: Arc::clone(it), path: path_of(&input) });
        let location = SourceLocation::of_file(&input.name);
        let entry = |code| {
            Entry::Code(Box::new(LocatedCode { location: location.clone(), code, repository: repository.clone() }))
        };
        return Ok(Box::new(iter::once(vec![Ok(source_file::read(&input, settings)?
            .into_iter()
            .map(entry)
            .collect())])));
    }
    let rows =
        TableRows::open(input, Arc::clone(settings), start.rows_before_group, start.file == 0 && start.rows == 0)?;
    Ok(if repository.is_some() { group_rows(rows, Arc::clone(settings)) } else { Box::new(rows.map(|row| vec![row])) })
}

/// Gives rows access to each other if they are from the same repository, and no accepted row of another is between them.
fn group_rows(rows: TableRows, settings: Arc<CollectSettings>) -> Groups {
    let (mut rows, mut carried) = (rows.peekable(), Group::new());
    Box::new(iter::from_fn(move || {
        let mut group = std::mem::take(&mut carried);
        if group.is_empty() {
            group.push(rows.next()?);
        }
        let name_of = |row: &Result<Row, Failure>| file_of(row, &settings).map(|(name, ..)| name.to_owned());
        let Some(name) = name_of(&group[0]) else { return Some(group) };

        let mut bytes = 0;
        let belongs = |row: &_| !is_accepted(row) || file_of(row, &settings).is_none_or(|(other, ..)| other == name);
        while bytes < MAX_ROWS_BYTES
            && group.last().is_some_and(Result::is_ok)
            && let Some(row) = rows.next_if(belongs)
        {
            bytes += MIN_ROW_BYTES + row.iter().flatten().map(Entry::size_bytes).sum::<usize>();
            group.push(row);
        }

        // The next repository may begin with rejected rows.
        if let Some(next) = rows.peek().and_then(name_of).filter(|next| *next != name) {
            let after_accepted = group.iter().rposition(is_accepted).map_or(1, |last| last + 1);
            let start = (after_accepted..group.len()).find(|at| name_of(&group[*at]).as_ref() == Some(&next));
            carried = start.map(|start| group.split_off(start)).unwrap_or_default();
        }

        let has_several = group.len() > 1;
        let mut repositories = HashMap::<String, Vec<_>>::new();
        for row in group.iter_mut().filter(|_| has_several) {
            if let Some(name) = name_of(row) {
                repositories.entry(name).or_default().push(row);
            }
        }
        for (other, mut rows) in repositories {
            if other == name || rows.len() > 1 {
                connect(&mut rows, &settings);
            }
        }
        Some(group)
    }))
}

fn is_accepted(row: &Result<Row, Failure>) -> bool {
    code_of(row).is_some_and(Result::is_ok)
}

/// Makes a repository of these rows.
fn connect(group: &mut [&mut Result<Row, Failure>], settings: &Arc<CollectSettings>) {
    let (mut files, mut repeated_paths) = (HashMap::new(), HashSet::new());
    for (_, path, text) in group.iter().filter_map(|row| file_of(row, settings)) {
        if files.insert(path.to_owned(), text.to_owned()).is_some() {
            repeated_paths.insert(path.to_owned());
        }
    }
    // They may be from several versions of the repository.
    files.retain(|path, _| !repeated_paths.contains(path));

    let mut facts = RowFacts::default();
    for row in group.iter() {
        let Some((_, path, _)) = file_of(row, settings) else { continue };
        match code_of(row) {
            Some(Ok(raw)) => {
                let license = value_of(&raw.meta, "license").filter(|_| !settings.is_older());
                facts.licenses.extend(license.map(|license| (path.to_owned(), license.to_string())));
            }
            _ => _ = facts.rejected.insert(path.to_owned()),
        }
    }

    let repository = Repository::of_texts(files, facts, settings);
    for row in group {
        let path = file_of(row, settings).map(|(_, path, _)| path.to_owned());
        if let (Ok([Entry::Code(located), ..]), Some(path)) = (row.as_deref_mut(), path) {
            located.repository = Some(RepositoryPath { repository: Arc::clone(&repository), path });
        }
    }
}

/// The repository of a row, the path in it, and the code. A rejected row counts too, because it may name a secret.
fn file_of<'a>(row: &'a Result<Row, Failure>, settings: &CollectSettings) -> Option<(&'a str, &'a str, &'a str)> {
    let (meta, content) = match code_of(row)? {
        Ok(raw) => (&raw.meta, raw.content.as_str()),
        Err(_) if !settings.has_current_rules() => return None,
        Err(rejection) => (rejection.record["meta"].as_object()?, rejection.record["content"].as_str()?),
    };
    origin(meta).map(|(repository, path)| (repository, path, content))
}

fn code_of(row: &Result<Row, Failure>) -> Option<&Code> {
    row.as_ref().ok()?.first()?.code()
}
