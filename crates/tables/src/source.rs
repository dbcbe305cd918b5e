//! Tells a file that cannot be read from one that is damaged.
//!
//! Decoders turn the error of a read into an error of their own, or take it for the end of the file. So the error is
//! noted where it happens, below all decoders, and it replaces whatever they make of it.

use std::{
    io::{self, ErrorKind, Read, Seek, SeekFrom},
    iter,
    sync::{Arc, OnceLock},
};

use crate::Table;

/// The message of a read that has failed. [`is_damage`] recognises this type inside an [`io::Error`].
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
struct ReadFailure(String);

/// The first error of a reader. Clones share it.
#[derive(Clone, Default)]
struct FirstFailure(Arc<OnceLock<(ErrorKind, ReadFailure)>>);

impl FirstFailure {
    fn note(&self, error: &io::Error) {
        self.0.get_or_init(|| (error.kind(), ReadFailure(error.to_string())));
    }

    fn to_error(&self) -> Option<io::Error> {
        let (kind, failure) = self.0.get()?;
        Some(io::Error::new(*kind, failure.clone()))
    }
}

/// A file or stream that notes its first error.
pub(crate) struct WatchedReader<R> {
    reader: R,
    failure: FirstFailure,
}

impl<R> WatchedReader<R> {
    /// Opens a table with `open`. Once a read has failed, the table reports that failure in place of damage, of a bad
    /// row or of its end.
    pub fn open_table(reader: R, open: impl FnOnce(Self) -> io::Result<Table>) -> io::Result<Table> {
        let failure = FirstFailure::default();
        let table =
            open(Self { reader, failure: failure.clone() }).map_err(|error| failure.to_error().unwrap_or(error))?;

        let mut rows = table.rows;
        let watched_rows = iter::from_fn(move || {
            let next = rows.next();
            let is_good_row = matches!(&next, Some(Ok(row)) if row.columns.is_ok());
            if !is_good_row && let Some(error) = failure.to_error() {
                return Some(Err(error));
            }
            next
        });
        Ok(Table { rows: Box::new(watched_rows), ..table })
    }
}

impl<R: Read> Read for WatchedReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let result = self.reader.read(buffer);

        if let Err(error) = &result
            && error.kind() != ErrorKind::Interrupted
        {
            self.failure.note(error);
        }
        result
    }
}

impl<R: Seek> Seek for WatchedReader<R> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        let result = self.reader.seek(to);

        // Damaged metadata may name an impossible position, and a pipe has no positions. Neither is a failure to read.
        if let Err(error) = &result
            && !matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::NotSeekable)
        {
            self.failure.note(error);
        }
        result
    }
}

/// Whether an error of this crate is caused by the content of the file, and not by a failure to read it.
pub fn is_damage(error: &io::Error) -> bool {
    use ErrorKind::{InvalidData, InvalidInput, Other, UnexpectedEof, Unsupported};

    let is_read_failure =
        error.raw_os_error().is_some() || error.get_ref().is_some_and(|cause| cause.is::<ReadFailure>());
    // The zstd decoder reports damage as `Other`.
    !is_read_failure && matches!(error.kind(), InvalidData | InvalidInput | UnexpectedEof | Other | Unsupported)
}
