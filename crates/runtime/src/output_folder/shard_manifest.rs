//! The manifest of a shard has what a restart, `assemble` and `--exclude` need, so that they do not open its files.
//!
//! It begins with two lines of JSON: the [`Head`], and the hashes by which `--exclude` knows the shard's functions. Then
//! come 17 bytes for each item, in order: the hashes of its id and its code, and its kind. A reader stops where it has enough.

use std::{
    collections::BTreeMap,
    fs::File,
    io::{BufRead as _, BufReader, Read as _},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use records::message::ItemKey;
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::format;

/// The folder of the manifests in an output.
pub const FOLDER: &str = "stages/manifests";
/// The extension of their files.
pub const EXTENSION: &str = "bin";

const ITEM_BYTES: usize = 17;
const REJECTED: u8 = 0;
const FUNCTION: u8 = 1;
const UNLICENSED: u8 = 2;

/// The manifest of the shard with this number in its file names.
pub fn path(out: &Path, shard: u64) -> PathBuf {
    out.join(FOLDER).join(format!("part-{shard:05}.{EXTENSION}"))
}

/// The first line. `T` is what the sink notes.
#[derive(Serialize, Deserialize)]
pub struct Head<T> {
    /// The format version.
    pub schema: u64,
    /// The sizes of the shard's other files in bytes, by their names in the output.
    pub files: BTreeMap<String, u64>,
    /// The counts, and whatever later shards depend on.
    pub notes: T,
}

impl<T> Head<T> {
    /// Whether a file of the output `out` is still as it was written.
    pub fn has_unchanged(&self, out: &Path, name: &str) -> bool {
        out.join(name).metadata().is_ok_and(|file| self.files.get(name) == Some(&file.len()))
    }
}

/// An item of the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedItem {
    /// Its hashes.
    pub key: ItemKey,
    /// Whether it was rejected for its licence, before its functions were looked at.
    pub is_unlicensed: bool,
}

/// The content of a manifest. The same arguments always give the same bytes.
pub fn encode(
    head: &Head<impl Serialize>,
    functions: &impl Serialize,
    items: &[ListedItem],
) -> serde_json::Result<Vec<u8>> {
    let mut bytes = serde_json::to_vec(head)?;
    bytes.push(b'\n');
    serde_json::to_writer(&mut bytes, functions)?;
    bytes.push(b'\n');
    for ListedItem { key, is_unlicensed } in items {
        bytes.extend(key.id.to_le_bytes());
        bytes.extend(key.code.to_le_bytes());
        bytes.push(match (key.is_function, is_unlicensed) {
            (true, _) => FUNCTION,
            (false, true) => UNLICENSED,
            (false, false) => REJECTED,
        });
    }
    Ok(bytes)
}

/// An open manifest, of which only the head is read so far.
pub struct ShardManifest<T> {
    /// Its first line.
    pub head: Head<T>,
    path: PathBuf,
    rest: BufReader<File>,
}

impl<T: DeserializeOwned> ShardManifest<T> {
    /// `None` if there is no such file.
    ///
    /// # Errors
    /// The file is damaged, or has a newer format.
    pub fn open(path: &Path) -> anyhow::Result<Option<Self>> {
        if !path.exists() {
            return Ok(None);
        }
        let read = || {
            let mut rest = BufReader::new(File::open(path)?);
            let head: Head<T> = read_line(&mut rest)?;
            format::ensure_readable(head.schema, "it")?;
            anyhow::Ok(Some(Self { head, path: path.to_owned(), rest }))
        };
        read().with_context(|| format!("reading {}", path.display()))
    }

    /// The second line, and the items.
    pub fn body<F: DeserializeOwned>(mut self) -> anyhow::Result<(Head<T>, F, Vec<ListedItem>)> {
        let mut read = || {
            let functions = read_line(&mut self.rest)?;
            let mut bytes = Vec::new();
            self.rest.read_to_end(&mut bytes)?;
            let (items, rest) = bytes.as_chunks::<ITEM_BYTES>();
            ensure!(rest.is_empty(), "it is cut off");
            Ok((functions, items.iter().map(decode_item).collect()))
        };
        let (functions, items) = read().with_context(|| format!("reading {}", self.path.display()))?;
        Ok((self.head, functions, items))
    }

    /// The items.
    pub fn items(self) -> anyhow::Result<Vec<ListedItem>> {
        Ok(self.body::<serde::de::IgnoredAny>()?.2)
    }
}

fn read_line<T: DeserializeOwned>(file: &mut BufReader<File>) -> anyhow::Result<T> {
    let mut line = Vec::new();
    file.read_until(b'\n', &mut line)?;
    Ok(serde_json::from_slice(&line)?)
}

fn decode_item([hashes @ .., kind]: &[u8; ITEM_BYTES]) -> ListedItem {
    let hashes = u128::from_le_bytes(*hashes);
    let key = ItemKey { id: hashes as u64, code: (hashes >> 64) as u64, is_function: *kind == FUNCTION };
    ListedItem { key, is_unlicensed: *kind == UNLICENSED }
}
