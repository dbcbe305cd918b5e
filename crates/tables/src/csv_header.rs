//! Finds the header of a CSV file, and with it the separator and the title above it.
//!
//! Each of the first rows is read with each of the usual separators. The names of the wanted columns show which of
//! these candidates is the header.

use std::cmp::Reverse;

use crate::{
    Options,
    columns::is_wanted,
    csv::{CsvReader, CsvRow, Dialect},
};

const SEPARATORS: [u8; 4] = *b",;\t|";
/// The header must be among this many rows. Spreadsheets may have a title above it.
const MAX_TITLE_ROWS: usize = 10;

/// One row, read with one separator.
struct Candidate {
    dialect: Dialect,
    rank: HeaderRank,
    /// Whether the row below looks like a row of this header's table.
    fits_next_row: bool,
}

/// Ranks compare field by field, from the top.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct HeaderRank {
    has_wanted_column: bool,
    /// An earlier row is better.
    row: Reverse<usize>,
    wanted_columns: usize,
    all_columns: usize,
}

/// Finds the header in the start of a file. Returns `None` if the file does not look like CSV.
pub(crate) fn dialect_of(start: &[u8], options: &Options) -> Option<Dialect> {
    let is_json_lines = start.split(|byte| *byte == b'\n').take(MAX_TITLE_ROWS).any(|line| line.starts_with(b"{\""));
    // Without this check, any one-line text file would be accepted as a table with a header and no rows.
    let has_several_lines = start.trim_ascii().iter().any(|byte| b"\r\n".contains(byte));
    let accepts_any_first_row = has_several_lines && !is_json_lines;

    let mut candidates: Vec<Candidate> = SEPARATORS
        .into_iter()
        .flat_map(|separator| candidates_with(separator, start, options))
        .filter(|Candidate { rank, .. }| rank.has_wanted_column || (rank.row.0 == 0 && accepts_any_first_row))
        .collect();
    candidates.sort_by_key(|candidate| Reverse(candidate.rank));

    let best = candidates.first()?;
    if best.fits_next_row {
        return Some(best.dialect);
    }

    // A title such as `Code, May 2026` seems to have a wanted column too. The header below it has more of them.
    let is_better = |other: &&Candidate| other.fits_next_row && other.rank.wanted_columns > best.rank.wanted_columns;
    Some(candidates.iter().find(is_better).unwrap_or(best).dialect)
}

fn candidates_with(separator: u8, start: &[u8], options: &Options) -> Vec<Candidate> {
    let plain = Dialect { separator, skips_spaces: false, title_bytes: 0 };
    let mut reader = CsvReader::new(start, plain, u64::MAX);

    let mut candidates = Vec::new();
    for rows_above in 0..MAX_TITLE_ROWS {
        let title_bytes = start.len() - reader.text.len();
        let Ok(Some(row)) = reader.next_row() else { break };

        let dialect = Dialect { separator, skips_spaces: row.has_spaces_after_separators(), title_bytes };
        candidates.extend(Candidate::read(start, dialect, rows_above, options));
    }
    candidates
}

impl Candidate {
    /// Reads the header and the row below it as `dialect` says.
    fn read(start: &[u8], dialect: Dialect, rows_above: usize, options: &Options) -> Option<Self> {
        let mut reader = CsvReader::new(&start[dialect.title_bytes..], dialect, u64::MAX);
        let header = reader.next_row().ok()??;

        let wanted_columns = wanted_names_in(&header, options);
        let rank = HeaderRank {
            has_wanted_column: wanted_columns > 0,
            row: Reverse(rows_above),
            wanted_columns,
            all_columns: header.fields.len(),
        };

        // `start` may end before the next row does.
        let fits_next_row = reader.next_row().ok().flatten().is_none_or(|next| {
            let has_only_wanted_names = wanted_names_in(&next, options) == next.width();
            next.fields.len() == header.fields.len() && next.width() <= header.width() && !has_only_wanted_names
        });
        Some(Self { dialect, rank, fits_next_row })
    }
}

fn wanted_names_in(row: &CsvRow, options: &Options) -> usize {
    row.names().iter().filter(|name| is_wanted(name, &options.columns)).count()
}
