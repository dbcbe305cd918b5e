//! Reads Python files and notebooks.

use std::io::{self, ErrorKind, Read as _};

use records::{Rejection, reason::Reason};
use runtime::error::Failure;
use serde_json::json;

use super::{
    location::SourceLocation,
    notebook,
    row::{self, CodeOrRejection},
};
use crate::{CollectSettings, Input, listing::input::InputKind};

/// Returns the raw code of a file. For a notebook, the rejections of its invalid cells follow.
pub(crate) fn read(input: &Input, settings: &CollectSettings) -> Result<Vec<CodeOrRejection>, Failure> {
    if input.kind != InputKind::Notebook {
        return Ok(vec![read_python_file(input, settings)?]);
    }

    let location = SourceLocation::of_file(&input.name);
    let read_result = input.open().and_then(|file| notebook::read(file, input.origin.as_deref(), &location, settings));
    input.check()?;

    match read_result {
        Ok(codes) => Ok(codes),
        Err(error) => Ok(vec![Err(rejection_for_error(input, &location, &error)?)]),
    }
}

/// Says why a file cannot be read. Returns `None` if it can.
pub(crate) fn why_unreadable(input: &Input, settings: &CollectSettings) -> Result<Option<String>, Failure> {
    match read(input, settings)?.into_iter().next() {
        Some(Err(rejection)) if rejection.reason == Reason::Unreadable => Ok(Some(rejection.detail)),
        _ => Ok(None),
    }
}

/// Returns the raw code of a Python file.
pub(crate) fn read_python_file(input: &Input, settings: &CollectSettings) -> Result<CodeOrRejection, Failure> {
    let location = SourceLocation::of_file(&input.name);

    // One byte beyond the limit shows that the file is too large.
    let max_bytes = settings.max_line_bytes;
    let mut bytes = Vec::new();
    let read_result = input.open().and_then(|file| file.take(max_bytes.saturating_add(1)).read_to_end(&mut bytes));
    input.check()?;

    let rejection = if let Err(error) = read_result {
        rejection_for_error(input, &location, &error)?
    } else if tables::is_lfs_pointer(&bytes) {
        location.reject(Reason::Unreadable, tables::LFS_POINTER, &json!(null))
    } else if bytes.len() as u64 > max_bytes {
        location.reject_too_large(input.size_bytes(), &bytes, settings)
    } else {
        return Ok(row::parse_python_file(&bytes, input.origin.as_deref(), &location, settings));
    };
    Ok(Err(rejection))
}

/// Rejects a file that is a broken link, or that may not be read. Any other error ends the run.
fn rejection_for_error(input: &Input, location: &SourceLocation, error: &io::Error) -> Result<Box<Rejection>, Failure> {
    // A broken link is recognised by its missing `version`: its metadata could not be read when it was listed.
    if input.version.is_none() || error.kind() == ErrorKind::PermissionDenied {
        return Ok(location.reject(Reason::Unreadable, format!("cannot be read: {}", error.kind()), &json!(null)));
    }
    Err(input.unavailable(error))
}
