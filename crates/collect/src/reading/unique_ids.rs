//! Gives a row another id if an earlier row has the same one. This is common, because the files of a corpus often all
//! count their rows from 0.

use super::{location::SourceLocation, row::CodeOrRejection};
use crate::numbering::index::{Index, Kind};

/// Returns the first 64 bits of the BLAKE3 hash of a text.
pub(crate) fn hash(text: &str) -> u64 {
    u64::from_le_bytes(*blake3::hash(text.as_bytes()).as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// Changes a repeated id to `id@file:row`. `number` is the number of rows and files that come before this one.
pub(crate) fn make_unique(
    code: &mut CodeOrRejection,
    location: &SourceLocation,
    number: u64,
    index: &Index,
) -> anyhow::Result<()> {
    let id = match code {
        Ok(raw) => &mut raw.id,
        Err(rejection) => &mut rejection.id,
    };

    // `claim` returns the earlier row that has the id. If there is none, it registers the id for this row.
    while index.find_or_add(Kind::Id, hash(id), number)?.is_some() {
        *id = format!("{id}@{}", location.id());
    }
    Ok(())
}
