//! Reading and writing records as JSON Lines.

use crate::{MessageBody, Record, Rejection, reason::Reason};

/// How many records a single-stage command, such as `execute`, has passed on and rejected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FilterCounts {
    /// Records written to the output.
    pub passed: u64,
    /// Records rejected.
    pub rejected: u64,
}

/// Returns a record as a line of JSON with its newline, ready to be appended in a single write.
pub fn line(record: &impl MessageBody) -> std::io::Result<Vec<u8>> {
    let mut line = record.to_json()?;
    line.push(b'\n');
    Ok(line)
}

/// Reads a record from a line of JSON.
///
/// # Errors
/// If the line is not such a record, returns a [`Rejection`] with the id `source:number`.
pub fn read_record<T: Record>(source: &str, number: u64, line: &[u8]) -> Result<T, Box<Rejection>> {
    T::from_json(line).map_err(|error| {
        let detail = format!("{source}:{number}: not a {} record: {error}", T::TYPE);
        let raw = String::from_utf8_lossy(line.trim_ascii()).into_owned();
        Box::new(Rejection::new(format!("{source}:{number}"), Reason::Unreadable, detail, &raw))
    })
}
