//! Reads test sets and completions. Every row must be valid, because skipping one would change what is evaluated.

use std::{
    fmt::Display,
    fs::File,
    io::{self, Read, Seek},
    path::{Path, PathBuf},
};

use runtime::{error::Failure, output_folder::SampleFiles};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tables::{Options, Row};

/// Describes which columns to read from a table, and what to call the table and its rows in error messages.
pub struct RowKind<'a> {
    /// The command-line flag with which the user has given the file. Error messages mention it.
    pub flag: &'static str,
    /// The name of a row, for errors.
    pub name: &'static str,
    /// The columns to read.
    pub columns: &'a [&'static str],
    /// The subset of `columns` whose cells may hold lists.
    pub list_columns: &'static [&'static str],
    /// An empty cell in these columns is `null`, not a missing field.
    pub nullable: &'a [&'static str],
}

/// Reads all rows of a file, of the tables in a folder, or of stdin for `-`. Also returns the BLAKE3 hash of the bytes.
pub(crate) fn read<T: DeserializeOwned>(path: &Path, kind: &RowKind) -> Result<(Vec<T>, String), Failure> {
    let tables = if path.is_dir()
        && let Ok(found) = SampleFiles::find(path)
    {
        found.files.into_iter().map(|file| file.path).collect()
    } else {
        vec![path.to_owned()]
    };

    let mut all = Vec::new();
    let mut hashes = Vec::new();
    for table in tables {
        let (rows, hash) = rows(&table, kind)?;
        all.extend(rows.collect::<Result<Vec<T>, _>>()?);
        hashes.push(hash);
    }
    Ok((all, combined_hash(&hashes)))
}

/// Returns one hash for the hashes of several files. If there is only one file, its hash is returned unchanged.
pub(crate) fn combined_hash(hashes: &[String]) -> String {
    match hashes {
        [only] => only.clone(),
        _ => blake3::hash(hashes.concat().as_bytes()).to_string(),
    }
}

/// The file itself, or the files of a folder in the order of their names. Hidden ones are left out.
pub(crate) fn files(path: &Path, kind: &RowKind) -> Result<Vec<PathBuf>, Failure> {
    if !path.is_dir() {
        return Ok(vec![path.to_owned()]);
    }
    let invalid = |problem: &dyn Display| Failure::Usage(format!("{} {}: {problem}", kind.flag, path.display()));
    let entries = path.read_dir().and_then(Iterator::collect::<io::Result<Vec<_>>>).map_err(|error| invalid(&error))?;

    let visible = entries.iter().filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    let mut files: Vec<PathBuf> = visible.map(|entry| entry.path()).collect();
    files.sort();
    if files.is_empty() { Err(invalid(&"the folder is empty")) } else { Ok(files) }
}

/// Reads one row at a time. Also returns the hash of the bytes.
pub fn rows<T: DeserializeOwned>(
    path: &Path,
    kind: &RowKind,
) -> Result<(impl Iterator<Item = Result<T, Failure>>, String), Failure> {
    let usage_error =
        move |at: &str, error: &dyn Display| Failure::Usage(format!("{} {}{at}: {error}", kind.flag, path.display()));
    let options = Options { list_columns: kind.list_columns, ..Options::new(kind.columns) };
    let opened = hashed(path).and_then(|(file, hash)| Ok((tables::open(file, &options)?, hash)));
    let (table, hash) = opened.map_err(|error| usage_error("", &error))?;

    // Only the nullable columns that the table declares are filled with `null`.
    let nullable: Vec<&str> = kind.nullable.iter().copied().filter(|name| table.lists(name)).collect();
    let rows = table.map(move |row| {
        let Row { number, columns, .. } = row.map_err(|error| usage_error("", &error))?;
        let invalid =
            |error: &dyn Display| usage_error(&format!(":{number}"), &format!("not a {}: {error}", kind.name));
        let mut columns = columns.map_err(|error| invalid(&error))?;
        for name in &nullable {
            columns.entry(*name).or_insert(Value::Null);
        }
        serde_path_to_error::deserialize(Value::Object(columns)).map_err(|error| invalid(&error))
    });
    Ok((rows, hash))
}

/// Opens a file and hashes it. The file is read twice, so what comes from a pipe is first copied to a temporary file.
fn hashed(path: &Path) -> io::Result<(File, String)> {
    let copy = |from: &mut dyn Read| {
        let mut file = tempfile::tempfile()?;
        io::copy(from, &mut file)?;
        file.rewind()?;
        io::Result::Ok(file)
    };

    let mut file = if path == Path::new("-") {
        copy(&mut io::stdin())?
    } else if path.is_dir() {
        return Err(io::Error::other("it is a folder; name the table in it"));
    } else if path.is_file() {
        File::open(path)?
    } else {
        copy(&mut File::open(path)?)?
    };

    let hash = blake3::Hasher::new().update_reader(&file)?.finalize().to_hex().to_string();
    file.rewind()?;
    Ok((file, hash))
}
