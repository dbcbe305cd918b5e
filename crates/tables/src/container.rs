//! Finds the compression and the format of a file from its first bytes.

use std::{
    fs::File,
    io::{self, BufReader, Cursor, ErrorKind, Read, Seek},
    path::Path,
};

use crate::{Options, Table, columnar, csv, csv_header, json, source::WatchedReader};

/// This many leading bytes are enough to recognize a compression, an archive or a binary format.
const SIGNATURE_BYTES: u64 = 512;
/// This many leading bytes are inspected to detect the layout of JSON or CSV.
const TEXT_HEAD_BYTES: u64 = 1 << 16;
const BUFFER_BYTES: usize = 1 << 18;
/// A file may be compressed this many times.
const MAX_LAYERS: usize = 2;

const PARQUET: &[u8] = b"PAR1";
const ARROW_FILE: &[u8] = b"ARROW1";
const ARROW_STREAM: &[u8] = b"\xff\xff\xff\xff";

/// The message for a file that [`is_lfs_pointer`].
pub const LFS_POINTER: &str = "it is a Git LFS pointer; run `git lfs pull`";

type Stream = Box<dyn Read + Send>;

/// Whether a file with this start only stands for a file that Git LFS has not fetched.
pub fn is_lfs_pointer(start: &[u8]) -> bool {
    start.starts_with(b"version https://git-lfs.github.com/spec/")
}

/// Opens a file or a pipe. `-` is stdin.
///
/// # Errors
/// As for [`open_stream`].
pub fn open_path(path: &Path, options: &Options) -> io::Result<Table> {
    if path == Path::new("-") {
        return open_stream(Box::new(io::stdin()), options);
    }
    if path.is_dir() {
        return Err(unsupported("it is a folder; name the table in it"));
    }

    let file = File::open(path)?;
    if file.metadata()?.is_file() { open(file, options) } else { open_stream(Box::new(file), options) }
}

/// Opens a file that can be read at any position.
///
/// # Errors
/// As for [`open_stream`].
pub fn open(file: impl Read + Seek + Send + 'static, options: &Options) -> io::Result<Table> {
    WatchedReader::open_table(file, |mut file| {
        let head = StreamHead::read(&mut file, ARROW_FILE.len() as u64);

        // If the file cannot be rewound after all, it is read as a stream.
        if head.bytes.starts_with(PARQUET) && file.rewind().is_ok() {
            columnar::parquet(file, options)
        } else if head.bytes == ARROW_FILE && file.rewind().is_ok() {
            columnar::arrow_file(file, options)
        } else {
            unpack(head.followed_by(file), options)
        }
    })
}

/// Opens a stream. Parquet and Feather are first copied to a temporary file.
///
/// # Errors
/// Reading fails, or the content is no table ([`crate::is_damage`]).
pub fn open_stream(stream: Stream, options: &Options) -> io::Result<Table> {
    WatchedReader::open_table(stream, |stream| unpack(Box::new(stream), options))
}

/// Removes each layer of compression, and opens what is inside.
fn unpack(mut stream: Stream, options: &Options) -> io::Result<Table> {
    for _ in 0..=MAX_LAYERS {
        let (start, whole) = peek(stream, SIGNATURE_BYTES);
        match Compression::of(&start) {
            Some(compression) => stream = compression.decoder(whole)?,
            None => return open_uncompressed(&start, whole, options),
        }
    }
    Err(unsupported("it is compressed several times"))
}

enum Compression {
    Gzip,
    Zstd,
    Bzip2,
    Xz,
}

