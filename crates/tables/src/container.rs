//! Finds the compression, the encoding and the format of a file from its first bytes.

use std::{
    fs::File,
    io::{self, BufReader, Cursor, ErrorKind, Read, Seek},
    path::Path,
};

use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::{Options, Table, columnar, csv, json, source::Source};

/// The format must show within this many bytes.
const HEAD_BYTES: u64 = 1 << 16;
const BUFFER_BYTES: usize = 1 << 18;
/// A file may be compressed this many times.
const MAX_LAYERS: usize = 2;

const PARQUET: &[u8] = b"PAR1";
const ARROW_FILE: &[u8] = b"ARROW1";
const ARROW_STREAM: &[u8] = b"\xff\xff\xff\xff";

/// The message for a file that [`is_lfs_pointer`].
pub const LFS_POINTER: &str = "it is a Git LFS pointer; run `git lfs pull`";

type Stream = Box<dyn Read + Send>;

/// Whether a file with this start only stands for one that Git LFS has not fetched.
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
    Source::watch(file, |mut file| match Head::read(&mut file, ARROW_FILE.len() as u64) {
        head if head.bytes.starts_with(PARQUET) && file.rewind().is_ok() => columnar::parquet(file, options),
        head if head.bytes == ARROW_FILE && file.rewind().is_ok() => columnar::arrow_file(file, options),
        head => unpack(head.before(file), options),
    })
}

/// Opens a stream. Parquet and Feather are first copied to a temporary file.
///
/// # Errors
/// Reading fails, or the content is no table ([`crate::is_damage`]).
pub fn open_stream(stream: Stream, options: &Options) -> io::Result<Table> {
    Source::watch(stream, |stream| unpack(Box::new(stream), options))
}

fn unpack(mut stream: Stream, options: &Options) -> io::Result<Table> {
    for _ in 0..=MAX_LAYERS {
        let head = Head::read(&mut stream, 512);
        let start = head.bytes.clone();
        let mut whole = BufReader::with_capacity(BUFFER_BYTES, head.before(stream));
        stream = match &start[..] {
            [0x1f, 0x8b, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(whole)),
            // The second is a frame that decoders skip. Parallel compressors begin with one.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                Box::new(zstd::Decoder::with_buffer(whole)?)
            }
            [b'B', b'Z', b'h', b'1'..=b'9', ..] => Box::new(bzip2::bufread::MultiBzDecoder::new(whole)),
            [0xfd, b'7', b'z', b'X', b'Z', 0, ..] => Box::new(lzma_rust2::XzReader::new(whole, true)),
            [b'P', b'K', 3, 4, ..] => {
                return Err(unsupported("it is a zip archive or a spreadsheet; unpack it, or save it as CSV"));
            }
            _ if start.get(257..262) == Some(b"ustar") && start.contains(&0) => {
                return Err(unsupported("it is a tar archive; unpack it"));
            }
            [b'7', b'z', 0xbc, 0xaf, ..] => return Err(unsupported("it is a 7z archive; unpack it")),
            [b'R', b'a', b'r', b'!', 0x1a, ..] => return Err(unsupported("it is a RAR archive; unpack it")),
            _ if is_lfs_pointer(&start) => return Err(unsupported(LFS_POINTER)),
            _ if start.starts_with(PARQUET) || start.starts_with(ARROW_FILE) => {
                let mut copy = tempfile::tempfile()?;
                io::copy(&mut whole, &mut copy)?;
                copy.rewind()?;
                return open(copy, options);
            }
            _ if start.starts_with(ARROW_STREAM) => return columnar::arrow_stream(whole, options),
            // The decoder is slower, so it reads only files that may start with a byte order mark.
            [0xef | 0xfe | 0xff, ..] => {
                let decoder = DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(whole);
                return open_text(Box::new(decoder), options);
            }
            _ => return open_text(Box::new(whole), options),
        };
    }
    Err(unsupported("it is compressed several times"))
}

fn open_text(mut stream: Stream, options: &Options) -> io::Result<Table> {
    let head = Head::read(&mut stream, HEAD_BYTES);
    let start = head.bytes.clone();
    let text = BufReader::with_capacity(BUFFER_BYTES, head.before(stream));
    let is_json = matches!(start.trim_ascii_start(), [] | [b'{' | b'[', ..]);
    if !is_json && start.iter().take(1024).take_while(|byte| **byte != b'\n').any(|byte| *byte == 0) {
        return Err(unsupported("it is not JSON, CSV, Parquet or Arrow"));
    }
    match csv::Dialect::of(&start, options).filter(|_| !is_json) {
        Some(dialect) => csv::open(text, dialect, options),
        None => Ok(json::open(text, &start, options)),
    }
}

fn unsupported(message: &str) -> io::Error {
    io::Error::new(ErrorKind::Unsupported, message)
}

/// The start of a stream, and the error that ended it early. The rows before the error are still read.
struct Head {
    bytes: Vec<u8>,
    error: Option<io::Error>,
}

impl Head {
    fn read(stream: &mut impl Read, length: u64) -> Self {
        let mut bytes = Vec::new();
        let error = stream.take(length).read_to_end(&mut bytes).err();
        Self { bytes, error }
    }

    /// The whole stream again.
    fn before(self, rest: impl Read + Send + 'static) -> Stream {
        match self.error {
            Some(error) => Box::new(Cursor::new(self.bytes).chain(Failing(error))),
            None => Box::new(Cursor::new(self.bytes).chain(rest)),
        }
    }
}

struct Failing(io::Error);

impl Read for Failing {
    fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
        Err(io::Error::new(self.0.kind(), self.0.to_string()))
    }
}
