//! The manifest of a shard has what a restart, `assemble` and `--exclude` need, so that they need not open the
//! shard's data files. A shard is a range of consecutive items, and an item is a function, or else a file or row of
//! the input in which no function was found.
//!
//! A manifest has three sections, and a reader stops as soon as it has what it needs:
//!
//! 1. a line of JSON with the [`ManifestHead`]
//! 2. a line of JSON with the hashes by which `--exclude` recognises the functions of the shard
//! 3. 17 bytes for each item, in order: 8 for the hash of its id, 8 for the hash of its code, and 1 for its kind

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

// The kinds of items.
const REJECTED: u8 = 0;
const FUNCTION: u8 = 1;
const UNLICENSED: u8 = 2;

/// The manifest of the shard with this number in its file names.
pub fn path(out: &Path, shard: u64) -> PathBuf {
    out.join(FOLDER).join(format!("part-{shard:05}.{EXTENSION}"))
}

/// The first line of a manifest. `T` is the type of the notes, which the writer of the shard defines.
#[derive(Serialize, Deserialize)]
pub struct ManifestHead<T> {
    /// The format version.
    pub schema: u64,
    /// The sizes of the shard's other files in bytes, by their names in the output.
    pub files: BTreeMap<String, u64>,
    /// The counts, and whatever later shards depend on.
    pub notes: T,
}

impl<T> ManifestHead<T> {
    /// Whether the file `name` in the output `out` still has the size with which it was written.
    pub fn has_unchanged(&self, out: &Path, name: &str) -> bool {
        out.join(name).metadata().is_ok_and(|file| self.files.get(name) == Some(&file.len()))
    }
}

/// An item of the shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedItem {
    /// The hashes of its id and its code.
    pub key: ItemKey,
    /// Whether it was rejected for its licence, before its functions were looked at.
    pub is_unlicensed: bool,
}

/// The content of a manifest. The same arguments always give the same bytes.
pub fn encode(
    head: &ManifestHead<impl Serialize>,
    functions: &impl Serialize,
    items: &[ListedItem],
) -> serde_json::Result<Vec<u8>> {
    let mut bytes = serde_json::to_vec(head)?;
    bytes.push(b'\n');
    serde_json::to_writer(&mut bytes, functions)?;
    bytes.push(b'\n');

    for ListedItem { key, is_unlicensed } in items {
        let kind = if key.is_function {
            FUNCTION
        } else if *is_unlicensed {
            UNLICENSED
        } else {
            REJECTED
        };
        bytes.extend(key.id.to_le_bytes());
        bytes.extend(key.code.to_le_bytes());
        bytes.push(kind);
    }
    Ok(bytes)
}

/// An open manifest, of which only the head is read so far.
pub struct ShardManifest<T> {
    /// Its first line.
    pub head: ManifestHead<T>,
    path: PathBuf,
    rest: BufReader<File>,
}

impl<T: DeserializeOwned> ShardManifest<T> {
    /// Opens a manifest and reads its head. Returns `None` if there is no such file.
    ///
    /// # Errors
    /// The file is damaged, or has a newer format.
    pub fn open(path: &Path) -> anyhow::Result<Option<Self>> {
        if !path.exists() {
            return Ok(None);
        }

        let read = || {
            let mut rest = BufReader::new(File::open(path)?);
            let head: ManifestHead<T> = read_line(&mut rest)?;
            format::ensure_readable(head.schema, "it")?;
            anyhow::Ok(Some(Self { head, path: path.to_owned(), rest }))
        };
        read().with_context(|| format!("reading {}", path.display()))
    }

    /// Reads the rest of the file. Returns the head, the hashes of the functions as an `F`, and the items.
    pub fn body<F: DeserializeOwned>(mut self) -> anyhow::Result<(ManifestHead<T>, F, Vec<ListedItem>)> {
        let context = || format!("reading {}", self.path.display());
        let functions = read_line(&mut self.rest).with_context(context)?;
        let items = read_items(&mut self.rest).with_context(context)?;
        Ok((self.head, functions, items))
    }

    /// Reads only the items.
    pub fn items(self) -> anyhow::Result<Vec<ListedItem>> {
        let (_head, _functions, items) = self.body::<serde::de::IgnoredAny>()?;
        Ok(items)
    }
}

fn read_line<T: DeserializeOwned>(file: &mut BufReader<File>) -> anyhow::Result<T> {
    let mut line = Vec::new();
    file.read_until(b'\n', &mut line)?;
    Ok(serde_json::from_slice(&line)?)
}

fn read_items(file: &mut BufReader<File>) -> anyhow::Result<Vec<ListedItem>> {
    let mut bytes = Vec::new();
    file.read_to_end(&mut bytes)?;

    let (items, remainder) = bytes.as_chunks::<ITEM_BYTES>();
    ensure!(remainder.is_empty(), "it is cut off");
    Ok(items.iter().map(decode_item).collect())
}

fn decode_item([hashes @ .., kind]: &[u8; ITEM_BYTES]) -> ListedItem {
    // The hash of the id comes first, so it is the lower half of this number.
    let hashes = u128::from_le_bytes(*hashes);
    let key = ItemKey { id: hashes as u64, code: (hashes >> 64) as u64, is_function: *kind == FUNCTION };
    ListedItem { key, is_unlicensed: *kind == UNLICENSED }
}
