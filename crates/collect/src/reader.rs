use std::{
    collections::{HashMap, HashSet},
    io::{self, BufRead, ErrorKind, Read},
    iter,
    sync::Arc,
};

use records::{json_size, reason::Reason};
use runtime::error::Failure;
use serde_json::json;

use super::{
    CollectProfile, CollectSettings, Input,
    columns::origin,
    input::{InputKind, decompressed},
    location::SourceLocation,
    python_file::read_python_file,
    repository::{Repository, RepositoryPath, path_of},
    row::{self, Code},
    table_rows,
};

/// Rows of one repository are kept until they have this size in total. Each counts as at least [`MIN_ROW_BYTES`].
const MAX_ROWS_BYTES: usize = 64 << 20;
const MIN_ROW_BYTES: usize = 1 << 10;

/// A row or Python file.
#[derive(Clone, Debug)]
pub(super) struct LocatedCode {
    pub location: SourceLocation,
    pub code: Code,
    /// Where the code can find other files of its repository. Only if the settings need them.
    pub repository: Option<RepositoryPath>,
}

impl LocatedCode {
    /// Approximate size.
    pub fn size_bytes(&self) -> usize {
        self.code.as_ref().map_or_else(|rejection| json_size::of_value(&rejection.record), |raw| raw.content.len())
    }

    /// Whether `--sample` selects it. This depends on seed and id alone, so it stays the same when the input grows.
    fn is_sampled(&self, settings: &CollectSettings) -> bool {
        let Some(fraction) = settings.sample else { return true };
        let id = self.code.as_ref().map_or_else(|rejection| &rejection.id, |raw| &raw.id);
        let mut hasher = blake3::Hasher::new();
        hasher.update(&settings.seed.to_le_bytes()).update(id.as_bytes());
        let mut bytes = [0; 8];
        hasher.finalize_xof().fill(&mut bytes);
        // 53 bits fit into a float exactly. The position is below 1, so a fraction of 1.0 selects everything.
        let position = (u64::from_le_bytes(bytes) >> 11) as f64 / (1u64 << 53) as f64;
        position < fraction
    }
}

/// Rows and Python files. Nothing comes after an error.
pub(super) type Codes = Box<dyn Iterator<Item = Result<LocatedCode, Failure>> + Send>;

/// Reads the rows and Python files of all inputs. Only one of them is in memory, or with `--collect broad`, some rows of the
/// same repository. Their size is limited.
///
/// Nothing comes after an error: [`Failure::Unavailable`] if a file cannot be read or has changed, [`Failure::Usage`] if
/// a Parquet file has no source code.
pub(super) fn read_all(
    inputs: Vec<Input>,
    settings: &CollectSettings,
) -> impl Iterator<Item = Result<LocatedCode, Failure>> + Send + use<> {
    read_with(repository_of(&inputs, settings), inputs, settings)
}

/// The Python files among the inputs, if functions may use code from other files.
pub(super) fn repository_of(inputs: &[Input], settings: &CollectSettings) -> Option<Arc<Repository>> {
    (settings.collect == CollectProfile::Broad).then(|| Repository::of_inputs(inputs, &Arc::new(settings.clone())))
}

/// Like [`read_all`], for some of the files of a repository.
pub(super) fn read_with(
    repository: Option<Arc<Repository>>,
    inputs: Vec<Input>,
    settings: &CollectSettings,
) -> impl Iterator<Item = Result<LocatedCode, Failure>> + Send + use<> {
    let settings = Arc::new(settings.clone());
    let sampling = Arc::clone(&settings);
    let mut has_failed = false;
    inputs
        .into_iter()
        .flat_map(move |input| {
            let codes = read(input, &settings, repository.as_ref());
            codes.unwrap_or_else(|failure| Box::new(iter::once(Err(failure))))
        })
        .filter(move |code| code.as_ref().map_or(true, |code| code.is_sampled(&sampling)))
        .take_while(move |code| !std::mem::replace(&mut has_failed, code.is_err()))
}

fn read(input: Input, settings: &Arc<CollectSettings>, repository: Option<&Arc<Repository>>) -> Result<Codes, Failure> {
    input.check()?;
    let row_settings = Arc::clone(settings);
    let rows = match input.kind {
        InputKind::Python => {
            let repository = repository.map(|it| RepositoryPath { repository: Arc::clone(it), path: path_of(&input) });
            let location = SourceLocation { file: input.name.clone(), row: None };
            let code = read_python_file(&input, settings)?;
            return Ok(Box::new(iter::once(Ok(LocatedCode { location, code, repository }))));
        }
        InputKind::JsonLines => {
            let reader = input.open().and_then(|file| decompressed(file, &input.name));
            let mut reader = reader.map_err(|error| input.unavailable(&error))?;
            read_rows(input, move |location| next_json_row(&mut reader, location, &row_settings))
        }
        InputKind::Parquet | InputKind::Arrow => {
            let mut rows = table_rows::open(&input, settings)?;
            read_rows(input, move |location| {
                let Some(columns) = rows.next() else { return Ok(None) };
                location.row = location.row.map(|row| row + 1);
                Ok(Some(row::parse_columns(columns?, location, &row_settings)))
            })
        }
    };
    Ok(if repository.is_some() { group_rows(rows, settings) } else { rows })
}

