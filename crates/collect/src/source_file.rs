//! Reads Python files and notebooks.

use std::io::{self, ErrorKind, Read as _};

use records::reason::Reason;
use runtime::error::Failure;
use serde_json::json;

use super::{
    CollectSettings, Input,
    input::InputKind,
    location::SourceLocation,
    notebook,
    row::{self, Code},
};

/// The raw code of a file. For a notebook, the rejections of its bad cells follow.
pub(super) fn read(input: &Input, settings: &CollectSettings) -> Result<Vec<Code>, Failure> {
    if input.kind != InputKind::Notebook {
        return Ok(vec![read_python_file(input, settings)?]);
    }
    let location = SourceLocation::of_file(&input.name);
    let codes = input.open().and_then(|file| notebook::read(file, input.origin.as_deref(), &location, settings));
    input.check()?;
    codes.or_else(|error| unopened(input, &location, &error).map(|code| vec![code]))
}

/// Says why a file cannot be read. Returns `None` if it can.
pub(super) fn unreadable(input: &Input, settings: &CollectSettings) -> Result<Option<String>, Failure> {
    let rejection = read(input, settings)?.into_iter().next().and_then(Result::err);
    Ok(rejection.filter(|it| it.reason == Reason::Unreadable).map(|it| it.detail))
}

/// Reads a Python file. Without read permission it is rejected. Other failures end the run.
pub(super) fn read_python_file(input: &Input, settings: &CollectSettings) -> Result<Code, Failure> {
    let location = SourceLocation::of_file(&input.name);
    let max_bytes = settings.max_line_bytes;
    let mut bytes = Vec::new();
    let read = input.open().and_then(|file| file.take(max_bytes.saturating_add(1)).read_to_end(&mut bytes));
    input.check()?;
    Ok(match read {
        Err(error) => unopened(input, &location, &error)?,
        Ok(_) if tables::is_lfs_pointer(&bytes) => {
            Err(location.reject(Reason::Unreadable, tables::LFS_POINTER, &json!(null)))
        }
        Ok(_) if bytes.len() as u64 > max_bytes => Err(location.reject_too_large(input.size_bytes(), &bytes, settings)),
        Ok(_) => row::parse_python_file(&bytes, input.origin.as_deref(), &location, settings),
    })
}

fn unopened(input: &Input, location: &SourceLocation, error: &io::Error) -> Result<Code, Failure> {
    // The version is missing if the file is a broken link.
    if input.version.is_none() || error.kind() == ErrorKind::PermissionDenied {
        return Ok(Err(location.reject(Reason::Unreadable, format!("cannot be read: {}", error.kind()), &json!(null))));
    }
    Err(input.unavailable(error))
}
