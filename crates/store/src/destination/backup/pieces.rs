//! Cuts journals into pieces, and puts journals together again.
//!
//! A piece is a compressed file with some of the lines of a journal. Each line is one outcome.

use std::{
    fs::{self, File},
    io::{self, BufRead as _, BufReader, ErrorKind, Seek as _, SeekFrom},
    path::Path,
};

use runtime::output_folder::state_file;

use crate::{destination::names::backup_prefix, part::Part, sink::journal};

const PIECE_PREFIX: &str = "journal-";
/// A piece gets no further line once it has this many bytes before compression.
pub const MAX_PIECE_BYTES: usize = 32 << 20;

/// The name of the piece that has these `lines`, without the folder of the backup.
pub fn piece_name(shard: u64, lines: &[u8]) -> String {
    format!("{PIECE_PREFIX}{shard:05}-{:.16}.jsonl.zst", blake3::hash(lines).to_hex())
}

/// The shard in the name of a piece, which must be without its folder. `None` if the file is no piece.
pub fn shard_of_piece(name: &str) -> Option<u64> {
    name.strip_prefix(PIECE_PREFIX)?.split('-').next()?.parse().ok()
}

/// Reads the complete lines of a journal from the byte `start` on, up to the size of a piece. `None` if there are none.
pub fn read_lines_from(journal: &Path, start: u64) -> io::Result<Option<Vec<u8>>> {
    let Some(mut file) = open_if_exists(journal)? else { return Ok(None) };
    file.seek(SeekFrom::Start(start))?;

    let mut reader = BufReader::new(file);
    let mut lines = Vec::new();
    while lines.len() < MAX_PIECE_BYTES {
        if reader.read_until(b'\n', &mut lines)? == 0 {
            break;
        }
    }

    // The sink may be in the middle of writing the last line.
    let Some(last_newline) = lines.iter().rposition(|byte| *byte == b'\n') else { return Ok(None) };
    lines.truncate(last_newline + 1);
    Ok(Some(lines))
}

/// Makes journals in the state of `folder` from the pieces in the output folder `out`, for the shards that are wanted.
pub fn unpack_pieces(out: &Path, part: Part, folder: &Path, is_wanted: impl Fn(u64) -> bool) -> io::Result<()> {
    fs::create_dir_all(state_file(folder, ""))?;
    let Ok(entries) = fs::read_dir(out.join(backup_prefix(part))) else { return Ok(()) };

    for entry in entries {
        let entry = entry?;
        let Some(shard) = shard_of_piece(&entry.file_name().to_string_lossy()) else { continue };

        // The run may be working meanwhile. It deletes old pieces, or empties them if it may not delete. A piece that
        // is still being uploaded has a temporary name, which does not end in `.zst`.
        let path = entry.path();
        let Some(piece) = open_if_exists(&path)? else { continue };
        let is_complete = path.extension().is_some_and(|extension| extension == "zst");

        if is_complete && is_wanted(shard) && piece.metadata()?.len() > 0 {
            let journal = File::options().append(true).create(true).open(journal::path_of(folder, shard))?;
            zstd::stream::copy_decode(piece, journal)?;
        }
    }
    Ok(())
}

pub fn open_if_exists(path: &Path) -> io::Result<Option<File>> {
    match File::open(path) {
        Ok(file) => Ok(Some(file)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}