/// Reads a file of rows. `next_row` reads one of them and moves the location forward.
fn read_rows(
    input: Input,
    mut next_row: impl FnMut(&mut SourceLocation) -> io::Result<Option<Code>> + Send + 'static,
) -> Codes {
    let mut location = SourceLocation { file: input.name.clone(), row: Some(0) };
    let mut is_damaged = false;
    Box::new(iter::from_fn(move || {
        if is_damaged {
            return None;
        }
        let error = match next_row(&mut location) {
            Ok(Some(code)) => return Some(Ok(LocatedCode { location: location.clone(), code, repository: None })),
            Ok(None) => return input.check().err().map(Err),
            Err(error) => error,
        };
        if let Err(failure) = input.check() {
            return Some(Err(failure));
        }
        if !is_damage(&error) {
            return Some(Err(input.unavailable(&error)));
        }
        is_damaged = true;
        let message = format!("the file is damaged, so the rest of it is skipped: {error}");
        let code = Err(location.reject(Reason::Unreadable, message, &json!(null)));
        Some(Ok(LocatedCode { location: location.clone(), code, repository: None }))
    }))
}

/// Whether an error means that the file is damaged. Otherwise, reading it failed.
fn is_damage(error: &io::Error) -> bool {
    // The zstd decoder reports damage as `Other`.
    matches!(
        error.kind(),
        ErrorKind::InvalidData | ErrorKind::InvalidInput | ErrorKind::UnexpectedEof | ErrorKind::Other
    )
}

/// Reads the next line that is not blank.
fn next_json_row(
    reader: &mut impl BufRead,
    location: &mut SourceLocation,
    settings: &CollectSettings,
) -> io::Result<Option<Code>> {
    loop {
        location.row = location.row.map(|row| row + 1);
        let mut line = Vec::new();
        let max_bytes = settings.max_line_bytes;
        let bytes = reader.by_ref().take(max_bytes.saturating_add(1)).read_until(b'\n', &mut line)? as u64;
        if bytes == 0 {
            return Ok(None);
        }
        if bytes > max_bytes && !line.ends_with(b"\n") {
            // The line break does not count.
            let rest = reader.skip_until(b'\n')?.saturating_sub(1);
            return Ok(Some(Err(location.reject_too_large(bytes + rest as u64, &line, settings))));
        }
        let line = line.strip_suffix(b"\n").unwrap_or(&line);
        let line = line.strip_prefix(b"\xef\xbb\xbf").filter(|_| location.row == Some(1)).unwrap_or(line);
        if !line.trim_ascii().is_empty() {
            return Ok(Some(row::parse_line(line, location, settings)));
        }
    }
}

/// Gives rows access to each other if they follow each other and are from the same repository.
fn group_rows(codes: Codes, settings: &Arc<CollectSettings>) -> Codes {
    let (mut codes, settings) = (codes.peekable(), Arc::clone(settings));
    let next_group = move || {
        let mut group = vec![codes.next()?];
        let name = origin_of(&group[0]).map(|(name, _)| name.to_owned());
        let mut bytes = 0;
        while let Some(name) = &name
            && bytes < MAX_ROWS_BYTES
            // A rejected row has no origin.
            && let Some(code) = codes.next_if(|code| origin_of(code).is_none_or(|(other, _)| other == name))
        {
            bytes += MIN_ROW_BYTES + code.as_ref().map_or(0, LocatedCode::size_bytes);
            group.push(code);
        }
        if group.len() > 1 {
            let mut files = HashMap::new();
            let mut repeated_paths = HashSet::new();
            for code in &group {
                if let (Some((_, path)), Some(text)) = (origin_of(code), content_of(code))
                    && files.insert(path.to_owned(), text.to_owned()).is_some()
                {
                    repeated_paths.insert(path.to_owned());
                }
            }
            // They may be from several versions of the repository.
            files.retain(|path, _| !repeated_paths.contains(path));
            let repository = Repository::of_texts(files, &settings);
            for code in &mut group {
                let path = origin_of(code).map(|(_, path)| path.to_owned());
                if let (Ok(code), Some(path)) = (code, path) {
                    code.repository = Some(RepositoryPath { repository: Arc::clone(&repository), path });
                }
            }
        }
        Some(group)
    };
    Box::new(iter::from_fn(next_group).flatten())
}

/// The repository of a row, and the path in it.
fn origin_of(code: &Result<LocatedCode, Failure>) -> Option<(&str, &str)> {
    origin(&code.as_ref().ok()?.code.as_ref().ok()?.meta)
}

fn content_of(code: &Result<LocatedCode, Failure>) -> Option<&str> {
    Some(&code.as_ref().ok()?.code.as_ref().ok()?.content)
}