impl Compression {
    fn of(start: &[u8]) -> Option<Self> {
        match start {
            [0x1f, 0x8b, ..] => Some(Self::Gzip),
            [0x28, 0xb5, 0x2f, 0xfd, ..] => Some(Self::Zstd),
            // This is a frame that decoders skip. Parallel compressors begin with one.
            [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Some(Self::Zstd),
            [b'B', b'Z', b'h', b'1'..=b'9', ..] => Some(Self::Bzip2),
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Some(Self::Xz),
            _ => None,
        }
    }

    /// Each decoder also reads several compressed files that were joined.
    fn decoder(self, compressed: BufReader<Stream>) -> io::Result<Stream> {
        Ok(match self {
            Self::Gzip => Box::new(flate2::bufread::MultiGzDecoder::new(compressed)),
            Self::Zstd => Box::new(zstd::Decoder::with_buffer(compressed)?),
            Self::Bzip2 => Box::new(bzip2::bufread::MultiBzDecoder::new(compressed)),
            Self::Xz => Box::new(lzma_rust2::XzReader::new(compressed, true)),
        })
    }
}

/// `start` is the beginning of `whole`.
fn open_uncompressed(start: &[u8], mut whole: BufReader<Stream>, options: &Options) -> io::Result<Table> {
    if let Some(message) = why_unsupported(start) {
        return Err(unsupported(message));
    }

    // These two formats have their metadata at the end, so they cannot be read from a stream.
    if start.starts_with(PARQUET) || start.starts_with(ARROW_FILE) {
        let mut copy = tempfile::tempfile()?;
        io::copy(&mut whole, &mut copy)?;
        copy.rewind()?;
        return open(copy, options);
    }
    if start.starts_with(ARROW_STREAM) {
        return columnar::arrow_stream(whole, options);
    }

    open_text(Box::new(basics::text::reader(whole)), options)
}

/// Recognises the kinds of files that people give by mistake, and says what to do.
fn why_unsupported(start: &[u8]) -> Option<&'static str> {
    // A text may have the same word at this position, but it has no zero byte.
    let is_tar = start.get(257..262) == Some(b"ustar") && start.contains(&0);

    match start {
        [b'P', b'K', 3, 4, ..] => Some("it is a zip archive or a spreadsheet; unpack it, or save it as CSV"),
        _ if is_tar => Some("it is a tar archive; unpack it"),
        [b'7', b'z', 0xbc, 0xaf, ..] => Some("it is a 7z archive; unpack it"),
        [b'R', b'a', b'r', b'!', 0x1a, ..] => Some("it is a RAR archive; unpack it"),
        _ if is_lfs_pointer(start) => Some(LFS_POINTER),
        _ => None,
    }
}

fn open_text(stream: Stream, options: &Options) -> io::Result<Table> {
    let (start, text) = peek(stream, TEXT_HEAD_BYTES);

    let is_json = matches!(start.trim_ascii_start(), [] | [b'{' | b'[', ..]);
    if is_json {
        return Ok(json::open(text, &start, options));
    }

    let mut first_line = start.iter().take(1024).take_while(|byte| **byte != b'\n');
    let is_binary = first_line.any(|byte| *byte == 0);
    if is_binary {
        return Err(unsupported("it is not JSON, CSV, Parquet or Arrow"));
    }

    match csv_header::dialect_of(&start, options) {
        Some(dialect) => csv::open(text, dialect, options),
        // This may be JSON Lines whose first row is bad.
        None => Ok(json::open(text, &start, options)),
    }
}

fn unsupported(message: &str) -> io::Error {
    io::Error::new(ErrorKind::Unsupported, message)
}

/// Returns up to `length` bytes from the start of a stream, and the whole stream, which still has those bytes.
fn peek(mut stream: Stream, length: u64) -> (Vec<u8>, BufReader<Stream>) {
    let head = StreamHead::read(&mut stream, length);
    let start = head.bytes.clone();

    (start, BufReader::with_capacity(BUFFER_BYTES, head.followed_by(stream)))
}

/// The first bytes of a stream, and the read error after them, if any. The error is kept for later, so that the rows
/// before it are still read.
struct StreamHead {
    bytes: Vec<u8>,
    error: Option<io::Error>,
}

impl StreamHead {
    fn read(stream: &mut impl Read, length: u64) -> Self {
        let mut bytes = Vec::new();
        let error = stream.take(length).read_to_end(&mut bytes).err();
        Self { bytes, error }
    }

    /// Puts the whole stream together again.
    fn followed_by(self, rest: impl Read + Send + 'static) -> Stream {
        match self.error {
            Some(error) => Box::new(Cursor::new(self.bytes).chain(FailingReader { error })),
            None => Box::new(Cursor::new(self.bytes).chain(rest)),
        }
    }
}

/// Answers each read with a copy of an error.
struct FailingReader {
    error: io::Error,
}

impl Read for FailingReader {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::new(self.error.kind(), self.error.to_string()))
    }
}
